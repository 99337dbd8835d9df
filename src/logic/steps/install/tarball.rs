//! Installs etcd from an upstream release archive. Each version has its own directory, so an
//! upgrade only changes a symlink and restarts etcd.
//!
//! The distribution's package is purged without its maintainer scripts, which would stop etcd, and
//! delete its user and `/var/lib/etcd`. Left installed, it would do that whenever someone purges
//! it.

mod findings;
mod scripts;
pub(crate) mod unit;

use std::time::Duration;

pub use self::findings::findings;
use super::{apt, drop_in};
use crate::{
    cluster::{Cluster, Etcd, EtcdVersion, Member, etcd::Source, url_login::SplitUrl},
    logic::{
        script::{
            LocalFile, Script, ScriptBuilder, Step, Task,
            layout::{RELEASES_DIR, program_path},
            task_name,
        },
        steps::{NodeContext, NodeInputs, certificates::public_file, files::DURABLE},
        survey::{Facts, obstacles::LocalUnit},
    },
};

/// The architectures that upstream builds for, and what `uname -m` calls them.
pub const ARCHITECTURES: [(&str, &str); 4] =
    [("amd64", "x86_64"), ("arm64", "aarch64"), ("ppc64le", "ppc64le"), ("s390x", "s390x")];
/// The root-only directory in which an archive is downloaded, verified and unpacked.
const STAGING_DIR: &str = "/opt/etcd/.new";
const STOP_PACKAGE: &str = "{ systemctl stop etcd; systemctl disable etcd; } 2>/dev/null";
/// An apt pin that blocks the etcd package, because purging it later would delete the data.
pub(crate) const PIN_FILE: &str = "/etc/apt/preferences.d/quorate-etcd";
pub(crate) const PIN_CONTENT: &str = "\
# etcd is an upstream release here, in /opt/etcd. Removing the package would delete its data.
Package: etcd etcd-server etcd-client
Pin: release *
Pin-Priority: -1
";
/// Defines the shell function `link_programs`, which needs `$releases`.
pub(crate) const LINK_PROGRAMS: &str = include_str!("tarball/link_programs.sh");
/// The exit status of a [`trial_download`] that has not received a file.
pub const CANNOT_DOWNLOAD: i32 = 3;
/// The exit status of a [`trial_download`] on a node that has no CA bundle, but whose apt offers one.
pub const CAN_INSTALL_CA_BUNDLE: i32 = 4;
/// Long enough for downloads over a slow connection.
const INSTALL_TIMEOUT: Duration = Duration::from_mins(20);

/// An archive that this computer has downloaded for a node that cannot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RelayedArchive {
    pub version: EtcdVersion,
    /// The error is the downloader's message.
    pub file: Result<LocalFile, String>,
}

/// The file name of an upstream release archive.
pub fn archive_name(version: EtcdVersion, arch: &str) -> String {
    format!("etcd-v{version}-linux-{arch}.tar.gz")
}

/// Looks up a file in a `SHA256SUMS` listing (sha256sum(1): `HASH NAME` or `HASH *NAME`).
pub fn checksum<'a>(sums: &'a str, name: &str) -> Option<&'a str> {
    sums.lines().find_map(|line| {
        let (sum, file) = line.trim_end().split_once([' ', '\t'])?;
        (file.trim_start_matches([' ', '*']) == name).then_some(sum)
    })
}

/// The version-independent path of an etcd binary on a node.
pub fn program(cluster: &Cluster, facts: &Facts, inputs: &NodeInputs, name: &str) -> String {
    let dir =
        if inputs.release(cluster, facts).is_some() { "/opt/etcd/current" } else { "/usr/bin" };
    format!("{dir}/{name}")
}

/// The file that the node's etcd has to run from.
pub fn executable(node: &NodeContext<'_>) -> String {
    program_path(node.release(), "etcd")
}

/// The archive's download URL, or `None` if quorate uploads the archive.
fn url(etcd: &Etcd, version: EtcdVersion) -> Option<SplitUrl> {
    match &etcd.source {
        Source::Folder(_) => None,
        Source::Upstream => Some(scripts::url(scripts::UPSTREAM_URL, version)),
        Source::Mirror(mirror) => Some(scripts::url(mirror, version)),
    }
}

/// The release that the node needs and does not have yet. An existing member is upgraded by at most
/// one minor version at a time.
pub(in crate::logic::steps) fn missing_release(
    cluster: &Cluster,
    facts: &Facts,
    inputs: &NodeInputs,
) -> Option<EtcdVersion> {
    let is_next = |wanted: &EtcdVersion| {
        facts.installed.is_some_and(|installed| {
            (installed.minor..=installed.minor + 1).contains(&wanted.minor)
        })
    };
    let upgrade =
        if inputs.request.operation.installs_new_version() { inputs.etcd.version } else { None };
    let wanted = upgrade.filter(is_next).or_else(|| inputs.release(cluster, facts));
    wanted.filter(|version| facts.upstream != Some(*version))
}

/// The release that a node lacks, and the URL of the archive for its architecture.
pub fn missing_archive(
    cluster: &Cluster,
    facts: &Facts,
    inputs: &NodeInputs,
) -> Option<(EtcdVersion, SplitUrl)> {
    let version = missing_release(cluster, facts, inputs)?;
    let url = url(&inputs.etcd, version)?;
    Some((version, url.with_public(url.public.replace("{arch}", architecture(facts)?))))
}

/// Upstream's name for the node's architecture. A node that was not surveyed counts as x86-64.
fn architecture(facts: &Facts) -> Option<&'static str> {
    let machine = if facts.arch.is_empty() { "x86_64" } else { &facts.arch };
    ARCHITECTURES.iter().find(|(_, uname)| *uname == machine).map(|(arch, _)| *arch)
}

/// Returns a preflight script that checks whether a node can download its release. Only one node
/// downloads the whole archive.
pub fn trial_download(
    cluster: &Cluster,
    member: &Member,
    facts: &Facts,
    inputs: &NodeInputs,
) -> Option<Script> {
    // A takeover copies the running programs. An earlier attempt has stopped by then.
    let copied = if facts.queries.attempt.is_found() { None } else { facts.foreign_release() };
    let version = missing_release(cluster, facts, inputs).filter(|v| copied != Some(*v))?;

    let check_archive = cluster.asked_first().is_some_and(|first| first.name == member.name);
    let url = url(&inputs.etcd, version)?;
    let text = scripts::trial(&url, version, check_archive);
    let variables =
        Script::builder().flag("keeps_ca_bundle", !facts.obstacles.can_install_packages());
    Some(variables.include(text).build().with_login_of(&url).with_timeout(Duration::from_mins(2)))
}

/// Installs the release and everything that the package would provide: user, binaries and unit.
pub(crate) fn tasks(node: &NodeContext<'_>, version: EtcdVersion) -> Vec<Task> {
    let mut tasks = download(node, version);
    if node.facts.obstacles.lacks_apt {
        tasks.extend([create_user(), link_current(version), unit::task(node)]);
        return tasks;
    }
    if node.inputs.assignment.is_some() {
        tasks.extend([create_user(), link_current(version), purge_package(node)]);
    } else {
        tasks.extend([purge_package(node), create_user(), link_current(version)]);
    }
    tasks.extend([unit::task(node), pin(node.facts)]);
    tasks
}

/// Unpacks a release without activating it. If someone else's etcd on the node already runs that
/// version, its binaries are copied instead.
pub(crate) fn download(node: &NodeContext<'_>, version: EtcdVersion) -> Vec<Task> {
    if let Some(process) = &node.facts.process
        && node.facts.foreign_release() == Some(version)
    {
        return vec![Task {
            change: scripts::copy_programs(process, version),
            caption: None,
            ..unpack(node, version, None)
        }];
    }

    let has_archive = local_archive(node, version).is_some();
    let url = if has_archive { None } else { url(&node.files.etcd, version) };
    let mut tasks = Vec::new();
    let is_https = url.as_ref().is_some_and(|url| url.public.starts_with("https:"));
    if is_https && node.facts.obstacles.can_install_packages() {
        let is_needed = node.facts.lacks_ca_bundle && node.facts.upstream != Some(version);
        tasks.push(install_ca_bundle(version).locks_apt(is_needed));
    }
    tasks.push(unpack(node, version, url.as_ref()));
    tasks
}

/// Whether the release replaces the distribution's package on a node that is not a member yet.
pub fn replaces_package(node: &NodeContext<'_>) -> bool {
    node.facts.has_server_package && node.release().is_some() && !node.is_member()
}

/// Purges the package without touching etcd's user and data. Left installed, the package would
/// delete both whenever someone purges it.
fn purge_package(node: &NodeContext<'_>) -> Task {
    let probe = include_str!("tarball/probe_no_package.sh");
    let mut change = drop_in::remove_function(node.cluster, node.member);
    // In an existing cluster, only the planner stops etcd.
    if node.inputs.assignment.is_none() {
        change = change.line(STOP_PACKAGE);
    }
    let change = change.include(include_str!("tarball/purge_package.sh")).line("remove_drop_in");
    Task::new(
        Step::Install,
        task_name::PACKAGE_AWAY,
        "Remove the distribution's etcd package, and keep all data",
        Script::new(probe),
        change.build().with_timeout(INSTALL_TIMEOUT),
    )
    .with_caption(format!("apt-get remove {}", apt::PACKAGES))
    .locks_apt(node.facts.has_package_to_purge)
    .with_resurvey()
}

/// HTTPS downloads need the system's CA bundle. A node that gets the archive uploaded needs none.
fn install_ca_bundle(version: EtcdVersion) -> Task {
    let probe = format!(
        "[ -x {RELEASES_DIR}/{version}/etcd ] || [ -s /etc/ssl/certs/ca-certificates.crt ] || \
         {{ echo 'ca-certificates is not installed'; exit 1; }}\n"
    );
    // apt waits for dpkg's locks, but not for those of its lists and downloads.
    let change = apt::retry_function(apt::LOCK_MESSAGE)
        .include(include_str!("tarball/install_ca_bundle.sh"));
    Task::new(
        Step::Install,
        task_name::CA_CERTIFICATES,
        "Install ca-certificates, for the download",
        Script::new(probe),
        change.build().with_timeout(INSTALL_TIMEOUT),
    )
    .with_caption("apt-get install ca-certificates")
}

pub(crate) fn create_user() -> Task {
    let probe = "{ getent group etcd && getent passwd etcd; } >/dev/null || \
                 { echo 'the user etcd does not exist'; exit 1; }\n";
    let change = include_str!("tarball/create_user.sh");
    let title = "Create the user etcd";
    Task::new(Step::Install, task_name::USER, title, Script::new(probe), Script::new(change))
        .with_caption("useradd --system etcd")
}

fn unpack(node: &NodeContext<'_>, version: EtcdVersion, url: Option<&SplitUrl>) -> Task {
    let dir = format!("{RELEASES_DIR}/{version}");
    let probe = format!(
        "{{ [ -x {dir}/etcd ] && [ -x {dir}/etcdctl ]; }} || {{ echo 'etcd {version} is not installed'; exit 1; }}\n"
    );

    let change = if let Some(url) = url {
        Script::new(scripts::install_from_url(url, version)).with_login_of(url)
    } else if let Some(file) = local_archive(node, version) {
        let to = format!("{STAGING_DIR}/{}", file.name);
        Script::new(scripts::install_from_upload(&to, &file.digest, version))
            .with_upload(file.clone(), to)
    } else {
        Script::new(format!("echo 'no archive of etcd {version} for this machine'; exit 1\n"))
    };

    Task::new(
        Step::Install,
        task_name::UNPACK,
        &format!("Install etcd {version}"),
        Script::new(probe),
        change.with_timeout(INSTALL_TIMEOUT),
    )
    .with_caption(format!(
        "tar -xzf {}",
        archive_name(version, architecture(node.facts).unwrap_or("*"))
    ))
    .with_undo(format!("[ ! -e {dir}/{MARK} ] || rm -r {dir}\n", MARK = scripts::MARKER_FILE))
}

/// The node's archive on this computer: from the source folder, or downloaded for the node.
fn local_archive<'k>(node: &NodeContext<'k>, version: EtcdVersion) -> Option<&'k LocalFile> {
    match node.inputs.relayed_archive.as_ref().filter(|archive| archive.version == version) {
        Some(archive) => archive.file.as_ref().ok(),
        None => node.files.archives.as_ref()?.get(architecture(node.facts)?),
    }
}

fn link_current(version: EtcdVersion) -> Task {
    let variables = Script::builder().var("releases", RELEASES_DIR).var("version", version);
    let probe = variables.clone().include(include_str!("tarball/probe_current.sh"));
    let change = variables
        .include(DURABLE)
        .include(LINK_PROGRAMS)
        .include(include_str!("tarball/link_current.sh"));
    let title = format!("Make etcd {version} the current one");
    Task::new(Step::Install, task_name::CURRENT, &title, probe.build(), change.build())
        .with_caption(format!("ln -sfn {version} {RELEASES_DIR}/current"))
        .with_undo(unlink_script())
        .with_resurvey()
}

fn unlink_script() -> ScriptBuilder {
    Script::builder()
        .var("releases", RELEASES_DIR)
        .include(include_str!("tarball/unlink_current.sh"))
}

fn pin(facts: &Facts) -> Task {
    let title = "Keep apt from installing another etcd";
    public_file(Step::Install, task_name::PIN, title, PIN_FILE, PIN_CONTENT, facts)
        .with_caption(format!("nano {PIN_FILE}"))
        .with_undo(format!("rm -f {PIN_FILE}\n"))
}

/// Whether an upstream release is requested for the node, or at least partly installed.
fn uses_release(node: &NodeContext<'_>) -> bool {
    node.inputs.etcd.version.is_some()
        || node.facts.upstream.is_some()
        || node.facts.obstacles.unit == Some(LocalUnit::Managed)
}

/// Uninstalls the releases, for `reset`. They are deleted, since they can be downloaded again.
/// Directories that quorate did not create are kept.
pub fn reset(node: &NodeContext<'_>) -> Vec<Task> {
    if !uses_release(node) {
        return Vec::new();
    }
    let variables = Script::builder()
        .var("pin", PIN_FILE)
        .var("new", STAGING_DIR)
        .var("marker", scripts::MARKER_FILE);
    let probe = variables
        .clone()
        .var("releases", RELEASES_DIR)
        .include(include_str!("tarball/probe_no_releases.sh"));
    let change = variables
        .include(unlink_script())
        .include(crate::logic::steps::reset::REMOVE_DIR)
        .include(include_str!("tarball/remove_releases.sh"));
    let title = "Remove the upstream release";
    let release = Task::new(Step::Reset, task_name::UPSTREAM, title, probe.build(), change.build());
    vec![unit::reset(node.cluster), release]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::script::node_shell;

    #[test]
    fn installing_the_ca_bundle_waits_for_the_lock_of_apts_lists() {
        let folder = tempfile::tempdir().unwrap();
        // The lists are missing, and locked during the first update.
        let apt = r#"cat >apt-get <<'END'
#!/bin/sh
[ "$1" = update ] || exec test -e lists
[ ! -e tried ] || exec touch lists
touch tried
echo 'E: Could not get lock. It is held by process 7'
exit 100
END
chmod +x apt-get
PATH=$PWD:$PATH"#;
        let script = install_ca_bundle(EtcdVersion::new(3, 6, 17)).change.text;
        let mut shell = node_shell();
        shell.args(["-c", &format!("{apt}\n{script}")]).current_dir(&folder);
        let output = shell.output().unwrap();
        assert!(output.status.success() && folder.path().join("lists").exists(), "{output:?}");
    }
}
