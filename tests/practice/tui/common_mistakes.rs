//! Types the lab's original commands on a practice machine. quorate must explain each mistake in
//! them.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use quorate::{
    event::Step,
    steps::training::lesson::{Block, lesson},
};
use tempfile::TempDir;

use super::by_hand::{
    F2, STEP, at_the_prompt, back_to_the_lesson, by_enter, configured, lines, screen, to_the_table,
    type_it_myself,
};
use crate::{
    practice::support::lab::{Lab, until},
    support::session::Session,
};

/// The time limit from the end of a command to the explanation of its mistake.
const TOLD: Duration = Duration::from_secs(3);
/// The file in which the node records when a command ended.
const ENDED: &str = "/run/has-ended";

/// Returns the lab's original commands for `step`, verbatim.
fn labs_own(step: Step) -> String {
    let code = lesson(step).lab.into_iter().find_map(|block| match block {
        Block::Code(lines) => Some(lines),
        Block::Text(_) => None,
    });
    code.expect("what the lab says").replace('\n', "\r")
}

/// A mistake, and how to undo it so that it can be repeated.
struct Slip<'a> {
    /// The command, without the final Enter.
    typed: &'a str,
    /// Whether the command exits. A start that waits for a quorum is diagnosed while it runs.
    ends: bool,
    /// Inputs that undo the mistake, each with the text to wait for.
    mend: &'a [(&'a str, &'a str)],
    /// The expected explanation.
    words: &'a str,
}

/// Makes a mistake, and measures the time from the end of the command to the explanation. The node
/// shares this computer's clock. Takes the best of three, to tolerate load.
#[track_caller]
fn told(lab: &Lab, session: &mut Session, mistake: &Slip<'_>) {
    let node = "icc-etcd-1";
    let mut best = Duration::MAX;
    for again in [false, true, true] {
        if again {
            for (line, screen) in mistake.mend {
                session.press(&format!("{line}\r"));
                session.wait_longer(screen, STEP);
            }
            session.wait_until("what was mended", 1, |screen| !screen.contains(mistake.words));
        }
        lab.on(node, &format!("rm -f {ENDED}"));
        // Use one line, because type-ahead may be discarded.
        let then = if mistake.ends { format!("; date +%s%3N >{ENDED}") } else { String::new() };
        session.press(&format!("{}{then}\r", mistake.typed));
        let mut from = now();
        session.wait_longer(mistake.words, STEP);
        let seen = now();
        if mistake.ends {
            until("the end of the command", || {
                let noted = lab.tries(node, &format!("cat {ENDED}")).stdout;
                let ms = String::from_utf8_lossy(&noted).trim().parse().ok();
                ms.inspect(|ms| from = Duration::from_millis(*ms)).is_some()
            });
        }
        best = best.min(seen.saturating_sub(from));
        if best <= TOLD {
            return;
        }
    }
    panic!("{:?} took {best:?}", mistake.words);
}

fn now() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970")
}

pub(crate) fn the_labs_own_lines_are_each_told_in_words_within_3_s(lab: &Lab) {
    let state = TempDir::new().expect("a folder");
    let mut session = screen(lab, state.path(), (80, 24));
    by_enter(&mut session, "Install");
    type_it_myself(&mut session);
    session.wait_longer("✗ etcd is installed", STEP);
    let install = |names: &[&str]| lines(lab, Step::Install, names) + "\r";
    session.press(&install(&["lists", "hold-back"]));
    session.wait_longer("✓ apt has package lists", STEP);
    session.wait_longer("✓ etcd kept from starting", STEP);
    let (hold, release) = (install(&["hold-back"]), install(&["release"]));
    let no_package = Slip {
        typed: &labs_own(Step::Install),
        ends: true,
        mend: &[
            (release.trim(), "✗ etcd kept from starting"),
            (hold.trim(), "✓ etcd kept from starting"),
        ],
        words: "has no package etcd",
    };
    told(lab, &mut session, &no_package);
    session.press(&install(&["packages"]));
    session.wait_longer("✓ etcd is installed", STEP);
    session.press(&release);
    session.wait_longer("All done.", STEP);
    back_to_the_lesson(&mut session);
    by_enter(&mut session, "Configure");

    type_it_myself(&mut session);
    session.wait_longer("✗ etcd can read its key", STEP);
    let template = Slip {
        typed: &labs_own(Step::Configure),
        ends: true,
        mend: &[("clear; rm -f /etc/default/etcd", "✗ settings as planned")],
        words: "was not filled in",
    };
    told(lab, &mut session, &template);
    session.wait_for("has no colon before");
    let key = "/etc/etcd/kubernetes-key.pem";
    let right = lines(lab, Step::Configure, &["key"]);
    let closed = Slip {
        typed: &format!("chown root:root {key}; chmod 0600 {key}"),
        ends: true,
        mend: &[(&right, "✓ etcd can read its key")],
        words: &format!("cannot read {key}"),
    };
    told(lab, &mut session, &closed);
    // Configure the node correctly, so that only the start is wrong.
    configured(lab, &mut session);
    back_to_the_lesson(&mut session);
    by_enter(&mut session, "Start");

    type_it_myself(&mut session);
    session.wait_longer("· has a leader", STEP);
    let alone = Slip {
        // Use one line, because sudo would pass type-ahead to its command.
        typed: &labs_own(Step::Start).replace('\r', "; "),
        ends: false,
        mend: &[("\x03systemctl stop etcd", "✗ running")],
        words: "Not stuck: waiting for the others",
    };
    told(lab, &mut session, &alone);
    // Ctrl-C leaves the start to systemd.
    session.press("\x03");
    at_the_prompt(&mut session);
    let verification = Slip {
        typed: &labs_own(Step::Verify),
        ends: true,
        mend: &[
            ("systemctl disable etcd", "✗ starts at boot"),
            ("systemctl enable etcd", "✓ starts at boot"),
        ],
        words: "does not know --ca-file",
    };
    told(lab, &mut session, &verification);
    session.press(F2);
    session.wait_longer("Enter start the other four", STEP);
    session.press("\r");
    session.wait_longer("All done.", STEP);
    session.press("\r");
    session.wait_longer("▸ Next: Verify", STEP);
    session.press("\r");
    to_the_table(session);
}
