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
        "apt offers etcd" => "apt-cache show etcd-server",
        "etcd is installed" => "/usr/bin/etcd --version && /usr/bin/etcdctl version",
        "etcd allowed to start" => "! systemctl is-enabled etcd | grep masked",
        "data directory" => "runuser -u etcd -- test -w /var/lib/etcd",
        "etcd can read its key" => "runuser -u etcd -- cat /etc/etcd/kubernetes-key.pem",
        "etcd.default is written" => {
            "grep -q \"NAME=.$(hostname)\" /root/etcd.default /etc/default/etcd"
        }
        "the settings are right" => {
            r#". /etc/default/etcd; [ "$ETCD_NAME $ETCD_LISTEN_PEER_URLS" = "$(hostname) https://$own:2380" ]"#
        }
        "etcdctl knows the certificates" => "bash -lc 'type etcdctl' | grep \"https://$own:2379\"",
        "systemd has reloaded" => "! systemctl status etcd 2>&1 | grep 'changed on disk'",
        "etcd starts at boot" => "ls /etc/systemd/system/multi-user.target.wants/etcd.service",
        "etcd runs" => "grep -qsx etcd /proc/[0-9]*/comm",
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
    screen.lines().filter_map(|line| {
        Some(line.trim_start().strip_prefix("│ ")?.split('│').next()?.trim_end())
    })
}

/// The checklist's title and rows, whether it is above the shell or beside it.
fn checklist(screen: &str) -> Option<(&str, Vec<&str>)> {
    let lines: Vec<_> = screen.lines().collect();
    let is_edge = |line: &&str| line.trim_start().starts_with(['╭', '├']);
    let shell = lines.iter().position(|line| is_edge(line) && line.contains('@'))?;

    let (title, rows, column) = match lines[shell].split_once("╮╭") {
        Some((left, title)) if left.starts_with(' ') => (title, &lines[shell..], 3),
        _ => {
            let top = lines[..shell].iter().rposition(is_edge)?;
            (lines[top].split_once('╭')?.1, &lines[top..shell], 1)
        }
    };
    let rows = rows.iter().copied().filter(|row| row.trim_start().starts_with('│'));
    let rows =
        rows.filter_map(|row| Some(row.split('│').nth(column)?.strip_prefix(' ')?.trim_end()));
    Some((title.split('─').next()?.trim(), rows.collect()))
}

/// The title of the checklist.
pub(super) fn shown_step(screen: &str) -> Option<&str> {
    Some(checklist(screen)?.0)
}

pub(super) fn checklist_rows(screen: &str) -> Vec<&str> {
    checklist(screen).map_or_default(|(_, rows)| rows)
}

/// On the screen, only its color tells a command from a remark.
fn is_command(text: &str) -> bool {
    const PROGRAMS: &str = "apt-get cat chgrp chmod chown cp dpkg etcdctl etcdutl install mkdir mv nano rm sudo systemctl";
    let first = text.split(' ').next().unwrap_or_default();
    let is_assignment = first.starts_with("ETCDCTL_API=");
    is_assignment || text.ends_with('\\') || PROGRAMS.split(' ').any(|program| program == first)
}

/// The lines that the screen tells the user to type.
pub(crate) fn shown_command(screen: &str) -> Option<Vec<String>> {
    // This one is below its warning.
    let mut trimmed = checklist_rows(screen).into_iter().map(str::trim_start);
    if let Some(assignment) = trimmed.find(|row| row.starts_with("INTERNAL_IP=")) {
        return Some(vec![assignment.to_owned()]);
    }

    let mut rows = checklist_rows(screen).into_iter().skip_while(|row| row.starts_with('✓'));
    let mut last = rows
        .by_ref()
        .take_while(|row| !row.starts_with("! ") || row.contains("   "))
        .find_map(|row| {
            let text = if row.starts_with(['·', '✗']) {
                row.split_once("   ")?.1
            } else {
                row.strip_prefix("  ").unwrap_or(row)
            };
            is_command(text).then_some(text)
        })?;

    let mut command = vec![last.to_owned()];
    while last.ends_with(['\\', '&']) || rows.clone().next().is_some_and(is_command) {
        last = rows.next()?;
        command.push(last.to_owned());
    }
    Some(command)
}

/// The goals in the checklist that have this symbol.
fn goals(screen: &str, symbol: &str) -> Vec<String> {
    let goal = |row: &str| row.split("   ").next().unwrap_or_default().to_owned();
    let rows = checklist_rows(screen).into_iter().filter(|row| !row.contains("as you predicted"));
    rows.filter_map(|row| row.strip_prefix(symbol)).map(goal).collect()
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

/// Whether nothing is left to type on this node.
pub(super) fn is_over(screen: &str) -> bool {
    let is_alone = screen.contains("Not stuck") && screen.contains("✓ etcd starts at boot");
    is_alone || screen.contains("Next: Ctrl-Y") || screen.contains("All done.")
}

/// Ends a `systemctl start` that waits for a quorum. etcd keeps waiting.
fn interrupt_waiting_start(session: &mut Session) {
    let screen = session.text();
    if screen.contains("… etcd runs") && !is_at_prompt(&screen) {
        session.press("\x03");
    }
}

fn wait_for_command(session: &mut Session, has_ended: impl Fn(&str) -> bool) {
    let is_ready =
        |screen: &str| has_ended(screen) || shown_command(screen).is_some() && is_at_prompt(screen);
    session.wait_until("a command to type", STEP_TIMEOUT_FACTOR, |screen| {
        is_ready(screen) || screen.contains("… etcd runs")
    });
    interrupt_waiting_start(session);
    session.wait_until("a command to type", STEP_TIMEOUT_FACTOR, is_ready);
}

/// etcd refuses a change of its members until they have been connected for a while.
fn is_too_early(screen: &str) -> bool {
    let mut rows: Vec<_> = rows(screen).filter(|row| !row.is_empty()).collect();
    let last = rows.split_off(rows.len().saturating_sub(3)).concat();
    is_at_prompt(screen) && (last.contains("unhealthy cluster") || last.contains("in sync with"))
}

/// Types each command that the open shell on `node` shows, until its step is done or etcd waits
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
    let first = session.text();
    let is_over = |screen: &str| is_over(screen) || shown_step(screen) != shown_step(&first);
    let (mut reached, mut ticked) = (Vec::new(), Vec::new());
    loop {
        wait_for_command(session, is_over);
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
        fill_blanks_if_editing(session, &command);
        let has_passed = |now: &str| {
            let lacks_last_tick = (now.contains("All done.") || now.contains("Next: Ctrl-Y"))
                && !open_goals(now).is_empty();
            !now.contains("not checked yet")
                && !lacks_last_tick
                && (is_over(now) || shown_command(now).as_ref() != Some(&command))
        };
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

/// If `command` has opened nano, replaces each blank as the note above the editor says.
pub(super) fn fill_blanks_if_editing(session: &mut Session, command: &[String]) {
    if !command.concat().contains("nano ") {
        return;
    }
    // The note comes with the first check after quorate has supplied the file, which can be later than the command.
    session.wait_until("the note, and nano at its full size", STEP_TIMEOUT_FACTOR, |screen| {
        screen.contains("Replace __NAME__")
            && rows(screen).last().is_some_and(|row| row.starts_with("^X Exit"))
    });

    let note = checklist_rows(&session.text()).join(" ");
    let words: Vec<_> = note.split_whitespace().collect();
    for phrase in
        words.windows(3).filter(|phrase| phrase[0].starts_with("__") && phrase[1] == "with")
    {
        // Ctrl-\ replaces, and `a` confirms all.
        session.press(&format!("\x1c{}\r{}\ra", phrase[0], phrase[2].trim_end_matches([',', '.'])));
    }
    session.press("\x18y\r");
    session.wait_until("the file without blanks", STEP_TIMEOUT_FACTOR, |screen| {
        !screen.contains("GNU nano") && !screen.contains("Replace __NAME__")
    });
}

/// Presses F3 and Enter at the next prompt, unless the checklist is done by then.
pub(super) fn type_next_command(session: &mut Session) {
    wait_for_command(session, is_over);
    let screen = session.text();
    let Some(command) = shown_command(&screen) else { return };
    run_with_f3(session);
    session.wait_until("the echo", 1, |now| now != screen);
    fill_blanks_if_editing(session, &command);
    session.wait_until("a tick", STEP_TIMEOUT_FACTOR, |now| {
        shown_command(now).as_ref() != Some(&command) || is_too_early(now)
    });
}
