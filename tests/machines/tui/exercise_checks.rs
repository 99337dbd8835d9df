//! The checks of tutorials, without the screen: what they print after a wrong way.

use quorate::logic::{
    script::quote,
    training::{course::Course, exercise::Placeholders},
};

use super::exercises::cluster_in;
use crate::support::lab::{Lab, wait_until};

const NODE: &str = "icc-etcd-1";
const SIGN: &str =
    "openssl x509 -req -in node.csr -CA my-ca.pem -CAkey my-ca.key -CAcreateserial -out node.pem";
const REMOVE_GUEST: &str =
    "etcdctl member remove $(etcdctl member list | grep :2480 | cut -d, -f1)";

/// The tutorial, the step's index, a wrong command, what the check has to print, and the undo.
const WRONG_WAYS: &[(&str, usize, &str, &str, &str)] = &[
    (
        "own-key",
        0,
        "etcdctl put mine/a 1",
        "You stored mine/a, but the key has to begin with /mine/.",
        "",
    ),
    // Through another member, which must not count for the third step.
    (
        "own-key",
        1,
        "etcdctl --endpoints https://{other_address}:2379 put /mine/b 1; etcdctl watch --prefix mine/ &",
        "has another prefix",
        "kill $(pgrep -x etcdctl)",
    ),
    ("own-key", 1, "etcdctl watch /mine/ &", "It needs --prefix", "kill $(pgrep -x etcdctl)"),
    ("own-key", 2, "etcdctl put /mine/note again", "through this node's own member", ""),
    ("own-key", 3, "etcdctl del mine/a", "", ""),
    ("status", 0, "etcdctl endpoint status >status", "Ask every member.", ""),
    ("status", 0, "etcdctl member list >status", "not their status", ""),
    (
        "status",
        1,
        "etcdctl endpoint status --cluster | grep -v true | head -n 1 >leader",
        "is a follower",
        "",
    ),
    ("status", 1, "cp status leader", "exactly one member", ""),
    ("status", 2, "echo 999 >term", "999 is not the current term", ""),
    ("status", 3, "etcdctl put /mine/missed early", "This member runs", ""),
    ("status", 4, "echo 3 >up", "It is not 3.", ""),
    ("status", 5, "echo 1 >index", "still stopped", ""),
    (
        "certificate",
        1,
        "openssl x509 -in /etc/etcd/kubernetes.pem -noout -issuer >inside",
        "lacks the addresses",
        "",
    ),
    (
        "certificate",
        2,
        "cp kubernetes.pem me.pem; cp kubernetes-key.pem me.key",
        "not a self-signed",
        "",
    ),
    ("certificate", 4, "etcdctl put /mine/doorway open", "has to be /mine/door.", ""),
    (
        "own-ca",
        0,
        "openssl req -newkey ed25519 -nodes -subj /CN=a -keyout my-ca.key -out my-ca.pem",
        "not a certificate",
        "",
    ),
    (
        "own-ca",
        1,
        "openssl req -new -key my-ca.key -subj /CN=b -out node.csr",
        "uses the CA's key",
        "",
    ),
    (
        "own-ca",
        2,
        "openssl x509 -req -in node.csr -signkey node.key -out node.pem",
        "not signed by my-ca.pem",
        "",
    ),
    ("own-ca", 3, "echo subjectAltName=DNS:{address} >e; {sign} -extfile e", "but needs IP:", ""),
    ("own-ca", 4, "openssl verify node.pem >verified 2>&1", "Name your CA", ""),
    (
        "member",
        0,
        "until etcdctl member add guest --peer-urls https://{address}:2480 >guest.env; do sleep 1; done",
        "You added a voter",
        REMOVE_GUEST,
    ),
    ("snapshot", 1, "etcdctl get /mine/diary >mine.db", "is not a snapshot", ""),
    ("snapshot", 5, "etcdctl put /mine/diary other", "its value differs", ""),
];

pub(crate) fn a_tutorials_check_names_a_wrong_way_and_passes_after_the_right_one(lab: &Lab) {
    let cluster = cluster_in(lab.dir());
    let (member, members) = (&cluster.members[0], cluster.members.iter());
    let members: Vec<_> = members.map(|member| (&member.name, member.address)).collect();
    let placeholders = Placeholders::new(&member.name, &members, Some(lab.release().etcd()));
    let run = |script: &str| lab.try_run_on(NODE, &format!("{{\n:\n{script}\n}} </dev/null\n"));
    let enter = |command: &str| {
        let command = placeholders.fill(&command.replace("{sign}", SIGN));
        run(&format!("cd; bash -o pipefail -lc {} >/dev/null 2>&1", quote(&command)))
            .status
            .success()
    };
    for tutorial in Course::built_in().exercises.iter().filter(|exercise| exercise.is_tutorial()) {
        let setup = tutorial.setup_script(&cluster, member, || Err(())).expect("a script");
        assert!(run(&setup.text).status.success(), "{}", tutorial.name);
        for (index, check) in tutorial.checks(&cluster, member, 0) {
            let check = || {
                let output = run(&check.text);
                (output.status.success(), String::from_utf8_lossy(&output.stdout).into_owned())
            };
            let step = format!("step {index} of {}", tutorial.name);
            assert_eq!(check(), (false, String::new()), "{step} blames the student before any try");
            let ways = WRONG_WAYS.iter().filter(|way| (way.0, way.1) == (tutorial.name, index));
            for (_, _, wrong, expected, undo) in ways {
                enter(wrong);
                let (has_passed, finding) = check();
                assert!(!has_passed && finding.contains(expected), "{step}: {wrong}: {finding}");
                enter(undo);
            }
            let command = tutorial.steps[index].command.as_ref().expect("a command");
            if command.starts_with("etcdctl member ") {
                // etcd refuses a change while its members are still settling after the last one.
                wait_until(command, || enter(command) || check().0);
            } else {
                enter(command);
            }
            wait_until(&step, || check().0);
        }
        let cleanup = tutorial.cleanup_script(&cluster, member);
        assert!(cleanup.is_none_or(|script| run(&script.text).status.success()));
    }
}
