//! Checks whether this computer can run practice machines, and suggests a remedy for each problem.
//! Read-only, and does not need root.

use std::{fs, path::Path};

use super::{Mode, Options, command, lab_dir::LabDir, namespace, network, tools};
pub use crate::pki::Verdict;
use crate::{
    base::{
        platform::{self, Platform},
        sanitize,
    },
    cluster::Release,
};

/// The disk space for an image and five machines with etcd installed.
const MIN_FREE_MB: u64 = 900;
const OBSTACLES: &str = include_str!("check/obstacles.sh");
const OBSTACLE_LABELS: [&str; 7] =
    ["container", "namespaces", "user IDs", "packages", "network", "overlay", "cgroup"];
const OTHER_FOLDER_WITHOUT_ROOT: &str =
    "use a folder of yours on a local disk, such as --dir /var/tmp/my-practice";

/// The result of checking one requirement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Check {
    /// A one-word label.
    pub label: &'static str,
    pub verdict: Verdict,
    /// The result, in one sentence.
    pub message: String,
    /// Empty if the check passed.
    pub remedy: String,
    /// The packages that quorate offers to install.
    pub to_install: Vec<&'static str>,
}

/// The label of the check that reports existing machines.
pub const MACHINES_LABEL: &str = "machines";

/// Runs all checks on this computer.
#[must_use]
pub fn check(options: &Options) -> Vec<Check> {
    if let Some(unsupported) = check_platform(platform::CURRENT) {
        return vec![unsupported];
    }
    let lab_dir = LabDir::open(&options.dir);
    let settings = lab_dir.as_ref().and_then(LabDir::settings);
    let release = options.release.or(settings.as_ref().map(|s| s.release)).unwrap_or_default();
    let subnet =
        options.subnet.or(settings.as_ref().map(|s| s.subnet)).unwrap_or(super::DEFAULT_SUBNET);
    let built = lab_dir.as_ref().is_some_and(|p| super::image::is_built(p, release));
    // Running machines already have their inotify instances.
    let running = |status: &super::Status| status.state == super::State::Running;
    let statuses = super::status(options).unwrap_or_default();
    let running = statuses.iter().filter(|status| running(status)).count();
    let named = options.course.as_ref().map(|course| course.names.len()).filter(|named| *named > 0);
    let to_boot = options.machines.or(settings.as_ref().map(|s| s.machines)).or(named).unwrap_or(5);
    let to_boot = to_boot.saturating_sub(running);
    let bridge = lab_dir.map(|p| network::bridge_name(&p)).unwrap_or_default();
    let machines = ok(MACHINES_LABEL, format!("{running} of {} are running", statuses.len()));
    let machines = (!statuses.is_empty()).then_some(machines);
    let mode = Mode::of(options);
    let mut checks = obstacles(mode);
    checks.extend([
        check_root(mode, Path::new("/usr/bin/sudo").exists()),
        check_packages(mode, &tools::missing_tools(mode)),
        check_disk_space(&options.dir, built),
        check_file_system(mode, &options.dir),
        check_overlayfs(&read("/proc/filesystems"), &kernel_modules()),
        check_cgroups(&read("/proc/filesystems")),
        check_inotify(
            &read("/proc/sys/fs/inotify/max_user_instances"),
            inotify_instances_in_use(),
            to_boot,
        ),
    ]);
    if mode == Mode::Rootless {
        checks.extend(check_writable(&options.dir));
    } else {
        // Without root, the machines' network is in a namespace, where nothing else interferes.
        checks.extend([
            check_subnet(network::conflicting_interface(subnet, &bridge), &subnet.to_string()),
            check_firewall(
                &read("/proc/sys/net/bridge/bridge-nf-call-iptables"),
                forward_policy().as_deref(),
            ),
        ]);
    }
    let routes = command::run("ip", &["route", "show", "default"]);
    // Without `ip`, the route is unknown, and the missing package is reported above.
    if built || routes.is_ok() {
        checks.push(check_network(built, release, &routes.unwrap_or_default()));
    }
    checks.extend(machines);
    checks
}

/// Fails where no machines can run at all, which makes the other checks pointless.
#[must_use]
pub fn check_platform(platform: &dyn Platform) -> Option<Check> {
    let remedy = "run quorate inside one Linux virtual machine, with Debian or Ubuntu; it has room \
                  for all practice machines";
    let unsupported = || problem("system", Verdict::Wrong, "practice machines need Linux", remedy);
    platform.containers().is_none().then(unsupported)
}

/// Tries what the machines will need of the kernel. Inside the namespace, that has been done.
fn obstacles(mode: Mode) -> Vec<Check> {
    if namespace::owner().is_some() {
        return Vec::new();
    }
    let kind = if mode == Mode::Rootless { "rootless" } else { "root" };
    let lines = command::run("sh", &["-c", OBSTACLES, "obstacles.sh", kind]).unwrap_or_default();
    lines.lines().filter_map(parse_obstacle).collect()
}

fn parse_obstacle(line: &str) -> Option<Check> {
    let (label, rest) = line.split_once('|')?;
    let (message, remedy) = rest.rsplit_once('|')?;
    let label = OBSTACLE_LABELS.into_iter().find(|known| *known == label).unwrap_or("system");
    Some(problem(label, Verdict::Wrong, sanitize::line(message.as_bytes()), remedy))
}

fn ok(label: &'static str, message: impl Into<String>) -> Check {
    Check {
        label,
        verdict: Verdict::Ok,
        message: message.into(),
        remedy: String::new(),
        to_install: Vec::new(),
    }
}

fn problem(
    label: &'static str,
    verdict: Verdict,
    message: impl Into<String>,
    remedy: impl Into<String>,
) -> Check {
    Check { label, verdict, message: message.into(), remedy: remedy.into(), to_install: Vec::new() }
}

fn read(path: &str) -> String {
    fs::read_to_string(path).unwrap_or_default()
}

fn check_root(mode: Mode, sudo: bool) -> Check {
    let uses = "for the machines and their network";
    match (mode, sudo) {
        (Mode::Root, _) => ok("root", format!("you are root; needed {uses}")),
        (Mode::Rootless, _) => ok("root", "not needed: the machines run in a user namespace"),
        (Mode::Sudo, true) => {
            problem("root", Verdict::Look, format!("sudo asks once, {uses}"), "sudo will ask")
        }
        (Mode::Sudo, false) => {
            let message = "these machines were built with root, and sudo is not installed";
            let remedy = "for machines that need no root, run `quorate practice --without-root`";
            problem("root", Verdict::Wrong, message, remedy)
        }
    }
}

fn check_packages(mode: Mode, missing: &[tools::Package]) -> Check {
    if missing.is_empty() {
        return ok("packages", "everything needed is installed");
    }
    let names: Vec<_> = missing.iter().map(|p| p.name).collect();
    let (verdict, action) = match mode {
        Mode::Rootless => (Verdict::Wrong, "ask an administrator to run"),
        Mode::Root | Mode::Sudo => (Verdict::Look, "quorate asks, then runs"),
    };
    let remedy = format!("{action}: apt-get install {}", names.join(" "));
    let check =
        problem("packages", verdict, format!("not installed: {}", names.join(", ")), remedy);
    if verdict == Verdict::Look { Check { to_install: names, ..check } } else { check }
}

fn check_writable(dir: &Path) -> Option<Check> {
    let parent = existing_ancestor(dir);
    rustix::fs::access(parent, rustix::fs::Access::WRITE_OK).err()?;
    let message = format!("you cannot write to {}", parent.display());
    Some(problem("folder", Verdict::Wrong, message, OTHER_FOLDER_WITHOUT_ROOT))
}

/// Returns `dir` if it exists, or else its nearest existing ancestor.
fn existing_ancestor(dir: &Path) -> &Path {
    dir.ancestors().find(|d| d.exists()).unwrap_or(Path::new("/"))
}

fn check_disk_space(dir: &Path, built: bool) -> Check {
    let Ok(stat) = rustix::fs::statvfs(existing_ancestor(dir)) else {
        let message = format!("cannot check {}", dir.display());
        return problem(
            "disk",
            Verdict::Wrong,
            message,
            "use another folder, such as --dir /srv/quorate",
        );
    };
    let free = stat.f_bavail.saturating_mul(stat.f_frsize) / 1_000_000;
    let needed = if built { MIN_FREE_MB / 2 } else { MIN_FREE_MB };
    let available =
        if free < 10_000 { format!("{free} MB") } else { format!("{} GB", free / 1_000) };
    let message = format!("needs {needed} MB; {available} free in {}", dir.display());
    if free >= needed {
        return ok("disk", message);
    }
    problem(
        "disk",
        Verdict::Wrong,
        message,
        "free some space, or use a folder on another disk: --dir",
    )
}

fn check_file_system(mode: Mode, dir: &Path) -> Check {
    let kind =
        platform::containers().and_then(|linux| linux.file_system_type(existing_ancestor(dir)));
    match kind.ok().and_then(unsupported_file_system) {
        None => ok("folder", format!("{} can be used for the machines' disks", dir.display())),
        Some(name) => problem(
            "folder",
            Verdict::Wrong,
            format!("{} is on {name}, which does not work for the machines' disks", dir.display()),
            match mode {
                Mode::Rootless => OTHER_FOLDER_WITHOUT_ROOT,
                Mode::Root | Mode::Sudo => {
                    "use a folder on a local disk, such as --dir /var/lib/quorate"
                }
            },
        ),
    }
}

/// Names the file system with this statfs(2) magic number if overlayfs cannot write to it. An upper
/// layer needs whiteouts, `d_type` and trusted attributes (kernel, filesystems/overlayfs.rst).
fn unsupported_file_system(magic: i64) -> Option<&'static str> {
    match magic {
        0x6969 => Some("NFS"),
        0x794c_7630 => Some("an overlay file system (a container?)"),
        0xff53_4d42 | 0xfe53_4d42 | 0x517b => Some("a Windows share"),
        0x0102_1997 => Some("a folder shared by the virtual machine's host (9p)"),
        0x6573_5546 => Some("a FUSE file system"),
        0x4d44 => Some("FAT"),
        _ => None,
    }
}

fn kernel_modules() -> String {
    let release = rustix::system::uname().release().to_string_lossy().into_owned();
    read(&format!("/lib/modules/{release}/modules.dep"))
}

fn check_overlayfs(file_systems: &str, modules: &str) -> Check {
    if file_systems.lines().any(|l| l.ends_with("\toverlay")) || modules.contains("/overlay.ko") {
        return ok("overlay", "the kernel supports overlayfs");
    }
    let remedy = "boot a kernel with CONFIG_OVERLAY_FS, such as Debian's or Ubuntu's";
    problem("overlay", Verdict::Wrong, "the kernel does not support overlayfs", remedy)
}

fn check_cgroups(file_systems: &str) -> Check {
    if file_systems.lines().any(|l| l.ends_with("\tcgroup2")) {
        return ok("groups", "the kernel supports cgroup v2");
    }
    let remedy = "boot kernel 4.5 or later, such as Debian's or Ubuntu's";
    problem("groups", Verdict::Wrong, "the kernel does not support cgroup v2", remedy)
}

/// Counts the inotify instances of all processes that this user can inspect.
fn inotify_instances_in_use() -> usize {
    let folders = fs::read_dir("/proc").into_iter().flatten().flatten();
    let open = folders.filter_map(|process| fs::read_dir(process.path().join("fd")).ok());
    let is_inotify = |file: &fs::DirEntry| {
        fs::read_link(file.path()).is_ok_and(|to| to.as_os_str() == "anon_inode:inotify")
    };
    open.flat_map(|files| files.flatten().filter(is_inotify)).count()
}

/// systemd and its services use seven inotify instances per machine, and fail to start without
/// them. All count against the user who starts them, whose default limit is 128 (inotify(7)).
fn check_inotify(limit: &str, used: usize, machines: usize) -> Check {
    let needed = machines * 7;
    let Ok(limit) = limit.trim().parse::<usize>() else {
        return ok("watches", "no limit in this kernel");
    };
    let available = limit.saturating_sub(used);
    if available >= needed {
        return ok("watches", format!("needs {needed} inotify instances; {available} are free"));
    }
    let message = format!(
        "{machines} machines need {needed} inotify instances; only {available} of {limit} are \
                 free"
    );
    let remedy =
        format!("as root, run: sysctl fs.inotify.max_user_instances={}", (used + needed) * 2);
    problem("watches", Verdict::Wrong, message, remedy)
}

fn check_subnet(conflict: Option<String>, subnet: &str) -> Check {
    match conflict {
        None => ok("addresses", format!("{subnet}/24 is free")),
        Some(interface) => problem(
            "addresses",
            Verdict::Wrong,
            format!("{subnet}/24 is already in use on {interface}"),
            "use another network, such as --subnet 10.99.30.0",
        ),
    }
}

/// Returns the iptables FORWARD chain, if the caller is allowed to read it.
fn forward_policy() -> Option<String> {
    command::run("/usr/sbin/iptables", &["-S", "FORWARD"]).ok()
}

/// Docker sets FORWARD to DROP, and `br_netfilter` applies that even inside one bridge.
fn check_firewall(bridged: &str, policy: Option<&str>) -> Check {
    let remedy = "to allow it: iptables -I FORWARD -i qrt-+ -o qrt-+ -j ACCEPT";
    match (bridged.trim(), policy) {
        ("1", Some(p)) if p.contains("-P FORWARD DROP") && !p.contains("-i qrt-+ -o qrt-+") => {
            let message = "this computer's firewall (Docker's FORWARD DROP) blocks traffic between \
                        the machines";
            problem("firewall", Verdict::Wrong, message, remedy)
        }
        // An unknown policy passes: either iptables is not installed, or the caller is not root.
        _ => ok("firewall", "the machines can reach each other"),
    }
}

fn check_network(built: bool, release: Release, routes: &str) -> Check {
    if built {
        return ok(
            "network",
            format!("not needed: the {} image is already built", release.title()),
        );
    }
    if routes.trim().is_empty() {
        let remedy = "connect this computer once; after that, practice works offline";
        let message = "this computer is offline, and the image is not built yet";
        return problem("network", Verdict::Wrong, message, remedy);
    }
    ok("network", "downloads 80 MB once, then works offline")
}

/// Lists the commands that need root, each with its purpose, to show before sudo prompts.
#[must_use]
pub fn privileged_commands(options: &Options) -> Vec<(String, &'static str)> {
    let dir = options.dir.display();
    let install: Vec<_> = tools::missing_tools(Mode::Sudo).iter().map(|p| p.name).collect();
    let mut list = Vec::new();
    if !install.is_empty() {
        let command = format!("apt-get install {}", install.join(" "));
        list.push((command, "missing tools, if you agree"));
    }
    list.extend([
        (format!("mmdebstrap … {dir}/image/…"), "builds the image, once"),
        (format!("mount -t overlay … {dir}/machines/…"), "gives each machine its disk"),
        (
            "ip link add qrt-… type bridge".to_owned(),
            "their network: no route out, no firewall rules",
        ),
        ("systemd-nspawn -D … -b".to_owned(), "boots each machine"),
        (format!("rm -r {dir}"), "on `quorate practice delete`; nothing is left"),
    ]);
    list
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_problem_has_a_remedy() {
        let drop = "-P FORWARD DROP\n-A FORWARD -j DOCKER-USER\n";
        let accept = "-P FORWARD DROP\n-A FORWARD -i qrt-+ -o qrt-+ -j ACCEPT";
        let cases = [
            (check_root(Mode::Root, true), Verdict::Ok),
            (check_root(Mode::Sudo, true), Verdict::Look),
            (check_root(Mode::Sudo, false), Verdict::Wrong),
            (check_root(Mode::Rootless, false), Verdict::Ok),
            (check_packages(Mode::Root, &[]), Verdict::Ok),
            (check_overlayfs("nodev\tproc\nnodev\toverlay\n", ""), Verdict::Ok),
            (
                check_overlayfs("nodev\tproc\n", "kernel/fs/overlayfs/overlay.ko.xz: \n"),
                Verdict::Ok,
            ),
            (check_overlayfs("nodev\tproc\n", ""), Verdict::Wrong),
            (check_cgroups("nodev\tcgroup2\n"), Verdict::Ok),
            (check_cgroups("nodev\tcgroup\n"), Verdict::Wrong),
            (check_inotify("128\n", 40, 5), Verdict::Ok),
            (check_inotify("128\n", 126, 0), Verdict::Ok),
            (check_inotify("128\n", 94, 5), Verdict::Wrong),
            (check_inotify("", 94, 5), Verdict::Ok),
            (check_subnet(Some("wg0".to_owned()), "198.18.30.0"), Verdict::Wrong),
            (check_firewall("1\n", Some(drop)), Verdict::Wrong),
            (check_firewall("1\n", Some(accept)), Verdict::Ok),
            (check_firewall("1\n", None), Verdict::Ok),
            (check_firewall("0\n", Some(drop)), Verdict::Ok),
            (check_firewall("", Some(drop)), Verdict::Ok),
            (check_network(true, Release::Bookworm, ""), Verdict::Ok),
            (check_network(false, Release::Bookworm, ""), Verdict::Wrong),
            (
                check_network(false, Release::Bookworm, "default via 192.0.2.1 dev eth0"),
                Verdict::Ok,
            ),
        ];
        for (check, verdict) in cases {
            assert_eq!(check.verdict, verdict, "{check:?}");
            assert_eq!(check.remedy.is_empty(), verdict == Verdict::Ok, "{check:?}");
        }
    }

    #[test]
    fn only_root_installs_missing_packages() {
        let missing = &tools::required_tools(Mode::Rootless).take(1).collect::<Vec<_>>();
        assert_eq!(check_packages(Mode::Sudo, missing).verdict, Verdict::Look);
        let check = check_packages(Mode::Rootless, missing);
        assert_eq!(check.verdict, Verdict::Wrong);
        assert_eq!(check.remedy, "ask an administrator to run: apt-get install mmdebstrap");
    }

    #[test]
    fn file_systems_without_overlays_are_named() {
        assert_eq!(unsupported_file_system(0x6969), Some("NFS"));
        assert_eq!(unsupported_file_system(0xef53), None);
    }
}
