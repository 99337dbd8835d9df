//! Asks the questions of a change, and shows its edit to the cluster file. The plan comes next.

mod firewall;
mod proposal;
mod view;

use std::sync::Arc;

use ratatui::buffer::Buffer;
use tui_input::InputRequest;

use self::proposal::Proposal;
use crate::{
    app::edits::{ClusterFile, EditJob, EditReport},
    logic::{findings::FindingId, steps::Request},
    ui::screen::{
        Context, Destination, Effect, Exit, Job, JobError, Page, PageId,
        edits::EditKind,
        input::{key_hints::KeyHint, keymap::Command, old_form::LetterKeys, questions::Questions},
        widgets::{layout::Parts, row_writer::RowWriter, sidebar, theme::Theme},
    },
};

#[derive(Debug, Default)]
pub struct Edit {
    kind: EditKind,
    /// The page that Esc returns to, unless that is the menu of changes.
    origin: Option<PageId>,
    /// `None` until the file has been read.
    file: Option<Box<ClusterFile>>,
    questions: Questions,
    /// The request to plan once the edit is ready. Set only while the front end prepares the edit.
    writing: Option<Arc<Request>>,
    /// The proposal's jobs that have not begun, the next one last.
    queued: Vec<EditJob>,
    /// The job that restores the file's original text, in case a job fails after earlier ones have
    /// succeeded.
    undo: Option<EditJob>,
    /// Why the last Enter was refused, until the next edit.
    error: Option<String>,
}

impl Edit {
    pub(crate) fn new(kind: EditKind, origin: PageId) -> Self {
        let origin = Some(origin).filter(|page| matches!(page, PageId::Connect | PageId::Backups));
        Self { kind, origin, ..Self::default() }
    }

    pub(crate) fn on_report(&mut self, cx: &mut Context, report: EditReport) -> Vec<Effect> {
        match report {
            EditReport::Read(file) => {
                if self.file.is_none() {
                    self.questions = proposal::questions(self.kind, cx, &file);
                }
                self.file = Some(file);
            }
            EditReport::Done if self.error.is_some() => {
                self.writing = None;
                return vec![Effect::Job(Job::Edit(EditJob::Read))];
            }
            EditReport::Done if !self.queued.is_empty() => {
                if let (Some(EditJob::Write { before, .. }), Some(file)) =
                    (self.queued.last(), &self.file)
                {
                    let before = before.clone();
                    let after = file.text.clone();
                    self.undo = Some(EditJob::Write { before, after, new_member: None });
                }
                return self.start_next_job();
            }
            EditReport::Done => {
                let Some(request) = self.writing.clone() else { return Vec::new() };
                cx.request = request;
                return vec![Effect::Exit(Exit::Requested)];
            }
        }
        Vec::new()
    }

    pub(crate) fn on_error(&mut self, error: &JobError) -> Vec<Effect> {
        self.error = Some(error.to_sentence());
        if let Some(undo) = self.undo.take() {
            self.queued.clear();
            return vec![Effect::Job(Job::Edit(undo))];
        }

        // Someone may have edited the file meanwhile.
        match self.writing.take() {
            Some(_) => vec![Effect::Job(Job::Edit(EditJob::Read))],
            None => Vec::new(),
        }
    }

    /// `None` until the file has been read. The error is a sentence.
    fn proposal(&self, cx: &Context) -> Option<Result<Proposal, String>> {
        Some(proposal::propose(self.kind, &self.questions, cx, self.file.as_ref()?))
    }

    fn start_next_job(&mut self) -> Vec<Effect> {
        self.queued.pop().map(|job| Effect::Job(Job::Edit(job))).into_iter().collect()
    }

    fn submit(&mut self, cx: &Context) -> Vec<Effect> {
        self.error = None;
        match self.proposal(cx) {
            None => return vec![Effect::Job(Job::Edit(EditJob::Read))],
            Some(Err(message)) => self.error = Some(message),
            Some(Ok(Proposal { jobs, request, .. })) => {
                self.writing = Some(Arc::new(request));
                self.queued = jobs.into_iter().rev().collect();
                return self.start_next_job();
            }
        }
        Vec::new()
    }
}

/// Why this cluster file cannot be edited: a newer copy has changed the cluster since, and applying
/// this one would undo those changes.
fn refusal(cx: &Context) -> Option<String> {
    let older = cx.run.findings.iter().find(|finding| finding.id == FindingId::OlderFile)?;
    Some(format!("{} {} {}", older.says, older.cause, older.remedy))
}

crate::ui::screen::input::form::without_controls!(Edit);

impl Page for Edit {
    fn key_hints(&self, cx: &Context) -> Vec<KeyHint> {
        match (&self.writing, &self.file) {
            _ if refusal(cx).is_some() => vec![KeyHint::new(&[Command::Back], "back")],
            (Some(_), _) => Vec::new(),
            (None, None) => self.questions.key_hints("read it again"),
            (None, Some(_)) => self.questions.key_hints("see the plan"),
        }
    }

    fn status_line(&self, cx: &Context) -> String {
        match (&self.writing, &self.file) {
            _ if refusal(cx).is_some() => "This copy of the cluster file cannot be edited here.",
            (Some(_), _) => "Checking the edit.",
            (None, None) if self.error.is_some() => "Correct the file, then press Enter.",
            (None, None) => "Reading the cluster file.",
            (None, Some(_)) => {
                "The plan comes first. The files change only when you start it, or save it."
            }
        }
        .to_owned()
    }

    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        match command {
            Command::Enter if refusal(cx).is_some() => {}
            Command::Enter if self.questions.enter_submits() => return self.submit(cx),
            Command::Back => {
                return vec![Effect::Open(Destination::Page(
                    self.origin.unwrap_or(PageId::Changes),
                ))];
            }
            Command::Interrupt => return vec![Effect::Exit(Exit::Quit)],
            _ => self.questions.move_focus(command),
        }
        Vec::new()
    }

    fn select(&mut self, _: &mut Context, index: usize) -> bool {
        self.questions.focus(index);
        false
    }

    fn on_open(&mut self, cx: &mut Context) -> Vec<Effect> {
        self.error = refusal(cx);
        if self.error.is_some() {
            return Vec::new();
        }
        let mut jobs = vec![Job::Edit(EditJob::Read)];
        if matches!(self.kind, EditKind::Clients(_) | EditKind::Monitoring) {
            jobs.push(Job::ReadFirewalls);
        }
        jobs.into_iter().map(Effect::Job).collect()
    }

    fn letter_keys(&self, _: &Context) -> LetterKeys {
        LetterKeys::Type
    }

    fn type_in(&mut self, _: &mut Context, request: InputRequest) {
        if self.file.is_some() && self.writing.is_none() {
            self.error = None;
            self.questions.type_in(request);
        }
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(self, cx, theme, RowWriter::new(parts.body, buf));
    }

    fn sidebar_title(&self, _: &Context) -> String {
        "Without the wizard".to_owned()
    }

    fn draw_sidebar(&self, cx: &Context, _: &Theme, writer: &mut RowWriter<'_>) {
        let cluster = cx.cluster_arg();
        let renew = format!("  quorate certs renew {cluster}");
        let up = format!("  quorate up {cluster}");
        let edit = "Make the same edit to the cluster file, then run".to_owned();
        let lines = match self.kind {
            EditKind::AddMember => vec![edit, renew, up],
            EditKind::RemoveMember => vec![edit, up + " --remove NAME"],
            EditKind::Upgrade
            | EditKind::Setting
            | EditKind::Clients(_)
            | EditKind::Monitoring
            | EditKind::Schedule => vec![edit, up],
            EditKind::Renew => vec!["Run".to_owned(), renew, up],
        };
        sidebar::paragraphs(writer, &lines);
    }
}
