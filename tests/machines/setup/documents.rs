//! The commands of the documentation that need machines; `tests/docs.rs` runs the others.

use crate::{
    shared::commands::{Needs, blocks, lines, references},
    support::lab::Lab,
};

/// On these machines instead of the ones in the text, and without questions.
pub(crate) fn every_command_in_the_documents_runs(lab: &Lab) {
    let (file, mut number, mut ran) = (lab.file(), String::new(), 0);
    let backup = lab.quorate(&["backup", &file, "--quiet"]);
    for block in references().iter().flat_map(|document| blocks(document, "sh")) {
        // A plan is reviewed before there is a cluster.
        if block.contains("--plan ") {
            lab.reset(false);
        }
        for line in lines(&block).iter().filter(|line| line.needs == Needs::Machines) {
            let mut words: Vec<&str> = line.words.iter().skip(1).map(String::as_str).collect();
            // Making and deleting machines is what the other tests here do all the time.
            if matches!(words.as_slice(), ["practice" | "course", ..]) {
                continue;
            }
            let into = lab.state().join(format!("files-{ran}")).display().to_string();
            for at in 1..words.len() {
                words[at] = match (words[at - 1], words[at]) {
                    ("--plan", _) => &number,
                    ("--into", _) => &into,
                    ("--confirm", _) => "practice",
                    ("restore", _) => backup.stdout.trim_end(),
                    (_, "practice" | "icc-etcd" | "icc-etcd/") => &file,
                    (_, word) if word.ends_with("/cluster.toml") => &file,
                    (_, word) => word,
                };
            }
            if !words.contains(&"--yes") {
                words.push("--yes");
            }
            println!("{}", line.text);
            let done = lab.quorate(&words);
            if words[0] == "recover" {
                done.assert_exit(3).assert_prints("a quorum still has its data");
            } else {
                done.assert_exit(0);
            }
            let plan = done.stdout.lines().find_map(|line| line.strip_prefix("Plan "));
            if let Some(told) = plan.and_then(|rest| rest.split(' ').next()) {
                told.clone_into(&mut number);
            }
            ran += 1;
        }
    }
    assert!(ran > 5, "only {ran} commands were run");
}
