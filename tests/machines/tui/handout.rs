//! A student types the lab's handout as it is, and corrects it only from the screen.

use quorate::logic::script::Step;

use super::{
    by_hand::{STEP_TIMEOUT_FACTOR, continue_after_verify, open_next_step, run_step},
    checklist::rows,
    common_mistakes::lab_commands,
    lab_student::{SIZE, assert_mistakes, list_command, report, settings_command},
};
use crate::{
    shared::session::Session,
    support::{
        lab::{Lab, wait_until},
        screen::{DOWN, ENTER},
        university::University,
    },
};

pub(crate) fn each_mistake_is_corrected_from_the_screen_on_a_universitys_machines(lab: &Lab) {
    let university = University::prepare(lab);
    let mut student = Session::begin_lab(&university);
    copy_certificates(&mut student);
    install(&mut student);
    configure(&mut student, lab);
    start(&mut student);
    verify(&mut student, lab);
    student.read_table(lab);

    university.assert_serves_with_own_ca();
    let report = report(&university);
    for text in ["✓ icc-etcd is healthy", "| 5 steps, in ", "facter is not installed"] {
        assert!(report.contains(text), "no {text:?} in\n{report}");
    }
    // Apart from these two, the student has followed the handout.
    assert_mistakes(
        &report,
        &[(0, "/etc/default/etcd.default"), (0, "ETCD_INITIAL_CLUSTER_STATE")],
    );
}

pub(crate) fn a_start_with_a_wrong_token_is_named_and_undone(lab: &Lab) {
    let university = University::prepare(lab);
    let mut student = Session::begin_lab(&university);
    run_step(&mut student, "Install");
    run_step(&mut student, "Configure");

    student.open_shell();
    // A start counts as too early only once the checklist has an open task.
    student.wait_for("etcd can read its key");
    let settings = settings_command(lab).replace("<%= $internal_ip %>", &lab.address("icc-etcd-1"));
    student.run_command(&settings.replace("etcd-cluster-0", "etcd-cluster-1"));
    student.run_command("sudo mv etcd.default /etc/default/etcd; sudo systemctl start etcd");
    student.wait_for_prose("etcd needs everything on this checklist");

    student.run_command("sudo chown etcd /etc/etcd/*; sudo systemctl restart --no-block etcd");
    wait_until("the data", || {
        lab.try_run_on("icc-etcd-1", "ls /var/lib/etcd/member/wal\n").status.success()
    });
    student.run_command("true");
    correct_setting(&mut student, "should be etcd-cluster-0");
    student.correct("first started with a wrong token");
    student.wait_for_marks(0, "✓✓✓·");
    student.hand_over("Do Start on all machines");

    student.wait_for_prose("the cluster answers you");
    let list = "sudo -i etcdctl member list --endpoints";
    student.run_command(&format!("{list} {}", lab.address("icc-etcd-2")));
    student.wait_for_prose("That endpoint has no port");
    student.run_command(&format!("{list} localhost:2379"));
    student.correct("only if the certificate lists it");
    continue_after_verify(&mut student);
    student.read_table(lab);
}

pub(crate) fn after_an_earlier_attempt_guided_mode_waits_at_the_first_lesson(lab: &Lab) {
    let university = University::prepare(lab);
    lab.run_on("icc-etcd-2", "systemd-run --unit store -p Type=notify etcd --data-dir /srv/etcd\n");
    let mut session = university.start(&[], SIZE);
    university.walk_to_certificates(&mut session);
    for choice in ["▸ Use them", "▸ The lab", "▸ Start over", "Enter guided"] {
        session.answer_each(&[(choice, ENTER)]);
    }
    session.answer_each(&[("▸ Cancel", DOWN), ("▸ Change them", ENTER)]);

    open_next_step(&mut session, "Certificates");
    session.wait_for("Do it by hand");
    lab.run_on_all("! pgrep -x etcd && test ! -e /etc/etcd/ca.pem\n");

    let mut student = session;
    copy_certificates(&mut student);
    student.hand_over("Do the rest");
    student.read_table(lab);
}

fn copy_certificates(student: &mut Session) {
    student.open_shell();
    for command in lab_commands(Step::Certificates).split(ENTER) {
        student.run_command(command);
    }
    student.wait_for_prose("etcd stays off");
}

fn install(student: &mut Session) {
    student.run_command(&lab_commands(Step::Install));
    student.wait_for_prose("apt needs root");
    student.run_command("sudo apt-get install etcd");
    student.wait_for_prose("Update the package lists first");
    student.run_command("sudo apt-get update");
    student.run_command("sudo apt-get install etcd");
    student.wait_for_prose("split it into etcd-server and etcd-client");
    student.run_command("sudo apt-get install -y etcd-server etcd-client");

    student.wait_for_prose("sudo systemctl stop etcd");
    student.wait_for_marks(0, "✓✗");
    student.correct("The package has started its own etcd");
    student.wait_for_prose("etcd.default has __IP__");
}

fn configure(student: &mut Session, lab: &Lab) {
    student.run_command("INTERNAL_IP=$(facter networking.ip)");
    student.correct("facter is not installed");
    student.run_command(&settings_command(lab).replace(r#""new""#, r#""new"#));
    student.run_command("sudo mv etcd.default /etc/default/");
    student.correct("Your settings are in /etc/default/etcd.default");

    let tag = "is a tag for Puppet";
    for _ in 0..3 {
        correct_setting(student, tag);
    }
    student.wait_for_prose("The colon before the port is missing");
    let (_, _, member) = wrong_setting(&student.text()).expect("a setting");
    assert_eq!(member, format!("icc-etcd-4=https://{}:2380", lab.address("icc-etcd-4")));
    for cause in ["The colon before the port is missing", "The closing quote is missing", tag] {
        correct_setting(student, cause);
    }

    student.wait_until_gone("✗ the settings are right");
    student.correct("it runs as the user etcd");
    student.wait_for_prose("systemd has reloaded");
}

fn start(student: &mut Session) {
    student.start_command(&lab_commands(Step::Start).replace(ENTER, "; "));
    student.wait_for_prose("Three of five are a quorum, so start two more");
    student.hand_over("Do the rest, except Verify");
    student.wait_for_prose("the cluster answers you");
}

fn verify(student: &mut Session, lab: &Lab) {
    let mut command = list_command(lab);
    student.run_command(&command);
    student.wait_for_prose("The flags are now --cacert, --cert and --key");
    command = command.replace("--ca-file", "--cacert").replace("-file", "");
    student.run_command(&command);
    student.wait_for_prose("cannot find etcd.pem. The file is kubernetes.pem.");
    student.run_command(&command.replace("etcd/etcd", "etcd/kubernetes"));

    student.wait_for_prose("All done.");
    assert!(!student.text().contains("cannot find"), "{}", student.text());
    continue_after_verify(student);
}

/// Replaces the text that the screen shows as wrong with the one below it.
#[track_caller]
fn correct_setting(student: &mut Session, cause: &str) {
    student.wait_for_prose(cause);
    let screen = student.text();
    let shown = wrong_setting(&screen).unwrap_or_else(|| panic!("no setting on\n{screen}"));

    let (line, wrong, right) = &shown;
    student.run_command(&format!("sudo sed -i '{line}s|{wrong}|{right}|' /etc/default/etcd"));
    student.wait_until("the next line", STEP_TIMEOUT_FACTOR, |now| {
        wrong_setting(now).as_ref() != Some(&shown)
    });
}

/// The number of the line that the checklist shows as wrong, its text, and the right one.
fn wrong_setting(screen: &str) -> Option<(usize, String, String)> {
    let (_, place) = screen.split_once("✗ the settings are right   line ")?;
    let line = place.split([',', ' ']).next()?.parse().ok()?;
    let value = |label| rows(screen).find_map(|row| row.strip_prefix(label)).map(str::to_owned);
    Some((line, value("    is         ")?, value("    should be  ")?))
}
