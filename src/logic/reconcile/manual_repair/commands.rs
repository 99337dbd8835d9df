//! The command lines of a manual repair. They edit only configuration that is wrong: a start with
//! other settings happens once, in a transient unit, so that no flag can be left behind.

use itertools::Itertools;

use super::comparison::{ADVERTISED_URLS, CLIENT_URLS};
use crate::{
    cluster::{EtcdVersion, MemberId, etcd::variable, releases::Feature},
    logic::{
        plan::Access,
        script::quote,
        survey::{MemberAnswer, observation::KnownMember, service::Service},
    },
};

/// Where etcd serves clients unless its settings say otherwise.
const DEFAULT_CLIENT_URL: &str = "http://localhost:2379";

/// The settings that a member needs to reach its peers, and to take their data.
const PEER_FLAGS: [&str; 8] = [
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

/// Opens the file that most likely has etcd's settings.
pub(super) fn edit_settings(service: &Service) -> String {
    match service.settings_files.last() {
        Some(file) => format!("${{EDITOR:-vi}} {}", quote(file)),
        None => format!("systemctl edit --full {}", quote(&service.unit)),
    }
}

/// Replaces an address or a URL in etcd's unit and settings, and applies that. The line fails if no
/// file has the `old` text. `None` if that has a character which would mean something else to sed.
pub(super) fn replace(service: &Service, old: &str, new: &str) -> Option<String> {
    let is_plain = old.chars().all(|c| c.is_ascii_alphanumeric() || ".:/-[]".contains(c));
    let pattern = old.replace('.', r"\.").replace('[', r"\[");
    let files = service.unit_files.iter().chain(&service.settings_files);
    (is_plain && !service.unit_files.is_empty()).then(|| {
        format!(
            "grep -lwFZ {} {} | xargs -0 sed --follow-symlinks -i.before-repair {} && {}",
            quote(old),
            files.map(|file| quote(file)).join(" "),
            quote(&format!(r"s,\b{pattern}\b,{new},g")),
            apply_edit(service)
        )
    })
}

/// A member without data stays stopped, because it has to join first.
pub(super) fn apply_edit(service: &Service) -> String {
    let stop = format!("systemctl daemon-reload && systemctl stop {}", quote(&service.unit));
    if service.data.is_some() { format!("{stop} && {}", start(service)) } else { stop }
}

/// Lets systemd count etcd as started once its process exists, and restarts it.
pub(super) fn start_without_waiting(service: &Service) -> String {
    let dir = quote(&format!("/etc/systemd/system/{}.d", service.unit)).into_owned();
    format!(
        "mkdir -p {dir} && printf '%s\\n' '[Service]' Type=simple >{dir}/type-simple.conf && \
         systemctl daemon-reload && systemctl restart {}",
        quote(&service.unit)
    )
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
        let urls = quote(added.etcd.setting(ADVERTISED_URLS)?);
        // etcd adds no member until all others have been connected for five seconds, and the repair
        // before this one may just have started one of them.
        commands.push("sleep 5".to_owned());
        commands.push(format!("{etcdctl} member add {} --peer-urls {urls}", quote(added.name())));
    }
    Some(format!("{}; {}", export(service, etcd)?, commands.join(" && ")))
}

/// The peer URLs that an entry of the member list is to get.
pub(super) struct Update<'a> {
    pub(super) entry: &'a KnownMember,
    pub(super) urls: Vec<&'a str>,
}

pub(super) fn update_list(
    service: &Service,
    etcd: &MemberAnswer,
    updates: &[Update<'_>],
) -> Option<String> {
    Some(format!("{}; {}", export(service, etcd)?, update_members(service, updates)))
}

/// Runs the member at the `listener` that its peers still dial, and updates the list through it.
/// Its own unit starts again even if that fails.
pub(super) fn update_as_anchor(
    service: &Service,
    listener: &str,
    updates: &[Update<'_>],
) -> String {
    let mut flags = serving_flags(service);
    flags.push(format!("--listen-peer-urls={}", quote(listener)));
    let advertised = service.etcd.urls(CLIENT_URLS).next();
    let endpoint = advertised.filter(|_| has_client_tls(service)).unwrap_or(DEFAULT_CLIENT_URL);
    let needs_login = service.has_authentication == Some(true);

    // The others are reached through the anchor, so its own URL changes last.
    let is_own =
        |update: &&Update<'_>| service.owner().is_some_and(|(id, _)| id == update.entry.id);
    format!(
        "{}; systemctl stop {} && {} && {}; systemctl stop etcd-repair; {}",
        export_for(service, endpoint, service.version, needs_login),
        quote(&service.unit),
        run_transient(service, "", &flags),
        update_members(service, updates.iter().sorted_by_key(is_own)),
        start(service)
    )
}

/// Drops the member that was `added`, updates the list, and adds that member again.
pub(super) fn update_alone(
    service: &Service,
    updates: &[Update<'_>],
    added: &KnownMember,
) -> String {
    let endpoint = service.etcd.urls(CLIENT_URLS).next();
    let needs_login = service.has_authentication == Some(true);
    format!(
        "{}; {} && {} && {} member add new-member --peer-urls {}",
        export_for(service, endpoint.unwrap_or(DEFAULT_CLIENT_URL), service.version, needs_login),
        continue_alone(service),
        update_members(service, updates),
        etcdctl(service),
        quote(&added.peer_urls.join(","))
    )
}

/// etcd refuses a URL that another member has, so members that swap addresses give theirs up first.
fn update_members<'a>(
    service: &Service,
    updates: impl IntoIterator<Item = &'a Update<'a>>,
) -> String {
    let updates: Vec<_> = updates.into_iter().collect();
    let is_wanted = |url: &String| updates.iter().any(|other| other.urls.contains(&url.as_str()));
    let in_the_way = updates.iter().filter(|update| update.entry.peer_urls.iter().any(is_wanted));
    let parked = in_the_way
        .map(|Update { entry, .. }| (entry.id, format!("http://{}.invalid:2380", entry.id)));
    let moved = updates.iter().map(|update| (update.entry.id, update.urls.join(",")));

    let etcdctl = etcdctl(service);
    let update = |(id, urls): (MemberId, String)| {
        format!("{etcdctl} member update {id} --peer-urls {}", quote(&urls))
    };
    parked.chain(moved).map(update).join(" && ")
}

/// Fetches the data of a member that has just been added to the `others`.
pub(super) fn join(service: &Service, others: &[&KnownMember]) -> Option<String> {
    let own_urls = service.etcd.setting(ADVERTISED_URLS)?.split(',');
    let members = others
        .iter()
        .flat_map(|other| other.peer_urls.iter().map(|url| format!("{}={url}", other.name)))
        .chain(own_urls.map(|url| format!("{}={url}", service.name())))
        .join(",");

    let mut flags = own_flags(service, &["initial-advertise-peer-urls", "listen-peer-urls"]);
    flags.extend(serving_flags(service));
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
    format!(
        "{} && systemctl stop etcd-repair && systemctl start {}",
        run_transient(service, properties, flags),
        quote(&service.unit)
    )
}

/// Starts etcd with `flags` as the unit `etcd-repair`, and waits until it is ready.
fn run_transient(service: &Service, properties: &str, flags: &[String]) -> String {
    let Service { user, etcd, data_dir, .. } = service;
    let wal_dir = etcd.wal_dir.iter().map(|dir| format!("--wal-dir={}", quote(dir)));
    format!(
        "systemd-run --collect --unit etcd-repair -p Type=notify -p User={}{properties} {} \
         --name={} --data-dir={} {}",
        quote(user),
        quote(&etcd.executable),
        quote(service.name()),
        quote(data_dir),
        wal_dir.chain(flags.iter().cloned()).join(" "),
    )
}

/// The member's own flags for a transient unit that talks to its peers.
fn serving_flags(service: &Service) -> Vec<String> {
    let mut flags = own_flags(service, &PEER_FLAGS);
    if has_client_tls(service) {
        flags.extend(own_flags(service, &CLIENT_TLS_FLAGS));
    }
    flags
}

fn has_client_tls(service: &Service) -> bool {
    service.etcd.setting("ETCD_CERT_FILE").is_some()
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

fn export(service: &Service, etcd: &MemberAnswer) -> Option<String> {
    let own = etcd.members.iter().find(|entry| entry.id == etcd.id)?;
    let needs_login = etcd.access > Access::Granted;
    Some(export_for(service, own.client_urls.first()?, Some(etcd.version), needs_login))
}

/// Uses variables, because etcdctl refuses a flag whose variable a login profile has set.
fn export_for(
    service: &Service,
    endpoint: &str,
    version: Option<EtcdVersion>,
    needs_login: bool,
) -> String {
    let mut variables = vec![("ENDPOINTS", endpoint.to_owned())];
    variables.extend(tls_files(service));
    if version.is_none_or(|version| version.lacks(Feature::EtcdctlDefaultsToV3)) {
        variables.push(("API", "3".to_owned()));
    }
    // etcdctl then asks for the password.
    if needs_login {
        variables.push(("USER", "root".to_owned()));
    }

    let mut pairs =
        variables.iter().map(|(name, value)| format!("ETCDCTL_{name}={}", quote(value)));
    format!("export {}", pairs.join(" "))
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
