//! Builds a node's tasks from its facts. This module does no I/O.
//!
//! [`survey()`] returns a read-only script whose output is parsed into [`Facts`]. [`tasks`] turns
//! the facts and the [`NodeInputs`] into the tasks of a step, and [`check_across_nodes()`] finds
//! conflicts between nodes.

pub mod backup;
pub mod certificates;
pub mod configure;
pub mod diagnose;
pub mod install;
pub mod members;
pub mod node_lock;
pub mod preflight;
pub mod reconcile;
pub mod render;
pub mod reset;
pub mod start;
pub mod survey;
pub mod task;
pub mod training;
pub mod verify;

pub use self::{
    preflight::cross_node::check_across_nodes,
    reconcile::request::Request,
    survey::{
        facts::{Facts, ParseFactsError},
        survey,
    },
    task::{
        ClientFiles, NodeFiles, Task,
        context::NodeContext,
        inputs::{NodeInputs, SurveyedNode},
        manual_tasks,
        script::{LocalFile, Script, Upload},
        tasks,
    },
};
