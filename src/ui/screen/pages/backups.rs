//! The Backups page: saves a backup, lists the existing ones, and rehearses or restores one.

mod view;

use ratatui::buffer::Buffer;

use crate::{
    logic::{
        findings::FixKind,
        run_view::cluster::ClusterHealth,
        steps::{
            Operation,
            backup::status::{BackupEntry, BackupStatus},
        },
        training::lesson,
    },
    ui::screen::{
        Context, Destination, Effect, Exit, Job, JobError, Overlay, Page, PageId,
        backups::{self, BackupJob, BackupReport},
        edits::EditKind,
        fixes,
        input::{key_hints::KeyHint, keymap::Command, mouse},
        widgets::{self, layout::Parts, row_writer::RowWriter, theme::Theme},
    },
};

#[derive(Debug, Default)]
pub struct Backups {
    /// The selected backup; `None` selects *Back up now*. It is not an index, so that a refreshed
    /// list cannot move the selection to another backup.
    selected: Option<BackupEntry>,
    action: BackupAction,
    /// The cluster has lost its data, so Restore is selected on the newest good backup once the
    /// list has loaded.
    suggests_restore: bool,
    job: Option<RunningJob>,
    /// The result of the last job.
    result: Option<Result<String, JobError>>,
}

/// What Enter does with the selected backup.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum BackupAction {
    #[default]
    Rehearse,
    Restore,
}

#[derive(Debug)]
struct RunningJob {
    label: &'static str,
    /// The bytes transferred so far, and the total.
    progress: Option<(u64, u64)>,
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
        }
    }

    pub(crate) fn on_report(&mut self, cx: &mut Context, report: BackupReport) -> Vec<Effect> {
        match report {
            BackupReport::Listed { status, now_unix } => {
                self.selected.take_if(|selected| !status.backups.contains(selected));
                if std::mem::take(&mut self.suggests_restore) {
                    self.suggest_restore(&status);
                }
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

    fn suggest_restore(&mut self, status: &BackupStatus) {
        if let Some(newest) = status.last_good().or(status.backups.first()) {
            self.selected = Some(newest.clone());
            self.action = BackupAction::Restore;
        }
    }

    fn selected_index(&self, cx: &Context) -> Option<usize> {
        entries(cx).iter().position(|entry| Some(entry) == self.selected.as_ref())
    }

    fn start_job(&mut self) -> Vec<Effect> {
        let (label, job) = match (self.selected.clone(), self.action) {
            (None, _) => ("Saving", BackupJob::Take),
            (Some(entry), BackupAction::Rehearse) => ("Rehearsing", BackupJob::Rehearse(entry)),
            (Some(entry), BackupAction::Restore) => ("Verifying", BackupJob::Open(entry)),
        };
        self.job = Some(RunningJob { label, progress: None });
        self.result = None;
        vec![Effect::Job(Job::Backup(job))]
    }
}

crate::ui::screen::input::form::without_controls!(Backups);

impl Page for Backups {
    fn key_hints(&self, cx: &Context) -> Vec<KeyHint> {
        let mut key_hints = Vec::new();
        if self.job.is_none() {
            let label = match (&self.selected, self.action) {
                (None, _) => "back up",
                (_, BackupAction::Rehearse) => "rehearse",
                (_, BackupAction::Restore) => "see the plan",
            };
            key_hints.push(KeyHint::new(&[Command::Enter], label));
            key_hints.push(KeyHint::arrows_up_down("choose"));
            if self.selected.is_some() {
                key_hints.push(KeyHint::new(&[Command::Left, Command::Right], "action"));
            }
            if cx.capabilities.edit {
                key_hints.push(KeyHint::new(&[Command::Add], "schedule"));
            }
            key_hints.push(KeyHint::new(&[Command::Back], "back"));
        }

        key_hints.push(KeyHint::new(&[Command::Why], "why"));
        key_hints.push(KeyHint::new(&[Command::Quit], "quit"));
        key_hints
    }

    fn status_line(&self, _: &Context) -> String {
        match (&self.selected, self.action) {
            _ if self.job.is_some() => "This does not change the cluster.",
            (None, _) => "Clients can keep writing during a backup.",
            (_, BackupAction::Rehearse) => {
                "Restores it into a scratch etcd on one node. The cluster is not touched."
            }
            (_, BackupAction::Restore) => "Shows what a restore would lose, and asks first.",
        }
        .to_owned()
    }

    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        self.suggests_restore = false;
        let index = self.selected_index(cx);
        let entry = |index: usize| entries(cx).get(index).cloned();

        match command {
            Command::Up => self.selected = index.and_then(|index| entry(index.checked_sub(1)?)),
            Command::Down => {
                self.selected = entry(index.map_or(0, |index| index + 1)).or(self.selected.take());
            }
            Command::Left => self.action = BackupAction::Rehearse,
            Command::Right => self.action = BackupAction::Restore,
            Command::Enter => return self.start_job(),
            Command::Add => return vec![Effect::Open(Destination::Edit(EditKind::Schedule))],
            Command::Back => return vec![Effect::Open(Destination::Page(PageId::Cluster))],
            Command::Quit | Command::Interrupt => return vec![Effect::Exit(Exit::Quit)],
            _ => {}
        }
        Vec::new()
    }

    fn select(&mut self, cx: &mut Context, index: usize) -> bool {
        self.suggests_restore = false;
        // The first row is *Back up now*.
        let entry = index.checked_sub(1).and_then(|index| entries(cx).get(index));
        self.job.is_none() && mouse::select(&mut self.selected, entry.cloned())
    }

    fn enter_changes_machines(&self, _: &Context) -> bool {
        self.selected.is_some() && self.action == BackupAction::Rehearse
    }

    fn on_open(&mut self, cx: &mut Context) -> Vec<Effect> {
        *self = Self { suggests_restore: needs_restore(cx), ..Self::default() };
        if self.suggests_restore
            && let Some((status, _)) = backups::listing(cx)
        {
            self.suggest_restore(status);
        }
        vec![Effect::Job(Job::Backup(BackupJob::List))]
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(self, cx, theme, RowWriter::new(parts.body, buf));
    }

    fn sidebar_title(&self, _: &Context) -> String {
        lesson::backups().title.to_owned()
    }

    fn draw_sidebar(&self, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
        let lesson = widgets::lesson::adapt_to_user(cx, lesson::backups());
        if cx.overlay == Some(Overlay::Why) {
            return widgets::lesson::sections(cx, &lesson, theme, writer, true);
        }
        widgets::prose::write(writer, theme, &lesson.purpose);
        writer.line(theme.more("w"));
    }
}
