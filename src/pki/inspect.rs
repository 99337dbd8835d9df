//! Checks a member's CA, certificate and key against all of etcd's requirements.
//!
//! The checks follow Go's rules, because etcd does. Every certificate in the CA file is a trust
//! anchor, the common name is ignored, and a missing extended key usage allows any use.

mod chain;
pub(crate) mod leaf;
#[cfg(test)]
pub(super) mod tests;

use std::{net::IpAddr, path::Path};

use openssl::{
    pkey::{PKey, Private},
    x509::X509,
};

use super::pem::{self, BadPem};
use crate::cluster::{MemberName, Secret};

/// One of a bundle's files cannot be parsed. Messages follow "failed to read certificates: ".
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BadBundle {
    #[error("the CA file {0}")]
    Ca(BadPem),
    #[error("the certificate file {0}")]
    Certificate(BadPem),
    #[error("the key file {0}")]
    Key(BadPem),
}

/// A member's parsed CA certificates, certificate chain and key.
#[derive(Clone)]
pub struct Bundle {
    roots: Vec<X509>,
    leaf: X509,
    intermediates: Vec<X509>,
    /// `None` if no matching key was found.
    key: Option<PKey<Private>>,
}

/// The member that a bundle must be valid for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Need {
    pub name: MemberName,
    /// The address that peers connect to.
    pub address: IpAddr,
    /// Warn if a certificate expires within this many days. Usually [`SOON`].
    pub soon_days: i32,
}

impl Need {
    /// The requirements of a member, which is both server and client, with the default expiry
    /// warning.
    #[must_use]
    pub fn member(name: MemberName, address: IpAddr) -> Self {
        Self { name, address, soon_days: SOON }
    }
}

/// The default number of days before expiry at which to warn.
pub const SOON: i32 = 30;

/// A property that a bundle is checked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Check {
    /// The certificate chains to the CA file.
    Chain,
    /// The key matches the certificate.
    Key,
    /// Every certificate in the chain is valid at the node's time.
    Dates,
    /// The member's address is a subject alternative name.
    Address,
    /// `localhost` and `127.0.0.1` are subject alternative names.
    Loopback,
    /// Extended key usage: Server Authentication.
    Server,
    /// Extended key usage: Client Authentication.
    Client,
    /// Go accepts the key and the signature algorithm.
    Strength,
}

impl Check {
    /// The label in a table of results.
    #[must_use]
    pub fn title(self) -> &'static str {
        match self {
            Self::Chain => "signed by the CA",
            Self::Key => "key matches certificate",
            Self::Dates => "valid now",
            Self::Address => "valid for its address",
            Self::Loopback => "valid for localhost",
            Self::Server => "works as server",
            Self::Client => "works as client",
            Self::Strength => "strong key and signature",
        }
    }
}

/// The outcome of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verdict {
    /// The check passed.
    Ok,
    /// A warning: usable, but needs attention.
    Warning,
    /// The check failed.
    Wrong,
}

/// The result of one check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Requirement {
    pub check: Check,
    pub verdict: Verdict,
    /// A short value for a table cell, such as `364 d` or `P-256`. Can be empty.
    pub brief: String,
    /// The result, as a sentence without a period.
    pub message: String,
    /// How to fix the problem, in whole sentences. `None` if the check passed.
    pub remedy: Option<String>,
}

/// Stands for the certificate's file in a remedy, if the caller has not named it.
const UNKNOWN_FILE: &str = "FILE";

/// A [`Requirement`] without its [`Check`].
struct CheckResult {
    verdict: Verdict,
    brief: String,
    message: String,
    remedy: Option<String>,
    /// The name of the member or the certificate that `message` begins with.
    subject: Option<String>,
}

impl CheckResult {
    fn ok(message: impl Into<String>) -> Self {
        Self {
            verdict: Verdict::Ok,
            brief: String::new(),
            message: message.into(),
            remedy: None,
            subject: None,
        }
    }

    fn problem(verdict: Verdict, message: impl Into<String>, remedy: impl Into<String>) -> Self {
        let remedy = Some(remedy.into());
        Self { verdict, brief: String::new(), message: message.into(), remedy, subject: None }
    }

    /// Puts `subject` in front of a result that so far has only its predicate.
    fn about(self, subject: String) -> Self {
        Self { message: format!("{subject} {}", self.message), subject: Some(subject), ..self }
    }

    fn brief(self, brief: impl Into<String>) -> Self {
        Self { brief: brief.into(), ..self }
    }
}

impl Bundle {
    /// Parses the three files. `cert` must have the leaf first, followed by any intermediates.
    ///
    /// # Errors
    /// If a file cannot be parsed. The error names the file and a remedy.
    pub fn read(ca: &[u8], cert: &[u8], key: &Secret) -> Result<Self, BadBundle> {
        let roots = pem::certificates(ca).map_err(BadBundle::Ca)?;
        let mut certs = pem::certificates(cert).map_err(BadBundle::Certificate)?.into_iter();
        let no_certificate = BadPem::None { wanted: "certificate", label: "CERTIFICATE" };
        let leaf = certs.next().ok_or(BadBundle::Certificate(no_certificate))?;
        let key = pem::private_key(key).map_err(BadBundle::Key)?;
        Ok(Self { roots, leaf, intermediates: certs.collect(), key: Some(key) })
    }

    /// Creates a bundle from parsed parts. The key is optional.
    #[must_use]
    pub fn of(
        roots: Vec<X509>,
        leaf: X509,
        intermediates: Vec<X509>,
        key: Option<PKey<Private>>,
    ) -> Self {
        Self { roots, leaf, intermediates, key }
    }

    /// Runs every check, even after one fails. `now_unix` is the node's time in Unix seconds.
    #[must_use]
    pub fn inspect(&self, need: &Need, now_unix: i64) -> Vec<Requirement> {
        requirements(self.run_checks(need, now_unix, UNKNOWN_FILE))
    }

    /// Like [`Self::inspect`], but the remedies' commands name the certificate's file.
    pub(crate) fn inspect_at(&self, path: &Path, need: &Need, now_unix: i64) -> Vec<Requirement> {
        let path = path.to_string_lossy();
        let file = shlex::try_quote(&path).unwrap_or(UNKNOWN_FILE.into());
        requirements(self.run_checks(need, now_unix, &file))
    }

    /// Like [`Self::inspect`], but each result begins with the member's name.
    pub(crate) fn inspect_by_name(&self, need: &Need, now_unix: i64) -> Vec<Requirement> {
        let mut rows = self.run_checks(need, now_unix, UNKNOWN_FILE);
        let is_member = |subject: &String| subject.starts_with(need.name.as_str());
        for (_, row) in
            rows.iter_mut().filter(|(_, row)| !row.subject.as_ref().is_some_and(is_member))
        {
            row.message = format!("{}: {}", need.name, row.message);
        }
        requirements(rows)
    }

    /// `file` names the certificate's file in a command.
    fn run_checks(&self, need: &Need, now_unix: i64, file: &str) -> Vec<(Check, CheckResult)> {
        if let Some((position, sorted)) = self.with_leaf_first() {
            let mut rows = sorted.run_checks(need, now_unix, file);
            rows.retain(|(check, _)| *check != Check::Key);
            rows.insert(1, (Check::Key, leaf::misplaced(position, file)));
            return rows;
        }
        vec![
            (Check::Chain, self.check_chain()),
            (Check::Key, self.check_key()),
            (Check::Dates, self.check_dates(now_unix, need.soon_days)),
            (Check::Address, self.check_address(need)),
            (Check::Loopback, self.check_loopback()),
            (Check::Server, self.check_usage("Server", "accepts connections from")),
            (Check::Client, self.check_usage("Client", "connects to")),
            (Check::Strength, self.check_strength()),
        ]
    }

    /// Runs the checks for a client certificate, which needs neither names nor server usage.
    #[must_use]
    pub fn inspect_client(&self, now_unix: i64) -> Vec<Requirement> {
        requirements(vec![
            (Check::Chain, self.check_chain()),
            (Check::Key, self.check_key()),
            (Check::Dates, self.check_dates(now_unix, SOON)),
            (Check::Client, self.check_client_usage()),
            (Check::Strength, self.check_strength()),
        ])
    }
}

fn requirements(rows: Vec<(Check, CheckResult)>) -> Vec<Requirement> {
    rows.into_iter()
        .map(|(check, CheckResult { verdict, brief, message, remedy, .. })| Requirement {
            check,
            verdict,
            brief,
            message,
            remedy,
        })
        .collect()
}
