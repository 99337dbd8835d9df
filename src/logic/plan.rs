//! Decides what has to change so that the cluster matches its file, or why nothing can.
//!
//! Pure, so that `tests/simulation/` can run it on random histories.

mod ca_rotation;
mod change;
mod differences;
mod firewall;
mod first_quorum;
mod forecast;
pub mod formatter;
mod guard;
mod maintenance;
mod next;
mod observed;
mod reason;
mod reconciler;
mod reconnect;
mod restore;
mod rules;
mod situation;
mod start_over;
mod state;
mod stop;
mod tls_move;
mod version;

pub use self::{
    ca_rotation::CaStage,
    change::{Action, Change, ChangeKind},
    firewall::Firewalls,
    forecast::{Plan, plan},
    observed::{
        Access, CertificateState, Data, InitialState, InstallSource, Lock, MemberEntry,
        MemberLocation, MemberReport, Node, NodeIndex, Observed, OldAddress, ResolvedRequest,
        RestoreProgress, RestoreRequest, Scope, Settings, Space, TlsProgress, TlsRequest, Trust,
        Unit,
    },
    reason::Reason,
    reconciler::{Decision, Reconciler, Round},
    rules::{Rule, Rules},
    situation::{Situation, placeholder_id, voters},
    start_over::{AttemptNode, Content},
    state::State,
};

#[cfg(test)]
mod tests;
