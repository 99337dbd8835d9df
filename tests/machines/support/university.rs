//! A student's situation at the start of the lab: a login with a sudo password on bare machines,
//! three PEM files in its home there, and nothing on this computer.

use std::{
    env, fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    process::Command,
};

use tempfile::TempDir;

use super::{
    lab::{Lab, program},
    screen::{DOWN, ENTER},
    wizard::{HOST_KEYS_PAGE, LOGIN_PAGE, NODES_PAGE},
};
use crate::shared::session::Session;

pub(crate) const USER: &str = "stud";
/// For the SSH login and for sudo.
pub(crate) const PASSWORD: &str = "winter-term";

const FILES: [&str; 3] = ["ca.pem", "kubernetes.pem", "kubernetes-key.pem"];

/// As cfssl makes them: RSA keys in PKCS#1, and one certificate for the names in `$NAMES`.
const ISSUE: &str = r#"set -e
for name in ca kubernetes; do openssl genrsa -traditional -out $name-key.pem 2048; done
openssl req -x509 -key ca-key.pem -subj /O=Kubernetes/OU=CA/CN=Kubernetes -days 1825 \
  -addext keyUsage=critical,keyCertSign,cRLSign -out ca.pem
openssl req -new -key kubernetes-key.pem -subj /O=Kubernetes/OU=Cluster/CN=kubernetes -out kubernetes.csr
printf '%s\n' basicConstraints=critical,CA:FALSE keyUsage=critical,digitalSignature,keyEncipherment \
  extendedKeyUsage=serverAuth,clientAuth "subjectAltName=$NAMES" >extensions
openssl x509 -req -in kubernetes.csr -CA ca.pem -CAkey ca-key.pem -days 365 -extfile extensions \
  -out kubernetes.pem
"#;

/// ssh finds the home through the password database, and ignores HOME.
const SSH: &str = "#!/bin/sh\nexec /usr/bin/ssh -F none -o \"IdentityFile=$HOME/.ssh/id_ed25519\" \
                   -o \"UserKnownHostsFile=$HOME/.ssh/known_hosts\" \"$@\"\n";

pub(crate) struct University<'a> {
    lab: &'a Lab,
    home: TempDir,
    /// The originals of the PEM files, and the wrapper for ssh.
    outside: TempDir,
    /// Of the machines' host keys, as the course hands them out.
    pub(crate) fingerprints: String,
    pub(crate) program: PathBuf,
}

impl<'a> University<'a> {
    pub(crate) fn prepare(lab: &'a Lab) -> Self {
        let outside = TempDir::new().expect("a folder");
        let ssh = outside.path().join("ssh");
        fs::write(&ssh, SSH).expect("a file");
        fs::set_permissions(&ssh, fs::Permissions::from_mode(0o755)).expect("a mode");

        let names =
            lab.nodes().into_iter().map(|node| format!("DNS:{node},IP:{},", lab.address(node)));
        let names = names.collect::<String>() + "IP:127.0.0.1,DNS:kubernetes.default";
        let mut issue = Command::new("sh");
        issue.args(["-c", ISSUE]).env("NAMES", names).current_dir(&outside);
        let issued = issue.output().expect("sh starts");
        assert!(issued.status.success(), "{issued:?}");

        let copies = FILES.map(|name| {
            let content = fs::read_to_string(outside.path().join(name)).expect("a file");
            format!("cat >{name} <<'END'\n{content}END\n")
        });
        let fingerprints = lab.run_on_all(&format!(
            "set -e; rm -f /root/*.pem\n\
             useradd --create-home --shell /bin/bash --groups sudo {USER}\n\
             echo {USER}:{PASSWORD} | chpasswd\n\
             cd /home/{USER}\n{}\
             chown {USER}: *.pem; chmod 600 kubernetes-key.pem\n\
             echo 'PasswordAuthentication yes' >/etc/ssh/sshd_config.d/00-students.conf\n\
             systemctl try-restart ssh\n\
             ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key\n",
            copies.concat()
        ));
        let fingerprints = fingerprints.into_values().collect::<Vec<_>>().join("\r");
        Self {
            lab,
            home: TempDir::new().expect("a home"),
            outside,
            fingerprints,
            program: program(),
        }
    }

    /// The student's home and working directory on this computer.
    pub(crate) fn home(&self) -> &Path {
        self.home.path()
    }

    /// Moves the PEM files from the machines to the student's home on this computer.
    pub(crate) fn move_files_here(&self) {
        self.lab.run_on_all(&format!("rm /home/{USER}/*.pem\n"));
        for name in FILES {
            fs::copy(self.outside.path().join(name), self.home().join(name)).expect("a copy");
        }
    }

    /// The cluster file that the wizard saves.
    pub(crate) fn file(&self) -> String {
        self.home().join("icc-etcd/cluster.toml").display().to_string()
    }

    pub(crate) fn start(&self, arguments: &[&str], size: (u16, u16)) -> Session {
        let path = env::var("PATH").unwrap_or_default();
        let path = PathBuf::from(format!("{}:{path}", self.outside.path().display()));
        let state = self.home().join(".local/state/quorate");
        let environment = [
            ("HOME", self.home()),
            ("cd", self.home()),
            ("PATH", path.as_path()),
            ("QUORATE_STATE", state.as_path()),
        ];
        Session::start_with_env(&self.program, arguments, size, &environment)
    }

    /// From Welcome to the certificates that the wizard offers. Returns the number of keys, besides
    /// typed and pasted values.
    pub(crate) fn walk_to_certificates(&self, session: &mut Session) -> usize {
        let mut keys =
            session.answer_each(&[("Enter practice", DOWN), ("▸ Set up your own servers", ENTER)]);

        let nodes = self.lab.nodes();
        let rows = nodes.iter().map(|node| format!("{node} {USER}@{}\r", self.lab.address(node)));
        session.wait_for(NODES_PAGE);
        session.paste(&rows.collect::<String>());
        keys += session.answer_each(&[("Enter on the empty line", ENTER)]);

        session.wait_for(HOST_KEYS_PAGE);
        session.paste(&self.fingerprints);
        keys + log_in(session)
    }

    /// From Welcome to Review, with everything that the wizard proposes. Returns the number of keys.
    pub(crate) fn walk_to_review(&self, session: &mut Session) -> usize {
        let keys = self.walk_to_certificates(session)
            + session.answer_each(&[("▸ Use them", ENTER), ("▸ The lab", ENTER)]);
        session.wait_for("Enter guided");
        keys
    }

    /// Each member presents the student's certificate, and accepts it from a client.
    pub(crate) fn assert_serves_with_own_ca(&self) {
        for node in self.lab.nodes() {
            let script = format!(
                "cd /home/{USER}; ETCDCTL_API=3 etcdctl --cacert ca.pem --cert kubernetes.pem \
                 --key kubernetes-key.pem --endpoints https://{}:2379 endpoint health >&2 &&\n\
                 cat ca.pem /etc/etcd/kubernetes.pem\n",
                self.lab.address(node)
            );
            let expected = self.original("ca.pem") + &self.original("kubernetes.pem");
            assert_eq!(self.lab.run_on(node, &script), expected.trim(), "{node}");
        }
    }

    /// The content of one of the student's PEM files.
    pub(crate) fn original(&self, name: &str) -> String {
        fs::read_to_string(self.outside.path().join(name)).expect("a file")
    }
}

/// Keeps the proposed user, and types the password. Returns the number of other keys.
pub(crate) fn log_in(session: &mut Session) -> usize {
    let password = format!("{PASSWORD}{ENTER}");
    let keys = session.answer_each(&[(LOGIN_PAGE, ENTER), ("▸ Password", &password)]);
    session.wait_for("Your machines already have certificates.");
    keys
}
