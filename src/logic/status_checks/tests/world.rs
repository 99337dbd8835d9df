//! A cluster with an operator's folder and a monitoring host's. Its nodes print what real ones do.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use itertools::Itertools;

use crate::{
    cluster::{
        Cluster, ClusterId, Digest, Member, MemberId, MemberName, application::Application,
        etcd::variable,
    },
    logic::{
        connect::{client_status::ClientStatus, members_ca::MembersCa},
        findings::{Findings, Occasion, decide},
        reconcile::folder_age::{FolderVersion, LastRun},
        script::layout::{APPLIED_RECORD, CA, ENV_FILE},
        status::{Health, MemberStatus, NoAnswer, NoAnswerKind, Reach, Status},
        status_checks::{
            Observed, members,
            next_start::tests::RunningNode,
            node_report::NodeReport,
            records::Records,
            served::{FolderCopy, ServedCertificate, ServedCertificates},
        },
        steps::{NodeFiles, configure::env_file},
        survey::{
            MemberAnswer, observation::KnownMember, records::FileVersion, settings::KEY_LIST_PREFIX,
        },
    },
};

const DAY: i64 = 86_400;

/// The monitoring host's folder.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Folder {
    /// It is updated after each run.
    Current,
    /// It is from the setup, and has missed at least a change of `max-snapshots`.
    Older,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Login {
    Sudo,
    Plain,
}

/// The version of quorate on the operator's computer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Writer {
    ThisVersion,
    Version0_8,
}

/// The result of `status`.
pub(super) struct Outcome {
    health: Health,
    pub findings: Findings,
    pub unchecked: Vec<String>,
}

impl Outcome {
    pub(super) fn needs_attention(&self) -> bool {
        self.health != Health::Healthy || self.findings.need_attention()
    }
}

/// What a run has left on a node.
#[derive(Clone, Default)]
pub(super) struct Record {
    /// The lines that every user gets, and those that only root does.
    public: String,
    private: String,
}

#[derive(Clone)]
pub(super) struct File {
    pub members: Vec<u8>,
    pub version: &'static str,
    pub schedule: &'static str,
    pub clients: Vec<&'static str>,
    settings: BTreeMap<&'static str, &'static str>,
}

impl File {
    pub(super) fn set(&mut self, flag: &'static str, value: &'static str) {
        self.settings.insert(flag, value);
    }

    pub(super) fn unset(&mut self, flag: &str) {
        self.settings.remove(flag);
    }

    fn text(&self) -> String {
        let Self { version, schedule, clients, .. } = self;
        let members =
            self.members.iter().map(|n| format!("{{ name = 'n{n}', address = '10.0.0.{n}' }}"));
        let settings = self.settings.iter().map(|(flag, value)| format!("{flag} = '{value}'"));
        format!(
            "version = 1\nname = 'prod'\ntoken = 't'\nssh = {{ user = 'ops' }}\n\
             tls = {{ ca = 'ca', cert = 'cert', key = 'key' }}\nmembers = [{}]\n\
             etcd = {{ version = '{version}', settings = {{ {} }} }}\n\
             backup = {{ schedule = '{schedule}' }}\nfirewall = {{ clients = {clients:?} }}\n",
            members.format(", "),
            settings.format(", "),
        )
    }

    fn cluster(&self) -> Cluster {
        Cluster::parse(&self.text(), Path::new("/prod"), None).unwrap()
    }

    fn digest(&self) -> Digest {
        Digest::of(self.text().as_bytes())
    }

    /// The texts whose hashes the nodes keep once a run has replaced them.
    fn values(&self) -> BTreeSet<String> {
        let mut values = BTreeSet::from([
            format!("version={}", self.version),
            format!("backup schedule={}", self.schedule),
        ]);
        let mut add = |name: String, value: Option<String>| {
            values.insert(value.map_or_else(|| name.clone(), |value| format!("{name}={value}")));
        };
        for flag in ["auto-compaction-retention", "max-snapshots", "max-wals", "snapshot-count"] {
            add(format!("setting {flag}"), self.settings.get(flag).map(ToString::to_string));
        }
        for n in 1..=5 {
            add(format!("member {}", peer_url(n)), self.members.contains(&n).then(|| peer_url(n)));
        }
        for client in ["10.0.1.1", "10.0.1.2"] {
            add(
                format!("client {client}"),
                self.clients.contains(&client).then(|| client.to_owned()),
            );
        }
        values
    }
}

#[derive(Clone)]
pub(super) struct Node {
    /// The file with which a run has last changed the node.
    applied: File,
    /// The settings file, with any edits.
    settings: BTreeMap<&'static str, &'static str>,
    /// Those that etcd has started with.
    running: BTreeMap<&'static str, &'static str>,
    /// The firewall's lines about clients.
    rules: String,
    is_up: bool,
    pub record: Record,
    pub is_enabled: bool,
    /// Whether etcd has started after the last run's record.
    has_restarted: bool,
    pub ca_mode: &'static str,
    pub free_kib: u64,
}

impl Node {
    fn new(file: &File) -> Self {
        let rule = |client| format!("firewall rule ufw {client} 2379\n{}", filter(client));
        Self {
            applied: file.clone(),
            settings: file.settings.clone(),
            running: file.settings.clone(),
            rules: file.clients.iter().copied().map(rule).collect(),
            is_up: true,
            record: Record::default(),
            is_enabled: true,
            has_restarted: false,
            ca_mode: "644",
            free_kib: 15_000_000,
        }
    }

    /// The output of `print_values` on the node with this number.
    fn values(&self, n: u8) -> String {
        let cluster = self.applied.cluster();
        let generated = env_file::settings(&cluster, cluster.member(&name(n)).unwrap());
        let mut settings: BTreeMap<_, _> =
            generated.into_iter().map(|(key, value)| (key.to_owned(), value)).collect();
        settings.extend(
            self.settings.iter().map(|(flag, value)| (variable(flag), (*value).to_owned())),
        );

        let settings: String =
            settings.iter().map(|(key, value)| format!("setting {key}={value}\n")).collect();
        let File { schedule, version, .. } = self.applied;
        format!("{settings}schedule {schedule}\nrelease {version}\n")
    }

    fn start(&self, login: Login) -> RunningNode {
        let mut node = RunningNode::new(login == Login::Sudo);
        let variables = |settings: &BTreeMap<&str, &str>| {
            settings.iter().map(|(flag, value)| format!("{}={value}", variable(flag))).collect_vec()
        };
        node.settings.extend(variables(&self.settings));
        node.running.extend(variables(&self.running));
        node.file(CA).mode = self.ca_mode;
        if self.settings != self.running {
            node.write(ENV_FILE);
        }
        if !self.has_restarted {
            node.write(APPLIED_RECORD);
        }
        node
    }

    /// The output of [`NodeReport::script`].
    fn report(&self, n: u8, login: Login) -> NodeReport {
        let listed = self.applied.settings.keys().map(|flag| variable(flag)).join(" ");
        let mut parts = vec![
            format!("disk 5000000 {}\n{KEY_LIST_PREFIX} {listed}\n", self.free_kib),
            self.values(n),
            self.start(login).output(),
            self.record.public.clone(),
            "caller 10.0.2.1\nfiltered-by ufw\n".to_owned(),
        ];
        parts.extend((!self.is_enabled).then(|| "not-enabled\n".to_owned()));
        if login == Login::Sudo {
            parts.push(self.record.private.clone());
            parts.push(format!("firewall tool ufw\nfirewall place ufw\n{}", self.rules));
        }
        NodeReport::parse(&name(n), &parts.concat())
    }
}

pub(super) struct World {
    writer: Writer,
    folder: Folder,
    /// The operator's file, and the serial of its last run.
    file: File,
    serial: u64,
    /// The monitoring host's file, and the one that its lock was written for.
    copy: File,
    locked: (u64, File),
    /// The serial of the run that has replaced each value.
    replaced: BTreeMap<String, u64>,
    /// The entries of the member list.
    nodes: BTreeMap<u8, Node>,
    certificates: FolderCopy,
    pub days_left: i64,
    /// Of a quota of 1000.
    pub db_bytes: u64,
}

impl World {
    /// Three members behind ufw, which admits only them and Patroni.
    pub(super) fn new(writer: Writer, folder: Folder) -> Self {
        let file = File {
            members: vec![1, 2, 3],
            version: "3.5.37",
            schedule: "daily",
            clients: vec!["10.0.1.1"],
            settings: [("auto-compaction-retention", "1h"), ("max-wals", "7")].into(),
        };
        let mut world = Self {
            writer,
            folder,
            nodes: file.members.iter().map(|n| (*n, Node::new(&file))).collect(),
            serial: 0,
            copy: file.clone(),
            locked: (0, file.clone()),
            file,
            replaced: BTreeMap::new(),
            certificates: FolderCopy::Same,
            days_left: 300,
            db_bytes: 20,
        };
        world.run(|file| file.set("max-snapshots", "6"));
        world
    }

    /// The operator edits the file, and runs `up`.
    pub(super) fn run(&mut self, edit: impl FnOnce(&mut File)) {
        let old = self.file.values();
        edit(&mut self.file);
        self.serial += 1;
        self.replaced
            .extend((&old - &self.file.values()).into_iter().map(|value| (value, self.serial)));
        self.nodes = self.file.members.iter().map(|n| (*n, Node::new(&self.file))).collect();
        self.write_records();
        if self.folder == Folder::Current {
            self.copy = self.file.clone();
            self.locked = (self.serial, self.file.clone());
        }
    }

    fn write_records(&mut self) {
        let hash = |(value, serial): (&String, &u64)| {
            format!("{serial}:{}", Digest::of(value.as_bytes()).short())
        };
        let last_run = format!("last-run {} {}\n", self.serial, self.file.digest());
        let private = format!("{last_run}replaced {}\n", self.replaced.iter().map(hash).join(" "));
        let members: String =
            self.file.members.iter().map(|n| format!("member {}\n", peer_url(*n))).collect();

        for (n, node) in &mut self.nodes {
            let lines = members.clone() + &node.values(*n);
            let recorded: String = lines.lines().map(|line| format!("recorded {line}\n")).collect();
            let public = match self.writer {
                Writer::ThisVersion => last_run.clone() + &recorded,
                Writer::Version0_8 => String::new(),
            };
            node.record = Record { public, private: private.clone() };
        }
    }

    /// The monitoring host gets the operator's folder with an edit that no run has applied.
    pub(super) fn leave_unapplied(&mut self, flag: &'static str, value: &'static str) {
        self.locked = (self.serial, self.file.clone());
        self.copy = self.file.clone();
        self.copy.set(flag, value);
    }

    pub(super) fn node(&mut self, n: u8) -> &mut Node {
        self.nodes.get_mut(&n).unwrap()
    }

    pub(super) fn edit(&mut self, nodes: &[u8], flag: &'static str, value: &'static str) {
        for n in nodes {
            self.node(*n).settings.insert(flag, value);
        }
    }

    pub(super) fn restart(&mut self, nodes: &[u8]) {
        for n in nodes {
            let node = self.node(*n);
            (node.running, node.has_restarted) = (node.settings.clone(), true);
        }
    }

    pub(super) fn stop(&mut self, nodes: &[u8]) {
        for n in nodes {
            self.node(*n).is_up = false;
        }
    }

    pub(super) fn remove(&mut self, nodes: &[u8]) {
        self.nodes.retain(|n, _| !nodes.contains(n));
    }

    /// The new member gets a copy of the others' files.
    pub(super) fn add(&mut self, n: u8) {
        let mut file = self.file.clone();
        file.members.push(n);
        self.nodes.insert(n, Node::new(&file));
    }

    /// Deletes quorate's rules for clients, and admits `source` instead, unless that is empty.
    pub(super) fn replace_rules(&mut self, source: &str) {
        for node in self.nodes.values_mut() {
            node.rules = if source.is_empty() { String::new() } else { filter(source) };
        }
    }

    pub(super) fn renew_elsewhere(&mut self) {
        self.certificates = FolderCopy::Older;
    }

    /// Runs `status` on the monitoring host.
    pub(super) fn status(&self, login: Login) -> Outcome {
        let cluster = self.copy.cluster();
        let (polled, status) = self.poll(&cluster, login);
        let in_file = cluster.members.iter();
        let served = status.answers().map(|seen| ServedCertificate {
            member: seen.node.clone(),
            end_unix: self.days_left * DAY,
            ca_end_unix: Some(3000 * DAY),
            folder: self.certificates,
            local_end_unix: Some(self.days_left * DAY),
        });

        let observed = Observed {
            cluster: &cluster,
            polled: &polled,
            node_files: &in_file
                .map(|member| (member.name.clone(), NodeFiles::for_member(&cluster, member)))
                .collect(),
            folder: &self.folder_version(),
            applications: &[ClientStatus::up_to_date(Application::Patroni)],
            is_managed: true,
            locked_id: Some(ClusterId(1)),
            missing_names: BTreeSet::new(),
            uncertified: BTreeSet::new(),
            has_local_fault: false,
            status: &status,
            members_ca: Some(MembersCa::Current),
            served: &ServedCertificates(served.collect()),
            reports: &self.reports(&polled, login),
            now_unix: 0,
            warning_days: 30,
        };
        let findings = decide(observed.detect().findings, Occasion::Status);
        Outcome { health: status.health(), findings, unchecked: observed.unchecked() }
    }

    /// The cluster that is polled in the end, and its answers.
    fn poll(&self, in_file: &Cluster, login: Login) -> (Cluster, Status) {
        let outside = self.nodes.keys().filter(|n| !self.copy.members.contains(n));
        let numbers: Vec<u8> = self.copy.members.iter().chain(outside).copied().collect();
        let member = |n: &u8| Member {
            name: name(*n),
            address: format!("10.0.0.{n}").parse().unwrap(),
            ..in_file.members[0].clone()
        };
        let asked: Vec<_> = numbers.iter().map(member).collect();
        let mut status = Status { members: numbers.iter().map(|n| self.answer(*n)).collect() };

        let locked: Vec<_> = self.locked.1.members.iter().copied().map(entry).collect();
        let mut polled = in_file.clone();
        if let Some(listed) = members::changed_list(&in_file.members, &locked, &asked, &status) {
            let (folder, reports) = (self.folder_version(), self.reports(in_file, login));
            let histories = reports.iter().map(|(node, report)| (node, &report.history));
            let in_both = members::in_both(&in_file.members, &status);
            let records = Records::new(&folder, histories.collect(), &in_both);
            polled.members = members::expected(&in_file.members, &listed, &records);
            members::arrange(&mut status, &asked, &polled.members);
        }
        (polled, status)
    }

    fn answer(&self, n: u8) -> MemberStatus {
        let up = self.nodes.values().filter(|node| node.is_up).count();
        let seen = self.nodes.get(&n).filter(|node| node.is_up).map(|node| MemberAnswer {
            leader: self.nodes.keys().next().map(|first| MemberId((*first).into())),
            term: Some(2),
            db_bytes: self.db_bytes,
            serves_reads: up > self.nodes.len() / 2,
            members: self.nodes.keys().copied().map(entry).collect(),
            ..MemberAnswer::new(
                name(n),
                ClusterId(1),
                MemberId(n.into()),
                node.applied.version.parse().unwrap(),
            )
        });
        MemberStatus {
            name: name(n).to_string(),
            address: format!("10.0.0.{n}").parse().unwrap(),
            response: seen.ok_or_else(|| NoAnswer::new(NoAnswerKind::NotListening, "refused")),
            quota_bytes: Some(1000),
            cause: None,
            reach: Reach::Firewalled,
            is_joining: false,
        }
    }

    /// The reports of the nodes that are in `cluster`, and in the member list.
    fn reports(&self, cluster: &Cluster, login: Login) -> BTreeMap<MemberName, NodeReport> {
        let nodes = self.nodes.iter().filter(|(n, _)| cluster.member(&name(**n)).is_some());
        nodes.map(|(n, node)| (name(*n), node.report(*n, login))).collect()
    }

    fn folder_version(&self) -> FolderVersion {
        let (serial, locked) = &self.locked;
        let file = FileVersion { serial: *serial, digest: locked.digest() };
        let last_run = LastRun::Recorded { file, is_finished: true };
        FolderVersion { digest: self.copy.digest(), last_run }
    }
}

fn name(n: u8) -> MemberName {
    format!("n{n}").parse().unwrap()
}

fn peer_url(n: u8) -> String {
    format!("https://10.0.0.{n}:2380")
}

fn entry(n: u8) -> KnownMember {
    KnownMember {
        id: MemberId(n.into()),
        name: name(n).to_string(),
        peer_urls: vec![peer_url(n)],
        client_urls: vec![format!("https://10.0.0.{n}:2379")],
        learner: false,
    }
}

fn filter(source: &str) -> String {
    format!("firewall filter ufw 9 allow {source} 2379\n")
}
