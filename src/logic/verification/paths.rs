//! Reports failed connections between members, grouping those with a common cause.

use std::collections::BTreeSet;

use crate::{
    cluster::{CLIENT_PORT, MemberName},
    logic::{
        findings::{self, Diagnosis, Key, values},
        run_view::RunView,
        steps::verify::{PathFault, measurement::Measurements},
        survey::observation::PathSeen,
    },
};

/// Reports the failed connections to members that are up.
pub(super) fn check_paths(state: &RunView, measurements: &Measurements) -> Vec<Diagnosis> {
    let up = |name: &MemberName| state.node(name).is_some_and(|node| node.member.is_some());
    let paths: Vec<_> = state.nodes.iter().flat_map(|node| &node.paths).collect();
    let mut ungrouped: Vec<_> = paths
        .iter()
        .filter(|path| up(&path.to))
        .filter_map(|path| Some((*path, fault_of(path, measurements)?)))
        .collect();

    let mut found = Vec::new();
    for node in &state.nodes {
        let name = &node.plan.name;
        let inbound = common_fault(&ungrouped, name, |path| &path.to, &paths);
        let outbound = common_fault(&ungrouped, name, |path| &path.from, &paths);
        let (key, fault) = match (&inbound, &outbound) {
            (Some(fault), Some(_)) => (Key::PATH_ISOLATED, fault),
            (Some(fault), None) => (Key::PATH_INBOUND, fault),
            (None, Some(fault)) => (Key::PATH_OUTBOUND, fault),
            (None, None) => continue,
        };

        let concerns = |path: &PathSeen| path.to == *name || path.from == *name;
        let is_explained = |other: &PathFault| other == fault || Some(other) == outbound.as_ref();
        ungrouped.retain(|(path, other)| !(concerns(path) && is_explained(other)));
        let finding = findings::found(key, Some(name), values!(target = name, fault = fault));
        found.push(fault.explain(finding, name));
    }

    found.extend(ungrouped.into_iter().map(|(path, fault)| single_path_finding(path, &fault)));
    found
}

fn fault_of(path: &PathSeen, measurements: &Measurements) -> Option<PathFault> {
    let message = path.fault.clone()?;
    let measured = measurements.get(&path.from).and_then(|source| source.path_faults.get(&path.to));
    // A node that lost its connection in the middle of its check has sent no measurement.
    Some(measured.cloned().unwrap_or(PathFault::Other(message)))
}

/// Whether every tested connection to and from the member `name` has failed.
pub(super) fn is_isolated(state: &RunView, name: &MemberName) -> bool {
    let paths = || state.nodes.iter().flat_map(|node| &node.paths);
    let all_fail = |end: fn(&PathSeen) -> &MemberName| {
        let mut faults =
            paths().filter(|path| end(path) == name).map(|path| &path.fault).peekable();
        faults.peek().is_some() && faults.all(Option::is_some)
    };
    all_fail(|path| &path.to) && all_fail(|path| &path.from)
}

/// Returns the fault shared by all paths whose `end` is `name`, if there are at least two.
fn common_fault(
    broken: &[(&PathSeen, PathFault)],
    name: &MemberName,
    end: impl Fn(&PathSeen) -> &MemberName,
    paths: &[&PathSeen],
) -> Option<PathFault> {
    let faults: Vec<_> =
        broken.iter().filter(|(path, _)| end(path) == name).map(|(_, fault)| fault).collect();
    let attempts = paths.iter().filter(|path| end(path) == name).count();
    let kinds: BTreeSet<_> = faults.iter().collect();
    let is_common = faults.len() > 1 && faults.len() == attempts && kinds.len() == 1;
    if is_common { faults.first().copied().cloned() } else { None }
}

fn single_path_finding(path: &PathSeen, fault: &PathFault) -> Diagnosis {
    let PathSeen { from, to, address, .. } = path;
    let finding =
        if matches!(fault, PathFault::Refused(CLIENT_PORT) | PathFault::Timeout(CLIENT_PORT)) {
            let values = values!(target = to, address = address, fault = fault, port = CLIENT_PORT);
            findings::found(Key::PATH_CLIENT_PORT, Some(from), values)
        } else {
            let values = values!(target = to, address = address, fault = fault);
            findings::found(Key::PATH, Some(from), values)
        };
    fault.explain(finding, to)
}
