//! Builds the tasks of each step from a node's facts and [`NodeInputs`]. This module does no I/O.

pub mod activity;
pub mod applied;
pub mod assignment;
pub mod backup;
pub mod certificates;
pub mod configure;
mod context;
pub mod defaults;
pub mod defragment;
mod existing;
pub(crate) mod files;
pub mod firewall;
mod inputs;
pub mod install;
pub mod members;
mod node_files;
pub mod node_lock;
pub mod preflight;
pub mod private_keys;
pub(crate) mod quota;
pub(crate) mod recover;
pub mod request;
pub mod reset;
mod setup;
pub mod start;
pub mod start_over;
pub(crate) mod switch;
#[cfg(test)]
mod tests;
pub mod verify;

pub use self::{
    assignment::Assignment,
    context::NodeContext,
    existing::{ExistingCluster, Role},
    inputs::{ExistingFiles, NodeInputs, SurveyedNode},
    node_files::{ClientFiles, NodeFiles, RootUserFiles},
    preflight::cross_node::check_across_nodes,
    request::{Consents, Operation, OperationKind, Request},
    setup::setup_tasks,
};
