//! The end of the table: what the class got wrong most often.

use quorate::logic::{
    findings::{Diagnosis, Wording},
    record::{
        Event, Record,
        mistake::{Mistake, Work},
        prediction::{AskedQuestion, ObservedAnswer, PredictionEvent},
    },
    script::{Step, TaskId, task_name},
    training::{course::Course, feedback::Feedback, handout},
};

use super::Class;
use crate::{read, root, samples::report};

const KEY_MODE: &str = "/etc/etcd/kubernetes-key.pem can be read by anyone: mode 666";

/// The report of a student whose log has `events` too.
fn report_with(name: &str, events: &[Vec<Event>]) -> String {
    let line = |event: &Event| {
        serde_json::to_string(&Record::new(999_000, event.clone())).expect("JSON") + "\n"
    };
    let added: String = events.iter().flatten().map(line).collect();
    let student = name.parse().expect("a name");
    report(Some(&student), Course::built_in(), &[], |log| format!("{}\n{added}", log.trim_end()))
}

/// The cluster's answer is yes. `None` skips the question.
fn predict(text: &str, answer: Option<&str>) -> Vec<Event> {
    let answers = ["yes", "no", "maybe"].map(str::to_owned).into();
    let asked = AskedQuestion { step: Step::Start, down: 0, text: text.to_owned(), answers };
    let observed = ObservedAnswer { answer: Some("yes".to_owned()), evidence: "Seen".to_owned() };
    let predicted = answer.map(|answer| PredictionEvent::Predicted { answer: answer.to_owned() });
    [Some(PredictionEvent::Asked(asked)), predicted, Some(PredictionEvent::Observed(observed))]
        .into_iter()
        .flatten()
        .map(Event::from)
        .collect()
}

/// What the probe of the settings makes of one wrong value.
fn set(node: usize, key: &str, value: &str) -> Vec<Event> {
    let output =
        [format!("is: {key}={value}"), format!("should be: {key}=right"), "[mistake]".to_owned()];
    let node = format!("icc-etcd-{node}").parse().expect("a name");
    let task = TaskId::new(Step::Configure, task_name::SETTINGS);
    let mistakes = handout::probed_mistakes(&node, &task, Feedback(&output), &[]);
    mistakes.into_iter().map(Event::from).collect()
}

/// What quorate makes of an error message in the shell.
fn diagnosed(step: Step, package: &str) -> Vec<Event> {
    let values = vec![("package".to_owned(), package.to_owned())];
    let found = Diagnosis::new("package-unknown", None, values, Wording::LogLine);
    let mistake = handout::diagnosed_mistake(&"icc-etcd-1".parse().expect("a name"), step, &found);
    vec![mistake.expect("a mistake").into()]
}

/// A mistake of an older log: without a task or a subject, it has no kind.
fn unclassified(reason: &str) -> Vec<Event> {
    let work = Work::Step { step: Step::Certificates, task: None };
    vec![Mistake::new("icc-etcd-1".parse().expect("a name"), work, reason.to_owned()).into()]
}

/// The lines after the table's last remark.
fn ending(class: &Class) -> Vec<String> {
    let (_, table) = class.verify(&["class"]);
    let lines = table.lines().skip_while(|line| !line.starts_with("? Cannot be checked")).skip(1);
    lines.filter(|line| !line.is_empty()).map(|line| line.trim().to_owned()).collect()
}

#[test]
fn three_predictions_are_ranked_by_the_students_who_were_wrong() {
    let student = |name, answers: [Option<&str>; 5]| {
        let questions = ["A?", "B?", "C?", "D?", "E?"].into_iter().zip(answers);
        report_with(name, &Vec::from_iter(questions.map(|(text, answer)| predict(text, answer))))
    };
    let (yes, no, maybe) = (Some("yes"), Some("no"), Some("maybe"));
    let class = Class::new(&[
        ("ada.md", &student("Ada", [no, no, yes, no, no])),
        ("bob.md", &student("Bob", [yes, no, yes, None, no])),
        ("cy.md", &student("Cy", [yes, maybe, yes, None, yes])),
    ]);
    assert_eq!(
        ending(&class),
        [
            "Most common wrong predictions:",
            "3 of 3 students: B? Most often predicted: no",
            "2 of 3 students: E? Predicted: no",
            "1 of 1 student: D? Predicted: no",
            "The checks caught no mistake.",
        ]
    );

    let (_, table) = class.verify(&["class"]);
    assert!(table.contains(" 1 of 5 right ") && table.contains("wrong ones count too"), "{table}");
    assert_eq!((class.rows().len(), class.spreadsheet().len()), (3, 3));
}

#[test]
fn a_mistake_counts_once_for_a_student_whatever_its_node_and_its_value() {
    let name = |node, value| set(node, "ETCD_NAME", value);
    let in_handout = || set(1, "ETCD_INITIAL_CLUSTER_TOKEN", "etcd-cluster-0");
    let ada = report_with("Ada", &[name(1, "a"), name(2, "b"), in_handout()]);
    let bob = report_with("Bob", &[name(3, "c"), set(1, "ETCD_DATA_DIR", "/x"), in_handout()]);
    let class = Class::new(&[
        ("ada.md", &ada.replacen("Answer:", "Answer: this", 1)),
        ("ada-again.md", &ada.replacen("Answer:", "Answer: that", 1)),
        ("bob.md", &bob),
        ("cy.md", &report_with("Cy", &[in_handout()])),
        ("edited.md", &report_with("Di", &[name(1, "d")]).replace("steps=4", "steps=5")),
    ]);
    assert_eq!(class.rows().len(), 5);
    assert_eq!(
        ending(&class),
        [
            "Most common mistakes:",
            "2 of 3 students: Configure, for example: ETCD_NAME: a should be right",
            "1 of 3 students: Configure: ETCD_DATA_DIR: /x should be right",
        ]
    );
}

#[test]
fn a_wrong_command_is_one_mistake_in_any_step() {
    let class = Class::new(&[
        ("ada.md", &report_with("Ada", &[diagnosed(Step::Install, "etcd3")])),
        ("bob.md", &report_with("Bob", &[diagnosed(Step::Certificates, "etcdd")])),
    ]);
    let ending = ending(&class);
    assert!(ending.len() == 2 && ending[1].starts_with("2 of 2 students: "), "{ending:#?}");
}

#[test]
fn a_class_that_was_right_is_told_so_and_unknown_work_is_not_called_right() {
    let right = Class::new(&[("ada.md", &report_with("Ada", &[predict("A?", Some("yes"))]))]);
    assert_eq!(ending(&right), ["No prediction was wrong.", "The checks caught no mistake."]);

    let old = Class::new(&[("old.md", &read(&root().join("tests/fixtures/0.3-dev/report.md")))]);
    assert!(old.verify(&["class"]).1.contains("Verified: 1 of 1"));
    assert_eq!(ending(&old), [""; 0]);
}

#[test]
fn an_older_report_counts_by_its_wording() {
    let old = read(&root().join("tests/fixtures/0.9/lab/built-in.md"));
    assert!(old.contains("## Mistakes caught") && !old.contains("Kinds"));
    let class =
        Class::new(&[("old.md", &old), ("bob.md", &report_with("Bob", &[unclassified(KEY_MODE)]))]);

    let ending = ending(&class);
    for line in [
        "1 of 1 student: Will every user of a node be able to read the private key? Predicted: yes",
        &format!("2 of 2 students: Certificates: {KEY_MODE}"),
    ] {
        assert!(ending.iter().any(|other| other == line), "{ending:#?}");
    }
}

#[test]
fn a_reports_text_cannot_control_the_terminal_or_fill_it() {
    let hostile = format!("a | b | ✓ right |\u{1b}[2J\u{202e}\n{}", "x".repeat(5000));
    let events = [predict(&hostile, Some("no")), unclassified(&hostile)];
    let ending = ending(&Class::new(&[("ada.md", &report_with("Ada", &events))]));

    assert_eq!(ending.iter().filter(|line| line.contains("a ¦ b")).count(), 2, "{ending:#?}");
    assert_eq!(ending.len(), 4, "{ending:#?}");
    for line in ending {
        assert!(line.chars().count() < 200 && !line.contains(['\u{1b}', '\u{202e}']), "{line}");
    }
}
