//! Each fault is one finding with its cause, and the printed remedy leads to a healthy cluster.

use std::{
    fs,
    process::Command,
    time::{Duration, Instant},
};

use quorate::logic::diagnose::LAST_START_LOG;

use crate::support::{
    firewall::Firewall,
    lab::{Lab, wait_until},
    releases::VERSION,
    run::RunOutput,
    scenario::{N1, N2, N3, Scenario},
    verdict::assert_agreement,
};

const DROP_IN: &str = "/etc/systemd/system/etcd.service.d/50-site.conf";
const RESTART: &str = "systemctl daemon-reload; systemctl restart --no-block etcd\n";

/// Repeats `check` until it prints `text`.
#[track_caller]
fn await_output(cluster: &Scenario<'_>, text: &str) -> RunOutput {
    let deadline = Instant::now() + Duration::from_mins(1);
    let check = loop {
        let check = cluster.run(&["check"]);
        if check.output().contains(text) || Instant::now() > deadline {
            break check;
        }
    };
    check.assert_prints(text);
    check
}

/// Like [`await_output`], and asserts that `check` then reports only one problem.
#[track_caller]
fn only_problem(cluster: &Scenario<'_>, text: &str) -> RunOutput {
    let check = await_output(cluster, text);
    assert_eq!(problems(&check), 1, "{}", check.output());
    check.assert_exit(1);
    assert_agreement(cluster.lab(), cluster.save());
    check
}

fn problems(run: &RunOutput) -> usize {
    let findings = run.stdout.lines().take_while(|line| !line.starts_with("✗ Not "));
    findings.filter(|line| line.starts_with("✗ ") && !line.starts_with("✗ practice ")).count()
}

/// Runs the command that a remedy gives for the third node.
fn follow_remedy(lab: &Lab, run: &RunOutput) {
    let remedy = run.stdout.lines().find_map(|line| line.strip_prefix("    to fix    "));
    let (_, command) = remedy.and_then(|text| text.rsplit_once(": ")).expect("a command");
    lab.run_on(N3, &format!("{command}\n"));
}

fn await_healthy(cluster: &Scenario<'_>) {
    wait_until("the cluster is healthy", || cluster.run(&["check"]).code == 0);
}

pub(crate) fn promise_14_a_fault_on_a_node_is_one_finding_whose_remedy_works(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let client = cluster.client();
    let member = "/var/lib/etcd/member";
    let read_only = format!("mount --bind {member} {member}; mount -o remount,bind,ro {member}");
    // On a busy machine, etcd can exit before journald has read its lines.
    let start_unobserved = "systemctl kill --signal STOP systemd-journald; systemctl start etcd\n\
                            systemctl kill --signal CONT systemd-journald\n";
    for (fault, finding) in [
        ("systemctl kill --signal STOP etcd\n".to_owned(), "is suspended"),
        (format!("chmod 700 /etc/etcd; {RESTART}"), "has no access to /etc/etcd."),
        (format!("systemctl stop etcd; {read_only}; {start_unobserved}"), "member is mounted ro"),
    ] {
        lab.run_on(N3, &fault);
        follow_remedy(lab, &only_problem(&cluster, finding));
        await_healthy(&cluster);
    }

    let hold = format!("systemd-run -q flock --no-fork {member}/snap/db sleep infinity");
    let await_lock = format!("while flock -n {member}/snap/db true; do sleep 0.1; done");
    lab.run_on(N3, &format!("systemctl stop etcd; {hold}; {await_lock}; {RESTART}"));
    let check = only_problem(&cluster, "waits for its database, which sleep (process ");
    let kill = check.stdout.split('`').find(|part| part.starts_with("kill ")).expect("a command");
    lab.run_on(N3, &format!("{kill}\n"));
    await_healthy(&cluster);

    // No rule knows this error, and `up` would fail in the same way.
    let setting = "Environment=ETCD_ELECTION_TIMEOUT=100";
    lab.run_on(N3, &format!("printf '[Service]\\n{setting}\\n' >{DROP_IN}; {RESTART}"));
    let check = only_problem(&cluster, "should be at least as 5 times as --heartbeat-interval");
    check.assert_prints(&format!("{DROP_IN} has {setting}"));
    assert!(!check.output().contains("quorate up"), "{}", check.output());
    cluster.run(&["up"]).assert_exit(1).assert_prints(&format!("{DROP_IN} has {setting}"));
    lab.run_on(N3, &format!("rm {DROP_IN}; {RESTART}"));
    await_healthy(&cluster);

    // The log that explains a stop has systemd's own lines, and none from an earlier start.
    lab.run_on(N3, "systemctl stop etcd\n");
    let log = lab.run_on(N3, LAST_START_LOG);
    assert!(log.contains("Stopped etcd") && !log.contains("at least as 5 times"), "{log}");
    lab.run_on(N3, "systemctl start etcd\n");
    await_healthy(&cluster);

    let routes = [N1, N2].map(|node| format!("ip route add {} dev docker0", lab.address(node)));
    lab.run_on(N3, &format!("{}{}\n", ADD_BRIDGE, routes.join("; ")));
    only_problem(&cluster, "icc-etcd-3 sends traffic for icc-etcd-1 and icc-etcd-2 to docker0");
    lab.run_on(N3, "ip link delete docker0\n");
    await_healthy(&cluster);
    cluster.assert_healthy(client);
}

const ADD_BRIDGE: &str = "ip link add docker0 type bridge; ip link set docker0 up\n";

pub(crate) fn what_surrounds_etcd_is_inspected_too(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let client = cluster.client();
    let restart = "systemctl reset-failed etcd; systemctl daemon-reload; systemctl restart etcd\n";
    let cover = "systemctl stop etcd; mount -t tmpfs -o size=3G tmpfs /var/lib/etcd\n";
    lab.run_on(N3, cover);
    follow_remedy(lab, &only_problem(&cluster, "the file system at /var/lib/etcd hides its data"));
    await_healthy(&cluster);

    let socket = "systemd-run -q -u old --socket-property ListenStream=2379 sleep infinity";
    lab.run_on(N3, &format!("systemctl stop etcd; {socket}\n"));
    only_problem(&cluster, "If nobody needs that old.socket, stop it");
    lab.run_on(N3, "systemctl stop old.socket old.service\n");
    cluster.run(&["up"]).assert_exit(0);

    let requires = format!("printf '[Unit]\\nRequires=disk.service\\n' >{DROP_IN}");
    lab.run_on(N3, &format!("systemctl stop etcd; {requires}; systemctl daemon-reload\n"));
    let check = only_problem(&cluster, "it requires disk.service, which does not exist");
    assert!(!check.output().contains("To repair: quorate up"), "{}", check.output());
    lab.run_on(N3, &format!("rm {DROP_IN}; systemctl daemon-reload\n"));
    cluster.run(&["up"]).assert_exit(0);

    lab.run_on(
        N3,
        "systemd-run -q -u copy -p Conflicts=etcd.service -p After=etcd.service sleep infinity\n",
    );
    only_problem(&cluster, "it conflicts with copy.service, which is active");
    lab.run_on(N3, "systemctl stop copy\n");
    cluster.run(&["up"]).assert_exit(0);

    // etcd reports this limit in the words that it uses for a damaged log.
    lab.run_on(N3, &format!("printf '[Service]\\nLimitFSIZE=1024\\n' >{DROP_IN}; {RESTART}"));
    only_problem(&cluster, "has LimitFSIZE=1024");
    lab.run_on(N3, &format!("rm {DROP_IN}; {restart}"));
    await_healthy(&cluster);

    // Between two restarts, the member answers.
    lab.run_on(N3, &format!("printf '[Service]\\nWatchdogSec=3\\n' >{DROP_IN}; {RESTART}"));
    let loops = "[ \"$(systemctl show etcd -p NRestarts --value)\" -ge 3 ]\n";
    wait_until("etcd keeps restarting", || lab.try_run_on(N3, loops).status.success());
    await_output(&cluster, "keeps restarting").assert_prints("has WatchdogSec=3");
    lab.run_on(N3, &format!("rm {DROP_IN}; {restart}"));
    await_healthy(&cluster);

    let first = lab.address(N1);
    lab.run_on(N3, &format!("ip address add {first}/32 dev lo\n"));
    only_problem(&cluster, "icc-etcd-3 has the same IP address as icc-etcd-1");
    lab.run_on(N3, &format!("ip address delete {first}/32 dev lo\n"));
    await_healthy(&cluster);

    let gateway = first.replace(".32", ".253");
    lab.run_on(N3, &format!("ip route add {first} via {gateway}\n"));
    only_problem(&cluster, &format!("the route to another member has the gateway {gateway}"));
    lab.run_on(N3, &format!("ip route delete {first}\n"));
    await_healthy(&cluster);
    cluster.assert_healthy(client);
}

pub(crate) fn up_is_recommended_where_it_repairs_the_fault(lab: &Lab) {
    let cluster = Scenario::prepared(lab);
    let repair = |finding: &str| {
        only_problem(&cluster, finding).assert_prints("To repair: quorate up");
        cluster.run(&["up"]).assert_exit(0);
    };

    for (fault, finding) in [
        ("systemctl mask etcd", "its unit is masked"),
        (
            "chown root: /var/lib/etcd/member/wal/*.wal",
            "has no access to /var/lib/etcd/member/wal/",
        ),
        ("ln -sf /srv/gone /etc/etcd/ca.pem", "ca.pem is a broken symbolic link"),
    ] {
        lab.run_on(N3, &format!("systemctl stop etcd; {fault}; systemctl start etcd || :\n"));
        repair(finding);
    }

    let edit = "sed -i '/^ETCD_LISTEN_PEER_URLS/s/https/http/' /etc/default/etcd";
    lab.run_on(N3, &format!("{edit}; {RESTART}"));
    let check = only_problem(&cluster, "it answers without TLS");
    check.assert_prints(&format!("quorate up practice --move-aside {N3}"));
    cluster.run_sparing(&[N1, N2], &["up", "--move-aside", N3]).assert_exit(0);

    let only_first = Scenario::file_only(lab, 1).issue(&[]);
    let write = |name: &str| {
        let pem = fs::read_to_string(only_first.path().join(name)).expect("a file");
        format!("cat >/etc/etcd/{name} <<'EOF'\n{pem}EOF\n")
    };
    cluster.on(&[N2, N3], &(write("kubernetes.pem") + &write("kubernetes-key.pem")));
    repair("The certificate on icc-etcd-2 and icc-etcd-3 is for other addresses");

    // Added again by hand, but its settings name only itself.
    lab.run_on(N3, "systemctl stop etcd; rm -r /var/lib/etcd/member\n");
    let remove =
        format!("etcdctl member remove $(etcdctl member list | grep {N3} | cut -d, -f1)\n");
    let add = format!("etcdctl member add {N3} --peer-urls https://{}:2380\n", lab.address(N3));
    for change in [remove, add] {
        wait_until(&change, || lab.try_run_on(N1, &change).status.success());
    }
    lab.run_on(N3, RESTART);
    repair("cannot fetch cluster info from peer urls");
}

pub(crate) fn a_setup_names_what_blocks_it(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 3);
    cluster.version = Some(VERSION);
    for (fault, cause) in [
        ("chmod 700 /opt\n", "has mode 700"),
        ("mount -t tmpfs -o ro tmpfs /opt\n", "is read-only"),
    ] {
        lab.run_on(N3, fault);
        follow_remedy(lab, cluster.refuses(&["up"]).assert_prints(&format!("/opt {cause}")));
    }
    cluster.run(&["plan", "--live"]).assert_exit(0);
    cluster.version = None;

    // The CA comes before the member's certificate in its file.
    let folder = Scenario::file_only(lab, 3).issue(&[]);
    let pem = |name: &str| fs::read_to_string(folder.path().join(name)).expect("a file");
    let chain = folder.path().join("kubernetes.pem");
    fs::write(&chain, pem("ca.pem") + &pem("kubernetes.pem")).expect("a file");
    cluster.certificates = folder.path().into();
    let up = cluster.refuses(&["up"]);
    up.assert_prints("is second in the file, but must come first");
    let command = up.stdout.lines().find_map(|line| line.get(line.find("sed -i")?..));
    let command = command.expect("a command").trim_end_matches('.').replace("FILE", "\"$0\"");
    assert!(Command::new("sh").args(["-c", &command]).arg(&chain).status().expect("sh").success());
    cluster.run(&["plan", "--live"]).assert_exit(0);
    cluster.certificates = lab.dir().into();

    // Behind NAT, the address in the file reaches a machine that does not have it.
    let mut file = Scenario::file_only(lab, 3);
    let (private, public) = (lab.address(N3), lab.address(N3).replace(".34", ".99"));
    let behind_nat = format!("\"{public}\"\nssh_host = \"{private}\"");
    file.edit(&format!("\"{private}\""), &behind_nat);
    file.run(&["up"]).assert_exit(3).assert_prints("set ssh_host to its public address");

    lab.run_on(N1, &format!("{ADD_BRIDGE}ip route add {} dev docker0\n", lab.address(N2)));
    let misrouted = format!("{N1} sends traffic for {} to docker0", lab.address(N2));
    cluster.refuses(&["up"]).assert_prints(&misrouted);
    lab.run_on(N1, "ip link delete docker0\n");

    let prohibited = Firewall::new(lab, N3, &["tcp dport 2380 reject with icmp host-prohibited"]);
    cluster.refuses(&["up"]).assert_prints("a firewall rejects them");
    drop(prohibited);

    lab.run_on(N3, "mkdir /etc/etcd; mount -t tmpfs -o ro tmpfs /etc/etcd\n");
    follow_remedy(lab, cluster.refuses(&["up"]).assert_prints("/etc/etcd is mounted ro"));

    // Preflight does not look at this folder, so the task's error leads to it.
    let folder = "/etc/systemd/system/etcd.service.d";
    lab.run_on(N3, &format!("mkdir -p {folder}; mount -o bind,ro {folder} {folder}\n"));
    let up = cluster.run(&["up"]);
    let cause = format!("on icc-etcd-3: {folder} is mounted ro");
    follow_remedy(lab, up.assert_exit(1).assert_prints(&cause));

    // One package source no longer exists. And until etcd listens, a REJECT with a reset looks normal.
    lab.run_on(
        N3,
        "rm -rf /var/lib/apt/lists/*; mkdir /srv/none\n\
         echo 'deb file:/srv/none old main' >/etc/apt/sources.list.d/old.list\n",
    );
    let impatient = format!("printf '[Service]\\nTimeoutStartSec=15\\n' >{DROP_IN}");
    lab.run_on_all(&format!("mkdir -p \"$(dirname {DROP_IN})\"; {impatient}\n"));
    let reject = |node| Firewall::new(lab, node, &["tcp dport 2380 reject with tcp reset"]);
    let firewalls: Vec<_> = lab.nodes().into_iter().map(reject).collect();
    let up = cluster.run(&["up"]);
    up.assert_exit(1).assert_prints("but other members cannot connect");
    assert_eq!(problems(&up), 1, "{}", up.output());
    drop(firewalls);
    lab.run_on_all(&format!("rm {DROP_IN}; systemctl daemon-reload\n"));
    cluster.run(&["up"]).assert_exit(0);
}

pub(crate) fn an_old_unit_a_linked_folder_and_automatic_reboots_are_handled(lab: &Lab) {
    let cluster = Scenario::file_only(lab, 3);
    let unit = "/etc/systemd/system/etcd.service";
    lab.run_on(N2, &format!("printf '[Service]\\nExecStart=/opt/old/etcd\\n' >{unit}\n"));
    lab.run_on(N3, "mkdir /srv/etcd; ln -s /srv/etcd /var/lib/etcd\n");
    // The survey only checks that the program exists. Both times are 02:00 in UTC.
    let reboot_at = |time: &str| {
        format!(
            "ln -sf /bin/true /usr/bin/unattended-upgrade\n\
             echo 'Unattended-Upgrade {{ Automatic-Reboot yes; Automatic-Reboot-Time \"{time}\"; }};' \
             >/etc/apt/apt.conf.d/52reboot\n"
        )
    };
    lab.run_on(
        N1,
        &format!("ln -sf /usr/share/zoneinfo/Etc/GMT-3 /etc/localtime\n{}", reboot_at("05:00")),
    );
    lab.run_on(
        N2,
        &format!("ln -sf /usr/share/zoneinfo/Etc/UTC /etc/localtime\n{}", reboot_at("2:00")),
    );

    cluster.refuses(&["up"]).assert_prints("has an etcd.service that is not from the package");
    let warning = format!("{N1} and {N2} reboot for updates at 02:00 UTC");
    cluster.run(&["up", "--move-aside", N2]).assert_exit(0).assert_prints(&warning);
    lab.run_on(N3, "test -L /var/lib/etcd && test -s /srv/etcd/member/snap/db\n");
    cluster.run(&["check"]).assert_exit(4).assert_prints(&warning);

    lab.run_on(N2, &reboot_at("02:30"));
    let up = cluster.run_sparing(&cluster.nodes, &["up"]);
    assert!(!up.assert_exit(0).output().contains("reboot"), "{}", up.output());
}
