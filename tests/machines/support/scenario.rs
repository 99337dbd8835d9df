//! A test cluster with an editable cluster file, and assertions that query etcd directly.

use std::{
    fs,
    net::{IpAddr, SocketAddr, TcpStream},
    path::{Path, PathBuf},
    sync::Arc,
    thread,
    time::Duration,
};

use quorate::{
    cluster::{CLIENT_PORT, Secret},
    runtime::ssh::https::{Connection, Request, TlsClient},
};
use serde_json::Value;
use tempfile::TempDir;

use super::{
    client::Client,
    fixture::Stage,
    lab::{Lab, wait_until},
    releases::releases,
    run::RunOutput,
};

pub(crate) const N1: &str = "icc-etcd-1";
pub(crate) const N2: &str = "icc-etcd-2";
pub(crate) const N3: &str = "icc-etcd-3";

/// Allows applying a cluster file that reverts a newer file's changes.
pub(crate) const ACCEPT_OLDER_FILE: &str = "--accept-older-file";

/// A harmless setting, and the environment variable that it becomes.
pub(crate) const SETTING: &str = "snapshot-count = 5000";
pub(crate) const VARIABLE: &str = "ETCD_SNAPSHOT_COUNT=5000";
/// Passes the rehearsal, but fails on the node: the port is etcd's own client port.
pub(crate) const PORT_IN_USE: &str = "listen-metrics-urls = \"http://127.0.0.1:2379\"";

const CERTIFICATE_FILES: [&str; 4] =
    ["ca.pem", "ca-key.pem", "kubernetes.pem", "kubernetes-key.pem"];
const PIDS_SCRIPT: &str = "pgrep -x etcd || :\n";
/// The files that decide how etcd starts.
const FILES_SCRIPT: &str = "sha256sum /etc/default/etcd /etc/etcd/ca.pem /etc/etcd/kubernetes.pem \
    /etc/etcd/kubernetes-key.pem /etc/systemd/system/etcd.service 2>&1\n\
    ls /usr/bin/etcd 2>&1; readlink /opt/etcd/current || :\n";
const TIMEOUT: Duration = Duration::from_secs(10);

/// The public fields are the cluster file, which is written before each command.
#[derive(Clone)]
pub(crate) struct Scenario<'a> {
    pub(crate) nodes: Vec<&'static str>,
    pub(crate) version: Option<&'static str>,
    pub(crate) settings: &'static str,
    /// The lines of `[backup]`. Without them, the schedule is `none`, so that no test meets a daily backup at midnight.
    pub(crate) backup: Option<String>,
    /// `None`: the file has no `[firewall]`.
    pub(crate) firewall_clients: Option<Vec<IpAddr>>,
    /// A whole `[firewall]` table, instead of [`Self::firewall_clients`].
    pub(crate) firewall_table: String,
    /// The members that the file has at [`Lab::other_address`].
    pub(crate) moved: Vec<&'static str>,
    /// Serves the releases. Without it, they are uploaded from their folder.
    pub(crate) mirror: Option<SocketAddr>,
    pub(crate) ssh_user: &'static str,
    pub(crate) certificates: PathBuf,
    pub(crate) data_dir: &'static str,
    /// Returns a node's `client_address`.
    pub(crate) client_address: Option<fn(&Lab, &str) -> String>,
    /// Replacements in the file's text, for whatever has no field above.
    edits: Vec<(String, String)>,
    lab: &'a Lab,
    file: String,
    dir: Arc<TempDir>,
}

impl<'a> Scenario<'a> {
    /// The cluster of the test's fixture, with its `cluster.lock`.
    pub(crate) fn prepared(lab: &'a Lab) -> Self {
        let Stage::Cluster { members } = lab.fixture().stage else {
            panic!("this test does not start with a cluster")
        };
        let cluster = Self::file_only(lab, members);
        fs::copy(lab.dir().join("cluster.lock"), cluster.lock()).expect("cluster.lock");
        cluster
    }

    /// Sets up a release on bare machines.
    pub(crate) fn release(lab: &'a Lab, members: usize, version: &'static str) -> Self {
        let cluster = Self { version: Some(version), ..Self::file_only(lab, members) };
        cluster.run(&["up"]).assert_exit(0);
        cluster
    }

    pub(crate) fn file_only(lab: &'a Lab, members: usize) -> Self {
        let dir = TempDir::new().expect("a directory");
        Self {
            nodes: lab.nodes()[..members].to_vec(),
            version: lab.fixture().etcd,
            settings: "",
            backup: None,
            firewall_clients: None,
            firewall_table: String::new(),
            moved: Vec::new(),
            mirror: None,
            ssh_user: "root",
            certificates: lab.dir().to_owned(),
            data_dir: "/var/lib/etcd",
            client_address: None,
            edits: Vec::new(),
            lab,
            file: dir.path().join("cluster.toml").display().to_string(),
            dir: Arc::new(dir),
        }
    }

    pub(crate) fn lab(&self) -> &'a Lab {
        self.lab
    }

    /// From now on, the file has `new` wherever it would have `old`.
    pub(crate) fn edit(&mut self, old: &str, new: &str) {
        self.edits.push((old.to_owned(), new.to_owned()));
    }

    pub(crate) fn add_line(&mut self, table: &str, line: &str) {
        self.edit(&format!("\n[{table}]\n"), &format!("\n[{table}]\n{line}\n"));
    }

    /// Undoes [`Self::edit`] and [`Self::add_line`].
    pub(crate) fn undo_edits(&mut self) {
        self.edits.clear();
    }

    /// Writes the cluster file, and returns its path.
    pub(crate) fn save(&self) -> &str {
        let original = fs::read_to_string(self.lab.file()).expect("the lab's cluster file");
        let mut parts = original.split("[[members]]");
        let mut text = self.head(parts.next().expect("a head")) + &self.optional_tables();
        text.extend(parts.filter_map(|table| self.member_table(table)));

        for (old, new) in &self.edits {
            assert!(text.contains(old), "{old}: {text}");
            text = text.replace(old, new);
        }
        fs::write(&self.file, text).expect("a file");
        &self.file
    }

    /// Adapts the part of the lab's file that comes before the members.
    fn head(&self, original: &str) -> String {
        let data_dir = original.lines().find(|line| line.starts_with("data_dir")).expect("a line");
        let mut head = original.replace(data_dir, &format!("data_dir = \"{}\"", self.data_dir));
        let folder = self.certificates.strip_prefix(self.path("")).unwrap_or(&self.certificates);
        for name in CERTIFICATE_FILES {
            let [old, new] =
                [self.lab.dir(), folder].map(|dir| dir.join(name).display().to_string());
            head = head.replace(&old, &new);
        }
        head.replace("user = \"root\"", &format!("user = \"{}\"", self.ssh_user))
    }

    /// Adapts a member's table in the lab's file. `None` if this file lacks the member.
    fn member_table(&self, original: &str) -> Option<String> {
        let node = self.nodes.iter().find(|node| original.contains(&format!("\"{node}\"")))?;
        let mut table = format!("[[members]]{original}");
        if self.moved.contains(node) {
            table = table.replace(&self.lab.address(node), &self.lab.other_address(node));
        }
        if let Some(address) = self.client_address.map(|address| address(self.lab, node)) {
            let name = format!("name = \"{node}\"\n");
            table = table.replace(&name, &format!("{name}client_address = \"{address}\"\n"));
        }
        Some(table)
    }

    /// The end of `[etcd]`, and the tables after it.
    fn optional_tables(&self) -> String {
        let release = self.version.map(|version| {
            let source = self
                .mirror
                .map_or_else(|| releases().display().to_string(), |at| format!("http://{at}"));
            format!("version = \"{version}\"\nsource = \"{source}/v{version}\"\n")
        });
        let release = release.unwrap_or_default();
        let backup =
            format!("[backup]\n{}\n", self.backup.as_deref().unwrap_or(r#"schedule = "none""#));
        let firewall = self.firewall_clients.iter().map(|clients| {
            let clients: Vec<_> = clients.iter().map(ToString::to_string).collect();
            format!("[firewall]\nclients = {clients:?}\n")
        });
        let firewall: String = firewall.chain([self.firewall_table.clone()]).collect();
        format!("{release}[etcd.settings]\n{}\n{backup}{firewall}\n", self.settings)
    }

    pub(crate) fn run(&self, args: &[&str]) -> RunOutput {
        self.lab.quorate(&[args, &[self.save(), "--plain", "--yes"]].concat())
    }

    /// Asserts that `up` has nothing to do.
    #[track_caller]
    pub(crate) fn assert_no_changes(&self) {
        self.run(&["up"]).assert_exit(0).assert_prints("No changes");
    }

    /// Stops the members, and moves their data aside.
    #[track_caller]
    pub(crate) fn reset(&self) {
        self.lab
            .quorate(&["reset", self.save(), "--plain", "--confirm", "practice"])
            .assert_exit(0);
    }

    /// Runs quorate, and asserts that etcd's process and files on `nodes` are unchanged.
    #[track_caller]
    pub(crate) fn run_sparing(&self, nodes: &[&str], args: &[&str]) -> RunOutput {
        let before = self.fingerprints(nodes);
        let run = self.run(args);
        assert_eq!(self.fingerprints(nodes), before, "a member was changed:\n{}", run.output());
        run
    }

    #[track_caller]
    pub(crate) fn refuses(&self, args: &[&str]) -> RunOutput {
        let run = self.run_sparing(&self.nodes, args);
        run.assert_exit(3);
        run
    }

    /// Reruns a command with the options that it suggests, until it suggests no more. Returns all runs.
    pub(crate) fn run_as_advised(&self, command: &[&str]) -> Vec<RunOutput> {
        let mut args: Vec<_> = command.iter().map(|&word| word.to_owned()).collect();
        let mut runs = Vec::new();
        loop {
            let run = self.run(&args.iter().map(String::as_str).collect::<Vec<_>>());
            let given = args.len();
            for option in advised_options(&run) {
                if !args.windows(2).any(|pair| pair == option) {
                    args.extend(option);
                }
            }
            let is_last = run.code == 0 || args.len() == given;
            runs.push(run);
            if is_last {
                return runs;
            }
        }
    }

    /// Runs the command that `run` has printed to continue with, and confirms it.
    #[track_caller]
    pub(crate) fn continue_after(&self, run: &RunOutput) -> RunOutput {
        let args = run.continuation().unwrap_or_else(|| panic!("no command:\n{}", run.output()));
        let mut args: Vec<_> = args.iter().map(String::as_str).collect();
        if args[0] == "restore" {
            args.extend(["--confirm", "practice"]);
        }
        self.run(&args)
    }

    /// A copy of the cluster file and its lock as they are now, in another folder.
    pub(crate) fn copy(&self) -> Self {
        let Self { file, dir, .. } = Self::file_only(self.lab, 0);
        let copy = Self { file, dir, ..self.clone() };
        if self.lock().exists() {
            fs::copy(self.lock(), copy.lock()).expect("cluster.lock");
        }
        copy
    }

    /// A copy as the manual has it: in the folder `icc-etcd`, together with its certificates.
    pub(crate) fn copy_with_certificates(&self) -> Self {
        let mut copy = self.copy();
        let folder = copy.path("icc-etcd");
        fs::create_dir(&folder).expect("a directory");
        if copy.lock().exists() {
            fs::rename(copy.lock(), folder.join("cluster.lock")).expect("cluster.lock");
        }
        copy.file = folder.join("cluster.toml").display().to_string();
        copy.copy_certificates_to(&folder);
        copy
    }

    /// The directory that contains the `icc-etcd` of [`Self::copy_with_certificates`].
    pub(crate) fn parent(&self) -> &Path {
        self.dir.path()
    }

    /// A file beside the cluster file.
    pub(crate) fn path(&self, name: &str) -> PathBuf {
        Path::new(&self.file).with_file_name(name)
    }

    pub(crate) fn lock(&self) -> PathBuf {
        self.path("cluster.lock")
    }

    /// Continues with a copy of the certificates, which the test may change.
    pub(crate) fn copy_certificates(&mut self) -> TempDir {
        let folder = TempDir::new().expect("a directory");
        self.copy_certificates_to(folder.path());
        folder
    }

    fn copy_certificates_to(&mut self, folder: &Path) {
        for name in CERTIFICATE_FILES {
            fs::copy(self.certificates.join(name), folder.join(name)).expect("a copy");
        }
        self.certificates = folder.into();
    }

    /// Renews the certificates from the same CA, into a new folder.
    pub(crate) fn renew_certificates(&mut self) -> TempDir {
        let folder = self.copy_certificates();
        self.lab.quorate(&["certs", "renew", self.save(), "--yes"]).assert_exit(0);
        folder
    }

    /// How many machines of the lab serve a linearizable read.
    pub(crate) fn serving(&self) -> usize {
        let serves = |node: &&str| self.post(node, "kv/range", r#"{"key":"aw=="}"#).is_some();
        self.lab.nodes().into_iter().filter(serves).count()
    }

    /// Issues certificates for the members from a new CA.
    pub(crate) fn new_ca(&self) -> TempDir {
        self.issue(&["--new-ca"])
    }

    /// Issues certificates for the members into a new directory.
    pub(crate) fn issue(&self, options: &[&str]) -> TempDir {
        let folder = TempDir::new().expect("a directory");
        let into = folder.path().display().to_string();
        let args = [&["certs", "issue", self.save(), "--into", &into], options].concat();
        self.lab.quorate(&args).assert_exit(0);
        folder
    }

    /// Starts a client with the lab's and the file's certificates, and waits for its first writes.
    pub(crate) fn client(&self) -> Client {
        let mut folders = vec![self.lab.dir(), &self.certificates];
        folders.dedup();
        let addresses: Vec<_> = self.nodes.iter().map(|node| self.lab.address(node)).collect();
        let client = Client::slow(&addresses, "writes", &folders);
        client.await_writes();
        client
    }

    /// Asserts that exactly the file's members vote and serve, that writes succeed, and that no
    /// acknowledged write was lost.
    #[track_caller]
    pub(crate) fn assert_healthy(&self, client: Client) {
        self.await_serving(&self.nodes);
        let list = self.post(self.nodes[0], "cluster/member/list", "{}").expect("the members");
        let members = list["members"].as_array().expect("a list");
        assert_eq!(members.len(), self.nodes.len(), "{list}");
        assert!(members.iter().all(|member| member["isLearner"] != true), "{list}");
        client.await_writes();
        client.finish(self.lab, self.nodes[0]);
    }

    /// A connection that was open before a change says nothing about the next one.
    pub(crate) fn assert_new_connections_write(&self) {
        for node in &self.nodes {
            let put = || self.post(node, "kv/put", r#"{"key":"bmV3"}"#).is_some();
            wait_until(&format!("a new connection to {node} writes"), put);
        }
    }

    pub(crate) fn assert_hashes_agree(&self) {
        let revision = self.revision();
        // After a consistent read, each member has applied that revision.
        self.await_serving(&self.nodes);
        let hash = |output: &String| {
            let json: Value = serde_json::from_str(output).expect("JSON");
            json[0]["HashKV"]["hash"].as_u64().expect("a hash")
        };
        let script = format!("etcdctl endpoint hashkv --rev {revision} -w json\n");
        let hashes: Vec<_> = self.on(&self.nodes, &script).iter().map(hash).collect();
        assert!(hashes.iter().all(|hash| *hash == hashes[0]), "the hashes differ: {hashes:?}");
    }

    pub(crate) fn revision(&self) -> u64 {
        let status = self.status(self.nodes[0]);
        status["header"]["revision"].as_str().and_then(|n| n.parse().ok()).expect("a revision")
    }

    /// Waits until each node serves a linearizable read, which may take an election.
    pub(crate) fn await_serving(&self, nodes: &[&str]) {
        for node in nodes {
            let read = || self.post(node, "kv/range", r#"{"key":"aw=="}"#).is_some();
            wait_until(&format!("{node} serves"), read);
        }
    }

    #[track_caller]
    pub(crate) fn assert_version(&self, version: &str) {
        for node in &self.nodes {
            assert_eq!(self.status(node)["version"], version, "{node}");
        }
    }

    /// Counts the members whose environment contains `variable`.
    pub(crate) fn running_with(&self, variable: &str) -> usize {
        let script = "cat /proc/$(systemctl show etcd -p MainPID --value)/environ\n";
        self.on(&self.nodes, script).iter().filter(|text| text.contains(variable)).count()
    }

    pub(crate) fn leader(&self) -> &'static str {
        let leads = |node: &&str| {
            let status = self.status(node);
            status["leader"] == status["header"]["member_id"]
        };
        let mut leader = None;
        wait_until("there is a leader", || {
            leader = self.nodes.iter().copied().find(leads);
            leader.is_some()
        });
        leader.expect("a leader")
    }

    pub(crate) fn others(&self, node: &str) -> Vec<&'static str> {
        self.nodes.iter().copied().filter(|other| *other != node).collect()
    }

    pub(crate) fn pids(&self) -> Vec<String> {
        self.on(&self.nodes, PIDS_SCRIPT)
    }

    pub(crate) fn files(&self) -> Vec<String> {
        self.on(&self.nodes, FILES_SCRIPT)
    }

    pub(crate) fn fingerprints(&self, nodes: &[&str]) -> Vec<String> {
        self.on(nodes, &format!("{PIDS_SCRIPT}{FILES_SCRIPT}"))
    }

    /// Proves that the files on the nodes are enough to start the cluster.
    pub(crate) fn restart_all(&self) {
        self.on(&self.nodes, "systemctl daemon-reload; timeout 120 systemctl restart etcd\n");
    }

    /// Runs a script on these nodes at the same time.
    pub(crate) fn on(&self, nodes: &[&str], script: &str) -> Vec<String> {
        thread::scope(|scope| {
            let threads: Vec<_> =
                nodes.iter().map(|node| scope.spawn(|| self.lab.run_on(node, script))).collect();
            threads.into_iter().map(|thread| thread.join().expect("the script")).collect()
        })
    }

    pub(crate) fn status(&self, node: &str) -> Value {
        self.post(node, "maintenance/status", "{}").unwrap_or_else(|| panic!("{node} is down"))
    }

    pub(crate) fn post(&self, node: &str, path: &str, body: &str) -> Option<Value> {
        let (path, body) = (format!("/v3/{path}"), Some(body.to_owned()));
        self.send(node, &Request { method: "POST", path, body })
    }

    /// Opens a new connection with the file's certificates. `None` unless the request succeeds.
    pub(crate) fn send(&self, node: &str, request: &Request) -> Option<Value> {
        let response = self.connect(node)?.send(request).ok();
        serde_json::from_slice(&response.filter(|response| response.status < 300)?.body).ok()
    }

    pub(crate) fn connect(&self, node: &str) -> Option<Connection<TcpStream>> {
        let file = |name| fs::read(self.certificates.join(name)).expect("a certificate");
        let key = Secret::new(file("kubernetes-key.pem"));
        let tls = TlsClient::new(&file("ca.pem"), &file("kubernetes.pem"), &key).expect("a client");
        let ip = self.lab.address(node).parse().expect("an address");
        let socket = TcpStream::connect_timeout(&SocketAddr::new(ip, CLIENT_PORT), TIMEOUT).ok()?;
        socket.set_read_timeout(Some(TIMEOUT)).ok()?;
        socket.set_nodelay(true).ok()?;
        tls.open(socket, ip).ok()
    }
}

/// The options of `up` that a run's output suggests, with their values.
pub(crate) fn advised_options(run: &RunOutput) -> Vec<[String; 2]> {
    let output = run.output();
    let words = output.split_whitespace().map(|word| word.trim_matches(['`', '.', ',', ';']));
    let words: Vec<_> = words.collect();
    let is_advice = |pair: &&[&str]| match pair[0] {
        "--adopt" => u64::from_str_radix(pair[1], 16).is_ok(),
        "--move-aside" => pair[1].ends_with(|c: char| c.is_ascii_digit()),
        _ => false,
    };
    words.windows(2).filter(is_advice).map(|pair| [pair[0], pair[1]].map(str::to_owned)).collect()
}
