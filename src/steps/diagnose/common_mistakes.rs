//! Common mistakes in steps that are done by hand, and what to say about them.
//!
//! Pure. They are found in the output of the tasks' checks, and of one more read-only text.

use std::fmt::Display;

use crate::{
    cluster::{Cluster, Member},
    event::{Finding, Severity, Step},
    findings,
    steps::{Script, configure::env_file},
};

/// Runs with the checks of the start: what systemd and etcd logged about the last attempt.
const START: &str = include_str!("last_start.sh");

/// The read-only text that runs with the checks of that step.
#[must_use]
pub fn probe(step: Step) -> Option<Script> {
    (step == Step::Start).then(|| Script::new(START))
}

/// The mistakes in the output of the checks and of [`probe`], the most likely cause first.
#[must_use]
pub fn find(
    cluster: &Cluster,
    member: &Member,
    probes: &[String],
    beside: &[String],
) -> Vec<Finding> {
    let mut found = settings(cluster, member, probes);
    found.extend(older(member, probes));
    let waits = beside.iter().find_map(|line| waiting(member, line));
    let lines: Vec<_> = probes.iter().chain(beside).map(String::as_str).collect();
    let known = findings::journal(&member.name, &lines).into_iter();
    // Who waits for others gets no answer from them: that is no fault of its own.
    found.extend(known.filter(|f| waits.is_none() || f.severity == Severity::Stop));
    found.extend(waits);
    let mut seen = Vec::new();
    found.retain(|f| {
        let new = !seen.contains(&f.id);
        seen.push(f.id.clone());
        new
    });
    found
}

fn waiting(member: &Member, line: &str) -> Option<Finding> {
    let seconds = line.strip_prefix("starts since ")?;
    Some(finding("start-waits", member, &[("duration", &seconds)], line))
}

/// An etcd that was started before its settings were written, as Debian's package does.
fn older(member: &Member, probes: &[String]) -> Option<Finding> {
    let line = probes.iter().find(|line| line.starts_with("runs with: "))?;
    Some(finding("runs-with-older-settings", member, &[], line))
}

/// Mistakes in the settings that etcd would report unclearly, or only once it starts.
fn settings(cluster: &Cluster, member: &Member, probes: &[String]) -> Vec<Finding> {
    let right = env_file::settings(cluster, member);
    let mut found = Vec::new();
    for line in probes {
        let Some((key, value)) = line.strip_prefix("is:").and_then(|is| is.trim().split_once('='))
        else {
            continue;
        };
        let Some((_, right)) = right.iter().find(|(known, _)| *known == key) else { continue };
        let (id, actual) = if let Some(mark) = unfilled(value) {
            ("template-not-filled", mark)
        } else if let Some(url) = urls(value).find(|url| !has_port(url)) {
            ("peer-url-without-port", url)
        } else if let Some(url) = urls(value).find(|url| url.starts_with("http://")) {
            ("http-and-https", url)
        } else {
            continue;
        };
        let mut mistake =
            finding(id, member, &[("key", &key), ("actual", &actual), ("expected", right)], line);
        // The headline ends with a value to copy, so drop the final period.
        mistake.says.pop();
        found.push(mistake);
    }
    found
}

/// A placeholder that nothing filled in: a template tag, a shell variable, or an empty value.
fn unfilled(value: &str) -> Option<&str> {
    if let Some(from) = value.find("<%") {
        let mark = value.get(from..)?;
        let end = mark.find("%>").map_or(mark.len(), |at| at + 2);
        return mark.get(..end);
    }
    if let Some(from) = value.find('$') {
        let mark = value.get(from..)?;
        let word = |c: char| !(c.is_ascii_alphanumeric() || "${_}".contains(c));
        return mark.get(..mark.find(word).unwrap_or(mark.len()));
    }
    value.contains("://:").then_some("://: (an address)")
}

/// The URLs of a value: `a=https://1:2,b=https://3:4`, or without names.
fn urls(value: &str) -> impl Iterator<Item = &str> {
    value.split(',').filter_map(|part| {
        let url = part.find("http").and_then(|at| part.get(at..))?;
        url.contains("://").then_some(url)
    })
}

fn has_port(url: &str) -> bool {
    let host = url.split_once("://").map_or(url, |(_, rest)| rest);
    let port = host.rsplit_once(':').map(|(_, port)| port.trim_end_matches('/'));
    port.is_some_and(|port| !port.is_empty() && port.chars().all(|c| c.is_ascii_digit()))
}

fn finding(id: &str, member: &Member, values: &[(&str, &dyn Display)], line: &str) -> Finding {
    let evidence = vec![line.chars().take(300).collect()];
    Finding { evidence, ..findings::found(id, Some(&member.name), values) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::file::tests::lab;

    #[test]
    fn the_labs_own_slips_are_told_with_what_would_be_right() {
        let c = lab();
        let m = &c.members[0];
        for (line, id, words) in [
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
            ("is:  ETCD_LISTEN_PEER_URLS=https://:2380", "template-not-filled", "not filled in"),
            (
                "is:        ETCD_INITIAL_CLUSTER=icc-etcd-1=https://141.22.30.32:2380,\
                 icc-etcd-4=https://141.22.30.352380",
                "peer-url-without-port",
                "https://141.22.30.352380 has no colon before the port",
            ),
            ("is:  ETCD_LISTEN_PEER_URLS=http://141.22.30.32:2380", "http-and-https", "not https"),
            (
                "/etc/etcd/kubernetes-key.pem cannot be read by etcd: root:root 600",
                "key-not-readable",
                "cannot read /etc/etcd/kubernetes-key.pem",
            ),
        ] {
            let found = find(&c, m, &[line.to_owned()], &[]);
            assert_eq!(found.iter().map(|f| f.id.as_str()).collect::<Vec<_>>(), [id], "{line}");
            assert!(found[0].says.contains(words), "{}", found[0].says);
            assert!(!found[0].remedy.is_empty());
        }
        let right = format!("is: ETCD_INITIAL_CLUSTER={}", c.initial_cluster());
        assert_eq!(find(&c, m, &[right, "is: ETCD_X=$y".to_owned()], &[]), vec![]);
    }

    #[test]
    fn a_lonely_start_is_called_what_it_is() {
        let c = lab();
        let beside = [
            "starts since 14 s",
            r#"{"level":"warn","msg":"dial tcp 141.22.30.33:2380: connect: connection refused"}"#,
        ];
        let found = find(&c, &c.members[0], &[], &beside.map(str::to_owned));
        assert_eq!(found.len(), 1);
        assert!(found[0].says.ends_with("for 14 s. Not stuck: waiting for the others."));
    }
}
