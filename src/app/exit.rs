//! The exit codes. Scripts and monitoring rely on them.

use std::process::ExitCode;

use crate::logic::record::RunOutcome;

/// The process exit status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// 0: done.
    Success,
    /// 1: not finished, or the cluster has a problem.
    Incomplete,
    /// 2: a mistake in the command line or the cluster file. Nothing was done.
    Usage,
    /// 3: stopped before the first change: preflight, a host key, a login.
    Refused,
    /// 4: the cluster is up, but needs attention (`check`).
    NeedsAttention,
    /// 130: stopped by the user, as shells report Ctrl-C.
    Stopped,
}

impl Exit {
    pub fn code(self) -> u8 {
        match self {
            Self::Success => 0,
            Self::Incomplete => 1,
            Self::Usage => 2,
            Self::Refused => 3,
            Self::NeedsAttention => 4,
            Self::Stopped => 130,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        exit.code().into()
    }
}

impl From<RunOutcome> for Exit {
    fn from(ended: RunOutcome) -> Self {
        match ended {
            RunOutcome::Succeeded => Self::Success,
            RunOutcome::WithWarnings => Self::NeedsAttention,
            RunOutcome::Incomplete => Self::Incomplete,
            RunOutcome::Refused => Self::Refused,
            RunOutcome::Stopped => Self::Stopped,
        }
    }
}
