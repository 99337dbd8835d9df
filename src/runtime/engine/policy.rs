//! What a kind of machine allows a run to do.

use crate::logic::machine_kind::MachineKind;

#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent permissions")]
pub struct Policy {
    pub(crate) machines: MachineKind,
    /// The user may change an existing cluster by hand, and leave such a change unfinished.
    pub(super) allows_manual_changes: bool,
    /// Otherwise, a check promises to change nothing.
    pub(super) allows_drill_after_check: bool,
    /// A drill may split the network, or stop a member that the quorum needs. On a lab's own
    /// machines, the user can allow that during the run.
    pub(super) allows_breaking_drill: bool,
    /// Scripts get more time if the login was slow.
    pub(super) extends_timeouts: bool,
    pub(super) assists: Assists,
}

/// When quorate supplies the starter files of a step by hand.
#[derive(Clone, Copy, Debug)]
pub(super) enum Assists {
    Never,
    WhileApplyingTasks,
    Always,
}

impl Policy {
    pub fn new(machines: MachineKind) -> Self {
        Self {
            machines,
            allows_manual_changes: machines.may_break(),
            allows_drill_after_check: machines.is_lab(),
            allows_breaking_drill: machines.may_break(),
            extends_timeouts: machines.may_break(),
            assists: match machines {
                MachineKind::Live => Assists::Never,
                MachineKind::Lab => Assists::WhileApplyingTasks,
                MachineKind::Disposable | MachineKind::Practice => Assists::Always,
            },
        }
    }
}
