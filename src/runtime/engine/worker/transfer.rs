//! Uploads the file that a task needs, and fetches the snapshot that it has made.

use std::error::Error;

use super::{Worker, not_connected, output::TaskOutput, progress::ProgressFilter};
use crate::{
    logic::{
        findings::{Key, found, values},
        record::{Event, TaskOutcome, UploadProgress},
        script::{self, Relay, Task},
    },
    runtime::{
        engine::{
            Node,
            message::Message,
            node::{Failure, NodeError},
        },
        ssh::{HostError, Upload},
    },
};

impl Worker {
    pub(super) fn upload(&mut self, task: &Task) -> Result<(), HostError> {
        let relayed = self.relayed_upload(task)?;
        let Some(upload) = relayed.as_ref().or(task.change.upload.as_ref()) else { return Ok(()) };
        let from = upload.file.path.as_path();
        let bytes = upload.file.bytes as u64;
        let file = Upload { from, bytes, to: &upload.to, stop: &self.stopping };

        let activity = format!("uploading {}", upload.file.name);
        let mut filter = ProgressFilter::default();
        let node = &self.member.name;
        let reports = &self.reports;
        let host = self.host.as_mut().ok_or_else(not_connected)?;
        host.upload(&file, &mut |sent| {
            let percent = u8::try_from(sent * 100 / bytes.max(1)).unwrap_or(100);
            if filter.should_emit(percent, &activity) {
                let node = node.clone();
                let task = task.id.clone();
                let activity = activity.clone();
                let upload = Some(UploadProgress { sent, bytes });
                let event = Event::Progress { node, task, percent, activity, upload };
                // The channel closes only during shutdown.
                let _ = reports.send(Message::Event(event));
            }
        })
    }

    /// The snapshot from another node that the task sends on, if any.
    fn relayed_upload(&self, task: &Task) -> Result<Option<script::Upload>, HostError> {
        let Some(Relay::Send { from, to }) = &task.change.relay else { return Ok(None) };
        let file = self.config.backups.as_ref().and_then(|folder| folder.fetched(from));
        let missing = "the snapshot has not arrived on this computer".to_owned();
        let file = file.ok_or(HostError::UploadFailed(missing))?;
        Ok(Some(script::Upload { file, to: to.clone() }))
    }

    /// The outcome of a task whose scripts have succeeded.
    pub(super) fn fetch_snapshot(&mut self, task: &Task) -> TaskOutcome {
        let Some(Relay::Fetch { from }) = &task.change.relay else { return TaskOutcome::Changed };

        let name = &self.member.name;
        let reports = &self.reports;
        let mut filter = ProgressFilter::default();
        let activity = "copying it to this computer";
        let mut progress = |received: u64, bytes: u64| {
            let percent = u8::try_from(received * 100 / bytes.max(1)).unwrap_or(100);
            if filter.should_emit(percent, activity) {
                let node = name.clone();
                let task = task.id.clone();
                let doing = activity.to_owned();
                let event = Event::Progress { node, task, percent, activity: doing, upload: None };
                // The channel closes only during shutdown.
                let _ = reports.send(Message::Event(event));
            }
        };

        let fetched = self.config.backups.as_ref().and_then(|folder| {
            Node::with_host(name, &mut self.host, |node| folder.fetch(node, from, &mut progress))
        });
        match fetched.unwrap_or_else(|| Err("there is no folder for backups".into())) {
            Ok(file) => {
                let mut output = TaskOutput::new(name.clone(), task.id.clone(), reports.clone());
                output.push(&format!("Saved {} on this computer", file.path.display()));
                output.finish();
                TaskOutcome::Changed
            }
            Err(error) => {
                tracing::info!(node = %name, task = %task.id, "task: download failed");
                self.fail_snapshot_transfer(error.as_ref())
            }
        }
    }

    fn fail_snapshot_transfer(&mut self, error: &(dyn Error + 'static)) -> TaskOutcome {
        // A transfer that breaks off discards the shell, which releases the lock.
        self.lock.held = false;

        let failure = error.downcast_ref::<NodeError>().map(|error| &error.failure);
        if let Some(Failure::Host(HostError::Lost { .. } | HostError::TimedOut { .. })) = failure {
            self.emit(found(Key::CONNECTION_LOST, Some(&self.member.name), values!()));
        }
        TaskOutcome::Failed { error: error.to_string(), tail: Vec::new() }
    }
}
