//! The first page of the Access step: the machines' host keys.

mod view;

use ratatui::buffer::Buffer;

use crate::{
    base::words::number,
    runtime::ssh::prompt::{HostKeyStatus, PresentedHostKey},
    ui::screen::{
        frame::{Context, Controls, Destination, Exit, Focus, Form, Page, Question, sidebar},
        kit::{Command, KeyHint, Parts, RowWriter, Theme},
        wizard::{
            Answers, Effect, WizardDialog,
            answers::access::{self, keys, pasted_keys, rows},
        },
    },
};

/// The keys are in [`Answers`].
#[derive(Debug, Default)]
pub struct HostKeys {
    focus: Focus<Button>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Button {
    AcceptAll,
    /// Shows the first key that is not trusted. If there is none, continues.
    Next,
    CheckAgain,
    Back,
}

impl Form<Answers> for HostKeys {
    type Id = Button;

    fn controls(&self, _: &Context, answers: &Answers) -> Controls<Button> {
        let untrusted = keys::untrusted(answers).len();
        let new = keys::unconfirmed_count(answers);
        let accept = match acceptable_keys(answers).len() {
            0 => None,
            count if count < untrusted => Some(format!("Accept the other {}", number(count))),
            1 => Some("Accept it".to_owned()),
            2 => Some("Accept both".to_owned()),
            count => Some(format!("Accept all {}", number(count))),
        };
        let next = match (untrusted, new) {
            (0, _) => "Continue",
            (_, 0) => "Show details",
            (1, _) => "Compare it",
            _ => "Compare one by one",
        };

        let mut controls = Controls::new().initial(Button::Next);
        if let Some(label) = accept {
            controls = controls.button(Button::AcceptAll, label);
        }
        controls = controls.button(Button::Next, next);
        if new < untrusted || self.focus.get() == Some(Button::CheckAgain) {
            controls = controls.button(Button::CheckAgain, "Check again");
        }
        controls.button(Button::Back, "Back").yes_no(Button::AcceptAll, Button::Back)
    }

    fn focus(&self) -> &Focus<Button> {
        &self.focus
    }

    fn activate(
        &mut self,
        cx: &mut Context,
        answers: &mut Answers,
        button: &Button,
    ) -> Vec<Effect> {
        // A second Enter must not accept a key that arrives later.
        self.focus.reset();
        match button {
            Button::AcceptAll => {
                let shown = acceptable_keys(answers);
                let mut effects: Vec<_> =
                    shown.iter().flat_map(|key| keys::accept(cx, answers, key)).collect();
                effects.extend(continue_if_trusted(cx, answers));
                effects
            }
            Button::Next => compare_next(cx, answers),
            Button::CheckAgain => access::retry_refused(answers),
            Button::Back => access::leave(answers, Destination::Previous),
        }
    }
}

impl Page<Answers> for HostKeys {
    fn question(&self, _: &Context, answers: &Answers) -> Option<Question> {
        Some(Question::new(headline(answers)))
    }

    fn key_hints(&self, cx: &Context, answers: &Answers) -> Vec<KeyHint> {
        let enter = match self.focused(cx, answers) {
            Some(Button::AcceptAll) => "accept",
            Some(Button::CheckAgain) => "check again",
            Some(Button::Back) => "back",
            _ if keys::untrusted(answers).is_empty() => "continue",
            _ => "compare",
        };
        vec![
            KeyHint::new(&[Command::Enter], enter),
            KeyHint::new(&[Command::Left, Command::Right], "choose"),
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Back], ""),
            KeyHint::new(&[Command::Quit], "quit"),
        ]
    }

    fn status_line(&self, _: &Context, answers: &Answers) -> String {
        match keys::untrusted(answers).len() {
            0 => "quorate checks the host key at every login.",
            1 => "Nothing secret has been sent to that machine.",
            _ => "Nothing secret has been sent to them.",
        }
        .to_owned()
    }

    fn handle_command(
        &mut self,
        _: &mut Context,
        answers: &mut Answers,
        command: Command,
    ) -> Vec<Effect> {
        match command {
            Command::Back => access::leave(answers, Destination::Previous),
            Command::Quit | Command::Interrupt => vec![Effect::Exit(Exit::Quit)],
            _ => Vec::new(),
        }
    }

    fn draw(
        &self,
        cx: &Context,
        answers: &Answers,
        theme: &Theme,
        parts: &Parts,
        buf: &mut Buffer,
    ) {
        view::draw(cx, answers, theme, RowWriter::new(parts.body, buf));
    }

    fn draw_sidebar(&self, _: &Context, answers: &Answers, _: &Theme, writer: &mut RowWriter<'_>) {
        sidebar::paragraphs(writer, &view::key_help(answers));
    }

    fn on_open(&mut self, _: &mut Context, _: &mut Answers) -> Vec<Effect> {
        self.focus.reset();
        Vec::new()
    }

    fn on_paste(
        &mut self,
        cx: &mut Context,
        answers: &mut Answers,
        text: &str,
    ) -> Option<Vec<Effect>> {
        let was_asking = !keys::untrusted(answers).is_empty();
        let mut effects = pasted_keys::paste(cx, answers, text);
        self.focus.reset();
        if was_asking {
            effects.extend(continue_if_trusted(cx, answers));
        }
        Some(effects)
    }
}

/// The new keys, except those that differ from a pasted one.
fn acceptable_keys(answers: &Answers) -> Vec<PresentedHostKey> {
    let new =
        keys::untrusted(answers).into_iter().filter(|key| key.is_unconfirmed() && !key.differs());
    new.map(|key| key.presented.clone()).collect()
}

/// Changed and revoked keys come first, because the headline is about them.
fn compare_next(cx: &Context, answers: &mut Answers) -> Vec<Effect> {
    let next = keys::untrusted(answers).into_iter().min_by_key(|key| key.is_unconfirmed());
    match next {
        Some(key) => vec![compare(&key.presented)],
        None => access::open_next_page(cx, answers),
    }
}

fn continue_if_trusted(cx: &Context, answers: &mut Answers) -> Vec<Effect> {
    if keys::untrusted(answers).is_empty() {
        access::open_next_page(cx, answers)
    } else {
        Vec::new()
    }
}

fn headline(answers: &Answers) -> String {
    let rows = rows(answers);
    for row in &rows {
        let problem = match row.key.map(|key| (key, &key.presented.status)) {
            Some((_, HostKeyStatus::Changed { .. })) => "has changed",
            Some((_, HostKeyStatus::Revoked(_))) => "is revoked",
            Some((key, _)) if key.differs() => "is not what you pasted",
            _ => continue,
        };
        return format!("The host key of {} {problem}.", row.name);
    }

    let awaits_jump_host = rows.iter().all(|row| !row.is_behind_jump_host || row.key.is_none());
    let mut connecting = rows.iter().filter(|row| row.is_connecting());
    if let Some(row) = connecting.find(|row| !(row.is_behind_jump_host && awaits_jump_host)) {
        return format!("Waiting for the host key of {}.", row.name);
    }
    match keys::unconfirmed_count(answers) {
        0 => "This computer knows these host keys.",
        1 => "This machine is new to this computer. Accept its host key?",
        _ => "These machines are new to this computer. Accept their host keys?",
    }
    .to_owned()
}

pub(crate) fn on_compared(
    cx: &mut Context,
    answers: &mut Answers,
    shown: &PresentedHostKey,
    is_accepted: bool,
) -> Vec<Effect> {
    if is_accepted {
        let mut effects = keys::accept(cx, answers, shown);
        effects.extend(compare_next(cx, answers));
        return effects;
    }

    if shown.status == HostKeyStatus::New {
        let message = "Not accepted. If that is the wrong machine, go back and correct it.";
        cx.notice = Some(message.to_owned());
        return Vec::new();
    }
    let untrusted = keys::untrusted(answers).into_iter().map(|key| &key.presented);
    let next = untrusted.skip_while(|key| key.host != shown.host).nth(1);
    Vec::from_iter(next.map(compare))
}

fn compare(key: &PresentedHostKey) -> Effect {
    Effect::AskLater(WizardDialog::HostKey(Box::new(key.clone())))
}
