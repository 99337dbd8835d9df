//! Tasks that change the member list of an existing cluster. They run on a member that is up.
//!
//! The scripts check the quorum themselves, right before the change.

pub(crate) mod quorum_check;

use std::time::Duration;

use super::NodeInputs;
use crate::{
    cluster::{Address, Cluster, EtcdVersion, Member, MemberId, PEER_PORT},
    event::Step,
    script::{Script, Task},
    survey::{Facts, local_etcd},
};

/// etcd refuses changes until all members have been connected for five seconds.
const MAX_ATTEMPTS: u32 = 30;
/// Covers all retries, plus the health checks of members that are down.
const TIMEOUT: Duration = Duration::from_mins(3);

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
    /// Defines `$own`, the member's client URL, and `$members`, the output of `member list`.
    fn preamble(&self) -> String {
        format!(
            "{}own={}\nmembers=$(ctl $own member list) || exit 1\n",
            quorum_check::functions(self.cluster, self.facts, self.inputs),
            self.address.client_url(),
        )
    }

    fn task(&self, name: &str, title: &str, probe: &str, change: &str) -> Task {
        let script = |script: &str| Script::new(self.preamble() + script).with_timeout(TIMEOUT);
        Task::new(Step::Members, name, title, script(probe), script(change))
    }
}

/// Defines `answering ID`, which counts the voters other than `ID` that serve a linearizable read.
const COUNT_HEALTHY_VOTERS: &str = r#"answering() {
  voters | {
    while read -r id url _; do
      [ "$id" = "$1" ] || { answers "$url" && echo up; } &
    done
    wait
  } | grep -c up
}
"#;

/// Points `$own` at the leader, if it answers from here. With authentication, a follower forwards a
/// promotion without the credentials, and it times out (etcd issue 20757).
const SEND_TO_LEADER: &str = r#"leader=$(ctl $own endpoint status -w fields | sed -n 's/^"Leader" : //p')
leader=$(voters | awk -v id="$(printf %x "${leader:-0}")" '$1 == id "" { print $2 }')
[ -z "$leader" ] || ! answers "$leader" || own=$leader
"#;

/// Runs `ctl` with `args`, and retries while the error matches one of the shell `patterns`.
fn with_retry(args: &str, patterns: &str) -> String {
    format!(
        "for try in $(seq {MAX_ATTEMPTS}); do\n\
         \x20 said=$(ctl $own {args} 2>&1) && {{ echo \"$said\"; exit 0; }}\n\
         \x20 case $said in {patterns}) sleep 1 ;; *) break ;; esac\n\
         done\n\
         echo \"$said\"\n\
         exit 1\n"
    )
}

const UNHEALTHY_CLUSTER: &str = "*'unhealthy cluster'*";

/// Removes a member from the list. A leader hands over first, so that writes continue.
#[must_use]
pub fn remove(host: &Host<'_>, own: MemberId, id: MemberId, name: &str) -> Task {
    let probe = format!(
        "! echo \"$members\" | grep -q '^{id}, ' || {{ echo 'member {id} is in the cluster'; exit 1; }}\n"
    );
    let change = format!(
        r#"{COUNT_HEALTHY_VOTERS}left=$(voters | grep -cv '^{id} ')
up=$(answering {id})
[ "$up" -gt $((left / 2)) ] ||
  {{ echo "only $up of the other $left members answer, which is not a quorum"; exit 1; }}
if ctl $own endpoint status -w fields | grep -qx '"Leader" : {decimal}'; then
  ctl "$(voters | awk '$1 == "{id}" {{ print $2 }}')" move-leader {own}
fi
{remove}"#,
        decimal = id.0,
        remove = with_retry(&format!("member remove {id}"), UNHEALTHY_CLUSTER),
    );
    host.task(&format!("remove-{id}"), &format!("Remove {name} from the cluster"), &probe, &change)
}

/// Adds a member that has no data yet, as a learner if this etcd version supports learners.
#[must_use]
pub fn add(host: &Host<'_>, new: &Member) -> Task {
    let as_learner = host.facts.installed.is_none_or(EtcdVersion::knows_learners);
    let (name, url) = (&new.name, new.address.peer_url());
    let probe = format!(
        "echo \"$members\" | awk -F', ' -v url={url} 'index(\",\" $4 \",\", \",\" url \",\") \
         {{ found = 1 }} END {{ exit !found }}' ||\n\
         \x20 {{ echo '{name} is not in the cluster'; exit 1; }}\n"
    );
    let (flag, title) = if as_learner {
        ("--learner ", format!("Add {name} to the cluster, without a vote"))
    } else {
        ("", format!("Add {name} to the cluster"))
    };
    let change =
        with_retry(&format!("member add {name} {flag}--peer-urls={url}"), UNHEALTHY_CLUSTER);
    host.task(&format!("add-{name}"), &title, &probe, &change)
}

/// Promotes a learner, once it has caught up.
#[must_use]
pub fn promote(host: &Host<'_>, id: MemberId, name: &str) -> Task {
    let probe = format!(
        "echo \"$members\" | grep -q '^{id}, .*, false$' || {{ echo '{name} has no vote yet'; exit 1; }}\n"
    );
    let change = format!(
        r#"{COUNT_HEALTHY_VOTERS}all=$(voters | wc -l)
up=$(answering {id})
[ "$all" = 1 ] || [ "$up" -gt $(((all + 1) / 2)) ] ||
  {{ echo "only $up of $all members answer: with one more, that is no quorum"; exit 1; }}
{SEND_TO_LEADER}{promote}"#,
        promote = with_retry(
            &format!("member promote {id}"),
            &format!("{UNHEALTHY_CLUSTER} | *'in sync with leader'*")
        ),
    );
    host.task(
        &format!("promote-{name}"),
        &format!("Promote {name} to a voting member"),
        &probe,
        &change,
    )
}

/// Updates a member's peer URL. The others cannot reach the member until it listens on the new URL,
/// so they need a quorum without it.
#[must_use]
pub fn update_peer_url(host: &Host<'_>, id: MemberId, name: &str, url: &str) -> Task {
    let probe = format!(
        "echo \"$members\" | awk -F', ' '$1 == \"{id}\" && $4 == \"{url}\" {{ found = 1 }} END {{ exit !found }}' ||\n\
         \x20 {{ echo 'member {id} has another peer URL'; exit 1; }}\n"
    );
    let address = Address::in_url(url);
    let listens =
        address.map_or("false".to_owned(), |address| local_etcd::is_listening(address, PEER_PORT));
    let change = format!(
        r#"{COUNT_HEALTHY_VOTERS}all=$(voters | wc -l)
if [ "$all" -gt 2 ] && ! {listens}; then
  up=$(answering {id})
  [ "$up" -gt $((all / 2)) ] ||
    {{ echo "only $up of the other members answer, which is not a quorum"; exit 1; }}
fi
{update}"#,
        // Members that cannot reach each other yet may trigger elections. Retrying is idempotent.
        update = with_retry(
            &format!("member update {id} --peer-urls={url}"),
            &format!("{UNHEALTHY_CLUSTER} | *'timed out'* | *'leader changed'* | *'no leader'*")
        ),
    );
    host.task(
        &format!("address-{id}"),
        &format!("Tell the cluster where {name} is: {url}"),
        &probe,
        &change,
    )
}

/// An unreachable peer URL, for a member that has to give up its address.
#[must_use]
pub fn placeholder_url(id: MemberId) -> String {
    format!("https://member-{id}.invalid:{PEER_PORT}")
}

/// Lets clients write again after a database was full.
#[must_use]
pub fn disarm(host: &Host<'_>) -> Task {
    let probe =
        "! ctl $own alarm list | grep -q NOSPACE || { echo 'the alarm NOSPACE is set'; exit 1; }\n";
    // etcdctl can only clear all alarms at once.
    let change = "alarms=$(ctl $own alarm list) || exit 1\n\
                  ! echo \"$alarms\" | grep CORRUPT || exit 1\n\
                  ctl $own alarm disarm\n";
    host.task("disarm", "Clear the alarm NOSPACE", probe, change)
}

#[cfg(test)]
mod tests {
    use std::{fs, os::unix::fs::PermissionsExt, process::Command};

    use super::*;
    use crate::cluster::file::tests::lab;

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
        let out = Command::new("sh").args(["-c", &script]).output().unwrap();
        assert!(out.stderr.is_empty(), "{out:?}\n{script}");
        let requests = fs::read_to_string(dir.join("etcdctl.log")).unwrap_or_default();
        let requests =
            requests.lines().filter(|l| !l.contains("endpoint") && !l.ends_with("member list"));
        let requests =
            requests.map(|l| l.split_once(' ').unwrap().1).collect::<Vec<_>>().join("; ");
        (out.status.code().unwrap(), String::from_utf8(out.stdout).unwrap(), requests)
    }

    #[test]
    fn promise_12_a_member_leaves_only_while_the_others_have_a_quorum() {
        let (cluster, facts, inputs) = (lab(), Facts::default(), NodeInputs::default());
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
        let (cluster, facts, inputs) = (lab(), Facts::default(), NodeInputs::default());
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
        let (cluster, facts, inputs) = (lab(), Facts::default(), NodeInputs::default());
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
