//! The commands and flags that users know from other programs, and their counterparts here.

pub(super) struct Guess {
    /// The ways in which the line can begin, separated by commas.
    pub typed: &'static str,
    pub purpose: &'static str,
    /// `CLUSTER` is the cluster that the user has named, if any. `NODE` and `FILE` are the next word.
    pub line: &'static str,
}

const fn guess(typed: &'static str, purpose: &'static str, line: &'static str) -> Guess {
    Guess { typed, purpose, line }
}

pub(super) const CHANGE_MEMBERS: &str =
    "to add or remove a member, open the cluster and choose Make changes";

/// The first match wins.
pub(super) const COMMANDS: &[Guess] = &[
    guess("version", "to see the version", "--version"),
    guess("list, ls, clusters", "to list your clusters", ""),
    guess("init, new, create, setup, wizard", "to set up a cluster with the wizard", ""),
    guess("open, ui, tui, dashboard, watch, top", "to open the screen", "CLUSTER"),
    guess(
        "apply, deploy, install, bootstrap, run, start, sync, repair, fix",
        "to set up or repair the cluster, as its file says",
        "up CLUSTER",
    ),
    guess("diff, preview, dry-run", "to see what `up` would change", "plan CLUSTER --live"),
    guess("validate, lint", "to check the cluster file", "plan CLUSTER"),
    guess(
        "health, info, show, describe, ps, endpoint",
        "to see the cluster's health",
        "status CLUSTER",
    ),
    guess("doctor, diagnose, verify, test, inspect", "to check every node", "check CLUSTER"),
    guess(
        "add, remove, rm, join, scale, member add, member remove, members add, members remove",
        CHANGE_MEMBERS,
        "CLUSTER",
    ),
    guess("member, nodes, members list, members ls", "to list the members", "members CLUSTER"),
    guess(
        "upgrade, update, edit, set, config",
        "to change the version or a setting, open the cluster and choose Make changes",
        "CLUSTER",
    ),
    guess(
        "logs, log, journal",
        "to follow etcd's log, open the cluster, select a member and press l",
        "CLUSTER",
    ),
    guess("ssh, exec, login", "to open a shell on a node", "shell NODE CLUSTER"),
    guess("renew, rotate, certs rotate", "to renew the certificates", "certs renew CLUSTER"),
    guess(
        "certificates, certs list, certs ls, certs show, certs status, certs verify, \
         certs check, certs check-expiration",
        "to check the certificates",
        "certs inspect CLUSTER",
    ),
    guess(
        "certs create, certs new, certs generate",
        "to create the missing certificates",
        "certs issue CLUSTER",
    ),
    guess(
        "backups, snapshots, backup list, backup ls, backup status, snapshot list, snapshot status",
        "to list the backups",
        "backup CLUSTER --list",
    ),
    guess("backup restore, snapshot restore", "to restore a backup", "restore FILE CLUSTER"),
    guess("snapshot, backup save, backup create, backup now", "to save a backup", "backup CLUSTER"),
    guess("compact", "to discard old revisions and free their space", "defrag CLUSTER --compact"),
    guess("defragment", "to free unused space", "defrag CLUSTER"),
    guess("practice start, practice create", "to start the machines", "practice up"),
    guess("practice down, practice halt", "to shut the machines down", "practice stop"),
    guess("practice list, practice ls", "to list the machines", "practice status"),
];

pub(super) const DRY_RUN_FLAGS: [&str; 6] =
    ["--dry-run", "--dryrun", "-n", "--check", "--diff", "--noop"];
/// Their value is the cluster.
pub(super) const CLUSTER_FLAGS: [&str; 7] =
    ["-f", "--file", "-c", "--config", "--cluster", "--name", "--dir"];
/// Their value can be `json`.
pub(super) const FORMAT_FLAGS: [&str; 5] = ["-o", "--output", "--format", "-w", "--write-out"];

/// Here, `line` is the flag that replaces the typed one.
pub(super) const FLAGS: &[Guess] = &[
    guess("--force, --auto-approve, --assume-yes", "to run without being asked", "--yes"),
    guess("--no-color", "to turn off the colors", "--color never"),
    guess("--no-tui", "to print lines", "--plain"),
    guess("--debug", "to see each task and its output", "--verbose"),
    guess("-l", "to list the backups", "--list"),
    guess("-f", "to follow a run", "--follow"),
];
