//! One run, whichever front end shows it.
//!
//! A `Run` owns the cluster's lock, the log, the files that wait for the user's "go", and the
//! stop. The screen, the plain lines and the course test only show its records and send answers.

mod claim;
mod first_ca;
mod start_gate;

use std::{
    path::PathBuf,
    sync::{
        Arc,
        mpsc::{Receiver, Sender, channel},
    },
    thread::{self, JoinHandle},
};

pub(crate) use self::claim::Claim;
use self::{first_ca::FirstCa, start_gate::StartGate};
use super::{
    Error, FailedTo, Result, cluster_file::LoadedCluster, confirmation::Confirmation,
    edits::PendingEdits,
};
use crate::{
    logic::{
        record::{Event, Record, RunOutcome},
        run_view::RunView,
        steps::OperationKind,
    },
    runtime::{
        engine::{self, Connector, RunCommand, RunConfig},
        history::run_log::RunLog,
    },
};

/// A run in progress.
pub(crate) struct Run {
    /// Commands pass the [`StartGate`] on their way to the engine.
    commands: Sender<RunCommand>,
    gate: StartGate,
    /// The user has agreed to the changes in advance, such as with `--yes`.
    is_approved: bool,
    waits_at_plan: bool,
    creates_first_ca: bool,
    write_failures: Receiver<Error>,
    recorder: JoinHandle<FinishedRun>,
}

/// A run that has ended.
pub(crate) struct FinishedRun {
    pub ended: RunOutcome,
    /// The next run can continue this log.
    pub log: Option<RunLog>,
    /// A sentence, if the log could not be written to its end.
    pub log_warning: Option<String>,
    /// Why the pending files could not be written. The records have it as a finding.
    pub write_failure: Option<Error>,
}

impl Run {
    /// Starts the run, and returns it with its records. The last record is [`Event::RunEnded`].
    /// The `edits` are written before the first change to a machine.
    pub(crate) fn start(
        config: RunConfig,
        connector: Arc<dyn Connector>,
        edits: PendingEdits,
        claim: Claim,
    ) -> Result<(Self, Receiver<Record>)> {
        let config = RunConfig { argument: claim.argument.clone(), ..config };
        Self::spawn(config, connector, edits, Some(claim))
    }

    /// Starts a run of quorate's own, which leaves no trace on this computer: no lock and no log.
    pub(crate) fn start_unlogged(
        loaded: &LoadedCluster,
        config: RunConfig,
        connector: Arc<dyn Connector>,
    ) -> Result<(Self, Receiver<Record>)> {
        Self::spawn(config, connector, PendingEdits::new(&loaded.file), None)
    }

    fn spawn(
        mut config: RunConfig,
        connector: Arc<dyn Connector>,
        edits: PendingEdits,
        claim: Option<Claim>,
    ) -> Result<(Self, Receiver<Record>)> {
        let is_approved = config.approved;
        // A cluster's first CA is written only once the nodes have shown that they have none.
        let enables_tls = config.request.operation.kind() == OperationKind::EnableTls;
        let first_ca = (enables_tls && !edits.is_empty()).then(|| FirstCa::new(edits.clone()));
        let creates_first_ca = enables_tls && edits.writes_certificate(&config.cluster.tls.ca);
        config.approved &= first_ca.is_none();

        let failure = if config.approved { edits.write().err() } else { None };
        config.approved &= failure.is_none();
        let has_started = config.approved;
        let waits_at_plan = config.is_mutating() && !has_started && failure.is_none();

        let engine = engine::start(config, connector).failed_to("start")?;
        let (gate, write_failures) = StartGate::new(engine.commands.clone(), edits);
        if let Some(error) = failure {
            gate.refuse(error);
        }
        let commands = gate.clone().spawn(has_started)?;

        let (sender, records) = channel();
        let recorder = thread::Builder::new()
            .name("log".to_owned())
            .spawn(move || record(engine, claim, first_ca, &sender))?;
        let run = Self {
            commands,
            gate,
            is_approved,
            waits_at_plan,
            creates_first_ca,
            write_failures,
            recorder,
        };
        Ok((run, records))
    }

    /// For a thread that sends commands, such as the screen's. A run that has ended ignores them.
    pub(crate) fn commands(&self) -> Sender<RunCommand> {
        self.commands.clone()
    }

    /// Does nothing if the run has ended.
    pub(crate) fn send(&self, command: RunCommand) {
        let _ = self.commands.send(command);
    }

    /// Whether the run has shown its plan with `record`, and now waits for an answer.
    pub(crate) fn waits_after(&self, record: &Record) -> bool {
        self.waits_at_plan && record.event == Event::Ready
    }

    /// What the user has to confirm before the plan in `view` starts, if anything.
    pub(crate) fn confirmation(&self, view: &RunView) -> Option<Confirmation> {
        if self.is_approved { None } else { Confirmation::for_plan(view) }
    }

    pub(crate) fn creates_first_ca(&self) -> bool {
        self.creates_first_ca
    }

    /// Writes the pending files before the user has answered, and returns the new certificates'
    /// paths. If that fails, the run stops, and this returns `None`.
    pub(crate) fn write_pending_files(&self) -> Option<Vec<PathBuf>> {
        self.gate.write()
    }

    /// Ends the run as soon as that is safe, and waits for it.
    pub(crate) fn finish(self) -> Result<FinishedRun> {
        self.send(RunCommand::Leave);
        let recorded = self.recorder.join();
        let finished =
            recorded.map_err(|_| Error::other("internal error in the log; please report it"))?;
        Ok(FinishedRun { write_failure: self.write_failures.try_recv().ok(), ..finished })
    }
}

/// Logs every record, even after the front end has left, and passes it on. If the log cannot be
/// written, the run continues without it: reporting a finished restore as failed would invite a
/// second one.
fn record(
    engine: engine::Run,
    claim: Option<Claim>,
    mut first_ca: Option<FirstCa>,
    front_end: &Sender<Record>,
) -> FinishedRun {
    let (mut lock, mut log) = match claim {
        Some(claim) => (claim.lock, Some(claim.log)),
        None => (None, None),
    };
    let mut log_warning = None;
    let mut outcome = RunOutcome::Incomplete;

    for record in &engine.events {
        if let Some(file) = &mut log
            && let Err(error) = file.write(&record)
        {
            log_warning = Some(format!(
                "The log of this run is incomplete, because {} could not be written: {error}. The \
                 run itself was not affected.",
                file.path().display()
            ));
            log = None;
        }

        if let Some(first_ca) = &mut first_ca {
            first_ca.observe(&record.event);
        }
        match record.event {
            // The run cannot continue, but the screen may stay open for hours.
            Event::Judged { ended, .. } if ended != RunOutcome::Incomplete => drop(lock.take()),
            Event::RunEnded { ended, .. } => outcome = ended,
            _ => {}
        }

        // The send fails once the screen is closed.
        let _ = front_end.send(record);
    }

    engine.join();
    FinishedRun { ended: outcome, log, log_warning, write_failure: None }
}
