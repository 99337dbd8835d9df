//! The Backups page: saves a backup, lists the existing ones, and rehearses or restores one.

pub(crate) mod view;

use ratatui::buffer::Buffer;

use crate::{
    logic::{
        findings::FixKind,
        run_view::cluster::ClusterHealth,
        steps::{Operation, backup::status::BackupEntry},
        training::lesson,
    },
    ui::screen::{
        cluster::{
            edits::EditKind,
            fixes,
            live::backups::{self, BackupJob, BackupReport},
        },
        frame::{
            Context, Destination, Dialog, DialogKind, Effect, Exit, Form, JobError, Overlay, Page,
            PageId, Question,
            dialog::choice::Choice,
            form::{controls::Controls, focus::Focus},
            prose,
        },
        kit::{
            key_hint::KeyHint, keymap::Command, layout::Parts, row_writer::RowWriter, theme::Theme,
        },
        model::job::Job,
        run::widgets::lesson as lesson_view,
    },
};

#[derive(Debug, Default)]
pub struct Backups {
    focus: Focus<Control>,
    /// The cluster had lost its data when the page opened.
    suggests_restore: bool,
    /// The form for the schedule is open, and Esc returns to the same selection.
    is_scheduling: bool,
    job: Option<RunningJob>,
    /// The result of the last job.
    result: Option<Result<String, JobError>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Control {
    /// Stands for the newest good backup, even before the list has loaded.
    RestoreNewest,
    Take,
    Schedule,
    Backup(BackupEntry),
    Continue,
}

#[derive(Debug)]
struct RunningJob {
    label: &'static str,
    /// The bytes transferred so far, and the total.
    progress: Option<(u64, u64)>,
    /// Shown until the transfer continues.
    notice: Option<String>,
}

fn entries(cx: &Context) -> &[BackupEntry] {
    backups::listing(cx).map_or(&[], |(status, _)| &status.backups)
}

/// Whether the cluster needs a restore: a check or the exercise advises one, or all members are
/// down.
fn needs_restore(cx: &Context) -> bool {
    let cluster = cx.cluster();
    fixes::find(cx, FixKind::Restore).is_some_and(|offer| offer.is_advised())
        || (cluster.health == ClusterHealth::NoQuorum && cluster.up() == 0)
}

impl Backups {
    pub(crate) fn on_progress(&mut self, bytes: u64, total: u64) {
        if let Some(job) = &mut self.job {
            job.progress = Some((bytes, total));
            job.notice = None;
        }
    }

    pub(crate) fn on_notice(&mut self, sentence: String) {
        if let Some(job) = &mut self.job {
            job.notice = Some(sentence);
        }
    }

    pub(crate) fn on_report(&mut self, cx: &mut Context, report: BackupReport) -> Vec<Effect> {
        match report {
            BackupReport::Listed { status, now_unix } => {
                backups::on_listed(cx, status, now_unix);
            }
            BackupReport::Finished(result) => {
                self.job = None;
                self.result = Some(result);
                return vec![Effect::Job(Job::Backup(BackupJob::List))];
            }
            BackupReport::Opened(snapshot) => {
                return cx.start(Operation::Restore(snapshot));
            }
        }
        Vec::new()
    }

    fn selected_backup(&self, cx: &Context) -> Option<BackupEntry> {
        match self.selected_entry(cx)? {
            Control::Backup(entry) => Some(entry),
            Control::RestoreNewest => {
                let (status, _) = backups::listing(cx)?;
                status.last_good().or(status.backups.first()).cloned()
            }
            _ => None,
        }
    }

    fn start(&mut self, label: &'static str, job: BackupJob) -> Vec<Effect> {
        self.job = Some(RunningJob { label, progress: None, notice: None });
        self.result = None;
        vec![Effect::Job(Job::Backup(job))]
    }
}

impl Form for Backups {
    type Id = Control;

    fn controls(&self, cx: &Context) -> Controls<Control> {
        let mut controls = Controls::new();
        if self.suggests_restore {
            controls = controls.entry(Control::RestoreNewest, "Restore", "the newest good backup");
        }
        controls = controls.entry(
            Control::Take,
            "Back up now",
            "saves a verified snapshot on this computer",
        );
        if cx.capabilities.edit {
            let schedule = match cx.backup_policy() {
                Some(policy) => format!("{}, keeps {}", policy.schedule, policy.keep),
                None => "none yet".to_owned(),
            };
            controls = controls.entry(Control::Schedule, "Schedule", schedule);
        }
        for entry in entries(cx) {
            controls = controls.entry(Control::Backup(entry.clone()), entry.place(), "");
        }
        controls.button(Control::Continue, "Continue").back()
    }

    fn focus(&self) -> &Focus<Control> {
        &self.focus
    }

    fn activate(&mut self, cx: &mut Context, _: &Control) -> Vec<Effect> {
        match (self.selected_entry(cx), self.selected_backup(cx)) {
            _ if self.job.is_some() => {}
            (Some(Control::Take), _) => return self.start("Saving", BackupJob::Take),
            (Some(Control::Schedule), _) => {
                self.is_scheduling = true;
                return vec![Effect::Open(Destination::Edit(EditKind::Schedule))];
            }
            (Some(Control::RestoreNewest), Some(entry)) => {
                return self.start("Verifying", BackupJob::Open(entry));
            }
            (_, Some(entry)) => {
                cx.dialogs
                    .push_front(Dialog::Choose { kind: DialogKind::Backup(entry), selected: 0 });
            }
            (_, None) => cx.notice = Some("No such backup has been found.".to_owned()),
        }
        Vec::new()
    }
}

impl Page for Backups {
    fn question(&self, cx: &Context) -> Option<Question> {
        let headline = backups::listing(cx).map(|(status, now)| status.headline(now));
        Some(Question::new(headline.as_deref().unwrap_or("Looking for backups.")))
    }

    fn key_hints(&self, cx: &Context) -> Vec<KeyHint> {
        let mut key_hints = Vec::new();
        if self.job.is_none() {
            let label = match self.selected_entry(cx) {
                Some(Control::Take) => "back up",
                Some(Control::Schedule) => "schedule",
                Some(Control::Backup(_)) => "rehearse or restore",
                _ if self.selected_backup(cx).is_some() => "see the plan",
                _ => "",
            };
            key_hints.push(KeyHint::new(&[Command::Enter], label));
            key_hints.push(KeyHint::arrows_up_down("choose"));
            key_hints.push(KeyHint::new(&[Command::Back], "back"));
        }

        key_hints.push(KeyHint::new(&[Command::Why], "why"));
        key_hints.push(KeyHint::new(&[Command::Quit], "quit"));
        key_hints
    }

    fn status_line(&self, cx: &Context) -> String {
        match self.selected_entry(cx) {
            _ if self.job.is_some() => "This does not change the cluster.",
            Some(Control::Take) => "Clients can keep writing during a backup.",
            Some(Control::Schedule) => "Each node saves its own backups. No member restarts.",
            Some(Control::RestoreNewest) => "Shows what a restore would lose, and asks first.",
            _ => "A rehearsal proves that a backup works, and leaves the cluster alone.",
        }
        .to_owned()
    }

    fn handle_command(&mut self, _: &mut Context, command: Command) -> Vec<Effect> {
        match command {
            Command::Back => vec![Effect::Open(Destination::Page(PageId::Cluster))],
            Command::Quit | Command::Interrupt => vec![Effect::Exit(Exit::Quit)],
            _ => Vec::new(),
        }
    }

    fn on_answer(&mut self, _: &mut Context, kind: DialogKind, choice: Choice) -> Vec<Effect> {
        match (kind, choice) {
            (DialogKind::Backup(entry), Choice::Rehearse) => {
                self.start("Rehearsing", BackupJob::Rehearse(entry))
            }
            (DialogKind::Backup(entry), Choice::Restore) => {
                self.start("Verifying", BackupJob::Open(entry))
            }
            _ => Vec::new(),
        }
    }

    fn on_open(&mut self, cx: &mut Context) -> Vec<Effect> {
        if !std::mem::take(&mut self.is_scheduling) {
            *self = Self { suggests_restore: needs_restore(cx), ..Self::default() };
        }
        vec![Effect::Job(Job::Backup(BackupJob::List))]
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(self, cx, theme, RowWriter::new(parts.body, buf));
    }

    fn draw_sidebar(&self, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
        let lesson = lesson_view::adapt_to_user(cx, lesson::backups());
        if cx.overlay == Some(Overlay::Why) {
            return lesson_view::sections(cx, &lesson, theme, writer, true);
        }
        prose::write(writer, theme, &lesson.purpose);
        writer.line(theme.more("w"));
    }
}
