//! Finds the machines in pasted text of any format.
//!
//! `described` parses an inventory or an SSH configuration. Any other text is a guess: `words`
//! splits it, `names` picks the names, and `machines` assigns the addresses to them.
//! This module turns the result into rows, and reports every address that did not become one.

mod described;
mod inventory;
mod lists;
mod machines;
mod names;
mod ssh_hosts;
#[cfg(test)]
mod tests;
mod vocabulary;
mod words;

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};

use itertools::Itertools;

use self::{
    machines::Machine,
    vocabulary::Field,
    words::{Word, is_ipv6, parse_ip},
};
use super::{SshTarget, rows::default_name};
use crate::{
    base::numeric_name::is_numeric_name,
    cluster::{Login, MemberName},
    event::words::count,
};

/// The members found in a paste.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PastedMembers {
    /// Names and addresses, possibly with typos.
    pub rows: Vec<(String, String)>,
    /// Members that ssh knows by another name, such as a full domain name.
    pub aliases: Vec<(MemberName, String)>,
    /// The way to log in, by row, where it is not just the address.
    pub targets: BTreeMap<usize, SshTarget>,
    /// Every `user` from `user@host`.
    pub users: BTreeSet<String>,
    /// The result, in a sentence.
    pub summary: String,
    /// A sentence for each choice between addresses, and for each skipped address or name.
    pub notes: Vec<String>,
}

impl PastedMembers {
    /// Rewrites the names if several are invalid (as in `ETCD_1`), or if all rows have the same
    /// name. A single invalid name is more likely a typo, and is left for its row to report.
    #[must_use]
    pub fn with_valid_names(mut self) -> Self {
        let names = || self.rows.iter().map(|(name, _)| name);
        // `n1` twice is a typo, unlike `etcd` twice.
        let min_rows = if names().any(|name| vocabulary::is_numbered(name)) { 3 } else { 2 };
        let is_one_name =
            self.rows.len() >= min_rows && names().collect::<BTreeSet<_>>().len() == 1;
        let invalid = names().filter(|name| name.parse::<MemberName>().is_err()).count();
        let needs_renaming = is_one_name || invalid >= 2;
        // A name without an address has to match the SSH configuration.
        let lacks_address = self.rows.iter().any(|(_, address)| address.is_empty());
        if !needs_renaming || lacks_address {
            return self;
        }

        for ((name, _), number) in self.rows.iter_mut().zip(1..) {
            let label = name.to_ascii_lowercase().replace('_', "-");
            *name = if is_one_name { format!("{label}-{number}") } else { label };
        }
        self.notes.insert(0, CHANGED_NAMES.to_owned());
        self
    }
}

const CHANGED_NAMES: &str = "Changed the names: they must be unique, of a-z, 0-9 and '-'.";
/// The maximum number of rows, since each one starts a login.
pub(super) const MAX_ROWS: usize = 15;
/// Pastes are handled between two frames, so a huge one would freeze the screen.
const MAX_PASTE_KIB: usize = 64;

/// Returns the refusal for a paste above the size limit.
pub(crate) fn check_paste_size(text: &str) -> Result<(), String> {
    match text.len().div_ceil(1024) {
        0..=MAX_PASTE_KIB => Ok(()),
        size => Err(format!(
            "Nothing pasted: the text is {size} KiB, and the limit is {MAX_PASTE_KIB} KiB."
        )),
    }
}

/// At most `limit` lists to choose from, each with its title; the last has all of them together.
/// Empty unless the text has several.
pub(crate) fn parse_lists(text: &str, limit: usize) -> Vec<(String, PastedMembers)> {
    let text = normalize(text);
    let (content, _) = split_comments(&text);
    let mut found = lists::find(&content);
    if found.is_empty() || described::parse(&text) != Ok(None) {
        return Vec::new();
    }

    let mut in_text_order: Vec<_> = found.iter().map(|(_, list)| *list).collect();
    in_text_order.sort_by_cached_key(|list| content.find(list));
    let together = in_text_order.join("\n");
    found.truncate(limit.saturating_sub(1));
    found.push(("All lists together", &together));

    let lists = found.into_iter();
    lists.map(|(title, list)| (title.to_owned(), parse_list(list).with_valid_names())).collect()
}

/// Parses one of several lists, in which every address is a separate machine. If the names found
/// would put several addresses into one row, they are not machine names, and are dropped.
fn parse_list(text: &str) -> PastedMembers {
    let pasted = guess(text);
    let words = words::split(text);
    let addresses: Vec<_> =
        words.iter().filter(|word| word.is_address).map(|word| word.text).collect();
    if pasted.rows.len() < addresses.len() { guess(&addresses.join("\n")) } else { pasted }
}

/// Without rows, the summary has the reason.
pub fn parse_paste(text: &str) -> PastedMembers {
    let text = normalize(text);
    match described::parse(&text) {
        Ok(Some(pasted)) => pasted,
        Ok(None) => guess(&text),
        Err(cause) => PastedMembers {
            summary: format!("Nothing pasted. {cause}"),
            ..PastedMembers::default()
        },
    }
}

/// Word processors and web pages add invisible characters and their own hyphens.
fn normalize(text: &str) -> String {
    text.replace(['\u{ad}', '\u{200b}', '\u{200e}', '\u{2060}', '\u{feff}'], "")
        .replace(['\u{2010}', '\u{2011}'], "-")
        .replace('\u{a0}', " ")
        .replace("\r\n", "\n")
        .replace('\r', "\n")
}

/// The text without its comments, and the comments.
fn split_comments(text: &str) -> (String, String) {
    let (content, comments): (Vec<_>, Vec<_>) =
        text.lines().map(|line| line.split_once('#').unwrap_or((line, ""))).unzip();
    (content.join("\n"), comments.join("\n"))
}

/// Finds the machines in text that has no known format.
fn guess(text: &str) -> PastedMembers {
    let (content, comments) = split_comments(text);
    let words = words::split(&content);

    let mut list = ListBuilder::default();
    let peers = machines::initial_cluster(&words);
    if !peers.is_empty() {
        list.add_machines(&peers, true);
    } else if words.iter().any(|word| word.is_address) {
        list.add_machines(&machines::group(&words), false);
        list.skip_lone_names(&words);
        // If the text also has the short name, that is the likelier entry in ssh's configuration.
        list.pasted.aliases.retain(|(name, _)| words.iter().all(|word| word.text != name.as_str()));
    } else {
        for host in host_names(&content, &words) {
            list.add_row(Some(host), "");
        }
    }
    list.skip_addresses(&content, "not part of the list");
    list.skip_addresses(&comments, "in a comment");
    list.finish(!peers.is_empty())
}

/// Splits `user@host`; `None` if either part is missing or the user is invalid.
pub(crate) fn split_user(word: &str) -> Option<(&str, &str)> {
    let (user, host) = word.rsplit_once('@')?;
    let has_both = !user.is_empty() && !host.trim().is_empty();
    (has_both && Login::of(user).is_ok()).then_some((user, host))
}

#[derive(Default)]
struct ListBuilder {
    pasted: PastedMembers,
    has_names: bool,
    /// The skipped addresses and names, each with the reason. Those in `mentioned` are not
    /// reported.
    skipped: Vec<(String, String)>,
    /// The addresses and names in rows and notes.
    mentioned: BTreeSet<String>,
}

impl ListBuilder {
    fn add_machines(&mut self, machines: &[Machine<'_>], are_peers: bool) {
        // If no address is usable, skip none of them: a whole cluster can run on loopback
        // addresses.
        let has_usable = machines
            .iter()
            .any(|machine| machine.addresses.iter().any(|a| skip_reason(machine, a).is_none()));
        let named = machines.iter().filter(|machine| machine.name.is_some());
        let named: BTreeSet<_> =
            named.filter_map(|machine| Some(canonical(machine.addresses.first()?.text))).collect();

        for machine in machines {
            let usable =
                if has_usable { self.usable_addresses(machine) } else { machine.addresses.clone() };
            if let Some(name) = machine.name
                && machine.addresses.is_empty()
            {
                self.skip(name.text, "no address");
            }
            let Some((address, alternatives)) = usable.split_first() else { continue };

            let ip = canonical(address.text);
            if machine.name.is_none() && (named.contains(&ip) || self.mentioned.contains(&ip)) {
                continue;
            }
            let text = row_address(machine, address, are_peers);
            if let Some(name) = self.add_row(machine.name, text) {
                self.pasted.users.extend(address.user.map(str::to_owned));
                self.note_alternatives(&name, &ip, alternatives);
            }
        }
    }

    /// The machine's addresses that other members could reach. The rest are noted as skipped.
    fn usable_addresses<'a>(&mut self, machine: &Machine<'a>) -> Vec<&'a Word<'a>> {
        let mut usable = Vec::new();
        for address in &machine.addresses {
            match skip_reason(machine, address) {
                Some(reason) => self.skip(address.text, reason),
                None => usable.push(*address),
            }
        }
        usable
    }

    /// Reports the addresses that the row `name` could have had instead of `taken`.
    fn note_alternatives(&mut self, name: &str, taken: &str, alternatives: &[&Word<'_>]) {
        let mut ips: Vec<_> = alternatives.iter().map(|address| canonical(address.text)).collect();
        ips.retain(|ip| self.mentioned.insert(ip.clone()));
        if !ips.is_empty() {
            self.pasted.notes.push(format!("{name}: took {taken}, not {}.", ips.join(" or ")));
        }
    }

    /// Returns the row's name, unless the row is a duplicate or over the limit.
    fn add_row(&mut self, host: Option<&Word<'_>>, address: &str) -> Option<String> {
        let row_count = self.pasted.rows.len();
        let name = match host {
            Some(host) => short_name(host.text).to_owned(),
            None => default_name(row_count + 1),
        };
        let row = (name.clone(), address.to_owned());

        // Without addresses, `etcd.a.example` and `etcd.b.example` only look like duplicates.
        if !address.is_empty() && self.pasted.rows.contains(&row) {
            return None;
        }
        // A hosts file lists a dual-stack machine twice.
        let mut rows = self.pasted.rows.iter();
        if rows.any(|(row_name, ip)| *row_name == name && is_ipv6(ip) != is_ipv6(address)) {
            self.skip(address, &format!("second address of {name}"));
            return None;
        }
        if row_count == MAX_ROWS {
            let subject = if address.is_empty() { &name } else { address };
            self.skip(subject, &format!("the limit is {MAX_ROWS} rows"));
            return None;
        }

        if let Some(host) = host {
            self.has_names = true;
            self.pasted.users.extend(host.user.map(str::to_owned));
            if host.text != name
                && let Ok(member) = name.parse()
            {
                self.pasted.aliases.push((member, host.text.to_owned()));
            }
            self.mentioned.insert(host.text.to_owned());
        }
        self.mentioned.extend([name.clone(), canonical(address)]);
        self.pasted.rows.push(row);
        Some(name)
    }

    fn skip(&mut self, subject: &str, reason: &str) {
        self.skipped.push((canonical(subject), reason.to_owned()));
    }

    /// Reports lines without an address that have a name like those in the rows: `n3` after `n2`.
    fn skip_lone_names(&mut self, words: &[Word<'_>]) {
        let stem = |name: &str| short_name(name).replace(|c: char| c.is_ascii_digit(), "");
        let stems: BTreeSet<_> = self.pasted.rows.iter().map(|(name, _)| stem(name)).collect();
        let lines = words::lines(words).filter(|line| !line.iter().any(|word| word.is_address));
        for word in lines.flatten() {
            if vocabulary::is_numbered(word.text) && stems.contains(&stem(word.text)) {
                let is_full = self.pasted.rows.len() == MAX_ROWS;
                self.skip(
                    short_name(word.text),
                    if is_full { "no row left" } else { "no address" },
                );
            }
        }
    }

    /// Reports all remaining addresses in `text`, even those inside a longer word.
    fn skip_addresses(&mut self, text: &str, reason: &str) {
        let words = words::split(text);
        let whole = words.iter().filter(|word| word.is_address).map(|word| word.text);
        let runs = text.split(|c: char| !c.is_ascii_digit() && c != '.');
        let embedded = runs.map(|run| run.trim_matches('.')).filter(|run| parse_ip(run).is_some());
        for address in whole.chain(embedded) {
            self.skip(address, reason);
        }
    }

    fn finish(mut self, are_peers: bool) -> PastedMembers {
        self.skipped.retain(|(subject, _)| self.mentioned.insert(subject.clone()));
        for group in self.skipped.chunk_by(|one, next| one.1 == next.1) {
            // Three IPv4 addresses and their reason fit on about one line.
            for part in group.chunks(3) {
                let subjects = part.iter().map(|(subject, _)| subject).join(", ");
                let (_, reason) = &part[0];
                self.pasted.notes.push(format!("Skipped {subjects} ({reason})."));
            }
        }
        PastedMembers { summary: self.summary(are_peers), ..self.pasted }
    }

    fn summary(&self, are_peers: bool) -> String {
        let PastedMembers { rows, notes, targets, .. } = &self.pasted;
        let only_names = rows.iter().all(|(_, address)| address.is_empty());
        let has_hosts = targets.values().any(|target| target.host.is_some());
        let source = if are_peers { " from ETCD_INITIAL_CLUSTER" } else { "" };

        match rows.len() {
            0 if notes.is_empty() => {
                "No members found. Paste one line each, with a name and an address.".to_owned()
            }
            0 => format!("No members found. {}", notes.join(" ")),
            n if only_names && has_hosts => {
                format!("Pasted {}; check the members' addresses", count(n, "SSH login"))
            }
            1 if only_names => "Pasted 1 name; looking it up in your SSH config".to_owned(),
            n if only_names => format!("Pasted {n} names; looking them up in your SSH config"),
            1 if self.has_names => format!("Pasted 1 member{source}"),
            n if self.has_names => format!("Pasted {n} members{source}"),
            1 => "Pasted 1 address; change the suggested name if you like".to_owned(),
            n => format!("Pasted {n} addresses; change the suggested names if you like"),
        }
    }
}

/// Strips etcd's usual ports. An unexpected port stays, so that its row reports it.
fn row_address<'a>(machine: &Machine<'_>, address: &Word<'a>, is_peer: bool) -> &'a str {
    if is_peer {
        without_port(address.text, &[":2380"])
    } else if address.is_url || machine.name.is_none() {
        without_port(address.text, &[":2380", ":2379"])
    } else {
        address.text
    }
}

/// Why other members could not reach a machine at this address.
fn skip_reason(machine: &Machine<'_>, address: &Word<'_>) -> Option<&'static str> {
    let label_is_name = machine.name.is_some_and(|name| name.text == address.label);
    if vocabulary::field(address.label) == Some(Field::Infrastructure) && !label_is_name {
        return Some("a network setting");
    }

    let ip = address.ip()?;
    let is_special = match ip {
        IpAddr::V4(ip) => {
            let is_network = address.prefix_len.is_some_and(|n| n < 31 && ip.to_bits() << n == 0);
            is_network || ip.octets()[0] == 255
        }
        // Reserved and link-local addresses.
        IpAddr::V6(ip) => ip.octets()[0] == 0xfe,
    };
    if ip.is_loopback() {
        Some("loopback")
    } else {
        (is_special || ip.is_unspecified() || ip.is_multicast()).then_some("not a host address")
    }
}

/// The hosts in a text without addresses: labeled names, or a list of nothing but names.
fn host_names<'a>(text: &str, words: &'a [Word<'a>]) -> Vec<&'a Word<'a>> {
    let is_valid = |word: &&Word<'_>| {
        short_name(word.text).parse::<MemberName>().is_ok() && !is_numeric_name(word.text)
    };
    let labeled = names::find(words).into_iter().map(|name| &words[name.index]);
    let labeled: Vec<_> = labeled.filter(is_valid).collect();
    if !labeled.is_empty() {
        return labeled;
    }

    let is_title = |line: &[Word<'_>]| match line {
        [only] if only.separator.ends_with('[') => !vocabulary::is_numbered(only.text),
        [.., last] => last.is_key && !vocabulary::is_numbered(last.text),
        [] => false,
    };
    let hosts: Vec<_> = words::lines(words).filter(|line| !is_title(line)).flatten().collect();

    // Words with spaces between them may be an ordinary sentence, so each must look like a host.
    let is_list =
        hosts.iter().all(|word| word.starts_line() || matches!(word.separator, "," | ";"))
            || hosts.iter().all(|word| word.text.contains(|c: char| !c.is_alphabetic()));
    if is_list && !text.contains('/') && hosts.iter().all(is_valid) { hosts } else { Vec::new() }
}

fn short_name(host: &str) -> &str {
    host.split('.').next().unwrap_or_default()
}

fn without_port<'a>(address: &'a str, ports: &[&str]) -> &'a str {
    let is_bare_ipv6 = address.parse::<IpAddr>().is_ok();
    let stripped = ports.iter().find_map(|port| address.strip_suffix(port));
    if is_bare_ipv6 { address } else { stripped.unwrap_or(address) }
}

/// One spelling for each address, without a port. Any other text is returned unchanged.
fn canonical(text: &str) -> String {
    parse_ip(text).map_or_else(|| text.to_owned(), |ip| ip.to_string())
}
