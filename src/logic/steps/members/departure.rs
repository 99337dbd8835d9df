//! What happens on the machine of a member that has left: etcd is disabled, and its keys are deleted.
//!
//! Once a member is removed, the cluster no longer knows its machine. So the member that sends the
//! request notes the [`Departure`] first, and the next run finishes one that was interrupted.

use std::collections::BTreeSet;

use super::{Host, TIMEOUT, quorum_check};
use crate::logic::{
    script::{
        Script, ScriptBuilder, Step, Task,
        layout::{BACKUP_AFTER, STATE_DIR},
        task_name,
    },
    steps::{
        NodeContext,
        files::DURABLE,
        private_keys::{self, FolderKeys},
    },
    survey::{records::Departure, settings::READ_SETTINGS, wal},
};

fn variables(departure: &Departure) -> ScriptBuilder {
    let Departure { id, .. } = departure;
    Script::builder().var("member_id", id).var("note", format!("{STATE_DIR}/departure-{id}"))
}

/// Surrounds the task that removes a member. The members that stay have the keys in `on_members`.
pub fn around(
    mut removal: Task,
    host: &Host<'_>,
    departure: &Departure,
    on_members: &BTreeSet<String>,
) -> [Task; 3] {
    let note = variables(departure)
        .var("departure", departure)
        .include(DURABLE)
        .include(include_str!("note_departure.sh"));
    removal.change.text.insert_str(0, &String::from(note));

    // A step's probes run before its first task, when there is no note yet.
    let forget = host.task(
        &task_name::with_target(task_name::DEPARTURE, departure.id),
        &forget_title(departure),
        variables(departure),
        include_str!("probe_departed.sh"),
        "rm -f \"$note\"\n",
    );
    [removal, clear_machine(Step::Members, departure, &host.inputs.folder_keys, on_members), forget]
}

/// Finishes the departures that an interrupted run has noted on this node.
pub fn resume(node: &NodeContext<'_>) -> Vec<Task> {
    let on_members = private_keys::in_use(node.facts).cloned().collect();
    let mut tasks = Vec::new();
    for departure in node.facts.departures.iter().filter(|noted| node.inputs.is_removed(noted.id)) {
        let is_outside = node.cluster.members.iter().all(|m| m.address != departure.address);
        // In a restored cluster, the member IDs of its predecessor say nothing.
        if is_outside && departure.cluster == node.cluster_id() {
            let folder = &node.files.folder_keys;
            tasks.push(clear_machine(Step::Configure, departure, folder, &on_members));
        }
        tasks.push(forget(node, departure));
    }
    tasks
}

/// Removes the note of an interrupted run. The probe fails only once the member has left.
pub fn forget(node: &NodeContext<'_>, departure: &Departure) -> Task {
    let probe = variables(departure)
        .var("own", node.member.address.client_url())
        .var("member_name", &departure.name)
        .include(quorum_check::functions(node.cluster, node.facts, node.inputs))
        .include(include_str!("probe_departure.sh"));
    Task::new(
        Step::Configure,
        &task_name::with_target(task_name::DEPARTURE, departure.id),
        &forget_title(departure),
        probe.build(),
        variables(departure).line(r#"rm -f "$note""#).build(),
    )
}

fn forget_title(departure: &Departure) -> String {
    format!("Note that {} has left", departure.name)
}

/// Changes nothing unless the machine still has the member's data, or its settings and no data.
fn clear_machine(
    step: Step,
    departure: &Departure,
    folder: &FolderKeys,
    on_members: &BTreeSet<String>,
) -> Task {
    let functions = private_keys::functions(folder, on_members);
    let probe = functions.clone().line("probe_keys || exit 1").line(
        "! systemctl is-enabled -q etcd quorate-backup.timer 2>/dev/null || { echo 'etcd starts at boot'; exit 1; }",
    );
    let change = functions
        .var("ids_hex", wal::ids_hex(departure.id, departure.cluster))
        .var("after_file", BACKUP_AFTER)
        .var("peer_url", departure.address.peer_url())
        .include(READ_SETTINGS)
        .include(include_str!("disable.sh"));

    let task = Task::new(
        step,
        &task_name::with_target(task_name::DISABLE, departure.id),
        &format!("Disable etcd on {}, and delete its private keys", departure.name),
        probe.build(),
        change.build().with_timeout(TIMEOUT),
    );
    Task { former_member: Some(departure.member().into()), ..task }
}
