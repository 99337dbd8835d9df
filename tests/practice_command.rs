//! The life cycle of practice machines, from building the image to deleting them.
#![expect(clippy::print_stdout, reason = "clippy does not treat test helpers as tests")]

#[path = "shared/isolation.rs"]
mod isolation;

use std::{
    fs,
    path::Path,
    process::{Command, Output},
    time::{Duration, Instant},
};

use quorate::{
    cluster::{Cluster, Digest, Release},
    runtime::practice::{self, Error, Options, State},
};

/// Below the user's own subnets, such as those of `quorate practice` and `quorate course test`.
const SUBNET: &str = "198.18.24";
const FIRST: &str = "icc-etcd-1";

/// Deletes the machines even if the test fails.
struct Lab(Options);

impl Drop for Lab {
    fn drop(&mut self) {
        let _ = practice::delete(&self.0);
    }
}

impl Lab {
    fn ssh(&self, host: u8, command: &str) -> Output {
        let dir = self.0.dir.display();
        Command::new("ssh")
            .args(["-F", "none", "-i", &format!("{dir}/id_ed25519"), "-o", "BatchMode=yes"])
            .args(["-o", &format!("UserKnownHostsFile={dir}/known_hosts")])
            .args(["-o", "StrictHostKeyChecking=yes", "-o", "ConnectTimeout=5"])
            .args([&format!("root@{SUBNET}.{host}"), command])
            .output()
            .expect("ssh starts")
    }

    fn run(&self, host: u8, command: &str) -> String {
        let output = self.ssh(host, command);
        assert!(output.status.success(), "{command}: {output:?}");
        String::from_utf8_lossy(&output.stdout).trim().to_owned()
    }

    fn up(&self) -> usize {
        practice::up(&self.0, &mut |_| ()).expect("machines come up").booted
    }

    fn state(&self, name: &str) -> State {
        let all = practice::status(&self.0).expect("a status");
        all.iter().find(|s| s.name.as_str() == name).expect("that machine").state
    }

    /// Lists the lab's processes, mounts, links, routes and files on this computer.
    fn traces(&self) -> Vec<String> {
        let mut traces: Vec<_> =
            pids_with(&self.0.dir).iter().map(|p| format!("process {p}")).collect();
        let dir = self.0.dir.to_str().expect("a plain path");
        let tag: String = Digest::of(dir.as_bytes()).as_str().chars().take(6).collect();
        let mounts = fs::read_to_string("/proc/self/mountinfo").expect("mountinfo");
        traces.extend(mounts.lines().filter(|l| l.contains(dir)).map(str::to_owned));
        let routes = Command::new("ip").args(["-4", "route", "show", "table", "all"]).output();
        let routes = String::from_utf8_lossy(&routes.expect("ip starts").stdout).into_owned();
        traces.extend(routes.lines().filter(|l| l.contains(&tag)).map(str::to_owned));
        let lists = ["/sys/class/net", "/sys/fs/cgroup", "/sys/fs/cgroup/unified"];
        for list in lists.iter().chain(&["/sys/fs/cgroup/systemd", "/run/systemd/nspawn/propagate"])
        {
            let entries = fs::read_dir(list).into_iter().flatten().flatten();
            let names = entries.map(|e| e.path().display().to_string());
            traces.extend(names.filter(|name| name.contains(&tag)));
        }
        if self.0.dir.exists() {
            traces.push(dir.to_owned());
        }
        traces
    }
}

/// The processes that have the folder in their command line.
fn pids_with(dir: &Path) -> Vec<i32> {
    let dir = dir.to_str().expect("a plain path");
    let entries = fs::read_dir("/proc").expect("/proc").flatten();
    let pids = entries.filter_map(|e| e.file_name().to_str()?.parse::<i32>().ok());
    pids.filter(|pid| {
        let command = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
        String::from_utf8_lossy(&command).contains(dir)
    })
    .collect()
}

/// Polls `condition`, and panics if it is still false after a minute.
fn wait_until(what: &str, mut condition: impl FnMut() -> bool) {
    let deadline = Instant::now() + Duration::from_mins(1);
    while !condition() {
        assert!(Instant::now() < deadline, "{what}: not within a minute");
        std::thread::sleep(Duration::from_millis(100));
    }
}

#[test]
#[ignore = "needs root: run scripts/test --all"]
fn machines_survive_restarts_and_are_deleted_without_a_trace() {
    let options = Options {
        dir: "/var/lib/quorate-test-machines".into(),
        subnet: Some(format!("{SUBNET}.0").parse().expect("a subnet")),
        ..Options::default()
    };
    let _ = practice::delete(&options);
    let lab = Lab(options.clone());
    assert!(practice::status(&options).expect("a status").is_empty());

    let mut last = 0;
    practice::build(&options, &mut |p| {
        assert!(p.percent >= last, "from {last} back to {p:?}");
        last = p.percent;
    })
    .expect("an image");
    assert_eq!(last, 100);

    let started_at = Instant::now();
    assert_eq!(lab.up(), 5);
    println!("up: {:?}", started_at.elapsed());
    assert_eq!(lab.up(), 0, "up again boots nothing");
    assert_eq!(lab.run(36, "hostname -s"), "icc-etcd-5");
    assert!(lab.run(32, "getent hosts icc-etcd-5").starts_with(&format!("{SUBNET}.36 ")));
    let ids: std::collections::BTreeSet<_> =
        (32..=36).map(|host| lab.run(host, "cat /etc/machine-id")).collect();
    assert_eq!(ids.len(), 5, "each has its own machine-id: {ids:?}");
    assert_lab_ready(&options);
    assert_conflicts_refused(&options);

    // Reboot: another boot of the same disk.
    lab.run(32, "echo kept >/root/disk; sync");
    let boot = lab.run(32, "cat /proc/sys/kernel/random/boot_id");
    lab.ssh(32, "reboot");
    wait_until("the reboot", || {
        let now = lab.ssh(32, "cat /proc/sys/kernel/random/boot_id");
        now.status.success() && String::from_utf8_lossy(&now.stdout).trim() != boot
    });
    assert_eq!(lab.run(32, "cat /root/disk"), "kept");

    // After kill -9 of its nspawn and keeper, a machine is reported as broken, and `up` repairs it.
    let machine = options.dir.join("machines").join(FIRST);
    for pid in pids_with(&machine) {
        let killed = Command::new("kill").args(["-9", &pid.to_string()]).status();
        assert!(killed.is_ok_and(|s| s.success()));
    }
    wait_until("the kill", || pids_with(&machine).is_empty());
    assert_eq!(lab.state(FIRST), State::Broken, "its init outlives its nspawn");
    assert_repair_names_the_dir(&options);
    assert_eq!(lab.up(), 1);
    assert_eq!(lab.run(32, "cat /root/disk"), "kept");

    practice::stop(&options).expect("a stop");
    assert_eq!(lab.state(FIRST), State::Stopped);
    assert!(pids_with(&options.dir).is_empty());
    assert_eq!(lab.up(), 5);
    assert_eq!(lab.run(32, "cat /root/disk"), "kept");

    practice::recreate_machines(&options, &[FIRST.parse().expect("a name")])
        .expect("a new machine");
    assert!(!lab.ssh(32, "test -e /root/disk").status.success(), "a fresh disk is empty");
    assert!(!ids.contains(&lab.run(32, "cat /etc/machine-id")), "a fresh disk is a new machine");

    // Delete, with one machine half dead.
    for pid in pids_with(&machine) {
        let _ = Command::new("kill").args(["-9", &pid.to_string()]).status();
    }
    let started_at = Instant::now();
    assert!(practice::delete(&options).expect("a delete"));
    println!("delete: {:?}", started_at.elapsed());
    assert_eq!(lab.traces(), Vec::<String>::new());
    assert!(!practice::delete(&options).expect("a second delete"));
}

fn half_built() -> Options {
    Options { dir: "/var/lib/quorate-test-half-built".into(), ..Options::default() }
}

#[test]
#[ignore = "is started and killed by the next test"]
fn subprocess_builds_until_killed() {
    let _ = practice::build(&half_built(), &mut |_| ());
}

#[test]
#[ignore = "needs root: run scripts/test --all"]
fn a_killed_build_leaves_no_process_and_no_image() {
    let lab = Lab(half_built());
    let _ = practice::delete(&lab.0);
    let mut builder = Command::new(std::env::current_exe().expect("this test"))
        .args(["--ignored", "--exact", "subprocess_builds_until_killed"])
        .spawn()
        .expect("this test starts");
    let image = lab.0.dir.join("image/bookworm");
    let unpacked = lab.0.dir.join("image/bookworm.new/usr/bin/dpkg");
    wait_until("the unpacking", || unpacked.exists());
    assert!(!pids_with(&lab.0.dir).is_empty(), "something builds");
    builder.kill().expect("a kill");
    builder.wait().expect("its end");
    wait_until("the end of all builders", || pids_with(&lab.0.dir).is_empty());
    assert!(!image.exists(), "it looks finished");
    assert!(practice::delete(&lab.0).expect("a delete"));
    assert_eq!(lab.traces(), Vec::<String>::new());
}

const MISSING_DIR: &str = "/var/lib/quorate-test-nowhere";

#[test]
#[ignore = "needs root: run scripts/test --all"]
fn invalid_options_are_usage_errors() {
    // `up` first checks that the subnet is free, and the user's own lab may have the default one.
    for (args, expected) in [
        (&["delete", "--dir", "/nope"][..], "such as /var/lib/mine"),
        (&["up", "--yes", "--dir", "mine", "--subnet", "198.18.27.0"], "such as /var/lib/mine"),
        (&["up", "--yes", "--dir", MISSING_DIR, "--subnet", "198.18.27.1"], "198.18.30.0"),
    ] {
        let state = tempfile::tempdir().expect("a directory");
        let mut program = isolation::command(isolation::program(), &state);
        let output = program.arg("practice").args(args).output().expect("quorate starts");
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{args:?}: {stderr}");
        assert!(stderr.contains(expected), "{args:?}: {stderr}");
        assert!(!Path::new(MISSING_DIR).exists(), "nothing is made");
    }
}

/// Asserts that the lab has a valid cluster file and certificates.
fn assert_lab_ready(options: &Options) {
    let path = options.dir.join("cluster.toml");
    let text = fs::read_to_string(path).expect("a cluster file");
    let cluster = Cluster::parse(&text, &options.dir, None).expect("a good cluster file");
    assert_eq!(cluster.warnings(), Vec::<String>::new());
    assert_eq!(cluster.members.len(), 5);
    for path in [&cluster.tls.ca, &cluster.tls.cert, &cluster.tls.key] {
        assert!(path.exists(), "{}", path.display());
    }
}

fn assert_conflicts_refused(options: &Options) {
    let other = Options { release: Some(Release::Trixie), ..options.clone() };
    let error = practice::up(&other, &mut |_| ()).expect_err("another release");
    assert!(matches!(error, Error::SettingConflict { .. }), "{error}");
    let advice = format!("`quorate practice delete --dir {}`", options.dir.display());
    assert!(error.to_string().contains(&advice), "{error}");
    // Hold the lock, as a concurrent command would.
    let dir = fs::File::open(&options.dir).expect("the folder");
    rustix::fs::flock(&dir, rustix::fs::FlockOperation::LockExclusive).expect("a lock");
    let error = practice::delete(options).expect_err("two at once");
    assert!(error.to_string().contains(&std::process::id().to_string()), "{error}");
}

fn assert_repair_names_the_dir(options: &Options) {
    let state = tempfile::tempdir().expect("a directory");
    let mut status = isolation::command(isolation::program(), &state);
    status.args(["practice", "status", "--dir"]).arg(&options.dir);
    let output = status.output().expect("quorate starts");
    let advice = format!("`quorate practice up --dir {}` repairs it", options.dir.display());
    assert!(String::from_utf8_lossy(&output.stdout).contains(&advice), "{output:?}");
}
