//! The whole cluster file as one value. Other modules import it from [`crate::logic::spec`].

use std::{collections::BTreeMap, path::Path, sync::Arc};

use super::{FileError, parse_spec, port_warning, size_warnings, write::write_spec};
use crate::cluster::{
    Address, Cluster, Etcd, Member, MemberName, application::Application, extra_name::ExtraName,
    firewall::FirewallPolicy,
};

/// Everything in `cluster.toml`. [`Cluster`] and [`Etcd`] are public and cannot gain fields, so a
/// new key gets a field here.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Spec {
    pub cluster: Arc<Cluster>,
    /// The etcd release and settings, the client CA and the backup policy.
    pub etcd: Arc<Etcd>,
    /// `None`: quorate adds rules only where a firewall blocks the members.
    pub firewall: Option<FirewallPolicy>,
    /// The application that the screen offers to connect.
    pub used_for: Option<Application>,
    /// `used_for = "lab"`: a student sets the cluster up to learn. That allows no harm to it.
    pub is_lab: bool,
    /// Every member's certificate has these names, besides its own.
    pub extra_names: Vec<ExtraName>,
    /// The SSH destination through which members without an `ssh_host` are reached.
    pub jump: Option<String>,
    /// The members that have a `client_address`.
    pub client_addresses: BTreeMap<MemberName, Address>,
    /// The machines are for a course, and may be broken once the user has confirmed that.
    pub disposable: bool,
}

impl Spec {
    /// All other keys get their defaults.
    #[must_use]
    pub fn new(cluster: Cluster, etcd: Etcd) -> Self {
        Self {
            cluster: Arc::new(cluster),
            etcd: Arc::new(etcd),
            firewall: None,
            used_for: None,
            is_lab: false,
            extra_names: Vec::new(),
            jump: None,
            client_addresses: BTreeMap::new(),
            disposable: false,
        }
    }

    /// The address that applications connect to. Peers and quorate use the member's `address`.
    #[must_use]
    pub fn client_address(&self, member: &Member) -> Address {
        self.client_addresses.get(&member.name).copied().unwrap_or(member.address)
    }

    /// The names that a member's certificate needs, besides its name, its address and loopback.
    #[must_use]
    pub fn certificate_names(&self, member: &Member) -> Vec<ExtraName> {
        let client_ip =
            self.client_addresses.get(&member.name).map(|address| ExtraName::Ip(address.ip()));
        let client_ip = client_ip.filter(|name| !self.extra_names.contains(name));
        self.extra_names.iter().cloned().chain(client_ip).collect()
    }

    /// Parses a cluster file. Relative paths are resolved against `dir`, and `~/` against `home`.
    ///
    /// # Errors
    /// The first problem in the file, with its line and a suggested fix.
    pub fn parse(text: &str, dir: &Path, home: Option<&Path>) -> Result<Self, FileError> {
        parse_spec(text, dir, home)
    }

    /// Renders a commented `cluster.toml`. Paths are written unchanged.
    #[must_use]
    pub fn to_toml(&self) -> String {
        write_spec(self)
    }

    /// One sentence for each setting that is valid but inadvisable.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = size_warnings(&self.cluster);
        warnings.extend(self.cluster.members.iter().filter_map(port_warning));
        warnings
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_with_every_table_is_written_without_loss() {
        let text = "version = 1\nname = 'a'\ntoken = 't'\nssh = { user = 'ops', jump = 'gate' }\n\
                    tls = { ca = 'ca', cert = 'cert', key = 'key', client_ca = 'clients', \
                    extra_names = ['etcd.test', '::2'] }\nused_for = 'patroni'\ndisposable = true\n\
                    etcd = { version = '3.6.17', settings = { max-wals = 7 } }\n\
                    backup = { keep = 2 }\n\
                    members = [{ name = 'n1', address = '192.0.2.1', ssh_port = 2222, \
                    client_address = '2001:db8::1' }]\n";
        let spec = Spec::parse(text, Path::new("/lab"), None).unwrap();
        assert_eq!(spec.etcd.client_ca.as_deref(), Some(Path::new("/lab/clients")));
        assert_eq!((spec.used_for, spec.extra_names.len()), (Some(Application::Patroni), 2));
        assert_eq!((spec.jump.as_deref(), spec.disposable), (Some("gate"), true));
        assert_eq!(spec.client_address(&spec.cluster.members[0]).to_string(), "2001:db8::1");
        let hostile = text.replace("'gate'", "'-oProxyCommand=x'");
        assert!(Spec::parse(&hostile, Path::new("/lab"), None).is_err());
        assert_eq!(Spec::parse(&spec.to_toml(), Path::new("/other"), None), Ok(spec));

        let lab = Spec::parse(&text.replace("patroni", "lab"), Path::new("/lab"), None).unwrap();
        assert_eq!((lab.is_lab, lab.used_for), (true, None));
        assert_eq!(Spec::parse(&lab.to_toml(), Path::new("/other"), None), Ok(lab));
    }
}
