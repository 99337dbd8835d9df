//! Two people at once: one goes on, the other changes nothing and is told who is at work.

use std::fs;

use quorate::logic::{
    findings::Severity,
    record::{Event, TaskOutcome},
    script::Step,
};
use rustix::process::Signal;
use tempfile::TempDir;

use crate::support::{
    background::BackgroundRun,
    lab::{Lab, MANAGED_FILES, wait_until},
    run::{is_task_end, task_outcomes},
    scenario::Scenario,
};

/// Another computer: a state folder of its own, and what its person calls it.
struct Other {
    state: TempDir,
    file: String,
}

impl Other {
    fn new(lab: &Lab, change: impl Fn(&str) -> String) -> Self {
        let state = TempDir::new().expect("a directory");
        let file = state.path().join("cluster.toml");
        let text = fs::read_to_string(lab.file()).expect("the cluster file");
        let text = ["ca.pem", "kubernetes.pem", "kubernetes-key.pem", "id_ed25519", "known_hosts"]
            .iter()
            .fold(text, |text, name| {
                let whole = lab.dir().join(name).display().to_string();
                text.replace(&format!("\"{name}\""), &format!("\"{whole}\""))
            });
        // The practice machines' own file is a lab's, which has no backups.
        let text = text.replace("[etcd]\n", "[backup]\nschedule = \"none\"\n\n[etcd]\n");
        fs::write(&file, change(&text)).expect("a file");
        Self { file: file.display().to_string(), state }
    }

    fn going(&self, lab: &Lab) -> BackgroundRun {
        up_as_colleague(lab, &self.state, &self.file)
    }
}

fn up_as_colleague(lab: &Lab, state: &TempDir, file: &str) -> BackgroundRun {
    let mut up = lab.program(&["up", file, "--json", "--yes"]);
    BackgroundRun::spawn(up.env("QUORATE_STATE", state.path()).env("USER", "al"))
}

fn changed(run: &BackgroundRun) -> usize {
    let tasks = task_outcomes(&run.seen);
    tasks.iter().filter(|(_, outcome)| *outcome == TaskOutcome::Changed).count()
}

/// One of them set up the cluster. The other changed nothing: it said why it did not start, or waited
/// and found all done. Which one that was.
fn one_goes_on(mut runs: [BackgroundRun; 2]) -> usize {
    let codes = runs.each_mut().map(BackgroundRun::wait_for_exit);
    let number = usize::from(changed(&runs[0]) > 0);
    let second = &runs[number];
    let changes = runs.each_ref().map(changed);
    assert!(changes.contains(&0) && changes != [0, 0], "{changes:?} {codes:?}");
    let reasons = second.seen.iter().filter(|event| match event {
        Event::Found { finding } => finding.severity == Severity::Blocker,
        _ => false,
    });
    let reasons = reasons.count();
    let fine = matches!((codes, reasons), ([0, 0], 0) | ([0, 3] | [3, 0], 1..));
    assert!(fine, "{codes:?}, {reasons} reasons: {:?}", second.seen.last());
    number
}

fn finds(event: &Event, id: &str) -> bool {
    matches!(event, Event::Found { finding } if finding.id == id)
}

pub(crate) fn two_runs_of_up_in_the_same_second_make_one_cluster(lab: &Lab) {
    let other = Other::new(lab, str::to_owned);
    one_goes_on([BackgroundRun::up_with_json(lab), other.going(lab)]);
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_exit(0);
}

pub(crate) fn two_different_clusters_never_share_the_nodes(lab: &Lab) {
    // The other one has the last three nodes only, in another order, for a cluster of its own.
    let other = Other::new(lab, |text| {
        let (head, members) = text.split_once("[[members]]").expect("members");
        let members: Vec<_> = members.split("[[members]]").skip(2).collect();
        let head =
            head.replace("\"practice\"", "\"other\"").replace("token = \"", "token = \"other-");
        members.iter().rev().fold(head, |text, member| format!("{text}\n[[members]]{member}"))
    });
    let second = one_goes_on([BackgroundRun::up_with_json(lab), other.going(lab)]);
    // Nor does it join the first one's cluster later.
    let mut again = if second == 0 { BackgroundRun::up_with_json(lab) } else { other.going(lab) };
    assert_eq!((again.wait_for_exit(), changed(&again)), (3, 0));
    let reason = again.seen.iter().any(|event| finds(event, "unknown-cluster"));
    assert!(reason, "{:?}", again.seen.last());
    let tokens = lab.run_on_all("grep -h INITIAL_CLUSTER_TOKEN /etc/default/etcd || :\n");
    let mut tokens: Vec<_> = tokens.into_values().filter(|token| !token.is_empty()).collect();
    tokens.dedup();
    assert_eq!(tokens.len(), 1, "one cluster's settings: {tokens:?}");
    // `reset` does not take it for its own, either.
    let practice = (lab.file(), "practice");
    let other = (other.file.clone(), "other");
    let (first, second) = if second == 0 { (other, practice) } else { (practice, other) };
    let reset = |(file, name): &(String, &str)| lab.quorate(&["reset", file, "--confirm", name]);
    reset(&second).assert_exit(3).assert_prints("--adopt");
    reset(&first).assert_exit(0);
}

pub(crate) fn a_second_run_names_the_lock_holder_and_read_only_commands_work(lab: &Lab) {
    let other = Other::new(lab, str::to_owned);
    let mut first = BackgroundRun::up_with_json(lab);
    first.wait_for_event("a change", |event| is_task_end(event, Step::Certificates, "ca"));
    // It stays in the middle of its work, with its connections, for as long as the other one waits.
    first.signal(Signal::STOP);
    lab.quorate(&["members", &other.file]).assert_prints("does not answer");
    lab.quorate(&["plan", "--live", &other.file]).assert_exit(0);
    let mut second = other.going(lab);
    assert_eq!(second.wait_for_exit(), 3);
    assert_eq!(changed(&second), 0);
    let told = second.seen.iter().find(|event| finds(event, "node-in-use")).expect("a reason");
    let Event::Found { finding } = told else { unreachable!() };
    let host = fs::read_to_string("/proc/sys/kernel/hostname").expect("a name");
    for words in ["jo has been at work on icc-etcd-", host.trim(), " since ", " UTC"] {
        assert!(finding.headline.contains(words), "{words:?}: {}", finding.headline);
    }
    first.signal(Signal::CONT);
    assert_eq!(first.wait_for_exit(), 0);
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_exit(0);
}

pub(crate) fn a_killed_run_releases_its_locks(lab: &Lab) {
    let other = Other::new(lab, str::to_owned);
    let mut first = BackgroundRun::up_with_json(lab);
    first.wait_for_event("a change", |event| is_task_end(event, Step::Certificates, "ca"));
    first.kill();
    let mut second = other.going(lab);
    assert_eq!(second.wait_for_exit(), 0, "{:?}", second.seen.last());
    for node in lab.nodes() {
        let left = "ls -A /etc/etcd /etc/default /etc/profile.d | grep new || :\n";
        assert_eq!(lab.run_on(node, left), "", "{node}");
        lab.run_on(node, &format!("ls {MANAGED_FILES}\n"));
    }
}

pub(crate) fn the_program_that_a_stopped_run_left_behind_is_named(lab: &Lab) {
    let (cluster, node) = (Scenario::file_only(lab, 3), "icc-etcd-3");
    // dpkg's hook holds the installation up until the file exists.
    let hook =
        "DPkg::Pre-Invoke { \"touch /run/held; until [ -e /run/go ]; do sleep 0.1; done\"; };";
    lab.run_on(node, &format!("echo '{hook}' >/etc/apt/apt.conf.d/99hold\n"));
    let state = TempDir::new().expect("a directory");
    let mut first = up_as_colleague(lab, &state, cluster.save());
    wait_until("apt-get waits", || lab.try_run_on(node, "test -e /run/held\n").status.success());
    first.signal(Signal::TERM);
    first.wait_for_exit();

    let mut second = up_as_colleague(lab, &state, cluster.save());
    second.wait_for_event("the program", |event| {
        matches!(event, Event::Waiting { activity, .. } if activity.ends_with("its apt-get is still running"))
    });
    lab.run_on(node, "touch /run/go\n");
    assert_eq!(second.wait_for_exit(), 0, "{:?}", second.recent_events());
}
