//! The donor's side of a peer copy: finds and downloads files that another node is missing.

use std::time::Instant;

use super::{Worker, millis, not_connected};
use crate::{
    base::sanitize,
    cluster::{Digest, MemberName, Secret},
    logic::{
        diagnose,
        record::{Event, TaskOutcome},
        script::{Step, Task},
        steps::install::{
            peer_copy::{self, Deb, MissingItem, PeerCopy},
            remedy::Remedy,
        },
    },
    runtime::{
        engine::{
            exec::{output_lines, root_call},
            job::JobResult,
            message::Message,
            observe,
        },
        ssh::{HostError, ScriptOutput, transfer},
    },
};

impl Worker {
    /// Surveys a failed node again, to compare it with the others.
    pub(super) fn resurvey(&mut self) {
        let dns_probe = diagnose::compare_nodes::dns_check();
        let answers = self.run(&[&dns_probe], &mut |_, _, _| {}).unwrap_or_default();
        let resolved = answers
            .first()
            .and_then(|answer| diagnose::compare_nodes::parse_dns_check(&answer.stdout));

        let Some(host) = self.host.as_mut() else { return };
        let cluster = &self.config.cluster;
        if let Ok(Ok(facts)) = observe::survey(host.as_mut(), cluster, &self.member) {
            let node = self.member.name.clone();
            // The channel closes only during shutdown.
            let _ = self.reports.send(Message::Resurveyed(node, Box::new(facts), resolved));
        }
    }

    /// Checks whether this node has an intact copy of the missing file or packages.
    pub(super) fn find_copy(
        &mut self,
        recipient: MemberName,
        missing: MissingItem,
    ) -> Result<JobResult, HostError> {
        let answers = self.run(&[&peer_copy::query_script(&missing)], &mut |_, _, _| {})?;
        let answer = answers.first().ok_or_else(not_connected)?;

        let copy =
            if answer.status == 0 { self.read_offer(&missing, &answer.stdout) } else { None };
        Ok(JobResult::CopyOffer { to: recipient, missing, copy: copy.map(Box::new) })
    }

    /// Parses this node's offer. A file comes with its content, which is stored if it is intact.
    fn read_offer(&self, missing: &MissingItem, output: &str) -> Option<(PeerCopy, Remedy)> {
        let (copy, content) =
            peer_copy::parse_offer(missing, &self.member.name, output.trim_end())?;
        let PeerCopy::File { content: file, .. } = &copy else {
            let remedy = copy.remedy(&[]);
            return Some((copy, remedy));
        };

        let bytes = Secret::new(transfer::decode_base64(&content)?);
        if Digest::of(bytes.reveal()) != file.digest {
            return None;
        }
        self.config.vault.store_peer_file(file, transfer::encode_base64(bytes.reveal()).into());

        let text: Vec<_> = bytes.reveal().split(|b| *b == b'\n').map(sanitize::line).collect();
        let remedy = copy.remedy(&text);
        Some((copy, remedy))
    }

    /// Copies packages to this computer, if their checksums match the node's apt lists.
    pub(super) fn fetch(
        &mut self,
        recipient: MemberName,
        debs: &[Deb],
    ) -> Result<JobResult, HostError> {
        let task = peer_copy::send_packages(debs, &recipient);
        let node = self.member.name.clone();
        let tasks = vec![task.plan()];
        self.emit(Event::planned(node.clone(), Step::Install, tasks));
        self.emit(Event::TaskStarted { node: node.clone(), task: task.id.clone() });
        let started_at = Instant::now();
        let ended = |outcome| {
            let took_ms = millis(started_at.elapsed());
            Event::TaskEnded { node: node.clone(), task: task.id.clone(), outcome, took_ms }
        };

        let (answer, files) = self.download_packages(&task, debs, &recipient, &ended)?;
        if let Some(error) = download_error(answer.status, &files, debs) {
            tracing::info!(%node, task = %task.id, exit_code = answer.status, "task: failed");
            let tail = output_lines(&ScriptOutput { stdout: String::new(), ..answer });
            let detail = tail.last().map_or_default(|line| format!(" ({line})"));
            let failure = Some(format!("{error}{detail}"));
            self.emit(ended(TaskOutcome::Failed { error, tail }));
            return Ok(JobResult::Fetched { to: recipient, error: failure });
        }
        for (file, deb) in files.iter().zip(debs) {
            self.config.vault.store_peer_file(&deb.content, transfer::encode_base64(file).into());
        }

        let probe = self.run(&[&task.probe], &mut |_, _, _| {})?;
        if let Some(probe) = probe.first().filter(|probe| probe.status != 0) {
            tracing::info!(%node, task = %task.id, probe_exit_code = probe.status, "task: failed");
            let error = "the command succeeded, but the check still fails".to_owned();
            let tail = output_lines(probe);
            self.emit(ended(TaskOutcome::Failed { error: error.clone(), tail }));
            return Ok(JobResult::Fetched { to: recipient, error: Some(error) });
        }
        self.emit(ended(TaskOutcome::Changed));
        Ok(JobResult::Fetched { to: recipient, error: None })
    }

    /// Runs the task's change, and returns its output and the files that it has sent. If the transfer
    /// breaks off, the task is reported as stopped, with the event from `ended`.
    fn download_packages(
        &mut self,
        task: &Task,
        debs: &[Deb],
        recipient: &MemberName,
        ended: &dyn Fn(TaskOutcome) -> Event,
    ) -> Result<(ScriptOutput, Vec<Vec<u8>>), HostError> {
        let total_bytes: usize = debs.iter().map(|deb| deb.content.bytes).sum();
        let mut last_percent = 0;
        let mut report_progress = |received: usize| {
            let percent = u8::try_from(received * 100 / total_bytes.max(1)).unwrap_or(100).min(100);
            if percent > last_percent {
                last_percent = percent;
                let node = self.member.name.clone();
                let activity = format!("the packages for {recipient}");
                let event = Event::Progress {
                    node,
                    task: task.id.clone(),
                    percent,
                    activity,
                    upload: None,
                };
                let _ = self.reports.send(Message::Event(event));
            }
        };

        let host = self.host.as_mut().ok_or_else(not_connected)?;
        let limit = total_bytes + 3 * debs.len();
        transfer::fetch(host.as_mut(), root_call(&task.change), limit, &mut report_progress)
            .inspect_err(|_| self.emit(ended(TaskOutcome::Stopped)))
    }
}

/// Why the downloaded packages cannot be used, as a lower-case clause.
fn download_error(status: i32, files: &[Vec<u8>], debs: &[Deb]) -> Option<String> {
    if status != 0 {
        return Some(format!("apt failed there with status {status}"));
    }
    let checksums_match = files.len() == debs.len()
        && files.iter().zip(debs).all(|(file, deb)| Digest::of(file) == deb.content.digest);
    (!checksums_match).then(|| "the packages do not match apt's checksums".to_owned())
}
