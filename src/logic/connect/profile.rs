//! What each application needs from etcd, and which files it gets.
//!
//! Other modules ask for a property of the `Profile`, and never for a particular application.

use crate::cluster::{
    EtcdVersion,
    application::Application,
    releases::{Feature, OLDEST_FOR_APISIX},
};

/// How an application differs from the others. There is no default, so that a new application has
/// to decide every field. Its name, and whether it keeps data, are in [`Application`].
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the properties are independent")]
pub(crate) struct Profile {
    /// What the application is, or gets, in a few words.
    pub summary: &'static str,
    /// What etcd is to the application, for the wizard's list.
    pub use_of_etcd: &'static str,
    /// When it writes to etcd, as a phrase after "writes".
    pub writes: &'static str,
    pub api: Api,

    /// The files with its settings. The instructions refer to the first as `@SETTINGS@`.
    pub settings: &'static [Template],
    /// The template of the instructions. Its first paragraph lists where the files go.
    pub instructions: &'static str,
    /// The files from `settings` that are installed next to the certificate.
    pub extra_files: &'static [&'static str],
    /// The default folder for the certificate on the application's machine. `@CLUSTER@` is the
    /// cluster's name. `@SUFFIX@` is `-NAME` for a named client, in case one machine runs several.
    /// `None`: the application runs on this computer, and uses the files where they are written.
    pub install_dir: Option<&'static str>,
    /// The folder below `install_dir` for `ca.crt`, if the application has its own file of that name.
    pub ca_subfolder: Option<&'static str>,

    /// The name of the certificate's and the key's files, without the extension.
    pub file_stem: &'static str,
    /// The default common name, which only a client of [`Api::Grpc`] has. With authentication on,
    /// etcd takes it as the user. The gateway refuses every certificate that has one, and reading
    /// metrics needs no user.
    pub common_name: Option<&'static str>,
    /// An unnamed client can use the API server's certificate and key from the cluster's folder.
    pub can_use_api_server_pair: bool,
    /// Its TLS library does not accept an intermediate CA as the end of a chain.
    pub needs_root_ca: bool,
    /// It checks all members' certificates against one DNS name: `@SERVER_NAME@` in its settings.
    pub needs_server_name: bool,

    pub reload: Reload,
    /// How long it takes to learn new addresses from etcd's member list, as a phrase after "wait".
    /// A reload then ignores the addresses in its settings. `None`: it uses only those addresses.
    pub member_list_delay: Option<&'static str>,

    /// It compacts etcd's history, so the cluster needs no automatic compaction.
    pub compacts_history: bool,
    /// It keeps its keys in `/registry`, so two such applications cannot share a cluster.
    pub uses_registry_prefix: bool,
    /// The oldest etcd that it works with. For kubeadm's limit, see [`Application::uses_kubeadm`].
    pub oldest_etcd: Option<EtcdVersion>,

    /// The environment variable with which it can log in, if etcd takes no user from a certificate.
    pub user_variable: Option<&'static str>,
    pub login_requirement: Option<LoginRequirement>,
}

/// The part of etcd's client port that an application uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Api {
    Grpc,
    /// The JSON gateway.
    Gateway,
    Metrics,
}

/// How an application picks up new files.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Reload {
    /// It reloads them while it runs.
    Live,
    RollingRestart,
    /// The user sources the settings in a shell.
    Source,
}

/// The release of an application that some etcd versions require if authentication is on.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LoginRequirement {
    /// The requirement applies to every etcd with this feature.
    pub etcd_feature: Feature,
    pub oldest_release: &'static str,
    /// What can happen to an older release, as a phrase after "can".
    pub risk: &'static str,
}

/// A file's name and its template.
pub(crate) type Template = (&'static str, &'static str);

macro_rules! templates {
    ($($name:literal),+) => { &[$(($name, include_str!(concat!("templates/", $name)))),+] };
}

pub(super) const ALERTS: &str = "etcd-alerts.yml";

/// The first Patroni that renews its authentication token (Patroni, `docs/releases.rst`).
pub(super) const OLDEST_PATRONI_WITH_USERS: &str = "4.1.1";

impl Profile {
    pub(crate) fn of(application: Application) -> &'static Self {
        match application {
            Application::Kubernetes => &KUBERNETES,
            Application::K3s => &K3S,
            Application::Patroni => &PATRONI,
            Application::Apisix => &APISIX,
            Application::Prometheus => &PROMETHEUS,
            Application::Etcdctl => &ETCDCTL,
        }
    }

    pub(crate) fn runs_on_this_computer(&self) -> bool {
        self.install_dir.is_none()
    }
}

const KUBERNETES: Profile = Profile {
    summary: "kubeadm, or your own API server",
    use_of_etcd: "an external etcd for kubeadm",
    writes: "every few seconds",
    api: Api::Grpc,
    settings: templates!("kubeadm-config.yaml", "kube-apiserver.flags"),
    instructions: include_str!("templates/kubernetes.txt"),
    extra_files: &[],
    install_dir: Some("/etc/kubernetes/pki"),
    ca_subfolder: Some("etcd"),
    file_stem: "apiserver-etcd-client",
    common_name: Some("kube-apiserver-etcd-client"),
    can_use_api_server_pair: true,
    needs_root_ca: false,
    needs_server_name: false,
    reload: Reload::RollingRestart,
    member_list_delay: None,
    compacts_history: true,
    uses_registry_prefix: true,
    oldest_etcd: None,
    user_variable: None,
    login_requirement: None,
};

const K3S: Profile = Profile {
    summary: "etcd as its external datastore",
    use_of_etcd: "its datastore",
    writes: "every few seconds",
    api: Api::Grpc,
    settings: templates!("k3s-etcd.yaml"),
    instructions: include_str!("templates/k3s.txt"),
    extra_files: &[],
    install_dir: Some("/etc/rancher/k3s/etcd"),
    ca_subfolder: None,
    file_stem: "k3s-etcd-client",
    common_name: Some("k3s"),
    can_use_api_server_pair: false,
    needs_root_ca: false,
    needs_server_name: false,
    reload: Reload::RollingRestart,
    member_list_delay: None,
    compacts_history: true,
    uses_registry_prefix: true,
    oldest_etcd: None,
    user_variable: None,
    login_requirement: None,
};

const PATRONI: Profile = Profile {
    summary: "leader election for PostgreSQL",
    use_of_etcd: "failover for PostgreSQL",
    writes: "every few seconds",
    api: Api::Gateway,
    settings: templates!("patroni-etcd.yml"),
    instructions: include_str!("templates/patroni.txt"),
    extra_files: &[],
    install_dir: Some("/etc/patroni/etcd@SUFFIX@"),
    ca_subfolder: None,
    file_stem: "patroni-etcd-client",
    common_name: None,
    can_use_api_server_pair: false,
    // Go accepts an intermediate as the end of a chain, but Python does not.
    needs_root_ca: true,
    needs_server_name: false,
    // A restart would cause a failover.
    reload: Reload::Live,
    // Patroni, `patroni/dcs/etcd.py`.
    member_list_delay: Some("five minutes (ten times its ttl)"),
    compacts_history: false,
    uses_registry_prefix: false,
    oldest_etcd: None,
    user_variable: None,
    login_requirement: Some(LoginRequirement {
        etcd_feature: Feature::LeasePermissions,
        oldest_release: OLDEST_PATRONI_WITH_USERS,
        risk: "lose its leader lock when its token expires",
    }),
};

const APISIX: Profile = Profile {
    summary: "the API gateway's configuration",
    use_of_etcd: "its configuration",
    writes: "at each change of a route",
    api: Api::Gateway,
    settings: templates!("apisix-etcd.yaml"),
    instructions: include_str!("templates/apisix.txt"),
    extra_files: &[],
    install_dir: Some("/usr/local/apisix/conf/etcd@SUFFIX@"),
    ca_subfolder: None,
    file_stem: "apisix-etcd-client",
    common_name: None,
    can_use_api_server_pair: false,
    // It verifies with OpenSSL, and allows no partial chain (APISIX 3.18, `apisix/cli/etcd.lua`).
    needs_root_ca: true,
    needs_server_name: true,
    reload: Reload::RollingRestart,
    member_list_delay: None,
    compacts_history: false,
    uses_registry_prefix: false,
    oldest_etcd: Some(OLDEST_FOR_APISIX),
    user_variable: None,
    login_requirement: None,
};

const PROMETHEUS: Profile = Profile {
    summary: "a scrape job and alert rules",
    use_of_etcd: "a target to scrape",
    writes: "nothing",
    api: Api::Metrics,
    settings: templates!("prometheus-etcd.yml", "etcd-alerts.yml"),
    instructions: include_str!("templates/prometheus.txt"),
    extra_files: &[ALERTS],
    install_dir: Some("/etc/prometheus/etcd-@CLUSTER@@SUFFIX@"),
    ca_subfolder: None,
    file_stem: "prometheus-etcd-client",
    common_name: None,
    can_use_api_server_pair: false,
    needs_root_ca: false,
    needs_server_name: false,
    reload: Reload::Live,
    member_list_delay: None,
    compacts_history: false,
    uses_registry_prefix: false,
    oldest_etcd: None,
    user_variable: None,
    login_requirement: None,
};

const ETCDCTL: Profile = Profile {
    summary: "a shell on this computer",
    use_of_etcd: "a cluster to manage",
    writes: "on request",
    api: Api::Grpc,
    settings: templates!("etcdctl.env"),
    instructions: include_str!("templates/etcdctl.txt"),
    extra_files: &[],
    install_dir: None,
    ca_subfolder: None,
    file_stem: "etcdctl-etcd-client",
    common_name: Some("etcdctl"),
    can_use_api_server_pair: false,
    needs_root_ca: false,
    needs_server_name: false,
    reload: Reload::Source,
    member_list_delay: None,
    compacts_history: false,
    uses_registry_prefix: false,
    oldest_etcd: None,
    user_variable: Some("ETCDCTL_USER"),
    login_requirement: None,
};

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exactly_the_grpc_clients_have_a_common_name() {
        for application in Application::all() {
            let profile = Profile::of(application);
            assert_eq!(profile.common_name.is_some(), profile.api == Api::Grpc, "{application}");
        }
    }
}
