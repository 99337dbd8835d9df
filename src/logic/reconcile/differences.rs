//! Every way in which a cluster differs from its file, whether or not a plan removes it.

use std::collections::BTreeMap;

use crate::{
    cluster::{Address, Cluster, EtcdVersion, Member, MemberName, backup::BackupPolicy},
    event::{Step, TaskId, observation::KnownMember},
    logic::{
        plan::Action,
        record::change::{Cost, Difference, Subject},
        script::task_name,
        steps::{
            ExistingCluster, NodeInputs, Role, SurveyedNode,
            backup::schedule,
            configure::{client_address, env_file},
        },
        survey::{Facts, facts::Replacement, records::InstalledSchedule, settings},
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
    let members = cluster.members.iter().filter_map(|member| {
        let node = surveys.get(&member.name)?;
        let is_member = matches!(existing.role(&member.name), Role::Member(_));
        let values = || values(cluster, member, node, node.inputs.etcd.version);
        is_member.then(|| [values(), super::firewall::clients(&member.name, node)].concat())
    });
    let mut all = member_list(cluster, existing);
    for difference in members.flatten() {
        merge(&mut all, difference);
    }
    all
}

/// Adds a difference, or only its node and cost if another node has the same one.
pub(super) fn merge(all: &mut Vec<Difference>, new: Difference) {
    let Some(known) = all.iter_mut().find(|known| known.is_same(&new)) else {
        return all.push(new);
    };
    known.only_on.extend(new.only_on);
    match (&mut known.cost, new.cost) {
        (Some(Cost::DeletesBackups(known)), Some(Cost::DeletesBackups(new))) => known.extend(new),
        (known, new @ Some(Cost::DeletesBackups(_))) => *known = new,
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
    let runs = facts.running.as_ref().and_then(|etcd| etcd.version).or(facts.installed);
    // If someone else's etcd already runs that release, a takeover changes only its path, which is
    // not reported as a new version.
    let has = |new| runs == Some(new) && (facts.upstream == Some(new) || facts.is_foreign());
    if let Some(new) = inputs.etcd.version.filter(|new| !has(*new)) {
        let old = runs.map(|old| old.to_string());
        all.push(Difference::new(Subject::EtcdVersion, old, Some(new.to_string())));
    }
    if facts.data.is_none() && !facts.is_foreign() {
        return all;
    }
    all.extend(changed_settings(&facts.before_data_move(cluster), member, facts, &inputs));
    // A takeover keeps the certificates, and only gives them quorate's paths.
    if !facts.is_foreign()
        && let Some(tls) = facts.tls.as_ref()
    {
        for (subject, change) in
            [(Subject::Ca, &tls.ca_change), (Subject::Certificate, &tls.certificate_change)]
        {
            all.extend(change.clone().map(|Replacement { old, new, expiries }| Difference {
                expiries: Some(expiries),
                ..Difference::new(subject, old, Some(new))
            }));
        }
        if !tls.new_names.is_empty() {
            let names = tls.new_names.iter().map(String::as_str).collect::<Vec<_>>().join(", ");
            all.push(Difference::new(Subject::CertificateNames, None, Some(names)));
        }
    }
    let wal_dir = facts.process.iter().filter(|_| facts.is_foreign()).flat_map(|p| &p.wal_dir);
    all.extend(wal_dir.map(|dir| {
        Difference::new(Subject::Setting { flag: "wal-dir".to_owned() }, Some(dir.clone()), None)
    }));
    all.extend(facts.previous_data_dir.as_ref().map(|previous| {
        let [old, new] = [&previous.dir, &cluster.data_dir].map(|dir| dir.display().to_string());
        Difference::new(Subject::DataDir, Some(old), Some(new))
    }));
    all
}

pub(super) fn flag(variable: &str) -> String {
    variable.trim_start_matches("ETCD_").to_ascii_lowercase().replace('_', "-")
}

fn changed_settings(
    cluster: &Cluster,
    member: &Member,
    facts: &Facts,
    inputs: &NodeInputs,
) -> Vec<Difference> {
    let old = |key: &str| match &facts.process {
        Some(process) => process.setting(key),
        None => env_file::value(facts, key),
    };
    let wanted = env_file::planned_settings(cluster, member, facts, inputs);
    let wanted = wanted.iter().map(|(key, value)| (key.as_ref(), Some(value.as_str())));
    // A running process has no empty settings.
    let is_running = facts.process.is_some();
    let wanted = wanted.map(|(key, new)| (key, new.filter(|new| !is_running || !new.is_empty())));
    let dropped = env_file::removed_keys(facts, inputs).map(|key| (key.as_str(), None));
    // Some differences are not listed: bootstrap settings, the managed settings that every takeover
    // replaces, three of the four URLs that change with a new address, and the paths of the pair that
    // comes with a CA for clients.
    let has_moved = super::address::old_address(member, facts).is_some();
    let has_client_address = inputs.client_address.or(client_address::on_node(facts)).is_some();
    let is_implied = |key: &str| {
        if has_client_address && key == client_address::ADVERTISE {
            return false;
        }
        settings::is_bootstrap_setting(key)
            || matches!(key, "ETCD_CLIENT_CERT_FILE" | "ETCD_CLIENT_KEY_FILE")
                && inputs.etcd.client_ca.is_some()
            || facts.is_foreign() && settings::is_managed(key)
            || has_moved
                && key.ends_with("_URLS")
                && key != "ETCD_LISTEN_PEER_URLS"
                && settings::is_managed(key)
    };
    let changed = wanted.chain(dropped).filter(|(key, new)| old(key) != *new && !is_implied(key));
    changed
        .map(|(key, new)| {
            let [old, new] = [old(key), new].map(|value| value.map(str::to_owned));
            Difference::new(Subject::Setting { flag: flag(key) }, old, new)
        })
        .collect()
}

fn backups(node: &MemberName, facts: &Facts, inputs: &NodeInputs) -> Vec<Difference> {
    let wanted = inputs.etcd.backup.as_ref().map(|policy| {
        let BackupPolicy { schedule, keep, dir, .. } = policy.clone();
        InstalledSchedule {
            schedule,
            keep,
            dir,
            after: schedule::after_command(policy),
            prunable: 0,
        }
    });
    let (old, new) = (facts.backup_schedule.as_ref(), wanted.as_ref());
    let setting = |key: &str, value: fn(&InstalledSchedule) -> Option<String>| {
        let subject = Subject::BackupSetting { key: key.to_owned() };
        Difference::new(subject, old.and_then(value), new.and_then(value))
    };
    let after = setting("after", |timer| timer.after.clone());
    let mut all = match old.zip(new) {
        None => {
            let summary = |timer: &InstalledSchedule| {
                format!("{}, keep {} in {}", timer.schedule, timer.keep, timer.dir)
            };
            let timer = Difference::new(Subject::BackupTimer, old.map(summary), new.map(summary));
            [timer].into_iter().chain(new.map(|_| after)).collect()
        }
        Some((old, new)) => {
            let mut keep = setting("keep", |timer| Some(timer.keep.to_string()));
            let deleted = (old.prunable + 1).saturating_sub(new.keep);
            if new.keep < old.keep && new.dir == old.dir && deleted > 0 {
                keep.cost = Some(Cost::DeletesBackups([(node.clone(), deleted)].into()));
            }
            let schedule = setting("schedule", |timer| Some(timer.schedule.clone()));
            vec![schedule, keep, setting("dir", |timer| Some(timer.dir.clone())), after]
        }
    };
    all.retain(|difference| difference.old != difference.new);
    all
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
    let has_failed = |name: &str| facts.drift.iter().flatten().any(|(task, _)| task.name == name);
    let is_explained = |task: &TaskId| {
        let Some(action) = corrective_action(task) else { return true };
        // Unmasking is the last part of an installation.
        if task.name == task_name::RELEASE && has_failed(task_name::PACKAGES) {
            return true;
        }

        // This probe also fails for a key that is not on the node yet.
        let awaits_key = has_failed(task_name::CLIENT_KEY);
        awaits_key && action == Action::SetPermissions && task.name == task_name::KEY
            || facts.is_foreign() && !TASKS_AFTER_TAKEOVER.contains(&task.name.as_str())
            || !CLIENT_FILE_TASKS.contains(&task.name.as_str())
                && values.iter().any(|value| action_for(&value.subject) == Some(action))
    };
    let unexplained = facts.drift.iter().flatten().filter(|(task, _)| !is_explained(task));
    unexplained.map(|(task, lines)| failed_probe(task, lines)).collect()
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
