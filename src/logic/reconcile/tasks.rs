//! The tasks of each planned action. Only these tasks ever change an existing cluster.

use super::{address, rehearsal, renew_in_place, restart_member, takeover, tls_move};
use crate::logic::{
    plan::{Action, CaStage, Change, ChangeKind},
    script::{
        Step, Task,
        layout::{CA, CERT, CLIENT_CA, KEY, ROOT_USER_CERT},
        task_name,
    },
    steps::{
        Assignment, NodeContext, NodeInputs, applied,
        assignment::step_of,
        backup::{restore, save, schedule},
        certificates,
        configure::{self, data_dir, etcdctl_profile},
        defragment, firewall,
        install::{self, tarball},
        members::departure,
        recover, start,
        start_over::Teardown,
    },
    survey::Facts,
};

/// A node's tasks in one step of a round.
pub fn assigned_tasks(step: Step, assignment: &Assignment, node: &NodeContext<'_>) -> Vec<Task> {
    if assignment.steps().all(|assigned| assigned != step) {
        return Vec::new();
    }

    let mut inputs = NodeInputs { assignment: Some(assignment.clone()), ..node.inputs.clone() };
    inputs.follow_renames(node.facts, assignment.version);
    let mut files = node.files.clone();
    files.ca.push_str(&assignment.old_cas);
    if let Some(client) = &mut files.client {
        client.ca.push_str(&assignment.old_client_cas);
    }
    let mut member = node.member.clone();
    if assignment.actions.contains(&Action::AddSecondAddress)
        && let Some(old) = address::old_address(node.member, node.facts)
    {
        member.address = old;
    }
    let node = NodeContext { member: &member, files: &files, inputs: &inputs, ..*node };

    let mut tasks = tasks_of_actions(step, assignment, &node);
    if assignment.steps().last() == Some(step) && assignment.file.is_some() {
        let record = applied::task(step, node.cluster, Some(assignment));
        // The file's version is recorded before a move to TLS becomes final, so that an outdated
        // copy of the cluster folder always finds that record on a finished node.
        if assignment.kind == ChangeKind::FinishTlsMove {
            tasks.insert(0, record);
        } else {
            tasks.push(record);
        }
    }
    tasks
}

/// The tasks of the assigned actions that belong to `step`.
fn tasks_of_actions(step: Step, assignment: &Assignment, node: &NodeContext<'_>) -> Vec<Task> {
    let previous = node.facts.before_data_move(node.cluster);
    let mut tasks = Vec::new();
    for action in assignment.actions.iter().filter(|action| step_of(**action) == step) {
        // A node that joins starts in the new directory. A member keeps its own until the data
        // moves.
        let is_new_dir = assignment.kind.moves_data()
            || (assignment.kind.joins() && *action != Action::MoveAside);
        let cluster = if is_new_dir { node.cluster } else { &previous };
        tasks.extend(action_tasks(*action, assignment, &NodeContext { cluster, ..*node }));
    }
    tasks
}

/// The tasks whose probes tell how a member differs from the file.
pub fn probes(node: &NodeContext<'_>) -> Vec<Task> {
    let repair = Change::for_nodes(ChangeKind::Repair, Vec::new());
    // After its takeover, a member has the file's release.
    let version = if node.facts.is_foreign() { node.inputs.etcd.version } else { None };
    let assignment =
        Assignment { version, ..Assignment::new(&repair, repair.kind.actions().collect()) };

    let repairs =
        Step::BOOTSTRAP.into_iter().flat_map(|step| assigned_tasks(step, &assignment, node));
    let inputs = NodeInputs { assignment: Some(assignment.clone()), ..node.inputs.clone() };
    // The member list is not known yet, so the probes of departures ask for it themselves.
    let departures = node.facts.departures.iter().map(|noted| departure::forget(node, noted));
    let repairs = repairs.filter(|task| task.former_member.is_none()).chain(departures);
    repairs.chain([start::start_etcd(&NodeContext { inputs: &inputs, ..*node })]).collect()
}

fn action_tasks(action: Action, assignment: &Assignment, node: &NodeContext<'_>) -> Vec<Task> {
    match action {
        Action::RollBack => restart_member::roll_back(node.facts).into_iter().collect(),
        Action::WriteCertificates if assignment.kind == ChangeKind::RenewInPlace => {
            renew_in_place::task(node).into_iter().collect()
        }
        Action::WriteCaFiles | Action::WriteCertificates => {
            let tasks = certificates::tasks(node).into_iter();
            tasks
                .filter(|task| certificate_action(task, assignment, node) == Some(action))
                .collect()
        }
        Action::Download => {
            let release = assignment.version.into_iter();
            release
                .flat_map(|v| tarball::download(node, v))
                .chain([tarball::create_user()])
                .collect()
        }
        Action::InstallTools if assignment.version.is_some() => {
            action_tasks(Action::Download, assignment, node)
        }
        Action::Install | Action::InstallTools => install::tasks(node),

        Action::ScheduleBackups => schedule::task(node).into_iter().collect(),
        Action::RemoveLeftovers => leftover_tasks(node),
        Action::SaveSnapshot if node.facts.needs_tls_move() => vec![tls_move::back_up(node)],
        Action::SaveSnapshot => vec![save::before_upgrade(node)],
        Action::StageRestore => {
            let mut tasks = vec![data_dir::create(node.cluster, node.facts)];
            if let Some(record) = &assignment.restore
                && let Some(snapshot) = node.inputs.request.operation.snapshot()
            {
                tasks.push(restore::stage(node, record, snapshot));
            }
            tasks
        }
        Action::ReplaceData => {
            assignment.restore.iter().map(|r| restore::replace_data(node, r)).collect()
        }
        Action::FinishRestore => {
            assignment.restore.iter().map(|r| restore::finish(node, r)).collect()
        }

        Action::AddFirewallRules => firewall::add_rules(node).into_iter().collect(),
        Action::RemoveFirewallRules => firewall::remove_rules(node).into_iter().collect(),
        Action::Compact => defragment::compact(node).into_iter().collect(),
        Action::Defragment => {
            assignment.run_unix.iter().map(|at| defragment::task(node, *at)).collect()
        }
        Action::MoveAside => configure::move_foreign_data(node).into_iter().collect(),
        Action::StopAttempt => vec![Teardown::new(node.cluster, node.facts).stop()],
        Action::MoveAttemptAside => {
            vec![Teardown::new(node.cluster, node.facts).move_aside(node.cluster)]
        }
        Action::SetPermissions => configure::permissions(node).into(),
        Action::CreateDataDir if node.moves_data_from().is_some() => {
            vec![data_dir::create(node.cluster, node.facts)]
        }
        Action::CreateDataDir => Vec::new(),

        Action::StopOldMember => vec![tls_move::stop_old(assignment, node)],
        Action::FetchData => vec![tls_move::fetch_data(assignment, node)],
        Action::StageData => vec![tls_move::stage(assignment, node)],
        Action::ExchangeMember => vec![tls_move::exchange(assignment, node)],
        Action::StartNewMember => vec![tls_move::start_new(assignment, node)],
        Action::HaltNewMember => vec![tls_move::halt_new(assignment, node)],
        Action::RestoreOldMember => vec![tls_move::roll_back(assignment, node)],
        Action::KeepNewMember => vec![tls_move::keep_new(assignment, node)],

        Action::ConfigureEtcdctl => vec![etcdctl_profile::task(node)],
        Action::Rehearse => rehearsal::task(assignment, node).into_iter().collect(),
        Action::WriteBootstrapSettings
        | Action::WriteJoinSettings
        | Action::WriteMemberSettings => {
            vec![configure::settings(node)]
        }
        Action::MarkJoined => vec![start::mark_joined(Step::Configure, node.member)],
        Action::AddSecondAddress => {
            vec![address::second_address(node.cluster, node.member.address)]
        }

        Action::Start => {
            let tasks = address::routes(assignment, node).chain(start::tasks(node));
            tasks.chain(restart_member::finish(node.facts)).collect()
        }
        Action::StartAlone => vec![recover::force_new_cluster(node, assignment)],
        Action::Switch => {
            // The survey misses a drop-in that systemd has not noticed, and a restart has to apply it.
            let reload = start::reload_units(node.facts).passed_in_survey(false);
            let tasks = [reload, restart_member::task(assignment, node)];
            address::routes(assignment, node).chain(tasks).collect()
        }
        // A switch has reloaded the unit already.
        Action::Enable if assignment.kind.switches() => vec![start::enable_etcd(node.facts)],
        Action::Enable => [start::reload_units(node.facts), start::enable_etcd(node.facts)]
            .into_iter()
            .chain(restart_member::finish(node.facts))
            .collect(),
        Action::AddLearner
        | Action::AddVoter
        | Action::Promote
        | Action::Remove
        | Action::UpdateAddress
        | Action::UpdateToPlaceholder
        | Action::Disarm => assignment.request.clone(),
    }
}

/// The tasks that clean up after an interrupted run.
fn leftover_tasks(node: &NodeContext<'_>) -> Vec<Task> {
    data_dir::remove_leftovers(node.facts).into_iter().chain(departure::resume(node)).collect()
}

/// The action that runs a task of the step Certificates. `None`: the file stays, at least until the
/// switch.
fn certificate_action(
    task: &Task,
    assignment: &Assignment,
    node: &NodeContext<'_>,
) -> Option<Action> {
    let facts = node.facts;
    if assignment.ca_stage == CaStage::Keep {
        return None;
    }

    let path = match task.id.name.as_str() {
        task_name::CA => CA,
        task_name::CLIENT_CA => CLIENT_CA,
        task_name::CERTIFICATE => CERT,
        task_name::KEY => KEY,
        // The root user's certificate is from the members' CA, so it and its key change when the
        // members' certificates do.
        task_name::ROOT_USER_CERT | task_name::ROOT_USER_KEY if node.files.client.is_none() => {
            ROOT_USER_CERT
        }
        // The other members do not accept certificates from a new CA for clients yet.
        task_name::CLIENT_CERT
        | task_name::CLIENT_KEY
        | task_name::ROOT_USER_CERT
        | task_name::ROOT_USER_KEY
            if facts.has_client_ca() =>
        {
            CERT
        }
        task_name::DIRECTORY if assignment.actions.contains(&Action::WriteCaFiles) => {
            return Some(Action::WriteCaFiles);
        }
        _ => return Some(Action::WriteCertificates),
    };
    certificate_file_action(path, assignment, facts)
}

/// The action that writes a CA file, a certificate or a key. `path` also stands for the files that
/// change together with it.
fn certificate_file_action(path: &str, assignment: &Assignment, facts: &Facts) -> Option<Action> {
    if assignment.kind.takes_over() && takeover::uses_file(facts, path) {
        return None;
    }

    let is_usable = facts.has_usable_certificate();
    match path {
        // Without a CA file, the node could not even ask the other members.
        CA | CLIENT_CA if facts.has_file(path) => Some(Action::WriteCaFiles),
        // Peers do not accept certificates from the new CA yet.
        CERT | KEY | ROOT_USER_CERT if assignment.ca_stage == CaStage::AcceptBoth && is_usable => {
            None
        }
        _ => Some(Action::WriteCertificates),
    }
}
