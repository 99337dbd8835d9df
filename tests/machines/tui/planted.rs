//! Mistakes that have many symptoms, and an outage, for a student to run into.

use quorate::logic::script::Step;

use super::lab_student::corrected_settings;
use crate::{
    shared::session::Session,
    simulation::model::random::Random,
    support::{
        firewall::Firewall,
        lab::{Lab, wait_until},
    },
};

#[derive(Clone, Copy, Debug)]
pub(super) enum Planted {
    FileForDirectory,
    MisspelledPackage,
    WrongToken,
    WrongAddress,
    EnabledUntilBoot,
}

impl Planted {
    pub(super) fn choose(step: Step, random: &mut Random) -> Self {
        match step {
            Step::Certificates => Self::FileForDirectory,
            Step::Install => Self::MisspelledPackage,
            Step::Configure if random.one_in(2) => Self::WrongToken,
            Step::Configure => Self::WrongAddress,
            _ => Self::EnabledUntilBoot,
        }
    }

    /// Returns a part of the report's row. Afterwards, the handout's commands finish the step.
    pub(super) fn make(self, student: &mut Session, lab: &Lab, node: usize) -> &'static str {
        let name = lab.nodes()[node];
        match self {
            Self::FileForDirectory => {
                student.run_command("sudo cp ca.pem /etc/etcd");
                student.correct("/etc/etcd is a file");
                "is a file"
            }
            Self::MisspelledPackage => {
                student.run_command("sudo apt-get update");
                student.wait_until_gone("· apt offers etcd");
                student.run_command("sudo apt-get install etcd-servr");
                "does not know the package"
            }
            Self::WrongToken => {
                start_with(
                    student,
                    &corrected_settings(lab, &lab.address(name)).replace("cluster-0", "cluster-O"),
                );
                wait_until("data, or a refusal", || {
                    lab.try_run_on(
                        name,
                        "ls /var/lib/etcd/member/wal || systemctl is-failed etcd\n",
                    )
                    .status
                    .success()
                });
                student.run_command(READ_LOG);
                student.wait_for_prose("should be etcd-cluster-0");
                student.run_command("sudo systemctl stop etcd; sudo rm -rf /var/lib/etcd/member");
                "ETCD_INITIAL_CLUSTER_TOKEN"
            }
            Self::WrongAddress => {
                start_with(student, &corrected_settings(lab, "127.0.0.9"));
                student.run_command(READ_LOG);
                student.wait_for_prose("is https://127.0.0.9");
                student.run_command("sudo systemctl stop etcd; sudo systemctl reset-failed");
                "127.0.0.9"
            }
            Self::EnabledUntilBoot => {
                student.run_command(
                    "sudo systemctl disable etcd; sudo systemctl enable --runtime etcd",
                );
                student.wait_for_prose("until the next boot");
                "until the next boot"
            }
        }
    }
}

const READ_LOG: &str = "sudo journalctl -u etcd --no-pager -n 30";

fn start_with(student: &mut Session, settings: &str) {
    student.run_command(settings);
    student.run_command("sudo mv etcd.default /etc/default/etcd; sudo chown etcd /etc/etcd/*");
    student.run_command("sudo systemctl start --no-block etcd");
}

/// The handout's own flaw: its `cp` keeps the mode of a key that everyone can read.
pub(super) fn downloaded_key(student: &mut Session, node: usize) {
    student.switch_to(node);
    student.run_command("chmod 644 kubernetes-key.pem");
    student.run_command("sudo mkdir -p /etc/etcd/; sudo cp kubernetes-key.pem /etc/etcd/");
    student.wait_for_marks(node, "✗···");
    student.correct("can be read by anyone");
}

/// Cuts another node off, until the checklist of the `waiting` member has noticed.
pub(super) fn outage(student: &mut Session, lab: &Lab, waiting: usize) {
    let nodes = lab.nodes();
    student.switch_to(waiting);
    let cut_off = nodes[(waiting + 1) % nodes.len()];
    let _cut = Firewall::cut(lab, cut_off, "0.0.0.0/0");
    student.wait_for_prose("no answer from");
    student.wait_for_prose(&format!("quorate cannot reach {cut_off} either"));
}
