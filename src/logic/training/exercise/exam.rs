//! The exam: the lab's cluster is set aside, and the student builds one on the bare nodes.

use std::time::Duration;

use serde::Deserialize;

use crate::{
    cluster::{Cluster, Member},
    logic::{
        script::{Script, ScriptBuilder, here_doc, layout::EXAM_DIR},
        steps::{configure::data_dir, reset::FORGET_UNIT},
    },
};

/// Enough to install etcd, or to restart a member.
pub(super) const TIMEOUT: Duration = Duration::from_mins(3);

/// Makes an exercise an exam. Its steps are checked on each node, and only when it is handed in.
#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Exam {
    /// How many nodes the student gets: the first ones of the cluster file.
    pub members: usize,
    /// What to build. The student gets no other help.
    pub task: String,
    /// A script for the first node that passes the exam. It reaches the others with `ssh`.
    solution: String,
}

impl Exam {
    /// The nodes that the student builds on.
    pub fn nodes<'a>(&self, cluster: &'a Cluster) -> &'a [Member] {
        cluster.members.get(..self.members).unwrap_or(&cluster.members)
    }

    pub(super) fn includes(&self, cluster: &Cluster, member: &Member) -> bool {
        self.nodes(cluster).iter().any(|node| node.name == member.name)
    }

    /// The variables and functions of the exam's own scripts.
    pub(super) fn prelude(&self, cluster: &Cluster, member: &Member) -> ScriptBuilder {
        let others = self.nodes(cluster).iter().filter(|other| other.name != member.name);
        let others: Vec<_> = others.map(|other| other.address.to_string()).collect();
        data_dir::prelude(cluster)
            .var("address", member.address)
            .var("other_addresses", others.join(" "))
            .var("exam", EXAM_DIR)
            .include(include_str!("common.sh"))
            .include(include_str!("exam/functions.sh"))
    }

    /// Stops the lab's member. On the student's nodes, also moves its files aside, and prints the
    /// keys that [`Self::connect_script`] needs. Leaves a script on the node that undoes it.
    pub(super) fn set_aside(&self, cluster: &Cluster, member: &Member) -> ScriptBuilder {
        let undo = String::from(Self::restore_lab(cluster));
        Script::builder()
            .line(r#"install -d -m 0700 "$exam" || exit 1"#)
            .line(format!(r#"cat >"$exam/end.sh" {}"#, here_doc(&undo)))
            .flag("is_students", self.includes(cluster, member))
            .include(include_str!("exam/lab_files.sh"))
            .include(FORGET_UNIT)
            .include(include_str!("exam/set_aside.sh"))
    }

    /// Moves the student's work aside, and starts the lab's member again. Does nothing on a node
    /// that is not set aside.
    pub(super) fn restore_lab(cluster: &Cluster) -> ScriptBuilder {
        data_dir::prelude(cluster)
            .var("exam", EXAM_DIR)
            .include(include_str!("exam/lab_files.sh"))
            .include(include_str!("exam/bring_back.sh"))
    }

    /// Lets root on the student's nodes log in to each other. `outputs` has what the setup script
    /// has printed on each of them.
    pub fn connect_script(outputs: &[(&Member, String)]) -> Script {
        let mut users = Vec::new();
        let mut hosts = Vec::new();
        let mut config = Vec::new();
        for (Member { name, address, .. }, output) in outputs {
            let keys = |label| output.lines().filter_map(move |line| line.strip_prefix(label));
            users.extend(keys("user-key ").map(|key| format!("{key} quorate-exam")));
            hosts.extend(keys("host-key ").map(|key| format!("{address} {key}")));
            config.push(format!(
                "Host {name} {address}\n  HostName {address}\n  IdentityFile {EXAM_DIR}/id\n  \
                 UserKnownHostsFile {EXAM_DIR}/known_hosts"
            ));
        }
        Script::builder()
            .var("exam", EXAM_DIR)
            .var("user_keys", users.join("\n"))
            .var("host_keys", hosts.join("\n"))
            .var("config", config.join("\n"))
            .include(include_str!("exam/connect.sh"))
            .build()
    }

    /// The solution, for the first of [`Self::nodes`].
    pub fn solution_script(&self, cluster: &Cluster, member: &Member) -> Script {
        // Use the umask of the student's shell. quorate's other scripts run under `umask 077`.
        self.prelude(cluster, member)
            .line("umask 022")
            .line(self.solution.trim())
            .build()
            .with_timeout(TIMEOUT * 2)
    }
}
