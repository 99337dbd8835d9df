//! Queries etcd by running etcdctl on a node. Used when the node's etcd rejects this computer's
//! certificate, and for members whose nodes are not surveyed.

use std::time::Duration;

use serde::de::DeserializeOwned;

use super::{CONNECT, facts::RunningEtcd, process::Process};
use crate::{
    cluster::{Address, CLIENT_PORT, Etcd},
    event::observation::MemberSeen,
    plan::Access,
    sanitize,
    script::{
        Script,
        layout::{self, CA, client_pair},
        quote,
    },
    survey::{
        Facts,
        response::{self, EndpointStatus, MemberListResponse, RangeResponse, StatusResponse},
    },
};

/// The output label for the node's own etcd. Other members are labeled with their address.
pub const LOCAL_LABEL: &str = "own";

/// Sets `$etcdctl`, and prefers the one beside the running etcd.
pub(crate) fn select_etcdctl(facts: &Facts) -> String {
    let etcdctl = facts.process.as_ref().map(|process| format!("{}ctl", process.executable));
    let etcdctl = etcdctl.unwrap_or_else(|| layout::program_path(facts.upstream, "etcdctl"));
    Script::builder().var("etcdctl", etcdctl).line(r#"[ -x "$etcdctl" ] || etcdctl=etcdctl"#).into()
}

/// Prints the path of etcdctl, if the node has it.
#[must_use]
pub fn find_etcdctl(facts: &Facts) -> Script {
    Script::new(format!("{}command -v \"$etcdctl\"\n", select_etcdctl(facts)))
}

fn script(facts: &Facts, calls: &str) -> Script {
    let script = Script::builder().include(select_etcdctl(facts));
    let script = script.include(include_str!("local_etcd.sh")).include(calls);
    script.build().with_timeout(Duration::from_secs(30))
}

/// Builds a script that queries the node's etcd, using that process's URLs and certificates.
#[must_use]
pub fn query_local(facts: &Facts, process: &Process) -> Script {
    let (url, flags) = (local_url(facts, process), connection_flags(facts, process));
    script(facts, &format!("is_local {} && ask {LOCAL_LABEL} \"$etcdctl\" {flags}\n", quote(&url)))
}

fn local_url(facts: &Facts, process: &Process) -> String {
    let urls = process.setting("ETCD_LISTEN_CLIENT_URLS");
    let listens = |url: &&str| !facts.is_stranded() || Address::in_url(url).is_none();
    let url =
        urls.and_then(|urls| urls.split(',').find(listens)).unwrap_or("http://localhost:2379");
    url.replace("//0.0.0.0", "//127.0.0.1").replace("[::]", "[::1]")
}

/// The flags with which etcdctl reaches `process` from its own node.
pub(crate) fn connection_flags(facts: &Facts, process: &Process) -> String {
    let url = local_url(facts, process);
    let pair = |cert, key| process.setting(cert).zip(process.setting(key));
    // Clients may have a CA of their own.
    let pair = pair("ETCD_CLIENT_CERT_FILE", "ETCD_CLIENT_KEY_FILE")
        .or(pair("ETCD_CERT_FILE", "ETCD_KEY_FILE"));
    let tls = match pair {
        _ if !url.starts_with("https:") => String::new(),
        Some((cert, key)) => {
            format!("--insecure-skip-tls-verify --cert {} --key {}", quote(cert), quote(key))
        }
        None => "--insecure-skip-tls-verify".to_owned(),
    };
    format!("--endpoints {} {tls}", quote(&url))
}

/// Builds a script that queries `addresses` in parallel, since any of them may be down. An SSH
/// tunnel to an unresponsive host would block the connection.
#[must_use]
pub fn query_remote(facts: &Facts, etcd: &Etcd, addresses: &[Address]) -> Script {
    let [cert, key] = client_pair(etcd);
    let ask = |address: &Address| {
        format!(
            "connect {address} {CLIENT_PORT} >/dev/null && ask {address} \"$etcdctl\" --endpoints '{}' --cacert {CA} --cert {cert} --key {key} &\n",
            address.client_url(),
        )
    };
    script(facts, &format!("{CONNECT}{}wait\n", addresses.iter().map(ask).collect::<String>()))
}

/// Parses the output lines with `label`. Returns `None` if that member did not respond.
#[must_use]
pub fn parse(output: &str, label: &str) -> Option<RunningEtcd> {
    let line = |key: &str| {
        let prefix = format!("{label} {key} ");
        output.lines().find_map(|line| line.strip_prefix(&prefix))
    };
    let statuses: Vec<EndpointStatus> = parse_json(line("status")?)?;
    let status = &statuses.first()?.status;
    let list = line("members")
        .and_then(parse_json)
        .unwrap_or(MemberListResponse { members: Some(Vec::new()) });
    let mut seen = status.observation(&LOCAL_LABEL.parse().ok()?, list)?;
    let is_denied = line("read").is_some_and(response::is_denial);
    seen.reads = is_denied
        || line("read")
            .and_then(parse_json::<RangeResponse>)
            .is_some_and(|range| range.header.is_some());
    let access = if is_denied { Access::Denied } else { Access::Open };
    Some(RunningEtcd::new(&seen, status, access))
}

fn parse_json<T: DeserializeOwned>(text: &str) -> Option<T> {
    serde_json::from_value(sanitize::json_response(serde_json::from_str(text).ok()?)).ok()
}

impl RunningEtcd {
    /// `status` is the response that `seen` was parsed from.
    #[must_use]
    pub(crate) fn new(seen: &MemberSeen, status: &StatusResponse, access: Access) -> Self {
        Self {
            cluster: seen.cluster,
            id: seen.id,
            version: Some(seen.version),
            index: status.raft_index,
            members: seen.knows.clone(),
            leader: seen.leader,
            quorum: seen.reads && seen.leader.is_some() && !seen.knows.is_empty(),
            revision: Some(status.header.revision),
            db_bytes: seen.db_bytes,
            is_full: seen.has_alarm("NOSPACE"),
            is_corrupt: seen.has_alarm("CORRUPT"),
            access,
            tls_error: seen.errors.iter().find(|error| *error == response::OLD_CA).cloned(),
        }
    }
}
