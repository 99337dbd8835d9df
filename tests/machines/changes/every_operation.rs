//! Promises 1, 8 and 16, for every operation: its scripts are those in its log, its log is its JSON
//! output, and one Ctrl-C at its most dangerous task does no harm.

use std::{collections::BTreeMap, fs};

use quorate::logic::{record::Event, steps::OperationKind};

use crate::support::{
    background::{BackgroundRun, SWITCH},
    backup::Backup,
    fixture::{Fixture, bare, cluster},
    foreign::Foreign,
    lab::{Lab, wait_until},
    pool::Test,
    run::events,
    scenario::{N1, N2, N3, SETTING, Scenario},
};

/// Each row has the fixture, the task at which the run is stopped, and a function that sets the scene
/// and passes the command to its second argument.
macro_rules! operations {
    ($($kind:ident => ($fixture:expr, $task:expr, $scene:expr),)*) => {{
        // A new operation does not compile until it has a row.
        let _ = |kind| match kind { $(OperationKind::$kind)|* | OperationKind::Other => () };
        vec![$(test(OperationKind::$kind, $fixture, $task, $scene)),*]
    }};
}

type Scene = fn(&Lab, &dyn Fn(&[&str]));

pub(crate) fn tests() -> Vec<Test> {
    operations! {
        Apply => (cluster(3), SWITCH, |lab, run| {
            let mut cluster = Scenario::prepared(lab);
            cluster.settings = SETTING;
            run(&["up", cluster.save()]);
        }),
        Restart => (cluster(3), SWITCH, |lab, run| run(&["restart", Scenario::prepared(lab).save()])),
        Replace => (cluster(3), "members.remove", |lab, run| {
            lab.run_on(N2, "rm -r /var/lib/etcd/member\n");
            run(&["replace", N2, Scenario::prepared(lab).save()]);
        }),
        Recover => (cluster(3), "start.alone", |lab, run| {
            let cluster = Scenario::prepared(lab);
            lab.run_on(N1, "etcdctl put kept yes\n");
            cluster.on(&[N1, N2, N3], "systemctl kill -s KILL etcd; systemctl stop etcd\n");
            cluster.on(&[N2, N3], "rm -r /var/lib/etcd/member\n");
            run(&["recover", cluster.save()]);
        }),
        Restore => (cluster(3), "configure.replace-data", |lab, run| {
            let cluster = Scenario::prepared(lab);
            let backup = Backup::take(&cluster, &[]);
            run(&[&backup.restore_command()[..], &[cluster.save()]].concat());
        }),
        Defragment => (cluster(3), "configure.defragment", |lab, run| {
            run(&["defrag", Scenario::prepared(lab).save()]);
        }),
        EnableTls => (bare(3), "configure.stop-old", |lab, run| {
            let (cluster, _) = Foreign::without_tls(lab);
            cluster.import().assert_exit(0);
            run(&["enable-tls", &cluster.dir().to_string_lossy(), "--confirm", "prod"]);
            cluster.assert_is_managed("");
        }),
        Reset => (cluster(3), "reset.stopped", |lab, run| {
            run(&["reset", Scenario::prepared(lab).save(), "--confirm", "practice"]);
        }),
    }
}

fn test(kind: OperationKind, fixture: Fixture, task: &'static str, scene: Scene) -> Test {
    let name = kind.subcommand().replace('-', "_");
    Test {
        name: format!("changes::every_operation::promises_1_8_and_16_are_kept_by_{name}"),
        fixture,
        body: Box::new(move |lab| scene(lab, &|command| check(lab, kind, task, command))),
    }
}

fn check(lab: &Lab, kind: OperationKind, task: &str, command: &[&str]) {
    // bash reads this file for every command of sshd.
    lab.run_on_all("sed -i '1i exec < <(tee -a /run/received.$$ 2>/dev/null)' /root/.bashrc\n");
    let running = || {
        let pids = lab.run_on_all("systemctl is-active etcd || :\n");
        pids.values().filter(|state| state.trim() == "active").count()
    };
    let before = running();
    let arguments = [command, &["--json", "--yes"]].concat();
    let mut run = BackgroundRun::start_with(lab, &arguments);
    let has_begun = run.wait_until(|tasks| tasks.iter().any(|start| start.task.starts_with(task)));
    assert!(has_begun, "the run ended before {task}:\n{}", run.output());
    run.interrupt();
    let (ended, log) = (run.finish(), run.log());

    let json = ended.stdout.lines().filter(|line| line.starts_with('{'));
    // Only the output's last record also has the reason for a failure.
    let json = json.map(|line| match line.split_once(r#"},"error":{"#) {
        Some((record, _)) if record.contains(r#""is":"run_ended""#) => format!("{record}}}}}"),
        _ => line.to_owned(),
    });
    assert!(json.eq(log.lines()), "promise 8:\n{}", ended.output());
    assert_ran_as_logged(lab, &log);
    assert!([0, 130].contains(&ended.code), "promise 16:\n{}", ended.output());
    // Stopping the members is what a reset is for.
    if kind != OperationKind::Reset {
        wait_until("promise 16: as many members run as before", || running() >= before.max(1));
    }
    if ended.code != 0 {
        let advice =
            log.lines().last().and_then(|line| line.split_once("\"continue_with\":\"quorate "));
        let subcommand = advice.and_then(|(_, words)| words.split(' ').next()).expect("a command");
        let file = command
            .iter()
            .find(|word| fs::exists(word).is_ok_and(|is| is) && !word.ends_with("db"));
        let again =
            if subcommand == command[0] { command } else { &[subcommand, file.expect("a file")] };
        lab.quorate(&[again, &["--plain", "--yes"]].concat()).assert_exit(0);
    }
}

/// Promise 1: every task that has started is in the log, and its node has received those very bytes.
fn assert_ran_as_logged(lab: &Lab, log: &str) {
    let received = lab.run_on_all("cat /run/received.* | tr -cd '\\11\\12\\40-\\176'\n");
    let (mut planned, mut compared) = (BTreeMap::new(), 0);
    for event in events(log) {
        match event {
            Event::Planned { node, tasks, .. } => {
                planned
                    .extend(tasks.into_iter().map(|task| ((node.clone(), task.id.clone()), task)));
            }
            Event::TaskStarted { node, task } => {
                let task = &planned[&(node.clone(), task)];
                // Only a key's content differs from the line that stands for it.
                let parts = task
                    .change
                    .split("…>\n")
                    .map(|part| part.split("<kubernetes-key.pem: ").next());
                for part in parts.flatten().chain([task.probe.as_str()]) {
                    let part: String = part.chars().filter(char::is_ascii).collect();
                    assert!(
                        received[node.as_str()].contains(&part),
                        "{} on {node}: {part}",
                        task.id
                    );
                    compared += 1;
                }
            }
            _ => {}
        }
    }
    assert!(compared > 0, "no task has run");
}
