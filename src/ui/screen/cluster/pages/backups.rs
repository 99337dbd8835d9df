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
            ClusterDialog, ClusterJob, Effect, Live,
            edits::{self, EditKind},
            fixes,
            live::backups::{self, BackupJob, BackupReport},
        },
        frame::{
            Context, Controls, Destination, Exit, Focus, Form, JobError, Overlay, Page, PageId,
            Question, prose,
        },
        kit::{Command, KeyHint, Parts, RowWriter, Theme},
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

fn entries<'a>(cx: &Context, live: &'a Live) -> &'a [BackupEntry] {
    backups::listing(cx, live).map_or(&[], |(status, _)| &status.backups)
}

/// Whether the cluster needs a restore: a check or the exercise advises one, or all members are
/// down.
fn needs_restore(cx: &Context, live: &Live) -> bool {
    let cluster = cx.cluster();
    fixes::find(cx, live, FixKind::Restore).is_some_and(|offer| offer.is_advised())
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

    pub(crate) fn on_report(
        &mut self,
        cx: &Context,
        live: &mut Live,
        report: BackupReport,
    ) -> Vec<Effect> {
        match report {
            BackupReport::Listed { status, now_unix } => {
                backups::on_listed(cx, live, status, now_unix);
            }
            BackupReport::Finished(result) => {
                self.job = None;
                self.result = Some(result);
                return vec![Effect::Job(ClusterJob::Backup(BackupJob::List))];
            }
            BackupReport::Opened(snapshot) => {
                return Effect::start(Operation::Restore(snapshot));
            }
        }
        Vec::new()
    }

    fn selected_backup(&self, cx: &Context, live: &Live) -> Option<BackupEntry> {
        match self.selected_entry(cx, live)? {
            Control::Backup(entry) => Some(entry),
            Control::RestoreNewest => {
                let (status, _) = backups::listing(cx, live)?;
                status.last_good().or(status.backups.first()).cloned()
            }
            _ => None,
        }
    }

    pub(crate) fn start(&mut self, label: &'static str, job: BackupJob) -> Vec<Effect> {
        self.job = Some(RunningJob { label, progress: None, notice: None });
        self.result = None;
        vec![Effect::Job(ClusterJob::Backup(job))]
    }
}

impl Form<Live> for Backups {
    type Id = Control;

    fn controls(&self, cx: &Context, live: &Live) -> Controls<Control> {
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
            let schedule =
                match cx.inputs.cluster.as_ref().and_then(|cluster| cluster.backup.expected()) {
                    Some(policy) => format!("{}, keeps {}", policy.schedule, policy.keep),
                    None => "none yet".to_owned(),
                };
            controls = controls.entry(Control::Schedule, "Schedule", schedule);
        }
        for entry in entries(cx, live) {
            controls = controls.entry(Control::Backup(entry.clone()), entry.place(), "");
        }
        controls.button(Control::Continue, "Continue").back()
    }

    fn focus(&self) -> &Focus<Control> {
        &self.focus
    }

    fn activate(&mut self, cx: &mut Context, live: &mut Live, _: &Control) -> Vec<Effect> {
        match (self.selected_entry(cx, live), self.selected_backup(cx, live)) {
            _ if self.job.is_some() => {}
            (Some(Control::Take), _) => return self.start("Saving", BackupJob::Take),
            (Some(Control::Schedule), _) => {
                self.is_scheduling = true;
                return edits::open(live, EditKind::Schedule);
            }
            (Some(Control::RestoreNewest), Some(entry)) => {
                return self.start("Verifying", BackupJob::Open(entry));
            }
            (_, Some(entry)) => return vec![Effect::Ask(ClusterDialog::Backup(entry))],
            (_, None) => cx.notice = Some("No such backup has been found.".to_owned()),
        }
        Vec::new()
    }
}

impl Page<Live> for Backups {
    fn question(&self, cx: &Context, live: &Live) -> Option<Question> {
        let headline = backups::listing(cx, live).map(|(status, now)| status.headline(now));
        Some(Question::new(headline.as_deref().unwrap_or("Looking for backups.")))
    }

    fn key_hints(&self, cx: &Context, live: &Live) -> Vec<KeyHint> {
        let mut key_hints = Vec::new();
        if self.job.is_none() {
            let label = match self.selected_entry(cx, live) {
                Some(Control::Take) => "back up",
                Some(Control::Schedule) => "schedule",
                Some(Control::Backup(_)) => "rehearse or restore",
                _ if self.selected_backup(cx, live).is_some() => "see the plan",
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

    fn status_line(&self, cx: &Context, live: &Live) -> String {
        match self.selected_entry(cx, live) {
            _ if self.job.is_some() => "This does not change the cluster.",
            Some(Control::Take) => "Clients can keep writing during a backup.",
            Some(Control::Schedule) => "Each node saves its own backups. No member restarts.",
            Some(Control::RestoreNewest) => "Shows what a restore would lose, and asks first.",
            _ => "A rehearsal proves that a backup works, and leaves the cluster alone.",
        }
        .to_owned()
    }

    fn handle_command(&mut self, _: &mut Context, _: &mut Live, command: Command) -> Vec<Effect> {
        match command {
            Command::Back => vec![Effect::Open(Destination::Page(PageId::Cluster))],
            Command::Quit | Command::Interrupt => vec![Effect::Exit(Exit::Quit)],
            _ => Vec::new(),
        }
    }

    fn on_open(&mut self, cx: &mut Context, live: &mut Live) -> Vec<Effect> {
        if !std::mem::take(&mut self.is_scheduling) {
            *self = Self { suggests_restore: needs_restore(cx, live), ..Self::default() };
        }
        vec![Effect::Job(ClusterJob::Backup(BackupJob::List))]
    }

    fn draw(&self, cx: &Context, live: &Live, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(self, cx, live, theme, RowWriter::new(parts.body, buf));
    }

    fn draw_sidebar(&self, cx: &Context, _: &Live, theme: &Theme, writer: &mut RowWriter<'_>) {
        let lesson = lesson_view::adapt_to_user(cx, lesson::backups());
        if cx.overlay == Some(Overlay::Why) {
            return lesson_view::sections(cx, &lesson, theme, writer, true);
        }
        prose::write(writer, theme, &lesson.purpose);
        writer.line(theme.more("w"));
    }
}
