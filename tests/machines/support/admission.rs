//! Decides when the next test starts. A few tests always run, and more join them while the CPU is
//! idle, so a test that waits for a timeout does not hold up the others.

use std::{
    fs,
    path::PathBuf,
    sync::{Arc, Mutex},
    thread,
    time::{Duration, Instant},
};

use super::fixture::Fixture;

/// Memory for one running lab: its processes and disks, and its share of the snapshots.
const LAB_KIB: usize = 4 << 20;
const INOTIFY_INSTANCES_PER_MACHINE: usize = 7;
const MAX_LABS: usize = 8;
/// Longer than an election, for which every lab waits now and then.
const IDLE_WINDOW: Duration = Duration::from_secs(3);

pub(crate) struct Admission {
    /// The number of labs that run however busy the CPU is.
    usual_labs: usize,
    pub(crate) max_labs: usize,
    /// Each running test holds a clone. The next test holds the lock while it waits.
    ticket: Mutex<Arc<()>>,
}

impl Admission {
    /// With `requested`, exactly that many labs run. No lab has more than `machines`.
    pub(crate) fn new(requested: Option<usize>, machines: usize) -> Self {
        let by_cores = thread::available_parallelism().map_or(1, usize::from) / 2 + 2;
        let by_memory = number_in("/proc/meminfo", 0) / LAB_KIB;
        let by_inotify = free_inotify_instances() / (machines * INOTIFY_INSTANCES_PER_MACHINE);
        let max_labs = (by_cores + 2).min(by_memory).min(by_inotify).clamp(1, MAX_LABS);
        Self {
            usual_labs: requested.unwrap_or(by_cores),
            max_labs: requested.unwrap_or(max_labs),
            ticket: Mutex::default(),
        }
    }

    /// Waits until a test may start. The test counts as running until it drops the result.
    pub(crate) fn admit(&self, fixture: Fixture) -> Arc<()> {
        let ticket = self.ticket.lock().expect("the ticket");
        let (mut since, mut idle_before) = (Instant::now(), idle_time());
        while Arc::strong_count(&ticket) > self.usual_labs {
            thread::sleep(Duration::from_millis(100));
            // The gate has the same load in every run.
            if since.elapsed() < IDLE_WINDOW || fixture.in_gate {
                continue;
            }
            // A lab keeps about half a core busy.
            if idle_time() > idle_before + since.elapsed() / 2 {
                break;
            }
            (since, idle_before) = (Instant::now(), idle_time());
        }
        Arc::clone(&ticket)
    }
}

/// Counts as quorate's check does. The user's own practice machines take some of the limit.
fn free_inotify_instances() -> usize {
    let entries = |dir: PathBuf| fs::read_dir(dir).into_iter().flatten().flatten();
    let files = entries("/proc".into()).flat_map(|process| entries(process.path().join("fd")));
    let targets = files.filter_map(|file| fs::read_link(file.path()).ok());
    let used = targets.filter(|target| target.as_os_str() == "anon_inode:inotify").count();

    number_in("/proc/sys/fs/inotify/max_user_instances", 0).saturating_sub(used)
}

/// The sum over all cores. It is the fourth number in `/proc/stat`, in hundredths of a second.
fn idle_time() -> Duration {
    Duration::from_millis((number_in("/proc/stat", 3) as u64).saturating_mul(10))
}

fn number_in(path: &str, index: usize) -> usize {
    let text = fs::read_to_string(path).unwrap_or_default();
    text.split_whitespace().filter_map(|word| word.parse().ok()).nth(index).unwrap_or(usize::MAX)
}
