//! The result of connecting a client, and its wording for the command and the screen.

use std::{collections::BTreeSet, path::PathBuf};

use itertools::Itertools;

use super::{Client, Connection, Expiry, follow_up::FollowUp, profile::Api};
use crate::{
    base::words::{all, list},
    cluster::{EtcdVersion, MemberName, kubeadm, releases::Feature},
    logic::{
        findings::{Key, found, values},
        survey::gateway_user::delete_commands,
    },
};

/// What has happened to the client's certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum CertificateChange {
    Issued,
    Renewed,
    Kept,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificate {
    pub change: CertificateChange,
    pub end_unix: i64,
    /// It expires soon, and this run could not change that.
    pub is_due: bool,
    /// Its common name.
    pub user: Option<String>,
    /// The client shares it with the members, because no other can be issued here.
    pub is_members: bool,
}

/// What etcd's authentication asks of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Authentication {
    /// The test request has shown no sign of authentication.
    Off,
    /// The certificate alone gives no access to keys: the client needs an etcd user.
    NeedsUser,
    /// Authentication is on, but without `client-cert-auth`, etcd takes no user from a certificate.
    IgnoresCertificate,
    /// The certificate alone gives access to keys, because the JSON gateway's clients get the roles
    /// of its user. `None`: that user's name is not known here, or it cannot be deleted.
    BorrowsRoles { user: Option<String> },
    /// The certificate alone gives access to keys, because etcd checks no permissions in a nested
    /// transaction.
    SkipsChecks,
}

/// A member's answer to a request with the client's certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    pub member: MemberName,
    pub version: EtcdVersion,
    pub authentication: Authentication,
}

/// The answers of all members.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proof {
    pub answers: Vec<Answer>,
    pub route: Route,
}

/// How the requests have reached the members.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Route {
    Direct,
    /// This computer cannot reach the client port.
    Ssh,
    /// Practice machines without root have a network that only quorate can enter.
    Namespace,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    pub connection: Connection,
    /// `None`: the client reads the metrics port, or keeps a certificate that quorate has not seen.
    pub certificate: Option<Certificate>,
    pub written: Vec<PathBuf>,
    /// The new names of the files that were in the way.
    pub moved_aside: Vec<PathBuf>,
    /// `None`: the members were not asked.
    pub proof: Option<Proof>,
    /// The oldest etcd version among the members, if it is known.
    pub version: Option<EtcdVersion>,
    /// The cluster file turns on etcd's own compaction.
    pub compacts: bool,
    /// The clients that were connected before, this one included.
    pub earlier: Vec<Connection>,
    pub follow_ups: Vec<FollowUp>,
    /// Why the connection could not be recorded, as a clause.
    pub unrecorded: Option<String>,
    pub instructions: String,
    /// The cluster's argument in a command.
    pub cluster: String,
    pub now_unix: i64,
}

/// How much a note matters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    Done,
    Advice,
    /// The application will not work, or not for long.
    Problem,
}

impl Outcome {
    pub fn needs_attention(&self) -> bool {
        self.notes().iter().any(|(level, _)| *level == Level::Problem)
    }

    /// What was done and proved, and then what is left to consider.
    pub fn notes(&self) -> Vec<(Level, String)> {
        let mut notes = vec![self.certificate_note()];
        notes.extend(self.proof_note().map(|note| (Level::Done, note)));

        let problems = [
            self.version_problem(),
            self.shared_keys_problem(),
            self.login_problem(),
            self.gateway_problem(),
        ];
        notes.extend(problems.into_iter().flatten().map(|note| (Level::Problem, note)));

        for follow_up in &self.follow_ups {
            notes.push((follow_up.level(), follow_up.note(&self.connection, &self.cluster)));
        }
        notes.extend(self.advice().into_iter().map(|note| (Level::Advice, note)));
        notes
    }

    fn client(&self) -> &Client {
        &self.connection.client
    }

    fn certificate_note(&self) -> (Level, String) {
        let client = self.client();
        let Some(Certificate { change, end_unix, is_due, is_members, .. }) = self.certificate
        else {
            if self.connection.has_certificate() {
                let note = format!(
                    "{client} keeps any certificate that it has. It can get a new one once the \
                     members have the new CA."
                );
                return (Level::Advice, note);
            }
            return (Level::Done, format!("{client} needs no certificate, and can read no key."));
        };

        let expiry = Expiry { end_unix, now_unix: self.now_unix };
        if is_due {
            let remedy = match change {
                CertificateChange::Kept => {
                    "Renewing it needs the CA's key, and a CA that lasts longer."
                }
                _ => "For a longer one, connect again without --days. It cannot outlast its CA.",
            };
            return (Level::Problem, format!("The certificate of {client} {expiry}. {remedy}"));
        }

        let note = match change {
            CertificateChange::Issued | CertificateChange::Kept if is_members => {
                format!("{client} uses the members' certificate. It {expiry}.")
            }
            CertificateChange::Issued => format!("{client} has its own certificate. It {expiry}."),
            CertificateChange::Kept => format!("{client} keeps its certificate. It {expiry}."),
            CertificateChange::Renewed if client.profile().runs_on_this_computer() => {
                format!("Renewed the certificate of {client}. It {expiry}.")
            }
            CertificateChange::Renewed => format!(
                "Renewed the certificate of {client}. It {expiry}. Replace the old files on each \
                 machine, then {}.",
                client.reload_step()
            ),
        };
        (Level::Done, note)
    }

    fn authentications(&self) -> impl Iterator<Item = &Authentication> {
        self.proof.iter().flat_map(|proof| &proof.answers).map(|answer| &answer.authentication)
    }

    fn has(&self, authentication: &Authentication) -> bool {
        self.authentications().any(|seen| seen == authentication)
    }

    fn needs_user(&self) -> bool {
        let takes_users = |seen: &Authentication| {
            !matches!(seen, Authentication::Off | Authentication::IgnoresCertificate)
        };
        self.client().api() != Api::Metrics && self.authentications().any(takes_users)
    }

    fn gateway_problem(&self) -> Option<String> {
        let users = self.authentications().filter_map(|authentication| match authentication {
            Authentication::BorrowsRoles { user } => Some(user.as_deref()),
            _ => None,
        });
        let users: BTreeSet<_> = users.collect();

        let cluster = &self.cluster;
        let remedy = if users.first()?.is_none() {
            format!("For the steps that stop this: quorate check {cluster}")
        } else {
            let commands = delete_commands(users.into_iter().flatten());
            found(Key::GATEWAY_ROLE, None, values!(commands = commands)).remedy_for(cluster)
        };

        Some(format!(
            "This certificate opens keys without a password: etcd's JSON gateway lends it the roles \
             of the nodes' user. {remedy}"
        ))
    }

    fn login_problem(&self) -> Option<String> {
        if !self.has(&Authentication::IgnoresCertificate) {
            return None;
        }

        let client = self.client();
        let remedy = if let Some(variable) = client.profile().user_variable {
            format!("Set {variable} to a user and its password.")
        } else {
            found(Key::CERTIFICATE_LOGIN_OFF, None, values!()).remedy_for(&self.cluster)
        };
        Some(format!(
            "{client} cannot log in with its certificate: authentication is on, but \
             client-cert-auth is off. {remedy}"
        ))
    }

    fn proof_note(&self) -> Option<String> {
        let members = all(self.proof.as_ref()?.answers.len(), "member");
        let served = match self.client().api() {
            Api::Metrics => "served metrics",
            _ if self.needs_user() || self.has(&Authentication::IgnoresCertificate) => "answered",
            Api::Grpc | Api::Gateway => "served a read",
        };
        let how = if self.connection.has_certificate() { "With this" } else { "Without a" };
        Some(format!("{how} certificate, {members} {served}."))
    }

    fn version_problem(&self) -> Option<String> {
        let version = self.version?;
        let client = self.client();
        let refusal = if client.kind.uses_kubeadm() && !kubeadm::accepts(version) {
            format!(
                "kubeadm will not accept this cluster: \"{}. Current version: {version}\".",
                kubeadm::refusal()
            )
        } else if let Some(oldest) = client.profile().oldest_etcd
            && version < oldest
        {
            format!("{} needs etcd {oldest} or newer, and this is {version}.", client.kind)
        } else {
            return None;
        };

        Some(format!("{refusal} To upgrade, set `version` in [etcd] of the cluster file."))
    }

    fn shared_keys_problem(&self) -> Option<String> {
        let client = self.client();
        if !client.profile().uses_registry_prefix {
            return None;
        }

        let mut connected = self.earlier.iter().map(|earlier| &earlier.client);
        let rival =
            connected.find(|rival| *rival != client && rival.profile().uses_registry_prefix)?;
        Some(format!(
            "{rival} is connected too. Two Kubernetes clusters overwrite each other's keys in \
             /registry, so give each an etcd cluster of its own."
        ))
    }

    /// A way around etcd's authentication that the test has found, or that the release is known for.
    fn authentication_flaw(&self) -> Option<String> {
        let flaw = if self.has(&Authentication::SkipsChecks) {
            "checks no permissions inside nested transactions (CVE-2026-33343), so the certificate \
             alone opens every key"
        } else if self.needs_user() && self.version?.lacks(Feature::UserIsolation) {
            "can give a user keys outside its role"
        } else {
            return None;
        };

        Some(format!(
            "This etcd {flaw}. Roles keep users apart from {} on. To upgrade, set `version` in \
             [etcd] of the cluster file.",
            list(Feature::UserIsolation.first_releases())
        ))
    }

    fn advice(&self) -> Vec<String> {
        let advice = [
            self.unknown_version_advice(),
            self.route_advice(),
            self.user_advice(),
            self.login_requirement_advice(),
            self.authentication_flaw(),
            self.compaction_advice(),
            self.changed_folder_advice(),
            self.moved_aside_advice(),
            self.unrecorded_advice(),
        ];
        advice.into_iter().flatten().collect()
    }

    fn unknown_version_advice(&self) -> Option<String> {
        if !self.client().kind.uses_kubeadm() || self.version.is_some() {
            return None;
        }
        Some(format!(
            "kubeadm needs etcd {} or newer; `quorate status {}` shows the version.",
            kubeadm::OLDEST,
            self.cluster
        ))
    }

    /// What the test could not prove, because of how it reached the members.
    fn route_advice(&self) -> Option<String> {
        let Some(proof) = &self.proof else {
            return Some("These files were not tested on the members.".to_owned());
        };

        let application = self.client().kind;
        match proof.route {
            Route::Direct => None,
            Route::Ssh => Some(format!(
                "This computer cannot reach the port on every member, so quorate asked over SSH. \
                 That does not show whether the machines of {application} reach it."
            )),
            Route::Namespace => Some(format!(
                "These practice machines have a network of their own. {application} reaches them \
                 only from one of them."
            )),
        }
    }

    fn user_advice(&self) -> Option<String> {
        if !self.needs_user() {
            return None;
        }

        let user = self.certificate.as_ref().and_then(|certificate| certificate.user.as_ref());
        let advice = match user {
            Some(user) if self.client().api() == Api::Grpc => {
                format!("The etcd user {user} must exist, with a role for its keys.")
            }
            _ => "Add an etcd user and its password to the settings.".to_owned(),
        };
        Some(format!("Authentication is on. {advice}"))
    }

    fn login_requirement_advice(&self) -> Option<String> {
        let client = self.client();
        let requirement = client.profile().login_requirement?;
        let may_apply = self.version.is_none_or(|version| version.has(requirement.etcd_feature));
        if !self.needs_user() || !may_apply {
            return None;
        }

        Some(format!(
            "With authentication, this etcd needs {} {} or newer. An older one can {}.",
            client.kind, requirement.oldest_release, requirement.risk
        ))
    }

    fn compaction_advice(&self) -> Option<String> {
        let client = self.client();
        let is_compacted = self.compacts
            || client.profile().compacts_history
            || self.earlier.iter().any(|earlier| earlier.client.profile().compacts_history);
        if is_compacted || !client.kind.keeps_data() {
            return None;
        }

        Some(format!(
            "{} never compacts etcd's history, so the database fills up. Add \
             auto-compaction-retention = \"1\" to [etcd.settings].",
            client.kind
        ))
    }

    fn changed_folder_advice(&self) -> Option<String> {
        let before = self.earlier.iter().find(|earlier| earlier.client == *self.client())?;
        if before.folder == self.connection.folder {
            return None;
        }
        Some(format!(
            "`quorate status` now watches this certificate instead of the one in {}. A second \
             application needs its own name.",
            before.folder.display()
        ))
    }

    fn moved_aside_advice(&self) -> Option<String> {
        if self.moved_aside.is_empty() {
            return None;
        }
        let names =
            self.moved_aside.iter().filter_map(|path| path.file_name()?.to_str()).join(", ");
        Some(format!("The old files are kept: {names}"))
    }

    fn unrecorded_advice(&self) -> Option<String> {
        let reason = self.unrecorded.as_ref()?;
        Some(format!("`quorate status` will not watch this application: {reason}."))
    }
}
