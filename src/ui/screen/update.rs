//! Handles messages and returns effects: the dispatch that all pages share.

mod follow;
mod mouse;
mod open;
mod run_events;

use std::{ops::ControlFlow, time::Duration};

use crossterm::event::{KeyCode, KeyEvent, KeyEventKind, KeyModifiers};
use tui_input::InputRequest;

pub use self::follow::follow_replay;
use super::{
    Artifact, Context, Destination, Dialog, Effect, Exit, Job, JobError, JobProgress, JobResult,
    Model, Msg, Overlay, PageId, RunCommand,
    answers::{access, certificates, etcd, nodes},
    applications, backups, dialog, firewalls, fixes,
    input::keymap::{Command, command_for, is_kept_from_shell},
    live, other_ca, pages, predictions, replay, status_line,
    widgets::scroll::Scroll,
};
use crate::{
    event::{Looked, Step},
    logic::record::Detail,
    runtime::ssh::prompt::Prompt,
};

/// How far Page Up and Page Down scroll, in lines.
const PAGE_LINES: usize = 8;

/// Applies `msg` to the model, and returns the effects for the front end to perform.
pub fn update(model: &mut Model, msg: Msg) -> Vec<Effect> {
    let records_view = may_change_view(&msg);
    let view_before = if records_view { recorded_view(model) } else { None };

    model.pages.cluster.pin_selection(&model.cx);
    let effects = dispatch(model, msg);
    let mut effects = open_pages(model, effects);

    if records_view
        && let Some(view) = recorded_view(model)
        && view_before.as_ref() != Some(&view)
    {
        effects.push(Effect::Send(RunCommand::RecordView(view)));
    }
    effects.extend(predictions::advance(model));

    let by_hand = &model.pages.by_hand;
    let is_copying_certificates = by_hand.step == Some(Step::Certificates);
    let node = if is_copying_certificates { by_hand.node.as_ref() } else { None };
    effects.extend(other_ca::watch(&mut model.cx, node));
    effects
}

/// Whether `msg` can change the view in a way that a replay only reproduces if it is recorded.
fn may_change_view(msg: &Msg) -> bool {
    match msg {
        Msg::Key(_) | Msg::Mouse(_) => true,
        Msg::Run(record) => matches!(record.detail.as_deref(), Some(Detail::Paused { .. })),
        _ => false,
    }
}

/// Performs every [`Effect::Open`], and returns the remaining effects.
fn open_pages(model: &mut Model, effects: Vec<Effect>) -> Vec<Effect> {
    let mut remaining = Vec::new();
    for effect in effects {
        match effect {
            Effect::Open(destination) => {
                let effects = open::open(model, destination);
                remaining.extend(open_pages(model, effects));
            }
            other => remaining.push(other),
        }
    }
    remaining
}

/// The user's view of the run, for the recording.
fn recorded_view(model: &Model) -> Option<Looked> {
    let by_hand = model.page == PageId::ByHand;
    let page = if by_hand { model.pages.by_hand.return_to } else { model.page };
    let guided = match page {
        PageId::Run => false,
        PageId::Guided => true,
        _ => return None,
    };
    if !model.running() || model.replay.is_some() {
        return None;
    }

    let node = model.selected()?;
    let step = if by_hand {
        model.pages.by_hand.step
    } else if guided {
        model.pages.guided.step
    } else {
        None
    };
    let step = step.or(node.step).or_else(|| model.step())?;
    Some(Looked { node: node.plan.name.clone(), step, guided, by_hand })
}

fn dispatch(model: &mut Model, msg: Msg) -> Vec<Effect> {
    let msg = match replay::nested::forward_to_parent(model, msg) {
        ControlFlow::Continue(msg) => msg,
        ControlFlow::Break(effects) => return effects,
    };

    let Model { cx, pages, .. } = model;
    match msg {
        Msg::Tick(now) => return on_tick(model, now),

        Msg::SeekDone(seek) => return replay::on_seek_done(model, *seek),
        Msg::LogExtended { timeline, chapters, running, notes } => {
            if !notes.is_empty() {
                model.notice = Some(notes);
            }
            return replay::on_log_extended(model, timeline, chapters, running);
        }
        Msg::ReplayLoaded(Ok(loaded)) => replay::nested::open(model, *loaded),
        Msg::ReplayLoaded(Err(error)) => model.notice = Some(format!("Cannot show it: {error}.")),

        Msg::Progress(progress) => return on_job_progress(model, progress),
        Msg::Done(result) => return on_job_done(model, result),

        Msg::Key(key) => return on_key(model, &key),
        Msg::Mouse(event) => return mouse::on_event(model, event),
        Msg::Paste(text) => return on_paste(model, &text),

        Msg::HostKey(presented) => return access::on_host_key(cx, &presented),
        Msg::Run(record) => return run_events::apply(model, &record),
        Msg::EngineExited => return on_engine_exited(model),
        Msg::Prompt { id, prompt } => return on_prompt(cx, id, prompt),

        Msg::Resized(columns, rows) => {
            cx.window = (columns, rows);
            return pages.by_hand.resize(cx);
        }
        Msg::Shell(bytes) => {
            pages.by_hand.on_output(&bytes);
            return pages.by_hand.on_prompt(cx);
        }
        Msg::ShellEnded(result) => pages.by_hand.on_ended(result),
        Msg::SudoPassword(password) => pages.by_hand.hide_from_recording(password),

        Msg::Redraw => return vec![Effect::Redraw],
        Msg::Suspend => return vec![Effect::Suspend],
        Msg::Interrupt => return on_command(model, Command::Interrupt),
        Msg::Terminate => {
            let stop = Effect::Send(RunCommand::Stop { at_once: false });
            return vec![stop, Effect::Exit(Exit::Terminated)];
        }
    }
    Vec::new()
}

fn on_tick(model: &mut Model, now: Duration) -> Vec<Effect> {
    model.now = now;
    let mut effects = replay::tick(model);
    effects.extend(live::tick(&mut model.cx));
    effects.extend(backups::tick(&mut model.cx));
    effects.extend(applications::tick(&mut model.cx));
    effects.extend(model.pages.by_hand.record_if_due(&model.cx));
    effects
}

fn on_prompt(cx: &mut Context, id: u64, prompt: Prompt) -> Vec<Effect> {
    match cx.page {
        PageId::Access => access::on_prompt(cx, id, prompt),
        // The prompt was sent just before the user left the Access page.
        PageId::Nodes => vec![Effect::AcceptPrompts(false)],
        _ => {
            cx.dialogs.push_back(Dialog::prompt(id, prompt));
            Vec::new()
        }
    }
}

fn on_job_progress(Model { cx, pages, .. }: &mut Model, progress: JobProgress) -> Vec<Effect> {
    match progress {
        JobProgress::ClusterFound(known) => pages.welcome.add_known_cluster(cx, known),
        JobProgress::RouteResolved { name, route } => {
            return nodes::on_route_resolved(cx, name, route);
        }
        JobProgress::Transfer { bytes, total } => pages.backups.on_progress(bytes, total),
        JobProgress::Build { percent, task } => pages.building.set_progress(cx, percent, task),
    }
    Vec::new()
}

fn on_job_done(model: &mut Model, result: JobResult) -> Vec<Effect> {
    let Model { cx, pages, .. } = model;
    match result {
        // The running cluster.
        JobResult::Refreshed(status) => return pages.cluster.on_status(cx, *status),
        JobResult::JournalRead { node, tail } => live::journal::on_read(cx, &node, tail),
        JobResult::RepairChecked(repair_options) => {
            pages.cluster.on_repair_checked(cx, repair_options);
        }
        JobResult::Backup(report) => return pages.backups.on_report(cx, *report),
        JobResult::Edit(Ok(report)) => return pages.edit.on_report(cx, report),
        JobResult::Edit(Err(error)) => return pages.edit.on_error(&error),
        JobResult::FirewallsRead(nodes) => cx.firewalls = firewalls::State::new(nodes),

        // Its applications.
        JobResult::ConnectionsListed(result) => pages.connect.on_listed(cx, result),
        JobResult::ApplicationsChecked(statuses) => applications::on_checked(cx, statuses),
        JobResult::Connected(result) => {
            if let Ok(outcome) = &result {
                applications::on_connected(cx, &outcome.connection.client);
            }
            pages.connect.on_connected(cx, result);
        }

        // The lab.
        JobResult::HostChecked(checks) => return pages.welcome.on_host_checked(cx, checks),
        JobResult::BuildFinished(result) => pages.building.on_finished(result),
        JobResult::Observed(output) => {
            return predictions::on_script_ended(cx, &output).into_iter().collect();
        }
        JobResult::Exercise(report) => return live::exercise::on_report(cx, report),
        JobResult::OtherCaFound(offer) => other_ca::on_found(cx, offer),
        JobResult::CertificatesAdopted(result) => return other_ca::on_adopted(cx, result),
        JobResult::ReportWritten(result) => pages::cluster::on_report_written(cx, result),

        // The wizard.
        JobResult::LoginFinished { address, login } => {
            let mut effects = access::on_login_result(cx, address, login);
            effects.extend(certificates::on_nodes::advance(cx));
            return effects;
        }
        JobResult::FolderRead { request, result } => {
            return certificates::on_folder_read(cx, *request, result.map(|contents| *contents));
        }
        JobResult::NodesSearched { request, result } => {
            certificates::on_nodes::on_searched(cx, request, result);
        }
        JobResult::CsrsWritten(result) => certificates::on_csrs_written(cx, result),
        JobResult::Saved(result) => return etcd::on_saved(cx, result),
        JobResult::Import(report) => return pages.import.on_report(cx, report),

        // Any page.
        JobResult::PageWorkFinished => return vec![Effect::Exit(Exit::Rerun)],
        JobResult::PathCompleted { prefix, completion } => {
            let form = pages.get(cx.page).form(cx);
            if form.is_some_and(|form| form.complete(&prefix, &completion.suffix)) {
                cx.notice = completion.message;
            }
        }
        JobResult::ArtifactSaved { artifact, result } => {
            return on_artifact_saved(model, &artifact, result);
        }
    }
    Vec::new()
}

fn on_artifact_saved(
    Model { cx, pages, .. }: &mut Model,
    artifact: &Artifact,
    result: Result<String, JobError>,
) -> Vec<Effect> {
    match artifact {
        Artifact::Plan { .. } => pages.review.on_saved(cx, result),
        Artifact::Certificates => pages::cluster::on_renewed(cx, result),
        Artifact::Files(files) => fixes::on_files_written(cx, *files, result),
        Artifact::Bundle => {
            pages::cluster::failure::on_bundle_saved(cx, result);
            Vec::new()
        }
    }
}

/// The run's threads have ended, with or without a last event.
fn on_engine_exited(model: &mut Model) -> Vec<Effect> {
    model.engine_exited = true;
    if model.page == PageId::ByHand && model.run.ended.is_none() {
        model.pages.by_hand.return_to = PageId::Cluster;
        return Vec::new();
    }
    if matches!(model.page, PageId::Cluster | PageId::Drill) || model.run.ended.is_some() {
        return Vec::new();
    }
    model.dialogs.clear();
    vec![Effect::Open(Destination::Page(PageId::Cluster))]
}

fn on_key(model: &mut Model, key: &KeyEvent) -> Vec<Effect> {
    if key.kind == KeyEventKind::Release {
        return Vec::new();
    }
    model.notice = None;
    if model.shell_has_focus() && !is_kept_from_shell(key) {
        return on_shell_key(model, key);
    }

    let typing = model.typing();
    let command = command_for(key, typing);
    if command == Some(Command::Mouse) {
        mouse::toggle(model);
        return Vec::new();
    }
    if typing {
        return on_key_while_editing(model, key, command);
    }

    // A letter that is unbound on this page starts editing the focused field.
    let is_bound = command.is_some_and(|command| model.accepts(command));
    if !is_bound && key.kind == KeyEventKind::Press && begin_typing(model, key) {
        return Vec::new();
    }
    if let Some(command) = command {
        return on_command(model, command);
    }
    if key.kind == KeyEventKind::Press {
        model.notice = Some(status_line::unbound_key_message(model, None));
    }
    Vec::new()
}

fn on_shell_key(Model { cx, pages, .. }: &mut Model, key: &KeyEvent) -> Vec<Effect> {
    let by_hand = &mut pages.by_hand;
    if key.code == KeyCode::Enter && by_hand.continues_with_enter(cx) {
        return by_hand.leave(cx);
    }
    let bytes = pages::by_hand::encode_key(key, by_hand.shell.screen().application_cursor());
    by_hand.send_input(cx, bytes)
}

/// Starts editing the focused field with `key`. Returns whether a field accepted it.
fn begin_typing(model: &mut Model, key: &KeyEvent) -> bool {
    if !model.dialogs.is_empty() || model.overlay.is_some() {
        return false;
    }
    let Some(request @ InputRequest::InsertChar(_)) = input_request(key) else {
        return false;
    };
    let (page, cx) = model.current_page_mut();
    page.begin_typing(cx, request)
}

/// Handles a key during editing: arrows move the cursor, Enter and Tab commit, Esc reverts.
fn on_key_while_editing(
    model: &mut Model,
    key: &KeyEvent,
    command: Option<Command>,
) -> Vec<Effect> {
    match command {
        Some(command @ (Command::Interrupt | Command::Suspend)) => on_command(model, command),
        Some(command) if leaves_field(model, command) => {
            if model.dialogs.is_empty() {
                on_form_command(model, command)
            } else {
                on_command(model, command)
            }
        }
        _ => {
            if let Some(request) = input_request(key) {
                type_in(model, request);
            }
            Vec::new()
        }
    }
}

/// Whether `command` applies to the form or dialog, and not to the text being edited.
fn leaves_field(model: &Model, command: Command) -> bool {
    match command {
        Command::Enter | Command::Back | Command::Next | Command::Previous => true,
        Command::Up | Command::Down if model.dialogs.is_empty() => {
            let has_single_field = model.page == PageId::Access;
            // Questions are always being edited, so the arrows are the way to move between them.
            let has_questions = matches!(model.page, PageId::Edit | PageId::Import);
            let has_rows = model.page == PageId::Nodes;
            has_single_field || has_questions || has_rows
        }
        _ => false,
    }
}

/// Completes, reverts or commits the field being edited.
fn on_form_command(model: &mut Model, command: Command) -> Vec<Effect> {
    let has_single_field = model.page == PageId::Access;
    let (page, cx) = model.current_page_mut();
    let Some(form) = page.form(cx) else { return on_command(model, command) };

    if command == Command::Next
        && let Some(prefix) = form.path_prefix()
    {
        model.notice = Some("Looking for matching folders.".to_owned());
        return vec![Effect::Job(Job::CompletePath { prefix })];
    }
    if command == Command::Back {
        form.undo();
        return Vec::new();
    }

    let index = form.focus;
    let before = form.original.clone().unwrap_or_default();
    let changed = form.end();
    if !has_single_field {
        form.move_focus(command);
    }

    if changed {
        page.on_edit(cx, index, &before)
    } else if has_single_field && command != Command::Enter {
        on_command(model, command)
    } else {
        Vec::new()
    }
}

/// Types into the field being edited, or into the dialog above the page.
fn type_in(model: &mut Model, request: InputRequest) {
    if model.dialogs.is_empty() {
        let (page, cx) = model.current_page_mut();
        page.type_in(cx, request);
    } else {
        dialog::edit(model, request);
    }
}

fn on_command(model: &mut Model, command: Command) -> Vec<Effect> {
    if command == Command::Suspend {
        return vec![Effect::Suspend];
    }
    if command == Command::Interrupt && model.run.stopping && model.running() {
        return dialog::stop(model);
    }
    if !model.accepts(command) {
        model.notice = Some(status_line::unbound_key_message(model, Some(command)));
        return Vec::new();
    }

    if !model.dialogs.is_empty() {
        return dialog::handle_command(model, command);
    }
    if model.overlay.is_some() && handle_overlay(model, command) {
        return Vec::new();
    }
    handle_shared_command(model, command)
}

/// Handles the commands that work alike on all pages, and passes the rest to the replay or page.
fn handle_shared_command(model: &mut Model, command: Command) -> Vec<Effect> {
    match (command, model.page) {
        (Command::Help, _) => toggle_overlay(model, Overlay::Help),
        (Command::Why, _) => toggle_overlay(model, Overlay::Why),
        (Command::Log, _) | (Command::Enter, PageId::Run) => toggle_overlay(model, Overlay::Log),
        (Command::Enter, PageId::Guided) if model.pages.guided.choices(model).is_empty() => {
            toggle_overlay(model, Overlay::Log);
        }

        (Command::Member(number), page)
            if !matches!(page, PageId::Building | PageId::Exercises) =>
        {
            return predictions::answer(model, number).into_iter().collect();
        }
        (Command::Table, _) => toggle_overlay(model, Overlay::Table),
        (Command::Bookmark, _) => model.dialogs.push_front(Dialog::bookmark()),

        (Command::Diffs, PageId::Review) if model.pages.review.is_short(model) => {
            return forward_to_page(model, command);
        }
        (Command::Diffs, _) => toggle_overlay(model, Overlay::Diffs),

        (Command::Script, PageId::Guided | PageId::ByHand)
            if model.hides_commands() && model.replay.is_none() =>
        {
            model.notice =
                Some("The commands are hidden. In guided mode, h shows them.".to_owned());
        }
        (Command::Script, PageId::Guided)
            if model.overlay != Some(Overlay::Script) && model.replay.is_none() =>
        {
            return model.pages.guided.show_commands(&mut model.cx);
        }
        (Command::Script, _) => toggle_overlay(model, Overlay::Script),
        (Command::Checks, _) => toggle_overlay(model, Overlay::Checks),

        _ if model.replay.is_some() => return replay::handle_command(model, command),
        _ => return forward_to_page(model, command),
    }
    Vec::new()
}

fn forward_to_page(model: &mut Model, command: Command) -> Vec<Effect> {
    let (page, cx) = model.current_page_mut();
    page.handle_command(cx, command)
}

fn toggle_overlay(model: &mut Model, overlay: Overlay) {
    model.overlay = if model.overlay == Some(overlay) { None } else { Some(overlay) };
    model.scroll = Scroll::default();
    model.lesson = None;
}

/// Returns `false` if the overlay leaves `command` to the page.
fn handle_overlay(model: &mut Model, command: Command) -> bool {
    match command {
        Command::Back | Command::Enter => model.overlay = None,
        Command::Up | Command::Down | Command::PageUp | Command::PageDown => scroll(model, command),
        Command::Left | Command::Right if model.overlay == Some(Overlay::Why) => {
            let Some(current) = model.lesson() else { return false };
            let index =
                Step::BOOTSTRAP.iter().position(|step| *step == current).unwrap_or_default();
            let to = if command == Command::Left { index.saturating_sub(1) } else { index + 1 };
            model.lesson = Step::BOOTSTRAP.get(to).copied().or(Some(current));
            model.scroll = Scroll::default();
        }
        Command::Left => model.select_previous_node(),
        Command::Right => model.select_next_node(),
        _ => return false,
    }
    true
}

fn scroll(model: &mut Model, command: Command) {
    let rows = if matches!(command, Command::Up | Command::Down) { 1 } else { PAGE_LINES };
    let is_upward = matches!(command, Command::Up | Command::PageUp);
    // The log opens at its end, and all other overlays at their start.
    if is_upward == (model.overlay == Some(Overlay::Log)) {
        model.scroll.scroll_away(rows);
    } else {
        model.scroll.scroll_back(rows);
    }
}

fn on_paste(model: &mut Model, text: &str) -> Vec<Effect> {
    model.notice = None;
    if model.shell_has_focus() {
        let bracketed = model.pages.by_hand.shell.screen().bracketed_paste();
        let bytes = pages::by_hand::encode_paste(text, bracketed);
        return model.pages.by_hand.send_input(&model.cx, bytes);
    }

    // Terminals send a carriage return for each line end of pasted text.
    let text = &text.replace("\r\n", "\n").replace('\r', "\n");
    // Pasted host keys are compared, whatever is selected.
    if model.page == PageId::Access
        && let Some(effects) = paste_into_page(model, text)
    {
        return effects;
    }
    if let Err(message) = nodes::check_paste_size(text) {
        model.notice = Some(message);
        return Vec::new();
    }

    if model.typing() {
        return paste_into_field(model, text);
    }
    if let Some(message) = dialog::compare_fingerprint(model, text) {
        model.notice = Some(message);
        return Vec::new();
    }
    if model.dialogs.is_empty()
        && let Some(effects) = paste_into_page(model, text)
    {
        return effects;
    }

    model.notice = Some("Nothing here takes pasted text.".to_owned());
    Vec::new()
}

/// Returns `None` if the page ignores the text.
fn paste_into_page(model: &mut Model, text: &str) -> Option<Vec<Effect>> {
    let (page, cx) = model.current_page_mut();
    page.on_paste(cx, text)
}

fn paste_into_field(model: &mut Model, text: &str) -> Vec<Effect> {
    // Strip the trailing newline that often comes with a copied passphrase.
    let mut typed = text.trim_end_matches('\n').to_owned();

    let takes_lists = matches!(model.page, PageId::Nodes | PageId::Clients | PageId::Edit);
    if takes_lists && model.dialogs.is_empty() {
        if let Some(effects) = paste_into_page(model, text) {
            return effects;
        }
        // Addresses on separate lines must not run together.
        typed = typed.replace(['\n', '\t'], " ");
    }

    for ch in typed.chars().filter(|c| !c.is_control()) {
        type_in(model, InputRequest::InsertChar(ch));
    }
    Vec::new()
}

/// Maps a key to a line edit, following the common bindings of readline(3).
fn input_request(key: &KeyEvent) -> Option<InputRequest> {
    let ctrl = key.modifiers.contains(KeyModifiers::CONTROL);
    let alt = key.modifiers.contains(KeyModifiers::ALT);
    Some(match (key.code, ctrl || alt) {
        (KeyCode::Backspace, true) => InputRequest::DeletePrevWord,
        (KeyCode::Backspace, false) => InputRequest::DeletePrevChar,
        (KeyCode::Delete, true) => InputRequest::DeleteNextWord,
        (KeyCode::Delete, false) => InputRequest::DeleteNextChar,
        (KeyCode::Left, true) => InputRequest::GoToPrevWord,
        (KeyCode::Left, false) => InputRequest::GoToPrevChar,
        (KeyCode::Right, true) => InputRequest::GoToNextWord,
        (KeyCode::Right, false) => InputRequest::GoToNextChar,
        (KeyCode::Home, _) => InputRequest::GoToStart,
        (KeyCode::End, _) => InputRequest::GoToEnd,
        (KeyCode::Char('w'), _) if ctrl => InputRequest::DeletePrevWord,
        (KeyCode::Char('u'), _) if ctrl => InputRequest::DeleteFromStart,
        (KeyCode::Char('k'), _) if ctrl => InputRequest::DeleteTillEnd,
        (KeyCode::Char(ch), false) => InputRequest::InsertChar(ch),
        // Some terminals report AltGr, which types a character, as Ctrl+Alt.
        (KeyCode::Char(ch), true) if ctrl && alt => InputRequest::InsertChar(ch),
        _ => return None,
    })
}

#[cfg(test)]
mod tests;
