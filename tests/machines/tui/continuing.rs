//! A student who only takes the selected choice, and who quits whenever that could hurt.

use super::{
    by_hand::{
        F2, STEP_TIMEOUT_FACTOR, answer_if_asked, hand_over, predict_in_menu, wait_for_prompt,
        wait_for_step,
    },
    checklist::{follow_checklist, is_at_prompt, shown_command},
    guided::{inspector, open},
};
use crate::{shared::session::Session, support::lab::Lab};

const NODE: &str = "icc-etcd-1";
const PROMPT: &str = "root@icc-etcd-1:~#";

/// For each step: a mistake, what the checklist says about it, and its correction.
const MISTAKES: [(&str, &str, &str, &str); 5] = [
    ("Certificates", "mkdir /etc/etcd; echo typo >/etc/etcd/ca.pem", "✗ ca.pem copied", ""),
    (
        "Install",
        "systemctl mask --runtime etcd; apt-get update -q; apt-get install -yq etcd-server etcd-client",
        "unmask --runtime etcd",
        "",
    ),
    (
        "Configure",
        "sed 's/__NAME__/icc-etcd-1/; s/__IP__/10.9.8.7/; s/__STATE__/new/' etcd.default >/etc/default/etcd",
        "is         https://10.9.8.7:2380",
        "sed -i s/10.9.8.7/$(hostname -I | cut -d' ' -f1)/ /etc/default/etcd",
    ),
    (
        "Start",
        "systemctl disable etcd; systemctl enable --runtime etcd",
        "lasts only until the next boot",
        "",
    ),
    ("Verify", "etcdctl put /quorate/proof x", "with a slash in front", ""),
];

/// Takes the selected choice, and answers each question, until the screen shows `goal`.
fn press_enter_until(session: &mut Session, goal: &str) {
    let offers = ["Enter guided", "Enter next step", "Enter run", "Enter do it by hand"];
    let footer = |screen: &str| screen.lines().skip(21).collect::<String>();
    loop {
        session.wait_until(goal, STEP_TIMEOUT_FACTOR, |screen| {
            screen.contains(goal) || offers.iter().any(|offer| footer(screen).contains(offer))
        });
        if session.text().contains(goal) {
            return;
        }
        answer_if_asked(session);
        let before = footer(&session.text());
        session.press("\r");
        session.wait_until("another page", STEP_TIMEOUT_FACTOR, |screen| footer(screen) != before);
    }
}

/// Ends when the checklist has its results, and quorate has supplied its files. Answers the
/// step's question.
fn wait_for_checklist(session: &mut Session, title: &str) {
    session.wait_until(title, STEP_TIMEOUT_FACTOR, |screen| {
        screen.contains(title) && shown_command(screen).is_some() && is_at_prompt(screen)
    });
    if session.text().contains("PREDICT") {
        predict_in_menu(session, "1");
    }
}

/// Quits, and runs the command that the farewell names.
fn quit_and_return(lab: &Lab, mut session: Session, keys: &str) -> Session {
    session.press(keys);
    let (_, farewell) = session.wait_for_exit();
    assert!(farewell.contains("To continue   quorate practice --dir"), "{farewell}");
    open(lab, &["practice", "--dir", &lab.dir().display().to_string()])
}

pub(crate) fn a_student_quits_at_every_step_and_the_selected_choices_forfeit_nothing(lab: &Lab) {
    let quit = format!("{F2}q");
    let mut session = open(lab, &["practice", "--dir", &lab.dir().display().to_string()]);
    press_enter_until(&mut session, PROMPT);
    for (step, mistake, complaint, correction) in MISTAKES {
        let title = format!("╭ {step} ─");
        wait_for_checklist(&mut session, &title);
        assert!(
            !session.text().contains("│ ! "),
            "a warning before any attempt:\n{}",
            session.text()
        );

        session = quit_and_return(lab, session, &quit);
        if step == "Certificates" {
            // The machines are still bare, so the lab begins at its review.
            press_enter_until(&mut session, PROMPT);
        }
        wait_for_checklist(&mut session, &title);
        session.press(&format!("{mistake}; echo typ''ed\r"));
        session.wait_longer("typed", STEP_TIMEOUT_FACTOR);
        session.wait_longer(complaint, STEP_TIMEOUT_FACTOR);

        // The checklist opens by itself, with the mistake.
        session = quit_and_return(lab, session, &quit);
        session.wait_longer(&title, STEP_TIMEOUT_FACTOR);
        session.wait_longer(complaint, STEP_TIMEOUT_FACTOR);
        wait_for_prompt(&mut session);
        if !correction.is_empty() {
            session.press(&format!("{correction}\r"));
            session.wait_longer("✓ the settings are right", STEP_TIMEOUT_FACTOR);
        }
        follow_checklist(&mut session, NODE, &inspector(lab));
        if step == "Start" {
            // The member waits for the others, and keeps waiting while the student is away.
            session = quit_and_return(lab, session, &quit);
            session.wait_longer("waits for a quorum", STEP_TIMEOUT_FACTOR);
            hand_over(&mut session, "Do Start on all machines");
            wait_for_step(&mut session, "Verify");
        }
        session = quit_and_return(lab, session, &quit);
    }
    session.wait_longer("All done.", STEP_TIMEOUT_FACTOR);
    wait_for_prompt(&mut session);
    // Until the shell has printed its next prompt, Enter goes to the shell.
    session.wait_until("the prompt", STEP_TIMEOUT_FACTOR, is_at_prompt);
    session.press("\r");
    session.wait_longer("Your cluster is up.", STEP_TIMEOUT_FACTOR);

    // A finished setup opens on its cluster.
    let mut session = quit_and_return(lab, session, "q");
    session.wait_longer("Exercises", STEP_TIMEOUT_FACTOR);
    session.close();
    let report = lab.quorate(&["report"]).assert_exit(0).stdout.clone();
    let missing = report.lines().find(|row| row.starts_with("| missing |")).expect("exercises");
    // The third prediction is the drill's.
    assert!(!missing.contains("by hand") && missing.contains("1 of 3 predictions"), "{report}");
    assert_eq!(report.matches("with a slash in front").count(), 1, "{report}");
    assert_eq!(report.matches("| icc-etcd-1 | Configure | ").count(), 1, "{report}");
}
