//! Lists of addresses, as the user types them.

use std::collections::BTreeSet;

use itertools::Itertools;

use crate::{
    cluster::{file::edit::list_items, firewall::Network},
    logic::machine_list::range,
};

/// The items of a list, with each range replaced by its addresses.
pub(crate) fn expand(list: &str) -> Vec<String> {
    list_items(list)
        .flat_map(|item| range::addresses(item).unwrap_or_else(|| vec![item.to_owned()]))
        .collect()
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
