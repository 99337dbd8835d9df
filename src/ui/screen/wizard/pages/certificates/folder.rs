//! The Certificates page when it asks for a folder.

use super::{Item, checks};
use crate::{
    app::certificates::sorting::FolderContents,
    base::words::number,
    ui::screen::{
        frame::{Context, Controls, FormView},
        kit::{Command, KeyHint, Panel, RowWriter, Theme},
        wizard::{
            Answers,
            answers::certificates::{CHECKS, Folder, count_problems, folder_contents, on_nodes},
        },
    },
};

pub(super) fn controls() -> Controls<Item> {
    Controls::new()
        .field(Item::Folder)
        .button(Item::Continue, "Continue")
        .button(Item::Details, "Details")
        .button(Item::Reload, "Read again")
        .button(Item::Request, "Write a request")
}

pub(super) fn key_hints(answers: &Answers, focused: Option<Item>) -> Vec<KeyHint> {
    let is_read = folder_contents(answers).is_some();
    let enter = match focused {
        Some(Item::Details) => "details",
        Some(Item::CorrectAddress) => "correct",
        Some(Item::Reload) => "read again",
        Some(Item::Request) => "write request",
        _ if is_read => "continue",
        _ => "read it",
    };
    let is_typing = focused == Some(Item::Folder) && !is_read;
    vec![
        KeyHint::new(&[Command::Enter], enter),
        KeyHint::new(&[Command::Next], if is_typing { "complete" } else { "buttons" }),
        KeyHint::new(&[Command::Back], "back"),
    ]
}

pub(super) fn status_line(answers: &Answers, focused: Option<Item>) -> String {
    let hint = match (focused, folder_contents(answers)) {
        (Some(Item::Details), _) => "What each certificate contains, and what etcd needs.",
        (Some(Item::Reload), _) => "Checks the folder again, after you have replaced files.",
        (Some(Item::Request), _) => "Saves keys, signing requests, and an email to the CA team.",
        (_, Some(contents)) => return summarize_checks(contents),
        (_, None) => "A folder on this computer, or MACHINE:FOLDER, as you would give it to scp.",
    };
    hint.to_owned()
}

pub(super) fn draw(
    form: &FormView<'_, Item>,
    cx: &Context,
    answers: &Answers,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let rows = Panel::measure(writer, |writer| draw_content(form, cx, answers, theme, writer));
    let counts = folder_contents(answers).map_or_default(describe_counts);
    let panel = Panel::new("Certificates").summary(counts).active(form.is_active());
    let mut writer = panel.around(theme, writer, rows);
    draw_content(form, cx, answers, theme, &mut writer);
    writer.overflow_hint(theme.more("Details"));
}

fn draw_content(
    form: &FormView<'_, Item>,
    cx: &Context,
    answers: &Answers,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let state = &answers.certificates;
    form.field(writer, &Item::Folder, "Folder", &state.folder_field);
    if let Some(folder) = &state.requests {
        let message = format!(
            "The requests and the email are in {}. Leave the keys there. When the reply comes, \
             name its folder here.",
            cx.path(folder)
        );
        writer.message(theme.ok(), &message);
    }

    match &state.folder {
        _ if state.on_nodes.is_searching() => {
            writer.message(theme.running(), "looking on the machines");
        }
        Folder::Unset => {}
        Folder::Reading(_) => writer.message(theme.running(), "reading every file"),
        Folder::Failed(..) => {
            if let Some(sentence) = on_nodes::describe_empty_search(answers) {
                writer.wrapped("  ", "  ", &sentence, theme.dim);
            }
        }
        Folder::Read(_, contents) => checks::draw(contents, theme, writer),
    }
}

/// How many checks have passed, and how many other problems the folder has.
fn summarize_checks(contents: &FolderContents) -> String {
    let cells = contents.columns.len() * CHECKS.len();
    let message = match count_problems(contents) {
        (0, 0) => format!("All {cells} checks passed."),
        (0, warnings) => format!("All {cells} checks passed, {warnings} with a warning."),
        (failures, 0) => format!("{failures} of {cells} checks failed."),
        (failures, warnings) => {
            format!("{failures} of {cells} checks failed, {warnings} gave a warning.")
        }
    };

    let more = match contents.problems.len() {
        0 => String::new(),
        1 => " Details lists one other problem.".to_owned(),
        more => format!(" Details lists {} other problems.", number(more)),
    };
    message + &more
}

fn describe_counts(contents: &FolderContents) -> String {
    let counts = &contents.counts;
    let mut parts = Vec::new();
    for (total, noun) in [
        (counts.roots, "root"),
        (counts.between, "intermediate"),
        (counts.leaves, "certificate"),
        (counts.keys, "key"),
    ] {
        match total {
            0 => {}
            1 => parts.push(format!("1 {noun}")),
            _ => parts.push(format!("{total} {noun}s")),
        }
    }
    if parts.is_empty() { "no certificates or keys in it".to_owned() } else { parts.join(", ") }
}
