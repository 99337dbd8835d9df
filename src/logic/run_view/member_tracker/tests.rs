use super::*;
use crate::logic::{
    record::{Event, Record},
    run_view::RunView,
};

const SETUP: &str = include_str!("../../../../tests/fixtures/screens/healthy.ndjson");
const DRILL: &str = include_str!("../../../../tests/fixtures/screens/drill.ndjson");
const REPAIR: &str = include_str!("../../../../tests/fixtures/screens/repair.ndjson");

fn play(log: &str, until_ms: u64) -> RunView {
    let mut view = RunView::default();
    let records = log.lines().map(|line| serde_json::from_str::<Record>(line).unwrap());
    records.filter(|record| record.ms <= until_ms).for_each(|record| view.apply(&record));
    view
}

/// The health, and one sign for each member. A follower is `f`, and the leader `L`.
fn describe(cluster: &ClusterState) -> String {
    let signs = cluster.members.iter().map(|member| match (member.role, member.state) {
        (Some(Role::Leader), _) => 'L',
        (_, MemberState::Learner) => 'l',
        (Some(Role::Follower), _) => 'f',
        (_, MemberState::Up) => '+',
        (_, MemberState::Unknown) => '?',
        (_, MemberState::NotStarted) => '.',
        (_, MemberState::Starting) => 's',
        (_, MemberState::Waiting) => 'w',
        (_, MemberState::Electing) => 'e',
        (_, MemberState::Down | MemberState::NoAnswer) => 'x',
        (_, MemberState::Outside) => '-',
    });
    format!("{} {}", cluster.health.label(), signs.collect::<String>())
}

fn assert_story(log: &str, story: &[(u64, &str)]) {
    let seen: Vec<_> =
        story.iter().map(|(ms, _)| (*ms, describe(&play(log, *ms).cluster(Some(*ms))))).collect();
    let expected: Vec<_> = story.iter().map(|(ms, state)| (*ms, (*state).to_owned())).collect();
    assert_eq!(seen, expected);
}

#[test]
fn the_packages_own_etcd_wins_no_election_in_the_new_cluster() {
    let mut view = play(SETUP, 3_000);
    let alone = "8e9e05c52164694d".parse().unwrap();
    let leadership = Leadership { id: alone, leader: Some(alone), version: None, has_alarm: None };
    for node in ["icc-etcd-3", "icc-etcd-5"] {
        view.tracker.set_leader(&node.parse().unwrap(), leadership);
    }

    let records = SETUP.lines().map(|line| serde_json::from_str::<Record>(line).unwrap());
    records.filter(|record| record.ms > 3_000).for_each(|record| view.apply(&record));
    assert_eq!(view.history.transitions(), play(SETUP, u64::MAX).history.transitions());
}

#[test]
fn the_members_of_a_new_cluster_come_up() {
    assert_story(
        SETUP,
        &[
            (100, "UNKNOWN ?????"),
            (3_000, "NOT STARTED ....."),
            (7_150, "STARTING swwss"),
            (7_900, "HEALTHY +++++"),
            (9_000, "HEALTHY Lffff"),
        ],
    );
}

#[test]
fn members_that_stop_for_the_move_to_tls_are_not_shown_as_up() {
    let mut view = play(SETUP, 9_000);
    let names: Vec<_> = view.nodes.iter().map(|node| node.plan.name.clone()).collect();
    for node in names {
        let transition = Transition::Stopping;
        view.apply(&Record::new(9_001, Event::MemberTransition { node, transition }));
    }
    assert_eq!(describe(&view.cluster(Some(9_001))), "NO QUORUM xxxxx");
}

#[test]
fn a_drill_shows_the_election_and_the_loss_of_the_quorum() {
    assert_story(
        DRILL,
        &[
            (9_500, "HEALTHY fffLf"),
            (10_500, "DEGRADED +++x+"),
            (12_000, "DEGRADED fffxL"),
            (70_000, "NO QUORUM wxwxx"),
            (150_000, "HEALTHY Lffff"),
        ],
    );
}

#[test]
fn a_replaced_member_leaves_learns_and_votes_again() {
    assert_story(
        REPAIR,
        &[
            (600, "DEGRADED ++x"),
            (1_500, "DEGRADED ++-"),
            (4_500, "DEGRADED ++l"),
            (5_200, "HEALTHY +++"),
            (6_500, "DEGRADED s++"),
        ],
    );
}

#[test]
fn a_machine_that_has_never_voted_is_no_fault_until_it_does() {
    // The same run, as if its third node had been added to the file.
    for (ms, expected) in [
        (600, "DEGRADED ++x"),
        (1_500, "HEALTHY ++-"),
        (4_500, "HEALTHY ++l"),
        (6_500, "DEGRADED s++"),
    ] {
        let mut view = play(REPAIR, ms);
        view.started.as_mut().unwrap().new_members = vec![view.nodes[2].plan.name.clone()];
        assert_eq!(describe(&view.cluster(Some(ms))), expected);
    }
}

#[test]
fn a_running_process_is_not_a_member_that_is_up() {
    assert_story(DRILL, &[(1_000, "UNKNOWN ?????")]);
}

#[test]
fn what_was_not_seen_lately_is_unknown_except_in_a_recording() {
    let view = play(SETUP, u64::MAX);
    let later = view.cluster(Some(view.ms + FRESH_MS + 1));
    assert_eq!(describe(&later), "UNKNOWN ?????");
    assert_eq!(view.cluster(None).health, ClusterHealth::Healthy);
}

#[test]
fn polls_keep_a_waiting_plan_current_but_do_not_vouch_for_a_silent_member() {
    use crate::logic::status::tests::{no_answer, status};

    let later = 10 * FRESH_MS;
    for (last, expected) in [
        (Ok(true), ClusterHealth::Healthy),
        (no_answer(NoAnswerKind::TimedOut), ClusterHealth::Unknown),
    ] {
        let mut view = play(SETUP, u64::MAX);
        let mut poll = status(&[Ok(true), Ok(true), Ok(true), Ok(true), last]);
        for (member, node) in poll.members.iter_mut().zip(&view.nodes) {
            member.name = node.plan.name.to_string();
        }

        view.refresh_survey(later, &poll);
        assert_eq!(view.cluster(Some(later)).health, expected);
    }
}

#[test]
fn another_etcd_on_a_node_does_not_cost_a_future_cluster_its_quorum() {
    for intent in ["up", "check"] {
        let log = SETUP
            .replacen(
                r#""is_running":false,"there":[],"traces":[]"#,
                r#""is_running":true,"traces":[{"kind":"process"}]"#,
                1,
            )
            .replace(r#""intent":"up""#, &format!(r#""intent":"{intent}""#));
        let mut view = RunView::default();
        let records = log.lines().map(|line| serde_json::from_str::<Record>(line).unwrap());
        for record in records.take_while(|record| record.event != Event::Ready) {
            view.apply(&record);
        }
        assert_eq!(view.cluster(None).health, ClusterHealth::NoQuorum);

        view.apply(&Record::new(view.ms, Event::NoCluster));
        assert_eq!(view.cluster(None).health, ClusterHealth::NotStarted);
    }
}

#[test]
fn a_lost_node_is_down_only_if_another_member_answers() {
    let after_losing = |count: usize| {
        let mut view = play(SETUP, u64::MAX);
        let names: Vec<_> = view.nodes.iter().map(|node| node.plan.name.clone()).collect();
        let mut voters = Vec::new();
        for (index, name) in names.into_iter().enumerate() {
            let status = if index < count { VoterStatus::Down } else { VoterStatus::Serving };
            if index < count {
                let lost =
                    Event::Lost { node: name.clone(), reason: String::new(), will_retry: false };
                view.apply(&Record::new(view.ms, lost));
            }
            voters.push(Voter { name, status });
        }
        view.apply(&Record::new(view.ms, Event::Seen { what: Observation::Voters { voters } }));
        describe(&view.cluster(None))
    };
    assert_eq!(after_losing(5), "UNKNOWN ?????");
    assert!(after_losing(1).starts_with("DEGRADED x"), "{}", after_losing(1));
}
