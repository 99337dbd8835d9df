//! Asks, once, whether a lab's own machines are disposable, before a drill splits their network or
//! costs their quorum.

use super::{Effect, LabDialog, LabJob, LabState, pages::split};
use crate::{
    app::confirmation::instruction,
    cluster::MemberName,
    logic::machine_kind::MachineKind,
    runtime::engine::{DrillStep, RunCommand},
    ui::screen::frame::{Context, DialogView, JobError, dialog::Input},
};

/// What a drill does only on disposable machines.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Breakage {
    Split,
    /// Stop this member, which the quorum needs.
    LoseQuorum(MemberName),
}

/// Whether the user has yet to say that the machines are disposable.
pub(super) fn needs_confirmation(cx: &Context, lab: &LabState) -> bool {
    cx.machines() == MachineKind::Lab && !lab.has_disposable_machines
}

/// Looks up an earlier confirmation. By now, a machine with another host key has ended it.
pub(super) fn recall(cx: &Context, lab: &LabState) -> Option<Effect> {
    (needs_confirmation(cx, lab) && !cx.is_recorded())
        .then_some(Effect::Job(LabJob::RecallDisposable))
}

pub(super) fn begin(cx: &Context, lab: &LabState, breakage: Breakage) -> Option<Effect> {
    match breakage {
        _ if needs_confirmation(cx, lab) => Some(Effect::Ask(LabDialog::MayBreak(breakage))),
        Breakage::Split => split::begin(cx),
        Breakage::LoseQuorum(node) => Some(Effect::Ask(LabDialog::LoseQuorum(node))),
    }
}

pub(super) fn dialog(cx: &Context, breakage: &Breakage) -> DialogView {
    let name = cx.run.started.as_ref().map_or_default(|run| run.cluster.to_string());
    let cost = match breakage {
        Breakage::Split => "A split takes some members away from all applications that use them.",
        Breakage::LoseQuorum(_) => {
            "This stop takes the cluster away from all applications that use it."
        }
    };
    let paragraphs = [
        &format!("{cost} Continue only if these machines are for this lab alone."),
        "No data is lost. quorate asks this once, for all splits and stops on these machines.",
        &instruction(&name),
    ];
    let input = Input::Name { name: name.clone(), action: "confirm" };
    DialogView::new("Are these machines disposable?", paragraphs, input)
        .with_status_line("Type the cluster's name and press Enter. Esc changes nothing.")
}

pub(super) fn on_confirmed(cx: &Context, lab: &mut LabState, breakage: Breakage) -> Vec<Effect> {
    let allowed = [Effect::Job(LabJob::RememberDisposable), allow(lab)];
    allowed.into_iter().chain(begin(cx, lab, breakage)).collect()
}

pub(super) fn allow(lab: &mut LabState) -> Effect {
    lab.has_disposable_machines = true;
    Effect::Send(RunCommand::Drill(DrillStep::AllowBreaking))
}

pub(super) fn on_not_remembered(cx: &mut Context, error: &JobError) {
    cx.notice = Some(format!("quorate will ask again next time: {error}."));
}
