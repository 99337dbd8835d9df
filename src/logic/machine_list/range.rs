//! Ranges of hosts, as people type them.

use std::net::Ipv4Addr;

use super::{pattern, ssh_target::Destination};

/// Reads `192.0.2.1-3` and `192.0.2.1-192.0.2.3`. Only the last number can differ.
pub(crate) fn addresses(item: &str) -> Option<Vec<String>> {
    let (start, end) = item.split_once('-')?;
    let [.., first] = start.parse::<Ipv4Addr>().ok()?.octets();
    let prefix = start.trim_end_matches(|c: char| c.is_ascii_digit());
    let last: u8 = end.strip_prefix(prefix).unwrap_or(end).parse().ok()?;
    (first <= last).then(|| (first..=last).map(|number| format!("{prefix}{number}")).collect())
}

/// The destinations in a word such as `jo@db[1-3]:2222`, `db[1:3]`, `db{1..3}` or `192.0.2.1-3`.
/// `None` if it has no range.
pub(super) fn expand(word: &str) -> Result<Option<Vec<String>>, String> {
    let host = Destination::split(word).host;
    let pattern = to_ansible(host);
    let hosts = if pattern::has_range(&pattern) {
        Some(pattern::expand(&pattern)?)
    } else {
        addresses(host)
    };
    Ok(hosts.map(|hosts| hosts.iter().map(|one| word.replacen(host, one, 1)).collect()))
}

/// Rewrites the ranges of pdsh and bash as those of Ansible.
fn to_ansible(host: &str) -> String {
    let host = host.replace('{', "[").replace('}', "]");
    let rewrite = |part: &str| {
        if part.ends_with(']') {
            part.replace("..", ":").replace('-', ":")
        } else {
            part.to_owned()
        }
    };
    host.split_inclusive(['[', ']']).map(rewrite).collect()
}
