//! The etcd release and settings: the part of the cluster file outside [`Cluster`](super::Cluster).

use std::{collections::BTreeMap, fmt, path::PathBuf, str::FromStr};

use super::{
    EtcdVersion,
    backup::BackupPolicy,
    url_login::{self, SplitUrl},
};

/// The path of a node's client certificate, used when clients have a separate CA.
pub const CLIENT_CERT: &str = "/etc/etcd/client.pem";
/// The path of the private key for [`CLIENT_CERT`].
pub const CLIENT_KEY: &str = "/etc/etcd/client-key.pem";
/// With a separate client CA, these flags give etcd's JSON gateway its certificate for connecting
/// to etcd.
const CLIENT_CERT_FLAGS: [(&str, &str); 2] =
    [("client-cert-file", CLIENT_CERT), ("client-key-file", CLIENT_KEY)];

/// The etcd release, its settings and the client CA. The default is the distribution's package with
/// quorate's standard settings.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Etcd {
    /// The upstream release to install; `None` installs the distribution's package.
    pub version: Option<EtcdVersion>,
    pub source: Source,
    /// etcd's own flags, such as `quota-backend-bytes`, with their values.
    pub settings: BTreeMap<String, String>,
    /// The local path of the CA that signs client certificates; `None` uses the members' CA.
    pub client_ca: Option<PathBuf>,
    /// `None`: the nodes make no scheduled backups.
    pub backup: Option<BackupPolicy>,
}

/// Where an upstream release comes from.
#[derive(Clone, Default, PartialEq, Eq)]
pub enum Source {
    /// etcd's own release page; the nodes download it.
    #[default]
    Upstream,
    /// A mirror; the nodes download from it. The address can contain `{version}` and `{arch}`.
    /// It can also contain a password, which `Debug` leaves out.
    Mirror(String),
    /// A local folder; quorate uploads the archive to the nodes.
    Folder(PathBuf),
}

impl Source {
    pub(crate) fn mirror(&self) -> Option<SplitUrl> {
        match self {
            Self::Mirror(url) => Some(SplitUrl::new(url)),
            Self::Upstream | Self::Folder(_) => None,
        }
    }
}

impl fmt::Debug for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Upstream => f.write_str("Upstream"),
            Self::Mirror(url) => f.debug_tuple("Mirror").field(&url_login::hide(url)).finish(),
            Self::Folder(folder) => f.debug_tuple("Folder").field(folder).finish(),
        }
    }
}

impl Etcd {
    /// The settings as environment variables, such as `ETCD_QUOTA_BACKEND_BYTES`.
    pub fn variables(&self) -> impl Iterator<Item = (String, &str)> {
        let has_client_ca = self.client_ca.is_some();
        let settings = self.settings.iter().map(|(flag, value)| (flag.as_str(), value.as_str()));
        let settings = settings.filter(move |(flag, _)| {
            !has_client_ca || CLIENT_CERT_FLAGS.iter().all(|(name, _)| name != flag)
        });
        let client = CLIENT_CERT_FLAGS.into_iter().filter(move |_| has_client_ca);
        client.chain(settings).map(|(flag, value)| (variable(flag), value))
    }
}

/// An invalid etcd release number.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not an etcd release; use one such as \"3.6.18\"")]
pub struct ReleaseError(String);

/// Parses an upstream release number: exactly three numbers, with an optional leading `v`.
///
/// # Errors
/// If `text` has any other form, such as a package version.
pub fn release(text: &str) -> Result<EtcdVersion, ReleaseError> {
    let plain = text.strip_prefix('v').unwrap_or(text);
    match plain.parse::<EtcdVersion>() {
        Ok(version) if version.to_string() == plain => Ok(version),
        _ => Err(ReleaseError(url_login::hide_typed(text))),
    }
}

/// A source that is neither a folder nor a valid download URL.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "the source {0:?} is not a folder or a web address; use one such as \"releases/\" or \
     \"https://mirror.example.com/etcd/{{version}}\"{hint}",
    hint = if url_login::is_hidden(.0) { ", and percent-encode the password and the path, such as %2F for / in a password, and %40 for @" } else { "" }
)]
pub struct SourceError(String);

impl FromStr for Source {
    type Err = SourceError;

    /// Anything other than a URL is taken verbatim as a folder path.
    fn from_str(text: &str) -> Result<Self, SourceError> {
        if !text.contains("://") {
            return Ok(Self::Folder(text.into()));
        }
        // The URL ends up in scripts, so unsafe characters are rejected rather than escaped.
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-._~:/?@!&=+,%[]{}".contains(c);
        let without_placeholders = text.replace("{version}", "").replace("{arch}", "");
        let http = text.starts_with("https://") || text.starts_with("http://");
        // In `https://jo:12/ab@mirror`, a password with a slash passes for a host and a path.
        let may_expose_login = SplitUrl::new(text).public.contains('@');
        if !http
            || may_expose_login
            || !text.chars().all(is_allowed)
            || without_placeholders.contains(['{', '}'])
        {
            return Err(SourceError(url_login::hide_unchecked(text)));
        }
        Ok(Self::Mirror(text.to_owned()))
    }
}

/// The environment variable of a flag (etcd's `pkg/flags`).
#[must_use]
pub fn variable(flag: &str) -> String {
    format!("ETCD_{}", flag.to_ascii_uppercase().replace('-', "_"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn promise_6_a_login_that_passes_for_a_host_is_refused_and_never_shown() {
        for login in ["jo:12/sesame", "open/sesame", "jo:open@it/sesame", "jo:12/sesame/"] {
            let url = format!("https://{login}@mirror/etcd");
            let error = url.parse::<Source>().unwrap_err().to_string();
            assert!(error.contains("%2F") && !error.contains("sesame"), "{error}");
            assert_eq!(url_login::hide_typed(&url), "https://…@mirror/etcd");
        }

        for (url, public) in [
            ("https://jo:12%2Fsesame@mirror/etcd", "https://mirror/etcd"),
            ("https://jo:open/sesame@mirror/etcd", "https://mirror/etcd"),
            ("https://mirror:12/etcd%40v3", "https://mirror:12/etcd%40v3"),
        ] {
            assert_eq!(url.parse::<Source>().unwrap().mirror().unwrap().public, public);
        }
    }
}
