//! A student arrives with the certificates of the previous lab.

use std::{fs, process::Command};

use super::by_hand::{answer_if_asked, select};
use crate::support::{
    lab::Lab,
    screen::{DOWN, ENTER, LEFT, RIGHT},
    university::{PASSWORD, USER, University, log_in},
    wizard::{HOST_KEYS_PAGE, LOGIN_PAGE, NODES_PAGE},
};

const CTRL_U: &str = "\x15";

/// From the review, where guided mode is selected.
const RUN_ALL: [(&str, &str); 4] = [
    ("Enter guided", LEFT),
    ("▸ Run all steps", ENTER),
    ("▸ Cancel", DOWN),
    ("▸ Change them", ENTER),
];

/// The variables that the lab sets, without `ETCD_`, in alphabetical order.
const LAB_SETTINGS: &str = "ADVERTISE_CLIENT_URLS CERT_FILE CLIENT_CERT_AUTH DATA_DIR \
    INITIAL_ADVERTISE_PEER_URLS INITIAL_CLUSTER INITIAL_CLUSTER_STATE INITIAL_CLUSTER_TOKEN KEY_FILE \
    LISTEN_CLIENT_URLS LISTEN_PEER_URLS NAME PEER_CERT_FILE PEER_CLIENT_CERT_AUTH PEER_KEY_FILE \
    PEER_TRUSTED_CA_FILE TRUSTED_CA_FILE";

/// Runs a script in the student's home on this computer, with a line of their key in `$KEY`.
fn at_home(university: &University<'_>, script: &str) -> String {
    let key = university.original("kubernetes-key.pem");
    let mut shell = Command::new("sh");
    shell.env_clear().env("KEY", key.lines().nth(10).expect("a long key"));
    let output = shell.current_dir(university.home()).args(["-c", script]).output();
    String::from_utf8_lossy(&output.expect("sh starts").stdout).trim().to_owned()
}

fn files_with_key(university: &University<'_>) -> String {
    at_home(university, r#"grep -rlF -e "$KEY" ."#)
}

fn assert_key_is_kept_private(university: &University<'_>) {
    assert_eq!(files_with_key(university), "./icc-etcd/kubernetes-key.pem");
    assert_eq!(at_home(university, "stat -c %a icc-etcd/kubernetes-key.pem"), "600");

    let staged = at_home(university, "git init -q && git add icc-etcd && git diff --cached");
    assert!(staged.contains("BEGIN CERTIFICATE") && !staged.contains("PRIVATE KEY"), "{staged}");
}

pub(crate) fn twenty_keys_lead_from_a_students_files_to_the_member_table(lab: &Lab) {
    let university = University::prepare(lab);
    let mut session = university.start(&[], (80, 24));
    let keys = university.walk_to_review(&mut session) + session.answer_each(&RUN_ALL);
    session.wait_longer("Your cluster is up.", 18);
    for node in lab.nodes() {
        let is_its_row = |row: &str| row.contains(node) && row.contains(&lab.address(node));
        session.wait_until("the member table", 1, |screen| screen.lines().any(is_its_row));
    }
    assert!(keys <= 20, "{keys} keys");
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);

    university.assert_serves_with_own_ca();
    assert_key_is_kept_private(&university);
    assert!(fs::read_to_string(university.file()).expect("a file").contains("used_for = \"lab\""));

    let running = lab.run_on_all(
        "cd /proc/$(systemctl show --value -p MainPID etcd); readlink exe\n\
         tr '\\0' '\\n' <environ | sed -n 's/^ETCD_INITIAL_CLUSTER_TOKEN=//p'\n\
         tr '\\0' '\\n' <environ | sed -n 's/^ETCD_\\([^=]*\\)=.*/\\1/p' | LC_ALL=C sort | xargs\n\
         systemctl list-timers --all | grep -e etcd -e quorate || true\n",
    );
    for (node, found) in running {
        assert_eq!(found, format!("/usr/bin/etcd\netcd-cluster-0\n{LAB_SETTINGS}"), "{node}");
    }
}

pub(crate) fn a_late_machine_and_files_in_the_current_folder_lead_to_a_client_that_writes(
    lab: &Lab,
) {
    let university = University::prepare(lab);
    university.move_files_here();
    lab.power_off("icc-etcd-4");

    let mut session = university.start(&[], (80, 24));
    session.answer_each(&[("Enter practice", DOWN), ("▸ Set up your own servers", ENTER)]);
    let rows = lab.nodes().into_iter().map(|node| format!("{USER}@{}\r", lab.address(node)));
    session.answer(NODES_PAGE, &rows.collect::<String>());
    session.wait_longer("quorate keeps trying", 3);
    session.press(ENTER);
    session.wait_for(&format!("{} does not answer.", lab.address("icc-etcd-4")));

    lab.up();
    session.wait_until("five machines", 3, |screen| screen.matches("new host key").count() == 5);
    session.press(ENTER);
    session.wait_for(HOST_KEYS_PAGE);
    session.paste(&university.fingerprints);
    session.answer_each(&[
        (LOGIN_PAGE, ENTER),
        ("▸ Password", &format!("{PASSWORD}{ENTER}")),
        ("▸ Use them", ENTER),
        ("▸ The lab", ENTER),
    ]);
    session.wait_for("icc-etcd-3, icc-etcd-4 and icc-etcd-5");
    assert_eq!(files_with_key(&university), "./kubernetes-key.pem");

    session.answer_each(&RUN_ALL);
    session.wait_longer("Your cluster is up.", 18);
    for node in lab.nodes() {
        let is_its_row = |row: &str| row.contains(node) && row.contains(&lab.address(node));
        session.wait_until("the member table", 1, |screen| screen.lines().any(is_its_row));
    }

    session.pick(RIGHT, "Connect");
    session.wait_for("Which application do you want to connect?");
    session.pick(DOWN, "etcdctl");
    session.answer_each(&[("impersonate a member", DOWN), ("▸ Use the members'", ENTER)]);
    session.wait_for("etcdctl uses the members' certificate.");
    session.wait_for("all five members served a read");

    let files = at_home(&university, "cd icc-etcd/etcdctl; /bin/tar -c . | /usr/bin/base64");
    let folder = university.home().join("icc-etcd/etcdctl").display().to_string();
    let client = format!(
        "mkdir -p {folder}; base64 -d <<'END' | tar -xC {folder}\n{files}\nEND\n\
         env -i sh -c '. {folder}/etcdctl.env; /usr/bin/etcdctl put written yes'\n"
    );
    assert_eq!(lab.run_on("icc-etcd-1", &client), "OK");
}

pub(crate) fn files_that_are_copied_by_hand_can_replace_a_new_ca(lab: &Lab) {
    let university = University::prepare(lab);
    let mut session = university.start(&[], (80, 24));
    university.walk_to_certificates(&mut session);
    session.press("q");
    session.wait_for_exit();

    // The draft has no passwords, so it leads through Access.
    let mut session = university.start(&[], (80, 24));
    session.wait_for("Continue icc-etcd");
    session.pick(DOWN, "Continue icc-etcd");
    log_in(&mut session);
    for (folder, title) in
        [("icc-etcd-2:~", "on icc-etcd-2"), ("/home/stud", "the same on all three")]
    {
        let typed = format!("{CTRL_U}{folder}{ENTER}");
        session.answer_each(&[
            ("▸ Use them", RIGHT),
            ("▸ Choose a folder", ENTER),
            ("▸ Folder", &typed),
        ]);
        session.wait_for(&format!("/home/stud · {title}"));
    }
    session.pick(RIGHT, "Create a new CA");
    session.answer("▸ The lab", ENTER);

    session.answer_each(&[
        ("Enter guided", ENTER),
        ("▸ Cancel", "y\r"),
        ("▸ Next: Certificates", ENTER),
    ]);
    select(&mut session, "Do it by hand");
    answer_if_asked(&mut session);
    session.press(ENTER);
    let copy = "sudo mkdir -p /etc/etcd && sudo cp ca.pem kubernetes*.pem /etc/etcd/\r";
    let password = format!("{PASSWORD}{ENTER}");
    session.answer_each(&[(":~$", copy), ("password for", &password)]);
    session.wait_for("These are from another CA. Use them?");
    assert_eq!(files_with_key(&university), "");

    session.answer_each(&[("▸ Cancel", DOWN), ("▸ Use them", ENTER)]);
    session.answer_each(&RUN_ALL);
    session.wait_longer("Your cluster is up.", 18);
    university.assert_serves_with_own_ca();
    assert_key_is_kept_private(&university);
}
