//! The operations that menus offer, and their labels.

use super::{
    Effect, Live,
    edits::{self, EditKind},
    fixes,
};
use crate::{
    logic::{
        findings::Key,
        status::{MemberStatus, NoAnswerKind},
        steps::{Operation, request::Defragment},
    },
    ui::screen::{frame::Context, run::polls},
};

pub(crate) const COMPACT: Operation = Operation::Defragment(Defragment::Compact);

/// The operations under *Make changes*, in menu order.
pub fn menu(cx: &Context) -> Vec<Operation> {
    if fixes::is_unmanaged(cx) {
        return Vec::new();
    }

    let restart = Operation::Restart { before_ms: cx.timestamp().as_millisecond() };
    let replace = cx.selected().map(|node| Operation::Replace(node.plan.name.clone()));
    let defragment = Operation::Defragment(Defragment::KeepHistory);
    [Operation::Apply, restart].into_iter().chain(replace).chain([defragment, COMPACT]).collect()
}

/// Shows the operation's plan. For a machine that is gone, a replacement first asks for its successor.
pub(crate) fn start(cx: &Context, live: &mut Live, operation: Operation) -> Vec<Effect> {
    let node = cx.run.nodes.iter().position(|node| {
        operation.replaced() == Some(&node.plan.name)
            && !node.is_outside()
            && is_gone(cx, node.plan.name.as_str())
    });
    match node {
        Some(node) if cx.capabilities.edit => edits::open(live, EditKind::Replace(node)),
        _ => Effect::start(operation),
    }
}

fn is_gone(cx: &Context, node: &str) -> bool {
    let has_finding = |key: Key| {
        let diagnoses = cx.run.diagnoses();
        diagnoses.iter().any(|found| {
            found.is(key) && found.node.as_ref().is_some_and(|name| name.as_str() == node)
        })
    };
    let is_silent = |member: &MemberStatus| {
        member.name == node
            && member.response.is_err()
            && !member.fails_with(NoAnswerKind::NotListening)
    };
    let has_died_since =
        polls::status(cx).is_some_and(|status| status.members.iter().any(is_silent));
    has_finding(Key::NO_WAY_IN) || (has_died_since && !has_finding(Key::HOST_KEY_CHANGED))
}

/// The title, and the operation's purpose or cost.
pub fn label(operation: &Operation) -> (String, &'static str) {
    let (title, description) = match operation {
        Operation::Apply => ("Apply the cluster file", "after you have edited cluster.toml"),
        Operation::Restart { .. } => ("Restart all members", "one at a time; writes continue"),
        Operation::Replace(node) => {
            return (format!("Replace {node}"), "once its new machine is up");
        }
        Operation::Recover => {
            ("Continue with the newest data", "what only the lost members had is gone")
        }
        Operation::Restore(_) => ("Restore a backup", "later writes are lost"),
        Operation::Defragment(Defragment::KeepHistory) => {
            ("Defragment", "frees unused space, one member at a time")
        }
        Operation::Defragment(Defragment::Compact) => {
            ("Compact and defragment", "discards old revisions to free space")
        }
        Operation::EnableTls => ("Move to TLS", "keeps all data; shows the plan first"),
        Operation::Reset { .. } => ("Reset the cluster", "confirm by typing the cluster's name"),
    };
    (title.to_owned(), description)
}
