//! A student types the lab's handout on five machines, and corrects it only from the screen.

use std::fs;

use quorate::event::Step;

use super::{
    by_hand::{DOWN, STEP_TIMEOUT_FACTOR, answer_if_asked, open_next_step, run_step, select},
    checklist::{is_at_prompt, rows, shown_command},
    common_mistakes::{CTRL_Y, lab_commands},
};
use crate::{
    shared::session::Session,
    support::{
        lab::Lab,
        university::{PASSWORD, University, press_each},
    },
};

const ENTER: &str = "\r";

/// The handout's settings, without the list of members.
const SETTINGS: [(&str, &str); 16] = [
    ("NAME", "$(hostname -s)"),
    ("DATA_DIR", "/var/lib/etcd"),
    ("LISTEN_PEER_URLS", "https://<%= $internal_ip %>:2380"),
    ("LISTEN_CLIENT_URLS", "https://<%= $internal_ip %>:2379,https://localhost:2379"),
    ("INITIAL_ADVERTISE_PEER_URLS", "https://<%= $internal_ip %>:2380"),
    ("INITIAL_CLUSTER_STATE", "new"),
    ("INITIAL_CLUSTER_TOKEN", "etcd-cluster-0"),
    ("ADVERTISE_CLIENT_URLS", "https://<%= $internal_ip %>:2379"),
    ("CERT_FILE", "/etc/etcd/kubernetes.pem"),
    ("KEY_FILE", "/etc/etcd/kubernetes-key.pem"),
    ("CLIENT_CERT_AUTH", "true"),
    ("TRUSTED_CA_FILE", "/etc/etcd/ca.pem"),
    ("PEER_CERT_FILE", "/etc/etcd/kubernetes.pem"),
    ("PEER_KEY_FILE", "/etc/etcd/kubernetes-key.pem"),
    ("PEER_CLIENT_CERT_AUTH", "true"),
    ("PEER_TRUSTED_CA_FILE", "/etc/etcd/ca.pem"),
];

pub(crate) fn each_mistake_is_corrected_from_the_screen_on_a_universitys_machines(lab: &Lab) {
    let university = University::prepare(lab);
    let mut session = university.start(&[], (80, 24));
    university.walk_to_review(&mut session);
    press_each(
        &mut session,
        &[("Enter guided", ENTER), ("▸ Cancel", "y\r"), ("▸ Next: Certificates", ENTER)],
    );

    let mut student = Student(session);
    student.copy_certificates();
    student.install();
    student.configure(lab);
    student.start();
    student.verify(lab);
    student.read_table(lab);

    university.assert_serves_with_own_ca();
    let mut report = university.start(&["report", "last", "-o", "report.md"], (80, 24));
    assert_eq!(report.wait_for_exit().0, 0);
    let report = fs::read_to_string(university.home().join("report.md")).expect("a report");
    for text in ["✓ icc-etcd is healthy", "| 5 steps, in ", "facter is not installed"] {
        assert!(report.contains(text), "no {text:?} in\n{report}");
    }
}

pub(crate) fn a_start_with_a_wrong_token_is_named_and_undone(lab: &Lab) {
    let university = University::prepare(lab);
    let mut session = university.start(&[], (80, 24));
    university.walk_to_review(&mut session);
    press_each(
        &mut session,
        &[("Enter guided", ENTER), ("▸ Cancel", "y\r"), ("▸ Next: Certificates", ENTER)],
    );
    run_step(&mut session, "Install");
    run_step(&mut session, "Configure");

    let mut student = Student(session);
    student.open_shell();
    let settings = settings_command(lab).replace("<%= $internal_ip %>", &lab.address("icc-etcd-1"));
    student.run(&settings.replace("etcd-cluster-0", "etcd-cluster-1"));
    student.run("sudo mv etcd.default /etc/default/etcd; sudo systemctl start etcd");
    student.read("It needs everything on this checklist");

    student.run("sudo chown etcd /etc/etcd/*; sudo systemctl restart --no-block etcd");
    student.correct("first started with a wrong token");
    student.correct_setting("should be etcd-cluster-0");
    student.finish_step("Start");
    run_step(&mut student.0, "Verify");

    student.open_shell();
    let list = "sudo -i etcdctl member list --endpoints";
    student.run(&format!("{list} {}", lab.address("icc-etcd-2")));
    student.read("That endpoint has no port");
    student.run(&format!("{list} localhost:2379"));
    student.correct("only if the certificate has it");
    student.read("All done.");
    student.0.press(ENTER);
    student.read_table(lab);
}

pub(crate) fn after_an_earlier_attempt_guided_mode_waits_at_the_first_lesson(lab: &Lab) {
    let university = University::prepare(lab);
    lab.run_on("icc-etcd-2", "systemd-run --unit store -p Type=notify etcd --data-dir /srv/etcd\n");
    let mut session = university.start(&[], (80, 24));
    university.walk_to_certificates(&mut session);
    for choice in ["▸ Use them", "▸ The lab", "▸ Start over", "Enter guided"] {
        press_each(&mut session, &[(choice, ENTER)]);
    }
    press_each(&mut session, &[("▸ Cancel", DOWN), ("▸ Change them", ENTER)]);

    open_next_step(&mut session, "Certificates");
    session.wait_for("Predict first");
    lab.run_on_all("! pgrep -x etcd && test ! -e /etc/etcd/ca.pem\n");

    let mut student = Student(session);
    student.copy_certificates();
    select(&mut student.0, "Run all remaining steps");
    student.0.press(ENTER);
    student.read_table(lab);
}

struct Student(Session);

impl Student {
    fn copy_certificates(&mut self) {
        self.open_shell();
        for command in lab_commands(Step::Certificates).split(ENTER) {
            self.run(command);
        }
        self.finish_step("Install");
    }

    fn install(&mut self) {
        self.open_shell();
        self.run(&lab_commands(Step::Install));
        self.read("apt needs root");
        self.run("sudo apt-get install etcd");
        self.read("Fetch the lists first");
        self.run("sudo apt-get update");
        self.run("sudo apt-get install etcd");
        self.read("split it into etcd-server and etcd-client");
        self.run("sudo apt-get install -y etcd-server etcd-client");

        // The student overlooks this warning, which has an effect in the Start step.
        self.read("The package has started its own etcd");
        self.finish_step("Configure");
    }

    fn configure(&mut self, lab: &Lab) {
        self.open_shell();
        self.run("INTERNAL_IP=$(facter networking.ip)");
        self.correct("facter is not installed");
        self.run(&settings_command(lab));
        self.run("sudo mv etcd.default /etc/default/etcd");

        let (tag, colon) = ("is a tag for Puppet", "The colon before the port is missing");
        for cause in [tag, tag, tag, colon, tag] {
            self.correct_setting(cause);
        }

        self.read("✓ the settings are right");
        self.correct("it runs as the user etcd");
        self.finish_step("Start");
    }

    fn start(&mut self) {
        self.open_shell();
        for command in lab_commands(Step::Start).split(ENTER) {
            self.run(command);
        }

        self.read("✓ settings loaded");
        self.read("The package's own etcd still runs");
        let restart = self.shown_command();
        self.0.press(&(restart + ENTER));
        self.read("waits until three members are up");
        self.0.press(&format!("{CTRL_Y}{ENTER}"));
        self.read("All done.");
        self.0.press(ENTER);
        open_next_step(&mut self.0, "Verify");
    }

    fn verify(&mut self, lab: &Lab) {
        // The handout's endpoint is a real machine.
        let handout = lab_commands(Step::Verify);
        let endpoint = handout.split_whitespace().find(|word| word.starts_with("--endpoints"));
        let fifth = format!("--endpoints={}:2379", lab.address("icc-etcd-5"));
        let mut command = handout.replace(endpoint.expect("an endpoint"), &fifth);

        self.open_shell();
        self.run(&command);
        self.read("The flags are now --cacert, --cert and --key");
        command = command.replace("--ca-file", "--cacert").replace("-file", "");
        self.run(&command);
        self.read("cannot find etcd.pem. Here it is kubernetes.pem.");
        self.run(&command.replace("etcd/etcd", "etcd/kubernetes"));

        self.read("All done.");
        assert!(!self.0.text().contains("cannot find"), "{}", self.0.text());
        self.0.press(ENTER);
    }

    fn read_table(mut self, lab: &Lab) {
        self.0.wait_longer("✓ Your cluster is up.", STEP_TIMEOUT_FACTOR);
        for node in lab.nodes() {
            self.read(&format!("started {node} https://{}:2380", lab.address(node)));
        }
        self.0.press("q");
        let (code, farewell) = self.0.wait_for_exit();
        assert_eq!(code, 0, "{farewell}");
    }

    fn open_shell(&mut self) {
        select(&mut self.0, "Do it by hand");
        answer_if_asked(&mut self.0);
        self.0.press(ENTER);
        self.read("stud@icc-etcd-1:~$");
        self.0.wait_for(" done on icc-etcd-");
    }

    /// Leaves the other four machines to quorate.
    fn finish_step(&mut self, next: &str) {
        self.read("All done.");
        self.0.press(ENTER);
        run_step(&mut self.0, next);
    }

    /// Runs a command on a cleared screen, and gives sudo the password.
    fn run(&mut self, command: &str) {
        let is_clear = |screen: &str| {
            let shell = screen.rsplit_once("stud@icc-etcd-1 ─").unwrap_or_default().1;
            is_at_prompt(shell) && rows(shell).filter(|row| !row.is_empty()).count() == 1
        };
        let asks_password = |screen: &str| screen.contains("password for stud: █");

        self.0.press("\x0c");
        self.0.wait_until("a cleared shell", 1, is_clear);
        self.0.press(&format!("{command}{ENTER}"));
        self.0.wait_until(command, STEP_TIMEOUT_FACTOR, |screen| {
            asks_password(screen) || (is_at_prompt(screen) && !is_clear(screen))
        });
        if asks_password(&self.0.text()) {
            self.0.press(&format!("{PASSWORD}{ENTER}"));
            self.0.wait_until(command, STEP_TIMEOUT_FACTOR, is_at_prompt);
        }
    }

    #[track_caller]
    fn read(&mut self, text: &str) {
        self.0.wait_until(text, STEP_TIMEOUT_FACTOR, |screen| prose(screen).contains(text));
    }

    fn shown_command(&self) -> String {
        let screen = self.0.text();
        shown_command(&screen).unwrap_or_else(|| panic!("no command on\n{screen}")).join(ENTER)
    }

    /// Runs the command that is shown with `complaint`, which has to go away.
    #[track_caller]
    fn correct(&mut self, complaint: &str) {
        self.read(complaint);
        self.run(&self.shown_command());
        self.0.wait_until("no complaint", 1, |screen| !prose(screen).contains(complaint));
    }

    /// Replaces the value that the screen shows as wrong with the one below it.
    #[track_caller]
    fn correct_setting(&mut self, cause: &str) {
        self.read(cause);
        let screen = self.0.text();
        let shown = wrong_setting(&screen).unwrap_or_else(|| panic!("no setting on\n{screen}"));

        let (line, value) = &shown;
        self.run(&format!("sudo sed -i '{line}s|=.*|={value}|' /etc/default/etcd"));
        self.0.wait_until("the next line", 1, |now| wrong_setting(now).as_ref() != Some(&shown));
    }
}

/// Writes the handout's file. As there, the fourth member's URL lacks a colon.
fn settings_command(lab: &Lab) -> String {
    let members = lab.nodes().into_iter().map(|node| {
        let colon = if node == "icc-etcd-4" { "" } else { ":" };
        format!("{node}=https://{}{colon}2380", lab.address(node))
    });
    let members = members.collect::<Vec<_>>().join(",");

    let settings = SETTINGS.into_iter().chain([("INITIAL_CLUSTER", members.as_str())]);
    let lines: Vec<_> = settings.map(|(key, value)| format!("ETCD_{key}=\"{value}\"")).collect();
    format!("cat > etcd.default <<EOF\r{}\rEOF", lines.join(ENTER))
}

/// The number of the line that the checklist shows as wrong, and its right value.
fn wrong_setting(screen: &str) -> Option<(usize, String)> {
    let (_, place) = screen.split_once("✗ the settings are right   line ")?;
    let line = place.split([',', ' ']).next()?.parse().ok()?;

    let label = "    should be  ";
    let indent = " ".repeat(label.len());
    let mut rows = rows(screen);
    let mut value = rows.find_map(|row| row.strip_prefix(label))?.to_owned();
    value.extend(rows.map_while(|row| row.strip_prefix(&indent)));
    Some((line, value))
}

/// The text inside the panels, on one line.
fn prose(screen: &str) -> String {
    rows(screen).flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ")
}
