//! Finds the name that the user's SSH config has for an address, which `ssh -G` cannot do.

use super::{
    config_file::ConfigFile,
    ssh_config::{Settings, home},
};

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
    let mut names = names_in(&ConfigFile::read(&home().join(".ssh/config")), address).into_iter();
    names.find(|name| Settings::for_host(name, None, None).is_ok_and(is_alike))
}

/// The first name of each `Host` whose `HostName` is `address`.
fn names_in(file: &ConfigFile, address: &str) -> Vec<String> {
    let mut names = Vec::new();
    let mut host = None;
    for (keyword, mut words) in file.lines() {
        match keyword.as_str() {
            "host" => host = words.find(|name| !name.contains(['*', '?', '!'])),
            "hostname" if words.next() == Some(address) => names.extend(host.map(str::to_owned)),
            "include" => {
                let files = words.flat_map(|pattern| file.included(pattern));
                names.extend(files.flat_map(|file| names_in(&file, address)));
            }
            _ => {}
        }
    }
    names
}
