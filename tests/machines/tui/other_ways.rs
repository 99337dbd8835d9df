//! Each step by hand, in ways that the checklist does not show. It accepts the correct ones, and
//! names the wrong ones.

use std::fs;

use super::{
    by_hand::{
        F2, STEP_TIMEOUT_FACTOR, answer_if_asked, continue_after_verify, run_step, select,
        start_guided, switch_to,
    },
    checklist::{ETCDCTL, is_at_prompt, shown_command},
    guided::{LOSE_DATA, backup_path, choose_guided, open, take, verify, wait_for_step},
};
use crate::{shared::session::Session, support::lab::Lab};

const NODES: [&str; 3] = ["icc-etcd-1", "icc-etcd-2", "icc-etcd-3"];
const DONE: &str = "All done. Press Enter";
const AT_INSTALL: &str = "╭ Install ─";
const AT_CONFIGURE: &str = "╭ Configure ─";
const AT_START: &str = "╭ Start ─";
const NEEDS_ID: &str = "needs the member's ID, not its name";

/// A line to type, and what the checklist then shows. `@1` stands for the first node's address.
type Attempt<'a> = (&'a str, &'a str);

/// For each step: the next one, and the attempts on the first and on the second node.
const SETUP: [(&str, [&[Attempt<'static>]; 2]); 3] = [
    (
        "Install",
        [
            &[
                (
                    "mkdir /etc/etcd; cp *.pem /etc/etcd; chmod 644 /etc/etcd/*",
                    "can be read by anyone",
                ),
                ("chmod go= /etc/etcd/*key.pem", AT_INSTALL),
            ],
            &[(
                "install -D -m 444 -t /etc/etcd ca.pem kubernetes.pem; install -m 400 *key.pem /etc/etcd",
                AT_INSTALL,
            )],
        ],
    ),
    (
        "Configure",
        [
            &[
                ("apt-get update -q; apt-get install etcd", "has no package etcd"),
                ("apt-get install -yq etcd-server etcd-client", "has started its own etcd"),
                ("systemctl disable --now etcd", AT_CONFIGURE),
            ],
            &[
                (
                    "systemctl mask --runtime etcd; apt update; apt install -y etcd-client etcd-server",
                    "  systemctl unmask --runtime etcd",
                ),
                ("systemctl unmask --runtime etcd", AT_CONFIGURE),
            ],
        ],
    ),
    (
        "Start",
        [
            &[
                ("chgrp -R etcd /etc/etcd; chmod 640 /etc/etcd/*", "etcd.default has __IP__"),
                (
                    "sed -i 's/__NAME__/icc-etcd-1/; s/__IP__/10.9.8.7/; s/__STATE__/new/' etcd.default",
                    "  nano etcd.default",
                ),
                ("cp etcd.default /etc/default/etcd", "  nano /etc/default/etcd"),
                ("", "should be  https://@1:2380"),
                ("sed -i s/10.9.8.7/@1/ /etc/default/etcd", AT_START),
            ],
            &[
                ("chown etcd: /etc/etcd/*key.pem", "etcd.default has __IP__"),
                (
                    r#"echo "alias etcdctl='etcdctl --endpoints https://@1:2379 --cacert ~/ca.pem --cert ~/kubernetes.pem --key ~/kubernetes-key.pem'" >/etc/profile.d/etcdctl.sh"#,
                    "etcd.default has __IP__",
                ),
                (
                    r#"(echo '# mine'; tac etcd.default) | tr -d '"' | sed -E 's/__NAME__/icc-etcd-2/; s/__IP__/@2/; s/__STATE__/new/; s/=true/=1/; s/localhost/127.0.0.1/; s,lib/etcd,&/,; s/=([^,]*),(.*)/=\2,\1/; s/^(\w+)=/  \1 = /' >/etc/default/etcd"#,
                    AT_START,
                ),
            ],
        ],
    ),
];

fn addresses(lab: &Lab) -> Vec<String> {
    let address = |node| lab.run_on(node, &format!("{ETCDCTL}echo \"$own\"\n")).trim().to_owned();
    NODES.into_iter().map(address).collect()
}

/// Types each line at a prompt of the open shell, and waits for the checklist's answer.
fn attempt(session: &mut Session, addresses: &[String], attempts: &[Attempt<'_>]) {
    let fill = |text: &str| {
        let numbered = (1..).zip(addresses);
        numbered.fold(text.to_owned(), |text, (n, address)| text.replace(&format!("@{n}"), address))
    };
    for (line, shown) in attempts {
        if !line.is_empty() {
            wait_for_prompt(session);
            let shell =
                |screen: &str| screen.split_once("╭ root@").map(|(_, rest)| rest.to_owned());
            let before = shell(&session.text());
            session.press(&format!("{}\r", fill(line)));
            session.wait_until("the echo", 1, |screen| shell(screen) != before);
        }
        session.wait_longer(&fill(shown), STEP_TIMEOUT_FACTOR);
        assert_eq!(session.text().contains(DONE), *shown == DONE, "{line}\n{}", session.text());
    }
}

fn wait_for_prompt(session: &mut Session) {
    session.wait_until("a prompt below a checklist", STEP_TIMEOUT_FACTOR, |screen| {
        is_at_prompt(screen) && !screen.contains("not checked yet") && !screen.contains("Checking ")
    });
}

/// Takes the choice for work by hand, makes the attempts, and leaves with Enter alone.
fn by_hand(session: &mut Session, addresses: &[String], choice: &str, attempts: &[Attempt<'_>]) {
    open_checklist(session, choice);
    attempt(session, addresses, attempts);
    leave(session);
}

fn open_checklist(session: &mut Session, choice: &str) {
    select(session, choice);
    answer_if_asked(session);
    session.press("\r");
    wait_for_prompt(session);
}

fn leave(session: &mut Session) {
    wait_for_prompt(session);
    session.press("\r");
    session.wait_until_gone("╭ root@");
}

fn read_run_logs(lab: &Lab) -> String {
    let files = fs::read_dir(lab.state().join("runs/practice")).expect("runs").flatten();
    files.filter_map(|file| fs::read_to_string(file.path()).ok()).collect()
}

#[track_caller]
fn assert_mistakes(lab: &Lab, reasons: &[&str]) {
    let log = read_run_logs(lab);
    let caught: Vec<_> = log.lines().filter(|line| line.contains("mistake_caught")).collect();
    for reason in reasons {
        assert!(caught.iter().any(|line| line.contains(reason)), "{reason}: {caught:#?}");
    }
    assert!(!caught.iter().any(|line| line.contains("does not exist")), "{caught:#?}");
}

/// Neither `check` nor another `up` has anything to correct.
fn assert_accepted(lab: &Lab) {
    let state = || lab.run_on_all("systemctl show etcd -p MainPID; cksum /etc/default/etcd\n");
    let before = state();
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_healthy();
    lab.quorate(&["up", &lab.file(), "--plain", "--yes"]).assert_exit(0);
    assert_eq!(state(), before);
}

pub(crate) fn a_setup_accepts_other_ways_and_names_wrong_ones(lab: &Lab) {
    let addresses = addresses(lab);
    let mut session = start_guided(lab, lab.state(), (80, 24));
    open_checklist(&mut session, "Do it by hand");
    for (next, ways) in SETUP {
        for (number, attempts) in (1..).zip(ways) {
            switch_to(&mut session, number);
            attempt(&mut session, &addresses, attempts);
        }
        run_step(&mut session, next);
    }

    lab.run_on(NODES[1], "grep -q ^alias /etc/profile.d/etcdctl.sh.2*\n");

    // Quitting needs no dialog, and the next visit continues with the user's ticks.
    assert!(!session.text().contains("is waiting"), "{}", session.text());
    assert_mistakes(lab, &["read by anyone", "no package etcd", "its own etcd", "10.9.8.7"]);
    session.press(&format!("{F2}q"));
    session.wait_for_exit();
    let mut session = open(lab, &["up", &lab.file()]);
    session.wait_longer("Enter guided", STEP_TIMEOUT_FACTOR);
    let plan = session.text();
    assert!(plan.contains("✓ Configure") && plan.contains("▸ Start"), "{plan}");
    session.press("\r");
    wait_for_prompt(&mut session);
    session.wait_until("the earlier ticks", STEP_TIMEOUT_FACTOR, |screen| {
        screen.contains(AT_START) && screen.matches("✓✓✓·").count() == 3
    });

    assert!(session.text().contains("root@icc-etcd-2"), "the node that was left");
    switch_to(&mut session, 1);

    let wrong = ("systemctl enable --runtime etcd", "lasts only until the next boot");
    attempt(&mut session, &addresses, &[wrong]);
    let start = "systemctl daemon-reload; systemctl enable --now --no-block etcd";
    attempt(&mut session, &addresses, &[(start, "waits for a quorum")]);
    lab.run_on(NODES[1], "systemctl daemon-reload; systemctl start etcd; systemctl enable etcd\n");
    let process = || lab.run_on(NODES[1], "systemctl show etcd -p MainPID\n");
    let started = process();
    attempt(&mut session, &addresses, &[("", "1 ✓✓✓✓"), ("", "2 ✓✓✓✓")]);
    run_step(&mut session, "Verify");
    assert_eq!(process(), started);

    let own_flags = "/usr/bin/etcdctl --endpoints https://@2:2379 --cacert ca.pem \
                     --cert kubernetes.pem --key kubernetes-key.pem put quorate/proof 1";
    let attempts = [
        ("etcdctl put /quorate/proof x", "with a slash in front"),
        (own_flags, DONE),
        ("etcdctl del quorate/proof", "✗ the cluster answers you"),
        ("date | etcdctl put quorate/proof", DONE),
    ];
    attempt(&mut session, &addresses, &attempts);
    wait_for_prompt(&mut session);
    continue_after_verify(&mut session);
    session.wait_longer("Your cluster is up.", STEP_TIMEOUT_FACTOR);
    session.press("q");
    session.wait_for_exit();
    let report = lab.quorate(&["report"]).assert_exit(0).stdout.clone();
    assert_eq!(report.matches("**by you").count(), 9, "two nodes, and Verify: {report}");
    assert_accepted(lab);
}

/// etcd refuses a change of its members until they have been connected for a while.
fn patiently(request: &str) -> String {
    format!("until {request} >said; do sleep 1; done")
}

pub(crate) fn a_rejoin_accepts_other_ways_and_names_wrong_ones(lab: &Lab) {
    const ID: &str = "$(etcdctl member list | grep @3 | cut -d, -f1)";
    let addresses = addresses(lab);
    let begin = |remove: &str| {
        lab.run_on(NODES[2], LOSE_DATA);
        let mut session = open(lab, &["up", &lab.file()]);
        choose_guided(&mut session);
        let by_name = ("etcdctl member remove icc-etcd-3", NEEDS_ID);
        by_hand(&mut session, &addresses, "Do it by hand", &[by_name, (&patiently(remove), DONE)]);
        wait_for_step(&mut session, "2 of 4");
        session
    };
    let on_third = "Do it by hand on icc-etcd-3";
    let printed_lines = || lab.run_on(NODES[0], "grep ^ETCD_ /root/said\n");

    let mut session = begin(&format!("etcdctl --endpoints https://@2:2379 member remove {ID}"));
    let add = |url: &str| {
        patiently(&format!("etcdctl member add icc-etcd-3 --peer-urls {url} --learner"))
    };
    let again = format!(
        "{}; {}",
        patiently(&format!("etcdctl member remove {ID}")),
        add("https://@3:2380")
    );
    let attempts =
        [(&*add("https://@3:2379"), "URL is https://@3:2379, should be"), (&again, DONE)];
    by_hand(&mut session, &addresses, "Do it by hand", &attempts);
    open_checklist(&mut session, on_third);
    attempt(&mut session, &addresses, &[("", "etcd.default has __IP__")]);
    lab.run_on(NODES[2], &format!("cat >>/root/etcd.default <<'END'\n{}\nEND\n", printed_lines()));
    let place = "sed -i s/__IP__/@3/ etcd.default; mv etcd.default /etc/default/etcd";
    attempt(&mut session, &addresses, &[(place, DONE)]);
    lab.run_on(NODES[2], "[ ! -e /root/etcd.default ]\n");
    leave(&mut session);
    session.wait_longer("On icc-etcd-3: Start etcd", STEP_TIMEOUT_FACTOR);
    by_hand(&mut session, &addresses, on_third, &[("systemctl enable --now etcd", DONE)]);
    wait_for_step(&mut session, "3 of 4");
    let promote = patiently(&format!("etcdctl member promote {ID}"));
    by_hand(&mut session, &addresses, "Do it by hand", &[(&promote, DONE)]);
    verify(&mut session);
    session.close();

    let mut session = begin(&format!("/usr/local/bin/etcdctl member remove {ID}"));
    open_checklist(&mut session, "Do it by hand");
    let add = patiently("etcdctl member add icc-etcd-3 --peer-urls=https://@3:2380");
    attempt(&mut session, &addresses, &[(&add, DONE)]);
    session.wait_for("You added it as a voter");
    session.wait_for("Promote is not");
    leave(&mut session);
    let list =
        "echo ETCD_INITIAL_CLUSTER=b=https://@2:2380,icc-etcd-3=https://@3:2380,a=https://@1:2380";
    let (wrong, right) = (list.replace("a=", "b="), list);
    let attempts = [
        ("", "etcd.default has __IP__"),
        (&*format!("{wrong} >>/etc/default/etcd"), "✗ the settings are right"),
        (&format!("{right} >>/etc/default/etcd"), DONE),
    ];
    by_hand(&mut session, &addresses, on_third, &attempts);
    session.wait_longer("On icc-etcd-3: Start etcd", STEP_TIMEOUT_FACTOR);
    by_hand(&mut session, &addresses, on_third, &[("service etcd restart", DONE)]);
    verify(&mut session);
    session.close();
    assert!(read_run_logs(lab).contains("Add icc-etcd-3 as a voter"));
    assert_mistakes(lab, &["You added it as a voter"]);
    assert_accepted(lab);
}

pub(crate) fn a_promotion_accepts_another_way_and_names_a_wrong_one(lab: &Lab) {
    lab.run_on(NODES[2], LOSE_DATA);
    let mut session = open(lab, &["up", &lab.file()]);
    choose_guided(&mut session);
    take(&mut session, "Remove icc-etcd-3's old entry");
    take(&mut session, "Add icc-etcd-3 as a learner");
    wait_for_step(&mut session, "3 of 4");
    let promote = patiently(
        "etcdctl member list | sed -n '/true$/s/,.*//p' | xargs etcdctl --endpoints @2:2379 member promote",
    );
    let attempts = [("etcdctl member promote icc-etcd-3", NEEDS_ID), (&promote, DONE)];
    by_hand(&mut session, &addresses(lab), "Do it by hand", &attempts);
    verify(&mut session);
}

pub(crate) fn restoring_a_backup_accepts_other_ways_and_names_a_wrong_one(lab: &Lab) {
    const STAGED: &str = "/var/lib/etcd/aside.restoring";
    let addresses = addresses(lab);
    let snapshot = backup_path(&lab.quorate(&["backup", &lab.file(), "--json"]));
    let mut session = open(lab, &["restore", &snapshot, &lab.file()]);
    choose_guided(&mut session);
    session.answer("To confirm, type practice", "practice\r");
    let shown = |session: &mut Session| {
        session.wait_longer("snapshot restore /root", STEP_TIMEOUT_FACTOR);
        assert!(session.text().contains("\n╭ Restore ─"), "{}", session.text());
        shown_command(&session.text()).expect("a command").join("\n").replace("\\\n", "")
    };

    open_checklist(&mut session, "Do it by hand");
    let restore = shown(&mut session);
    let elsewhere = restore.replace(STAGED, "new");
    let attempts = [
        (&*restore.replace("-token ", "-token x"), "restored with another name, token"),
        (&format!("rm -r {STAGED}; {elsewhere}; chown -R etcd new; mv new {STAGED}"), DONE),
    ];
    attempt(&mut session, &addresses, &attempts);
    leave(&mut session);
    open_checklist(&mut session, "Do it by hand on icc-etcd-2");
    let restore = shown(&mut session).replace("/root/", "/var/tmp/");
    let as_etcd = format!("install -o etcd snapshot.db /var/tmp; runuser -u etcd -- {restore}");
    attempt(&mut session, &addresses, &[(&as_etcd, DONE)]);
    leave(&mut session);
    take(&mut session, "Run it on icc-etcd-3");

    session.wait_longer("On all three: Stop etcd, and exchange", STEP_TIMEOUT_FACTOR);
    let moved =
        format!("service etcd stop; mv /var/lib/etcd/member old; mv {STAGED}/member /var/lib/etcd");
    by_hand(&mut session, &addresses, "Do it by hand on icc-etcd-1", &[(&moved, DONE)]);
    let in_part = format!("install -D -t /var/lib/etcd/member/wal {STAGED}/member/wal/*.wal");
    let attempts = [
        (
            &*format!("systemctl stop etcd; mv /var/lib/etcd/member /var/lib/old; {in_part}"),
            "the copy is not complete",
        ),
        (&format!("cp -r {STAGED}/member /var/lib/etcd"), "it belongs to root"),
        ("chown -R etcd: /var/lib/etcd/member", DONE),
    ];
    by_hand(&mut session, &addresses, "Do it by hand on icc-etcd-2", &attempts);
    take(&mut session, "Run all remaining steps");
    session.wait_longer(" HEALTHY  checked", STEP_TIMEOUT_FACTOR);
    session.wait_longer("←→ menu", STEP_TIMEOUT_FACTOR);
    session.close();
    assert_accepted(lab);
}
