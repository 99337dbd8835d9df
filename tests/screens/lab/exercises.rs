//! Exercises: their page, the help, the shell's checklist, the repair, and what the log keeps of them.

mod course;
mod lab;

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use crossterm::event::KeyCode::{self, Char, Down, Enter, Esc, F};
use quorate::{
    logic::{
        record::{Hint, Record, RunOutcome},
        training::{course::Course, exercise::Exercise},
    },
    runtime::{
        engine::etcd::RequestError,
        history::{exercises, runs},
        ssh::https::TlsFault,
    },
    ui::{
        export::{
            frames::{RenderOptions, render_still},
            report::{self, Detail},
        },
        screen::{
            Effect, Exit, Job, JobResult, Model, Msg, OpenedFrom, PageId, RunMode,
            cluster::pages::cluster::ClusterAction,
            exit_summary,
            lab::menu::MenuEntry,
            replay::{self, LoadedReplay},
            update,
        },
    },
};

use self::lab::Lab;
use crate::{
    AGREES, HEALTHY, NO_PACKAGES, cluster::live::status, draw, shared::snapshots::assert_snapshot,
    snapshot, words,
};

fn named(name: &str) -> &'static Exercise {
    Course::built_in().exercise(name).expect("an exercise")
}

fn faults() -> impl Iterator<Item = &'static Exercise> {
    Course::built_in().exercises.iter().filter(|exercise| exercise.is_fault())
}

fn tutorials() -> impl Iterator<Item = &'static Exercise> {
    Course::built_in().exercises.iter().filter(|exercise| exercise.is_tutorial())
}

fn progress(done: usize) -> String {
    // The list also has five steps, the predictions and the drill.
    format!(" {done} of {} done", Course::built_in().exercises.len() + 7)
}

/// A log whose survey finds etcd on the nodes.
fn in_use(log: &str) -> String {
    log.replace(crate::FRESH_NODE, crate::RUNNING_NODE)
}

#[test]
fn a_recorded_tutorial_is_replayed_with_its_checklist_until_its_shell_is_left() {
    let replayed = |log: &[Record]| -> String {
        let frame = render_still(log, u64::MAX, &RenderOptions::default());
        frame.content.iter().map(ratatui::buffer::Cell::symbol).collect()
    };
    let (mut lab, tutorial) = (Lab::new(HEALTHY), tutorials().next().expect("a tutorial"));
    lab.start(tutorial);
    lab.press(&[F(2)]);
    lab.assert_shows(&["o record"], &[]);
    lab.press(&[Char('o')]);
    lab.print(b"echo on stage");
    lab.pass(1);
    lab.poll(&[]);
    let screen = replayed(&lab.log);
    for text in [tutorial.title.as_str(), "step 2 of", "# echo on stage"] {
        assert!(screen.contains(text), "{text}\n{screen}");
    }
    let log = serde_json::to_string(&lab.log).expect("a log");
    let log = log.replace(&format!("\"{}\"", tutorial.name), "\"of-another-course\"");
    let screen = replayed(&serde_json::from_str::<Vec<Record>>(&log).expect("a log"));
    assert!(screen.contains("# echo on stage") && !screen.contains("Repair"), "{screen}");
    lab.press(&[Esc]);
    assert!(!replayed(&lab.log).contains("on stage"));
}

/// The page, with a tutorial and a fault done.
fn with_progress() -> Lab {
    let mut lab = Lab::new(HEALTHY);
    lab.start(named("own-key"));
    lab.press(&[F(3), F(2), Char('h')]);
    lab.pass(1);
    lab.press(&[Char('h')]);
    lab.pass(4);
    lab.press(&[Enter]);
    lab.start(named("two-stopped"));
    lab.poll(&lab.victims());
    lab.press(&[Char('h')]);
    lab.poll(&[]);
    lab.press(&[Enter]);
    lab
}

pub(crate) fn page() -> Model {
    with_progress().model
}

/// The shell of a tutorial, with the command of its longest step.
pub(crate) fn tutorial_shell() -> Model {
    let mut lab = Lab::new(HEALTHY);
    lab.start(named("snapshot"));
    lab.pass(4);
    lab.press(&[F(3)]);
    lab.model
}

#[test]
fn the_page_and_the_shell_of_a_tutorial() {
    snapshot("exercises", page());
    snapshot("exercises-tutorial", tutorial_shell());
}

#[test]
fn progress_and_help_outlast_the_session_until_the_lab_starts_over() {
    let mut first = with_progress();
    first.start(named("member"));
    first.pass(2);
    let mut next = Lab::resume(&in_use(AGREES), &first.log);
    next.choose(ClusterAction::from(MenuEntry::Exercises));
    let rows = [&progress(2), "1 hint, 1 command", "by hand · a hint", "2 of 4 steps done"];
    next.assert_shows(&rows, &[]);
    next.assert_shows(&["▸ … Add and remove a member", "Enter continue"], &[]);
    let records = exercises::list(&runs::split(&[first.log.clone(), next.log].concat()));
    assert_eq!(records[0].hints, [(Some(0), Hint::Line), (Some(1), Hint::Hint)]);
    assert_eq!((records[2].steps_passed, records[2].end), (2, None), "a run does no tutorial");

    let reset = Lab::new(&in_use(AGREES).replace(r#""intent":"check""#, r#""intent":"reset""#));
    let after_reset = [first.log.clone(), reset.log].concat();
    for (log, earlier) in [(HEALTHY.to_owned(), first.log), (in_use(HEALTHY), after_reset)] {
        let mut resumed = Lab::resume(&log, &earlier);
        resumed.choose(ClusterAction::from(MenuEntry::Exercises));
        resumed.assert_shows(&[&progress(0), "· Store and watch"], &["✓ Store", "steps done"]);
    }
}

#[test]
fn a_tutorial_can_be_given_up_and_blocks_the_others_until_then() {
    let mut lab = Lab::new(HEALTHY);
    lab.start(named("member"));
    lab.press(&[F(2), Esc, Down, Enter]);
    lab.assert_shows(&["An exercise is in progress.", "u give up"], &[]);
    assert_eq!(lab.attempt().exercise.name, "member");
    lab.press(&[Esc]);
    lab.choose(ClusterAction::from(MenuEntry::StartOver));
    lab.assert_shows(&["An exercise is in progress."], &["To confirm"]);
    lab.choose(ClusterAction::from(MenuEntry::Exercises));
    lab.press(&[Char('u')]);
    lab.assert_shows(&[&progress(0), "Enter start"], &["u give up"]);
    assert_eq!(lab.cleanups, 1);
    assert!(report::markdown(&lab.log, Detail::Summary).contains("given up"));
}

#[test]
fn enter_alone_completes_no_exercise() {
    for exercise in tutorials().chain(faults()) {
        let mut lab = Lab::new(HEALTHY);
        lab.start(exercise);
        let down = if exercise.is_fault() { lab.victims() } else { Vec::new() };
        for _ in 0..4 {
            lab.poll(&down);
            lab.press(&[Enter]);
        }
        assert_eq!((lab.model.page, lab.exit), (PageId::ByHand, None), "{}", exercise.name);
        assert_eq!((lab.typed.as_str(), &lab.attempt().record.hints[..]), ("\r", &[][..]));
    }
}

#[test]
fn every_step_fits_above_the_shell_with_its_hint_and_its_whole_command() {
    for tutorial in tutorials() {
        let mut lab = Lab::new(HEALTHY);
        lab.start(tutorial);
        lab.press(&[F(2)]);
        let assert_fits = |lab: &Lab, texts: &[&str]| {
            let screen = words(&lab.text()).replace(' ', "");
            for text in texts {
                let text =
                    quorate::ui::screen::lab::repair_shell::fill(&lab.model, &lab.model.lab, text)
                        .expect("a shell");
                let is_shown = screen.contains(&words(&text).replace([' ', '`', '*'], ""));
                assert!(is_shown && !text.contains("{o"), "{text} on\n{}", lab.text());
            }
        };
        for (index, step) in tutorial.steps.iter().enumerate() {
            lab.pass(index);
            for help in [&step.hint, step.command.as_ref().expect("a command")] {
                lab.press(&[Char('h')]);
                assert_fits(&lab, &[&format!("▸ {}", step.goal), &step.text, help]);
            }
        }
        lab.pass(tutorial.steps.len());
        assert_fits(&lab, &[&tutorial.conclusion, "Press Enter to continue."]);
    }
}

#[test]
fn no_fault_shows_its_cause_before_the_answer() {
    let cause = "etcd is stopped";
    for fault in faults() {
        let mut first = Lab::new(HEALTHY);
        first.select(fault);
        first.assert_shows(&[fault.public_title()], &[&fault.title]);
        first.start(fault);
        let failed = in_use(NO_PACKAGES).replace(r#""intent":"up""#, r#""intent":"check""#);
        let next_day = Lab::resume(&failed, &first.log);
        let finding = next_day.model.run.findings.last().expect("a finding").headline.clone();
        let finding: String = finding.chars().take(30).collect();
        next_day.assert_shows(&[], &[&finding]);
        assert!(!exit_summary::lines(&next_day.model).concat().contains(&finding));

        let hidden = [cause, &fault.title, &fault.steps[0].goal, "Answer:", "Only a backup"];
        for key in [Char('x'), Char('h'), Char('s')] {
            first.poll(&first.victims());
            first.press(&[key]);
            for (columns, rows) in [(80, 24), (200, 50)] {
                let screen = draw(&first.model, columns, rows).backend().to_string();
                assert!(!hidden.iter().any(|text| screen.contains(text)), "{screen}");
            }
        }
        first.press(&[F(2), Char('h')]);
        first.assert_shows(&[&fault.steps[0].goal, "Answer:"], &[]);
    }
}

#[test]
fn an_expired_certificate_is_a_failed_handshake_until_the_answer() {
    let mut lab = Lab::new(HEALTHY);
    lab.start(named("expired-certificate"));
    let mut status = status(&lab.model, &[]);
    let (fault, reason) = (TlsFault::Expired, "certificate has expired".to_owned());
    status.members[lab.victims()[0]].response =
        Err(RequestError::Certificate { by_member: false, fault, reason }.into());
    for (shown, hidden) in
        [("handshake fails", "expired"), ("'s certificate has expired", "handshake")]
    {
        lab.send(Msg::Done(JobResult::Refreshed(Box::new(status.clone()))));
        lab.assert_shows(&[shown], &[hidden]);
        lab.press(&[Char('h'), Char('h')]);
    }
}

#[test]
fn a_fault_without_an_effect_is_called_off_and_does_not_count() {
    let mut lab = Lab::new(HEALTHY);
    lab.start(named("two-stopped"));
    for _ in 0..11 {
        lab.assert_shows(&["Breaking it now.", "▸ Exercises"], &[]);
        lab.poll(&[]);
    }
    lab.assert_shows(&["Not started: the fault had no effect.", "Drill"], &[]);
    assert_eq!(exercises::list(&runs::split(&lab.log)), []);
}

#[test]
fn coming_back_to_a_fault_shows_neither_a_plan_nor_the_progress_of_a_check() {
    let mut first = Lab::new(HEALTHY);
    first.start(named("no-data"));
    let until_review: Vec<_> =
        HEALTHY.lines().take_while(|line| !line.contains(r#""went""#)).collect();
    let from_cluster_page = OpenedFrom::Cluster { in_wizard: true };
    for (back, log, expected) in [
        (OpenedFrom::Welcome, in_use(&until_review.join("\n")), (PageId::Run, Some(Exit::Check))),
        (OpenedFrom::Welcome, until_review.join("\n"), (PageId::Review, None)),
        (from_cluster_page, in_use(&until_review.join("\n")), (PageId::Review, None)),
        (OpenedFrom::Welcome, AGREES.lines().take(1).collect(), (PageId::Cluster, None)),
    ] {
        let mut lab = Lab::resume("", &first.log);
        lab.model.capabilities.back = Some(back);
        lab.play(&log);
        assert_eq!((lab.model.page, lab.exit), expected);
        assert_eq!(lab.text().contains("Preflight"), lab.model.page != PageId::Cluster);
    }
}

#[test]
fn a_surprise_gives_a_hint_and_only_then_the_answer() {
    let mut lab = Lab::new(HEALTHY);
    let position = faults().position(|fault| fault.name == "two-stopped").expect("a fault");
    lab.model.now = Duration::from_millis((10_000 * faults().count() + position) as u64);
    lab.break_with("Surprise me");
    assert_eq!((lab.attempt().exercise.name, lab.victims().len()), ("two-stopped", 2));
    lab.assert_shows(&["▸ Exercises"], &[]);
    lab.poll(&[]);
    lab.assert_shows(&["Breaking it now."], &["Repaired"]);
    lab.poll(&lab.victims());
    let cause = "etcd is stopped";
    lab.assert_shows(&["▸ Shell", "Find out what is wrong"], &[cause, "Repair", "Hint:"]);
    lab.assert_export_matches();
    lab.press(&[Char('h')]);
    lab.assert_shows(&["Hint: On icc-etcd-", "Answer "], &[cause, "Repair", "Answer:"]);
    lab.assert_export_matches();
    lab.choose(ClusterAction::from(MenuEntry::Help));
    lab.assert_shows(&["Answer: etcd was stopped", cause, "▸ Repair", "Start etcd on both"], &[]);
    lab.assert_export_matches();
    assert_snapshot!("exercise-answer", lab.text());
}

#[test]
fn surprises_hit_every_member_with_every_fault_that_works_there() {
    for is_rootless in [false, true] {
        let mut lab = Lab::new(HEALTHY);
        Arc::make_mut(&mut lab.model.computer).is_rootless = is_rootless;
        let mut hit = BTreeSet::new();
        for ms in 0..faults().count() * 5 {
            (lab.model.now, lab.model.lab.exercise) =
                (Duration::from_millis(60_000 + ms as u64), None);
            lab.model.sync();
            lab.break_with("Surprise me");
            hit.extend(lab.victims().into_iter().map(|node| (lab.attempt().exercise.name, node)));
        }
        let expected = faults().filter(|fault| fault.works_with(!is_rootless, lab.model.version()));
        let expected = expected.flat_map(|fault| (0..5).map(|node| (fault.name, node)));
        assert_eq!(hit, expected.collect());
    }
}

#[test]
fn what_needs_root_is_not_offered_without_it() {
    let mut lab = Lab::new(HEALTHY);
    Arc::make_mut(&mut lab.model.computer).is_rootless = true;
    lab.choose(ClusterAction::from(MenuEntry::InjectFault));
    lab.assert_shows(&["Lose all data"], &["Fill a disk"]);
    lab.press(&[Esc]);
    lab.choose(ClusterAction::from(MenuEntry::Exercises));
    lab.select(named("expired-certificate"));
    lab.assert_shows(&["FIND THE FAULT"], &[named("full-disk").public_title(), &progress(0)]);
}

#[test]
fn the_shell_checks_the_fault_and_a_fix_by_hand_is_acknowledged_and_reported() {
    let mut lab = Lab::new(HEALTHY);
    lab.model.now = Duration::from_millis(60_004);
    lab.break_with("Mistype a setting");
    lab.poll(&[4]);
    lab.assert_shows(&["▸ Shell"], &["Repair"]);
    lab.press(&[Enter]);
    lab.print(b"# ");
    assert!(lab.typed.starts_with("export ETCDCTL_ENDPOINTS"), "{}", lab.typed);
    lab.print(b"\r\n# ");
    lab.press(&[F(2), Char('h'), Char('h')]);
    lab.assert_shows(&["DEGRADED", "✗ no mistyped setting"], &["quorate/proof", "Verify"]);
    lab.press(&[F(3)]);
    assert!(lab.typed.starts_with("sed -i"), "{}", lab.typed);
    lab.passed = 1;
    lab.poll(&[4]);
    lab.press(&[Enter]);
    lab.print(b"\r\n# ");
    lab.press(&[F(3)]);
    assert!(lab.typed.starts_with("systemctl restart"), "{}", lab.typed);
    assert_snapshot!("exercise-shell", lab.text());
    let wide = crate::draw(&lab.model, 120, 40).backend().to_string();
    assert!(wide.contains("What did it log last?") && !wide.contains("Not stuck"), "{wide}");
    lab.poll(&[]);
    lab.assert_shows(&["HEALTHY", "All done.", "Repaired by hand after 0:09"], &["✗"]);
    lab.press(&[F(2), Enter]);
    lab.assert_shows(&["The fault: Mistype a setting.", "▸ Exercises"], &[]);
    let report = report::markdown(&lab.log, Detail::Summary);
    let row = "| Mistype a setting | icc-etcd-5 | the answer, 2 commands | by hand, after 9.0 s |";
    assert!(report.contains(row), "{report}");
    assert!(!report.contains("typed with F3"), "the row above has counted it: {report}");
    assert_eq!(Lab::resume(&in_use(AGREES), &lab.log).model.lab.history.len(), 1);
    assert!(exit_summary::lines(&lab.model).concat().contains("Done in 8 s."));
}

#[test]
fn a_number_switches_machines_during_a_fault_and_keeps_their_shells() {
    let mut lab = Lab::new(HEALTHY);
    lab.break_with("Stop two members");
    lab.poll(&lab.victims());
    lab.press(&[Char('s'), F(2), Char('1')]);
    lab.print(b"typed here");
    lab.press(&[F(2), Char('2')]);
    lab.assert_shows(&["root@icc-etcd-2"], &["typed here"]);
    lab.press(&[F(2), Char('1')]);
    lab.assert_shows(&["root@icc-etcd-1", "typed here"], &[]);
}

#[test]
fn the_hint_and_the_shell_name_the_same_member_that_is_still_down() {
    for ms in 60_000..60_020 {
        let mut lab = Lab::new(HEALTHY);
        lab.model.now = Duration::from_millis(ms);
        lab.break_with("Stop two members");
        let mut down = lab.victims();
        // Without a quorum, etcd 3.3 does not answer at all.
        lab.poll(&[0, 1, 2, 3, 4]);
        lab.press(&[Char('h')]);
        while !down.is_empty() {
            let name = format!("icc-etcd-{}", down.remove(0) + 1);
            let hint = format!("Hint: On {name},");
            lab.assert_shows(&[&hint], &[]);
            lab.press(&[Char('s')]);
            lab.assert_shows(&[&hint, &format!("root@{name}")], &[]);
            lab.poll(&down);
            lab.press(&[F(2), Enter]);
        }
    }
}

#[test]
fn an_exercise_ends_with_the_next_run_that_succeeds() {
    let mut first = Lab::new(HEALTHY);
    first.model.now = Duration::from_millis(60_004);
    first.break_with("Lose a member's data");
    first.poll(&first.victims());
    first.assert_shows(&["DEGRADED", "▸ Shell   Hint   Repair"], &[]);
    first.assert_export_matches();
    assert!(report::markdown(&first.log, Detail::Summary).contains("| none | not repaired |"));
    let failed = AGREES.replace(r#""ended":"well""#, r#""ended":"incomplete""#);
    let check = Lab::resume(&in_use(&failed), &first.log);
    assert_eq!(check.attempt().exercise.name, "no-data");
    let earlier = [first.log, check.log].concat();
    let on_new_machines = Lab::resume(HEALTHY, &earlier);
    on_new_machines.assert_shows(&["Your cluster is up."], &["Repaired"]);
    let with_fresh_run = [earlier.clone(), Lab::new(&failed).log].concat();
    assert_eq!(exercises::so_far(runs::split(&with_fresh_run).into_iter().rev()), []);
    for (log, by) in [(HEALTHY, "by quorate"), (AGREES, "by hand")] {
        let next = Lab::resume(&in_use(log), &earlier);
        next.assert_shows(&[&format!("Repaired {by} after")], &[]);
        let report = report::markdown(&[earlier.clone(), next.log].concat(), Detail::Summary);
        assert!(report.contains(&format!("data | icc-etcd-5 | none | {by}, after")), "{report}");
    }
}

#[test]
fn a_replay_shows_each_kind_of_problem_as_the_screen_did() {
    let (fault, reason) = (TlsFault::Expired, "certificate has expired".to_owned());
    let expired = RequestError::Certificate { by_member: false, fault, reason };
    for error in [Some(expired), Some(RequestError::TimedOut), None] {
        let mut lab = Lab::new(HEALTHY);
        let mut status = status(&lab.model, &[]);
        match (error, &mut status.members[2].response) {
            (Some(error), response) => *response = Err(error.into()),
            (None, response) => response.as_mut().expect("it is up").serves_reads = false,
        }
        lab.send(Msg::Done(JobResult::Refreshed(Box::new(status.clone()))));
        // A replay always shows the first entry as selected.
        lab.press(&[Enter]);
        lab.assert_shows(&["DEGRADED", "shell on icc-etcd-3"], &[]);
        lab.assert_export_matches();
        let logged = lab.log.len();
        lab.send(Msg::Done(JobResult::Refreshed(Box::new(status))));
        assert_eq!(lab.log.len(), logged, "only changes are logged");
        lab.poll(&[]);
        lab.press(&[Enter]);
        lab.assert_shows(&["HEALTHY"], &[]);
        lab.assert_export_matches();
    }
}

#[test]
fn a_poll_that_returns_during_a_replay_reaches_the_live_page() {
    let mut lab = Lab::new(HEALTHY);
    let status = status(&lab.model, &[4]);
    let run = lab.model.run.clone();
    let loaded = LoadedReplay { state: replay::State::default(), run };
    lab.send(Msg::ReplayLoaded(Ok(Box::new(loaded))));
    lab.send(Msg::Done(JobResult::Refreshed(Box::new(status))));
    lab.assert_shows(&["REPLAY"], &["is down"]);
    lab.press(&[Char('q')]);
    lab.assert_shows(&["DEGRADED"], &[]);
}

#[test]
fn a_repair_that_failed_is_not_offered_again() {
    let mut lab = Lab::new(&HEALTHY.replace(r#""ended":"well""#, r#""ended":"incomplete""#));
    assert_eq!(lab.model.run.ended, Some(RunOutcome::Incomplete));
    lab.poll(&[4]);
    lab.assert_shows(&["icc-etcd-5 is down", "▸ Try again"], &["Repair"]);
}

#[test]
fn after_a_check_practice_machines_can_be_drilled_and_reset_but_live_ones_cannot() {
    let mut lab = Lab::new(AGREES);
    lab.assert_shows(&["▸ Drill"], &[]);
    lab.choose(ClusterAction::from(MenuEntry::StartOver));
    lab.press(&[Enter]);
    assert_eq!(lab.exit, None, "the name has to be typed");
    lab.press(&"icc-etcd".chars().map(Char).chain([Enter]).collect::<Vec<_>>());
    assert_eq!(lab.exit, Some(Exit::StartOver));
    lab.model.mode = RunMode::Live;
    let offered =
        quorate::ui::screen::cluster::pages::cluster::choices(&lab.model, &lab.model.live);
    assert!(
        !offered.contains(&ClusterAction::from(MenuEntry::Drill))
            && !offered.contains(&ClusterAction::from(MenuEntry::StartOver))
    );
}

#[test]
fn every_answer_fits_on_the_page_and_above_the_shell() {
    for fault in faults() {
        let mut lab = Lab::new(HEALTHY);
        lab.break_with(&fault.title);
        lab.poll(&lab.victims()[..1]);
        lab.press(&[Char('h'), Char('h')]);
        let ending = fault.conclusion.rsplit(' ').next().expect("a word");
        lab.assert_shows(&[ending, "Check again"], &[]);
        lab.press(&[Char('s')]);
        let command = fault.steps[0].command.as_deref().unwrap_or_default();
        lab.assert_shows(&[ending, "is part of the quorum", command], &[]);
    }
}

#[test]
fn a_checks_finding_is_shown_while_it_is_true_and_is_no_mistake() {
    let mut lab = Lab::new(HEALTHY);
    lab.start(named("own-key"));
    lab.finding = Some("You stored mine/a, but the key has to begin with /mine/.");
    lab.pass(0);
    lab.pass(0);
    assert_snapshot!("exercise-finding", lab.text());
    lab.finding = None;
    lab.pass(1);
    lab.assert_shows(&["▸ Watch it"], &["You stored"]);
    assert_eq!(lab.model.run.by_hand.mistakes, []);
}

#[test]
fn what_a_check_says_before_any_attempt_is_no_mistake() {
    let mut lab = Lab::new(HEALTHY);
    lab.finding = Some("/mine/n is empty, not 2.");
    lab.start(named("own-key"));
    lab.pass(0);
    lab.assert_shows(&[], &["not 2."]);
    assert_eq!(lab.model.run.by_hand.mistakes, []);
    lab.finding = Some("/mine/n is 1, not 2.");
    lab.pass(0);
    lab.assert_shows(&["is 1, not 2."], &[]);
}

#[test]
fn one_of_two_members_is_not_all_done() {
    let mut lab = Lab::new(HEALTHY);
    lab.start(named("two-stopped"));
    let down = lab.victims();
    lab.poll(&down);
    lab.press(&[Char('s')]);
    lab.poll(&down[1..]);
    lab.assert_shows(&[&format!("Done here. icc-etcd-{} is next.", down[1] + 1)], &["All done"]);
}

#[test]
fn the_headline_of_a_partition_is_its_symptom_until_the_answer() {
    let mut lab = Lab::new(HEALTHY);
    lab.start(named("partition"));
    let mut status = status(&lab.model, &[]);
    status.members[lab.victims()[0]].response.as_mut().expect("it is up").serves_reads = false;
    lab.send(Msg::Done(JobResult::Refreshed(Box::new(status))));
    lab.assert_shows(&["cannot serve clients"], &["reach the others"]);
    lab.press(&[Char('s')]);
    lab.assert_shows(&["✓ accepts connections"], &["reach the others"]);
    lab.press(&[F(2), Enter, Char('h'), Char('h')]);
    lab.assert_shows(&["cannot reach the others"], &[]);
}
