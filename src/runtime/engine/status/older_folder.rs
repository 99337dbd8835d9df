//! Reads the nodes' records of the runs that changed them. If a newer copy of the folder has changed
//! the members, the polls then cover those that the cluster really has.

use std::{
    collections::BTreeMap,
    sync::{Arc, PoisonError},
};

use super::{StatusReader, without_root};
use crate::{
    base::parallel::in_parallel,
    cluster::{Member, MemberName},
    logic::{
        reconcile::folder_age::FolderVersion,
        script::Script,
        status::{Reach, Status},
        status_checks::{members, records::Records},
        steps::applied::NodeHistory,
        survey::RUNS_AS_ROOT,
    },
};

impl StatusReader {
    /// The serial of the last run that has changed the nodes of these members, if any can be read.
    pub fn applied_serial(&self, members: &[&str]) -> Option<u64> {
        let cluster = self.cluster();
        let asked = cluster.members.iter().filter(|member| members.contains(&member.name.as_str()));
        let histories = self.read_histories(asked, &self.vault.folder_version());
        histories.values().filter_map(|history| Some(history.last_run.found()?.serial)).max()
    }

    /// Uses sudo only where the public record does not suffice.
    fn read_histories<'a>(
        &self,
        members: impl Iterator<Item = &'a Member>,
        folder: &FolderVersion,
    ) -> BTreeMap<MemberName, NodeHistory> {
        let script = Script::builder().include(RUNS_AS_ROOT).include(NodeHistory::script()).build();
        let read = |member: &Member| {
            let public = without_root::read(self.connector.as_deref()?, member, &script);
            let public = public.map(|output| NodeHistory::parse(&output));
            let history = if public.as_ref().is_none_or(|node| Records::needs_root(folder, node)) {
                self.read(&member.name, &script)
                    .ok()
                    .map(|output| NodeHistory::parse(&output))
                    .or(public)
            } else {
                public
            };
            Some((member.name.clone(), history?))
        };
        in_parallel(members, read).into_iter().filter_map(|history| history.ok()?).collect()
    }

    /// If a newer folder has changed the member list, this poll and all later ones cover that list
    /// instead of the file's. `asked` has the member for each entry of `status`.
    pub(super) fn follow_newer_folder(&self, asked: &[Member], status: &mut Status) {
        let in_file = &self.cluster().members;
        let locked = self.vault.listed_members();
        let Some(listed) = members::changed_list(in_file, locked, asked, status) else { return };

        let folder = self.vault.folder_version();
        let in_both = members::in_both(in_file, status);
        let reachable = in_file.iter().zip(&status.members).filter(|(member, answer)| {
            answer.reach != Reach::Unreachable && in_both.contains(&&member.name)
        });
        let histories = self.read_histories(reachable.map(|(member, _)| member), &folder);
        let records = Records::new(&folder, histories.iter().collect(), &in_both);

        let expected = members::expected(in_file, &listed, &records);
        members::arrange(status, asked, &expected);
        let mut cluster = self.cluster.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::make_mut(&mut cluster).members = expected;
    }
}
