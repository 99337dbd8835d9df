//! What every page has: the `Page` trait, the context, forms, dialogs and effects.

pub mod additions;
pub(crate) mod addresses;
pub mod breadcrumbs;
pub(crate) mod buttons;
pub mod capabilities;
pub(crate) mod cluster_file;
pub mod command_line;
pub mod context;
pub mod destination;
pub mod dialog;
pub mod effect;
pub mod form;
pub mod hand_over;
pub mod inputs;
pub mod job_error;
pub mod mouse;
pub(crate) mod names;
pub mod overlay;
pub(crate) mod page;
pub mod page_id;
pub(crate) mod prose;
pub(crate) mod question;
pub(crate) mod sidebar;
pub(crate) mod styles;
pub(crate) mod warnings;

pub use self::{
    additions::EntryId,
    breadcrumbs::StepStatus,
    capabilities::{Capabilities, OpenedFrom},
    context::Source,
    context::{Context, RunMode},
    destination::Destination,
    dialog::{Choice, DialogView, SharedDialog},
    effect::{Effect, Exit, ReplaySource},
    hand_over::HandOver,
    inputs::{Computer, RunInputs},
    job_error::JobError,
    overlay::Overlay,
    page_id::PageId,
};
pub(crate) use self::{
    form::Form,
    page::{BottomPane, Page, pages},
    question::Question,
};
