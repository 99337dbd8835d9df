//! Gives one cause one finding, which lists its nodes or applications.

use itertools::Itertools;

use super::Detected;
use crate::{base::words::list, logic::findings::diagnosis::MERGED_VALUE};

/// The values that are each application's own. All others describe the cause.
const PER_APPLICATION: [&str; 5] = ["client", "command", "reload", "learn", "restart"];

/// Merges the findings that have a `plural` in the catalog, and differ only in whom they affect.
pub(super) fn same_causes(findings: Vec<Detected>) -> Vec<Detected> {
    let mut groups: Vec<Vec<Detected>> = Vec::new();
    for finding in findings {
        match groups.iter_mut().find(|group| has_same_cause(&group[0], &finding)) {
            Some(group) => group.push(finding),
            None => groups.push(vec![finding]),
        }
    }
    groups.iter().map(|group| combine(group)).collect()
}

fn has_same_cause(one: &Detected, other: &Detected) -> bool {
    let is_shared = |(name, value): &(String, String)| {
        PER_APPLICATION.contains(&name.as_str()) || other.value_by_name(name) == Some(value)
    };
    one.key == other.key
        && one.source == other.source
        && one.severity == other.severity
        && [one, other].iter().all(|finding| finding.value_by_name(MERGED_VALUE).is_none())
        && one.named_fixes == other.named_fixes
        && one.values.iter().all(is_shared)
        && one.templates().is_some_and(|templates| templates.plural.is_some())
}

fn combine(group: &[Detected]) -> Detected {
    let mut first = group[0].clone();
    if group.len() == 1 {
        return first;
    }
    let merged = &mut first.diagnosis;

    for (name, value) in &mut merged.values {
        let all: Vec<_> = group.iter().filter_map(|one| one.value_by_name(name)).unique().collect();
        // Not `&&`, because `connect` can write its files and still exit with a warning.
        *value = if name == "command" { all.join("; ") } else { list(&all) };
    }
    if merged.node.take().is_some() {
        let nodes: Vec<_> = group.iter().filter_map(|one| one.node.as_ref()).collect();
        merged.values.push(("node".to_owned(), list(&nodes)));
    }
    merged.values.push((MERGED_VALUE.to_owned(), group.len().to_string()));
    first
}

#[cfg(test)]
mod tests {
    use crate::logic::findings::{Key, Occasion, decide, found, values};

    #[test]
    fn one_cause_gives_one_finding_and_two_causes_give_two() {
        let failed = |node: &str, reason: &str| {
            found(
                Key::SCHEDULED_BACKUP_FAILED,
                node.parse().ok().as_ref(),
                values!(reason = reason),
            )
        };
        let merged = decide(
            [failed("n1", "full"), failed("n2", "denied"), failed("n3", "full")],
            Occasion::Status,
        );
        let headlines: Vec<_> = merged.iter().map(|found| found.finding().headline).collect();
        assert_eq!(
            headlines,
            [
                "The last scheduled backups on n1 and n3 failed: full.",
                "The last scheduled backup on n2 failed: denied."
            ]
        );
    }
}
