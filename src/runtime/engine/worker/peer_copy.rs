//! The donor's side of a peer copy: finds and downloads files that another node is missing.

use std::time::Instant;

use super::{Worker, millis, not_connected};
use crate::{
    base::sanitize,
    cluster::{Digest, MemberName, Secret},
    event::{RunEvent, Step, TaskOutcome},
    logic::{
        diagnose,
        steps::install::peer_copy::{self, Deb, MissingItem},
    },
    runtime::{
        engine::{exec::output_lines, job::JobResult, message::Message, observe},
        ssh::{Call, HostError, transfer},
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
        let etcd = self.config.vault.etcd();
        if let Ok(Ok(facts)) = observe::survey(host.as_mut(), cluster, &self.member, etcd) {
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
        let copy = peer_copy::parse_offer(&missing, &self.member.name, answer.stdout.trim_end());
        let copy = copy.filter(|_| answer.status == 0).and_then(|(copy, content)| {
            let peer_copy::PeerCopy::File { content: file, .. } = &copy else {
                let remedy = copy.remedy(&[]);
                return Some((copy, remedy));
            };
            let bytes = Secret::new(transfer::decode_base64(&content)?);
            if Digest::of(bytes.reveal()) != file.digest {
                return None;
            }
            let text: Vec<_> = bytes.reveal().split(|b| *b == b'\n').map(sanitize::line).collect();
            self.config.vault.store_peer_file(file, transfer::encode_base64(bytes.reveal()).into());
            let remedy = copy.remedy(&text);
            Some((copy, remedy))
        });
        Ok(JobResult::CopyOffer { to: recipient, missing, copy: copy.map(Box::new) })
    }

    /// Copies packages to this computer, if their checksums match the node's apt lists.
    pub(super) fn fetch(
        &mut self,
        recipient: MemberName,
        debs: &[Deb],
    ) -> Result<JobResult, HostError> {
        let task = peer_copy::send_packages(debs, &recipient);
        let node = self.member.name.clone();
        let id = task.id.clone();
        let step = Step::Install;
        let tasks = vec![task.plan()];
        self.emit(RunEvent::Planned { node: node.clone(), step, tasks });
        self.emit(RunEvent::TaskStarted { node: node.clone(), task: id.clone() });
        let total_bytes: usize = debs.iter().map(|deb| deb.content.bytes).sum();
        let reports = self.reports.clone();
        let started_at = Instant::now();
        let mut last_percent = 0;
        let text = task.change.text.as_bytes();
        let call = Call { script: text, as_root: true, timeout: task.change.timeout() };
        let host = self.host.as_mut().ok_or_else(not_connected)?;
        let fetched =
            transfer::fetch(host.as_mut(), call, total_bytes + 3 * debs.len(), &mut |received| {
                let percent =
                    u8::try_from(received * 100 / total_bytes.max(1)).unwrap_or(100).min(100);
                if percent > last_percent {
                    last_percent = percent;
                    let node = node.clone();
                    let task = id.clone();
                    let activity = format!("the packages for {recipient}");
                    let event = RunEvent::Progress { node, task, percent, doing: activity };
                    let _ = reports.send(Message::Event(event.into()));
                }
            });
        let ended = |outcome| {
            let node = node.clone();
            let task = id.clone();
            let took_ms = millis(started_at.elapsed());
            RunEvent::TaskEnded { node, task, outcome, took_ms }
        };
        let (answer, files) = match fetched {
            Ok(fetched) => fetched,
            Err(error) => {
                self.emit(ended(TaskOutcome::Stopped));
                return Err(error);
            }
        };
        let checksums_match = files.len() == debs.len()
            && files.iter().zip(debs).all(|(file, deb)| Digest::of(file) == deb.content.digest);
        if answer.status != 0 || !checksums_match {
            let error = match answer.status {
                0 => "the packages do not match apt's checksums".to_owned(),
                status => format!("apt failed there with status {status}"),
            };
            let tail = output_lines(&crate::runtime::ssh::ScriptOutput {
                stdout: String::new(),
                ..answer
            });
            let detail = tail.last().map(|line| format!(" ({line})")).unwrap_or_default();
            let failure = Some(format!("{error}{detail}"));
            self.emit(ended(TaskOutcome::Failed { error, tail }));
            return Ok(JobResult::Fetched { to: recipient, error: failure });
        }
        for (file, deb) in files.iter().zip(debs) {
            self.config.vault.store_peer_file(&deb.content, transfer::encode_base64(file).into());
        }
        let probe = self.run(&[&task.probe], &mut |_, _, _| {})?;
        if let Some(probe) = probe.first().filter(|probe| probe.status != 0) {
            let error = "the command succeeded, but the check still fails".to_owned();
            let tail = output_lines(probe);
            self.emit(ended(TaskOutcome::Failed { error: error.clone(), tail }));
            return Ok(JobResult::Fetched { to: recipient, error: Some(error) });
        }
        self.emit(ended(TaskOutcome::Changed));
        Ok(JobResult::Fetched { to: recipient, error: None })
    }
}
