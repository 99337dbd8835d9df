//! The Welcome page: the main menu, known clusters, and the prerequisites for practice machines.

pub(crate) mod view;

use std::cmp::Reverse;

use ratatui::buffer::Buffer;

use crate::{
    app::known_clusters::ClusterSummary,
    pki::Verdict,
    runtime::practice::{self, Check},
    ui::screen::{
        Choice, Context, Destination, Dialog, DialogKind, Effect, Exit, MenuItem, Page, PageId,
        StepStatus,
        answers::draft::Draft,
        input::{key_hints::KeyHint, keymap::Command, mouse},
        widgets::{layout::Parts, row_writer::RowWriter, sidebar, theme::Theme},
    },
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Welcome {
    /// Index into [`Welcome::choices`].
    pub choice: usize,
    /// The answers of an unfinished wizard.
    pub unfinished: Option<Draft>,
    /// Clusters from earlier runs, the least healthy first.
    pub known: Vec<ClusterSummary>,
    /// The prerequisites for practice machines; empty until they have been checked.
    pub checks: Vec<Check>,
    /// Start practice as soon as the checks are done.
    pub practice_pending: bool,
    /// Whether the user has moved the selection, which turns off automatic selection.
    pub has_user_selection: bool,
    /// The command line has set the practice cluster's token, so no name is asked for.
    pub has_token: bool,
}

impl Welcome {
    /// The available choices, in display order.
    pub fn choices(&self, cx: &Context) -> Vec<MenuItem> {
        let mut choices = vec![MenuItem::Practice, MenuItem::OwnServers];
        if cx.capabilities.import {
            choices.push(MenuItem::Import);
        }
        if cx.capabilities.watch {
            choices.push(MenuItem::Watch);
        }
        if self.unfinished.is_some() {
            choices.push(MenuItem::ResumeDraft);
        }
        choices.extend(self.known.iter().map(menu_item));
        choices
    }

    pub fn selected(&self, cx: &Context) -> Option<MenuItem> {
        self.choices(cx).into_iter().nth(self.choice)
    }

    /// Selects a choice, if it is offered.
    pub fn select(&mut self, cx: &Context, item: &MenuItem) {
        if let Some(index) = self.choices(cx).iter().position(|choice| choice == item) {
            self.choice = index;
        }
    }

    /// Selects what most needs attention, unless the user has made a selection: a cluster with
    /// problems, an unfinished wizard, or any other cluster. Practice comes first only if there is
    /// none of these.
    pub fn select_most_urgent(&mut self, cx: &Context) {
        if self.has_user_selection {
            return;
        }

        let item = match self.known.first() {
            Some(worst) if worst.verdict != Verdict::Ok => menu_item(worst),
            _ if self.unfinished.is_some() => MenuItem::ResumeDraft,
            Some(healthy) => menu_item(healthy),
            None => MenuItem::Practice,
        };
        self.select(cx, &item);
    }

    /// The first check that keeps practice from starting.
    pub fn blocking_check(&self) -> Option<&Check> {
        self.checks.iter().find(|check| check.verdict == Verdict::Wrong)
    }

    /// Adds or updates a cluster: the worst first, then the newest. Keeps the user's selection.
    pub fn add_known_cluster(&mut self, cx: &Context, cluster: ClusterSummary) {
        let before = self.selected(cx);

        self.known.retain(|listed| listed.name != cluster.name);
        self.known.push(cluster);
        self.known.sort_by_key(|cluster| {
            Reverse((cluster.verdict, cluster.unfinished, cluster.timestamp.clone()))
        });

        match before {
            Some(before) if self.has_user_selection => self.select(cx, &before),
            _ => self.select_most_urgent(cx),
        }
    }

    /// Stores the checks of this computer, and starts practice if the user is waiting for it.
    pub(crate) fn on_host_checked(&mut self, cx: &mut Context, checks: Vec<Check>) -> Vec<Effect> {
        self.checks = checks;
        if std::mem::take(&mut self.practice_pending) {
            self.request_practice(cx)
        } else {
            Vec::new()
        }
    }

    fn has_machines(&self) -> bool {
        self.checks.iter().any(|check| check.label == practice::MACHINES_LABEL)
    }

    /// Whether new machines would replace the sample of `scripts/try`.
    pub(crate) fn has_sample(&self) -> bool {
        self.checks.iter().any(|check| check.label == practice::SAMPLE_LABEL)
    }

    /// Starts practice. If a prerequisite is missing, shows the remedy or offers to install it.
    fn request_practice(&mut self, cx: &mut Context) -> Vec<Effect> {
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
            return start_practice(cx);
        }
        let install = Dialog::install(missing.join(", "), self.has_sample());
        cx.dialogs.push_back(install);
        Vec::new()
    }

    /// Carries out the choice that Enter was pressed on.
    fn open_selected(&mut self, cx: &mut Context) -> Vec<Effect> {
        match self.selected(cx) {
            Some(MenuItem::OwnServers) => vec![Effect::Open(Destination::Next)],
            Some(MenuItem::Import) => vec![Effect::Open(Destination::Page(PageId::Import))],
            Some(MenuItem::Practice) => self.request_practice(cx),
            Some(MenuItem::ResumeDraft) => {
                self.unfinished.take().map(|draft| draft.restore(cx)).unwrap_or_default()
            }
            item => {
                cx.menu_choice = item;
                vec![Effect::Exit(Exit::MenuChoice)]
            }
        }
    }
}

fn menu_item(cluster: &ClusterSummary) -> MenuItem {
    MenuItem::KnownCluster(cluster.name.clone(), cluster.unfinished)
}

crate::ui::screen::input::form::without_controls!(Welcome);

impl Page for Welcome {
    fn key_hints(&self, cx: &Context) -> Vec<KeyHint> {
        let label = match self.selected(cx) {
            Some(MenuItem::Practice) => "practice",
            Some(MenuItem::OwnServers | MenuItem::NewCluster(_)) => "start",
            Some(MenuItem::Watch) => "watch",
            Some(MenuItem::ResumeDraft | MenuItem::KnownCluster(_, true)) => "continue",
            Some(MenuItem::Import | MenuItem::Imported(_) | MenuItem::KnownCluster(_, false)) => {
                "open"
            }
            None => "choose",
        };
        vec![
            KeyHint::new(&[Command::Enter], label),
            KeyHint::arrows_up_down("choose"),
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Quit], "quit"),
        ]
    }

    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        let last = self.choices(cx).len().saturating_sub(1);
        let index = self.choice;
        self.practice_pending = false;
        self.has_user_selection |= matches!(command, Command::Up | Command::Down | Command::Enter);

        match command {
            Command::Up => self.choice = index.saturating_sub(1),
            Command::Down => self.choice = (index + 1).min(last),
            Command::Quit | Command::Interrupt => return vec![Effect::Exit(Exit::Quit)],
            Command::Enter => return self.open_selected(cx),
            _ => {}
        }
        Vec::new()
    }

    fn select(&mut self, _: &mut Context, index: usize) -> bool {
        self.has_user_selection = true;
        self.practice_pending = false;
        mouse::select(&mut self.choice, index)
    }

    fn status_line(&self, cx: &Context) -> String {
        match self.selected(cx) {
            Some(MenuItem::Practice) if self.practice_pending => {
                "Checking this computer first. Practice starts right after.".to_owned()
            }
            Some(MenuItem::Practice) if self.blocking_check().is_some() => {
                let demo = " Or watch a recorded run.";
                let demo = if cx.capabilities.watch { demo } else { "" };
                format!("Practice cannot start here yet: ✗ shows what to do.{demo}")
            }
            Some(MenuItem::ResumeDraft) => "Continues with all your answers.".to_owned(),
            Some(MenuItem::KnownCluster(name, _))
                if self.known.iter().any(|k| k.name == name && k.is_switched_off) =>
            {
                "Starts the machines, then checks every node and member.".to_owned()
            }
            Some(MenuItem::KnownCluster(_, true)) => {
                "Checks every machine, then asks you. Finished steps are not repeated.".to_owned()
            }
            Some(MenuItem::KnownCluster(..)) => {
                "Checks every node and member. Changes nothing.".to_owned()
            }
            _ => "Looking around changes nothing. quorate asks before it installs anything."
                .to_owned(),
        }
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(self, cx, theme, RowWriter::new(parts.body, buf));
    }

    fn sidebar_title(&self, _: &Context) -> String {
        "Why an odd number?".to_owned()
    }

    fn draw_sidebar(&self, _: &Context, _: &Theme, writer: &mut RowWriter<'_>) {
        sidebar::paragraphs(writer, &sidebar::quorum_help());
    }

    fn on_answer(&mut self, cx: &mut Context, _: DialogKind, choice: Choice) -> Vec<Effect> {
        match choice {
            Choice::Install if !self.has_token && !self.has_machines() => {
                cx.dialogs.push_front(Dialog::student());
                Vec::new()
            }
            Choice::Install | Choice::Submit => start_practice(cx),
            _ => Vec::new(),
        }
    }

    fn breadcrumbs(&self, _: &Context) -> Vec<(StepStatus, &'static str)> {
        vec![(StepStatus::Current, "Welcome")]
    }
}

/// Closes the screen, so that the caller builds the practice machines.
pub(crate) fn start_practice(cx: &mut Context) -> Vec<Effect> {
    cx.menu_choice = Some(MenuItem::Practice);
    vec![Effect::Exit(Exit::MenuChoice)]
}
