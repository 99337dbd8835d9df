//! The download of a release on the node: its further attempts, and its progress. Neither is in the
//! task's script, because a saved plan depends on that text.

use std::{sync::Arc, thread};

use super::Worker;
use crate::{
    base::units,
    event::RunEvent,
    logic::{findings::FindingId, script::Task, steps::install::tarball},
    runtime::{
        engine::{
            download::{PROGRESS_INTERVAL, RETRY_PAUSES, fails_with},
            exec::run_one,
            message::Message,
        },
        ssh::{Cancel, HostError, ScriptOutput},
    },
};

impl Worker {
    /// Like [`Self::run_task`].
    pub(super) fn run_download(&mut self, task: &Task) -> Result<Vec<ScriptOutput>, HostError> {
        let node = self.member.name.clone();
        for pause in RETRY_PAUSES {
            let answers = self.run_with_progress(task)?;
            // Preflight has reached the server, so even a failure of DNS may pass.
            let reasons = [FindingId::ReleaseInterrupted, FindingId::ReleaseUnreachable];
            if !answers.first().is_some_and(|change| fails_with(&reasons, &node, change)) {
                return Ok(answers);
            }

            let doing = "the download has failed; trying again".to_owned();
            self.emit(RunEvent::Waiting { node: node.clone(), doing });
            if self.stopping.sleep(pause) {
                return Ok(answers);
            }
        }
        self.run_with_progress(task)
    }

    /// The task has the worker's shell, so a long download is watched from a second one.
    fn run_with_progress(&mut self, task: &Task) -> Result<Vec<ScriptOutput>, HostError> {
        let connector = Arc::clone(&self.connector);
        let (member, reports) = (self.member.clone(), self.reports.clone());
        let finished = Cancel::default();
        let stop = finished.clone();
        let watch = move || {
            let mut host = None;
            while !stop.sleep(PROGRESS_INTERVAL) {
                host = host.or_else(|| connector.connect_silently(&member, &stop));
                let output = run_one(host.as_deref_mut()?, &tarball::downloaded_bytes()).ok()?;
                if let Ok(bytes) = output.trim().parse() {
                    let doing = format!("downloading etcd: {}", units::bytes(bytes));
                    let event = RunEvent::Waiting { node: member.name.clone(), doing };
                    reports.send(Message::Event(event.into())).ok()?;
                }
            }
            Some(())
        };

        let watcher = thread::Builder::new().name("download".to_owned()).spawn(watch);
        let answers = self.run_task(task);
        finished.cancel();
        drop(watcher.map(thread::JoinHandle::join));
        answers
    }
}
