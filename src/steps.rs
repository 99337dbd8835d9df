//! What must be done: facts in, tasks out.
//!
//! Pure. [`survey()`] is one read-only script; its answer reads into [`Facts`]; [`tasks`] makes of
//! them what a step consists of on a node; [`across()`] says what is wrong between nodes.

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
    preflight::cross_node::across,
    reconcile::request::Request,
    survey::{
        facts::{BadAnswer, Facts},
        survey,
    },
    task::{
        ClientMaterial, Material, Task, by_hand,
        context::NodeContext,
        script::{LocalFile, Script, Upload},
        tasks,
    },
};
