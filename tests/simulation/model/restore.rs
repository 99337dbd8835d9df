//! Models a restore from a snapshot, and the one with which `recover` bumps the revision.

use std::collections::BTreeMap;

use quorate::{
    cluster::{ClusterId, Digest},
    logic::{
        plan::{ChangeKind, Reason},
        script::LocalFile,
        steps::{
            Assignment, Operation,
            backup::snapshot::{Snapshot, SnapshotContent},
        },
        survey::records::RestoreRecord,
    },
};

use super::{
    events::apply_event,
    history::{MAX_RETRIES, heal, up},
    members::{Member, Members},
    names::{RELEASES, restored_cluster},
    operator::{Operator, RunOutcome},
    world::{Address, FOREIGN_CLUSTER, Log, MachineIndex, Unit, World},
};

/// How much a restore raises the revision.
const BUMP: u32 = 100;

#[derive(Default)]
pub(crate) struct Restores {
    /// The operator's backup, and the release that made it.
    pub(crate) snapshot: Option<(Log, usize)>,
    /// Every record that a node ever got.
    pub(crate) records: Vec<RestoreRecord>,
    /// The first log of each restored cluster.
    clusters: BTreeMap<ClusterId, Log>,
    /// Replaced clusters, each with the highest revision that the operator agreed to give up.
    replaced: BTreeMap<u32, u32>,
}

impl Restores {
    pub(crate) fn supersedes(&self, data: &Log) -> bool {
        self.replaced.get(&data.cluster).is_some_and(|revision| data.revision <= *revision)
    }
}

pub(crate) fn back_up(world: &mut World) {
    if let Some(leader) = world.leader() {
        let machine = &world.machines[leader];
        world.restores.snapshot = machine.disk.map(|log| (log, machine.running_release));
    }
}

/// Restores the backup while things go wrong, and then again until it is finished.
pub(crate) fn history(world: &mut World, operator: &mut Operator) {
    let Some((saved, release)) = world.restores.snapshot else { return };
    let mut snapshot = snapshot(release);
    // quorate has to recognize restored data that no client has changed.
    snapshot.content.revision = (saved.revision + BUMP).into();
    let restore = Operation::Restore(snapshot);
    let mut is_done = false;
    for _ in 0..world.random.below(3) {
        operator.request.operation.clone_from(&restore);
        is_done = up(world, operator, 1) == RunOutcome::NoChanges;
        operator.request.operation = Operation::Apply;
        if is_done || world.failure.is_some() {
            break;
        }
        let event = ["power cut", "is off", "does not reach", "hangs"][world.random.below(4)];
        apply_event(world, operator, Some(event));
        world.write();
        if world.random.one_in(2) {
            up(world, operator, 3);
        }
    }
    heal(world, operator);
    for _ in 0..MAX_RETRIES {
        if is_done || world.failure.is_some() {
            break;
        }
        operator.request.operation.clone_from(&restore);
        let ended = up(world, operator, usize::MAX);
        operator.follow_advice(ended);
        is_done = ended == RunOutcome::NoChanges;
        // The operator agrees to everything but replacing someone else's cluster.
        if matches!(
            ended,
            RunOutcome::Refused(Reason::ForeignData { .. } | Reason::ConfirmCluster(_))
        ) {
            return;
        }
    }
    let serving = world.leader().and_then(|node| world.log(node));
    let is_restored = |log: &Log| {
        log.writes & saved.writes == saved.writes
            && world.restores.clusters.values().any(|first| first.cluster == log.cluster)
    };
    if !is_done || !serving.is_some_and(is_restored) {
        return world.fail("24: running the restore again does not finish it");
    }
    operator.request.operation = Operation::Apply;
    // A run that only finishes an earlier restore leaves a pending upgrade to `up`.
    let has_only_finished = !operator.report.finished.contains(&ChangeKind::Restore);
    for _ in (0..MAX_RETRIES).filter(|_| has_only_finished) {
        match up(world, operator, usize::MAX) {
            RunOutcome::NoChanges => break,
            ended => operator.follow_advice(ended),
        }
    }
    let before = world.file_versions.len();
    if up(world, operator, usize::MAX) != RunOutcome::NoChanges
        || world.file_versions.len() > before
    {
        world.fail("25: after a restore, `up` has something left to do");
    }
}

pub(crate) fn snapshot(release: usize) -> Snapshot {
    let file = LocalFile {
        path: "backup.db".into(),
        name: String::new(),
        bytes: 0,
        digest: Digest::of(b""),
    };
    let content = SnapshotContent {
        revision: 1,
        version: Some(RELEASES[release]),
        members: Vec::new(),
        alarms: [].into(),
    };
    Snapshot { file, content, authentication: None, cluster: None, taken_unix: None }
}

/// The operator confirms the plan, and stops the members that it leaves behind, as it advises.
pub(crate) fn check_start(world: &mut World, operator: &Operator) {
    let is_unfinished = |node: MachineIndex| {
        let record = world.machines[node].restored.map(|index| &world.restores.records[index]);
        record.is_some_and(|record| record.pending.is_some())
    };
    let mut nodes = operator.file.iter().filter_map(|address| world.machine(*address));
    if world.quiet && world.leader().is_some() && nodes.all(is_unfinished) {
        world
            .fail("26: an unfinished restore starts over, although clients already use its result");
    }
    for machine in world.machines.iter_mut().filter(|m| !operator.file.contains(&m.address)) {
        (machine.unit, machine.enabled, machine.leader) = (Unit::Stopped, false, None);
        world.disturbed = true;
    }
    world.settle();
}

pub(crate) fn replace_data(
    world: &mut World,
    operator: &Operator,
    node: MachineIndex,
    assignment: &Assignment,
) -> bool {
    let (Some(record), Some((saved, _))) = (&assignment.restore, world.restores.snapshot) else {
        return false;
    };
    let mut nodes = operator.file.iter().filter_map(|address| world.machine(*address));
    if nodes.any(|node| world.machines[node].staged != Some(record.cluster)) {
        world.fail("27: a member stops before every node has the restored data");
    }
    for log in world.machines.iter().filter_map(|machine| machine.disk) {
        world.restores.replaced.insert(log.cluster, u32::MAX);
    }
    if world.log(node).is_some_and(|log| log.cluster == FOREIGN_CLUSTER) {
        world.fail("6: data that is needed moves aside");
    }
    install(world, node, record, &operator.file, saved);
    let new = world.restores.clusters[&record.cluster].cluster;
    world.restores.replaced.retain(|cluster, _| ![new, FOREIGN_CLUSTER].contains(cluster));
    // The operator has agreed to the outage, and to the loss of later writes.
    (world.disturbed, world.lost, world.exceeded_quota) = (true, 0, None);
    world.acknowledged &= saved.writes;
    world.settle();
    true
}

pub(crate) fn finish(world: &mut World, node: MachineIndex, assignment: &Assignment) {
    if let Some(record) = &assignment.restore {
        write_record(world, node, RestoreRecord { pending: None, ..record.clone() });
    }
}

/// `--force-new-cluster`, and then a restore of the survivor's own data if its etcd can bump the revision.
pub(crate) fn continue_alone(world: &mut World, node: MachineIndex, assignment: &Assignment) {
    let units: Vec<_> = world.machines.iter().map(|machine| machine.unit).collect();
    world.start_alone(node);
    let survivor = world.machines[node];
    let (Some(record), Some(kept), true) =
        (&assignment.restore, survivor.disk, survivor.is_running())
    else {
        return;
    };
    world.restores.replaced.insert(kept.cluster, kept.revision);
    install(world, node, record, &[survivor.address], kept);
    // The other members may not have noticed their removal in the short time before the restore.
    if world.random.one_in(2) {
        for other in (0..units.len()).filter(|other| *other != node) {
            world.machines[other].unit = units[other];
        }
    }
    world.start(node);
}

/// Restores the database of a member whose log etcd refuses.
pub(crate) fn recover_damaged_data(world: &mut World, node: MachineIndex, assignment: &Assignment) {
    let survivor = world.machines[node];
    let (Some(record), Some(kept)) = (&assignment.restore, survivor.disk) else {
        return world.fail("23: a damaged member continues without a restore");
    };
    world.restores.replaced.insert(kept.cluster, kept.revision);
    install(world, node, record, &[survivor.address], kept);
    // The operator has agreed to the loss of the writes that this database lacks.
    (world.disturbed, world.lost) = (true, 0);
    world.acknowledged &= kept.writes;
    world.start(node);
}

/// Stops etcd, and gives the node `data` as a member of the record's cluster.
fn install(
    world: &mut World,
    node: MachineIndex,
    record: &RestoreRecord,
    file: &[Address],
    data: Log,
) {
    let nth = world.restores.clusters.len();
    let first = *world.restores.clusters.entry(record.cluster).or_insert_with(|| {
        let mut members = Members::default();
        for address in file {
            world.last_id += 1;
            members.add(Member {
                id: world.last_id,
                address: *address,
                started: true,
                learner: false,
            });
        }
        let (cluster, revision) = (restored_cluster(nth, record.cluster), data.revision + BUMP);
        Log { cluster, term: 1, index: 1, revision, members, damaged: false, ..data }
    });
    let machine = &mut world.machines[node];
    let listed = first.members.all().iter().find(|member| member.address == machine.address);
    machine.disk = listed.map(|member| Log { member: member.id, ..first });
    (machine.unit, machine.leader, machine.unmounted) = (Unit::Stopped, None, None);
    write_record(world, node, record.clone());
}

fn write_record(world: &mut World, node: MachineIndex, record: RestoreRecord) {
    world.machines[node].restored = Some(world.restores.records.len());
    world.restores.records.push(record);
}
