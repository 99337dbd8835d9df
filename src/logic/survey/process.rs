//! The running etcd process and its settings, whether they come from flags, variables or a file.

use std::collections::{BTreeMap, BTreeSet};

use openssl::base64::decode_block;
use yaml_rust2::{Yaml, YamlLoader};

use crate::{
    base::sanitize,
    cluster::etcd::variable,
    logic::{
        script::{Script, layout},
        survey::settings,
    },
};

/// The unit that quorate starts.
pub const UNIT: &str = "etcd.service";

/// Defines the shell functions `find_etcd` and `describe_process`.
pub(super) const FUNCTIONS: &str = concat!(include_str!("is_etcd.sh"), include_str!("process.sh"));

/// Defines the shell function `is_etcd PID`.
pub(crate) const IS_ETCD: &str = include_str!("is_etcd.sh");

/// The part of the survey that `Process::parse` reads.
pub fn script() -> Script {
    Script::builder()
        .line("data='' own_address='' own_name='' has_listener=''")
        .line("main=$(systemctl show etcd -p MainPID --value | grep . || echo 0)")
        .include(FUNCTIONS)
        .line("find_etcd")
        .line("describe_process")
        .build()
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Process {
    /// 0 for the process that a stopped unit would start.
    pub pid: u32,
    pub executable: String,
    /// The systemd service that runs only this process; `None` for a container, for example.
    pub unit: Option<String>,
    /// A login session, or another program's service, that contains the process. Never stop it.
    pub shared_unit: Option<String>,
    /// Read only if it has no unit of its own, or one from `systemd-run`, which ends with it.
    pub launch: Option<Launch>,
    /// Keyed by variable name, such as `ETCD_NAME`.
    pub settings: BTreeMap<String, String>,
    /// Its unit does not read the settings that quorate writes, or flags or a file override them.
    pub ignores_env_file: bool,
    /// Parts of its configuration file that no variable can express.
    pub unreadable: BTreeSet<String>,
    /// As the process sees it, which differs from the node's view in a container.
    pub data_dir: Option<String>,
    /// The absolute path of its `wal-dir`, if it has one.
    pub wal_dir: Option<String>,
    /// It has a network namespace of its own.
    pub has_private_network: bool,
    /// Which of `etcdctl` and `etcdutl` are beside the executable.
    pub tools: BTreeSet<String>,
}

/// How a process was started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Launch {
    pub user: String,
    /// The working directory.
    pub directory: String,
    /// Its flags and variables, by variable name. They may only name a configuration file.
    pub settings: BTreeMap<String, String>,
}

impl Process {
    /// Reads the `process` lines of a survey.
    pub(crate) fn parse(output: &str) -> Option<Self> {
        let values = |key: &'static str| output.lines().filter_map(move |l| l.strip_prefix(key));
        let (pid, executable) = values("process ").next()?.split_once(' ')?;
        let flags = flags(values("process-arg "));
        let variables = values("process-env ").filter_map(|line| line.split_once('='));
        let variables = variables.map(|(key, value)| (key.to_owned(), value.to_owned()));

        let mut process = Self {
            pid: pid.parse().ok()?,
            executable: executable.trim_end_matches(" (deleted)").to_owned(),
            unit: values("process-unit ").next().map(str::to_owned),
            shared_unit: values("process-shared-unit ").next().map(str::to_owned),
            launch: None,
            ignores_env_file: flags.keys().any(|key| settings::is_managed(key))
                || values("process-settings other").next().is_some(),
            settings: variables.chain(flags).filter(|(_, value)| !value.is_empty()).collect(),
            unreadable: BTreeSet::new(),
            data_dir: values("process-data ").next().map(str::to_owned),
            wal_dir: values("process-wal ").next().map(str::to_owned),
            has_private_network: values("process-network ").next().is_some(),
            tools: values("process-tool ").map(str::to_owned).collect(),
        };

        let launch = values("process-launch ").next().and_then(|line| line.split_once(' '));
        process.launch = launch.map(|(user, directory)| Launch {
            user: user.to_owned(),
            directory: directory.to_owned(),
            settings: process.settings.clone(),
        });

        if let Some(path) = process.settings.remove("ETCD_CONFIG_FILE") {
            let bytes = values("process-config ").filter_map(|part| decode_block(part).ok());
            let text = String::from_utf8_lossy(&bytes.flatten().collect::<Vec<_>>()).into_owned();
            process.read_config(path, &text);
        }
        Some(process)
    }

    /// With a configuration file, etcd ignores all flags and variables.
    fn read_config(&mut self, path: String, text: &str) {
        self.settings.clear();
        self.ignores_env_file = true;
        // Aliases can expand without limit, and nesting is parsed by recursion.
        let is_safe_to_parse =
            text.matches('&').count() < 4 && text.matches(['[', '{']).count() < 200;
        let documents = if is_safe_to_parse { YamlLoader::load_from_str(text).ok() } else { None };
        match documents.as_deref() {
            Some([table @ Yaml::Hash(_), ..]) => self.read_table("", table),
            _ => drop(self.unreadable.insert(path)),
        }
    }

    fn read_table(&mut self, prefix: &str, table: &Yaml) {
        for (key, value) in table.as_hash().into_iter().flatten() {
            let Some(key) = scalar(key) else {
                self.unreadable.insert("a key that is not text".to_owned());
                continue;
            };
            let key = sanitize::line(key.as_bytes());
            match (key.as_str(), scalar(value)) {
                ("client-transport-security", _) => self.read_table("", value),
                ("peer-transport-security", _) => self.read_table("peer-", value),
                (_, Some(text)) if text.is_empty() => {}
                (key, Some(text)) => {
                    // In the transport security tables, only the `allowed-*` keys are named
                    // differently from their flags.
                    let infix = match (prefix, key.starts_with("allowed-")) {
                        ("", true) => "client-cert-",
                        (_, true) => "cert-",
                        _ => "",
                    };
                    let name = variable(&format!("{prefix}{infix}{key}"));
                    self.settings.insert(name, sanitize::line(flag_syntax(key, text).as_bytes()));
                }
                (_, None) => drop(self.unreadable.insert(key)),
            }
        }
    }

    pub fn setting(&self, variable: &str) -> Option<&str> {
        self.settings.get(variable).map(String::as_str)
    }

    /// Whether a boolean is true, in any spelling that etcd accepts.
    pub fn is_on(&self, variable: &str) -> bool {
        matches!(self.setting(variable), Some("true" | "True" | "TRUE" | "t" | "T" | "1"))
    }

    /// The URLs in a setting.
    pub fn urls(&self, variable: &str) -> impl Iterator<Item = &str> + Clone {
        self.setting(variable).into_iter().flat_map(|urls| urls.split(',')).map(str::trim)
    }

    /// Where the node finds a file that the process names. Someone else's etcd may be in a
    /// container.
    pub fn path(&self, path: &str) -> String {
        match path.strip_prefix('/') {
            None => format!("/proc/{}/cwd/{path}", self.pid),
            Some(_) if self.is_foreign() && self.pid != 0 => {
                format!("/proc/{}/root{path}", self.pid)
            }
            Some(_) => path.to_owned(),
        }
    }

    /// The folder of the executable and its [`Self::tools`].
    pub fn program_dir(&self) -> String {
        self.path(self.executable.rsplit_once('/').map_or("/", |(dir, _)| dir))
    }

    /// Whether it has its certificate where quorate puts it, and asks clients for theirs.
    pub(crate) fn has_standard_tls(&self) -> bool {
        let keys = ["ETCD_CERT_FILE", "ETCD_PEER_CERT_FILE"];
        keys.iter().all(|key| self.setting(key) == Some(layout::CERT))
            && self.is_on("ETCD_CLIENT_CERT_AUTH")
    }

    /// Whether quorate can manage it without a takeover, whoever has set it up.
    pub fn has_quorates_layout(&self) -> bool {
        !self.is_foreign() && self.has_standard_tls()
    }

    /// Whether the process uses a unit, binary or configuration that quorate does not manage.
    pub fn is_foreign(&self) -> bool {
        let is_known =
            self.executable == "/usr/bin/etcd" || self.executable.starts_with("/opt/etcd/");
        !is_known || self.ignores_env_file || self.unit.as_deref() != Some(UNIT)
    }
}

/// etcd takes no positional arguments, so a word without a dash is the value of the flag before it.
fn flags<'a>(args: impl Iterator<Item = &'a str>) -> BTreeMap<String, String> {
    let mut args = args.peekable();
    let mut flags = BTreeMap::new();
    while let Some(arg) = args.next() {
        let flag = arg.trim_start_matches('-');
        let is_value = |next: &&str| !next.starts_with('-') || next.parse::<i64>().is_ok();
        let (name, value) = flag
            .split_once('=')
            .unwrap_or_else(|| (flag, args.next_if(is_value).unwrap_or("true")));
        flags.insert(variable(name), value.to_owned());
    }
    flags
}

/// Converts a value from etcd's configuration file to flag syntax. The file has durations in
/// nanoseconds and YAML's words for booleans, and a flag accepts neither.
fn flag_syntax(key: &str, text: String) -> String {
    let is_milliseconds =
        matches!(key, "heartbeat-interval" | "election-timeout") || key.starts_with("proxy");
    let is_span =
        ["-time", "-interval", "-timeout", "-duration"].iter().any(|end| key.ends_with(end));
    match text.to_ascii_lowercase().as_str() {
        // `proxy: 'off'` is a string, not a boolean. A name or a token may look like a boolean,
        // too.
        _ if key == "proxy" || key == "name" || key.ends_with("-token") => text,
        "yes" | "y" | "on" => true.to_string(),
        "no" | "n" | "off" => false.to_string(),
        number if is_span && !is_milliseconds && number.parse::<u64>().is_ok() => text + "ns",
        _ => text,
    }
}

/// Converts a YAML value to flag syntax, joining lists with commas.
fn scalar(value: &Yaml) -> Option<String> {
    match value {
        Yaml::String(text) | Yaml::Real(text) => Some(text.clone()),
        Yaml::Integer(number) => Some(number.to_string()),
        Yaml::Boolean(flag) => Some(flag.to_string()),
        Yaml::Null => Some(String::new()),
        Yaml::Array(items) => Some(items.iter().map(scalar).collect::<Option<Vec<_>>>()?.join(",")),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use openssl::base64::encode_block;

    use super::*;

    fn process(args: &[&str], more: &str) -> Process {
        let args: String = args.iter().map(|arg| format!("process-arg {arg}\n")).collect();
        Process::parse(&format!("process 7 /usr/bin/etcd\nprocess-unit etcd.service\n{args}{more}"))
            .unwrap()
    }

    fn settings(process: &Process) -> Vec<String> {
        process.settings.iter().map(|(key, value)| format!("{key}={value}")).collect()
    }

    #[test]
    fn flags_are_read_in_every_spelling() {
        let args = ["--name", "a", "-pre-vote", "--max-wals=3", "--quota-backend-bytes", "-1"];
        let read = process(&args, "process-env ETCD_LOG_LEVEL=warn\n");
        let want = "ETCD_LOG_LEVEL=warn ETCD_MAX_WALS=3 ETCD_NAME=a ETCD_PRE_VOTE=true \
                    ETCD_QUOTA_BACKEND_BYTES=-1";
        assert_eq!(settings(&read).join(" "), want);
        assert!(read.is_foreign());
        assert!(!process(&["--max-wals=3"], "").is_foreign(), "the user's own flags can stay");
    }

    #[test]
    fn durations_and_booleans_of_a_configuration_file_become_flag_values() {
        let config = b"pre-vote: yes\nenable-pprof: Off\nproxy: 'off'\nproxy-dial-timeout: 1000\n\
                       grpc-keepalive-min-time: 5000000000\nelection-timeout: 1000\n";
        let read =
            process(&["--config-file=/a"], &format!("process-config {}\n", encode_block(config)));
        let want = "ETCD_ELECTION_TIMEOUT=1000 ETCD_ENABLE_PPROF=false \
                    ETCD_GRPC_KEEPALIVE_MIN_TIME=5000000000ns ETCD_PRE_VOTE=true ETCD_PROXY=off \
                    ETCD_PROXY_DIAL_TIMEOUT=1000";
        assert_eq!(settings(&read).join(" "), want);
    }

    #[test]
    fn a_key_that_is_not_text_is_reported_as_unreadable() {
        let lines = format!("process-config {}\n", encode_block(b"{a: b}: c\n"));
        let read = process(&["--config-file=/etc/etcd.yml"], &lines);
        assert_eq!(read.settings, BTreeMap::new());
        assert_eq!(read.unreadable, ["a key that is not text".to_owned()].into());
    }

    #[test]
    fn a_configuration_file_replaces_flags_and_variables() {
        let config = "name: 'a'\nwal-dir:\nlog-outputs: [stderr, /x]\nodd:\n  deep: 1\n\
                      peer-transport-security:\n  cert-file: /p.pem # peers\n  allowed-cn: me\n";
        let lines = format!(
            "process-env ETCD_MAX_WALS=3\nprocess-config {}\n",
            encode_block(config.as_bytes())
        );
        let read = process(&["--config-file", "/etc/etcd.yml"], &lines);
        let want = "ETCD_LOG_OUTPUTS=stderr,/x ETCD_NAME=a ETCD_PEER_CERT_ALLOWED_CN=me \
                    ETCD_PEER_CERT_FILE=/p.pem";
        assert_eq!(settings(&read).join(" "), want);
        assert_eq!(read.unreadable, ["odd".to_owned()].into());
        let deleted = process(&["--config-file=/gone"], "");
        assert_eq!(deleted.unreadable, ["/gone".to_owned()].into());
    }
}
