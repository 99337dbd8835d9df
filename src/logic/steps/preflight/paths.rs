//! Findings for the paths that a setup has to write, and cannot.

use super::expected_digests;
use crate::{
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, Key, found, values},
        steps::NodeContext,
        survey::path_problem::{PathProblem, ProblemKind},
    },
};

pub(super) fn findings(node: &NodeContext<'_>) -> Vec<Diagnosis> {
    // A mount point is often made immutable, so that nothing is written while its disk is missing.
    if node.facts.unmounted.is_some() {
        return Vec::new();
    }

    let name = &node.member.name;
    let failure = format!("{name} cannot store etcd's files");
    let problems = node.facts.queries.readiness.found().into_iter().flat_map(|found| &found.paths);
    let problems = problems.filter(|problem| needs_finding(node, problem));

    let mut findings = Vec::new();
    for finding in problems.filter_map(|problem| describe(name, problem, &failure, "")) {
        if !findings.contains(&finding) {
            findings.push(finding);
        }
    }
    findings
}

fn needs_finding(node: &NodeContext<'_>, problem: &PathProblem) -> bool {
    let actual = node.facts.files.get(&problem.path);
    let is_in_place = expected_digests(node).iter().any(|(path, digest)| {
        *path == problem.path && actual.is_some_and(|actual| actual == digest.as_str())
    });
    if is_in_place {
        return false;
    }

    let obstacles = &node.facts.obstacles;
    match problem.kind {
        // These two have findings of their own.
        ProblemKind::ReadOnly => {
            obstacles.read_only.is_none() && !obstacles.restrictions.has_read_only_etc
        }
        // A new file replaces a link of the same name.
        ProblemKind::BrokenLink => problem.place != problem.path,
        _ => true,
    }
}

/// Builds the finding for a problem that affects root too. `then` is appended to its command.
pub(crate) fn describe(
    name: &MemberName,
    problem: &PathProblem,
    failure: &str,
    then: &str,
) -> Option<Diagnosis> {
    let key = match problem.kind {
        ProblemKind::ReadOnly => Key::MOUNT_FORBIDS,
        ProblemKind::NoExec => Key::MOUNT_FORBIDS_NOEXEC,
        ProblemKind::NoInodes => Key::NO_INODES,
        ProblemKind::Immutable => Key::FILE_IMMUTABLE,
        ProblemKind::BrokenLink => Key::BROKEN_LINK,
        ProblemKind::Denied => return None,
    };
    let path = &problem.place;
    Some(found(key, Some(name), values!(failure = failure, path = path, then = then)))
}
