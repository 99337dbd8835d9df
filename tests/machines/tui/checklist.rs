//! Types only what the checklist shows, and confirms each of its ticks without quorate.

use super::by_hand::{STEP_TIMEOUT_FACTOR, run_with_f3};
use crate::shared::session::Session;

/// Runs a script on a node without quorate's checks, and returns whether it succeeded.
pub(crate) type Inspect<'a> = &'a dyn Fn(&str, &str) -> bool;

/// Defines `ctl`, which is etcdctl without quorate's profile, and `$own`, the node's address.
pub(crate) const ETCDCTL: &str = r#"own=$(ip -4 -o address show scope global | sed 's/.* inet //; s,/.*,,')
ctl() {
  /usr/bin/etcdctl --endpoints "https://$own:2379" --cacert /etc/etcd/ca.pem \
    --cert /etc/etcd/kubernetes.pem --key /etc/etcd/kubernetes-key.pem "$@"
}
"#;

/// A script that succeeds if the goal is reached. Requests are about icc-etcd-3.
fn confirmation(goal: &str) -> &'static str {
    match goal {
        "/etc/etcd exists" => "cd /etc/etcd",
        "ca.pem copied" => "cmp /root/ca.pem /etc/etcd/ca.pem",
        "kubernetes.pem copied" => "cmp /root/kubernetes.pem /etc/etcd/kubernetes.pem",
        "key copied, private" => {
            "k=kubernetes-key.pem; cmp /root/$k /etc/etcd/$k && ! runuser -u nobody -- cat /etc/etcd/$k"
        }
        "etcd stays off for now" | "etcd is stopped" => "! grep -qsx etcd /proc/[0-9]*/comm",
        "apt has package lists" => "apt-cache show etcd-server",
        "etcd is installed" => "/usr/bin/etcd --version && /usr/bin/etcdctl version",
        "etcd allowed to start" => "! systemctl is-enabled etcd | grep masked",
        "data directory" => "runuser -u etcd -- test -w /var/lib/etcd",
        "etcd can read its key" => "runuser -u etcd -- cat /etc/etcd/kubernetes-key.pem",
        "blanks filled in" => "grep -q \"NAME=.$(hostname)\" /root/etcd.default /etc/default/etcd",
        "the settings are right" => {
            r#". /etc/default/etcd; [ "$ETCD_NAME $ETCD_LISTEN_PEER_URLS" = "$(hostname) https://$own:2380" ]"#
        }
        "etcdctl knows the certificates" => "bash -lc 'type etcdctl' | grep \"https://$own:2379\"",
        "settings loaded" => "! systemctl status etcd 2>&1 | grep 'changed on disk'",
        "starts at boot" => "ls /etc/systemd/system/multi-user.target.wants/etcd.service",
        "running" => "grep -qsx etcd /proc/[0-9]*/comm",
        "has a leader" => "ctl endpoint status -w json | grep '\"leader\":[1-9]'",
        "never starts empty" => {
            r#"grep -A1 '^# Rewritten after the join' /etc/default/etcd | grep "=.$(hostname)=https://$own:2380.$""#
        }
        "the cluster answers you" => "ctl get quorate/proof | grep by-hand",
        "old entry removed" => "ctl member list >/run/list && ! grep icc-etcd-3 /run/list",
        "in the member list" => "ctl member list | grep 'unstarted.*true$'",
        "has a vote" => "ctl member list | grep 'icc-etcd-3.*false$'",
        "snapshot on this node" => "ctl snapshot status /root/snapshot.db",
        "snapshot restored" => "grep -q kept-value /var/lib/etcd/aside.restoring/member/snap/db",
        "etcd owns the new data" => {
            "runuser -u etcd -- test -w /var/lib/etcd/aside.restoring/member/snap/db"
        }
        "old data moved aside" => "! grep -rqs lost-value /var/lib/etcd/member",
        "restored data in place" => "grep -q kept-value /var/lib/etcd/member/snap/db",
        _ => panic!("nothing confirms {goal:?}"),
    }
}

/// The text of each row inside the panels, without the sidebar.
pub(super) fn rows(screen: &str) -> impl Iterator<Item = &str> {
    screen.lines().filter_map(|line| Some(line.strip_prefix("│ ")?.split('│').next()?.trim_end()))
}

/// The lines that the screen tells the user to type.
pub(crate) fn shown_command(screen: &str) -> Option<Vec<String>> {
    let mut rows = rows(screen);
    let first = rows.next()?;
    if let Some(command) = first.strip_prefix("Type:  ") {
        return Some(vec![command.to_owned()]);
    }
    let mut continues = first.starts_with("Type these lines");
    let is_part = |row: &&str| std::mem::replace(&mut continues, row.ends_with('\\'));
    Some(rows.take_while(is_part).map(str::to_owned).collect::<Vec<_>>())
        .filter(|all| !all.is_empty())
}

/// The goals in the checklist that have this symbol.
fn goals(screen: &str, symbol: &str) -> Vec<String> {
    let goal = |row: &str| row.split("   ").next().unwrap_or_default().to_owned();
    rows(screen).filter_map(|row| row.strip_prefix(symbol)).map(goal).collect()
}

/// The goals that are untouched or wrong, in their order.
fn open_goals(screen: &str) -> Vec<String> {
    goals(&screen.replace("│ ✗ ", "│ · "), "· ")
}

pub(super) fn is_at_prompt(screen: &str) -> bool {
    let last = rows(screen).filter(|row| !row.is_empty()).last();
    last.is_some_and(|row| {
        row.contains('@') && row.trim_end_matches([' ', '█']).ends_with(['#', '$'])
    })
}

/// Whether the checklist is done, or etcd waits for members that have not started.
pub(super) fn is_over(screen: &str) -> bool {
    let is_alone = screen.contains("✓ starts at boot") && screen.contains("Not stuck");
    is_alone || screen.contains("All done.")
}

/// etcd refuses a change of its members until they have been connected for a while.
fn is_too_early(screen: &str) -> bool {
    let mut rows: Vec<_> = rows(screen).filter(|row| !row.is_empty()).collect();
    let last = rows.split_off(rows.len().saturating_sub(3)).concat();
    is_at_prompt(screen) && (last.contains("unhealthy cluster") || last.contains("in sync with"))
}

/// Types each command that the open shell on `node` shows, until the checklist is done or etcd waits
/// for members that have not started. Returns the goals that were reached.
pub(crate) fn follow_checklist(
    session: &mut Session,
    node: &str,
    inspect: Inspect<'_>,
) -> Vec<String> {
    let is_true = |goal: &str| inspect(node, &format!("{ETCDCTL}{}\n", confirmation(goal)));
    let confirm = |goal: &str, screen: &str| {
        assert!(is_true(goal), "{goal:?} is not true on {node}:\n{screen}");
    };
    let (mut reached, mut ticked) = (Vec::new(), Vec::new());
    loop {
        session.wait_until("a command to type", STEP_TIMEOUT_FACTOR, |screen| {
            is_over(screen) || shown_command(screen).is_some() && is_at_prompt(screen)
        });
        let screen = session.text();
        assert!(screen.contains(&format!("root@{node}")), "{screen}");
        if let Some(goal) = goals(&screen, "✓ ").into_iter().find(|goal| !is_true(goal)) {
            // The rows of a check arrive one by one, so a frame can still have a tick that the last
            // command has made false. Any other false tick fails.
            assert!(ticked.contains(&goal), "{goal:?} is not true on {node}:\n{screen}");
            let what = format!("end of the false tick for {goal:?}");
            session.wait_until(&what, 1, |now| !goals(now, "✓ ").contains(&goal));
            continue;
        }
        ticked = goals(&screen, "✓ ");
        let Some(command) = shown_command(&screen).filter(|_| !is_over(&screen)) else {
            return reached;
        };
        session.press(&(command.join("\r") + "\r"));
        session.wait_until("the echo", 1, |now| now != screen);
        let has_passed = |now: &str| is_over(now) || shown_command(now).as_ref() != Some(&command);
        session
            .wait_until("a tick", STEP_TIMEOUT_FACTOR, |now| has_passed(now) || is_too_early(now));
        let now = session.text();
        let goal = open_goals(&screen).into_iter().next();
        if let Some(goal) = goal.filter(|goal| has_passed(&now) && !open_goals(&now).contains(goal))
        {
            confirm(&goal, &now);
            reached.push(goal);
        }
    }
}

/// Presses F3 and Enter at the next prompt, unless the checklist is done by then.
pub(super) fn type_next_command(session: &mut Session) {
    session.wait_until("a command to type", STEP_TIMEOUT_FACTOR, |screen| {
        is_over(screen) || shown_command(screen).is_some() && is_at_prompt(screen)
    });
    let screen = session.text();
    let Some(command) = shown_command(&screen) else { return };
    run_with_f3(session);
    session.wait_until("the echo", 1, |now| now != screen);
    session.wait_until("a tick", STEP_TIMEOUT_FACTOR, |now| {
        shown_command(now).as_ref() != Some(&command) || is_too_early(now)
    });
}
