//! The keys of a dialog, and the way of its answer back to the folder that has asked.

use crate::{
    app::confirmation,
    cluster::Secret,
    runtime::{
        engine::RunCommand,
        ssh::prompt::{Prompt, Reply},
    },
    ui::screen::{
        frame::{
            Choice, Exit,
            dialog::{Answer, Input, shared::SharedDialog},
        },
        kit::Command,
        model::{
            Effect, Model,
            dialogs::{Dialog, OpenDialog},
            widen,
        },
    },
};

/// Handles a command while a dialog is open.
pub(super) fn handle_command(model: &mut Model, command: Command) -> Vec<Effect> {
    match command {
        Command::Enter => return submit(model),
        Command::Back => return close(model, Answer::Closed),
        Command::Interrupt => return on_interrupt(model),
        _ => {}
    }
    if let (Some(index), Some(open)) = (model.outline().target(command), model.dialogs.front_mut())
    {
        open.selected = index;
    }
    Vec::new()
}

/// Ctrl-C closes a dialog. If a run is at work, it also asks whether to stop that run, and stops it
/// when pressed again.
fn on_interrupt(model: &mut Model) -> Vec<Effect> {
    if model.dialogs.front().is_some_and(OpenDialog::is_stop) {
        model.dialogs.pop_front();
        return stop(model);
    }

    let is_prompt = model.dialogs.front().is_some_and(|open| open.prompt().is_some());
    let effects = close(model, Answer::Closed);
    if model.running() && (model.run.is_confirmed() || is_prompt) {
        model.ask(SharedDialog::Stop);
    }
    effects
}

/// Stops the run after the current change, or immediately if it is already stopping.
pub(super) fn stop(model: &Model) -> Vec<Effect> {
    vec![Effect::Send(RunCommand::Stop { at_once: model.run.is_stopping })]
}

/// The dialog stays open until its text is valid.
fn submit(model: &mut Model) -> Vec<Effect> {
    let Some((open, view)) = model.dialog() else { return Vec::new() };
    let typed = open.input.text();
    // An empty password would count as a failed login.
    if view.takes_text() && open.prompt().is_some_and(Prompt::needs_text) && open.input.is_empty() {
        return Vec::new();
    }

    let answer = match &view.input {
        Input::Choices(choices) if choices.get(open.selected).is_none_or(Choice::declines) => {
            Ok(Answer::Declined)
        }
        Input::Choices(choices) => Ok(Answer::Chosen(
            choices[..open.selected].iter().filter(|choice| !choice.declines()).count(),
        )),
        Input::Name { name, .. } if confirmation::is_match(typed, name) => Ok(Answer::Chosen(0)),
        Input::Name { name, .. } => {
            Err(format!("That is not {name}. Type it again, or press Esc to cancel."))
        }
        // A password stays in its field, which is made for secrets.
        Input::Text { .. } if open.prompt().is_some() => Ok(Answer::Chosen(0)),
        Input::Text { check, .. } => {
            check(typed).map(|()| Answer::Typed(typed.to_owned())).map_err(str::to_owned)
        }
    };
    match answer {
        Ok(answer) => close(model, answer),
        Err(notice) => {
            model.notice = Some(notice);
            Vec::new()
        }
    }
}

fn close(model: &mut Model, answer: Answer) -> Vec<Effect> {
    let Some(OpenDialog { dialog, input, .. }) = model.dialogs.pop_front() else {
        return Vec::new();
    };
    let Model { cx, pages, pacing, answers, lab, .. } = model;
    match dialog {
        Dialog::Shared(SharedDialog::Prompt { id, prompt }) => {
            let reply = match (&*prompt, answer) {
                (Prompt::HostKey { .. }, Answer::Chosen(_)) => Reply::Yes,
                (_, Answer::Chosen(_)) => Reply::Secret(Secret::from(input.untrimmed().to_owned())),
                _ => Reply::No,
            };
            reply_to(model, id, &prompt, reply)
        }
        Dialog::Shared(dialog) => Vec::from_iter(dialog.command(cx, answer).map(Effect::Send)),
        Dialog::Run(dialog) => widen(dialog.on_answer(cx, pacing, &pages.run, &answer)),
        Dialog::Wizard(dialog) => widen(dialog.on_answer(cx, answers, &mut pages.wizard, answer)),
        Dialog::Cluster(dialog) => widen(dialog.on_answer(&mut pages.cluster, &answer)),
        Dialog::Lab(dialog) => {
            widen(dialog.on_answer(cx, lab, &mut pages.lab, &pages.cluster.dashboard, answer))
        }
    }
}

/// If the user declines a host key while a change from the Cluster page is being planned, this also
/// stops the run and goes back to the form.
fn reply_to(model: &mut Model, id: u64, prompt: &Prompt, reply: Reply) -> Vec<Effect> {
    let is_declined = matches!(reply, Reply::No);
    let mut effects = vec![Effect::Reply { id, reply }];
    if let Prompt::HostKey { host, .. } = prompt
        && is_declined
        && model.is_from_cluster_page()
        && model.needs_review()
        && !model.page.is_below_cluster()
    {
        model.note_declined_key(host);
        effects
            .extend([Effect::Send(RunCommand::Stop { at_once: false }), Effect::Exit(Exit::Back)]);
    }
    effects
}

/// Compares a fingerprint pasted from the machine's console with the one in the dialog. A match
/// preselects Accept, but the user still has to confirm.
pub(super) fn compare_fingerprint(model: &mut Model, text: &str) -> Option<String> {
    let open = model.dialogs.front_mut()?;
    let Prompt::HostKey { fingerprint, .. } = open.prompt()? else { return None };
    // A password or a word that was typed ahead is not a reason to suspect an impostor.
    if !text.contains("SHA256:") {
        return None;
    }
    let is_match = text.split_whitespace().any(|word| word == fingerprint);
    open.selected = usize::from(is_match);
    Some(if is_match {
        "It matches what you pasted. Press Enter to accept it.".to_owned()
    } else {
        "It does not match what you pasted: this may be another machine.".to_owned()
    })
}

/// Closes the dialogs whose question has been settled in another way.
pub(super) fn withdraw_settled(Model { cx, pages, dialogs, answers, .. }: &mut Model) {
    for open in std::mem::take(dialogs) {
        match &open.dialog {
            Dialog::Wizard(dialog) if !dialog.is_needed(answers) => {
                dialog.on_withdrawn(cx, answers, &mut pages.wizard);
            }
            Dialog::Lab(dialog) if let Some(reason) = dialog.why_outdated(cx) => {
                cx.notice = Some(reason.to_owned());
            }
            _ => dialogs.push_back(open),
        }
    }
}
