//! Finds the name that the user's SSH config has for an address, which `ssh -G` cannot do.

use std::{
    fs,
    path::{Path, PathBuf},
};

use wildmatch::WildMatch;

use super::ssh_config::{Settings, expand_tilde, home};
use crate::base::sanitize::decode_lossy;

/// Ends an `Include` that includes itself.
const MAX_DEPTH: usize = 3;

/// An alias for `address` that is reached like the alias `first`, or through it. Behind another
/// jump host, a private address can belong to another machine.
pub fn beside(first: &str, address: &str) -> Option<String> {
    let model = Settings::for_alias(first).ok()??;
    let is_alike = |own: Settings| {
        own.host == address
            && own.port == model.port
            && own.proxy_command.is_some() == model.proxy_command.is_some()
            && (own.jump == model.jump || own.jump.iter().any(|hop| hop == first))
    };
    let mut names = names_in(&home().join(".ssh/config"), address, 0).into_iter();
    names.find(|name| Settings::for_host(name, None, None).is_ok_and(is_alike))
}

/// The first name of each `Host` whose `HostName` is `address`.
fn names_in(file: &Path, address: &str, depth: usize) -> Vec<String> {
    let (text, _) = decode_lossy(&fs::read(file).unwrap_or_default());
    let mut names = Vec::new();
    let mut host = None;
    for line in text.lines() {
        let mut words = line.split([' ', '\t', '=', '"']).filter(|word| !word.is_empty());
        match words.next().unwrap_or_default().to_ascii_lowercase().as_str() {
            "host" => host = words.find(|name| !name.contains(['*', '?', '!'])),
            "hostname" if words.next() == Some(address) => names.extend(host.map(str::to_owned)),
            "include" if depth < MAX_DEPTH => {
                let files = words.filter_map(included_files).flatten();
                names.extend(files.flat_map(|file| names_in(&file, address, depth + 1)));
            }
            _ => {}
        }
    }
    names
}

fn included_files(pattern: &str) -> Option<Vec<PathBuf>> {
    let path = home().join(".ssh").join(expand_tilde(pattern));
    let name = WildMatch::new(&path.file_name()?.to_string_lossy());
    let entries = fs::read_dir(path.parent()?).ok()?.flatten();
    let matches = entries.filter(|entry| name.matches(&entry.file_name().to_string_lossy()));
    let mut files: Vec<_> = matches.map(|entry| entry.path()).collect();
    files.sort();
    Some(files)
}
