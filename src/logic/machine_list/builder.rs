//! Collects the rows of a list, and reports every address that did not become one.

use std::collections::BTreeSet;

use itertools::Itertools;

use super::{
    Entry, MAX_MACHINES, MachineList, SshTarget,
    machine::{numbered_names, short_name},
    vocabulary,
    words::{self, is_ipv6, parse_ip},
};
use crate::cluster::MemberName;

pub(super) const CHANGED_NAMES: &str =
    "Changed the names: they must be unique, of a-z, 0-9 and '-'.";

/// A machine of a list. A text is empty if the list does not have it.
#[derive(Debug)]
pub(super) struct Row {
    pub name: String,
    /// The name as the list has it, such as a full domain name.
    pub alias: String,
    pub address: String,
    pub target: SshTarget,
}

impl Row {
    /// A name alone is only the way to the machine, which will tell its own name.
    pub(super) fn new(alias: &str, address: &str, target: SshTarget) -> Self {
        let name = if address.is_empty() && target.host.is_none() { "" } else { short_name(alias) };
        Self { name: name.to_owned(), alias: alias.to_owned(), address: address.to_owned(), target }
    }

    fn repeats(&self, other: &Self) -> bool {
        // Without addresses, `etcd.a.example` and `etcd.b.example` only look like duplicates.
        let is_same_host = !self.address.is_empty() || self.alias == other.alias;
        is_same_host
            && self.name == other.name
            && self.address == other.address
            && self.target == other.target
    }
}

#[derive(Default)]
pub(super) struct ListBuilder {
    pub rows: Vec<Row>,
    pub notes: Vec<String>,
    /// The addresses and names in rows and notes.
    pub mentioned: BTreeSet<String>,
    /// The skipped addresses and names, each with the reason. Those in `mentioned` are not
    /// reported.
    skipped: Vec<(String, String)>,
}

impl ListBuilder {
    /// Returns whether the row was added: it is neither a duplicate nor over the limit.
    pub(super) fn add(&mut self, row: Row) -> bool {
        let Row { name, alias, address, target } = &row;
        if self.rows.iter().any(|other| row.repeats(other)) {
            return false;
        }
        // A hosts file lists a dual-stack machine twice.
        let is_other_stack =
            |other: &Row| other.name == *name && is_ipv6(&other.address) != is_ipv6(address);
        if !name.is_empty() && self.rows.iter().any(is_other_stack) {
            self.skip(address, &format!("second address of {name}"));
            return false;
        }
        if self.rows.len() == MAX_MACHINES {
            let subject = if address.is_empty() { alias } else { address };
            self.skip(subject, &format!("the limit is {MAX_MACHINES} rows"));
            return false;
        }

        let texts = [name, alias, address].into_iter().chain(&target.host);
        self.mentioned.extend(texts.map(|text| canonical(text)));
        self.rows.push(row);
        true
    }

    /// Reports the addresses that the machine `name` could have had instead of `taken`.
    pub(super) fn note_alternatives<'a>(
        &mut self,
        name: &str,
        taken: &str,
        alternatives: impl Iterator<Item = &'a str>,
    ) {
        let others =
            alternatives.map(canonical).filter(|ip| self.mentioned.insert(ip.clone())).join(" or ");
        if !others.is_empty() {
            self.notes.push(format!("{name}: took {taken}, not {others}."));
        }
    }

    pub(super) fn skip(&mut self, subject: &str, reason: &str) {
        self.skipped.push((canonical(subject), reason.to_owned()));
    }

    /// Reports all remaining addresses in `text`, even those inside a longer word.
    pub(super) fn skip_addresses(&mut self, text: &str, reason: &str) {
        let words = words::split(text);
        let whole = words.iter().filter(|word| word.is_address).map(|word| word.text);
        let runs = text.split(|c: char| !c.is_ascii_digit() && c != '.');
        let embedded = runs.map(|run| run.trim_matches('.')).filter(|run| parse_ip(run).is_some());
        for address in whole.chain(embedded) {
            self.skip(address, reason);
        }
    }

    pub(super) fn finish(mut self) -> MachineList {
        self.correct_names();

        self.skipped.retain(|(subject, _)| self.mentioned.insert(subject.clone()));
        for group in self.skipped.chunk_by(|one, next| one.1 == next.1) {
            // Three IPv4 addresses and their reason fit on about one line.
            for part in group.chunks(3) {
                let subjects = part.iter().map(|(subject, _)| subject).join(", ");
                let (_, reason) = &part[0];
                self.notes.push(format!("Skipped {subjects} ({reason})."));
            }
        }

        let entry = |row: &Row| Entry::new(&row.name, &row.alias, &row.address, &row.target);
        MachineList { entries: self.rows.iter().map(entry).collect(), notes: self.notes }
    }

    /// Rewrites the names if several are invalid (as in `ETCD_1`), if all rows have the same
    /// name, or if different domain names have the same host. A single invalid name is more likely a typo, and is left for its row to report.
    fn correct_names(&mut self) {
        let names = || self.rows.iter().map(|row| &row.name).filter(|name| !name.is_empty());
        // `n1` twice is a typo, unlike `etcd` twice.
        let min_rows = if names().any(|name| vocabulary::is_numbered(name)) { 3 } else { 2 };
        let is_one_name = names().count() >= min_rows && names().all_equal();
        let invalid = names().filter(|name| name.parse::<MemberName>().is_err()).count();
        let shortened =
            self.rows.iter().filter(|row| !row.name.is_empty() && row.alias != row.name);
        let shares_host = !shortened.unique_by(|row| &row.alias).map(|row| &row.name).all_unique();
        if !is_one_name && !shares_host && invalid < 2 {
            return;
        }

        let corrected = numbered_names(names().map(String::as_str));
        for (row, name) in self.rows.iter_mut().filter(|row| !row.name.is_empty()).zip(corrected) {
            if row.alias == row.name {
                row.alias.clear();
            }
            row.name = name.into();
        }
        self.notes.insert(0, CHANGED_NAMES.to_owned());
    }
}

/// One spelling for each address, without a port. Any other text is returned unchanged.
pub(super) fn canonical(text: &str) -> String {
    parse_ip(text).map_or_else(|| text.to_owned(), |ip| ip.to_string())
}
