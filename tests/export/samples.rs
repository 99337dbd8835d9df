//! Generated reports and runs. `benches/commands.rs` measures quorate with them too.

use std::{convert::Infallible, fs, path::Path};

use quorate::{
    cluster::Identity,
    logic::{
        machine_kind::MachineKind,
        record::{Event, Record},
        student::Student,
        training::course::Course,
    },
    ui::export::frames::{RenderOptions, render_frames},
};

use super::isolation;

/// The report of a setup with steps by hand, on machines that were built for the student `name`.
pub(crate) fn report_of(name: &str, flags: &[&str]) -> String {
    report(Some(&name.parse().expect("a name")), Course::built_in(), flags, str::to_owned)
}

/// Without a student, it is a lab on the university's machines. `edit` changes the rest of the log.
pub(crate) fn report(
    student: Option<&Student>,
    course: &Course,
    flags: &[&str],
    edit: impl Fn(&str) -> String,
) -> String {
    let shared_token = "etcd-cluster-0".parse().expect("a token");
    let token = student.map_or(&shared_token, Student::token);
    let log = include_str!("../fixtures/screens/by-hand.ndjson");
    let (first, rest) = log.split_once('\n').expect("a run");
    let mut first: Record = serde_json::from_str(first).expect("a record");
    let Event::RunStarted(started) = &mut first.event else { unreachable!("a log's start") };
    started.token = Some(token.clone());
    started.practice = student.is_some();
    let addresses = started.members.iter().map(|member| (member.name.clone(), member.address));
    let identity = Identity::of(token, addresses);
    let mut ids = vec![(started.cluster_id.to_string(), identity.cluster.to_string())];
    ids.extend(
        started.members.iter().map(|m| (m.id.to_string(), identity.members[&m.name].to_string())),
    );

    let machines = if student.is_some() { MachineKind::Practice } else { MachineKind::Lab };
    started.course = Some(course.syllabus_on(machines));
    started.student = student.map(Student::to_string);

    let log = format!("{}\n{}", serde_json::to_string(&first).expect("JSON"), edit(rest));
    let file = tempfile::NamedTempFile::new().expect("a file");
    fs::write(&file, ids.iter().fold(log, |log, (old, new)| log.replace(old, new)))
        .expect("written");
    let state = tempfile::tempdir().expect("a folder");
    let mut command = isolation::command(isolation::program(), &state);
    let output =
        command.arg("report").arg(file.path()).args(flags).output().expect("quorate starts");
    String::from_utf8([output.stdout, output.stderr].concat()).expect("UTF-8")
}

/// Writes 30 copies of each of ten students' reports.
pub(crate) fn write_three_hundred_reports(class: &Path) {
    for student in 0..10 {
        let report = report_of(&format!("Student {student}"), &[]);
        for copy in 0..30 {
            let folder = class.join(format!("{student}/{copy}"));
            fs::create_dir_all(&folder).expect("a folder");
            fs::write(folder.join("report.md"), &report).expect("written");
        }
    }
}

/// A healthy run that ends with 100,000 output events in ten seconds.
pub(crate) fn flooded_run() -> Vec<Record> {
    let lines = include_str!("../fixtures/screens/healthy.ndjson").lines();
    let mut events: Vec<Record> =
        lines.map(|line| serde_json::from_str(line).expect("an event")).collect();
    let end = events.pop().expect("an end");
    let output = events.iter().find(|record| matches!(record.event, Event::Output { .. }));
    let output = output.expect("output").clone();

    events.extend((0..100_000).map(|nth| Record { ms: end.ms + nth / 10, ..output.clone() }));
    events.push(Record { ms: end.ms + 20_000, ..end });
    events
}

/// Renders a run, and returns the number of its frames.
pub(crate) fn count_frames(events: &[Record]) -> usize {
    let mut frames = 0;
    let Ok(()) = render_frames(events, &[], &RenderOptions::default(), |_| {
        frames += 1;
        Ok::<(), Infallible>(())
    });
    frames
}
