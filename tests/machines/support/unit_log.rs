//! Records each start and stop of etcd on the nodes, to prove that no needed member was stopped.
//!
//! systemd writes the record, so it does not depend on quorate. All machines share this clock.

use std::{
    collections::BTreeSet,
    ops::Range,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use super::{
    background::{SWITCH, TaskStart},
    scenario::Scenario,
};

/// etcd's start waits for as long as this file exists.
pub(crate) const HOLD: &str = "/run/etcd-hold";
/// Created once etcd's start is blocked on [`HOLD`].
pub(crate) const HELD: &str = "/run/etcd-held";

/// The longest accepted time from the guard to the stop, including the handover of leadership.
const GUARD_TO_STOP: Duration = Duration::from_secs(5);

/// `$MAINPID` is unset in `ExecStop` if etcd has exited by itself (systemd.service(5)).
pub(crate) fn install(cluster: &Scenario<'_>, nodes: &[&str]) {
    let script = format!(
        r#"set -e
mkdir -p /etc/systemd/system/etcd.service.d
: >/var/log/unit-log
cat >/usr/local/lib/unit-log <<'END'
case $1 in
  hold) while [ -e {HOLD} ]; do : >{HELD}; sleep 0.1; done; exit 0 ;;
  stop) [ -n "$MAINPID" ] || exit 0 ;;
esac
exec date "+%s%N $1" >>/var/log/unit-log
END
cat >/etc/systemd/system/etcd.service.d/unit-log.conf <<'END'
[Service]
ExecStartPre=+/bin/sh /usr/local/lib/unit-log hold
ExecStartPost=+/bin/sh /usr/local/lib/unit-log ready
ExecStop=+/bin/sh /usr/local/lib/unit-log stop
ExecStopPost=+/bin/sh /usr/local/lib/unit-log exit
END
systemctl daemon-reload
"#
    );
    cluster.on(nodes, &script);
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Transition {
    Ready,
    /// Someone asked systemd to stop a running etcd.
    Stop,
    Exit,
}

#[derive(Debug)]
pub(crate) struct Entry {
    pub(crate) at: SystemTime,
    pub(crate) node: &'static str,
    pub(crate) transition: Transition,
}

/// A fault that the test injected into a member.
pub(crate) struct Outage {
    pub(crate) node: &'static str,
    /// The member was certainly unavailable during this time.
    pub(crate) time: Range<SystemTime>,
}

impl Outage {
    /// Whether the quorum guard should have seen this outage before `stop`. The guard runs within
    /// the switch task, so it must see any fault that precedes the task or [`GUARD_TO_STOP`].
    fn was_visible_before(&self, stop: &Entry, tasks: &[TaskStart]) -> bool {
        let since = self.time.start..stop.at;
        let is_later_switch = |start: &TaskStart| {
            start.node == stop.node && start.task == SWITCH && since.contains(&start.at)
        };
        self.time.contains(&stop.at)
            && (tasks.iter().any(is_later_switch) || self.time.start + GUARD_TO_STOP < stop.at)
    }
}

pub(crate) struct UnitLog {
    /// The members, all of which were serving when recording began.
    nodes: Vec<&'static str>,
    pub(crate) entries: Vec<Entry>,
}

impl UnitLog {
    pub(crate) fn read(cluster: &Scenario<'_>, nodes: &[&'static str]) -> Self {
        let mut entries = Vec::new();
        for (node, log) in nodes.iter().zip(cluster.on(nodes, "cat /var/log/unit-log\n")) {
            for (nanos, word) in log.lines().filter_map(|line| line.split_once(' ')) {
                let transition = match word {
                    "ready" => Transition::Ready,
                    "stop" => Transition::Stop,
                    _ => Transition::Exit,
                };
                let at = UNIX_EPOCH + Duration::from_nanos(nanos.parse().expect("a time"));
                entries.push(Entry { at, node, transition });
            }
        }
        entries.sort_by_key(|entry| entry.at);
        Self { nodes: nodes.to_vec(), entries }
    }

    /// Finds the first stop of a serving member that left the others without a quorum.
    pub(crate) fn unsafe_stop(
        &self,
        outage: Option<&Outage>,
        tasks: &[TaskStart],
    ) -> Option<&Entry> {
        let mut serving: BTreeSet<_> = self.nodes.iter().copied().collect();
        self.entries.iter().find(|entry| {
            if entry.transition == Transition::Ready {
                serving.insert(entry.node);
                return false;
            }
            let node_outage = outage.filter(|outage| outage.node == entry.node);
            // The outage already accounts for the exit of a killed member.
            if node_outage.is_some() && entry.transition == Transition::Exit {
                return false;
            }
            if !serving.remove(entry.node)
                || node_outage.is_some_and(|outage| outage.time.contains(&entry.at))
            {
                return false;
            }
            let visible = outage.filter(|outage| outage.was_visible_before(entry, tasks));
            let others =
                serving.iter().filter(|node| visible.is_none_or(|down| down.node != **node));
            others.count() <= self.nodes.len() / 2
        })
    }

    /// A sanity check of the log: a change to all members must have recorded a restart of each.
    pub(crate) fn has_restart_of_all(&self) -> bool {
        let restarts = || self.entries.iter().filter(|entry| entry.transition == Transition::Ready);
        self.nodes.iter().all(|node| restarts().any(|entry| entry.node == *node))
    }
}
