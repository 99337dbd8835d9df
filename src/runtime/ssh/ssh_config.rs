//! Resolves a host's `~/.ssh/config` settings with `ssh -G`, so that `Match`, `Include` and
//! wildcards behave as in ssh. Only the supported options are read.
//!
//! `StrictHostKeyChecking` is ignored: a host key is always checked, and never accepted silently.

use std::{
    ffi::OsStr,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Duration,
};

use openssl::hash::MessageDigest;
use rustix::process::{Pid, Signal, kill_process};

use super::{Cancel, config_file::ConfigFile, connect::Limit, host_keys};
use crate::base::numeric_name;

/// `ssh -G` can hang in a `Match exec` or a DNS lookup.
const SSH_CONFIG_TIMEOUT: Duration = Duration::from_secs(15);

/// The effective SSH settings for a host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The host name or IP address to connect to.
    pub host: String,
    pub port: u16,
    pub user: String,
    pub user_source: UserSource,
    /// Private key files, some of which may not exist.
    pub identities: Vec<PathBuf>,
    /// Certificates for those keys (`CertificateFile`).
    pub certificates: Vec<PathBuf>,
    /// Use only the agent's keys that are also in `identities`.
    pub identities_only: bool,
    /// The agent's socket; `None` disables the agent.
    pub agent: Option<PathBuf>,
    /// The name to use in `known_hosts` instead of `host` (`HostKeyAlias`).
    pub alias: Option<String>,
    /// The user's own `known_hosts` files; new keys go to the first.
    pub known_hosts: Vec<PathBuf>,
    /// The system-wide `known_hosts` files.
    pub global_known_hosts: Vec<PathBuf>,
    /// Jump hosts in `ProxyJump` syntax, nearest first.
    pub jump: Vec<String>,
    /// A command whose standard input and output are the connection.
    pub proxy_command: Option<String>,
    /// That command passes a connected socket back instead (`ProxyUseFdpass`).
    pub proxy_passes_socket: bool,
    /// The socket of a `ControlMaster`, which may not exist.
    pub control_path: Option<PathBuf>,
    /// The authentication methods to try, in order.
    pub methods: Vec<Method>,
    pub has_pkcs11_provider: bool,
    /// A setting with which ssh accepts a host key that is not in `known_hosts`.
    pub host_key_limit: Option<Limit>,
}

/// The authentication methods that libssh2 has, by their names in the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::EnumString)]
#[strum(serialize_all = "kebab-case")]
pub enum Method {
    #[strum(serialize = "publickey")]
    PublicKey,
    KeyboardInteractive,
    Password,
}

impl Method {
    /// Parses a list with commas, and leaves out all other methods.
    pub(super) fn list(names: &str) -> Vec<Self> {
        names.split(',').filter_map(|name| name.parse().ok()).collect()
    }
}

/// The source of the login user name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum UserSource {
    /// The user's name on this computer.
    LocalUser,
    /// An ssh configuration file.
    Config(PathBuf),
    /// The cluster file or the wizard.
    Cluster,
}

/// ssh's configuration cannot be followed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConfigError {
    #[error("`ssh -G {host}` fails, so ~/.ssh/config cannot be followed: {message}")]
    Query { host: String, message: String },
    #[error("failed to read {0}: it is a pipe, not a file")]
    Pipe(PathBuf),
}

/// The supported options. `ssh -G` runs only if a configuration file uses one of them.
const KEYWORDS: [&str; 23] = [
    "hostname",
    "port",
    "user",
    "identityfile",
    "certificatefile",
    "identityagent",
    "identitiesonly",
    "hostkeyalias",
    "proxyjump",
    "proxycommand",
    "userknownhostsfile",
    "globalknownhostsfile",
    "canonicalizehostname",
    "match",
    "controlpath",
    "preferredauthentications",
    "pubkeyauthentication",
    "passwordauthentication",
    "kbdinteractiveauthentication",
    "challengeresponseauthentication",
    "pkcs11provider",
    "knownhostscommand",
    "stricthostkeychecking",
];

impl Settings {
    /// ssh's defaults for `host`, ignoring all configuration files.
    pub fn defaults(host: &str) -> Self {
        let ssh = home().join(".ssh");
        Self {
            host: host.to_owned(),
            port: 22,
            user: local_user(),
            user_source: UserSource::LocalUser,
            identities: ["id_rsa", "id_ecdsa", "id_ecdsa_sk", "id_ed25519", "id_ed25519_sk"]
                .iter()
                .map(|f| ssh.join(f))
                .collect(),
            certificates: Vec::new(),
            identities_only: false,
            agent: agent_from_env(),
            alias: None,
            known_hosts: vec![ssh.join("known_hosts"), ssh.join("known_hosts2")],
            global_known_hosts: vec![
                "/etc/ssh/ssh_known_hosts".into(),
                "/etc/ssh/ssh_known_hosts2".into(),
            ],
            jump: Vec::new(),
            proxy_command: None,
            proxy_passes_socket: false,
            control_path: None,
            methods: vec![Method::PublicKey, Method::KeyboardInteractive, Method::Password],
            has_pkcs11_provider: false,
            host_key_limit: None,
        }
    }

    /// Resolves the settings that ssh would use for `host`, `user` and `port`.
    ///
    /// # Errors
    /// If ssh cannot read its own configuration.
    pub fn for_host(
        host: &str,
        user: Option<&str>,
        port: Option<u16>,
    ) -> Result<Self, ConfigError> {
        Self::resolve(host, user, port, &Cancel::default())
    }

    /// Like [`Self::for_host`], but cancelable, because a `Match exec` or a DNS lookup can hang.
    pub(super) fn resolve(
        host: &str,
        user: Option<&str>,
        port: Option<u16>,
        cancel: &Cancel,
    ) -> Result<Self, ConfigError> {
        let [user_config, system_config] = config_files();
        if let Some(pipe) = user_config.find_pipe().or_else(|| system_config.find_pipe()) {
            return Err(ConfigError::Pipe(pipe));
        }
        let needs_ssh = may_set(&user_config, &KEYWORDS) || may_set(&system_config, &KEYWORDS);
        let output = if needs_ssh { query_ssh(host, user, port, cancel)? } else { None };
        let mut settings = match output {
            Some(output) => parse(host, &output),
            None => Self::defaults(host),
        };
        if numeric_name::is_made_up(host, &settings.host) {
            host.clone_into(&mut settings.host);
        }

        // ssh does not report which file set the user. The first value wins, and the user's file is
        // read first.
        if settings.user != local_user() {
            let by_global = !may_set(&user_config, &["user"]) && may_set(&system_config, &["user"]);
            settings.user_source =
                UserSource::Config(if by_global { system_config.path } else { user_config.path });
        }

        settings.user = user.map_or(settings.user, str::to_owned);
        settings.port = port.unwrap_or(settings.port);
        Ok(settings)
    }

    fn switch_method(&mut self, method: Method, value: &str) {
        if matches!(value, "no" | "false") {
            self.methods.retain(|other| *other != method);
        }
    }

    pub(super) fn destination(&self) -> String {
        format!("{}@{}:{}", self.user, self.host, self.port)
    }

    /// The host's name in `known_hosts`.
    pub fn known_hosts_name(&self) -> String {
        match &self.alias {
            Some(alias) => alias.to_ascii_lowercase(),
            None => host_keys::name(&self.host, self.port),
        }
    }

    /// Whether ssh would remember no new host key.
    pub(super) fn discards_host_keys(&self) -> bool {
        self.known_hosts.first().is_none_or(|file| file == Path::new(host_keys::NO_FILE))
    }

    /// Returns the settings if ssh's configuration gives `host` its own host name, jump host or
    /// proxy command.
    ///
    /// # Errors
    /// If ssh cannot read its own configuration.
    pub fn for_alias(host: &str) -> Result<Option<Self>, ConfigError> {
        let settings = Self::for_host(host, None, None)?;
        if !settings.host.eq_ignore_ascii_case(host) {
            return Ok(Some(settings));
        }
        // A reserved name (RFC 2606) shows which settings come from `Host *`.
        let wildcard = Self::for_host("nobody.invalid", None, None)?;
        let has_own_route =
            settings.jump != wildcard.jump || settings.proxy_command != wildcard.proxy_command;
        Ok(has_own_route.then_some(settings))
    }
}

/// The user's configuration, and the system's.
fn config_files() -> [ConfigFile; 2] {
    [&home().join(".ssh/config"), Path::new("/etc/ssh/ssh_config")].map(ConfigFile::read)
}

/// Whether ssh would hash the name of `host` in `known_hosts` (`HashKnownHosts`).
pub(super) fn hashes_names(host: &str) -> bool {
    let keywords = ["hashknownhosts"];
    config_files().iter().any(|file| may_set(file, &keywords))
        && query_ssh(host, None, None, &Cancel::default()).is_ok_and(|output| {
            output.is_some_and(|s| s.lines().any(|l| l == "hashknownhosts yes"))
        })
}

/// Returns the output of `ssh -G`, which takes 12 ms. Without ssh, its configuration does not
/// apply, and the result is `None`.
fn query_ssh(
    host: &str,
    user: Option<&str>,
    port: Option<u16>,
    cancel: &Cancel,
) -> Result<Option<String>, ConfigError> {
    let mut ssh = Command::new("ssh");
    ssh.arg("-G").stdin(Stdio::null());
    if let Some(user) = user {
        ssh.args(["-l", user]);
    }
    if let Some(port) = port {
        ssh.arg("-p").arg(port.to_string());
    }
    ssh.arg("--").arg(host).stdout(Stdio::piped()).stderr(Stdio::piped());
    let Ok(child) = ssh.spawn() else { return Ok(None) };

    let failed = |message: String| ConfigError::Query { host: host.to_owned(), message };
    let pid = Pid::from_child(&child);
    let output =
        cancel.run_detached("ssh-config", SSH_CONFIG_TIMEOUT, move || child.wait_with_output());
    let Some(output) = output else {
        // Killing the process also ends the thread that waits for it.
        let _ = kill_process(pid, Signal::KILL);
        return Err(failed(format!("no answer within {} s", SSH_CONFIG_TIMEOUT.as_secs())));
    };

    let output = output.map_err(|error| failed(error.to_string()))?;
    if !output.status.success() {
        let stderr = String::from_utf8_lossy(&output.stderr).trim().replace("\r\n", "; ");
        return Err(failed(stderr));
    }
    Ok(Some(String::from_utf8_lossy(&output.stdout).into_owned()))
}

/// Parses the output of `ssh -G`: one keyword and its value per line.
fn parse(original_host: &str, output: &str) -> Settings {
    let mut settings = Settings { identities: Vec::new(), ..Settings::defaults(original_host) };
    let lines = || output.lines().filter_map(|line| line.split_once(' '));

    // Parse these options first, because the others depend on their values.
    for (keyword, value) in lines() {
        match keyword {
            "hostname" => value.clone_into(&mut settings.host),
            "user" => value.clone_into(&mut settings.user),
            "port" => settings.port = value.parse().unwrap_or(22),
            "hostkeyalias" => settings.alias = Some(value.to_owned()),
            "preferredauthentications" => settings.methods = Method::list(value),
            "proxyjump" if value != "none" => {
                settings.jump = value.split(',').map(|hop| hop.trim().to_owned()).collect();
            }
            _ => {}
        }
    }

    let tokens = Tokens::new(original_host, &settings);
    for (keyword, value) in lines() {
        match keyword {
            "identityfile" => settings.identities.push(tokens.key_path(value)),
            "certificatefile" => settings.certificates.push(tokens.key_path(value)),
            "identitiesonly" => settings.identities_only = value == "yes",
            "proxyusefdpass" => settings.proxy_passes_socket = value == "yes",
            "controlpath" if value != "none" => settings.control_path = Some(value.into()),
            "pkcs11provider" => settings.has_pkcs11_provider = value != "none",
            "knownhostscommand" if value != "none" => {
                settings.host_key_limit = Some(Limit::KnownHostsCommand);
            }
            "stricthostkeychecking" if matches!(value, "no" | "false" | "accept-new") => {
                settings.host_key_limit = Some(Limit::LaxHostKeyChecking);
            }
            "pubkeyauthentication" => settings.switch_method(Method::PublicKey, value),
            "passwordauthentication" => settings.switch_method(Method::Password, value),
            "kbdinteractiveauthentication" => {
                settings.switch_method(Method::KeyboardInteractive, value);
            }
            "identityagent" => settings.agent = agent_socket(value, &tokens),
            "userknownhostsfile" => settings.known_hosts = tokens.path_list(value),
            "globalknownhostsfile" => settings.global_known_hosts = tokens.path_list(value),
            "proxycommand" if value != "none" => {
                settings.proxy_command = Some(tokens.expand(value));
            }
            _ => {}
        }
    }
    settings
}

/// The socket that a value of `IdentityAgent` names.
fn agent_socket(value: &str, tokens: &Tokens<'_>) -> Option<PathBuf> {
    match value {
        "none" => None,
        "SSH_AUTH_SOCK" => agent_from_env(),
        _ => match value.strip_prefix('$') {
            Some(name) => std::env::var_os(name.trim_matches(['{', '}'])).map(Into::into),
            None => Some(tokens.path(value)),
        },
    }
}

/// The values of `%h` and the other tokens (`ssh_config(5)`, TOKENS).
struct Tokens<'a> {
    original_host: &'a str,
    host: String,
    port: u16,
    user: String,
    key_alias: String,
    jump: String,
}

impl<'a> Tokens<'a> {
    fn new(original_host: &'a str, settings: &Settings) -> Self {
        Self {
            original_host,
            host: settings.host.clone(),
            port: settings.port,
            user: settings.user.clone(),
            key_alias: settings.alias.clone().unwrap_or_else(|| original_host.to_owned()),
            jump: settings.jump.join(","),
        }
    }

    /// The value of `%C`.
    fn connection_hash(&self) -> String {
        let input =
            format!("{}{}{}{}{}", local_hostname(), self.host, self.port, self.user, self.jump);
        let hash = openssl::hash::hash(MessageDigest::sha1(), input.as_bytes());
        hash.map_or_default(|hash| base16ct::lower::encode_string(&hash))
    }

    fn expand(&self, text: &str) -> String {
        let mut expanded = String::new();
        let mut chars = text.chars();
        while let Some(c) = chars.next() {
            if c != '%' {
                expanded.push(c);
                continue;
            }
            match chars.next() {
                Some('h') => expanded.push_str(&self.host),
                Some('n') => expanded.push_str(self.original_host),
                Some('p') => expanded.push_str(&self.port.to_string()),
                Some('r') => expanded.push_str(&self.user),
                Some('u') => expanded.push_str(&local_user()),
                Some('d') => expanded.push_str(&home().to_string_lossy()),
                Some('i') => expanded.push_str(&rustix::process::getuid().as_raw().to_string()),
                Some('j') => expanded.push_str(&self.jump),
                Some('k') => expanded.push_str(&self.key_alias),
                Some('l') => expanded.push_str(&local_hostname()),
                Some('L') => {
                    expanded.push_str(local_hostname().split('.').next().unwrap_or_default());
                }
                Some('C') => expanded.push_str(&self.connection_hash()),
                Some('%') | None => expanded.push('%'),
                Some(other) => expanded.extend(['%', other]),
            }
        }
        expanded
    }

    fn path(&self, text: &str) -> PathBuf {
        expand_tilde(&self.expand(text))
    }

    fn path_list(&self, text: &str) -> Vec<PathBuf> {
        match text {
            "none" => Vec::new(),
            _ => text.split_whitespace().map(|word| self.path(word)).collect(),
        }
    }

    /// In the paths of keys and certificates, `ssh -G` leaves `${NAME}` for ssh to expand later.
    fn key_path(&self, text: &str) -> PathBuf {
        let mut parts = text.split("${");
        let first = self.expand(parts.next().unwrap_or_default());
        let rest = parts.map(|part| {
            let variable = part.split_once('}');
            let value = variable.and_then(|(name, tail)| Some((std::env::var(name).ok()?, tail)));
            value.map_or_else(|| format!("${{{part}"), |(value, tail)| value + &self.expand(tail))
        });
        expand_tilde(&(first + &rest.collect::<String>()))
    }
}

/// Replaces `~` by the user's home directory.
pub fn expand_tilde(path: &str) -> PathBuf {
    let path = if path == "~" { "~/" } else { path };
    path.strip_prefix("~/").map_or_else(|| path.into(), |rest| home().join(rest))
}

/// Whether a configuration file uses any of `keywords`, or includes files that might.
fn may_set(file: &ConfigFile, keywords: &[&str]) -> bool {
    file.lines().any(|(keyword, mut words)| {
        keywords.contains(&keyword.as_str())
            || (keyword == "include" && !words.all(includes_nothing))
    })
}

/// Whether `pattern` is a `FOLDER/*.conf` that matches no file, as on a fresh Debian system.
fn includes_nothing(pattern: &str) -> bool {
    let Some(folder) = pattern.strip_suffix("/*.conf").filter(|f| f.starts_with('/')) else {
        return false;
    };
    let Ok(files) = std::fs::read_dir(folder) else { return true };
    !files.flatten().any(|file| file.path().extension() == Some(OsStr::new("conf")))
}

pub fn home() -> PathBuf {
    std::env::home_dir().unwrap_or_else(|| "/".into())
}

fn agent_from_env() -> Option<PathBuf> {
    std::env::var_os("SSH_AUTH_SOCK").filter(|path| !path.is_empty()).map(Into::into)
}

fn local_hostname() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

fn local_user() -> String {
    let named = ["USER", "LOGNAME"].iter().find_map(|name| std::env::var(name).ok());
    named.filter(|name| !name.is_empty()).unwrap_or_else(|| "root".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_ssh_output_and_expands_tokens() {
        let settings = parse(
            "n1",
            "user etcd\nhostname n1.lab\nport 2201\nidentityfile ~/.ssh/%r@%h\nidentityfile /k%%1\n\
             identitiesonly yes\nidentityagent none\nhostkeyalias lab\nproxyjump a@j1:22,j2\n\
             proxycommand none\nuserknownhostsfile /kh1 ~/kh2\nglobalknownhostsfile /g\n\
             certificatefile /%r.pub\nstricthostkeychecking no\nnonsense\n",
        );
        let want = Settings {
            host: "n1.lab".to_owned(),
            port: 2201,
            user: "etcd".to_owned(),
            user_source: UserSource::LocalUser,
            identities: vec![home().join(".ssh/etcd@n1.lab"), "/k%1".into()],
            certificates: vec!["/etcd.pub".into()],
            identities_only: true,
            agent: None,
            alias: Some("lab".to_owned()),
            known_hosts: vec!["/kh1".into(), home().join("kh2")],
            global_known_hosts: vec!["/g".into()],
            jump: vec!["a@j1:22".to_owned(), "j2".to_owned()],
            proxy_command: None,
            proxy_passes_socket: false,
            control_path: None,
            methods: vec![Method::PublicKey, Method::KeyboardInteractive, Method::Password],
            has_pkcs11_provider: false,
            host_key_limit: Some(Limit::LaxHostKeyChecking),
        };
        assert_eq!(settings, want);
    }

    #[test]
    fn no_known_hosts_file_is_none() {
        let settings = parse("n1", "userknownhostsfile none\nglobalknownhostsfile none\n");
        assert_eq!((settings.known_hosts, settings.global_known_hosts), (vec![], vec![]));
    }

    #[test]
    fn a_connection_has_the_hash_that_ssh_gives_it() {
        // ssh expands the tokens of a control path itself.
        let args = ["-G", "-F", "none", "-l", "ops", "-p", "2201", "-o", "ControlPath=/%C", "n1"];
        let output = Command::new("ssh").args(args).output().unwrap();
        let output = String::from_utf8(output.stdout).unwrap();
        let path = output.lines().find_map(|line| line.strip_prefix("controlpath ")).unwrap();
        let settings = parse("n1", &format!("{output}identityfile /%C\n"));
        assert_eq!(settings.identities.last(), Some(&PathBuf::from(path)));
    }

    #[test]
    fn a_proxy_command_expands_the_original_and_resolved_host() {
        let settings = parse("n1", "hostname 10.0.0.1\nport 22\nproxycommand nc %h %p # %n %x\n");
        assert_eq!(settings.proxy_command.as_deref(), Some("nc 10.0.0.1 22 # n1 %x"));
    }

    #[test]
    fn ssh_runs_only_if_a_supported_option_may_be_set() {
        let dir = tempfile::tempdir().unwrap();
        let folder = dir.path().display();
        let file = dir.path().join("config");
        let conf = format!("Include {folder}/*.conf");
        for (text, want) in [
            ("Host *\n  SendEnv LANG\n  HashKnownHosts yes\n", false),
            ("# ProxyJump x\n", false),
            (conf.as_str(), false),
            ("Host n1\n\tProxyJump x\n", true),
            ("port=22\n", true),
            ("Match all\n", true),
            ("Include other\n", true),
        ] {
            std::fs::write(&file, text).unwrap();
            assert_eq!(may_set(&ConfigFile::read(&file), &KEYWORDS), want, "{text}");
        }
        std::fs::write(&file, &conf).unwrap();
        std::fs::write(dir.path().join("a.conf"), "").unwrap();
        assert!(may_set(&ConfigFile::read(&file), &KEYWORDS));
        assert!(!may_set(&ConfigFile::read(&dir.path().join("none")), &KEYWORDS));
    }
}
