//! Random histories of clusters, against a model of etcd. Whatever happens, `quorate up` loses no
//! acknowledged write, never costs the quorum, and comes to an end.
//!
//! A failure tells its history, and names its seed. `QUORATE_SEED=7` runs only that one.
//! `QUORATE_FULL_SWEEPS=1` runs the full sample, and `QUORATE_SEEDS=5000..90000` any other.

mod model;
#[path = "../shared/sweep.rs"]
mod sweep;

use std::{
    env,
    ops::Range,
    sync::atomic::{AtomicU64, Ordering},
    thread,
};

use model::{
    history::{self, Ending},
    pairs::Feature,
};
use quorate::logic::plan::{Rule, Rules};
use strum::VariantArray;

const HISTORIES: Range<u64> = 0..4_000;

/// The first seed whose history fails.
fn first_failing_seed(script: &[&str], ending: Ending, seeds: Range<u64>) -> Option<u64> {
    let next = AtomicU64::new(seeds.start);
    let end = AtomicU64::new(seeds.end);
    let run = || {
        loop {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if seed >= end.load(Ordering::Relaxed) {
                break;
            }
            if history::run(seed, script, ending, Rules::ALL, false).is_err() {
                end.fetch_min(seed, Ordering::Relaxed);
            }
        }
    };
    thread::scope(|scope| {
        for _ in 0..thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(run);
        }
    });
    Some(end.into_inner()).filter(|seed| *seed < seeds.end)
}

/// `full` in the full sample, otherwise a twentieth of it.
fn sample(full: Range<u64>) -> Range<u64> {
    choose_seeds(0..full.end / 20, full)
}

fn choose_seeds(quick: Range<u64>, full: Range<u64>) -> Range<u64> {
    if let Ok(seed) = env::var("QUORATE_SEED") {
        let seed = seed.parse().unwrap();
        return seed..seed + 1;
    }
    if let Ok(seeds) = env::var("QUORATE_SEEDS") {
        let (start, end) = seeds.split_once("..").unwrap();
        return start.parse().unwrap()..end.parse().unwrap();
    }
    if sweep::is_full() { full } else { quick }
}

fn assert_histories_pass(script: &[&str], ending: Ending, seeds: Range<u64>) {
    let report = first_failing_seed(script, ending, seeds).map(|seed| {
        let failure = history::run(seed, script, ending, Rules::ALL, true).unwrap_err();
        format!("QUORATE_SEED={seed}: {}\n{}", failure.message, failure.trace.join("\n"))
    });
    assert!(report.is_none(), "{}", report.unwrap_or_default());
}

#[test]
fn every_history_ends_well() {
    assert_histories_pass(&[], Ending::Up, sample(HISTORIES));
}

#[test]
fn a_restore_finishes_from_any_state_and_after_any_interruption() {
    assert_histories_pass(&[], Ending::Restore, sample(0..1_000));
}

#[test]
fn a_restore_never_replaces_a_disk_of_another_cluster_unasked() {
    assert_histories_pass(&["is not mounted", "another cluster"], Ending::Restore, sample(0..400));
}

#[test]
fn a_defragmentation_frees_a_full_database_and_keeps_the_quorum() {
    assert_histories_pass(&[], Ending::Defragment, sample(0..300));
}

#[test]
fn a_students_setup_continues_safely_from_any_point() {
    assert_histories_pass(&[], Ending::ResumedLab, sample(0..1_000));
}

#[test]
fn one_command_replaces_a_machine_that_has_a_new_name_and_address() {
    assert_histories_pass(&[], Ending::Replacement, sample(0..200));
}

#[test]
fn a_cluster_is_repaired_and_renewed_halfway_through_a_distribution_upgrade() {
    assert_histories_pass(&[], Ending::DistributionUpgrade, sample(0..200));
}

#[test]
fn operations_stops_and_stale_copies_keep_the_rules_of_the_plan() {
    assert_histories_pass(&["there are new certificates"], Ending::DayTwo, sample(0..600));
}

#[test]
fn whoever_passed_the_firewalls_still_does_unless_the_plan_names_them() {
    assert_histories_pass(&[], Ending::Firewalls, sample(0..600));
}

#[test]
fn a_takeover_finishes_after_any_interruption() {
    assert_histories_pass(&[], Ending::Takeover, sample(0..400));
}

#[test]
fn a_cluster_in_an_outage_is_repaired_before_its_takeover_and_never_gets_an_older_etcd() {
    assert_histories_pass(&[], Ending::TakeoverInOutage, sample(0..400));
}

#[test]
fn promise_11_starting_over_takes_no_cluster_with_keys_for_an_empty_one() {
    assert_histories_pass(&[], Ending::StartOver, sample(0..1_000));
}

#[test]
fn a_move_to_tls_loses_no_write_and_its_advice_ends_with_tls() {
    assert_histories_pass(&[], Ending::MoveToTls, sample(0..1_000));
}

#[test]
fn the_advice_for_expired_certificates_or_an_expired_ca_brings_the_cluster_back() {
    assert_histories_pass(&[], Ending::Expiry, sample(0..300));
}

#[test]
fn an_application_can_connect_after_every_run_unless_its_plan_has_named_it() {
    assert_histories_pass(&[], Ending::Applications, sample(0..400));
}

#[test]
fn every_pair_of_features_works_in_both_orders_and_with_every_operation() {
    let pairs =
        Feature::ALL.into_iter().flat_map(|first| Feature::ALL.map(|second| [first, second]));
    // A seed decides the cluster's size, so each pair has its own.
    let seeded = pairs.filter(|[first, second]| first != second).zip((0..).step_by(4));
    for (pair, seed) in sweep::sweep(seeded) {
        assert_histories_pass(
            &[],
            Ending::Pair(pair),
            choose_seeds(seed..seed + 1, seed..seed + 4),
        );
    }
}

#[test]
fn recover_continues_after_most_disks_are_lost() {
    assert_histories_pass(&["is emptied"; 3], Ending::Up, sample(0..300));
}

/// Random histories rarely combine these events.
#[test]
fn difficult_histories_end_well() {
    let scripts: [&[&str]; 7] = [
        &["quorate does not reach", "forced"],
        &["new CA", "expire"],
        &["rejects", "new CA"],
        &["all nodes have"],
        &["swap", "a node has a new address"],
        &["removes", "are stopped"],
        &["adds a member", "grows", "not mounted"],
    ];
    for script in scripts {
        assert_histories_pass(script, Ending::Up, sample(0..100));
    }
}

/// Histories that once failed, and are too rare for the sample. The tests in
/// `src/logic/reconcile/tests/` have their decisive states, which no change to the model affects.
#[test]
fn rare_histories_end_well() {
    for seed in [4050, 4207, 6204, 8670, 12149, 12968, 18299, 19629] {
        assert_histories_pass(&[], Ending::Restore, seed..seed + 1);
    }
    assert_histories_pass(&["new CA"], Ending::Restore, 1220..1221);
    assert_histories_pass(&[], Ending::Up, 4716..4717);
}

/// Each shows one of the limits in `docs/repair.md`.
#[test]
fn at_the_documented_limits_the_cluster_stays_down_but_loses_no_write() {
    // The second is a first setup that loses a machine and gets another CA. In the others, a disk is
    // lost while all addresses change.
    for seed in [4862, 5070, 12052, 18637] {
        let failure = history::run(seed, &[], Ending::Up, Rules::ALL, false).unwrap_err();
        assert_eq!(failure.message, "17: not repaired, although a quorum has its data", "{seed}");
    }
}

/// Events that show why a rule is needed, and a seed with which they do.
fn counterexample(rule: Rule) -> (&'static [&'static str], u64) {
    match rule {
        Rule::KnownClusterIsNotNew => (&["other machines"], 0),
        Rule::JoinedNamesOnlyItself => (&["is emptied", "power cut", "is emptied"], 3),
        Rule::MatchByMemberId => (&["swap"], 4),
        Rule::HighestRevisionFirst => (&["are stopped", "backup", "backup"], 1236),
        Rule::AskKnownMembers => (&["shrinks", "shrinks"], 0),
        Rule::AskThroughOthers => (&["quorate does not reach", "to be replaced"], 4181),
        Rule::ConsistentLists => (&["members do not reach", "removes"], 111),
        Rule::AskAgain => (&["grows"], 100),
        Rule::PromoteWithQuorum => (&["grows"], 501),
        Rule::CountKnownMembers | Rule::FinishWaitingJoin => (&["adds a member", "grows"], 277),
        Rule::StartWithoutTheRest => (&["is off", "are stopped"], 0),
        Rule::NoChangesIfSettled => (&["hangs"], 1),
        Rule::RenewFirst => (&["expire"], 0),
        Rule::DamagedIsLost => (&["damaged"], 0),
        Rule::RestartWithQuorum => (&["is off", "settings change"], 0),
        Rule::InterruptSmallClusters => (&["settings change"], 4),
        Rule::JoinInClusterVersion => (&["newer version", "grows"], 0),
        Rule::UpgradeAllMembers => (&["is off", "newer version", "newer version"], 34),
        Rule::KeepOthersData => (&["grows", "another cluster"], 0),
        Rule::OneNodePerMember => (&["cloned"], 111),
        Rule::KeepNewerData => (&["forced"], 2),
        Rule::ChangeWithoutSpace => (&["is full"], 0),
        Rule::RefuseOlderFile => (&["grows", "older file"], 1),
        Rule::BringBackAddress => (&["all nodes have"], 0),
        Rule::AcceptNewCaFirst => (&["new CA"], 0),
        Rule::DeadLeaveFirst => (&["is emptied", "grows"], 1),
        Rule::OpenFirewallsForMove => (&[], 99),
        Rule::LiftRestrictionFirst => (&[], 0),
        Rule::ReadStoppedAttempt => (&[], 7),
        Rule::AdmitSourceAddresses | Rule::MoveNewestData | Rule::KeepWrittenCluster => (&[], 1),
    }
}

/// A change to the model gives the seeds other histories. Then this test searches, and prints new ones.
#[test]
#[expect(clippy::print_stdout, reason = "the new seeds")]
fn without_any_one_rule_a_history_ends_badly() {
    for rule in Rule::VARIANTS {
        let (script, pinned) = counterexample(*rule);
        let ending = match rule {
            Rule::MoveNewestData | Rule::KeepWrittenCluster => Ending::MoveToTls,
            Rule::AdmitSourceAddresses | Rule::OpenFirewallsForMove => Ending::Firewalls,
            Rule::LiftRestrictionFirst => {
                Ending::Pair([Feature::ClosedPeerPort, Feature::CompanyCa])
            }
            Rule::ReadStoppedAttempt => Ending::StartOver,
            _ => Ending::Up,
        };
        let fails = |seed, rules| history::run(seed, script, ending, rules, false).is_err();
        let shows_it =
            |seed: &u64| fails(*seed, Rules::ALL.without(*rule)) && !fails(*seed, Rules::ALL);
        let seed = [pinned].into_iter().chain(0..20_000).find(shows_it);
        assert!(seed.is_some(), "nothing fails without {rule:?}");
        if seed != Some(pinned) {
            println!("{rule:?} needs a new seed: {seed:?}");
        }
    }
}
