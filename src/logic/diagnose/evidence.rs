//! The state of etcd's process, paths and connections on one node, collected after a failure.

mod properties;
mod redact;

use std::{collections::BTreeMap, net::IpAddr, time::Duration};

pub use self::properties::{FIREWALL, Properties, Scope};
use crate::{
    cluster::{Cluster, Member},
    logic::{
        findings::journal::message,
        script::Script,
        survey::{
            CONNECT,
            inspect::FATAL,
            path_problem::{self, PathProblem},
            process::UNIT,
            route::{self, Route},
            service::Service,
            wal::HAS_NO_DATA,
        },
    },
};

/// The script starts hundreds of processes, and a slow machine with etcd in a restart loop needs
/// about 25 s. After a timeout, the diagnosis has no evidence at all.
const TIMEOUT: Duration = Duration::from_mins(1);
const MAX_LINE_CHARS: usize = 300;
/// A healthy etcd logs these at every start.
const ROUTINE_WARNINGS: [&str; 2] = ["Deprecated", "failed to detect default host"];

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub struct Evidence {
    /// Properties of `etcd.service`, such as `ActiveState`.
    unit: BTreeMap<String, String>,
    /// etcd's own fatal or panic line.
    fatal: Option<String>,
    /// The end of the log of etcd's last start, with systemd's lines.
    pub log: Vec<String>,
    /// The end of the unit's log, if systemd has forgotten its last start. These lines may be from
    /// any earlier start, so they are shown, but never used to name a cause.
    earlier_log: Vec<String>,
    /// How many seconds ago etcd ended.
    pub ended_secs: Option<u64>,
    /// The data directory has no write-ahead log, and no database that was ever used.
    pub lacks_data: bool,
    /// The data directory has a database, but no write-ahead log.
    pub lacks_log: bool,
    /// Less than 1 MB is free for the data.
    pub has_full_disk: bool,
    /// The process is stopped by a signal, or its cgroup is frozen.
    pub is_suspended: bool,
    /// The unit has no process, but an etcd is running.
    pub runs_outside_unit: bool,
    /// systemd's last job for the unit was a start. If etcd is down, nobody has stopped it since.
    pub was_started: bool,
    /// systemd keeps restarting etcd. The log is that of the last start that has ended.
    restarts_repeatedly: bool,
    /// How another unit keeps etcd from running: `requires disk.service, which has failed`.
    pub dependency: Option<String>,
    /// What is wrong with the paths that etcd's log or a failed task complains about.
    pub path_problems: Vec<PathProblem>,
    /// The last access that was denied to etcd since its start, from the audit log.
    pub selinux_denial: Option<String>,
    /// The ID and name of another process that has locked the database.
    pub lock_holder: Option<(String, String)>,
    /// Whether anything listens on the peer port.
    pub listens: bool,
    pub routes: BTreeMap<IpAddr, Route>,
    /// The peers that do not accept a connection, with the error.
    pub unreached: BTreeMap<IpAddr, String>,
    pub properties: Properties,
}

/// The state of etcd's unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnitState {
    Active,
    Starting,
    Stopped,
    /// etcd has ended by itself, even if systemd is restarting it.
    Failed,
    Unknown,
}

/// Builds the read-only script whose output [`Evidence::parse`] reads. `errors` is the output of the
/// node's failed task, if any.
pub fn script(cluster: &Cluster, member: &Member, errors: &[String]) -> Script {
    let peers = cluster.members.iter().filter(|other| other.name != member.name);
    Script::builder()
        .var("etcd_unit", UNIT)
        .var("data", cluster.data_dir.display())
        .var("own", member.address)
        .var("errors", errors.join("\n"))
        .args(peers.map(|peer| peer.address))
        .include(FATAL)
        .include(CONNECT)
        .include(route::FUNCTION)
        .include(path_problem::FUNCTIONS)
        .include(HAS_NO_DATA)
        .include(include_str!("evidence/unit.sh"))
        .include(include_str!("evidence/process.sh"))
        .include(include_str!("evidence/paths.sh"))
        .include(include_str!("evidence/selinux.sh"))
        .include(include_str!("evidence/network.sh"))
        .build()
        .with_timeout(TIMEOUT)
}

/// The quick part of [`script`], for a status poll: only etcd's unit and its log.
pub fn unit_script(cluster: &Cluster) -> Script {
    let script = Script::builder().var("etcd_unit", UNIT).var("data", cluster.data_dir.display());
    script.include(FATAL).include(HAS_NO_DATA).include(include_str!("evidence/unit.sh")).build()
}

/// The part of [`script`] that needs no other node, for a unit that someone else has written.
pub fn service_script(service: &Service) -> Script {
    Script::builder()
        .var("etcd_unit", &service.unit)
        .var("data", &service.data_dir)
        .var("user", &service.user)
        .var("program", &service.etcd.executable)
        .var("errors", "")
        .include(FATAL)
        .include(path_problem::FUNCTIONS)
        .include(HAS_NO_DATA)
        .include(include_str!("evidence/unit.sh"))
        .include(include_str!("evidence/paths.sh"))
        .build()
        .with_timeout(TIMEOUT)
}

impl Evidence {
    pub fn parse(cluster: &Cluster, member: &Member, output: &str) -> Self {
        Self { properties: Properties::new(cluster, member), ..Self::default() }.with_lines(output)
    }

    /// Parses the output of [`service_script`].
    pub fn parse_service(output: &str) -> Self {
        Self::default().with_lines(output)
    }

    fn with_lines(self, output: &str) -> Self {
        let mut evidence = self;
        let pair = |(first, second): (&str, &str)| (first.to_owned(), second.to_owned());
        for (key, rest) in output.lines().filter_map(|line| line.split_once(' ')) {
            match key {
                "unit" => evidence.unit.extend(rest.split_once('=').map(pair)),
                "fatal" => evidence.fatal = Some(rest.to_owned()),
                "log" => evidence.log.push(rest.to_owned()),
                "process" => evidence.is_suspended = rest.starts_with(['T', 't']),
                "outside" => evidence.runs_outside_unit = true,
                "earlier" => evidence.earlier_log.push(rest.to_owned()),
                "ended" => evidence.ended_secs = rest.parse().ok(),
                "data" if rest == "none" => evidence.lacks_data = true,
                "data" => evidence.lacks_log = rest == "no-log",
                "disk" => evidence.has_full_disk = true,
                "job" => evidence.was_started = rest == "start",
                "restarts" => evidence.restarts_repeatedly = true,
                "blocked" => evidence.dependency = Some(rest.to_owned()),
                "problem" => evidence.path_problems.extend(PathProblem::parse(rest)),
                "denial" => evidence.selinux_denial = Some(rest.to_owned()),
                "locked" => evidence.lock_holder = rest.split_once(' ').map(pair),
                "listens" => evidence.listens = true,
                "route" => evidence.routes.extend(Route::parse(rest)),
                "unreached" => {
                    let (peer, error) = rest.split_once(' ').unwrap_or((rest, ""));
                    let error = if error.is_empty() { "timeout" } else { error }.to_lowercase();
                    evidence.unreached.extend(peer.parse().ok().map(|peer| (peer, error)));
                }
                _ => evidence.properties.parse_line(key, rest),
            }
        }

        evidence.is_suspended |= evidence.property("FreezerState") == Some("frozen");
        evidence
    }

    fn property(&self, name: &str) -> Option<&str> {
        self.unit.get(name).map(String::as_str)
    }

    fn is_from_systemd(&self, line: &str) -> bool {
        line.contains(self.property("Id").unwrap_or(UNIT))
    }

    /// The problem with a path that explains why etcd has ended, and etcd's error about it.
    pub fn failed_path(&self) -> Option<(&PathProblem, String)> {
        let error = self.decisive_line().filter(|_| self.state() == UnitState::Failed)?;
        Some((self.path_problems.iter().find(|problem| problem.explains(&error))?, error))
    }

    pub fn state(&self) -> UnitState {
        let is_restarting =
            self.property("SubState").is_some_and(|s| s.starts_with("auto-restart"));
        let has_error = self.property("Result").is_some_and(|result| result != "success");
        match self.property("ActiveState") {
            _ if self.restarts_repeatedly => UnitState::Failed,
            Some("active") => UnitState::Active,
            Some("activating") if !is_restarting && self.fatal.is_none() => UnitState::Starting,
            Some("inactive") if self.fatal.is_none() => UnitState::Stopped,
            Some("activating" | "inactive" | "failed") => UnitState::Failed,
            Some("deactivating") if has_error => UnitState::Failed,
            _ => UnitState::Unknown,
        }
    }

    /// The lines to show as etcd's log, systemd's last.
    pub fn recent_log(&self) -> Vec<String> {
        let (systemd, etcd): (Vec<_>, Vec<_>) =
            self.log.iter().cloned().partition(|line| self.is_from_systemd(line));
        [self.earlier_log.clone(), etcd, systemd].concat()
    }

    /// Whether systemd has given up waiting for etcd to become ready.
    pub fn has_timed_out(&self) -> bool {
        self.fatal.is_none() && self.property("Result") == Some("timeout")
    }

    pub fn is_masked(&self) -> bool {
        self.property("LoadState") == Some("masked")
    }

    pub fn lacks_unit(&self) -> bool {
        self.property("LoadState") == Some("not-found")
    }

    /// Whether systemd refuses to load the unit.
    pub fn has_bad_unit(&self) -> bool {
        matches!(self.property("LoadState"), Some("bad-setting" | "error"))
    }

    /// Which differences from other nodes are relevant. Network settings cannot explain why etcd
    /// has exited, unless its error is about a socket or a name lookup.
    pub fn scope(&self) -> Scope {
        let error = self.decisive_line().unwrap_or_default();
        let is_network = ["listen ", "dial ", "lookup "].iter().any(|word| error.contains(word));
        match self.state() {
            UnitState::Failed | UnitState::Stopped if !is_network => Scope::Process,
            _ => Scope::ProcessAndNetwork,
        }
    }

    pub fn was_out_of_memory(&self) -> bool {
        self.property("Result") == Some("oom-kill")
    }

    /// Whether something else ended etcd, so that another start may succeed.
    pub fn was_killed(&self) -> bool {
        let is_kill = |line: &String| line.contains("code=killed") && !line.contains("/SEGV");
        self.fatal.is_none()
            && !self.restarts_repeatedly
            && (self.was_out_of_memory() || self.log.iter().any(is_kill))
    }

    /// The line that says why etcd has ended: its own, or else systemd's.
    pub fn decisive_line(&self) -> Option<String> {
        let find = |marks: &[&str]| {
            self.log.iter().find(|line| marks.iter().any(|mark| line.contains(mark)))
        };
        let last_from_etcd = || self.log.iter().rev().find(|line| !self.is_from_systemd(line));

        let line = (self.fatal.as_ref())
            .or_else(|| find(&[".service: Failed to ", ".service: Failed at step"]))
            .or_else(|| find(&["'watchdog'", "'oom-kill'", "'timeout'", "'protocol'"]))
            .or_else(|| find(&["code=killed", "code=dumped", "Control process exited"]))
            .or_else(last_from_etcd)
            .or_else(|| find(&["code=exited", "Failed with result"]))?;
        Some(excerpt(line))
    }

    /// The last warning or error of a running etcd.
    pub fn last_warning(&self) -> Option<String> {
        // quorate's connection tests make etcd log these two errors.
        let is_from_quorate =
            |line: &str| line.contains("EOF") || line.contains("first record does not");
        let is_warning = |line: &&String| {
            let line = line.as_str();
            !is_from_quorate(line)
                && !ROUTINE_WARNINGS.iter().any(|warning| line.contains(warning))
                && ["rejected", "error", "failed", "WARNING"].iter().any(|w| line.contains(w))
        };
        self.log.iter().rev().find(is_warning).map(|line| excerpt(line))
    }
}

/// A log line's message, shortened for a finding.
pub(super) fn excerpt(line: &str) -> String {
    message(line).chars().take(MAX_LINE_CHARS).collect()
}

#[cfg(test)]
mod tests {
    use crate::logic::script::node_shell;

    use std::fs;

    /// The records have the format of auditd's log, and the clock says 5000.
    #[test]
    fn only_an_enforced_denial_of_etcd_since_its_last_start_is_evidence() {
        let record = |at: u32, name: &str, permissive: u8| {
            format!(
                "type=AVC msg=audit({at}.123:45): avc:  denied  {{ execute }} for  pid=7 \
                 comm=\"({name})\" tclass=file permissive={permissive}\n"
            )
        };
        for (mode, log, is_evidence) in [
            ("Enforcing", record(4900, "etcd", 0), true),
            ("Permissive", record(4900, "etcd", 0), false),
            ("Enforcing", record(4000, "etcd", 0), false),
            ("Enforcing", record(4900, "nginx", 0), false),
            ("Enforcing", record(4900, "etcd", 1), false),
        ] {
            let file = tempfile::NamedTempFile::new().unwrap();
            fs::write(&file, &log).unwrap();
            let script = include_str!("evidence/selinux.sh")
                .replace("/var/log/audit/audit.log", &file.path().to_string_lossy());
            let node = format!(
                "getenforce() {{ echo {mode}; }}; date() {{ echo 5000; }}; journalctl() {{ :; }}\n\
                 now=200.5; property() {{ echo 100000000; }}\n"
            );
            let output = node_shell().args(["-uc", &(node + &script)]).output().unwrap();
            let has_denial = output.stdout.starts_with(b"denial denied  { execute }");
            assert_eq!(has_denial, is_evidence, "{mode} {log}: {output:?}");
        }
    }
}
