//! Compares a reviewed plan with the current one.

use similar::{ChangeTag, TextDiff};

pub const VERSION: &str = env!("CARGO_PKG_VERSION");
/// Begins the last line of a saved plan. This is a stored format.
pub(super) const VERSION_FIELD: &str = "quorate version: ";

/// The number in a saved plan's heading.
pub fn number(plan: &str) -> Option<&str> {
    plan.lines().find_map(|line| line.strip_prefix("Plan "))?.split_whitespace().next()
}

/// The version of quorate that has saved a plan. Up to 0.9.0, a plan does not name it.
pub fn saved_by(plan: &str) -> Option<&str> {
    plan.lines().rev().find_map(|line| line.strip_prefix(VERSION_FIELD)).map(str::trim)
}

/// The lines in which two plans differ, except those with quorate's version, or with one of the
/// plans' `numbers`, which differ as a result.
pub fn differences(reviewed: &str, current: &str, numbers: [&str; 2]) -> Vec<String> {
    let has_plan_number = |line: &str| line.split_whitespace().any(|word| numbers.contains(&word));
    let diff = TextDiff::from_lines(reviewed, current);
    let lines = diff
        .iter_all_changes()
        .filter(|change| !has_plan_number(change.value()) && !change.value().trim().is_empty())
        .filter(|change| !change.value().starts_with(VERSION_FIELD))
        .filter_map(|change| {
            let label = match change.tag() {
                ChangeTag::Delete => "reviewed",
                ChangeTag::Insert => "now     ",
                ChangeTag::Equal => return None,
            };
            Some(format!("{label}  {}", change.value().trim()))
        });
    let lines: Vec<_> = lines.collect();
    if lines.is_empty() {
        return vec!["Only the commands have changed: a plan with -v shows them.".to_owned()];
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_version_is_read_but_is_no_difference() {
        let older = "Plan 48ed-05b0 for a\n";
        let newer = format!("{older}\n{VERSION_FIELD}0.10.0\r\n# Approved.\n");
        assert_eq!((saved_by(older), saved_by(&newer)), (None, Some("0.10.0")));
        assert_eq!(differences(older, &newer, ["48ed-05b0"; 2]), ["now       # Approved."]);
    }

    #[test]
    fn differences_are_shown_without_the_number() {
        let reviewed =
            "Plan 48ed-05b0 for a\n    icc-etcd-1: Debian 12, etcd 3.4.23\n\nNothing is deleted.\n";
        let current =
            "Plan cf68-c696 for a\n    icc-etcd-1: Debian 12, etcd 3.5.16\n\nNothing is deleted.\n";
        assert_eq!(
            differences(reviewed, current, ["48ed-05b0", "cf68-c696"]),
            [
                "reviewed  icc-etcd-1: Debian 12, etcd 3.4.23",
                "now       icc-etcd-1: Debian 12, etcd 3.5.16"
            ]
        );
    }
}
