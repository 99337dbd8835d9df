//! Types the lab's original commands on a practice machine. quorate must explain each mistake in
//! them.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use quorate::{
    event::Step,
    logic::training::lesson::{Block, lesson},
};
use tempfile::TempDir;

use super::by_hand::{
    F2, STEP_TIMEOUT_FACTOR, do_step, finish_run, open_next_step, open_shell, run_step,
    start_guided,
};
use crate::{
    shared::session::Session,
    speed,
    support::lab::{Lab, wait_until},
};

/// The time limit from the end of a command to the explanation of its mistake.
const MAX_DIAGNOSIS_TIME: Duration = Duration::from_secs(3);
/// The file in which the node records when a command ended.
const END_TIME_FILE: &str = "/run/has-ended";

/// Returns the lab's original commands for `step`, verbatim.
fn lab_commands(step: Step) -> String {
    let code = lesson(step).lab.into_iter().find_map(|block| match block {
        Block::Code(lines) => Some(lines),
        Block::Text(_) => None,
    });
    code.expect("what the lab says").replace('\n', "\r")
}

/// A mistake, and how to undo it so that it can be repeated.
struct Mistake<'a> {
    /// The command, without the final Enter.
    command: &'a str,
    /// Whether the command exits. A start that waits for a quorum is diagnosed while it runs.
    exits: bool,
    /// Inputs that undo the mistake, each with the text to wait for.
    undo: &'a [(&'a str, &'a str)],
    /// The expected explanation.
    explanation: &'a str,
}

/// Makes a mistake, and measures the time from the end of the command to the explanation. The node
/// shares this computer's clock.
fn assert_diagnosed(lab: &Lab, session: &mut Session, mistake: &Mistake<'_>) {
    let node = "icc-etcd-1";
    let mut is_repeat = false;
    speed::record_quickest(mistake.explanation, MAX_DIAGNOSIS_TIME, || {
        if is_repeat {
            if !mistake.exits {
                interrupt(session);
            }
            for (line, screen) in mistake.undo {
                session.press(&format!("{line}\r"));
                session.wait_longer(screen, STEP_TIMEOUT_FACTOR);
            }
            session
                .wait_until("what was mended", 1, |screen| !screen.contains(mistake.explanation));
        }
        is_repeat = true;

        lab.run_on(node, &format!("rm -f {END_TIME_FILE}"));
        // Use one line, because type-ahead may be discarded.
        let then =
            if mistake.exits { format!("; date +%s%3N >{END_TIME_FILE}") } else { String::new() };
        session.press(&format!("{}{then}\r", mistake.command));
        let mut from = now();
        session.wait_longer(mistake.explanation, STEP_TIMEOUT_FACTOR);
        let seen = now();
        if mistake.exits {
            wait_until("the end of the command", || {
                let noted = lab.try_run_on(node, &format!("cat {END_TIME_FILE}")).stdout;
                let ms = String::from_utf8_lossy(&noted).trim().parse().ok();
                ms.inspect(|ms| from = Duration::from_millis(*ms)).is_some()
            });
        }
        seen.saturating_sub(from)
    });
}

/// Ends the running command. sudo would swallow whatever is typed before the next prompt.
fn interrupt(session: &mut Session) {
    session.press("\x03");
    session.wait_until("an empty prompt", STEP_TIMEOUT_FACTOR, |screen| {
        let typed = screen.rsplit_once(":~#").and_then(|(_, rest)| rest.lines().next());
        typed.is_some_and(|typed| typed.trim_matches([' ', '█', '│']).is_empty())
    });
}

fn now() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970")
}

pub(crate) fn each_mistake_in_the_labs_commands_is_explained(lab: &Lab) {
    let state = TempDir::new().expect("a folder");
    let mut session = start_guided(lab, state.path(), (80, 24));
    run_step(&mut session, "Install");
    open_shell(&mut session);
    session.wait_longer("Type:  ", STEP_TIMEOUT_FACTOR);
    let (hold, release) = ("systemctl mask etcd", "systemctl unmask etcd");
    session.press(&format!("apt-get update; {hold}\r"));
    session.wait_longer("✓ apt has package lists", STEP_TIMEOUT_FACTOR);
    session.wait_longer("✓ etcd stays off for now", STEP_TIMEOUT_FACTOR);
    let no_package = Mistake {
        command: &lab_commands(Step::Install),
        exits: true,
        undo: &[(release, "· etcd stays off for now"), (hold, "✓ etcd stays off for now")],
        explanation: "has no package etcd",
    };
    assert_diagnosed(lab, &mut session, &no_package);
    do_step(lab, &mut session);
    run_step(&mut session, "Configure");

    open_shell(&mut session);
    session.wait_longer("etcd.default has __IP__", STEP_TIMEOUT_FACTOR);
    let template = Mistake {
        command: &lab_commands(Step::Configure),
        exits: true,
        undo: &[("clear; rm -f /etc/default/etcd", "· settings as planned")],
        explanation: "was copied as it was",
    };
    assert_diagnosed(lab, &mut session, &template);
    session.wait_for("should be  https://");
    // Configure the node correctly, so that only the start is wrong.
    session.press("clear; rm /etc/default/etcd\r");
    session.wait_longer("etcd.default has __IP__", STEP_TIMEOUT_FACTOR);
    session.wait_until_gone("facter is not installed");
    do_step(lab, &mut session);
    run_step(&mut session, "Start");

    open_shell(&mut session);
    session.wait_longer("· has a leader", STEP_TIMEOUT_FACTOR);
    let alone = Mistake {
        // Use one line, because sudo would pass type-ahead to its command.
        command: &lab_commands(Step::Start).replace('\r', "; "),
        exits: false,
        undo: &[("systemctl stop etcd", "· running")],
        explanation: "Not stuck: waiting for the others",
    };
    assert_diagnosed(lab, &mut session, &alone);
    // Ctrl-C leaves the start to systemd.
    interrupt(&mut session);
    let verification = Mistake {
        command: &lab_commands(Step::Verify),
        exits: true,
        undo: &[
            ("systemctl disable etcd", "· starts at boot"),
            ("systemctl enable etcd", "✓ starts at boot"),
        ],
        explanation: "does not know --ca-file",
    };
    assert_diagnosed(lab, &mut session, &verification);
    session.press(F2);
    session.wait_longer("Enter start the other four", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    session.wait_longer("All done.", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    open_next_step(&mut session, "Verify");
    super::by_hand::start_step(&mut session);
    finish_run(session);
}
