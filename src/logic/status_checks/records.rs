//! What the nodes have recorded about the runs that changed them, beside this folder's last run.

use crate::logic::{
    reconcile::folder_age::{ChangeHistory, FolderVersion, LastRun},
    record::change::Difference,
};

#[derive(Clone, Debug)]
pub struct Records {
    pub folder: FolderVersion,
    history: ChangeHistory,
    is_complete: bool,
}

impl Records {
    /// `outputs` are those of [`ChangeHistory::script`], on as many of the `members` as could be read.
    pub fn new(folder: FolderVersion, outputs: &[String], members: usize) -> Self {
        let is_complete = !outputs.is_empty() && outputs.len() == members;
        Self { folder, history: ChangeHistory::parse(outputs.iter()), is_complete }
    }

    /// Whether `up` would refuse the folder, which has these `differences`, as out of date. `None` if
    /// a node that could show this cannot be read, as without sudo.
    pub fn is_folder_older(&self, differences: &[Difference]) -> Option<bool> {
        if self.folder.last_run == LastRun::OnlyCopy {
            return Some(false);
        }
        let is_older = self.folder.is_older_than(&self.history, differences);
        (is_older || self.is_complete).then_some(is_older)
    }
}
