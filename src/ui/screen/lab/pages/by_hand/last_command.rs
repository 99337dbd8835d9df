//! Judges each command once the prompt is back, and builds the correction of a mistake.

use super::ByHand;
use crate::{
    logic::{
        findings::{
            Diagnosis,
            shell::{Correction, Prerequisite, ShellContext},
        },
        record::Event,
        script::{
            Step,
            layout::{CA, CERT, KEY},
            task_name,
        },
        training::handout,
    },
    runtime::engine::RunCommand,
    ui::screen::{
        frame::Context,
        lab::{Effect, LabState, repair_shell},
    },
};

impl ByHand {
    /// Called after shell output.
    pub(super) fn on_prompt(&mut self, cx: &Context, lab: &LabState) -> Vec<Effect> {
        let Some(prompt) = self.shell.terminal.prompt() else { return Vec::new() };
        let lines = self.shell.terminal.take_lines(&prompt);
        let is_first = self.shell.has_root_prompt.replace(prompt.ends_with('#')).is_none();

        if is_first && let Some(command) = repair_shell::redirect_etcdctl(cx, lab) {
            return self.send_input(cx, lab, (command + "\r").into_bytes());
        }
        if lines.is_empty() {
            return Vec::new();
        }
        self.judge(cx, lab, &lines.iter().map(String::as_str).collect::<Vec<_>>())
    }

    fn judge(&mut self, cx: &Context, lab: &LabState, lines: &[&str]) -> Vec<Effect> {
        let Some(node) = self.node(cx) else { return Vec::new() };
        let shell = ShellContext {
            node: &node.plan,
            members: cx.run.nodes.iter().map(|node| &node.plan).collect(),
            is_root: self.user(cx) == "root",
            is_lab: cx.is_lab(),
            lacks: self.missing_prerequisite(cx),
        };

        let is_verifying = self.step() == Some(Step::Verify) && self.watch_state(cx).is_some();
        let awaits_proof = (self.is_setup() || is_verifying) && !self.done(cx, lab);
        if awaits_proof && shell.lists_all_members(lines) {
            self.shell.mistake = None;
            return vec![Effect::Send(RunCommand::MembersListed(node.plan.name.clone()))];
        }

        self.shell.mistake = shell.find_mistake(lines);
        match self.shell_diagnosis(cx) {
            Some(found) if cx.running() => vec![self.record_mistake(&found)],
            _ => Vec::new(),
        }
    }

    fn record_mistake(&self, found: &Diagnosis) -> Effect {
        let mut events = vec![Event::ShellMistake { finding: Box::new(found.finding()) }];
        if let (Some(node), Some(step)) = (self.node.clone(), self.step()) {
            events.extend(handout::diagnosed_mistake(&node, step, found).map(Event::from));
        }
        Effect::Send(RunCommand::Record(events))
    }

    pub(super) fn shell_diagnosis(&self, cx: &Context) -> Option<Diagnosis> {
        Some(self.shell.mistake.as_ref()?.diagnosis.clone().for_cluster(&cx.cluster_arg()))
    }

    /// Who the shell runs as. That changes with `sudo -i`.
    pub(super) fn user<'a>(&self, cx: &'a Context) -> &'a str {
        let opens_as_root = !cx.is_lab() || self.step().is_none();
        match self.node.as_ref().and_then(|node| cx.run.logins.get(node)) {
            Some(user) if !self.shell.has_root_prompt.unwrap_or(opens_as_root) => user,
            _ => "root",
        }
    }

    /// The command that corrects the last one, if it belongs to this step.
    pub(super) fn correction(&self, cx: &Context) -> Option<String> {
        let address = self.node(cx)?.plan.address;
        let sudo = if self.user(cx) == "root" { "" } else { "sudo " };

        match self.shell.mistake.as_ref()?.correction? {
            Correction::Install => self.install_command(cx),
            Correction::UpdateAndInstall => {
                Some(format!("{sudo}apt-get update && {}", self.install_command(cx)?))
            }
            Correction::SetAddress => Some(format!("INTERNAL_IP={address}")),
            Correction::ListMembers if cx.is_lab() && self.step() == Some(Step::Verify) => {
                let files = format!("--cacert={CA} --cert={CERT} --key={KEY}");
                let endpoint = address.client_url();
                Some(format!("{sudo}etcdctl {files} --endpoints={endpoint} -w table member list"))
            }
            Correction::ListMembers => None,
        }
    }

    /// The correction, unless it does a task of the checklist.
    pub(super) fn correction_without_task(&self, cx: &Context, lab: &LabState) -> Option<String> {
        let is_apart = self.shell.mistake.as_ref()?.correction == Some(Correction::SetAddress);
        self.correction(cx).filter(|_| is_apart && !self.hides_command(cx, lab))
    }

    /// The checklist's open commands up to the installation, so that it causes no new mistake.
    fn install_command(&self, cx: &Context) -> Option<String> {
        let checklist = self.checklist(cx)?;
        let mut commands = Vec::new();
        for task in self.tasks(cx).into_iter().filter(|task| !task.has_passed) {
            commands.extend(checklist.command(&task.plan.id.name));
            if task.plan.id.name == task_name::PACKAGES {
                return Some(commands.join(" && "));
            }
        }
        None
    }

    fn missing_prerequisite(&self, cx: &Context) -> Option<Prerequisite> {
        let mut open = self.tasks(cx).into_iter().filter(|task| !task.has_passed);
        open.find_map(|task| match (task.plan.id.step, task.plan.id.name.as_str()) {
            (Step::Install, task_name::LISTS) => Some(Prerequisite::PackageLists),
            (Step::Configure, _) => Some(Prerequisite::Configuration),
            _ => None,
        })
    }
}
