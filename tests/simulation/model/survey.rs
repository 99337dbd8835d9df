//! Produces `Facts` from the model. Interpreting them is left to the product.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use quorate::{
    cluster::{Cluster, Etcd, MemberName, backup::BackupPolicy},
    logic::{
        plan::{CertificateState, Trust},
        reconcile::addresses_to_query,
        script::{Step, TaskId, layout, task_name},
        side_ports::{METRICS_FLAG, METRICS_URL},
        steps::{NodeInputs, SurveyedNode},
        survey::{
            Answer, Facts, MemberAnswer,
            facts::{Data, OtherDataDir, Replacement, Tls},
            process::{Process, UNIT},
            records::{InstalledSchedule, TimerState},
        },
    },
};

use super::{
    features, firewall, foreign,
    names::{RELEASES, SAMPLE, address_of, cluster_id, data_dir, host, member_id, member_list},
    operator::Operator,
    start_over, tls_move,
    world::{Machine, MachineIndex, Query, Settings, Unit, World},
};

const PEER_URLS: &str = "ETCD_INITIAL_ADVERTISE_PEER_URLS";
const QUOTA: &str = "ETCD_QUOTA_BACKEND_BYTES";

/// As far as they show that a member has quorate's TLS.
const TLS_SETTINGS: [(&str, &str); 5] = [
    ("ETCD_LISTEN_PEER_URLS", "https://0.0.0.0:2380"),
    ("ETCD_LISTEN_CLIENT_URLS", "https://0.0.0.0:2379"),
    ("ETCD_CERT_FILE", layout::CERT),
    ("ETCD_PEER_CERT_FILE", layout::CERT),
    ("ETCD_CLIENT_CERT_AUTH", "true"),
];

/// Each new set of settings doubles the quota.
fn quota_bytes(setup: u8) -> u64 {
    1 << (20 + setup.min(40))
}

impl Operator {
    pub(crate) fn survey(
        &self,
        world: &World,
        cluster: &Cluster,
    ) -> BTreeMap<MemberName, SurveyedNode> {
        let mut etcd = Etcd {
            version: (!world.uses_packages).then(|| RELEASES[self.release]),
            ..Etcd::default()
        };
        etcd.settings
            .insert("quota-backend-bytes".into(), quota_bytes(self.settings_version).to_string());
        if self.firewall.is_some() {
            etcd.settings.insert(METRICS_FLAG.into(), METRICS_URL.into());
        }
        features::configure(world, self, &mut etcd);
        let (etcd, request) = (Arc::new(etcd), Arc::new(self.request.clone()));
        let (mut reached, mut unreachable) = (Vec::new(), Vec::new());
        for (member, address) in cluster.members.iter().zip(&self.file) {
            match world.machine(*address).filter(|node| world.is_surveyed(*node)) {
                Some(node) => reached.push((member.name.clone(), node)),
                None => unreachable.push(member.name.clone()),
            }
        }
        let mut all = BTreeMap::new();
        for (name, node) in reached {
            let mut facts = files_and_unit(world, node, &etcd);
            self.examine(world, node, &mut facts);
            firewall::survey(world, node, &self.file, &mut facts);
            foreign::disguise(world, node, &mut facts);
            facts.queries.attempt = Answer::or_absent(start_over::survey(world, node));
            tls_move::add_progress(&world.machines[node], &mut facts);
            if facts.owner().is_some() {
                let known = self.known.as_ref();
                let others = addresses_to_query(cluster, &facts, known, &unreachable, self.rules);
                let others = others.into_iter().filter_map(|to| world.listener(address_of(to)));
                let others = others.filter(|other| world.can_query(node, *other));
                facts.queries.remote_members =
                    Answer::Found(others.filter_map(|other| status(world, other)).collect());
            }
            let request = Arc::clone(&request);
            let inputs = NodeInputs {
                etcd: Arc::clone(&etcd),
                backup: cluster.backup.clone(),
                request,
                ..NodeInputs::default()
            };
            let mut surveyed = SurveyedNode { facts, inputs };
            features::survey(world, self, node, &mut surveyed);
            all.insert(name, surveyed);
        }
        all
    }

    fn examine(&self, world: &World, node: MachineIndex, facts: &mut Facts) {
        let machine = &world.machines[node];
        let Some(log) = &machine.disk else {
            if machine.already_bootstrapped && machine.unit == Unit::Failed {
                let line = "member 8e9e05c52164694d has already been bootstrapped";
                facts.queries.inspection.failures.push(line.to_owned());
            }
            return;
        };
        facts.data = Some(Data::Member(member_id(log.member), cluster_id(log.cluster)));
        let previous = |data| OtherDataDir {
            dir: data_dir(machine.data_dir),
            data,
            db_bytes: None,
            copy_kib: None,
        };
        facts.previous_data_dir =
            facts.data.filter(|_| machine.data_dir != self.data_dir).map(previous);
        facts.never_written = !machine.is_active() && log.revision == 1;
        facts.queries.tls = Answer::Found(self.tls(world, node));
        facts.queries.drift = Answer::Found(self.drift(machine));
        let revision =
            (world.timeout != Some((node, Query::Revision))).then(|| log.revision.into());
        if !machine.is_running() {
            facts.queries.inspection.revision = revision;
            // Only etcd can tell, and only when it starts.
            if log.damaged
                && machine.unit == Unit::Failed
                && !World::is_invalid(machine.running_settings)
            {
                facts.queries.inspection.failures.push("walpb: crc mismatch".to_owned());
            }
            return;
        }
        facts.queries.inspection.ca_changed = machine.trusted_cas != machine.running_trusted_cas;
        let accepts_us = machine.running_trusted_cas & 1 << self.ca != 0;
        let distrust = (!accepts_us).then(|| "unknown certificate authority".to_owned());
        facts.queries.running = Answer::or_unknown(status(world, node).map(|etcd| MemberAnswer {
            has_other_ca: distrust.is_some(),
            tls_error: distrust,
            ..etcd
        }));
        let has_list = facts.running().is_some_and(|etcd| !etcd.members.is_empty());
        if !has_list && accepts_us && responds(world, node) {
            facts.queries.peer_members = Answer::Found(member_list(&log.members));
            facts.queries.inspection.revision = revision.filter(|_| facts.running().is_none());
        }
    }

    fn tls(&self, world: &World, node: MachineIndex) -> Tls {
        let (machine, ours) = (&world.machines[node], self.cas());
        let others = (0..8).filter(|ca| machine.trusted_cas & !ours & 1 << ca != 0);
        let replacement = |old: u8, new: u8| {
            (old != new).then(|| Replacement {
                old: Some(old.to_string()),
                new: new.to_string(),
                expiries: <_>::default(),
            })
        };
        Tls {
            ca_change: replacement(machine.trusted_cas, ours),
            certificate_change: replacement(machine.certificate, self.certificate),
            trust: match machine.trusted_cas {
                accepts if accepts != 0 && accepts & 1 << self.ca == 0 => Trust::Old,
                accepts if accepts & !ours == 0 => Trust::New,
                _ => Trust::Both,
            },
            certificate: if world.is_expired(node) || machine.trusted_cas == 0 {
                CertificateState::Unusable
            } else if machine.signed_by != self.ca {
                CertificateState::OldCa
            } else if machine.certificate == self.certificate {
                CertificateState::Current
            } else {
                CertificateState::Differs
            },
            has_same_cas: machine.trusted_cas == ours,
            keeps_old_ca: machine.signed_by != self.ca && ours & 1 << machine.signed_by != 0,
            is_server_only: false,
            other_cas: others.map(|ca: u8| ca.to_string()).collect(),
            other_client_cas: BTreeSet::new(),
            local_names: BTreeSet::new(),
            other_names: BTreeSet::new(),
            new_names: BTreeSet::new(),
        }
    }

    pub(crate) fn drift(&self, machine: &Machine) -> BTreeMap<TaskId, Vec<String>> {
        let written = (machine.settings_version, machine.listen_address)
            == (self.settings_version, machine.address);
        let probes = [
            (Step::Certificates, "ca", machine.trusted_cas == self.cas()),
            (Step::Certificates, "certificate", machine.certificate == self.certificate),
            (Step::Configure, "settings", written),
            (Step::Configure, "backup-schedule", machine.keep == self.keep),
            (Step::Start, "enabled", machine.enabled),
            (Step::Start, "finish", machine.replaced.is_none()),
            (
                Step::Start,
                task_name::STARTED,
                machine.runs_as(self.settings_version, machine.address),
            ),
        ];
        let failed = probes.iter().filter(|(.., holds)| !holds);
        failed.map(|(step, name, _)| (TaskId::new(*step, name), Vec::new())).collect()
    }
}

fn files_and_unit(world: &World, node: MachineIndex, etcd: &Etcd) -> Facts {
    let machine = &world.machines[node];
    let addresses = [machine.address].into_iter().chain(machine.second_address);
    let installed = machine.installed.then(|| RELEASES[machine.release]);
    let (key, value) = match machine.unit {
        Unit::Running if machine.ready => ("ActiveState", "active"),
        Unit::Running => ("ActiveState", "activating"),
        Unit::Stopped => ("ActiveState", "inactive"),
        Unit::Failed => ("Result", "exit-code"),
    };
    let process = || Process {
        pid: 1,
        executable: if world.uses_packages { "/usr/bin/etcd" } else { "/opt/etcd/current/etcd" }
            .to_owned(),
        unit: Some(UNIT.to_owned()),
        settings: [
            (PEER_URLS.to_owned(), host(machine.running_address).peer_url.clone()),
            (QUOTA.to_owned(), quota_bytes(machine.running_settings).to_string()),
        ]
        .into_iter()
        .chain(TLS_SETTINGS.map(|(key, value)| (key.to_owned(), value.to_owned())))
        .collect(),
        ignores_env_file: false,
        ..Process::default()
    };
    let in_fstab = world.uses_fstab && machine.unmounted.is_some();
    Facts {
        addresses: addresses.map(|address| host(address).member.address.ip()).collect(),
        installed,
        upstream: installed.filter(|_| !world.uses_packages),
        offered: etcd.version.or(Some(RELEASES[world.package.unwrap_or(machine.release)])),
        unit: entry(key, value),
        process: machine.is_running().then(process),
        settings_lines: settings_lines(machine),
        unmounted: in_fstab.then(|| "/var/lib/etcd".to_owned()),
        interrupted: machine.replaced.is_some(),
        applied: machine.applied.map(|note| world.file_versions[note].0.clone()),
        replaced: machine.applied.map_or(Vec::new(), |note| world.file_versions[note].1.clone()),
        backup_timer: machine.keep.and_then(|_| TimerState::parse("0 ok")),
        backup_schedule: machine.keep.map(|keep| {
            let policy = BackupPolicy { keep, keeps_week: false, ..BackupPolicy::default() };
            InstalledSchedule { policy, prunable: keep }
        }),
        restored: machine.restored.map(|index| world.restores.records[index].clone()),
        ..Facts::default()
    }
}

fn entry(key: &str, value: &str) -> BTreeMap<String, String> {
    let mut map = BTreeMap::new();
    map.insert(key.to_owned(), value.to_owned());
    map
}

fn settings_lines(machine: &Machine) -> Vec<String> {
    let (state, members) = match machine.settings {
        Settings::Unwritten => return Vec::new(),
        Settings::New(_) => ("new", "itself,others"),
        Settings::Join(_) => ("existing", "itself,others"),
        Settings::Joined => ("existing", "itself"),
    };
    vec![
        format!("{PEER_URLS}={}", host(machine.listen_address).peer_url),
        format!("{QUOTA}={}", quota_bytes(machine.settings_version)),
        format!("ETCD_INITIAL_CLUSTER={members}"),
        format!("ETCD_INITIAL_CLUSTER_STATE={state}"),
        format!("ETCD_INITIAL_CLUSTER_TOKEN={}", SAMPLE.token),
    ]
}

fn responds(world: &World, node: MachineIndex) -> bool {
    let machine = &world.machines[node];
    machine.is_listening()
        && !machine.hangs
        && !world.is_expired(node)
        && world.timeout != Some((node, Query::Status))
}

/// etcd answers clients only once it has found a quorum. A learner answers nothing but its status.
fn status(world: &World, node: MachineIndex) -> Option<MemberAnswer> {
    let machine = &world.machines[node];
    let log = world.log(node).filter(|_| machine.ready && responds(world, node))?;
    let learns = log.members.get(log.member).is_some_and(|member| member.learner);
    let quorum = machine.leader.is_some() && !learns;
    let has_shrunk =
        world.compacted && machine.defragmented_at.is_some() && !world.has_large_values;
    let (cluster, id) = (cluster_id(log.cluster), member_id(log.member));
    let mut answer = MemberAnswer {
        raft_index: Some(log.index.into()),
        members: if quorum { member_list(&log.members) } else { Vec::new() },
        leader: machine.leader.and_then(|leader| Some(member_id(world.log(leader)?.member))),
        serves_reads: quorum,
        revision: Some(log.revision.into()),
        db_bytes: world.exceeded_quota.filter(|_| !has_shrunk).map_or(0, quota_bytes),
        ..MemberAnswer::new("n".parse().unwrap(), cluster, id, RELEASES[machine.running_release])
    };
    if world.exceeded_quota.is_some() {
        answer.add_error("NOSPACE".to_owned());
    }
    Some(answer)
}
