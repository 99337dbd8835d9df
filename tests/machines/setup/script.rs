//! The plan as a script that plain `ssh` runs.

use std::{
    fs,
    process::{Command, Stdio},
    time::Instant,
};

use quorate::logic::record::{Event, TaskOutcome};
use tempfile::TempDir;

use crate::support::{
    lab::Lab,
    run::{RunOutput, task_outcomes},
};

pub(crate) fn promise_1_the_exported_script_has_the_same_commands_and_makes_the_same_cluster(
    lab: &Lab,
) {
    let dir = TempDir::new().expect("a directory");
    let script = dir.path().join("cluster.sh");
    let plan = lab.quorate(&["plan", &lab.file(), "--as", "sh"]);
    fs::write(&script, &plan.assert_exit(0).stdout).expect("the script");
    for line in lab.key_lines() {
        assert!(!plan.stdout.contains(&line), "the key itself is in the script");
    }
    let run = || {
        let (began, mut sh) = (Instant::now(), Command::new("sh"));
        let output = sh.arg(&script).stdin(Stdio::null()).output().expect("sh");
        RunOutput::new(&output, began.elapsed())
    };
    run().assert_exit(0).assert_prints("| STATUS  |");
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_prints("practice is up");
    let before = lab.fingerprints();
    run().assert_exit(0);
    assert_eq!(lab.fingerprints(), before, "the script again");
    let up = lab.quorate(&["up", &lab.file(), "--json", "--yes"]);
    for (task, outcome) in task_outcomes(&up.assert_exit(0).events()) {
        assert_eq!(outcome, TaskOutcome::Unchanged, "{task}");
    }

    // What is run on machines like those of the plan is, byte for byte, what the script shows.
    lab.reset(true);
    let up = lab.quorate(&["up", &lab.file(), "--json", "--yes"]);
    let mut compared = 0;
    for event in up.assert_exit(0).events() {
        let Event::Planned { tasks, .. } = event else { continue };
        for task in tasks {
            for text in [task.probe, task.change] {
                // The key's content has its own way into the script.
                let parts = text.split("<kubernetes-key.pem: ");
                let parts =
                    parts.map(|part| part.split_once("…>\n").map_or(part, |(_, rest)| rest));
                for part in parts {
                    assert!(plan.stdout.contains(part), "{} is not in the script: {part}", task.id);
                    compared += 1;
                }
            }
        }
    }
    assert!(compared > lab.nodes().len() * 20, "{compared}");
}
