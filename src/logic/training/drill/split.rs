//! Splits the network between the members, and heals it.
//!
//! Each node drops what it would send to or from etcd's ports on the other side. Both sides do so,
//! because a cut on one side leaks over open connections. The cut consists of routing rules with a
//! mark of their own: they replace none of the user's routes, leave SSH alone, and end with a
//! reboot. As with a stop, a timer is set first, and removes them if quorate or the connection fails.

use std::{collections::BTreeSet, net::IpAddr};

use itertools::Itertools;

use super::RESTART_AFTER_SECS;
use crate::{
    cluster::{MemberName, fault_tolerance},
    logic::{
        record::drill::split::Sides,
        script::{Script, ScriptBuilder, Step, Task, task_name},
    },
};

/// The systemd unit of the timer that heals a node.
pub const TIMER: &str = "quorate-split.timer";

/// Puts the leader and as many of the first other members on one side as can lack a quorum. `None`
/// if `leader` is no member, or if the cluster is so small that the other side would lack one too.
pub fn sides(members: &[MemberName], leader: &MemberName) -> Option<Sides> {
    let followers = fault_tolerance(members.len()).checked_sub(1)?;
    let companions = members.iter().filter(|member| *member != leader).take(followers);
    let minority: Vec<_> = std::iter::once(leader).chain(companions).cloned().collect();
    let majority = members.iter().filter(|member| !minority.contains(member)).cloned().collect();
    members.contains(leader).then(|| Sides { leader: leader.clone(), majority, minority })
}

/// The prefix of the keys that the smaller side's client writes. The larger side's have only digits
/// after the drill's prefix.
pub fn minority_prefix(prefix: &str) -> String {
    format!("{prefix}minority/")
}

pub fn set_timer() -> Task {
    let probe = Script::new(include_str!("split/probe_timer.sh"));
    let change = with_rules().var("heal_after", RESTART_AFTER_SECS);
    let change = change.include(include_str!("split/set_timer.sh")).build();
    Task::new(
        Step::Drill,
        task_name::SET_TIMER,
        "Set a timer that heals the network",
        probe,
        change,
    )
}

/// Cuts a node off from etcd's `ports` at the `others` addresses, and them from its own.
pub fn cut(others: &[IpAddr], ports: &BTreeSet<u16>) -> Task {
    let probe = with_rules().include(include_str!("split/probe_cut.sh")).build();
    let change = with_rules().var("others", others.iter().join(" "));
    let change = change.var("ports", ports.iter().join(" ")).include(include_str!("split/cut.sh"));
    Task::new(
        Step::Drill,
        task_name::CUT,
        "Cut etcd off from the other side",
        probe,
        change.build(),
    )
}

pub fn heal() -> Task {
    let probe = with_rules().include(include_str!("split/probe_healed.sh")).build();
    let change = with_rules().include(include_str!("split/heal.sh")).build();
    Task::new(Step::Drill, task_name::HEAL, "Remove the cut, and the timer", probe, change)
}

fn with_rules() -> ScriptBuilder {
    Script::builder().include(include_str!("split/rules.sh"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::quorum;

    fn names(count: usize) -> Vec<MemberName> {
        (1..=count).map(|n| format!("n{n}").parse().unwrap()).collect()
    }

    #[test]
    fn the_leader_is_on_the_largest_side_that_leaves_the_other_a_quorum() {
        for total in 3..=9 {
            let members = names(total);
            for leader in &members {
                let Sides { majority, minority, .. } = sides(&members, leader).unwrap();
                assert_eq!(majority.len(), quorum(total));
                assert_eq!(minority.first(), Some(leader));
                assert!(majority.iter().chain(&minority).sorted().eq(&members));
            }
        }
    }

    #[test]
    fn there_is_no_split_that_would_cost_the_quorum_or_without_the_leader() {
        let leader = &names(1)[0];
        assert_eq!(sides(&names(1), leader), None);
        assert_eq!(sides(&names(2), leader), None);
        assert_eq!(sides(&names(6)[1..], leader), None);
    }
}
