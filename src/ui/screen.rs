//! The screen: `update` takes a message, changes the [`Model`] and returns [`Effect`]s; `view`
//! draws it.
//!
//! Pure: no clock, file, network, terminal or thread. Effects say what the front end has to do; the
//! results come back as messages.

pub mod answers;
pub mod applications;
pub mod backups;
pub mod context;
mod dialog;
pub mod edits;
pub mod findings;
pub mod firewalls;
pub mod fixes;
pub mod folder;
mod hand_over;
pub mod health;
pub mod importing;
pub mod input;
mod job;
mod kubernetes;
pub mod live;
mod menu_item;
pub mod model;
mod msg;
mod navigation;
pub mod operations;
pub mod other_ca;
mod page;
pub mod pages;
pub mod predictions;
pub mod problems;
pub mod replay;
pub mod status_line;
mod update;
mod verification;
mod view;
pub mod widgets;

pub(crate) use self::page::{BottomPane, Page};
pub use self::{
    context::{Appearance, Capabilities, Context, OpenedFrom, Overlay, RunMode},
    dialog::{Choice, Dialog, DialogKind, PendingPrompt},
    input::key_hints::{KeyHint, key_hints},
    job::{Artifact, CertificateFiles, Job, JobError, JobProgress, JobResult, LoginRequest},
    menu_item::MenuItem,
    model::{Model, PlanOrigin},
    msg::{Effect, Exit, Msg, ReplaySource},
    navigation::{Destination, breadcrumbs::StepStatus},
    pages::{PageId, Pages},
    status_line::status_line,
    update::{follow_replay, update},
    view::view,
};
pub use crate::runtime::engine::{DrillStep, RunCommand};
