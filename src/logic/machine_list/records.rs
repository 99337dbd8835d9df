//! Groups the addresses in pasted text by machine.

use std::{cmp::Reverse, collections::BTreeSet, net::IpAddr};

use super::{
    names::{self, Name},
    vocabulary::{self, Field},
    words::Word,
};

pub(super) struct Record<'a> {
    pub name: Option<&'a Word<'a>>,
    /// The best candidate comes first.
    pub addresses: Vec<&'a Word<'a>>,
}

impl<'a> Record<'a> {
    fn unnamed(address: &'a Word<'a>) -> Self {
        Self { name: None, addresses: vec![address] }
    }
}

/// The `name=URL` pairs of etcd's own member list, which outrank any other address in the text.
pub(super) fn initial_cluster<'a>(words: &'a [Word<'a>]) -> Vec<Record<'a>> {
    let pairs = words.iter().zip(words.iter().skip(1)).filter(|(key, url)| {
        let is_listed = key.separator == ",";
        let is_setting = vocabulary::field(key.text).is_some_and(|field| field != Field::Other)
            || key.separator.ends_with('-')
            || (!url.is_address && !url.text.contains(':'));
        url.is_url && url.separator == "=" && (is_listed || !is_setting)
    });
    pairs.map(|(name, url)| Record { name: Some(name), addresses: vec![url] }).collect()
}

/// Cuts the text into one record per name, at the strongest gap between each two names.
pub(super) fn group<'a>(words: &'a [Word<'a>]) -> Vec<Record<'a>> {
    let names = names::find(words);
    let (Some(first), Some(last)) = (names.first(), names.last()) else {
        return words.iter().filter(|word| word.is_address).map(Record::unnamed).collect();
    };
    let has_address = |words: &[Word<'_>]| words.iter().any(|word| word.is_address);
    let names_follow = has_address(&words[..first.index]) && !has_address(&words[last.index..]);

    let mut machines = Vec::new();
    let mut start = 0;
    for (nth, name) in names.iter().enumerate() {
        let cut = names.get(nth + 1).and_then(|next| {
            let between = name.index + 1..=next.index;
            if name.follows.unwrap_or(names_follow) {
                between.min_by_key(|index| words[*index].gap)
            } else {
                between.rev().min_by_key(|index| words[*index].gap)
            }
        });
        let end = cut.unwrap_or(words.len());
        machines
            .extend(read_record(&words[start..end], Name { index: name.index - start, ..*name }));
        start = end;
    }
    machines
}

/// Returns the named machine, and any addresses around it that are machines of their own.
fn read_record<'a>(record: &'a [Word<'a>], name: Name) -> Vec<Record<'a>> {
    if is_repeated(record, name) || (!name.is_labeled && is_list_title(record, name)) {
        return record.iter().filter(|word| word.is_address).map(Record::unnamed).collect();
    }

    // An address that starts another line, and is not indented further, is a separate machine.
    let line_start = record[..=name.index].iter().rposition(Word::starts_line).unwrap_or(0);
    let addresses = record.iter().enumerate().filter(|(_, word)| word.is_address);
    let (separate, mut of_machine): (Vec<_>, Vec<_>) = addresses.partition(|(index, word)| {
        name.follows.is_some()
            && *index != line_start
            && word.starts_line()
            && word.gap.indent <= record[line_start].gap.indent
    });

    of_machine.sort_by_cached_key(|&(index, word)| {
        let between = &record[index.min(name.index) + 1..=index.max(name.index)];
        let distance = Reverse(between.iter().map(|word| word.gap).min());
        (distance, vocabulary::address_label_rank(word.label), word.ip().is_none())
    });
    let addresses = of_machine.into_iter().map(|(_, word)| word).collect();

    let position = separate.partition_point(|(index, _)| *index < name.index);
    let mut machines: Vec<_> =
        separate.into_iter().map(|(_, word)| Record::unnamed(word)).collect();
    machines.insert(position, Record { name: Some(&record[name.index]), addresses });
    machines
}

/// Whether the supposed name is the title of a list of addresses, as in `servers: A, B, C`.
fn is_list_title(record: &[Word<'_>], name: Name) -> bool {
    let title = record[name.index].text;
    let addresses = || record.iter().filter(|word| word.is_address);
    if name.follows.is_some() {
        let labeled = addresses().filter(|word| word.label == title).count();
        !vocabulary::is_numbered(title) && labeled > 2
    } else {
        addresses().count() > 1
            && addresses().all(|word| word.label.is_empty() || word.label == title)
    }
}

/// Whether the supposed name describes several machines, as in `etcd 192.0.2.1, etcd 192.0.2.2`.
fn is_repeated(record: &[Word<'_>], name: Name) -> bool {
    let is_name_and_address = |pair: &&[Word<'_>]| match (pair, name.follows) {
        ([address, word], Some(true)) | ([word, address], _) => {
            word.text == record[name.index].text && address.is_address
        }
        _ => false,
    };
    let described = record.windows(2).filter(is_name_and_address).flatten().filter_map(Word::ip);
    described.filter(IpAddr::is_ipv4).collect::<BTreeSet<_>>().len() > 1
}
