//! The etcd release and settings: `[etcd]` in the cluster file, and the client CA.

use std::{collections::BTreeMap, fmt, path::PathBuf, str::FromStr};

use super::{
    Address, EtcdVersion,
    defaults::{self, CORRUPTION_CHECK_FLAG, Defaults, PEER_NAME_FLAG},
    releases::Feature,
    secret_setting::is_secret,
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

/// In a setting's value, this stands for each member's own `address`, as it is written in a URL.
pub const ADDRESS_PLACEHOLDER: &str = "{address}";

/// The etcd release, its settings and the client CA. The default is the handout's: the distribution's
/// package, and nothing else.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Etcd {
    /// The upstream release to install; `None` installs the distribution's package.
    pub version: Option<EtcdVersion>,
    pub source: Source,
    pub baseline: Baseline,
    /// The flags in the cluster file, such as `quota-backend-bytes`, with their values. See
    /// [`Self::all_settings`] for what etcd gets.
    pub settings: BTreeMap<String, String>,
    /// Not from the cluster file, but from `cluster.lock` or the nodes.
    pub defaults: Defaults,
    /// The local path of the CA that signs client certificates; `None` uses the members' CA.
    pub client_ca: Option<PathBuf>,
    /// The cluster file's `client_ca` names the members' CA, so that may be a shared one.
    pub admits_whole_ca: bool,
}

/// What a cluster gets where its file is silent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Baseline {
    /// A lab has the handout's settings, and no others.
    #[default]
    Handout,
    /// Daily backups, and the [`Defaults`] of a new cluster.
    Safe,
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
    /// What a cluster file with only the required keys describes.
    #[must_use]
    pub fn safe() -> Self {
        Self { baseline: Baseline::Safe, ..Self::default() }
    }

    /// Whether it is decided whose certificates the members accept from clients.
    pub fn names_client_ca(&self) -> bool {
        self.client_ca.is_some() || self.admits_whole_ca
    }

    /// The settings of the member at `address`, without placeholders.
    #[must_use]
    pub fn for_member(&self, address: Address) -> Self {
        let mut etcd = self.clone();
        for value in etcd.settings.values_mut() {
            *value = value.replace(ADDRESS_PLACEHOLDER, &address.url_host());
        }
        etcd
    }

    /// The file's settings, and the defaults that it does not override.
    pub fn all_settings(&self) -> BTreeMap<String, String> {
        let mut settings = self.settings.clone();
        self.defaults.fill_in(&mut settings);
        settings
    }

    /// Those of [`Self::all_settings`] that are not as the file has them.
    pub fn defaults_in_force(&self) -> BTreeMap<String, String> {
        let mut settings = self.all_settings();
        settings.retain(|flag, value| self.settings.get(flag) != Some(value));
        settings
    }

    /// One of [`Self::all_settings`].
    pub fn setting(&self, flag: &str) -> Option<String> {
        self.all_settings().remove(flag)
    }

    /// The flags in the cluster file whose values have a secret.
    pub(crate) fn secret_flags(&self) -> impl Iterator<Item = &str> {
        let secret = self.settings.iter().filter(|(flag, value)| is_secret(flag, value));
        secret.map(|(flag, _)| flag.as_str())
    }

    /// Whether the default restriction of the peer port is in force, and names the members.
    pub fn lists_peers(&self) -> bool {
        self.defaults.lists_peers()
            && !self.settings.contains_key(PEER_NAME_FLAG)
            && self.setting(PEER_NAME_FLAG).is_some()
    }

    /// All settings as environment variables, such as `ETCD_QUOTA_BACKEND_BYTES`.
    pub fn variables(&self) -> impl Iterator<Item = (String, String)> + use<> {
        self.as_variables(self.all_settings())
    }

    /// Like [`Self::variables`], without the defaults.
    pub fn variables_in_file(&self) -> impl Iterator<Item = (String, String)> + use<> {
        self.as_variables(self.settings.clone())
    }

    fn as_variables(
        &self,
        mut settings: BTreeMap<String, String>,
    ) -> impl Iterator<Item = (String, String)> + use<> {
        let client: &[_] = if self.client_ca.is_some() { &CLIENT_CERT_FLAGS } else { &[] };
        settings.retain(|flag, _| client.iter().all(|(name, _)| name != flag));
        let client = client.iter().map(|(flag, path)| (variable(flag), (*path).to_owned()));
        client.chain(settings.into_iter().map(|(flag, value)| (variable(&flag), value)))
    }

    /// Renames settings as `version` requires; `None` if no name changes.
    pub(crate) fn renamed_for(&self, version: EtcdVersion) -> Option<Self> {
        let mut renamed = Self { defaults: self.defaults.for_version(version), ..self.clone() };
        // 3.6 accepts both names.
        if version.has(Feature::ExperimentalFlagsRemoved)
            && let Some(value) = renamed.settings.remove(CORRUPTION_CHECK_FLAG)
        {
            defaults::add_corruption_gate(&mut renamed.settings, &value);
        }
        (renamed != *self).then_some(renamed)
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

    fn with_settings(settings: &[(&str, &str)]) -> Etcd {
        let settings = settings.iter().map(|(flag, value)| ((*flag).into(), (*value).into()));
        Etcd { settings: settings.collect(), ..Etcd::default() }
    }

    #[test]
    fn the_corruption_check_in_the_file_follows_its_rename() {
        let [middle, newest] = [6, 7].map(|minor| EtcdVersion::new(3, minor, 30));
        let etcd = with_settings(&[(CORRUPTION_CHECK_FLAG, "true"), ("feature-gates", "A=true")]);
        assert_eq!(etcd.renamed_for(middle), None, "it still knows the old name");
        let renamed = with_settings(&[("feature-gates", "A=true,InitialCorruptCheck=true")]);
        assert_eq!(etcd.renamed_for(newest), Some(renamed));
    }

    #[test]
    fn each_member_gets_its_own_address_in_the_form_of_a_url() {
        let etcd = with_settings(&[("listen-metrics-urls", "http://{address}:2381")]);
        for (address, url) in
            [("10.0.0.1", "http://10.0.0.1:2381"), ("fd00::1", "http://[fd00::1]:2381")]
        {
            let expected = with_settings(&[("listen-metrics-urls", url)]);
            assert_eq!(etcd.for_member(address.parse().unwrap()), expected);
        }
    }
}
