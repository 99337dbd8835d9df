//! Every decision and every node script. All of it is pure: what the nodes have answered comes in
//! as data, and what they should run goes out as data.

pub mod connect;
pub mod diagnose;
pub mod findings;
pub mod machine_kind;
pub mod machine_list;
pub mod plan;
pub mod reconcile;
pub mod record;
pub mod render;
pub mod run_view;
pub mod script;
pub mod side_ports;
pub mod status;
pub mod status_checks;
pub mod steps;
pub mod student;
pub mod survey;
pub mod training;
pub mod verification;
