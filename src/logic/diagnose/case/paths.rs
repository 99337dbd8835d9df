//! Explains an error by a problem with the file path that it names, such as a read-only mount.

use super::Case;
use crate::{
    cluster::MemberName,
    logic::{
        diagnose::evidence::Evidence,
        findings::{Diagnosis, Key, found, values},
        steps::preflight::paths::describe,
        survey::path_problem::ProblemKind,
    },
};

const RESTART_COMMANDS: &str = " && systemctl reset-failed etcd && systemctl restart etcd";

impl Case<'_> {
    /// Explains etcd's last error by a problem with the path that it names.
    pub(super) fn explain_etcd_by_path(
        self,
        name: &MemberName,
        evidence: &Evidence,
    ) -> Option<Diagnosis> {
        let (problem, error) = evidence.failed_path()?;
        let failure = format!("etcd on {name} cannot start");
        let finding = match problem.kind {
            ProblemKind::Denied => self.explain_denied_access(name, evidence, &problem.place)?,
            ProblemKind::BrokenLink => self.with_repair(
                name,
                evidence,
                describe(name, problem, &failure, RESTART_COMMANDS)?,
            ),
            _ => describe(name, problem, &failure, RESTART_COMMANDS)?,
        };
        let evidence = [vec![error], finding.evidence.clone()].concat();
        Some(finding.with_evidence(evidence))
    }

    /// Explains why the task `title` has failed with `output`.
    pub(super) fn explain_task_by_path(
        self,
        name: &MemberName,
        title: &str,
        output: &[String],
    ) -> Option<Diagnosis> {
        let failure = format!("\"{title}\" failed on {name}");
        self.evidence.get(name)?.path_problems.iter().find_map(|problem| {
            let error = output.iter().find(|line| problem.explains(line))?;
            let finding = describe(name, problem, &failure, "")?;
            Some(finding.with_evidence(vec![super::excerpt(error)]))
        })
    }

    fn explain_denied_access(
        self,
        name: &MemberName,
        evidence: &Evidence,
        path: &str,
    ) -> Option<Diagnosis> {
        let actual = evidence.properties.permissions(path)?;
        let mut others = self.state.nodes.iter().filter(|node| self.serves(node));
        let usual = others
            .find_map(|other| self.evidence.get(&other.plan.name)?.properties.permissions(path));

        let finding = |key, (owner, mode): (&str, &str)| {
            let values = values!(path = path, actual = actual, owner = owner, mode = mode);
            found(key, Some(name), values)
        };
        Some(match usual {
            // The owner and mode are the same as on a healthy node, so the groups of etcd's user or
            // an ACL must differ.
            Some(usual) if usual == actual => {
                self.lead_with_difference(name, finding(Key::PATH_DENIED, ("", "")))
            }
            Some(usual) => finding(Key::PATH_DENIED_COMPARED, usual.split_once(' ')?),
            None => self.with_repair(name, evidence, finding(Key::PATH_DENIED, ("", ""))),
        })
    }
}
