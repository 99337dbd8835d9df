//! Moves the data of a cluster without TLS to a cluster with TLS.

mod plan;

use std::{
    io,
    sync::{Arc, atomic::AtomicBool},
    thread,
    time::{Duration, Instant},
};

use signal_hook::{consts::SIGINT, flag};

use super::{
    Error, Exit, Result, backups,
    certificates::{self, IssuedFiles, renewal::DEFAULT_DAYS},
    cluster_file::LoadedCluster,
    confirmation::ConfirmationError,
    launch::{claim_cluster, run_config},
};
use crate::{
    cluster::{ClusterName, Identity, Member},
    event::{Intent, table::predicted},
    logic::{findings::Diagnosis, survey::Facts},
    runtime::{
        backup::{self, Nodes},
        enable_tls::{Survivor, SwitchError, TlsSwitch},
        engine::{
            NodeError, RunConfig,
            connector::ssh::SshConnector,
            evaluate::{Overview, before_tls_switch},
            node_locks::NodeLocks,
            observe::survey_all,
        },
        history::cluster_lock::{self, ClusterLock},
    },
};

/// How long the old members may take to elect a leader after a rollback.
const RETURN_TIMEOUT: Duration = Duration::from_mins(2);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Debug, thiserror::Error)]
pub(crate) enum EnableTlsError {
    #[error("nothing was changed: another run has just changed the cluster; try again")]
    ChangedMeanwhile,
    #[error("failed to prepare the move to TLS: {0}; the old cluster still serves")]
    Unprepared(SwitchError),
    #[error(
        "the move to TLS failed: {cause}\nThe old cluster serves again, with all its data. To try \
         again: quorate enable-tls {name}"
    )]
    RolledBack { name: ClusterName, cause: String },
    #[error(
        "the move to TLS failed: {cause}\nThe old units and data are back, but not all members \
         serve. To see why: quorate check {name}"
    )]
    NotServing { name: ClusterName, cause: String },
    #[error(
        "the move to TLS failed ({cause}), and so did its rollback {error}; once all machines are \
         up, run `quorate enable-tls {name}` again"
    )]
    RollbackFailed { name: ClusterName, cause: String, error: Box<NodeError> },
    #[error("failed to finish {error}; run `quorate enable-tls {name}` again")]
    Unfinished { name: ClusterName, error: NodeError },
}

impl EnableTlsError {
    pub(super) fn exit(&self) -> Exit {
        if matches!(self, Self::ChangedMeanwhile) { Exit::Refused } else { Exit::Incomplete }
    }
}

/// The user who watches the move, and agrees to it.
pub(crate) trait Operator {
    fn note(&self, text: &str) -> io::Result<()>;
    fn show_certificates(&self, issued: &IssuedFiles) -> io::Result<()>;
    fn confirm(&self, name: &ClusterName) -> Result<(), ConfirmationError>;
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Plain,
    /// A run stopped before it had decided which cluster stays.
    Interrupted,
    /// The new cluster is final, but some nodes do not know yet.
    Unfinished,
    HasTls,
}

impl State {
    fn of(config: &RunConfig, overview: &Overview) -> Self {
        let facts = || overview.surveys.values().map(|node| &node.facts);
        // `cluster.lock` gets the new members only once the new cluster is final.
        let was_plain = plan::has_plain_urls(config);
        if !facts().any(|facts| facts.in_tls_switch) {
            let is_plain = was_plain || facts().any(Facts::lacks_tls);
            return if is_plain { Self::Plain } else { Self::HasTls };
        }
        let is_done =
            |facts: &Facts| !facts.in_tls_switch && facts.process.is_some() && !facts.lacks_tls();
        if was_plain && !facts().any(is_done) { Self::Interrupted } else { Self::Unfinished }
    }
}

/// Returns the run that has to follow, or `None` if the cluster already had TLS.
pub(crate) fn move_to_tls(
    loaded: &LoadedCluster,
    connector: &Arc<SshConnector>,
    operator: &dyn Operator,
) -> Result<Option<RunConfig>> {
    let access = backups::nodes(loaded, Arc::clone(connector))?;
    let mut config = run_config(loaded, Intent::Up)?;
    let lock = claim_cluster(loaded, &config)?;
    let overview = survey(&config, &access)?;
    let state = State::of(&config, &overview);
    if state == State::HasTls {
        let name = &loaded.cluster.name;
        operator.note(&format!("{name} already has TLS. Nothing was changed."))?;
        return Ok(None);
    }
    if state == State::Plain {
        require_none(before_tls_switch(&config, &overview))?;
        if config.vault.lacks_certificates() {
            operator.note("Creating a CA and the members' certificates:")?;
            let issued = certificates::issue(loaded, loaded.dir(), DEFAULT_DAYS, false)?;
            operator.show_certificates(&issued)?;
            config = run_config(loaded, Intent::Up)?;
            require_none(before_tls_switch(&config, &overview))?;
        }
        operator.note(&plan::text(loaded, &overview))?;
        operator.confirm(&loaded.cluster.name)?;
    }
    let node_locks =
        NodeLocks::acquire(&config, &**connector).map_err(|found| refusal(vec![*found]))?;
    let overview = survey(&config, &access)?;
    if State::of(&config, &overview) != state {
        return Err(EnableTlsError::ChangedMeanwhile.into());
    }
    let mut switch = TlsSwitch::new(&access, &config.vault, &overview.surveys, &node_locks);
    if state == State::Plain {
        require_none(before_tls_switch(&config, &overview))?;
        run(operator, loaded, &config, &access, &mut switch)?;
    } else {
        if state == State::Interrupted {
            settle(operator, &config, &access, &mut switch, &"an earlier run was interrupted")?;
        }
        finish(loaded, &mut switch)?;
    }
    drop(node_locks);
    drop(lock);
    // What is left needs no restart, and `up` ends with the verification and the member table.
    Ok(Some(RunConfig { approved: true, ..run_config(loaded, Intent::Up)? }))
}

fn survey(config: &RunConfig, access: &Nodes) -> Result<Overview> {
    let (vault, known) = (&config.vault, config.known_cluster());
    let surveys = survey_all(
        &config.cluster,
        vault.node_files(),
        Some(vault),
        &*access.connector,
        known.as_ref(),
    );
    let mut surveys = surveys.map_err(refusal)?;
    // The confirmation covers the members' files, which keep dated copies.
    for node in surveys.values_mut() {
        node.inputs.may_move_aside = true;
    }
    Ok(Overview::new(config, surveys))
}

fn refusal(findings: Vec<Diagnosis>) -> Error {
    Error::Findings { summary: "nothing was changed", findings }
}

fn require_none(findings: Vec<Diagnosis>) -> Result<()> {
    if findings.is_empty() { Ok(()) } else { Err(refusal(findings)) }
}

fn run(
    operator: &dyn Operator,
    loaded: &LoadedCluster,
    config: &RunConfig,
    access: &Nodes,
    switch: &mut TlsSwitch<'_>,
) -> Result<()> {
    // A closed output must not end the run during the outage.
    let report = |stage| drop(operator.note(&plan::progress(stage)));
    let dir = backup::default_dir(&loaded.file);
    switch.prepare(&dir, &report).map_err(EnableTlsError::Unprepared)?;
    // During the outage, only a second Ctrl-C ends the program.
    let interrupted = Arc::new(AtomicBool::new(false));
    let second = flag::register_conditional_default(SIGINT, Arc::clone(&interrupted))?;
    flag::register(SIGINT, interrupted)?;
    let stopped_at = Instant::now();
    let result = switch.switch(&dir, &report);
    let outage = stopped_at.elapsed().as_secs_f32();
    if let Err(error) = &result {
        settle(operator, config, access, switch, error)?;
    }
    finish(loaded, switch)?;
    signal_hook::low_level::unregister(second);
    let Ok(last) = result else { return Ok(()) };
    let (revision, path) = (last.metadata.content.revision, last.path.display());
    Ok(operator.note(&format!(
        "The cluster serves with TLS after {outage:.0} s. Its data at revision {revision} is also \
         in {path}.\n"
    ))?)
}

/// Fails once the old cluster is back. Returns if the new one has to stay.
fn settle(
    operator: &dyn Operator,
    config: &RunConfig,
    access: &Nodes,
    switch: &mut TlsSwitch<'_>,
    cause: &dyn std::fmt::Display,
) -> Result<()> {
    let (name, cause) = (config.cluster.name.clone(), cause.to_string());
    let survivor = match switch.settle() {
        Ok(survivor) => survivor,
        Err(error) => {
            return Err(EnableTlsError::RollbackFailed { name, cause, error: error.into() }.into());
        }
    };
    if survivor == Survivor::New {
        let note = "The new cluster stays, because a rollback would lose its writes.";
        return Ok(operator.note(&format!("The move to TLS did not finish: {cause}. {note}"))?);
    }
    let serves = |overview: Overview| {
        overview
            .surveys
            .values()
            .all(|node| node.facts.running.as_ref().is_some_and(|etcd| etcd.quorum))
    };
    let deadline = Instant::now() + RETURN_TIMEOUT;
    while !survey(config, access).is_ok_and(serves) {
        if Instant::now() > deadline {
            return Err(EnableTlsError::NotServing { name, cause }.into());
        }
        thread::sleep(POLL_INTERVAL);
    }
    Err(EnableTlsError::RolledBack { name, cause }.into())
}

fn finish(loaded: &LoadedCluster, switch: &mut TlsSwitch<'_>) -> Result<()> {
    let Identity { cluster, members, .. } = Identity::predict(&loaded.cluster);
    let entry = |m: &Member| Some((m.name.clone(), m.address, *members.get(&m.name)?));
    let entries: Vec<_> = loaded.cluster.members.iter().filter_map(entry).collect();
    let lock = ClusterLock::new(cluster, predicted(&entries).into_iter().map(Into::into).collect());
    cluster_lock::write(&loaded.file, Some(&lock))?;
    let name = loaded.cluster.name.clone();
    Ok(switch.finish().map_err(|error| EnableTlsError::Unfinished { name, error })?)
}
