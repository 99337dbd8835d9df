//! Faults and edits that can happen between two runs of quorate.

use super::{
    etcd::initial_members,
    history::up,
    names::{RELEASES, member_name},
    operator::Operator,
    world::{Address, FOREIGN_CLUSTER, Log, Machine, MachineIndex, Query, Settings, Unit, World},
};

type Event = fn(&mut World, &mut Operator);

const EVENTS: [(&str, Event); 33] = [
    ("a disk is emptied", |world, _| lose_disk(world, false)),
    ("a disk is not mounted", |world, _| lose_disk(world, true)),
    ("a disk comes from a backup", |world, _| roll_back(world)),
    ("a log is damaged", |world, _| damage_log(world)),
    ("a machine is replaced by a fresh one", |world, _| {
        let machine = world.random_machine();
        *machine = Machine::new(machine.address);
    }),
    ("a machine is off", |world, _| world.random_machine().powered_on = false),
    ("power cut", |world, _| cut_power(world)),
    ("all etcd are stopped", |world, _| stop_all(world)),
    ("during maintenance, a disk comes from a backup", |world, _| {
        stop_all(world);
        roll_back(world);
    }),
    ("quorate does not reach a machine", |world, _| world.random_machine().reachable = false),
    ("the other members do not reach a machine", |world, _| cut_off(world)),
    ("an etcd hangs", |world, _| hang(world)),
    ("during maintenance, a machine is cloned", clone_machine),
    ("a node in the file has data of another cluster", add_foreign_data),
    ("a member is forced to start alone", |world, _| force_new_cluster(world)),
    ("the file has a setting that etcd rejects", |_, operator| {
        operator.settings_version += 2 - operator.settings_version % 3;
    }),
    ("the database is full", |world, operator| {
        world.exceeded_quota = Some(operator.settings_version);
    }),
    ("somebody runs up with an older file", run_up_with_older_file),
    ("two nodes swap addresses", swap_addresses),
    ("a node has a new address, also in the file", change_address),
    ("all nodes have new addresses, also in the file", |world, operator| {
        (0..operator.file.len()).for_each(|at| change_address_of(at, world, operator));
    }),
    ("somebody removes a member", |world, _| remove_by_hand(world)),
    ("somebody adds a member", |world, _| add_by_hand(world)),
    ("the file grows", grow_file),
    ("the file shrinks", shrink_file),
    ("the file names other machines", replace_file),
    ("a colleague runs up, without cluster.lock", run_up_elsewhere),
    ("a machine that is not reached is to be replaced", replace_machine),
    ("the certificates expire, and there are new ones", |world, operator| {
        operator.certificate += 1;
        world.valid_from = operator.certificate;
    }),
    ("there are new certificates", |_, operator| operator.certificate += 1),
    ("there is a new CA", change_ca),
    ("the settings change", |_, operator| operator.settings_version += 1),
    ("the file names a newer version", |world, operator| {
        let newer = operator.release + 1 + world.random.below(2);
        operator.release = newer.min(RELEASES.len() - 1);
    }),
];

/// The first event whose name contains `words`, or a random one.
pub(crate) fn apply_event(world: &mut World, operator: &mut Operator, words: Option<&str>) {
    let named =
        words.map(|words| EVENTS.iter().position(|(name, _)| name.contains(words)).unwrap());
    let (name, event) = EVENTS[named.unwrap_or_else(|| world.random.below(EVENTS.len()))];
    world.record(|| name.to_owned());
    // A second address expires. Those that are in use are assumed to last until the next run.
    for machine in &mut world.machines {
        machine.second_address.take_if(|second| *second != machine.listen_address);
    }
    event(world, operator);
    world.settle();
    world.count_lost();
}

/// During a run, one time in `times`, a member dies or hangs.
pub(crate) fn fail_member(world: &mut World, times: usize) {
    if world.faults_disabled || !world.random.one_in(times) {
        return;
    }
    let Some(node) = random_machine(world, Machine::is_running) else { return };
    if world.random.one_in(2) {
        world.machines[node].hangs = true;
        world.disturb(|| "hangs".to_owned());
    } else {
        world.machines[node].unit = Unit::Failed;
        world.disturb(|| "dies".to_owned());
    }
    world.settle();
}

/// One time in `times`, a query to one machine times out from now on.
pub(crate) fn time_out(world: &mut World, times: usize) {
    if world.faults_disabled || !world.random.one_in(times) {
        return;
    }
    let query = [Query::Survey, Query::Status, Query::Revision][world.random.below(3)];
    let node = world.random.below(world.machines.len());
    (world.timeout, world.quiet) = (Some((node, query)), false);
    world.record(|| format!("  {query:?} times out on machine {node}"));
}

/// systemd starts what is enabled.
pub(crate) fn boot(world: &mut World, node: MachineIndex) {
    let machine = &mut world.machines[node];
    if machine.powered_on && machine.enabled && machine.unit != Unit::Running {
        machine.unit = Unit::Stopped;
        world.start(node);
    }
}

pub(crate) fn mount(world: &mut World, node: MachineIndex) {
    if world.machines[node].disk.is_none() {
        world.machines[node].disk = world.machines[node].unmounted.take();
    }
}

fn random_machine(world: &mut World, fits: impl Fn(&Machine) -> bool) -> Option<MachineIndex> {
    let all: Vec<MachineIndex> =
        (0..world.machines.len()).filter(|node| fits(&world.machines[*node])).collect();
    let found = (!all.is_empty()).then(|| all[world.random.below(all.len())]);
    world.record(|| format!("  {found:?}"));
    found
}

/// Stops a machine, changes its disk, and starts it again.
fn reboot(world: &mut World, node: MachineIndex, change: impl Fn(&mut Machine)) {
    world.machines[node].unit = Unit::Stopped;
    change(&mut world.machines[node]);
    boot(world, node);
}

fn lose_disk(world: &mut World, comes_back: bool) {
    let Some(node) = random_machine(world, |machine| machine.disk.is_some()) else { return };
    reboot(world, node, |machine| {
        machine.unmounted = machine.disk.take().filter(|_| comes_back);
    });
}

fn roll_back(world: &mut World) {
    let Some(node) = random_machine(world, |machine| machine.backup.is_some()) else { return };
    world.rolled_back = true;
    reboot(world, node, |machine| (machine.disk, machine.unmounted) = (machine.backup, None));
}

fn damage_log(world: &mut World) {
    let Some(node) = random_machine(world, |machine| machine.disk.is_some()) else { return };
    reboot(world, node, |machine| {
        machine.disk = machine.disk.map(|log| Log { damaged: true, ..log });
    });
}

/// Some machines stay off.
fn cut_power(world: &mut World) {
    for machine in &mut world.machines {
        (machine.powered_on, machine.unit, machine.leader) = (false, Unit::Stopped, None);
    }
    let first = world.random.below(world.machines.len());
    for node in (first..world.machines.len()).chain(0..first) {
        world.machines[node].powered_on = !world.random.one_in(6);
        boot(world, node);
    }
}

fn stop_all(world: &mut World) {
    for machine in &mut world.machines {
        (machine.unit, machine.enabled) = (Unit::Stopped, false);
    }
}

fn clone_machine(world: &mut World, operator: &mut Operator) {
    world.needs_manual_repair = true;
    stop_all(world);
    let original = random_machine(world, |machine| machine.disk.is_some());
    let copy = random_machine(world, |machine| machine.disk.is_none());
    if let (Some(original), Some(copy)) = (original, copy) {
        let address = world.machines[copy].address;
        world.machines[copy] = Machine { address, ..world.machines[original] };
        if !operator.file.contains(&address) {
            operator.change_file(|file| file.push(address));
        }
    }
}

fn add_foreign_data(world: &mut World, operator: &mut Operator) {
    let node = operator.file.iter().find_map(|address| {
        world.machine(*address).filter(|node| world.machines[*node].disk.is_none())
    });
    if let Some(node) = node {
        let members = initial_members(1 << world.machines[node].address);
        let (cluster, member) = (FOREIGN_CLUSTER, u32::MAX);
        let log = Log {
            cluster,
            member,
            term: 1,
            index: 1,
            revision: 2,
            writes: 0,
            members,
            damaged: false,
        };
        (world.machines[node].disk, world.needs_manual_repair) = (Some(log), true);
    }
}

fn force_new_cluster(world: &mut World) {
    let can_start = |m: &Machine| {
        m.powered_on
            && m.has_address(m.listen_address)
            && !World::is_invalid(m.settings_version)
            && m.disk.is_some_and(|log| !log.damaged)
    };
    let Some(node) = random_machine(world, can_start) else { return };
    world.needs_manual_repair = true;
    world.start_alone(node);
}

/// The copy was applied as it is, and has other members. `day_two` has edited copies.
fn run_up_with_older_file(world: &mut World, operator: &mut Operator) {
    let Some(mut other) = operator.older.clone() else { return };
    let applied = other.known.as_ref().and_then(|known| known.file.as_ref());
    let is_applied = applied.is_some_and(|file| file.digest == other.digest());
    if is_applied && other.certificate == operator.certificate && other.urls() != operator.urls() {
        up(world, &mut other, 3);
    }
}

fn cut_off(world: &mut World) {
    let node = world.random.below(world.machines.len());
    world.machines[node].cut_links = !(1 << node);
}

fn hang(world: &mut World) {
    let machine = world.random_machine();
    machine.hangs = machine.is_running();
}

/// Members that have never run are known by nothing but their addresses.
fn are_addresses_needed(operator: &Operator) -> bool {
    operator.lock.is_none_or(|lock| lock.members.all().iter().any(|member| !member.started))
}

/// A member's settings and its entry in the newest list name different addresses.
fn is_half_moved(world: &World) -> bool {
    let logs = world.machines.iter().filter_map(|machine| machine.disk.as_ref());
    let Some(newest) = logs.max_by_key(|log| (log.term, log.index)) else { return false };
    world.machines.iter().any(|machine| {
        let listed = machine.disk.as_ref().and_then(|log| newest.members.get(log.member));
        listed.is_some_and(|member| member.address != machine.listen_address)
    })
}

fn swap_addresses(world: &mut World, operator: &mut Operator) {
    let [a, b] = [0, 1].map(|_| operator.file[world.random.below(operator.file.len())]);
    if are_addresses_needed(operator) {
        return;
    }
    world.record(|| format!("  {a} {b}"));
    world.moved_twice |= is_half_moved(world);
    for machine in &mut world.machines {
        machine.address = match machine.address {
            address if address == a => b,
            address if address == b => a,
            address => address,
        };
    }
}

fn change_address(world: &mut World, operator: &mut Operator) {
    let node = world.random.below(operator.file.len());
    change_address_of(node, world, operator);
}

fn change_address_of(node: usize, world: &mut World, operator: &mut Operator) {
    let old = operator.file[node];
    let new = 8 + Address::try_from(world.random.below(16)).unwrap();
    let taken = world.machines.iter().any(|machine| machine.address == new);
    if taken || are_addresses_needed(operator) {
        return;
    }
    if let Some(moved) = world.machine(old) {
        world.record(|| format!("  {old} {new}"));
        world.moved_twice |= is_half_moved(world);
        world.machines[moved].address = new;
        operator.change_file(|file| file[node] = new);
    }
}

fn remove_by_hand(world: &mut World) {
    let Some(log) = world.leader().and_then(|node| world.log(node)).copied() else { return };
    let members = log.members.all();
    if members.len() > 1 {
        let id = members[world.random.below(members.len())].id;
        world.record(|| format!("  {id}"));
        let _ = world.remove(id);
    }
}

fn add_by_hand(world: &mut World) {
    let (address, learner) = (world.random_machine().address, world.random.one_in(2));
    let _ = world.add(address, learner);
}

/// Not before all members have the last one.
pub(crate) fn change_ca(world: &mut World, operator: &mut Operator) {
    let mut members = world.machines.iter().filter(|machine| machine.disk.is_some());
    let current = 1 << operator.ca;
    if members
        .all(|machine| machine.trusted_cas == current && machine.running_trusted_cas == current)
    {
        operator.certificate += 1;
        operator.ca += 1;
    }
}

pub(crate) fn grow_file(world: &mut World, operator: &mut Operator) {
    let mut machines = world.machines.iter().map(|machine| machine.address);
    let new = machines.find(|address| !operator.file.contains(address));
    operator.change_file(|file| file.extend(new));
}

pub(crate) fn shrink_file(world: &mut World, operator: &mut Operator) {
    if operator.file.len() > 1 {
        let node = world.random.below(operator.file.len());
        operator.change_file(|file| {
            file.remove(node);
        });
    }
}

fn replace_file(world: &mut World, operator: &mut Operator) {
    let machines = world.machines.iter().map(|machine| machine.address);
    let new = machines.filter(|address| !operator.file.contains(address));
    let new: Vec<_> = new.take(operator.file.len()).collect();
    // Until the setup has written the lock, nothing would lead to the cluster.
    if !new.is_empty() && operator.lock.is_some() {
        operator.change_file(|file| *file = new);
    }
}

fn run_up_elsewhere(world: &mut World, operator: &mut Operator) {
    // With nothing but fresh machines in the file, nothing would lead to the cluster.
    let joined = |node: MachineIndex| {
        matches!(world.machines[node].settings, Settings::Join(_) | Settings::Joined)
    };
    let mut nodes = operator.file.iter().filter_map(|node| world.machine(*node));
    if operator.lock.is_some() && nodes.any(joined) {
        let mut colleague = Operator { known: None, lock: None, ..operator.clone() };
        up(world, &mut colleague, 3);
    }
}

fn replace_machine(world: &mut World, operator: &mut Operator) {
    let unreachable = |machine: &Machine| !machine.powered_on || !machine.reachable;
    let found = random_machine(world, |machine| unreachable(machine) && machine.disk.is_some());
    operator.replace =
        found.and_then(|node| world.log(node)).map(|log| member_name(log.member).parse().unwrap());
}
