//! Step 3 with an upstream release: etcd from its own archive, in a folder for each version, so that
//! an upgrade is one link and a restart.

mod findings;
mod scripts;
pub(crate) mod unit;

use std::time::Duration;

pub use self::{findings::findings, unit::BEGINS};
use crate::{
    cluster::{Cluster, Etcd, EtcdVersion, Member, etcd::Source},
    event::Step,
    steps::{
        Facts, NodeContext, Script, Task, certificates::public_file, preflight::obstacles,
        task::script::fill,
    },
};

/// The architectures that upstream builds for, and what `uname -m` calls them.
pub const ARCHITECTURES: [(&str, &str); 4] =
    [("amd64", "x86_64"), ("arm64", "aarch64"), ("ppc64le", "ppc64le"), ("s390x", "s390x")];
/// Where each version has its folder; `current` is the link to the one that runs.
pub(crate) const ROOT: &str = "/opt/etcd";
/// Where an archive comes to, for root alone, until it is whole and unpacked.
const NEW: &str = "/opt/etcd/.new";
/// Keeps apt from installing its etcd on top: its removal would delete the data.
const PIN: &str = "/etc/apt/preferences.d/quorate-etcd";
const PINNED: &str = "\
# etcd is an upstream release here, in /opt/etcd. Removing the package would delete its data.
Package: etcd etcd-server etcd-client
Pin: release *
Pin-Priority: -1
";
/// Downloads over a slow line.
const LONG: Duration = Duration::from_mins(20);

/// The name of an archive, as upstream has it.
#[must_use]
pub fn archive(version: EtcdVersion, arch: &str) -> String {
    format!("etcd-v{version}-linux-{arch}.tar.gz")
}

/// What a `SHA256SUMS` says about a file (sha256sum(1): `HASH  NAME`, or `HASH *NAME`).
#[must_use]
pub fn checksum<'a>(sums: &'a str, name: &str) -> Option<&'a str> {
    sums.lines().find_map(|line| {
        let (sum, file) = line.trim_end().split_once([' ', '\t'])?;
        (file.trim_start_matches([' ', '*']) == name).then_some(sum)
    })
}

/// Where a program of etcd is on a node.
#[must_use]
pub fn program(cluster: &Cluster, facts: &Facts, name: &str) -> String {
    let dir = if facts.release(cluster).is_some() { "/opt/etcd/current" } else { "/usr/bin" };
    format!("{dir}/{name}")
}

/// What `/proc/PID/exe` says of the etcd that should run.
#[must_use]
pub fn executable(cluster: &Cluster, facts: &Facts) -> String {
    path(facts.release(cluster), "etcd")
}

/// Where a program of that release is; `None`: of the package.
#[must_use]
pub fn path(release: Option<EtcdVersion>, name: &str) -> String {
    release.map_or_else(|| format!("/usr/bin/{name}"), |version| format!("{ROOT}/{version}/{name}"))
}

/// Where the nodes download an archive; `None`: this computer sends it.
fn url(etcd: &Etcd, version: EtcdVersion) -> Option<String> {
    match &etcd.source {
        Source::Folder(_) => None,
        Source::Upstream => Some(scripts::url(scripts::UPSTREAM, version)),
        Source::Mirror(mirror) => Some(scripts::url(mirror, version)),
    }
}

/// The release that a node gets, if it does not have it yet. A member goes up one minor version at most.
fn missing(cluster: &Cluster, facts: &Facts) -> Option<EtcdVersion> {
    let is_next = |wanted: &EtcdVersion| {
        facts.installed.is_some_and(|has| (has.minor..=has.minor + 1).contains(&wanted.minor))
    };
    let wanted = facts.etcd.version.filter(is_next).or_else(|| facts.release(cluster));
    wanted.filter(|version| facts.upstream != Some(*version))
}

/// Asks a node whether it can get its release, before anything is changed. One node tries the whole
/// archive for all.
#[must_use]
pub fn trial(cluster: &Cluster, member: &Member, facts: &Facts) -> Option<Script> {
    let version = missing(cluster, facts)?;
    let whole = cluster.asked_first().is_some_and(|first| first.name == member.name);
    let text = scripts::trial(&url(&facts.etcd, version)?, version, whole);
    Some(Script::new(text).within(Duration::from_mins(2)))
}

/// The release with all that the package would bring: user, programs, unit.
pub(crate) fn tasks(node: &NodeContext<'_>, version: EtcdVersion) -> Vec<Task> {
    let mut tasks = download(node, version);
    if node.facts.stage.is_some() {
        tasks.extend([user(), current(version), retire_package(node)]);
    } else {
        tasks.extend([package_away(node.cluster, node.member), user(), current(version)]);
    }
    tasks.extend([unit::task(node), pin(node.facts)]);
    tasks
}

/// Unpacks a release without using it yet.
pub(crate) fn download(node: &NodeContext<'_>, version: EtcdVersion) -> Vec<Task> {
    let url = url(&node.files.etcd, version);
    let mut tasks = Vec::new();
    if url.as_ref().is_some_and(|url| url.starts_with("https:")) {
        tasks.push(trust(version));
    }
    tasks.push(unpacked(node, version, url.as_deref()));
    tasks
}

/// Removes the package from a member, which keeps running, and keeps its user and data where they are.
fn retire_package(node: &NodeContext<'_>) -> Task {
    let task = package_away(node.cluster, node.member);
    let holds = task.holds.text.clone()
        + "[ ! -e /etc/default/.etcd.kept ] || { echo 'the settings have not been moved back'; exit 1; }\n";
    let change = format!(
        "{}{}",
        include_str!("tarball/retire_package.sh"),
        super::drop_in::removed(node.cluster, node.member)
    );
    Task { holds: Script::new(holds), change: Script::new(change).within(LONG), ..task }
}

/// The package stops etcd when it is removed, and deletes `/var/lib/etcd` when it is purged, even
/// much later. So it goes before the release starts, and whatever is there is kept.
fn package_away(cluster: &Cluster, member: &Member) -> Task {
    let holds = "\
state=$(dpkg-query -W -f '${Package}:${db:Status-Status} ' etcd etcd-server 2>/dev/null)
case $state in *:[!n]*) echo \"the distribution's package is there: $state\"; exit 1 ;; esac
[ ! -e /var/lib/etcd.moving ] || { echo '/var/lib/etcd has not been moved back'; exit 1; }
";
    let change = fill(
        include_str!("tarball/purge_package.sh"),
        &[("REMOVE_DROP_IN", &super::drop_in::removed(cluster, member))],
    );
    Task::new(
        Step::Install,
        "package-away",
        "Remove the distribution's etcd package, and keep all data",
        Script::new(holds),
        Script::new(change).within(LONG),
    )
    .and_learns()
}

/// Without these, no `https` address can be trusted.
fn trust(version: EtcdVersion) -> Task {
    let holds = format!(
        "[ -x {ROOT}/{version}/etcd ] || [ -s /etc/ssl/certs/ca-certificates.crt ] ||\n\
         \x20 {{ echo 'ca-certificates is not installed'; exit 1; }}\n"
    );
    let change = "\
export DEBIAN_FRONTEND=noninteractive
install() { apt-get install -y -q -o DPkg::Lock::Timeout=300 ca-certificates; }
install || { apt-get update -q && install; }
";
    Task::new(
        Step::Install,
        "ca-certificates",
        "Install ca-certificates, for the download",
        Script::new(holds),
        Script::new(change).within(LONG),
    )
}

pub(crate) fn user() -> Task {
    let holds = "getent group etcd >/dev/null && getent passwd etcd >/dev/null || \
                 { echo 'there is no user etcd'; exit 1; }\n";
    let change = "\
set -e
getent group etcd >/dev/null || groupadd --system etcd
getent passwd etcd >/dev/null ||
  useradd --system --gid etcd --home-dir /var/lib/etcd --no-create-home --shell /usr/sbin/nologin etcd
";
    let title = "Create the user etcd";
    Task::new(Step::Install, "user", title, Script::new(holds), Script::new(change))
}

fn unpacked(node: &NodeContext<'_>, version: EtcdVersion, url: Option<&str>) -> Task {
    let dir = format!("{ROOT}/{version}");
    let holds = format!(
        "[ -x {dir}/etcd ] && [ -x {dir}/etcdctl ] || {{ echo 'etcd {version} is not installed'; exit 1; }}\n"
    );
    let change = if let Some(url) = url {
        Script::new(scripts::downloaded(url, version))
    } else if let Some(file) = local(node) {
        let to = format!("{NEW}/{}", file.name);
        Script::new(scripts::sent(&to, &file.digest, version)).with_upload(file.clone(), to)
    } else {
        Script::new(format!("echo 'no archive of etcd {version} for this machine'\nexit 1\n"))
    };
    Task::new(
        Step::Install,
        "unpack",
        &format!("Install etcd {version}"),
        Script::new(holds),
        change.within(LONG),
    )
    .undone_by(format!("[ ! -e {dir}/{MARK} ] || rm -r {dir}\n", MARK = scripts::MARK))
}

/// The archive on this computer that fits the node. A machine that nobody has asked is taken for
/// the usual one.
fn local<'k>(node: &NodeContext<'k>) -> Option<&'k crate::steps::LocalFile> {
    let machine = if node.facts.arch.is_empty() { "x86_64" } else { &node.facts.arch };
    let (arch, _) = ARCHITECTURES.iter().find(|(_, uname)| *uname == machine)?;
    node.files.archives.get(*arch)
}

fn current(version: EtcdVersion) -> Task {
    let holds = format!(
        "[ \"$(readlink {ROOT}/current)\" = {version} ] || {{ echo '{ROOT}/current is not {version}'; exit 1; }}\n\
         for p in etcd etcdutl; do\n\
         \x20 [ -e /usr/local/bin/$p ] || [ ! -e {ROOT}/current/$p ] ||\n\
         \x20   {{ echo \"/usr/local/bin/$p does not exist\"; exit 1; }}\n\
         done\n"
    );
    let change = format!(
        "set -e\n\
         ln -sfn {version} {ROOT}/.current\n\
         mv -fT {ROOT}/.current {ROOT}/current\n\
         # A program of your own stays.\n\
         for p in etcd etcdutl; do\n\
         \x20 [ -e /usr/local/bin/$p ] || [ ! -e {ROOT}/current/$p ] || ln -sfn {ROOT}/current/$p /usr/local/bin/$p\n\
         done\n"
    );
    let title = format!("Make etcd {version} the current one");
    Task::new(Step::Install, "current", &title, Script::new(holds), Script::new(change))
        .undone_by(unlinked())
        .and_learns()
}

fn unlinked() -> String {
    format!(
        "for p in etcd etcdutl; do\n\
         \x20 [ \"$(readlink /usr/local/bin/$p)\" != {ROOT}/current/$p ] || rm /usr/local/bin/$p\n\
         done\n\
         rm -f {ROOT}/current\n"
    )
}

fn pin(facts: &Facts) -> Task {
    let title = "Keep apt from installing another etcd";
    public_file(Step::Install, "pin", title, PIN, PINNED, facts).undone_by(format!("rm -f {PIN}\n"))
}

/// Whether a node has something of a release, or is about to.
fn concerns(facts: &Facts) -> bool {
    facts.etcd.version.is_some()
        || facts.upstream.is_some()
        || facts.obstacles.unit == Some(obstacles::OwnUnit::Ours)
}

/// Takes all of it away again, for `reset`. Each version can be fetched again; folders that quorate
/// did not make stay.
#[must_use]
pub fn reset(cluster: &Cluster, facts: &Facts) -> Vec<Task> {
    if !concerns(facts) {
        return Vec::new();
    }
    let mark = scripts::MARK;
    let holds = format!(
        "for f in {PIN} {NEW} {ROOT}/current {ROOT}/*/{mark}; do\n\
         \x20 [ ! -e \"$f\" ] || {{ echo \"$f is there\"; exit 1; }}\n\
         done\n"
    );
    let change = format!(
        "{unlinked}\
         rm -rf {NEW} {PIN}\n\
         for f in {ROOT}/*/{mark}; do [ ! -e \"$f\" ] || rm -r \"${{f%/*}}\"; done\n\
         [ ! -d {ROOT} ] || rmdir --ignore-fail-on-non-empty {ROOT}\n",
        unlinked = unlinked(),
    );
    let title = "Remove the upstream release";
    let release =
        Task::new(Step::Reset, "upstream", title, Script::new(holds), Script::new(change));
    vec![unit::reset(cluster), release]
}
