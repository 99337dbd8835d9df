//! A student does the handout on every machine, in their own order. The report says who did what.

use std::{env, fs, ops::Range, path::Path};

use quorate::{cluster::quorum, logic::script::Step};

use super::{
    by_hand::{F2, STEP_TIMEOUT_FACTOR, continue_after_verify, predict_in_menu, select},
    common_mistakes::lab_commands,
    lab_recording,
    lab_student::{
        SIZE, assert_mistakes, corrected_settings, has_prompt, list_command, report,
        settings_command,
    },
    planted::{self, Planted},
};
use crate::{
    shared::session::Session,
    simulation::model::random::Random,
    support::{
        fixture::bare,
        lab::{Lab, program, wait_until},
        pool::Test,
        screen::ENTER,
        university::{PASSWORD, University},
    },
};

const STEPS: [Step; 4] = [Step::Certificates, Step::Install, Step::Configure, Step::Start];
/// `QUORATE_SEED` replaces them with one other seed.
const SEEDS: Range<u64> = 1..5;

const BY_STUDENT: &str = "**by you";
const BY_QUORATE: &str = "by quorate";
const IN_PLACE: &str = "already in place";

pub(crate) fn the_handout_step_by_step(lab: &Lab) {
    let nodes = lab.nodes().len();
    in_quorates_shells(lab, STEPS.iter().flat_map(|_| 0..nodes));
}

pub(crate) fn the_handout_node_by_node(lab: &Lab) {
    in_quorates_shells(lab, (0..lab.nodes().len()).flat_map(|node| STEPS.map(|_| node)));
}

pub(crate) fn three_machines_are_set_up_by_hand_one_after_another(lab: &Lab) {
    the_handout_node_by_node(lab);
}

/// Does the next step on each node of `order`, in a recorded shell, and predicts rightly.
fn in_quorates_shells(lab: &Lab, order: impl Iterator<Item = usize>) {
    let mut setup = Setup::at_lesson(lab, University::prepare(lab));
    setup.student.open_shell();
    setup.student.press(&format!("{F2}o{F2}"));
    setup.student.wait_for("recording");
    for node in order {
        if let (0, 3) = (node, setup.credits[0].len()) {
            setup.student.switch_to(node);
            predict_in_menu(&mut setup.student, "2");
        }
        setup.work_in_shell(node);
    }
    lab_recording::open_editor(&mut setup.student);

    setup.list_members();
    assert_eq!(setup.student.sudo_prompts(), lab.nodes().len());
    lab_recording::assert_captions_fit(&setup.university, lab.nodes().len());
    let report = setup.finish();
    assert_complete(&report);
    assert!(
        report.contains("| Start | Can the first member") && !report.contains("✗ wrong"),
        "{report}"
    );
}

pub(crate) fn the_handout_in_the_students_own_terminals(lab: &Lab) {
    let mut setup = Setup::begin(lab, University::prepare(lab));
    for node in (0..lab.nodes().len()).rev() {
        for _ in STEPS {
            setup.work_in_own_terminal(node);
            setup.wait_for_progress();
        }
    }

    setup.list_members();
    assert_complete(&setup.finish());
}

pub(crate) fn the_checklist_follows_work_that_is_done_ahead_or_broken_again(lab: &Lab) {
    let university = University::prepare(lab);
    let mut student = Session::begin_lab(&university);
    student.open_shell();
    student.run_command("sudo apt-get update; sudo apt-get install -y etcd-server etcd-client");
    student.wait_for_marks(0, "·✓··");
    type_step(&mut student, lab, Step::Certificates);
    // The student overlooks this, which has an effect in Start.
    student.wait_for_prose("The package has started its own etcd");
    type_step(&mut student, lab, Step::Configure);
    student.wait_for_prose("etcd starts at boot");

    student.run_command(&settings_command(lab));
    student.run_command("sudo mv etcd.default /etc/default/etcd");
    student.wait_for_prose("is a tag for Puppet");
    student.wait_for_marks(0, "✓✓✗·");

    type_step(&mut student, lab, Step::Configure);
    type_step(&mut student, lab, Step::Start);
    student.correct("The package's own etcd still runs");
    student.wait_for_marks(0, "✓✓✓…");
    student.hand_over("Do the rest, except Verify");
    student.wait_for_prose("the cluster answers you");
    student.hand_over("Do the rest");
    student.read_table(lab);
    let credits = [BY_STUDENT, BY_QUORATE, BY_QUORATE].map(|credit| vec![credit; STEPS.len()]);
    assert_credits(lab, &report(&university), &credits);
}

pub(crate) fn quorate_finishes_a_setup_that_reached_its_quorum_between_two_visits(lab: &Lab) {
    let mut setup = Setup::begin(lab, University::prepare(lab));
    setup.quit();
    for node in [0, 1].repeat(STEPS.len()) {
        setup.work_in_own_terminal(node);
    }
    // The package's own etcd keeps running there.
    lab.run_on("icc-etcd-3", "apt-get update -q; apt-get install -yq etcd-server etcd-client\n");
    setup.credits[2] = vec![BY_QUORATE, BY_STUDENT, BY_QUORATE, BY_QUORATE];
    let process = || lab.run_on("icc-etcd-1", "systemctl start etcd; pgrep -x etcd\n");
    let started = process();

    let mut session = setup.open_review();
    select(&mut session, "Run all steps");
    session.press(ENTER);
    session.answer_each(&[("▸ Cancel", "y\r")]);
    session.read_table(lab);

    assert_eq!(process(), started);
    assert_credits(lab, &report(&setup.university), &setup.credits);
}

/// Each visit has work by hand, work by quorate, and a mistake.
pub(crate) fn a_lab_of_the_baseline_continues_and_gets_one_true_report(lab: &Lab) {
    let mut university = University::prepare(lab);
    university.program = crate::setup::baseline::program().expect("a baseline");
    let logs = university.home().join(".local/state/quorate/runs/icc-etcd");
    let mut setup = Setup::begin(lab, university);
    setup.work_with_mistake(0, Planted::FileForDirectory);
    setup.work_in_shell(0);
    setup.hand_over_step(2);
    setup.wait_for_progress();
    for _ in 0..3 {
        setup.work_in_shell(1);
    }

    setup.quit();
    let [old_log] = read_logs(&logs).try_into().expect("one log");

    setup.university.program = program();
    setup.come_back();
    setup.student.wait_for("@icc-etcd-2 ─");
    setup.work_with_mistake(2, Planted::MisspelledPackage);
    for node in [0, 0, 1] {
        setup.work_in_shell(node);
    }
    setup.hand_over_node(2);
    setup.list_members();

    let report = setup.finish();
    assert!(report.contains("| runs | 2,") && report.contains("✓ icc-etcd is healthy"), "{report}");
    let file = lab.state().join("report.md").display().to_string();
    fs::write(&file, report).expect("a file");
    lab.quorate(&["report", "--verify", &file]).assert_exit(0);

    let [first, second] = read_logs(&logs).try_into().expect("two logs");
    assert!(first == old_log, "the older log was rewritten");
    assert_eq!([log_format(&first), log_format(&second)], [1, 2]);
}

/// The run logs in `folder`, from the oldest to the newest.
fn read_logs(folder: &Path) -> Vec<String> {
    let files = fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("a file").path());
    let mut logs: Vec<_> =
        files.filter(|file| file.extension().is_some_and(|name| name == "ndjson")).collect();
    logs.sort();
    logs.iter().map(|log| fs::read_to_string(log).expect("a log")).collect()
}

fn log_format(log: &str) -> u64 {
    let start: serde_json::Value =
        serde_json::from_str(log.lines().next().expect("a line")).expect("JSON");
    start["event"]["format"].as_u64().expect("a format")
}

pub(crate) fn random_orders() -> Vec<Test> {
    let chosen = env::var("QUORATE_SEED").map(|seed| seed.parse::<u64>().expect("a number"));
    let test = |seed: u64| Test {
        name: format!("tui::any_order::a_random_order_gives_a_true_report::seed_{seed}"),
        fixture: bare(if seed.is_multiple_of(4) { 5 } else { 3 }),
        body: Box::new(move |lab| play_random_order(lab, Random::new(seed))),
    };
    chosen.map_or(SEEDS, |seed| seed..seed + 1).map(test).collect()
}

/// The student makes mistakes, and quits at a random moment, and again as soon as there is a quorum.
/// The first member to start has an outage while it waits.
fn play_random_order(lab: &Lab, mut random: Random) {
    let nodes = lab.nodes().len();
    let university = University::prepare(lab);
    let early = random.below(nodes);
    type_step(&mut Session::in_own_terminal(lab, lab.nodes()[early]), lab, Step::Certificates);
    let mut setup = Setup::begin(lab, university);
    setup.credits[early].push(IN_PLACE);
    setup.wait_for_progress();
    planted::downloaded_key(&mut setup.student, (early + 1) % nodes);
    setup.wait_for_progress();

    let first_break = 1 + random.below(2 * nodes);
    let mut has_left_a_quorum = false;
    for turn in 0.. {
        let open: Vec<_> =
            (0..nodes).filter(|node| setup.credits[*node].len() < STEPS.len()).collect();
        if open.is_empty() {
            break;
        }
        let node = open[random.below(open.len())];

        if turn == first_break || (setup.has_quorum() && !has_left_a_quorum) {
            has_left_a_quorum = setup.has_quorum();
            setup.take_break((!random.one_in(3)).then_some(node));
            continue;
        }
        match random.below(8) {
            0 => setup.hand_over_node(node),
            1 | 2 => setup.hand_over_step(node),
            3 | 4 => setup.work_in_own_terminal(node),
            5 => setup.work_in_shell(node),
            _ => {
                let mistake = Planted::choose(STEPS[setup.credits[node].len()], &mut random);
                setup.work_with_mistake(node, mistake);
            }
        }
        setup.wait_for_progress();

        let started = setup.credits.iter().filter(|done| done.len() == STEPS.len());
        if started.count() == 1 && setup.credits[node].len() == STEPS.len() {
            planted::outage(&mut setup.student, lab, node);
            setup.wait_for_progress();
        }
    }

    setup.list_members();
    let report = setup.finish();
    assert_eq!(report.matches("can be read by anyone").count(), 1, "the handout's: {report}");
}

pub(super) struct Setup<'a> {
    lab: &'a Lab,
    pub(super) university: University<'a>,
    pub(super) student: Session,
    /// For each node: how the report has to credit the steps that are done.
    credits: Vec<Vec<&'static str>>,
    /// The nodes whose shell is busy with `systemctl start`.
    waiting_shells: Vec<usize>,
    /// Each planted mistake's node, and a part of its row in the report.
    mistakes: Vec<(usize, &'static str)>,
}

impl<'a> Setup<'a> {
    pub(super) fn begin(lab: &'a Lab, university: University<'a>) -> Self {
        let mut setup = Self::at_lesson(lab, university);
        setup.student.open_shell();
        setup
    }

    fn at_lesson(lab: &'a Lab, university: University<'a>) -> Self {
        let student = Session::begin_lab(&university);
        let credits = vec![Vec::new(); lab.nodes().len()];
        Self { lab, university, student, credits, waiting_shells: Vec::new(), mistakes: Vec::new() }
    }

    /// Credits the node's next step, and returns it.
    fn take_step(&mut self, node: usize, credit: &'static str) -> Step {
        let step = STEPS[self.credits[node].len()];
        self.credits[node].push(credit);
        println!("{}: {} {credit}", self.lab.nodes()[node], step.title());
        step
    }

    fn has_quorum(&self) -> bool {
        let started = self.credits.iter().filter(|done| done.len() == STEPS.len());
        started.count() >= quorum(self.credits.len())
    }

    fn work_with_mistake(&mut self, node: usize, mistake: Planted) {
        let step = STEPS[self.credits[node].len()];
        println!("{}: {mistake:?}", self.lab.nodes()[node]);
        self.student.switch_to(node);
        self.student.wait_longer(&format!("╭ {} ─", step.title()), STEP_TIMEOUT_FACTOR);
        self.mistakes.push((node, mistake.make(&mut self.student, self.lab, node)));
        self.work_in_shell(node);
    }

    fn work_in_shell(&mut self, node: usize) {
        let step = self.take_step(node, BY_STUDENT);
        self.student.switch_to(node);
        self.student.wait_longer(&format!("╭ {} ─", step.title()), STEP_TIMEOUT_FACTOR);
        type_step(&mut self.student, self.lab, step);
        self.wait_for_progress();

        if self.has_quorum() {
            for released in std::mem::take(&mut self.waiting_shells) {
                self.student.switch_to(released);
                self.student.wait_for_prompt();
            }
        } else if step == Step::Start {
            self.student.wait_for_prose("waits for a quorum");
            let screen = self.student.text();
            assert!(!has_prompt(&screen), "{screen}");
            self.waiting_shells.push(node);
        }
    }

    pub(super) fn work_in_own_terminal(&mut self, node: usize) {
        let step = self.take_step(node, BY_STUDENT);
        let name = self.lab.nodes()[node];
        let mut terminal = Session::in_own_terminal(self.lab, name);
        type_step(&mut terminal, self.lab, step);
        if step == Step::Start {
            wait_until("etcd", || self.lab.try_run_on(name, "pgrep -x etcd\n").status.success());
        }
    }

    fn hand_over_step(&mut self, node: usize) {
        let step = self.take_step(node, BY_QUORATE);
        self.student.switch_to(node);
        self.student.hand_over(&format!("Do {} on {}", step.title(), self.lab.nodes()[node]));
        self.wait_for_lone_start(node);
    }

    /// A tab has the same symbol while quorate works, and while the member waits.
    fn wait_for_lone_start(&mut self, node: usize) {
        if self.credits[node].len() == STEPS.len() && !self.has_quorum() {
            self.student.wait_for_prose("waits for a quorum");
        }
    }

    fn hand_over_node(&mut self, node: usize) {
        if STEPS[self.credits[node].len()] == Step::Start {
            return self.hand_over_step(node);
        }
        while self.take_step(node, BY_QUORATE) != Step::Start {}
        self.student.switch_to(node);
        self.student.hand_over("Finish");
        self.wait_for_lone_start(node);
    }

    pub(super) fn quit(&mut self) {
        println!("a break");
        self.student.press(&format!("{F2}q"));
        self.student.wait_for_exit();
        self.waiting_shells.clear();
    }

    fn open_review(&self) -> Session {
        let mut session = self.university.start(&["up", &self.university.file()], SIZE);
        session.answer_each(&[("assword", &format!("{PASSWORD}{ENTER}"))]);
        session.wait_longer("Enter guided", STEP_TIMEOUT_FACTOR);
        session
    }

    /// Quits, does the next step on `node` without quorate, and returns.
    fn take_break(&mut self, node: Option<usize>) {
        self.quit();
        if let Some(node) = node {
            self.work_in_own_terminal(node);
        }
        self.come_back();
    }

    pub(super) fn come_back(&mut self) {
        let mut session = self.open_review();
        session.answer_each(&[("Enter guided", ENTER), ("▸ Cancel", "y\r")]);
        session.wait_until("the lab", STEP_TIMEOUT_FACTOR, |screen| {
            screen.contains(" BY HAND ") || screen.contains("▸ Do it by hand")
        });
        self.student = session;
        if !self.student.text().contains(" BY HAND ") {
            self.student.open_shell();
        }
        self.wait_for_progress();
    }

    /// Waits until the tabs show exactly the steps that are done.
    #[track_caller]
    pub(super) fn wait_for_progress(&mut self) {
        for node in 0..self.credits.len() {
            let marks = match self.credits[node].len() {
                done if done == STEPS.len() && !self.has_quorum() => "✓✓✓…".to_owned(),
                done => "✓".repeat(done) + &"·".repeat(STEPS.len() - done),
            };
            self.student.wait_for_marks(node, &marks);
        }
    }

    fn list_members(&mut self) {
        let command = list_command(self.lab).replace("--ca-file", "--cacert").replace("-file", "");
        self.student.wait_for_prose("the cluster answers you");
        self.student.run_command(&command.replace("etcd/etcd", "etcd/kubernetes"));
        for node in self.lab.nodes() {
            self.student.wait_for_prose(&format!("| started | {node} |"));
        }
        self.student.wait_for_prose("All done.");
    }

    /// Lets quorate check the cluster, and returns the report.
    fn finish(&mut self) -> String {
        continue_after_verify(&mut self.student);
        self.student.read_table(self.lab);
        self.university.assert_serves_with_own_ca();

        let report = report(&self.university);
        assert_credits(self.lab, &report, &self.credits);
        assert_mistakes(&report, &self.mistakes);
        let own_steps = self.credits.iter().flatten().filter(|credit| **credit == BY_STUDENT);
        assert_eq!(
            report.matches(BY_STUDENT).count(),
            own_steps.count() + 1,
            "with Verify: {report}"
        );
        report
    }
}

/// Types the handout's commands for `step`, with their corrections. Start is left running.
#[track_caller]
fn type_step(student: &mut Session, lab: &Lab, step: Step) {
    match step {
        Step::Install => {
            student.run_command("sudo apt-get update");
            student.run_command("sudo apt-get install -y etcd-server etcd-client");
            student.run_command("sudo systemctl stop etcd");
        }
        Step::Configure => {
            student.run_command("INTERNAL_IP=$(hostname -I | cut -d' ' -f1)");
            student.run_command(&corrected_settings(lab, "$INTERNAL_IP"));
            student.run_command("sudo mv etcd.default /etc/default/etcd");
            student.run_command(
                "sudo chgrp etcd /etc/etcd/*key.pem; sudo chmod 640 /etc/etcd/*key.pem",
            );
        }
        Step::Start => {
            student.run_command("sudo systemctl daemon-reload");
            student.run_command("sudo systemctl enable etcd");
            student.start_command("sudo systemctl start etcd");
        }
        _ => lab_commands(step).split(ENTER).for_each(|command| student.run_command(command)),
    }
}

#[track_caller]
fn assert_credits(lab: &Lab, report: &str, credits: &[Vec<&str>]) {
    let (_, table) = report.split_once("## Who did what").expect("the table");
    let cells = |first: &str| -> Vec<_> {
        let row = table.lines().find(|row| row.starts_with(&format!("| {first} |")));
        row.expect(first).split(" | ").collect()
    };

    let titles = cells("node");
    for (node, credits) in lab.nodes().into_iter().zip(credits) {
        for (step, credit) in STEPS.map(Step::title).into_iter().zip(credits) {
            let column = titles.iter().position(|title| *title == step).expect(step);
            assert!(cells(node)[column].starts_with(credit), "{node}, {step}: {credit}\n{report}");
        }
    }
}

#[track_caller]
fn assert_complete(report: &str) {
    assert!(
        report.contains("✓ icc-etcd is healthy") && !report.contains("| missing |"),
        "{report}"
    );
}
