//! Reads the nodes' records of the runs that changed them. If a newer copy of the folder has changed
//! the members, the polls then cover those that the cluster really has.

use std::sync::{Arc, PoisonError};

use super::StatusReader;
use crate::{
    base::parallel::in_parallel,
    cluster::Member,
    logic::{
        reconcile::folder_age::{ChangeHistory, LastRun},
        status::{Reach, Status},
        status_checks::{members, records::Records},
    },
};

impl StatusReader {
    /// The records of the nodes that are both in the file and in the cluster. Reading them takes root.
    pub fn read_change_records(&self, status: &Status) -> Records {
        let folder = self.vault.folder_version();
        if folder.last_run == LastRun::OnlyCopy {
            return Records::new(folder, &[], 0);
        }

        let in_file = status.members.iter().take(self.cluster().members.len());
        let listed: Vec<_> = in_file.filter(|member| members::is_listed(member, status)).collect();
        let reachable = listed.iter().filter(|member| member.reach != Reach::Unreachable);
        let outputs = self.read_histories(reachable.map(|member| member.name.as_str()));
        Records::new(folder, &outputs, listed.len())
    }

    /// The serial of the last run that has changed the nodes of these members, if any can be read.
    pub fn applied_serial(&self, members: &[&str]) -> Option<u64> {
        let outputs = self.read_histories(members.iter().copied());
        ChangeHistory::parse(outputs.iter()).newest.map(|file| file.serial)
    }

    fn read_histories<'a>(&self, members: impl Iterator<Item = &'a str>) -> Vec<String> {
        let read = |name: &str| self.read(&name.parse().ok()?, &ChangeHistory::script()).ok();
        in_parallel(members, read).into_iter().filter_map(|output| output.ok()?).collect()
    }

    /// If a newer folder has changed the member list, this poll and all later ones cover that list
    /// instead of the file's. `asked` has the member for each entry of `status`.
    pub(super) fn follow_newer_folder(&self, asked: &[Member], status: &mut Status) {
        let in_file = &self.cluster().members;
        let locked = self.vault.listed_members();
        let Some(listed) = members::changed_list(in_file, locked, asked, status) else { return };

        let expected = members::expected(in_file, &listed, &self.read_change_records(status));
        members::arrange(status, asked, &expected);
        let mut cluster = self.cluster.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::make_mut(&mut cluster).members = expected;
    }
}
