//! The Certificates page when it offers what it has found on the nodes.

use super::Item;
use crate::{
    runtime::fetch::offer::Offer,
    ui::screen::{
        frame::{Controls, Question},
        kit::{Command, KeyHint, RowWriter, Theme},
        wizard::{
            answers::certificates::{self, Origin, on_nodes::State},
            widgets::offer,
        },
    },
};

fn first_label(state: &State) -> &'static str {
    if state.offer().is_some_and(Offer::is_usable) { "Use them" } else { "Look again" }
}

pub(super) fn controls(state: &certificates::State) -> Controls<Item> {
    let search = &state.on_nodes;
    let new_ca = Item::Origin(Origin::NewCa);
    let controls = Controls::new()
        .button(Item::Continue, first_label(search))
        .button(Item::Origin(Origin::Files), "Choose a folder")
        .button(new_ca, "Create a new CA")
        .initial(if state.origin == Some(Origin::NewCa) { new_ca } else { Item::Continue });
    match search.offers().len() {
        0 | 1 => controls,
        several => controls.picker(several, search.shown),
    }
}

pub(super) fn question(state: &State) -> Question {
    Question::new(match state.offer().map(Offer::is_usable) {
        None => "Looking for certificates on your machines.",
        Some(true) => "Your machines already have certificates.",
        Some(false) => "Your machines have certificates that etcd would reject.",
    })
}

pub(super) fn key_hints(state: &State, focused: Option<Item>) -> Vec<KeyHint> {
    let enter = match focused {
        Some(Item::Continue) => first_label(state),
        Some(Item::Origin(Origin::Files)) => "name it",
        _ => "continue",
    };
    vec![
        KeyHint::new(&[Command::Enter], enter.to_lowercase()),
        KeyHint::new(&[Command::Left, Command::Right], "choose"),
        KeyHint::arrows_up_down(if state.offers().len() > 1 { "other files" } else { "" }),
    ]
}

pub(super) fn status_line(state: &State, focused: Option<Item>) -> String {
    let sentence = match (focused, state.offer()) {
        (Some(Item::Continue), Some(shown)) if shown.is_usable() => return offer::consent(shown),
        (Some(Item::Continue), Some(_)) => {
            "First have your CA issue new files, and put them there. Or create a new CA."
        }
        (Some(Item::Origin(Origin::Files)), _) => {
            "A folder with your certificates, on this computer or on the machines."
        }
        (Some(Item::Origin(Origin::NewCa)), _) => {
            "quorate creates a CA and one certificate for all, and uses only those."
        }
        _ => "Nothing is changed, and no private key leaves a machine.",
    };
    sentence.to_owned()
}

pub(super) fn draw(state: &State, theme: &Theme, writer: &mut RowWriter<'_>) {
    let Some(shown) = state.offer() else { return };
    offer::draw(shown, theme, writer);

    for (index, other) in
        state.offers().iter().enumerate().filter(|(index, _)| *index != state.shown)
    {
        let arrow = if index < state.shown { '↑' } else { '↓' };
        let message = format!("{} has other certificates. {arrow} shows them.", other.folder);
        writer.message(theme.warning(), &message);
    }
}
