//! The machines of one test, deleted when the test ends.

use std::{
    collections::BTreeMap,
    fmt::Display,
    fs,
    io::Write,
    net::{IpAddr, TcpStream},
    path::{Path, PathBuf},
    process::{Command, Output, Stdio},
    sync::OnceLock,
    thread,
    time::{Duration, Instant},
};

use quorate::cluster::Release;
use tempfile::TempDir;

use super::{fixture::Fixture, password, run::RunOutput};
use crate::shared::session::isolation;
pub(crate) use crate::shared::session::isolation::program;

const MACHINES: [&str; 7] = [
    "icc-etcd-1",
    "icc-etcd-2",
    "icc-etcd-3",
    "icc-etcd-4",
    "icc-etcd-5",
    "icc-etcd-6",
    "icc-etcd-7",
];
/// The machines of a lab of five. [`Lab::nodes`] works for any size.
pub(crate) const NODES: [&str; 5] =
    ["icc-etcd-1", "icc-etcd-2", "icc-etcd-3", "icc-etcd-4", "icc-etcd-5"];

/// The files that `up` creates and `reset` moves aside.
pub(crate) const MANAGED_FILES: &str = "/etc/etcd/ca.pem /etc/etcd/kubernetes.pem \
     /etc/etcd/kubernetes-key.pem /etc/profile.d/etcdctl.sh /etc/default/etcd";

/// Machines, and a state directory for the runs on them.
pub(crate) struct Lab {
    dir: PathBuf,
    /// The third byte of the machines' addresses.
    network: u8,
    fixture: Fixture,
    state: TempDir,
    sudo_password: OnceLock<&'static str>,
}

impl Drop for Lab {
    fn drop(&mut self) {
        self.delete();
    }
}

impl Lab {
    /// Creates no machines yet.
    pub(super) fn new(dir: PathBuf, network: u8, fixture: Fixture) -> Self {
        let state = TempDir::new().expect("a directory for the state");
        Self { dir, network, fixture, state, sudo_password: OnceLock::new() }
    }

    /// From now on, [`Self::quorate`] has a terminal for this password.
    pub(crate) fn answer_sudo_with(&self, password: &'static str) {
        self.sudo_password.set(password).expect("one password");
    }

    pub(crate) fn fixture(&self) -> Fixture {
        self.fixture
    }

    pub(crate) fn release(&self) -> Release {
        self.fixture.release
    }

    /// The names of all machines, members or not.
    pub(crate) fn nodes(&self) -> Vec<&'static str> {
        MACHINES[..self.fixture.machines].to_vec()
    }

    /// Unique among the labs on this computer.
    pub(crate) fn network(&self) -> u8 {
        self.network
    }

    /// The directory with the image, the keys and the cluster file.
    pub(crate) fn dir(&self) -> &Path {
        &self.dir
    }

    pub(crate) fn subnet(&self) -> String {
        format!("198.18.{}.0", self.network)
    }

    /// This computer's address in the lab's subnet.
    pub(crate) fn own_address(&self) -> IpAddr {
        [198, 18, self.network, 1].into()
    }

    /// The state directory, which contains the run logs.
    pub(crate) fn state(&self) -> &Path {
        self.state.path()
    }

    /// The path of the lab's cluster file.
    pub(crate) fn file(&self) -> String {
        self.dir().join("cluster.toml").display().to_string()
    }

    pub(super) fn delete(&self) {
        let deleted = self.practice(&["delete"]);
        // A second panic would abort the whole run.
        if !thread::panicking() {
            deleted.assert_exit(0);
        }
    }

    /// Boots the machines that are off.
    pub(crate) fn up(&self) {
        self.practice(&["up", "--yes"]).assert_exit(0);
    }

    /// Runs `quorate reset`, optionally with `--packages`.
    pub(crate) fn reset(&self, packages: bool) {
        let file = self.file();
        let mut args = vec!["reset", &file, "--plain", "--confirm", "practice"];
        args.extend(packages.then_some("--packages"));
        self.quorate(&args).assert_exit(0);
    }

    /// Runs `quorate practice` on this lab.
    pub(crate) fn practice(&self, args: &[&str]) -> RunOutput {
        let lab_args = self.lab_args();
        let lab_args = lab_args.iter().map(String::as_str);
        self.quorate(
            &["practice"]
                .into_iter()
                .chain(lab_args)
                .chain(args.iter().copied())
                .collect::<Vec<_>>(),
        )
    }

    /// The options of `quorate practice` that select this lab.
    fn lab_args(&self) -> [String; 8] {
        let dir = self.dir().display().to_string();
        let machines = self.fixture.machines.to_string();
        let (release, subnet) = (self.release().to_string(), self.subnet());
        ["--dir", &dir, "--release", &release, "--subnet", &subnet, "--machines", &machines]
            .map(str::to_owned)
    }

    /// Runs `quorate practice` in an empty network namespace, and then stops the machines.
    pub(crate) fn practice_offline(&self) -> RunOutput {
        let script = "ip link set lo up; trap '\"$0\" practice stop \"$@\" >&2' EXIT\n\
                      \"$0\" practice --plain --yes \"$@\"";
        let mut program = self.isolated_command();
        program.args(["unshare", "--net", "sh", "-c", script]).arg(self::program());
        program.args(self.lab_args());
        let started_at = Instant::now();
        RunOutput::new(&program.output().expect("unshare starts"), started_at.elapsed())
    }

    /// Runs quorate to completion, without a terminal.
    pub(crate) fn quorate(&self, args: &[&str]) -> RunOutput {
        let started_at = Instant::now();
        let output = match self.sudo_password.get() {
            Some(password) => password::output(&self.program(args), password),
            None => self.program(args).output().expect("quorate starts"),
        };
        RunOutput::new(&output, started_at.elapsed())
    }

    pub(crate) fn program(&self, args: &[&str]) -> Command {
        let mut program = self.isolated_command();
        program.arg(self::program()).args(args);
        program
    }

    /// Runs its arguments with the lab's state, and without a terminal.
    pub(crate) fn isolated_command(&self) -> Command {
        // A new session has no terminal to prompt on. `setsid` keeps the process ID.
        let mut program = isolation::command("setsid", self.state());
        program.env("USER", "jo").env_remove("SUDO_USER").stdin(Stdio::null());
        program
    }

    pub(crate) fn address(&self, node: &str) -> String {
        let number: usize = node.trim_start_matches("icc-etcd-").parse().expect("a machine");
        format!("198.18.{}.{}", self.network, 31 + number)
    }

    /// An unused address in the lab's subnet, unique to `node`.
    pub(crate) fn other_address(&self, node: &str) -> String {
        let address = self.address(node);
        let (net, host) = address.rsplit_once('.').expect("an address");
        format!("{net}.1{host}")
    }

    /// An OpenSSH command that logs in to `node` as root.
    pub(crate) fn ssh(&self, node: &str) -> Command {
        let dir = self.dir().display();
        let mut ssh = Command::new("ssh");
        ssh.args(["-F", "none", "-i", &format!("{dir}/id_ed25519"), "-o", "BatchMode=yes"])
            .args(["-o", &format!("UserKnownHostsFile={dir}/known_hosts")])
            .args(["-o", "StrictHostKeyChecking=yes", "-o", "ConnectTimeout=5"])
            // The default, sntrup761, takes several times the CPU time of the rest of a login.
            .args(["-o", "KexAlgorithms=curve25519-sha256,ecdh-sha2-nistp256"])
            // A machine may be stopped, or lose its address, at any moment.
            .args(["-o", "ServerAliveInterval=5", "-o", "LogLevel=ERROR"])
            .arg(format!("root@{}", self.address(node)))
            .stdin(Stdio::null());
        ssh
    }

    /// Runs a script on `node`. The script may fail.
    pub(crate) fn try_run_on(&self, node: &str, script: &str) -> Output {
        pipe_script(self.ssh(node), script)
    }

    /// Runs a script on `node`, asserts that it succeeds, and returns its trimmed stdout.
    pub(crate) fn run_on(&self, node: &str, script: &str) -> String {
        let output = self.try_run_on(node, script);
        assert!(output.status.success(), "{node}: {script}: {output:?}");
        String::from_utf8_lossy(&output.stdout).trim().to_owned()
    }

    /// Runs a script on all machines in parallel, and returns the stdout of each.
    pub(crate) fn run_on_all(&self, script: &str) -> BTreeMap<&'static str, String> {
        thread::scope(|scope| {
            let spawn = |node| (node, scope.spawn(move || self.run_on(node, script)));
            let threads: Vec<_> = self.nodes().into_iter().map(spawn).collect();
            threads
                .into_iter()
                .map(|(node, thread)| (node, thread.join().expect("an answer")))
                .collect()
        })
    }

    /// Runs a script on all machines in parallel, ignoring failures.
    pub(crate) fn try_run_on_all(&self, script: &str) {
        thread::scope(|scope| {
            for node in self.nodes() {
                scope.spawn(move || self.try_run_on(node, script));
            }
        });
    }

    /// Where the machine's disk is mounted.
    pub(super) fn root(&self, node: &str) -> PathBuf {
        self.dir().join("machines").join(node).join("root")
    }

    /// The process ID of the machine's systemd on this computer.
    pub(crate) fn init_pid(&self, node: &str) -> String {
        let root = self.root(node);
        let find = "pgrep -P \"$(pgrep -f \"^systemd-nspawn .*-D $0 \")\"";
        let output = Command::new("sh").args(["-c", find]).arg(root).output().expect("pgrep");
        String::from_utf8_lossy(&output.stdout).trim().to_owned()
    }

    /// Ends all of the machine's processes at once. [`Lab::up`] boots it again.
    pub(crate) fn power_off(&self, node: &str) {
        let pid = self.init_pid(node);
        assert!(Command::new("kill").args(["-KILL", &pid]).status().expect("kill").success());
        wait_until("the machine is off", || !Path::new("/proc").join(&pid).exists());
    }

    /// Runs a local program in the network namespace of `node`.
    pub(crate) fn in_network_of(&self, node: &str, command: &[&str]) {
        let output = self.enter_network_of(node).args(command).output().expect("nsenter starts");
        assert!(output.status.success(), "{command:?}: {output:?}");
    }

    /// Runs its arguments in the network namespace of `node`.
    pub(crate) fn enter_network_of(&self, node: &str) -> Command {
        let mut nsenter = Command::new("nsenter");
        nsenter.args(["-t", &self.init_pid(node), "-n"]);
        nsenter
    }

    /// Changes the IP address of `node`, and waits until sshd answers at the new one.
    pub(crate) fn change_address(&self, node: &str, from: &str, to: &str) {
        for (verb, address) in [("del", from), ("add", to)] {
            let address = format!("{address}/24");
            self.in_network_of(node, &["ip", "addr", verb, &address, "dev", "host0"]);
        }
        wait_until("it has moved", || TcpStream::connect((to, 22)).is_ok());
    }

    /// Captures each machine's files (owner, mode, content), packages and units, to detect changes.
    /// Skips the content of etcd's data while etcd is running.
    pub(crate) fn fingerprints(&self) -> BTreeMap<&'static str, String> {
        self.run_on_all(
            "find /etc /root /var/lib/etcd* /tmp -xdev ! -type f -printf '%y %m %u:%g %p %l\\n' | sort\n\
             find /etc /root /var/lib/etcd* /tmp -xdev -type f -printf '%m %u:%g %p\\n' | sort\n\
             find /etc /root -xdev -type f -print0 | sort -z | xargs -0r sha256sum\n\
             systemctl is-active etcd || true\n\
             systemctl is-active etcd >/dev/null ||\n\
             \x20 find /var/lib/etcd* -type f -print0 2>/dev/null | sort -z | xargs -0r sha256sum\n\
             systemctl show etcd -p UnitFileState,MainPID,NRestarts\n\
             sha256sum </var/lib/dpkg/status; ls /var/lib/apt/lists\n",
        )
    }

    /// The lines of the private key, which nobody but root and etcd may see.
    pub(crate) fn key_lines(&self) -> Vec<String> {
        let key = fs::read_to_string(self.dir().join("kubernetes-key.pem")).expect("a key");
        key.lines().filter(|l| !l.starts_with("-----")).map(str::to_owned).collect()
    }
}

fn pipe_script(mut ssh: Command, script: &str) -> Output {
    let ssh = ssh.arg("sh -s").stdin(Stdio::piped());
    let mut child = ssh.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("ssh");
    // The write fails if the machine is off.
    let _ = child.stdin.take().expect("its input").write_all(script.as_bytes());
    child.wait_with_output().expect("its output")
}

/// Polls `condition`, and panics if it is still false after a minute.
pub(crate) fn wait_until(what: &str, condition: impl FnMut() -> bool) {
    wait_within(Duration::from_mins(1), what, condition);
}

pub(crate) fn wait_within(limit: Duration, what: &str, mut condition: impl FnMut() -> bool) {
    retry_within(limit, || condition().ok_or(what));
}

/// Repeats `attempt` until it succeeds, and panics with its last error once `limit` has passed.
pub(crate) fn retry_within<E: Display>(
    limit: Duration,
    mut attempt: impl FnMut() -> Result<(), E>,
) {
    let deadline = Instant::now() + limit;
    while let Err(error) = attempt() {
        assert!(Instant::now() < deadline, "not within {limit:?}: {error}");
        thread::sleep(Duration::from_millis(100));
    }
}
