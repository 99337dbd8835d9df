//! The names of all tasks. A task's ID is its step and its name, such as `configure.settings`.
//!
//! Run logs store these names, so their values never change.

use std::fmt::Display;

use super::{Step, TaskId};

// Certificates; a reset has the same names for the files.
pub const DIRECTORY: &str = "directory";
pub const CA: &str = "ca";
pub const CERTIFICATE: &str = "certificate";
pub const KEY: &str = "key";
pub const CLIENT_CA: &str = "client-ca";
pub const CLIENT_CERT: &str = "client-cert";
pub const CLIENT_KEY: &str = "client-key";
pub const ROOT_USER_CERT: &str = "root-user-cert";
pub const ROOT_USER_KEY: &str = "root-user-key";
/// The tasks that each put one file into /etc/etcd.
pub const TLS_FILES: [&str; 8] =
    [CA, CERTIFICATE, KEY, CLIENT_CA, CLIENT_CERT, CLIENT_KEY, ROOT_USER_CERT, ROOT_USER_KEY];
pub const ROLL_BACK: &str = "roll-back";

// Install, from packages.
pub const DISK_SPACE: &str = "disk-space";
/// Finishes an interrupted installation.
pub const MEND: &str = "mend";
pub const LISTS: &str = "lists";
pub const HOLD_BACK: &str = "hold-back";
pub const PACKAGES: &str = "packages";
pub const RELEASE: &str = "release";
/// Offers the node's packages to the other nodes.
pub const LEND: &str = "lend";
pub const TAKE: &str = "take";
pub const FILE: &str = "file";
/// Writes the drop-in for etcd's unit.
pub const AFTER_BOOT: &str = "after-boot";
pub const UNIT_ASIDE: &str = "unit-aside";
pub const REMNANTS_ASIDE: &str = "remnants-aside";

// Install, from an upstream release.
pub const PACKAGE_AWAY: &str = "package-away";
pub const PIN: &str = "pin";
pub const CA_CERTIFICATES: &str = "ca-certificates";
pub const USER: &str = "user";
pub const UNPACK: &str = "unpack";
pub const CURRENT: &str = "current";
pub const UNIT: &str = "unit";
pub const UPSTREAM: &str = "upstream";

// Configure.
pub const DATA_ASIDE: &str = "data-aside";
pub const DATA_DIR: &str = "data-dir";
pub const LEFTOVERS: &str = "leftovers";
pub const SETTINGS: &str = "settings";
pub const BLANKS: &str = "blanks";
pub const ETCDCTL: &str = "etcdctl";
pub const SECOND_ADDRESS: &str = "second-address";
/// Followed by the address.
pub const ROUTE: &str = "route";
pub const REHEARSE: &str = "rehearse";
pub const DEFRAGMENT: &str = "defragment";
pub const BACKUP: &str = "backup";
pub const BACKUP_SCHEDULE: &str = "backup-schedule";
/// Continues as a cluster of one, after the quorum was lost.
pub const ALONE: &str = "alone";

// A restore.
pub const SNAPSHOT: &str = "snapshot";
/// Restores the snapshot beside the data in use.
pub const RESTORE: &str = "restore";
pub const RESTORE_OWNER: &str = "restore-owner";
pub const RESTORE_COMPLETE: &str = "restore-complete";
pub const OLD_DATA: &str = "old-data";
pub const RESTORE_RECORD: &str = "restore-record";
/// Stops etcd, and puts the restored data in place.
pub const REPLACE_DATA: &str = "replace-data";
pub const RESTORE_CLEANUP: &str = "restore-cleanup";
pub const RESTORED: &str = "restored";

// A move to TLS.
pub const STOP_OLD: &str = "stop-old";
pub const FETCH_DATA: &str = "fetch-data";
pub const START_NEW: &str = "start-new";
pub const HALT_NEW: &str = "halt-new";
pub const KEEP_NEW: &str = "keep-new";
pub const RESTORE_OLD: &str = "restore-old";

// Start and verify.
pub const LOADED: &str = "loaded";
pub const ENABLED: &str = "enabled";
/// The probe of this task detects whether etcd needs a start or a restart.
pub const STARTED: &str = "started";
/// Waits for a quorum.
pub const READY: &str = "ready";
/// Rewrites the bootstrap settings of a member that has joined.
pub const JOINED: &str = "joined";
pub const FINISH: &str = "finish";
pub const WRITTEN: &str = "written";

// Members.
pub const ADD: &str = "add";
pub const PROMOTE: &str = "promote";
pub const REMOVE: &str = "remove";
pub const ADDRESS: &str = "address";
pub const DISABLE: &str = "disable";
/// Ends the note of a member that leaves. Followed by its ID.
pub const DEPARTURE: &str = "departure";
pub const COMPACT: &str = "compact";
pub const DISARM: &str = "disarm";

// Reset. A restore by hand also has `STOPPED`.
pub const STOPPED: &str = "stopped";
pub const DISABLED: &str = "disabled";
pub const PRIVATE_KEYS: &str = "private-keys";
pub const DATA: &str = "data";
pub const PACKAGE_DATA: &str = "package-data";
pub const STATE: &str = "state";

// A drill.
pub const STOP: &str = "stop";
pub const START: &str = "start";
pub const SET_TIMER: &str = "set-timer";
pub const CUT: &str = "cut";
pub const HEAL: &str = "heal";

// Any step.
pub const FIREWALL: &str = "firewall";
/// Records which cluster file has last changed the node.
pub const APPLIED: &str = "applied";
pub const UNMANAGED: &str = "unmanaged";
/// Ends the name of a task that puts a starter file into a student's home directory.
pub const STARTER_SUFFIX: &str = "-starter";

/// Whether no lesson teaches the task, so that quorate does it even in a step by hand.
pub fn is_extra(name: &str) -> bool {
    [AFTER_BOOT, APPLIED, BACKUP_SCHEDULE, JOINED].contains(&name)
}

/// Whether the task is a precaution or a record of quorate's own, which a setup's progress leaves out.
pub fn is_internal(name: &str) -> bool {
    [AFTER_BOOT, APPLIED, JOINED, LEFTOVERS].contains(&name)
}

/// Whether the task is the substance of its step in a setup. The step is done by hand only if
/// quorate has run none of these.
pub fn earns_credit(task: &TaskId) -> bool {
    let names: &[_] = match task.step {
        Step::Certificates => &[CA, CERTIFICATE, KEY],
        Step::Install => &[PACKAGES, UNPACK, CURRENT, UNIT],
        Step::Configure => &[KEY, SETTINGS],
        Step::Start => &[STARTED],
        _ => &[],
    };
    names.contains(&task.name.as_str())
}

/// The name of a task that exists once for each member or package, such as `add-icc-etcd-6`.
pub fn with_target(verb: &str, target: impl Display) -> String {
    format!("{verb}-{target}")
}

pub fn is_departure(name: &str) -> bool {
    verb(name) == DEPARTURE
}

/// The verb of a name from [`with_target`], or all of a name that has no target.
pub fn verb(name: &str) -> &str {
    name.split_once('-').map_or(name, |(verb, _)| verb)
}
