//! A test harness for the Cluster page. It fakes the engine and the machines.

use std::time::Duration;

use crossterm::event::KeyCode::{self, Down, Enter};
use quorate::{
    cluster::MemberName,
    logic::{
        record::{Event, Intent, Record, exercise::ExerciseAction},
        training::{
            course::Course,
            exercise::{Exercise, Progress},
        },
    },
    runtime::history::runs,
    ui::{
        export::frames::{RenderOptions, render_still},
        screen::{
            Capabilities, Context, Effect, Exit, Job, JobResult, Model, Msg, PageId, RunCommand,
            RunMode,
            cluster::pages::cluster::{ClusterAction, choices},
            lab::{
                LabJob, LabResult, LabState,
                exercise::{Attempt, ExerciseJob, ExerciseReport},
                menu::MenuEntry,
            },
            update,
        },
    },
};

use crate::{cluster::live::status, draw, ui_text};

/// More than the list has.
const MAX_ROWS: usize = 30;

/// The Cluster page of a run that is still open.
pub(super) struct Lab {
    pub(super) model: Model,
    pub(super) log: Vec<Record>,
    pub(super) typed: String,
    pub(super) exit: Option<Exit>,
    /// How many steps pass their check.
    pub(super) passed: usize,
    /// What the check of the next step prints.
    pub(super) finding: Option<&'static str>,
    pub(super) checks: usize,
    pub(super) cleanups: usize,
}

impl Lab {
    pub(super) fn new(log: &str) -> Self {
        Self::resume(log, &[])
    }

    /// Plays a run that follows the `earlier` events.
    pub(super) fn resume(log: &str, earlier: &[Record]) -> Self {
        let log =
            log.replace("run_ended", "judged").replace(r#""practice":false"#, r#""practice":true"#);
        let intent = if log.contains(r#""intent":"check""#) { Intent::Check } else { Intent::Up };
        let lab = runs::continued_lab(runs::split(earlier).into_iter().rev());
        let mut model = Model::from(Context::default());
        model.lab = LabState::after(Course::built_in(), &lab);
        model.sync();
        (model.mode, model.window) = (RunMode::Practice, (80, 24));
        model.capabilities =
            Capabilities { refresh: true, exercises: true, ..Capabilities::for_intent(intent) };
        let mut lab = Self {
            model,
            log: Vec::new(),
            typed: String::new(),
            exit: None,
            passed: 0,
            finding: None,
            checks: 0,
            cleanups: 0,
        };
        lab.play(&log);
        lab
    }

    pub(super) fn play(&mut self, log: &str) {
        for Record { ms, event, .. } in crate::records(log) {
            self.model.now = Duration::from_millis(ms);
            self.emit(event);
        }
    }

    fn emit(&mut self, entry: impl Into<Event>) {
        let ms = u64::try_from(self.model.now.as_millis()).expect("a short test");
        let record = Record::new(ms, entry);
        self.log.push(record.clone());
        self.send(Msg::Run(Box::new(record)));
    }

    pub(super) fn print(&mut self, output: &[u8]) {
        let node = self.model.pages.lab.by_hand.node.clone().expect("an open shell");
        self.send(Msg::Shell(node, output.to_vec()));
    }

    pub(super) fn send(&mut self, msg: Msg) {
        for effect in update(&mut self.model, msg) {
            match effect {
                Effect::Send(RunCommand::Record(events)) => {
                    for event in events {
                        self.emit(event);
                    }
                }
                Effect::Job(Job::Lab(LabJob::Exercise(job))) => {
                    let report = self.run(*job);
                    self.send(Msg::Done(LabResult::Exercise(report).into()));
                }
                Effect::ShellInput(_, bytes) => self.typed = String::from_utf8_lossy(&bytes).into(),
                Effect::Exit(exit) => self.exit = Some(exit),
                _ => {}
            }
        }
    }

    pub(super) fn run(&mut self, job: ExerciseJob) -> ExerciseReport {
        match job {
            ExerciseJob::SetUp(attempt) => {
                self.log_setup(&attempt);
                ExerciseReport::SetUp(Ok(()))
            }
            ExerciseJob::Check(Attempt { exercise, .. }, node) => {
                ExerciseReport::Checked { exercise, progress: Some(self.check(&node)), node }
            }
            ExerciseJob::Grade(attempt) => {
                ExerciseReport::Graded(Ok(self.check(&attempt.record.nodes[1])))
            }
            ExerciseJob::CleanUp(_) => {
                self.cleanups += 1;
                ExerciseReport::CleanedUp(Ok(()))
            }
        }
    }

    fn check(&mut self, node: &MemberName) -> Progress {
        self.checks += 1;
        let finding = self.finding.map(|text| (node.clone(), text.to_owned()));
        Progress { passed: self.passed, finding }
    }

    /// Chooses `label` in the dialog that Enter opens.
    pub(super) fn answer(&mut self, label: &str) {
        self.press(&[Enter]);
        self.move_to(&format!("▸ {label}"));
        self.press(&[Enter]);
    }

    #[track_caller]
    pub(super) fn move_to(&mut self, text: &str) {
        let is_there = |lab: &Self| {
            lab.text().replace(['·', '✓', '…'], "").replace("▸  ", "▸ ").contains(text)
        };
        for _ in 0..MAX_ROWS {
            if is_there(self) {
                return;
            }
            self.press(&[Down]);
        }
        assert!(is_there(self), "{text} on\n{}", self.text());
    }

    fn log_setup(&mut self, Attempt { record, .. }: &Attempt) {
        for node in &record.nodes {
            let setting_up = ExerciseAction::SettingUp { title: record.title.clone() };
            for action in [setting_up, ExerciseAction::SetUp] {
                self.emit(record.id.event(node, action));
            }
        }
    }

    pub(super) fn press(&mut self, keys: &[KeyCode]) {
        for code in keys {
            self.send(Msg::Key((*code).into()));
        }
    }

    pub(super) fn choose(&mut self, action: ClusterAction) {
        assert!(choices(&self.model, &self.model.live).contains(&action), "{action:?}");
        self.model.pages.cluster.dashboard.choose(action);
        self.press(&[Enter]);
    }

    pub(super) fn break_with(&mut self, title: &str) {
        self.choose(ClusterAction::from(MenuEntry::InjectFault));
        for _ in 0..Course::built_in().exercises.len() + 2 {
            if !self.text().contains(&format!("▸ {title}")) {
                self.press(&[Down]);
            }
        }
        self.press(&[Enter]);
    }

    /// Polls 3 s later, with the members at the indices in `down` not answering.
    pub(super) fn poll(&mut self, down: &[usize]) {
        self.send(Msg::Tick(self.model.now + Duration::from_secs(3)));
        self.send(Msg::Done(JobResult::Refreshed(Box::new(status(&self.model, down)))));
    }

    pub(super) fn attempt(&self) -> &Attempt {
        self.model.lab.exercise.as_ref().expect("an exercise")
    }

    /// The indices of the nodes that the exercise is on.
    pub(super) fn victims(&self) -> Vec<usize> {
        let nodes = &self.model.run.nodes;
        let is_hit = |index: &usize| self.attempt().record.nodes.contains(&nodes[*index].plan.name);
        (0..nodes.len()).filter(is_hit).collect()
    }

    pub(super) fn select(&mut self, exercise: &Exercise) {
        if self.model.page == PageId::Cluster {
            self.choose(ClusterAction::from(MenuEntry::Exercises));
        }
        self.press(&[KeyCode::Home]);
        self.move_to(&format!("▸ {}", exercise.public_title()));
    }

    /// Starts an exercise from its page.
    pub(super) fn start(&mut self, exercise: &Exercise) {
        self.select(exercise);
        self.passed = 0;
        self.press(&[Enter]);
        if self.model.page == PageId::ByHand {
            self.print(b"# ");
        }
    }

    pub(super) fn pass(&mut self, steps: usize) {
        self.passed = steps;
        self.poll(&[]);
    }

    pub(super) fn text(&self) -> String {
        ui_text(&self.model)
    }

    #[track_caller]
    pub(super) fn assert_shows(&self, shown: &[&str], hidden: &[&str]) {
        let screen = self.text();
        assert!(shown.iter().all(|text| screen.contains(text)), "{shown:?} on\n{screen}");
        assert!(!hidden.iter().any(|text| screen.contains(text)), "{hidden:?} on\n{screen}");
    }

    #[track_caller]
    pub(super) fn assert_export_matches(&self) {
        let mut exported = render_still(&self.log, u64::MAX, &RenderOptions::default());
        let mut live = draw(&self.model, 80, 24).backend().buffer().clone();
        // A log lacks the background check, whose row moves the panels below it.
        let is_unlogged = |row: &str| row.contains("Checking whether");
        let first = self.text().lines().position(is_unlogged).unwrap_or(21);
        for index in first * 80..21 * 80 {
            live.content[index].reset();
            exported.content[index].reset();
        }

        // Nor does it have etcd's journal, so the panel's edge is drawn in place of that key.
        let hint = " l shows etcd's own log ";
        let edge: String =
            live.content[20 * 80..21 * 80].iter().map(ratatui::buffer::Cell::symbol).collect();
        if let Some((before, _)) = edge.split_once(hint) {
            let start = 20 * 80 + before.chars().count();
            let border = live.content[start - 1].clone();
            live.content[start..start + hint.len()].fill(border);
        }
        assert_eq!(live, exported);
    }
}
