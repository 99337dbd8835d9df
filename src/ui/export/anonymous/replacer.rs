//! Replaces names, addresses and domains in text, consistently across calls.

use std::{
    collections::{BTreeMap, HashMap},
    net::IpAddr,
};

/// Suffixes that make `name.suffix` a file name instead of a host name.
const FILE_EXTENSIONS: [&str; 14] = [
    "pem", "crt", "key", "csr", "p12", "toml", "service", "tar", "gz", "log", "md", "txt", "new",
    "etcd",
];

/// Maps each identifying value to its placeholder.
#[derive(Debug, Default)]
pub(super) struct Replacer {
    /// Keyed by lowercase name.
    known: BTreeMap<String, String>,
    domains: Vec<String>,
    addresses: BTreeMap<IpAddr, String>,
    hosts: BTreeMap<String, String>,
    users: BTreeMap<String, String>,
    /// The result for each line so far. Nodes share their scripts, and a shell's screens their rows.
    lines: HashMap<String, String>,
}

/// Replaces the body of a certificate.
const REDACTED: &str = "(left out)\n";

/// Whether `line` looks like part of a PEM body.
fn is_base64_line(line: &str) -> bool {
    let base64_chars = line.bytes().all(|b| b.is_ascii_alphanumeric() || b"+/=".contains(&b));
    line.len() >= 60
        && base64_chars
        && !line.starts_with('/')
        && line.bytes().any(|b| b.is_ascii_uppercase())
}

/// Includes `_`, which occurs in user names.
fn is_name_char(c: char) -> bool {
    c.is_alphanumeric() || c == '-' || c == '_'
}

impl Replacer {
    pub(super) fn add_name(&mut self, old: &str, new: &str) {
        self.known.entry(old.to_lowercase()).or_insert_with(|| new.to_owned());
    }

    pub(super) fn add_name_unless(&mut self, old: &str, new: &str, exceptions: &[&str]) {
        if !exceptions.contains(&old.to_lowercase().as_str()) {
            self.add_name(old, new);
        }
    }

    pub(super) fn add_address(&mut self, old: IpAddr, new: &str) {
        self.addresses.insert(old, new.to_owned());
    }

    pub(super) fn replacement_for(&self, name: &str) -> Option<String> {
        self.known.get(&name.to_lowercase()).cloned()
    }

    /// Registers a host name, and its domain if it has one.
    pub(super) fn add_host(&mut self, host: &str, new: &str) {
        let (first, domain) = host.split_once('.').unwrap_or((host, ""));
        if first.is_empty() || matches!(first, "localhost") {
            return;
        }
        self.add_name(first, new);
        self.add_domain(domain);
    }

    fn add_domain(&mut self, domain: &str) {
        let domain = domain.trim_matches('.').to_lowercase();
        if !domain.is_empty() && !self.domains.contains(&domain) {
            self.domains.push(domain);
            self.lines.clear();
            // Longest first, because one domain can be a suffix of another.
            self.domains.sort_by_key(|d| std::cmp::Reverse(d.len()));
        }
    }

    /// Registers every domain that follows a known name in `text`.
    pub(super) fn learn_domains(&mut self, text: &str) {
        for word in text.split(|c: char| !is_name_char(c) && c != '.') {
            let Some((first, rest)) = word.split_once('.') else { continue };
            let last = rest.trim_end_matches('.').rsplit('.').next().unwrap_or_default();
            let is_extension =
                FILE_EXTENSIONS.contains(&last) || last.bytes().all(|b| b.is_ascii_digit());
            if self.known.contains_key(&first.to_lowercase()) && !is_extension {
                self.add_domain(rest);
            }
        }
    }

    /// Anonymizes `text`. Certificates are removed, because they contain encoded names.
    pub(super) fn replace(&mut self, text: &str) -> String {
        let mut new = String::with_capacity(text.len());
        let mut in_pem_block = false;
        for line in text.split_inclusive('\n') {
            let trimmed = line.trim();
            if trimmed.starts_with("-----END ") {
                in_pem_block = false;
            }
            if in_pem_block || is_base64_line(trimmed) {
                if !new.ends_with(REDACTED) {
                    new.push_str(REDACTED);
                }
            } else if let Some(replaced) = self.lines.get(line) {
                new.push_str(replaced);
            } else {
                let replaced = self.replace_line(line);
                new.push_str(&replaced);
                self.lines.insert(line.to_owned(), replaced);
            }
            in_pem_block |= trimmed.starts_with("-----BEGIN ");
        }
        new
    }

    fn replace_line(&mut self, text: &str) -> String {
        let mut new = String::with_capacity(text.len());
        let mut remaining = text;
        while let Some(first) = remaining.chars().next() {
            let word_char = |c: char| is_name_char(c) || c == '.' || c == ':';
            if !word_char(first) {
                new.push(first);
                remaining = remaining.get(first.len_utf8()..).unwrap_or_default();
                continue;
            }
            let end = remaining.find(|c| !word_char(c)).unwrap_or(remaining.len());
            let (word, rest) = remaining.split_at(end);
            // A home directory reveals a user name.
            if new.ends_with("/home/") || new.ends_with("/Users/") {
                let nth = self.users.len() + 1;
                let known = self.known.get(&word.to_lowercase()).cloned();
                let user = self.users.entry(word.to_owned());
                new.push_str(user.or_insert_with(|| known.unwrap_or(format!("person-{nth}"))));
            } else {
                new.push_str(&self.replace_word(word));
            }
            remaining = rest;
        }
        new
    }

    /// Anonymizes a sequence of letters, digits, dots and colons.
    fn replace_word(&mut self, word: &str) -> String {
        if let Some(new) = self.replace_address(word) {
            return new;
        }
        if word.contains(':') {
            // host:port, name=https://…, times, MAC addresses.
            let parts: Vec<_> = word.split(':').map(|part| self.replace_dotted(part)).collect();
            return parts.join(":");
        }
        self.replace_dotted(word)
    }

    fn replace_address(&mut self, word: &str) -> Option<String> {
        let trimmed = word.trim_end_matches(['.', ':']);
        let tail = word.get(trimmed.len()..).unwrap_or_default();
        let ip: IpAddr = trimmed.parse().ok()?;
        let is_generic = ip.is_loopback() || ip.is_unspecified() || ip.is_multicast();
        // Text with only two groups is more likely a time or module path than an IPv6 address.
        let is_ambiguous =
            ip.is_ipv6() && trimmed.matches(':').count() < 3 && !trimmed.contains("::");
        if is_generic || is_ambiguous {
            return Some(word.to_owned());
        }

        let nth = self.addresses.len() + 1;
        let new = self.addresses.entry(ip).or_insert_with(|| match ip {
            IpAddr::V4(_) => format!("198.51.100.{nth}"),
            IpAddr::V6(_) => format!("2001:db8::{nth:x}"),
        });
        Some(format!("{new}{tail}"))
    }

    /// Handles an address with no colon before its port, a typo from the lab's instructions.
    fn replace_mistyped_address(&mut self, word: &str) -> Option<String> {
        let (net, last) = word.trim_end_matches('.').rsplit_once('.')?;
        let digits = last.bytes().take_while(u8::is_ascii_digit).count();
        if net.split('.').count() != 3 || digits != last.len() {
            return None;
        }
        let ip = |len: usize| format!("{net}.{}", last.get(..len)?).parse::<IpAddr>().ok();
        let known = |len: &usize| ip(*len).is_some_and(|ip| self.addresses.contains_key(&ip));
        let end = (1..=3).rev().find(known).or((1..=3).rev().find(|len| ip(*len).is_some()))?;
        let new = self.replace_address(&ip(end)?.to_string())?;
        Some(new + word.get(net.len() + 1 + end..).unwrap_or_default())
    }

    /// Anonymizes a sequence of letters, digits and dots.
    fn replace_dotted(&mut self, part: &str) -> String {
        if let Some(new) =
            self.replace_address(part).or_else(|| self.replace_mistyped_address(part))
        {
            return new;
        }
        let trimmed = part.trim_end_matches('.');
        let tail = part.get(trimmed.len()..).unwrap_or_default();
        let lowercase = trimmed.to_lowercase();
        for domain in &self.domains {
            if lowercase == *domain {
                return format!("example.net{tail}");
            }
            let Some(host) = lowercase.strip_suffix(domain).and_then(|h| h.strip_suffix('.'))
            else {
                continue;
            };
            let nth = self.hosts.len() + 1;
            let known = self.known.get(host).cloned();
            let new = self.hosts.entry(host.to_owned());
            let new = new.or_insert_with(|| known.unwrap_or(format!("host-{nth}")));
            return format!("{new}.example.net{tail}");
        }
        let pieces: Vec<_> = trimmed.split('.').map(|piece| self.replace_label(piece)).collect();
        pieces.join(".") + tail
    }

    /// Anonymizes a sequence of letters, digits, `-` and `_` that is or contains a known name.
    fn replace_label(&self, piece: &str) -> String {
        if let Some(new) = self.known.get(&piece.to_lowercase()) {
            return new.clone();
        }
        let mut new = piece.to_owned();
        // Longest first, so `icc-etcd-1-key` matches the member name before the cluster name.
        let mut names: Vec<_> = self.known.iter().collect();
        names.sort_by_key(|(old, _)| std::cmp::Reverse(old.len()));
        for (old, replacement) in names {
            new = replace_segment(&new, old, replacement);
        }
        new
    }
}

/// Replaces `old` where it is a whole segment of `word`, delimited by `-` or `_`.
fn replace_segment(word: &str, old: &str, new: &str) -> String {
    let lowercase = word.to_lowercase();
    if lowercase.len() != word.len() {
        return word.to_owned();
    }
    let mut out = String::new();
    let mut from = 0;
    for (start, _) in lowercase.match_indices(old) {
        let end = start + old.len();
        let before = lowercase.get(..start).is_none_or(|b| !b.ends_with(char::is_alphanumeric));
        let after = lowercase.get(end..).is_none_or(|a| !a.starts_with(char::is_alphanumeric));
        if start >= from && before && after {
            out.push_str(word.get(from..start).unwrap_or_default());
            out.push_str(new);
            from = end;
        }
    }
    out + word.get(from..).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_replaced_in_every_context() {
        let mut replacer = Replacer::default();
        replacer.add_name("icc-etcd-1", "node-1");
        replacer.add_name("icc-etcd", "cluster");
        replacer.add_name("ops", "user");
        replacer.add_address("198.18.30.32".parse().unwrap(), "192.0.2.1");
        replacer.add_host("icc-etcd-1.icc.example", "node-1");
        replacer.learn_domains("via bastion.lab.test and ICC-etcd-1.rz.uni.test.");

        for (old, new) in [
            ("icc-etcd-1=https://198.18.30.32:2380,x", "node-1=https://192.0.2.1:2380,x"),
            ("raft: icc-etcd-1.", "raft: node-1."),
            ("https://198.18.30.322380 has no colon", "https://192.0.2.12380 has no colon"),
            ("ops@ICC-ETCD-1 tops", "user@node-1 tops"),
            ("icc-etcd-1-key.pem", "node-1-key.pem"),
            ("icc-etcd-10", "cluster-10"),
            ("icc-etcd-1.icc.example:22", "node-1.example.net:22"),
            ("gate.icc.example", "host-2.example.net"),
            ("x.rz.uni.test", "host-3.example.net"),
            ("/home/marv/icc-etcd/ca.pem", "/home/person-1/cluster/ca.pem"),
            ("from 10.1.2.3 and 10.1.2.3:22", "from 198.51.100.2 and 198.51.100.2:22"),
            (
                "127.0.0.1:2379 0.0.0.0 12:03:31 etcd 3.4.23-4+b4",
                "127.0.0.1:2379 0.0.0.0 12:03:31 etcd 3.4.23-4+b4",
            ),
            (
                "a\n-----BEGIN CERTIFICATE-----\nMIIBkDCC\nATag==\n-----END CERTIFICATE-----\nb icc-etcd",
                "a\n-----BEGIN CERTIFICATE-----\n(left out)\n-----END CERTIFICATE-----\nb cluster",
            ),
            ("fe80::1%eth0 [2a02::5]:2380", "2001:db8::3%eth0 [2001:db8::4]:2380"),
        ] {
            assert_eq!(replacer.replace(old), new);
        }
    }

    #[test]
    fn a_repeated_line_loses_a_domain_that_was_learned_meanwhile() {
        let mut replacer = Replacer::default();
        assert_eq!(replacer.replace("gate.lab.test"), "gate.lab.test");
        replacer.add_host("n1.lab.test", "node-1");
        assert_eq!(replacer.replace("gate.lab.test"), "host-1.example.net");
    }
}
