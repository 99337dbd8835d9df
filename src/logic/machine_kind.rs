//! What a cluster's machines are for, which decides what quorate teaches and what it may break.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MachineKind {
    /// An operator's servers.
    Live,
    /// A student follows the lab on them, under the same safety rules as on live machines.
    Lab,
    /// A course's own machines, which the user has confirmed that it may break.
    Disposable,
    /// Machines on this computer, which quorate starts and deletes.
    Practice,
}

impl MachineKind {
    /// Whether a student follows the lab, with its lessons, predictions and report.
    pub fn is_lab(self) -> bool {
        self != Self::Live
    }

    /// Whether a drill may cost the quorum, and a course's scripts may destroy data.
    pub fn may_break(self) -> bool {
        matches!(self, Self::Disposable | Self::Practice)
    }
}
