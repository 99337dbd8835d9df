//! The result of connecting a client, and its wording for the command and the screen.

use std::path::PathBuf;

use super::{
    Client, Connection, Expiry,
    profile::{Api, OLDEST_FOR_APISIX},
};
use crate::{
    cluster::{EtcdVersion, MemberName, kubeadm},
    event::words::all,
    logic::spec::Application,
};

/// What has happened to the client's certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum CertificateChange {
    Issued,
    Renewed,
    Kept,
}

/// A member's answer to a request with the client's certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    pub member: MemberName,
    pub version: EtcdVersion,
    /// etcd's authentication is on, so the certificate alone opens no key.
    pub needs_user: bool,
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
    pub certificate: CertificateChange,
    /// The certificate expires soon, and this run could not change that.
    pub is_due: bool,
    /// The certificate's common name.
    pub user: Option<String>,
    pub written: Vec<PathBuf>,
    /// The new names of the files that were in the way.
    pub moved_aside: Vec<PathBuf>,
    /// `None`: the members were not asked.
    pub proof: Option<Proof>,
    /// The oldest member's, if it is known.
    pub version: Option<EtcdVersion>,
    /// The cluster file turns on etcd's own compaction.
    pub compacts: bool,
    /// The clients that were connected before, this one included.
    pub earlier: Vec<Connection>,
    /// Why the connection could not be recorded, as a clause.
    pub unrecorded: Option<String>,
    pub instructions: String,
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
    #[must_use]
    pub fn needs_attention(&self) -> bool {
        self.notes().iter().any(|(level, _)| *level == Level::Problem)
    }

    /// What was done and proved, and then what is left to consider.
    #[must_use]
    pub fn notes(&self) -> Vec<(Level, String)> {
        let done = self.proof_note().into_iter().map(|note| (Level::Done, note));
        let problems = self.version_problem().into_iter().chain(self.shared_keys_problem());
        let problems = problems.map(|note| (Level::Problem, note));
        let advice = self.advice().into_iter().map(|note| (Level::Advice, note));
        [self.certificate_note()].into_iter().chain(done).chain(problems).chain(advice).collect()
    }

    fn client(&self) -> &Client {
        &self.connection.client
    }

    fn certificate_note(&self) -> (Level, String) {
        let client = self.client();
        let expiry = Expiry { end_unix: self.connection.expires_unix, now_unix: self.now_unix };
        if self.is_due {
            let remedy = match self.certificate {
                CertificateChange::Kept => {
                    "Renewing it needs the CA's key, and a CA that lasts longer."
                }
                _ => "For a longer one, connect again with more --days. It cannot outlast its CA.",
            };
            return (Level::Problem, format!("The certificate of {client} {expiry}. {remedy}"));
        }
        let note = match self.certificate {
            CertificateChange::Issued => format!("{client} has its own certificate. It {expiry}."),
            CertificateChange::Kept => format!("{client} keeps its certificate. It {expiry}."),
            CertificateChange::Renewed if client.kind == Application::Etcdctl => {
                format!("Renewed the certificate of {client}. It {expiry}.")
            }
            CertificateChange::Renewed => format!(
                "Renewed the certificate of {client}. It {expiry}. Replace the old one and its key \
                 on each machine, then restart {}.",
                client.kind
            ),
        };
        (Level::Done, note)
    }

    fn needs_user(&self) -> bool {
        self.proof.iter().flat_map(|proof| &proof.answers).any(|answer| answer.needs_user)
    }

    fn proof_note(&self) -> Option<String> {
        let members = all(self.proof.as_ref()?.answers.len(), "member");
        let served = match self.client().api() {
            Api::Metrics => "served metrics",
            _ if self.needs_user() => "answered",
            Api::Grpc | Api::Gateway => "served a read",
        };
        Some(format!("With this certificate, {members} {served}."))
    }

    fn version_problem(&self) -> Option<String> {
        let version = self.version?;
        let refusal = match self.client().kind {
            Application::Kubernetes if !kubeadm::accepts(version) => format!(
                "kubeadm will not accept this cluster: \"{}. Current version: {version}\".",
                kubeadm::refusal()
            ),
            Application::Apisix if version < OLDEST_FOR_APISIX => {
                format!("APISIX needs etcd {OLDEST_FOR_APISIX} or newer, and this is {version}.")
            }
            _ => return None,
        };
        Some(format!("{refusal} To upgrade, set `version` in [etcd] of the cluster file."))
    }

    fn shared_keys_problem(&self) -> Option<String> {
        let own = self.client();
        let mut others = self.earlier.iter().map(|earlier| &earlier.client);
        let other = others.find(|other| *other != own && other.kind.is_kubernetes());
        other.filter(|_| own.kind.is_kubernetes()).map(|other| {
            format!(
                "{other} is connected too. Two Kubernetes clusters overwrite each other's keys in \
                 /registry, so give each an etcd cluster of its own."
            )
        })
    }

    fn advice(&self) -> Vec<String> {
        let (client, mut advice) = (self.client(), Vec::new());
        if client.kind == Application::Kubernetes && self.version.is_none() {
            advice.push(format!(
                "kubeadm needs etcd {} or newer; `quorate status` shows the version.",
                kubeadm::OLDEST
            ));
        }
        advice.extend(match self.proof.as_ref().map(|proof| proof.route) {
            None => Some("The certificate was not tested on the members.".to_owned()),
            Some(Route::Direct) => None,
            Some(Route::Ssh) => Some(format!(
                "This computer cannot reach etcd's client port, so quorate asked over SSH. {} needs that port open.",
                client.kind
            )),
            Some(Route::Namespace) => Some(format!(
                "These practice machines have a network of their own. {} reaches them only from one of them.",
                client.kind
            )),
        });
        if self.needs_user() {
            advice.push(match self.user.as_ref().filter(|_| client.api() == Api::Grpc) {
                Some(user) => format!("Authentication is on. The etcd user {user} must exist, with a role for its keys."),
                None => "Authentication is on. Add an etcd user and its password to the settings.".to_owned(),
            });
        }
        let has_kubernetes = self.earlier.iter().any(|other| other.client.kind.is_kubernetes());
        if client.api() == Api::Gateway && !self.compacts && !has_kubernetes {
            advice.push(format!(
                "{} never compacts etcd's history, so the database fills up. Add \
                 auto-compaction-retention = \"1h\" to [etcd.settings].",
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
        advice.extend(self.unrecorded.iter().map(|reason| {
            format!("`quorate status` will not warn before the certificate expires: {reason}.")
        }));
        advice
    }
}
