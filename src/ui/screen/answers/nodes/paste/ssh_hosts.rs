//! Reads how to log in to each host of a pasted SSH configuration.

use std::path::PathBuf;

use super::{DescribedHost, SshTarget};
use crate::runtime::ssh::host_keys::NO_FILE;

/// The patterns of a `Host` line, and the keywords and values below it.
type Block<'a> = (Vec<&'a str>, Vec<(String, &'a str)>);

pub(super) fn hosts(text: &str) -> Vec<DescribedHost> {
    let blocks = blocks(text);
    let names = blocks.iter().filter_map(|(patterns, _)| patterns.first());
    names.filter(|name| !name.contains(['*', '?', '!'])).map(|name| host(name, &blocks)).collect()
}

fn blocks(text: &str) -> Vec<Block<'_>> {
    let mut blocks: Vec<Block<'_>> = Vec::new();
    for line in text.lines() {
        let Some((keyword, value)) = line.trim().split_once([' ', '\t', '=']) else { continue };
        let value = value.trim_start_matches([' ', '\t', '=']).trim_matches('"');
        match (keyword.to_ascii_lowercase().as_str(), blocks.last_mut()) {
            ("host", _) => blocks.push((value.split_whitespace().collect(), Vec::new())),
            ("match", _) => blocks.push(Block::default()),
            (keyword, Some((_, settings))) => settings.push((keyword.to_owned(), value)),
            _ => {}
        }
    }
    blocks
}

fn host(name: &str, blocks: &[Block<'_>]) -> DescribedHost {
    let applies = |pattern: &&str| match pattern.split_once('*') {
        Some((start, end)) => name.starts_with(start) && name.ends_with(end),
        None => *pattern == name,
    };
    // As in ssh, the first value wins.
    let value = |keyword: &str| {
        let blocks = blocks.iter().filter(|(patterns, _)| patterns.iter().any(applies));
        let mut settings = blocks.flat_map(|(_, settings)| settings);
        settings.find(|(key, _)| key == keyword).map(|(_, value)| *value)
    };
    let mut target = SshTarget::default();
    let results = [
        value("hostname").map(|host| target.set_host(&host.replace("%h", name))),
        value("port").filter(|port| *port != "22").map(|port| target.set_port(port)),
        value("user").map(|user| target.set_user(user)),
    ];
    target.login.identity = value("identityfile").map(PathBuf::from);
    target.login.known_hosts =
        value("userknownhostsfile").filter(|file| *file == NO_FILE).map(PathBuf::from);
    let has_proxy =
        ["proxyjump", "proxycommand"].into_iter().filter_map(value).any(|v| v != "none");
    let problem = results.into_iter().flatten().find_map(Result::err);
    DescribedHost { name: name.to_owned(), target, has_proxy, problem, other_group: None }
}
