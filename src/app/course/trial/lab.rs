//! The practice machines of a course's test, in a folder that nothing else uses.

use std::{
    fs::{self, File},
    net::Ipv4Addr,
    process::Command,
    sync::atomic::{AtomicBool, Ordering},
    thread,
};

use super::POLL_INTERVAL;
use crate::{
    app::{
        FailedTo, Result,
        cluster_file::{CLUSTER_FILE, LoadedCluster, find_file},
        course::CourseRequestError,
        machines::{MachinesError, program, to_args},
    },
    runtime::practice::{self, Options},
};

/// Next to the subnet of the user's own practice machines.
const SUBNET: Ipv4Addr = Ipv4Addr::new(198, 18, 31, 0);
/// Marks the folder as a test's, and is locked while the test runs. A folder whose files all begin
/// with `.quorate-practice` counts as empty for new machines.
const MARKER: &str = ".quorate-practice-course-test";

pub(crate) struct TestLab {
    options: Options,
    #[expect(dead_code, reason = "it locks by being open")]
    marker: File,
}

/// A folder and a subnet beside those of the user's own practice machines.
pub(crate) fn default_options(without_root: bool) -> Options {
    let mut dir = practice::default_dir(without_root).into_os_string();
    dir.push("-course-test");
    Options { dir: dir.into(), subnet: Some(SUBNET), without_root, ..Options::default() }
}

impl TestLab {
    /// Takes the folder, and deletes what a test that was killed has left there. Needs root.
    pub(crate) fn claim(options: Options) -> Result<Self> {
        practice::ensure_manageable(&options)?;
        let dir = &options.dir;
        let path = options.dir.join(MARKER);
        let lock = || -> Result<File> {
            let marker = fs::create_dir_all(dir).and_then(|()| File::create(&path));
            let marker = marker.failed_to(format!("create {}", dir.display()))?;
            marker.try_lock().map_err(|_| CourseRequestError::TestRunning(dir.clone()))?;
            Ok(marker)
        };

        if path.exists() {
            let _leftover = lock()?;
            practice::delete(&options).failed_to("delete the machines of an earlier test")?;
        }

        let is_empty = !fs::read_dir(dir).is_ok_and(|mut entries| entries.next().is_some());
        let has_only_an_image = practice::is_practice_dir(dir)
            && !dir.join(CLUSTER_FILE).exists()
            && practice::status(&options)?.is_empty();
        if !is_empty && !has_only_an_image {
            return Err(CourseRequestError::DirInUse(dir.clone()).into());
        }
        Ok(Self { marker: lock()?, options })
    }

    /// Builds and boots the machines, in a process that is killed once `stop` is set. With
    /// `installs_tools`, missing packages are installed without a question.
    pub(crate) fn start(&self, installs_tools: bool, stop: &AtomicBool) -> Result<()> {
        let mut command = Command::new(program()?);
        command.args(["practice", "up", "--quiet"]).args(to_args(&self.options));
        let mut child = command.args(installs_tools.then_some("--yes")).spawn()?;
        loop {
            if stop.load(Ordering::SeqCst) {
                child.kill()?;
            }
            match child.try_wait()? {
                Some(status) if status.success() => return Ok(()),
                Some(_) => return Err(MachinesError::NotStarted.into()),
                None => thread::sleep(POLL_INTERVAL),
            }
        }
    }

    pub(super) fn cluster(&self) -> Result<LoadedCluster> {
        find_file(&self.options.dir.join(CLUSTER_FILE))
    }

    pub(super) fn replace_machines(&self) -> Result<()> {
        let names: Vec<_> =
            practice::status(&self.options)?.into_iter().map(|machine| machine.name).collect();
        practice::recreate_machines(&self.options, &names).failed_to("replace the machines")
    }

    pub(crate) fn delete(self) -> Result<()> {
        let dir = self.options.dir.display();
        practice::delete(&self.options).map(drop).failed_to(format!("delete the machines in {dir}"))
    }
}
