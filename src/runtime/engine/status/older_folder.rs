//! Finds out whether a newer copy of the folder has changed the cluster, and then polls the members
//! that the cluster really has.

use std::{
    collections::BTreeSet,
    sync::{Arc, PoisonError},
};

use super::StatusReader;
use crate::{
    base::parallel::in_parallel,
    cluster::{Address, Member},
    event::observation::KnownMember,
    logic::{
        reconcile::folder_age::{ChangeHistory, LastRun},
        record::change::{Difference, Subject},
        status::{MemberStatus, Reach, Status},
    },
};

impl StatusReader {
    /// Whether `up` would refuse the folder, which has these `differences`, as out of date. `None` if
    /// a node that could show this cannot be read, as without sudo.
    pub fn is_folder_older(&self, status: &Status, differences: &[Difference]) -> Option<bool> {
        let folder = self.vault.folder_version();
        if folder.last_run == LastRun::OnlyCopy {
            return Some(false);
        }

        let in_file = status.members.iter().take(self.cluster().members.len());
        let members: Vec<_> = in_file.filter(|member| is_listed(member, status)).collect();
        let reachable = members.iter().filter(|member| member.reach != Reach::Unreachable);
        let records = self.read_change_records(reachable.map(|member| member.name.as_str()));

        if folder.is_older_than(&ChangeHistory::parse(records.iter()), differences) {
            return Some(true);
        }
        (!records.is_empty() && records.len() == members.len()).then_some(false)
    }

    /// The serial of the last run that has changed the nodes of these members, if any can be read.
    pub fn applied_serial(&self, members: &[&str]) -> Option<u64> {
        let records = self.read_change_records(members.iter().copied());
        ChangeHistory::parse(records.iter()).newest.map(|file| file.serial)
    }

    fn read_change_records<'a>(&self, members: impl Iterator<Item = &'a str>) -> Vec<String> {
        let read = |name: &str| self.read(&name.parse().ok()?, &ChangeHistory::script()).ok();
        in_parallel(members, read).into_iter().filter_map(|output| output.ok()?).collect()
    }

    /// If a newer folder has changed the member list, this poll and all later ones cover that list
    /// instead of the file's. `asked` has the member for each entry of `status`.
    pub(super) fn follow_newer_folder(&self, asked: &[Member], status: &mut Status) {
        let locked = self.vault.listed_members();
        // Only a member with a quorum is sure to have the current list.
        if !status.members.iter().any(MemberStatus::is_up)
            || peer_urls(status.member_list()) == peer_urls(locked)
        {
            return;
        }

        let answers = asked.iter().cloned().zip(status.members.iter().cloned());
        let (members, answers): (Vec<_>, Vec<_>) =
            answers.filter(|(_, answer)| is_listed(answer, status)).unzip();
        let differences = member_differences(&self.cluster().members, &members);
        if differences.is_empty() {
            return;
        }

        // This folder's own runs would have put the new list into its lock.
        let has_had_run = self.vault.folder_version().last_file().is_some();
        if self.is_folder_older(status, &differences).unwrap_or(has_had_run) {
            status.members = answers;
            let mut cluster = self.cluster.lock().unwrap_or_else(PoisonError::into_inner);
            Arc::make_mut(&mut cluster).members = members;
        }
    }
}

/// A member that has never started does not count, because it cannot be polled.
fn peer_urls(list: &[KnownMember]) -> BTreeSet<&String> {
    list.iter().filter(|entry| !entry.name.is_empty()).flat_map(|entry| &entry.peer_urls).collect()
}

/// Whether etcd's member list has an entry for this machine.
fn is_listed(member: &MemberStatus, status: &Status) -> bool {
    status.member_list().iter().any(|entry| {
        let has_address = |url: &String| match Address::in_url(url) {
            Some(address) => address == member.address,
            None => entry.name == member.name,
        };
        member.response.as_ref().is_ok_and(|seen| seen.id == entry.id)
            || entry.peer_urls.iter().chain(&entry.client_urls).any(has_address)
    })
}

/// The members that would leave and join if the file were applied.
fn member_differences(in_file: &[Member], in_cluster: &[Member]) -> Vec<Difference> {
    let url = |member: &Member| Some(member.address.peer_url());
    let leaving = in_cluster.iter().filter(|member| !in_file.contains(member));
    let joining = in_file.iter().filter(|member| !in_cluster.contains(member));
    leaving
        .map(|old| Difference::new(Subject::Member, url(old), None))
        .chain(joining.map(|new| Difference::new(Subject::Member, None, url(new))))
        .collect()
}
