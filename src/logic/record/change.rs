//! A planned change to an existing cluster as typed differences, and the members that vote.

use std::{collections::BTreeMap, fmt};

use itertools::Itertools;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{
    base::words::{count, list},
    cluster::{MemberId, MemberName, secret_setting},
    logic::{script::TaskId, survey::facts::Expiries},
};

/// One numbered step of the plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlannedChange {
    /// Unique within the run. The changes can run in another order than planned.
    pub serial: usize,
    /// One sentence, without a period.
    pub title: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub differences: Vec<Difference>,
    /// The member that leaves the cluster, if it is not in the cluster file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub removes: Option<String>,
    /// The ID of the member that leaves. A voter that is not in the file is listed by its ID.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub removed_id: Option<MemberId>,
}

/// A member that counts toward the quorum.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Voter {
    pub name: MemberName,
    pub status: VoterStatus,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum VoterStatus {
    Serving,
    /// etcd runs, but answers no consistent read.
    Waiting,
    Starting,
    Restarting,
    Down,
}

/// One way in which a member differs from the cluster file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self")]
pub struct Difference {
    pub subject: Subject,
    /// The value on the node. `None` if it is not set there, or if the subject has no value to show,
    /// like a task that has to run.
    pub old: Option<String>,
    /// The value that the cluster file asks for. `None` if the value is removed, or there is none.
    pub new: Option<String>,
    /// `None` if it is not known, so that no report claims that the change was free.
    pub cost: Option<Cost>,
    /// The nodes with this difference. Empty if all nodes of the change have it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub only_on: Vec<MemberName>,
    /// Set if the values are the fingerprints of certificates whose dates are known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expiries: Option<Expiries>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Subject {
    Setting {
        flag: String,
    },
    EtcdVersion,
    /// The flags of a cluster that is taken over, which are copied into quorate's settings with
    /// their current values.
    KeptSettings {
        flags: Vec<String>,
    },
    /// The CAs that a member trusts, by their fingerprints.
    Ca,
    OldCa,
    /// A member's certificate, by its fingerprint and its expiry date.
    Certificate,
    /// The new value lists the names and addresses that a member's certificate gains.
    CertificateNames,
    /// The timer for scheduled backups as a whole.
    BackupTimer,
    /// One key of `[backup]`.
    BackupSetting {
        key: String,
    },
    DataDir,
    /// The address that a member advertises to clients.
    ClientAddress,
    /// The certificate with which a node logs in as etcd's root user, by its SHA-256.
    RootUserCertificate,
    /// The client certificate that a node uses if clients have a separate CA, by its SHA-256.
    OperatorCertificate,
    /// The old value names the unit that a takeover stops.
    OldUnit,
    /// The old value names the data that a move to TLS renames.
    OldData,
    /// An entry of the member list. The values are its peer URL.
    Member,
    /// etcd and its backup timer on the machine of a member that leaves. The old value lists the
    /// private keys that are deleted there, if they are known.
    FormerMember,
    /// A firewall rule for ports 2379 and 2380. The values are its source.
    FirewallMember,
    /// A firewall rule for port 2379. The values are its source.
    FirewallClient,
    /// A firewall rule for the metrics port. The values are its source.
    FirewallMetrics {
        port: u16,
    },
    /// The new value names the firewalls and zones whose rules change.
    Firewall,
    /// The distribution's package, which a release has replaced.
    Package,
    /// A task whose probe fails. The old value is what the probe has printed.
    Task {
        task: TaskId,
    },
    /// Anything else. The old value, if there is one, describes it.
    #[serde(other)]
    Other,
}

/// The side effect of applying the change that resolves a difference.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cost {
    Nothing,
    /// One member restarts, while the others serve.
    Restart,
    WritePause,
    /// The next scheduled backup deletes this many on each node.
    DeletesBackups(BTreeMap<MemberName, u32>),
}

impl Difference {
    pub fn new(subject: Subject, old: Option<String>, new: Option<String>) -> Self {
        Self { subject, old, new, cost: Some(Cost::Nothing), only_on: Vec::new(), expiries: None }
    }

    /// Whether both change the same thing in the same way, whatever that costs.
    pub fn is_same(&self, other: &Self) -> bool {
        (&self.subject, &self.old, &self.new) == (&other.subject, &other.old, &other.new)
    }

    /// Describes a change of certificates by their expiry dates, instead of their fingerprints.
    fn by_expiry(&self) -> Option<String> {
        let Expiries { removed, added } = self.expiries.as_ref()?;
        let noun = if self.subject == Subject::Ca { "CA" } else { "certificate" };
        let old = removed.join(" and ");
        let new = added.join(" and ");

        match (removed.is_empty(), added.is_empty()) {
            (true, true) => None,
            (true, false) => Some(format!("adds a {noun} (expires {new})")),
            (false, true) => Some(format!("removes a {noun} (expires {old})")),
            (false, false) if old == new => Some(format!("replaces the {noun} (expires {new})")),
            (false, false) => Some(format!("replaces the {noun} (expires {old} → {new})")),
        }
    }
}

/// Words `differences` for a reader. Certificates that differ only in their fingerprints share a
/// clause.
pub fn clauses(differences: &[Difference]) -> Vec<String> {
    let mut clauses = Vec::new();
    for difference in differences {
        let clause = match difference.by_expiry() {
            None => difference.to_string(),
            Some(text) if difference.only_on.is_empty() => text,
            Some(text) => {
                let alike = differences.iter().filter(|other| {
                    other.subject == difference.subject && other.expiries == difference.expiries
                });
                let mut nodes: Vec<_> = alike.flat_map(|other| &other.only_on).collect();
                nodes.sort();
                format!("{text} on {}", list(&nodes))
            }
        };

        if !clauses.contains(&clause) {
            clauses.push(clause);
        }
    }
    clauses
}

impl PlannedChange {
    /// The differences in one line; empty if the title says it all.
    pub fn details(&self) -> String {
        clauses(&self.differences).join("; ")
    }

    /// The change with its fingerprints: for `--json`, a saved plan and the plan's number.
    pub fn exact(&self) -> String {
        let mut all: Vec<_> = self.differences.iter().map(ToString::to_string).collect();
        all.dedup();
        self.title_with(&all.join("; "))
    }

    fn title_with(&self, details: &str) -> String {
        let colon = if self.differences.is_empty() { "" } else { ": " };
        format!("{}{colon}{details}", self.title)
    }
}

impl fmt::Display for PlannedChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.title_with(&self.details()))
    }
}

impl Difference {
    /// Writes what changes, without the nodes and the cost.
    fn fmt_change(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let unset =
            if matches!(self.subject, Subject::Setting { .. }) { "default" } else { "none" };
        let [old, new] = [&self.old, &self.new].map(|value| value.as_deref().unwrap_or(unset));

        match &self.subject {
            Subject::Setting { flag } => {
                let [old, new] = [&self.old, &self.new].map(|value| {
                    value.as_ref().map_or(unset.into(), |value| secret_setting::shown(flag, value))
                });
                write!(f, "{flag} {old} → {new}")
            }
            Subject::EtcdVersion if self.old.is_none() => write!(f, "installs etcd {new}"),
            Subject::EtcdVersion if old == new => {
                write!(f, "etcd {new}: package → upstream release")
            }
            Subject::EtcdVersion => write!(f, "etcd {old} → {new}"),
            Subject::KeptSettings { flags } => write!(f, "keeps {}", flags.join(", ")),
            Subject::Ca => write!(f, "CA {old} → {new}"),
            Subject::OldCa => f.write_str("it stops accepting the old CA"),
            Subject::Certificate => write!(f, "certificate {old} → {new}"),
            Subject::CertificateNames => write!(f, "new names {new}"),
            Subject::BackupTimer => write!(f, "scheduled backups {old} → {new}"),
            Subject::BackupSetting { key } if self.new.is_none() => write!(f, "`{key}` removed"),
            Subject::BackupSetting { key } if key == "after" => {
                write!(f, "`after` runs the command with checksum {new}")
            }
            Subject::BackupSetting { key } => write!(f, "{key} {old} → {new}"),
            Subject::DataDir => write!(f, "data_dir {old} → {new}"),
            Subject::ClientAddress => write!(f, "client_address {old} → {new}"),
            Subject::RootUserCertificate => f.write_str("writes the root user's certificate"),
            Subject::OperatorCertificate => f.write_str("writes the operator's certificate"),
            Subject::OldUnit => write!(f, "stops {old}"),
            Subject::OldData => write!(f, "renames the data in {old}"),
            Subject::Member if self.new.is_none() => write!(f, "removes {old}"),
            Subject::Member => write!(f, "adds {new}"),
            Subject::FormerMember if self.old.is_none() => {
                f.write_str("disables etcd and its backup timer there")
            }
            Subject::FormerMember => write!(
                f,
                "disables etcd and its backup timer there, and deletes quorate's copies of {old}"
            ),
            Subject::FirewallMember if self.new.is_none() => {
                write!(f, "closes 2379 and 2380 to {old}")
            }
            Subject::FirewallMember => write!(f, "opens 2379 and 2380 to {new}"),
            Subject::FirewallClient if self.new.is_none() => write!(f, "closes 2379 to {old}"),
            Subject::FirewallClient => write!(f, "opens 2379 to {new}"),
            Subject::FirewallMetrics { port } if self.new.is_none() => {
                write!(f, "closes {port} to {old}")
            }
            Subject::FirewallMetrics { port } => write!(f, "opens {port} to {new}"),
            Subject::Firewall => write!(f, "changes {new}"),
            Subject::Package => f.write_str("remove the package"),
            Subject::Task { .. } | Subject::Other => {
                f.write_str(self.old.as_deref().unwrap_or("…"))
            }
        }
    }
}

/// A log gets no secret of a setting.
impl Serialize for Difference {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Subject::Setting { flag } = &self.subject else {
            return Self::serialize(self, serializer);
        };
        let [old, new] = [&self.old, &self.new]
            .map(|value| Some(secret_setting::shown(flag, value.as_ref()?).into_owned()));
        Self::serialize(&Self { old, new, ..self.clone() }, serializer)
    }
}

impl<'de> Deserialize<'de> for Difference {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::deserialize(deserializer)
    }
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.fmt_change(f)?;

        if !self.only_on.is_empty() {
            write!(f, " ({} only)", self.only_on.iter().map(MemberName::as_str).join(", "))?;
        }
        if let Some(Cost::DeletesBackups(nodes)) = &self.cost {
            let deleted = nodes
                .iter()
                .map(|(node, backups)| format!("{} on {node}", count(*backups as usize, "backup")))
                .join(", ");
            write!(f, " (deletes {deleted})")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reader_gets_expiry_dates_where_a_saved_plan_has_fingerprints() {
        let renewal = |node: &str, removed: &str| Difference {
            only_on: vec![node.parse().unwrap()],
            expiries: Some(Expiries {
                removed: vec![removed.to_owned()],
                added: vec!["2028-01-01".to_owned()],
            }),
            ..Difference::new(
                Subject::Certificate,
                Some(format!("01{node}")),
                Some(format!("02{node}")),
            )
        };
        let differences = vec![
            renewal("c", "2027-01-01"),
            renewal("b", "2027-06-01"),
            renewal("a", "2027-01-01"),
        ];
        let change = PlannedChange {
            serial: 0,
            title: "Renew".to_owned(),
            differences,
            removes: None,
            removed_id: None,
        };

        assert_eq!(
            change.to_string(),
            "Renew: replaces the certificate (expires 2027-01-01 → 2028-01-01) on a and c; \
             replaces the certificate (expires 2027-06-01 → 2028-01-01) on b"
        );
        assert!(change.exact().starts_with("Renew: certificate 01c → 02c (c only); "));
    }
}
