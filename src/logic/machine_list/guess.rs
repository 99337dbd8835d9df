//! Finds the machines in text that has no known format: `words` splits it, `names` picks the names,
//! and `records` assigns the addresses to them.

use std::{collections::BTreeSet, net::IpAddr};

use super::{
    MAX_MACHINES, MachineList, SshTarget,
    builder::{ListBuilder, Row, canonical},
    machine::short_name,
    names,
    records::{self, Record},
    split_comments,
    ssh_target::Destination,
    vocabulary::{self, Field},
    words::{self, Word},
};
use crate::{base::numeric_name::is_numeric_name, cluster::MemberName};

pub(super) fn parse(text: &str) -> MachineList {
    let (content, comments) = split_comments(text);
    let words = words::split(&content);

    let mut list = ListBuilder::default();
    let peers = records::initial_cluster(&words);
    if !peers.is_empty() {
        list.add_machines(&peers);
    } else if words.iter().any(|word| word.is_address) {
        list.add_machines(&records::group(&words));
        list.skip_lone_names(&words);
        // If the text also has the short name, that is the likelier entry in ssh's configuration.
        for row in &mut list.rows {
            if !row.name.is_empty() && words.iter().any(|word| word.text == row.name) {
                row.alias.clone_from(&row.name);
            }
        }
    } else {
        for host in host_names(&content, &words) {
            list.add(row(Some(host), None));
        }
    }
    list.skip_addresses(&content, "not part of the list");
    list.skip_addresses(&comments, "in a comment");
    list.finish()
}

/// Parses one of several lists, in which every address is a separate machine. If the names found
/// would put several addresses into one row, they are not machine names, and are dropped.
pub(super) fn parse_list(text: &str) -> MachineList {
    let list = parse(text);
    let words = words::split(text);
    let addresses: Vec<_> =
        words.iter().filter(|word| word.is_address).map(|word| word.text).collect();
    if list.entries.len() < addresses.len() { parse(&addresses.join("\n")) } else { list }
}

impl ListBuilder {
    fn add_machines(&mut self, machines: &[Record<'_>]) {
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
            if self.add(row(machine.name, Some(address))) {
                let name = machine.name.map_or("", |name| short_name(name.text));
                self.note_alternatives(name, &ip, alternatives.iter().map(|word| word.text));
            }
        }
    }

    /// The machine's addresses that other members could reach. The rest are noted as skipped.
    fn usable_addresses<'a>(&mut self, machine: &Record<'a>) -> Vec<&'a Word<'a>> {
        let mut usable = Vec::new();
        for address in &machine.addresses {
            match skip_reason(machine, address) {
                Some(reason) => self.skip(address.text, reason),
                None => usable.push(*address),
            }
        }
        usable
    }

    /// Reports lines without an address that have a name like those in the rows: `n3` after `n2`.
    fn skip_lone_names(&mut self, words: &[Word<'_>]) {
        let stem = |name: &str| short_name(name).replace(|c: char| c.is_ascii_digit(), "");
        let stems: BTreeSet<_> = self.rows.iter().map(|row| stem(&row.name)).collect();
        let lines = words::lines(words).filter(|line| !line.iter().any(|word| word.is_address));
        for word in lines.flatten() {
            if vocabulary::is_numbered(word.text) && stems.contains(&stem(word.text)) {
                let is_full = self.rows.len() == MAX_MACHINES;
                self.skip(
                    short_name(word.text),
                    if is_full { "no row left" } else { "no address" },
                );
            }
        }
    }
}

/// A port is that of ssh, unless it is etcd's or in a URL. An unexpected port of a URL stays in the
/// address, so that its row reports it.
fn row(name: Option<&Word<'_>>, address: Option<&Word<'_>>) -> Row {
    let mut target = SshTarget::default();
    target.login.user =
        address.into_iter().chain(name).find_map(|word| word.user).map(str::to_owned);

    let text = address.map_or("", |word| word.text);
    let Destination { host, port, .. } = Destination::split(text);
    let is_url = address.is_some_and(|word| word.is_url);
    let is_understood = port.is_none_or(|port| !is_url && target.set_port(port).is_ok());
    if !is_understood && is_url {
        target.host = Some(host.to_owned());
    }
    Row::new(name.map_or("", |word| word.text), if is_understood { host } else { text }, target)
}

/// Why other members could not reach a machine at this address.
fn skip_reason(machine: &Record<'_>, address: &Word<'_>) -> Option<&'static str> {
    let label_is_name = machine.name.is_some_and(|name| name.text == address.label);
    if vocabulary::field(address.label) == Some(Field::Infrastructure) && !label_is_name {
        return Some("a network setting");
    }

    if vocabulary::is_jump_host(address.label) {
        return Some("the jump host");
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
