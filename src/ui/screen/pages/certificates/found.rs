//! The Certificates page while it looks on the nodes, and when it offers what it has found there.

use ratatui::{
    buffer::Buffer,
    layout::{Margin, Rect},
    text::Span,
};

use crate::ui::screen::{
    Context, Destination, Effect, Exit, KeyHint,
    answers::certificates::{
        clear_folder,
        on_nodes::{self, Choice, State},
    },
    input::keymap::Command,
    widgets::{menu, offer, row_writer::RowWriter, theme::Theme},
};

pub(super) const WHY: [&str; 5] = [
    "A certificate says who a machine is. A certificate authority (CA) signs it, and the members \
     trust only that CA.",
    "",
    "A private key is the secret file that proves who owns a certificate. Anyone with the key can \
     read and write all data.",
    "",
    "So far, no key has left a machine. quorate needs a copy to install it and to query the \
     cluster. It is saved with the cluster file, and kept out of git.",
];

fn choices(state: &State) -> &'static [Choice] {
    match state.offer() {
        None => &[Choice::Folder, Choice::NewCa],
        Some(offer) if offer.is_usable() => &[Choice::Use, Choice::Folder, Choice::NewCa],
        Some(_) => &[Choice::SearchAgain, Choice::Folder, Choice::NewCa],
    }
}

/// Nothing is preselected during the search, so that an early Enter does not create another CA.
fn selected(state: &State) -> Option<Choice> {
    if state.offer().is_none() {
        return state.choice;
    }
    menu::selected(choices(state), state.choice)
}

fn title(choice: Choice) -> &'static str {
    match choice {
        Choice::Use => "Use them",
        Choice::SearchAgain => "Look again",
        Choice::Folder => "Choose a folder",
        Choice::NewCa => "Create a new CA",
    }
}

pub(super) fn key_hints(state: &State) -> Vec<KeyHint> {
    let enter = match selected(state) {
        Some(Choice::Use) => "use them",
        Some(Choice::SearchAgain) => "look again",
        Some(Choice::Folder) => "name it",
        Some(Choice::NewCa) => "continue",
        None => "",
    };
    let other_folder = if state.offers().len() > 1 { "other files" } else { "" };
    vec![
        KeyHint::new(&[Command::Enter], enter),
        KeyHint::new(&[Command::Left, Command::Right], "choose"),
        KeyHint::arrows_up_down(other_folder),
        KeyHint::new(&[Command::Why], "why"),
        KeyHint::new(&[Command::Next, Command::Previous], ""),
        KeyHint::new(&[Command::Retry, Command::Back], "").with_help(&["look again", "back"]),
        KeyHint::new(&[Command::Quit], "quit"),
    ]
}

pub(super) fn status_line(state: &State) -> String {
    let sentence = match selected(state) {
        Some(Choice::Use) => return state.offer().map(offer::consent).unwrap_or_default(),
        Some(Choice::SearchAgain) => {
            "First have your CA issue new files, and put them there. Or create a new CA."
        }
        Some(Choice::Folder) => {
            "A folder with your certificates, on this computer or on the machines."
        }
        Some(Choice::NewCa) => {
            "quorate creates a CA and one certificate for all, and uses only those."
        }
        None => "Nothing is changed, and no private key leaves a machine.",
    };
    sentence.to_owned()
}

pub(super) fn handle_command(cx: &mut Context, command: Command) -> Vec<Effect> {
    let state = &mut cx.answers.certificates.on_nodes;
    match command {
        Command::Back => return vec![Effect::Open(Destination::Previous)],
        Command::Quit | Command::Interrupt => return vec![Effect::Exit(Exit::Quit)],
        Command::Retry => return carry_out(cx, Choice::SearchAgain),
        Command::Enter => {
            if let Some(choice) = selected(state) {
                return carry_out(cx, choice);
            }
        }
        Command::Up | Command::Down if state.offers().len() > 1 => {
            state.shown = (state.shown + 1) % state.offers().len();
            state.choice = None;
            state.is_accepted = false;
        }
        Command::Left | Command::Up | Command::Previous => {
            state.choice = menu::previous(choices(state), selected(state));
        }
        Command::Right | Command::Down | Command::Next => {
            state.choice = menu::next(choices(state), selected(state));
        }
        _ => {}
    }
    Vec::new()
}

fn carry_out(cx: &mut Context, choice: Choice) -> Vec<Effect> {
    cx.answers.certificates.on_nodes.is_accepted = choice == Choice::Use;
    match choice {
        Choice::Use => vec![Effect::Open(Destination::Next)],
        Choice::SearchAgain => {
            let named = cx.answers.certificates.on_nodes.named.clone();
            on_nodes::start(cx, named)
        }
        Choice::Folder => {
            clear_folder(cx);
            let state = &mut cx.answers.certificates;
            state.on_nodes.turn_off();
            state.focus_index = 0;
            state.form.focus = 0;
            Vec::new()
        }
        Choice::NewCa => {
            clear_folder(cx);
            vec![Effect::Open(Destination::Next)]
        }
    }
}

/// Returns whether the clicked choice was selected already.
pub(super) fn select(state: &mut State, index: usize) -> bool {
    let before = selected(state);
    state.choice = choices(state).get(index).copied();
    before == state.choice
}

pub(super) fn draw(cx: &Context, theme: &Theme, body: Rect, buf: &mut Buffer) {
    let state = &cx.answers.certificates.on_nodes;
    let labels: Vec<_> = choices(state).iter().map(|choice| title(*choice).to_owned()).collect();
    let index = choices(state).iter().position(|choice| Some(*choice) == selected(state));
    let area = menu::draw(cx, theme, &labels, index, body, buf);

    let mut writer = RowWriter::new(area.inner(Margin::new(1, 0)), buf);
    // The smallest window needs every row for the panel.
    let gap = usize::from(writer.rows_left() > 14);
    writer.take(gap);
    let Some(shown) = state.offer() else {
        writer.message(theme.running(), "Looking for certificates on your machines");
        return;
    };

    let headline = if shown.is_usable() {
        "Your machines already have certificates."
    } else {
        "Your machines have certificates that etcd would reject."
    };
    writer.line(Span::styled(headline, theme.strong));
    writer.take(gap);
    offer::draw(shown, theme, &mut writer);

    for hidden in state.offers().iter().filter(|offer| offer.folder != shown.folder) {
        let message = format!("{} has other certificates. ↓ shows them.", hidden.folder);
        writer.message(theme.warning(), &message);
    }
}
