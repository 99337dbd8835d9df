//! The pages of a run.

pub mod guided;
pub mod keys;
pub mod progress;
pub mod review;
pub mod unreadable;

use super::Pacing;
use crate::ui::screen::frame::{Page, PageId, pages};

pages! {
    Pacing;
    Review => review: review::Review,
    Run => progress: progress::Run,
    Guided => guided: guided::Guided,
    Unreadable => unreadable: unreadable::Unreadable,
    Keys => keys: keys::Keys,
}
