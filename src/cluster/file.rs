//! Parses and writes `cluster.toml`.
//!
//! This module is pure: the caller passes the file's content, and no path in it is accessed. An
//! error is one sentence with the line, the problem and the fix. The caller adds the file name.

mod backup;
mod client_address;
mod clients;
pub(crate) mod edit;
mod error;
pub(crate) mod etcd;
mod firewall;
pub(crate) mod syntax;
mod table;
#[cfg(test)]
pub(crate) mod tests;
mod write;

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::Arc,
};

pub use self::error::{FileError, Problem};
pub(crate) use self::{
    backup::NO_SCHEDULE,
    etcd::{DATA_DIR, flag_name},
};
use self::{
    error::error_at,
    table::{Located, Table, parse},
};
use super::{
    Cluster, Etcd, Login, Member, MemberName, TlsPaths,
    address::{AddressError, stray_loopback},
    member::{check_host, check_user},
};

/// The version of the format that this program reads and writes.
pub const VERSION: i64 = 1;

/// The base directories for relative paths and `~/`.
struct BaseDirs<'a> {
    dir: &'a Path,
    home: Option<&'a Path>,
}

impl Cluster {
    /// Parses a cluster file. Relative paths are resolved against `dir`, and `~/` against `home`.
    ///
    /// # Errors
    /// The first problem in the file, with its line and a suggested fix.
    pub fn parse(text: &str, dir: &Path, home: Option<&Path>) -> Result<Self, FileError> {
        let document = parse(text)?;
        let root = Table::root(text, &document);

        // Check the version first: other format versions can have other keys.
        let version = root.required("version", Table::integer)?;
        if version.value != VERSION {
            return Err(error_at(version.line, Problem::Version(version.value)));
        }
        root.reject_unknown_keys(&[
            "version",
            "name",
            "token",
            "used_for",
            "disposable",
            "ssh",
            "tls",
            "etcd",
            "backup",
            "firewall",
            "members",
        ])?;

        let places = BaseDirs { dir, home };
        let table = root.table("etcd", "in [etcd]")?;
        let name = root.name("name", "the name")?.value;
        let token = root.name("token", "the token")?.value;
        let login = ssh(&root, &places)?;
        let tls = tls(&root, &places)?;
        let data_dir = PathBuf::from(etcd::data_dir(table.as_ref())?);
        let members = members(&root, &places)?;

        let mut cluster = Self {
            disposable: root.boolean("disposable")?.is_some_and(|flag| flag.value),
            etcd: Arc::new(etcd_options(&root, table.as_ref(), &places, &tls)?),
            backup: backup::backups(&root, &places, &data_dir)?,
            firewall: firewall::policy(&root)?,
            members: client_address::add(&root, members)?,
            purpose: clients::purpose(&root)?,
            extra_names: clients::extra_names(&root)?,
            jump: jump(&root)?,
            name,
            token,
            login,
            tls,
            data_dir,
        };
        if cluster.purpose.is_lab() || cluster.disposable {
            cluster.follow_handout();
        }
        Ok(cluster)
    }

    /// One sentence for each setting that is valid but inadvisable.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = size_warnings(self);
        warnings.extend(self.members.iter().filter_map(port_warning));
        warnings
    }
}

/// `table` is `[etcd]`. The client CA is in `[tls]`.
fn etcd_options(
    root: &Table<'_>,
    table: Option<&Table<'_>>,
    places: &BaseDirs<'_>,
    tls: &TlsPaths,
) -> Result<Etcd, FileError> {
    let mut etcd = Etcd::safe();
    match client_ca(root, places)? {
        Some(ca) if ca == tls.ca => etcd.admits_whole_ca = true,
        ca => etcd.client_ca = ca,
    }
    if let Some(table) = table {
        table.reject_unknown_keys(&["version", "source", "data_dir", "settings"])?;
        etcd.version = etcd::version(table)?;
        etcd.source = etcd::source(table, places)?;
        etcd.settings = etcd::settings(table)?;
    }
    Ok(etcd)
}

fn ssh(root: &Table<'_>, places: &BaseDirs<'_>) -> Result<Login, FileError> {
    let Some(ssh) = root.table("ssh", "in [ssh]")? else { return Ok(Login::default()) };
    ssh.reject_unknown_keys(&["user", "port", "identity", "known_hosts", "jump"])?;
    login(&ssh, places, ["user", "port", "identity", "known_hosts"])
}

fn jump(root: &Table<'_>) -> Result<Option<String>, FileError> {
    let Some(ssh) = root.table("ssh", "in [ssh]")? else { return Ok(None) };
    ssh.ssh_name("jump", "the host", check_host)
}

/// Parses the four SSH settings, given their key names in `table`.
fn login(
    table: &Table<'_>,
    places: &BaseDirs<'_>,
    [user, port, identity, known_hosts]: [&'static str; 4],
) -> Result<Login, FileError> {
    Ok(Login {
        user: table.ssh_name(user, "the user", check_user)?,
        port: table.port(port)?,
        identity: table.path(identity, places.dir, places.home)?,
        known_hosts: table.path(known_hosts, places.dir, places.home)?,
    })
}

fn tls(root: &Table<'_>, places: &BaseDirs<'_>) -> Result<TlsPaths, FileError> {
    let tls = root.required("tls", |root, _| root.table("tls", "in [tls]"))?;
    tls.reject_unknown_keys(&["ca", "cert", "key", "client_ca", "extra_names"])?;
    let path = |key| tls.required(key, |tls, key| tls.path(key, places.dir, places.home));
    if let Some(ca) = tls.text("ca")?.filter(|ca| ca.value.contains("{member}")) {
        return Err(error_at(ca.line, Problem::CaPerMember));
    }
    Ok(TlsPaths { ca: path("ca")?, cert: path("cert")?, key: path("key")? })
}

fn client_ca(root: &Table<'_>, places: &BaseDirs<'_>) -> Result<Option<PathBuf>, FileError> {
    let Some(tls) = root.table("tls", "in [tls]")? else { return Ok(None) };
    tls.path("client_ca", places.dir, places.home)
}

fn members(root: &Table<'_>, places: &BaseDirs<'_>) -> Result<Vec<Member>, FileError> {
    let tables = root.required("members", |root, key| root.tables(key, "in [[members]]"))?;
    let mut names = BTreeMap::new();
    let mut addresses = BTreeMap::new();
    let mut members = Vec::new();

    for table in tables {
        table.reject_unknown_keys(&[
            "name",
            "address",
            "client_address",
            "ssh_host",
            "ssh_user",
            "ssh_port",
            "ssh_identity",
            "ssh_known_hosts",
        ])?;

        let name: Located<MemberName> = table.name("name", "the name")?;
        let address = table.address()?;
        if let Some(first) = names.insert(name.value.to_string(), name.line) {
            return Err(duplicate_error("name", &name, first));
        }
        if let Some(first) = addresses.insert(address.value, address.line) {
            return Err(duplicate_error("address", &address, first));
        }

        members.push(Member {
            login: login(
                &table,
                places,
                ["ssh_user", "ssh_port", "ssh_identity", "ssh_known_hosts"],
            )?,
            ssh_host: table.ssh_name("ssh_host", "the host", check_host)?,
            ..Member::new(name.value, address.value)
        });
    }

    if let Some(address) = stray_loopback(addresses.keys().copied()) {
        let problem = Problem::Address(AddressError::NotCallable(address.ip()));
        return Err(FileError { line: addresses.get(&address).copied(), problem });
    }
    if members.is_empty() {
        return Err(error_at(root.line_of("members"), Problem::NoMembers));
    }
    Ok(members)
}

fn duplicate_error(
    what: &'static str,
    duplicate: &Located<impl ToString>,
    first: usize,
) -> FileError {
    error_at(duplicate.line, Problem::Twice { what, text: duplicate.value.to_string(), first })
}

/// `name:22` is only a warning, because it could be an alias in ssh's configuration.
fn port_warning(member: &Member) -> Option<String> {
    let host = member.ssh_host.as_ref()?;
    let port: u16 = host.split_once(':')?.1.parse().ok()?;
    Some(format!(
        "ssh_host {host:?} seems to have a port; unless it is an alias, use ssh_port = {port}"
    ))
}

/// Warns about cluster sizes that work but are a poor choice (etcd's FAQ, "Why an odd number of
/// cluster members?" and "What is maximum cluster size?").
fn size_warnings(cluster: &Cluster) -> Vec<String> {
    let size = cluster.members.len();
    let mut warnings = Vec::new();
    match size {
        1 => warnings.push(
            "a cluster of one stops if its member fails; three members can lose \
                            one, five can lose two"
                .to_owned(),
        ),
        2 => warnings
            .push("two members cannot lose any, just like one; three can lose one".to_owned()),
        _ if size.is_multiple_of(2) => warnings.push(format!(
            "{size} members can lose {}, the same as {}; {} can lose {}",
            super::fault_tolerance(size),
            size - 1,
            size + 1,
            super::fault_tolerance(size + 1)
        )),
        _ => {}
    }

    if size > 7 {
        warnings.push(format!(
            "{size} members are a lot: every write waits for {} of them; etcd recommends 7 at most",
            cluster.quorum()
        ));
    }
    warnings
}
