//! The command lines of a manual repair. They edit no configuration: a start with other settings
//! happens once, in a transient unit, so that no flag can be left behind.

use itertools::Itertools;

use crate::{
    cluster::{MemberId, etcd::variable, releases::Feature},
    logic::{
        plan::Access,
        script::quote,
        survey::{MemberAnswer, observation::KnownMember, service::Service},
    },
};

const PEER_URLS: &str = "ETCD_INITIAL_ADVERTISE_PEER_URLS";

/// The settings that a member needs to reach its peers, and to take their data.
const JOIN_FLAGS: [&str; 10] = [
    "initial-advertise-peer-urls",
    "listen-peer-urls",
    "peer-auto-tls",
    "peer-client-cert-auth",
    "peer-trusted-ca-file",
    "peer-cert-file",
    "peer-key-file",
    "peer-client-cert-file",
    "peer-client-key-file",
    "quota-backend-bytes",
];

/// Without these, etcd would serve the data on localhost to anyone.
const CLIENT_TLS_FLAGS: [&str; 6] = [
    "listen-client-urls",
    "advertise-client-urls",
    "client-cert-auth",
    "trusted-ca-file",
    "cert-file",
    "key-file",
];

/// It does not wait, because no member is ready before a quorum has started.
pub(super) fn start(service: &Service) -> String {
    format!("systemctl start --no-block {}", quote(&service.unit))
}

/// Gives the data to etcd's user, and starts etcd.
pub(super) fn return_data(service: &Service) -> String {
    let dirs = [&service.data_dir].into_iter().chain(&service.etcd.wal_dir);
    let dirs = dirs.map(|dir| quote(dir)).join(" ");
    format!("chown -R {} {dirs} && {}", quote(&service.user), start(service))
}

/// Renames the data of the former member `id`.
pub(super) fn move_aside(service: &Service, id: MemberId) -> String {
    let dir = quote(&service.data_dir);
    let logs = service.etcd.wal_dir.iter().map(|wal_dir| format!("{}/*.wal", quote(wal_dir)));
    let paths = logs.chain([format!("{dir}/member")]).join(" ");
    let unit = quote(&service.unit);
    format!("systemctl stop {unit} && mkdir -p {dir}/aside.{id} && mv -b {paths} {dir}/aside.{id}")
}

/// The commands that free a database's space, for one shell.
pub(super) struct FreeSpace {
    export: String,
    compact: Option<String>,
    defragment: String,
    disarm: Option<String>,
}

impl FreeSpace {
    /// If a database `is_full`, the next write raises the alarm, even if there is none yet.
    pub(super) fn new(
        service: &Service,
        etcd: &MemberAnswer,
        compacts: bool,
        is_full: bool,
    ) -> Option<Self> {
        let etcdctl = etcdctl(service);
        let revision = if compacts { Some(etcd.revision?) } else { None };
        Some(Self {
            export: export(service, etcd)?,
            compact: revision
                .map(|to| format!("{etcdctl} compact --physical {to} --command-timeout 1h")),
            defragment: format!("{etcdctl} defrag --cluster --command-timeout 1h"),
            disarm: (is_full && !etcd.is_corrupt()).then(|| format!("{etcdctl} alarm disarm")),
        })
    }

    /// It continues after a failure: the history may be compacted already, and a member may be down.
    pub(super) fn one_line(&self) -> String {
        let Self { export, compact, defragment, disarm } = self;
        [export].into_iter().chain(compact).chain([defragment]).chain(disarm).join("; ")
    }

    /// For the same reason, each command is a step of its own.
    pub(super) fn step_values(self) -> Vec<(String, String)> {
        let values = [
            ("compact", [self.export].into_iter().chain(self.compact).join("; ")),
            ("defragment", self.defragment),
            ("disarm", self.disarm.unwrap_or_default()),
        ];
        values.map(|(name, commands)| (name.to_owned(), commands)).into()
    }
}

pub(super) fn change_members(
    service: &Service,
    etcd: &MemberAnswer,
    removed: impl IntoIterator<Item = MemberId>,
    added: Option<&Service>,
) -> Option<String> {
    let etcdctl = etcdctl(service);
    let mut commands: Vec<_> =
        removed.into_iter().map(|id| format!("{etcdctl} member remove {id}")).collect();
    if let Some(added) = added {
        let urls = quote(added.etcd.setting(PEER_URLS)?);
        // etcd adds no member until all others have been connected for five seconds, and the repair
        // before this one may just have started one of them.
        commands.push("sleep 5".to_owned());
        commands.push(format!("{etcdctl} member add {} --peer-urls {urls}", quote(name(added))));
    }
    Some(format!("{}; {}", export(service, etcd)?, commands.join(" && ")))
}

/// Fetches the data of a member that has just been added to the `others`.
pub(super) fn join(service: &Service, others: &[&KnownMember]) -> Option<String> {
    let own_urls = service.etcd.setting(PEER_URLS)?.split(',');
    let members = others
        .iter()
        .flat_map(|other| other.peer_urls.iter().map(|url| format!("{}={url}", other.name)))
        .chain(own_urls.map(|url| format!("{}={url}", name(service))))
        .join(",");

    let mut flags = own_flags(service, &JOIN_FLAGS);
    if service.etcd.setting("ETCD_CERT_FILE").is_some() {
        flags.extend(own_flags(service, &CLIENT_TLS_FLAGS));
    }
    flags.push(format!("--initial-cluster={} --initial-cluster-state=existing", quote(&members)));
    Some(format!(
        "systemctl stop {} && install -d -m 700 -o {} {} && {}",
        quote(&service.unit),
        quote(&service.user),
        quote(&service.data_dir),
        run_once(service, "", &flags)
    ))
}

/// Drops all other members. The Raft snapshot gives later members the whole database.
pub(super) fn continue_alone(service: &Service) -> String {
    let mut flags = own_flags(service, &["quota-backend-bytes"]);
    flags.push("--snapshot-count=1 --force-new-cluster".to_owned());
    format!(
        "systemctl stop {unit} && cp -b {dir}/member/snap/db {dir}/aside.db && {}",
        run_once(service, " -p PrivateNetwork=yes", &flags),
        unit = quote(&service.unit),
        dir = quote(&service.data_dir),
    )
}

/// Runs etcd with `flags` until it is ready, and then starts its own unit.
fn run_once(service: &Service, properties: &str, flags: &[String]) -> String {
    let Service { unit, user, etcd, data_dir, .. } = service;
    let wal_dir = etcd.wal_dir.iter().map(|dir| format!("--wal-dir={}", quote(dir)));
    format!(
        "systemd-run --collect --unit etcd-repair -p Type=notify -p User={}{properties} {} \
         --name={} --data-dir={} {} && systemctl stop etcd-repair && systemctl start {}",
        quote(user),
        quote(&etcd.executable),
        quote(name(service)),
        quote(data_dir),
        wal_dir.chain(flags.iter().cloned()).join(" "),
        quote(unit),
    )
}

fn own_flags(service: &Service, flags: &[&str]) -> Vec<String> {
    let with_value = |flag: &&str| {
        let variable = variable(flag);
        let value = if flag.ends_with("-file") {
            service.file(&variable)?
        } else {
            service.etcd.setting(&variable)?.to_owned()
        };
        Some(format!("--{flag}={}", quote(&value)))
    };
    flags.iter().filter_map(with_value).collect()
}

fn name(service: &Service) -> &str {
    service.etcd.setting("ETCD_NAME").unwrap_or("default")
}

/// Uses variables, because etcdctl refuses a flag whose variable a login profile has set.
fn export(service: &Service, etcd: &MemberAnswer) -> Option<String> {
    let own = etcd.members.iter().find(|entry| entry.id == etcd.id)?;
    let mut variables = vec![("ENDPOINTS", own.client_urls.first()?.clone())];
    variables.extend(tls_files(service));
    if etcd.version.lacks(Feature::EtcdctlDefaultsToV3) {
        variables.push(("API", "3".to_owned()));
    }
    // etcdctl then asks for the password.
    if etcd.access > Access::Granted {
        variables.push(("USER", "root".to_owned()));
    }

    let mut pairs =
        variables.iter().map(|(name, value)| format!("ETCDCTL_{name}={}", quote(value)));
    Some(format!("export {}", pairs.join(" ")))
}

/// The program, quoted for a shell.
fn etcdctl(service: &Service) -> String {
    match service.etcd.executable.rsplit_once('/') {
        // In the Red Hat family, sudo's `PATH` lacks even /usr/local/bin.
        Some(("/usr/bin", _)) => "etcdctl".to_owned(),
        Some((dir, _)) if service.etcd.tools.contains("etcdctl") => {
            quote(&format!("{dir}/etcdctl")).to_string()
        }
        _ => "etcdctl".to_owned(),
    }
}

/// A peer certificate always suits a client, but a server certificate may not.
fn tls_files(service: &Service) -> Vec<(&'static str, String)> {
    let Some(server) = service.file("ETCD_CERT_FILE") else { return Vec::new() };
    let peer_ca = service.file("ETCD_PEER_TRUSTED_CA_FILE");
    let Some(ca) = service.file("ETCD_TRUSTED_CA_FILE") else {
        return vec![("CACERT", peer_ca.unwrap_or(server))];
    };

    let prefix = if peer_ca.as_ref() == Some(&ca) { "ETCD_PEER" } else { "ETCD" };
    let file = |name| Some((name, service.file(&format!("{prefix}_{name}_FILE"))?));
    [("CACERT", ca)].into_iter().chain(file("CERT")).chain(file("KEY")).collect()
}
