//! What every page has: the `Page` trait, the context, forms, dialogs and effects.

pub(crate) mod addresses;
pub mod breadcrumbs;
pub(crate) mod buttons;
pub mod capabilities;
pub(crate) mod cluster_file;
pub mod context;
pub mod destination;
pub mod dialog;
pub mod effect;
pub mod form;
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
    breadcrumbs::StepStatus,
    capabilities::{Capabilities, OpenedFrom},
    context::{Context, RunMode},
    destination::Destination,
    dialog::{Choice, Dialog, DialogKind, PendingPrompt},
    effect::{Effect, Exit, ReplaySource},
    job_error::JobError,
    overlay::Overlay,
    page_id::PageId,
};
pub(crate) use self::{
    form::Form,
    page::{BottomPane, Page},
    question::Question,
};
