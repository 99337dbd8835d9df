//! Debian's Patroni and Postgres, with the files of `quorate connect`.

use std::{thread, time::Duration};

use serde_json::Value;

use crate::{
    firewall::new_addresses::{move_and_follow_advice, set_up_at_other_addresses},
    support::{
        access::{PAGE, PASSWORD, advised_commands, commands, section},
        application::{Files, SPARE, await_script, install_packages},
        backup::Backup,
        firewall::start_firewalld,
        lab::{Lab, wait_within},
        releases::{PREVIOUS, VERSION},
        run::RunOutput,
        scenario::{N1, N2, N3, Scenario},
    },
};

pub(crate) const UNIT: &str = "test-patroni";

/// Everything but etcd. The timeouts are Patroni's defaults.
pub(crate) const START: &str = r"cat >/etc/patroni/conf/own.yml <<'EOF'
scope: demo
name: db1
restapi: {listen: '127.0.0.1:8008', connect_address: 'db1:8008'}
bootstrap: {dcs: {ttl: 30}}
postgresql:
  listen: '127.0.0.1:5433'
  connect_address: 'db1:5433'
  data_dir: /var/lib/postgresql/demo
  bin_dir: /usr/lib/postgresql/15/bin
  pg_hba: ['local all all trust', 'host all all 127.0.0.1/32 trust', 'host replication all 127.0.0.1/32 trust']
  authentication: {superuser: {username: postgres}, replication: {username: replicator}}
EOF
systemd-run --unit test-patroni -p KillMode=process --uid postgres patroni /etc/patroni/conf
";

const PSQL: &str = "psql -h 127.0.0.1 -p 5433 -U postgres -At -v ON_ERROR_STOP=1";

/// The lock's value, lease and revision. The last two change if it is lost and taken again.
pub(crate) fn lock(lab: &Lab) -> Value {
    let json = lab.run_on(N1, "etcdctl get /service/demo/leader -w json\n");
    let response: Value = serde_json::from_str(&json).expect("JSON");
    response["kvs"][0].clone()
}

/// Changes a setting in etcd, and waits until Patroni has applied it and Postgres takes a write.
fn await_leader_with(cluster: &Scenario<'_>, megabytes: usize) {
    let config =
        format!(r#"{{"ttl":30,"postgresql":{{"parameters":{{"work_mem":"{megabytes}MB"}}}}}}"#);
    cluster.lab().run_on(N1, &format!("etcdctl put /service/demo/config '{config}'\n"));
    let script = format!(
        "set -e; test \"$({PSQL} -c 'show work_mem')\" = {megabytes}MB\n\
         {PSQL} -c 'insert into writes values ({megabytes})'\n"
    );
    await_script(cluster, UNIT, &script);
}

/// Connects and starts Patroni, and returns its lock.
fn start(cluster: &Scenario<'_>, files: &Files<'_>) -> Value {
    let (lab, run) = (cluster.lab(), files.connect(cluster, &[]));
    run.assert_exit(0).assert_prints("all three members served a read");
    install_packages(lab, &["patroni", "python3-etcd", "postgresql"]);
    lab.run_on(SPARE, &format!("{}{START}", install_script(files, &run)));
    let has_lock = format!("journalctl -u {UNIT} | grep -q 'the leader with the lock'\n");
    await_script(cluster, UNIT, &has_lock);
    lab.run_on(SPARE, &format!("{PSQL} -c 'create table writes (n int)'\n"));
    let held = lock(lab);
    assert_eq!(held["value"], "ZGIx", "db1 in Base64: {held}");
    held
}

fn install_script(files: &Files<'_>, run: &RunOutput) -> String {
    let settings = files.copy_script("patroni-etcd.yml", "/etc/patroni/conf", "postgres");
    format!("set -e\n{}{settings}", files.install_script(&run.stdout, "postgres"))
}

fn postgres_start_time(lab: &Lab) -> String {
    lab.run_on(SPARE, &format!("{PSQL} -c 'select pg_postmaster_start_time()'\n"))
}

/// Excuses only the limit in docs/connect.md, which `systemctl restart etcd` has too: a member stops
/// in the middle of a keep-alive, and Patroni does not retry it.
fn assert_not_demoted(lab: &Lab, started: &str, change: &str) {
    const CUT_OFF: &str = "transport: missing content-type field";
    if postgres_start_time(lab) == started {
        return;
    }
    let journal = lab.run_on(SPARE, &format!("journalctl -u {UNIT} -o cat\n"));
    // PostgreSQL's own lines can come in between.
    let lines: Vec<_> = journal.lines().filter(|line| !line.contains(" UTC [")).collect();
    let demotions: Vec<_> =
        lines.windows(3).filter(|lines| lines[2].contains("Demoting self")).collect();
    assert!(
        !demotions.is_empty() && demotions.iter().all(|lines| lines[0].contains(CUT_OFF)),
        "PostgreSQL was demoted by {change}:\n{journal}"
    );
}

pub(crate) fn it_keeps_its_lock_through_restarts_and_upgrades_and_recovers_from_a_restore(
    lab: &Lab,
) {
    let (mut cluster, files) = (Scenario::prepared(lab), Files::new("patroni"));
    let (held, started) = (start(&cluster, &files), postgres_start_time(lab));

    for (index, (command, version)) in
        [("restart", None), ("up", Some(PREVIOUS)), ("up", Some(VERSION))].into_iter().enumerate()
    {
        cluster.version = version;
        cluster.run(&[command]).assert_exit(0);
        await_leader_with(&cluster, 10 + index);
        assert_eq!(lock(lab), held, "after {command} to {version:?}");
        assert_not_demoted(lab, &started, command);
    }
    cluster.assert_version(VERSION);

    let backup = Backup::take(&cluster, &[]);
    await_leader_with(&cluster, 20);
    cluster.run(&backup.restore_command()).assert_exit(0);
    await_leader_with(&cluster, 21);
    assert_eq!(lock(lab)["value"], held["value"]);
    assert_eq!(lab.run_on(SPARE, &format!("{PSQL} -c 'select count(*) from writes'\n")), "5");
}

/// Returns an assertion that Patroni works, still has the lock `held`, and has not restarted Postgres.
fn lock_check(held: Value, started: String) -> impl FnMut(&Scenario<'_>, &str) {
    let mut megabytes = 10;
    move |cluster, after| {
        megabytes += 1;
        await_leader_with(cluster, megabytes);
        assert_eq!(lock(cluster.lab()), held, "after {after}");
        assert_not_demoted(cluster.lab(), &started, after);
    }
}

/// Does what `printed` has advised: connects again, copies the files, and reloads Patroni.
fn reconnect(cluster: &Scenario<'_>, files: &Files<'_>, printed: &RunOutput) {
    printed.assert_prints("quorate connect patroni");
    let run = cluster.run(&["connect", "patroni"]);
    reload_after(cluster.lab(), &install_script(files, run.assert_exit(0)));
}

/// Runs `script` on Patroni's machine, reloads Patroni, and waits for that.
fn reload_after(lab: &Lab, script: &str) {
    let reloads = format!(
        "journalctl -u {UNIT} | grep -c 'Reloading PostgreSQL configuration\\|No PostgreSQL configuration items changed'"
    );
    let script = format!(
        "{script}before=$({reloads} || :)\n\
         systemctl kill --kill-who main --signal HUP {UNIT}\n\
         for _ in $(seq 60); do [ \"$({reloads})\" -gt \"$before\" ] && exit; sleep 1; done; exit 1\n"
    );
    lab.run_on(SPARE, &script);
}

pub(crate) fn it_keeps_its_lock_through_new_addresses_a_new_ca_and_a_replacement(lab: &Lab) {
    let (mut cluster, files) = (Scenario::file_only(lab, 3), Files::new("patroni"));
    cluster.on(&[N1, N3], "ufw allow 22/tcp && ufw --force enable\n");
    start_firewalld(lab, N2);
    let spare = lab.address(SPARE).parse().expect("an address");
    cluster.firewall_clients = Some(vec![lab.own_address(), spare]);
    let _old = set_up_at_other_addresses(&mut cluster, &[N1, N2, N3]);
    let (held, started) = (start(&cluster, &files), postgres_start_time(lab));
    let mut assert_kept = lock_check(held, started);

    // Patroni would not notice the move of all members if it talked to the one that moves last.
    cluster.moved.clear();
    let _all_new = cluster.renew_certificates();
    let plan = cluster.run(&["plan", "--live", "--accept-new-host-keys"]);
    let advice = plan.output().split_whitespace().collect::<Vec<_>>().join(" ");
    for part in ["This plan locks out Patroni", "keep one member's old", "wait five minutes"] {
        assert!(advice.contains(part), "{part}: {advice}");
    }
    cluster.moved = vec![N3];
    let _two_new = cluster.renew_certificates();
    reconnect(&cluster, &files, cluster.run(&["up", "--accept-new-host-keys"]).assert_exit(0));
    // The wait is part of the printed advice.
    thread::sleep(Duration::from_mins(5));

    let _new = move_and_follow_advice(&mut cluster, |cluster, up| reconnect(cluster, &files, up));
    assert_kept(&cluster, "new addresses");

    reconnect(&cluster, &files, cluster.run(&["certs", "renew", "--new-ca"]).assert_exit(0));
    let up = cluster.run(&["up"]);
    assert_kept(&cluster, "the members' new CA");
    reconnect(&cluster, &files, up.assert_exit(0));
    cluster.run(&["up"]).assert_exit(0);
    cluster.run(&["restart"]).assert_exit(0);
    assert_kept(&cluster, "the end of the old CA");

    lab.practice(&["new", N3, "--yes"]).assert_exit(0);
    cluster.run(&["replace", N3, "--accept-new-host-keys"]).assert_exit(0);
    assert_kept(&cluster, "a replacement");
    cluster.run(&["status"]).assert_exit(0).assert_prints("Patroni: up to date");
}

/// Adds the user to Patroni's settings, and reloads it.
fn add_password(lab: &Lab) {
    let script = format!(
        "printf '  username: patroni\\n  password: {PASSWORD}\\n' >>/etc/patroni/conf/patroni-etcd.yml\n"
    );
    reload_after(lab, &script);
}

pub(crate) fn it_keeps_its_lock_with_its_password_and_loses_it_with_its_user(lab: &Lab) {
    let (mut cluster, files) = (Scenario::prepared(lab), Files::new("patroni"));
    let (held, started) = (start(&cluster, &files), postgres_start_time(lab));
    cluster.backup = Some("schedule = \"yearly\"".to_owned());
    let mut folder = cluster.copy_with_certificates();
    let mut steps = commands(PAGE, "Give an application a user and a prefix");
    let enable = steps.pop().expect("a command");
    folder.follow(&steps);
    add_password(lab);
    folder.follow(&[enable]);
    let mut assert_kept = lock_check(held, started);
    assert_kept(&cluster, "auth enable");

    folder.run(&["restart"]).assert_exit(0);
    assert_kept(&cluster, "restart");
    cluster.nodes.push("icc-etcd-5");
    folder.nodes.clone_from(&cluster.nodes);
    folder.run(&["up"]).assert_exit(0);
    assert_kept(&cluster, "a new member");
    folder.assert_backups_work(&cluster.nodes);
    folder.run(&["check"]).assert_healthy();

    let ways = section(PAGE, "Shut a certificate out");
    let row = ways.lines().find(|row| row.starts_with("| delete its user")).expect("a row");
    let steps = row
        .split('`')
        .skip(1)
        .step_by(2)
        .map(|step| step.replace("NAME", "patroni").replace("CLUSTER", "icc-etcd/"));
    folder.follow(&steps.collect::<Vec<_>>());
    await_script(&cluster, UNIT, &format!("test $({PSQL} -c 'select pg_is_in_recovery()') = t\n"));
    wait_within(Duration::from_mins(2), "the lock expires", || lock(lab).is_null());
}

pub(crate) fn with_a_password_it_is_primary_after_the_restart_that_a_restore_advises(lab: &Lab) {
    let (cluster, files) = (Scenario::prepared(lab), Files::new("patroni"));
    start(&cluster, &files);
    let folder = cluster.copy_with_certificates();
    let mut steps = commands(PAGE, "Give an application a user and a prefix");
    let enable = steps.pop().expect("a command");
    folder.follow(&steps);
    // The restored cluster must not reach the Raft index of Patroni's login during the test.
    lab.run_on(N1, "seq 300 | xargs -P 4 -n 1 etcdctl put history\n");
    add_password(lab);
    folder.follow(&[enable]);
    await_leader_with(&cluster, 10);

    lab.run_on(N1, "etcdctl snapshot save /root/saved.db\n");
    let restore =
        folder.run(&["restore", &format!("{N1}:/root/saved.db"), "--confirm", "practice"]);
    restore.assert_exit(0);
    await_script(&cluster, UNIT, &format!("test $({PSQL} -c 'select pg_is_in_recovery()') = t\n"));

    restore.assert_prints("client with a password must restart after the restore");
    lab.run_on(SPARE, &format!("systemctl restart {UNIT}\n"));
    await_leader_with(&cluster, 11);
}

/// Debian's Patroni is older than this etcd needs, so it takes the longer way.
pub(crate) fn it_stays_primary_while_the_gateway_loses_its_role(lab: &Lab) {
    let (mut cluster, files) = (Scenario::prepared(lab), Files::new("patroni"));
    cluster.version = Some(PREVIOUS);
    cluster.run(&["up"]).assert_exit(0);
    start(&cluster, &files);
    let (folder, started, pids) =
        (cluster.copy_with_certificates(), postgres_start_time(lab), cluster.pids());
    folder.follow_old_manual(&["kubernetes"]);
    // So far, it needs no password.
    await_leader_with(&cluster, 10);

    let mut advice = advised_commands(folder.run(&["check"]).assert_exit(4), "etcdctl user delete");
    let delete = advice.pop().expect("a command");
    folder.follow(&advice);
    add_password(lab);
    lab.run_on(SPARE, "echo '127.0.0.1 db1' >>/etc/hosts\n");
    let patronictl = "patronictl -c /etc/patroni/conf";
    lab.run_on(SPARE, &format!("set -e; {patronictl} pause --wait; systemctl restart {UNIT}\n"));
    await_script(
        &cluster,
        UNIT,
        &format!("journalctl -u {UNIT} -n 1 | grep 'PAUSE: no action.*leader with the lock'\n"),
    );
    lab.run_on(SPARE, &format!("{patronictl} resume --wait\n"));
    folder.follow(&[delete]);

    let held = lock(lab);
    // Each takes a cycle of Patroni's, in which it renews its lock.
    (11..15).for_each(|megabytes| await_leader_with(&cluster, megabytes));
    assert_eq!((lock(lab), postgres_start_time(lab), cluster.pids()), (held, started, pids));
    folder.run(&["check"]).assert_healthy();
}
