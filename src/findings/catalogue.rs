//! The symptoms that are known, read once from the data files.

use std::{fmt::Display, sync::LazyLock};

use serde::Deserialize;

use super::pattern;
use crate::{
    cluster::MemberName,
    event::{Finding, Severity},
};

/// What is known about a finding, for `quorate explain`. The words may hold `{captures}`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Explanation {
    /// Its name.
    pub id: String,
    /// How much it matters.
    pub severity: Severity,
    /// The texts it is known by: literal parts and `{captures}`.
    pub patterns: Vec<String>,
    /// The symptom.
    pub says: String,
    /// Why.
    pub cause: String,
    /// What it means for the cluster.
    pub means: String,
    /// What to do.
    pub remedy: String,
}

#[derive(Default, Deserialize)]
struct File {
    finding: Vec<Explanation>,
}

/// In this order a line is looked at: within a file, and between them, the specific comes first.
const FILES: [&str; 7] = [
    include_str!("../../assets/findings/etcd.toml"),
    include_str!("../../assets/findings/tls.toml"),
    include_str!("../../assets/findings/release.toml"),
    include_str!("../../assets/findings/machine.toml"),
    include_str!("../../assets/findings/seen.toml"),
    include_str!("../../assets/findings/existing.toml"),
    include_str!("../../assets/findings/change.toml"),
];

static ALL: LazyLock<Vec<Explanation>> = LazyLock::new(|| {
    // The files are part of the program; a test reads each of them.
    FILES.iter().flat_map(|text| toml::from_str::<File>(text).unwrap_or_default().finding).collect()
});

/// All that are known, the most specific first.
#[must_use]
pub fn all() -> &'static [Explanation] {
    &ALL
}

/// The names of all findings, in order of the alphabet.
#[must_use]
pub fn ids() -> Vec<&'static str> {
    let mut ids: Vec<_> = all().iter().map(|entry| entry.id.as_str()).collect();
    ids.sort_unstable();
    ids
}

/// What is known about that finding. `{captures}` become "…", since no line is at hand.
#[must_use]
pub fn explain(id: &str) -> Option<Explanation> {
    let mut entry = all().iter().find(|entry| entry.id == id)?.clone();
    for text in [&mut entry.says, &mut entry.cause, &mut entry.means, &mut entry.remedy] {
        *text = pattern::fill(text, &[("node".to_owned(), "a node".to_owned())]);
    }
    Some(entry)
}

/// That finding, with the values of its `{captures}`.
///
/// # Panics
/// In tests, if it is not in the files, or a value is missing.
#[must_use]
pub fn found(id: &str, node: Option<&MemberName>, values: &[(&str, &dyn Display)]) -> Finding {
    let entry = all().iter().find(|entry| entry.id == id);
    debug_assert!(entry.is_some(), "{id} is not in assets/findings");
    let mut captures: Vec<_> =
        values.iter().map(|(name, value)| ((*name).to_owned(), value.to_string())).collect();
    captures.extend(node.map(|node| ("node".to_owned(), node.to_string())));
    let fill = |text: Option<&String>| {
        let text = pattern::fill(text.map_or(id, String::as_str), &captures);
        debug_assert!(!text.contains('…'), "{id} lacks a value: {text}");
        text
    };
    Finding {
        id: id.to_owned(),
        node: node.cloned(),
        severity: entry.map_or(Severity::Stop, |entry| entry.severity),
        says: format!("{}.", fill(entry.map(|entry| &entry.says))),
        cause: fill(entry.map(|entry| &entry.cause)),
        evidence: Vec::new(),
        remedy: fill(entry.map(|entry| &entry.remedy)),
    }
}

/// The known name most like this one, if one is.
#[must_use]
pub fn nearest(id: &str) -> Option<&'static str> {
    let likeness = |known: &&str| strsim::jaro_winkler(id, known);
    ids()
        .into_iter()
        .filter(|known| likeness(known) > 0.75)
        .max_by(|one, other| likeness(one).total_cmp(&likeness(other)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_data_file_reads_and_every_id_is_there_once() {
        for text in FILES {
            toml::from_str::<File>(text).unwrap();
        }
        let mut once = ids();
        once.dedup();
        assert_eq!(once, ids());
    }

    #[test]
    fn a_finding_is_explained_and_a_slip_gets_the_nearest() {
        let entry = explain("waiting-for-quorum").unwrap();
        assert!(entry.says.starts_with("a node is waiting"), "{}", entry.says);
        assert_eq!(explain("other-sa"), None);
        assert_eq!(nearest("other-sa"), Some("other-ca"));
        assert_eq!(nearest("zzz"), None);
        for id in ids() {
            let entry = explain(id).unwrap();
            let all = [entry.says, entry.cause, entry.means, entry.remedy].concat();
            assert!(!all.contains('{'), "{all}");
        }
    }
}
