//! Imports a cluster that is already running. Asks for one SSH login, and for consent before any
//! private key is copied.

use ratatui::buffer::Buffer;
use tui_input::InputRequest;

use crate::{
    app::importing::{FoundCluster, SavedCluster},
    ui::screen::{
        Context, Destination, Effect, Exit, Job, Overlay, Page, PageId, StepStatus,
        importing::{self, ImportJob, ImportReport},
        input::{
            key_hints::KeyHint,
            keymap::Command,
            mouse::{self, Target},
            old_form::LetterKeys,
            questions::Questions,
        },
        widgets::{
            buttons::choice, cluster_file, layout::Parts, panel::Panel, questions,
            row_writer::RowWriter, sidebar, theme::Theme,
        },
    },
};

const HELP: &str = "Any machine whose member is up, as HOST or USER@HOST. quorate reads the other \
                    members from its etcd, and logs in to them too.";
/// The title and note of the two ways to save: without the private keys, and with them.
const KEY_CHOICES: [(&str, &str); 2] = [
    ("Save without keys", "only `quorate backup` works"),
    ("Copy the keys and save", "readable only by you"),
];
/// The cluster file is shown below the form only if this many rows remain.
const MIN_SPARE_ROWS: usize = 8;

/// A step of the import, as the overlay explains it.
struct ImportStep {
    title: &'static str,
    summary: &'static str,
    reason: &'static str,
}

const STEPS: [ImportStep; 5] = [
    ImportStep {
        title: "Find",
        summary: "reads the running etcd on one machine",
        reason: "Its settings name its data, its URLs and its certificates. That works whatever has \
                 installed it.",
    },
    ImportStep {
        title: "Members",
        summary: "logs in to the other members",
        reason: "etcd's member list has their addresses. A member that is down is noted, and still \
                 listed.",
    },
    ImportStep {
        title: "Keys",
        summary: "asks before it copies a private key",
        reason: "The cluster page needs a key. Backups work without one. To add the keys later, \
                 repeat the import.",
    },
    ImportStep {
        title: "Save",
        summary: "writes cluster.toml and the certificates",
        reason: "The folder also gets cluster.lock, with the cluster's ID. No machine is changed.",
    },
    ImportStep {
        title: "Open",
        summary: "shows the cluster page",
        reason: "From there, you can watch the members and back them up. Changes need a takeover. \
                 It restarts one member at a time, after you have seen its plan.",
    },
];

/// Each kind of cluster, and what quorate can do with it.
const SUPPORT: [(&str, &str); 4] = [
    ("systemd, with TLS", "status and backups; changes after a takeover"),
    ("no TLS", "status and backups; changes after `quorate enable-tls`"),
    ("containers or static pods", "status and backups"),
    ("a separate CA for peers", "status and backups"),
];

#[derive(Debug, Default)]
pub struct Import {
    questions: Questions,
    stage: Stage,
    is_busy: bool,
    error: Option<String>,
}

#[derive(Debug, Default)]
enum Stage {
    #[default]
    Asking,
    Found {
        cluster: FoundCluster,
        copy_keys: bool,
    },
    Saved {
        cluster: SavedCluster,
        /// The text of its cluster file.
        file: String,
    },
}

impl Stage {
    fn file(&self) -> Option<&str> {
        match self {
            Self::Asking => None,
            Self::Found { cluster: FoundCluster { file, .. }, .. } | Self::Saved { file, .. } => {
                Some(file)
            }
        }
    }
}

impl Import {
    pub(crate) fn on_report(&mut self, cx: &mut Context, report: ImportReport) -> Vec<Effect> {
        self.is_busy = false;
        cx.notice = None;

        match report {
            ImportReport::Found(cluster) => {
                self.stage = Stage::Found { cluster, copy_keys: false };
            }
            ImportReport::Saved(cluster) => {
                let file = self.stage.file().unwrap_or_default().to_owned();
                self.stage = Stage::Saved { cluster, file };
            }
            ImportReport::Failed(error) => self.error = Some(error.to_sentence()),
        }
        vec![Effect::AcceptPrompts(false)]
    }

    fn start(&mut self, job: ImportJob) -> Vec<Effect> {
        self.is_busy = true;
        self.error = None;
        vec![Effect::AcceptPrompts(true), Effect::Job(Job::Import(job))]
    }

    fn discover(&mut self) -> Vec<Effect> {
        let [login, folder] = [0, 1].map(|index| self.questions.answer(index).to_owned());
        if folder.is_empty() {
            self.error = Some("Type a folder for the cluster file.".to_owned());
            return Vec::new();
        }
        self.start(ImportJob::Discover { login, folder })
    }

    fn draw_form(&self, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
        writer.blank();
        self.draw_stage(cx, theme, writer);
        writer.blank();
        if let Some(error) = &self.error {
            writer.message(theme.error(), error);
        }
        if let Stage::Found { cluster, .. } = &self.stage {
            for note in &cluster.notes {
                writer.message(theme.warning(), note);
            }
        }
    }

    fn draw_stage(&self, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
        match &self.stage {
            Stage::Asking => {
                questions::draw(cx, &self.questions, theme, writer);
                writer.blank();
                writer.paragraph(HELP);
            }
            Stage::Found { cluster, copy_keys } => {
                writer.message(theme.ok(), &cluster.headline);
                if let Some(question) = &cluster.key_question {
                    writer.blank();
                    writer.paragraph(question);
                    writer.blank();
                    draw_key_choices(cx, *copy_keys, theme, writer);
                }
            }
            Stage::Saved { cluster: saved, .. } => {
                let headline = format!("Saved {}. No machine was changed.", cx.path(&saved.file));
                writer.message(theme.ok(), &headline);
                writer.blank();
                writer.paragraph(&saved.verdict);
            }
        }
    }
}

fn draw_key_choices(cx: &Context, copy_keys: bool, theme: &Theme, writer: &mut RowWriter<'_>) {
    for (copies, (title, text)) in [false, true].into_iter().zip(KEY_CHOICES) {
        cx.add_target(writer.next_row(), Target::Entry(copies.into()));
        choice(writer, theme, copies == copy_keys, (title.into(), text.into()), 26);
    }
}

crate::ui::screen::input::form::without_controls!(Import);

impl Page for Import {
    fn key_hints(&self, _: &Context) -> Vec<KeyHint> {
        let quit = KeyHint::new(&[Command::Quit], "quit");
        let enter = |label| KeyHint::new(&[Command::Enter], label);
        let why = KeyHint::new(&[Command::Why], "why");
        let back = KeyHint::new(&[Command::Back], "back");
        match &self.stage {
            _ if self.is_busy => vec![quit],
            Stage::Asking => self.questions.key_hints("find the cluster"),
            Stage::Found { cluster, .. } if cluster.key_question.is_some() => {
                vec![enter("save"), KeyHint::arrows_up_down("choose"), why, back, quit]
            }
            Stage::Found { .. } => vec![enter("save"), why, back, quit],
            Stage::Saved { cluster: saved, .. } if saved.can_open => {
                vec![enter("open"), why, back, quit]
            }
            Stage::Saved { .. } => vec![why, back, quit],
        }
    }

    fn status_line(&self, _: &Context) -> String {
        match &self.stage {
            Stage::Asking if self.is_busy => "Checking the machines with read-only commands.",
            Stage::Asking => "Nothing changes on the machines, and no process restarts.",
            Stage::Found { .. } if self.is_busy => "Saving, and asking the members.",
            Stage::Found { .. } => "No file has been written yet, and no key has been read.",
            Stage::Saved { .. } => "From now on, the cluster is listed on Welcome.",
        }
        .to_owned()
    }

    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        match (&mut self.stage, command) {
            (_, Command::Quit | Command::Interrupt) => return vec![Effect::Exit(Exit::Quit)],
            (Stage::Asking, Command::Back) => {
                return vec![Effect::Open(Destination::Page(PageId::Welcome))];
            }
            (_, Command::Back) => {
                self.stage = Stage::Asking;
                self.error = None;
            }
            (Stage::Asking, Command::Enter) if self.questions.enter_submits() => {
                return self.discover();
            }
            (Stage::Asking, _) => self.questions.move_focus(command),
            (Stage::Found { copy_keys, .. }, Command::Enter) => {
                let copy_keys = *copy_keys;
                return self.start(ImportJob::Save { copy_keys });
            }
            (Stage::Found { copy_keys, .. }, _) => *copy_keys = command == Command::Down,
            (Stage::Saved { cluster: saved, .. }, _) => return importing::open_cluster(cx, saved),
        }
        Vec::new()
    }

    fn select(&mut self, _: &mut Context, index: usize) -> bool {
        match &mut self.stage {
            _ if self.is_busy => {}
            Stage::Asking => self.questions.focus(index),
            Stage::Found { copy_keys, .. } => return mouse::select(copy_keys, index > 0),
            Stage::Saved { .. } => {}
        }
        false
    }

    fn enter_changes_machines(&self, _: &Context) -> bool {
        matches!(self.stage, Stage::Found { copy_keys: true, .. })
    }

    fn on_open(&mut self, _: &mut Context) -> Vec<Effect> {
        let questions = Questions::new([("SSH login", ""), ("Save in", "./etcd")]);
        *self = Self { questions, ..Self::default() };
        Vec::new()
    }

    fn letter_keys(&self, _: &Context) -> LetterKeys {
        let is_asking = matches!(self.stage, Stage::Asking) && !self.is_busy;
        if is_asking { LetterKeys::Type } else { LetterKeys::Command }
    }

    fn type_in(&mut self, _: &mut Context, request: InputRequest) {
        self.error = None;
        self.questions.type_in(request);
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        let mut writer = RowWriter::new(parts.body, buf);
        let panel = Panel::new("Open an existing cluster").active(true);
        let write = |writer: &mut RowWriter<'_>| self.draw_form(cx, theme, writer);
        let rows = Panel::measure(&mut writer, write);
        write(&mut panel.around(theme, &mut writer, rows));

        if writer.rows_left() < MIN_SPARE_ROWS {
            return;
        }
        let Some(file) = self.stage.file() else {
            return;
        };
        let state =
            if matches!(self.stage, Stage::Saved { .. }) { "saved" } else { "not saved yet" };
        cluster_file::draw(file, "from the members", state, theme, writer);
    }

    fn sidebar_title(&self, _: &Context) -> String {
        "What quorate reads".to_owned()
    }

    fn draw_sidebar(&self, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
        let lines = [
            "The running etcd's flags, variables or configuration file, its member list, and its \
             certificates. The cluster keeps its CA.",
            "",
            "Without the wizard:",
            "  quorate import HOST --into DIR",
        ];
        sidebar::paragraphs(writer, &lines.map(str::to_owned));
        if cx.overlay != Some(Overlay::Why) {
            return;
        }

        for ImportStep { title, summary, reason } in STEPS {
            writer.blank();
            writer.wrapped("", "", &format!("{title}: {summary}"), theme.strong);
            writer.paragraph(reason);
        }

        writer.blank();
        writer.wrapped("", "", "What works afterwards", theme.strong);
        for (kind, works) in SUPPORT {
            writer.wrapped("", "  ", &format!("{kind}: {works}"), theme.plain);
        }
    }

    fn breadcrumbs(&self, _: &Context) -> Vec<(StepStatus, &'static str)> {
        let current = match self.stage {
            Stage::Asking => 0,
            Stage::Found { .. } => 1,
            Stage::Saved { .. } => 2,
        };
        let steps = ["Login", "Keys", "Open"].into_iter().enumerate();
        steps.map(|(index, name)| (StepStatus::for_index(index, current), name)).collect()
    }
}
