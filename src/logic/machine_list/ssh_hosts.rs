//! Reads the hosts of a pasted SSH configuration, by the rules of `ssh_config(5)`.
//!
//! `ssh -G` cannot do this job: it would run the commands of a pasted `Match exec`.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::PathBuf,
};

use wildmatch::WildMatch;

use super::{
    SshTarget,
    described::{DescribedHost, HostList},
    machine::is_address,
    ssh_target::{Destination, NO_FILE},
    vocabulary::{self, Field},
};

const SETTINGS: [&str; 7] =
    ["hostname", "port", "user", "identityfile", "userknownhostsfile", "proxyjump", "proxycommand"];
const GIT_SERVERS: [&str; 6] = [
    "github.com",
    "ssh.github.com",
    "gitlab.com",
    "bitbucket.org",
    "codeberg.org",
    "ssh.dev.azure.com",
];
/// Each name is compared with every pattern, between two frames.
const MAX_NAMES: usize = 1000;

struct Line {
    number: usize,
    /// In lower case.
    keyword: String,
    /// Empty if a quote is not closed.
    arguments: Vec<String>,
}

/// The value of each keyword, for one host.
type Settings<'a> = BTreeMap<&'a str, &'a str>;

/// `None` if the text is not an SSH configuration. The error is a sentence.
pub(super) fn hosts(text: &str) -> Result<Option<HostList>, String> {
    let lines: Vec<_> =
        (1..).zip(text.lines()).map(|(number, line)| Line::parse(number, line)).collect();
    if !is_configuration(&lines) {
        return Ok(None);
    }

    let notes = check_lines(&lines)?;
    let mut list = HostList { notes, ..HostList::default() };

    let machines = machines(&lines)?;
    let has_addresses =
        machines.iter().any(|(name, settings)| is_address(&host_name(name, settings)));
    let jump_hosts = jump_hosts(&lines);
    for (name, settings) in machines {
        let host = host_name(name, &settings);
        if settings.get("user") == Some(&"git") || GIT_SERVERS.contains(&host.as_str()) {
            list.skip(name, "a Git server");
        } else if jump_hosts.contains(name) || jump_hosts.contains(host.as_str()) {
            list.skip(name, "the jump host");
        } else if has_addresses && !is_address(name) && !settings.contains_key("hostname") {
            list.skip(name, "no address");
        } else if list.make_room_for(name) {
            list.hosts
                .push(describe(name, &settings).map_err(|problem| format!("{name}: {problem}"))?);
        }
    }
    Ok(Some(list))
}

/// The hosts of each `ProxyJump`, and the words of each `ProxyCommand ssh`.
fn jump_hosts(lines: &[Line]) -> BTreeSet<&str> {
    let is_jump = |line: &&Line| {
        let runs_ssh = line.arguments.first().is_some_and(|program| program.ends_with("ssh"));
        line.keyword == "proxyjump" || (line.keyword == "proxycommand" && runs_ssh)
    };
    let words = lines.iter().filter(is_jump).flat_map(|line| &line.arguments);
    words.flat_map(|word| word.split(',')).map(|hop| Destination::split(hop).host).collect()
}

/// Refuses an incomplete line. Returns a note for each line that a paste cannot evaluate.
fn check_lines(lines: &[Line]) -> Result<Vec<String>, String> {
    let mut notes = Vec::new();
    for line in lines {
        let Line { number, keyword, arguments } = line;
        if arguments.is_empty() && (line.is_setting() || keyword == "host") {
            return Err(format!("Line {number}: A value or a closing quote is missing."));
        }

        let is_unsupported_match =
            keyword == "match" && criteria_match(arguments, "", "").is_none();
        if keyword == "include" || is_unsupported_match {
            notes.push(format!(
                "The {keyword} in line {number} is ignored; put it in ~/.ssh/config."
            ));
        }
    }
    Ok(notes)
}

impl Line {
    fn parse(number: usize, text: &str) -> Self {
        let text = text.trim();
        let (keyword, rest) = text.split_once([' ', '\t', '=']).unwrap_or((text, ""));
        // Unlike a shell, ssh keeps the backslash in `DOMAIN\user`.
        let rest = rest.trim_start_matches([' ', '\t', '=']).replace("\\\\", "\\");
        let rest = rest.replace('\\', "\\\\").replace("\\\\ ", "\\ ");
        let arguments = shlex::split(&rest).unwrap_or_default();
        Self { number, keyword: keyword.to_ascii_lowercase(), arguments }
    }

    fn is_setting(&self) -> bool {
        SETTINGS.contains(&self.keyword.as_str())
    }

    /// Whether the line cannot come from an SSH configuration.
    fn is_foreign(&self) -> bool {
        match self.keyword.as_str() {
            "name" => true,
            "host" => self.arguments.iter().any(|word| word.contains(['=', '{'])),
            comment if comment.starts_with('#') => false,
            keyword => vocabulary::field(keyword) == Some(Field::Address),
        }
    }
}

/// Notes and TOML can have `host` and `user` too, but also keys that ssh lacks, such as `ip`.
fn is_configuration(lines: &[Line]) -> bool {
    lines.iter().any(|line| line.keyword == "host")
        && lines.iter().any(Line::is_setting)
        && !lines.iter().any(Line::is_foreign)
}

/// The names on the `Host` lines. Those of one line that lead to the same server count once.
fn machines(lines: &[Line]) -> Result<Vec<(&str, Settings<'_>)>, String> {
    let mut machines = Vec::new();
    let mut seen = BTreeSet::new();
    for line in lines.iter().filter(|line| line.keyword == "host") {
        let mut names: Vec<_> = line.arguments.iter().map(String::as_str).collect();
        names.retain(|name| !name.contains(['*', '?', '!']) && seen.insert(*name));
        names.sort_by_key(|name| is_address(name));
        if seen.len() > MAX_NAMES {
            return Err(format!("The SSH config has over {MAX_NAMES} hosts."));
        }

        let mut servers = BTreeSet::new();
        for name in names {
            let settings = settings(name, lines);
            if servers.insert((host_name(name, &settings), settings.get("port").copied())) {
                machines.push((name, settings));
            }
        }
    }

    if machines.is_empty() {
        return Err("The SSH config has only patterns, and names no host.".to_owned());
    }
    Ok(machines)
}

/// The first value wins. The lines above the first `Host` apply to all hosts.
fn settings<'a>(name: &str, lines: &'a [Line]) -> Settings<'a> {
    let mut settings = Settings::new();
    let mut applies = true;
    for Line { keyword, arguments, .. } in lines {
        if keyword == "host" {
            applies = patterns_match(arguments.iter().map(String::as_str), name);
        } else if keyword == "match" {
            applies = criteria_match(arguments, name, &host_name(name, &settings)) == Some(true);
        } else if applies && let Some(value) = arguments.first() {
            settings.entry(keyword).or_insert(value);
        }
    }
    settings
}

fn patterns_match<'a>(patterns: impl Iterator<Item = &'a str>, name: &str) -> bool {
    let mut is_match = false;
    for pattern in patterns {
        match pattern.strip_prefix('!') {
            Some(excluded) if WildMatch::new(excluded).matches(name) => return false,
            Some(_) => {}
            None => is_match |= WildMatch::new(pattern).matches(name),
        }
    }
    is_match
}

/// Evaluates a `Match` line. `None` if it depends on more than the host.
fn criteria_match(criteria: &[String], name: &str, host_name: &str) -> Option<bool> {
    let mut words = criteria.iter().map(|word| word.to_ascii_lowercase());
    let mut all_match = true;
    while let Some(word) = words.next() {
        let is_match = match word.trim_start_matches('!') {
            "all" => true,
            "host" => patterns_match(words.next()?.split(','), host_name),
            "originalhost" => patterns_match(words.next()?.split(','), &name.to_ascii_lowercase()),
            _ => return None,
        };
        all_match &= is_match != word.starts_with('!');
    }
    Some(all_match)
}

fn host_name(name: &str, settings: &Settings<'_>) -> String {
    settings.get("hostname").unwrap_or(&name).replace("%h", name).to_ascii_lowercase()
}

fn describe(name: &str, settings: &Settings<'_>) -> Result<DescribedHost, String> {
    let value = |keyword: &str| settings.get(keyword).copied().filter(|value| *value != "none");
    let host = host_name(name, settings);

    let mut target = SshTarget::default();
    if value("hostname").is_some() {
        target.set_host(&host)?;
    }
    if let Some(port) = value("port").filter(|port| *port != "22") {
        target.set_port(port)?;
    }
    if let Some(user) = value("user") {
        target.set_user(user)?;
    }
    target.login.identity = value("identityfile").map(|file| {
        let file = file.replace("%d", "~").replace("%h", &host).replace("%n", name);
        PathBuf::from(file.replace("%r", value("user").unwrap_or("%r")))
    });
    target.login.known_hosts =
        value("userknownhostsfile").filter(|file| *file == NO_FILE).map(PathBuf::from);

    let has_proxy = value("proxyjump").is_some() || value("proxycommand").is_some();
    Ok(DescribedHost { name: name.to_owned(), target, has_proxy, ..DescribedHost::default() })
}
