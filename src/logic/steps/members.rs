//! Tasks that change the member list of an existing cluster. They run on a member that is up.
//!
//! The scripts check the quorum themselves, right before the change.

pub mod departure;
pub(crate) mod quorum_check;

use std::time::Duration;

use super::NodeInputs;
use crate::{
    cluster::{Address, Cluster, EtcdVersion, Member, MemberId, PEER_PORT},
    logic::{
        script::{Script, ScriptBuilder, Step, Task, task_name},
        survey::Facts,
    },
};

/// Covers all retries, plus the health checks of members that are down.
const TIMEOUT: Duration = Duration::from_mins(3);

/// The end of the probe of [`add`]. It reads `$members`, `$member_name` and `$peer_url`.
pub(crate) const PROBE_ADDED: &str = include_str!("members/probe_added.sh");

/// The member on whose node the scripts run.
#[derive(Clone, Copy, Debug)]
pub struct Host<'a> {
    pub cluster: &'a Cluster,
    pub member: &'a Member,
    pub facts: &'a Facts,
    pub inputs: &'a NodeInputs,
    /// The address on which the member currently serves clients.
    pub address: Address,
}

impl Host<'_> {
    /// Builds a task whose probe and change both get `variables`, the host's client URL in `$own`,
    /// and the output of `member list` in `$members`.
    fn task(
        &self,
        name: &str,
        title: &str,
        variables: ScriptBuilder,
        probe: &str,
        change: &str,
    ) -> Task {
        let prelude = variables
            .var("own", self.address.client_url())
            .include(quorum_check::functions(self.cluster, self.facts, self.inputs))
            .line(r#"members=$(ctl "$own" member list) || exit 1"#);
        let probe = prelude.clone().include(probe).build().with_timeout(TIMEOUT);
        let change = prelude.include(include_str!("members/request.sh")).include(change);
        Task::new(Step::Members, name, title, probe, change.build().with_timeout(TIMEOUT))
    }
}

/// Removes the member `id` from the member list. If it is the leader, it transfers its leadership
/// first, so that writes continue.
pub fn remove(host: &Host<'_>, host_id: MemberId, id: MemberId, name: &str) -> Task {
    let probe = format!(
        "! echo \"$members\" | grep -q '^{id}, ' || {{ echo 'member {id} is in the cluster'; exit 1; }}\n"
    );
    let variables =
        Script::builder().var("member_id", id).var("decimal_id", id.0).var("own_id", host_id);
    let title = format!("Remove {name} from the cluster");
    let change = include_str!("members/remove.sh");
    host.task(&task_name::with_target(task_name::REMOVE, id), &title, variables, &probe, change)
        .with_command(format!("etcdctl member remove {id}"))
}

/// Adds a member that has no data yet, as a learner if this etcd version supports learners.
pub fn add(host: &Host<'_>, new: &Member) -> Task {
    let as_learner = host.facts.installed.is_none_or(EtcdVersion::knows_learners);
    let name = &new.name;
    let variables =
        Script::builder().var("member_name", name).var("peer_url", new.address.peer_url());
    let (flag, title) = if as_learner {
        ("--learner ", format!("Add {name} to the cluster, without a vote"))
    } else {
        ("", format!("Add {name} to the cluster"))
    };
    let change =
        format!("request 'unhealthy cluster' member add {name} {flag}--peer-urls=\"$peer_url\"\n");
    host.task(
        &task_name::with_target(task_name::ADD, name),
        &title,
        variables,
        PROBE_ADDED,
        &change,
    )
    .with_command(format!("etcdctl member add {name} {flag}--peer-urls={}", new.address.peer_url()))
}

/// Promotes a learner, once it has caught up.
pub fn promote(host: &Host<'_>, id: MemberId, name: &str) -> Task {
    let probe = format!(
        "echo \"$members\" | grep -q '^{id}, .*, false$' || {{ echo '{name} has no vote yet'; exit 1; }}\n"
    );
    host.task(
        &task_name::with_target(task_name::PROMOTE, name),
        &format!("Promote {name} to a voting member"),
        Script::builder().var("member_id", id),
        &probe,
        include_str!("members/promote.sh"),
    )
    .with_command(format!("etcdctl member promote {id}"))
}

/// Updates a member's peer URL. The others cannot reach the member until it listens on the new URL,
/// so they need a quorum without it.
pub fn update_peer_url(host: &Host<'_>, id: MemberId, name: &str, url: &str) -> Task {
    let address = Address::in_url(url).map(|address| address.to_string());
    let variables = Script::builder()
        .var("member_id", id)
        .var("peer_url", url)
        .var("peer_address", address.unwrap_or_default())
        .var("peer_port", PEER_PORT);
    host.task(
        &task_name::with_target(task_name::ADDRESS, id),
        &format!("Tell the cluster where {name} is: {url}"),
        variables,
        include_str!("members/probe_peer_url.sh"),
        include_str!("members/update_peer_url.sh"),
    )
}

/// An unreachable peer URL, for a member that has to give up its address.
pub fn placeholder_url(id: MemberId) -> String {
    format!("https://member-{id}.invalid:{PEER_PORT}")
}

/// Lets clients write again after a database was full.
pub fn disarm(host: &Host<'_>) -> Task {
    let probe = "! ctl \"$own\" alarm list | grep -q NOSPACE || { echo 'the alarm NOSPACE is set'; exit 1; }\n";
    let change = include_str!("members/disarm.sh");
    host.task(task_name::DISARM, "Clear the alarm NOSPACE", Script::builder(), probe, change)
}

/// Lets clients write again after a member had different data. etcdctl clears NOSPACE too, which
/// etcd raises again at the next write if the database is still full.
pub fn clear_corrupt_alarm(host: &Host<'_>) -> Task {
    let probe = "alarms=$(ctl \"$own\" alarm list) || exit 1\n\
                 case $alarms in *CORRUPT*) echo 'the alarm CORRUPT is set'; exit 1 ;; esac\n";
    let change = "ctl \"$own\" alarm disarm\n";
    host.task(task_name::DISARM, "Clear the alarm CORRUPT", Script::builder(), probe, change)
}

#[cfg(test)]
mod tests {
    use std::{fs, os::unix::fs::PermissionsExt};

    use itertools::Itertools;

    use super::*;
    use crate::{cluster::file::tests::lab, logic::script::node_shell};

    /// A mock `etcdctl` with three members: the second is the leader, and the third is down.
    const ETCDCTL: &str = r#"#!/bin/sh
while [ "$1" != --endpoints ]; do shift; done
url=$2; shift 2
echo "$url $*" >>"$0.log"
case "$*" in
  'member list')
    echo '1, started, a, https://10.0.0.1:2380, https://10.0.0.1:2379, false'
    echo '2, started, b, https://10.0.0.2:2380, https://localhost:2379,https://10.0.0.2:2379, false'
    echo "3, started, c, https://10.0.0.3:2380, https://10.0.0.3:2379, $([ -e "$0.learner" ] && echo true || echo false)" ;;
  'endpoint health') [ "$url" != https://10.0.0.3:2379 ] ;;
  'endpoint status -w fields') echo '"Leader" : 2' ;;
  'member remove 9') echo 'Error: etcdserver: member not found'; exit 1 ;;
  *) echo done ;;
esac
"#;

    fn host<'a>(cluster: &'a Cluster, facts: &'a Facts, inputs: &'a NodeInputs) -> Host<'a> {
        let member = &cluster.members[0];
        Host { cluster, member, facts, inputs, address: member.address }
    }

    /// Runs a script against the mock. Returns its exit status, its output and the changes
    /// requested.
    fn run(dir: &std::path::Path, script: &str) -> (i32, String, String) {
        let program = dir.join("etcdctl");
        fs::write(&program, ETCDCTL).unwrap();
        fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).unwrap();
        let script =
            script.replace("/usr/bin/etcdctl", program.to_str().unwrap()).replace("exec 3<>", ": ");
        let out = node_shell().args(["-c", &script]).output().unwrap();
        assert!(out.stderr.is_empty(), "{out:?}\n{script}");

        let requests = fs::read_to_string(dir.join("etcdctl.log")).unwrap_or_default();
        let requests =
            requests.lines().filter(|l| !l.contains("endpoint") && !l.ends_with("member list"));
        let requests = requests.map(|l| l.split_once(' ').unwrap().1).join("; ");
        (out.status.code().unwrap(), String::from_utf8(out.stdout).unwrap(), requests)
    }

    #[test]
    fn promise_12_a_member_leaves_only_while_the_others_have_a_quorum() {
        let cluster = lab();
        let facts = Facts::default();
        let inputs = NodeInputs::default();
        let host = host(&cluster, &facts, &inputs);
        let change = |id: u64| remove(&host, MemberId(1), MemberId(id), "it").change.text;
        let run_remove = |id| run(tempfile::tempdir().unwrap().path(), &change(id));
        assert_eq!(run_remove(3), (0, "done\n".to_owned(), "member remove 3".to_owned()));
        let (status, output, requests) = run_remove(2);
        assert_eq!((status, requests.as_str()), (1, ""));
        assert_eq!(output, "only 1 of the other 2 members answer, which is not a quorum\n");
        assert_eq!(run_remove(9).0, 1, "etcd's own refusal is told");
    }

    #[test]
    fn a_leader_hands_over_before_it_leaves() {
        let cluster = lab();
        let facts = Facts::default();
        let inputs = NodeInputs::default();
        let host = host(&cluster, &facts, &inputs);
        let dir = tempfile::tempdir().unwrap();
        let all_answer = ETCDCTL.replace("[ \"$url\" != https://10.0.0.3:2379 ]", ":");
        let script = remove(&host, MemberId(1), MemberId(2), "it").change.text;
        fs::write(dir.path().join("other"), &all_answer).unwrap();
        fs::set_permissions(dir.path().join("other"), fs::Permissions::from_mode(0o755)).unwrap();
        let other = dir.path().join("other");
        let script =
            script.replace("/usr/bin/etcdctl", other.to_str().unwrap()).replace("exec 3<>", ": ");
        assert_eq!(run(dir.path(), &script).0, 0);
        let requests = fs::read_to_string(dir.path().join("other.log")).unwrap();
        let last: Vec<_> = requests.lines().rev().take(2).collect();
        assert_eq!(last[1], "https://10.0.0.2:2379 move-leader 1", "{requests}");
        assert!(last[0].ends_with("member remove 2"), "{requests}");
    }

    #[test]
    fn a_learner_gets_its_vote_only_if_the_larger_quorum_does_not_need_it() {
        let cluster = lab();
        let facts = Facts::default();
        let inputs = NodeInputs::default();
        let host = host(&cluster, &facts, &inputs);
        let dir = tempfile::tempdir().unwrap();
        let task = promote(&host, MemberId(3), "c");
        assert_eq!(run(dir.path(), &task.probe.text).0, 0, "it votes");
        fs::write(dir.path().join("etcdctl.learner"), "").unwrap();
        assert_eq!(run(dir.path(), &task.probe.text).0, 1);
        assert_eq!(run(dir.path(), &task.change.text).2, "member promote 3");
        // The probe of `add` passes once the peer URL is in the member list.
        let mut new = cluster.members[1].clone();
        new.address = "10.0.0.3".parse().unwrap();
        assert_eq!(run(dir.path(), &add(&host, &new).probe.text).0, 0);
        new.address = "10.0.0.4".parse().unwrap();
        assert_eq!(run(dir.path(), &add(&host, &new).probe.text).0, 1);
        assert!(add(&host, &new).change.text.contains("--learner"));
        let probe_status =
            |url| run(dir.path(), &update_peer_url(&host, MemberId(3), "c", url).probe.text).0;
        assert_eq!(
            (probe_status("https://10.0.0.3:2380"), probe_status("https://10.0.0.4:2380")),
            (0, 1)
        );
    }
}
