//! Machines with disks, a network between them, and etcd on them.

use quorate::{
    cluster::ClusterId,
    logic::survey::records::{FileVersion, ReplacedValue},
};

use super::{
    features::Features, firewall::Firewalls, members::Members, names::cluster_id, operator::Crash,
    random::Random, restore::Restores, tls_move::MoveRecord,
};

pub(crate) type Address = u8;
/// A cluster that is not the operator's.
pub(crate) const FOREIGN_CLUSTER: u32 = 0;
/// A machine's place in the world.
pub(crate) type MachineIndex = usize;

#[expect(clippy::struct_excessive_bools, reason = "each can change by itself")]
pub(crate) struct World {
    pub(crate) random: Random,
    pub(crate) machines: Vec<Machine>,
    /// A bit for each write that a client was told is safe.
    pub(crate) acknowledged: u64,
    /// Acknowledged writes that no client can read any more.
    pub(crate) lost: u64,
    pub(crate) writes: u32,
    pub(crate) term: u32,
    /// etcd up to 3.5.16 adds no member while any is down; later ones need a quorum.
    pub(crate) strict: bool,
    /// A disk went back in time: a quorum no longer proves that all writes are there.
    pub(crate) rolled_back: bool,
    /// Addresses changed again while quorate was halfway through a move.
    pub(crate) moved_twice: bool,
    pub(crate) last_id: u32,
    /// The cluster needs manual repair.
    pub(crate) needs_manual_repair: bool,
    /// The database is larger than the quota of these settings and all before.
    pub(crate) exceeded_quota: Option<u8>,
    /// Certificates before this one have expired.
    pub(crate) valid_from: u8,
    /// All machines work, and since the last plan only quorate has changed anything.
    pub(crate) quiet: bool,
    /// Nothing else happens while quorate runs.
    pub(crate) faults_disabled: bool,
    /// A member has failed during this run, through no fault of quorate's.
    pub(crate) disturbed: bool,
    pub(crate) crash: Crash,
    /// The user asks quorate to stop after that many actions.
    pub(crate) stop: Option<u32>,
    pub(crate) timeout: Option<(MachineIndex, Query)>,
    /// etcd rejects wrong settings on scratch data already, not only on the real data.
    pub(crate) rehearsal_detects_errors: bool,
    /// A data disk that is not mounted shows in fstab.
    pub(crate) uses_fstab: bool,
    /// The file names no release, and each machine has its distribution's package.
    pub(crate) uses_packages: bool,
    /// The release that apt would install, if it is not each machine's own.
    pub(crate) package: Option<usize>,
    /// Every note about the applied cluster file that a node ever got.
    pub(crate) file_versions: Vec<(FileVersion, Vec<ReplacedValue>)>,
    pub(crate) restores: Restores,
    pub(crate) firewalls: Firewalls,
    pub(crate) features: Features,
    /// The database that a move to TLS has copied to the operator's computer.
    pub(crate) fetched: Option<Log>,
    /// Someone else's unit is called `etcd.service`, so the survey sees it even while it is stopped.
    pub(crate) shares_unit_name: bool,
    /// Old revisions are gone, so a defragmentation frees space.
    pub(crate) compacted: bool,
    /// The current values fill the database, so that no compaction helps.
    pub(crate) has_large_values: bool,
    /// The Unix time at which the current run started.
    pub(crate) now_unix: i64,
    /// The first violated invariant.
    pub(crate) failure: Option<&'static str>,
    pub(crate) trace: Option<Vec<String>>,
}

#[derive(Clone, Copy, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each can change by itself")]
pub(crate) struct Machine {
    pub(crate) address: Address,
    pub(crate) second_address: Option<Address>,
    pub(crate) powered_on: bool,
    /// quorate can log in.
    pub(crate) reachable: bool,
    /// Machines that it has no connection to, as bits.
    pub(crate) cut_links: u16,
    pub(crate) disk: Option<Log>,
    /// The data directory's disk, while it is not mounted.
    pub(crate) unmounted: Option<Log>,
    /// An old copy of the disk.
    pub(crate) backup: Option<Log>,
    pub(crate) unit: Unit,
    pub(crate) enabled: bool,
    /// The disk hangs: connections stay open, but etcd writes and answers nothing.
    pub(crate) hangs: bool,
    pub(crate) leader: Option<MachineIndex>,
    pub(crate) settings: Settings,
    /// The address that they name.
    pub(crate) listen_address: Address,
    /// Which settings it has, and which the running etcd has read.
    pub(crate) settings_version: u8,
    pub(crate) running_settings: u8,
    pub(crate) certificate: u8,
    /// The CA that signed it, and those that are accepted: as bits, in the file and by etcd.
    pub(crate) signed_by: u8,
    pub(crate) trusted_cas: u8,
    pub(crate) running_trusted_cas: u8,
    /// The release that is installed, and the one that runs.
    pub(crate) release: usize,
    pub(crate) running_release: usize,
    /// quorate said that nothing is left to do here.
    pub(crate) converged: bool,
    pub(crate) installed: bool,
    /// The address that the running etcd has read.
    pub(crate) running_address: Address,
    /// etcd has found a quorum since it started.
    pub(crate) ready: bool,
    /// At its last start, a peer told etcd that this member had joined before.
    pub(crate) already_bootstrapped: bool,
    /// The files that an unfinished switch has replaced.
    pub(crate) replaced: Option<Files>,
    /// An index into [`World::file_versions`].
    pub(crate) applied: Option<usize>,
    /// The cluster file with which quorate last changed it.
    pub(crate) file: u64,
    /// An index into [`Restores::records`].
    pub(crate) restored: Option<usize>,
    /// The cluster for which restored data waits beside the data in use.
    pub(crate) staged: Option<ClusterId>,
    /// The start of the last run that defragmented the member.
    pub(crate) defragmented_at: Option<i64>,
    /// How many backups its timer keeps, if it has one.
    pub(crate) keep: Option<u32>,
    /// Which directory has the data.
    pub(crate) data_dir: u8,
    pub(crate) owner: Owner,
    /// A run has stopped an earlier attempt here, and has not renamed its data yet.
    pub(crate) has_attempt_note: bool,
    pub(crate) tls_move: Option<MoveRecord>,
}

/// Whose unit starts etcd on a machine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Owner {
    #[default]
    Quorate,
    /// Someone else's, with certificates from the CA in the file.
    Foreign,
    /// Someone else's, whose peers have made their own certificates.
    AutoTls,
    Plain,
}

impl Owner {
    /// Members talk to each other only if they agree in this.
    pub(crate) fn has_tls_from_ca(self) -> bool {
        matches!(self, Self::Quorate | Self::Foreign)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Unit {
    #[default]
    Stopped,
    Running,
    Failed,
}

/// A part of a survey that can time out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Query {
    Survey,
    Status,
    Revision,
}

/// The fields of a [`Machine`] that a switch replaces.
#[derive(Clone, Copy)]
pub(crate) struct Files {
    pub(crate) settings_version: u8,
    pub(crate) listen_address: Address,
    pub(crate) trusted_cas: u8,
    pub(crate) release: usize,
}

/// What etcd does without data. The bits are peer URLs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Settings {
    #[default]
    Unwritten,
    New(u32),
    Join(u32),
    Joined,
}

/// A data directory. Its content is the entries up to `index`, the last of which is of `term`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Log {
    pub(crate) cluster: u32,
    pub(crate) member: u32,
    pub(crate) term: u32,
    pub(crate) index: u32,
    pub(crate) revision: u32,
    pub(crate) writes: u64,
    pub(crate) members: Members,
    /// etcd refuses to start with it.
    pub(crate) damaged: bool,
}

impl Machine {
    pub(crate) fn new(address: Address) -> Self {
        Self {
            address,
            listen_address: address,
            powered_on: true,
            reachable: true,
            ..Self::default()
        }
    }

    /// etcd runs with these settings, and with the CA file and the release that are in place.
    pub(crate) fn runs_as(&self, setup: u8, address: Address) -> bool {
        self.is_running()
            && (self.running_settings, self.running_address) == (setup, address)
            && (self.running_trusted_cas, self.running_release) == (self.trusted_cas, self.release)
    }

    /// Returns the files that were in place.
    pub(crate) fn swap_files(&mut self, files: Files) -> Files {
        let Self {
            settings_version: setup,
            listen_address: listens,
            trusted_cas: accepts,
            release,
            ..
        } = *self;
        (self.settings_version, self.listen_address) =
            (files.settings_version, files.listen_address);
        (self.trusted_cas, self.release) = (files.trusted_cas, files.release);
        Files { settings_version: setup, listen_address: listens, trusted_cas: accepts, release }
    }

    pub(crate) fn has_address(&self, address: Address) -> bool {
        self.address == address || self.second_address == Some(address)
    }

    /// An etcd whose address is gone is stranded: it reaches nobody, and nobody reaches it.
    pub(crate) fn is_listening(&self) -> bool {
        self.is_running() && self.has_address(self.running_address)
    }

    pub(crate) fn is_active(&self) -> bool {
        self.is_running() && self.ready
    }

    pub(crate) fn is_running(&self) -> bool {
        self.powered_on && matches!(self.unit, Unit::Running)
    }
}

impl World {
    pub(crate) fn new(mut random: Random, machines: Address) -> Self {
        let strict = random.one_in(2);
        let machines = (0..machines).map(Machine::new);
        Self {
            rehearsal_detects_errors: random.one_in(2),
            uses_fstab: random.one_in(2),
            random,
            disturbed: false,
            crash: None,
            stop: None,
            timeout: None,
            file_versions: Vec::new(),
            restores: Restores::default(),
            firewalls: Firewalls::default(),
            features: Features::default(),
            fetched: None,
            shares_unit_name: false,
            uses_packages: false,
            package: None,
            compacted: false,
            has_large_values: false,
            now_unix: 0,
            machines: machines.collect(),
            acknowledged: 0,
            lost: 0,
            writes: 0,
            term: 1,
            strict,
            rolled_back: false,
            moved_twice: false,
            last_id: 100,
            needs_manual_repair: false,
            exceeded_quota: None,
            valid_from: 0,
            quiet: true,
            faults_disabled: false,
            failure: None,
            trace: None,
        }
    }

    pub(crate) fn fail(&mut self, what: &'static str) {
        self.failure.get_or_insert(what);
    }

    /// Any machine.
    pub(crate) fn random_machine(&mut self) -> &mut Machine {
        let node = self.random.below(self.machines.len());
        self.record(|| format!("  {node}"));
        &mut self.machines[node]
    }

    pub(crate) fn record(&mut self, line: impl FnOnce() -> String) {
        if let Some(story) = &mut self.trace {
            story.push(line());
        }
    }

    pub(crate) fn clusters(&self) -> impl Iterator<Item = u32> {
        self.machines.iter().filter_map(|machine| Some(machine.disk.as_ref()?.cluster))
    }

    pub(crate) fn is_ours(&self, cluster: ClusterId) -> bool {
        self.clusters().any(|id| id != FOREIGN_CLUSTER && cluster_id(id) == cluster)
    }

    pub(crate) fn disturb(&mut self, what: impl FnOnce() -> String) {
        (self.disturbed, self.quiet) = (true, false);
        self.record(|| format!("  {}", what()));
    }

    pub(crate) fn record_state(&mut self) {
        let Some(story) = &mut self.trace else { return };
        for (node, m) in self.machines.iter().enumerate() {
            let Some(log) = &m.disk else { continue };
            let list = log.members.all().iter().map(|m| format!(" {}@{}", m.id, m.address));
            let flags = [
                (!m.powered_on, " off"),
                (!m.reachable, " unreachable"),
                (m.hangs, " hangs"),
                (m.cut_links != 0, " cut"),
                (m.is_running() && !m.ready, " activating"),
                (m.leader.is_some(), " serves"),
                (log.damaged, " damaged"),
            ];
            let flags: String = flags.iter().filter(|flag| flag.0).map(|flag| flag.1).collect();
            story.push(format!(
                "    {node}: {}@{} {:?}{flags}, revision {}, lists{}",
                log.member,
                m.address,
                m.unit,
                log.revision,
                list.collect::<String>()
            ));
        }
    }

    /// Without a quorum, the member list can be out of date. After a disk went back in time, an election
    /// can lose writes.
    pub(crate) fn is_predictable(&self) -> bool {
        let works = |m: &Machine| {
            let listed = m.disk.as_ref().and_then(|log| log.members.get(log.member));
            let serves_at_listed_address =
                listed.is_some_and(|member| m.has_address(member.address));
            !m.hangs
                && m.cut_links == 0
                && (!m.is_running()
                    || m.leader.is_some()
                        && serves_at_listed_address
                        && m.certificate >= self.valid_from)
        };
        !self.rolled_back
            && self.timeout.is_none()
            && self.leader().is_some()
            && self.machines.iter().all(works)
    }

    /// The cluster serves, and has all revisions of the data at that address.
    pub(crate) fn is_superseded(&self, address: Address) -> bool {
        let revision = |node: Option<MachineIndex>| Some(self.log(node?)?.revision);
        revision(self.machine(address)) <= revision(self.leader())
    }

    pub(crate) fn is_surveyed(&self, node: MachineIndex) -> bool {
        self.machines[node].powered_on
            && self.machines[node].reachable
            && self.timeout != Some((node, Query::Survey))
    }

    /// The machine whose etcd listens at an address.
    pub(crate) fn listener(&self, address: Address) -> Option<MachineIndex> {
        self.machines.iter().position(|m| m.is_listening() && m.running_address == address)
    }

    /// Whether etcdctl on one machine gets through to the etcd on another.
    pub(crate) fn can_query(&self, from: MachineIndex, to: MachineIndex) -> bool {
        let (client, server) = (&self.machines[from], &self.machines[to]);
        client.cut_links & 1 << to == 0
            && server.cut_links & 1 << from == 0
            && client.trusted_cas & 1 << server.signed_by != 0
            && server.running_trusted_cas & 1 << client.signed_by != 0
            && !self.is_expired(from)
            && self.can_dial(from, to)
    }

    pub(crate) fn is_expired(&self, node: MachineIndex) -> bool {
        self.machines[node].certificate < self.valid_from
    }

    /// Some settings are wrong: etcd does not start with them.
    pub(crate) fn is_invalid(setup: u8) -> bool {
        setup % 3 == 2
    }

    /// A write that is on no disk is lost, whichever member starts next.
    pub(crate) fn count_lost(&mut self) {
        let disks = self.machines.iter().flat_map(|machine| [&machine.disk, &machine.unmounted]);
        let saved = disks.flatten().fold(0, |saved, log| saved | log.writes);
        self.lost |= self.acknowledged & !saved;
    }

    /// The running machine that has an address.
    pub(crate) fn machine(&self, address: Address) -> Option<MachineIndex> {
        self.machines.iter().position(|machine| machine.address == address && machine.powered_on)
    }

    /// The longest log of those whose etcd runs.
    pub(crate) fn newest_running(&self) -> Option<&Log> {
        let running = self.machines.iter().filter(|machine| machine.is_running());
        running.filter_map(|machine| machine.disk.as_ref()).max_by_key(|log| log.index)
    }

    pub(crate) fn log(&self, node: MachineIndex) -> Option<&Log> {
        self.machines[node].disk.as_ref()
    }
}
