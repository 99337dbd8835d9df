//! An exercise's scripts as they are sent: each with its variables, and the shared functions.

use std::time::Duration;

use super::{Exam, Exercise, exam};
use crate::{
    cluster::{Cluster, Member},
    logic::{
        script::{Script, ScriptBuilder},
        steps::configure::data_dir,
    },
};

/// Enough to install a package, or to fill a disk.
const SETUP_TIMEOUT: Duration = Duration::from_mins(2);

fn prelude(cluster: &Cluster, member: &Member) -> ScriptBuilder {
    let others = cluster.members.iter().filter(|other| other.name != member.name);
    let others: Vec<_> = others.map(|other| other.address.to_string()).collect();
    data_dir::prelude(cluster)
        .var("address", member.address)
        .var("other_addresses", others.join(" "))
        .include(include_str!("common.sh"))
        .include(include_str!("functions.sh"))
}

impl Exercise {
    /// Sets the exercise up on `member`, after cleaning up an earlier attempt. `issue_expired` is
    /// called only for a script that reads `$expired_certificate`. An exam needs this on every
    /// member, and [`Exam::connect_script`] afterwards.
    ///
    /// # Errors
    /// If the expired certificate cannot be issued.
    pub fn setup_script<E>(
        &self,
        cluster: &Cluster,
        member: &Member,
        issue_expired: impl FnOnce() -> Result<String, E>,
    ) -> Result<Script, E> {
        if let Some(exam) = &self.exam {
            let script = exam.prelude(cluster, member).include(exam.set_aside(cluster, member));
            return Ok(script.include(self.setup).build().with_timeout(exam::TIMEOUT));
        }
        let mut script = prelude(cluster, member).include(self.cleanup);
        if self.setup.contains("$expired_certificate") {
            script = script.var("expired_certificate", issue_expired()?);
        }
        Ok(script.line("mark_start").include(self.setup).build().with_timeout(SETUP_TIMEOUT))
    }

    /// Runs when the exercise is done or given up.
    pub fn cleanup_script(&self, cluster: &Cluster, member: &Member) -> Option<Script> {
        if let Some(exam) = &self.exam {
            let cleanup = exam.prelude(cluster, member).subshell(self.cleanup, "");
            let has_cleanup = !self.cleanup.is_empty() && exam.includes(cluster, member);
            let script = Script::builder().include_if(has_cleanup, cleanup);
            let script = script.include(Exam::restore_lab(cluster));
            return Some(script.build().with_timeout(exam::TIMEOUT));
        }
        (!self.cleanup.is_empty()).then(|| prelude(cluster, member).include(self.cleanup).build())
    }

    /// The check script of each step, with its index. Among the first `reached` steps, those marked
    /// `once` are left out, because a later step undoes them.
    pub fn checks(
        &self,
        cluster: &Cluster,
        member: &Member,
        reached: usize,
    ) -> Vec<(usize, Script)> {
        let script = |check: &str| match &self.exam {
            Some(exam) => {
                exam.prelude(cluster, member).line(check).build().with_timeout(exam::TIMEOUT)
            }
            None => prelude(cluster, member).line(check).build(),
        };
        let steps = self.steps.iter().enumerate();
        steps
            .filter(|(index, step)| !step.once || *index >= reached)
            .map(|(index, step)| (index, script(step.check.trim())))
            .collect()
    }
}
