//! What must be done: facts in, tasks out.
//!
//! Pure. [`survey()`] is one read-only script; its answer reads into [`Facts`]; [`tasks`] makes of
//! them what a step consists of on a node; [`across()`] says what is wrong between nodes.

pub mod across;
pub mod certificates;
pub mod checklist;
pub mod common_mistakes;
pub mod compare_nodes;
pub mod configure;
pub mod data_dir;
pub mod disk_space;
pub mod donation;
pub mod drill;
pub mod env_file;
pub mod etcdctl;
pub mod export;
pub mod facts;
pub mod inspect;
pub mod install;
pub mod kubernetes;
pub mod lesson;
pub mod members;
pub mod mishap;
pub mod move_aside;
pub mod node_context;
pub mod node_lock;
pub mod obstacles;
pub mod operation;
pub mod plan_text;
pub mod preflight;
pub mod process;
pub mod reconcile;
pub mod release;
pub mod request;
pub mod reset;
pub mod restart;
pub mod running;
pub mod script;
pub mod start;
pub mod survey;
pub mod task;
pub mod unit;
pub mod verify;
pub(crate) mod voters;
pub mod wal;
pub mod why_down;

pub use self::{
    across::across,
    facts::{BadAnswer, Facts},
    node_context::NodeContext,
    request::Request,
    script::{LocalFile, Script, Upload},
    survey::survey,
    task::{ClientMaterial, Material, Task, by_hand, tasks},
};
