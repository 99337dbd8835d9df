//! The plan against reality: every change on a node is in the plan, and all of the plan happens.
//!
//! `QUORATE_SEED` chooses other edits.

use std::{collections::BTreeMap, env};

use quorate::logic::record::{
    Event, Observation,
    change::{Cost, Difference, PlannedChange, Subject},
};

use crate::{
    simulation::model::random::Random,
    support::{
        background::{BackgroundRun, REHEARSAL},
        lab::Lab,
        releases::{PREVIOUS, VERSION},
        run::parse_log,
        scenario::{N1, SETTING, Scenario},
    },
};

/// Prints `ITEM STATE` for each file, unit and package, and for etcd's process. Replaced files stay
/// under dated names, which are left out.
const STATE_SCRIPT: &str = r#"
find /etc /usr/local /opt/etcd/current -xdev ! -type d ! -name '*.20[0-9]*Z*' -printf '%p %m:%u:%g:%l:%s:%T@\n' 2>/dev/null
pid=$(systemctl show etcd -p MainPID --value)
echo "process $pid"
echo "program $(readlink /proc/$pid/exe)"
tr '\0' '\n' </proc/$pid/environ | sed -n '/^ETCD_INITIAL_CLUSTER/d; /^ETCD_PRE_VOTE/d; s/^\(ETCD_[^=]*\)=/\1 /p'
echo "data $(ls -l /proc/$pid/fd | grep -o '/[^ ]*/member/snap/db$' | sort -u)"
echo "packages $(dpkg-query -W -f '${Package}:${db:Status-Status},' | sha256sum)"
systemctl list-unit-files --no-legend --state enabled | sed 's/^/unit:/'
"#;

type State = BTreeMap<String, String>;

pub(crate) fn random_edits_do_what_the_plan_says(lab: &Lab) {
    let seed = env::var("QUORATE_SEED").map_or(1, |seed| seed.parse().expect("a number"));
    let (mut random, mut cluster) = (Random::new(seed), Scenario::prepared(lab));
    let mut folders = Vec::new();
    // Every key in a random order, and some twice.
    let mut keys: Vec<_> = (0..6).map(|key| (key, 0)).chain([(0, 1), (1, 1), (4, 1)]).collect();
    while !keys.is_empty() {
        let mut edited = Vec::new();
        for _ in 0..2 + random.below(2) {
            let open = |(key, _): &&(usize, usize)| !edited.contains(key);
            let open: Vec<_> = keys.iter().filter(open).map(|(key, _)| *key).collect();
            edited.extend(open.get(random.below(open.len().max(1))));
        }
        for &key in &edited {
            let index = keys.iter().position(|(other, _)| *other == key).expect("a key");
            let (_, nth) = keys.remove(index);
            match key {
                0 => cluster.settings = [SETTING, "max-wals = 9"][nth],
                1 => {
                    cluster.backup =
                        Some(["after = 'true'", "keep = 3\nschedule = 'yearly'"][nth].to_owned());
                }
                2 => folders.push(cluster.renew_certificates()),
                3 => {
                    folders.push(cluster.new_ca());
                    folders[folders.len() - 1].path().clone_into(&mut cluster.certificates);
                }
                4 => cluster.version = Some([PREVIOUS, VERSION][nth]),
                _ => cluster.data_dir = "/srv/etcd",
            }
        }
        println!("seed {seed}: keys {edited:?}");
        compare_plan_with_reality(&cluster);
    }
}

fn compare_plan_with_reality(cluster: &Scenario<'_>) {
    let (before, text) = (states(cluster), cluster.run(&["plan", "--live"]));
    let up = cluster.lab().quorate(&["up", cluster.save(), "--json", "--yes"]);
    let log = parse_log(&up.stdout);
    let plan = log.iter().find_map(|record| match &record.event {
        Event::Seen { what: Observation::Changes { remaining, .. } } => Some(remaining),
        _ => None,
    });
    let findings = up.stdout.lines().filter(|line| line.contains(r#""is":"found""#));
    assert_eq!(up.code, 0, "{}{}", text.output(), findings.collect::<String>());
    for ((node, old), new) in cluster.nodes.iter().zip(before).zip(states(cluster)) {
        let names_node = |change: &&PlannedChange| change.title.contains(node);
        let node_changes = plan.expect("a plan").iter().filter(names_node);
        let applies =
            |d: &&Difference| d.only_on.is_empty() || d.only_on.iter().any(|n| n.as_str() == *node);
        let planned: Vec<_> =
            node_changes.flat_map(|change| &change.differences).filter(applies).collect();
        let changed = old.keys().chain(new.keys()).filter(|item| old.get(*item) != new.get(*item));
        let changed: Vec<_> = changed.collect();
        for item in &changed {
            let is_planned = planned.iter().any(|difference| explains(difference, item));
            assert!(is_planned, "{node}: {item} is not in the plan:\n{}", text.stdout);
        }
        for difference in planned {
            if let Some(expiries) = &difference.expiries {
                for day in expiries.removed.iter().chain(&expiries.added) {
                    text.assert_prints(day);
                }
            } else {
                text.assert_prints(&difference.to_string());
            }
            let has_happened = match (&difference.subject, difference.new.as_ref()) {
                (Subject::Setting { flag }, value) => new.get(&variable(flag)) == value,
                (Subject::DataDir, Some(dir)) => new["data"] == format!("{dir}/member/snap/db"),
                (Subject::EtcdVersion, Some(version)) => new["program"].contains(version),
                (subject, _) => changed.iter().any(|item| is_item_of(subject, item)),
            };
            assert!(has_happened, "{node}: {difference} has not happened:\n{}", text.stdout);
        }
    }
    cluster.run(&["plan", "--live"]).assert_prints("No changes");
}

fn states(cluster: &Scenario<'_>) -> Vec<State> {
    let parse = |output: &String| {
        let items = output.lines().filter_map(|line| line.split_once(' '));
        items.map(|(item, state)| (item.to_owned(), state.to_owned())).collect()
    };
    cluster.on(&cluster.nodes, STATE_SCRIPT).iter().map(parse).collect()
}

fn variable(flag: &str) -> String {
    format!("ETCD_{}", flag.to_uppercase().replace('-', "_"))
}

fn explains(difference: &Difference, item: &str) -> bool {
    // Every restart writes the settings again.
    difference.cost == Some(Cost::Restart) && ["process", "/etc/default/etcd"].contains(&item)
        || is_item_of(&difference.subject, item)
}

fn is_item_of(subject: &Subject, item: &str) -> bool {
    let has = |parts: &[&str]| parts.iter().any(|part| item.contains(part));
    match subject {
        Subject::Setting { flag } => item == variable(flag),
        Subject::Ca | Subject::OldCa => item == "/etc/etcd/ca.pem",
        Subject::Certificate | Subject::CertificateNames => {
            item.starts_with("/etc/etcd/kubernetes")
        }
        Subject::BackupTimer | Subject::BackupSetting { .. } => has(&["quorate-backup"]),
        Subject::DataDir => {
            item == "data" || has(&["ETCD_DATA_DIR", "/etcd.service", "quorate-backup"])
        }
        Subject::EtcdVersion => has(&["program", "/opt/etcd/current", "/usr/local/bin/etcd"]),
        // The release gets the unit and the etcdctl that the package had.
        Subject::Package => {
            item == "packages"
                || has(&[
                    "etcd.service",
                    "etcd2.service",
                    "/init.d/etcd",
                    "/rc",
                    "etcdctl",
                    "quorate-etcd",
                    "ETCD_UNSUPPORTED",
                ])
        }
        _ => false,
    }
}

pub(crate) fn promise_15_the_plan_counts_the_backups_that_an_edit_deletes(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    cluster.backup = Some("schedule = 'yearly'\nkeep = 30\nafter = 'ls -l'".to_owned());
    let plan = cluster.run(&["plan", "--live"]);
    plan.assert_prints("scheduled backups none → yearly").assert_prints("`after` runs the command");
    assert!(!plan.output().contains("package"), "{}", plan.output());
    cluster.run(&["up"]).assert_exit(0);
    // A backup's name has the time in seconds.
    let back_up = "now=$(date +%s); while [ $(date +%s) = $now ]; do sleep 0.1; done\n\
                   systemctl start quorate-backup\n";
    let count = || lab.run_on(N1, "ls /var/backups/etcd/*.db | wc -l\n");
    lab.run_on(N1, &back_up.repeat(4));
    assert_eq!(count(), "4");

    cluster.backup = Some("schedule = 'yearly'\nkeep = 2".to_owned());
    cluster.settings = SETTING;
    let plan = cluster.run(&["plan", "--live"]);
    plan.assert_prints("keep 30 → 2 (deletes 3 backups on icc-etcd-1)")
        .assert_prints("`after` removed");
    assert!(!plan.output().contains("Nothing is deleted"), "{}", plan.output());
    cluster.run(&["up"]).assert_exit(0);
    lab.run_on(N1, back_up);
    assert_eq!(count(), "2");
}

pub(crate) fn what_differs_only_after_the_review_is_left_alone(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    // The leader is last in the plan.
    let (last, wrapper) = (cluster.leader(), "/usr/local/bin/etcdctl");
    cluster.settings = SETTING;
    let mut up = BackgroundRun::up(lab, cluster.save(), &[]);
    up.await_task(REHEARSAL, 1);
    up.suspend_during(|| drop(lab.run_on(last, &format!("echo '# mine' >>{wrapper}\n"))));
    up.finish().assert_exit(1).assert_prints("changed since you reviewed the plan");
    assert_eq!(lab.run_on(last, &format!("tail -n 1 {wrapper}\n")), "# mine");
    cluster.run(&["plan", "--live"]).assert_prints(wrapper);
    cluster.run(&["up"]).assert_exit(0);
}
