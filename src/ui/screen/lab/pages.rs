//! The lab's pages.

pub mod building;
pub mod by_hand;
pub mod disposable;
pub mod drill;
pub mod exercises;
pub mod split;

use super::LabState;
use crate::ui::screen::frame::{Page, PageId, pages};

pages! {
    LabState;
    Building => building: building::Building,
    Disposable => disposable: disposable::Disposable,
    ByHand => by_hand: by_hand::ByHand,
    Drill => drill: drill::Drill,
    Split => split: split::Split,
    Exercises => exercises: exercises::Exercises,
}
