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
mod update;
mod view;
pub mod wizard;

pub use self::{
    frame::{
        Capabilities, Computer, Context, Destination, Exit, JobError, OpenedFrom, Overlay, PageId,
        ReplaySource, RunInputs, RunMode, Source, StepStatus,
    },
    kit::{Appearance, KeyHint},
    model::{
        Effect, Model, PlanOrigin,
        job::{Job, JobProgress, JobResult},
        key_hints::key_hints,
        status_line::status_line,
    },
    update::{follow_replay, msg::Msg, open_replay, update},
    view::{exit_summary, view},
};
pub use crate::runtime::engine::{DrillStep, RunCommand};
