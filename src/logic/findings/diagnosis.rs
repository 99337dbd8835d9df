//! A problem as data. It becomes English only in [`Diagnosis::finding`].

use serde::{Deserialize, Serialize};

use super::{
    Fix, FixKind, Key, Placeholder, Values, Variant,
    catalog::{self, Tag, Templates},
    pattern::{self, Captures},
    placeholder, values,
};
use crate::{
    base::lenient,
    cluster::{ClusterId, MemberName},
    logic::findings::{Finding, Severity},
};

/// The value that names the cluster in a command.
pub(super) const CLUSTER_VALUE: &str = "cluster_name";
/// The placeholder in a command if the cluster is not known.
pub const UNKNOWN_CLUSTER: &str = "CLUSTER";
/// The value with the command that continues the run. It defaults to `quorate up`.
pub const AGAIN_VALUE: &str = "again";
/// The same, or `quorate up` if that command has no flags for consents. A remedy appends one.
pub const CONSENTING_VALUE: &str = "consenting";
/// The value with the ID that the run was given with `--adopt`.
pub const ADOPTED_VALUE: &str = "adopted";
/// The value that marks a finding about several nodes or applications, with their number.
pub(super) const MERGED_VALUE: &str = "merged";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Diagnosis {
    /// A catalog ID, optionally followed by variants that apply in order: `path/inbound/refused`.
    pub key: String,
    /// `None` if the whole cluster is affected.
    pub node: Option<MemberName>,
    pub(super) severity: Severity,
    /// The values of the entry's `{placeholders}`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub values: Vec<(String, String)>,
    /// The observed lines. The log has them in the event's finding.
    #[serde(skip)]
    pub evidence: Vec<String>,
    /// An observed difference, which replaces the entry's presumed cause.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lead: Option<Lead>,
    /// What the problem does to the cluster. It takes the headline, and this entry's becomes the cause.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub effect: Option<Box<Self>>,
    /// The key of another entry, whose remedy replaces this one's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remedy_key: Option<String>,
    /// The fixes that the remedy names. [`Self::fixes`] has those that are known to help.
    #[serde(default, deserialize_with = "lenient::or_default")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub named_fixes: Vec<Fix>,
    /// A fault whose remedy is a part of this one's.
    #[serde(skip)]
    pub repair: Option<Box<Self>>,
    /// Values that only the remedy's steps have.
    #[serde(skip)]
    pub step_values: Vec<(String, String)>,
    #[serde(skip)]
    pub wording: Wording,
}

/// How severe a finding is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Level {
    /// Changes no exit code.
    Note,
    Warning,
    /// Stops a run.
    Blocker,
}

/// How a failed node differs from the healthy ones.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lead {
    pub node: MemberName,
    /// Where the difference is: a file's path, or a part of the system.
    pub source: String,
    pub description: String,
}

/// Which of an entry's messages apply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Wording {
    #[default]
    Report,
    /// A report whose headline ends with a value to copy, and so without a period.
    Correction,
    /// The general messages, for a log line that matched a pattern.
    LogLine,
}

/// Diagnoses the problem `key`, with a value for each of its `{placeholders}`.
pub fn found<V>(key: Key<V>, node: Option<&MemberName>, values: Values<V>) -> Diagnosis {
    Diagnosis::new(key.as_str(), node, values.into_pairs(), Wording::Report)
}

/// Like [`found`], but never a blocker, whatever the catalog says.
pub fn warning<V>(key: Key<V>, node: Option<&MemberName>, values: Values<V>) -> Diagnosis {
    Diagnosis { severity: Severity::Warning, ..found(key, node, values) }
}

/// Like [`found`], but a blocker, whatever the catalog says.
pub fn blocker<V>(key: Key<V>, node: Option<&MemberName>, values: Values<V>) -> Diagnosis {
    Diagnosis { severity: Severity::Blocker, ..found(key, node, values) }
}

impl Diagnosis {
    /// A key that the catalog lacks, as in a newer version's log, has no fixes and no tags.
    pub fn new(
        key: &str,
        node: Option<&MemberName>,
        values: Vec<(String, String)>,
        wording: Wording,
    ) -> Self {
        let templates = catalog::lookup(key, wording != Wording::LogLine);
        let named_fixes = resolve(templates.map_or(&[], |entry| entry.fixes), node, &values);
        Self {
            key: key.to_owned(),
            node: node.cloned(),
            severity: templates.map_or(Severity::Blocker, |templates| templates.entry.severity),
            values,
            evidence: Vec::new(),
            lead: None,
            effect: None,
            remedy_key: None,
            named_fixes,
            repair: None,
            step_values: Vec::new(),
            wording,
        }
    }

    /// The catalog ID, as `quorate explain` takes it.
    pub fn id(&self) -> &str {
        self.key.split_once('/').map_or(&self.key, |(id, _)| id)
    }

    /// Whether this diagnosis has `key`, or a variant of it.
    pub fn is(&self, key: Key) -> bool {
        self.has_key(key.as_str())
    }

    pub(super) fn has_key(&self, key: &str) -> bool {
        let rest = self.key.strip_prefix(key);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    pub fn has_tag(&self, tag: Tag) -> bool {
        catalog::has_tag(self.id(), tag)
    }

    pub fn severity(&self) -> Severity {
        self.severity
    }

    pub fn level(&self) -> Level {
        match self.severity {
            Severity::Blocker => Level::Blocker,
            Severity::Warning if self.has_tag(Tag::Informational) => Level::Note,
            Severity::Warning => Level::Warning,
        }
    }

    pub fn is_note(&self) -> bool {
        self.level() == Level::Note
    }

    pub fn is_blocker(&self) -> bool {
        self.severity == Severity::Blocker
    }

    pub fn value<P: Placeholder>(&self, _: P) -> Option<&str> {
        self.value_by_name(P::NAME)
    }

    pub(super) fn value_by_name(&self, name: &str) -> Option<&str> {
        self.values.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// Whether both have the same key, and the same values in their headlines.
    pub(super) fn is_same_problem(&self, other: &Self) -> bool {
        let mut names =
            self.templates().into_iter().flat_map(|templates| pattern::names(templates.headline));
        self.key == other.key
            && names.all(|name| self.value_by_name(name) == other.value_by_name(name))
    }

    /// Whether both have the same headline in the catalog, and the same values in it.
    pub(super) fn has_same_headline(&self, other: &Self) -> bool {
        let headline = |one: &Self| {
            let (template, values) = (one.templates()?.headline, one.placeholders());
            let value = |name| values.iter().find(|(key, _)| key == name).cloned();
            Some((template, pattern::names(template).map(value).collect::<Vec<_>>()))
        };
        self.id() == other.id() && headline(self) == headline(other)
    }

    /// Whether the leading difference is in one of the files that `edited` lists.
    pub fn leads_with_file_of(&self, edited: &Self) -> bool {
        let Some(Lead { node, source, .. }) = &self.lead else { return false };
        let Some(files) = edited.value(placeholder::files) else { return false };
        edited.node.as_ref() == Some(node) && files.split(", ").any(|file| file == source)
    }

    /// Whether `earlier` is another view of this problem: on the same node, with the same remedy.
    pub(super) fn repeats(&self, earlier: &Self) -> bool {
        let owner = |found: &Self| found.templates().map(|templates| templates.remedy_owner);
        self.id() != earlier.id()
            && self.node == earlier.node
            && (earlier.is_blocker() || !self.is_blocker())
            && owner(self).is_some_and(|key| Some(key) == owner(earlier))
    }

    /// What quorate can do. Empty if the user has to decide about a difference first.
    pub fn fixes(&self) -> &[Fix] {
        if self.lead.is_some() && self.remedy_key.is_none() { &[] } else { &self.named_fixes }
    }

    /// The remedy's other commands, which help once the user has done or decided something.
    pub fn conditional_fixes(&self) -> Vec<Fix> {
        let Some(templates) = self.borrowed().or_else(|| self.templates()) else {
            return Vec::new();
        };
        let mut fixes = resolve(templates.conditional_fixes, self.node.as_ref(), &self.values);

        let repeats_run = pattern::names(templates.remedy).any(|name| name == AGAIN_VALUE);
        if repeats_run && self.value_by_name(AGAIN_VALUE).is_none() {
            fixes.push(Fix::Up);
        }
        if self.fixes().is_empty() {
            fixes.extend(self.named_fixes.iter().cloned());
        }
        fixes
    }

    /// Replaces the observed lines.
    #[must_use]
    pub fn with_evidence(self, evidence: Vec<String>) -> Self {
        Self { evidence, ..self }
    }

    #[must_use]
    pub fn with_step_values(self, step_values: Vec<(String, String)>) -> Self {
        Self { step_values, ..self }
    }

    #[must_use]
    pub fn without_fixes(self) -> Self {
        Self { named_fixes: Vec::new(), ..self }
    }

    /// Replaces the entry's fix with one that names several nodes.
    #[must_use]
    pub fn with_fix(self, fix: Fix) -> Self {
        Self { named_fixes: vec![fix], ..self }
    }

    /// Makes the remedy's commands name the cluster by `argument`, which is quoted for a shell.
    /// Call this before showing a diagnosis to the user. The engine calls it for all that it emits.
    #[must_use]
    pub fn for_cluster(mut self, argument: &str) -> Self {
        self.set(CLUSTER_VALUE, argument.to_owned());
        if let Some(repair) = self.repair.take() {
            let repair = repair.for_cluster(argument);
            self.set(placeholder::steps::NAME, repair.finding().remedy);
            self.repair = Some(repair.into());
        }
        self
    }

    /// Makes the remedy's commands adopt this cluster.
    #[must_use]
    pub fn for_adopted(mut self, cluster: Option<ClusterId>) -> Self {
        self.values.extend(cluster.map(|id| (ADOPTED_VALUE.to_owned(), id.to_string())));
        self
    }

    /// The values `fault` and `steps`, with which another finding includes this one.
    pub fn as_part(&self) -> (String, String) {
        let Finding { headline, cause, remedy, .. } = self.finding();
        (format!("{headline} {cause}"), remedy)
    }

    /// Names the finding whose [`Self::as_part`] this one includes.
    #[must_use]
    pub fn with_repair(self, repair: Self) -> Self {
        Self { repair: Some(repair.into()), ..self }
    }

    fn set(&mut self, name: &str, value: String) {
        self.values.retain(|(other, _)| other != name);
        self.values.push((name.to_owned(), value));
    }

    /// Applies a second variant, with its values. Call it right after [`found`].
    #[must_use]
    pub fn with_variant<V>(self, variant: Variant<V>, values: Values<V>) -> Self {
        let key = format!("{}/{}", self.key, variant.as_str());
        let mut added = values.into_pairs();
        added.retain(|(name, _)| self.value_by_name(name).is_none());
        let values = [self.values, added].concat();
        Self {
            severity: self.severity,
            ..Self::new(&key, self.node.as_ref(), values, self.wording)
        }
    }

    /// Takes the remedy and the fixes from the entry `key`.
    #[must_use]
    pub fn with_remedy_of(self, key: Key) -> Self {
        let key = key.as_str();
        let node = self.lead.as_ref().map(|lead| &lead.node).or(self.node.as_ref());
        let kinds = catalog::lookup(key, true).map_or_default(|entry| entry.fixes);
        let named_fixes = resolve(kinds, node, &self.values);
        Self { remedy_key: Some(key.to_owned()), named_fixes, ..self }
    }

    /// Whether [`Self::with_remedy_of`] has given it the remedy of `key`.
    pub fn has_remedy_of(&self, key: Key) -> bool {
        self.remedy_key.as_deref() == Some(key.as_str())
    }

    /// Words the problem.
    ///
    /// # Panics
    /// In debug builds, if a report lacks its node, or a value for a borrowed remedy.
    pub fn finding(&self) -> Finding {
        let fill = |template: &str, values: &Captures| {
            let is_complete =
                self.wording == Wording::LogLine || pattern::can_fill(template, values);
            debug_assert!(is_complete, "{} lacks a value: {template}", self.key);
            pattern::fill(template, values)
        };
        let mut values = self.placeholders();

        let mut headline = self.id().to_owned();
        let mut cause = String::new();
        let mut remedy = String::new();
        if let Some(templates) = self.templates() {
            headline = fill(templates.headline, &values);
            cause = fill(templates.cause, &values);
            // A borrowed remedy brings its own fixes, so this one may lack its `{fix}`.
            if self.borrowed().is_none() {
                remedy = fill(templates.remedy, &values);
            }
            if self.wording == Wording::LogLine {
                cause = format!("{cause} {}", fill(&templates.entry.means, &values));
            }
        }

        if let Some(Lead { node, source, description }) = &self.lead {
            let of_lead = values!(difference = description, source = source, remedy = remedy);
            Finding { cause, remedy, .. } = found(Key::NODE_DIFFERS, Some(node), of_lead).finding();
            // A remedy that replaces this one is about the node that differs.
            values.insert(0, ("node".to_owned(), node.to_string()));
            values.insert(0, ("source".to_owned(), source.clone()));
        }
        if let Some(other) = self.borrowed() {
            remedy = fill(other.remedy, &values);
        }

        headline.push_str(self.headline_end());
        if let Some(effect) = &self.effect {
            cause = std::mem::replace(&mut headline, effect.finding().headline);
        }

        let local_headline =
            Some(self.local_headline()).filter(|local| self.effect.is_none() && *local != headline);
        Finding {
            id: self.id().to_owned(),
            node: self.node.clone(),
            severity: self.severity,
            headline,
            cause,
            evidence: self.evidence.clone(),
            remedy,
            local_headline,
            diagnosis: self.clone(),
        }
    }

    /// The remedy alone, for a message that has described the problem itself. `argument` is as in
    /// [`Self::for_cluster`].
    pub fn remedy_for(self, argument: &str) -> String {
        self.for_cluster(argument).finding().remedy
    }

    /// The headline and the remedy, for an output that has one line for each problem.
    pub fn with_remedy(&self) -> String {
        let Finding { headline, remedy, .. } = self.finding();
        format!("{headline} {remedy}")
    }

    /// The headline without " on NODE", for a page that is about that node.
    pub fn local_headline(&self) -> String {
        let template = self.templates().map_or(self.id(), |templates| templates.headline);
        let headline = pattern::fill(&template.replacen(" on {node}", "", 1), &self.placeholders());
        headline + self.headline_end()
    }

    fn headline_end(&self) -> &'static str {
        if self.wording == Wording::Correction { "" } else { "." }
    }

    /// The problem as a clause without a period, for a row that already names the node.
    pub fn short(&self) -> String {
        let template = self
            .templates()
            .map_or(self.id(), |templates| templates.short.unwrap_or(templates.headline));
        pattern::fill(template, &self.placeholders())
    }

    pub(super) fn templates(&self) -> Option<Templates> {
        let mut templates = catalog::lookup(&self.key, self.wording != Wording::LogLine)?;
        if self.value_by_name(MERGED_VALUE).is_some() {
            templates.headline = templates.plural.unwrap_or(templates.headline);
        }
        Some(templates)
    }

    /// The entry whose remedy replaces this one's.
    pub(super) fn borrowed(&self) -> Option<Templates> {
        catalog::lookup(self.remedy_key.as_ref()?, true)
    }

    pub(super) fn placeholders(&self) -> Captures {
        let cluster = self.value(placeholder::cluster_name).unwrap_or(UNKNOWN_CLUSTER);
        let mut values = self.values.clone();
        values.push((CLUSTER_VALUE.to_owned(), cluster.to_owned()));
        values.extend(self.node.as_ref().map(|node| ("node".to_owned(), node.to_string())));
        for name in
            [AGAIN_VALUE, CONSENTING_VALUE].into_iter().filter(|n| self.value_by_name(n).is_none())
        {
            values.push((name.to_owned(), self.command_of(&Fix::Up, cluster)));
        }
        if let Some(fix) = self.named_fixes.first() {
            values.push(("fix".to_owned(), self.command_of(fix, cluster)));
        }
        values
    }

    /// The command line of `fix`, with the run's consents that it needs too.
    fn command_of(&self, fix: &Fix, cluster: &str) -> String {
        if let Some(added) = self.value(placeholder::consenting).and_then(|run| fix.added_to(run)) {
            return added;
        }
        match self.value_by_name(ADOPTED_VALUE) {
            Some(id) if fix.takes_adopt() => format!("{} --adopt {id}", fix.command(cluster)),
            _ => fix.command(cluster),
        }
    }
}

fn resolve(kinds: &[FixKind], node: Option<&MemberName>, values: &[(String, String)]) -> Vec<Fix> {
    kinds.iter().filter_map(|kind| kind.resolve(node, values)).collect()
}
