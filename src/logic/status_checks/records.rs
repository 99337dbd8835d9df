//! Tells who has caused a difference between the nodes and the folder, from the nodes' records.

use std::collections::BTreeMap;

use crate::{
    cluster::{MemberName, etcd::variable, firewall::Network},
    logic::{
        reconcile::folder_age::{ChangeHistory, FolderVersion, LastRun},
        record::change::{Difference, Subject},
        script::layout::{CLIENT_CERT, ROOT_USER_CERT},
        steps::applied::{AppliedRecord, NodeHistory},
        survey::Answer,
    },
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Origin {
    /// A run from a newer copy of the folder.
    NewerFolder,
    /// An edit in this folder, which is not applied yet.
    ThisFolder,
    /// No run explains the value.
    Hand,
}

/// The histories of the nodes that could be read, and the folder that they are compared with.
pub struct Records<'a> {
    folder: &'a FolderVersion,
    nodes: BTreeMap<&'a MemberName, &'a NodeHistory>,
    history: ChangeHistory,
    /// The last run on each member's node is known.
    is_complete: bool,
}

impl<'a> Records<'a> {
    /// `members` are those that are both in the folder and in the cluster.
    pub fn new(
        folder: &'a FolderVersion,
        nodes: BTreeMap<&'a MemberName, &'a NodeHistory>,
        members: &[&MemberName],
    ) -> Self {
        let runs = nodes.values().map(|node| {
            (node.last_run.found().cloned(), node.replaced.clone().unwrap_or_default())
        });
        let history = ChangeHistory::new(&runs.collect::<Vec<_>>());
        let mut records = Self { folder, nodes, history, is_complete: false };
        records.is_complete =
            !members.is_empty() && members.iter().all(|member| records.knows_last_run(member));
        records
    }

    /// Whether root could learn more on this node: its last run, or whether an edit of the folder
    /// would undo a newer one.
    pub fn needs_root(folder: &FolderVersion, node: &NodeHistory) -> bool {
        let is_settled = node.record.is_some() && folder.is_applied();
        !(node.is_read_as_root()
            || is_settled
            || node.last_run == Answer::Absent
            || folder.last_run == LastRun::OnlyCopy)
    }

    /// Whether `up` would refuse the folder, which has these `differences`, as out of date. `None` if
    /// a node that could show this cannot be read.
    pub(super) fn is_folder_older(&self, differences: &[Difference]) -> Option<bool> {
        if self.folder.last_run == LastRun::OnlyCopy {
            return Some(false);
        }
        let is_older = self.folder.is_older_than(&self.history, differences);
        (is_older || self.is_complete).then_some(is_older)
    }

    /// Who has given `node` its value in `difference`. `is_older` is from [`Self::is_folder_older`].
    /// `is_everywhere`: all nodes have that value, as after a finished run.
    pub(super) fn origin(
        &self,
        node: &MemberName,
        difference: &Difference,
        is_older: Option<bool>,
        is_everywhere: bool,
    ) -> Origin {
        let is_recorded = self.is_recorded(node, difference);
        let is_newer = match is_older {
            Some(true) => is_recorded.unwrap_or(is_everywhere && self.may_be_from_run(difference)),
            None => is_everywhere && self.folder.is_applied() && !self.knows_last_run(node),
            Some(false) => false,
        };

        if is_newer {
            Origin::NewerFolder
        } else if self.has_own_change() && is_recorded != Some(false) {
            Origin::ThisFolder
        } else {
            Origin::Hand
        }
    }

    /// Whether a newer folder has added or removed the member in `difference`; `None` if only a
    /// guess is possible.
    pub(super) fn has_changed_member(
        &self,
        difference: &Difference,
        is_older: Option<bool>,
    ) -> Option<bool> {
        let has_joined = difference.old.is_some();
        let url = difference.old.as_ref().or(difference.new.as_ref())?;
        let mut newest = self.newest().peekable();
        let has_record = newest.peek().is_some();

        if !is_older? {
            Some(false)
        } else if newest.any(|record| record.members.contains(url) == has_joined) {
            Some(true)
        } else if self.history.knows_replaced_values() {
            Some(self.is_undone(difference))
        } else {
            (has_record && self.is_complete).then_some(false)
        }
    }

    /// Why a firewall lacks the rule for a `client` in the folder.
    pub(super) fn origin_of_missing_rule(&self, client: Network) -> Origin {
        let missing = Difference::new(Subject::FirewallClient, None, Some(client.to_string()));
        let is_older = self.is_folder_older(std::slice::from_ref(&missing)) == Some(true);
        if is_older && self.may_be_from_run(&missing) {
            Origin::NewerFolder
        } else if self.folder.is_applied() {
            Origin::Hand
        } else {
            Origin::ThisFolder
        }
    }

    /// The value that the last run has left on `node`.
    pub(super) fn recorded(&self, node: &MemberName, subject: &Subject) -> Answer<String> {
        let record = self.nodes.get(node).and_then(|history| history.record.as_ref());
        record.map_or(Answer::Unknown, |record| value_in(record, subject))
    }

    pub(super) fn has_had_run(&self) -> bool {
        self.folder.last_file().is_some()
    }

    /// `None` if the node's own record does not tell.
    fn is_recorded(&self, node: &MemberName, difference: &Difference) -> Option<bool> {
        let on_node = Answer::or_absent(difference.old.clone());
        // A run that is killed can change a node, and record that only on the nodes before it.
        if self.newest().any(|record| value_in(record, &difference.subject) == on_node) {
            return Some(true);
        }
        let own = self.recorded(node, &difference.subject);
        (own != Answer::Unknown).then(|| own == on_node)
    }

    /// The records of the last run.
    fn newest(&self) -> impl Iterator<Item = &AppliedRecord> {
        let serial = |node: &NodeHistory| node.last_run.found().map(|file| file.serial);
        let newest = self.history.newest.as_ref().map(|file| file.serial);
        let nodes = self.nodes.values().filter(move |node| serial(node) == newest);
        nodes.filter_map(|node| node.record.as_ref())
    }

    /// Without a record, root still sees whether any run has replaced the folder's value.
    fn may_be_from_run(&self, difference: &Difference) -> bool {
        let is_tracked =
            matches!(difference.subject, Subject::Setting { .. } | Subject::FirewallClient);
        !is_tracked || !self.history.knows_replaced_values() || self.is_undone(difference)
    }

    fn is_undone(&self, difference: &Difference) -> bool {
        self.history.is_undone_by(self.folder.last_file(), difference)
    }

    fn has_own_change(&self) -> bool {
        self.has_had_run() && !self.folder.is_applied()
    }

    fn knows_last_run(&self, node: &MemberName) -> bool {
        self.nodes.get(node).is_some_and(|history| history.last_run != Answer::Unknown)
    }
}

fn value_in(record: &AppliedRecord, subject: &Subject) -> Answer<String> {
    let values = &record.values;
    let digest = |path| Answer::or_unknown(values.digests.get(path).cloned());
    match subject {
        Subject::Setting { flag } => record.setting(&variable(flag)),
        Subject::DataDir => record.setting("ETCD_DATA_DIR"),
        Subject::EtcdVersion => {
            Answer::or_unknown(values.release.map(|release| release.to_string()))
        }
        Subject::BackupTimer | Subject::BackupSetting { .. } => {
            Answer::or_absent(values.schedule.clone())
        }
        Subject::RootUserCertificate => digest(ROOT_USER_CERT),
        Subject::OperatorCertificate => digest(CLIENT_CERT),
        _ => Answer::Unknown,
    }
}
