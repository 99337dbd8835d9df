//! The nodes' part in moving a cluster without TLS to one with TLS.
//!
//! Each member is prepared as for a takeover. Then all stop, and get the same restored data.

use super::{restart_member, takeover, tasks::assigned_tasks};
use crate::{
    event::Step,
    logic::{
        findings::{Diagnosis, found},
        plan::{Action, Change, ChangeKind},
        script::{Script, ScriptBuilder, Task, layout::STATE_DIR, quote},
        steps::{
            Assignment, NodeContext, NodeInputs,
            backup::{save, shell, snapshot::Snapshot},
            start::restart_guard,
            switch::file_functions,
        },
        survey::{inspect, process},
    },
};

/// A step on every node. Each is a function of `tls_switch.sh`.
#[derive(Clone, Copy, Debug)]
pub enum NodeStep<'a> {
    /// Prints the member's last revision.
    StopOld,
    /// Keeps a copy of the stopped member's database, and prints its path.
    SaveData,
    Stage(&'a Snapshot),
    Exchange,
    StartNew,
    /// Prints whether the new cluster has stored a write: `yes`, `no` or `unknown`.
    HaltNew,
    RollBack,
    KeepNew,
}

fn assignment(node: &NodeContext<'_>) -> Assignment {
    let change = Change::for_nodes(ChangeKind::TakeOver, Vec::new());
    let actions = ChangeKind::TakeOver.actions().filter(|action| *action != Action::Switch);
    Assignment { version: node.inputs.etcd.version, ..Assignment::new(&change, actions.collect()) }
}

/// The tasks that install etcd and its certificates, and rehearse its settings. The member keeps serving.
#[must_use]
pub fn preparation(node: &NodeContext<'_>) -> Vec<Task> {
    let steps = [Step::Install, Step::Certificates, Step::Configure].into_iter();
    steps.flat_map(|step| assigned_tasks(step, &assignment(node), node)).collect()
}

#[must_use]
pub fn script(step: NodeStep<'_>, node: &NodeContext<'_>) -> Script {
    let inputs = NodeInputs { assignment: Some(assignment(node)), ..node.inputs.clone() };
    let node = &NodeContext { inputs: &inputs, ..*node };
    let upload = format!("{STATE_DIR}/restore.db");
    let call = match step {
        NodeStep::StopOld => "stop_old".to_owned(),
        NodeStep::SaveData => format!(
            r#"file={}; keep_backup copy_database "$file" >/dev/null && echo "$file""#,
            save::path(node, "before-tls")
        ),
        NodeStep::Stage(snapshot) => format!("stage {} {}", quote(&upload), snapshot.file.digest),
        NodeStep::Exchange => "exchange".to_owned(),
        NodeStep::StartNew => "start_new".to_owned(),
        NodeStep::HaltNew => "halt_new".to_owned(),
        NodeStep::RollBack => "roll_back".to_owned(),
        NodeStep::KeepNew => "keep_new".to_owned(),
    };
    let db_bytes = node.facts.running.as_ref().map(|etcd| etcd.db_bytes);
    let script = functions(node).line(call).build().with_timeout(shell::timeout(db_bytes));
    match step {
        NodeStep::Stage(snapshot) => script.with_upload(snapshot.file.clone(), upload),
        _ => script,
    }
}

fn functions(node: &NodeContext<'_>) -> ScriptBuilder {
    let files = restart_member::staged_files(&assignment(node), node);
    let paths: Vec<_> = files.into_iter().map(|(path, _)| path).collect();
    let old_unit = node.facts.process.as_ref().and_then(|process| process.unit.as_deref());
    Script::builder()
        .var("member", &node.member.name)
        .var("token", &node.cluster.token)
        .var("initial_cluster", node.cluster.initial_cluster())
        .var("peer_url", node.member.address.peer_url())
        .var("own_url", node.member.address.client_url())
        .var("old_unit", old_unit.unwrap_or(process::UNIT))
        .var("paths", paths.join(" "))
        .include(shell::for_member(node, ""))
        .include(file_functions())
        .include(inspect::FATAL)
        .include(restart_guard::functions(node))
        .include(restart_guard::await_exit_without_peers())
        .include(restart_member::UNIT_FUNCTIONS)
        .include(takeover::ownership_functions(node.facts))
        .include(include_str!("tls_switch.sh"))
}

/// Why a member cannot take part. All have to, because all stop.
#[must_use]
pub fn obstacle(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let NodeContext { cluster, facts, inputs, .. } = *node;
    let reason = || {
        let Some(running) = facts.running.as_ref().filter(|etcd| etcd.quorum && node.is_member())
        else {
            return Some("it does not serve as a member of this cluster".to_owned());
        };
        let wanted = inputs.etcd.version.or(facts.installed);
        if let Some(extra) = inputs.existing.as_ref()?.extra_members().next() {
            Some(format!(
                "its cluster has the member {}, which is not in the cluster file",
                extra.id
            ))
        } else if running.is_full || running.is_corrupt {
            Some("it has an alarm, which the new cluster would get too".to_owned())
        } else if wanted != running.version {
            running.version.map(|version| {
                format!("it runs etcd {version}, which has to be the version in [etcd]")
            })
        } else {
            takeover::unit_obstacle(facts).or_else(|| {
                let dir = facts.data_dir(cluster);
                (dir != cluster.data_dir)
                    .then(|| format!("its data is in {}, not in data_dir", dir.display()))
            })
        }
    };
    Some(found("cannot-enable-tls", Some(&node.member.name), &[("why", &reason()?)]))
}
