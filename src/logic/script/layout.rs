//! Where etcd's files and quorate's own are on a node, and the headers that mark the latter.

use super::quote;
pub use crate::cluster::etcd::{CLIENT_CERT, CLIENT_KEY};
use crate::cluster::{Cluster, Etcd, EtcdVersion};

/// The members' CA certificate.
pub const CA: &str = "/etc/etcd/ca.pem";

/// The member's certificate.
pub const CERT: &str = "/etc/etcd/kubernetes.pem";

/// The member's key.
pub const KEY: &str = "/etc/etcd/kubernetes-key.pem";

/// The clients' CA certificate, if they have their own CA.
pub const CLIENT_CA: &str = "/etc/etcd/client-ca.pem";

/// The certificate of etcd's user root, if the cluster has one.
pub const ROOT_USER_CERT: &str = "/etc/etcd/root-user.pem";

pub const ROOT_USER_KEY: &str = "/etc/etcd/root-user-key.pem";

/// The certificate and key that etcd's JSON gateway presents to its own member.
pub fn gateway_pair(etcd: &Etcd) -> [&'static str; 2] {
    if etcd.client_ca.is_some() { [CLIENT_CERT, CLIENT_KEY] } else { [CERT, KEY] }
}

/// The certificate and key with which etcdctl on a node connects to the client port.
pub fn client_pair(etcd: &Etcd, has_root_user: bool) -> [&'static str; 2] {
    if has_root_user { [ROOT_USER_CERT, ROOT_USER_KEY] } else { gateway_pair(etcd) }
}

/// Where the unit's `EnvironmentFile=` points (Debian's `etcd.service`).
pub const ENV_FILE: &str = "/etc/default/etcd";

/// A unit file at this path overrides the package's.
pub const LOCAL_UNIT_PATH: &str = "/etc/systemd/system/etcd.service";

/// Identifies a unit written by any version of quorate.
pub const UNIT_HEADER: &str = "# etcd from an upstream release, set up by quorate";

/// quorate's addition to the package's unit. It sorts early, so that the user's own take precedence.
pub const DROP_IN: &str = "/etc/systemd/system/etcd.service.d/10-quorate.conf";

/// etcdctl for callers that read no profile. It precedes `/usr/bin` in the usual `PATH`, and package
/// upgrades do not touch it.
pub const WRAPPER: &str = "/usr/local/bin/etcdctl";

/// The script that the backup timer runs.
pub const BACKUP_SCRIPT: &str = "/usr/local/sbin/quorate-backup";

/// Takes the place of [`BACKUP_SCRIPT`] if `/usr/local` is read-only.
pub const FALLBACK_BACKUP_SCRIPT: &str = "/var/lib/quorate-node/backup.sh";

/// The command in `after`. It may contain a password, so it is in no script, and only root can read it.
pub const BACKUP_AFTER: &str = "/etc/quorate-backup.after";

/// The user's variables for the command in `after`, such as passwords. quorate never writes it.
pub const BACKUP_ENVIRONMENT: &str = "/etc/quorate-backup.env";

/// The backup timer's state and its last backup. Any user can read it, so that monitoring needs no root.
pub const BACKUP_SUMMARY: &str = "/var/lib/quorate-backup-summary";

/// Lists the scheduled backups that retention may delete.
pub const BACKUP_LEDGER: &str = "/var/lib/quorate-node/backup-ledger";

/// Contains one directory per version, and the symlink `current` to the active one.
pub const RELEASES_DIR: &str = "/opt/etcd";

/// The path of a binary in an upstream release, or in the package if `release` is `None`.
pub fn program_path(release: Option<EtcdVersion>, name: &str) -> String {
    match release {
        Some(version) => format!("{RELEASES_DIR}/{version}/{name}"),
        None => format!("/usr/bin/{name}"),
    }
}

/// Matches the entries allowed in a data directory: etcd's, the file system's, and data moved
/// aside.
pub const DATA_DIR_ENTRIES: &str = r"member|lost\+found|aside\..*";

pub fn quoted_data_dir(cluster: &Cluster) -> String {
    quote(&cluster.data_dir.to_string_lossy()).into_owned()
}

/// The free space needed to install and start etcd.
pub const MIN_FREE_KIB: u64 = 300 << 10;

/// quorate's state directory on a node. It has the files staged for a configuration change, the
/// files that such a change has replaced, and the version of the last applied cluster file.
pub const STATE_DIR: &str = "/var/lib/quorate-node";
/// A second name for the state directory's `applied`, under which any user can read it.
pub const APPLIED_RECORD: &str = "/var/lib/quorate-applied";
/// Lists the private keys that quorate has installed. It is older than the state directory.
pub const KEY_LEDGER: &str = "/var/lib/quorate-keys";
/// Lists an earlier attempt's data directories, from its stop until they are renamed.
pub const ATTEMPT_NOTE: &str = "/var/lib/quorate-node/attempt";

/// Exists during an exam, and keeps the files of the node's real member until the exam ends.
pub const EXAM_DIR: &str = "/var/lib/quorate-exam";

/// Defines the `etcdctl` function for login shells.
pub const PROFILE: &str = "/etc/profile.d/etcdctl.sh";

/// The start of [`PROFILE`] as written by quorate 0.1, which exported variables.
pub const LEGACY_PROFILE_HEADER: &str = "# etcdctl talks to the cluster ";

/// The start of [`PROFILE`] as written by this version.
pub const PROFILE_HEADER: &str = "# etcdctl asks the etcd on this machine";

/// Defines the shell function `profile_is_managed`, which succeeds if quorate wrote [`PROFILE`].
pub fn profile_is_managed() -> String {
    format!(
        "profile_is_managed() {{\n  read -r profile_header 2>/dev/null <{PROFILE} &&\n    \
         case $profile_header in {}* | {}*) ;; *) false ;; esac\n}}\n",
        quote(LEGACY_PROFILE_HEADER),
        quote(PROFILE_HEADER)
    )
}
