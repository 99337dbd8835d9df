//! Notices that a user who does Certificates by hand copies the files of another CA, and offers to
//! set up the cluster with those.

use super::{Effect, LabDialog, LabJob, LabState};
use crate::{
    cluster::MemberName,
    logic::{run_view::node::NodeState, script::Step},
    runtime::fetch::offer::Offer,
    ui::screen::{
        frame::{Context, Exit, JobError},
        wizard::widgets::offer,
    },
};

/// Lasts as long as the checklist is open.
#[derive(Debug, Default)]
pub struct State {
    node: Option<MemberName>,
    /// The probes' latest output. Whenever it changes, the node's CA is checked again.
    probe_output: Vec<String>,
    has_asked: bool,
}

/// Called after each message, with the node on which the user is doing Certificates by hand.
pub(crate) fn watch(cx: &Context, lab: &mut LabState, node: Option<&MemberName>) -> Option<Effect> {
    if lab.other_ca.node.as_ref() != node {
        lab.other_ca = State { node: node.cloned(), ..State::default() };
    }
    let node = node?;
    if !can_ask(cx, lab) {
        return None;
    }

    let tasks = cx.run.node(node)?.tasks.iter();
    let open = tasks.filter(|task| task.plan.id.step == Step::Certificates && !task.has_passed);
    let output: Vec<_> = open.flat_map(|task| task.differences.clone()).collect();
    if output.is_empty() || output == lab.other_ca.probe_output {
        return None;
    }
    lab.other_ca.probe_output = output;
    Some(Effect::Job(LabJob::FindOtherCa(node.clone())))
}

/// Once a member has started, another CA is a change that needs a plan.
fn can_ask(cx: &Context, lab: &LabState) -> bool {
    let has_started = |node: &NodeState| node.is_past(Step::Start);
    let is_new =
        !cx.run.was_running && cx.run.changes.is_empty() && !cx.run.nodes.iter().any(has_started);
    is_new && cx.capabilities.fetch && cx.running() && !lab.other_ca.has_asked
}

pub(crate) fn on_found(cx: &mut Context, lab: &mut LabState, found: Box<Offer>) -> Option<Effect> {
    if lab.other_ca.node.is_none() || !can_ask(cx, lab) {
        return None;
    }
    if let Some(failure) = offer::failures(&found).first() {
        cx.notice = Some(format!(
            "These are from another CA, and etcd would reject them: {failure}. To use this \
             cluster's own files, let quorate do the step."
        ));
        return None;
    }
    lab.other_ca.has_asked = true;
    Some(Effect::AskLater(LabDialog::OtherCa(found)))
}

/// A run reads its certificates once, so the new ones need a new run.
pub(crate) fn on_adopted(cx: &mut Context, result: Result<(), JobError>) -> Vec<Effect> {
    if let Err(error) = result {
        cx.notice = Some(error.to_sentence());
        return Vec::new();
    }
    vec![Effect::CloseShells, Effect::Exit(Exit::Rerun)]
}
