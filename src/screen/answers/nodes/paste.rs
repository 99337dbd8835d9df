//! Reads a pasted list of members: the lab's `ETCD_INITIAL_CLUSTER`, lines from /etc/hosts, names
//! with addresses, or either of them alone.

use std::collections::BTreeSet;

use super::rows::default_name;
use crate::cluster::{Login, MemberName};

/// The members found in a paste.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PastedMembers {
    /// Names and addresses, possibly with typos.
    pub rows: Vec<(String, String)>,
    /// Members that ssh knows by another name, such as a full domain name.
    pub aliases: Vec<(MemberName, String)>,
    /// Every `user` from `user@host`.
    pub users: BTreeSet<String>,
    /// What was found, in a sentence.
    pub summary: String,
}

/// The maximum number of rows, since a paste can be anything.
const MAX_ROWS: usize = 15;

#[must_use]
pub fn parse_paste(text: &str) -> PastedMembers {
    let (users, text) = &without_users(text);
    let mut aliases = Vec::new();
    let mut rows = if text.contains("=http") { initial_cluster(text) } else { parse_pairs(text) };
    let mut default_names = false;
    if rows.is_empty() {
        rows = parse_addresses(text);
        default_names = !rows.is_empty();
    }
    if rows.is_empty() {
        aliases = parse_aliases(text);
        rows = aliases.iter().map(|(name, _)| (name.to_string(), String::new())).collect();
        aliases.retain(|(name, alias)| name.as_str() != alias);
    }
    rows.truncate(MAX_ROWS);
    let message = match rows.len() {
        0 => "No members found. Paste one line each, with a name and an address.".to_owned(),
        n if rows.iter().all(|(_, address)| address.is_empty()) => {
            format!("Pasted {n} names; looking them up in your SSH config")
        }
        n if text.contains("=http") => {
            format!("Pasted {n} members from ETCD_INITIAL_CLUSTER")
        }
        n if default_names => {
            format!("Pasted {n} addresses; change the suggested names if you like")
        }
        n => format!("Pasted {n} members"),
    };
    PastedMembers { rows, aliases, users: users.clone(), summary: message }
}

/// Splits `user@host`; `None` if either part is missing or the user is invalid.
pub(crate) fn split_user(word: &str) -> Option<(&str, &str)> {
    let (user, host) = word.rsplit_once('@')?;
    let has_both = !user.is_empty() && !host.trim().is_empty();
    (has_both && Login::of(user).is_ok()).then_some((user, host))
}

/// Every `user` from `user@host`, and the text without users and comments.
fn without_users(text: &str) -> (BTreeSet<String>, String) {
    let mut users = BTreeSet::new();
    let mut rest = String::new();
    for line in text.split_inclusive('\n') {
        let content = line.split('#').next().unwrap_or_default();
        for word in content.split_inclusive([' ', '\t', ',', ';', '\n']) {
            let host = split_user(word).map(|(user, host)| {
                users.insert(user.to_owned());
                host
            });
            rest.push_str(host.unwrap_or(word));
        }
        if content.len() < line.len() {
            rest.push('\n');
        }
    }
    (users, rest)
}

/// Host aliases, one per line or all on one line, each with the member name made from it.
fn parse_aliases(text: &str) -> Vec<(MemberName, String)> {
    let words: Vec<_> =
        text.split([' ', '\t', ',', ';', '\n', '\r']).filter(|w| !w.is_empty()).collect();
    let line_by_line = text.lines().all(|line| line.split_whitespace().count() <= 1);
    // Words on one line may be an ordinary sentence, so each must look like a host.
    let looks_like_host =
        |word: &str| word.contains(|c: char| c.is_ascii_digit() || matches!(c, '.' | '-'));
    if !line_by_line && !words.iter().all(|word| looks_like_host(word)) {
        return Vec::new();
    }
    let read = |word: &str| {
        let name = word.split('.').next().unwrap_or_default().parse().ok()?;
        Some((name, word.to_owned()))
    };
    // A single word that cannot be a name means that this is not a list of hosts.
    words.into_iter().map(read).collect::<Option<Vec<_>>>().unwrap_or_default()
}

/// `name=https://address:2380,…`, with or without the variable name and quotes.
fn initial_cluster(text: &str) -> Vec<(String, String)> {
    let list = text.rsplit_once("INITIAL_CLUSTER=").map_or(text, |(_, list)| list);
    let parts = list.split([',', '"', '\'', '\n', ' ', '\\']);
    let pairs = parts.filter_map(|part| part.trim().split_once("=http"));
    pairs
        .map(|(name, url)| {
            let address = url.trim_start_matches('s').trim_start_matches("://");
            (name.trim().to_owned(), without_port(address).to_owned())
        })
        .collect()
}

/// Removes a trailing slash and the peer port. Any other port stays, so that its row reports it.
fn without_port(address: &str) -> &str {
    address.trim_end_matches('/').trim_end_matches(":2380")
}

/// Addresses or URLs without names, on one line or several. They get the default names.
fn parse_addresses(text: &str) -> Vec<(String, String)> {
    let words = text.split([' ', '\t', '\n', ',', ';', '"', '\'']);
    let words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
    if !words.iter().all(|word| looks_like_address(word)) {
        return Vec::new();
    }
    let bare = |word: &str| {
        let address = word.trim_start_matches("https://").trim_start_matches("http://");
        without_port(address).to_owned()
    };
    (1..).zip(words).map(|(n, word)| (default_name(n), bare(word))).collect()
}

/// One name and one address per line, in either order.
fn parse_pairs(text: &str) -> Vec<(String, String)> {
    text.lines()
        .filter_map(|line| {
            let mut words = line.split([' ', '\t', ',', ';']).filter(|word| !word.is_empty());
            let (first, second) = (words.next()?, words.next()?);
            match (looks_like_address(first), looks_like_address(second)) {
                (true, false) => Some((second.to_owned(), first.to_owned())),
                (false, true) => Some((first.to_owned(), second.to_owned())),
                _ => None,
            }
        })
        .collect()
}

fn looks_like_address(word: &str) -> bool {
    word.contains(':') || word.starts_with(|c: char| c.is_ascii_digit()) && word.contains('.')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn member_lists_are_read_in_all_common_formats() {
        let expected = [("n1", "192.0.2.1"), ("n2", "192.0.2.2")];
        for text in [
            "ETCD_INITIAL_CLUSTER=\"n1=https://192.0.2.1:2380,n2=https://192.0.2.2:2380\"",
            "n1=https://192.0.2.1:2380,n2=https://192.0.2.2:2380/",
            "192.0.2.1 n1\n192.0.2.2\tn2 n2.example # the second\n",
            "n1, 192.0.2.1\nn2;192.0.2.2",
        ] {
            let rows = parse_paste(text).rows;
            let rows: Vec<_> = rows.iter().map(|(n, a)| (n.as_str(), a.as_str())).collect();
            assert_eq!(rows, expected, "{text}");
        }
        assert_eq!(parse_paste("hello to the\nworld").rows, []);
    }

    #[test]
    fn addresses_without_names_get_default_names_in_any_layout() {
        let expected = [("icc-etcd-1", "198.18.30.32"), ("icc-etcd-2", "198.18.30.33")];
        for text in [
            "198.18.30.32 198.18.30.33",
            "198.18.30.32, 198.18.30.33\n",
            "198.18.30.32\n198.18.30.33\n",
            "198.18.30.32   # the first\n\n198.18.30.33",
            "https://198.18.30.32:2380,https://198.18.30.33:2380/",
        ] {
            let pasted = parse_paste(text);
            let rows: Vec<_> = pasted.rows.iter().map(|(n, a)| (n.as_str(), a.as_str())).collect();
            assert_eq!(rows, expected, "{text}");
            assert!(pasted.aliases.is_empty() && pasted.summary.contains("2 addresses"), "{text}");
        }
        // A missing colon is left for the row to report. IPv6 works, too.
        let rows = parse_paste("198.18.30.352380 2001:db8::1").rows;
        let rows: Vec<_> = rows.iter().map(|(n, a)| (n.as_str(), a.as_str())).collect();
        assert_eq!(rows, [("icc-etcd-1", "198.18.30.352380"), ("icc-etcd-2", "2001:db8::1")]);
    }

    #[test]
    fn ssh_aliases_become_member_names() {
        for text in ["n1 n2.lab.example\n", "n1\nn2.lab.example\n", "n1, n2.lab.example"] {
            let pasted = parse_paste(text);
            let names: Vec<_> = pasted.rows.iter().map(|(n, a)| (n.as_str(), a.as_str())).collect();
            assert_eq!(names, [("n1", ""), ("n2", "")], "{text}");
            let n2: MemberName = "n2".parse().unwrap();
            assert_eq!(pasted.aliases, [(n2, "n2.lab.example".to_owned())]);
        }
        assert_eq!(parse_paste("please do n1").rows, []);
        assert_eq!(parse_paste("rm -rf /").rows, []);
    }

    #[test]
    fn a_missing_colon_before_the_port_is_left_for_the_row_to_report() {
        let rows = parse_paste("n4=https://198.18.30.352380").rows;
        assert_eq!(rows, [("n4".to_owned(), "198.18.30.352380".to_owned())]);
    }
}
