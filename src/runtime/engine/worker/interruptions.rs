//! Limits how often the same work is begun again. A node may accept every login, and still lose the
//! connection, or time out, at the same job each time.

use std::collections::BTreeMap;

use crate::runtime::engine::job::{Job, JobResult, VerifyCheck};

const MAX_ATTEMPTS: u32 = 4;

/// How often each piece of work was interrupted since it last finished.
#[derive(Default)]
pub(super) struct Interruptions(BTreeMap<String, u32>);

/// Names the work of a job. `None` for a survey, which reconnects and has its own limit, and for
/// jobs that are not repeated.
pub(super) fn describe(job: &Job) -> Option<String> {
    Some(match job {
        Job::Survey { .. }
        | Job::Unlock
        | Job::CollectEvidence { .. }
        | Job::RenewDrillTimer(_) => {
            return None;
        }
        Job::Lock => "locking the node".to_owned(),
        Job::Probe(tasks) => format!("checking the step {}", tasks.first()?.id.step.title()),
        Job::CheckManualStep { step, .. } => format!("checking the step {}", step.title()),
        Job::FindOpenSteps { .. } => "checking which steps are done".to_owned(),
        Job::Apply(task) => format!("the task \"{}\"", task.title),
        Job::Undo(task) => format!("undoing the task \"{}\"", task.title),
        Job::FindCopy { to, .. } => format!("looking for the files that {to} lacks"),
        Job::Fetch { to, .. } => format!("copying packages for {to}"),
        Job::Verify(VerifyCheck::Member(_)) => "verifying the member".to_owned(),
        Job::Verify(VerifyCheck::Write(_)) => "writing the test value".to_owned(),
        Job::Verify(VerifyCheck::Read(_)) => "reading the test value".to_owned(),
    })
}

impl Interruptions {
    /// Makes the `result` final if `work` was interrupted too often. A retry by the user starts over.
    pub(super) fn limit(&mut self, work: Option<String>, result: JobResult) -> JobResult {
        let Some(work) = work else { return result };
        let attempts = self.0.remove(&work).unwrap_or_default() + 1;
        let JobResult::Disconnected { reason, will_retry: true } = &result else { return result };
        if attempts < MAX_ATTEMPTS {
            self.0.insert(work, attempts);
            return result;
        }
        let reason = format!("{work} was interrupted {attempts} times: {reason}");
        JobResult::Disconnected { reason, will_retry: false }
    }
}
