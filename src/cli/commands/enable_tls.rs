//! `quorate enable-tls`: moves the data of a cluster without TLS to a cluster with TLS.

mod plan;

use std::{
    path::Path,
    sync::{Arc, atomic::AtomicBool},
    thread,
    time::{Duration, Instant},
};

use clap::Args;
use color_eyre::eyre::{Report, Result, eyre};
use signal_hook::{consts::SIGINT, flag};

use super::certs;
use crate::{
    cli::{
        args::{GlobalArgs, Target},
        error::refusal_error,
        exit::Exit,
        support::{
            backups,
            find::LoadedCluster,
            launch::{claim_cluster, load_cluster, plain_connector, run_config, run_plain_with},
            machines::print_note,
            renewal::DEFAULT_DAYS,
        },
    },
    cluster::{Identity, Member},
    event::{Intent, table::predicted},
    logic::{findings::Diagnosis, survey::Facts},
    runtime::{
        backup::{self, Nodes},
        enable_tls::{Survivor, TlsSwitch},
        engine::{
            RunConfig,
            evaluate::{Overview, before_tls_switch},
            node_locks::NodeLocks,
            observe::survey_all,
        },
        history::cluster_lock::{self, ClusterLock},
    },
    ui::plain::{ask, lines},
};

/// How long the old members may take to elect a leader after a rollback.
const RETURN_TIMEOUT: Duration = Duration::from_mins(2);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Debug, Args)]
pub(crate) struct EnableTlsArgs {
    #[command(flatten)]
    pub target: Target,
    /// Confirm with the cluster's name, instead of being asked for it
    #[arg(long, value_name = "NAME")]
    pub confirm: Option<String>,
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

pub(crate) fn enable_tls(global: &GlobalArgs, args: &EnableTlsArgs) -> Result<Exit> {
    let loaded = load_cluster(global, &args.target)?;
    let connector = Arc::new(plain_connector(global, &loaded, false));
    let access = backups::nodes(&loaded, Arc::clone(&connector))?;
    let mut config = run_config(&loaded, Intent::Up)?;
    let lock = claim_cluster(&loaded, &config)?;
    let overview = survey(&config, &access)?;
    let state = State::of(&config, &overview);
    if state == State::HasTls {
        let name = &loaded.cluster.name;
        print_note(global, &format!("{name} already has TLS. Nothing was changed."))?;
        return Ok(Exit::Success);
    }
    if state == State::Plain {
        require_none(&before_tls_switch(&config, &overview))?;
        if config.vault.lacks_certificates() {
            print_note(global, "Creating a CA and the members' certificates:")?;
            let dir = loaded.file.parent().unwrap_or(Path::new("."));
            certs::issue(global, &args.target, dir, DEFAULT_DAYS, false)?;
            config = run_config(&loaded, Intent::Up)?;
            require_none(&before_tls_switch(&config, &overview))?;
        }
        print_note(global, &plan::text(&loaded, &overview))?;
        confirm(global, &loaded, args.confirm.clone())?;
    }
    let node_locks =
        NodeLocks::acquire(&config, &*connector).map_err(|found| refusal(&[*found]))?;
    let overview = survey(&config, &access)?;
    if State::of(&config, &overview) != state {
        let reason = "nothing was changed: another run has just changed the cluster; try again";
        return Err(refusal_error(reason.to_owned()));
    }
    let mut switch = TlsSwitch::new(&access, &config.vault, &overview.surveys, &node_locks);
    if state == State::Plain {
        require_none(&before_tls_switch(&config, &overview))?;
        run(global, &loaded, &config, &access, &mut switch)?;
    } else {
        if state == State::Interrupted {
            settle(global, &config, &access, &mut switch, &"an earlier run was interrupted")?;
        }
        finish(&loaded, &mut switch)?;
    }
    drop(node_locks);
    drop(lock);
    // What is left needs no restart, and `up` ends with the verification and the member table.
    let config = RunConfig { approved: true, ..run_config(&loaded, Intent::Up)? };
    run_plain_with(global, &loaded, config, connector.with_login(loaded.cluster.login.clone()))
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
    let mut surveys = surveys.map_err(|findings| refusal(&findings))?;
    // The confirmation covers the members' files, which keep dated copies.
    for node in surveys.values_mut() {
        node.inputs.may_move_aside = true;
    }
    Ok(Overview::new(config, surveys))
}

fn refusal(findings: &[Diagnosis]) -> Report {
    let lines =
        findings.iter().flat_map(|f| lines::format_finding(&f.finding(), lines::Paint(false)));
    refusal_error(format!("nothing was changed\n{}", lines.collect::<Vec<_>>().join("\n")))
}

fn require_none(findings: &[Diagnosis]) -> Result<()> {
    if findings.is_empty() { Ok(()) } else { Err(refusal(findings)) }
}

fn confirm(global: &GlobalArgs, loaded: &LoadedCluster, given: Option<String>) -> Result<()> {
    let name = &loaded.cluster.name;
    let question = "No machine has been changed yet. To begin, type the cluster's name: ";
    match given.or_else(|| (!global.json).then(|| ask::line(question))?) {
        Some(answer) if answer.trim() == name.as_str() => Ok(()),
        Some(answer) => {
            Err(refusal_error(format!("{answer:?} is not {name}; no machine was changed")))
        }
        None => Err(refusal_error(format!(
            "no machine was changed: there is no terminal to ask whether to start; use --confirm {name}"
        ))),
    }
}

fn run(
    global: &GlobalArgs,
    loaded: &LoadedCluster,
    config: &RunConfig,
    access: &Nodes,
    switch: &mut TlsSwitch<'_>,
) -> Result<()> {
    // A closed output must not end the run during the outage.
    let report = |stage| drop(print_note(global, &plan::progress(stage)));
    let dir = backup::default_dir(&loaded.file);
    let failed =
        |error| eyre!("failed to prepare the move to TLS: {error}; the old cluster still serves");
    switch.prepare(&dir, &report).map_err(failed)?;
    // During the outage, only a second Ctrl-C ends the program.
    let interrupted = Arc::new(AtomicBool::new(false));
    let second = flag::register_conditional_default(SIGINT, Arc::clone(&interrupted))?;
    flag::register(SIGINT, interrupted)?;
    let stopped_at = Instant::now();
    let result = switch.switch(&dir, &report);
    let outage = stopped_at.elapsed().as_secs_f32();
    if let Err(error) = &result {
        settle(global, config, access, switch, error)?;
    }
    finish(loaded, switch)?;
    signal_hook::low_level::unregister(second);
    let Ok(last) = result else { return Ok(()) };
    let (revision, path) = (last.metadata.content.revision, last.path.display());
    print_note(
        global,
        &format!(
            "The cluster serves with TLS after {outage:.0} s. Its data at revision {revision} is also in {path}.\n"
        ),
    )
}

/// Fails once the old cluster is back. Returns if the new one has to stay.
fn settle(
    global: &GlobalArgs,
    config: &RunConfig,
    access: &Nodes,
    switch: &mut TlsSwitch<'_>,
    cause: &dyn std::fmt::Display,
) -> Result<()> {
    let name = &config.cluster.name;
    let survivor = switch.settle().map_err(|error| {
        eyre!(
            "the move to TLS failed ({cause}), and so did its rollback {error}; once all machines are \
             up, run `quorate enable-tls {name}` again"
        )
    })?;
    if survivor == Survivor::New {
        let note = "The new cluster stays, because a rollback would lose its writes.";
        return print_note(global, &format!("The move to TLS did not finish: {cause}. {note}"));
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
            return Err(eyre!(
                "the move to TLS failed: {cause}\nThe old units and data are back, but not all members \
                 serve. To see why: quorate check {name}"
            ));
        }
        thread::sleep(POLL_INTERVAL);
    }
    Err(eyre!(
        "the move to TLS failed: {cause}\nThe old cluster serves again, with all its data. To try \
         again: quorate enable-tls {name}"
    ))
}

fn finish(loaded: &LoadedCluster, switch: &mut TlsSwitch<'_>) -> Result<()> {
    let Identity { cluster, members, .. } = Identity::predict(&loaded.cluster);
    let entry = |m: &Member| Some((m.name.clone(), m.address, *members.get(&m.name)?));
    let entries: Vec<_> = loaded.cluster.members.iter().filter_map(entry).collect();
    let lock = ClusterLock::new(cluster, predicted(&entries).into_iter().map(Into::into).collect());
    cluster_lock::write(&loaded.file, Some(&lock))?;
    let name = &loaded.cluster.name;
    switch
        .finish()
        .map_err(|error| eyre!("failed to finish {error}; run `quorate enable-tls {name}` again"))
}
