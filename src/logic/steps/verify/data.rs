//! Compares the members' data, through the hash that each one calculates over its keys.

use std::collections::BTreeMap;

use itertools::Itertools;

use super::stall::Position;
use crate::{
    base::words::list,
    cluster::{MemberName, quorum},
    logic::{
        findings::{Diagnosis, Fix, Key, found, values},
        survey::response::DataHash,
    },
};

/// The largest set of hashes that cover the same revisions. Only those can be compared.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Comparison<'a> {
    hashes: Vec<(&'a MemberName, DataHash)>,
    /// The size of the cluster.
    members: usize,
    positions: BTreeMap<&'a MemberName, Position>,
}

impl<'a> Comparison<'a> {
    pub fn new(hashes: impl Iterator<Item = (&'a MemberName, DataHash)>, members: usize) -> Self {
        let mut by_range: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (name, hash) in hashes {
            by_range.entry((hash.revision, hash.compacted)).or_default().push((name, hash));
        }
        let mut hashes = by_range.into_values().max_by_key(Vec::len).unwrap_or_default();
        hashes.sort_by_key(|(name, _)| *name);
        Self { hashes, members, positions: BTreeMap::new() }
    }

    /// Adds the members' current positions, which show whether one has writes that the others lack.
    #[must_use]
    pub fn with_positions(self, all: impl Iterator<Item = (&'a MemberName, Position)>) -> Self {
        Self { positions: all.collect(), ..self }
    }

    pub fn includes(&self, name: &MemberName) -> bool {
        self.hashes.iter().any(|(member, _)| *member == name)
    }

    /// The members that have the same data, if they are a quorum.
    pub fn majority(&self) -> Vec<&'a MemberName> {
        self.groups()
            .into_iter()
            .find(|group| group.len() >= quorum(self.members))
            .unwrap_or_default()
    }

    /// For each member, those that have the same data, including itself. A hash covers only the
    /// revisions that all members have, so equal hashes prove no more than a shared past.
    fn groups(&self) -> Vec<Vec<&'a MemberName>> {
        let trusts_positions = self.has_different_hashes() || self.has_member_left_behind();
        let have_parted = |a, b| trusts_positions && (self.outruns(a, b) || self.outruns(b, a));
        let sharing = |(name, hash): &(&'a MemberName, DataHash)| {
            let same = self.hashes.iter().filter(|(_, other)| other == hash);
            same.map(|(other, _)| *other).filter(|other| !have_parted(*name, *other)).collect()
        };
        self.hashes.iter().map(sharing).collect()
    }

    fn has_different_hashes(&self) -> bool {
        !self.hashes.iter().map(|(_, hash)| hash).all_equal()
    }

    /// Whether a member is still at the hashed revision, and another outruns it. A member that is
    /// applying writes can report an older revision than its index has, but one at rest cannot.
    fn has_member_left_behind(&self) -> bool {
        self.hashes.iter().any(|(name, hash)| {
            self.positions.get(name).is_some_and(|at| at.revision == hash.revision)
                && self.hashes.iter().any(|(other, _)| self.outruns(other, name))
        })
    }

    /// Whether `member` has revisions that `other` will never get from the Raft log.
    fn outruns(&self, member: &MemberName, other: &MemberName) -> bool {
        let positions = self.positions.get(member).zip(self.positions.get(other));
        positions.is_some_and(|(at, theirs)| {
            // etcd counts an entry's revision just before it counts the entry as applied.
            Position { revision: at.revision.saturating_sub(1), ..*at }.is_ahead_of(*theirs)
        })
    }

    /// Whether every member has given a hash, and all are the same.
    pub fn is_unanimous(&self) -> bool {
        let mut agreeing = self.majority();
        agreeing.dedup();
        self.members > 1 && agreeing.len() == self.members && self.outvoted().is_empty()
    }

    /// The members whose data differs from the data that a quorum shares.
    pub fn outvoted(&self) -> Vec<&'a MemberName> {
        let majority = self.majority();
        let names = self.hashes.iter().map(|(name, _)| *name);
        names.filter(|name| !majority.is_empty() && !majority.contains(name)).collect()
    }

    /// The finding for an outvoted member with more revisions than the quorum. `up` refuses to move
    /// such data aside.
    fn newer_data(&self) -> Option<Diagnosis> {
        let positions =
            self.hashes.iter().filter_map(|(name, _)| Some((*name, *self.positions.get(name)?)));
        let outvoted = self.outvoted();
        let (odd, quorum): (Vec<_>, Vec<_>) = positions.partition(|(n, _)| outvoted.contains(n));

        let (other, ours) = quorum.iter().max_by_key(|(_, at)| at.revision)?;
        let is_ahead = |at: &Position| {
            at.revision > ours.revision && quorum.iter().any(|(_, theirs)| at.is_ahead_of(*theirs))
        };
        let (node, theirs) = odd.iter().find(|(_, at)| is_ahead(at))?;
        let values = values!(theirs = theirs.revision, ours = ours.revision, other = other);
        Some(found(Key::DATA_DIFFERS_NEWER, Some(node), values))
    }

    /// Returns `None` if all members have the same data.
    pub fn finding(&self) -> Option<Diagnosis> {
        let groups = self.groups();
        let odd = self.outvoted();
        let key = if !odd.is_empty() {
            Key::DATA_DIFFERS
        } else if groups.iter().any(|group| group.len() == self.hashes.len()) || groups.is_empty() {
            return None;
        } else if groups.len() == self.members && groups.iter().all(|group| group.len() == 1) {
            Key::DATA_DIFFERS_NO_TWO
        } else {
            Key::DATA_DIFFERS_NO_MAJORITY
        };
        let node = if let [only] = odd[..] { Some(only) } else { None };
        let finding = found(key, node, values!(nodes = list(&odd)));
        let nodes: Vec<_> = odd.into_iter().cloned().collect();
        let finding =
            if nodes.is_empty() { finding } else { finding.with_fix(Fix::MoveAside { nodes }) };
        let finding = self.newer_data().unwrap_or(finding);

        let line = |(name, data): &(&MemberName, DataHash)| {
            let later = self.positions.get(name).filter(|at| at.revision > data.revision);
            let later = later.map_or_default(|at| format!("; now at revision {}", at.revision));
            format!("{name}: hash {} at revision {}{later}", data.hash, data.revision)
        };
        Some(finding.with_evidence(self.hashes.iter().map(line).collect()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each entry is a revision, a compacted revision and a hash.
    fn remedy(hashes: &[(u64, i64, u64)], members: usize) -> Option<String> {
        remedy_at(hashes, members, |_| None)
    }

    fn remedy_at(
        hashes: &[(u64, i64, u64)],
        members: usize,
        position: impl Fn(&MemberName) -> Option<Position>,
    ) -> Option<String> {
        let names: Vec<MemberName> = (1..=5).map(|n| format!("n{n}").parse().unwrap()).collect();
        let hashes = hashes.iter().map(|&(revision, compacted, hash)| DataHash {
            revision,
            compacted,
            hash,
        });
        let comparison = Comparison::new(names.iter().zip(hashes), members)
            .with_positions(names.iter().filter_map(|name| Some((name, position(name)?))));
        comparison.finding().map(|finding| finding.for_cluster("prod").finding().remedy)
    }

    #[test]
    fn data_is_equal_only_with_the_same_hash_from_every_member() {
        let names: Vec<MemberName> = (1..=3).map(|n| format!("n{n}").parse().unwrap()).collect();
        let is_unanimous = |hashes: &[(usize, u64)]| {
            let hashes = hashes.iter().map(|&(member, hash)| {
                (&names[member], DataHash { revision: 9, compacted: -1, hash })
            });
            Comparison::new(hashes, 3).is_unanimous()
        };

        assert!(is_unanimous(&[(0, 7), (1, 7), (2, 7)]));
        assert!(!is_unanimous(&[(0, 7), (1, 7), (2, 8)]));
        assert!(!is_unanimous(&[(0, 7), (1, 7), (1, 7)]));
        assert!(!is_unanimous(&[]));
    }

    #[test]
    fn only_hashes_of_the_same_revisions_are_compared() {
        assert_eq!(remedy(&[(9, -1, 7); 3], 3), None);
        assert_eq!(remedy(&[(9, -1, 7), (9, -1, 7), (10, -1, 8)], 3), None);
        assert_eq!(remedy(&[(9, -1, 7), (9, -1, 7), (9, 4, 8)], 3), None);
        assert_eq!(remedy(&[], 3), None);
    }

    #[test]
    fn data_that_up_would_refuse_to_move_gets_other_advice() {
        let cases = [(100, 93, true), (100, 92, false), (101, 93, false), (101, 94, true)];
        for (index, revision, is_newer) in cases {
            let position = |name: &MemberName| match name.as_str() {
                "n3" => Some(Position { index, revision }),
                _ => Some(Position { index: 100, revision: 92 }),
            };
            let remedy = remedy_at(&[(9, -1, 7), (9, -1, 7), (9, -1, 8)], 3, position).unwrap();
            assert_eq!(remedy.contains("--move-aside n3"), !is_newer, "{remedy}");
            assert_eq!(remedy.contains("quorate restore FILE prod"), is_newer, "{remedy}");
        }
    }

    #[test]
    fn a_shared_past_is_no_agreement() {
        let names: Vec<MemberName> = (1..=3).map(|n| format!("n{n}").parse().unwrap()).collect();
        // Each member has a hash at revision 11, a Raft index, and a current revision.
        let key = |members: [(u64, u64, u64); 3]| {
            let hashes = members.map(|(hash, ..)| DataHash { revision: 11, compacted: -1, hash });
            let positions = members.map(|(_, index, revision)| Position { index, revision });
            let comparison = Comparison::new(names.iter().zip(hashes), 3)
                .with_positions(names.iter().zip(positions));
            assert_eq!(comparison.is_unanimous(), comparison.finding().is_none());
            comparison.finding().map(|found| (found.key, comparison.outvoted().len()))
        };
        let no_two = Some(("data-differs/no-two".to_owned(), 0));
        let outvoted = Some(("data-differs".to_owned(), 1));

        assert_eq!(key([(8, 9, 11), (7, 10, 21), (7, 9, 31)]), no_two);
        assert_eq!(key([(7, 9, 11), (7, 10, 21), (7, 9, 31)]), no_two);
        assert_eq!(key([(8, 9, 11), (7, 10, 21), (7, 9, 21)]), outvoted);
        assert_eq!(key([(7, 9, 11), (7, 10, 21), (7, 9, 21)]), outvoted);

        // Clients keep writing, and the members are asked at different moments.
        assert_eq!(key([(8, 9, 11), (7, 19, 21), (7, 29, 31)]), outvoted);
        assert_eq!(key([(7, 9, 11), (7, 19, 21), (7, 29, 32)]), None);
        assert_eq!(key([(7, 19, 15), (7, 19, 21), (7, 29, 31)]), None);
    }

    #[test]
    fn a_member_is_named_only_if_a_quorum_outvotes_it() {
        let (good, bad) = ((9, -1, 7), (9, -1, 8));
        let named = remedy(&[good, bad, good], 3).unwrap();
        assert!(named.ends_with("quorate up prod --move-aside n2"), "{named}");
        let both = remedy(&[good, bad, good, bad, good], 5).unwrap();
        assert!(both.ends_with("--move-aside n2 --move-aside n4"), "{both}");
        for (hashes, members) in [(&[good, bad][..], 3), (&[good, bad, good], 5)] {
            assert!(!remedy(hashes, members).unwrap().contains("--move-aside"));
        }
    }
}
