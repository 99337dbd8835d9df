//! Debian's Prometheus, with the scrape job and the alert rules of `quorate connect`.

use std::{collections::BTreeSet, fs, process::Command};

use quorate::logic::script::here_doc;
use tempfile::TempDir;

use crate::{
    shared::session::isolation,
    support::{
        application::{Files, SPARE, await_script, install_packages},
        lab::{Lab, program},
        scenario::{N2, Scenario},
    },
};

const UNIT: &str = "test-prometheus";
const METRICS_PORT: &str = "listen-metrics-urls = \"http://{address}:2381\"";
const RULE_TESTS: &str = include_str!("alerts.yml");

/// Waits until the query has a result.
#[track_caller]
fn await_query(cluster: &Scenario<'_>, query: &str) {
    let script = format!("promtool query instant http://127.0.0.1:9090 '{query}' | grep -q '=>'\n");
    await_script(cluster, UNIT, &script);
}

/// The metrics in the rules whose names start with `prefix`.
fn metrics<'a>(rules: &'a str, prefix: &str) -> BTreeSet<&'a str> {
    let words = rules.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    words.filter(|word| word.starts_with(prefix)).collect()
}

pub(crate) fn it_scrapes_all_members_and_alerts_when_one_stops(lab: &Lab) {
    let (mut cluster, files) = (Scenario::prepared(lab), Files::new("prometheus"));
    cluster.backup = Some("schedule = \"daily\"\nafter = \"test ! -e /run/refuse\"".to_owned());
    cluster.run(&["up"]).assert_exit(0);
    let run = files.connect(&cluster, &[]);
    run.assert_exit(0).assert_prints("all three members served metrics");
    run.assert_prints("can also read and delete every key").assert_prints(METRICS_PORT);
    install_packages(lab, &["prometheus"]);
    let start = format!(
        "set -e\n{}{}promtool check config /etc/prometheus/prometheus-etcd.yml\n\
         systemd-run --unit {UNIT} --uid prometheus prometheus --config.file /etc/prometheus/prometheus-etcd.yml\n",
        files.install_script(&run.stdout, "prometheus"),
        files.copy_script("prometheus-etcd.yml", "/etc/prometheus", "prometheus"),
    );
    lab.run_on(SPARE, &start);
    await_query(
        &cluster,
        r#"sum(up{cluster="practice"}) == 3 and count(count by (member) (up)) == 3"#,
    );

    // The offered change leaves the certificate working, and makes it unnecessary.
    cluster.settings = METRICS_PORT;
    cluster.run(&["up"]).assert_exit(0);
    cluster.run(&["status"]).assert_prints("Prometheus: up to date");
    await_query(&cluster, "sum(up) == 3 and on() max(time() - timestamp(up)) < 15");
    let run = files.connect(&cluster, &[]);
    run.assert_exit(0).assert_prints("Without a certificate, all three members served metrics");
    let switch = format!(
        "set -e; rm -r /etc/prometheus/etcd-practice\n{}{}systemctl kill -s HUP {UNIT}\n",
        files.install_script(&run.stdout, "prometheus"),
        files.copy_script("prometheus-etcd.yml", "/etc/prometheus", "prometheus"),
    );
    assert!(!switch.contains("PRIVATE KEY"));
    lab.run_on(SPARE, &switch);
    await_query(&cluster, r#"count(up) == 3 and sum(up{instance=~".*:2381"}) == 3"#);

    // A rule with a misspelled metric would never fire.
    let rules = fs::read_to_string(files.folder().join("etcd-alerts.yml")).expect("the rules");
    for metric in metrics(&rules, "etcd_") {
        await_query(&cluster, metric);
    }
    lab.try_run_on(N2, "touch /run/refuse; systemctl start quorate-backup.service\n");
    // Only a client with a certificate has an expiry.
    Files::new("etcdctl").connect(&cluster, &[]).assert_exit(0);
    let status = cluster.run(&["status", "--prometheus"]);
    for metric in metrics(&rules, "quorate_") {
        status.assert_prints(&format!("\n{metric}{{cluster=\"practice\""));
    }
    status.assert_prints("quorate_backup_failed{cluster=\"practice\",member=\"icc-etcd-1\"} 0");
    status.assert_prints("quorate_backup_failed{cluster=\"practice\",member=\"icc-etcd-2\"} 1");
    lab.run_on(SPARE, &format!("promtool check metrics {}\n", here_doc(&status.stdout)));

    await_query(&cluster, r#"absent(ALERTS{alertstate="firing"})"#);
    lab.run_on(N2, "systemctl stop etcd\n");
    await_query(
        &cluster,
        r#"ALERTS{alertname="EtcdMemberDown",alertstate="firing",member="icc-etcd-2"}"#,
    );
    await_query(&cluster, r#"count(ALERTS{alertstate="firing"}) == 1"#);
}

pub(crate) fn every_alert_fires_on_its_condition_and_not_before(_: &Lab) {
    let dir = TempDir::new().expect("a directory");
    let run = |mut command: Command, args: &str| {
        command.args(args.split(' ')).current_dir(&dir);
        let output = command.output().expect("the program");
        assert!(
            output.status.success(),
            "{args}: {}",
            String::from_utf8_lossy(&[output.stdout, output.stderr].concat())
        );
    };
    fs::write(dir.path().join("cluster.toml"), include_str!("../../../assets/cluster.toml"))
        .expect("a file");
    run(isolation::command(program(), &dir), "certs issue");
    run(isolation::command(program(), &dir), "connect prometheus --offline --into .");
    fs::write(dir.path().join("tests.yml"), RULE_TESTS).expect("a file");
    run(
        Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/promtool")),
        "test rules tests.yml",
    );

    let rules = fs::read_to_string(dir.path().join("etcd-alerts.yml")).expect("the rules");
    let alerts: Vec<_> =
        rules.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")).collect();
    assert!(alerts.len() > 5, "{rules}");
    for alert in alerts {
        assert!(RULE_TESTS.contains(&format!("{{alertname=\"{alert}\"")), "{alert} has no test");
    }
}
