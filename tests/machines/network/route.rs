//! The way from this computer to three nodes: direct, or through a jump host with one-time codes.

use std::{fs, path::Path, process::Command};

use crate::{
    shared::session::Session,
    support::{
        application::install_packages_on,
        firewall::Firewall,
        lab::Lab,
        scenario::{N1, N2, N3, Scenario},
    },
};

const JUMP_HOST: &str = "icc-etcd-4";
pub(super) const CODE_PROMPT: &str = "One-time password";
/// The secret and the first codes of RFC 4226, appendix D.
const SECRET: &str = "3132333435363738393031323334353637383930";
const CODES: [&str; 4] = ["755224", "287082", "359152", "969429"];

pub(super) struct Route<'a> {
    lab: &'a Lab,
    pub(super) has_jump_host: bool,
    used_codes: usize,
}

impl<'a> Route<'a> {
    pub(super) fn direct(lab: &'a Lab) -> Self {
        Self { lab, has_jump_host: false, used_codes: 0 }
    }

    /// Only the jump host's second address asks for codes. The nodes refuse this computer's clients.
    pub(super) fn through_jump_host(cluster: &mut Scenario<'a>) -> Self {
        let lab = cluster.lab();
        let address = lab.other_address(JUMP_HOST);
        install_packages_on(lab, JUMP_HOST, &["libpam-oath"]);
        lab.in_network_of(JUMP_HOST, &["ip", "address", "add", &address, "dev", "host0"]);
        let script = format!(
            "set -e; echo 'HOTP root - {SECRET}' >/etc/oath\n\
             echo 'auth required pam_oath.so usersfile=/etc/oath' >/etc/pam.d/common-auth\n\
             printf '%s\\n' 'Match LocalAddress {address}' 'PermitRootLogin yes' \
             'KbdInteractiveAuthentication yes' \
             'AuthenticationMethods publickey,keyboard-interactive' >>/etc/ssh/sshd_config\n\
             systemctl try-restart ssh; cat /etc/ssh/ssh_host_ed25519_key.pub\n"
        );
        let key = lab.run_on(JUMP_HOST, &script);
        let file = lab.dir().join("known_hosts");
        let known = fs::read_to_string(&file).expect("the host keys");
        fs::write(file, format!("{known}{address} {key}\n")).expect("a file");

        let rules = format!(
            "add table ip clients; add chain ip clients in {{ type filter hook input priority 1; }}; \
             add rule ip clients in ip saddr {} tcp dport 2379 drop",
            lab.own_address()
        );
        for node in [N1, N2, N3] {
            lab.in_network_of(node, &["nft", &rules]);
        }
        cluster.add_line("ssh", &format!("jump = \"{address}\""));
        Self { lab, has_jump_host: true, used_codes: 0 }
    }

    /// Starts quorate, and types one code.
    pub(super) fn open(&mut self, arguments: &[&str]) -> Session {
        let mut session = Session::open(self.lab, arguments, (120, 40));
        if self.has_jump_host {
            session.answer(CODE_PROMPT, &format!("{}\r", CODES[self.used_codes]));
            self.used_codes += 1;
        }
        session
    }

    /// OpenSSH's client, with its default timeouts.
    pub(super) fn plain_ssh(&self, node: &str) -> Session {
        let dir = self.lab.dir().display();
        let options =
            format!("-Fnone -lroot -i{dir}/id_ed25519 -oUserKnownHostsFile={dir}/known_hosts");
        let proxy =
            format!("-oProxyCommand=ssh {options} -W %h:%p {}", self.lab.address(JUMP_HOST));
        let address = self.lab.address(node);

        let mut arguments: Vec<_> = options.split(' ').collect();
        arguments.extend(self.has_jump_host.then_some(proxy.as_str()));
        arguments.push(&address);
        let mut session = Session::start(Path::new("/usr/bin/ssh"), &arguments, (80, 24));
        session.wait_for(":~#");
        session
    }

    /// Makes `node` silent for everyone. Without a node, this computer loses all machines.
    pub(super) fn cut(&self, node: Option<&'a str>) -> Vec<Firewall<'a>> {
        if let Some(node) = node {
            return vec![Firewall::cut(self.lab, node, "0.0.0.0/0")];
        }
        let here = self.lab.own_address().to_string();
        self.lab.nodes().into_iter().map(|node| Firewall::cut(self.lab, node, &here)).collect()
    }

    /// One line for each SSH connection from this computer, or from the jump host, to the lab's machines.
    pub(super) fn connections(&self) -> String {
        let filter = format!("dport = :22 and dst {}/24", self.lab.subnet());
        let jump_host = self.has_jump_host.then(|| self.lab.enter_network_of(JUMP_HOST));
        let list = |mut command: Command| {
            let output = command.args(["ss", "-Htn", "state", "established", &filter]).output();
            String::from_utf8_lossy(&output.expect("ss starts").stdout).into_owned()
        };
        jump_host.into_iter().chain([Command::new("env")]).map(list).collect()
    }
}
