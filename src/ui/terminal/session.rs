//! Keeps the terminal set up across screens, so that the user's shell never shows between them.

use std::{
    io::{self, Stdout, Write, stdout},
    sync::mpsc::{SyncSender, sync_channel},
};

use ratatui::{Frame, Terminal, backend::CrosstermBackend};

use super::{
    colors::Depth,
    dedup_backend::DedupBackend,
    effects::EffectRunner,
    guard::{self, FrameWriter, Guard},
    input::Input,
    main_loop,
    signals::SignalThread,
};
use crate::ui::{
    plain::wrap::wrap,
    screen::{Exit, Model, Msg, exit_summary},
};

/// Bounded, so that a node flooding its log is slowed down instead of filling the memory.
const INBOX_CAPACITY: usize = 256;

/// Takes over the terminal when the first screen opens, and restores it when dropped.
#[derive(Default)]
pub struct Session {
    active: Option<ActiveTerminal>,
    /// Printed once the terminal is restored.
    exit_lines: Vec<String>,
    /// Those that the last screen had for the user to run. They follow `exit_lines`.
    commands: Vec<String>,
    /// As the last screen has left it.
    is_mouse_off: Option<bool>,
}

/// The fields' drop order ensures that no signal finds the terminal half restored.
struct ActiveTerminal {
    screen: Terminal<DedupBackend<FrameWriter<Stdout>>>,
    _guard: Guard,
    signals: SignalThread,
}

impl ActiveTerminal {
    fn acquire() -> io::Result<Self> {
        guard::install_panic_hook();
        guard::force_color_output();
        let guard = Guard::take()?;
        let signals = SignalThread::start()?;
        let backend = CrosstermBackend::new(FrameWriter::new(stdout()));
        Ok(Self { screen: Terminal::new(DedupBackend::new(backend))?, _guard: guard, signals })
    }
}

impl Session {
    /// Prints these lines after the last screen.
    pub fn print_on_exit(&mut self, lines: impl IntoIterator<Item = String>) {
        self.exit_lines.extend(lines);
    }

    /// Restores the terminal, for work that needs it or takes long. The next screen takes it over
    /// again.
    ///
    /// # Errors
    /// If the terminal cannot be written to.
    pub fn release(&mut self) -> io::Result<()> {
        self.active = None;
        let mut out = stdout().lock();
        let columns = crossterm::terminal::size().ok().map(|(columns, _)| usize::from(columns));
        let width = columns.filter(|columns| *columns > 0).unwrap_or(usize::MAX);
        for line in
            self.exit_lines.drain(..).map(|line| wrap(&line, width)).chain(self.commands.drain(..))
        {
            writeln!(out, "{line}")?;
        }
        out.flush()
    }

    /// Runs the main loop until the user leaves this screen. `start_threads` starts the message
    /// producers.
    pub(super) fn show(
        &mut self,
        model: &mut Model,
        mut view: impl FnMut(&Model, &mut Frame<'_>),
        effects: &mut EffectRunner,
        start_threads: impl FnOnce(&EffectRunner, &SyncSender<Msg>) -> io::Result<()>,
    ) -> io::Result<Exit> {
        let active = match self.active.take() {
            Some(active) => active,
            None => ActiveTerminal::acquire()?,
        };
        let ActiveTerminal { screen, signals, .. } = self.active.insert(active);
        model.set_window(crossterm::terminal::size()?);

        let (messages, inbox) = sync_channel(INBOX_CAPACITY);
        signals.set_listener(messages.clone());
        let input = Input::start(messages.clone())?;
        start_threads(effects, &messages)?;

        // While the mouse is reported, GNU screen holds Esc back until the next key.
        let is_set = |name| std::env::var_os(name).is_some_and(|value| !value.is_empty());
        model.mouse.is_off =
            self.is_mouse_off.unwrap_or_else(|| is_set("QUORATE_NO_MOUSE") || is_set("STY"));
        let depth =
            Depth::detect(|name| std::env::var(name).ok()).filter(|_| model.appearance.color);
        let view = |model: &Model, frame: &mut Frame<'_>| {
            guard::report_mouse(model.takes_mouse());
            view(model, frame);
            if let Some(depth) = depth {
                depth.make_readable(frame.buffer_mut());
            }
        };
        let exit = main_loop::run(screen, model, inbox, view, |effect, screen| {
            effects.perform(effect, screen, &messages)
        });

        // Keys that are typed from now on are for the next screen, or for the shell.
        drop(input);
        // Until the next screen, nothing reads the reports.
        guard::report_mouse(false);
        self.commands = exit_summary::commands(model);
        self.is_mouse_off = Some(model.mouse.is_off);
        exit
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        // Errors cannot be reported here.
        let _ = self.release();
    }
}
