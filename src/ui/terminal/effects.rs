//! Performs the effects of every screen: a run, the wizard, a replay or a single page.

use std::{
    collections::BTreeMap,
    io,
    ops::ControlFlow,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc::{Sender, SyncSender},
    },
};

use ratatui::{Terminal, backend::Backend};

use super::{
    Services, by_hand::OpenShell, clipboard, guard, jobs, prompter::PendingPrompts, replay,
};
use crate::{
    cluster::MemberName,
    runtime::ssh::{
        Cancel,
        shell::{ShellAccount, ShellInput, Size},
    },
    ui::screen::{Effect, Exit, Job, Msg, ReplaySource, RunCommand},
};

/// Everything that effects act on. An effect does nothing on a screen that lacks its target.
#[derive(Default)]
pub(super) struct EffectRunner {
    pub(super) services: Option<Arc<dyn Services>>,
    /// The run's commands.
    pub(super) commands: Option<Sender<RunCommand>>,
    pub(super) pending: PendingPrompts,
    /// Whether the screen accepts prompts; only the wizard's prompter checks this.
    pub(super) prompts_enabled: Arc<AtomicBool>,
    /// Takes the positions for the replay's thread.
    pub(super) seek_tx: Option<Sender<u64>>,
    pub(super) shells: BTreeMap<MemberName, OpenShell>,
    /// Cancels the logins that have started so far.
    pub(super) cancel: Cancel,
}

impl EffectRunner {
    /// Breaks if the effect closes the screen.
    #[deny(clippy::wildcard_enum_match_arm)]
    pub(super) fn perform(
        &mut self,
        effect: Effect,
        screen: &mut Terminal<impl Backend<Error = io::Error>>,
        messages: &SyncSender<Msg>,
    ) -> io::Result<ControlFlow<Exit>> {
        match effect {
            // `update` handles these itself.
            Effect::Open(_)
            | Effect::Ask(_)
            | Effect::AskLater(_)
            | Effect::AskShared(_)
            | Effect::CompletePath { .. }
            | Effect::HandOver(_)
            | Effect::Choose(_)
            | Effect::Start(_) => {}
            Effect::Send(command) => self.send(command),
            Effect::Reply { id, reply } => self.pending.answer(id, reply),
            Effect::AcceptPrompts(enabled) => self.accept_prompts(enabled),
            Effect::CancelLogins => self.cancel_logins(),
            Effect::Job(job) => self.start_job(job, messages),
            Effect::OpenShell { node, account, rows, columns } => {
                self.open_shell(&node, account, (rows, columns), messages);
            }
            Effect::ResizeShell { node, rows, columns } => {
                self.send_to_shell(&node, ShellInput::Resize(Size { cols: columns, rows }));
            }
            Effect::ShellInput(node, bytes) => self.send_to_shell(&node, ShellInput::Keys(bytes)),
            Effect::TypeSudoPassword(node) => self.send_to_shell(&node, ShellInput::SudoPassword),
            Effect::CloseShells => self.shells.clear(),
            Effect::OpenReplay(source) => self.open_replay(source, messages),
            Effect::Seek { to_ms } => {
                if let Some(seek_tx) = &self.seek_tx {
                    // The send fails once the replay is closed.
                    let _ = seek_tx.send(to_ms);
                }
            }
            Effect::Copy(text) => clipboard::copy(text, messages)?,
            Effect::Suspend => {
                guard::suspend()?;
                screen.clear()?;
            }
            Effect::Redraw => {
                guard::reacquire_if_lost()?;
                screen.clear()?;
            }
            Effect::Exit(exit) => return Ok(ControlFlow::Break(exit)),
        }
        Ok(ControlFlow::Continue(()))
    }

    fn send(&self, command: RunCommand) {
        if let Some(commands) = &self.commands {
            // The send fails once the run has ended, which is harmless.
            drop(commands.send(command));
        }
    }

    pub(super) fn accept_prompts(&self, enabled: bool) {
        self.prompts_enabled.store(enabled, Ordering::SeqCst);
        if !enabled {
            self.pending.drop_all();
        }
    }

    /// Logins are not joined; they notice the cancellation at their next step.
    pub(super) fn cancel_logins(&mut self) {
        std::mem::take(&mut self.cancel).cancel();
    }

    pub(super) fn start_job(&self, job: Job, messages: &SyncSender<Msg>) {
        let Some(services) = self.services.clone() else { return };
        let name = jobs::thread_name(&job);
        let cancel = self.cancel.clone();
        let started = jobs::spawn(name.clone(), messages, move |progress| {
            services.run(job, &cancel, progress)
        });
        if let Err(error) = started {
            tracing::error!("failed to start the thread {name}: {error}");
        }
    }

    fn send_to_shell(&self, node: &MemberName, input: ShellInput) {
        if let Some(shell) = self.shells.get(node) {
            shell.send(input);
        }
    }

    fn open_shell(
        &mut self,
        node: &MemberName,
        account: ShellAccount,
        size: (u16, u16),
        messages: &SyncSender<Msg>,
    ) {
        self.shells.remove(node);
        let Some(opener) = self.services.as_deref().and_then(Services::shell_opener) else {
            return;
        };
        match OpenShell::start(opener, node, account, size, messages) {
            Ok(shell) => drop(self.shells.insert(node.clone(), shell)),
            Err(error) => tracing::error!("failed to open a shell on {node}: {error}"),
        }
    }

    fn open_replay(&mut self, source: ReplaySource, messages: &SyncSender<Msg>) {
        let Some(services) = self.services.clone() else { return };
        match replay::spawn_embedded(move || services.open_log(source), messages.clone()) {
            Ok(seek_tx) => self.seek_tx = Some(seek_tx),
            Err(error) => tracing::error!("failed to show a run again: {error}"),
        }
    }
}
