//! Lists of addresses, as the user types them.

use std::{collections::BTreeSet, net::Ipv4Addr};

use itertools::Itertools;

use crate::cluster::{file::edit::list_items, firewall::Network};

/// The items of a list, with each range replaced by its addresses.
pub(crate) fn expand(list: &str) -> Vec<String> {
    list_items(list).flat_map(|item| range(item).unwrap_or_else(|| vec![item.to_owned()])).collect()
}

/// Reads `192.0.2.1-3` and `192.0.2.1-192.0.2.3`. Only the last number can differ.
fn range(item: &str) -> Option<Vec<String>> {
    let (start, end) = item.split_once('-')?;
    let [.., first] = start.parse::<Ipv4Addr>().ok()?.octets();
    let prefix = start.trim_end_matches(|c: char| c.is_ascii_digit());
    let last: u8 = end.strip_prefix(prefix).unwrap_or(end).parse().ok()?;
    (first <= last).then(|| (first..=last).map(|number| format!("{prefix}{number}")).collect())
}

/// The addresses and subnets in a list. The error is a sentence.
pub(crate) fn networks(list: &str) -> Result<BTreeSet<Network>, String> {
    let parse = |item: &String| item.parse().map_err(|why| format!("{item:?} {why}."));
    expand(list).iter().map(parse).collect()
}

/// The networks as a list that [`networks`] reads.
pub(crate) fn join<T: ToString>(networks: &BTreeSet<T>) -> String {
    networks.iter().map(ToString::to_string).join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_rising_range_of_the_last_number_is_expanded() {
        for (list, items) in [
            ("10.0.0.9-11", "10.0.0.9 10.0.0.10 10.0.0.11"),
            ("::1,10.0.0.254-10.0.0.255\n", "::1 10.0.0.254 10.0.0.255"),
            ("10.0.0.9-8", "10.0.0.9-8"),
            ("10.0.0.255-256", "10.0.0.255-256"),
            ("10.0.0.9-10.0.1.9", "10.0.0.9-10.0.1.9"),
            ("db-1", "db-1"),
        ] {
            assert_eq!(expand(list).join(" "), items);
        }
    }
}
