//! Queries etcd by running etcdctl on a node. Used when the node's etcd rejects this computer's
//! certificate, and for members whose nodes are not surveyed.

use std::time::Duration;

use serde::de::DeserializeOwned;

use super::listed_name::file_name;
use super::{CONNECT, MemberAnswer};
use crate::{
    base::sanitize,
    cluster::{Address, CLIENT_PORT, Etcd},
    logic::{
        plan::Access,
        script::{
            LOGGED_IN, Script, ScriptBuilder,
            layout::{self, CA, ROOT_USER_CERT, ROOT_USER_KEY, client_pair},
            quote,
        },
        survey::{
            Facts,
            response::{self, EndpointStatus, MemberListResponse, RangeResponse},
        },
    },
};

/// The output label for the node's own etcd. Other members are labeled with their address.
pub const LOCAL_LABEL: &str = "own";

/// The variables that name a certificate and key for `etcdctl` to present, in order of preference.
/// The client certificate comes first, because clients may have a separate CA.
const CERT_KEY_VARIABLES: [[&str; 2]; 3] = [
    ["ETCD_CLIENT_CERT_FILE", "ETCD_CLIENT_KEY_FILE"],
    ["ETCD_CERT_FILE", "ETCD_KEY_FILE"],
    ["ETCD_PEER_CERT_FILE", "ETCD_PEER_KEY_FILE"],
];

/// Sets `$etcdctl`, and defines `process_ctl`, which uses the URL and certificates of the node's
/// process. The root user's certificate comes first, if the node has one.
pub(crate) fn process_ctl(facts: &Facts) -> ScriptBuilder {
    let process = facts.process.as_ref();
    let beside = process.map(|process| format!("{}/etcdctl", process.program_dir()));
    let private = process.filter(|process| process.has_private_network);
    let url = local_url(facts);
    let mut script = Script::builder()
        .var("etcdctl", beside.unwrap_or_else(|| layout::program_path(facts.upstream, "etcdctl")))
        .var("url", &url)
        .var("network", private.map_or_default(|p| format!("/proc/{}/ns/net", p.pid)))
        .include(LOGGED_IN)
        .include(include_str!("process_ctl.sh"));

    if facts.has_root_user() && !facts.is_foreign() {
        script = script.line(format!("use_pair {ROOT_USER_CERT} {ROOT_USER_KEY}"));
    }
    if let Some(process) = process
        && url.starts_with("https:")
    {
        let path = |variable| Some(quote(&process.path(process.setting(variable)?)).into_owned());
        for [cert, key] in CERT_KEY_VARIABLES {
            if let (Some(cert), Some(key)) = (path(cert), path(key)) {
                script = script.line(format!("use_pair {cert} {key}"));
            }
        }
    }
    script
}

fn script(facts: &Facts, calls: &str) -> Script {
    let script = process_ctl(facts).include(include_str!("local_etcd.sh")).include(calls);
    script.build().with_timeout(Duration::from_secs(30))
}

/// Builds a script that queries the node's etcd, using that process's URLs and certificates.
pub fn query_local(facts: &Facts) -> Script {
    let ask = format!("ask {LOCAL_LABEL} process_ctl");
    script(facts, &format!("if [ -n \"$network\" ] || is_local \"$url\"; then {ask}; fi\n"))
}

pub(super) fn local_url(facts: &Facts) -> String {
    let mut urls = facts.process.iter().flat_map(|process| process.urls("ETCD_LISTEN_CLIENT_URLS"));
    let listens = |url: &&str| !facts.is_stranded() || Address::in_url(url).is_none();
    let url = urls.find(listens).unwrap_or("http://localhost:2379");
    url.replace("//0.0.0.0", "//127.0.0.1").replace("[::]", "[::1]")
}

/// Builds a script that queries `addresses` in parallel, since any of them may be down. An SSH
/// tunnel to an unresponsive host would block the connection.
pub fn query_remote(facts: &Facts, etcd: &Etcd, addresses: &[Address]) -> Script {
    let [cert, key] = client_pair(etcd, facts.has_root_user());
    let ask = |address: &Address| {
        format!(
            "connect {address} {CLIENT_PORT} >/dev/null && ask {address} remote_ctl --endpoints '{}' --cacert {CA} --cert {cert} --key {key} &\n",
            address.client_url(),
        )
    };
    script(facts, &format!("{CONNECT}{}wait\n", addresses.iter().map(ask).collect::<String>()))
}

/// Parses the output lines with `label`. Returns `None` if that member did not respond.
pub fn parse(output: &str, label: &str) -> Option<MemberAnswer> {
    let line = |key: &str| {
        let prefix = format!("{label} {key} ");
        output.lines().find_map(|line| line.strip_prefix(&prefix))
    };
    let statuses: Vec<EndpointStatus> = parse_json(line("status")?)?;
    let status = &statuses.first()?.status;
    let list = line("members")
        .and_then(parse_json)
        .unwrap_or(MemberListResponse { members: Some(Vec::new()) });
    let mut answer = status.answer(&LOCAL_LABEL.parse().ok()?, list)?;
    let entry = answer.members.iter().find(|entry| entry.id == answer.id);
    if let Some(name) = entry.and_then(|entry| file_name(entry, &answer.members)) {
        answer.node = name;
    }

    if line("read").is_some_and(response::is_denial) {
        answer.access = Access::Denied;
    }
    let range = line("read").and_then(parse_json::<RangeResponse>);
    answer.serves_reads = answer.is_denied() || range.is_some_and(|range| range.header.is_some());
    Some(answer)
}

/// Why etcdctl got no status or no member list from the node's own etcd.
pub fn error(output: &str) -> &str {
    let prefix = format!("{LOCAL_LABEL} error ");
    let reason = output.lines().find_map(|line| line.strip_prefix(&prefix));
    reason.unwrap_or("it listens on an address that the node does not have")
}

fn parse_json<T: DeserializeOwned>(text: &str) -> Option<T> {
    serde_json::from_value(sanitize::json_response(serde_json::from_str(text).ok()?)).ok()
}
