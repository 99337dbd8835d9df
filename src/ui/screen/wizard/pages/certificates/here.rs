//! The Certificates page when it offers the files in the current folder.

use itertools::Itertools;

use super::{Item, checks};
use crate::ui::screen::{
    frame::{Context, Controls, Question},
    kit::{Command, KeyHint, Panel, RowWriter, Theme},
    wizard::answers::certificates::{Origin, State},
};

fn first_label(state: &State) -> &'static str {
    if state.here.is_faulty() { "Look again" } else { "Use them" }
}

pub(super) fn controls(state: &State) -> Controls<Item> {
    let mut controls = Controls::new().button(Item::Continue, first_label(state));
    if state.on_nodes.offer().is_some() {
        controls = controls.button(Item::Origin(Origin::Nodes), "Use the machines'");
    }
    let new_ca = Item::Origin(Origin::NewCa);
    controls
        .button(Item::Origin(Origin::Files), "Choose a folder")
        .button(new_ca, "Create a new CA")
        .initial(if state.origin == Some(Origin::NewCa) { new_ca } else { Item::Continue })
}

pub(super) fn question(state: &State) -> Question {
    if state.here.is_running() {
        return Question::new("Checking the certificates in this folder.");
    }
    let question = Question::new(if state.here.is_faulty() {
        "This folder has certificates that etcd would reject."
    } else {
        "This folder has certificates that fit your machines."
    });
    match state.on_nodes.offer() {
        Some(offer) => question.detail(format!("The machines have some too, in {}.", offer.folder)),
        None => question,
    }
}

pub(super) fn key_hints(state: &State, focused: Option<Item>) -> Vec<KeyHint> {
    let enter = match focused {
        Some(Item::Continue) => first_label(state),
        Some(Item::CorrectAddress) => "correct",
        Some(Item::Origin(Origin::Files)) => "name it",
        Some(Item::Origin(Origin::Nodes)) => "see them",
        _ => "continue",
    };
    vec![
        KeyHint::new(&[Command::Enter], enter.to_lowercase()),
        KeyHint::new(&[Command::Left, Command::Right], "choose"),
    ]
}

pub(super) fn status_line(state: &State, focused: Option<Item>) -> &'static str {
    match focused {
        Some(Item::Origin(Origin::Nodes)) => "No private key leaves a machine until you agree.",
        Some(Item::Origin(Origin::Files)) => {
            "A folder with your certificates, on this computer or on the machines."
        }
        Some(Item::Origin(Origin::NewCa)) => {
            "quorate creates a CA and one certificate for all, and uses only those."
        }
        _ if state.here.is_faulty() => {
            "First have your CA issue new files, and put them here. Or create a new CA."
        }
        _ => "The files stay here. The machines get their copies once you confirm the plan.",
    }
}

pub(super) fn draw(cx: &Context, state: &State, theme: &Theme, writer: &mut RowWriter<'_>) {
    let Some(contents) = state.here.contents() else { return };
    let paths = contents.in_place.iter().flat_map(|paths| [&paths.ca, &paths.cert, &paths.key]);
    let files = paths.filter_map(|path| path.file_name()).map(|name| name.display()).join(", ");
    let content = |writer: &mut RowWriter<'_>| {
        // A fault's cause needs the row.
        if !state.here.is_faulty() {
            writer.wrapped("  ", "  ", &files, theme.busy);
        }
        checks::draw(contents, theme, writer);
    };

    let folder = cx.computer.current_dir.as_ref().map_or_default(|path| cx.path(path));
    let rows = Panel::measure(writer, content);
    content(&mut Panel::new(folder).around(theme, writer, rows));
}
