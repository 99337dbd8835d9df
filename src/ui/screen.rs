//! The screen: `update` takes a message, changes the [`Model`] and returns [`Effect`]s; `view`
//! draws it.
//!
//! Pure: no clock, file, network, terminal or thread. Effects say what the front end has to do; the
//! results come back as messages.

pub mod cluster;
pub mod frame;
pub mod kit;
pub mod lab;
pub mod model;
pub mod replay;
pub mod run;
pub mod update;
mod view;
pub mod wizard;

pub(crate) use self::frame::page::{BottomPane, Page};
pub use self::{
    frame::{
        breadcrumbs::StepStatus,
        context::{Appearance, Capabilities, Context, OpenedFrom, Overlay, RunMode},
        destination::Destination,
        dialog::{Choice, Dialog, DialogKind, PendingPrompt},
        effect::{Effect, Exit, Msg, ReplaySource},
    },
    model::{
        Model, PlanOrigin,
        job::{Artifact, CertificateFiles, Job, JobError, JobProgress, JobResult, LoginRequest},
        key_hints::{KeyHint, key_hints},
        pages::{PageId, Pages},
        status_line::status_line,
    },
    update::{follow_replay, update},
    view::{exit_summary, view},
    wizard::menu_item::MenuItem,
};
pub use crate::runtime::engine::{DrillStep, RunCommand};
