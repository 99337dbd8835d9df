//! Real clients of etcd on this computer, each with one certificate.

use std::{
    path::{Path, PathBuf},
    process::{Command, Output},
    sync::LazyLock,
};

use openssl::base64::encode_block;
use serde_json::{Value, json};

use super::{
    access::{PASSWORD, shell},
    lab::Lab,
    releases::{VERSION, archive, releases},
    scenario::{N1, N2},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Program {
    /// Uses gRPC.
    Etcdctl,
    /// Uses the JSON gateway, with an `Accept` header.
    Curl,
    /// Uses the JSON gateway, without that header.
    Python,
}

pub(crate) const PROGRAMS: [Program; 3] = [Program::Etcdctl, Program::Curl, Program::Python];
pub(crate) const HTTP_PROGRAMS: [Program; 2] = [Program::Curl, Program::Python];

static ETCDCTL: LazyLock<PathBuf> = LazyLock::new(|| {
    let folder = releases().join(format!("v{VERSION}"));
    let archive = archive(VERSION).display().to_string();
    // Another run may be using the program, so it is replaced whole.
    let unpack = format!(
        "tar -xzOf '{archive}' --wildcards '*/etcdctl' >.etcdctl.$$; chmod +x .etcdctl.$$; mv .etcdctl.$$ etcdctl"
    );
    shell(&folder, &unpack);
    folder.join("etcdctl")
});

/// Connects to the first member, from the network of the second: the peer port checks a member's address.
#[derive(Clone)]
pub(crate) struct EtcdClients<'a> {
    lab: &'a Lab,
    ca: PathBuf,
    /// The certificate and its key.
    pair: Option<[PathBuf; 2]>,
    /// Logs in with [`PASSWORD`].
    user: Option<&'a str>,
}

impl<'a> EtcdClients<'a> {
    pub(crate) fn new(lab: &'a Lab, ca: &Path, pair: Option<[PathBuf; 2]>) -> Self {
        assert!(pair.iter().flatten().all(|file| file.exists()), "{pair:?}");
        Self { lab, ca: ca.to_owned(), pair, user: None }
    }

    pub(crate) fn as_user(&self, user: &'a str) -> Self {
        Self { user: Some(user), ..self.clone() }
    }

    /// The programs that can write `key`. Each of them can read it too, and no other can.
    pub(crate) fn with_access_to(&self, key: &str) -> Vec<Program> {
        let body = json!({ "key": encode_block(key.as_bytes()) }).to_string();
        let has_access = |program: &Program| {
            let [writes, reads] = if *program == Program::Etcdctl {
                [self.etcdctl(&["put", key, "value"]), self.etcdctl(&["get", key])]
            } else {
                ["kv/put", "kv/range"].map(|path| self.post(*program, path, &body).is_some())
            };
            assert_eq!(writes, reads, "{program:?} with {:?} on {key}", self.pair);
            writes
        };
        PROGRAMS.into_iter().filter(has_access).collect()
    }

    /// Whether `key` can be written in a transaction within a transaction.
    pub(crate) fn writes_nested(&self, key: &str) -> bool {
        let put = json!({ "request_put": { "key": encode_block(key.as_bytes()) } });
        let body = json!({ "success": [{ "request_txn": { "success": [put] } }] });
        self.post(Program::Python, "kv/txn", &body.to_string()).is_some()
    }

    /// The programs that get `path` from a port of the first member.
    pub(crate) fn getting(&self, scheme: &str, port: u16, path: &str) -> Vec<Program> {
        let url = format!("{scheme}://{}:{port}{path}", self.lab.address(N1));
        let succeeds = |program: &Program| self.http(*program, &url, "", "").status.success();
        HTTP_PROGRAMS.into_iter().filter(succeeds).collect()
    }

    fn post(&self, program: Program, path: &str, body: &str) -> Option<Value> {
        let send = |path: &str, body: &str, token: &str| -> Option<Value> {
            // etcd 3.3 has no /v3, and later versions still have /v3beta.
            let url = format!("https://{}:2379/v3beta/{path}", self.lab.address(N1));
            let output = self.http(program, &url, body, token);
            output.status.success().then(|| serde_json::from_slice(&output.stdout).expect("JSON"))
        };
        let Some(name) = self.user else { return send(path, body, "") };
        let login = json!({ "name": name, "password": PASSWORD }).to_string();
        send(path, body, send("auth/authenticate", &login, "")?["token"].as_str()?)
    }

    fn http(&self, program: Program, url: &str, body: &str, token: &str) -> Output {
        let [cert, key] = self.pair.clone().unwrap_or_default();
        if program == Program::Python {
            let mut python = self.command(Path::new("python3"));
            python.args(["-c", include_str!("gateway_client.py"), url]);
            return python
                .args([&self.ca, &cert, &key])
                .args([body, token])
                .output()
                .expect("python");
        }
        let mut curl = self.command(Path::new("curl"));
        curl.args(["-sSf", "--noproxy", "*", "-m", "20", url, "--cacert"]).arg(&self.ca);
        if self.pair.is_some() {
            curl.arg("--cert").arg(cert).arg("--key").arg(key);
        }
        if body.is_empty() {
            // The peer port offers HTTP/2, but does not speak it.
            curl.arg("--http1.1");
        } else {
            curl.args(["-d", body, "-H", &format!("Authorization:{token}")]);
        }
        curl.output().expect("curl")
    }

    fn etcdctl(&self, args: &[&str]) -> bool {
        let mut etcdctl = self.command(&ETCDCTL);
        etcdctl.args(["--endpoints", &format!("https://{}:2379", self.lab.address(N1))]);
        etcdctl.arg("--cacert").arg(&self.ca).args(args);
        if let Some([cert, key]) = &self.pair {
            etcdctl.arg("--cert").arg(cert).arg("--key").arg(key);
        }
        etcdctl.args(self.user.map(|user| format!("--user={user}:{PASSWORD}")));
        etcdctl.output().expect("etcdctl").status.success()
    }

    fn command(&self, program: &Path) -> Command {
        let mut command = self.lab.enter_network_of(N2);
        command.arg(program);
        command
    }
}
