//! Selects a row of the member table, for that member's log, shell or replacement.

use super::{Cluster, ClusterControl};
use crate::{
    logic::steps::Operation,
    ui::screen::{
        cluster::{Effect, Live, fixes, live::health::shows_failure, operations},
        frame::{Context, Controls, Overlay},
        kit::{Command, KeyHint},
        run::polls,
    },
};

/// The member table as a list. The focus enters it at either end, or at a member that is down.
pub(super) fn member_rows(cx: &Context) -> Controls<ClusterControl> {
    let count = cx.run.nodes.len();
    let (first, last) = if polls::if_unhealthy(cx).is_some() {
        (cx.node, cx.node)
    } else {
        (0, count.saturating_sub(1))
    };
    let controls =
        Controls::new().entering_at(ClusterControl::Member(last)).down_from_buttons(first);
    (0..count)
        .fold(controls, |controls, index| controls.entry(ClusterControl::Member(index), "", ""))
}

/// A healthy cluster has no machine to replace.
fn can_replace(cx: &Context) -> bool {
    cx.capabilities.rerun && polls::if_unhealthy(cx).is_some() && !fixes::is_unmanaged(cx)
}

/// Handles Enter on a member.
pub(super) fn activate(cx: &mut Context, live: &mut Live) -> Vec<Effect> {
    if let Some(node) = cx.selected().filter(|_| can_replace(cx)) {
        let name = node.plan.name.clone();
        return operations::start(cx, live, Operation::Replace(name));
    }
    cx.open_overlay(Overlay::Log);
    Vec::new()
}

impl Cluster {
    /// Whether the pointer is on the member [`Context::node`], instead of on a choice.
    pub(super) fn is_on_member(&self, cx: &Context, live: &Live) -> bool {
        matches!(self.focus.get(), Some(ClusterControl::Member(_))) && !shows_failure(cx, live)
    }

    pub(super) fn member_hints(cx: &Context) -> Vec<KeyHint> {
        let can = cx.capabilities;
        let hints = [
            (true, KeyHint::arrows_up_down("member")),
            (true, KeyHint::new(&[Command::Log], "log")),
            (can.shell, KeyHint::new(&[Command::Shell], "shell")),
            (can_replace(cx), KeyHint::new(&[Command::Enter], "replace")),
            (true, KeyHint::new(&[Command::Back], "back")),
            (true, KeyHint::new(&[Command::Quit], "quit")),
            (true, KeyHint::new(&[Command::Table, Command::Why], "")),
        ];
        hints.into_iter().filter(|(is_offered, _)| *is_offered).map(|(_, hint)| hint).collect()
    }

    pub(super) fn member_status_line(cx: &Context) -> Option<String> {
        let name = &cx.selected()?.plan.name;
        Some(if can_replace(cx) {
            format!("Enter shows the plan for moving {name} to a new machine.")
        } else {
            format!("Enter shows the log of {name}.")
        })
    }
}
