//! Practice machines: three, five or seven disposable containers on this computer. Each has
//! systemd, sshd, apt, and its own name, address and disk.
//!
//! All files live in one directory ([`Options::dir`]), and changes need root: the real one, or that
//! of a user namespace ([`Mode`]). Processes, mounts and links are read from the kernel on every
//! call, so a killed machine is never reported as running. The module knows nothing about etcd
//! except its package names.

mod advice;
mod check;
mod command;
mod error;
mod image;
mod keys;
mod lab;
mod lab_dir;
mod machine;
mod mode;
mod mounts;
mod namespace;
mod network;
mod process;
mod releases;
mod sample;
mod settings;
mod tools;
mod umask;

use std::{fs, net::Ipv4Addr, panic::resume_unwind, path::PathBuf};

pub use self::{
    advice::{advised_command, command_line},
    check::{
        Check, MACHINES_LABEL, SAMPLE_LABEL, Verdict, check, check_platform, privileged_commands,
    },
    error::Error,
    lab::add_mirror_login,
    mode::{Mode, custom_dir, default_dir, ensure_manageable, existing_dir, other_owner},
    namespace::in_namespace,
    sample::{SampleAction, is_sample},
    tools::{Package, install, missing_tools, required_tools},
};
use self::{
    error::PathContext,
    lab_dir::{LabDir, Settings},
    machine::{Machine, MachineConfig},
    settings::{resolve_settings, settings, validate},
    umask::UmaskGuard,
};
use crate::{
    base::parallel,
    cluster::{EtcdVersion, MemberName, Release, Secret, Token, etcd::Source},
    logic::student::Student,
};

pub const DEFAULT_DIR: &str = "/var/lib/quorate";
/// The default subnet. It is in RFC 2544 space, which few LANs use.
pub const DEFAULT_SUBNET: Ipv4Addr = Ipv4Addr::new(198, 18, 30, 0);
pub const DEFAULT_MACHINES: usize = 5;
/// The host number of the lab's first member. The others are numbered consecutively.
const FIRST_HOST: u8 = 32;

/// The user's choices. An unset option keeps its current value, or else takes the default.
#[derive(Clone, Debug)]
pub struct Options {
    /// The directory for images, disks and keys.
    pub dir: PathBuf,
    /// The Debian release. Defaults to [`Release::default`].
    pub release: Option<Release>,
    /// The number of machines: 3, 5 or 7. Defaults to [`DEFAULT_MACHINES`].
    pub machines: Option<usize>,
    /// A /24 network. Defaults to [`DEFAULT_SUBNET`].
    pub subnet: Option<Ipv4Addr>,
    /// The cluster token for `cluster.toml`. Defaults to the lab's token.
    pub token: Option<Token>,
    /// The name for the report. It determines the token.
    pub student: Option<Student>,
    /// The upstream etcd release for `cluster.toml`, and its source. `None` selects Debian's
    /// package.
    pub etcd: Option<(EtcdVersion, Source)>,
    /// Use a user namespace even if sudo is available.
    pub without_root: bool,
    /// The course that new machines are built for. Existing ones keep their names.
    pub course: Option<CourseOptions>,
    pub sample: Option<SampleAction>,
}

#[derive(Clone, Debug)]
pub struct CourseOptions {
    pub folder: PathBuf,
    /// The names of the machines; empty for the default ones.
    pub names: Vec<MemberName>,
}

impl Options {
    pub fn has_mirror_login(&self) -> bool {
        self.etcd.as_ref().and_then(|(_, source)| source.mirror()?.login).is_some()
    }
}

impl Default for Options {
    fn default() -> Self {
        Self {
            dir: DEFAULT_DIR.into(),
            release: None,
            machines: None,
            subnet: None,
            token: None,
            student: None,
            etcd: None,
            without_root: false,
            course: None,
            sample: None,
        }
    }
}

/// A progress update from [`build`] or [`up`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Progress {
    /// From 0 to 100. Never decreases.
    pub percent: u8,
    /// The current activity, worded to follow "now ".
    pub activity: String,
}

/// The result of [`up`].
#[derive(Clone, Debug)]
pub struct RunningLab {
    pub cluster_file: PathBuf,
    pub machines: Vec<(MemberName, Ipv4Addr)>,
    /// The number of machines that had to be booted. Zero if all were already running.
    pub booted: usize,
}

/// The power state of a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// The machine's init process is running.
    Running,
    /// The machine is off, and its disk is kept.
    Stopped,
    /// Some of the machine's processes were killed. [`up`] kills the rest and boots it again.
    Broken,
}

/// One machine, as reported by [`status`].
#[derive(Clone, Debug)]
pub struct Status {
    pub name: MemberName,
    pub address: Ipv4Addr,
    pub state: State,
}

/// Whether `dir` is a directory of practice machines.
pub fn is_practice_dir(dir: &std::path::Path) -> bool {
    LabDir::open(dir).is_some()
}

/// Returns the Unix socket that leads into the machines' network, if they run without root.
pub fn network_socket(dir: &std::path::Path) -> Option<PathBuf> {
    LabDir::open(dir)
        .filter(LabDir::is_rootless)
        .map(|lab_dir| network::holder::socket(lab_dir.dir()))
}

/// Whether the caller must rerun through sudo or [`in_namespace`], as every command except
/// [`status`] requires.
pub fn needs_root() -> bool {
    !rustix::process::geteuid().is_root()
}

/// Builds the Debian image unless it exists. A partial build is never used.
///
/// # Errors
/// If root access, a tool, the network or disk space is missing.
pub fn build(options: &Options, progress: &mut dyn FnMut(Progress)) -> Result<(), Error> {
    let _umask = UmaskGuard::new();
    let lab_dir = lock_or_create(options)?;
    let settings = resolve_settings(&lab_dir, options)?;
    image::build(&lab_dir, settings.release, progress)
}

/// Builds the image if needed, and boots every machine that is not running.
///
/// # Errors
/// Same as [`build`]. If a machine fails to boot, the error includes the tail of its console.
pub fn up(options: &Options, progress: &mut dyn FnMut(Progress)) -> Result<RunningLab, Error> {
    let _umask = UmaskGuard::new();
    let lab_dir = lock_or_create(options)?;
    let settings = resolve_settings(&lab_dir, options)?;
    image::build(&lab_dir, settings.release, progress)?;
    if options.sample == Some(SampleAction::Replace) {
        sample::discard(&lab_dir)?;
    }

    let machines = machines(&lab_dir, &settings)?;
    progress(Progress { percent: 100, activity: format!("booting {} machines", machines.len()) });
    lab_dir.save_settings(&settings)?;
    lab::provision(&lab_dir, &settings, &machines, options, releases::fetch)?;
    let config = machine_config(&lab_dir, &machines)?;

    network::up(&lab_dir, settings.subnet)?;
    let down: Vec<_> = machines.iter().filter(|m| !m.is_running()).collect();
    on_each(&down, |m| {
        m.kill()?;
        m.start(&config)
    })?;

    write_known_hosts(&lab_dir, &machines)?;
    on_each(&machines.iter().collect::<Vec<_>>(), Machine::wait_for_ssh)?;
    Ok(RunningLab {
        cluster_file: lab_dir.file(lab::CLUSTER_FILE),
        machines: config.hosts,
        booted: down.len(),
    })
}

/// Shuts the machines down gracefully and keeps their disks.
///
/// # Errors
/// If the caller is not root, or a process cannot be killed.
pub fn stop(options: &Options) -> Result<(), Error> {
    let (lab_dir, settings) = lock_existing(options)?;
    let machines = machines(&lab_dir, &settings)?;
    on_each(&machines.iter().collect::<Vec<_>>(), Machine::stop)?;
    network::down(&lab_dir)
}

/// Returns the status of each existing machine. Read-only.
///
/// # Errors
/// Only if a built-in machine name is invalid, which a user cannot cause.
pub fn status(options: &Options) -> Result<Vec<Status>, Error> {
    let state = |m: &Machine| match (m.is_running(), m.processes().is_empty()) {
        (true, _) => State::Running,
        (false, true) => State::Stopped,
        (false, false) => State::Broken,
    };
    let machines = existing_machines(&options.dir)?;
    let status = |m: Machine| Status { state: state(&m), name: m.name, address: m.address };
    Ok(machines.into_iter().map(status).collect())
}

/// The student that the machines in `dir` were built for.
pub fn student(dir: &std::path::Path) -> Option<Student> {
    LabDir::open(dir)?.settings()?.student
}

/// The folder of the course that the machines in `dir` were built for.
pub fn course_folder(dir: &std::path::Path) -> Option<PathBuf> {
    LabDir::open(dir)?.settings()?.course
}

/// Tells the machines in `dir` from earlier ones in the same folder: the public key of their login.
pub fn identity(dir: &std::path::Path) -> Option<String> {
    fs::read_to_string(dir.join("id_ed25519.pub")).ok()
}

/// Returns the machines that are off. Read-only, and must be fast because every run calls it.
pub fn switched_off(dir: &std::path::Path) -> Vec<MemberName> {
    let machines = existing_machines(dir).unwrap_or_default().into_iter();
    machines.filter(|m| !m.seems_up() && !m.is_running()).map(|m| m.name).collect()
}

/// Returns the machines in `dir`, running or not.
fn existing_machines(dir: &std::path::Path) -> Result<Vec<Machine>, Error> {
    let Some(lab_dir) = LabDir::open(dir) else { return Ok(Vec::new()) };
    let Some(settings) = lab_dir.settings() else { return Ok(Vec::new()) };
    machines(&lab_dir, &settings)
}

/// Gives the named machines fresh disks, machine IDs and host keys, and boots them.
///
/// # Errors
/// Same as [`up`]. An unknown name fails before any machine is changed.
pub fn recreate_machines(options: &Options, names: &[MemberName]) -> Result<(), Error> {
    let _umask = UmaskGuard::new();
    let (lab_dir, settings) = lock_existing(options)?;
    let machines = machines(&lab_dir, &settings)?;
    if let Some(name) = names.iter().find(|name| !machines.iter().any(|m| m.name == **name)) {
        let existing: Vec<_> = machines.iter().map(|m| m.name.as_str()).collect();
        return Err(Error::NoSuchMachine { name: name.clone(), existing: existing.join(", ") });
    }
    let new: Vec<_> = machines.iter().filter(|m| names.contains(&m.name)).collect();
    let config = machine_config(&lab_dir, &machines)?;
    network::up(&lab_dir, settings.subnet)?;
    on_each(&new, |machine| {
        machine.kill()?;
        machine.delete_disk()?;
        machine.start(&config)
    })?;
    write_known_hosts(&lab_dir, &machines)?;
    on_each(&new, Machine::wait_for_ssh)
}

/// Removes all processes, mounts and links, and the directory with its disks, images and keys.
/// Returns whether there was anything to remove.
///
/// # Errors
/// If the caller is not root, or the directory has files or mounts that quorate does not own.
pub fn delete(options: &Options) -> Result<bool, Error> {
    delete_with_progress(options, &mut |_| ())
}

/// Like [`delete`], and reports each phase as it begins.
///
/// # Errors
/// Same as [`delete`].
pub fn delete_with_progress(
    options: &Options,
    on_progress: &mut dyn FnMut(Progress),
) -> Result<bool, Error> {
    let mut begin =
        |percent, activity: &str| on_progress(Progress { percent, activity: activity.to_owned() });
    if needs_root() && options.dir.exists() {
        return Err(Error::NeedsRoot);
    }
    let Some(lab_dir) = LabDir::acquire(&options.dir, false)? else { return Ok(false) };

    begin(0, "stopping the machines");
    process::kill_all(|| process::all(lab_dir.dir()))?;
    // The settings file may be missing, so clean up all seven possible machines.
    let mut all = settings(&lab_dir)?;
    all.machines = if all.names.is_empty() { 7 } else { all.names.len() };
    let machines = machines(&lab_dir, &all)?;
    on_each(&machines.iter().collect::<Vec<_>>(), Machine::kill)?;

    begin(30, "removing their network");
    network::down(&lab_dir)?;
    begin(40, "deleting their disks and the image");
    lab_dir.remove()?;
    Ok(true)
}

fn lock_or_create(options: &Options) -> Result<LabDir, Error> {
    if needs_root() {
        return Err(Error::NeedsRoot);
    }
    validate(options)?;
    LabDir::acquire(&options.dir, true)?
        .ok_or_else(|| Error::NoMachines { dir: options.dir.clone() })
}

fn lock_existing(options: &Options) -> Result<(LabDir, Settings), Error> {
    if needs_root() && options.dir.exists() {
        return Err(Error::NeedsRoot);
    }
    let no_machines = || Error::NoMachines { dir: options.dir.clone() };
    let lab_dir = LabDir::acquire(&options.dir, false)?.ok_or_else(no_machines)?;
    let settings = lab_dir.settings().ok_or_else(no_machines)?;
    Ok((lab_dir, settings))
}

fn machines(lab_dir: &LabDir, settings: &Settings) -> Result<Vec<Machine>, Error> {
    let tag = lab_dir.tag();
    let machine = |(number, host): (usize, u8)| {
        let given = settings.names.get(number - 1).cloned();
        let name: MemberName = match given {
            Some(name) => name,
            None => format!("icc-etcd-{number}").parse()?,
        };
        Ok(Machine {
            address: network::host(settings.subnet, host),
            dir: lab_dir.machine(&name),
            lab_dir: lab_dir.dir().to_owned(),
            image: lab_dir.image(settings.release),
            handle: format!("q{tag}-{number}"),
            bridge: network::bridge_name(lab_dir),
            rootless: lab_dir.is_rootless(),
            name,
        })
    };
    (1..=settings.machines).zip(FIRST_HOST..).map(machine).collect()
}

/// Collects the hosts, TLS files and user's SSH key. Generates the key on first use.
fn machine_config(lab_dir: &LabDir, machines: &[Machine]) -> Result<MachineConfig, Error> {
    let public = lab_dir.file("id_ed25519.pub");
    if !public.exists() {
        let key = keys::generate_key_pair("practice")?;
        lab_dir.write("id_ed25519", key.private.reveal(), 0o600)?;
        lab_dir.write("id_ed25519.pub", key.public.as_bytes(), 0o644)?;
    }
    let authorized_key = fs::read_to_string(&public).with_path(&public)?;
    let tls = ["ca.pem", "kubernetes.pem", "kubernetes-key.pem"].map(|name| {
        let path = lab_dir.file(name);
        fs::read(&path).with_path(&path).map(|content| (name, Secret::new(content)))
    });
    let tls = tls.into_iter().collect::<Result<_, Error>>()?;
    let hosts = machines.iter().map(|m| (m.name.clone(), m.address)).collect();
    Ok(MachineConfig { hosts, authorized_key, tls })
}

/// Host keys are generated before the first boot, so they need no scanning.
fn write_known_hosts(lab_dir: &LabDir, machines: &[Machine]) -> Result<(), Error> {
    let line = |m: &Machine| {
        let key = fs::read_to_string(m.host_key()).with_path(&m.host_key())?;
        Ok(format!("{},{} {key}", m.name, m.address))
    };
    let lines: Vec<_> = machines.iter().map(line).collect::<Result<_, Error>>()?;
    lab_dir.write("known_hosts", lines.concat().as_bytes(), 0o644)
}

/// Runs `work` on all machines in parallel. Waits for all of them, then returns the first error.
fn on_each(
    machines: &[&Machine],
    work: impl Fn(&Machine) -> Result<(), Error> + Sync,
) -> Result<(), Error> {
    let results = parallel::in_parallel(machines, |machine| work(machine));
    results.into_iter().try_for_each(|result| result.unwrap_or_else(|panic| resume_unwind(panic)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn interface_names_fit_the_kernel_limit() {
        let dir = tempfile::tempdir().unwrap();
        let lab_dir = LabDir::acquire(dir.path(), true).unwrap().unwrap();
        let seven = Settings { machines: 7, ..settings(&lab_dir).unwrap() };
        let machines = machines(&lab_dir, &seven).unwrap();
        assert_eq!(machines.last().map(|m| m.address.octets()[3]), Some(38));
        assert!(machines.iter().all(|m| m.link().len() <= 15 && m.bridge.len() <= 15));
    }

    #[test]
    fn the_cluster_file_keeps_the_requested_etcd_version() {
        let dir = tempfile::tempdir().unwrap();
        let lab_dir = LabDir::acquire(dir.path(), true).unwrap().unwrap();
        let settings = settings(&lab_dir).unwrap();
        let machines = machines(&lab_dir, &settings).unwrap();
        let provision = |etcd: Option<&str>| {
            let etcd = etcd.map(|version| (version.parse().unwrap(), Source::Upstream));
            let options = Options { etcd, ..Options::default() };
            let fetch = |lab_dir: &LabDir, _| Ok(lab_dir.file("releases"));
            lab::provision(&lab_dir, &settings, &machines, &options, fetch)
                .map_err(|e| e.to_string())
        };
        let written = || fs::read_to_string(lab_dir.file(lab::CLUSTER_FILE)).unwrap();
        provision(Some("3.6.17")).unwrap();
        assert!(written().contains("\nversion = \"3.6.17\"\n"), "{}", written());
        assert!(written().contains("/releases\"\n"), "this computer has it: {}", written());
        assert_eq!((provision(None), provision(Some("3.6.17"))), (Ok(()), Ok(())));
        let error = provision(Some("3.7.4")).unwrap_err();
        assert!(error.starts_with("the etcd of the existing machines is 3.6.17, not 3.7.4;"));

        fs::remove_file(lab_dir.file(lab::CLUSTER_FILE)).unwrap();
        provision(None).unwrap();
        let cluster = crate::cluster::Cluster::parse(&written(), lab_dir.dir(), None).unwrap();
        assert_eq!((cluster.etcd.version, &cluster.etcd.source), (None, &Source::Upstream));
        assert_eq!(written(), cluster.to_toml(), "as it was without the option");
        let error = provision(Some("3.7.4")).unwrap_err();
        assert!(error.starts_with("the etcd of the existing machines is Debian's package, not"));
    }
}
