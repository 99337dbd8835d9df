//! An operator opens and changes a running cluster in the wizard, at 80×24.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use rustix::process::Signal;

use super::review::{home, wizard};
use crate::{
    shared::session::Session,
    support::{
        foreign::{Foreign, PASSWORD},
        import::assert_status_and_backup,
        lab::Lab,
        releases::{PREVIOUS, VERSION, releases},
        scenario::{N1, Scenario, VARIABLE},
        screen::{DOWN, ESC, RIGHT, UP},
    },
};

const CLUSTER_PAGE: &str = "Make changes";

fn open_form(session: &mut Session, change: &str) {
    session.pick(RIGHT, "Make changes");
    session.wait_for("Apply the cluster file");
    session.choose(DOWN, &format!("▸ {change}"));
    session.press("\r");
    session.wait_for("The plan comes first.");
}

/// Goes back from a form to the cluster page.
fn leave_form(session: &mut Session) {
    session.press(ESC);
    session.answer("What do you want to change?", ESC);
    session.wait_for(CLUSTER_PAGE);
}

/// Answers the questions of a change, and waits for its plan.
fn plan(session: &mut Session, change: &str, answers: &[&str], edit: &str, planned: &str) {
    open_form(session, change);
    session.press(&answers.join("\r"));
    session.answer(edit, "\r");
    session.wait_for("▸ Run all steps");
    assert!(session.text().contains(planned), "{planned}\n{}", session.text());
}

fn run(session: &mut Session, members: usize) {
    session.press("\r");
    session.answer("Change these machines now?", &format!("{DOWN}\r"));
    session.wait_longer("Your cluster is up.", 12);
    session.wait_for(&format!("{members} members"));
}

pub(crate) fn a_cluster_is_grown_changed_and_shrunk_without_leaving_the_wizard(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 3);
    cluster.version = Some(PREVIOUS);
    // Certificates for only three members, and the CA's key.
    let certificates = cluster.new_ca();
    certificates.path().clone_into(&mut cluster.certificates);
    cluster.run(&["up"]).assert_exit(0);
    let file = cluster.save().to_owned();
    let read = || fs::read_to_string(&file).expect("the file");
    let commented = read().replace("[etcd.settings]", "# Ask Kim first.\n[etcd.settings] # ours");
    fs::write(&file, &commented).expect("a file");
    let certificate =
        || fs::read_to_string(certificates.path().join("kubernetes.pem")).expect("a file");
    let (client, first_certificate) = (cluster.client(), certificate());

    let mut session = Session::open(lab, &[], (80, 24));
    session.answer("Enter open", "\r");
    session.wait_for(CLUSTER_PAGE);

    let add = |session: &mut Session, node: &str| {
        let address = lab.address(node);
        plan(session, "Add a member", &[&address], &address, &format!("Add {node}"));
    };
    add(&mut session, "icc-etcd-4");
    session.press(ESC);
    session.wait_for("+ name = \"icc-etcd-4\"");
    leave_form(&mut session);
    assert_eq!((read(), certificate()), (commented.clone(), first_certificate));

    fs::write(&file, format!("{commented}oops\n")).expect("a file");
    session.press("r");
    session.wait_for("Correct the file, then press Enter.");
    fs::write(&file, &commented).expect("a file");
    session.press("\r");
    session.wait_for(CLUSTER_PAGE);

    for node in ["icc-etcd-4", "icc-etcd-5"] {
        add(&mut session, node);
        cluster.nodes.push(node);
        run(&mut session, cluster.nodes.len());
    }
    let (answers, edit) = (["snapshot-count", "5000"], "+ snapshot-count = 5000");
    plan(&mut session, "Change a setting", &answers, edit, "snapshot-count default → 5000");
    run(&mut session, 5);
    assert_eq!(cluster.running_with(VARIABLE), 5);

    let source = releases().join(format!("v{VERSION}")).display().to_string();
    let edit = format!("+ version = \"{VERSION}\"");
    plan(&mut session, "Upgrade etcd", &["", &source], &edit, "you cannot roll back");
    run(&mut session, 5);
    cluster.assert_version(VERSION);

    let (old, pids) = (certificate(), cluster.pids());
    plan(&mut session, "Renew certificates", &["90"], "90", "Renew the certificates");
    session.wait_for("No member restarts.");
    run(&mut session, 5);
    assert_ne!(certificate(), old);
    assert_eq!(
        cluster.on(&cluster.nodes, "cat /etc/etcd/kubernetes.pem\n"),
        [certificate().trim(); 5]
    );
    assert_eq!(cluster.pids(), pids);

    for node in ["icc-etcd-5", "icc-etcd-4"] {
        let edit = format!("- name = \"{node}\"");
        plan(&mut session, "Remove a member", &[node], &edit, &format!("Remove {node}"));
        cluster.nodes.pop();
        run(&mut session, cluster.nodes.len());
    }
    session.press("q");
    session.wait_for_exit();
    session.assert_terminal_restored();
    assert_eq!(session.raw_text().matches("?1049h").count(), 1, "the shell never shows");
    cluster.assert_healthy(client);
    let expected =
        commented.replace(PREVIOUS, VERSION).replace("# ours\n", "# ours\nsnapshot-count = 5000\n");
    assert_eq!(read(), expected);
}

/// The content of each file in the folders.
fn contents(folders: [&Path; 2]) -> BTreeMap<PathBuf, Vec<u8>> {
    let entries = folders.into_iter().flat_map(|folder| fs::read_dir(folder).expect("a folder"));
    let paths = entries.map(|entry| entry.expect("an entry").path());
    paths.filter_map(|path| Some((path.clone(), fs::read(path).ok()?))).collect()
}

pub(crate) fn promise_3_the_files_are_written_at_go_and_not_by_a_killed_wizard(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 2);
    let certificates = cluster.new_ca();
    certificates.path().clone_into(&mut cluster.certificates);
    cluster.run(&["up"]).assert_exit(0);
    let file = PathBuf::from(cluster.save());
    let files = || contents([file.parent().expect("a folder"), certificates.path()]);
    let (before, machines) = (files(), lab.fingerprints());
    let plan_new_member = || {
        let args = ["up", file.to_str().expect("a path")];
        let mut session = Session::open(lab, &args, (80, 24));
        session.wait_for("Nothing to do");
        session.answer("▸ Verify the cluster", "\r");
        session.wait_for(CLUSTER_PAGE);
        let address = lab.address("icc-etcd-3");
        plan(&mut session, "Add a member", &[&address], &address, "Add icc-etcd-3");
        session
    };

    let mut session = plan_new_member();
    session.signal(Signal::KILL);
    session.wait_for_exit();
    assert!(files() == before, "a killed wizard has left its edit behind");

    let mut session = plan_new_member();
    let own_edit = fs::read_to_string(&file).expect("the file") + "# mine\n";
    fs::write(&file, &own_edit).expect("a file");
    let edited = files();
    session.press("\r");
    session.answer("Change these machines now?", &format!("{DOWN}\r"));
    session.wait_for("The edit could not be saved");
    drop(session);
    assert!(files() == edited, "a file was written");
    assert_eq!(lab.fingerprints(), machines);

    run(&mut plan_new_member(), 3);
    let text = fs::read_to_string(&file).expect("the file");
    assert!(text.contains("# mine") && text.contains("icc-etcd-3"), "{text}");
    let up = lab.quorate(&["up", &file.display().to_string(), "--plain", "--yes"]);
    up.assert_exit(0).assert_prints("No changes");
}

pub(crate) fn the_lab_built_by_hand_is_opened_from_welcome(lab: &Lab) {
    let cluster = Scenario::file_only(lab, 3);
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("benches/by_hand.sh");
    let members = cluster.nodes.iter().map(|node| format!("{node}={}", lab.address(node)));
    let built =
        Command::new("bash").arg(script).arg(lab.dir()).args(members).output().expect("bash");
    assert!(built.status.success(), "{built:?}");
    // The client reads its writes back with these.
    lab.run_on_all(
        "echo export ETCDCTL_ENDPOINTS=https://localhost:2379 ETCDCTL_CACERT=/etc/etcd/ca.pem \
         ETCDCTL_CERT=/etc/etcd/kubernetes.pem ETCDCTL_KEY=/etc/etcd/kubernetes-key.pem \
         >/etc/profile.d/etcdctl.sh\n",
    );
    let (client, before, home) = (cluster.client(), lab.fingerprints(), home(lab));
    let dir = home.path().join("lab");

    let mut session = wizard(home.path());
    session.wait_for("Enter practice");
    session.pick(DOWN, "Open an existing cluster");
    session.answer("Where does the cluster run?", &format!("{N1}:22\rlab\r"));
    session.wait_for("▸ Copy the keys and open");
    assert!(!dir.exists());
    session.press("\r");
    session.answer("All three members are up.", &format!("{UP}{UP}s"));
    session.wait_for("root@icc-etcd-2");
    drop(session);

    // Nothing listens on that port, so the offer comes before any login.
    let mut session = wizard(home.path());
    session.wait_for("3 of 3 up");
    session.choose(UP, "▸ Open an existing cluster");
    session.press(&format!("\r{N1}:9\rlab\r"));
    session.answer("This folder already has the cluster lab.", "\r");
    session.wait_for("All three members are up.");
    drop(session);

    // The commands must not depend on the wizard's home directory.
    let file = dir.join("cluster.toml");
    let login = format!(
        "[ssh]\nuser = \"root\"\nidentity = \"{0}/id_ed25519\"\nknown_hosts = \"{0}/known_hosts\"\n",
        lab.dir().display()
    );
    let text = fs::read_to_string(&file).expect("the file").replace("[ssh]\n", &login);
    let (aliases, lines): (Vec<_>, Vec<_>) =
        text.lines().partition(|line| line.starts_with("ssh_host"));
    assert_eq!(aliases.len(), 3, "{text}");
    fs::write(&file, lines.join("\n")).expect("a file");
    assert_status_and_backup(&cluster, &dir);
    assert!(!dir.join("ca-key.pem").exists());
    assert_eq!(lab.fingerprints(), before);
    cluster.assert_healthy(client);
}

/// Opens `up` on the cluster, and waits for `text`.
fn open_up(cluster: &Scenario<'_>, text: &str) -> Session {
    let mut session = Session::open(cluster.lab(), &["up", cluster.save()], (80, 24));
    session.wait_for(text);
    session
}

/// Removes the host key of `node` from `known_hosts`, and returns the file's path.
fn forget_host_key(lab: &Lab, node: &str) -> PathBuf {
    let file = lab.dir().join("known_hosts");
    let text = fs::read_to_string(&file).expect("known_hosts");
    let others = text.lines().filter(|line| !line.contains(&lab.address(node)));
    fs::write(&file, others.collect::<Vec<_>>().join("\n") + "\n").expect("a file");
    file
}

pub(crate) fn a_changed_host_key_is_shown_as_a_failed_login_with_its_replacement(lab: &Lab) {
    let (cluster, node) = (Scenario::prepared(lab), "icc-etcd-2");
    let known = fs::read_to_string(lab.dir().join("known_hosts")).expect("known_hosts");
    let old_key = known.lines().find(|line| line.contains(&lab.address(node))).expect("a key");
    lab.practice(&["new", node, "--yes"]).assert_exit(0);
    let file = forget_host_key(lab, node);
    let others = fs::read_to_string(&file).expect("known_hosts");
    fs::write(&file, format!("{others}{old_key}\n")).expect("a file");
    // The advice must not depend on the current folder.
    cluster.run(&["up"]).assert_prints("quorate replace icc-etcd-2 practice");

    let mut session = open_up(&cluster, "Not every machine could be checked");
    session.wait_for("Replace icc-etcd-2");
    session.wait_for("icc-etcd-2 cannot be used");
    assert!(!session.text().contains("3 of 3"), "{}", session.text());
    session.press("\r");
    session.wait_for("Try again");
    session.pick(DOWN, "Replace icc-etcd-2");
    session.wait_for("SHA256:");
    session.answer("▸ Cancel", &format!("{DOWN}\r"));
    session.wait_for("▸ Run all steps");
    run(&mut session, 3);
}

pub(crate) fn a_declined_host_key_ends_the_change_and_an_open_page_locks_nothing(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 2);
    cluster.run(&["up"]).assert_exit(0);
    let (new, before) = ("icc-etcd-3", fs::read_to_string(cluster.save()).expect("the file"));
    forget_host_key(lab, new);
    let mut session = open_up(&cluster, "▸ Verify the cluster");
    session.press("\r");
    session.wait_for(CLUSTER_PAGE);
    let file = cluster.save().to_owned();
    lab.quorate(&["up", &file, "--plain", "--yes"]).assert_exit(0);

    open_form(&mut session, "Add a member");
    session.press(&format!("root@{}:22\r", lab.address(new)));
    session.answer("SHA256:", ESC);
    session.wait_for(&format!("The host key of {} was not accepted", lab.address(new)));
    leave_form(&mut session);
    assert!(!session.text().contains(new), "{}", session.text());
    assert_eq!(fs::read_to_string(&file).expect("the file"), before);
    drop(session);

    // Without a terminal, nobody accepts the key either.
    cluster.nodes.push(new);
    cluster.run(&["up"]).assert_exit(3).assert_prints("was not accepted");
}

pub(crate) fn a_cluster_without_tls_is_moved_to_it_in_the_wizard(lab: &Lab) {
    let (cluster, _) = Foreign::without_tls(lab);
    cluster.import().assert_exit(0);
    let before = cluster.pids();
    let mut session = Session::open(lab, &[], (80, 24));
    session.answer("Enter open", "\r");
    session.wait_for("▸ Move to TLS");
    assert!(!session.text().contains("Repair"), "{}", session.text());
    session.press("\r");
    session.wait_for("▸ Run all steps");
    session.answer("Outage", "\r");
    session.wait_for("To confirm, type prod");
    assert!(!cluster.dir().join("ca.pem").exists() && cluster.pids() == before);
    session.press("prod\r");
    session.wait_for("A member with TLS cannot");
    session.wait_longer("Your cluster is up.", 12);
    assert!(!session.text().contains("All members stop"), "{}", session.text());
    session.press("q");
    session.wait_for_exit();
    cluster.assert_is_managed("");
}

pub(crate) fn etcds_password_is_not_asked_for_again_after_the_import(lab: &Lab) {
    let (cluster, plain) = Foreign::without_tls(lab);
    cluster.etcdctl(&format!("{plain} user add root --new-user-password '{PASSWORD}'"));
    cluster.etcdctl(&format!("{plain} auth enable"));
    let home = home(lab);
    let mut session = wizard(home.path());
    session.wait_for("Enter practice");
    session.pick(DOWN, "Open an existing cluster");
    session.answer("Where does the cluster run?", &format!("{N1}\rprod\r"));
    session.answer("Log in to etcd", &format!("root:{PASSWORD}\r"));
    session.answer("Enter save", "\r");
    session.answer("▸ Move to TLS", "\r");
    session.wait_for("▸ Run all steps");
}

pub(crate) fn a_rejected_answer_and_back_from_the_plan_return_to_the_form(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let mut session = open_up(&cluster, "▸ Verify the cluster");
    let file = cluster.save().to_owned();
    let before = fs::read_to_string(&file).expect("the file");
    session.press("\r");
    session.wait_for(CLUSTER_PAGE);

    open_form(&mut session, "Change a setting");
    session.press("heartbeat-interval=200ms\r\r");
    session.wait_for("milliseconds");
    session.answer("▸ Value          200ms", "\x7f\x7f\r");
    session.answer("▸ Run all steps", ESC);
    session.wait_for("+ heartbeat-interval = 200");
    assert_eq!(fs::read_to_string(&file).expect("the file"), before);

    session.press(&format!("{UP}\x15quota-backend-bytes=4G\r\r"));
    session.answer("4294967296", "\x154294967296\r");
    session.wait_for("▸ Run all steps");
    run(&mut session, 3);
    let after = fs::read_to_string(&file).expect("the file");
    assert_eq!(after.replace("quota-backend-bytes = 4294967296\n", ""), before);
    assert_ne!(after, before);
    assert_eq!(session.raw_text().matches("?1049h").count(), 1, "the shell never shows");
}
