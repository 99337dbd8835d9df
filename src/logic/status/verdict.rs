//! The one rule that decides a cluster's state, for `status`, `check` and the screen.
//!
//! An outage needs evidence from the nodes. A refused connection counts, so that monitoring without
//! a login sees one. Silence from all members does not.

use crate::{
    cluster::quorum,
    logic::{steps::verify::stall, survey::MemberAnswer},
};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ClusterHealth {
    #[default]
    Unknown,
    NotStarted,
    /// The members of a new cluster are starting.
    Forming,
    Healthy,
    /// Clients can write, but not all members are up.
    Degraded,
    NoQuorum,
    /// An alarm or expired certificates block clients.
    NoWrites,
}

impl ClusterHealth {
    /// The text of the header's badge.
    pub fn label(self) -> &'static str {
        match self {
            Self::Unknown => "UNKNOWN",
            Self::NotStarted => "NOT STARTED",
            Self::Forming => "STARTING",
            Self::Healthy => "HEALTHY",
            Self::Degraded => "DEGRADED",
            Self::NoQuorum => "NO QUORUM",
            Self::NoWrites => "NO WRITES",
        }
    }
}

/// What a poll or a run knows about the voters. Those that no field counts were asked in vain.
#[derive(Clone, Copy, Debug, Default)]
pub struct Tally {
    pub voters: usize,
    /// They serve linearizable reads.
    pub up: usize,
    /// They answer, but have no quorum.
    pub waiting: usize,
    /// Their nodes show that they serve no client.
    pub down: usize,
    /// They could not be asked, or not lately.
    pub unknown: usize,
    /// Some member or node, with or without a vote, is known not to work as it should.
    pub has_fault: bool,
    /// All answers are from one moment, so a single read proves the quorum.
    pub is_simultaneous: bool,
    /// Something other than a lost quorum keeps all clients from writing.
    pub refuses_writes: bool,
}

impl Tally {
    pub fn health(self) -> ClusterHealth {
        let needed = quorum(self.voters);
        if self.refuses_writes {
            return ClusterHealth::NoWrites;
        }

        if self.up >= needed || (self.up > 0 && self.is_simultaneous) {
            return if self.has_fault {
                ClusterHealth::Degraded
            } else if self.up >= self.voters {
                ClusterHealth::Healthy
            } else if self.is_simultaneous {
                ClusterHealth::Degraded
            } else {
                ClusterHealth::Unknown
            };
        }

        // If no member answers, the silence may be the fault of this computer or its network.
        let may_be_up = if self.up + self.waiting == 0 {
            self.voters.saturating_sub(self.down)
        } else {
            self.up + self.unknown
        };
        if may_be_up >= needed { ClusterHealth::Unknown } else { ClusterHealth::NoQuorum }
    }
}

/// Whether an alarm or a stall blocks writes, even with a quorum.
pub fn refuses_writes(answers: &[&MemberAnswer]) -> bool {
    answers.iter().any(|seen| seen.is_full() || seen.is_corrupt())
        || stall::blocks_all_writes(answers.iter().copied())
}

#[cfg(test)]
mod tests {
    use super::{ClusterHealth::*, *};

    /// `+` is up, `w` waits, `x` is down, `?` could not be asked, and `t` has timed out.
    fn health(signs: &str, is_simultaneous: bool) -> ClusterHealth {
        let count = |sign| signs.matches(sign).count();
        let tally = Tally {
            voters: signs.len(),
            up: count('+'),
            waiting: count('w'),
            down: count('x'),
            unknown: count('?'),
            has_fault: signs.contains(['w', 'x', 't']),
            is_simultaneous,
            refuses_writes: false,
        };
        tally.health()
    }

    #[test]
    fn an_outage_needs_evidence_from_the_nodes() {
        for (cases, expected) in [
            ("+ +++", Healthy),
            ("++x ++t ++w +++x?", Degraded),
            ("x xt xx? wxx wtt ww? www", NoQuorum),
            ("? ??? ttt xtt x?? w?? xx???", Unknown),
        ] {
            for signs in cases.split(' ') {
                assert_eq!([health(signs, true), health(signs, false)], [expected; 2], "{signs}");
            }
        }
    }

    #[test]
    fn only_a_current_read_proves_a_quorum() {
        assert_eq!([health("+??", true), health("+??", false)], [Degraded, Unknown]);
        assert_eq!(health("+xx", false), NoQuorum);
    }
}
