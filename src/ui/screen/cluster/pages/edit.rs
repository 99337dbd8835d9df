//! Asks the questions of a change, and shows its edit to the cluster file. The plan comes next.

mod fields;
mod firewall;
mod members;
mod proposal;
mod view;

use std::mem::take;

use ratatui::buffer::Buffer;

use self::{
    fields::{Control, Fields, Mistake},
    members::Found,
    proposal::{Proposal, sentence},
};
use crate::{
    app::edits::{ClusterFile, EditJob, EditReport},
    logic::{findings::FindingId, machine_list::Machine, steps::Request},
    ui::screen::{
        cluster::{
            ClusterJob, Effect, Live,
            edits::{EditKind, NewMember, NewMemberError},
        },
        frame::{
            Context, Controls, Destination, Exit, Focus, Form, JobError, Page, PageId, Question,
            sidebar,
        },
        kit::{Command, Field, KeyHint, Parts, RowWriter, Theme},
    },
};

#[derive(Debug, Default)]
pub struct Edit {
    fields: Fields,
    /// The forms of other changes that the user has left.
    earlier: Vec<Fields>,
    focus: Focus<Control>,
    /// The page that Esc returns to, unless that is the menu of changes.
    origin: Option<PageId>,
    /// `None` until the file has been read.
    file: Option<Box<ClusterFile>>,
    found: Found,
    work: Work,
    /// A failure that no field has caused.
    error: Option<String>,
}

/// What a submitted form waits for.
#[derive(Debug, Default)]
enum Work {
    #[default]
    None,
    Reading,
    LoggingIn,
    Writing {
        request: Box<Request>,
        /// The proposal's jobs that have not begun, the next one last.
        queued: Vec<EditJob>,
        /// Restores the file's text, if a job fails after earlier ones have succeeded.
        undo: Option<EditJob>,
    },
    Undoing,
}

fn start(job: EditJob) -> Vec<Effect> {
    vec![Effect::Job(ClusterJob::Edit(job))]
}

impl Edit {
    /// Switches to the form of `kind`, with the answers that it had when the user left it.
    pub(crate) fn begin(&mut self, kind: EditKind, origin: PageId) {
        let Self { fields, mut earlier, .. } = take(self);
        earlier.push(fields);
        let fields = earlier.extract_if(.., |fields| fields.kind == kind).next();
        let mut fields = fields.unwrap_or_else(|| Fields::new(kind));
        let ids: Vec<_> = fields.iter().map(|(id, _)| *id).collect();
        for id in ids {
            if let Some(field) = fields.get_mut(id) {
                field.mark_as_leftover();
            }
        }

        let origin = Some(origin).filter(|page| matches!(page, PageId::Connect | PageId::Backups));
        *self = Self { fields, earlier, origin, ..Self::default() };
    }

    pub(crate) fn on_report(
        &mut self,
        cx: &Context,
        live: &Live,
        report: EditReport,
    ) -> Vec<Effect> {
        let EditReport::Read(file) = report else { return self.continue_writing() };
        self.fields.suggest(cx, &file);
        self.file = Some(file);
        self.take_selection(cx, live);
        if matches!(self.work, Work::Reading) { self.propose(cx, live) } else { Vec::new() }
    }

    pub(crate) fn on_error(&mut self, error: &JobError) -> Vec<Effect> {
        self.error = Some(error.to_sentence());
        match take(&mut self.work) {
            Work::Writing { undo: Some(undo), .. } => {
                self.work = Work::Undoing;
                start(undo)
            }
            // Someone may have edited the file meanwhile.
            Work::Writing { .. } | Work::Undoing => start(EditJob::Read),
            _ => Vec::new(),
        }
    }

    pub(crate) fn on_found(
        &mut self,
        cx: &Context,
        live: &Live,
        machines: Vec<Machine>,
        result: Result<Vec<NewMember>, NewMemberError>,
    ) -> Vec<Effect> {
        let is_current = members::machines(&self.fields).is_ok_and(|typed| typed == machines);
        if !is_current || !matches!(self.work, Work::LoggingIn) {
            return Vec::new();
        }

        match result {
            Ok(members) => {
                self.found = Found { machines, members };
                self.propose(cx, live)
            }
            Err(error) => {
                self.work = Work::None;
                self.fields.show(Control::Machine.mistake(sentence(&error)));
                Vec::new()
            }
        }
    }

    /// Shows why the plan was refused, if one of the answers is the reason. Returns whether it is.
    pub(crate) fn on_refused(&mut self, cx: &Context) -> bool {
        let mistake = cx.run.findings.iter().find_map(|finding| self.fields.blame(finding));
        mistake.map(|mistake| self.point_at(mistake)).is_some()
    }

    pub(crate) fn on_declined_key(&mut self, host: &str) {
        self.error = Some(sentence(&NewMemberError::DeclinedKey(host.to_owned())));
    }

    fn candidates(&self, cx: &Context) -> Vec<(String, String)> {
        self.file.as_ref().map_or_default(|file| proposal::candidates(cx, file))
    }

    fn take_selection(&mut self, cx: &Context, live: &Live) {
        if let Some(Control::Candidate(index)) = self.selected_entry(cx, live)
            && let Some((name, _)) = self.candidates(cx).get(index)
            && let Some(field) = self.fields.get_mut(Control::Member)
            && field.text() != name
        {
            *field = Field::new(name);
        }
    }

    fn point_at(&mut self, mistake: Mistake) {
        if mistake.field != Control::Member {
            self.focus.set(mistake.field);
        }
        self.fields.show(mistake);
    }

    /// Takes the next step from the answers to their plan.
    fn propose(&mut self, cx: &Context, live: &Live) -> Vec<Effect> {
        let is_late = !matches!(take(&mut self.work), Work::None);
        let Some(file) = &self.file else {
            self.work = Work::Reading;
            return start(EditJob::Read);
        };

        match proposal::propose(&self.fields, &self.found, cx, live, file) {
            Ok(Proposal::LogIn(machines)) => {
                self.work = Work::LoggingIn;
                return vec![Effect::Job(ClusterJob::FindMembers(machines))];
            }
            Ok(Proposal::Edit { mut jobs, request, .. }) => {
                jobs.reverse();
                self.work = Work::Writing { request, queued: jobs, undo: None };
                return self.continue_writing();
            }
            Err(mistake) if is_late => self.fields.show(mistake),
            Err(mistake) => self.point_at(mistake),
        }
        Vec::new()
    }

    fn continue_writing(&mut self) -> Vec<Effect> {
        let (request, mut queued) = match take(&mut self.work) {
            Work::Writing { request, queued, .. } => (request, queued),
            Work::Undoing => return start(EditJob::Read),
            _ => return Vec::new(),
        };
        let Some(job) = queued.pop() else {
            // The file can change before the user returns from the plan.
            self.file = None;
            return Effect::start(*request);
        };

        let undo = match (&job, &self.file) {
            (EditJob::Write { before, .. }, Some(file)) if *before != file.text => {
                Some(EditJob::Write {
                    before: before.clone(),
                    after: file.text.clone(),
                    new_member: None,
                })
            }
            _ => None,
        };
        self.work = Work::Writing { request, queued, undo };
        start(job)
    }

    /// A half-written edit has to be finished or undone, so the user cannot leave it.
    fn is_writing(&self) -> bool {
        matches!(self.work, Work::Writing { .. } | Work::Undoing)
    }

    /// Withdraws the submitted answers, if that is still possible.
    fn cancel(&mut self) -> Vec<Effect> {
        if !self.is_writing() && matches!(take(&mut self.work), Work::LoggingIn) {
            return vec![Effect::CancelLogins];
        }
        Vec::new()
    }
}

/// Why this cluster file cannot be edited: a newer copy has changed the cluster since, and applying
/// this one would undo those changes.
fn refusal(cx: &Context) -> Option<String> {
    let older = cx.run.findings.iter().find(|finding| finding.id == FindingId::OlderFile)?;
    Some(format!("{} {} {}", older.headline, older.cause, older.remedy))
}

impl Form<Live> for Edit {
    type Id = Control;

    fn controls(&self, cx: &Context, _: &Live) -> Controls<Control> {
        if self.fields.kind == EditKind::RemoveMember {
            // The list appears only once the file has been read.
            let mut controls =
                if self.file.is_some() { Controls::new() } else { Controls::new().stepwise() };
            for (index, (name, remark)) in self.candidates(cx).into_iter().enumerate() {
                controls = controls.entry(Control::Candidate(index), name, remark);
            }
            return controls.button(Control::Plan, "See the plan").back();
        }

        let ids = self.fields.iter().map(|(id, _)| *id);
        let controls = if self.fields.kind.asks_for_machine() {
            Controls::new().field_row(ids)
        } else {
            ids.fold(Controls::new(), Controls::field)
        };
        controls.button(Control::Plan, "See the plan").help().back()
    }

    fn focus(&self) -> &Focus<Control> {
        &self.focus
    }

    fn field<'a>(
        &'a mut self,
        _: &'a mut Context,
        _: &'a mut Live,
        id: &Control,
    ) -> Option<&'a mut Field> {
        self.fields.get_mut(*id)
    }

    fn on_select(&mut self, cx: &mut Context, live: &mut Live, _: &Control) -> Vec<Effect> {
        self.take_selection(cx, live);
        Vec::new()
    }

    fn on_edit(&mut self, cx: &mut Context, _: &mut Live, _: &Control) -> Vec<Effect> {
        if let Some(file) = &self.file {
            self.error = None;
            self.fields.suggest_source(cx, file);
        }
        self.cancel()
    }

    fn commit(
        &mut self,
        cx: &mut Context,
        live: &mut Live,
        id: &Control,
    ) -> Result<Vec<Effect>, String> {
        self.fields.split_setting();
        self.fields.complete_setting();

        // An empty field is a mistake only once the user asks for the plan.
        if !self.fields.text(*id).is_empty()
            && let Some(file) = &self.file
            && let Err(mistake) = proposal::propose(&self.fields, &self.found, cx, live, file)
            && mistake.field == *id
        {
            return Err(mistake.message);
        }
        Ok(Vec::new())
    }

    fn activate(&mut self, cx: &mut Context, live: &mut Live, _: &Control) -> Vec<Effect> {
        if refusal(cx).is_some() || !matches!(self.work, Work::None) {
            return Vec::new();
        }
        self.error = None;
        self.propose(cx, live)
    }
}

impl Page<Live> for Edit {
    fn question(&self, _: &Context, live: &Live) -> Option<Question> {
        if matches!(self.fields.kind, EditKind::Clients(_)) && live.firewalls.has_no_firewalls() {
            return Some(Question::new("quorate has found no firewall that it could open."));
        }
        Some(Question::new(fields::question(self.fields.kind)))
    }

    fn key_hints(&self, cx: &Context, live: &Live) -> Vec<KeyHint> {
        let is_row = self.fields.kind.asks_for_machine();
        let focused = self.focused(cx, live);
        let has_next = self.fields.iter().rev().skip(1).any(|(id, _)| Some(*id) == focused);
        let enter = match self.work {
            Work::None if has_next && !is_row => "next",
            Work::None if refusal(cx).is_none() => "see the plan",
            _ => "",
        };
        let tab = if focused == Some(Control::Source) { "complete" } else { "field" };
        let is_list = self.fields.kind == EditKind::RemoveMember;
        vec![
            KeyHint::new(&[Command::Enter], enter),
            if is_list {
                KeyHint::arrows_up_down("choose")
            } else {
                KeyHint::new(&[Command::Next], tab)
            },
            KeyHint::new(&[Command::Quit], "quit"),
            KeyHint::new(&[Command::Back], "back"),
        ]
    }

    fn status_line(&self, cx: &Context, _: &Live) -> String {
        match (&self.work, &self.file) {
            _ if refusal(cx).is_some() => "This copy of the cluster file cannot be edited here.",
            (Work::LoggingIn, _) => "Logging in, to read the host name. Nothing changes.",
            _ if self.is_writing() => "Checking the edit.",
            (_, None) if self.error.is_some() => "Correct the file, then press Enter.",
            (_, None) => "Reading the cluster file.",
            _ => "The plan comes first. The files change only when you start it, or save it.",
        }
        .to_owned()
    }

    fn handle_command(&mut self, _: &mut Context, _: &mut Live, command: Command) -> Vec<Effect> {
        match command {
            Command::Back if !self.is_writing() => {
                let mut effects = self.cancel();
                effects
                    .push(Effect::Open(Destination::Page(self.origin.unwrap_or(PageId::Changes))));
                effects
            }
            Command::Quit | Command::Interrupt => vec![Effect::Exit(Exit::Quit)],
            _ => Vec::new(),
        }
    }

    fn on_open(&mut self, cx: &mut Context, _: &mut Live) -> Vec<Effect> {
        if refusal(cx).is_some() || self.is_writing() {
            return Vec::new();
        }
        let mut effects = start(EditJob::Read);
        if matches!(self.fields.kind, EditKind::Clients(_) | EditKind::Monitoring) {
            effects.push(Effect::Job(ClusterJob::ReadFirewalls));
        }
        effects
    }

    fn draw(&self, cx: &Context, live: &Live, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(self, cx, live, theme, RowWriter::new(parts.body, buf));
    }

    fn draw_sidebar(&self, cx: &Context, _: &Live, _: &Theme, writer: &mut RowWriter<'_>) {
        sidebar::paragraphs(writer, &self.fields.kind.why(cx));
    }
}
