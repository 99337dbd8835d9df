//! Types the lab's original commands on a practice machine. quorate must explain each mistake in
//! them.

use std::{
    fs,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use quorate::logic::{
    script::Step,
    training::lesson::{Block, lesson},
};
use tempfile::TempDir;

use super::{
    by_hand::{
        F3, STEP_TIMEOUT_FACTOR, answer_if_asked, choose_in_menu, continue_after_verify, do_step,
        finish_run, hand_over, open_shell, run_step, select, start_guided, wait_for_step,
    },
    checklist::{checklist_rows, is_at_prompt, shown_command},
};
use crate::{
    shared::session::Session,
    speed,
    support::{
        lab::{Lab, wait_until},
        run::read_run_log,
        variant::WITHOUT_UNIVERSE_LIST,
    },
};

/// The time limit from the end of a command to the explanation of its mistake.
const MAX_DIAGNOSIS_TIME: Duration = Duration::from_secs(3);
/// The file in which the node records when a command ended.
const END_TIME_FILE: &str = "/run/has-ended";

/// Returns the lab's original commands for `step`, verbatim.
pub(super) fn lab_commands(step: Step) -> String {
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
    session.wait_longer("systemctl mask", STEP_TIMEOUT_FACTOR);
    let (hold, release) = ("systemctl mask etcd", "systemctl unmask etcd");
    session.press(&format!("apt-get update; {hold}\r"));
    session.wait_longer("✓ apt offers etcd", STEP_TIMEOUT_FACTOR);
    session.wait_longer("✓ etcd stays off for now", STEP_TIMEOUT_FACTOR);
    let no_package = Mistake {
        command: &lab_commands(Step::Install),
        exits: true,
        undo: &[(release, "· etcd stays off for now"), (hold, "✓ etcd stays off for now")],
        explanation: "has no package etcd",
    };
    assert_diagnosed(lab, &mut session, &no_package);
    do_step(lab, &mut session);

    session.wait_longer("chgrp etcd", STEP_TIMEOUT_FACTOR);
    let template = Mistake {
        command: &lab_commands(Step::Configure),
        exits: true,
        undo: &[("clear; rm -f /etc/default/etcd", "· the settings are right")],
        explanation: "is a tag for Puppet",
    };
    assert_diagnosed(lab, &mut session, &template);
    session.wait_for("should be  https://");
    // Configure the node correctly, so that only the start is wrong.
    session.press("clear; rm /etc/default/etcd\r");
    session.wait_longer("etcd.default has __IP__", STEP_TIMEOUT_FACTOR);
    session.wait_until_gone("facter is not installed");
    do_step(lab, &mut session);

    session.wait_longer("· etcd runs", STEP_TIMEOUT_FACTOR);
    let alone = Mistake {
        // Use one line, because sudo would pass type-ahead to its command.
        command: &lab_commands(Step::Start).replace('\r', "; "),
        exits: false,
        undo: &[("systemctl stop etcd", "· etcd runs")],
        explanation: "waits for a quorum",
    };
    assert_diagnosed(lab, &mut session, &alone);
    // Ctrl-C leaves the start to systemd.
    interrupt(&mut session);
    let verification = Mistake {
        command: &lab_commands(Step::Verify),
        exits: true,
        undo: &[
            ("systemctl disable etcd", "· etcd starts at boot"),
            ("systemctl enable etcd", "✓ etcd starts at boot"),
        ],
        explanation: "does not know --ca-file",
    };
    assert_diagnosed(lab, &mut session, &verification);
    hand_over(&mut session, "Do the rest, except Verify");
    session.wait_longer("the cluster answers you", STEP_TIMEOUT_FACTOR);
    hand_over(&mut session, "Do the rest");
    finish_run(session);
}

pub(super) const CTRL_Y: &str = "\x19";
/// sudo asks this user for a password only before `uptime`.
const ADD_STUDENT: &str = "useradd -m -s /bin/bash -p '*' stud
cp -r /root/.ssh /root/*.pem /home/stud; chown -R stud: /home/stud
echo 'stud ALL=(ALL) NOPASSWD: ALL, PASSWD: /usr/bin/uptime' >/etc/sudoers.d/stud
";
/// Fetches the package lists, and then renames a package on the mirror, as an update does.
const OUTDATE_LISTS: &str = r#"apt-get update -q
for list in /var/lib/apt/lists/*Packages; do [ ! -L "$list" ] || sed -i '' "$list"; done
touch -d yesterday /var/lib/apt/lists/*Packages*
cd /srv/quorate/repo
for file in etcd-server*.deb; do mv "$file" "new-$file"; done
sed -i 's,\./etcd-server,./new-etcd-server,' Packages
"#;

pub(crate) fn a_user_with_sudo_types_each_correction_as_it_is_shown(lab: &Lab) {
    lab.run_on_all(ADD_STUDENT);
    lab.run_on("icc-etcd-1", WITHOUT_UNIVERSE_LIST);
    let mut file: toml::Table =
        fs::read_to_string(lab.file()).expect("a file").parse().expect("TOML");
    file["ssh"].as_table_mut().expect("a table").insert("user".to_owned(), "stud".into());
    fs::write(lab.file(), file.to_string()).expect("written");
    let mut session = start_guided(lab, lab.state(), (120, 40));

    open_own_shell(&mut session);
    assert_f3_waits_for_the_prompt(&mut session);
    fail_and_retry_certificates(lab, &mut session);
    run_step(&mut session, "Install");

    open_own_shell(&mut session);
    enter(&mut session, "apt-get install etcd", "apt needs root");
    enter(&mut session, "sudo apt-get install etcd", "apt has no list with etcd yet");
    assert!(!session.text().contains("✓ apt offers etcd"), "{}", session.text());
    lab.run_on("icc-etcd-1", OUTDATE_LISTS);
    session.wait_longer("✓ apt offers etcd", STEP_TIMEOUT_FACTOR);
    enter(&mut session, "sudo apt-get install etcd", "apt has no package etcd");
    correct(&mut session, "apt has no package etcd");
    correct(&mut session, "package lists are out of date");
    session.wait_longer("sudo systemctl unmask", STEP_TIMEOUT_FACTOR);
    enter(&mut session, &format!("{CTRL_Y}c"), "etcd can read its key");

    enter(&mut session, "INTERNAL_IP=$(facter networking.ip)", "facter is not installed");
    correct(&mut session, "facter is not installed");
    enter(&mut session, "echo at $INTERNAL_IP", &format!("at {}", lab.address("icc-etcd-1")));
    run_step(&mut session, "Start");

    let start = lab_commands(Step::Start).replace('\r', "; ");
    enter(&mut session, &start, "waits for a quorum");
    hand_over(&mut session, "Do Start on all machines");
    wait_for_step(&mut session, "Verify");

    session.wait_longer("etcdctl put", STEP_TIMEOUT_FACTOR);
    list_members(lab, &mut session);
    continue_after_verify(&mut session);
    session.wait_longer("Your cluster is up.", STEP_TIMEOUT_FACTOR);
    session.press("q");
    session.wait_for_exit();
    let is_credit =
        |line: &str| line.contains(r#""step":"verify""#) && line.contains(r#""by":"person""#);
    assert!(read_run_log(lab.state()).lines().any(is_credit));
}

fn open_own_shell(session: &mut Session) {
    select(session, "Do it by hand");
    answer_if_asked(session);
    session.press("\r");
    session.wait_until("a command, and the user's prompt", STEP_TIMEOUT_FACTOR, |screen| {
        shown_command(screen).is_some() && screen.contains("stud@icc-etcd-1:~$")
    });
}

/// Runs `line` at the next prompt, and waits for `answer`.
#[track_caller]
fn enter(session: &mut Session, line: &str, answer: &str) {
    session.wait_until("a prompt", STEP_TIMEOUT_FACTOR, is_at_prompt);
    session.press(&format!("{line}\r"));
    session.wait_until(answer, STEP_TIMEOUT_FACTOR, |screen| is_shown(screen, answer));
}

/// Types the command that is shown with `complaint`, which has to go away.
#[track_caller]
fn correct(session: &mut Session, complaint: &str) {
    session.wait_until(complaint, STEP_TIMEOUT_FACTOR, |screen| {
        is_shown(screen, complaint) && shown_command(screen).is_some()
    });
    let lines = shown_command(&session.text()).expect("a correction");
    session.press(&(lines.join("\r") + "\r"));
    session.wait_until("no complaint", STEP_TIMEOUT_FACTOR, |screen| !is_shown(screen, complaint));
}

/// A checklist beside the shell wraps its sentences.
fn is_shown(screen: &str, text: &str) -> bool {
    let words: Vec<_> =
        checklist_rows(screen).into_iter().flat_map(str::split_whitespace).collect();
    screen.contains(text) || words.join(" ").contains(text)
}

fn assert_f3_waits_for_the_prompt(session: &mut Session) {
    for (program, output, reason, exit) in [
        ("nano", "GNU nano", "leave this program first", "\x18"),
        ("watch true", "Every 2", "leave this program first", "\x03"),
        ("sudo uptime", "[sudo] password", "asking for your password", "\x03"),
        ("tail -f /etc/shells", "/bin/bash", "still running", "\x03"),
    ] {
        enter(session, program, output);
        session.press(F3);
        session.answer(reason, exit);
        session.wait_until_gone(reason);
    }
}

/// A file in the directory's place stops quorate, too.
fn fail_and_retry_certificates(lab: &Lab, session: &mut Session) {
    enter(session, "cp ca.pem /etc/etcd", "That command needs root");
    enter(session, "sudo cp -v ca.pem /etc/etcd", "-> '/etc/etcd'");
    session.wait_until_gone("needs root");
    hand_over(session, "Do Certificates on icc-etcd-1");
    session.wait_until("the failure", STEP_TIMEOUT_FACTOR, |screen| {
        is_shown(screen, "failed on icc-etcd-1")
    });
    let screen = session.text();
    assert!(!screen.contains("is doing it"), "{screen}");

    lab.run_on("icc-etcd-1", "rm /etc/etcd\n");
    choose_in_menu(session, "Continue");
    session.answer("▸ Try again", "\r");
    session.wait_longer("Let quorate do it", STEP_TIMEOUT_FACTOR);
}

/// The handout's last command, with one mistake less each time.
fn list_members(lab: &Lab, session: &mut Session) {
    // The handout's endpoint is a real machine. This one is a member's address with a closed port.
    let handout = lab_commands(Step::Verify);
    let endpoint = handout.split_whitespace().find(|word| word.starts_with("--endpoints"));
    let outsider = format!("--endpoints={}:2399", lab.address("icc-etcd-3"));
    let mut command = handout.replace(endpoint.expect("an endpoint"), &outsider);

    let suggested = shown_command(&session.text()).expect("a command").concat();
    enter(session, "etcdctl member list", "without its certificates");
    enter(session, &command, "does not know --ca-file");
    command = command.replace("--ca-file", "--cacert").replace("-file", "");
    enter(session, &command, "cannot find etcd.pem. The file is kubernetes.pem.");
    command = command.replace("etcd/etcd", "etcd/kubernetes");
    enter(session, &command.replace("sudo ", ""), "etcdctl cannot read the private key");
    enter(session, &command, "is not a member");

    correct(session, "is not a member");
    session.wait_longer("All done.", STEP_TIMEOUT_FACTOR);
    let screen = session.text();
    let is_whole = |row: &&str| row.contains("| started |") && row.contains(" false |");
    assert_eq!(screen.lines().filter(is_whole).count(), 3, "{screen}");
    enter(session, &suggested, "│ OK ");
}
