//! Runs the wizard: collects answers, tests nodes while the user types, and ends with a choice.

use std::{
    io,
    sync::{Arc, atomic::AtomicBool, mpsc::Receiver},
};

use super::{
    Question, Services, Session, effects::EffectRunner, prompter, services::set_capabilities,
};
use crate::ui::screen::{
    Exit, Job, Model, view,
    wizard::{Outcome, WizardJob},
};

/// The services that carry out the wizard's jobs, and the SSH prompts that those jobs raise.
pub struct WizardBackend {
    /// The receiver returned by [`super::prompter()`].
    pub questions: Receiver<Question>,
    /// Whether the screen accepts questions; if not, they stay unanswered.
    pub prompts_enabled: Arc<AtomicBool>,
    pub services: Arc<dyn Services>,
}

/// Shows the wizard, beginning with the model's page. Returns what it has made, or else how the
/// user has left it. The model keeps the answers.
///
/// # Errors
/// If the terminal cannot be set up or written to.
pub fn wizard(
    session: &mut Session,
    model: &mut Model,
    backend: WizardBackend,
) -> io::Result<Result<Outcome, Exit>> {
    let WizardBackend { questions, prompts_enabled, services } = backend;
    set_capabilities(&mut model.capabilities, Some(services.as_ref()));
    model.answers.etcd.propose_token(Some(jiff::ZonedDateTime::now().year()));
    let scan =
        Job::Wizard(WizardJob::Scan { check_host: model.pages.wizard.welcome.checks.is_empty() });
    let mut effects =
        EffectRunner { services: Some(services), prompts_enabled, ..EffectRunner::default() };
    let exit = session.show(model, view, &mut effects, |effects, messages| {
        prompter::forward(questions, effects.pending.clone(), messages.clone())?;
        effects.start_job(scan, messages);
        Ok(())
    });
    effects.cancel_logins();
    effects.accept_prompts(false);
    Ok(model.answers.outcome.take().ok_or(exit?))
}
