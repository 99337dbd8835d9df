//! A test sshd on a free loopback port, with its own users.
//!
//! It runs in a mount namespace with an overlay on /etc, so it leaves nothing behind.

use std::{
    fs,
    io::{BufRead, BufReader},
    net::SocketAddr,
    os::unix::process::CommandExt,
    path::{Path, PathBuf},
    process::{Child, ChildStderr, Command, Stdio},
    sync::{Arc, LazyLock, Mutex},
    thread,
};

use quorate::runtime::ssh::connect::HostSpec;
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;

use super::client::wait_until;
use crate::shared::port::ReservedPort;

/// alice's login and sudo password. erin logs in with it too, plus a one-time code.
pub(crate) const PASSWORD: &str = "correct horse";
/// See [`Server::separate_sudo_password`].
pub(crate) const SUDO_PASSWORD: &str = "only-for-sudo";
/// erin's HOTP secret, and below it her first code (RFC 4226, appendix D).
const HOTP_SECRET: &str = "3132333435363738393031323334353637383930";
pub(crate) const CODE: &str = "755224";

/// The start of the line that sshd logs for each connection, and below it for each complete login.
pub(crate) const CONNECTION: &str = "Connection from";
pub(crate) const LOGIN: &str = "Accepted";
/// The start of the line that sshd logs for each command.
pub(crate) const SHELL: &str = "Starting session";

const SETUP: &str = include_str!("server.sh");

/// The folder with the unpacked package of sshd.
static PACKAGE: LazyLock<PathBuf> = LazyLock::new(|| {
    let output =
        Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/sshd")).output().unwrap();
    assert!(output.status.success(), "run `scripts/packages sshd` first: {output:?}");
    String::from_utf8(output.stdout).unwrap().trim_end().into()
});

/// A running sshd. Killed when dropped.
pub(crate) struct Server {
    pub(crate) folder: TempDir,
    pub(crate) address: SocketAddr,
    child: Child,
    log: Arc<Mutex<Vec<String>>>,
}

impl Server {
    pub(crate) fn start() -> Self {
        Self::with_config("")
    }

    /// Starts sshd with extra configuration lines.
    pub(crate) fn with_config(config: &str) -> Self {
        Self::start_at("127.0.0.1", config)
    }

    /// Starts sshd on the given loopback address.
    pub(crate) fn start_at(ip: &str, config: &str) -> Self {
        assert!(rustix::process::geteuid().is_root(), "a test sshd needs root");
        // The test users may be unable to enter `TMPDIR`.
        let folder = tempfile::tempdir_in("/tmp").unwrap();
        let path = |name: &str| folder.path().join(name);
        keygen(&path("host_key"), "ed25519", "");
        keygen(&path("key"), "ed25519", "");
        keygen(&path("locked"), "ed25519", "open sesame");
        let text = |name: &str| fs::read_to_string(path(name)).unwrap();
        fs::write(path("authorized"), text("key.pub") + &text("locked.pub")).unwrap();

        let reserved = ReservedPort::on(ip.parse().unwrap());
        let address = reserved.address;
        let port = address.port();
        let dir = folder.path().display();
        let config = format!(
            "{config}\nListenAddress {address}\nHostKey {dir}/host_key\nPidFile none\n\
             UsePAM yes\nAuthorizedKeysFile {dir}/authorized\nStrictModes no\n\
             PermitRootLogin yes\nPasswordAuthentication yes\n\
             LogLevel VERBOSE\nMatch User dave\nForceCommand echo backups only\n"
        );
        fs::write(path("sshd_config"), config).unwrap();
        let known = format!("[{ip}]:{port} {}", text("host_key.pub"));
        fs::write(path("known_hosts"), known).unwrap();
        fs::write(path("sudoers"), "").unwrap();
        // As an argument, it would show up in the tests that search the process list.
        fs::write(path("password"), PASSWORD).unwrap();

        // A background job may ignore SIGINT, and sshd's shells would inherit that.
        let mut child = Command::new("env")
            .args(["--default-signal=INT", "unshare", "-m", "sh", "-c", SETUP, "sh"])
            .arg(folder.path())
            .arg(HOTP_SECRET)
            .current_dir(&*PACKAGE)
            .env_clear()
            .env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .process_group(0)
            .spawn()
            .unwrap();
        let log = wait_until_listening(child.stderr.take().unwrap());
        Self { folder, address, child, log }
    }

    /// The spec for logging in as `user` with the unencrypted key.
    pub(crate) fn spec(&self, user: &str) -> HostSpec {
        HostSpec {
            name: "n1".parse().unwrap(),
            host: "127.0.0.1".to_owned(),
            port: Some(self.address.port()),
            user: Some(user.to_owned()),
            identity: Some(self.file("key")),
            known_hosts: Some(self.file("known_hosts")),
            accept_new_host_keys: false,
            replaced: false,
            fallback_known_hosts: None,
            shared_known_hosts: None,
            ignores_ssh_config: true,
            jump: None,
            network: quorate::runtime::ssh::network::Network::Host,
        }
    }

    /// Sets an extra sudoers line.
    pub(crate) fn sudoers(&self, line: &str) {
        fs::write(self.file("sudoers"), format!("{line}\n")).unwrap();
    }

    /// Makes sudo take [`SUDO_PASSWORD`] instead of the login's.
    pub(crate) fn separate_sudo_password(&self) {
        self.change_password("sudo");
    }

    /// Makes a PAM service reject [`PASSWORD`].
    pub(crate) fn change_password(&self, service: &str) {
        let file = format!("/proc/{}/root/etc/pam.d/{service}", self.child.id());
        let rules = format!(
            "[success=1 default=ignore] pam_exec.so quiet expose_authtok /bin/grep -zqx {SUDO_PASSWORD}\n\
             auth requisite pam_succeed_if.so quiet user = nobody"
        );
        let old = fs::read_to_string(&file).unwrap();
        fs::write(file, old.replace("requisite pam_unix.so nodelay", &rules)).unwrap();
    }

    pub(crate) fn file(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub(crate) fn pid(&self) -> Pid {
        Pid::from_child(&self.child)
    }

    /// The sshd processes that serve connections.
    pub(crate) fn sessions(&self) -> Vec<Pid> {
        let first = children(self.pid());
        let second = first.iter().copied().flat_map(children).collect();
        [first, second].concat()
    }

    /// Kills the sessions, and waits until their sockets are closed. A process that has lost its
    /// parent is no longer listed, but can still be running.
    pub(crate) fn cut_connections(&self) {
        for session in self.sessions() {
            let _ = rustix::process::kill_process(session, rustix::process::Signal::KILL);
            let stat = format!("/proc/{}/stat", session.as_raw_nonzero());
            let is_running = || fs::read_to_string(&stat).is_ok_and(|stat| !stat.contains(") Z "));
            wait_until("the session has ended", || !is_running());
        }
        self.wait_until_idle();
    }

    pub(crate) fn wait_until_idle(&self) {
        wait_until("sshd has no sessions", || self.sessions().is_empty());
    }

    pub(crate) fn log(&self) -> Vec<String> {
        self.log.lock().unwrap().clone()
    }

    pub(crate) fn wait_for_log(&self, text: &str) {
        wait_until(&format!("sshd logs {text:?}"), || {
            self.log.lock().unwrap().iter().any(|line| line.contains(text))
        });
    }

    /// The number of lines in the log that start with `text`.
    pub(crate) fn count(&self, text: &str) -> usize {
        // Once this line has come through the log's pipe, so have all before it.
        let marker = format!("mark {}.", self.log.lock().unwrap().len());
        fs::write(format!("/proc/{}/fd/2", self.child.id()), format!("{marker}\n")).unwrap();
        self.wait_for_log(&marker);
        // "Accepted key … found at" only announces a login.
        let counts = |line: &&String| line.starts_with(text) && !line.contains(" found at ");
        self.log.lock().unwrap().iter().filter(counts).count()
    }

    /// How often sshd or sudo has had PAM ask for a password.
    pub(crate) fn pam_attempts(&self) -> usize {
        fs::read_to_string(self.file("pam.log")).unwrap().lines().count()
    }

    /// A silent command that outlasts every timeout of the tests, but not this server.
    pub(crate) fn endless_command(&self) -> String {
        format!("timeout 10m tail -f /dev/null --pid={}", self.child.id())
    }

    fn kill(&mut self) {
        let sessions = self.sessions();
        drop(self.child.kill());
        drop(self.child.wait());
        for pid in sessions {
            let _ = kill_process(pid, Signal::KILL);
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.kill();
    }
}

pub(crate) fn children(parent: Pid) -> Vec<Pid> {
    let file = format!("/proc/{0}/task/{0}/children", parent.as_raw_nonzero());
    let text = fs::read_to_string(file).unwrap_or_default();
    text.split_whitespace().map(|pid| Pid::from_raw(pid.parse().unwrap()).unwrap()).collect()
}

/// Waits until sshd is listening. Returns the rest of its log, which keeps growing.
fn wait_until_listening(log: ChildStderr) -> Arc<Mutex<Vec<String>>> {
    let mut lines = BufReader::new(log).lines().map_while(Result::ok);
    let mut output = String::new();
    for line in lines.by_ref() {
        output.push_str(&line);
        output.push('\n');
        if line.contains("Server listening") {
            let rest = Arc::new(Mutex::new(Vec::new()));
            let writer = Arc::clone(&rest);
            // The thread exits with sshd.
            thread::spawn(move || lines.for_each(|line| writer.lock().unwrap().push(line)));
            return rest;
        }
    }
    panic!("sshd did not start:\n{output}");
}

pub(crate) fn keygen(file: &Path, kind: &str, passphrase: &str) {
    // With the default of 16 or more rounds, a development build takes seconds to try a passphrase.
    let status = Command::new("ssh-keygen")
        .args(["-q", "-a", "1", "-t", kind, "-N", passphrase, "-C", "test", "-f"])
        .arg(file)
        .status();
    assert!(status.unwrap().success());
}
