//! Looks a machine up in ssh's configuration and with this computer's resolver. Both can block.

use std::{
    net::{IpAddr, Ipv4Addr, ToSocketAddrs},
    path::PathBuf,
};

use crate::{
    base::numeric_name::is_numeric_name,
    cluster::{Address, Login},
    logic::machine_list::Machine,
    runtime::ssh::{
        host_keys::KnownHosts,
        ssh_config::{Settings, expand_tilde},
    },
    ui::screen::wizard::answers::nodes::SshRoute,
};

const SSH_PORT: u16 = 22;

/// A name stays the SSH host, because ssh matches `Host` and `known_hosts` by the name.
pub fn resolve(machine: &Machine) -> SshRoute {
    let (host, login) = match alias_entry(machine) {
        Some(entry) => (machine.alias.clone(), overrides(machine.login.clone(), &entry)),
        None => (ssh_host(machine), machine.login.clone()),
    };

    let address = machine.address.map(|address| address.to_string());
    let destination = host.as_ref().or(address.as_ref()).unwrap_or(&machine.host);
    let settings = settings(destination, &login);
    SshRoute {
        host,
        login,
        key_name: Some(settings.known_hosts_name()),
        address: machine.address.or_else(|| member_address(&settings)),
        via: settings.jump,
        has_proxy_command: settings.proxy_command.is_some(),
        target: Some(settings.host),
    }
}

/// The login reports a configuration that ssh cannot read.
fn settings(host: &str, login: &Login) -> Settings {
    Settings::for_host(host, login.user.as_deref(), login.port)
        .unwrap_or_else(|_| Settings::defaults(host))
}

/// The entry that ssh's configuration has for the machine's name. A typed way to the machine comes
/// first, unless the entry is for the same server: then the entry has more options.
fn alias_entry(machine: &Machine) -> Option<Settings> {
    let entry = Settings::for_alias(machine.alias.as_ref()?).ok()??;
    let Login { port, identity, .. } = &machine.login;
    let is_only_address = machine.ssh_host().is_none() && port.is_none() && identity.is_none();
    let is_same_server = machine.host == entry.host && port.is_none_or(|port| port == entry.port);
    (is_only_address || is_same_server).then_some(entry)
}

/// `None` to log in at the member's address.
fn ssh_host(machine: &Machine) -> Option<String> {
    let Some(address) = machine.address else { return machine.ssh_host() };
    if let Some(host) = machine.ssh_host() {
        // A name that leads nowhere is only the member's name.
        let has_entry = Settings::for_alias(&host).is_ok_and(|entry| entry.is_some());
        return (has_entry || !look_up(&host).is_empty()).then_some(host);
    }
    machine.alias.clone().filter(|name| {
        is_known_to_ssh(name, &machine.login) && look_up(name).contains(&address.ip())
    })
}

/// Whether ssh has a host key or a login for this name in particular.
fn is_known_to_ssh(name: &str, login: &Login) -> bool {
    // A reserved name (RFC 2606) shows which settings come from `Host *`.
    let (own, any) = (settings(name, login), settings("nobody.invalid", login));
    let files = [own.known_hosts.as_slice(), &own.global_known_hosts].concat();
    own.user != any.user
        || own.port != any.port
        || own.identities != any.identities
        || KnownHosts::read(&files).is_ok_and(|known| known.has_key(&own.known_hosts_name()))
}

/// The typed user and key, as far as they differ from the entry in ssh's configuration.
fn overrides(typed: Login, entry: &Settings) -> Login {
    let is_other_key =
        |file: &PathBuf| !entry.identities.contains(&expand_tilde(&file.to_string_lossy()));
    Login {
        user: typed.user.filter(|user| *user != entry.user),
        identity: typed.identity.filter(is_other_key),
        ..Login::default()
    }
}

/// The address at which other members may reach the SSH server.
fn member_address(settings: &Settings) -> Option<Address> {
    let ip = match settings.host.parse::<IpAddr>() {
        // This is a forwarded port, as Vagrant's are.
        Ok(ip) if ip == Ipv4Addr::LOCALHOST && settings.port != SSH_PORT => return None,
        Ok(ip) => ip,
        Err(_) => look_up(&settings.host).into_iter().find(|ip| !ip.is_loopback())?,
    };
    ip.to_string().parse().ok()
}

fn look_up(host: &str) -> Vec<IpAddr> {
    if is_numeric_name(host) {
        return Vec::new();
    }
    (host, SSH_PORT).to_socket_addrs().into_iter().flatten().map(|socket| socket.ip()).collect()
}
