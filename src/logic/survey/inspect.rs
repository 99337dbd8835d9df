//! A read-only follow-up to the survey, for nodes that already have etcd or its data.

use std::{collections::BTreeMap, time::Duration};

use itertools::Itertools;
use openssl::base64::decode_block;

use crate::{
    cluster::{
        Address, Cluster, Etcd, EtcdVersion, etcd::variable, releases::Feature,
        secret_setting::stand_in,
    },
    logic::{
        script::{
            Script, ScriptBuilder,
            layout::{self, CA, CERT},
            quote,
        },
        survey::{Facts, local_etcd, process::Process},
    },
};

/// Settings that name real paths or addresses, which a trial start must not touch.
pub(crate) const EXCLUDED_FLAGS: [&str; 12] = [
    "wal-dir",
    "log-output",
    "log-outputs",
    "enable-log-rotation",
    "listen-metrics-urls",
    "listen-client-http-urls",
    "client-cert-file",
    "client-key-file",
    "peer-client-cert-file",
    "peer-client-key-file",
    "discovery",
    "discovery-srv",
];

/// Defines the shell functions `start_log`, `fatal` and `why_ended`.
pub const FATAL: &str = concat!(include_str!("start_log.sh"), include_str!("fatal.sh"));

/// Defines the shell functions `last_key_revision` and `revision_in`.
pub const REVISION: &str = include_str!("revision.sh");

/// The certificate files that are read: the setting that names each, and where quorate puts it.
pub const PEER_CA: (&str, &str) = ("ETCD_PEER_TRUSTED_CA_FILE", CA);
pub const PEER_CERT: (&str, &str) = ("ETCD_PEER_CERT_FILE", CERT);
pub const CLIENTS_CA: (&str, &str) = ("ETCD_TRUSTED_CA_FILE", CA);
pub const SERVER_CERT: (&str, &str) = ("ETCD_CERT_FILE", CERT);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Inspection {
    /// Certificates, by the setting that names their file.
    pub pem: BTreeMap<String, Vec<u8>>,
    /// The CA file has changed since etcd started.
    pub ca_changed: bool,
    /// The revision of the data, if etcd does not answer clients.
    pub revision: Option<u64>,
    /// The cluster version in the data of a stopped member.
    pub data_version: Option<EtcdVersion>,
    pub has_v2_keys: Option<bool>,
    /// What etcd or etcdutl printed when it failed on this data.
    pub failures: Vec<String>,
    /// The members whose data differed when etcd's corruption check refused the last start.
    pub differing_peers: Vec<Address>,
    /// Flags in the cluster file that the installed etcd rejects, with its message.
    pub rejected: BTreeMap<String, String>,
}

/// How long reading the whole database may take. An overloaded machine managed 3 MB/s.
pub fn read_timeout(facts: &Facts) -> Duration {
    Duration::from_secs(10 + facts.db_bytes.map_or(0, |bytes| bytes >> 20))
}

pub fn has_flags_to_check(facts: &Facts, etcd: &Etcd) -> bool {
    facts.installed.is_some() && !etcd.settings.is_empty()
}

/// Whether etcd has failed on a node without data. Its error message may be the only sign that the
/// node once had data.
pub fn has_failed_without_data(facts: &Facts) -> bool {
    facts.data.is_none() && facts.has_failed()
}

/// `timeout` is for each pass over the database.
pub fn script(
    cluster: &Cluster,
    facts: &Facts,
    etcd: &Etcd,
    timeout: Duration,
    reads_certificates: bool,
) -> Script {
    let dir = layout::quoted_data_dir(cluster);
    let seconds = timeout.as_secs();
    let mut calls = if reads_certificates { certificate_calls(facts) } else { Vec::new() };
    match &facts.process {
        _ if has_failed_without_data(facts) => calls.push(format!("last_failure {dir}")),
        _ if facts.data.is_none() => {}
        Some(_) if facts.is_foreign() => {}
        Some(process) => calls.push(format!("ca_changed {} {CA}", process.pid)),
        None => {
            calls.extend([format!("last_failure {dir}"), format!("stopped_data {dir} {seconds}")]);
        }
    }

    if let (Some(old), Some(new)) = (facts.upstream, etcd.version)
        && old.has(Feature::Etcdutl)
        && Feature::V2ApiRemoved.arrives_between(old, new)
    {
        calls.push(format!("v2_keys {dir} {seconds}"));
    }
    // Only a cluster without TLS can move to TLS, which would leave its v2 keys behind.
    let url = local_etcd::local_url(facts);
    if let Some(process) = facts.process.as_ref().filter(|_| url.starts_with("http:")) {
        calls.push(format!("served_v2_keys {} {}", quote(&process.program_dir()), quote(&url)));
    }
    if has_flags_to_check(facts, etcd) {
        let program = layout::program_path(facts.upstream, "etcd");
        calls.push(format!("flags {program} {}", flags(etcd.settings.iter())));
        if let Some(settings) = untried_settings(facts, etcd) {
            calls.push(format!("values {program} {}", flags(settings.iter())));
        }
    }

    let functions = Script::builder()
        .include(FATAL)
        .include(REVISION)
        .include(super::AWAIT_CRASH)
        .include(super::PROCESS_AGE)
        .include(include_str!("inspect.sh"));
    calls.iter().fold(functions, ScriptBuilder::line).build().with_timeout(4 * timeout)
}

/// The settings whose values etcd has to check. `None` if the node has all of them already.
fn untried_settings(facts: &Facts, etcd: &Etcd) -> Option<BTreeMap<String, String>> {
    let on_node = |flag: &str| {
        let start = format!("{}=", variable(flag));
        facts.settings_lines.iter().find_map(|line| line.strip_prefix(&start))
    };
    let mut settings = etcd.settings.clone();
    settings.retain(|flag, _| !EXCLUDED_FLAGS.contains(&flag.as_str()));
    if facts.is_foreign()
        || settings.iter().all(|(flag, value)| on_node(flag) == Some(value.as_str()))
    {
        return None;
    }

    // etcd checks these against each other, and one may be among the user's own lines.
    for flag in ["heartbeat-interval", "election-timeout"] {
        if let Some(value) = on_node(flag).filter(|_| !facts.set_by_file.contains(&variable(flag)))
        {
            settings.entry(flag.to_owned()).or_insert_with(|| value.to_owned());
        }
    }
    Some(settings)
}

/// The calls that print the node's certificates. Someone else's etcd has its own paths, and may
/// have a separate server certificate.
fn certificate_calls(facts: &Facts) -> Vec<String> {
    let foreign = if facts.is_foreign() { facts.process.as_ref() } else { None };
    let clients_ca =
        if facts.has_client_ca() { (CLIENTS_CA.0, layout::CLIENT_CA) } else { CLIENTS_CA };
    let mut files = vec![PEER_CA, PEER_CERT, clients_ca];
    if foreign.is_some() {
        files.push(SERVER_CERT);
    }

    let calls = files.into_iter().map(|(setting, default_path)| {
        let path = foreign.and_then(|process| Some(process.path(process.setting(setting)?)));
        format!("pem {setting} {}", quote(path.as_deref().unwrap_or(default_path)))
    });
    calls.collect()
}

/// Asks the process's own executable which of `settings` it rejects, for [`Inspection::parse`].
pub fn check_flags(process: &Process, settings: &BTreeMap<String, String>) -> Script {
    let call = format!("flags /proc/{}/exe {}", process.pid, flags(settings.iter()));
    let script = Script::builder().include(FATAL).include(include_str!("inspect.sh")).line(call);
    script.build().with_timeout(Duration::from_mins(1))
}

/// Settings as quoted command-line flags, without their secrets.
pub(crate) fn flags<'a>(settings: impl Iterator<Item = (&'a String, &'a String)>) -> String {
    // etcd ignores an empty variable, but not an empty flag.
    let set = settings.filter(|(_, value)| !value.is_empty());
    set.map(|(flag, value)| quote(&format!("--{flag}={}", stand_in(flag, value))).into_owned())
        .join(" ")
}

impl Inspection {
    /// Whether etcd's corruption check has refused the last start.
    pub fn has_failed_corruption_check(&self) -> bool {
        self.failures.iter().any(|line| line.contains("found data inconsistency with peers"))
    }

    pub fn parse(output: &str) -> Self {
        let mut inspection = Self::default();
        for (key, rest) in output.lines().filter_map(|line| line.split_once(' ')) {
            match (key, rest.split_once(' ')) {
                ("pem", Some((setting, part))) => {
                    let pem = inspection.pem.entry(setting.to_owned()).or_default();
                    pem.extend(decode_block(part).into_iter().flatten());
                }
                ("rejected", Some((flag, message))) => {
                    inspection
                        .rejected
                        .insert(flag.trim_start_matches('-').to_owned(), message.to_owned());
                }
                ("ca", _) => inspection.ca_changed = true,
                ("revision", _) => inspection.revision = rest.parse().ok(),
                // The database's free pages may still contain earlier versions, so the highest one
                // counts.
                ("data-version", _) => {
                    inspection.data_version = inspection.data_version.max(rest.parse().ok());
                }
                ("v2", _) => inspection.has_v2_keys = Some(rest == "found"),
                ("differs-from", _) => inspection.differing_peers.extend(Address::in_url(rest)),
                ("failure", _) => inspection.failures.push(rest.to_owned()),
                _ => {}
            }
        }
        inspection
    }
}
