//! Draws a modal dialog over the page.

use ratatui::{
    buffer::Buffer,
    layout::{Position, Rect},
    text::{Line, Span},
};

use super::{
    field,
    header::cells,
    panel::{Panel, clear_for_dialog},
    row_writer::RowWriter,
    text,
    theme::Theme,
};
use crate::{
    app::confirmation::{Confirmation, Question, instruction, reset_warning_for},
    cluster::MemberName,
    event::{Remedy, words::list},
    logic::steps::install::peer_copy,
    runtime::ssh::{
        host_keys::fingerprint_command,
        prompt::{HostKeyStatus, PresentedHostKey, Prompt},
    },
    ui::screen::{
        Dialog, DialogKind, Model, applications, fixes, input::mouse::Target, operations, other_ca,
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
    let lines: Vec<_> = paragraphs.iter().flat_map(|w| text::wrap(w, available, "", "")).collect();
    let answers = if dialog.takes_text() { 1 } else { dialog.choices().len() };
    let height = cells(lines.len() + answers + 3).min(body.height);
    let area = Rect {
        x: body.x + (body.width - width) / 2,
        y: body.y + (body.height - height) / 2,
        width,
        height,
    };
    clear_for_dialog(area, theme, buf);
    let inner = Panel::inner(area);
    let mut writer = Panel::new(title).active(true).draw(theme, area, buf);
    let (text_area, buf) = writer.take(writer.rows_left().saturating_sub(answers));
    let mut text_writer = RowWriter::new(text_area, buf);
    text_writer.lines(lines);
    if let Dialog::Prompt(pending) = dialog
        && dialog.takes_text()
    {
        return Some(draw_input(
            &field::masked_input(pending),
            pending.input.0.cursor(),
            inner,
            &mut writer,
        ));
    }
    if let Dialog::Input { input: line, .. } = dialog {
        return Some(draw_input(line.0.value(), line.0.cursor(), inner, &mut writer));
    }
    let visible = writer.visible(answers, dialog.selected(), 0);
    for (index, choice) in dialog.choices().iter().enumerate().take(visible.end).skip(visible.start)
    {
        model.add_target(writer.next_row(), Target::Entry(index));
        let (pointer, style) = theme.pointer(index == dialog.selected());
        writer.line(Line::from(vec![pointer, Span::styled(dialog.label(*choice), style)]));
    }
    None
}

/// Writes the line being typed; returns the cursor's position.
fn draw_input(line: &str, cursor: usize, inner: Rect, writer: &mut RowWriter<'_>) -> Position {
    let available = usize::from(inner.width).saturating_sub(2);
    let [before, under, after] = field::split_at_cursor(line, cursor, available);
    let column = cells(2 + text::width(&before));
    writer.line(format!("> {before}{under}{after}"));
    Position::new(inner.x.saturating_add(column), inner.bottom().saturating_sub(1))
}

fn dialog_text(model: &Model, dialog: &Dialog) -> (&'static str, Vec<String>) {
    let command = operations::command(model);
    match dialog {
        Dialog::Choose { kind: DialogKind::StartRun, .. } => (
            "Change these machines now?",
            vec![
                "These are your own machines. Nothing is deleted. Anything in the way is renamed, with \
                 the date added."
                    .to_owned(),
                format!("q stops safely at any time. `{command}` continues."),
            ],
        ),
        Dialog::Choose { kind: DialogKind::Undo { node, step }, .. } => (
            "Undo this step?",
            vec![
                format!(
                    "This undoes {} on {}, and any later steps there.",
                    step.title(),
                    model.run.nodes.get(*node).map_or("this node", |n| n.plan.name.as_str())
                ),
                "Files are renamed, never deleted. The other nodes are not touched.".to_owned(),
            ],
        ),
        Dialog::Choose { kind: DialogKind::Stop, .. } => (
            "Stop?",
            vec![
                format!(
                    "\"Stop after this change\" is always safe: nothing is left half done, and \
                     `{command}` continues from there."
                ),
                "\"Stop now\" leaves the current command running on the node; the next run checks \
                 how it ended."
                    .to_owned(),
            ],
        ),
        Dialog::Choose { kind: DialogKind::Install { packages, replaces_sample }, .. } => install_text(packages, *replaces_sample),
        Dialog::Choose { kind: DialogKind::HostKey(presented), .. } => host_key_text(model, presented),
        Dialog::Choose { kind: DialogKind::MoveAside { file }, .. } => (
            "There is already a cluster file",
            vec![
                format!("{file} differs from your answers."),
                "It is never overwritten. You can keep it, or rename it with the date added.".to_owned(),
            ],
        ),
        Dialog::Choose { kind: DialogKind::OtherCa(offer), .. } => other_ca::question(offer),
        Dialog::Choose { kind: DialogKind::NewCa, .. } => fixes::new_ca_question(),
        Dialog::Choose { kind: DialogKind::NotSaved(error), .. } => ("Nothing was saved", vec![error.to_sentence()]),
        Dialog::Choose { kind: DialogKind::PastedLists(_), .. } => lists_text(),
        Dialog::Choose { kind: DialogKind::Exam { nodes, .. }, .. } | Dialog::Input { kind: DialogKind::Exam { nodes, .. }, .. } => exam_text(model, nodes),
        Dialog::Choose { kind: DialogKind::InjectFault(_), .. } => (
            "Break something",
            vec!["Then find out what is wrong, and repair it.".to_owned()],
        ),
        Dialog::Choose { kind: DialogKind::Remedy { node, remedy }, .. } => {
            remedy_text(node, remedy)
        }
        Dialog::Choose { kind: DialogKind::Student, .. } | Dialog::Input { kind: DialogKind::Student, .. } => student_text(),
        Dialog::Choose { kind: DialogKind::Bookmark, .. } | Dialog::Input { kind: DialogKind::Bookmark, .. } => (
            "Bookmark this moment",
            vec!["Give it a short name. It becomes a chapter of the replay.".to_owned()],
        ),
        Dialog::Input { kind: DialogKind::UndoAll, name, .. } => reset_text(model, name),
        Dialog::Input { kind: DialogKind::Confirm(asked), name, .. } => confirmation_text(model, *asked, name),
        Dialog::Input { kind: DialogKind::StartOver, name, .. } => (
            "Start the lab over?",
            vec![
                "This removes etcd from all machines, and renames its data, settings and \
                 certificates. A new report begins, so save this one first."
                    .to_owned(),
                instruction(name),
            ],
        ),
        Dialog::Choose { kind: DialogKind::Confirm(_) | DialogKind::LoseQuorum { .. } | DialogKind::UndoAll | DialogKind::StartOver, .. }
        | Dialog::Input { .. } => lose_quorum_text(dialog),
        Dialog::Prompt(question) => prompt_text(model, &question.prompt),
    }
}

fn reset_text(model: &Model, name: &str) -> (&'static str, Vec<String>) {
    let effect = "This stops etcd on all machines, and renames its data, settings and certificates. \
                  The packages stay. You then return to the review.";
    let clients = applications::standings(model).iter().map(|known| &known.client);

    let mut paragraphs = vec![effect.to_owned()];
    paragraphs.extend(reset_warning_for(clients));
    paragraphs.push(instruction(name));
    ("Undo everything?", paragraphs)
}

fn install_text(packages: &str, replaces_sample: bool) -> (&'static str, Vec<String>) {
    let machines = "The machines run on this computer, in a network of their own. \
                    `quorate practice delete` removes everything.";
    let sample = replaces_sample.then(|| {
        "They replace the sample cluster of `scripts/try`, with its data and backups.".to_owned()
    });
    let tools = (!packages.is_empty()).then(|| {
        let names = packages.replace(',', "");
        format!("This installs what they need, here, as root: apt-get install {names}")
    });
    (
        "Build practice machines?",
        [machines.to_owned()].into_iter().chain(sample).chain(tools).collect(),
    )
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
    if model.live.exam().is_some() {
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
    if lines.iter().any(|line| peer_copy::has_credentials(line)) {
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
        HostKeyStatus::Changed { location, known } => (
            "The host key has changed",
            vec![
                format!("{host} had the key {known} ({}). Now it shows", model.describe_location(location)),
                fingerprint.clone(),
                "The machine was reinstalled, or someone is intercepting the connection. If you know \
                 why, remove the old key:"
                    .to_owned(),
                format!("ssh-keygen -R '{host}' -f {}", model.path(&location.file)),
            ],
        ),
        HostKeyStatus::Revoked(location) => (
            "This key was revoked",
            vec![format!("{host} shows {fingerprint}, which is revoked in {}.", model.describe_location(location))],
        ),
        HostKeyStatus::New | HostKeyStatus::Known(_) => {
            let key = model.answers.access.keys.get(host);
            let prompt = Prompt::HostKey {
                host: host.clone(),
                address: presented.address,
                key_type: presented.key_type.clone(),
                fingerprint: fingerprint.clone(),
                replaces: key.and_then(|key| key.replaces.clone()),
            };
            prompt_text(model, &prompt)
        }
    }
}

fn lose_quorum_text(dialog: &Dialog) -> (&'static str, Vec<String>) {
    let name = match dialog {
        Dialog::Input { name, .. } => name.as_str(),
        _ => "",
    };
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
    let retry_prefix = |is_retry: &bool| if *is_retry { "That did not work. " } else { "" };
    match request {
        Prompt::HostKey { host, key_type, fingerprint, replaces, .. } => {
            let mut paragraphs = vec![
                match replaces {
                    None => format!("{host} is new to this computer. Its {key_type} key is"),
                    Some(_) => format!("{host} is a new machine. Its {key_type} key is"),
                },
                fingerprint.clone(),
            ];
            paragraphs.push("On its console, run this, and paste the output here:".to_owned());
            paragraphs.push(fingerprint_command(key_type));
            paragraphs.push(match replaces {
                None => {
                    format!("A machine posing as {host} would receive the cluster's private keys.")
                }
                Some(known) => format!("The old machine had {known}."),
            });
            ("Is this the machine you mean?", paragraphs)
        }
        Prompt::Passphrase { file, is_retry } => (
            "Passphrase",
            vec![format!("{}Passphrase for {}:", retry_prefix(is_retry), model.path(file))],
        ),
        Prompt::Password { user, host, is_retry, .. } => {
            ("Password", vec![format!("{}Password for {user} on {host}:", retry_prefix(is_retry))])
        }
        Prompt::Interactive { host, prompt, is_retry, .. } => {
            ("The server asks", vec![format!("{}{host}: {prompt}", retry_prefix(is_retry))])
        }
        Prompt::EtcdLogin { user, is_retry } => {
            let question = user.as_ref().map_or_else(
                || "etcd's authentication is on. User (Enter for root):".to_owned(),
                |user| format!("Password for {user} in etcd:"),
            );
            ("Log in to etcd", vec![format!("{}{question}", retry_prefix(is_retry))])
        }
        Prompt::SudoPassword { owner: user, host, is_retry, .. } => (
            "sudo password",
            vec![format!(
                "{}sudo on {host} needs the password for {user}. It is tried on this machine first.",
                retry_prefix(is_retry)
            )],
        ),
    }
}
