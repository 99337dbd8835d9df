//! Runs slow work on background threads, so that keys still respond.

use std::{
    io,
    sync::mpsc::SyncSender,
    thread,
    time::{Duration, Instant},
};

use crate::ui::screen::{
    Job, JobProgress, JobResult, Msg, cluster::ClusterProgress, wizard::WizardJob,
};

/// A transfer reports every few kilobytes, and each message costs a frame.
const TRANSFER_INTERVAL: Duration = Duration::from_millis(100);

/// Runs `work` on its own thread, and sends its progress and its result to the screen.
pub(super) fn spawn(
    name: String,
    messages: &SyncSender<Msg>,
    work: impl FnOnce(&mut dyn FnMut(JobProgress)) -> Option<JobResult> + Send + 'static,
) -> io::Result<()> {
    let messages = messages.clone();
    thread::Builder::new().name(name).spawn(move || {
        let mut reported_at = Instant::now();
        // The sends fail once the screen is closed.
        let result = work(&mut |progress| {
            if !matches!(progress, JobProgress::Cluster(ClusterProgress::Transfer { .. })) {
                drop(messages.send(Msg::Progress(progress)));
            } else if reported_at.elapsed() >= TRANSFER_INTERVAL {
                reported_at = Instant::now();
                // A busy screen must not stall the transfer.
                drop(messages.try_send(Msg::Progress(progress)));
            }
        });
        if let Some(result) = result {
            drop(messages.send(Msg::Done(result)));
        }
    })?;
    Ok(())
}

pub(super) fn thread_name(job: &Job) -> String {
    let name = match job {
        Job::CompletePath { .. } => "complete-path",
        Job::Run(_) => "run",
        Job::Wizard(WizardJob::TryLogin(request)) => return format!("login-{}", request.name),
        Job::Wizard(_) => "wizard",
        Job::Cluster(_) => "cluster",
        Job::Lab(_) => "lab",
    };
    name.to_owned()
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::sync_channel;

    use super::*;

    #[test]
    fn a_full_inbox_delays_steps_and_the_result_but_loses_none() {
        let (messages, inbox) = sync_channel(1);
        spawn("test".to_owned(), &messages, |progress| {
            for percent in 0..3 {
                progress(JobProgress::Build { percent, task: String::new() });
            }
            Some(JobResult::PageWorkFinished)
        })
        .unwrap();
        drop(messages);
        let received: Vec<_> = inbox.iter().collect();
        assert!(matches!(
            received[..],
            [Msg::Progress(_), Msg::Progress(_), Msg::Progress(_), Msg::Done(_)]
        ));
    }
}
