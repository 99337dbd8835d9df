//! Relates the names in etcd's member list to those in the cluster file. They differ between an
//! import and the takeover, which renames the members.

use super::observation::KnownMember;
use crate::cluster::{
    Address, Member, MemberName,
    name::{GivenName, distinct_names},
    url::host_of,
};

impl KnownMember {
    /// Whether the entry has this name, or an import can have given it this name.
    pub fn may_be_called(&self, name: &MemberName) -> bool {
        !self.name.is_empty() && self.given_name().can_become(name)
    }

    /// Whether this is the entry of `member`'s machine. An entry with host names has only its name to
    /// go by.
    pub fn is_at(&self, member: &Member) -> bool {
        let addresses: Vec<_> =
            self.peer_urls.iter().filter_map(|url| Address::in_url(url)).collect();
        if addresses.is_empty() {
            self.may_be_called(&member.name)
        } else {
            addresses.contains(&member.address)
        }
    }

    fn given_name(&self) -> GivenName<'_> {
        let place = self.peer_urls.iter().filter_map(|url| host_of(url)).min();
        GivenName { name: &self.name, place: place.unwrap_or_default() }
    }
}

/// The members that have started, each with the name that an import gives it.
pub fn file_names(list: &[KnownMember]) -> Vec<(&KnownMember, MemberName)> {
    let started = list.iter().filter(|entry| !entry.name.is_empty());
    let given: Vec<_> = started.clone().map(KnownMember::given_name).collect();
    started.zip(distinct_names(&given)).collect()
}

/// The name that an import gives to `entry` of `list`. `None` if the member has never started.
pub fn file_name(entry: &KnownMember, list: &[KnownMember]) -> Option<MemberName> {
    file_names(list).into_iter().find(|(other, _)| *other == entry).map(|(_, name)| name)
}

/// The entry that has this name in the cluster file.
pub fn entry_called<'a>(name: &MemberName, list: &'a [KnownMember]) -> Option<&'a KnownMember> {
    let exact = list.iter().find(|entry| entry.name == name.as_str());
    exact.or_else(|| list.iter().find(|entry| entry.may_be_called(name)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::MemberId;

    fn list(names: &[&str]) -> Vec<KnownMember> {
        let entry = |(name, n): (&&str, u64)| KnownMember {
            id: MemberId(n),
            name: (*name).to_owned(),
            peer_urls: vec![format!("https://db{n}.example.org:2380")],
            client_urls: Vec::new(),
            learner: false,
        };
        names.iter().zip(1..).map(entry).collect()
    }

    #[test]
    fn each_entry_is_found_by_its_name_in_the_file_throughout_a_takeover() {
        for names in [["default"; 3], ["etcd_1", "etcd-1", "Etcd.1"], ["a.x", "a.y", "@"]] {
            let mut list = list(&names);
            let imported: Vec<_> = file_names(&list).into_iter().map(|(_, name)| name).collect();
            for (index, new_name) in imported.iter().enumerate() {
                let found = imported.iter().map(|name| entry_called(name, &list).unwrap().id.0);
                assert_eq!(Vec::from_iter(found), [1, 2, 3], "{list:?}");
                list[index].name = new_name.to_string();
            }
        }
    }

    #[test]
    fn a_member_that_has_never_started_gets_no_name_and_changes_no_other() {
        let list = list(&["", "Db"]);
        assert_eq!(file_names(&list), [(&list[1], "db".parse().unwrap())]);
        assert_eq!(entry_called(&"member-db1".parse().unwrap(), &list), None);
    }
}
