//! Practice machines for a user without sudo, and computers on which no machine can run.

use std::{fs, path::Path, process::Command, time::Duration};

use quorate::logic::training::course::Course;

use super::computers::SLOW_BOOT;
use crate::{
    shared::session::{Session, isolation},
    support::{
        cgroup,
        lab::{Lab, program, wait_until},
        screen::{DOWN, LEFT, RIGHT},
        user::{User, output_of},
    },
    tui::{exercises, guided},
};

/// Longer than it takes to build an image on a slow computer.
const BUILDING: u32 = 30;
const OWN_DIR: &str = ".local/share/quorate/practice";

pub(crate) fn a_user_without_sudo_builds_breaks_repairs_and_deletes_a_cluster(lab: &Lab) {
    let user = User::create(lab);
    let mut session = user.terminal("quorate");
    session.wait_for("not needed: the machines run in a user namespace");
    assert!(!session.text().contains('✗'), "{}", session.text());
    quit(session);

    let mut session =
        user.terminal(&format!("quorate practice --machines 3 --subnet {}", lab.subnet()));
    set_up_cluster(&mut session);
    let network = |process: &str| fs::read_link(format!("/proc/{process}/ns/net")).expect("a link");
    assert_eq!(network(&session.pid.to_string()), network("self"), "real servers are in reach");
    inject(&mut session, "Lose a member's data");
    session.wait_for("is down. Writes still work");
    quit(session);

    let mut session = user.terminal("quorate");
    session.wait_for("2 of 3 up");
    quit(session);
    user.sh("quorate status practice").assert_exit(4).assert_prints("is down.");
    repair(&user);
    user.sh("quorate check practice --plain").assert_healthy();
    assert_real_machines(&user);

    // This joins the namespaces of the running machines. After a stop, they are new.
    user.sh("quorate practice new icc-etcd-2").assert_exit(0);
    repair(&user);
    let holder = user.sh(&format!("pgrep -u {} -f 'practice hold-networ[k]'", user.name));
    user.sh(&format!("kill -KILL {}", holder.assert_exit(0).stdout)).assert_exit(0);
    wait_until("the machines have lost their network", || {
        user.sh("quorate practice status").stdout.matches("broken").count() == 3
    });
    repair(&user);
    let dir = user.home.join(OWN_DIR);
    let as_root = lab.quorate(&["practice", "stop", "--dir", &dir.to_string_lossy()]);
    as_root.assert_exit(1).assert_prints("run without root; run the same command as user");
    assert!(!user.sh(&format!("find {OWN_DIR} -prune -perm 700")).stdout.is_empty(), "private");
    on_first(&user, SHUTDOWN_WITNESS);
    user.sh("quorate practice stop").assert_exit(0);
    wait_until("no process is left", || !user.has_processes());
    user.sh("quorate status practice").assert_exit(1).assert_prints("switched off");
    repair(&user);
    assert_eq!(on_first(&user, "ls /root/shut-down"), "/root/shut-down", "a stop is graceful");

    user.sh("quorate practice delete").assert_exit(0).assert_prints("nothing is left");
    wait_until("no process is left", || !user.has_processes());
    assert_eq!(user.cgroups(), Vec::<&Path>::new());
    assert!(!dir.exists());
    user.sh("quorate practice delete").assert_exit(0).assert_prints("nothing to delete");
}

pub(crate) fn every_exercise_that_is_offered_works_without_root(lab: &Lab) {
    let user = User::create(lab);
    let set_up = format!("quorate practice --plain --yes --machines 3 --subnet {}", lab.subnet());
    user.sh(&set_up).assert_exit(0);
    let version = Some(lab.release().etcd());
    let offered: Vec<_> =
        Course::built_in().exercises.iter().filter(|e| e.works_with(false, version)).collect();
    exercises::do_all(&|| exercises::open_known(user.terminal("quorate")), &offered);
    user.sh("quorate practice delete").assert_exit(0);
}

pub(crate) fn a_rejoin_and_a_restore_are_done_by_hand_without_root(lab: &Lab) {
    let user = User::create(lab);
    let mut session =
        user.terminal(&format!("quorate practice --machines 3 --subnet {}", lab.subnet()));
    set_up_cluster(&mut session);
    quit(session);
    let inspect = |node: &str, script: &str| {
        user.sh(&format!("quorate shell {node} practice <<'END'\n{script}\nEND")).code == 0
    };
    assert!(inspect("icc-etcd-3", guided::LOSE_DATA));
    guided::rejoin_by_hand(&mut user.terminal("quorate up practice"), &inspect);

    on_first(&user, "etcdctl put note kept-value");
    let snapshot = guided::backup_path(&user.sh("quorate backup practice --json"));
    on_first(&user, "etcdctl put note lost-value");
    let restore = format!("quorate restore {snapshot} practice");
    guided::restore_by_hand(&mut user.terminal(&restore), &inspect);
    user.sh("quorate practice delete").assert_exit(0);
}

pub(crate) fn a_slow_boot_is_awaited_without_root(lab: &Lab) {
    let user = User::create(lab);
    let (subnet, release) = (lab.subnet(), lab.release().code_name());
    let up =
        format!("quorate practice up --yes --machines 3 --subnet {subnet} --release {release}");
    user.sh(&up).assert_exit(0);
    user.sh(&format!("quorate shell icc-etcd-1 practice <<'END'\n{SLOW_BOOT}END")).assert_exit(0);
    user.sh("quorate practice stop").assert_exit(0);

    assert!(user.sh(&up).assert_exit(0).elapsed > Duration::from_secs(75));
    let console = user.sh(&format!("cat {OWN_DIR}/machines/icc-etcd-2/console.log"));
    console.assert_prints("Reached target");
    user.sh("quorate practice delete").assert_exit(0);
}

/// Leaves a file if the machine stops its units before it goes off.
pub(super) const SHUTDOWN_WITNESS: &str =
    "systemd-run -q --remain-after-exit -p ExecStop='/bin/touch /root/shut-down' true";

fn set_up_cluster(session: &mut Session) {
    session.answer("Enter practice", "\r");
    session.answer("Build practice machines?", "\r");
    session.answer("Enter continue without a name", "\r");
    session.wait_longer("Ready. Press Enter", BUILDING);
    session.press("\r");
    session.wait_for("Enter guided");
    session.choose(LEFT, "Enter run all");
    session.press("\r");
    session.wait_longer("Your cluster is up.", 9);
}

fn inject(session: &mut Session, fault: &str) {
    session.pick(RIGHT, "Break something");
    session.wait_for(fault);
    assert!(!session.text().contains("Fill a disk"), "it needs root:\n{}", session.text());
    session.choose(DOWN, &format!("▸ {fault}"));
    session.press("\r");
}

fn quit(mut session: Session) {
    session.press("q");
    session.wait_for_exit();
}

fn repair(user: &User) {
    user.sh("quorate up practice --plain --yes")
        .assert_exit(0)
        .assert_prints("practice is healthy");
}

fn try_on_first(user: &User, script: &str) -> (i32, String) {
    let shell = user.sh(&format!("quorate shell icc-etcd-1 practice <<'END'\n{script}\nEND"));
    // The message of the day comes first.
    (shell.code, shell.stdout.lines().last().unwrap_or_default().to_owned())
}

fn on_first(user: &User, script: &str) -> String {
    let (code, last_line) = try_on_first(user, script);
    assert_eq!(code, 0, "{script}: {last_line}");
    last_line
}

/// The machines have their own name and users, no failed unit, and can reboot.
fn assert_real_machines(user: &User) {
    assert_eq!(on_first(user, "hostname"), "icc-etcd-1");
    assert_eq!(on_first(user, "ps -o user= -C etcd"), "etcd");
    let boot_id = "cat /proc/sys/kernel/random/boot_id";
    let before = on_first(user, boot_id);
    try_on_first(user, "reboot");
    wait_until("the reboot", || matches!(try_on_first(user, boot_id), (0, id) if id != before));
    wait_until("its member is back", || user.sh("quorate status practice").code == 0);
    assert_eq!(on_first(user, "systemctl is-system-running --wait"), "running");
}

pub(crate) fn sudo_is_used_if_it_is_available_and_wanted(lab: &Lab) {
    let user = User::create(lab);
    let assert_shows = |option: &str, text: &str| {
        let command = format!("quorate practice --dir {}/lab {option}", user.home.display());
        user.terminal(&command).wait_for(text);
    };
    assert_shows("", "not needed: the machines run in a user namespace");
    output_of(Command::new("usermod").args(["-a", "-G", "sudo", &user.name])).assert_exit(0);
    assert_shows("", "sudo asks once");
    assert_shows("--without-root", "not needed: the machines run in a user namespace");
}

pub(crate) fn what_is_missing_is_named_before_any_download(lab: &Lab) {
    let mut user = User::create(lab);
    copy_scripts(&user.home.join("clone"));
    // `wrapper` is a script for root, which runs its arguments on a computer that lacks something.
    // `prefix` does the same as the user.
    let assert_refused = |user: &User, wrapper: &str, prefix: &str, texts: &[&str]| {
        for (command, demo) in
            [("quorate practice --plain --yes", "quorate demo"), ("clone/scripts/try", "try demo")]
        {
            let mut unshare = Command::new("unshare");
            unshare.args(["--mount", "sh", "-ec", &format!("{wrapper}\nexec sh \"$@\""), "sh"]);
            let refusal = output_of(unshare.args(user.sh_args(&format!("{prefix} {command}"))));
            refusal.assert_exit(3).assert_prints(demo);
            for text in texts {
                refusal.assert_prints(text);
            }
            assert!(!user.home.join(OWN_DIR).exists(), "{command} created nothing");
        }
    };
    // The limit applies only inside this namespace.
    let no_namespaces = "unshare --map-current-user --keep-caps sh -ec \
        'echo 0 >/proc/sys/user/max_user_namespaces; exec setpriv --inh-caps=-all \"$@\"' sh";
    let texts = ["user namespaces are switched off", "sysctl user.max_user_namespaces="];
    assert_refused(&user, "", no_namespaces, &texts);
    // Container runtimes hide parts of /proc like this.
    let container = "mount --bind /dev/null /proc/cmdline";
    assert_refused(&user, container, "", &["cannot mount its own /proc", "not a container"]);
    user.sh("quorate practice up --dir /var/lib/not-mine")
        .assert_exit(3)
        .assert_prints("you cannot write to /var/lib");

    user.is_delegated = false;
    user.remove_subordinate_ids();
    let texts = ["ask an administrator to run: usermod --add-subuids", "no systemd user instance"];
    assert_refused(&user, "", "", &texts);

    let mut session = user.terminal("quorate");
    for text in texts.into_iter().chain(["choose \"Watch a recorded run\""]) {
        session.wait_for(text);
    }
    session.press("\r");
    session.wait_for("Not yet: you need 65536 IDs");
    assert!(!user.home.join(OWN_DIR).exists());
}

/// Copies what `scripts/try` runs before it builds, since the user may not be able to read this clone.
fn copy_scripts(to: &Path) {
    fs::create_dir(to).expect("a folder");
    let mut copy = Command::new("cp");
    copy.args(["-r", "--parents", "Cargo.toml", "scripts", "src/runtime/practice"]).arg(to);
    output_of(copy.current_dir(env!("CARGO_MANIFEST_DIR"))).assert_exit(0);
    output_of(Command::new("chmod").args(["-R", "a+rX"]).arg(to)).assert_exit(0);
}

pub(crate) fn root_in_a_container_is_refused_before_any_download(lab: &Lab) {
    let try_script = Path::new(env!("CARGO_MANIFEST_DIR")).join("scripts/try");
    let group = cgroup::path("quorate-test-shared");
    fs::create_dir_all(&group).expect("a cgroup");
    let no_capability = r#"exec setpriv --bounding-set=-sys_admin "$@""#;
    // The new /run hides this computer's systemd, which would create the cgroups.
    let read_only = r#"mount -t tmpfs tmpfs /run
        for point in $(findmnt -n -l -t cgroup2 -o TARGET); do mount -o remount,bind,ro "$point"; done
        exec "$@""#;
    // Without a cgroup namespace, container runtimes mount only the container's own cgroup.
    let shared = r#"mount -t tmpfs tmpfs /run
        point=$(findmnt -n -f -t cgroup2 -o TARGET)
        mount --bind "$point/quorate-test-shared" "$point"
        exec "$@""#;
    for (container, problem) in [
        (no_capability, "container: even root cannot mount disks or create networks here"),
        (read_only, "container: the cgroups are read-only here"),
        (
            r#"exec unshare --map-root-user "$@""#,
            "container: root is only the root of a user namespace",
        ),
        (shared, "shares its host's cgroup namespace; start it with --cgroupns=private"),
    ] {
        for (program, args) in [(&program(), &["practice", "up"][..]), (&try_script, &[])] {
            let mut command = isolation::command("unshare", lab.state());
            command.args(["--mount", "sh", "-ec", container, "sh"]).arg(program).args(args);
            command.args(["--subnet", &lab.subnet(), "--dir"]).arg(lab.dir());
            let refusal = output_of(&mut command);
            refusal.assert_exit(3).assert_prints(problem).assert_prints("watch a recorded run");
            assert!(!lab.dir().exists());
        }
    }
    cgroup::remove(&group);
    lab.practice(&["up", "--without-root"]).assert_exit(2).assert_prints("as another user");
}

pub(crate) fn a_user_is_told_that_machines_belong_to_root(lab: &Lab) {
    let (user, dir) = (User::create(lab), lab.dir().display());
    // If the tests run through sudo, the machines belong to that user.
    let owner = std::env::var("SUDO_UID").ok().filter(|uid| uid != "0");
    let owner = owner.map_or_else(|| "root".to_owned(), |uid| format!("user {uid}"));
    let sentence =
        format!("these machines belong to {owner}; for your own, run `quorate practice`");
    for command in ["check", "up", "status", "shell icc-etcd-1"] {
        user.sh(&format!("quorate {command} {dir}")).assert_exit(3).assert_prints(&sentence);
    }
    user.sh(&format!("quorate practice delete --dir {dir}"))
        .assert_exit(1)
        .assert_prints("belong to another user");

    let mut session = user.terminal(&format!("env QUORATE_PRACTICE_DIR={dir} quorate"));
    session.wait_for("machines without a cluster");
    session.pick(DOWN, "practice");
    session.wait_for(&sentence);
}

pub(crate) fn a_mirrors_login_reaches_its_own_file_but_not_sudo(lab: &Lab) {
    // Writes the files of a build, with its last argument as the source.
    const SUDO: &str = r#"#!/bin/sh
echo "$@" >>~/arguments
for source; do :; done
mkdir -p ~/lab; id -u >~/lab/.quorate-practice
echo "source = \"$source\"" >~/lab/cluster.toml
"#;
    let user = User::create(lab);
    output_of(Command::new("usermod").args(["-a", "-G", "sudo", &user.name])).assert_exit(0);
    user.sh(&format!("cat >~/sudo <<'END'\n{SUDO}END\nchmod +x ~/sudo")).assert_exit(0);

    let source = "http://jo:sesame@127.0.0.1:9";
    let options = format!("--dir ~/lab --etcd 3.6.17 --etcd-source {source}");
    user.sh(&format!("PATH=$HOME:$PATH quorate practice up {options}")).assert_exit(0);

    let arguments = user.sh("cat ~/arguments").stdout;
    assert!(arguments.contains("127.0.0.1:9") && !arguments.contains("sesame"), "{arguments}");
    user.sh("cat $(find ~/lab/mirror-login -perm 600) </dev/null").assert_prints(source);
}
