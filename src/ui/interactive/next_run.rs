//! Decides what follows a run on the screen: another run, the wizard, or the end. Pure.

use std::{ops::ControlFlow, sync::Arc};

use crate::{
    app,
    logic::{
        findings::KeptSettings,
        record::{Intent, RunOutcome},
        steps::{Consents, Operation, Request},
    },
    ui::{
        screen::{Exit, OpenedFrom},
        terminal::Outcome,
    },
};

/// Where the user goes after the last run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NextAction {
    Exit(app::Exit),
    /// Return to the wizard.
    Back {
        /// The cluster has been up in this session, and was not reset since.
        is_up: bool,
    },
    /// Return to the wizard's list of machines.
    BackToNodes,
}

/// The run to show next, and what the earlier runs of this session mean for it.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub(super) struct NextRun {
    pub intent: Intent,
    /// The run starts without waiting at its plan.
    pub approved: bool,
    pub request: Arc<Request>,
    /// The plan that `--plan` names still applies.
    pub keeps_reviewed_plan: bool,
    /// The drill opens once the run has found the cluster healthy.
    pub opens_drill: bool,
    /// The run is the first of a new lab, and gets a new log.
    pub starts_over: bool,
    /// A change in the folder has caused the run, and not the user.
    pub is_automatic: bool,
    is_up: bool,
    /// The run's plan was opened from the Cluster page.
    is_from_cluster_page: bool,
    /// The consents of the command that began the session.
    command_consents: Consents,
    /// That command was an `up` that was approved in advance.
    is_approved_setup: bool,
}

impl NextRun {
    pub(super) fn new(intent: Intent, approved: bool, request: Arc<Request>) -> Self {
        Self {
            intent,
            approved,
            keeps_reviewed_plan: true,
            opens_drill: false,
            starts_over: false,
            is_automatic: false,
            is_up: false,
            is_from_cluster_page: false,
            // A later repair must not undo an upgrade in the file.
            command_consents: Consents {
                kept: KeptSettings::default(),
                ..request.consents.clone()
            },
            is_approved_setup: approved && intent == Intent::Up,
            request,
        }
    }

    /// Where Esc leads. `wizard_page` began the session, unless a command did.
    pub(super) fn opened_from(&self, wizard_page: Option<OpenedFrom>) -> Option<OpenedFrom> {
        let cluster_page = OpenedFrom::Cluster { in_wizard: wizard_page.is_some() };
        if self.is_from_cluster_page { Some(cluster_page) } else { wizard_page }
    }

    /// Takes in how the user has left this run, and becomes the following one, if there is any.
    pub(super) fn decide(
        &mut self,
        Outcome { exit, ended, request, .. }: Outcome,
    ) -> ControlFlow<NextAction> {
        let succeeded = matches!(ended, Some(RunOutcome::Succeeded | RunOutcome::WithWarnings));
        let was_reset = self.intent == Intent::Reset;
        self.opens_drill = exit == Exit::CheckForDrill;
        self.is_up = (self.is_up || succeeded) && !was_reset;
        self.is_from_cluster_page &= !was_reset;
        self.starts_over = false;
        self.is_automatic = exit == Exit::AutomaticCheck;

        match exit {
            Exit::Rerun if was_reset && ended == Some(RunOutcome::Succeeded) => {
                self.set_up_after_reset();
            }
            Exit::Rerun => {}
            Exit::UndoAll => self.reset(Operation::Reset { remove_packages: false }),
            Exit::StartOver => self.reset(Operation::Reset { remove_packages: true }),
            Exit::Check | Exit::CheckForDrill | Exit::AutomaticCheck => self.check(),
            // The Cluster page needs a new verdict.
            Exit::Back if self.is_from_cluster_page && !succeeded => self.check(),
            Exit::Repair => self.change(self.apply_request()),
            // The answer to a refused setup still belongs to the wizard, and Esc returns there.
            Exit::Requested
                if self.is_refused_setup(ended) && request.consents != Consents::default() =>
            {
                self.change(request);
                self.is_from_cluster_page = false;
            }
            Exit::Requested => self.change(request),
            Exit::Back => return ControlFlow::Break(NextAction::Back { is_up: self.is_up }),
            Exit::BackToNodes => return ControlFlow::Break(NextAction::BackToNodes),
            Exit::Saved => return ControlFlow::Break(NextAction::Exit(app::Exit::Success)),
            Exit::Quit | Exit::Done | Exit::Terminated => {
                let code = ended.map_or(app::Exit::Stopped, app::Exit::from);
                return ControlFlow::Break(NextAction::Exit(code));
            }
        }
        ControlFlow::Continue(())
    }

    fn is_refused_setup(&self, ended: Option<RunOutcome>) -> bool {
        ended == Some(RunOutcome::Refused) && !self.is_up && !self.is_from_cluster_page
    }

    fn reset(&mut self, operation: Operation) {
        self.intent = Intent::Reset;
        self.request = Arc::new(Request { operation, consents: self.request.consents.clone() });
        self.approved = true;
        self.keeps_reviewed_plan = false;
    }

    fn set_up_after_reset(&mut self) {
        self.starts_over = self.request.operation == Operation::Reset { remove_packages: true };
        self.approved = self.is_approved_setup && !self.starts_over;
        self.intent = Intent::Up;
        self.request = self.apply_request();
    }

    /// A check compares the cluster with its file, whatever the last run was asked to do.
    fn check(&mut self) {
        self.intent = Intent::Check;
        self.request = Arc::default();
        self.is_from_cluster_page = false;
    }

    fn change(&mut self, request: Arc<Request>) {
        self.intent = Intent::Up;
        self.request = request;
        self.is_from_cluster_page = true;
        self.approved = false;
        self.keeps_reviewed_plan = false;
    }

    /// A repair keeps the command's consents, but must never repeat its operation, such as a restore.
    fn apply_request(&self) -> Arc<Request> {
        Arc::new(Request { operation: Operation::Apply, consents: self.command_consents.clone() })
    }
}

#[cfg(test)]
mod tests;
