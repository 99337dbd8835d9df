//! The simulation and real machines go through the same histories, and must end alike.

use std::fmt::Write as _;

use quorate::logic::plan::Rules;

use crate::{
    simulation::model::{
        events::boot,
        operator::{Operator, RunOutcome},
        random::Random,
        world::{Machine, MachineIndex, Unit, World},
    },
    support::{
        lab::{Lab, wait_until},
        scenario::Scenario,
    },
};

const ETCDCTL: &str = ". /etc/profile.d/etcdctl.sh; etcdctl";
const MACHINES: u8 = 7;
/// `up` runs again if the plan was not the one that was approved.
const TRIES: usize = 3;

/// The same cluster, simulated and real.
struct Both<'a> {
    lab: &'a Lab,
    file: Scenario<'a>,
    world: World,
    operator: Operator,
    writes: usize,
}

/// False if it cannot happen now.
type Event = fn(&mut Both<'_>, MachineIndex) -> bool;

const EVENTS: [(&str, Event); 8] = [
    ("loses its data", |both, at| {
        both.reboot(at, |machine| machine.disk = None);
        both.on(
            at,
            "systemctl stop etcd || :; rm -rf /var/lib/etcd/member; systemctl start etcd || :\n",
        )
    }),
    ("is stopped", |both, at| {
        both.world.machines[at].unit = Unit::Stopped;
        both.on(at, "systemctl stop etcd || :\n")
    }),
    ("gets a fresh machine", |both, at| {
        both.world.machines[at] = Machine::new(both.world.machines[at].address);
        both.lab.practice(&["new", &name(at), "--yes"]).assert_exit(0);
        true
    }),
    ("is stopped, with all others", |both, _| {
        let members: Vec<_> = both.members().collect();
        members.into_iter().all(|at| {
            both.world.machines[at].unit = Unit::Stopped;
            both.on(at, "systemctl stop etcd || :\n")
        })
    }),
    ("is removed by hand", |both, at| both.remove(at)),
    ("joins the file, or leaves it", |both, at| {
        let address = both.world.machines[at].address;
        let is_in = both.operator.file.contains(&address);
        if is_in && both.operator.file.len() < 4 {
            return false;
        }
        both.operator.change_file(|file| {
            file.retain(|other| *other != address);
            file.extend((!is_in).then_some(address));
            file.sort_unstable();
        });
        true
    }),
    ("gets new settings, as all do", |both, _| {
        both.operator.settings_version += 1;
        both.operator.settings_version +=
            u8::from(World::is_invalid(both.operator.settings_version));
        true
    }),
    ("stays as it is", |_, _| true),
];

fn name(at: MachineIndex) -> String {
    format!("icc-etcd-{}", at + 1)
}

impl<'a> Both<'a> {
    /// Five members on seven fresh machines.
    fn new(lab: &'a Lab, seed: u64) -> Self {
        let names: Vec<_> = (0..usize::from(MACHINES)).map(name).collect();
        let words = ["new", "--yes"].into_iter().chain(names.iter().map(String::as_str));
        lab.practice(&words.collect::<Vec<_>>()).assert_exit(0);
        let mut world = World::new(Random::new(seed), MACHINES);
        // As Debian's etcd is.
        (world.strict, world.faults_disabled) = (true, true);
        let mut operator = Operator::new((0..5).collect(), Rules::ALL);
        operator.release = 1;
        let mut both = Self { lab, file: Scenario::file_only(lab, 5), world, operator, writes: 0 };
        assert_eq!(both.up(), (RunOutcome::NoChanges, true), "the setup");
        both
    }

    fn on(&self, at: MachineIndex, script: &str) -> bool {
        self.lab.run_on(&name(at), script);
        true
    }

    fn reboot(&mut self, at: MachineIndex, change: impl Fn(&mut Machine)) {
        self.world.machines[at].unit = Unit::Stopped;
        change(&mut self.world.machines[at]);
        boot(&mut self.world, at);
    }

    /// The machines whose members the simulated cluster lists.
    fn members(&self) -> impl Iterator<Item = MachineIndex> {
        let running = self.world.newest_running().map(|log| log.members);
        let known = running.or(self.operator.lock.map(|lock| lock.members));
        let urls = known.map_or(0, |members| members.urls());
        let machines = self.world.machines.iter().enumerate();
        machines.filter(move |(_, machine)| urls & 1 << machine.address != 0).map(|(at, _)| at)
    }

    /// One that answers clients.
    fn host(&self, without: Option<MachineIndex>) -> Option<MachineIndex> {
        self.world.leader()?;
        let serves =
            |at: &MachineIndex| self.world.machines[*at].is_running() && Some(*at) != without;
        self.members().find(serves)
    }

    fn remove(&mut self, at: MachineIndex) -> bool {
        let all_run = self.members().all(|member| self.world.machines[member].is_running());
        let listed = self.members().any(|member| member == at);
        let host = self.host(Some(at)).filter(|_| all_run && listed);
        let Some((host, log)) = host.zip(self.world.log(at).copied()) else { return false };
        if self.world.remove(log.member).is_err() {
            return false;
        }
        let url = format!("https://{}:2380", self.lab.address(&name(at)));
        let remove = format!(
            "{ETCDCTL} member remove \"$({ETCDCTL} member list | grep {url} | cut -d, -f1)\"\n"
        );
        wait_until("a member is removed", || {
            self.lab.try_run_on(&name(host), &remove).status.success()
        });
        true
    }

    fn write(&mut self) {
        self.world.settle();
        if let Some(host) = self.host(None) {
            self.world.write();
            self.writes += 1;
            let put = format!("{ETCDCTL} put key/{} value\n", self.writes);
            wait_until("a write", || self.lab.try_run_on(&name(host), &put).status.success());
        }
    }

    /// How `up` ends in the simulation, and whether the real one leaves nothing to do.
    fn up(&mut self) -> (RunOutcome, bool) {
        self.world.settle();
        let file = self.operator.file.clone();
        let is_in = |at: &MachineIndex| file.contains(&self.world.machines[*at].address);
        let in_file = (0..self.world.machines.len()).filter(is_in);
        self.file.nodes = in_file.map(|at| self.lab.nodes()[at]).collect();
        let leave: Vec<_> = self.members().filter(|at| !is_in(at)).map(name).collect();
        self.file.undo_edits();
        if self.operator.settings_version > 0 {
            let quota = (1_u64 << 31) + u64::from(self.operator.settings_version);
            self.file.add_line("etcd.settings", &format!("quota-backend-bytes = {quota}"));
        }

        let mut ended = self.operator.up(&mut self.world, None);
        for _ in 1..TRIES {
            // The simulated user names members to remove only once a quorum has listed them.
            if matches!(
                ended,
                RunOutcome::NotApproved | RunOutcome::Failed(_) | RunOutcome::Blocked(_)
            ) {
                ended = self.operator.up(&mut self.world, None);
            }
        }
        let options: Vec<_> = leave.iter().flat_map(|name| ["--remove", name]).collect();
        let mut real = self.file.run(&[&["up"], &options[..]].concat());
        for _ in 0..TRIES {
            if real.code == 3 || real.code == 0 && real.output().contains("No changes") {
                break;
            }
            real = self.file.run(&[&["up"], &options[..]].concat());
        }
        let nothing_left = real.code == 0 && real.output().contains("No changes");
        if (ended == RunOutcome::NoChanges) != nothing_left {
            println!("{}", real.output());
        }
        (ended, nothing_left)
    }

    /// The real cluster has the simulated members, and every write.
    fn compare(&self) {
        let host = name(self.host(None).expect("a member that serves"));
        let list = self.lab.run_on(&host, &format!("{ETCDCTL} member list\n"));
        let urls = self.members().map(|at| format!("https://{}:2380", self.lab.address(&name(at))));
        let missing: Vec<_> = urls.filter(|url| !list.contains(url)).collect();
        assert!(missing.is_empty(), "{missing:?} are not in\n{list}");
        assert_eq!(list.lines().count(), self.members().count(), "{list}");
        let keys = format!("{ETCDCTL} get key/ --prefix --keys-only | grep -c key || :\n");
        assert_eq!(self.lab.run_on(&host, &keys), self.writes.to_string(), "writes");
    }
}

/// `QUORATE_HISTORIES` is how many.
pub(crate) fn the_simulation_agrees_with_real_machines(lab: &Lab) {
    let count = std::env::var("QUORATE_HISTORIES").map_or(4, |n| n.parse().expect("a number"));
    lab.up();
    let (mut random, mut both) = (Random::new(1), None);
    for history in 0..count {
        let mut cluster = both.take().unwrap_or_else(|| Both::new(lab, history));
        let mut story = String::new();
        for _ in 0..=random.below(2) {
            cluster.write();
            let (what, event) = EVENTS[random.below(EVENTS.len())];
            let at = random.below(usize::from(MACHINES));
            if event(&mut cluster, at) {
                let _ = write!(story, "{} {what}; ", name(at));
            }
        }
        let (ended, nothing_left) = cluster.up();
        println!("{history}: {story}{ended:?}, really {nothing_left}");
        assert_eq!(ended == RunOutcome::NoChanges, nothing_left, "{story}{ended:?}");
        if nothing_left {
            cluster.compare();
            both = Some(cluster);
        }
    }
}
