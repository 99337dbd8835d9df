//! The first lab on the computers that students have.

use std::{fs, os::unix::fs::MetadataExt, process::Command, time::Duration};

use super::rootless::SHUTDOWN_WITNESS;
use crate::{
    speed,
    support::{
        computer::{
            Build::{Prebuilt, Source},
            Computer, Kind,
            System::{Booted, Userland},
        },
        fixture::{self, Fixture},
        lab::{Lab, program, wait_within},
        run::RunOutput,
        user::output_of,
    },
};

#[derive(Clone, Copy)]
pub(crate) struct Line {
    pub(crate) name: &'static str,
    kind: Kind,
    /// Runs before `scripts/try`.
    prepare: fn(&Computer),
    /// Runs while the cluster is up.
    meanwhile: fn(&mut Computer),
}

const DEBIAN_13: Kind = Kind { system: Userland, build: Prebuilt, has_sudo: true, engine: None };
const PODMAN: Kind = Kind { engine: Some("podman"), ..DEBIAN_13 };
const LAPTOP: Kind = Kind { system: Booted, ..DEBIAN_13 };

#[rustfmt::skip]
pub(crate) const TABLE: [Line; 8] = [
    line("debian_13", DEBIAN_13, nothing, obstacles_are_found),
    line("debian_13_from_source", Kind { build: Source, ..DEBIAN_13 }, ssh_is_installed, the_tests_pass),
    line("podman", PODMAN, a_way_is_named_without_an_engine, the_container_keeps_the_work),
    line("podman_from_source", Kind { build: Source, ..PODMAN }, nothing, the_container_keeps_the_work),
    line("docker", Kind { engine: Some("docker"), ..DEBIAN_13 }, nothing, the_container_keeps_the_work),
    line("laptop_with_sudo", LAPTOP, nothing, systemd_is_slow_and_the_computer_goes_off),
    line("laptop_without_sudo", Kind { has_sudo: false, ..LAPTOP }, nothing, the_computer_goes_off),
    line("laptop_with_ufw_and_docker", LAPTOP, the_firewalls_advice_is_followed, |_| ()),
];

const fn line(
    name: &'static str,
    kind: Kind,
    prepare: fn(&Computer),
    meanwhile: fn(&mut Computer),
) -> Line {
    Line { name, kind, prepare, meanwhile }
}

fn nothing(_: &Computer) {}

impl Line {
    pub(crate) fn fixture(self) -> Fixture {
        match self.name {
            "debian_13" => fixture::nothing(),
            "laptop_with_sudo" | "laptop_without_sudo" => fixture::nothing().timed().long(),
            _ => fixture::nothing().long(),
        }
    }
}

const TRY: &str = "scripts/try --machines 3";
const CONTINUE: &str = "quorate practice --plain --yes";
/// Prints whatever is left of practice machines.
const TRACES: &str = "grep -e /quorate/ -e nspawn /proc/mounts
    ps --deselect --pid 1 -o args | grep -E '^(systemd-nspawn|/usr/bin/etcd|/sbin/init$)|practice-keepe[r]|hold-networ[k]'
    ip -o link | grep -e qrt- -e vb-q
    find /run/systemd/nspawn /run/systemd/transient /sys/fs/cgroup -name 'q??????-*' -o -name 'quorate-q*'
    ls -d /var/lib/quorate /home/student/.local/share/quorate/practice";

pub(crate) fn the_labs_whole_life(lab: &Lab, line: Line) {
    let mut computer = Computer::start(lab, line.kind);
    (line.prepare)(&computer);
    let tried = computer.sh(TRY);
    assert_table(&tried);
    let notice = tried.stderr.contains("That container is PRIVILEGED");
    assert_eq!(notice, line.kind.engine.is_some(), "{}", tried.stderr);
    assert_eq!(on_first(&computer, "etcdctl put note kept"), "OK");

    computer.sh("quorate practice new icc-etcd-2").assert_exit(0);
    continue_the_lab(&computer);
    assert_graceful(&mut computer, |computer| {
        computer.sh("quorate practice stop").assert_exit(0);
    });
    (line.meanwhile)(&mut computer);

    computer.sh("quorate practice delete --yes").assert_exit(0).assert_prints("nothing is left");
    computer.sh("quorate practice delete --yes").assert_exit(0).assert_prints("nothing to delete");
    if let Some(engine) = line.kind.engine {
        computer.sh("scripts/try remove").assert_exit(0);
        let listed = format!("{engine} ps -aq; {engine} images -aq; {engine} volume ls -q");
        assert_eq!(computer.as_root(&listed).assert_exit(0).stdout, "");
        assert_eq!(
            computer.sh("ls -d target ~/.local/state/quorate report.md").stdout,
            "report.md\n"
        );
    }
    assert_eq!(computer.as_root(TRACES).stdout, "");
}

#[track_caller]
fn assert_table(run: &RunOutput) {
    run.assert_exit(0).assert_prints("practice is healthy");
    assert_eq!(run.stdout.matches("| started | icc-etcd-").count(), 3, "{}", run.stdout);
}

#[track_caller]
fn continue_the_lab(computer: &Computer) {
    assert_table(&computer.sh(CONTINUE));
    assert_eq!(on_first(computer, "etcdctl get note --print-value-only"), "kept");
}

/// Returns the last line, since the message of the day comes first.
#[track_caller]
fn on_first(computer: &Computer, script: &str) -> String {
    let shell = computer.sh(&format!("quorate shell icc-etcd-1 practice <<<\"{script}\""));
    shell.assert_exit(0).stdout.lines().last().unwrap_or_default().to_owned()
}

/// Asserts that `stop` shuts the machines down, and that the lab continues afterwards.
#[track_caller]
fn assert_graceful(computer: &mut Computer, stop: impl FnOnce(&mut Computer)) {
    on_first(computer, SHUTDOWN_WITNESS);
    stop(computer);
    continue_the_lab(computer);
    on_first(computer, "rm /root/shut-down");
}

/// Runs the command that a refusal asks of root.
#[track_caller]
fn follow_advice(computer: &Computer, refusal: &RunOutput) {
    let advice = refusal.assert_exit(3).stderr.lines().find_map(|l| l.split_once("as root, run: "));
    computer.as_root(advice.expect("a command").1).assert_exit(0);
}

fn obstacles_are_found(computer: &mut Computer) {
    let other = "--machines 3 --dir /srv/other --subnet 198.18.31.0";
    let assert_refused = |computer: &Computer, problem: &str| {
        let refusal = computer.sh(&format!("quorate practice up --yes {other}"));
        refusal.assert_exit(3).assert_prints(problem);
        let before_the_build = computer.sh(&format!("scripts/try {other}"));
        before_the_build.assert_exit(3).assert_prints(problem);
        let has_built = ["Building", "Built"].map(|word| before_the_build.stdout.contains(word));
        assert_eq!(has_built, [false; 2], "{}", before_the_build.stdout);
        refusal
    };
    // The student has Podman, and scripts/try would use it.
    computer.as_root("rm /usr/bin/podman").assert_exit(0);

    computer.as_root("ip route add 198.18.0.0/16 dev tap0").assert_exit(0);
    assert_refused(computer, "198.18.31.0/24 is already in use on tap0");
    // A VPN's /1 route does not conflict. It stays for the rest of the test.
    computer
        .as_root("ip route del 198.18.0.0/16; ip route add 128.0.0.0/1 dev tap0")
        .assert_exit(0);

    computer.as_root("mv /usr/bin/apt-get /root").assert_exit(0);
    let refusal = assert_refused(computer, "practice machines need Debian or Ubuntu");
    assert!(!refusal.stderr.contains("missing"), "{}", refusal.stderr);
    computer.as_root("mv /root/apt-get /usr/bin").assert_exit(0);

    computer.sh("quorate practice stop").assert_exit(0);
    computer.as_root(": >/etc/machine-id").assert_exit(0);
    follow_advice(computer, &assert_refused(computer, "this computer has none in /etc/machine-id"));
    continue_the_lab(computer);
}

/// `quorate shell` runs it, and a minimal Debian lacks it.
fn ssh_is_installed(computer: &Computer) {
    computer
        .as_root("apt-get update && apt-get install -y --no-install-recommends openssh-client")
        .assert_exit(0);
}

fn the_tests_pass(computer: &mut Computer) {
    let run = computer.sh("scripts/test");
    run.assert_exit(0).assert_prints("all tests on machines but one");
}

fn a_way_is_named_without_an_engine(computer: &Computer) {
    computer.as_root("mv /usr/bin/podman /root").assert_exit(0);
    let refusal = computer.sh(TRY);
    refusal.assert_exit(3).assert_prints("install Docker or Podman, and run scripts/try again");
    assert!(!refusal.output().contains("apt"), "{}", refusal.output());
    computer.as_root("mv /root/podman /usr/bin").assert_exit(0);
}

fn the_container_keeps_the_work(computer: &mut Computer) {
    let engine = computer.kind.engine.expect("an engine");
    // The engine does this when the computer shuts down.
    assert_graceful(computer, |computer| {
        computer.as_root(&format!("{engine} stop quorate-1234")).assert_exit(0);
    });
    assert_graceful(computer, |computer| {
        computer.sh("echo 'RUN touch /tmp/updated' >>.devcontainer/Dockerfile").assert_exit(0);
        assert_table(&computer.sh(TRY));
        computer.as_root(&format!("{engine} exec quorate-1234 ls /tmp/updated")).assert_exit(0);
    });
    let report = "quorate report last -o report.md && test -O report.md && cat report.md";
    computer.sh(report).assert_exit(0).assert_prints("icc-etcd-2");
    let elsewhere = computer.sh("cd / && quorate status practice");
    elsewhere.assert_exit(0).assert_prints("reads and writes files in /home/student/");
    // This computer has no Rust. `tests/try_script/install.rs` has one that can build.
    computer.sh("scripts/install ~/bin").assert_exit(0).assert_prints("for practice only");
    computer.sh("~/bin/quorate status practice").assert_exit(0);
    let again = computer.sh(TRY).assert_exit(0).output();
    assert!(!again.contains("PRIVILEGED") && !again.contains("container's image"), "{again}");
}

fn the_firewalls_advice_is_followed(computer: &Computer) {
    let switch_on = "ufw allow ssh && ufw --force enable && systemctl start docker";
    computer.as_root(switch_on).assert_exit(0);
    // Otherwise, scripts/try would use Docker.
    computer.as_root("mv /usr/bin/docker /root").assert_exit(0);
    follow_advice(computer, computer.sh(TRY).assert_prints("blocks traffic between the machines"));
}

fn systemd_is_slow_and_the_computer_goes_off(computer: &mut Computer) {
    let replace_systemd_run = |body: &str| {
        let file = "/usr/local/bin/systemd-run";
        computer.as_root(&format!("printf '#!/bin/sh\\n{body}\\n' >{file}; chmod +x {file}"));
    };
    computer.sh("quorate practice stop").assert_exit(0);
    replace_systemd_run("exec /usr/bin/systemd-run --property=NoSuchProperty=1 \"$@\"");
    let failure = computer.sh(CONTINUE);
    failure.assert_exit(1).assert_prints("systemd cannot start").assert_prints("NoSuchProperty");
    replace_systemd_run("sleep 10; exec /usr/bin/systemd-run \"$@\"");
    computer.sh("quorate practice up").assert_exit(0);
    computer.as_root("rm /usr/local/bin/systemd-run").assert_exit(0);
    the_computer_goes_off(computer);
}

fn the_computer_goes_off(computer: &mut Computer) {
    computer.as_root("rtcwake --mode mem --seconds 30").assert_exit(0);
    wait_within(Duration::from_mins(5), "the cluster is up after the sleep", || {
        computer.sh("quorate status practice").code == 0
    });

    computer.cut_power_and_boot();
    let without_machines = computer.reboot();
    continue_the_lab(computer);
    assert_graceful(computer, |computer| {
        let took = computer.reboot();
        println!("the shutdown took {took:.0?} with machines, and {without_machines:.0?} without");
        // systemd waits 90 s for processes that do not end.
        let delay = took.saturating_sub(without_machines);
        speed::record_time("delay of the shutdown", delay, Duration::from_secs(30));
    });
}

/// Delays sshd by 75 s at each boot, and writes to the console meanwhile.
pub(super) const SLOW_BOOT: &str = "cat >/etc/systemd/system/slow.service <<'UNIT'
[Unit]
Before=ssh.service
[Service]
Type=oneshot
StandardOutput=journal+console
ExecStart=sh -c 'for step in 1 2 3; do sleep 25; echo progress; done'
[Install]
WantedBy=multi-user.target
UNIT
systemctl enable slow.service
";

pub(crate) fn a_machine_that_boots_slowly_is_awaited(lab: &Lab) {
    lab.run_on("icc-etcd-1", SLOW_BOOT);
    lab.practice(&["stop"]).assert_exit(0);
    assert!(lab.practice(&["up", "--yes"]).assert_exit(0).elapsed > Duration::from_secs(75));
}

pub(crate) fn scripts_get_more_time_where_a_login_is_slow(lab: &Lab) {
    let slow_enable = "printf '#!/bin/sh\\n[ $1 != enable ] || sleep 21; exec /bin/systemctl \"$@\"\\n' >/usr/local/bin/systemctl";
    let slow_login = "echo 'sleep 3' >/root/.ssh/rc";
    lab.run_on(
        "icc-etcd-1",
        &format!("{slow_enable}; chmod +x /usr/local/bin/systemctl; {slow_login}\n"),
    );
    let run = lab.quorate(&["up", &lab.file(), "--plain", "--yes"]);
    assert!(run.assert_exit(0).elapsed > Duration::from_secs(21));
    assert!(!run.output().contains("not finished"), "{}", run.output());
}

pub(crate) fn the_advice_opens_each_iptables_backend_that_drops(_: &Lab) {
    let check = concat!(env!("CARGO_MANIFEST_DIR"), "/src/runtime/practice/check/computer.sh");
    let (nft, legacy) = ("iptables-nft", "iptables-legacy");
    for backends in [&[nft][..], &[legacy], &[nft, legacy]] {
        let mut script = Command::new("unshare");
        script.args(["--net", "--mount", "sh", "-c", include_str!("forward_drop.sh"), "sh", check]);
        let run = output_of(script.args(backends));
        let expected = format!("reached\nblocked\n{}\nreached\n", backends.join("\n"));
        assert_eq!(run.assert_exit(0).stdout, expected, "{}", run.stderr);
    }
}

pub(crate) fn a_machine_does_not_inherit_the_users_umask(lab: &Lab) {
    let node = "icc-etcd-1";
    let mut new = lab.isolated_command();
    new.args(["sh", "-c", "umask 077; exec \"$@\"", "sh"]).arg(program());
    output_of(new.args(["practice", "new", node, "--dir"]).arg(lab.dir())).assert_exit(0);

    let folder = fs::metadata(lab.dir().join("machines").join(node)).expect("its folder");
    assert_eq!(folder.mode() & 0o777, 0o755);
    lab.run_on(node, "runuser -u nobody cat /etc/hosts\n");
}
