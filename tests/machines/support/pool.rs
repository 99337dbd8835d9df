//! Gives each test a lab of its own, several at a time.
//!
//! Each fixture has its own slots, so it is prepared once, and again only for a test that finds all
//! of them busy.

use std::{
    collections::BTreeMap,
    env,
    ops::RangeInclusive,
    sync::{Mutex, Once, RwLock},
    thread,
    time::{Duration, Instant},
};

use super::{fixture::Fixture, lab::Lab, slot::Slot};

pub(crate) struct Test {
    pub(crate) name: String,
    pub(crate) fixture: Fixture,
    pub(crate) body: Box<dyn Fn(&Lab) + Send + Sync>,
}

pub(crate) struct Pool {
    /// By the name of their snapshot.
    idle: Mutex<BTreeMap<Option<String>, Vec<Slot>>>,
    networks: Mutex<RangeInclusive<u8>>,
    /// Locked for writing by a test that runs alone, and for reading by all others.
    computer: RwLock<()>,
    times: Mutex<BTreeMap<String, Duration>>,
}

impl Pool {
    /// `QUORATE_TEST_NETWORK` is the third byte of the first lab's addresses.
    pub(crate) fn new() -> Self {
        let first = env::var("QUORATE_TEST_NETWORK")
            .map_or(40, |number| number.parse().expect("a number from 0 to 200"));
        Self {
            idle: Mutex::default(),
            networks: Mutex::new(first..=u8::MAX),
            computer: RwLock::default(),
            times: Mutex::default(),
        }
    }

    /// Runs a test and prints its time. The error is the test's panic.
    pub(crate) fn run(&self, test: &Test) -> thread::Result<()> {
        let _exclusive = test.fixture.alone.then(|| self.computer.write());
        let _shared = (!test.fixture.alone).then(|| self.computer.read());
        let slot = self.take_slot(test.fixture);
        let (started_at, mut setup) = (Instant::now(), Duration::ZERO);
        let result = thread::scope(|scope| {
            // Name the thread after the test, so that panic messages identify it.
            let thread = thread::Builder::new().name(test.name.clone()).spawn_scoped(scope, || {
                let lab = slot.prepare(test.fixture);
                setup = started_at.elapsed();
                (test.body)(&lab);
            });
            thread.expect("a thread").join()
        });
        let total = started_at.elapsed();
        println!("{:5} s, setup {:2} s: {}", total.as_secs(), setup.as_secs(), test.name);
        self.times.lock().expect("the times").insert(test.name.clone(), total);
        let mut idle = self.idle.lock().expect("the slots");
        idle.entry(test.fixture.snapshot_name()).or_default().push(slot);
        result
    }

    fn take_slot(&self, fixture: Fixture) -> Slot {
        static CLEAN_UP: Once = Once::new();
        CLEAN_UP.call_once(Slot::delete_abandoned);
        let name = fixture.snapshot_name();
        let idle = self.idle.lock().expect("the slots").get_mut(&name).and_then(Vec::pop);
        idle.unwrap_or_else(|| {
            let mut networks = self.networks.lock().expect("the networks");
            networks.find_map(Slot::claim).expect("a free network")
        })
    }

    pub(crate) fn time_of(&self, test: &Test) -> Duration {
        self.times.lock().expect("the times").get(&test.name).copied().unwrap_or_default()
    }

    pub(crate) fn print_slowest(&self, count: usize) {
        let times = self.times.lock().expect("the times");
        let mut times: Vec<_> = times.iter().map(|(name, time)| (time.as_secs(), name)).collect();
        if times.len() <= count {
            return;
        }
        times.sort_unstable();
        println!("slowest tests:");
        for (seconds, name) in times.iter().rev().take(count) {
            println!("{seconds:5} s: {name}");
        }
    }
}
