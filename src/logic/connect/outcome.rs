//! The result of connecting a client, and its wording for the command and the screen.

use std::{collections::BTreeSet, path::PathBuf};

use super::{
    Client, Connection, Expiry,
    follow_up::FollowUp,
    profile::{Api, OLDEST_PATRONI_WITH_USERS},
};
use crate::{
    cluster::{EtcdVersion, MemberName, kubeadm, releases::Feature},
    event::words::{all, list},
    logic::survey::gateway_user::delete_commands,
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
        let done = self.proof_note().into_iter().map(|note| (Level::Done, note));
        let problems = self.version_problem().into_iter().chain(self.shared_keys_problem());
        let problems = problems.chain(self.login_problem()).chain(self.gateway_problem());
        let problems = problems.map(|note| (Level::Problem, note));
        let follow_ups = self.follow_ups.iter().map(|r| r.note(&self.connection, &self.cluster));
        let advice = self.advice().into_iter().map(|note| (Level::Advice, note));
        let notes = [self.certificate_note()].into_iter().chain(done).chain(problems);
        notes.chain(follow_ups).chain(advice).collect()
    }

    fn client(&self) -> &Client {
        &self.connection.client
    }

    fn certificate_note(&self) -> (Level, String) {
        let client = self.client();
        let Some(Certificate { change, end_unix, is_due, .. }) = self.certificate else {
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
                _ => "For a longer one, connect again with more --days. It cannot outlast its CA.",
            };
            return (Level::Problem, format!("The certificate of {client} {expiry}. {remedy}"));
        }
        let note = match change {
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
            format!(
                "Run `quorate certs issue {cluster} --root-user`, and then `quorate up {cluster}`. \
                 Give every application a user of its own. Pause and restart a Patroni older than \
                 {OLDEST_PATRONI_WITH_USERS}, so that it logs in. Then run this on a node: {}",
                delete_commands(users.into_iter().flatten())
            )
        };
        Some(format!(
            "This certificate opens keys without a password: etcd's JSON gateway lends it the roles \
             of the nodes' user. {remedy}"
        ))
    }

    fn login_problem(&self) -> Option<String> {
        self.has(&Authentication::IgnoresCertificate).then(|| {
            let client = self.client();
            let variable = "ETCD_CLIENT_CERT_AUTH";
            let remedy = if let Some(user_variable) = client.profile().user_variable {
                format!("Set {user_variable} to a user and its password.")
            } else {
                format!(
                    "Once all other clients have certificates, set {variable}=true in /etc/default/etcd \
                     on each node, and run `quorate restart {}`.",
                    self.cluster
                )
            };
            format!(
                "{client} cannot log in with its certificate: authentication is on, but \
                 client-cert-auth is off. {remedy}"
            )
        })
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
        let mut others = self.earlier.iter().map(|earlier| &earlier.client);
        let other = others.find(|other| *other != client && other.profile().uses_registry_prefix);
        other.map(|other| {
            format!(
                "{other} is connected too. Two Kubernetes clusters overwrite each other's keys in \
                 /registry, so give each an etcd cluster of its own."
            )
        })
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
        let client = self.client();
        let mut advice = Vec::new();
        if client.kind.uses_kubeadm() && self.version.is_none() {
            advice.push(format!(
                "kubeadm needs etcd {} or newer; `quorate status {}` shows the version.",
                kubeadm::OLDEST,
                self.cluster
            ));
        }
        advice.extend(match self.proof.as_ref().map(|proof| proof.route) {
            None => Some("These files were not tested on the members.".to_owned()),
            Some(Route::Direct) => None,
            Some(Route::Ssh) => Some(format!(
                "This computer cannot reach the port on every member, so quorate asked over SSH. That does not show whether the machines of {} reach it.",
                client.kind
            )),
            Some(Route::Namespace) => Some(format!(
                "These practice machines have a network of their own. {} reaches them only from one of them.",
                client.kind
            )),
        });
        if self.needs_user() {
            let user = self.certificate.as_ref().and_then(|certificate| certificate.user.as_ref());
            advice.push(match user.filter(|_| client.api() == Api::Grpc) {
                Some(user) => format!("Authentication is on. The etcd user {user} must exist, with a role for its keys."),
                None => "Authentication is on. Add an etcd user and its password to the settings.".to_owned(),
            });
            if let Some(requirement) = client.profile().login_requirement
                && self.version.is_none_or(|version| version.has(requirement.etcd_feature))
            {
                advice.push(format!(
                    "With authentication, this etcd needs {} {} or newer. An older one can {}.",
                    client.kind, requirement.oldest_release, requirement.risk
                ));
            }
        }
        advice.extend(self.authentication_flaw());
        let is_compacted = self.compacts
            || client.profile().compacts_history
            || self.earlier.iter().any(|earlier| earlier.client.profile().compacts_history);
        if client.kind.keeps_data() && !is_compacted {
            advice.push(format!(
                "{} never compacts etcd's history, so the database fills up. Add \
                 auto-compaction-retention = \"1\" to [etcd.settings].",
                client.kind
            ));
        }
        let before = self.earlier.iter().find(|earlier| earlier.client == *client);
        if let Some(before) = before.filter(|before| before.folder != self.connection.folder) {
            advice.push(format!(
                "`quorate status` now watches this certificate instead of the one in {}. A second \
                 application needs its own name.",
                before.folder.display()
            ));
        }
        if !self.moved_aside.is_empty() {
            let names = self.moved_aside.iter().filter_map(|path| path.file_name()?.to_str());
            advice
                .push(format!("The old files are kept: {}", names.collect::<Vec<_>>().join(", ")));
        }
        advice.extend(
            self.unrecorded.iter().map(|reason| {
                format!("`quorate status` will not watch this application: {reason}.")
            }),
        );
        advice
    }
}
