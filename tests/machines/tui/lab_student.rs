//! A student at the lab's page, on a university's machines.

use std::{fs, path::Path};

use itertools::Itertools;
use quorate::logic::script::Step;

use super::{
    by_hand::{STEP_TIMEOUT_FACTOR, answer_if_asked, hand_over, select, switch_to},
    checklist::{checklist_rows, rows, shown_command},
    common_mistakes::lab_commands,
};
use crate::{
    shared::session::Session,
    support::{
        lab::Lab,
        screen::ENTER,
        university::{PASSWORD, USER, University},
    },
};

pub(super) const SIZE: (u16, u16) = (80, 24);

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

/// The session is quorate's screen, or a terminal with plain ssh.
impl Session {
    /// Goes through the wizard, to the lesson of Certificates.
    pub(super) fn begin_lab(university: &University<'_>) -> Self {
        let mut session = university.start(&[], SIZE);
        university.walk_to_review(&mut session);
        session.answer_each(&[("Enter guided", ENTER), ("▸ Cancel", "y\r")]);

        // A setup that has begun skips the lesson of Preflight.
        session.wait_until("a lesson", STEP_TIMEOUT_FACTOR, |screen| {
            screen.contains("▸ Next: Certificates") || screen.contains("▸ Do it by hand")
        });
        if session.text().contains("▸ Next: Certificates") {
            session.press(ENTER);
        }
        session
    }

    pub(super) fn in_own_terminal(lab: &Lab, node: &str) -> Self {
        let known_hosts = format!("-oUserKnownHostsFile={}/known_hosts", lab.dir().display());
        let host = format!("{USER}@{}", lab.address(node));
        let arguments = ["-Fnone", "-oPubkeyAuthentication=no", &known_hosts, &host];
        let mut session = Self::start(Path::new("/usr/bin/ssh"), &arguments, SIZE);
        session.answer_each(&[("password:", &format!("{PASSWORD}{ENTER}"))]);
        session
    }

    pub(super) fn open_shell(&mut self) {
        select(self, "Do it by hand");
        answer_if_asked(self);
        self.press(ENTER);
        self.wait_longer(":~$", STEP_TIMEOUT_FACTOR);
    }

    /// Nodes count from 0.
    pub(super) fn switch_to(&mut self, node: usize) {
        switch_to(self, node + 1);
    }

    /// Takes the menu's entry "Let quorate `work`".
    pub(super) fn hand_over(&mut self, work: &str) {
        hand_over(self, work);
    }

    /// Runs a command on a cleared screen, and gives sudo the password.
    #[track_caller]
    pub(super) fn run_command(&mut self, command: &str) {
        self.start_command(command);
        self.wait_until(command, STEP_TIMEOUT_FACTOR, |screen| {
            asks_password(screen) || (has_prompt(screen) && shell_rows(screen).len() > 1)
        });
        if asks_password(&self.text()) {
            self.press(&format!("{PASSWORD}{ENTER}"));
            self.wait_for_prompt();
        }
    }

    /// How often sudo has asked for the password.
    pub(super) fn sudo_prompts(&self) -> usize {
        let asking: Vec<_> = self.frames().iter().map(|frame| asks_password(frame)).collect();
        asking.windows(2).filter(|pair| *pair == [false, true]).count()
    }

    /// Types a command on a cleared screen, and does not wait for its end.
    #[track_caller]
    pub(super) fn start_command(&mut self, command: &str) {
        self.wait_for_prompt();
        self.press("\x0c");
        self.wait_until("a cleared shell", 1, |screen| {
            has_prompt(screen) && shell_rows(screen).len() == 1
        });
        self.press(&format!("{command}{ENTER}"));
    }

    #[track_caller]
    pub(super) fn wait_for_prompt(&mut self) {
        self.wait_until("a prompt", STEP_TIMEOUT_FACTOR, has_prompt);
    }

    /// Waits until the node's tab begins with `marks`, which has one symbol for each step.
    #[track_caller]
    pub(super) fn wait_for_marks(&mut self, node: usize, marks: &str) {
        let tab = format!("{} {marks}", node + 1);
        self.wait_until(&tab, STEP_TIMEOUT_FACTOR, |screen| {
            screen.lines().nth(1).is_some_and(|tabs| tabs.contains(&tab))
        });
    }

    #[track_caller]
    pub(super) fn wait_for_prose(&mut self, text: &str) {
        self.wait_until(text, STEP_TIMEOUT_FACTOR, |screen| prose(screen).contains(text));
    }

    /// Runs the command that is shown with `complaint`, which has to go away.
    #[track_caller]
    pub(super) fn correct(&mut self, complaint: &str) {
        self.wait_for_prose(complaint);
        let screen = self.text();
        let command = shown_command(&screen).unwrap_or_else(|| panic!("no command on\n{screen}"));
        self.run_command(&command.join(ENTER));
        self.wait_until("no complaint", STEP_TIMEOUT_FACTOR, |screen| {
            !prose(screen).contains(complaint)
        });
    }

    fn assert_shell_keeps_half(&self) {
        let is_squeezed = |frame: &&String| {
            let below = frame.lines().skip_while(|row| !row.contains(&format!("╭ {USER}@")));
            let last_row =
                below.take(usize::from(SIZE.1) / 2 - 1).position(|row| row.contains('╰'));
            last_row.is_some() && frame.contains("F2 menu")
        };
        let frames = self.frames();
        let squeezed = frames.iter().filter(is_squeezed).unique_by(|frame| checklist_rows(frame));
        assert_eq!(squeezed.inspect(|frame| println!("{frame}")).count(), 0);
    }

    /// Reads the member table on the cluster's page, and quits.
    pub(super) fn read_table(&mut self, lab: &Lab) {
        self.assert_shell_keeps_half();
        self.wait_longer("✓ Your cluster is up.", STEP_TIMEOUT_FACTOR);
        for node in lab.nodes() {
            let row = format!("started {node} {}:2380", lab.address(node));
            // With longer addresses, the table has no room for the scheme.
            self.wait_until(&row, STEP_TIMEOUT_FACTOR, |screen| {
                prose(screen).replace("https://", "").contains(&row)
            });
        }
        self.press("q");
        let (code, farewell) = self.wait_for_exit();
        assert_eq!(code, 0, "{farewell}");
    }
}

pub(super) fn report(university: &University<'_>) -> String {
    let mut report = university.start(&["report", "last", "-o", "report.md", "--yes"], SIZE);
    assert_eq!(report.wait_for_exit().0, 0);
    fs::read_to_string(university.home().join("report.md")).expect("a report")
}

/// Each mistake is a node, counted from 0, and a part of its row. The report has no others.
#[track_caller]
pub(super) fn assert_mistakes(report: &str, mistakes: &[(usize, &str)]) {
    let section = report.split("\n## ").find(|section| section.starts_with("Mistakes caught"));
    let section = section.unwrap_or_default().replace('\\', "");
    let rows: Vec<_> = section.lines().filter(|row| row.starts_with("| icc-etcd-")).collect();
    assert_eq!(rows.len(), mistakes.len(), "{mistakes:?}\n{report}");
    for (node, text) in mistakes {
        let start = format!("| icc-etcd-{} ", node + 1);
        assert!(
            rows.iter().any(|row| row.starts_with(&start) && row.contains(text)),
            "{text}\n{report}"
        );
    }
}

/// Writes the handout's file. As there, the fourth member's URL lacks a colon.
pub(super) fn settings_command(lab: &Lab) -> String {
    let members = lab.nodes().into_iter().map(|node| {
        let colon = if node == "icc-etcd-4" { "" } else { ":" };
        format!("{node}=https://{}{colon}2380", lab.address(node))
    });
    let members = members.collect::<Vec<_>>().join(",");

    let settings = SETTINGS.into_iter().chain([("INITIAL_CLUSTER", members.as_str())]);
    let lines: Vec<_> = settings.map(|(key, value)| format!("ETCD_{key}=\"{value}\"")).collect();
    format!("cat > etcd.default <<EOF\r{}\rEOF", lines.join(ENTER))
}

pub(super) fn corrected_settings(lab: &Lab, address: &str) -> String {
    let settings = settings_command(lab).replace("<%= $internal_ip %>", address);
    settings.replace(":2380", "2380").replace("2380", ":2380")
}

/// The handout's last command. Its endpoint is a real machine, and becomes the lab's last node.
pub(super) fn list_command(lab: &Lab) -> String {
    let handout = lab_commands(Step::Verify);
    let endpoint = handout.split_whitespace().find(|word| word.starts_with("--endpoints"));
    let last = lab.address(lab.nodes().last().expect("a node"));
    handout.replace(endpoint.expect("an endpoint"), &format!("--endpoints={last}:2379"))
}

/// The rows of the shell that have text.
fn shell_rows(screen: &str) -> Vec<&str> {
    let all: Vec<_> = match screen.rsplit_once(&format!("╭ {USER}@")) {
        Some((_, panel)) => rows(panel).collect(),
        None => screen.lines().collect(),
    };
    let trimmed = all.into_iter().map(|row| row.trim_end_matches([' ', '█']));
    trimmed.filter(|row| !row.is_empty()).collect()
}

fn asks_password(screen: &str) -> bool {
    shell_rows(screen).last().is_some_and(|row| row.starts_with("[sudo]"))
}

pub(super) fn has_prompt(screen: &str) -> bool {
    shell_rows(screen).last().is_some_and(|row| row.ends_with(":~$"))
}

/// The text inside the panels, on one line.
fn prose(screen: &str) -> String {
    rows(screen).flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ")
}
