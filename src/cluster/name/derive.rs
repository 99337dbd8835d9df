//! Valid names from any text. etcd accepts any name for a member, even that of another member.

use itertools::Itertools;

use super::{ClusterName, MAX_LABEL_LEN, MemberName};
use crate::{base::words::without_accents, cluster::Digest};

/// The hexadecimal digits in the name of a member that nothing else tells from the others.
const DIGEST_LEN: usize = 12;

/// A member as etcd or a list of machines has it.
#[derive(Clone, Copy, Debug)]
pub struct GivenName<'a> {
    pub name: &'a str,
    /// Tells the member from those with a similar name, such as its host or its row's number.
    pub place: &'a str,
}

impl GivenName<'_> {
    /// Whether [`distinct_names`] can choose `name` for this member. That does not depend on the
    /// other members, which a takeover renames one by one.
    pub fn can_become(self, name: &MemberName) -> bool {
        self.candidates().contains(name) || self.last_resort() == *name
    }

    /// The best comes first. A valid name is its own first candidate.
    fn candidates(self) -> Vec<MemberName> {
        let [short, full] = [short_name(self.name), self.name].map(label);
        let stem = if short.is_empty() { "member" } else { &short };
        let placed = [short_name(self.place), self.place].map(|place| join(stem, &label(place)));

        let texts = [self.name.to_owned(), join(&short, ""), join(&full, "")];
        texts.into_iter().chain(placed).filter_map(|text| text.parse().ok()).collect()
    }

    fn last_resort(self) -> MemberName {
        let digest = Digest::of(format!("{}\n{}", self.name, self.place).as_bytes());
        MemberName(join("member", digest.as_str().get(..DIGEST_LEN).unwrap_or_default()))
    }
}

/// A different name for each member, whatever their order. A member keeps a valid name that only it
/// has. Any other name that several members could claim goes to none of them.
pub fn distinct_names(members: &[GivenName<'_>]) -> Vec<MemberName> {
    let choose = |member: &GivenName<'_>| {
        let is_free = |name: &MemberName| {
            let is_own = name.as_str() == member.name;
            let claims = |other: &&GivenName<'_>| {
                if is_own { other.name == member.name } else { other.can_become(name) }
            };
            members.iter().filter(claims).count() == 1
        };
        member.candidates().into_iter().find(is_free).unwrap_or_else(|| member.last_resort())
    };
    members.iter().map(choose).collect()
}

impl MemberName {
    /// `pg-node-01` for `PG_Node_01.example.org`. `None` if the text has no Latin letter or digit.
    pub fn derive(text: &str) -> Option<Self> {
        join(&label(short_name(text)), "").parse().ok()
    }
}

impl ClusterName {
    /// A valid `text` is the user's own choice. Any other becomes a name that is not taken.
    pub fn derive(text: &str, is_taken: impl Fn(&Self) -> bool) -> Self {
        if let Ok(name) = text.parse() {
            return name;
        }

        let stem = Some(label(text)).filter(|stem| !stem.is_empty());
        let stem = stem.as_deref().unwrap_or("etcd");
        let mut name = Self(join(stem, ""));
        let mut number = 1_u64;
        while is_taken(&name) {
            number += 1;
            name = Self(join(stem, &number.to_string()));
        }
        name
    }
}

/// The host of a full domain name. Any other text, such as `etcd-192.0.2.11`, is returned unchanged.
pub fn short_name(text: &str) -> &str {
    let Some((host, domain)) = text.split_once('.') else { return text };
    let is_label = |label: &str| {
        !label.is_empty() && label.chars().all(|c| c.is_alphanumeric() || "-_".contains(c))
    };
    let has_letter = |label: &str| label.contains(char::is_alphabetic);

    let labels: Vec<_> = domain.strip_suffix('.').unwrap_or(domain).split('.').collect();
    // A number after the host continues an address, as in `etcd-192.0.2.11.nip.io`.
    let is_domain = labels.iter().copied().all(is_label)
        && [labels.first(), labels.last()].into_iter().flatten().copied().all(has_letter);
    if is_domain && is_label(host) { host } else { text }
}

/// The text's Latin letters and digits, with a hyphen for each gap. It may be empty or too long.
fn label(text: &str) -> String {
    let plain = without_accents(text);
    plain.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).join("-")
}

/// Joins two results of [`label`] within the limit. The `stem` is cut first.
fn join(stem: &str, suffix: &str) -> String {
    fn cut(text: &str, len: usize) -> &str {
        text.get(..len).unwrap_or(text).trim_end_matches('-')
    }
    let suffix = cut(suffix, MAX_LABEL_LEN);
    let room = if suffix.is_empty() { MAX_LABEL_LEN } else { MAX_LABEL_LEN - 1 };
    let parts = [cut(stem, room.saturating_sub(suffix.len())), suffix];
    parts.into_iter().filter(|part| !part.is_empty()).join("-")
}

#[cfg(test)]
mod tests {
    use proptest::{prelude::*, test_runner::RngSeed};

    use super::*;

    fn given<'a>(
        names: &'a [impl AsRef<str>],
        places: &'a [impl AsRef<str>],
    ) -> Vec<GivenName<'a>> {
        let pairs = names.iter().zip(places);
        pairs
            .map(|(name, place)| GivenName { name: name.as_ref(), place: place.as_ref() })
            .collect()
    }

    #[test]
    fn a_name_changes_no_more_than_it_has_to() {
        let long = "a".repeat(70);
        let (first, second) = (format!("{long}1"), format!("{long}2"));
        let cut = format!("{0}-192-0-2-1 {0}-192-0-2-2", "a".repeat(53));
        let cases: [(&[&str], &str); 13] = [
            (&["n1", "1", "a--b"], "n1 1 a--b"),
            (&["etcd-192.0.2.11", "etcd@192.0.2.12"], "etcd-192-0-2-11 etcd-192-0-2-12"),
            (&["10.0.0.1", "etcd-10.0.0.2.nip.io"], "10-0-0-1 etcd-10-0-0-2-nip-io"),
            (&["Etcd_1.lab.example", "db.example.org."], "etcd-1 db"),
            (
                &["etcd.a.example", "etcd.b.example", "db.c.example"],
                "etcd-a-example etcd-b-example db",
            ),
            (&["db", "db.example"], "db db-example"),
            (&["etcd@db1.example.org"], "etcd-db1-example-org"),
            (&["etcd_1", "etcd-1", "Etcd.1"], "etcd-1-192-0-2-1 etcd-1 etcd-1-db3"),
            (&["default"; 3], "default-192-0-2-1 default-192-0-2-2 default-db3"),
            (&["München", "节点", "_._"], "munchen member-192-0-2-2 member-db3"),
            (&["/etc/cron.d/x", "../x"], "etc-cron-d-x x"),
            (&[&long], &"a".repeat(63)),
            (&[&first, &second], &cut),
        ];
        for (names, expected) in cases {
            let members = given(names, &["192.0.2.1", "192.0.2.2", "db3.example.org"]);
            assert_eq!(distinct_names(&members).iter().join(" "), expected);
        }
    }

    #[test]
    fn a_derived_cluster_name_is_free_and_a_chosen_one_is_kept() {
        let is_taken = |name: &ClusterName| ["prod", "etcd", "etcd-2"].contains(&name.as_str());
        let (long, cut) = ("a".repeat(70), "a".repeat(63));
        for (folder, expected) in [
            ("prod", "prod"),
            ("Prod", "prod-2"),
            ("Büro.example", "buro-example"),
            ("集群", "etcd-3"),
            (&long, &cut),
        ] {
            assert_eq!(ClusterName::derive(folder, is_taken).as_str(), expected);
        }
    }

    /// Few different parts, so that names resemble each other and those with a place.
    const NAME: &str = r"(a{61})?(a|A|ä|节|1|2|h|member|[-_.@ ]|\.org){0,4}|\PC{0,80}";

    proptest! {
        #![proptest_config(ProptestConfig {
            rng_seed: RngSeed::Fixed(1),
            ..ProptestConfig::default()
        })]

        #[test]
        fn derived_names_are_valid_distinct_and_independent_of_the_order(
            names in prop::collection::vec(NAME, 1..8),
            places in prop::collection::btree_set(r"(h{63})?[h12](\.[a-c12]){0,2}", 7),
        ) {
            let places = Vec::from_iter(places);
            let mut members = given(&names, &places);
            let derived = distinct_names(&members);

            prop_assert!(derived.iter().all_unique(), "{derived:?}");
            for (member, name) in members.iter().zip(&derived) {
                prop_assert_eq!(&name.as_str().parse::<MemberName>()?, name);
                prop_assert!(member.can_become(name));
                let is_alone = names.iter().filter(|other| *other == member.name).count() == 1;
                if is_alone && member.name.parse::<MemberName>().is_ok() {
                    prop_assert_eq!(name.as_str(), member.name);
                }
            }
            members.reverse();
            prop_assert!(distinct_names(&members).iter().rev().eq(&derived));
        }
    }
}
