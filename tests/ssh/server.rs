//! A test sshd on a free loopback port, with its own users.
//!
//! It runs in a mount namespace with an overlay on /etc, so it leaves nothing behind.

use std::{
    fs,
    io::{BufRead, BufReader},
    net::SocketAddr,
    os::unix::{fs::PermissionsExt, process::CommandExt},
    path::{Path, PathBuf},
    process::{Child, ChildStderr, Command, Stdio},
    thread,
};

use quorate::runtime::ssh::connect::HostSpec;
use tempfile::TempDir;

use crate::shared::port::ReservedPort;

/// alice's login and sudo password. erin logs in with it too, plus a one-time code.
pub(crate) const PASSWORD: &str = "correct horse";
/// erin's HOTP secret, and below it her first code (RFC 4226, appendix D).
const HOTP_SECRET: &str = "3132333435363738393031323334353637383930";
pub(crate) const CODE: &str = "755224";

/// Creates the users, then execs sshd. `$1` is the folder, `$2` the password, `$3` the HOTP secret.
const SETUP: &str = r#"
set -eu
mount -t tmpfs tmpfs /run; mkdir /run/sshd
mount -t tmpfs tmpfs /home
mount -t tmpfs tmpfs /var/log
mount -t tmpfs tmpfs /var/lib/sudo
mkdir /run/etc; mount -t tmpfs tmpfs /run/etc; mkdir /run/etc/upper /run/etc/work
mount -t overlay overlay -o lowerdir=/etc,upperdir=/run/etc/upper,workdir=/run/etc/work /etc
id=7000
for user in alice:/bin/bash bob:/bin/bash carol:/usr/bin/fish dave:/bin/sh erin:/bin/bash; do
  name=${user%%:*}
  mkdir "/home/$name"
  echo "$name:x:$id:$id::/home/$name:${user#*:}" >>/etc/passwd
  echo "$name:x:$id:" >>/etc/group
  echo "$name:*:20000:0:99999:7:::" >>/etc/shadow
  chown "$id:$id" "/home/$name"
  id=$((id + 1))
done
printf '%s\n' "alice:$2" "erin:$2" | chpasswd
echo "HOTP erin - $3" >/etc/oath
cat >>/etc/pam.d/sshd <<'EOF'
auth [success=ignore default=1] pam_succeed_if.so quiet user = erin
auth required pam_oath.so usersfile=/etc/oath
EOF
cat >/etc/sudoers <<'EOF'
Defaults secure_path="/usr/sbin:/usr/bin:/sbin:/bin"
root ALL=(ALL:ALL) ALL
alice ALL=(ALL:ALL) ALL
bob ALL=(ALL:ALL) NOPASSWD: ALL
carol ALL=(ALL:ALL) NOPASSWD: ALL
erin ALL=(ALL:ALL) NOPASSWD: ALL
EOF
echo "@include $1/sudoers" >>/etc/sudoers
echo 'echo a chatty login; echo on both >&2' >/home/bob/.bashrc
exec setpriv --pdeathsig KILL /usr/sbin/sshd -D -e -f "$1/sshd_config"
"#;

/// A running sshd. Killed when dropped.
pub(crate) struct Server {
    pub(crate) folder: TempDir,
    pub(crate) address: SocketAddr,
    child: Child,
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
        let folder = tempfile::tempdir().unwrap();
        // The test users must be able to read their authorized keys.
        fs::set_permissions(folder.path(), PermissionsExt::from_mode(0o755)).unwrap();
        let path = |name: &str| folder.path().join(name);
        keygen(&path("host_key"), "ed25519", "");
        keygen(&path("key"), "ed25519", "");
        keygen(&path("locked"), "ed25519", "open sesame");
        let text = |name: &str| fs::read_to_string(path(name)).unwrap();
        fs::write(path("authorized"), text("key.pub") + &text("locked.pub")).unwrap();
        let reserved = ReservedPort::on(ip.parse().unwrap());
        let address = reserved.address;
        let (port, dir) = (address.port(), folder.path().display());
        let config = format!(
            "{config}\nListenAddress {address}\nHostKey {dir}/host_key\nPidFile none\n\
             UsePAM yes\nAuthorizedKeysFile {dir}/authorized\nStrictModes no\n\
             PermitRootLogin yes\nPasswordAuthentication yes\nMaxStartups 100\n\
             LogLevel VERBOSE\nMatch User dave\nForceCommand echo backups only\n"
        );
        fs::write(path("sshd_config"), config).unwrap();
        let known = format!("[{ip}]:{port} {}", text("host_key.pub"));
        fs::write(path("known_hosts"), known).unwrap();
        fs::write(path("sudoers"), "").unwrap();
        // A background job may ignore SIGINT, and sshd's shells would inherit that.
        let mut child = Command::new("env")
            .args(["--default-signal=INT", "unshare", "-m", "sh", "-c", SETUP, "sh"])
            .arg(folder.path())
            .args([PASSWORD, HOTP_SECRET])
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .process_group(0)
            .spawn()
            .unwrap();
        wait_until_listening(child.stderr.take().unwrap());
        Self { folder, address, child }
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
            ignores_ssh_config: true,
            jump: None,
            network: quorate::runtime::ssh::network::Network::Host,
        }
    }

    /// Sets an extra sudoers line.
    pub(crate) fn sudoers(&self, line: &str) {
        fs::write(self.file("sudoers"), format!("{line}\n")).unwrap();
    }

    pub(crate) fn file(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// The sshd processes that serve connections.
    pub(crate) fn sessions(&self) -> Vec<rustix::process::Pid> {
        let children_of = |parent: u32| -> Vec<u32> {
            let children = format!("/proc/{parent}/task/{parent}/children");
            let text = fs::read_to_string(children).unwrap_or_default();
            text.split_whitespace().map(|pid| pid.parse().unwrap()).collect()
        };
        let first = children_of(self.child.id());
        let second: Vec<_> = first.iter().flat_map(|pid| children_of(*pid)).collect();
        let pid = |pid: u32| rustix::process::Pid::from_raw(pid.try_into().unwrap()).unwrap();
        first.into_iter().chain(second).map(pid).collect()
    }

    fn kill(&mut self) {
        let sessions = self.sessions();
        drop(self.child.kill());
        drop(self.child.wait());
        for pid in sessions {
            let _ = rustix::process::kill_process(pid, rustix::process::Signal::KILL);
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.kill();
    }
}

/// Waits until sshd is listening, then drains its log so that it never blocks.
fn wait_until_listening(log: ChildStderr) {
    let mut lines = BufReader::new(log).lines().map_while(Result::ok);
    let mut output = String::new();
    for line in lines.by_ref() {
        output.push_str(&line);
        output.push('\n');
        if line.contains("Server listening") {
            // The thread exits with sshd.
            thread::spawn(move || lines.for_each(drop));
            return;
        }
    }
    panic!("sshd did not start:\n{output}");
}

pub(crate) fn keygen(file: &Path, kind: &str, passphrase: &str) {
    let status = Command::new("ssh-keygen")
        .args(["-q", "-t", kind, "-N", passphrase, "-C", "test", "-f"])
        .arg(file)
        .status();
    assert!(status.unwrap().success());
}
