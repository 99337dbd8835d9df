//! The lab's shell is a real terminal: its keys, editors, pagers and scrollback.

use super::{
    by_hand::{
        F3, STEP_TIMEOUT_FACTOR, answer_if_asked, hand_over, open_shell, select, start_guided,
        switch_to, wait_for_step,
    },
    checklist::is_at_prompt,
    guided::open,
};
use crate::{
    shared::session::Session,
    support::{
        lab::Lab,
        university::{PASSWORD, University},
    },
};

const NODE: &str = "icc-etcd-1";
const PAGE_UP: &str = "\x1b[5~";
pub(super) const PAGE_DOWN: &str = "\x1b[6~";
const CTRL_Y: &str = "\x19";
const TAG: &str = "<%=  %>";

/// Each control character, Alt with each letter, and some keys with modifiers.
fn keys() -> Vec<String> {
    let controls = ('\0'..' ').chain(['\x7f']).map(String::from);
    // Alt-Shift-O is the beginning of other keys, such as F1.
    let letters = ('a'..='z').chain('A'..='Z').filter(|letter| *letter != 'O');
    let others = ["\x1b[1;5D", "\x1b[1;3C", "\x1b\x7f", "\x1b[Z", "\x1bOP", "\x1b[15~", "é"];
    controls
        .chain(letters.map(|letter| format!("\x1b{letter}")))
        .chain(others.map(String::from))
        .collect()
}

/// Presses each key once the one before it has arrived. Returns what the node has read.
fn received(lab: &Lab, session: &mut Session, ctrl_y: &str) -> String {
    let total = keys().concat().len();
    session.press(&format!(
        "clear; : >keys; stty raw -echo; for n in $(seq 0 {total}); do printf '\\r<%s>' $n; \
 dd bs=1 count=1 status=none >>keys; done\r"
    ));
    session.wait_for("<0>");

    let mut count = 0;
    for key in keys() {
        session.press(if key == CTRL_Y { ctrl_y } else { &key });
        count += key.len();
        session.wait_for(&format!("<{count}>"));
    }
    lab.run_on(NODE, "od -An -v -tx1 /root/keys; rm /root/keys\n")
}

pub(crate) fn every_key_reaches_the_node_as_it_does_through_ssh(lab: &Lab) {
    let mut ssh = open(lab, &["shell", NODE, &lab.file(), "--plain"]);
    ssh.wait_longer(":~#", STEP_TIMEOUT_FACTOR);
    let through_ssh = received(lab, &mut ssh, CTRL_Y);
    assert_eq!(through_ssh.split_whitespace().count(), keys().concat().len());

    let mut session = start_guided(lab, lab.state(), (80, 24));
    open_shell(&mut session);
    assert_eq!(received(lab, &mut session, &CTRL_Y.repeat(2)), through_ssh);
}

/// Pastes the handout's settings for these machines, with their Puppet tags, and installs them.
fn install_settings(lab: &Lab, session: &mut Session) {
    let block = super::lab_student::settings_command(lab);
    session.wait_until("the prompt", STEP_TIMEOUT_FACTOR, is_at_prompt);
    session.press(&format!("\x1b[200~{block}\x1b[201~"));
    session.answer("> EOF", "\r");
    session.wait_until("the prompt", 1, is_at_prompt);
    session.wait_for("│ > EOF  ");

    session.press("sudo mv etcd.default /etc/default/etcd\r");
    session.answer("F3 types your password", F3);
    session.wait_until("the prompt", 1, is_at_prompt);
}

fn open_editor(session: &mut Session, editor: &str, address: &str) {
    session.press(&format!("sudo LC_ALL=C {editor} /etc/default/etcd\r"));
    session.wait_longer("✗ ETCD_LISTEN_PEER_URLS", STEP_TIMEOUT_FACTOR);
    session.wait_for(&format!("should be  https://{address}:2380"));
    session
        .wait_until("ten lines of the file", 1, |screen| screen.matches("│ ETCD_").count() >= 10);
}

pub(crate) fn the_puppet_tags_are_replaced_with_nano_and_with_vi(lab: &Lab) {
    let university = University::prepare(lab);
    let mut session = university.start(&[], (80, 24));
    university.walk_to_review(&mut session);
    session.answer_each(&[
        ("Enter guided", "\r"),
        ("▸ Cancel", "y\r"),
        ("▸ Next: Certificates", "\r"),
    ]);
    select(&mut session, "Do it by hand");
    answer_if_asked(&mut session);
    session.press("\r");
    for step in ["Certificates", "Install"] {
        wait_for_step(&mut session, step);
        hand_over(&mut session, &format!("Do {step} on all machines"));
    }

    for (number, editor) in [(1, "nano"), (2, "vi")] {
        let node = format!("icc-etcd-{number}");
        let address = lab.address(&node);
        switch_to(&mut session, number);
        wait_for_step(&mut session, "Configure");
        install_settings(lab, &mut session);
        open_editor(&mut session, editor, &address);
        if editor == "nano" {
            replace_in_nano(&mut session, &address);
        } else {
            session.press(&format!(":%s/{TAG}/{address}/\r:wq\r"));
        }

        session.wait_until("the prompt", 1, is_at_prompt);
        session.press("sudo chown etcd /etc/etcd/kubernetes-key.pem\r");
        wait_for_step(&mut session, "Start");
        assert_eq!(
            lab.run_on(&node, &format!("grep -c 'URLS=.https://{address}:' /etc/default/etcd\n")),
            "4"
        );
    }

    scroll_and_page(&mut session);
    assert!(!session.raw_text().contains(PASSWORD));
}

fn replace_in_nano(session: &mut Session, address: &str) {
    session.press("\x1c");
    session.answer("Search (to replace)", &format!("{TAG}\r"));
    session.wait_for("Replace with");
    session.wait_until("bars without old text", 1, |screen| {
        !["Execute", "Go To Line", "Justify"].iter().any(|old| screen.contains(old))
    });
    session.press(&format!("{address}\r"));
    session.answer_each(&[
        ("Replace this instance?", "a"),
        ("Replaced 4", "\x0f"),
        ("to Write", "\r"),
        ("Wrote", "\x18"),
    ]);
}

fn scroll_and_page(session: &mut Session) {
    session.press("seq -f line-%g. 40\r");
    session.answer("line-40.", &PAGE_UP.repeat(4));
    session.wait_for("line-1.");

    // With these options, which are systemctl's, less stays on the main screen.
    session.press("seq -f page-%g. 99 | less -FRSXMK\r");
    session.answer("lines 1-16", PAGE_DOWN);
    session.answer("lines 17-32", "q");
    session.wait_for("PgUp scroll");
}
