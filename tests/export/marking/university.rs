//! What is required and counted on machines that must not be broken.

use quorate::{
    logic::{
        findings::shell::ShellContext,
        record::Record,
        script::Step,
        training::{course::Course, handout},
    },
    runtime::history::{run_log_reader::parse_log, runs},
    ui::export::report::{Detail, markdown},
};

use super::Class;
use crate::samples::report;

const FILE: &str = "ada.md";

#[test]
fn the_handout_requires_only_its_steps_and_does_not_pass_for_the_built_in_course() {
    let report = report(None, Course::handout(), &[], str::to_owned);
    assert!(report.contains("| missing | Verify by hand |"), "{report}");
    assert!(report.contains("required=false"), "{report}");

    let (code, table) = Class::new(&[(FILE, &report)]).verify(&["class", "--course", "built-in"]);
    assert!(code == Some(1) && table.contains("not your course"), "{table}");
}

#[test]
fn a_locked_exercise_is_not_required_and_the_teacher_is_told() {
    let report = report(None, Course::built_in(), &[], str::to_owned);
    let (code, table) = Class::new(&[(FILE, &report)]).verify(&["class", "--course", "built-in"]);

    assert_eq!(code, Some(0), "{table}");
    let remarks = "Store and watch a key; Make your own certificates\n     \
                   not possible on these machines: Two members are down; Build a cluster unaided\n";
    assert!(table.contains(remarks), "{table}");
}

#[test]
fn the_handouts_mistakes_are_listed_once_and_do_not_count() {
    let log = include_str!("../../fixtures/0.5/student/setup.ndjson");
    let mut records = parse_log(log);
    let run = runs::split(&records).remove(0);

    for node in &run.started.members {
        let shell =
            ShellContext { node, members: vec![node], is_root: false, is_lab: true, lacks: None };
        for line in [
            "-bash: facter: command not found",
            "Error: unknown flag: --ca-file",
            "mv: cannot move 'etcd.default' to '/etc/default/etcd': Permission denied",
        ] {
            let found = shell.find_mistake(&[line]).expect("a mistake").diagnosis;
            let mistake = handout::diagnosed_mistake(&node.name, Step::Configure, &found);
            records.push(Record::new(run.state.ms, mistake.expect("a mistake")));
        }
    }

    let report = markdown(&records, Detail::Summary);
    let (own, rest) = report.split_once("## Mistakes in the handout").expect("a section");
    assert!(own.contains("## Mistakes caught") && !own.contains("facter"), "{report}");
    assert_eq!(rest.matches("| Configure |").count(), 2, "{report}");
    assert!(rest.contains(" mistakes=3 "), "{report}");
}
