//! Writes a cluster as an editable file that parses back to the same value.

use std::path::Path;

use toml::Value;

use super::{NO_SCHEDULE, VERSION};
use crate::cluster::{
    Cluster, Etcd, Login, Member, Purpose, TlsPaths, backup::BackupPolicy, etcd::Source,
    extra_name::ExtraName, firewall::FirewallPolicy, url_login::SplitUrl,
};

impl Cluster {
    /// Renders a commented `cluster.toml`. Paths are written unchanged, so absolute ones round-trip
    /// from any directory.
    #[must_use]
    pub fn to_toml(&self) -> String {
        // Without `..`, a new field does not compile until it is written too.
        let Self {
            name,
            token,
            purpose,
            disposable,
            login,
            jump,
            tls,
            extra_names,
            data_dir,
            etcd,
            backup,
            firewall,
            members,
        } = self;

        let mut lines = vec![
            "# An etcd cluster. `quorate plan` shows what would be done, and `quorate up` does it."
                .to_owned(),
            format!("version = {VERSION}"),
            line("name", name.as_str()),
            "# Must be different for each of your clusters; it is part of every ID.".to_owned(),
            line("token", token.as_str()),
        ];
        if *purpose != Purpose::Other {
            lines.push(line("used_for", purpose.id()));
        }
        if *disposable {
            lines.push("disposable = true".to_owned());
        }

        lines.extend(ssh_table(login, jump.as_deref()));
        lines.extend(tls_table(tls, extra_names, etcd));
        lines.extend([
            String::new(),
            "# Settings on the nodes.".to_owned(),
            "[etcd]".to_owned(),
            path("data_dir", data_dir),
        ]);
        lines.extend(release(etcd));
        if let Some(policy) = backup.in_file() {
            lines.extend(backup_table(policy, backup.after_file.as_deref()));
        }
        if self.declines_backups() {
            lines.extend([String::new(), "[backup]".to_owned(), line("schedule", NO_SCHEDULE)]);
        }
        lines.extend(firewall.iter().flat_map(firewall_table));
        lines.extend(members.iter().flat_map(member));

        lines.push(String::new());
        lines.join("\n")
    }
}

fn ssh_table(default_login: &Login, jump: Option<&str>) -> Vec<String> {
    let mut lines = vec![
        String::new(),
        "# How to log in. Anything left out comes from ~/.ssh/config, the agent and ssh's \
         defaults."
            .to_owned(),
        "[ssh]".to_owned(),
    ];
    lines.extend(login(default_login, ""));
    if let Some(host) = jump {
        lines.push("# Members without an ssh_host are reached through this machine.".to_owned());
        lines.push(line("jump", host));
    }
    lines
}

fn tls_table(tls: &TlsPaths, extra_names: &[ExtraName], etcd: &Etcd) -> Vec<String> {
    let mut lines = vec![
        String::new(),
        "# Certificate files on this computer. cert and key can contain {member}.".to_owned(),
        "[tls]".to_owned(),
        path("ca", &tls.ca),
        path("cert", &tls.cert),
        path("key", &tls.key),
    ];
    if !extra_names.is_empty() {
        let names: Vec<_> = extra_names.iter().map(ToString::to_string).collect();
        lines.push(format!("extra_names = {}", Value::from(names)));
    }
    if let Some(ca) = etcd.client_ca.as_ref().or(etcd.admits_whole_ca.then_some(&tls.ca)) {
        lines.push("# Only certificates of this CA can connect as clients.".to_owned());
        lines.push(path("client_ca", ca));
    }
    lines
}

fn release(etcd: &Etcd) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some(version) = etcd.version {
        lines.push("# The upstream release; without it, the distribution's package.".to_owned());
        lines.push(line("version", &version.to_string()));
    }
    match &etcd.source {
        Source::Upstream => {}
        // The login has a file of its own.
        Source::Mirror(url) => lines.push(line("source", &SplitUrl::new(url).public)),
        Source::Folder(folder) => lines.push(path("source", folder)),
    }

    if !etcd.settings.is_empty() {
        lines.extend([
            String::new(),
            "# etcd's own flags.".to_owned(),
            "[etcd.settings]".to_owned(),
        ]);
        lines.extend(etcd.settings.iter().map(|(flag, value)| {
            let unquoted = matches!(value.as_str(), "true" | "false")
                || value.parse::<i64>().is_ok_and(|number| number.to_string() == *value);
            if unquoted { format!("{flag} = {value}") } else { line(flag, value) }
        }));
    }
    lines
}

fn backup_table(policy: &BackupPolicy, after_file: Option<&Path>) -> Vec<String> {
    let mut lines = vec![
        String::new(),
        "# Each node saves snapshots on its own disk. A command in `after` can copy them elsewhere.".to_owned(),
        "[backup]".to_owned(),
        line("schedule", &policy.schedule),
    ];
    lines.extend((!policy.keeps_week).then(|| format!("keep = {}", policy.keep)));
    lines.push(line("dir", &policy.dir));
    lines.extend(match after_file {
        Some(file) => Some(path("after_file", file)),
        None => policy.after.as_ref().map(|command| line("after", command.reveal())),
    });
    lines
}

fn firewall_table(policy: &FirewallPolicy) -> Vec<String> {
    let FirewallPolicy { clients, metrics } = policy;
    let [clients, metrics] = [clients, metrics]
        .map(|networks| networks.iter().map(ToString::to_string).collect::<Vec<_>>());
    let mut lines = vec![
        String::new(),
        "# firewalld or ufw lets the members in, and these addresses on port 2379.".to_owned(),
        "[firewall]".to_owned(),
        format!("clients = {}", Value::from(clients)),
    ];
    if !metrics.is_empty() {
        lines.push("# These addresses reach only the metrics port.".to_owned());
        lines.push(format!("metrics = {}", Value::from(metrics)));
    }
    lines
}

fn member(member: &Member) -> Vec<String> {
    let Member { name, address, client_address, login: own_login, ssh_host } = member;
    let mut lines = vec![
        String::new(),
        "[[members]]".to_owned(),
        line("name", name.as_str()),
        line("address", &address.to_string()),
    ];
    lines.extend(client_address.map(|address| line("client_address", &address.to_string())));
    lines.extend(ssh_host.iter().map(|host| line("ssh_host", host)));
    lines.extend(login(own_login, "ssh_"));
    lines
}

fn login(login: &Login, prefix: &str) -> Vec<String> {
    let prefixed = |name: &str| format!("{prefix}{name}");
    let user = login.user.iter().map(|user| line(&prefixed("user"), user));
    let port = login.port.iter().map(|port| format!("{} = {port}", prefixed("port")));
    let identity = login.identity.iter().map(|file| path(&prefixed("identity"), file));
    let known_hosts = login.known_hosts.iter().map(|file| path(&prefixed("known_hosts"), file));
    user.chain(port).chain(identity).chain(known_hosts).collect()
}

fn path(key: &str, path: &Path) -> String {
    line(key, &path.to_string_lossy())
}

fn line(key: &str, text: &str) -> String {
    format!("{key} = {}", Value::from(text))
}
