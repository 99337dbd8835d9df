//! The fault campaign: a random change meets a random fault at a random moment.
//!
//! Each round is a test with a fresh lab, named after its seed. The seed fixes every choice, but
//! not the machines' timing. `QUORATE_CAMPAIGN_SEED` is the first seed, and
//! `QUORATE_CAMPAIGN_ROUNDS` the number of rounds.

use std::{
    env, thread,
    time::{Duration, SystemTime},
};

use crate::{
    simulation::model::random::Random,
    support::{
        background::{BackgroundRun, REHEARSAL, SWITCH, TaskStart},
        backup::Backup,
        expiry::expire_ca,
        firewall::Firewall,
        fixture::{Fixture, bare, cluster},
        foreign::{AS_MEMBER, Foreign},
        lab::{Lab, NODES, wait_until},
        pool::Test,
        releases::{PREVIOUS, VERSION},
        run::{RunOutput, arguments},
        scenario::{ACCEPT_OLDER_FILE, PORT_IN_USE, SETTING, Scenario, VARIABLE, advised_options},
        unit_log::{self, HOLD, Outage, UnitLog},
    },
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Change {
    Setting,
    BadSetting,
    Upgrade,
    NewCa,
    Add,
    Remove(&'static str),
    Restore,
    Defragment,
    /// A backup schedule and a setting.
    Schedule,
    /// A setting, which an edited copy of the folder then tries to undo.
    StaleCopy,
    MoveData,
    /// Whatever `check` advises for a database with a history of that many megabytes.
    FullDatabase(u32),
    /// A new CA, after the old one has expired.
    ExpiredCa,
    MoveToTls,
}

/// Seeds from this one on choose a restore or a defragmentation, and lower ones a change to the file.
const FIRST_MAINTENANCE_SEED: u64 = 1000;
/// From this one on, even seeds choose a restore, and odd ones a change or fault that came later.
const FIRST_DAY_TWO_SEED: u64 = 2000;
/// From this one on, even seeds choose the move to TLS, and odd ones an expired CA.
const FIRST_TLS_SEED: u64 = 3000;
/// Each of these has another change.
const DEFAULT_SEEDS: [u64; 9] = [38, 39, 40, 1000, 1001, 2001, 2003, 3000, 3001];
/// More runs than any advice needs.
const MAX_ADVICE: usize = 4;
const SMALL_QUOTA: &str = "quota-backend-bytes = 16777216";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    MemberKilled,
    MachineOff,
    /// With `ssh`, quorate loses the machine too.
    LinkCut {
        ssh: bool,
    },
    QuorateKilled,
    /// One Ctrl-C.
    PoliteStop,
}

#[derive(Clone, Copy, Debug)]
struct Round {
    seed: u64,
    members: usize,
    /// `None` is Debian's package.
    release: Option<&'static str>,
    change: Change,
    fault: Fault,
    victim: &'static str,
    /// The fault comes `delay` after this many milestones, which spreads faults over the whole
    /// run on a computer of any speed.
    milestones: usize,
    delay: Duration,
    duration: Duration,
}

pub(crate) fn rounds() -> Vec<Test> {
    let number = |name| env::var(name).ok().map(|n| n.parse::<u64>().expect(name));
    let seeds = match (number("QUORATE_CAMPAIGN_SEED"), number("QUORATE_CAMPAIGN_ROUNDS")) {
        (None, None) => DEFAULT_SEEDS.to_vec(),
        (first, rounds) => {
            let first = first.unwrap_or(DEFAULT_SEEDS[0]);
            (first..first + rounds.unwrap_or(3)).collect()
        }
    };
    let test = |round: Round| Test {
        name: format!("changes::campaign::seed_{}", round.seed),
        fixture: round.fixture(),
        body: Box::new(move |lab| round.play(lab)),
    };
    seeds.into_iter().map(Round::new).map(test).collect()
}

fn is_milestone(start: &TaskStart) -> bool {
    let maintenance = ["configure.restore", "configure.replace-data", "configure.defragment"];
    let tls_move =
        ["configure.stop-old", "configure.fetch-data", "start.start-new", "start.keep-new"];
    [REHEARSAL, SWITCH].iter().chain(&maintenance).chain(&tls_move).any(|task| *task == start.task)
        || start.task.starts_with("members.")
}

impl Round {
    fn new(seed: u64) -> Self {
        let mut random = Random::new(seed);
        let members = if random.one_in(6) { 5 } else { 3 };
        let (change, members, milestones) = match random.below(6) {
            _ if seed >= FIRST_TLS_SEED && seed.is_multiple_of(2) => (Change::MoveToTls, 3, 19),
            _ if seed >= FIRST_TLS_SEED => (Change::ExpiredCa, members, 3 * members),
            _ if seed >= FIRST_MAINTENANCE_SEED && seed.is_multiple_of(2) => {
                (Change::Restore, members, 4 * members)
            }
            _ if seed >= FIRST_DAY_TWO_SEED => match seed / 2 % 5 {
                0 => (Change::Schedule, members, 2 * members),
                1 => (Change::FullDatabase(20), members, members),
                2 => (Change::StaleCopy, members, 2 * members),
                3 => (Change::FullDatabase(14), members, members),
                _ => (Change::MoveData, members, 2 * members),
            },
            _ if seed >= FIRST_MAINTENANCE_SEED => (Change::Defragment, members, members),
            0 => (Change::Setting, members, 2 * members),
            1 => (Change::BadSetting, members, 2),
            2 => (Change::Upgrade, members, 2 * members),
            3 => (Change::NewCa, members, 4 * members),
            4 => (Change::Add, 3, 3),
            _ => (Change::Remove(NODES[random.below(members)]), members, 1),
        };
        let fault = match random.below(if seed >= FIRST_DAY_TWO_SEED { 6 } else { 4 }) {
            0 => Fault::MemberKilled,
            1 => Fault::MachineOff,
            2 => Fault::LinkCut { ssh: random.one_in(2) },
            3 => Fault::QuorateKilled,
            _ => Fault::PoliteStop,
        };
        let release = if change == Change::Upgrade { PREVIOUS } else { VERSION };
        Self {
            seed,
            members,
            release: (random.one_in(2) || change == Change::MoveToTls).then_some(release),
            change,
            fault,
            victim: NODES[random.below(members + usize::from(change == Change::Add))],
            milestones: random.below(milestones + 1),
            delay: Duration::from_millis(random.below(800) as u64),
            duration: Duration::from_millis(2000 + random.below(8000) as u64),
        }
    }

    fn fixture(&self) -> Fixture {
        let machines = if self.change == Change::Add { 5 } else { self.members };
        self.release.map_or(cluster(self.members).machines(machines), |_| bare(machines))
    }

    fn play(&self, lab: &Lab) {
        let mut story = Story { round: *self, began: SystemTime::now(), lines: Vec::new() };
        if self.change == Change::MoveToTls {
            return self.play_move_to_tls(lab, &mut story);
        }
        let mut cluster = match self.release {
            Some(version) => Scenario::release(lab, self.members, version),
            None => Scenario::prepared(lab),
        };
        let advice = match self.change {
            Change::FullDatabase(megabytes) => fill_database(&mut cluster, megabytes),
            _ => Vec::new(),
        };
        let expired = (self.change == Change::ExpiredCa).then(|| expire_ca(&mut cluster));
        if expired.is_some() {
            cluster.run(&["certs", "renew", "--new-ca"]).assert_exit(0);
        }
        let (voters, mut copy) = (cluster.nodes.clone(), cluster.copy());
        unit_log::install(&cluster, &voters);
        let backup = (self.change == Change::Restore).then(|| Backup::take(&cluster, &[]));
        let (new_ca, mut command) = (cluster.new_ca(), vec!["up"]);
        match self.change {
            Change::Setting | Change::StaleCopy => cluster.settings = SETTING,
            Change::Schedule => (cluster.settings, cluster.backup) = (SETTING, Some(String::new())),
            Change::MoveData => cluster.data_dir = "/srv/etcd",
            Change::FullDatabase(_) => command = advice.iter().map(String::as_str).collect(),
            Change::BadSetting => cluster.settings = PORT_IN_USE,
            Change::Upgrade => cluster.version = Some(self.release.map_or(PREVIOUS, |_| VERSION)),
            Change::NewCa => new_ca.path().clone_into(&mut cluster.certificates),
            Change::Add => cluster.nodes.push(NODES[self.members]),
            Change::Remove(node) => {
                cluster.nodes = cluster.others(node);
                command.extend(["--remove", node]);
            }
            Change::Restore => command = backup.iter().flat_map(Backup::restore_command).collect(),
            Change::Defragment => command = vec!["defrag", "--compact"],
            Change::ExpiredCa | Change::MoveToTls => {}
        }
        // A restore stops all members and discards writes on purpose, and a full database takes none. Nor
        // does a cluster whose CA has expired.
        let has_outage = backup.is_some() || expired.is_some();
        let client = (!has_outage && advice.is_empty()).then(|| cluster.client());

        let mut up = BackgroundRun::start(lab, &command, cluster.save());
        up.wait_until(|tasks| tasks.iter().filter(|t| is_milestone(t)).count() >= self.milestones);
        let hit = up.wait_for(self.delay);
        let outage = self.inject(lab, &mut up, &mut story);
        let first = up.finish();
        story.add_run(&first);
        if self.fault == Fault::PoliteStop && expired.is_none() {
            wait_until("all members serve after a polite stop", || {
                cluster.serving() >= self.members
            });
        }
        for start in up.tasks.iter().filter(|start| is_milestone(start)) {
            story.lines.push((start.at, format!("{}: task {}", start.node, start.task)));
        }
        let code = self.follow_advice(&mut cluster, &first, &command, &mut story);

        let log = UnitLog::read(&cluster, &voters);
        for entry in &log.entries {
            story.lines.push((entry.at, format!("{}: {:?}", entry.node, entry.transition)));
        }
        if let Some(stop) = log.unsafe_stop(outage.as_ref(), &up.tasks).filter(|_| !has_outage) {
            panic!("the quorum needed {} at {:.1} s", stop.node, story.seconds(stop.at));
        }
        assert_eq!(code, 0, "following the advice finishes the change");
        self.assert_applied(&cluster, &log);
        if let Some(backup) = &backup {
            backup.assert_restored(&cluster);
        }
        if self.change == Change::StaleCopy {
            copy.backup = Some(String::new());
            copy.refuses(&["up"]).assert_prints(ACCEPT_OLDER_FILE);
        }
        let client = client.unwrap_or_else(|| cluster.client());
        story.add("all members restart");
        cluster.restart_all();
        cluster.assert_healthy(client);
        cluster.assert_hashes_agree();
        cluster.assert_new_connections_write();
        let moment = if hit { "during" } else { "after" };
        println!(
            "seed {}: {:?} {moment} {:?}, exit {}",
            self.seed, self.fault, self.change, first.code
        );
    }

    /// Whichever cluster survives the fault, following the advice ends with TLS and every write.
    fn play_move_to_tls(&self, lab: &Lab, story: &mut Story) {
        let (cluster, _) = Foreign::without_tls(lab);
        cluster.import().assert_exit(0);
        let enable = ["enable-tls", "--confirm", "prod"];
        let folder = cluster.dir().display().to_string();
        let mut run = BackgroundRun::start(lab, &enable, &folder);
        run.wait_until(|tasks| tasks.iter().filter(|t| is_milestone(t)).count() >= self.milestones);
        run.wait_for(self.delay);
        self.inject(lab, &mut run, story);
        let mut last = run.finish();
        let first_code = last.code;
        story.add_run(&last);
        for _ in 0..MAX_ADVICE {
            if last.code == 0 {
                break;
            }
            let output = last.output();
            if output.contains("wait until `quorate status") {
                wait_until("all members are up", || cluster.quorate(&["status", "prod"]).code == 0);
            }
            // The remedy of the finding comes first. A run that was killed has printed none.
            let is_final =
                output.contains("quorate up prod") && !output.contains("cannot-enable-tls");
            let command: &[_] = if is_final { &["up", "--yes"] } else { &enable };
            last = cluster.quorate(&[command, &["prod", "--plain"]].concat());
            story.add_run(&last);
        }
        assert_eq!(last.code, 0, "following the advice finishes the move");
        // A run that was killed after the move has left the last files to `up`.
        cluster.quorate(&["up", "prod", "--plain", "--yes"]).assert_exit(0);
        story.add("all members restart");
        lab.run_on_all("timeout 120 systemctl restart etcd\n");
        cluster.await_health(&format!("{} {AS_MEMBER}", cluster.endpoints("https", 2379)));
        cluster.assert_is_managed("");
        println!(
            "seed {}: {:?} during {:?}, exit {first_code}",
            self.seed, self.fault, self.change
        );
    }

    /// Lifts the fault again after its duration, or when quorate ends.
    fn inject(&self, lab: &Lab, up: &mut BackgroundRun, story: &mut Story) -> Option<Outage> {
        let node = self.victim;
        let mut endure = || {
            let start = story.add("the fault has landed");
            up.wait_for(self.duration);
            start..story.add("the fault is lifted")
        };
        let time;
        match self.fault {
            Fault::QuorateKilled => {
                up.kill();
                return None;
            }
            Fault::PoliteStop => {
                up.interrupt();
                return None;
            }
            Fault::MemberKilled => {
                lab.run_on(node, &format!(": >{HOLD}; systemctl kill -s KILL etcd || :\n"));
                time = endure();
                lab.run_on(node, &format!("rm {HOLD}\n"));
            }
            Fault::MachineOff => {
                lab.power_off(node);
                time = endure();
                lab.up();
            }
            Fault::LinkCut { ssh } => {
                let _cut =
                    Firewall::new(lab, node, &[if ssh { "drop" } else { "tcp dport != 22 drop" }]);
                time = endure();
            }
        }
        Some(Outage { node, time })
    }

    /// Corrects a bad file, and then does what quorate has printed. Returns the last exit code.
    fn follow_advice(
        &self,
        cluster: &mut Scenario<'_>,
        first: &RunOutput,
        command: &[&str],
        story: &mut Story,
    ) -> i32 {
        let was_killed = self.fault == Fault::QuorateKilled && first.code == 128 + 9;
        // A signal that comes before quorate handles it ends the process, with the same code.
        let was_stopped = self.fault == Fault::PoliteStop && first.code == 128 + 2;
        assert!(
            was_killed || was_stopped || [0, 1, 3].contains(&first.code),
            "exit code {}",
            first.code
        );
        assert!(!first.output().contains("quorate recover"), "no disk was lost");
        if self.change == Change::BadSetting {
            assert_ne!(first.code, 0, "etcd cannot start with this setting");
            cluster.settings = "";
        }
        if first.code == 0 {
            return 0;
        }
        // A run that was killed, or refused during the fault, is repeated.
        let mut args = first
            .continuation()
            .unwrap_or_else(|| command.iter().map(|&word| word.to_owned()).collect());
        if args[0] == "restore" && !args.iter().any(|word| word == "--confirm") {
            args.extend(["--confirm", "practice"].map(str::to_owned));
        }
        for option in advised_options(first) {
            if !args.windows(2).any(|pair| pair == option) {
                args.extend(option);
            }
        }
        // `defrag` starts no member, and says to repair it first.
        if args[0] == "defrag" && first.output().contains(" first; `quorate check") {
            story.add_run(&cluster.run(&["up"]));
        }
        let runs = cluster.run_as_advised(&args.iter().map(String::as_str).collect::<Vec<_>>());
        for run in &runs {
            story.add_run(run);
        }
        runs.last().expect("a run").code
    }

    /// `assert_healthy` checks the member list.
    fn assert_applied(&self, cluster: &Scenario<'_>, log: &UnitLog) {
        cluster.await_serving(&cluster.nodes);
        match self.change {
            Change::Add | Change::Remove(_) | Change::Restore | Change::MoveToTls => return,
            Change::Defragment | Change::FullDatabase(_) => {
                let history = r#"{"key":"aw==","revision":2}"#;
                return assert_eq!(cluster.post(cluster.nodes[0], "kv/range", history), None);
            }
            Change::BadSetting => return assert_eq!(cluster.running_with("METRICS_URLS"), 0),
            Change::Setting | Change::StaleCopy => {
                assert_eq!(cluster.running_with(VARIABLE), self.members);
            }
            Change::Schedule => {
                assert_eq!(cluster.running_with(VARIABLE), self.members);
                cluster.on(
                    &cluster.nodes,
                    "systemctl start quorate-backup && ls /var/backups/etcd/*.db\n",
                );
            }
            Change::MoveData => {
                assert_eq!(cluster.running_with("ETCD_DATA_DIR=/srv/etcd"), self.members);
                cluster.on(&cluster.nodes, "[ ! -e /var/lib/etcd/member ]\n");
            }
            Change::Upgrade => cluster.assert_version(cluster.version.expect("a version")),
            Change::NewCa | Change::ExpiredCa => {
                let counts = cluster.on(&cluster.nodes, "grep -c BEGIN /etc/etcd/ca.pem\n");
                assert_eq!(counts, vec!["1"; self.members], "only the new CA is trusted");
            }
        }
        assert!(log.has_restart_of_all(), "the record misses a restart");
    }
}

/// Overwrites one key until the database is near or over its quota. Returns the command that `check` advises.
fn fill_database(cluster: &mut Scenario<'_>, megabytes: u32) -> Vec<String> {
    cluster.settings = SMALL_QUOTA;
    cluster.run(&["up"]).assert_exit(0);
    let put = "head -c 500000 /dev/zero | etcdctl put history";
    cluster
        .on(&[NODES[0]], &format!("for _ in $(seq {}); do {put} || break; done\n", 2 * megabytes));
    let check = cluster.run(&["check"]).output();
    let advice = check
        .lines()
        .filter(|line| line.contains("to fix"))
        .find_map(|line| line.split_once("quorate "));
    let (_, command) = advice.unwrap_or_else(|| panic!("no advice:\n{check}"));
    arguments(command.split('`').next().unwrap_or(command))
}

/// The timeline of a round, printed if the round fails.
struct Story {
    round: Round,
    began: SystemTime,
    lines: Vec<(SystemTime, String)>,
}

impl Story {
    fn add(&mut self, line: &str) -> SystemTime {
        let now = SystemTime::now();
        self.lines.push((now, line.to_owned()));
        now
    }

    fn add_run(&mut self, run: &RunOutput) {
        self.add(&format!("quorate has exited with {}:\n{}", run.code, run.output()));
    }

    fn seconds(&self, at: SystemTime) -> f32 {
        at.duration_since(self.began).unwrap_or_default().as_secs_f32()
    }
}

impl Drop for Story {
    fn drop(&mut self) {
        if !thread::panicking() {
            return;
        }
        self.lines.sort_by_key(|(at, _)| *at);
        let lines =
            self.lines.iter().map(|(at, line)| format!("{:6.1} s  {line}\n", self.seconds(*at)));
        println!(
            "{:?}\n{}To repeat it: QUORATE_CAMPAIGN_SEED={} QUORATE_CAMPAIGN_ROUNDS=1 \
             cargo test --test machines -- --ignored campaign",
            self.round,
            lines.collect::<String>(),
            self.round.seed
        );
    }
}
