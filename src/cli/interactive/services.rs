//! What the screen of a run does outside the run: save files, ask the members, open recordings, and break
//! practice machines.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

use crate::{
    cli::{
        commands::{certs, export, kubernetes, replay},
        support::{artifacts, find::Found},
    },
    cluster::Cluster,
    engine::{
        Connector, Vault,
        connector::ssh::SshConnector,
        status::{LogIn, Status, StatusReader, log_in},
    },
    history::run_log_reader::RunLogReader,
    pki::expired_certificate,
    screen::{Keep, Watch},
    ssh::{Call, Cancel},
    tui,
};

/// Saves what the user asks for.
pub(super) fn keeps(found: &Found, log: &Path) -> Arc<tui::Keeps> {
    let (found, log) = (found.clone(), log.to_owned());
    let path = |path: PathBuf| path.display().to_string();
    Arc::new(move |what: &Keep| match what {
        Keep::Ticket { number, text } => artifacts::ticket(&found, number, text).map(path),
        Keep::Bundle => artifacts::bundle(&found, &log).map(path),
        Keep::Certificates => {
            certs::renew(&found, 365).map(|_| String::new()).map_err(|error| format!("{error:#}"))
        }
        Keep::Kubernetes => kubernetes::connect(&found).map_err(|error| format!("{error:#}")),
    })
}

/// Asks the members how they are, with the login of the run, but without a question.
pub(super) fn health(
    cluster: Arc<Cluster>,
    vault: Arc<Vault>,
    connect: &Arc<SshConnector>,
) -> Arc<dyn Fn() -> Status + Send + Sync> {
    let connect = Arc::clone(connect);
    let log_in: Box<LogIn> = Box::new(move |member| log_in(&connect.without_questions(), member));
    let status = Arc::new(StatusReader::new(cluster, vault, Some(log_in)));
    Arc::new(move || status.with_causes())
}

/// Breaks practice machines, over separate SSH connections.
pub(super) fn damages(found: &Found, connect: &Arc<SshConnector>) -> Arc<tui::Damages> {
    let (cluster, connect) = (Arc::clone(&found.cluster), Arc::clone(connect));
    Arc::new(move |fault, nodes| {
        for member in cluster.members.iter().filter(|member| nodes.contains(&member.name)) {
            let entry = connect.connect(member, &Cancel::default());
            let mut host = entry.map_err(|no| no.reason)?.host;
            let now = jiff::Timestamp::now().as_second();
            let expired = || expired_certificate(&cluster, member, now);
            let script = fault.script(&cluster, &member.name, expired);
            let script = script.map_err(|error| error.to_string())?;
            let call = Call { text: script.text.as_bytes(), root: true, limit: script.limit() };
            let answers =
                host.run(&[call], &mut |_, _, _| {}).map_err(|error| error.to_string())?;
            if let Some(answer) = answers.iter().find(|answer| answer.status != 0) {
                return Err(answer
                    .stderr
                    .lines()
                    .last()
                    .unwrap_or("the command failed")
                    .to_owned());
            }
        }
        Ok(())
    })
}

/// The log of this run, and the recorded run that ships with quorate.
pub(super) struct Archive {
    pub(super) log: PathBuf,
}

impl tui::Archive for Archive {
    fn tape(&self, which: Watch) -> Result<(RunLogReader, tui::Showing), String> {
        let (opened, from) = match which {
            Watch::This => (replay::again(&self.log), None),
            Watch::Recorded(step) => (replay::recorded(), Some(step.id().to_owned())),
        };
        let (tape, narration) = opened.map_err(|error| format!("Cannot show it: {error}."))?;
        let idle = Some(replay::IDLE_MS);
        Ok((tape, tui::Showing { narration, idle, speed: 100, from, ..tui::Showing::default() }))
    }

    fn report(&self) -> Result<PathBuf, String> {
        export::hand_in(&self.log).map_err(|error| format!("Cannot write the report: {error}."))
    }
}
