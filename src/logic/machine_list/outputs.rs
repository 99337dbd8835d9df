//! Reads Terraform's outputs, in which only a key tells whose address follows, and of which kind.

use itertools::Itertools;

use super::{
    MachineList, SshTarget,
    builder::{ListBuilder, Row},
    vocabulary::{self, Field},
    words,
};

/// A key such as `internal_ip_address_db1`, and its addresses.
struct Output<'a> {
    key: &'a str,
    addresses: Vec<&'a str>,
}

impl Output<'_> {
    /// The key without the words for an address: `db1`.
    fn owner(&self) -> String {
        self.key.split('_').filter(|part| vocabulary::field(part) != Some(Field::Address)).join("_")
    }
}

/// `None` if the text is something else, or has maps or several lists.
pub(super) fn parse(text: &str) -> Option<MachineList> {
    let mut builder = ListBuilder::default();
    let mut outputs = read(text)?;
    for output in outputs.extract_if(.., |output| vocabulary::is_jump_host(output.key)) {
        for address in output.addresses {
            builder.skip(address, "the jump host");
        }
    }

    // The other outputs belong to load balancers, clients and the like.
    let is_list = |output: &Output<'_>| output.addresses.len() > 1;
    if outputs.iter().any(|output| output.key.contains("etcd")) {
        outputs.retain(|output| output.key.contains("etcd"));
    }
    if outputs.iter().any(is_list) {
        let list = outputs.into_iter().filter(is_list).exactly_one().ok()?;
        for address in list.addresses {
            builder.add(Row::new("", address, SshTarget::default()));
        }
    } else {
        for owner in outputs.iter().map(Output::owner).unique() {
            builder.add(row(&owner, &outputs)?);
        }
    }

    builder.skip_addresses(text, "not part of the list");
    Some(builder.finish())
}

/// The outputs that have addresses, if each has its own key, and that key announces an address.
fn read(text: &str) -> Option<Vec<Output<'_>>> {
    if text.contains(['{', '#', '@', '/']) {
        return None;
    }

    let mut outputs: Vec<Output<'_>> = Vec::new();
    for line in text.lines() {
        let mut value = line;
        if let Some((key, rest)) = line.split_once(" = ") {
            outputs.push(Output { key: key.trim(), addresses: Vec::new() });
            value = rest;
        }
        for word in words::split(value).iter().filter(|word| word.ip().is_some()) {
            outputs.last_mut()?.addresses.push(word.text);
        }
    }
    outputs.retain(|output| !output.addresses.is_empty());

    let is_clear = outputs.len() > 1
        && outputs.iter().map(|output| output.key).all_unique()
        && outputs.iter().all(|output| output.owner() != output.key);
    is_clear.then_some(outputs)
}

/// The members use the machine's private address, and ssh its public one.
fn row(owner: &str, outputs: &[Output<'_>]) -> Option<Row> {
    let rank = |output: &&Output<'_>| vocabulary::address_label_rank(output.key);
    let own = || outputs.iter().filter(|output| output.owner() == owner);
    let (private, public) = (own().min_by_key(rank)?, own().max_by_key(rank)?);

    let host = public.addresses.first().filter(|_| rank(&public) > rank(&private));
    let target = SshTarget { host: host.map(|host| (*host).to_owned()), ..SshTarget::default() };
    Some(Row::new(&owner.replace('_', "-"), private.addresses.first()?, target))
}
