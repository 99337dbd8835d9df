//! Decides what has to change so that the cluster matches its file, or why nothing can.
//!
//! Pure, so that `tests/simulation.rs` can run it on random histories.

mod authority;
mod change;
mod differences;
mod forecast;
mod guard;
mod next;
mod observed;
mod reason;
mod reconciler;
mod reconnect;
mod rules;
mod situation;
mod state;
mod version;
pub mod words;

pub use self::{
    authority::Authority,
    change::{Action, Change, Kind},
    forecast::{Plan, plan},
    observed::{
        Access, Answer, Certificate, Data, Initial, Listed, Lock, Node, NodeIndex, Observed,
        OldAddress, Place, Program, Request, Settings, Space, Trust, Unit,
    },
    reason::Reason,
    reconciler::{Decision, Reconciler, Round},
    rules::{Rule, Rules},
    situation::{Situation, unknown_member, voters},
    state::State,
};

#[cfg(test)]
mod tests;
