//! Draws a modal dialog over the page.

use ratatui::{
    buffer::Buffer,
    layout::{Position, Rect},
    text::{Line, Span},
    widgets::{Clear, Widget},
};

use crate::{
    app::confirmation::{Confirmation, Question, instruction, reset_warning_for},
    cluster::{MemberName, url_login},
    event::{Remedy, Step, words::list},
    runtime::ssh::{
        host_keys::fingerprint_command,
        prompt::{HostKeyStatus, PresentedHostKey, Prompt},
    },
    ui::screen::{
        Dialog, DialogKind, Model,
        cluster::{
            fixes,
            live::{applications, backups},
        },
        frame::mouse::Target,
        kit::{
            field::{Field, view as field},
            panel::Panel,
            row_writer::RowWriter,
            text::{self, cells},
            theme::Theme,
        },
        lab::{other_ca, required_work},
        run::command_line,
    },
};

const MAX_WIDTH: u16 = 60;
/// Limits the preview of a remedy's file.
const MAX_FILE_LINES: usize = 3;

/// Draws the dialog; returns the cursor's position if the user is typing.
pub(crate) fn draw(
    model: &Model,
    dialog: &Dialog,
    theme: &Theme,
    body: Rect,
    buf: &mut Buffer,
) -> Option<Position> {
    let (title, paragraphs) = dialog_text(model, dialog);
    let width = MAX_WIDTH.min(body.width);
    let available = usize::from(width.saturating_sub(4));
    let lines: Vec<_> =
        paragraphs.iter().flat_map(|paragraph| text::wrap(paragraph, available, "", "")).collect();

    let answers = if dialog.takes_text() { 1 } else { dialog.choices().len() };
    let height = cells(lines.len() + answers + 3).min(body.height);
    let area = Rect {
        x: body.x + (body.width - width) / 2,
        y: body.y + (body.height - height) / 2,
        width,
        height,
    };

    Clear.render(area, buf);
    let inner = Panel::inner(area);
    let mut writer = Panel::new(title).active(true).draw(theme, area, buf);
    let (text_area, buf) = writer.take(writer.rows_left().saturating_sub(answers));
    RowWriter::new(text_area, buf).lines(lines);

    match dialog {
        Dialog::Prompt(pending) if dialog.takes_text() => {
            Some(draw_input(&pending.input, inner, &mut writer))
        }
        Dialog::Input { input, .. } => Some(draw_input(input, inner, &mut writer)),
        _ => {
            draw_choices(model, dialog, theme, &mut writer);
            None
        }
    }
}

fn draw_choices(model: &Model, dialog: &Dialog, theme: &Theme, writer: &mut RowWriter<'_>) {
    let choices = dialog.choices();
    let visible = writer.visible(choices.len(), dialog.selected(), 0);
    for (index, choice) in choices.iter().enumerate().take(visible.end).skip(visible.start) {
        model.add_target(writer.next_row(), Target::Entry(index));
        let (pointer, style) = theme.pointer(index == dialog.selected());
        writer.line(Line::from(vec![pointer, Span::styled(dialog.label(*choice), style)]));
    }
}

/// Writes the line being typed; returns the cursor's position.
fn draw_input(input: &Field, inner: Rect, writer: &mut RowWriter<'_>) -> Position {
    let available = usize::from(inner.width).saturating_sub(2);
    let [before, under, after] =
        field::split_at_cursor(&input.display(), input.cursor(), available);
    let column = cells(2 + text::width(&before));
    writer.line(format!("> {before}{under}{after}"));
    Position::new(inner.x.saturating_add(column), inner.bottom().saturating_sub(1))
}

/// The dialog's title and paragraphs.
fn dialog_text(model: &Model, dialog: &Dialog) -> (&'static str, Vec<String>) {
    match dialog {
        Dialog::Choose { kind, .. } => question_text(model, kind, ""),
        Dialog::Input { kind, name, .. } => question_text(model, kind, name),
        Dialog::Prompt(pending) => prompt_text(model, &pending.prompt),
    }
}

/// `name` is the text that the user has to type, if any.
fn question_text(model: &Model, kind: &DialogKind, name: &str) -> (&'static str, Vec<String>) {
    match kind {
        DialogKind::StartRun => start_run_text(model),
        DialogKind::Undo { node, step } => undo_text(model, *node, *step),
        DialogKind::SkipWork(work) => required_work::question(model, work),
        DialogKind::Stop => stop_text(model),
        DialogKind::Install { packages, replaces_sample } => {
            install_text(model, packages, *replaces_sample)
        }
        DialogKind::HostKey(presented) => host_key_text(model, presented),
        DialogKind::MoveAside { file } => move_aside_text(file),
        DialogKind::OtherCa(offer) => other_ca::question(offer),
        DialogKind::Connect { client, needs_key } => applications::question(client, *needs_key),
        DialogKind::Backup(_) => backups::question(),
        DialogKind::NewCa => fixes::new_ca_question(),
        DialogKind::NotSaved(error) => ("Nothing was saved", vec![error.to_sentence()]),
        DialogKind::PastedLists(_) => lists_text(),
        DialogKind::Exam { nodes, .. } => exam_text(model, nodes),
        DialogKind::InjectFault(_) => {
            ("Break something", vec!["Then find out what is wrong, and repair it.".to_owned()])
        }
        DialogKind::Remedy { node, remedy } => remedy_text(node, remedy),
        DialogKind::Student { report: None } => student_text(),
        DialogKind::Student { report: Some(_) } => (
            "Your name",
            vec!["Type your name, so that your teacher knows whose report this is.".to_owned()],
        ),
        DialogKind::Bookmark => (
            "Bookmark this moment",
            vec!["Give it a short name. It becomes a chapter of the replay.".to_owned()],
        ),
        DialogKind::UndoAll => reset_text(model, name),
        DialogKind::Confirm(asked) => confirmation_text(model, *asked, name),
        DialogKind::StartOver => start_over_text(model, name),
        DialogKind::LoseQuorum { .. } => lose_quorum_text(name),
    }
}

fn start_run_text(model: &Model) -> (&'static str, Vec<String>) {
    let command = command_line::to_continue(model);
    let paragraphs = vec![
        "These are your own machines. quorate makes only the changes in this plan.".to_owned(),
        format!("q stops safely at any time. `{command}` continues."),
    ];
    ("Change these machines now?", paragraphs)
}

fn undo_text(model: &Model, node: usize, step: Step) -> (&'static str, Vec<String>) {
    let name = model.run.nodes.get(node).map_or("this node", |node| node.plan.name.as_str());
    let paragraphs = vec![
        format!("This undoes {} on {name}, and any later steps there.", step.title()),
        "Files are renamed, never deleted. The other nodes are not touched.".to_owned(),
    ];
    ("Undo this step?", paragraphs)
}

fn stop_text(model: &Model) -> (&'static str, Vec<String>) {
    let command = command_line::to_continue(model);
    let paragraphs = vec![
        format!(
            "\"Stop after this change\" is always safe: nothing is left half done, and \
             `{command}` continues from there."
        ),
        "\"Stop now\" leaves the current command running on the node; the next run checks \
         how it ended."
            .to_owned(),
    ];
    ("Stop?", paragraphs)
}

fn move_aside_text(file: &str) -> (&'static str, Vec<String>) {
    let paragraphs = vec![
        format!("{file} differs from your answers."),
        "It is never overwritten. You can keep it, or rename it with the date added.".to_owned(),
    ];
    ("There is already a cluster file", paragraphs)
}

fn start_over_text(model: &Model, name: &str) -> (&'static str, Vec<String>) {
    let effect = "This removes etcd from all machines, and renames its data, settings and \
                  certificates. A new report begins, so save this one first.";
    ("Start the lab over?", reset_paragraphs(model, effect, name))
}

fn reset_text(model: &Model, name: &str) -> (&'static str, Vec<String>) {
    let effect = "This stops etcd on all machines, and renames its data, settings and certificates. \
                  The packages stay. You then return to the review.";
    ("Undo everything?", reset_paragraphs(model, effect, name))
}

fn reset_paragraphs(model: &Model, effect: &str, name: &str) -> Vec<String> {
    let clients = applications::statuses(&model.live).iter().map(|status| &status.client);

    let mut paragraphs = vec![effect.to_owned()];
    paragraphs.extend(reset_warning_for(clients));
    paragraphs.push(instruction(name));
    paragraphs
}

fn install_text(
    model: &Model,
    packages: &str,
    replaces_sample: bool,
) -> (&'static str, Vec<String>) {
    let delete = command_line::practice_command(model, Some("delete"));
    let mut paragraphs = vec![format!(
        "The machines run on this computer, in a network of their own. \
         `{delete}` removes everything."
    )];

    if replaces_sample {
        let sample = "They replace the sample cluster of `scripts/try`, with its data and backups.";
        paragraphs.push(sample.to_owned());
    }
    if !packages.is_empty() {
        let names = packages.replace(',', "");
        paragraphs
            .push(format!("This installs what they need, here, as root: apt-get install {names}"));
    }
    ("Build practice machines?", paragraphs)
}

fn confirmation_text(
    model: &Model,
    asked: Confirmation,
    name: &str,
) -> (&'static str, Vec<String>) {
    let Question { title, warning, .. } = asked.question(name);
    let mut paragraphs = vec![warning];
    // The dialog covers the plan, which has the writes that a restore loses.
    paragraphs.extend(model.run.restore_cost().into_iter().flat_map(|loss| loss.evidence.clone()));
    paragraphs.push(instruction(name));
    (title, paragraphs)
}

fn student_text() -> (&'static str, Vec<String>) {
    let reason = "If you hand in a report, type your name. The cluster's token and all its IDs are \
                  derived from it, so it cannot be added later.";
    ("Your name", vec![reason.to_owned()])
}

fn exam_text(model: &Model, nodes: &[MemberName]) -> (&'static str, Vec<String>) {
    if model.lab.exam().is_some() {
        let text = "Handing it in checks your cluster. If something is wrong, you can fix it and \
                    hand it in again; the report notes that. Passing or giving up moves your work \
                    into /root, and brings your lab's cluster back.";
        return ("Your exam", vec![text.to_owned()]);
    }
    let paragraphs = [
        &format!(
            "This stops your lab's cluster, and takes etcd and its files off {}.",
            list(nodes)
        ),
        "Nothing is lost: the cluster comes back with all its data when you pass or give up.",
        "There are no hints. You can quit, and continue another day.",
    ];
    ("Start the exam?", paragraphs.map(str::to_owned).into())
}

fn lists_text() -> (&'static str, Vec<String>) {
    let advice = "Choose the addresses at which the members reach each other.";
    ("Which list has the members?", vec![advice.to_owned()])
}

/// The title and text that preview a file to copy from another node.
fn remedy_text(node: &MemberName, remedy: &Remedy) -> (&'static str, Vec<String>) {
    let Remedy::File { from, path, owner, lines } = remedy else { return ("", Vec::new()) };
    let mut paragraphs =
        vec![format!("{path} ({owner}), the same on all other nodes. From {from}:")];

    let content: Vec<_> = lines.iter().filter(|line| !line.trim().is_empty()).collect();
    paragraphs.extend(
        content.iter().take(MAX_FILE_LINES).map(|line| text::fit(line, usize::from(MAX_WIDTH) - 5)),
    );
    if content.len() > MAX_FILE_LINES {
        paragraphs.push(format!("… and {} more lines", content.len() - MAX_FILE_LINES));
    }

    if lines.iter().any(|line| url_login::is_hidden(line)) {
        paragraphs.push("It also contains a login, which is copied but never shown.".to_owned());
    }
    paragraphs.push(format!("Nothing else changes on {node}."));
    ("Write this file?", paragraphs)
}

/// The title and text of a host key dialog. A changed key is shown with the previous one.
fn host_key_text(model: &Model, presented: &PresentedHostKey) -> (&'static str, Vec<String>) {
    let host = &presented.host;
    let fingerprint = &presented.fingerprint;
    match &presented.status {
        HostKeyStatus::Changed { location, known } => {
            let entry = model.describe_location(location);
            let paragraphs = vec![
                format!("{host} had the key {known} ({entry}). Now it shows"),
                fingerprint.clone(),
                "The machine was reinstalled, or someone is intercepting the connection. If you \
                 know why, remove the old key:"
                    .to_owned(),
                format!("ssh-keygen -R '{host}' -f {}", model.path(&location.file)),
            ];
            ("The host key has changed", paragraphs)
        }
        HostKeyStatus::Revoked(location) => {
            let entry = model.describe_location(location);
            let warning = format!("{host} shows {fingerprint}, which is revoked in {entry}.");
            ("This key was revoked", vec![warning])
        }
        HostKeyStatus::New | HostKeyStatus::Known(_) => {
            let key = model.answers.access.keys.get(host);
            let replaces = key.and_then(|key| key.replaces.as_deref());
            new_host_key_text(host, &presented.key_type, fingerprint, replaces)
        }
    }
}

/// `replaces` is the key of the machine that this one replaces.
fn new_host_key_text(
    host: &str,
    key_type: &str,
    fingerprint: &str,
    replaces: Option<&str>,
) -> (&'static str, Vec<String>) {
    let (introduction, closing) = match replaces {
        None => (
            format!("{host} is new to this computer. Its {key_type} key is"),
            format!("A machine posing as {host} would receive the cluster's private keys."),
        ),
        Some(old_key) => (
            format!("{host} is a new machine. Its {key_type} key is"),
            format!("The old machine had {old_key}."),
        ),
    };

    let paragraphs = vec![
        introduction,
        fingerprint.to_owned(),
        "On its console, run this, and paste the output here:".to_owned(),
        fingerprint_command(key_type),
        closing,
    ];
    ("Is this the machine you mean?", paragraphs)
}

fn lose_quorum_text(name: &str) -> (&'static str, Vec<String>) {
    (
        "Stop another member and lose the quorum?",
        vec![
            "No write will succeed until one is back. Local reads, which ask only one member, \
             still work. No data is lost, and a timer restarts each member."
                .to_owned(),
            instruction(name),
        ],
    )
}

fn prompt_text(model: &Model, request: &Prompt) -> (&'static str, Vec<String>) {
    match request {
        Prompt::HostKey { host, key_type, fingerprint, replaces, .. } => {
            new_host_key_text(host, key_type, fingerprint, replaces.as_deref())
        }
        Prompt::Passphrase { file, is_retry } => {
            login_text("Passphrase", &format!("Passphrase for {}:", model.path(file)), *is_retry)
        }
        Prompt::Password { user, host, is_retry, .. } => {
            login_text("Password", &format!("Password for {user} on {host}:"), *is_retry)
        }
        Prompt::Interactive { host, prompt, is_retry, .. } => {
            login_text("The server asks", &format!("{host}: {prompt}"), *is_retry)
        }
        Prompt::EtcdLogin { user, is_retry } => {
            let question = match user {
                Some(user) => format!("Password for {user} in etcd:"),
                None => "etcd's authentication is on. User (Enter for root):".to_owned(),
            };
            login_text("Log in to etcd", &question, *is_retry)
        }
        Prompt::SudoPassword { owner: user, host, is_retry, .. } => {
            let question = format!(
                "sudo on {host} needs the password for {user}. It is tried on this machine first."
            );
            login_text("sudo password", &question, *is_retry)
        }
    }
}

fn login_text(title: &'static str, question: &str, is_retry: bool) -> (&'static str, Vec<String>) {
    let prefix = if is_retry { "That did not work. " } else { "" };
    (title, vec![format!("{prefix}{question}")])
}
