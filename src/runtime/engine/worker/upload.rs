//! Uploads the file that a task needs.

use super::{Worker, not_connected, progress::ProgressFilter};
use crate::{
    event::RunEvent,
    logic::{
        record::{Detail, Entry},
        script::Task,
    },
    runtime::{
        engine::message::Message,
        ssh::{HostError, Upload},
    },
};

impl Worker {
    pub(super) fn upload(&mut self, task: &Task) -> Result<(), HostError> {
        let Some(upload) = &task.change.upload else { return Ok(()) };
        let (from, bytes) = (upload.file.path.as_path(), upload.file.bytes as u64);
        let file = Upload { from, bytes, to: &upload.to, stop: &self.stopping };
        let activity = format!("uploading {}", upload.file.name);
        let mut filter = ProgressFilter::default();
        let (node, reports) = (&self.member.name, &self.reports);
        let host = self.host.as_mut().ok_or_else(not_connected)?;
        host.upload(&file, &mut |sent| {
            let percent = u8::try_from(sent * 100 / bytes.max(1)).unwrap_or(100);
            if filter.should_emit(percent, &activity) {
                let (node, task, activity) = (node.clone(), task.id.clone(), activity.clone());
                let event = RunEvent::Progress { node, task, percent, doing: activity };
                let entry = Entry::new(event, Detail::Upload { sent, bytes });
                // The channel closes only during shutdown.
                let _ = reports.send(Message::Event(entry));
            }
        })
    }
}
