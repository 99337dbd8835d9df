//! The question and the fields of each change.

use std::slice;

use itertools::Itertools;

use crate::{
    app::edits::ClusterFile,
    cluster::{
        EtcdVersion,
        file::{edit::written_source, flag_name},
    },
    logic::findings::{Finding, FindingId, Severity},
    ui::screen::{cluster::edits::EditKind, frame::Context, kit::Field},
};

/// The settings whose names are completed. No other flag of etcd is the beginning of one of these.
const COMMON_SETTINGS: [&str; 9] = [
    "auto-compaction-mode",
    "auto-compaction-retention",
    "election-timeout",
    "heartbeat-interval",
    "log-level",
    "max-request-bytes",
    "max-txn-ops",
    "quota-backend-bytes",
    "snapshot-count",
];

/// The fields of all forms, and their button. Each is displayed as its label.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
pub(crate) enum Control {
    Machine,
    Name,
    Address,
    /// Not shown: it has the name of the selected `Candidate`.
    Member,
    /// An entry in the list of members to remove.
    Candidate(usize),
    Version,
    #[strum(to_string = "Release from")]
    Source,
    Setting,
    Value,
    #[strum(to_string = "Days valid")]
    Days,
    Add,
    Remove,
    Schedule,
    Keep,
    Plan,
}

/// A wrong answer.
pub(super) struct Mistake {
    pub(super) field: Control,
    /// A sentence.
    pub(super) message: String,
}

impl Control {
    pub(super) fn mistake(self, message: impl Into<String>) -> Mistake {
        Mistake { field: self, message: message.into() }
    }
}

pub(super) fn question(kind: EditKind) -> String {
    match kind {
        EditKind::AddMember => "Which machine will join the cluster?",
        EditKind::Replace(_) => "Which machine will take its place?",
        EditKind::RemoveMember => "Which member do you want to remove?",
        EditKind::Upgrade => "Which version of etcd do you want?",
        EditKind::Setting => "Which setting do you want to change?",
        EditKind::Renew => "How long will the new certificates be valid?",
        EditKind::Clients(Some(application)) => {
            return format!("Which machines run {application}?");
        }
        EditKind::Clients(None) => "Which machines run your applications?",
        EditKind::Monitoring => "Which machines run Prometheus?",
        EditKind::Schedule => "When will the nodes save their backups?",
    }
    .to_owned()
}

#[derive(Debug)]
pub(super) struct Fields {
    pub(super) kind: EditKind,
    list: Vec<(Control, Field)>,
}

impl Default for Fields {
    fn default() -> Self {
        Self::new(EditKind::default())
    }
}

impl Fields {
    pub(super) fn new(kind: EditKind) -> Self {
        let ids: &[Control] = match kind {
            EditKind::AddMember | EditKind::Replace(_) => {
                &[Control::Machine, Control::Name, Control::Address]
            }
            EditKind::RemoveMember => &[Control::Member],
            EditKind::Upgrade => &[Control::Version, Control::Source],
            EditKind::Setting => &[Control::Setting, Control::Value],
            EditKind::Renew => &[Control::Days],
            // With the current addresses as one default, the first typed character would drop them all.
            EditKind::Clients(_) | EditKind::Monitoring => &[Control::Add, Control::Remove],
            EditKind::Schedule => &[Control::Schedule, Control::Keep],
        };
        let empty = |id: &Control| {
            let field = Field::suggested("");
            (*id, if *id == Control::Source { field.path() } else { field })
        };
        Self { kind, list: ids.iter().map(empty).collect() }
    }

    pub(super) fn iter(&self) -> slice::Iter<'_, (Control, Field)> {
        self.list.iter()
    }

    pub(super) fn text(&self, id: Control) -> &str {
        self.iter().find(|(own, _)| *own == id).map_or("", |(_, field)| field.text())
    }

    pub(super) fn get_mut(&mut self, id: Control) -> Option<&mut Field> {
        self.list.iter_mut().find(|(own, _)| *own == id).map(|(_, field)| field)
    }

    pub(super) fn show(&mut self, mistake: Mistake) {
        if let Some(field) = self.get_mut(mistake.field) {
            field.error = Some(mistake.message);
        }
    }

    /// Gives the untouched, empty fields their defaults.
    pub(super) fn suggest(&mut self, cx: &Context, file: &ClusterFile) {
        for (id, field) in self.list.iter_mut().filter(|(_, field)| field.is_empty()) {
            field.suggest(&suggestion(*id, cx, file).unwrap_or_default());
        }
        self.suggest_source(cx, file);
    }

    /// A folder that is named after the running release does not have the chosen one, so the
    /// default follows the version.
    pub(super) fn suggest_source(&mut self, cx: &Context, file: &ClusterFile) {
        let Some(mut source) = written_source(&file.text) else { return };
        if let Some(running) = cx.version() {
            let chosen = self.text(Control::Version).trim_start_matches('v');
            source = source.replace(&running.to_string(), chosen);
        }
        if let Some(field) = self.get_mut(Control::Source) {
            field.suggest(&source);
        }
    }

    /// Moves the value of `flag=value` or `flag value` into its own field.
    pub(super) fn split_setting(&mut self) {
        let [(Control::Setting, setting), (_, value)] = self.list.as_mut_slice() else { return };
        let line = setting.text().to_owned();
        if let Some((flag, rest)) = line.split_once(['=', ' ']) {
            setting.set(flag);
            value.set(rest.trim_start_matches(['=', ' ']).trim_matches(['"', '\'']));
        }
    }

    /// Completes the beginning of a common setting's name.
    pub(super) fn complete_setting(&mut self) {
        let Some(field) = self.get_mut(Control::Setting) else { return };
        let typed = flag_name(field.text());
        let matches = COMMON_SETTINGS.into_iter().filter(|flag| flag.starts_with(&typed));
        if let Ok(flag) = matches.exactly_one() {
            field.set(flag);
        }
    }

    /// The answer that a finding of the plan refuses. The finding's remedy is left out, because it
    /// is about a line that was never written.
    pub(super) fn blame(&self, finding: &Finding) -> Option<Mistake> {
        let Finding { id, severity: Severity::Blocker, headline, cause, evidence, .. } = finding
        else {
            return None;
        };
        let (field, reason) = match FindingId::parse(id)? {
            // These are the words of Go's flag package.
            FindingId::RejectedSetting
                if evidence.iter().any(|line| line.contains("not defined")) =>
            {
                (Control::Setting, "It has no setting of this name.")
            }
            FindingId::RejectedSetting => (Control::Value, self.expected_value().unwrap_or(cause)),
            FindingId::QuotaTooSmall | FindingId::CertificateNotAllowed => {
                (Control::Value, cause.as_str())
            }
            FindingId::MetricsPortTaken => (Control::Value, "Choose a free port."),
            FindingId::OtherVersion
            | FindingId::PatchReleaseFirst
            | FindingId::UpgradeWithV2Keys => (Control::Version, cause.as_str()),
            FindingId::AddressNotThere => (Control::Address, cause.as_str()),
            _ => return None,
        };
        self.iter()
            .any(|(id, _)| *id == field)
            .then(|| field.mistake(format!("{headline} {reason}")))
    }

    /// Advice for the settings that people give a unit, although etcd wants a plain number.
    fn expected_value(&self) -> Option<&'static str> {
        match flag_name(self.text(Control::Setting)).as_str() {
            "heartbeat-interval" | "election-timeout" => Some("Give milliseconds, without a unit."),
            flag if flag.ends_with("-bytes") => {
                Some("Give bytes, without a unit: 4 GiB is 4294967296.")
            }
            _ => None,
        }
    }
}

fn suggestion(id: Control, cx: &Context, file: &ClusterFile) -> Option<String> {
    let policy = || file.cluster.backup.policy.clone().unwrap_or_default();
    match id {
        Control::Version => {
            cx.version().and_then(EtcdVersion::next_release).map(|next| next.to_string())
        }
        Control::Schedule => Some(policy().schedule.as_str().to_owned()),
        Control::Keep => Some(policy().keep.to_string()),
        _ => None,
    }
}
