//! A node's state, parsed from the output of the survey script.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    path::PathBuf,
};

use openssl::base64::decode_block;
use serde::{Deserialize, Serialize};

use super::{
    Queries,
    firewall::Firewall,
    interface::Interface,
    process::{self, Process},
    wal,
};
use crate::{
    base::words::capitalize,
    cluster::{
        Address, ClusterId, Digest, EtcdVersion, MemberId, PEER_PORT, Release, defaults::Defaults,
        releases::Feature, url::Url,
    },
    logic::{
        plan::{CertificateState, TlsProgress, Trust},
        script::{layout, quote},
        survey::{
            MemberAnswer,
            observation::KnownMember,
            obstacles::{LocalUnit, Obstacles, Override},
            records::{
                Departure, FileVersion, InstalledSchedule, ReplacedValue, RestoreRecord, TimerState,
            },
            route::Route,
            settings,
        },
    },
};

/// Far more than etcd has.
const MAX_SETTINGS: usize = 200;

/// A node's observed state. All fields but [`Self::queries`] come from the survey script.
#[derive(Clone, Debug, Default, PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub struct Facts {
    /// `ID` from os-release(5), such as `debian`.
    pub os: String,
    /// `VERSION_ID` from os-release(5), such as `12`.
    pub os_version: String,
    /// The short host name, as printed by `hostname -s`.
    pub hostname: String,
    /// The architecture, as printed by `uname -m`.
    pub arch: String,
    /// The machine-id(5), used to detect cloned machines.
    pub machine_id: String,
    /// The public SSH host keys, used to detect cloned machines.
    pub host_keys: BTreeSet<String>,
    pub addresses: Vec<IpAddr>,
    /// How each of [`Self::addresses`] is configured. Empty if the node lacks `ip`.
    pub interfaces: BTreeMap<IpAddr, Interface>,
    /// For each other member's address, the source address of new connections to it.
    pub sources: BTreeMap<IpAddr, IpAddr>,
    /// How far the node's clock is ahead of this computer's.
    pub ahead_ms: i64,
    /// Free space on the data disk, in KiB, and its file system type.
    pub disk: Option<(u64, String)>,
    /// The data disk's flush count since boot, and the total time spent flushing, in milliseconds.
    pub flushes: Option<(u64, u64)>,
    /// The size of apt's package cache on the data disk, in KiB. Measured only if the disk is full.
    pub apt_cache_kib: u64,
    /// The largest directories on the data disk, with sizes in KiB. Measured only if the disk is
    /// full and cleaning apt's cache would not be enough.
    pub largest_dirs: Vec<(u64, String)>,
    /// The result of connecting from this node to each other member's peer port.
    pub peer_ports: BTreeMap<IpAddr, PortState>,
    /// The error of a connection in [`Self::peer_ports`] that is [`PortState::Unreachable`].
    pub peer_error: Option<String>,
    /// Whether a route or a rule of this node causes such an error.
    pub blocks_own_connections: bool,
    /// The routes to the peers whose port does not answer.
    pub routes: BTreeMap<IpAddr, Route>,
    /// `None`: neither firewalld nor ufw is on, starts at boot, or has rules of quorate's.
    pub firewall: Option<Firewall>,
    /// Whether the link exists that starts etcd at boot.
    pub has_boot_link: bool,
    /// Whether apt offers both of etcd's packages. It is not asked once etcd is installed.
    pub lists_have_etcd: bool,
    /// Whether the node has apt, but not the CA bundle of its package `ca-certificates`.
    pub lacks_ca_bundle: bool,
    /// Whether dpkg was interrupted.
    pub dpkg_broken: bool,
    /// The PID and name of the process that holds apt's lock.
    pub apt_lock: Option<(u32, String)>,
    /// The installed etcd version, if both server and client are installed.
    pub installed: Option<EtcdVersion>,
    /// The version of the distribution's package, if both server and client are installed.
    pub package: Option<EtcdVersion>,
    /// Whether the distribution's `etcd-server` is installed, with or without the client.
    pub has_server_package: bool,
    /// Whether dpkg has anything of etcd's server package, if only its settings after a removal.
    pub has_package_to_purge: bool,
    /// The upstream release that quorate installed.
    pub upstream: Option<EtcdVersion>,
    /// etcd's programs that someone else has put on the `PATH`.
    pub other_programs: BTreeSet<String>,
    /// The etcd version that would be installed.
    pub offered: Option<EtcdVersion>,
    /// Whether apt has a package called `etcd`.
    pub offers_etcd: bool,
    /// Properties of `etcd.service` from `systemctl show`, such as `ActiveState` and `MainPID`.
    pub unit: BTreeMap<String, String>,
    /// The PIDs and names of the processes listening on port 2379 or 2380.
    pub listeners: Vec<(u32, String)>,
    /// Files that quorate wrote or would replace: path and SHA-256.
    pub files: BTreeMap<String, String>,
    /// The same for the drop-in and etcdctl's wrapper, of which a run keeps no copy.
    pub generated_files: BTreeMap<String, String>,
    /// The permission bits of both kinds.
    pub file_modes: BTreeMap<String, u32>,
    /// The paths in [`Self::files`] that some version of quorate wrote.
    pub managed_files: BTreeSet<String>,
    /// Configuration that should match across nodes: apt's proxies and sources, and name servers.
    pub shared_config: BTreeSet<String>,
    /// The sorted `KEY=value` lines of `/etc/default/etcd`.
    pub settings_lines: Vec<String>,
    /// The variables that came from `[etcd.settings]` or the defaults, such as `ETCD_MAX_WALS`.
    pub set_by_file: BTreeSet<String>,
    /// The cluster's defaults, if the settings file records any.
    pub defaults: Option<Defaults>,
    /// The managed variables whose values a takeover has kept.
    pub kept_keys: BTreeSet<String>,
    pub obstacles: Obstacles,
    /// The owner of the data directory; `None` if there is no data.
    pub data: Option<Data>,
    /// The size of the database file.
    pub db_bytes: Option<u64>,
    /// A mount point at or above the data directory that is in fstab, but not mounted.
    pub unmounted: Option<String>,
    /// A mount point whose file system has no data, and covers a data directory that has.
    pub hidden_by: Option<String>,
    /// Whether the node has quorate's state directory, left by an earlier change.
    pub has_state_dir: bool,
    /// Whether an exam has set the node's member aside.
    pub is_in_exam: bool,
    /// Whether a configuration switch began, but was neither verified nor rolled back.
    pub interrupted: bool,
    /// Set if a move to TLS has stopped the member, and is neither finished nor rolled back.
    pub tls_move: Option<TlsProgress>,
    /// The cluster file with which this node was last changed.
    pub applied: Option<FileVersion>,
    /// The values that runs have replaced, up to the one that wrote [`Self::applied`].
    pub replaced: Vec<ReplacedValue>,
    /// Temporary copies of the data that an interrupted restore or move has left.
    pub leftovers: Vec<String>,
    /// The members that this node has begun to remove.
    pub departures: Vec<Departure>,
    /// The last restore or recovery that replaced this node's data.
    pub restored: Option<RestoreRecord>,
    /// `None`: the node makes no scheduled backups.
    pub backup_timer: Option<TimerState>,
    /// The policy that the node's backup timer follows.
    pub backup_schedule: Option<InstalledSchedule>,
    pub process: Option<Process>,
    /// Data in another directory, where the node's own settings point.
    pub elsewhere: Option<OtherDataDir>,
    /// Set if [`Self::data`] is still in the directory that an earlier cluster file named.
    pub previous_data_dir: Option<OtherDataDir>,
    /// The log in the data directory contains only members and elections, so no client has ever
    /// written to that cluster. Checked only if etcd is not running.
    pub never_written: bool,
    pub queries: Queries,
}

/// A node's certificates, compared with those on this computer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tls {
    pub trust: Trust,
    pub certificate: CertificateState,
    /// Whether the node's CA files are identical to the local ones.
    pub has_same_cas: bool,
    /// The node's certificate is from an old CA, which the local CA file has beside the new one.
    pub keeps_old_ca: bool,
    /// The CA certificates that only the node has, as PEM.
    pub other_cas: BTreeSet<String>,
    /// The same for the node's separate CA for clients, if the cluster file has one too.
    pub other_client_cas: BTreeSet<String>,
    /// The names and addresses in the local certificate.
    pub local_names: BTreeSet<String>,
    /// The names and addresses that only the node's certificate has.
    pub other_names: BTreeSet<String>,
    /// Someone else's etcd has a server certificate without Client Authentication, so no member can
    /// use it as its only certificate.
    pub is_server_only: bool,
    /// The names and addresses that the local certificate adds to the node's.
    pub new_names: BTreeSet<String>,
    /// Identifies the node's CA files and the local ones, if they differ.
    pub ca_change: Option<Replacement>,
    /// Identifies the node's certificate and the local one, if they differ.
    pub certificate_change: Option<Replacement>,
}

/// A value on a node, and the one that replaces it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replacement {
    /// `None`: the node has none.
    pub old: Option<String>,
    pub new: String,
    pub expiries: Expiries,
}

/// The days on which the certificates of a [`Replacement`] expire, such as `2027-03-01`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Expiries {
    pub removed: Vec<String>,
    pub added: Vec<String>,
}

/// The result of a TCP connection attempt from the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PortState {
    Open,
    /// The machine is up but nothing is listening, as expected before etcd starts.
    Refused,
    /// A firewall drops the packets, or the machine is down.
    Timeout,
    /// Any other error, such as "no route to host".
    Unreachable,
}

/// The owner of an etcd data directory, according to its WAL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Data {
    Member(MemberId, ClusterId),
    /// The first WAL file cannot be parsed.
    Unknown,
}

/// A data directory other than the one in the cluster file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OtherDataDir {
    pub dir: PathBuf,
    pub data: Data,
    pub db_bytes: Option<u64>,
    /// What a move to the file's directory would copy: 0 on the same file system.
    pub copy_kib: Option<u64>,
}

/// Invalid survey output. The message continues a sentence such as "the survey of n3 ".
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ParseFactsError {
    /// The header is missing. Contains the first line.
    #[error("was answered by something else than a shell: {0:?}")]
    UnexpectedOutput(String),
    /// The end marker is missing. Contains the last line.
    #[error("breaks off after {0:?}")]
    Truncated(String),
}

impl Facts {
    /// The status of the node's etcd, if it has responded.
    pub fn running(&self) -> Option<&MemberAnswer> {
        self.queries.running.found()
    }

    /// Whether the node's etcd has responded as part of a quorum.
    pub fn has_quorum(&self) -> bool {
        self.running().is_some_and(MemberAnswer::has_quorum)
    }

    /// The members that the node's etcd lists, with or without a quorum.
    pub fn local_member_list(&self) -> Option<&Vec<KnownMember>> {
        let listed = self.running().map(|etcd| &etcd.members).filter(|list| !list.is_empty());
        listed.or(self.queries.peer_members.found())
    }

    /// Whether the node's etcd has responded as a voter that is not part of a quorum.
    pub fn answers_without_quorum(&self) -> bool {
        self.running().is_some_and(|etcd| !etcd.has_quorum() && !etcd.is_learner())
    }

    /// The node's certificates, if they have been compared with those on this computer.
    pub fn tls(&self) -> Option<&Tls> {
        self.queries.tls.found()
    }

    /// The main process of `etcd.service`, if the unit is active.
    pub fn active_pid(&self) -> Option<u32> {
        let is_active = self.unit.get("ActiveState").is_some_and(|state| state == "active");
        self.unit.get("MainPID")?.parse().ok().filter(|pid| is_active && *pid != 0)
    }

    /// Parses a survey's output. `arrived_ms` is the local Unix time at which its `clock` line
    /// arrived.
    ///
    /// # Errors
    /// Fails if the header or the end marker is missing.
    pub fn parse(output: &str, arrived_ms: i64) -> Result<Self, ParseFactsError> {
        check_complete(output)?;

        let mut facts = Self::default();
        let mut packages = Vec::new();
        let mut log = Vec::new();
        let mut schedule = Vec::new();
        let mut after = Vec::new();
        let mut prunable = None;
        for line in output.lines().skip(1) {
            let (key, rest) = line.split_once(' ').unwrap_or((line, ""));
            let fields: Vec<_> = rest.split(' ').collect();
            match (key, fields.as_slice()) {
                // A package that is not installed has no version.
                ("package", [name, status, version]) if version.parse::<EtcdVersion>().is_ok() => {
                    facts.has_package_to_purge |= *name != "etcd-client";
                    packages.extend((*status == "installed").then_some((*name, *version)));
                }
                ("interface", fields) => facts.interfaces.extend(Interface::parse(fields)),
                ("source", [to, from]) => {
                    facts.sources.extend(to.parse::<IpAddr>().ok().zip(from.parse().ok()));
                }
                ("clock", [now]) => facts.ahead_ms = millis(now) - arrived_ms,
                ("log", [part]) => log.extend(decode_block(part).unwrap_or_default()),
                ("schedule", [count, part]) => {
                    prunable = count.parse().ok();
                    schedule.extend(decode_block(part).unwrap_or_default());
                }
                ("schedule-after", [part]) => after.extend(decode_block(part).unwrap_or_default()),
                _ => facts.parse_line(key, rest, &fields),
            }
        }

        let version =
            |wanted: &str| packages.iter().find(|(name, _)| *name == wanted).map(|(_, v)| *v);
        let server: Option<EtcdVersion> = version("etcd-server").and_then(|v| v.parse().ok());
        facts.has_server_package = server.is_some();
        if version("etcd-client").is_some() {
            facts.package = server;
        }
        facts.installed = facts.upstream.or(facts.package);
        let [header, after] = [&schedule, &after].map(|bytes| String::from_utf8_lossy(bytes));
        facts.backup_schedule =
            prunable.and_then(|count| InstalledSchedule::parse(&header, &after, count));
        facts.settings_lines.sort();
        facts.settings_lines.truncate(MAX_SETTINGS);
        facts.process = Process::parse(output);
        facts.firewall = Firewall::parse(output);
        facts.never_written = !log.is_empty() && wal::has_client_writes(&log) == Some(false);
        Ok(facts)
    }

    fn parse_line(&mut self, key: &str, rest: &str, fields: &[&str]) {
        match (key, fields) {
            ("os", [id, version, ..]) => {
                (*id).clone_into(&mut self.os);
                (*version).clone_into(&mut self.os_version);
            }
            ("hostname", [name, ..]) => {
                name.split('.').next().unwrap_or(name).clone_into(&mut self.hostname);
            }
            ("arch", [arch]) => (*arch).clone_into(&mut self.arch),
            ("machine", [id]) => (*id).clone_into(&mut self.machine_id),
            ("hostkey", [_, key]) => drop(self.host_keys.insert((*key).to_owned())),
            ("address", [address]) => self.addresses.extend(address.parse::<IpAddr>()),
            ("disk", [free, kind]) => {
                self.disk = free.parse().ok().map(|free| (free, (*kind).to_owned()));
            }
            ("flushes", [count, ms]) => self.flushes = count.parse().ok().zip(ms.parse().ok()),
            ("cached", [kib]) => self.apt_cache_kib = kib.parse().unwrap_or_default(),
            ("large", [kib, path @ ..]) => {
                self.largest_dirs.extend(kib.parse().ok().map(|kib: u64| (kib, path.join(" "))));
            }
            ("reach", [to, result, error @ ..]) => self.add_peer_port(to, result, error),
            ("route", _) => self.routes.extend(Route::parse(rest)),
            ("blocked-here", _) => self.blocks_own_connections = true,
            ("bootlink", _) => self.has_boot_link = true,
            ("lists", _) => self.lists_have_etcd = true,
            ("nobundle", _) => self.lacks_ca_bundle = true,
            ("dpkg", _) => self.dpkg_broken = true,
            ("lock", [pid, name @ ..]) => {
                self.apt_lock = pid.parse().ok().map(|pid| (pid, name.join(" ")));
            }
            ("offer", [name, version]) => self.add_offer(name, version),
            ("unit", _) => self.unit.extend(
                rest.split_once('=').map(|(key, value)| (key.to_owned(), value.to_owned())),
            ),
            ("port", [pid, name @ ..]) => {
                self.listeners.extend(pid.parse().ok().map(|pid: u32| (pid, name.join(" "))));
            }
            ("file", [sum, name]) => {
                self.files.insert((*name).to_owned(), (*sum).to_owned());
            }
            ("generated", [sum, name]) => {
                self.generated_files.insert((*name).to_owned(), (*sum).to_owned());
            }
            ("mode", [mode, name]) => {
                let mode = u32::from_str_radix(mode, 8).ok();
                self.file_modes.extend(mode.map(|mode| ((*name).to_owned(), mode)));
            }
            ("alike", _) => drop(self.shared_config.insert(rest.to_owned())),
            ("setting", _) => self.settings_lines.push(rest.to_owned()),
            ("#", _) if format!("# {rest}").starts_with(settings::KEPT_LIST_PREFIX) => {
                self.kept_keys = settings::parse_key_list(rest);
            }
            ("#", _) if format!("# {rest}").starts_with(settings::DEFAULTS_PREFIX) => {
                self.defaults = Some(Defaults::parse(rest));
            }
            ("#", _) => self.set_by_file = settings::parse_key_list(rest),
            ("upstream", [version]) => self.upstream = version.parse().ok(),
            ("program", [path]) => drop(self.other_programs.insert((*path).to_owned())),
            ("ours", [path]) => drop(self.managed_files.insert((*path).to_owned())),
            ("data", _) => self.data = Some(Data::from_wal(rest)),
            ("db", [bytes]) => self.db_bytes = bytes.parse().ok(),
            ("unmounted", _) => self.unmounted = Some(rest.to_owned()),
            ("hidden", _) => self.hidden_by = Some(rest.to_owned()),
            ("tls-switch", _) => self.tls_move = Some(tls_progress(fields)),
            ("state", ["there"]) => self.has_state_dir = true,
            ("state", ["exam"]) => self.is_in_exam = true,
            ("state", _) => self.interrupted = true,
            ("applied", _) => self.applied = FileVersion::parse(rest),
            ("replaced", _) => {
                self.replaced = fields.iter().copied().filter_map(ReplacedValue::parse).collect();
            }
            ("leftover", _) => self.leftovers.push(rest.to_owned()),
            ("departure", _) => self.departures.extend(Departure::parse(fields)),
            ("restored", _) => self.restored = serde_json::from_str(rest).ok(),
            ("backup", _) => self.backup_timer = TimerState::parse(rest),
            ("elsewhere", [log, dir @ ..]) => {
                let dir = PathBuf::from(dir.join(" "));
                let data = Data::from_wal(log);
                self.elsewhere = Some(OtherDataDir { dir, data, db_bytes: None, copy_kib: None });
            }
            ("elsewhere-size", [kib, bytes]) => {
                if let Some(other) = &mut self.elsewhere {
                    other.copy_kib = kib.parse().ok();
                    other.db_bytes = bytes.parse().ok();
                }
            }
            _ => self.obstacles.parse_line(key, fields),
        }
    }

    /// Records the result of a connection to the peer port of `to`.
    fn add_peer_port(&mut self, to: &str, result: &str, error: &[&str]) {
        if !error.is_empty() {
            self.peer_error = Some(error.join(" ").to_lowercase());
        }

        let state = match result {
            "open" => PortState::Open,
            "refused" => PortState::Refused,
            "timeout" => PortState::Timeout,
            _ => PortState::Unreachable,
        };
        if let Ok(to) = to.parse() {
            self.peer_ports.insert(to, state);
        }
    }

    /// Records a package that apt offers. The version of `etcd-server` takes precedence.
    fn add_offer(&mut self, package: &str, version: &str) {
        match (package, version.parse().ok()) {
            ("etcd", Some(version)) => {
                self.offers_etcd = true;
                self.offered = self.offered.or(Some(version));
            }
            ("etcd-server", version) => self.offered = version.or(self.offered),
            _ => {}
        }
    }

    /// Returns the facts of a fresh machine, for planning without a survey.
    pub fn assumed(release: Release) -> Self {
        let (_, number) = release.title().split_once(' ').unwrap_or_default();
        Self {
            os: "debian".to_owned(),
            os_version: number.to_owned(),
            offered: Some(release.etcd()),
            offers_etcd: release == Release::Bullseye,
            lists_have_etcd: true,
            ..Self::default()
        }
    }

    /// The peer address that the running etcd advertises. The machine or its settings may have
    /// changed since it started.
    pub fn advertised_address(&self) -> Option<Address> {
        Address::in_url(self.process.as_ref()?.setting("ETCD_INITIAL_ADVERTISE_PEER_URLS")?)
    }

    /// The other members' machines that have answered a new connection to both of etcd's ports, if
    /// only with a refusal. Only a future member tests that.
    pub fn answering_peers(&self) -> Vec<IpAddr> {
        let Some(readiness) = self.queries.readiness.found() else { return Vec::new() };
        let ports = self.peer_ports.iter();
        let answered = ports.filter(|(_, to)| matches!(to, PortState::Open | PortState::Refused));
        let peers = answered.map(|(peer, _)| *peer);
        peers.filter(|peer| !readiness.blocked_ports.contains_key(peer)).collect()
    }

    /// Whether etcd runs at an address that its machine no longer has.
    pub fn is_stranded(&self) -> bool {
        let is_gone = |address: Address| !self.addresses.contains(&address.ip());
        !self.addresses.is_empty() && self.advertised_address().is_some_and(is_gone)
    }

    /// Whether etcd is started by someone else's unit, flags or configuration file.
    pub fn is_foreign(&self) -> bool {
        // quorate also uses the package's unit, so the unit alone does not tell whose etcd this is.
        // The unused etcd that the package starts has no peer URLs, and does not count as foreign.
        let has_other_tls = |process: &Process| {
            !process.has_standard_tls() && process.setting("ETCD_LISTEN_PEER_URLS").is_some()
        };
        self.obstacles.unit == Some(LocalUnit::Foreign)
            || self.process.as_ref().is_some_and(|process| {
                process.is_foreign() || (!self.was_set_up() && has_other_tls(process))
            })
    }

    /// The settings that would still override `/etc/default/etcd` after a run. Someone else's unit
    /// has none, because a takeover replaces it as a whole.
    pub(crate) fn lasting_overrides(&self) -> &[Override] {
        if self.is_foreign() { &[] } else { &self.obstacles.overridden }
    }

    /// Whether the node's certificate is known to be valid, and to match its key.
    pub fn has_usable_certificate(&self) -> bool {
        self.tls().is_some_and(|tls| tls.certificate != CertificateState::Unusable)
    }

    /// Whether quorate has configured the node.
    pub fn was_set_up(&self) -> bool {
        self.applied.is_some()
            || !self.kept_keys.is_empty()
            || self.managed_files.contains(layout::PROFILE)
    }

    /// Whether quorate has configured the node, and nobody has replaced its unit or settings since.
    pub fn is_managed(&self) -> bool {
        self.was_set_up() && !self.is_foreign()
    }

    /// Whether someone else's etcd has no TLS for its clients, or none for its peers.
    pub fn lacks_tls(&self) -> bool {
        let Some(process) = &self.process else { return false };
        let is_plain = |variable| !process.urls(variable).any(|url| url.starts_with("https:"));
        !self.is_managed()
            && process.unreadable.is_empty()
            && (is_plain("ETCD_LISTEN_CLIENT_URLS") || is_plain("ETCD_LISTEN_PEER_URLS"))
    }

    /// Whether a takeover would cut someone else's etcd off from its peers or its clients, because
    /// it has no TLS, certificates that it has made itself, or another peer port.
    pub fn needs_tls_move(&self) -> bool {
        let is_usual =
            |url: &str| Url::parse(url).is_some_and(|url| url.has_tls && url.port == PEER_PORT);
        let is_unfit = |process: &Process| {
            !process.urls("ETCD_LISTEN_PEER_URLS").all(is_usual)
                || process.setting("ETCD_PEER_CERT_FILE").is_none()
                || process.setting("ETCD_CERT_FILE").is_none()
        };
        let process = self.process.as_ref().filter(|process| process.unreadable.is_empty());
        self.lacks_tls() || (self.is_foreign() && process.is_some_and(is_unfit))
    }

    /// The version of the running etcd. Its program tells if etcd itself does not answer.
    pub fn running_version(&self) -> Option<EtcdVersion> {
        let of_program = || self.process.as_ref().and(self.queries.service.found())?.version;
        self.running().map(|etcd| etcd.version).or_else(of_program)
    }

    /// The version of someone else's etcd, if its programs are a complete release. From 3.6 on,
    /// only `etcdutl` restores a snapshot.
    pub fn foreign_release(&self) -> Option<EtcdVersion> {
        if !self.is_foreign() {
            return None;
        }
        let tools = &self.process.as_ref()?.tools;
        let version = self.running_version()?;
        let can_restore = version.lacks(Feature::RestoreNeedsEtcdutl) || tools.contains("etcdutl");
        (tools.contains("etcdctl") && can_restore).then_some(version)
    }

    /// Whether etcd may be ready. Only the main process of quorate's unit reports readiness, so any
    /// other etcd is assumed to be.
    pub fn may_be_ready(&self) -> bool {
        let is_other = |process: &Process| {
            process.unit.as_deref() != Some(process::UNIT)
                || self.unit.get("MainPID").is_some_and(|pid| *pid != process.pid.to_string())
        };
        self.unit.get("ActiveState").is_some_and(|state| state == "active")
            || self.process.as_ref().is_some_and(is_other)
    }

    /// Whether etcd exited with an error. Uses `Result`, because an auto-restarting unit is never
    /// `failed`.
    pub fn has_failed(&self) -> bool {
        self.process.is_none() && self.unit.get("Result").is_some_and(|result| result != "success")
    }

    /// The IDs of the node's member. Prefers the running etcd, since its directory may have been
    /// deleted.
    pub fn owner(&self) -> Option<(MemberId, ClusterId)> {
        let running = self.running().map(|running| (running.id, running.cluster));
        running.or(match self.data {
            Some(Data::Member(member, cluster)) => Some((member, cluster)),
            _ => None,
        })
    }

    /// The revision of the node's data, from the running etcd or else from its database.
    pub fn revision(&self) -> Option<u64> {
        self.running().and_then(|etcd| etcd.revision).or(self.queries.inspection.revision)
    }

    /// Whether the survey found a file at `path`. An env file without settings does not count.
    pub fn has_file(&self, path: &str) -> bool {
        if path == layout::ENV_FILE { self.has_settings() } else { self.files.contains_key(path) }
    }

    /// Whether the survey found this content in one of [`Self::generated_files`].
    pub(crate) fn has_generated(&self, path: &str, digest: &Digest) -> bool {
        self.generated_files.get(path).is_some_and(|sum| sum == digest.as_str())
    }

    /// Whether the node has the certificate and key of etcd's user root.
    pub fn has_root_user(&self) -> bool {
        self.has_file(layout::ROOT_USER_CERT) && self.has_file(layout::ROOT_USER_KEY)
    }

    /// Whether quorate has given the member a separate CA for clients.
    pub fn has_client_ca(&self) -> bool {
        let line = format!("ETCD_TRUSTED_CA_FILE={}", layout::CLIENT_CA);
        !self.is_foreign() && self.settings_lines.contains(&line)
    }

    /// Whether `/etc/default/etcd` sets anything.
    pub fn has_settings(&self) -> bool {
        !self.settings_lines.is_empty()
    }

    /// The etcd that the node has or would get. Until apt offers one, only a Debian release tells.
    pub fn expected_version(&self) -> Option<EtcdVersion> {
        let debian = || Release::ALL.into_iter().find(|release| release.title() == self.system());
        self.installed.or(self.offered).or_else(|| debian().map(Release::etcd))
    }

    /// The operating system's display name, such as `Debian 12`.
    pub fn system(&self) -> String {
        let name = match self.os.as_str() {
            "almalinux" => "Alma".to_owned(),
            "amzn" => "Amazon".to_owned(),
            "centos" => "CentOS".to_owned(),
            "ol" => "Oracle".to_owned(),
            "opensuse-leap" => "Leap".to_owned(),
            "opensuse-tumbleweed" => "Tumbleweed".to_owned(),
            "rhel" | "sles" => self.os.to_uppercase(),
            other => capitalize(other),
        };
        // The survey reports a rolling release as version 0.
        if self.os_version == "0" { name } else { format!("{name} {}", self.os_version) }
    }

    /// Whether etcd has a process, whatever has started it.
    pub fn etcd_runs(&self) -> bool {
        self.process.is_some() || self.active_pid().is_some()
    }

    /// The command that stops the node's etcd, and nothing else.
    pub fn stop_command(&self) -> String {
        match &self.process {
            Some(Process { unit: None, pid, .. }) => format!("kill {pid}"),
            Some(Process { unit: Some(unit), .. }) if unit != process::UNIT => {
                format!("systemctl stop {}", quote(unit))
            }
            _ => "systemctl stop etcd".to_owned(),
        }
    }

    /// Whether etcd has its own network or files, or runs in no service and no login session.
    pub fn may_be_in_container(&self) -> bool {
        self.process.as_ref().is_some_and(|process| {
            let has_no_unit = process.unit.is_none() && process.shared_unit.is_none();
            has_no_unit || process.has_private_network || self.data_dir_is_private()
        })
    }

    /// Whether systemd runs `etcd.service`, or keeps trying to.
    pub fn is_unit_started(&self) -> bool {
        let state = self.unit.get("ActiveState").map(String::as_str);
        matches!(state, Some("active" | "activating" | "reloading"))
    }

    /// Whether etcd is running but not responding: it is starting, hung, or has no quorum.
    pub fn is_unresponsive(&self) -> bool {
        self.process.is_some() && self.running().is_none() && !self.is_stranded()
    }

    /// Whether the data directory was deleted under the running etcd.
    pub fn runs_on_deleted_data(&self) -> bool {
        self.running().is_some() && self.data.is_none() && self.elsewhere.is_none()
    }
}

/// Checks that a survey's output has its header and its end marker.
fn check_complete(output: &str) -> Result<(), ParseFactsError> {
    let first = output.lines().next().unwrap_or_default();
    if first != "survey 1" {
        return Err(ParseFactsError::UnexpectedOutput(first.to_owned()));
    }
    if !output.lines().any(|line| line == "survey ends") {
        let last = output.lines().last().unwrap_or_default();
        return Err(ParseFactsError::Truncated(last.to_owned()));
    }
    Ok(())
}

impl Data {
    /// Parses the owner from the hex-encoded start of the WAL.
    pub(super) fn from_wal(hex: &str) -> Self {
        wal::owner(hex).map_or(Self::Unknown, |(member, cluster)| Self::Member(member, cluster))
    }
}

/// Parses the output of the shell function `tls_progress`. An unreadable record is treated as a
/// state in which clients may have written.
fn tls_progress(fields: &[&str]) -> TlsProgress {
    let revision = fields.get(1).and_then(|revision| revision.parse().ok());
    match fields {
        ["stopped", ..] => TlsProgress::Stopped { revision },
        ["halted", "yes"] => TlsProgress::Halted { has_written: Some(true) },
        ["halted", "no"] => TlsProgress::Halted { has_written: Some(false) },
        ["halted", ..] => TlsProgress::Halted { has_written: None },
        _ => TlsProgress::Exchanged { revision },
    }
}

/// Unix milliseconds from `seconds.nanoseconds`.
fn millis(text: &str) -> i64 {
    let (seconds, nanos) = text.split_once('.').unwrap_or((text, "0"));
    let millis = nanos.get(..3).unwrap_or("0");
    seconds.parse::<i64>().unwrap_or(0) * 1000 + millis.parse::<i64>().unwrap_or(0)
}

#[cfg(test)]
mod tests;
