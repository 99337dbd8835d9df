//! The way back from a plan to the menu or the form that asked for it.
//!
//! Each run has its own screen, so the front end passes these pages from one screen to the next.

use std::mem::take;

use crate::ui::screen::{
    Exit, Model, PageId,
    cluster::pages::{changes::Changes, cluster::ClusterControl, edit::Edit},
};

/// The page that asked for a plan, with the user's answers.
#[derive(Debug)]
pub struct PlanOrigin {
    page: PageId,
    /// The selected node, which *Replace* is about.
    node: usize,
    changes: Changes,
    edit: Edit,
    cluster_focus: Option<ClusterControl>,
    /// The user has left the plan, so the next screen begins on that page.
    is_returning: bool,
}

impl Model {
    /// What the next screen has to [inherit](Self::inherit), after this one has closed with `exit`.
    pub fn take_origin(&mut self, exit: Exit) -> Option<Box<PlanOrigin>> {
        let asks_for_plan = exit == Exit::Requested
            && matches!(self.page, PageId::Changes | PageId::Edit | PageId::Backups);
        if asks_for_plan || exit == Exit::AutomaticCheck {
            return Some(Box::new(PlanOrigin {
                page: self.page,
                node: self.node,
                changes: take(&mut self.pages.cluster.changes),
                edit: take(&mut self.pages.cluster.edit),
                cluster_focus: self.pages.cluster.dashboard.picked(&self.cx, &self.live),
                is_returning: false,
            }));
        }

        // Once the plan has started, its edit is in the file.
        let mut origin = self.origin.take().filter(|_| !self.run.is_confirmed())?;
        origin.is_returning = exit == Exit::Back;
        matches!(exit, Exit::Back | Exit::Rerun | Exit::Requested).then_some(origin)
    }

    /// Keeps `origin` behind this screen's plan, or shows its page while the cluster is checked.
    pub fn inherit(&mut self, origin: Option<Box<PlanOrigin>>) {
        match origin {
            Some(origin) if origin.page == PageId::Cluster => {
                self.pages.cluster.dashboard.resumes_at = origin.cluster_focus;
            }
            Some(origin) if origin.is_returning => {
                self.page = origin.page;
                self.node = origin.node;
                self.pages.cluster.changes = origin.changes;
                self.pages.cluster.edit = origin.edit;
            }
            origin => self.origin = origin,
        }
    }

    /// Puts the reason for a refusal under the field that has caused it. Returns whether one has.
    pub(crate) fn blame_field(&mut self) -> bool {
        let origin = self.origin.as_mut().filter(|origin| origin.page == PageId::Edit);
        !self.cx.run.is_confirmed() && origin.is_some_and(|origin| origin.edit.on_refused(&self.cx))
    }

    /// Tells the form why its plan has ended.
    pub(crate) fn note_declined_key(&mut self, host: &str) {
        if let Some(origin) = self.origin.as_mut().filter(|origin| origin.page == PageId::Edit) {
            origin.edit.on_declined_key(host);
        }
    }
}
