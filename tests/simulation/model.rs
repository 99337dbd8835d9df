//! The model: machines with etcd, an operator who runs `quorate up`, and events between two runs.

pub(crate) mod actions;
pub(crate) mod applications;
pub(crate) mod checks;
pub(crate) mod day_two;
pub(crate) mod defragment;
pub(crate) mod distribution;
pub(crate) mod etcd;
pub(crate) mod events;
pub(crate) mod expected;
pub(crate) mod expiry;
pub(crate) mod features;
pub(crate) mod firewall;
pub(crate) mod foreign;
pub(crate) mod history;
pub(crate) mod members;
pub(crate) mod names;
pub(crate) mod operator;
pub(crate) mod pairs;
pub(crate) mod random;
pub(crate) mod replacement;
pub(crate) mod restore;
pub(crate) mod resumed_lab;
pub(crate) mod start_over;
pub(crate) mod survey;
pub(crate) mod tls_move;
pub(crate) mod world;
