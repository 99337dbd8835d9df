//! What every page has: the `Page` trait, the context, forms, dialogs and effects.

pub mod additions;
pub(crate) mod addresses;
pub mod breadcrumbs;
pub(crate) mod buttons;
mod capabilities;
pub(crate) mod cluster_file;
pub mod command_line;
mod context;
mod destination;
pub mod dialog;
mod effect;
pub mod form;
mod hand_over;
mod inputs;
mod job_error;
pub mod mouse;
pub(crate) mod names;
mod overlay;
pub(crate) mod page;
mod page_id;
pub(crate) mod prose;
mod question;
pub(crate) mod sidebar;
mod styles;
pub(crate) mod warnings;

pub use self::{
    additions::EntryId,
    breadcrumbs::StepStatus,
    capabilities::{Capabilities, OpenedFrom},
    context::{Context, RunMode, Source},
    destination::Destination,
    dialog::{Choice, DialogView, SharedDialog},
    effect::{CopiedTo, Effect, Exit, ReplaySource},
    hand_over::HandOver,
    inputs::{Computer, RunInputs},
    job_error::JobError,
    overlay::Overlay,
    page_id::PageId,
};
pub(crate) use self::{
    form::{Form, controls::Controls, focus::Focus, view::FormView},
    page::{BottomPane, Page, pages},
    question::Question,
};
