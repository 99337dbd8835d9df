//! The systemd service of an etcd that someone else has set up. Unlike its process, it can be read
//! while etcd is stopped.

use std::{path::Path, time::Duration};

use itertools::Itertools;

use super::{
    Facts,
    facts::Data,
    inspect,
    obstacles::LocalUnit,
    process::{self, Process},
    response::ListedMember,
    starter::{self, Starter},
    wal,
};
use crate::{
    base::{bolt::Database, sanitize},
    cluster::{ClusterId, EtcdVersion, MemberId},
    logic::{script::Script, survey::observation::KnownMember},
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Service {
    pub unit: String,
    pub is_enabled: bool,
    pub user: String,
    /// The working directory.
    pub directory: String,
    /// The process that runs, or else the one that the unit would start, whose ID is 0.
    pub etcd: Process,
    /// What the program prints for `--version`.
    pub version: Option<EtcdVersion>,
    /// If the last start has failed: etcd's last error, or else systemd's result.
    pub failure: Option<String>,
    pub lacks_program: bool,
    /// etcd runs, and systemd will end it unless the unit reports readiness in time.
    pub awaits_readiness: bool,
    /// Another user, who owns some of the data.
    pub wrong_owner: Option<String>,
    pub data_dir: String,
    /// `None`: the directory has no data.
    pub data: Option<Data>,
    /// The cluster version in the database. Read only if etcd is stopped.
    pub data_version: Option<EtcdVersion>,
    /// The member list in the database. Read only if etcd does not serve.
    pub stored_members: Option<Vec<KnownMember>>,
    /// Whether the database has authentication turned on. Read only if etcd does not serve.
    pub has_authentication: Option<bool>,
    /// The unit's file and its drop-ins.
    pub unit_files: Vec<String>,
    /// The unit's environment files and etcd's own configuration file, as far as they exist.
    pub settings_files: Vec<String>,
    /// The output of `diagnose::evidence::service_script`. Read only if etcd does not serve.
    pub evidence: Option<String>,
}

/// Data that clients have used, and that no readable unit names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HiddenData {
    /// A template, a masked unit or one with a start script, whose settings systemd cannot show.
    /// `None` if the node has no such unit, as after an etcd that was started from a shell.
    pub unit: Option<String>,
    pub dirs: Vec<String>,
}

impl HiddenData {
    /// Searches the node's disks for any data but that of the `known` units.
    pub fn script<'a>(unit: &str, known: impl Iterator<Item = &'a Service>) -> Script {
        let script = Script::builder()
            .var("stopped_unit", unit)
            .args(known.map(|service| &service.data_dir))
            .include(starter::FUNCTIONS)
            .include(include_str!("hidden_data.sh"));
        script.build().with_timeout(Duration::from_mins(1))
    }

    /// The survey's data directories that no unit has, and whose names do not call them a copy.
    pub fn unclaimed_dirs(facts: &Facts) -> Vec<String> {
        let is_copy = |dir: &str| {
            let name = dir.to_lowercase();
            name.contains("backup")
                || [".bak", ".old", ".orig"].iter().any(|end| name.contains(end))
        };
        let is_claimed = |dir: &str| {
            facts.queries.services().any(|service| service.data_dir == dir)
                || facts.elsewhere.as_ref().is_some_and(|other| other.dir == Path::new(dir))
        };
        let stray = facts.obstacles.stray_data.iter();
        stray.filter(|dir| !is_copy(dir) && !is_claimed(dir)).cloned().collect()
    }

    /// The directories in the output of [`Self::script`].
    pub fn dirs_in(output: &str) -> impl Iterator<Item = &str> {
        output.lines().filter_map(|line| line.strip_prefix("stray-data "))
    }
}

/// The most units that are read on one node.
const MAX_UNITS: usize = 10;

fn may_have_others(facts: &Facts) -> bool {
    !facts.is_managed()
        && !facts.interrupted
        && facts.tls_move.is_none()
        && !facts.may_be_in_container()
}

/// Reads the unit of the running etcd. `None` if it has no unit, or is quorate's.
pub fn running_script(facts: &Facts) -> Option<Script> {
    let process = facts.process.as_ref().filter(|process| !process.has_quorates_layout())?;
    let unit = process.unit.as_deref().filter(|_| may_have_others(facts))?;
    Some(script_for(unit, process.pid))
}

/// The stopped units that could start someone else's etcd, the likeliest first.
pub fn stopped_units(facts: &Facts) -> Vec<&str> {
    if !may_have_others(facts) {
        return Vec::new();
    }
    let enabled = facts.obstacles.starters.iter().filter_map(|starter| match starter {
        Starter::Unit(unit) => Some(unit.as_str()),
        _ => None,
    });
    let usual = is_usual_unit_in_use(facts).then_some(process::UNIT);
    let others = facts.obstacles.other_units.iter().map(String::as_str);

    let running = facts.process.as_ref().and_then(|process| process.unit.as_deref());
    let all = enabled.chain(usual).chain(others).unique();
    all.filter(|unit| Some(*unit) != running).take(MAX_UNITS).collect()
}

/// Prints the services that have etcd in their names, for a node that has not been surveyed.
pub fn list_units() -> Script {
    Script::new("systemctl list-unit-files --no-legend '*etcd*.service' | cut -d ' ' -f 1 | head\n")
}

/// `pid` is that of the unit's etcd, or 0 if it is stopped.
pub fn script_for(unit: &str, pid: u32) -> Script {
    let script = Script::builder()
        .var("unit", unit)
        .var("main", pid)
        .include(process::FUNCTIONS)
        .include(wal::HAS_NO_DATA)
        .include(inspect::FATAL)
        .include(include_str!("service.sh"));
    script.build().with_timeout(Duration::from_mins(1))
}

fn is_usual_unit_in_use(facts: &Facts) -> bool {
    let is_in_use = facts.has_boot_link
        || facts.obstacles.unit == Some(LocalUnit::Foreign)
        || facts.unit.get("DropInPaths").is_some_and(|paths| !paths.is_empty())
        || facts.has_settings()
        || facts.data.is_some()
        || facts.elsewhere.is_some();
    let is_loaded = facts.unit.get("LoadState").is_some_and(|state| state == "loaded");
    is_loaded && is_in_use
}

impl Service {
    /// Parses the output of [`script_for`]. Returns `None` if the settings are unknown, as they are
    /// behind a start script.
    pub fn parse(output: &str) -> Option<Self> {
        let value = |key: &str| output.lines().find_map(|line| line.strip_prefix(key));
        let paths = |key: &str| {
            output.lines().filter_map(|line| Some(line.strip_prefix(key)?.to_owned())).collect()
        };
        value("service ends")?;
        let etcd = Process::parse(output).filter(|etcd| etcd.unreadable.is_empty())?;

        Some(Self {
            unit: etcd.unit.clone()?,
            is_enabled: value("starts at boot").is_some(),
            user: value("user ")?.to_owned(),
            directory: value("directory ")?.to_owned(),
            version: value("version ").and_then(|version| version.parse().ok()),
            failure: value("failure ").map(str::to_owned),
            lacks_program: value("missing program").is_some(),
            awaits_readiness: value("awaits readiness").is_some(),
            wrong_owner: value("owner ").map(str::to_owned),
            data_dir: etcd.data_dir.as_deref()?.trim_end_matches('/').to_owned(),
            data: value("data").map(|hex| Data::from_wal(hex.trim())),
            data_version: None,
            stored_members: None,
            has_authentication: None,
            unit_files: paths("unit-file "),
            settings_files: paths("settings-file "),
            evidence: None,
            etcd,
        })
    }

    /// The versions of the program and of the data, if the program is too old for that data.
    pub fn downgrade(&self) -> Option<(EtcdVersion, EtcdVersion)> {
        self.version.zip(self.data_version).filter(|(program, data)| program.minor < data.minor)
    }

    pub fn owner(&self) -> Option<(MemberId, ClusterId)> {
        match self.data? {
            Data::Member(member, cluster) => Some((member, cluster)),
            Data::Unknown => None,
        }
    }

    /// The absolute path of the file that a setting names.
    pub fn file(&self, variable: &str) -> Option<String> {
        let path = Path::new(&self.directory).join(self.etcd.setting(variable)?);
        Some(path.display().to_string())
    }

    /// The member's name in its settings.
    pub fn name(&self) -> &str {
        self.etcd.setting("ETCD_NAME").unwrap_or("default")
    }

    pub fn peer_url(&self) -> Option<&str> {
        self.etcd.urls("ETCD_INITIAL_ADVERTISE_PEER_URLS").next()
    }

    /// The name and the peer URL of each member that etcd was first started with.
    pub fn initial_members(&self) -> impl Iterator<Item = (&str, &str)> {
        self.etcd.urls("ETCD_INITIAL_CLUSTER").filter_map(|entry| entry.split_once('='))
    }
}

/// The bucket has each member as JSON, in the format of the peer port.
pub(crate) fn stored_members(database: &Database<'_>) -> Option<Vec<KnownMember>> {
    let parse = |json: &Vec<u8>| {
        let value = sanitize::json_response(serde_json::from_slice(json).ok()?);
        serde_json::from_value::<ListedMember>(value).ok().map(KnownMember::from)
    };
    database.read_bucket("members")?.values().map(parse).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::script::node_shell;

    /// Reads a stopped unit with this command, and this environment file.
    fn read(command: &str, variables: &str) -> Option<Service> {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("variables"), variables).unwrap();
        let systemctl = r#"systemctl() { case $3 in
            ExecStart) echo "{ path=/x ; argv[]=$COMMAND ; ignore_errors=no }" ;;
            EnvironmentFiles) echo "variables (ignore_errors=yes)" ;;
            Result) echo success ;;
            WorkingDirectory) echo /no/home ;;
        esac; }"#;

        let text = format!("{systemctl}\n{}", script_for("kv.service", 0).text);
        let mut shell = node_shell();
        let output = shell.args(["-c", &text]).env("COMMAND", command).current_dir(&dir).output();
        Service::parse(&String::from_utf8(output.unwrap().stdout).unwrap())
    }

    #[test]
    fn the_variables_in_a_stopped_units_command_are_expanded() {
        let command = r#"/bin/bash -c GOMAXPROCS=$(nproc) /no/etcd --name="${NODE}" $MORE"#;
        let variables = "NODE=\"db1\"\n#NODE=old\nMORE=--wal-dir log\nETCD_MAX_WALS='3'";
        let service = read(command, variables).unwrap();

        assert_eq!(service.data_dir, "/no/home/db1.etcd");
        assert_eq!(service.etcd.wal_dir.as_deref(), Some("/no/home/log"));
        assert_eq!(service.etcd.setting("ETCD_MAX_WALS"), Some("3"));
        assert_eq!((service.data, service.version), (None, None));
    }

    #[test]
    fn a_priority_or_a_version_in_the_programs_name_hides_nothing() {
        for program in ["/usr/bin/ionice -c2 -n 0 /no/etcd", "/bin/taskset 0,1 /no/etcd-v3.5.9"] {
            let service = read(&format!("{program} --data-dir /no/data"), "");
            assert_eq!(service.unwrap().data_dir, "/no/data", "{program}");
        }
    }

    #[test]
    fn the_settings_behind_a_script_or_a_container_stay_unknown() {
        assert_eq!(read("/no/start-etcd.sh", ""), None);
        assert_eq!(read("/no/docker run image /no/etcd --name a", ""), None);
    }
}
