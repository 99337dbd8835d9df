//! The summary at the end of a run: the member table, the checks, and what to do next.

use std::fmt::Write;

use itertools::Itertools;

use super::lines::Paint;
use crate::{
    base::{
        units,
        words::{all, number},
    },
    cluster::{ClusterName, kubeadm},
    logic::{
        findings::{FindingId, Fix, Tag, has_tag},
        record::{Intent, RunOutcome, RunStarted, StepOutcome},
        run_view::{
            Repair, RunView,
            cluster::MemberState,
            verdict::{Concern, Failure, Proof, RunVerdict, Uncertainty},
        },
        script::Step,
        survey::observation::PathSeen,
    },
};

/// Summarizes a run's outcome and duration in one line.
pub fn outcome_line(state: &RunView) -> String {
    let Some(started) = &state.started else { return "The log is empty.".to_owned() };
    let name = &started.cluster;
    let duration = units::seconds(state.judged_ms.unwrap_or(state.ms));
    let Some(ended) = state.ended else {
        return format!("The log ends before the run on {name} does.");
    };
    let verdict = RunVerdict::new(state, ended);
    let sentence = describe(state, verdict);
    match verdict {
        RunVerdict::Stopped => format!("You stopped the run on {name} after {duration}."),
        RunVerdict::Unfinished => format!("{sentence} It took {duration}."),
        RunVerdict::Refused => sentence,
        _ => format!("{sentence} Done in {duration}."),
    }
}

/// Describes the cluster's state after the run, in one line.
pub fn describe(state: &RunView, verdict: RunVerdict) -> String {
    let Some(RunStarted { cluster: name, .. }) = &state.started else { return String::new() };
    let count = state.nodes.len();
    let members = all(count, "member");
    match verdict {
        RunVerdict::Refused => "Not started. Nothing was changed on any machine.".to_owned(),
        RunVerdict::Stopped | RunVerdict::Unfinished => {
            format!("The run on {name} did not finish.")
        }
        RunVerdict::Reset => format!(
            "{name} was reset on {}. Data and settings were moved aside, not deleted.",
            all(count, "node")
        ),
        RunVerdict::Up { proof, concern, .. } => {
            let predicate = match (concern, proof, count) {
                (Some(Concern::Degraded), ..) => "degraded, and needs attention".to_owned(),
                (Some(Concern::Unconfirmed), ..) => {
                    "up, but needs attention: not every member could be checked".to_owned()
                }
                (Some(_), ..) => "up, but needs attention".to_owned(),
                (None, Proof::Write, 1) => format!("healthy: {members} is up"),
                (None, Proof::Write, _) => format!("healthy: {members} are up and agree"),
                (None, Proof::Answers, 1) => {
                    "up: the member has the right ID and is the leader".to_owned()
                }
                (None, Proof::Answers, _) => {
                    format!("up: {members} have the right IDs and agree on one leader")
                }
            };
            format!("{}{name} is {predicate}.", state.restore_result())
        }
        RunVerdict::Failed { failure, .. } => describe_failure(state, name, failure),
    }
}

fn describe_failure(state: &RunView, name: &ClusterName, failure: Failure) -> String {
    let (count, answered) = (state.nodes.len(), state.answered());
    let cluster = state.cluster(None);
    let joining = cluster.members.iter().filter(|member| state.is_joining(member));
    let absent = joining.filter(|member| member.state != MemberState::Learner).count();
    let members = count.saturating_sub(absent);
    let poll = state.status.as_ref().map(|(_, status)| status.headline());
    let up = Fix::Up.command(state.cluster_argument());
    let with_repair = |headline: String| match state.repair() {
        Repair::Complete => format!("{headline} To repair: {up}"),
        Repair::Partial | Repair::NeedsConsent | Repair::Nothing => headline,
    };

    match failure {
        Failure::Stopped => format!("The check of {name} was stopped."),
        Failure::EarlierAttempt => {
            format!("{name} is not set up yet, and an earlier etcd is in the way: see above.")
        }
        Failure::FreshNodes => format!("{name} is not set up yet. To set it up: {up}"),
        Failure::NotSetUp => with_repair(format!("{name} is not set up yet.")),
        Failure::Unknown(uncertainty) => {
            let reason = match uncertainty {
                Uncertainty::OtherAddresses => "its certificates lack the addresses",
                Uncertainty::NeedsPassword => "etcd needs a user and password",
                Uncertainty::NoLogin => "quorate could log in to none of its nodes",
                Uncertainty::UnaskedMembers => "not every member could be asked",
                Uncertainty::Polled => {
                    return format!("{name} could not be checked. {}", poll.unwrap_or_default());
                }
            };
            format!("{name} could not be checked: {reason}.")
        }
        Failure::NoQuorum => with_repair(cluster.outage(name).unwrap_or_default()),
        Failure::NoWrites => format!("{name} accepts no writes: see above."),
        Failure::Degraded => with_repair(match poll {
            Some(headline) => format!("{name} is degraded. {headline}"),
            None if answered >= members => {
                format!("{name} is degraded: not every member serves clients. Writes still work.")
            }
            None => format!(
                "{name} is degraded: {answered} of {members} members answered. Writes still work."
            ),
        }),
        Failure::UncheckedNodes => format!(
            "{name} is up, but {} of {count} nodes could not be checked from this computer: see above.",
            count - answered
        ),
        Failure::Blocker => format!("{name} is up, but something is wrong: see above."),
    }
}

/// Formats the closing lines of a run's output. `table` is shown if a member has responded.
pub fn summary(
    state: &RunView,
    ended: RunOutcome,
    table: &str,
    paint: Paint,
    verbose: bool,
) -> String {
    let mut out = String::new();
    let Some(started) = &state.started else { return out };
    let verdict = RunVerdict::new(state, ended);
    let is_check = started.intent == Intent::Check;
    if is_check && (verbose || !super::check::all_match(state)) {
        out.push_str(&super::check::report(state, paint));
    }

    let is_brief = is_check && !verbose && matches!(verdict, RunVerdict::Up { .. });
    if is_brief {
        out.push_str("For the member table and each check, add -v.\n");
        write_kubeadm(state, &mut out);
    } else if started.intent == Intent::Up && !verbose && state.is_routine() {
        write_kubeadm(state, &mut out);
    } else if state.answered() > 0 {
        write_proofs(state, table, &mut out);
    }

    for reminder in state.reminders() {
        let _ = writeln!(out, "{} {reminder}", paint.warning("!"));
    }
    let _ = writeln!(out, "{}", describe_result(state, started, verdict, paint));
    out
}

fn describe_result(
    state: &RunView,
    started: &RunStarted,
    verdict: RunVerdict,
    paint: Paint,
) -> String {
    let mut result = describe(state, verdict);
    if started.intent == Intent::Up && matches!(verdict, RunVerdict::Up { .. }) {
        let mut steps = started.steps.iter().chain([&Step::Members]);
        let has_changes = steps.any(|step| state.changed(*step).next().is_some());
        let prefix = if has_changes { "" } else { "No changes. " };
        let duration = units::seconds(state.judged_ms.unwrap_or(state.ms));
        result = format!("{prefix}{result} Done in {duration}.");
        if let Some(problem) = state.application_problems().next() {
            result = format!("{result} {}", problem.headline);
        }
    }

    match verdict {
        RunVerdict::Stopped | RunVerdict::Unfinished => {
            describe_unfinished(state, started, verdict, paint)
        }
        RunVerdict::Reset | RunVerdict::Up { concern: None, .. } => {
            paint.green(&format!("✓ {result}"))
        }
        RunVerdict::Up { .. } | RunVerdict::Failed { has_quorum: true, .. } => {
            paint.warning(&format!("! {result}"))
        }
        RunVerdict::Refused | RunVerdict::Failed { .. } => paint.red(&format!("✗ {result}")),
    }
}

fn write_proofs(state: &RunView, table: &str, out: &mut String) {
    // Writing to a String cannot fail.
    let _ = writeln!(out, "\n{table}");
    let _ = writeln!(out, "{}", cluster_facts(state).join(" · "));
    for (n, proof) in proof_lines(state).iter().enumerate() {
        let _ = writeln!(out, "{:9}{proof}", if n == 0 { "checked" } else { "" });
    }
    if state.started.as_ref().is_some_and(|started| started.intent == Intent::Check) {
        write_silent_members(state, out);
    }
    write_kubeadm(state, out);

    // Skip connections to members that are down, which are reported separately.
    let up = |path: &&PathSeen| state.node(&path.to).is_some_and(|to| to.member.is_some());
    for path in state.nodes.iter().flat_map(|n| &n.paths).filter(up) {
        if let Some(fault) = &path.fault {
            let _ = writeln!(out, "  ✗ {} → {}  {fault}", path.from, path.to);
        }
    }
}

/// The leader, the term, the versions, the database size and the latencies.
fn cluster_facts(state: &RunView) -> Vec<String> {
    let answered: Vec<_> = state.nodes.iter().filter_map(|n| n.member.as_ref()).collect();
    let mut facts = Vec::new();
    if let Some(leader) = state.leader() {
        let name = state.name_of(leader).map_or_else(|| leader.to_string(), ToString::to_string);
        facts.push(format!("leader {name}"));
    }
    if let Some(term) = answered.iter().filter_map(|m| m.term).max() {
        facts.push(format!("raft term {term}"));
    }

    let versions = answered.iter().map(|m| m.version).sorted_unstable().dedup().join(", ");
    facts.push(format!("etcd {versions}"));

    if let Some(bytes) = answered.iter().map(|m| m.db_bytes).max() {
        facts.push(format!("database {}", units::bytes(bytes)));
    }
    if let Some(us) = answered.iter().map(|m| m.took_us).max() {
        facts.push(format!("slowest response {} ms", us.div_ceil(1000)));
    }
    if let Some((us, _)) = state.nodes.iter().filter_map(|n| n.fsync).max() {
        facts.push(format!("99% of disk writes within {} ms", us.div_ceil(1000)));
    }
    facts
}

/// etcd lists a stopped member as `started`, and the proofs do not count it.
fn write_silent_members(state: &RunView, out: &mut String) {
    let silent = state.nodes.iter().filter(|node| node.member.is_none());
    let names: Vec<_> = silent.map(|node| node.plan.name.as_str()).collect();
    if !names.is_empty() {
        let _ = writeln!(out, "{:9}no answer from {}", "", names.join(", "));
    }
}

fn write_kubeadm(state: &RunView, out: &mut String) {
    let answered = state.nodes.iter().filter_map(|n| n.member.as_ref());
    if state.is_for_kubeadm
        && let Some(version) = answered.map(|m| m.version).min()
    {
        let _ = writeln!(out, "{:9}{}", "kubeadm", kubeadm::verdict(version));
    }
}

/// Lists each verification check, with the number of members that passed it.
pub fn proof_lines(state: &RunView) -> Vec<String> {
    let count = state.nodes.len();
    let members = || state.nodes.iter().filter_map(|n| Some((n, n.member.as_ref()?)));
    let matching_ids = members().filter(|(n, m)| m.id == n.plan.id).count();
    let cluster = state.started.as_ref().map(|s| s.cluster_id);
    let in_cluster = members().filter(|(_, m)| Some(m.cluster) == cluster).count();
    let complete_lists = members().filter(|(_, m)| m.members.len() >= count).count();
    let read = members().filter(|(_, m)| m.serves_reads).count();
    let paths: Vec<_> = state.nodes.iter().flat_map(|n| &n.paths).collect();
    let working = paths.iter().filter(|p| p.fault.is_none()).count();
    let restarted = state.findings.iter().filter(|f| f.id == FindingId::Restarted).count();
    let cluster = cluster.map_or_default(|id| id.to_string());

    let mut proofs = vec![
        format!("member IDs: {matching_ids} of {count} as planned"),
        format!("cluster ID: {in_cluster} of {count} as planned, {cluster}"),
        format!("member lists: {complete_lists} of {count} complete"),
        format!("linearizable reads: {read} of {count} succeeded"),
    ];
    if !paths.is_empty() {
        proofs.push(format!(
            "connections: {working} of {} work, from each member to the others with its own \
             certificate",
            paths.len()
        ));
    }
    proofs.push(format!(
        "no restart during the check: {} of {count}",
        members().count().saturating_sub(restarted)
    ));
    if let Some((reader, true)) = &state.read_by {
        let writer = state.written_by.as_ref().map_or_default(ToString::to_string);
        proofs.push(format!("test value: written through {writer}, read through {reader}"));
    }
    proofs
}

/// Describes what failed, what has changed, and how to continue.
fn describe_unfinished(
    state: &RunView,
    started: &RunStarted,
    verdict: RunVerdict,
    paint: Paint,
) -> String {
    let problems: Vec<_> = state.blockers().collect();
    let mut out = format!("{}\n", unfinished_headline(state, verdict, problems.len(), paint));

    if let Some(observed) = state.final_state() {
        let _ = writeln!(out, "  now       {}", observed.headline);
        let rolled_back = problems.iter().filter(|f| has_tag(&f.id, Tag::Rollback));
        let rolled_back =
            rolled_back.filter_map(|f| Some(format!("rolled back: {}", f.node.as_ref()?)));
        for line in observed.evidence.iter().cloned().chain(rolled_back) {
            let _ = writeln!(out, "            {line}");
        }
    } else {
        let _ = writeln!(out, "  changed   {}", describe_changes(state));
    }

    // Until then, the same command would fail in the same way.
    let after = if problems.is_empty() { "" } else { "once that is fixed: " };
    let _ = write!(out, "  continue  {after}{}", continue_command(state, started));
    out
}

fn unfinished_headline(
    state: &RunView,
    verdict: RunVerdict,
    problems: usize,
    paint: Paint,
) -> String {
    let failed: Vec<_> = state
        .nodes
        .iter()
        .filter_map(|n| {
            let (step, ..) = n.ended.iter().find(|(_, o, _)| *o == StepOutcome::Failed)?;
            Some(format!("{} failed in {}", n.plan.name, step.id()))
        })
        .collect();

    match (verdict, problems) {
        (RunVerdict::Stopped, _) => paint.warning("! Stopped, as you asked."),
        _ if !failed.is_empty() => paint.red(&format!("✗ Not finished: {}.", failed.join(", "))),
        (_, 0) => paint.red("✗ Not finished."),
        (_, 1) => paint.red("✗ Not finished: fix the problem above first."),
        (_, n) => {
            paint.red(&format!("✗ Not finished: fix the {} problems above first.", number(n)))
        }
    }
}

fn continue_command(state: &RunView, started: &RunStarted) -> String {
    let verb = if started.intent == Intent::Reset { "reset" } else { "up" };
    match &state.continue_with {
        Some(command) => command.clone(),
        None if state.is_restore() => "the same `quorate restore` again".to_owned(),
        None => format!("quorate {verb} {}", state.cluster_argument()),
    }
}

fn describe_changes(state: &RunView) -> String {
    let count = state.nodes.len();
    let describe = |(step, done): (Step, usize)| match done {
        0 => format!("part of {}", step.id()),
        _ if done == count => format!("{} on {}", step.id(), all(done, "node")),
        _ => format!("{} on {done} of {count} nodes", step.id()),
    };
    let parts: Vec<_> = state.changed_steps().into_iter().map(describe).collect();
    if parts.is_empty() { "nothing".to_owned() } else { parts.join(", ") }
}
