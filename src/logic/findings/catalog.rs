//! The catalog of known findings, parsed once from the embedded TOML files.

use std::{
    collections::BTreeMap,
    sync::{LazyLock, OnceLock},
};

use serde::Deserialize;

use super::{
    AGAIN_VALUE, CONSENTING_VALUE, Fix, ManualStep,
    diagnosis::{CLUSTER_VALUE, UNKNOWN_CLUSTER},
    fix::FixKind,
    match_order::MATCH_ORDER,
    pattern,
};
use crate::logic::findings::Severity;

/// A catalog entry. Its messages may contain `{captures}`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Explanation {
    pub id: String,
    pub severity: Severity,
    #[serde(default)]
    pub tags: Vec<Tag>,
    /// Log messages that indicate this finding: literal text and `{captures}`.
    pub patterns: Vec<String>,
    /// A message that contains one of these texts has another cause, even if a pattern matches.
    #[serde(default)]
    pub unless: Vec<String>,
    /// etcd may log the message and continue, so it counts only as etcd's last line.
    #[serde(default)]
    pub only_as_last_line: bool,
    /// The headline, without the final period.
    #[serde(rename = "says")]
    pub headline: String,
    /// The headline for several nodes or applications.
    plural: Option<String>,
    pub cause: String,
    /// The effect on the cluster.
    pub means: String,
    /// Empty in an entry that has `remedy_of`, until [`explain`] fills it in.
    #[serde(default)]
    pub remedy: String,
    /// The same remedy for the screen and a terminal, if the user has to run commands on a node.
    #[serde(default)]
    steps: Vec<ManualStep>,
    /// The key of the entry or variant whose remedy applies.
    remedy_of: Option<String>,
    /// The headline as a lower-case clause, for a row that already names the node.
    short: Option<String>,
    #[serde(default)]
    fixes: Vec<FixKind>,
    #[serde(default)]
    conditional_fixes: Vec<FixKind>,
    #[serde(default)]
    explains: Vec<Inhibition>,
    /// `None` stands for all commands but `reset`.
    applies_to: Option<Vec<Command>>,
    #[serde(default)]
    report: Overrides,
    #[serde(default)]
    variants: BTreeMap<String, Overrides>,
}

/// More specific messages that [`found`] uses in place of an entry's general ones.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
struct Overrides {
    #[serde(rename = "says")]
    headline: Option<String>,
    plural: Option<String>,
    cause: Option<String>,
    remedy: Option<String>,
    #[serde(default)]
    steps: Vec<ManualStep>,
    remedy_of: Option<String>,
    short: Option<String>,
    fixes: Option<Vec<FixKind>>,
    #[serde(default)]
    conditional_fixes: Vec<FixKind>,
    #[serde(default)]
    explains: Vec<Inhibition>,
    /// Only `build/findings.rs` reads it.
    #[serde(default)]
    combines: bool,
}

/// Says that a finding explains others, like an inhibition rule of Alertmanager.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Inhibition {
    /// Keys, each of which includes its variants.
    pub(super) findings: Vec<String>,
    pub(super) on: Scope,
    pub(super) during: Vec<Stage>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Scope {
    /// Both findings are about the same node.
    Node,
    Cluster,
}

/// The occasions that the catalog has rules for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Stage {
    Preflight,
    Verdict,
    Status,
    StatusInRun,
}

/// The commands that a finding can apply to. `Up` stands for all that change a cluster, but `reset`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Command {
    Up,
    Check,
    Status,
    Reset,
}

/// What a finding means for the program's decisions, whatever its wording.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Tag {
    /// Deserves a look, although nothing is broken. Costs, notes and reminders need no such tag.
    Advisory,
    /// Keeps an application out, now or soon, so no run ends with a plain "healthy".
    AffectsApplications,
    /// Follows from another problem, such as a lost quorum from stopped members.
    Consequence,
    /// The user accepts it by starting the plan.
    Cost,
    /// Says why a member is down, so the diagnosis looks no further.
    ExplainsOutage,
    /// Makes a warning a note, which does not change the exit code.
    Informational,
    /// About a file on this computer, so the node's differences are irrelevant.
    Local,
    /// `check` reports it with its verdict, as it may turn out to be the cause of a failure.
    PossibleCause,
    /// Blocks a change, but is only a warning in a read-only run.
    Refusal,
    /// Leaves work for the user after a successful run, so the result repeats it.
    Reminder,
    /// No longer true after a successful `up`.
    ResolvedByUp,
    /// `status` finds it too, so on the screen, a newer result replaces that of the run.
    Rechecked,
    /// The node's change was rolled back.
    Rollback,
    /// A log line that many causes produce.
    Symptom,
}

/// An entry with a key's variants applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Templates {
    pub(super) entry: &'static Explanation,
    pub(super) headline: &'static str,
    pub(super) plural: Option<&'static str>,
    pub(super) cause: &'static str,
    pub(super) remedy: &'static str,
    pub(super) steps: &'static [ManualStep],
    /// The ID and the variant that define the remedy.
    pub(super) remedy_owner: (&'static str, Option<&'static str>),
    pub(super) short: Option<&'static str>,
    pub(super) fixes: &'static [FixKind],
    pub(super) conditional_fixes: &'static [FixKind],
}

impl Templates {
    /// Takes the remedy and the fixes of `lender`, if one is named.
    fn borrowing(self, lender: Option<&str>) -> Option<Self> {
        let Some(lender) = lender else { return Some(self) };
        let Self { remedy, steps, remedy_owner, fixes, conditional_fixes, .. } =
            lookup(lender, true)?;
        Some(Self { remedy, steps, remedy_owner, fixes, conditional_fixes, ..self })
    }

    /// Applies the entry's `report`, or the variant with this name.
    fn overridden_by(self, layer: &'static Overrides, name: Option<&'static str>) -> Option<Self> {
        let mut templates = self.borrowing(layer.remedy_of.as_deref())?;
        if let Some(remedy) = &layer.remedy {
            templates.remedy = remedy;
            templates.remedy_owner = (self.entry.id.as_str(), name);
            templates.conditional_fixes = &layer.conditional_fixes;
        }

        if layer.remedy.is_some() || !layer.steps.is_empty() {
            templates.steps = &layer.steps;
        }

        if let Some(headline) = &layer.headline {
            templates.headline = headline;
            templates.plural = layer.plural.as_deref();
        }
        templates.cause = layer.cause.as_deref().unwrap_or(templates.cause);
        templates.short = layer.short.as_deref().or(templates.short);
        templates.fixes = layer.fixes.as_deref().unwrap_or(templates.fixes);
        Some(templates)
    }
}

#[derive(Default, Deserialize)]
struct CatalogFile {
    finding: Vec<Explanation>,
}

/// The text of each file in `assets/findings`.
const FILES: &[&str] = include!(concat!(env!("OUT_DIR"), "/finding_files.rs"));

/// Parses a file on first use. A healthy run needs few of them.
fn file_entries(index: usize) -> &'static [Explanation] {
    static PARSED: [OnceLock<Vec<Explanation>>; FILES.len()] = [const { OnceLock::new() }; _];
    PARSED[index].get_or_init(|| {
        // The files are embedded, and a test checks that each one parses.
        let entries = toml::from_str::<CatalogFile>(FILES[index]).unwrap_or_default().finding;
        #[cfg(test)]
        let entries = entries.into_iter().map(tests::reword_if_requested).collect();
        entries
    })
}

/// Returns all entries.
pub fn entries() -> impl Iterator<Item = &'static Explanation> {
    (0..FILES.len()).flat_map(file_entries)
}

/// Returns the entries that have patterns, the most specific first.
pub(super) fn entries_with_patterns() -> &'static [&'static Explanation] {
    static ENTRIES: LazyLock<Vec<&Explanation>> =
        LazyLock::new(|| MATCH_ORDER.iter().filter_map(|id| entry(id.as_str())).collect());
    &ENTRIES
}

/// Returns all finding IDs, sorted.
pub fn ids() -> Vec<&'static str> {
    let mut ids: Vec<_> = entries().map(|entry| entry.id.as_str()).collect();
    ids.sort_unstable();
    ids
}

/// Returns the entry for `quorate explain`, with "…" in place of its `{captures}`.
pub fn explain(id: &str) -> Option<Explanation> {
    let mut entry = entry(id)?.clone();
    let Templates { remedy, fixes, .. } = lookup(id, false)?;
    let on_node = |node: &str| ["node", "subject"].map(|name| (name.to_owned(), node.to_owned()));
    for text in [&mut entry.headline, &mut entry.cause, &mut entry.means] {
        *text = pattern::fill(text, &on_node("a node"));
    }

    let mut values = Vec::from(on_node("NODE"));
    values.push((CLUSTER_VALUE.to_owned(), UNKNOWN_CLUSTER.to_owned()));
    let up = Fix::Up.command(UNKNOWN_CLUSTER);
    values.extend([AGAIN_VALUE, CONSENTING_VALUE].map(|name| (name.to_owned(), up.clone())));
    let fix = fixes.first().and_then(|kind| kind.resolve(None, &[]));
    values.extend(fix.map(|fix| ("fix".to_owned(), fix.command(UNKNOWN_CLUSTER))));
    entry.remedy = pattern::fill(remedy, &values);
    Some(entry)
}

fn entry(id: &str) -> Option<&'static Explanation> {
    static FILE_OF_ID: LazyLock<BTreeMap<&str, usize>> = LazyLock::new(|| {
        let ids = |text: &'static str| text.lines().filter_map(|line| line.strip_prefix("id = "));
        let files = FILES.iter().enumerate();
        files
            .flat_map(|(index, text)| ids(text).map(move |id| (id.trim_matches('"'), index)))
            .collect()
    });
    file_entries(*FILE_OF_ID.get(id)?).iter().find(|entry| entry.id == id)
}

/// Whether the entry `id` has the tag. An ID from a newer version has none.
pub fn has_tag(id: &str, tag: Tag) -> bool {
    entry(id).is_some_and(|entry| entry.tags.contains(&tag))
}

pub(super) fn applies_to(id: &str, command: Command) -> bool {
    let listed = entry(id).and_then(|entry| entry.applies_to.as_ref());
    listed.map_or(command != Command::Reset, |commands| commands.contains(&command))
}

/// The rules of the entry and of the variants that `key` names.
pub(super) fn explained_by(key: &str) -> impl Iterator<Item = &'static Inhibition> {
    let entry = key.split('/').next().and_then(entry);
    let variants = key.split('/').skip(1).filter_map(move |name| entry?.variants.get(name));
    let of_variants = variants.flat_map(|variant| &variant.explains);
    entry.into_iter().flat_map(|entry| &entry.explains).chain(of_variants)
}

/// Whether a finding reports that something is broken, so that its remedy is a fix, and not advice.
pub fn is_fault(id: &str, severity: Severity) -> bool {
    let harmless = [Tag::Advisory, Tag::Cost, Tag::Informational, Tag::Reminder];
    severity == Severity::Blocker || !harmless.into_iter().any(|tag| has_tag(id, tag))
}

/// Resolves a key of [`found`](super::found). Without `is_report`, the entry's general messages
/// apply.
pub(super) fn lookup(key: &str, is_report: bool) -> Option<Templates> {
    let mut parts = key.split('/');
    let entry = entry(parts.next()?)?;
    let Explanation {
        id, headline, cause, remedy, remedy_of, short, fixes, conditional_fixes, ..
    } = entry;
    let mut templates = Templates {
        entry,
        headline,
        plural: entry.plural.as_deref(),
        cause,
        remedy,
        steps: &entry.steps,
        remedy_owner: (id.as_str(), None),
        short: short.as_deref(),
        fixes,
        conditional_fixes,
    }
    .borrowing(remedy_of.as_deref())?;
    if !fixes.is_empty() {
        templates.fixes = fixes;
    }

    if is_report {
        templates = templates.overridden_by(&entry.report, None)?;
    }
    for name in parts {
        let (name, variant) = entry.variants.get_key_value(name)?;
        templates = templates.overridden_by(variant, Some(name))?;
    }
    Some(templates)
}

/// Suggests a known ID for a misspelled one.
pub fn nearest(id: &str) -> Option<&'static str> {
    let similarity = |candidate: &&str| strsim::jaro_winkler(id, candidate);
    ids()
        .into_iter()
        .filter(|candidate| similarity(candidate) > 0.75)
        .max_by(|one, other| similarity(one).total_cmp(&similarity(other)))
}

#[cfg(test)]
pub(crate) mod tests {
    use itertools::Itertools;

    use super::*;
    use crate::{
        cluster::MemberName,
        logic::findings::{Diagnosis, Finding, FindingId, Key, Wording, found, values},
    };

    /// If set, every letter of every sentence is replaced. The placeholders stay.
    pub(crate) const REWORD_VARIABLE: &str = "QUORATE_TEST_REWORD";

    /// The tests on machines follow the remedies, so the steps must have the same commands.
    #[test]
    fn steps_have_the_commands_of_their_remedy_and_stop_at_a_failure() {
        let parts_of_command = ["{compact}", "{defragment}", "{disarm}"];
        for key in every_key() {
            let Templates { remedy, steps, .. } = lookup(&key, true).unwrap();
            for command in steps.iter().flat_map(|step| step.commands.split(" && ")) {
                assert!(remedy.contains(command) || parts_of_command.contains(&command), "{key}");
                assert!(!command.contains(';'), "{key}");
            }
        }
    }

    pub(super) fn reword_if_requested(mut entry: Explanation) -> Explanation {
        if std::env::var_os(REWORD_VARIABLE).is_none() {
            return entry;
        }
        let Explanation { headline, cause, means, remedy, short, report, variants, .. } =
            &mut entry;
        let overrides = variants.values_mut().chain([report]);
        let overrides =
            overrides.flat_map(|o| [&mut o.headline, &mut o.cause, &mut o.remedy, &mut o.short]);
        for text in overrides.chain([short]).flatten().chain([headline, cause, means, remedy]) {
            let mut is_name = false;
            let reword = |c: char| {
                is_name = c == '{' || (is_name && c != '}');
                if is_name || c == '}' { c } else { 'x' }
            };
            *text = text.chars().map(reword).collect();
        }
        entry
    }

    const AUTOMATIC: [&str; 5] = ["node", "fix", CLUSTER_VALUE, AGAIN_VALUE, CONSENTING_VALUE];

    fn every_key() -> impl Iterator<Item = String> {
        entries().flat_map(|entry| {
            let variants = entry.variants.keys().map(|name| format!("{}/{name}", entry.id));
            variants.chain([entry.id.clone()])
        })
    }

    fn sample(key: &str, node: &MemberName, wording: Wording) -> Diagnosis {
        let Templates { headline, cause, remedy, .. } =
            lookup(key, wording == Wording::Report).unwrap();
        let names = [headline, cause, remedy].into_iter().flat_map(pattern::names);
        let values = names
            .filter(|name| !AUTOMATIC.contains(name))
            .map(|name| (name.to_owned(), "1".to_owned()));
        Diagnosis::new(key, Some(node), values.collect(), wording)
    }

    /// Every entry and variant, with a value for each placeholder.
    pub(crate) fn every_diagnosis(node: &MemberName) -> Vec<Diagnosis> {
        every_key().map(|key| sample(&key, node, Wording::Report)).collect()
    }

    /// Each `quorate VERB …` in a report's or a general remedy, with its key. The cluster is `cluster`.
    pub(crate) fn advised_commands(cluster: &str) -> Vec<(String, String)> {
        let node = "n1".parse().unwrap();
        let general = entries().map(|entry| sample(&entry.id, &node, Wording::LogLine));
        let mut commands = Vec::new();
        for diagnosis in general.chain(every_diagnosis(&node)) {
            let key = diagnosis.key.clone();
            let remedy = diagnosis.for_cluster(cluster).finding().remedy;
            let quoted = remedy.split('`').skip(1).step_by(2);
            let last = remedy.rsplit_once(": ").map(|(_, last)| last);
            let own = quoted.chain(last).filter(|command| command.starts_with("quorate "));
            commands.extend(own.map(|command| (key.clone(), command.to_owned())));
        }
        commands
    }

    #[test]
    fn every_advised_command_names_the_cluster_once() {
        let commands = advised_commands("../copy");
        assert!(commands.len() > 100, "{commands:?}");
        for (key, command) in commands {
            let named = command.split(' ').filter(|word| *word == "../copy");
            // An import starts from a host, and has no cluster file yet.
            let expected = usize::from(!command.starts_with("quorate import"));
            assert_eq!(named.count(), expected, "{key}: {command}");
        }
    }

    #[test]
    fn a_log_line_has_every_value_that_its_remedy_needs() {
        for entry in entries() {
            let remedy = lookup(&entry.id, false).unwrap().remedy;
            for name in pattern::names(remedy).filter(|name| !AUTOMATIC.contains(name)) {
                let captures = |text: &String| pattern::names(text).any(|other| other == name);
                assert!(entry.patterns.iter().all(captures), "{}: {name}", entry.id);
            }
        }
    }

    #[test]
    fn a_remedy_is_either_written_or_borrowed_from_an_entry_that_has_it() {
        for entry in entries() {
            assert_eq!(entry.remedy.is_empty(), entry.remedy_of.is_some(), "{}", entry.id);
            let layers = || entry.variants.values().chain([&entry.report]);
            assert!(layers().all(|layer| layer.remedy.is_none() || layer.remedy_of.is_none()));
            for lender in layers().flat_map(|layer| &layer.remedy_of).chain(&entry.remedy_of) {
                let (id, variant) = lookup(lender, true).unwrap().remedy_owner;
                let owner = variant.map_or_else(|| id.to_owned(), |name| format!("{id}/{name}"));
                assert_eq!(&owner, lender, "{}", entry.id);
            }
        }
    }

    #[test]
    fn a_finding_explains_only_keys_of_the_catalog() {
        assert!(entries().all(|entry| entry.report.explains.is_empty()));
        for key in every_key() {
            for explained in explained_by(&key).flat_map(|rule| &rule.findings) {
                assert!(lookup(explained, true).is_some(), "{key} explains {explained}");
            }
        }
    }

    #[test]
    fn every_id_that_a_version_has_reported_is_explained() {
        for id in include_str!("../../../tests/fixtures/finding-ids.txt").lines() {
            assert!(explain(id).is_some_and(|entry| !entry.remedy.is_empty()), "{id}");
        }
    }

    #[test]
    fn a_remedy_names_the_command_of_its_fix() {
        for diagnosis in every_diagnosis(&"n1".parse().unwrap()) {
            // Only the variants of this entry are reported.
            if diagnosis.key == "certificate-names" {
                continue;
            }

            let Finding { remedy, .. } = diagnosis.finding();
            let fixes = [diagnosis.fixes(), &diagnosis.conditional_fixes()].concat();
            // The caller supplies the command that connects its application.
            for fix in fixes.iter().filter(|fix| **fix != Fix::Connect) {
                let command = fix.command(UNKNOWN_CLUSTER);
                let verb: Vec<_> = command.split(' ').take(2).collect();
                assert!(remedy.contains(&verb.join(" ")), "{}: {remedy}", diagnosis.key);
            }
        }
    }

    /// A command's subcommand and flags.
    fn without_arguments(command: &str) -> String {
        let verbs = if command.starts_with("quorate certs") { 2 } else { 1 };
        let flags = command.split(' ').filter(|word| word.starts_with("--"));
        command.split(' ').skip(1).take(verbs).chain(flags).join(" ")
    }

    #[test]
    fn every_advised_command_that_repairs_has_a_fix() {
        const READ_ONLY: [&str; 6] =
            ["check", "status", "members", "plan --live", "certs inspect", "backup --list"];
        const EXCEPTIONS: [&str; 12] = [
            // The screen cannot open this folder.
            "ca-not-in-folder",
            // The caller adds `Fix::Keep`.
            "earlier-attempt/keep",
            "earlier-attempt/keep-plain",
            // The flag answers a question that the screen asks.
            "start-over-unconfirmed",
            "host-key-unknown/replaced",
            "key-missing",
            "key-missing/no-lock",
            // The commands are for another computer.
            "key-missing/monitor",
            "key-missing/soon",
            "key-outdated",
            // A renewal replaces a CA that is not valid.
            "ca-expired",
            "certificate-postdated/ca",
        ];

        let node = "n1".parse().unwrap();
        let mut missing = Vec::new();
        for (key, command) in advised_commands("c") {
            let command = without_arguments(&command);
            let has_fix = |wording| {
                let diagnosis = sample(&key, &node, wording);
                let fixes = [diagnosis.fixes(), &diagnosis.conditional_fixes()].concat();
                // A plan's cost is not a fault.
                diagnosis.has_tag(Tag::Cost)
                    || fixes.iter().any(|fix| without_arguments(&fix.command("c")) == command)
            };
            let is_exempt = READ_ONLY.contains(&&*command) || EXCEPTIONS.contains(&&*key);
            if !is_exempt && !has_fix(Wording::Report) && !has_fix(Wording::LogLine) {
                missing.push(format!("{key}: {command}"));
            }
        }
        assert!(missing.is_empty(), "add to `fixes` or `conditional_fixes`: {missing:#?}");
    }

    #[test]
    fn variants_override_only_their_own_messages() {
        let node = "n1".parse().unwrap();
        let finding =
            found(Key::NO_ANSWER_FAILED, Some(&node), values!(reason = "{odd} …", ago = ""))
                .finding();
        assert_eq!(finding.id, "no-answer");
        assert_eq!(finding.headline, "n1 does not answer its clients: {odd} ….");
        assert_eq!(finding.cause, "Its etcd has failed.");
        assert_eq!(lookup("no-answer/typo", true), None);
    }

    #[test]
    fn catalog_files_parse_and_ids_are_unique() {
        for text in FILES {
            toml::from_str::<CatalogFile>(text).unwrap();
        }
        let mut unique = ids();
        unique.dedup();
        assert_eq!(unique, ids());
        assert!(ids().into_iter().all(|id| FindingId::parse(id).is_some_and(|typed| id == typed)));
    }

    #[test]
    fn the_match_order_has_each_entry_with_patterns_once() {
        for entry in entries() {
            let places = MATCH_ORDER.iter().filter(|id| entry.id == **id).count();
            let expected = usize::from(!entry.patterns.is_empty());
            assert_eq!(places, expected, "{} in src/logic/findings/match_order.rs", entry.id);
        }
    }

    #[test]
    fn explains_known_ids_and_suggests_for_typos() {
        let entry = explain("waiting-for-quorum").unwrap();
        assert!(entry.headline.starts_with("a node is waiting"), "{}", entry.headline);
        assert_eq!(explain("other-sa"), None);
        assert_eq!(nearest("other-sa"), Some("other-ca"));
        assert_eq!(nearest("zzz"), None);
        for id in ids() {
            let entry = explain(id).unwrap();
            let all = [entry.headline, entry.cause, entry.means, entry.remedy].concat();
            assert!(!all.contains('{'), "{all}");
        }
    }
}
