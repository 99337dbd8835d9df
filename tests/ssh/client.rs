//! A scripted prompter, and shortcuts for logging in and running scripts.

use std::{
    sync::{Mutex, PoisonError},
    thread,
    time::{Duration, Instant},
};

use quorate::{
    cluster::Secret,
    runtime::ssh::{
        Call, Cancel, Host, HostError, ScriptOutput,
        connect::{ConnectError, HostSpec},
        keys::KeyCache,
        prompt::{Prompt, Prompter, Reply},
        ssh_host::SshHost,
    },
};

/// The limit for any wait in the SSH tests.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(100);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

#[track_caller]
pub(crate) fn wait_until(what: &str, condition: impl Fn() -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    while !condition() {
        assert!(Instant::now() < deadline, "timed out waiting until {what}");
        thread::sleep(POLL_INTERVAL);
    }
}

#[derive(Default)]
pub(crate) struct FakePrompter {
    replies: Mutex<Vec<Reply>>,
    prompts: Mutex<Vec<Prompt>>,
}

impl FakePrompter {
    /// Gives these replies in order, and then none.
    pub(crate) fn with_replies(replies: impl IntoIterator<Item = Reply>) -> Self {
        let mut replies: Vec<_> = replies.into_iter().collect();
        replies.reverse();
        Self { replies: Mutex::new(replies), prompts: Mutex::default() }
    }

    pub(crate) fn prompts(&self) -> Vec<Prompt> {
        self.prompts.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

impl Prompter for FakePrompter {
    fn ask(&self, ask: &Prompt) -> Option<Reply> {
        self.prompts.lock().unwrap_or_else(PoisonError::into_inner).push(ask.clone());
        self.replies.lock().unwrap_or_else(PoisonError::into_inner).pop()
    }
}

pub(crate) fn secret(text: &str) -> Reply {
    Reply::Secret(Secret::from(text.to_owned()))
}

pub(crate) fn connect(spec: &HostSpec, prompter: &FakePrompter) -> Result<SshHost, ConnectError> {
    SshHost::connect(spec, &KeyCache::default(), prompter, &Cancel::default())
}

/// Runs a script as root.
pub(crate) fn run(host: &mut dyn Host, text: &str) -> Result<ScriptOutput, HostError> {
    let call = Call { script: text.as_bytes(), as_root: true, timeout: TIMEOUT };
    host.run(&[call], &mut |_, _, _| {}).map(|mut answers| answers.remove(0))
}
