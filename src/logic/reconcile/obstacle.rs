//! Why quorate's unit cannot run a member as it runs now, and how to get past each obstacle.

mod own_unit;

use std::fmt::Display;

use super::{
    manual_repair::{can_be_copied, has_expired},
    start_over::findings::starter_finding,
    takeover::{WAL_DIR, log_files},
};
use crate::{
    cluster::{Member, file::DATA_DIR, releases::Feature},
    logic::{
        findings::{Diagnosis, Key, found, values},
        plan::Trust,
        script::quote,
        steps::configure::{env_file, kept},
        survey::{Facts, process::Process, starter::Starter},
    },
};

/// This setting moves etcd's HTTP API off the client URL, where quorate expects it.
const HTTP_URLS: &str = "ETCD_LISTEN_CLIENT_HTTP_URLS";

/// Each kind of obstacle has its own remedy in the catalog of findings.
enum ObstacleKind {
    Container,
    SharedUnit,
    WalDir,
    HttpUrls,
    UnreadableConfiguration,
    OldVersion,
    Setting,
    OtherCa,
    Url,
    CombinedFile,
}

struct Obstacle {
    kind: ObstacleKind,
    /// The reason, as a lower-case clause such as "it runs in a container".
    why: String,
    /// What the remedy is about: a setting, a URL or a path.
    subject: String,
}

impl Obstacle {
    fn new(kind: ObstacleKind, why: impl Display, subject: impl Display) -> Self {
        Self { kind, why: why.to_string(), subject: subject.to_string() }
    }
}

/// Refuses a member that neither a takeover nor a move to TLS can handle.
pub(super) fn finding(member: &Member, facts: &Facts) -> Option<Diagnosis> {
    let Obstacle { kind, why, subject } = find(member, facts)?;
    if matches!(kind, ObstacleKind::SharedUnit)
        && let Some(advice) = way_to_own_unit(member, facts, &why)
    {
        return Some(advice);
    }

    let key = match kind {
        ObstacleKind::Container => Key::CANNOT_TAKE_OVER,
        ObstacleKind::SharedUnit => Key::CANNOT_TAKE_OVER_SHARED_UNIT,
        ObstacleKind::WalDir => Key::CANNOT_TAKE_OVER_WAL_DIR,
        ObstacleKind::HttpUrls => Key::CANNOT_TAKE_OVER_HTTP_URLS,
        ObstacleKind::UnreadableConfiguration => Key::CANNOT_TAKE_OVER_UNREADABLE,
        ObstacleKind::OldVersion => Key::CANNOT_TAKE_OVER_UPGRADE,
        ObstacleKind::Setting => Key::CANNOT_TAKE_OVER_SETTING,
        ObstacleKind::OtherCa => Key::CANNOT_TAKE_OVER_OTHER_CA,
        ObstacleKind::CombinedFile => Key::CANNOT_TAKE_OVER_COMBINED_FILE,
        ObstacleKind::Url => Key::CANNOT_TAKE_OVER_URL,
    };

    let data_dir = facts.process.as_ref().and_then(|process| process.data_dir.as_deref());
    let wal = format!(
        "{}/member/wal",
        data_dir.or(env_file::value(facts, "ETCD_DATA_DIR")).unwrap_or(DATA_DIR)
    );
    let values = values!(why = why, subject = subject, wal = quote(&wal));
    Some(found(key, Some(&member.name), values))
}

/// Whatever would start the old process again has to go first.
fn way_to_own_unit(member: &Member, facts: &Facts, why: &str) -> Option<Diagnosis> {
    let restarts_it = |starter: &&Starter| {
        matches!(starter, Starter::Command { .. } | Starter::Supervisor { .. } | Starter::Loop(_))
    };
    if let Some(starter) = facts.obstacles.starters.iter().find(restarts_it) {
        return Some(starter_finding(&member.name, starter, true));
    }

    let command = own_unit::install(facts.process.as_ref()?, facts.has_quorum())?;
    let values = values!(why = why, command = command);
    Some(found(Key::CANNOT_TAKE_OVER_OWN_UNIT, Some(&member.name), values)).filter(can_be_copied)
}

fn find(member: &Member, facts: &Facts) -> Option<Obstacle> {
    let foreign = if facts.is_foreign() { facts.process.as_ref() } else { None };
    let setting = |key| {
        let running = facts.process.as_ref().and_then(|process| process.setting(key));
        running.or(env_file::value(facts, key)).filter(|value| !value.is_empty())
    };

    // A running member can have a separate WAL directory, because the takeover moves its WAL.
    let can_move_wal = foreign.is_some_and(|process| process.wal_dir.is_some());
    if !can_move_wal && let Some(dir) = setting(WAL_DIR) {
        let why = format!("it uses {WAL_DIR}");
        return Some(Obstacle::new(ObstacleKind::WalDir, why, quote(dir)));
    }
    if setting(HTTP_URLS).is_some() {
        let why = format!("it uses {HTTP_URLS}");
        return Some(Obstacle::new(ObstacleKind::HttpUrls, why, HTTP_URLS));
    }

    let process = foreign?;
    in_unit(facts, process).or_else(|| for_clients(member, facts, process))
}

fn in_unit(facts: &Facts, process: &Process) -> Option<Obstacle> {
    Some(if process.unit.is_none() && process.shared_unit.is_none() {
        let why = "no systemd service starts it, so it may be a container or a static pod";
        Obstacle::new(ObstacleKind::Container, why, "")
    } else if process.has_private_network || facts.data_dir_is_private() {
        Obstacle::new(ObstacleKind::Container, "it runs in a container", "")
    } else if let Some(unit) = &process.shared_unit {
        let why = format!("it runs inside {unit}, which is not etcd's own unit");
        Obstacle::new(ObstacleKind::SharedUnit, why, unit)
    } else if let Some(unit) = process.launch.as_ref().and(process.unit.as_ref()) {
        let why = format!("{unit} is a transient unit, which systemd forgets once etcd stops");
        Obstacle::new(ObstacleKind::SharedUnit, why, unit)
    } else if let Some(part) = process.unreadable.first() {
        let why = format!("{part} in its configuration would be lost");
        Obstacle::new(ObstacleKind::UnreadableConfiguration, why, part)
    } else if needs_unsupported_arch(facts, process) {
        let why = "its etcd runs only with ETCD_UNSUPPORTED_ARCH; upgrade it to 3.5 first";
        Obstacle::new(ObstacleKind::OldVersion, why, "")
    } else if process.is_on("ETCD_ENABLE_LOG_ROTATION") {
        let why = "it rotates its own log file, which quorate's unit would not let it do";
        Obstacle::new(ObstacleKind::Setting, why, "enable-log-rotation")
    } else if log_files(process).any(|path| !is_plain_path(path)) {
        let why =
            "the path of its log file is relative, or has a character that a unit cannot have";
        Obstacle::new(ObstacleKind::Setting, why, "log-outputs")
    } else {
        return None;
    })
}

/// What would lock out the member's current clients. Nothing is checked for a member without TLS,
/// whose clients all have to be reconfigured anyway.
fn for_clients(member: &Member, facts: &Facts, process: &Process) -> Option<Obstacle> {
    if facts.lacks_tls() {
        return None;
    }

    // An old CA that is only kept for clients does not make the peers accept the new one. Members
    // whose certificates have expired get the new one before their takeover.
    let has_other_ca = facts.tls().is_some_and(|tls| {
        !tls.other_cas.is_empty()
            || (tls.keeps_old_ca && tls.trust == Trust::Old && !has_expired(facts))
    });
    if has_other_ca {
        let why =
            "it trusts a CA that is not in the cluster file, whose clients would be locked out";
        let files = ["ETCD_TRUSTED_CA_FILE", "ETCD_PEER_TRUSTED_CA_FILE"];
        let mut files: Vec<_> = files.iter().filter_map(|key| process.setting(key)).collect();
        files.dedup();
        return Some(Obstacle::new(ObstacleKind::OtherCa, why, files.join(" and ")));
    }

    let has_one_file = |prefix: &&str| {
        let cert = process.setting(&format!("{prefix}_CERT_FILE"));
        cert.is_some() && cert == process.setting(&format!("{prefix}_KEY_FILE"))
    };
    if has_expired(facts) && ["ETCD", "ETCD_PEER"].iter().any(has_one_file) {
        let why = "its expired certificate and its key are in one file";
        return Some(Obstacle::new(ObstacleKind::CombinedFile, why, ""));
    }

    let (why, url) = kept::obstacle(member.address, process)?;
    Some(Obstacle::new(ObstacleKind::Url, why, url))
}

fn is_plain_path(path: &str) -> bool {
    path.starts_with('/') && path.chars().all(|c| c.is_ascii_alphanumeric() || "/._-".contains(c))
}

/// Before 3.5, upstream's etcd exits on arm64 without this variable. Debian's package does not.
fn needs_unsupported_arch(facts: &Facts, process: &Process) -> bool {
    let version = facts.running().map(|etcd| etcd.version);
    process.setting("ETCD_UNSUPPORTED_ARCH").is_some()
        && facts.arch == "aarch64"
        && facts.installed.is_none()
        && version.is_some_and(|version| version.lacks(Feature::Arm64AndS390x))
}
