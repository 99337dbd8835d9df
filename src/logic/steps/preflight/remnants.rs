//! Programs and additions to etcd's unit that an earlier attempt has left on a future member.

use super::{needs_consent, node_finding};
use crate::{
    cluster::{file::flag_name, releases::Feature},
    logic::{
        findings::{Diagnosis, Key, values},
        script::quote,
        steps::{NodeContext, configure::env_file},
    },
};

pub(super) fn findings(node: &NodeContext<'_>) -> Vec<Diagnosis> {
    [check_programs(node), check_arguments(node), check_dependency(node)]
        .into_iter()
        .flatten()
        .collect()
}

/// The programs that would hide the installed ones, and that can be moved aside.
pub(crate) fn broken_programs<'a>(node: &NodeContext<'a>) -> &'a [String] {
    let Some(readiness) = node.facts.queries.readiness.found() else { return &[] };
    if node.is_member() || node.facts.obstacles.restrictions.has_read_only_local {
        return &[];
    }
    &readiness.broken_programs
}

/// The drop-ins that set `ExecStart=`, if etcd cannot start as planned with them.
pub(crate) fn conflicting_drop_ins(node: &NodeContext<'_>) -> Vec<String> {
    let Some(readiness) = node.facts.queries.readiness.found() else { return Vec::new() };
    let lines = &readiness.start_lines;

    // The unit's own command has no flags, and systemd allows only one command.
    let mut commands: Vec<&[String]> = vec![&[]];
    for line in lines {
        match &line.flags {
            Some(flags) => commands.push(flags),
            None => commands.clear(),
        }
    }
    let can_start = matches!(commands[..], [flags] if conflicting_flag(node, flags).is_none());
    if can_start || node.is_member() {
        return Vec::new();
    }

    let mut paths: Vec<_> = lines.iter().map(|line| line.path.clone()).collect();
    paths.dedup();
    paths
}

/// With a configuration file, etcd ignores its variables. From 3.4 on, it also refuses a flag whose
/// variable is set.
fn conflicting_flag<'f>(node: &NodeContext<'_>, flags: &'f [String]) -> Option<&'f String> {
    let version = node.release().or(node.facts.installed).or(node.facts.offered);
    let allows_both =
        version.is_some_and(|version| version.lacks(Feature::RefusesShadowedVariables));
    let is_planned = |flag: &str| {
        let settings = env_file::settings(node.cluster, node.member);
        node.inputs.etcd.setting(flag).is_some()
            || settings.iter().any(|(variable, _)| flag_name(variable) == flag)
    };
    flags
        .iter()
        .find(|flag| *flag == "--config-file" || (!allows_both && is_planned(&flag_name(flag))))
}

/// The cluster works with these programs in place, so they alone do not stop a run.
fn check_programs(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let paths: Vec<_> = broken_programs(node).iter().map(|path| quote(path)).collect();
    if paths.is_empty() || node.inputs.may_move_aside {
        return None;
    }
    let key = if needs_consent(node) { Key::BROKEN_PROGRAMS_ASIDE } else { Key::BROKEN_PROGRAMS };
    Some(node_finding(node, key, values!(paths = paths.join(" "))))
}

/// Only the package's unit passes `DAEMON_ARGS` to etcd.
fn check_arguments(node: &NodeContext<'_>) -> Option<Diagnosis> {
    if node.release().is_some() {
        return None;
    }
    let flag = conflicting_flag(node, &node.facts.queries.readiness.found()?.daemon_flags)?;
    Some(node_finding(node, Key::FLAG_AND_VARIABLE_ARGUMENTS, values!(flag = flag)))
}

fn check_dependency(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let dependency = node.facts.queries.readiness.found()?.dependency.as_ref()?;
    Some(node_finding(node, Key::UNIT_DEPENDENCY_DROP_IN, values!(dependency = dependency)))
}
