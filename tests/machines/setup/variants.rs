//! Nodes with Ubuntu's userland, an immutable system, or the settings of security audits.

use quorate::logic::{
    script::layout::PROFILE,
    survey::{self, Facts},
};

use crate::support::{
    backup::Backup,
    lab::Lab,
    mirror::mirror,
    releases::{PREVIOUS, VERSION, releases},
    run::RunOutput,
    scenario::{N1, N2, N3, Scenario},
    variant::{
        HARDENED, IMMUTABLE, UBUNTU, WITHOUT_UNIVERSE_LIST, cluster_file, ubuntu_cloud_file,
    },
};

/// Each variant's name and script, and the release that it begins with. `None` is the package.
pub(crate) const TABLE: [(&str, &str, Option<&str>); 3] = [
    ("ubuntu", UBUNTU, None),
    ("immutable", IMMUTABLE, Some(PREVIOUS)),
    ("hardened", HARDENED, Some(PREVIOUS)),
];

const SCHEDULE: &str = "schedule = '2100-01-01 UTC'";
const DUE_UNIX: &str = "4102444800 ";

/// A service whose program has been updated, which needrestart would restart.
const START_DATABASE: &str = "set -e; cp /usr/bin/perl /opt/database\n\
    printf '[Service]\\nType=exec\\nExecStart=/opt/database -e sleep\\n' >/etc/systemd/system/database.service\n\
    systemctl start database; cp --remove-destination /usr/bin/perl /opt/database\n";
const DATABASE_PID: &str = "systemctl show database -p MainPID\n";

pub(crate) fn a_clusters_whole_life(lab: &Lab, variant: &str, version: Option<&'static str>) {
    let mut cluster = cluster_file(lab, [variant; 3]);
    let database = lab.run_on_all(&[START_DATABASE, DATABASE_PID].concat());
    (cluster.nodes, cluster.version) = (vec![N1, N2], version);
    cluster.backup = Some(SCHEDULE.to_owned());
    cluster.run(&["up"]).assert_exit(0);
    assert_eq!(lab.run_on_all(DATABASE_PID), database);
    cluster.nodes.push(N3);
    cluster.run(&["up"]).assert_exit(0);
    assert_backs_up_and_passes_check(&cluster);

    // The first release was uploaded, and this one is downloaded.
    cluster.mirror = Some(mirror(lab.own_address(), releases()));
    let client = cluster.client();
    for version in [PREVIOUS, VERSION] {
        cluster.version = Some(version);
        cluster.run(&["up"]).assert_exit(0);
        cluster.assert_version(version);
    }
    cluster.assert_healthy(client);

    let backup = Backup::take_in_terminal(&cluster);
    cluster.run(&backup.restore_command()).assert_exit(0);
    backup.assert_restored(&cluster);
    assert_backs_up_and_passes_check(&cluster);

    cluster.on(&[N2, N3], "systemctl stop etcd && rm -r /srv/etcd/data/member\n");
    cluster.run(&["recover"]).assert_exit(0);
    backup.assert_restored(&cluster);

    cluster.run(&["reset", "--packages", "--confirm", "practice"]).assert_exit(0);
    let left = "pgrep -x etcd; ls -d /opt/etcd /srv/etcd/data/member /usr/local/*bin/* \
        /var/lib/quorate-node/backup.sh /etc/systemd/system/quorate* 2>/dev/null || :\n";
    assert_eq!(cluster.on(&cluster.nodes, left), [""; 3]);
    assert_eq!(lab.run_on_all(DATABASE_PID), database);
}

pub(crate) fn the_user_ubuntu_sets_up_and_operates_a_release(lab: &Lab) {
    let mut cluster = ubuntu_cloud_file(lab);
    cluster.version = Some(PREVIOUS);
    cluster.run(&["up"]).assert_exit(0);
    cluster.run(&["check"]).assert_healthy();

    let (client, pids) = (cluster.client(), cluster.pids());
    cluster.run(&["restart"]).assert_exit(0);
    assert!(cluster.pids().iter().zip(&pids).all(|(new, old)| new != old), "{pids:?}");
    cluster.assert_healthy(client);

    let backup = Backup::take(&cluster, &[]);
    cluster.run(&backup.restore_command()).assert_exit(0);
    backup.assert_restored(&cluster);

    let client = cluster.client();
    cluster.version = Some(VERSION);
    cluster.run(&["up"]).assert_exit(0);
    cluster.assert_version(VERSION);
    cluster.assert_healthy(client);
    cluster.run(&["check"]).assert_healthy();
    assert_eq!(cluster.on(&cluster.nodes, "pgrep -x dd || :\n"), [""; 3], "a relay is left");
}

pub(crate) fn the_lab_is_set_up_and_grows_without_the_list_of_universe(lab: &Lab) {
    let mut cluster = ubuntu_cloud_file(lab);
    lab.run_on_all(WITHOUT_UNIVERSE_LIST);
    // quorate would know the version of Debian's package without apt.
    lab.run_on_all("printf 'ID=ubuntu\\nVERSION_ID=\"26.04\"\\n' >/etc/os-release\n");

    // A lab's file has no such table.
    cluster.edit("[backup]\nschedule = \"none\"\n", "");
    cluster.nodes = vec![N1, N2];
    cluster.run(&["up"]).assert_exit(0).assert_prints("Ubuntu 26.04");
    cluster.nodes.push(N3);
    cluster.run(&["up"]).assert_exit(0);
    cluster.run(&["check"]).assert_healthy();
    cluster.assert_no_changes();
}

pub(crate) fn one_of_each_makes_a_cluster(lab: &Lab) {
    let mut cluster = cluster_file(lab, TABLE.map(|(_, script, _)| script));
    let refusal = cluster.refuses(&["up"]);
    refusal.assert_prints("icc-etcd-2 cannot install etcd's package: /usr is read-only");
    refusal.assert_prints("icc-etcd-3 cannot install etcd's package: /var is mounted noexec");

    (cluster.version, cluster.backup) = (Some(VERSION), Some(SCHEDULE.to_owned()));
    cluster.run(&["up"]).assert_exit(0);
    assert_backs_up_and_passes_check(&cluster);
    assert_eq!(cluster.on(&cluster.nodes, "bash -lc 'etcdctl put key value'\n"), ["OK"; 3]);

    // The survey hashes this file last, after several that this cluster does not have.
    for output in cluster.on(&cluster.nodes, &survey::script_alone().text) {
        assert!(Facts::parse(&output, 0).expect("a survey").has_file(PROFILE), "{output}");
    }
}

pub(crate) fn what_cannot_work_is_refused_with_a_command_that_fixes_it(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 3);
    (cluster.version, cluster.data_dir) = (Some(VERSION), "/srv/etcd/data");
    lab.run_on(N1, "mkdir -m 700 /srv/etcd /disk && mkdir /disk/etcd && ln -s /disk/etcd /opt\n");
    lab.run_on(N2, "mount -o bind,ro /etc /etc && mount -o bind,ro /usr /usr\n");
    // A stand-in: the real one would filter the whole computer's files.
    lab.run_on(
        N3,
        "mkdir -p /etc/fapolicyd/rules.d && cp /bin/sleep /usr/sbin/fapolicyd && \
         systemd-run --unit fapolicyd fapolicyd infinity\n",
    );
    let refusal = cluster.refuses(&["up"]);
    for text in [
        "/srv/etcd has mode 700",
        "/disk has mode 700",
        "/etc is read-only on icc-etcd-2",
        "icc-etcd-2 cannot remove etcd's package",
        "fapolicyd on icc-etcd-3",
    ] {
        refusal.assert_prints(text);
    }
    follow_remedies(lab, &refusal);
    let up = cluster.run(&["up"]);
    assert!(!up.assert_exit(0).output().contains("fapolicyd"), "{}", up.output());
    cluster.run(&["check"]).assert_healthy();
    cluster.run(&["reset", "--packages", "--confirm", "practice"]).assert_exit(0);
}

fn follow_remedies(lab: &Lab, run: &RunOutput) {
    for node in lab.nodes() {
        for remedy in
            run.stdout.lines().filter(|line| line.contains("to fix") && line.contains(node))
        {
            let command =
                remedy.split_once(&format!("n {node}: ")).or_else(|| remedy.split_once(" there: "));
            lab.run_on(node, command.expect("a command").1);
        }
    }
}

fn assert_backs_up_and_passes_check(cluster: &Scenario<'_>) {
    let script = "systemctl start quorate-backup && cat /var/lib/quorate-node/backup && ls /var/backups/etcd\n";
    for output in cluster.on(&cluster.nodes, script) {
        assert!(output.starts_with(DUE_UNIX) && output.contains("_scheduled.db"), "{output}");
    }
    cluster.run(&["check"]).assert_healthy();
}
