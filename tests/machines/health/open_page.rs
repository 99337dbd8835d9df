//! What a Cluster page costs this computer and the nodes, if it stays open.

use std::{
    fs,
    time::{Duration, Instant},
};

use crate::{
    shared::session::{MIN_WAIT, Session},
    speed,
    support::{
        lab::{Lab, program},
        scenario::Scenario,
    },
};

const MAX_MEGABYTES: f64 = 60.0;
/// Polls come and go, so the threads and files at rest are the fewest during this many checks.
const SAMPLES: usize = 10;
const ADD_USER: &str = "set -e; useradd --create-home ops; cp -r /root/.ssh /home/ops\n\
                        chown -R ops /home/ops/.ssh; echo 'ops ALL=NOPASSWD: ALL' >/etc/sudoers.d/ops\n";

struct Page<'a> {
    lab: &'a Lab,
    session: Session,
    _cluster: Scenario<'a>,
}

impl<'a> Page<'a> {
    /// With a folder as `source`, an application, and a login that needs sudo.
    fn open(lab: &'a Lab) -> Self {
        let mut cluster = Scenario::release(lab, 3, "3.6.18");
        let into = lab.state().join("app").display().to_string();
        lab.quorate(&["connect", "etcdctl", cluster.save(), "--into", &into]).assert_exit(0);
        lab.run_on_all(ADD_USER);
        cluster.edit("user = \"root\"", "user = \"ops\"");
        let file = cluster.save();

        let log = lab.state().join("debug.log");
        let environment = [("QUORATE_STATE", lab.state()), ("QUORATE_LOG", &log)];
        let mut session = Session::start_with_env(&program(), &[file], (120, 40), &environment);
        session.wait_for("Make changes");
        session.choose("\x1b[C", "▸ Make changes");
        let mut page = Self { lab, session, _cluster: cluster };
        page.await_check_after(0);
        page
    }

    fn finished_checks(&self) -> usize {
        let log = fs::read_to_string(self.lab.state().join("debug.log")).expect("the debug log");
        log.matches("checked the status").count()
    }

    fn await_check_after(&mut self, finished: usize) {
        let deadline = Instant::now() + MIN_WAIT;
        while self.finished_checks() == finished {
            assert!(Instant::now() < deadline, "no check\n{}", self.session.text());
            self.session.read(Duration::from_millis(20));
        }
    }

    /// A return to the page starts the check that otherwise comes every 30 s.
    fn check(&mut self) {
        let finished = self.finished_checks();
        self.session.press("\r");
        self.session.wait_until_gone("▸ Make changes");
        self.session.press("\x1b");
        self.session.wait_for("▸ Make changes");
        self.session.press("\x0c");
        self.await_check_after(finished);
    }

    fn proc_path(&self, name: &str) -> String {
        format!("/proc/{}/{name}", self.session.pid.as_raw_nonzero())
    }

    fn threads_and_files(&mut self) -> [f64; 2] {
        let mut fewest = [u32::MAX; 2];
        for _ in 0..SAMPLES {
            self.check();
            for (fewest, name) in fewest.iter_mut().zip(["task", "fd"]) {
                let count = fs::read_dir(self.proc_path(name)).expect("the process").count();
                *fewest = u32::try_from(count).expect("a count").min(*fewest);
            }
        }
        fewest.map(f64::from)
    }

    fn proc_number(&self, file: &str, key: &str) -> f64 {
        let text = fs::read_to_string(self.proc_path(file)).expect("the process");
        let mut words = text.split_whitespace().skip_while(|word| *word != key);
        words.nth(1).and_then(|number| number.parse().ok()).expect("a number")
    }
}

pub(crate) fn checks_call_no_sudo_and_read_no_archive(lab: &Lab) {
    let mut page = Page::open(lab);
    let sudo_calls =
        || lab.run_on_all("journalctl --sync; journalctl -t sudo | grep -c COMMAND=\n");
    let before = sudo_calls();
    (0..3).for_each(|_| page.check());
    assert_eq!(sudo_calls(), before);

    let bytes = page.proc_number("io", "rchar:");
    assert!(bytes < 10e6, "it has read {bytes} bytes, and an archive has about 20 MB");
}

pub(crate) fn two_hundred_checks_leave_it_as_small_as_it_was(lab: &Lab) {
    let mut page = Page::open(lab);
    let [threads, files] = page.threads_and_files();
    (2 * SAMPLES..200).for_each(|_| page.check());
    let [last_threads, last_files] = page.threads_and_files();

    speed::record_ratio("threads, as a multiple of the first", last_threads / threads, 1.0);
    speed::record_ratio("open files, as a multiple of the first", last_files / files, 1.0);
    let megabytes = page.proc_number("status", "VmHWM:") * 1024.0 / 1e6;
    speed::record_ratio("peak memory in MB", megabytes, MAX_MEGABYTES);
}
