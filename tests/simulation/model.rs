//! Machines with etcd, a person who runs `quorate up`, and what can happen between two runs.

pub(crate) mod actions;
pub(crate) mod checks;
pub(crate) mod etcd;
pub(crate) mod events;
pub(crate) mod expected;
pub(crate) mod history;
pub(crate) mod members;
pub(crate) mod names;
pub(crate) mod operator;
pub(crate) mod random;
pub(crate) mod survey;
pub(crate) mod world;
