//! Detects common mistakes in steps that the user performs manually.
//!
//! This module is pure. Its input is the output of the tasks' probes and of one extra read-only
//! script.

use itertools::Itertools;

use super::LAST_START_LOG;
use crate::{
    cluster::{Address, Cluster, Member},
    logic::{
        findings::{self, Diagnosis, FindingId, Has, Key, Values, Wording, placeholder, values},
        script::{Script, Step, layout::KEY},
        steps::configure::env_file,
    },
};

/// Prints how long etcd has been starting.
const LAST_START_SCRIPT: &str = include_str!("last_start.sh");
const KEY_IS_READABLE: &str = "key readable";

/// Returns the extra read-only script to run with the probes of `step`.
pub fn probe(step: Step) -> Option<Script> {
    if step != Step::Start {
        return None;
    }

    let as_etcd = "setpriv --reuid etcd --regid etcd --init-groups";
    let key = format!("! {as_etcd} test -r {KEY} 2>/dev/null || echo '{KEY_IS_READABLE}'\n");
    Some(Script::new(format!("{key}{LAST_START_SCRIPT}{LAST_START_LOG}")))
}

/// Finds mistakes in the output of the tasks' probes and of [`probe`], the most likely cause first.
pub fn find(
    cluster: &Cluster,
    member: &Member,
    probes: &[String],
    start_log: &[String],
) -> Vec<Diagnosis> {
    let mut found = check_settings(cluster, member, probes);
    found.extend(check_stale_settings(member, probes));

    let waiting_finding = start_log.iter().find_map(|line| check_waiting(member, line));
    let lines: Vec<_> = probes.iter().chain(start_log).map(String::as_str).collect();
    let is_waiting = waiting_finding.is_some();
    let is_evidence = |logged: &Diagnosis| match FindingId::parse(logged.id()) {
        // Once a learner is up, quorate's status polls reach its peer port and are refused, which
        // etcd logs as a certificate mismatch. So that counts only while the member is starting.
        Some(FindingId::SanDnsMismatch) => is_waiting,
        // Until etcd has tried to start, a key that it cannot read is only a task that is still
        // open. The log of a failed start also outlasts the correction.
        Some(FindingId::KeyNotReadable) => {
            !start_log.is_empty() && start_log.iter().all(|line| line != KEY_IS_READABLE)
        }
        // Warnings about unreachable peers are expected while the member waits for them to start.
        _ => !is_waiting || logged.is_blocker(),
    };
    found.extend(findings::journal(&member.name, &lines).into_iter().filter(is_evidence));
    found.extend(waiting_finding);

    found.into_iter().unique_by(|finding| finding.id().to_owned()).collect()
}

fn check_waiting(member: &Member, line: &str) -> Option<Diagnosis> {
    let seconds = line.strip_prefix("starts since ")?;
    Some(finding(Key::START_WAITS, member, values!(duration = seconds), line))
}

/// Detects an etcd that started before its settings were written, as happens with Debian's package.
fn check_stale_settings(member: &Member, probes: &[String]) -> Option<Diagnosis> {
    let line = probes.iter().find(|line| line.starts_with("runs with: "))?;
    Some(finding(Key::RUNS_WITH_OLDER_SETTINGS, member, values!(), line))
}

/// Mistakes in the settings that etcd would report unclearly, or only once it starts.
fn check_settings(cluster: &Cluster, member: &Member, probes: &[String]) -> Vec<Diagnosis> {
    let expected = env_file::settings(cluster, member);
    let mut found = Vec::new();
    for line in probes {
        let Some((key, value)) = line.strip_prefix("is:").and_then(|is| is.trim().split_once('='))
        else {
            continue;
        };
        let Some((_, expected)) = expected.iter().find(|(name, _)| *name == key) else {
            continue;
        };
        let Some((finding_key, actual)) = find_mistake(cluster, value) else { continue };

        let values = values!(key = key, actual = actual, expected = expected);
        let mut mistake = finding(finding_key, member, values, line);
        mistake.wording = Wording::Correction;
        found.push(mistake);
    }
    found
}

/// The first mistake in a setting's value, and the part of the value that is wrong.
fn find_mistake<'a, V>(cluster: &Cluster, value: &'a str) -> Option<(Key<V>, &'a str)>
where
    V: Has<placeholder::key> + Has<placeholder::actual> + Has<placeholder::expected>,
{
    if let Some(tag) = unfilled_placeholder(value) {
        let is_puppet = tag.starts_with("<%");
        let key =
            if is_puppet { Key::TEMPLATE_NOT_FILLED_PUPPET } else { Key::TEMPLATE_NOT_FILLED };
        return Some((key, tag));
    }

    if let Some(url) = urls(value).find(|url| url.contains(' ')) {
        Some((Key::FOREIGN_ADDRESS_SPACE, url))
    } else if let Some(url) = urls(value).find(|url| !has_port(url)) {
        Some((Key::PEER_URL_WITHOUT_PORT, url))
    } else if let Some(url) = urls(value).find(|url| url.starts_with("http://")) {
        Some((Key::HTTP_AND_HTTPS, url))
    } else {
        urls(value).find(|url| is_foreign(cluster, url)).map(|url| (Key::FOREIGN_ADDRESS, url))
    }
}

/// A placeholder that nothing filled in: a template tag, a shell variable, or an empty value.
fn unfilled_placeholder(value: &str) -> Option<&str> {
    if let Some(start) = value.find("<%") {
        let placeholder = value.get(start..)?;
        let end = placeholder.find("%>").map_or(placeholder.len(), |index| index + 2);
        return placeholder.get(..end);
    }
    if let Some(start) = value.find('$') {
        let placeholder = value.get(start..)?;
        let ends_name = |c: char| !(c.is_ascii_alphanumeric() || "${_}".contains(c));
        return placeholder.get(..placeholder.find(ends_name).unwrap_or(placeholder.len()));
    }
    value.contains("://:").then_some("://: (an address)")
}

/// Splits a URL list, with or without member names: `a=https://1:2,b=https://3:4`.
fn urls(value: &str) -> impl Iterator<Item = &str> {
    value.split(',').filter_map(|part| {
        let url = part.find("http").and_then(|index| part.get(index..))?;
        url.contains("://").then_some(url)
    })
}

/// Whether the URL has an address that none of the members has.
fn is_foreign(cluster: &Cluster, url: &str) -> bool {
    Address::in_url(url)
        .is_some_and(|address| cluster.members.iter().all(|member| member.address != address))
}

fn has_port(url: &str) -> bool {
    let host = url.split_once("://").map_or(url, |(_, rest)| rest);
    let port = host.rsplit_once(':').map(|(_, port)| port.trim_end_matches('/'));
    port.is_some_and(|port| !port.is_empty() && port.chars().all(|c| c.is_ascii_digit()))
}

fn finding<V>(key: Key<V>, member: &Member, values: Values<V>, line: &str) -> Diagnosis {
    let evidence = vec![line.chars().take(300).collect()];
    findings::found(key, Some(&member.name), values).with_evidence(evidence)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{cluster::file::tests::lab, logic::script::node_shell};

    #[test]
    fn a_refused_peer_is_a_mistake_only_while_the_member_waits() {
        let cluster = lab();
        let log =
            [r#"tls: "198.18.30.1" does not match any of DNSNames ["a"]"#, "starts since 3 s"]
                .map(str::to_owned);
        let found = |log| find(&cluster, &cluster.members[0], &[], log);
        assert!(found(&log[..1]).is_empty());
        assert_eq!(found(&log)[0].id(), "san-dns-mismatch");
    }

    #[test]
    fn lab_mistakes_are_reported_with_the_correct_value() {
        let cluster = lab();
        let member = &cluster.members[0];
        for (line, id, fragment) in [
            (
                "is:        ETCD_LISTEN_PEER_URLS=https://<%= $internal_ip %>:2380",
                "template-not-filled",
                "<%= $internal_ip %> was not filled in. It should be https://141.22.30.32:2380",
            ),
            (
                "is:        ETCD_LISTEN_PEER_URLS=https://${INTERNAL_IP}:2380",
                "template-not-filled",
                "${INTERNAL_IP} was not",
            ),
            (
                "is:  ETCD_LISTEN_PEER_URLS=https://<%=  %>:2380",
                "template-not-filled",
                "<%=  %> was",
            ),
            (
                "is:  ETCD_LISTEN_PEER_URLS=https://192.0.2.9 :2380",
                "foreign-address",
                "has a space",
            ),
            ("is:  ETCD_INITIAL_CLUSTER=a=https://192.0.2.9:2380", "foreign-address", "192.0.2.9"),
            ("is:  ETCD_LISTEN_PEER_URLS=https://:2380", "template-not-filled", "not filled in"),
            (
                "is:        ETCD_INITIAL_CLUSTER=icc-etcd-1=https://141.22.30.32:2380,\
                 icc-etcd-4=https://141.22.30.352380",
                "peer-url-without-port",
                "https://141.22.30.352380 has no colon before the port",
            ),
            ("is:  ETCD_LISTEN_PEER_URLS=http://141.22.30.32:2380", "http-and-https", "not https"),
        ] {
            let found = find(&cluster, member, &[line.to_owned()], &[]);
            assert_eq!(found.iter().map(Diagnosis::id).collect::<Vec<_>>(), [id], "{line}");
            assert!(
                found[0].finding().headline.contains(fragment),
                "{}",
                found[0].finding().headline
            );
            assert!(!found[0].finding().remedy.is_empty());
        }

        let open_task = "/etc/etcd/kubernetes-key.pem cannot be read by etcd: root:root 600";
        assert_eq!(find(&cluster, member, &[open_task.to_owned()], &[]), []);
        let failed_start = "open /etc/etcd/kubernetes-key.pem: permission denied";
        assert_eq!(
            find(&cluster, member, &[], &[failed_start.to_owned()])[0].id(),
            "key-not-readable"
        );

        let expected = format!("is: ETCD_INITIAL_CLUSTER={}", cluster.initial_cluster());
        assert_eq!(find(&cluster, member, &[expected, "is: ETCD_X=$y".to_owned()], &[]), vec![]);
    }

    #[test]
    fn waiting_for_a_quorum_hides_connection_warnings() {
        let cluster = lab();
        let start_log = [
            "starts since 14 s",
            r#"{"level":"warn","msg":"dial tcp 141.22.30.33:2380: connect: connection refused"}"#,
        ];
        let found = find(&cluster, &cluster.members[0], &[], &start_log.map(str::to_owned));
        assert_eq!(found.len(), 1);
        let says = found[0].finding().headline;
        assert!(says.ends_with("for 14 s. Not stuck: waiting for the other members."));
    }

    #[test]
    fn a_start_that_failed_before_the_settings_were_corrected_is_not_read() {
        let reads_journal = |settings_changed_at: u32| {
            let node = format!(
                "systemctl() {{ case $4 in ActiveState) echo failed ;; *Monotonic) echo 0 ;; *) echo @100 ;; esac; }}\n\
                 stat() {{ echo {settings_changed_at}; }}\n"
            );
            let script = format!("{node}{LAST_START_SCRIPT}echo journal");
            let output = node_shell().args(["-c", &script]).output().unwrap();
            output.stdout == b"journal\n"
        };
        assert!(reads_journal(99));
        assert!(!reads_journal(101));
    }
}
