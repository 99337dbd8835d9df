//! Faults as exercises: the help, the shell's checklist, the repair, and what the log keeps of them.

use std::time::Duration;

use crossterm::event::KeyCode::{self, Char, Down, Enter, F};
use quorate::{
    engine::etcd::RequestError,
    event::{Ended, Intent, RunEvent, Step, TaskOutcome, TaskPlan},
    export::{
        frames::{RenderOptions, render_still},
        report::{self, Detail},
    },
    history::{exercises, runs},
    record::{Entry, Record},
    screen::{
        Capabilities, Context, Effect, Exit, Job, JobResult, Model, Msg, RunCommand, RunMode, live,
        pages::cluster::{ClusterAction, choices},
        replay::{self, nested::LoadedReplay},
        update,
        widgets::exit_summary,
    },
    ssh::https::TlsFault,
    training::faults::InjectedFault,
};

use super::{AGREES, HEALTHY, draw, live::status, ui_text};

/// The cluster page of a run that is still open. Stands in for the engine and the fault service.
struct Lab {
    model: Model,
    log: Vec<Record>,
    typed: String,
    exit: Option<Exit>,
    /// The answer to the fault's checks.
    passed: Vec<bool>,
}

impl Lab {
    fn new(log: &str) -> Self {
        Self::resume(log, &[])
    }

    /// Plays a run that follows the `earlier` events.
    fn resume(log: &str, earlier: &[Record]) -> Self {
        let log =
            log.replace("run_ended", "judged").replace(r#""practice":false"#, r#""practice":true"#);
        let intent = if log.contains(r#""intent":"check""#) { Intent::Check } else { Intent::Up };
        let live =
            live::State::resume(exercises::in_progress(runs::split(earlier).into_iter().rev()));
        let mut model = Model::from(Context { live, ..Context::default() });
        (model.mode, model.window) = (RunMode::Practice, (80, 24));
        model.capabilities =
            Capabilities { refresh: true, inject_faults: true, ..Capabilities::for_intent(intent) };
        let mut lab =
            Self { model, log: Vec::new(), typed: String::new(), exit: None, passed: Vec::new() };
        for line in log.lines() {
            let Record { ms, event, .. } = serde_json::from_str(line).expect("an event");
            lab.model.now = Duration::from_millis(ms);
            lab.emit(event);
        }
        lab
    }

    fn emit(&mut self, entry: impl Into<Entry>) {
        let ms = u64::try_from(self.model.now.as_millis()).expect("a short test");
        let record = Record::new(ms, entry);
        self.log.push(record.clone());
        self.send(Msg::Run(Box::new(record)));
    }

    fn send(&mut self, msg: Msg) {
        for effect in update(&mut self.model, msg) {
            match effect {
                Effect::Send(RunCommand::Record(events)) => {
                    for event in events {
                        self.emit(event);
                    }
                }
                Effect::Job(Job::InjectFault(exercise)) => self.inject(&exercise),
                Effect::Job(Job::ProbeFault { node, .. }) => {
                    self.send(Msg::Done(JobResult::FaultProbed {
                        node,
                        passed: self.passed.clone(),
                    }));
                }
                Effect::ShellInput(bytes) => self.typed = String::from_utf8_lossy(&bytes).into(),
                Effect::Exit(exit) => self.exit = Some(exit),
                _ => {}
            }
        }
    }

    fn inject(&mut self, exercise: &live::Exercise) {
        for node in exercise.nodes.clone() {
            let (task, title) = (exercise.id().task(), exercise.fault.title().to_owned());
            let (holds, change) = (String::new(), String::new());
            let tasks = vec![TaskPlan { id: task.clone(), title, holds, change, undo: None }];
            self.emit(RunEvent::Planned { node: node.clone(), step: Step::Drill, tasks });
            self.emit(RunEvent::TaskEnded {
                node,
                task,
                outcome: TaskOutcome::Changed,
                took_ms: 1,
            });
        }
        self.send(Msg::Done(JobResult::FaultInjected(Ok(()))));
    }

    fn press(&mut self, keys: &[KeyCode]) {
        for code in keys {
            self.send(Msg::Key((*code).into()));
        }
    }

    fn choose(&mut self, action: ClusterAction) {
        let index = choices(&self.model).iter().position(|offered| *offered == action);
        self.model.pages.cluster.choice = index.expect("it is offered");
        self.press(&[Enter]);
    }

    fn break_with(&mut self, title: &str) {
        self.choose(ClusterAction::InjectFault);
        for _ in 0..InjectedFault::ALL.len() + 2 {
            if !self.text().contains(&format!("▸ {title}")) {
                self.press(&[Down]);
            }
        }
        self.press(&[Enter]);
    }

    /// Polls 3 s later, with the members at the indices in `down` not answering.
    fn poll(&mut self, down: &[usize]) {
        self.send(Msg::Tick(self.model.now + Duration::from_secs(3)));
        self.send(Msg::Done(JobResult::Refreshed(Box::new(status(&self.model, down)))));
    }

    fn victim(&self) -> usize {
        let node = &self.model.live.exercise.as_ref().expect("an exercise").nodes[0];
        self.model.run.nodes.iter().position(|n| n.plan.name == *node).expect("a node")
    }

    fn text(&self) -> String {
        ui_text(&self.model)
    }

    #[track_caller]
    fn assert_shows(&self, shown: &[&str], hidden: &[&str]) {
        let screen = self.text();
        assert!(shown.iter().all(|text| screen.contains(text)), "{shown:?} on\n{screen}");
        assert!(!hidden.iter().any(|text| screen.contains(text)), "{hidden:?} on\n{screen}");
    }

    #[track_caller]
    fn assert_export_matches(&self) {
        let mut exported = render_still(&self.log, u64::MAX, &RenderOptions::default());
        let mut live = draw(&self.model, 80, 24).backend().buffer().clone();
        // A log has neither the vital signs nor the background check, which are at the lower left.
        let is_unlogged =
            |row: &str| row.contains("Vital signs") || row.contains("Checking whether");
        let first = self.text().lines().position(is_unlogged).unwrap_or(21);
        for index in (first..21).flat_map(|row| row * 80..row * 80 + 52) {
            live.content[index].reset();
            exported.content[index].reset();
        }
        assert_eq!(live, exported);
    }
}

#[test]
fn a_surprise_gives_a_hint_and_only_then_the_answer() {
    let mut lab = Lab::new(HEALTHY);
    lab.model.now = Duration::from_secs(70);
    lab.break_with("Surprise me");
    let exercise = lab.model.live.exercise.clone().expect("an exercise");
    assert_eq!((exercise.fault, exercise.nodes.len()), (InjectedFault::TwoStopped, 2));
    lab.poll(&[]);
    lab.assert_shows(&["Breaking it now."], &["Repaired"]);
    lab.poll(&[3, 4]);
    let cause = "etcd is stopped";
    lab.assert_shows(&["▸ Shell", "Find out what is wrong"], &[cause, "Repair", "Hint:"]);
    lab.assert_export_matches();
    lab.press(&[Char('h')]);
    lab.assert_shows(&["Hint: On icc-etcd-5", "Answer "], &[cause, "Repair", "Answer:"]);
    lab.assert_export_matches();
    lab.choose(ClusterAction::Help);
    lab.assert_shows(&["Answer: etcd was stopped", cause, "▸ Repair", "Start etcd on both"], &[]);
    lab.assert_export_matches();
    insta::assert_snapshot!("exercise-answer", lab.text());
}

#[test]
fn surprises_cover_every_fault() {
    let surprise = |ms: usize, is_rootless: bool| {
        let mut lab = Lab::new(HEALTHY);
        lab.model.is_rootless = is_rootless;
        lab.model.now = Duration::from_millis(60_000 + ms as u64);
        lab.break_with("Surprise me");
        lab.model.live.exercise.clone().expect("an exercise").fault
    };
    let faults: Vec<_> = (0..InjectedFault::ALL.len()).map(|ms| surprise(ms, false)).collect();
    assert!(InjectedFault::ALL.iter().all(|fault| faults.contains(fault)), "{faults:?}");
    assert!((0..faults.len()).all(|ms| surprise(ms, true) != InjectedFault::FullDisk));
}

#[test]
fn the_shell_checks_the_fault_and_a_fix_by_hand_is_acknowledged_and_reported() {
    let mut lab = Lab::new(HEALTHY);
    lab.break_with("Mistype a setting");
    let victim = lab.victim();
    lab.poll(&[victim]);
    lab.assert_shows(&["▸ Shell", "cannot repair this for you"], &["Repair"]);
    lab.passed = vec![false, false];
    lab.press(&[Enter]);
    lab.send(Msg::Shell(b"# ".to_vec()));
    lab.assert_shows(&["DEGRADED", "✗ no mistyped setting"], &["quorate/proof", "Verify"]);
    lab.press(&[F(3)]);
    assert!(lab.typed.starts_with("sed -i"), "{}", lab.typed);
    lab.passed = vec![true, false];
    lab.poll(&[victim]);
    lab.press(&[F(2), Char('h'), F(3)]);
    assert!(lab.typed.starts_with("systemctl restart"), "{}", lab.typed);
    insta::assert_snapshot!("exercise-shell", lab.text());
    lab.poll(&[]);
    lab.assert_shows(&["HEALTHY", "All done.", "Repaired by hand after 0:09"], &["✗"]);
    lab.press(&[F(2), Enter]);
    lab.assert_shows(&["The fault: Mistype a setting.", "▸ Drill"], &[]);
    let report = report::markdown(&lab.log, Detail::Summary);
    let row = "| Mistype a setting | icc-etcd-5 | a hint | by hand, after 9.0 s |";
    assert!(report.contains(row), "{report}");
    assert_eq!(exercises::in_progress(runs::split(&lab.log).into_iter().rev()), None);
    assert!(exit_summary::lines(&lab.model).concat().contains("Done in 8 s."));
}

#[test]
fn after_one_repair_the_shell_opens_on_the_member_that_is_still_down() {
    let mut lab = Lab::new(HEALTHY);
    lab.model.now = Duration::from_secs(70);
    lab.break_with("Surprise me");
    lab.poll(&[3, 4]);
    lab.passed = vec![true];
    lab.press(&[Char('s')]);
    lab.send(Msg::Shell(b"# ".to_vec()));
    lab.poll(&[4]);
    lab.press(&[F(2), Enter, Char('s')]);
    lab.assert_shows(&["root@icc-etcd-5"], &["root@icc-etcd-4"]);
}

#[test]
fn an_exercise_ends_with_the_next_run_that_succeeds() {
    let mut first = Lab::new(HEALTHY);
    first.break_with("Lose a member's data");
    first.poll(&[first.victim()]);
    first.assert_shows(&["DEGRADED", "▸ Repair"], &[]);
    first.assert_export_matches();
    assert!(report::markdown(&first.log, Detail::Summary).contains("| none | not repaired |"));
    let failed = AGREES.replace(r#""ended":"well""#, r#""ended":"incomplete""#);
    let in_use = |log: &str| log.replace(r#""there":[]"#, r#""there":["etcd is running"]"#);
    let check = Lab::resume(&in_use(&failed), &first.log);
    assert_eq!(check.model.live.exercise.as_ref().map(|e| e.fault), Some(InjectedFault::NoData));
    let earlier = [first.log, check.log].concat();
    let on_new_machines = Lab::resume(HEALTHY, &earlier);
    on_new_machines.assert_shows(&["Your cluster is up."], &["Repaired"]);
    let with_fresh_run = [earlier.clone(), Lab::new(&failed).log].concat();
    assert_eq!(exercises::in_progress(runs::split(&with_fresh_run).into_iter().rev()), None);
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
            (None, response) => response.as_mut().expect("it is up").reads = false,
        }
        lab.send(Msg::Done(JobResult::Refreshed(Box::new(status.clone()))));
        lab.assert_shows(&["DEGRADED", "shell on icc-etcd-3"], &[]);
        lab.assert_export_matches();
        let logged = lab.log.len();
        lab.send(Msg::Done(JobResult::Refreshed(Box::new(status))));
        assert_eq!(lab.log.len(), logged, "only changes are logged");
        lab.poll(&[]);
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
    assert_eq!(lab.model.run.ended, Some(Ended::Incomplete));
    lab.poll(&[4]);
    lab.assert_shows(&["icc-etcd-5 is down", "▸ Try again"], &["Repair"]);
}

#[test]
fn after_a_check_practice_machines_can_be_drilled_and_reset_but_live_ones_cannot() {
    let mut lab = Lab::new(AGREES);
    lab.assert_shows(&["▸ Drill"], &[]);
    lab.choose(ClusterAction::StartOver);
    lab.press(&[Enter]);
    assert_eq!(lab.exit, None, "the name has to be typed");
    lab.press(&"icc-etcd".chars().map(Char).chain([Enter]).collect::<Vec<_>>());
    assert_eq!(lab.exit, Some(Exit::StartOver));
    lab.model.mode = RunMode::Live;
    let offered = quorate::screen::pages::cluster::choices(&lab.model);
    assert!(
        !offered.contains(&ClusterAction::Drill) && !offered.contains(&ClusterAction::StartOver)
    );
}

#[test]
fn every_answer_fits_on_the_page_and_above_the_shell() {
    for fault in InjectedFault::ALL {
        let mut lab = Lab::new(HEALTHY);
        lab.break_with(fault.title());
        lab.poll(&[lab.victim()]);
        lab.press(&[Char('h'), Char('h')]);
        let ending = fault.answer().rsplit(' ').next().expect("a word");
        lab.assert_shows(&[ending, "Leave"], &[]);
        lab.press(&[Char('s')]);
        lab.assert_shows(&[ending, "is part of the quorum"], &[]);
    }
}
