//! Every way in which a cluster differs from its file, whether or not a plan removes it.

use std::collections::BTreeMap;

use itertools::Itertools;

use crate::{
    cluster::{
        Address, Cluster, EtcdVersion, Member, MemberName, backup::BackupPolicy, file::flag_name,
    },
    logic::{
        plan::Action,
        record::{
            change::{Cost, Difference, Subject},
            checksum::after_checksum,
        },
        script::{Step, TaskId, task_name},
        steps::{
            ExistingCluster, NodeInputs, Role, SurveyedNode,
            configure::{client_address, env_file},
        },
        survey::{
            Facts,
            facts::{Replacement, Tls},
            observation::KnownMember,
            records::InstalledSchedule,
            settings,
        },
    },
};

/// The tasks for the files of a separate client CA, and of the root user.
const CLIENT_FILE_TASKS: [&str; 5] = [
    task_name::CLIENT_CA,
    task_name::CLIENT_CERT,
    task_name::CLIENT_KEY,
    task_name::ROOT_USER_CERT,
    task_name::ROOT_USER_KEY,
];
/// The tasks that a takeover leaves to the repair after it.
const TASKS_AFTER_TAKEOVER: [&str; 5] = [
    task_name::PACKAGE_AWAY,
    task_name::PIN,
    task_name::AFTER_BOOT,
    task_name::ETCDCTL,
    task_name::BACKUP_SCHEDULE,
];

/// The values in which the member list and the members differ from the file.
pub(super) fn of_cluster(
    cluster: &Cluster,
    existing: &ExistingCluster,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
) -> Vec<Difference> {
    let mut all = member_list(cluster, existing);
    for member in &cluster.members {
        let Some(node) = surveys.get(&member.name) else { continue };
        if !matches!(existing.role(&member.name), Role::Member(_)) {
            continue;
        }

        let values = values(cluster, member, node, node.inputs.etcd.version);
        for difference in values.into_iter().chain(super::firewall::clients(&member.name, node)) {
            merge(&mut all, difference);
        }
    }
    all
}

/// Adds a difference, or only its node and cost if another node has the same one.
pub(crate) fn merge(all: &mut Vec<Difference>, new: Difference) {
    let Some(same) = all.iter_mut().find(|difference| difference.is_same(&new)) else {
        return all.push(new);
    };
    same.only_on.extend(new.only_on);
    match (&mut same.cost, new.cost) {
        (Some(Cost::DeletesBackups(counts)), Some(Cost::DeletesBackups(new))) => counts.extend(new),
        (cost, new @ Some(Cost::DeletesBackups(_))) => *cost = new,
        _ => {}
    }
}

/// The addresses that leave or join the member list. An entry that has only host names counts as
/// having the address of the node with its data.
fn member_list(cluster: &Cluster, existing: &ExistingCluster) -> Vec<Difference> {
    let Some(entries) = &existing.members else { return Vec::new() };
    let address = |entry: &KnownMember| {
        let owner = |member: &&Member| existing.role(&member.name).entry() == Some(entry.id);
        let listed = entry.peer_urls.iter().find_map(|url| Address::in_url(url));
        listed.or_else(|| cluster.members.iter().find(owner).map(|member| member.address))
    };
    let listed: Vec<_> = entries.iter().filter_map(address).collect();
    let in_file: Vec<_> = cluster.members.iter().map(|member| member.address).collect();

    let leaving = listed.iter().filter(|address| !in_file.contains(address));
    let joining = in_file.iter().filter(|address| !listed.contains(address));
    let leaving = leaving.map(|old| Difference::new(Subject::Member, Some(old.peer_url()), None));
    leaving
        .chain(joining.map(|new| Difference::new(Subject::Member, None, Some(new.peer_url()))))
        .collect()
}

/// The values in which one node differs from the file. Settings have the names that etcd `version`
/// uses, since some were renamed between versions.
pub(super) fn values(
    cluster: &Cluster,
    member: &Member,
    SurveyedNode { facts, inputs }: &SurveyedNode,
    version: Option<EtcdVersion>,
) -> Vec<Difference> {
    let mut inputs = inputs.clone();
    inputs.follow_renames(facts, version);

    let mut all = backups(&member.name, facts, &inputs);
    all.extend(changed_version(facts, &inputs));
    if facts.data.is_none() && !facts.is_foreign() {
        return all;
    }

    all.extend(changed_settings(&facts.before_data_move(cluster), member, facts, &inputs));
    // A takeover keeps valid certificates, and only gives them quorate's paths.
    if (!facts.is_foreign() || super::manual_repair::has_expired(facts))
        && let Some(tls) = facts.tls()
    {
        all.extend(changed_certificates(tls));
    }

    if facts.is_foreign()
        && let Some(dir) = facts.process.as_ref().and_then(|process| process.wal_dir.clone())
    {
        all.push(Difference::new(Subject::Setting { flag: "wal-dir".to_owned() }, Some(dir), None));
    }
    if let Some(previous) = &facts.previous_data_dir {
        let old = previous.dir.display().to_string();
        let new = cluster.data_dir.display().to_string();
        all.push(Difference::new(Subject::DataDir, Some(old), Some(new)));
    }
    all
}

fn changed_version(facts: &Facts, inputs: &NodeInputs) -> Option<Difference> {
    let new = inputs.etcd.version?;
    let old = facts.running_version().or(facts.installed);

    // If someone else's etcd already runs that release, a takeover changes only its path, which is
    // not reported as a new version.
    if old == Some(new) && (facts.upstream == Some(new) || facts.is_foreign()) {
        return None;
    }
    let old = old.map(|old| old.to_string());
    Some(Difference::new(Subject::EtcdVersion, old, Some(new.to_string())))
}

fn changed_certificates(tls: &Tls) -> Vec<Difference> {
    let mut all = Vec::new();
    for (subject, change) in
        [(Subject::Ca, &tls.ca_change), (Subject::Certificate, &tls.certificate_change)]
    {
        if let Some(Replacement { old, new, expiries }) = change.clone() {
            let difference = Difference::new(subject, old, Some(new));
            all.push(Difference { expiries: Some(expiries), ..difference });
        }
    }

    if !tls.new_names.is_empty() {
        let names = tls.new_names.iter().join(", ");
        all.push(Difference::new(Subject::CertificateNames, None, Some(names)));
    }
    all
}

fn changed_settings(
    cluster: &Cluster,
    member: &Member,
    facts: &Facts,
    inputs: &NodeInputs,
) -> Vec<Difference> {
    // A running process has no empty settings.
    let is_running = facts.process.is_some();
    let planned = env_file::planned_settings(cluster, member, facts, inputs);
    let wanted = planned.iter().map(|(key, value)| {
        let is_unset = is_running && value.is_empty();
        (key.as_ref(), if is_unset { None } else { Some(value.as_str()) })
    });
    let dropped = env_file::removed_keys(facts, inputs).map(|key| (key.as_str(), None));

    let mut changed = Vec::new();
    for (key, new) in wanted.chain(dropped) {
        let old = match &facts.process {
            Some(process) => process.setting(key),
            None => env_file::value(facts, key),
        };
        if old != new && !is_implied_setting(key, member, facts, inputs) {
            let subject = Subject::Setting { flag: flag_name(key) };
            changed.push(Difference::new(subject, old.map(str::to_owned), new.map(str::to_owned)));
        }
    }
    changed
}

/// Whether a changed setting goes unlisted, because it follows from another change.
fn is_implied_setting(key: &str, member: &Member, facts: &Facts, inputs: &NodeInputs) -> bool {
    if key == client_address::ADVERTISE
        && (member.client_address.is_some() || client_address::on_node(facts).is_some())
    {
        return false;
    }

    let comes_with_client_ca = inputs.etcd.client_ca.is_some()
        && matches!(key, "ETCD_CLIENT_CERT_FILE" | "ETCD_CLIENT_KEY_FILE");
    let comes_with_takeover = facts.is_foreign() && settings::is_managed(key);
    // Of the four URLs that change with a new address, one is listed.
    let comes_with_new_address = key.ends_with("_URLS")
        && key != "ETCD_LISTEN_PEER_URLS"
        && settings::is_managed(key)
        && super::address::old_address(member, facts).is_some();

    settings::is_bootstrap_setting(key)
        || comes_with_client_ca
        || comes_with_takeover
        || comes_with_new_address
}

fn backups(node: &MemberName, facts: &Facts, inputs: &NodeInputs) -> Vec<Difference> {
    let mut all = match (&facts.backup_schedule, &inputs.backup.policy) {
        (Some(old), Some(new)) => backup_settings(node, old, new),
        (old, new) => backup_timer(old.as_ref().map(|timer| &timer.policy), new.as_ref()),
    };
    all.retain(|difference| difference.old != difference.new);
    all
}

/// The old and new values of a backup timer that is added or removed.
fn backup_timer(old: Option<&BackupPolicy>, new: Option<&BackupPolicy>) -> Vec<Difference> {
    let summary = BackupPolicy::summary;
    let mut all = vec![Difference::new(Subject::BackupTimer, old.map(summary), new.map(summary))];
    if let Some(new) = new {
        let subject = Subject::BackupSetting { key: "after".to_owned() };
        all.push(Difference::new(subject, None, new.after.as_ref().map(after_checksum)));
    }
    all
}

/// The old and new values of a backup timer that stays.
fn backup_settings(
    node: &MemberName,
    installed: &InstalledSchedule,
    new: &BackupPolicy,
) -> Vec<Difference> {
    let old = &installed.policy;
    let setting = |key: &str, value: fn(&BackupPolicy) -> Option<String>| {
        Difference::new(Subject::BackupSetting { key: key.to_owned() }, value(old), value(new))
    };

    let mut keep = setting("keep", |timer| Some(timer.keep.to_string()));
    let deleted = (installed.prunable + 1).saturating_sub(new.keep);
    let drops_week = old.keeps_week && !new.keeps_week;
    if drops_week && old.keep == new.keep {
        keep.old = Some(format!("{} and one a day", old.keep));
    }
    if (new.keep < old.keep || drops_week) && new.dir == old.dir && deleted > 0 {
        keep.cost = Some(Cost::DeletesBackups([(node.clone(), deleted)].into()));
    }

    vec![
        setting("schedule", |timer| Some(timer.schedule.clone())),
        keep,
        setting("dir", |timer| Some(timer.dir.clone())),
        setting("after", |timer| timer.after.as_ref().map(after_checksum)),
    ]
}

/// The action that runs `task` to correct a node that differs from the file. `None`: the task is no
/// correction, but a part of the change itself, such as starting etcd.
pub(super) fn corrective_action(task: &TaskId) -> Option<Action> {
    Some(match (task.step, task.name.as_str()) {
        (_, task_name::ROLL_BACK | task_name::APPLIED) => return None,
        (Step::Certificates, task_name::CA | task_name::CLIENT_CA) => Action::WriteCaFiles,
        (Step::Certificates, _) => Action::WriteCertificates,
        (Step::Install, _) => Action::Install,
        (Step::Configure, task_name::DATA_DIR | task_name::KEY) => Action::SetPermissions,
        (Step::Configure, task_name::ETCDCTL) => Action::ConfigureEtcdctl,
        (Step::Configure, task_name::SETTINGS) => Action::WriteMemberSettings,
        (Step::Configure, task_name::BACKUP_SCHEDULE) => Action::ScheduleBackups,
        (Step::Configure, task_name::LEFTOVERS) => Action::RemoveLeftovers,
        (Step::Configure, name) if task_name::is_departure(name) => Action::RemoveLeftovers,
        (Step::Start, task_name::ENABLED) => Action::Enable,
        _ => return None,
    })
}

/// The action that writes the value of `subject`, if a single action does.
pub(super) fn action_for(subject: &Subject) -> Option<Action> {
    match subject {
        Subject::Setting { .. } => Some(Action::WriteMemberSettings),
        Subject::Ca => Some(Action::WriteCaFiles),
        Subject::Certificate | Subject::CertificateNames => Some(Action::WriteCertificates),
        Subject::BackupTimer | Subject::BackupSetting { .. } => Some(Action::ScheduleBackups),
        Subject::Task { task } => corrective_action(task),
        _ => None,
    }
}

/// The failed probes that none of the node's `values` explains, such as a file's mode.
pub(super) fn drift(facts: &Facts, values: &[Difference]) -> Vec<Difference> {
    let failed = facts.queries.drift.items();
    let unexplained = failed.filter(|(task, _)| !is_explained(task, facts, values));
    unexplained.map(|(task, lines)| failed_probe(task, lines)).collect()
}

/// Whether the plan need not list a failed probe, because it shows the cause.
fn is_explained(task: &TaskId, facts: &Facts, values: &[Difference]) -> bool {
    let Some(action) = corrective_action(task) else { return true };
    let name = task.name.as_str();
    let has_failed = |name: &str| facts.queries.drift.items().any(|(task, _)| task.name == name);

    // Unmasking is the last part of an installation.
    let awaits_package = name == task_name::RELEASE && has_failed(task_name::PACKAGES);
    // This probe also fails for a key that is not on the node yet.
    let awaits_key = action == Action::SetPermissions
        && name == task_name::KEY
        && has_failed(task_name::CLIENT_KEY);
    let awaits_takeover = facts.is_foreign() && !TASKS_AFTER_TAKEOVER.contains(&name);
    let writes_changed_value = !CLIENT_FILE_TASKS.contains(&name)
        && values.iter().any(|value| action_for(&value.subject) == Some(action));

    awaits_package || awaits_key || awaits_takeover || writes_changed_value
}

pub(super) fn failed_probe(task: &TaskId, lines: &[String]) -> Difference {
    // Tasks that serve one purpose get the same words, which a plan shows once.
    let words = match (task.step, task.name.as_str()) {
        (Step::Certificates, task_name::CLIENT_CA) => Some("writes the clients' CA file"),
        (Step::Certificates, task_name::CLIENT_CERT | task_name::CLIENT_KEY) => {
            Some("writes the operator's certificate")
        }
        (Step::Certificates, task_name::ROOT_USER_CERT | task_name::ROOT_USER_KEY) => {
            Some("writes the root user's certificate")
        }
        (
            Step::Install,
            task_name::HOLD_BACK | task_name::LISTS | task_name::PACKAGES | task_name::UNPACK,
        ) => Some("installs etcd"),
        _ => None,
    };

    let line = words.map(str::to_owned).or_else(|| lines.first().cloned());
    let line = line.unwrap_or_else(|| format!("{task} differs"));
    Difference::new(Subject::Task { task: task.clone() }, Some(line), None)
}
