//! The Welcome page: the main menu, known clusters, and the prerequisites for practice machines.

pub(crate) mod logo;
pub(crate) mod view;

use std::path::{Path, PathBuf};

use ratatui::buffer::Buffer;

use crate::{
    app::{cluster_list::Folder, known_clusters::ClusterSummary},
    logic::student::Student,
    pki::Verdict,
    runtime::practice::{self, Check},
    ui::screen::{
        frame::{
            Context, Controls, Destination, Exit, Focus, Form, Page, PageId, StepStatus, sidebar,
        },
        kit::{Command, KeyHint, Parts, RowWriter, Theme},
        wizard::{Answers, Effect, Outcome, WizardDialog, answers::draft::Draft},
    },
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Welcome {
    focus: Focus<MenuItem>,
    /// The answers of an unfinished wizard.
    pub unfinished: Option<Draft>,
    /// The user's clusters. Their order stays while the page is open.
    pub known: Vec<ClusterSummary>,
    /// The prerequisites for practice machines; empty until they have been checked.
    pub checks: Vec<Check>,
    /// Start practice as soon as the checks are done.
    pub practice_pending: bool,
    /// The command line has set the practice cluster's token, so no name is asked for.
    pub has_token: bool,
    /// How many practice machines exist, or the command line or the course asks for.
    pub machines: Option<usize>,
    /// The name to build practice machines for.
    pub student: Option<Student>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MenuItem {
    Practice,
    OwnServers,
    Import,
    /// Watch the recorded run.
    Watch,
    /// Continue an unfinished wizard.
    ResumeDraft,
    /// A listed cluster, by the path of its file.
    KnownCluster(PathBuf),
}

impl Welcome {
    /// The choices with their titles, in display order.
    fn choices(&self, cx: &Context) -> Vec<(MenuItem, String)> {
        let mut choices = vec![
            (MenuItem::Practice, "Practice on this computer".to_owned()),
            (MenuItem::OwnServers, "Set up your own servers".to_owned()),
        ];
        if cx.capabilities.import {
            choices.push((MenuItem::Import, "Open an existing cluster".to_owned()));
        }
        if cx.capabilities.watch {
            choices.push((MenuItem::Watch, "Watch a recorded run".to_owned()));
        }
        if let Some(draft) = &self.unfinished {
            choices.push((MenuItem::ResumeDraft, format!("Continue {}", draft.name())));
        }
        choices.extend(self.known.iter().map(|known| (menu_item(known), known.name.to_string())));
        choices
    }

    pub fn selected(&self, cx: &Context, answers: &Answers) -> Option<MenuItem> {
        self.selected_entry(cx, answers)
    }

    /// Selects a choice, if it is offered.
    pub fn select(&self, cx: &Context, answers: &Answers, item: &MenuItem) {
        if self.controls(cx, answers).index_of(item).is_some() {
            self.focus.set(item.clone());
        }
    }

    /// What the user has probably come for: the cluster whose file is `here`, in the current
    /// folder; an unfinished wizard; or another cluster. Practice is for a user with none of these.
    pub fn likeliest(&self, here: Option<&Path>) -> MenuItem {
        let is_in_use = |cluster: &&ClusterSummary| match cluster.folder {
            Folder::Known => true,
            // A file that was never set up may be a sample.
            Folder::New => !cluster.unfinished,
            Folder::Deleted => false,
        };
        here.and_then(|file| self.cluster(file))
            .map(menu_item)
            .or_else(|| self.unfinished.as_ref().map(|_| MenuItem::ResumeDraft))
            .or_else(|| self.known.iter().find(is_in_use).map(menu_item))
            .unwrap_or(MenuItem::Practice)
    }

    fn cluster(&self, file: &Path) -> Option<&ClusterSummary> {
        self.known.iter().find(|cluster| cluster.file == file)
    }

    fn selected_cluster(&self, cx: &Context, answers: &Answers) -> Option<&ClusterSummary> {
        let MenuItem::KnownCluster(file) = self.selected(cx, answers)? else { return None };
        self.cluster(&file)
    }

    /// Whether the selected choice is a real cluster, whose operator needs no lesson.
    fn is_about_production(&self, cx: &Context, answers: &Answers) -> bool {
        self.selected(cx, answers) == Some(MenuItem::Import)
            || self.selected_cluster(cx, answers).is_some_and(|cluster| !cluster.machines.is_lab())
    }

    /// The first check that keeps practice from starting.
    pub fn blocking_check(&self) -> Option<&Check> {
        self.checks.iter().find(|check| check.verdict == Verdict::Wrong)
    }

    /// Replaces the list, when the user returns to the page.
    pub(crate) fn set_clusters(
        &mut self,
        cx: &Context,
        answers: &Answers,
        clusters: Vec<ClusterSummary>,
    ) {
        self.known = clusters;
        if self.selected(cx, answers).is_none() {
            self.focus.set(self.likeliest(None));
        }
    }

    /// Updates a cluster in its row, or adds a row at the end.
    pub(crate) fn on_cluster_found(&mut self, cluster: ClusterSummary) {
        match self.known.iter_mut().find(|listed| listed.file == cluster.file) {
            Some(listed) => *listed = cluster,
            None => self.known.push(cluster),
        }
    }

    /// Stores the checks of this computer, and starts practice if the user is waiting for it.
    pub(crate) fn on_host_checked(
        &mut self,
        cx: &mut Context,
        answers: &mut Answers,
        checks: Vec<Check>,
    ) -> Vec<Effect> {
        self.checks = checks;
        if std::mem::take(&mut self.practice_pending) {
            self.request_practice(cx, answers)
        } else {
            Vec::new()
        }
    }

    fn has_machines(&self) -> bool {
        self.checks.iter().any(|check| check.label == practice::MACHINES_LABEL)
    }

    /// How many practice machines there are, or will be.
    pub(crate) fn machine_count(&self) -> usize {
        const BY_DEFAULT: usize = 5;
        self.machines.unwrap_or(BY_DEFAULT)
    }

    /// Whether new machines would replace the sample of `scripts/try`.
    pub(crate) fn has_sample(&self) -> bool {
        self.checks.iter().any(|check| check.label == practice::SAMPLE_LABEL)
    }

    /// Starts practice. If a prerequisite is missing, shows the remedy or offers to install it.
    fn request_practice(&mut self, cx: &mut Context, answers: &mut Answers) -> Vec<Effect> {
        if self.checks.is_empty() {
            self.practice_pending = true;
            return Vec::new();
        }
        if let Some(check) = self.blocking_check() {
            cx.notice = Some(format!("Not yet: {}. The remedy is shown above.", check.message));
            return Vec::new();
        }

        let checks = &self.checks;
        let missing: Vec<_> = checks.iter().flat_map(|check| &check.to_install).copied().collect();
        if missing.is_empty() && self.has_machines() {
            return answers.finish(Outcome::Practice);
        }
        let (packages, replaces_sample) = (missing.join(", "), self.has_sample());
        vec![Effect::AskLater(WizardDialog::Install { packages, replaces_sample })]
    }

    /// The user has agreed to build the machines.
    pub(crate) fn on_install(&self, answers: &mut Answers) -> Vec<Effect> {
        if !self.has_token && !self.has_machines() {
            return vec![Effect::Ask(WizardDialog::Student)];
        }
        answers.finish(Outcome::Practice)
    }
}

fn menu_item(cluster: &ClusterSummary) -> MenuItem {
    MenuItem::KnownCluster(cluster.file.clone())
}

impl Form<Answers> for Welcome {
    type Id = MenuItem;

    fn controls(&self, cx: &Context, _: &Answers) -> Controls<MenuItem> {
        let choices = self.choices(cx).into_iter();
        choices.fold(Controls::new(), |controls, (item, title)| controls.entry(item, title, ""))
    }

    fn focus(&self) -> &Focus<MenuItem> {
        &self.focus
    }

    fn activate(
        &mut self,
        cx: &mut Context,
        answers: &mut Answers,
        item: &MenuItem,
    ) -> Vec<Effect> {
        match item {
            MenuItem::OwnServers => vec![Effect::Open(Destination::Next)],
            MenuItem::Import => vec![Effect::Open(Destination::Page(PageId::Import))],
            MenuItem::Practice => self.request_practice(cx, answers),
            MenuItem::ResumeDraft => {
                // The draft's row goes away, and this one leads to its answers from now on.
                self.focus.set(MenuItem::OwnServers);
                self.unfinished.take().map_or_default(|draft| draft.restore(cx, answers))
            }
            MenuItem::Watch => answers.finish(Outcome::Watch),
            MenuItem::KnownCluster(file) => answers.finish(match self.cluster(file) {
                Some(ClusterSummary { folder: Folder::Deleted, name, .. }) => {
                    Outcome::Forget(name.clone())
                }
                _ => Outcome::KnownCluster(file.clone()),
            }),
        }
    }

    fn on_select(&mut self, _: &mut Context, _: &mut Answers, _: &MenuItem) -> Vec<Effect> {
        self.practice_pending = false;
        Vec::new()
    }
}

impl Page<Answers> for Welcome {
    fn key_hints(&self, cx: &Context, answers: &Answers) -> Vec<KeyHint> {
        let label = match (self.selected(cx, answers), self.selected_cluster(cx, answers)) {
            (_, Some(ClusterSummary { folder: Folder::Deleted, .. })) => "forget",
            (_, Some(ClusterSummary { unfinished: true, .. }))
            | (Some(MenuItem::ResumeDraft), _) => "continue",
            (Some(MenuItem::Practice), _) => "practice",
            (Some(MenuItem::OwnServers), _) => "start",
            (Some(MenuItem::Watch), _) => "watch",
            _ => "open",
        };
        vec![
            KeyHint::new(&[Command::Enter], label),
            KeyHint::arrows_up_down("choose"),
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Quit], "quit"),
        ]
    }

    fn handle_command(
        &mut self,
        _: &mut Context,
        _: &mut Answers,
        command: Command,
    ) -> Vec<Effect> {
        match command {
            Command::Quit | Command::Interrupt => vec![Effect::Exit(Exit::Quit)],
            _ => Vec::new(),
        }
    }

    fn status_line(&self, cx: &Context, answers: &Answers) -> String {
        if let Some(cluster) = self.selected_cluster(cx, answers) {
            return describe_opening(cluster).to_owned();
        }
        match self.selected(cx, answers) {
            Some(MenuItem::Practice) if self.practice_pending => {
                "Checking this computer first. Practice starts right after.".to_owned()
            }
            Some(MenuItem::Practice) if self.blocking_check().is_some() => {
                let demo = " Or watch a recorded run.";
                let demo = if cx.capabilities.watch { demo } else { "" };
                format!("Practice cannot start here yet: ✗ shows what to do.{demo}")
            }
            Some(MenuItem::ResumeDraft) => "Continues with all your answers.".to_owned(),
            _ => "Looking around changes nothing. quorate asks before it installs anything."
                .to_owned(),
        }
    }

    fn draw(
        &self,
        cx: &Context,
        answers: &Answers,
        theme: &Theme,
        parts: &Parts,
        buf: &mut Buffer,
    ) {
        view::draw(self, cx, answers, theme, RowWriter::new(parts.body, buf));
    }

    fn sidebar_title(&self, cx: &Context, answers: &Answers) -> String {
        if self.is_about_production(cx, answers) { "Why" } else { "Why an odd number?" }.to_owned()
    }

    fn has_picture(&self, cx: &Context, answers: &Answers) -> bool {
        !self.is_about_production(cx, answers)
    }

    fn draw_sidebar(&self, cx: &Context, answers: &Answers, _: &Theme, writer: &mut RowWriter<'_>) {
        if self.is_about_production(cx, answers) {
            writer.paragraph(
                "A cluster's page shows its health, and offers repairs, changes and backups.",
            );
        } else {
            sidebar::paragraphs(writer, &sidebar::quorum_help());
        }
    }

    fn breadcrumbs(&self, _: &Context, _: &Answers) -> Vec<(StepStatus, &'static str)> {
        vec![(StepStatus::Current, "Welcome")]
    }
}

/// What Enter does on a cluster's row.
fn describe_opening(cluster: &ClusterSummary) -> &'static str {
    if cluster.folder == Folder::Deleted {
        "Removes it from this list. Changes no machine."
    } else if cluster.is_switched_off {
        "Starts the machines, then checks every node and member."
    } else if cluster.unfinished {
        "Checks every machine, then asks you. Finished steps are not repeated."
    } else {
        "Checks every node and member. Changes nothing."
    }
}
