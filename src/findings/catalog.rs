//! The catalog of known findings, parsed once from the embedded TOML files.

use std::{collections::BTreeMap, fmt::Display, sync::LazyLock};

use serde::Deserialize;

use super::pattern;
use crate::{
    cluster::MemberName,
    event::{Finding, Severity},
};

/// A catalog entry. Its messages may contain `{captures}`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Explanation {
    pub id: String,
    pub severity: Severity,
    /// Log messages that indicate this finding: literal text and `{captures}`.
    pub patterns: Vec<String>,
    /// A message that contains one of these texts has another cause, even if a pattern matches.
    #[serde(default)]
    pub unless: Vec<String>,
    /// The headline, without the final period.
    pub says: String,
    pub cause: String,
    /// The effect on the cluster.
    pub means: String,
    pub remedy: String,
    #[serde(default)]
    report: Overrides,
    #[serde(default)]
    variants: BTreeMap<String, Overrides>,
}

/// More specific messages that [`found`] uses in place of an entry's general ones.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
struct Overrides {
    says: Option<String>,
    cause: Option<String>,
    remedy: Option<String>,
}

#[derive(Default, Deserialize)]
struct CatalogFile {
    finding: Vec<Explanation>,
}

/// Log lines are matched in this order, so specific entries come before general ones.
const FILES: [&str; 9] = [
    include_str!("../../assets/findings/backup.toml"),
    include_str!("../../assets/findings/etcd.toml"),
    include_str!("../../assets/findings/tls.toml"),
    include_str!("../../assets/findings/release.toml"),
    include_str!("../../assets/findings/machine.toml"),
    include_str!("../../assets/findings/seen.toml"),
    include_str!("../../assets/findings/existing.toml"),
    include_str!("../../assets/findings/change.toml"),
    include_str!("../../assets/findings/diagnosis.toml"),
];

static ENTRIES: LazyLock<Vec<Explanation>> = LazyLock::new(|| {
    // The files are embedded, and a test checks that each one parses.
    FILES
        .iter()
        .flat_map(|text| toml::from_str::<CatalogFile>(text).unwrap_or_default().finding)
        .collect()
});

/// Returns all entries, the most specific first.
#[must_use]
pub fn entries() -> &'static [Explanation] {
    &ENTRIES
}

/// Returns all finding IDs, sorted.
#[must_use]
pub fn ids() -> Vec<&'static str> {
    let mut ids: Vec<_> = entries().iter().map(|entry| entry.id.as_str()).collect();
    ids.sort_unstable();
    ids
}

/// Returns the entry for `quorate explain`, with "…" in place of its `{captures}`.
#[must_use]
pub fn explain(id: &str) -> Option<Explanation> {
    let mut entry = entries().iter().find(|entry| entry.id == id)?.clone();
    for text in [&mut entry.says, &mut entry.cause, &mut entry.means, &mut entry.remedy] {
        *text = pattern::fill(text, &[("node".to_owned(), "a node".to_owned())]);
    }
    Some(entry)
}

/// Returns the severity and the `says`, `cause` and `remedy` templates for a key of [`found`].
fn lookup(key: &str) -> Option<(Severity, [&'static str; 3])> {
    let mut parts = key.split('/');
    let id = parts.next()?;
    let entry = entries().iter().find(|entry| entry.id == id)?;
    let (mut says, mut cause, mut remedy) = (&entry.says, &entry.cause, &entry.remedy);
    let variants = parts.map(|name| entry.variants.get(name));
    for overrides in std::iter::once(Some(&entry.report)).chain(variants) {
        let overrides = overrides?;
        says = overrides.says.as_ref().unwrap_or(says);
        cause = overrides.cause.as_ref().unwrap_or(cause);
        remedy = overrides.remedy.as_ref().unwrap_or(remedy);
    }
    Some((entry.severity, [says, cause, remedy].map(String::as_str)))
}

/// Builds a finding from the catalog, substituting `node` and `values` for its `{captures}`.
///
/// `key` is an ID, optionally followed by variants that apply in order: `path/inbound/refused`.
///
/// # Panics
/// In debug builds, if the key is not in the catalog or a value is missing.
#[must_use]
pub fn found(key: &str, node: Option<&MemberName>, values: &[(&str, &dyn Display)]) -> Finding {
    let id = key.split_once('/').map_or(key, |(id, _)| id);
    let entry = lookup(key);
    debug_assert!(entry.is_some(), "{key} is not in assets/findings");
    let (severity, templates) = entry.unwrap_or((Severity::Stop, [id; 3]));
    let mut captures: Vec<_> =
        values.iter().map(|(name, value)| ((*name).to_owned(), value.to_string())).collect();
    captures.extend(node.map(|node| ("node".to_owned(), node.to_string())));
    let [says, cause, remedy] = templates.map(|template| {
        debug_assert!(pattern::can_fill(template, &captures), "{key} lacks a value: {template}");
        pattern::fill(template, &captures)
    });
    Finding {
        id: id.to_owned(),
        node: node.cloned(),
        severity,
        says: format!("{says}."),
        cause,
        evidence: Vec::new(),
        remedy,
    }
}

/// Suggests a known ID for a misspelled one.
#[must_use]
pub fn nearest(id: &str) -> Option<&'static str> {
    let similarity = |known: &&str| strsim::jaro_winkler(id, known);
    ids()
        .into_iter()
        .filter(|known| similarity(known) > 0.75)
        .max_by(|one, other| similarity(one).total_cmp(&similarity(other)))
}

#[cfg(test)]
mod tests {
    use std::{
        fs,
        path::{Path, PathBuf},
    };

    use super::*;

    /// Strings that look like finding IDs, in files that build findings.
    const NOT_FINDINGS: [&str; 2] = ["quota-backend-bytes", "roll-back"];

    /// Returns the path and non-test code of each Rust file under `path`.
    fn sources(path: &Path) -> Vec<(PathBuf, String)> {
        if path.file_stem().is_some_and(|stem| stem == "tests") {
            Vec::new()
        } else if path.is_dir() {
            fs::read_dir(path).unwrap().flat_map(|entry| sources(&entry.unwrap().path())).collect()
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let code = fs::read_to_string(path).unwrap();
            vec![(path.to_owned(), code.split("mod tests {").next().unwrap().to_owned())]
        } else {
            Vec::new()
        }
    }

    /// Returns the string literals that are passed to `found` or compared with an `id`. Keys are
    /// also passed in variables, so in a file that builds findings every kebab-case literal counts.
    fn finding_keys(code: &str) -> Vec<&str> {
        let builds_findings = code.contains("Finding") && code.contains("found(");
        let is_word = |word: &str| {
            !word.is_empty() && word.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9'))
        };
        let is_key = |(before, literal): &(&str, &str)| {
            let is_direct =
                ["found(", ".id ==", ".id !="].iter().any(|end| before.trim_end().ends_with(end));
            literal.split(['-', '/']).all(is_word)
                && (is_direct || builds_findings && literal.contains(['-', '/']))
                && !NOT_FINDINGS.contains(literal)
        };
        code.split('"').zip(code.split('"').skip(1)).filter(is_key).map(|(_, key)| key).collect()
    }

    #[test]
    fn every_finding_in_the_source_is_in_the_catalog() {
        let mut checked = 0;
        for (path, code) in sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src")) {
            let path = path.display();
            assert!(!code.contains("Finding::stop("), "{path}: use `findings::found`");
            for key in finding_keys(&code) {
                assert!(lookup(key).is_some(), "{path}: {key} is not in assets/findings");
                checked += 1;
            }
        }
        assert!(checked > 100, "the scan found only {checked} keys");
    }

    #[test]
    fn variants_override_only_their_own_messages() {
        let node = "n1".parse().unwrap();
        let finding = found("no-answer/failed", Some(&node), &[("reason", &"{odd} …")]);
        assert_eq!(finding.id, "no-answer");
        assert_eq!(finding.says, "n1 does not answer its clients: {odd} ….");
        assert_eq!(finding.cause, "Its etcd has failed.");
        assert_eq!(lookup("no-answer/typo"), None);
    }

    #[test]
    fn catalog_files_parse_and_ids_are_unique() {
        for text in FILES {
            toml::from_str::<CatalogFile>(text).unwrap();
        }
        let mut unique = ids();
        unique.dedup();
        assert_eq!(unique, ids());
    }

    #[test]
    fn explains_known_ids_and_suggests_for_typos() {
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
