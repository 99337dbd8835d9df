//! `[etcd]`: the data directory, the release, and etcd's own settings.

use std::collections::BTreeMap;

use super::{
    BaseDirs,
    error::{FileError, Problem, error_at},
    table::{Located, Table},
};
use crate::cluster::{
    EtcdVersion,
    etcd::{Source, release, variable},
};

/// The default data directory, as in Debian's packages.
pub(crate) const DATA_DIR: &str = "/var/lib/etcd";

/// Flags that quorate sets itself, each with a hint for the error message.
const MANAGED_FLAGS: [(&str, &str); 19] = [
    ("name", "use name in [[members]]"),
    ("data-dir", "use data_dir in [etcd]"),
    ("listen-peer-urls", "it follows from address in [[members]]"),
    ("listen-client-urls", "it follows from address and client_address in [[members]]"),
    ("initial-advertise-peer-urls", "it follows from address in [[members]]"),
    ("advertise-client-urls", "use client_address in [[members]]"),
    ("initial-cluster", "it follows from [[members]]"),
    ("initial-cluster-state", "quorate sets it as needed"),
    ("initial-cluster-token", "use token at the top level"),
    ("cert-file", "use cert in [tls]"),
    ("key-file", "use key in [tls]"),
    ("client-cert-auth", "it is always on"),
    ("trusted-ca-file", "use client_ca in [tls]"),
    ("peer-cert-file", "use cert in [tls]"),
    ("peer-key-file", "use key in [tls]"),
    ("peer-client-cert-auth", "it is always on"),
    ("peer-trusted-ca-file", "use ca in [tls]"),
    ("force-new-cluster", "it would throw out all other members"),
    ("config-file", "etcd would ignore all other settings"),
];

/// Flags that would hide a member's state from quorate, with the reason.
const UNSUPPORTED_FLAGS: [(&str, &str); 2] = [
    (
        "wal-dir",
        "is not supported: quorate looks for the WAL in the data directory; put data_dir on the \
         fast disk instead",
    ),
    (
        "listen-client-http-urls",
        "is not supported: quorate needs etcd's HTTP API on port 2379; for metrics on another \
         port, use listen-metrics-urls",
    ),
];

/// These exclude each other. A rehearsal has no TLS, and would not notice.
const PEER_RESTRICTIONS: [&str; 2] = ["peer-cert-allowed-cn", "peer-cert-allowed-hostname"];

/// Parses `data_dir`. The path goes into an environment file and into scripts, so characters that are
/// special to systemd or a shell are rejected (systemd.exec(5), `EnvironmentFile=`).
pub(super) fn data_dir(etcd: Option<&Table<'_>>) -> Result<String, FileError> {
    let configured = match etcd {
        Some(etcd) => etcd.text("data_dir")?,
        None => None,
    };
    let Some(Located { value, line }) = configured else { return Ok(DATA_DIR.to_owned()) };

    if let Some(ch) = unsafe_path_char(&value) {
        return Err(error_at(line, Problem::DataDirChar { text: value, ch }));
    }
    if !is_absolute_path(&value) {
        return Err(error_at(line, Problem::DataDir(value)));
    }
    Ok(value.trim_end_matches('/').to_owned())
}

pub(crate) fn unsafe_path_char(path: &str) -> Option<char> {
    path.chars().find(|c| !c.is_ascii_alphanumeric() && !"/._-+@".contains(*c))
}

pub(crate) fn is_absolute_path(path: &str) -> bool {
    path.strip_prefix('/').is_some_and(|rest| {
        rest.trim_end_matches('/').split('/').all(|part| !matches!(part, "" | "." | ".."))
    })
}

pub(super) fn version(etcd: &Table<'_>) -> Result<Option<EtcdVersion>, FileError> {
    let Some(Located { value: text, line }) = etcd.text("version")? else { return Ok(None) };
    release(&text).map(Some).map_err(|error| error_at(line, Problem::Release(error)))
}

pub(super) fn source(etcd: &Table<'_>, places: &BaseDirs<'_>) -> Result<Source, FileError> {
    let Some(Located { value: text, line }) = etcd.text("source")? else {
        return Ok(Source::Upstream);
    };
    match text.parse().map_err(|error| error_at(line, Problem::Source(error)))? {
        Source::Folder(_) => {
            let folder = etcd.path("source", places.dir, places.home)?;
            Ok(folder.map_or(Source::Upstream, Source::Folder))
        }
        other => Ok(other),
    }
}

/// Users also paste flags from a command line, or variables from an environment file.
pub(crate) fn flag_name(key: &str) -> String {
    let flag = key.trim_start_matches('-').to_ascii_lowercase().replace('_', "-");
    flag.strip_prefix("etcd-").unwrap_or(&flag).to_owned()
}

/// Parses `[etcd.settings]`. The values must be safe in an environment file.
pub(super) fn settings(etcd: &Table<'_>) -> Result<BTreeMap<String, String>, FileError> {
    let Some(table) = etcd.table("settings", "in [etcd.settings]")? else {
        return Ok(BTreeMap::new());
    };

    let mut settings = BTreeMap::new();
    for Located { value: (key, value), line } in table.scalars()? {
        let flag = flag_name(&key);
        if let Some((_, instead)) = MANAGED_FLAGS.iter().find(|(name, _)| *name == flag) {
            return Err(error_at(line, Problem::OwnSetting { key, instead }));
        }
        if let Some(why) = setting_problem(&flag, &value, &settings) {
            return Err(error_at(line, Problem::Setting { key, why }));
        }
        settings.insert(flag, value);
    }

    debug_assert!(settings.keys().all(|flag| variable(flag).starts_with("ETCD_")));
    Ok(settings)
}

/// Why the setting cannot be added to the `earlier` ones, as a phrase after its key.
fn setting_problem(
    flag: &str,
    value: &str,
    earlier: &BTreeMap<String, String>,
) -> Option<&'static str> {
    let is_flag_char = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    if let Some((_, why)) = UNSUPPORTED_FLAGS.iter().find(|(name, _)| *name == flag) {
        Some(why)
    } else if flag.is_empty() || !flag.chars().all(is_flag_char) {
        Some("is not a flag of etcd")
    } else if value.chars().any(|c| c.is_control() || "\"'\\$`".contains(c)) {
        Some(
            "has a value with a quote, a backslash, '$' or a control character, which systemd \
             would change",
        )
    } else if is_second_peer_restriction(flag, value, earlier) {
        Some(
            "is a second restriction for peers, and etcd starts with only one; keep either \
             peer-cert-allowed-cn or peer-cert-allowed-hostname",
        )
    } else if earlier.contains_key(flag) {
        Some("is set twice")
    } else {
        None
    }
}

fn is_second_peer_restriction(flag: &str, value: &str, earlier: &BTreeMap<String, String>) -> bool {
    if !PEER_RESTRICTIONS.contains(&flag) || value.is_empty() {
        return false;
    }
    let mut rivals = PEER_RESTRICTIONS.into_iter().filter(|restriction| *restriction != flag);
    rivals.any(|rival| earlier.get(rival).is_some_and(|value| !value.is_empty()))
}
