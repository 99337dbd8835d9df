//! Shows prompts from the run's threads on the screen.

use std::{
    collections::BTreeMap,
    io,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
        mpsc::{Receiver, Sender, SyncSender, channel, sync_channel},
    },
    thread,
};

use crate::{
    runtime::ssh::prompt::{Attendance, PresentedHostKey, Prompt, Prompter, Reply},
    ui::screen::Msg,
};

/// A question with the channel for its answer, or a host key to display.
pub struct Question(Inquiry);

enum Inquiry {
    Prompt(Prompt, SyncSender<Reply>),
    HostKey(PresentedHostKey),
}

/// Asks on the screen, and blocks the calling thread until there is an answer.
#[derive(Clone)]
pub struct ScreenPrompter(Sender<Question>);

/// A prompter, and the receiver for [`super::RunBackend`].
pub fn prompter() -> (ScreenPrompter, Receiver<Question>) {
    let (sender, receiver) = channel();
    (ScreenPrompter(sender), receiver)
}

impl Prompter for ScreenPrompter {
    fn ask(&self, prompt: &Prompt) -> Option<Reply> {
        let (answer, reply) = sync_channel(1);
        self.0.send(Question(Inquiry::Prompt(prompt.clone(), answer))).ok()?;
        // Fails once the screen is closed.
        reply.recv().ok()
    }

    fn report_host_key(&self, key: &PresentedHostKey) {
        // The send fails once the screen is closed.
        drop(self.0.send(Question(Inquiry::HostKey(key.clone()))));
    }
}

/// Forwards questions to the current screen, because a login can outlive a screen. Without a
/// screen, there is no answer.
#[derive(Default)]
pub struct PrompterSlot(Mutex<Option<Arc<dyn Prompter>>>);

impl PrompterSlot {
    /// Replaces the prompter that receives questions.
    pub fn set(&self, prompter: Option<Arc<dyn Prompter>>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = prompter;
    }
}

impl Prompter for PrompterSlot {
    fn ask(&self, prompt: &Prompt) -> Option<Reply> {
        // Do not hold the lock while waiting for the user.
        let current = self.0.lock().unwrap_or_else(PoisonError::into_inner).clone();
        current?.ask(prompt)
    }

    fn attendance(&self) -> Attendance {
        let current = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        current.as_ref().map_or(Attendance::Absent, |current| current.attendance())
    }

    fn report_host_key(&self, key: &PresentedHostKey) {
        let current = self.0.lock().unwrap_or_else(PoisonError::into_inner).clone();
        if let Some(current) = current {
            current.report_host_key(key);
        }
    }
}

/// Asks only while the screen accepts questions; otherwise, there is no answer. Host keys are
/// always passed on.
pub struct GatedPrompter {
    screen: ScreenPrompter,
    enabled: Arc<AtomicBool>,
}

impl GatedPrompter {
    /// Prompts on `screen` while `enabled` is true.
    pub fn new(screen: ScreenPrompter, enabled: Arc<AtomicBool>) -> Self {
        Self { screen, enabled }
    }
}

impl Prompter for GatedPrompter {
    fn ask(&self, prompt: &Prompt) -> Option<Reply> {
        if self.enabled.load(Ordering::SeqCst) { self.screen.ask(prompt) } else { None }
    }

    fn attendance(&self) -> Attendance {
        if self.enabled.load(Ordering::SeqCst) { Attendance::Present } else { Attendance::Absent }
    }

    fn report_host_key(&self, key: &PresentedHostKey) {
        self.screen.report_host_key(key);
    }
}

/// The questions on the screen that have no answer yet.
#[derive(Clone, Default)]
pub(crate) struct PendingPrompts(Arc<Mutex<BTreeMap<u64, SyncSender<Reply>>>>);

impl PendingPrompts {
    pub(crate) fn answer(&self, id: u64, reply: Reply) {
        let waiting = self.0.lock().unwrap_or_else(PoisonError::into_inner).remove(&id);
        // The thread that asked may have given up.
        if let Some(waiting) = waiting {
            drop(waiting.send(reply));
        }
    }

    /// Drops all open questions; the threads that asked continue without an answer.
    pub(crate) fn drop_all(&self) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clear();
    }

    fn add(&self, id: u64, answer: SyncSender<Reply>) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(id, answer);
    }
}

/// Forwards questions to the main loop, on its own thread.
pub(crate) fn forward(
    questions: Receiver<Question>,
    pending: PendingPrompts,
    messages: SyncSender<Msg>,
) -> io::Result<()> {
    thread::Builder::new().name("questions".to_owned()).spawn(move || {
        for (id, question) in (0..).zip(questions) {
            let msg = match question.0 {
                Inquiry::HostKey(key) => Msg::HostKey(key),
                Inquiry::Prompt(prompt, answer) => {
                    pending.add(id, answer);
                    Msg::Prompt { id, prompt }
                }
            };
            if messages.send(msg).is_err() {
                // The screen is closed, so the open questions stay unanswered.
                return pending.drop_all();
            }
        }
    })?;
    Ok(())
}
