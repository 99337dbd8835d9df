//! The page of a setup by hand: a shell for each node, its menu, and its terminal.

use std::sync::Arc;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers, MouseButton, MouseEvent, MouseEventKind};
use quorate::{
    logic::{
        record::{By, Event, Observation, Record, StepOutcome, guidance::ManualMode},
        run_view::cluster::Role,
        script::{Step, TaskId, TaskPlan},
        survey::observation::Leadership,
        training::course::Course,
    },
    ui::{
        export::svg,
        screen::{Effect, Model, Msg, PageId, RunCommand, RunMode, update},
    },
};

use super::{by_hand::member, predictions::copied_course};
use crate::{HEALTHY, draw, model_at, select_entry, shared::snapshots::assert_snapshot, ui_text};

const STEPS: [Step; 4] = [Step::Certificates, Step::Install, Step::Configure, Step::Start];
const TAKE_OVER: &str = "Let quorate take over";

/// Returns the effects. As in a run, what the screen records comes back to it.
fn send(model: &mut Model, message: Msg) -> Vec<Effect> {
    let effects = update(model, message);
    for effect in &effects {
        if let Effect::Send(RunCommand::Record(entries)) = effect {
            for entry in entries {
                receive(model, entry.clone());
            }
        }
    }
    effects
}

fn receive(model: &mut Model, entry: impl Into<Event>) {
    send(model, Msg::Run(Box::new(Record::new(model.run.ms, entry))));
}

fn press(model: &mut Model, code: KeyCode) -> Vec<Effect> {
    send(model, Msg::Key(code.into()))
}

fn print(model: &mut Model, number: usize, output: &str) -> Vec<Effect> {
    send(model, Msg::Shell(member(number), output.replace('\n', "\r\n").into_bytes()))
}

fn switch_to(model: &mut Model, digit: char) -> Vec<Effect> {
    send(model, Msg::Key(KeyEvent::new(KeyCode::Char('y'), KeyModifiers::CONTROL)));
    press(model, KeyCode::Char(digit))
}

fn choose(model: &mut Model, entry: &str) -> Vec<Effect> {
    press(model, KeyCode::F(2));
    select_entry(model, entry);
    press(model, KeyCode::Enter)
}

fn choose_in_dialog(model: &mut Model, entry: &str, choice: &str) -> Vec<Effect> {
    choose(model, entry);
    let is_selected = |model: &Model| ui_text(model).contains(&format!("▸ {choice}"));
    for _ in 0..model.outline().controls.len() {
        if !is_selected(model) {
            press(model, KeyCode::Down);
        }
    }
    assert!(is_selected(model), "{}", ui_text(model));
    press(model, KeyCode::Enter)
}

fn mouse(model: &mut Model, kind: MouseEventKind, (column, row): (u16, u16)) -> Vec<Effect> {
    send(model, Msg::Mouse(MouseEvent { kind, column, row, modifiers: KeyModifiers::NONE }))
}

/// The input for the shell on the node with this number.
fn input(effects: &[Effect], number: usize) -> Option<&[u8]> {
    effects.iter().find_map(|effect| match effect {
        Effect::ShellInput(node, bytes) if *node == member(number) => Some(bytes.as_slice()),
        _ => None,
    })
}

pub(crate) fn handed_over(effects: &[Effect]) -> Option<RunCommand> {
    effects.iter().find_map(|effect| match effect {
        Effect::Send(command @ (RunCommand::Go | RunCommand::RunUntil { .. })) => {
            Some(command.clone())
        }
        _ => None,
    })
}

#[track_caller]
fn assert_shows(model: &Model, text: &str, is_shown: bool) {
    let screen = ui_text(model);
    assert_eq!(screen.contains(text), is_shown, "{text}\n{screen}");
}

/// The engine checks `step`, and finds its first `passed` tasks done.
fn check(model: &mut Model, number: usize, step: Step, passed: usize) {
    let commands: &[(&str, &str)] = match step {
        Step::Certificates => &[("directory", "sudo mkdir -p /etc/etcd")],
        Step::Install => &[("packages", "sudo apt-get install etcd-server")],
        Step::Configure => &[("settings", "sudo mv etcd.default /etc/default/etcd")],
        _ => &[
            ("loaded", "sudo systemctl daemon-reload"),
            ("started", "sudo systemctl start etcd"),
            ("enabled", "sudo systemctl enable etcd"),
        ],
    };
    let ids = commands.iter().map(|(name, _)| TaskId::new(step, name));
    let plan = |id| {
        let (title, probe, change) = Default::default();
        TaskPlan { id, title, probe, change, undo: None }
    };
    let node = || member(number);

    receive(model, Event::Watching { node: node(), step, script: None });
    if model.run.nodes[number - 1].step != Some(step) {
        receive(model, Event::StepStarted { node: node(), step });
    }
    let tasks = ids.clone().map(plan).collect();
    let commands =
        commands.iter().map(|&(name, line)| (name.to_owned(), line.to_owned())).collect();
    receive(
        model,
        Event::Planned {
            node: node(),
            step,
            tasks,
            commands,
            mode: Some(ManualMode::Assist),
            settings: None,
        },
    );
    for (index, task) in ids.enumerate() {
        receive(
            model,
            Event::Probed { node: node(), task, passed: index < passed, differences: Vec::new() },
        );
    }
    receive(model, Event::Watched { node: node(), step, mistakes: None });
}

/// The student finishes the first `count` steps on a node.
fn finish(model: &mut Model, number: usize, count: usize) {
    for steps in STEPS.windows(2).take(count) {
        let (step, outcome) = (steps[0], StepOutcome::Done);
        receive(
            model,
            Event::StepEnded { node: member(number), step, outcome, took_ms: 1, by: By::User },
        );
        check(model, number, steps[1], 0);
    }
}

/// A lab on a university's machines, at the lesson of Certificates.
pub(crate) fn at_lesson() -> Model {
    let log = HEALTHY
        .replace(r#""user":"root""#, r#""user":"student""#)
        .replace(r#""practice":true"#, r#""practice":false"#);
    let mut model = model_at(&log, 500);
    (model.mode, model.page, model.capabilities.shell) = (RunMode::Live, PageId::Guided, true);
    model.run.course = Some(Course::handout().syllabus.clone());
    model.pages.run.guided.step = Some(Step::Certificates);
    receive(&mut model, Event::Confirmed);
    receive(&mut model, Event::Following);
    (1..=5).for_each(|number| check(&mut model, number, Step::Certificates, 0));
    model
}

fn in_shell() -> Model {
    let mut model = at_lesson();
    press(&mut model, KeyCode::Enter);
    print(&mut model, 1, "$ ");
    model
}

fn before_third_start() -> Model {
    let mut model = in_shell();
    for (number, count) in [(1, 3), (2, 3), (3, 3), (4, 1)] {
        finish(&mut model, number, count);
    }
    press(&mut model, KeyCode::Enter);
    for (number, passed) in [(1, 2), (2, 2), (3, 1)] {
        check(&mut model, number, Step::Start, passed);
    }
    receive(&mut model, Event::NoCluster);
    (1..=2).for_each(|number| see_member(&mut model, number, false));
    assert_shows(&model, "Next: Ctrl-Y 3 opens icc-etcd-3.", true);

    switch_to(&mut model, '3');
    for command in
        ["sudo mv etcd.default /etc/default/etcd\n", "sudo systemctl daemon-reload\n", ""]
    {
        print(&mut model, 3, &format!("\x1b[1;32mstudent@icc-etcd-3\x1b[m:~$ {command}"));
    }
    model
}

/// The first node has reached Start, whose question is open.
fn asked() -> Model {
    let mut model = in_shell();
    model.capabilities.refresh = true;
    finish(&mut model, 1, 3);
    model
}

/// A lab with a question before every step.
fn with_copied_course(mut model: Model) -> Model {
    model.inputs_mut().course = copied_course();
    model.capabilities.refresh = true;
    model
}

fn predict(model: &mut Model, digit: char) {
    for key in [KeyCode::F(2), KeyCode::Enter, KeyCode::Char(digit)] {
        press(model, key);
    }
}

/// The engine polls once more, after this many seconds.
fn wait(model: &mut Model, seconds: u64) {
    let poll = Event::Watched { node: member(5), step: Step::Certificates, mistakes: None };
    send(model, Msg::Run(Box::new(Record::new(model.run.ms + seconds * 1000, poll))));
}

fn see_member(model: &mut Model, number: usize, decided: bool) {
    let what = Observation::Quorum { node: member(number), answers: true, decided };
    receive(model, Event::Seen { what });
}

fn start_member(model: &mut Model, number: usize) {
    check(model, number, Step::Start, 2);
    see_member(model, number, false);
}

/// The student has predicted wrongly, and started the first member.
fn first_member_waits() -> Model {
    let mut model = asked();
    predict(&mut model, '1');
    start_member(&mut model, 1);
    wait(&mut model, 4);
    model
}

fn elected() -> Model {
    let mut model = before_third_start();
    start_member(&mut model, 3);
    let leader = model.run.nodes[1].plan.id;
    for number in 1..=3 {
        see_member(&mut model, number, true);
        let (node, id) = (member(number), model.run.nodes[number - 1].plan.id);
        let what = Observation::Elected { node: node.clone(), id, leader, term: 4 };
        receive(&mut model, Event::Seen { what });

        check(&mut model, number, Step::Start, 3);
        let (step, outcome) = (Step::Start, StepOutcome::Done);
        receive(&mut model, Event::StepEnded { node, step, outcome, took_ms: 1, by: By::User });
    }
    model
}

fn with_key(mut model: Model, code: KeyCode) -> Model {
    press(&mut model, code);
    model
}

pub(crate) fn states() -> Vec<Model> {
    let mut editing = in_shell();
    print(&mut editing, 1, "\x1b[?1049h  GNU nano");
    let mut ended = in_shell();
    send(&mut ended, Msg::ShellEnded(member(1), None));
    vec![
        before_third_start(),
        asked(),
        with_key(asked(), KeyCode::F(2)),
        first_member_waits(),
        elected(),
        with_key(in_shell(), KeyCode::PageUp),
        editing,
        ended,
    ]
}

#[test]
fn the_page_shows_every_nodes_progress_and_the_selected_nodes_checklist() {
    for (name, mut model) in
        ["start", "question", "menu", "verdict", "elected"].into_iter().zip(states())
    {
        for (width, height) in [(80, 24), (120, 36)] {
            send(&mut model, Msg::Resized(width, height));
            let (name, screen) =
                (format!("lab-{name}-{width}x{height}"), draw(&model, width, height));
            if let Ok(folder) = std::env::var("QUORATE_PICTURES") {
                let picture = svg::still(screen.backend().buffer(), &name);
                std::fs::write(format!("{folder}/{name}.svg"), picture).expect("a writable folder");
            }
            assert_snapshot!(name, screen.backend());
        }
    }
}

#[test]
fn each_node_keeps_its_shell_across_steps_and_while_its_command_waits() {
    let logs_in = |effects: Vec<Effect>| {
        effects.iter().any(|effect| matches!(effect, Effect::OpenShell { .. }))
    };
    let mut model = in_shell();
    print(&mut model, 1, "sleep 90\n");
    assert!(logs_in(switch_to(&mut model, '2')));
    assert_eq!(input(&press(&mut model, KeyCode::Char('1')), 2), Some(&b"1"[..]));

    finish(&mut model, 1, 2);
    print(&mut model, 1, "released\n$ ");
    assert_shows(&model, "released", false);
    assert!(!logs_in(switch_to(&mut model, '1')));
    for text in ["sleep 90", "released", "╭ Configure"] {
        assert_shows(&model, text, true);
    }
}

#[test]
fn a_click_on_a_node_opens_its_shell() {
    for ((width, height), position) in [((80, 24), (22, 1)), ((120, 36), (50, 5))] {
        let mut model = in_shell();
        send(&mut model, Msg::Resized(width, height));
        draw(&model, width, height);
        mouse(&mut model, MouseEventKind::Down(MouseButton::Left), position);
        mouse(&mut model, MouseEventKind::Up(MouseButton::Left), position);
        assert!(input(&press(&mut model, KeyCode::Char('x')), 2).is_some(), "{width}");
    }
}

#[test]
fn the_menu_hands_work_over_and_asks_before_it_skips_required_work() {
    let until = |count: usize, step| RunCommand::RunUntil {
        nodes: (1..=count).map(member).collect(),
        step,
    };
    for (work, command, asks) in [
        ("Do Certificates on icc-etcd-1", until(1, Step::Certificates), false),
        ("Finish icc-etcd-1", until(1, Step::Start), false),
        ("Do Certificates on all machines", until(5, Step::Certificates), true),
        ("Do the rest", RunCommand::Go, true),
    ] {
        let mut model = in_shell();
        let mut effects = choose_in_dialog(&mut model, TAKE_OVER, work);
        assert_shows(&model, "Skip required work?", asks);
        if asks {
            assert_eq!(handed_over(&effects), None);
            press(&mut model, KeyCode::Char('y'));
            effects = press(&mut model, KeyCode::Enter);
        }
        assert_eq!(handed_over(&effects), Some(command));
    }
}

#[test]
fn on_practice_machines_only_a_student_with_a_name_is_asked() {
    for student in [None, Some("Ada".to_owned())] {
        let mut model = in_shell();
        model.run.started.as_mut().expect("a run").practice = true;
        model.run.student.clone_from(&student);
        choose_in_dialog(&mut model, TAKE_OVER, "Do the rest");
        assert_shows(&model, "Skip required work?", student.is_some());
    }
}

#[test]
fn a_student_who_has_skipped_a_required_step_is_not_asked_again() {
    for (nodes_by_quorate, asks) in [(4, true), (5, false)] {
        let mut model = in_shell();
        for node in (6 - nodes_by_quorate..=5).map(member) {
            let step = Step::Certificates;
            let planned = Event::Planned {
                node: node.clone(),
                step,
                tasks: Vec::new(),
                commands: [].into(),
                mode: None,
                settings: None,
            };
            receive(&mut model, planned);
            receive(&mut model, Event::StepStarted { node, step });
        }
        choose_in_dialog(&mut model, TAKE_OVER, "Do the rest");
        assert_shows(&model, "Skip required work?", asks);
    }
}

#[test]
fn the_grid_marks_a_mistake_and_another_node_names_it() {
    let mut model = in_shell();
    finish(&mut model, 1, 3);
    finish(&mut model, 2, 2);
    let mismatch = "etcd[7]: request sent was ignored (cluster ID mismatch: remote[a]=b, local=c)";
    print(&mut model, 1, &format!("journalctl -u etcd\n{mismatch}\n$ "));
    assert_shows(&model, "2 ✓✓··", true);
    assert_shows(&model, "Decide which", true);

    let task = TaskId::new(Step::Configure, "settings");
    let differences = ["the token is wrong", "[mistake]"].map(str::to_owned).to_vec();
    receive(&mut model, Event::Probed { node: member(2), task, passed: false, differences });
    assert_shows(&model, "2 ✓✓✗·", true);
    assert_shows(&model, "Decide which", false);
    assert_shows(&model, "icc-etcd-2. Ctrl-Y 2 opens it.", true);

    choose(&mut model, "Back to the guided steps");
    assert_eq!(ui_text(&model).matches("✗ mistake").count(), 1, "{}", ui_text(&model));
}

#[test]
fn the_page_counts_the_members_and_names_the_leader_that_they_report() {
    let mut model = first_member_waits();
    assert_shows(&model, "One of five is up.", true);
    for number in [2, 3] {
        finish(&mut model, number, 3);
        start_member(&mut model, number);
    }
    assert_shows(&model, "up: a quorum", false);
    (1..=3).for_each(|number| see_member(&mut model, number, true));
    assert_shows(&model, "Three of five are up: a quorum.", true);
    assert_shows(&model, "elected", false);

    // The student may take long over the fourth machine.
    let mut model = elected();
    wait(&mut model, 600);
    assert_shows(&model, "Three of five are up: a quorum. They elected icc-etcd-2.", true);
}

#[test]
fn a_follower_stays_one_after_a_survey_that_names_its_leader_without_a_term() {
    for (leader, role) in [(1, Some(Role::Follower)), (0, None)] {
        let mut model = elected();
        let (id, leader) = (model.run.nodes[2].plan.id, Some(model.run.nodes[leader].plan.id));
        let mut seen = model.run.nodes[2].seen.clone().expect("a survey");
        seen.is_running = true;
        seen.leadership = Some(Leadership { id, leader, version: None, has_alarm: None });
        receive(&mut model, Event::Seen { what: Observation::Node(seen) });
        assert_eq!(model.cluster().members[2].role, role);
    }
}

#[test]
fn the_count_and_the_picture_wait_for_the_answer_or_the_first_start() {
    let ways: [fn(&mut Model); 2] = [|model| predict(model, '2'), |model| start_member(model, 1)];
    for way in ways {
        let mut model = asked();
        send(&mut model, Msg::Resized(120, 36));
        let screen = |model: &Model| draw(model, 120, 36).backend().to_string();
        let counts =
            |model: &Model| ["quorum", "╭ Cluster"].map(|text| screen(model).contains(text));
        assert_eq!(counts(&model), [false; 2], "{}", screen(&model));
        way(&mut model);
        assert_eq!(counts(&model), [true; 2], "{}", screen(&model));
        assert_shows(&model, "PREDICT", false);
    }
}

#[test]
fn the_first_member_is_judged_only_after_it_had_time_for_an_election() {
    let mut model = asked();
    predict(&mut model, '2');
    start_member(&mut model, 1);
    wait(&mut model, 2);
    assert_shows(&model, "you predicted", false);
    wait(&mut model, 2);
    assert_shows(&model, "without the others? ✓ No, as you predicted.", true);
}

#[test]
fn the_reason_for_a_verdict_leaves_the_shell_its_half() {
    const END_OF_REASON: &str = "half of all members.";
    let mut model = asked();
    predict(&mut model, '2');
    (2..=3).for_each(|number| finish(&mut model, number, 3));
    (1..=3).for_each(|number| check(&mut model, number, Step::Start, 2));
    (1..=3).for_each(|number| see_member(&mut model, number, true));
    assert_shows(&model, END_OF_REASON, true);

    // This moves the task's command to a row of its own.
    let differences =
        ["etcd is disabled", "[command] sudo systemctl enable etcd"].map(str::to_owned).to_vec();
    let task = TaskId::new(Step::Start, "enabled");
    receive(&mut model, Event::Probed { node: member(1), task, passed: false, differences });
    for text in ["sudo systemctl enable etcd", "up: a quorum", "Next: ", "is not graded."] {
        assert_shows(&model, text, true);
    }
    assert_shows(&model, END_OF_REASON, false);
    let screen = ui_text(&model);
    let shell = screen.lines().skip_while(|row| !row.contains("╭ student@"));
    assert_eq!(shell.take_while(|row| !row.contains("F2 menu")).count(), 12, "{screen}");

    send(&mut model, Msg::Resized(120, 40));
    let screen = draw(&model, 120, 40).backend().to_string();
    assert!(screen.contains("than half of all"), "{screen}");
}

/// Lets all five members finish Start.
fn reach_verify(model: &mut Model) {
    for number in 1..=5 {
        finish(model, number, 3);
    }
    for node in (1..=5).map(member) {
        let (step, outcome) = (Step::Start, StepOutcome::Done);
        receive(model, Event::StepEnded { node, step, outcome, took_ms: 1, by: By::User });
    }
}

#[test]
fn a_verdict_can_be_read_before_the_next_question_takes_its_place() {
    let mut model = first_member_waits();
    press(&mut model, KeyCode::Enter);
    reach_verify(&mut model);
    for (verdict, question) in [(true, false), (false, true)] {
        assert_shows(&model, "you predicted", verdict);
        assert_shows(&model, "PREDICT", question);
        wait(&mut model, 9);
    }
}

#[test]
fn enter_after_verify_opens_its_question_and_continues_once_that_is_answered() {
    let mut model = asked();
    reach_verify(&mut model);
    let task = TaskId::new(Step::Verify, "written");
    receive(
        &mut model,
        Event::Probed { node: member(1), task, passed: true, differences: Vec::new() },
    );
    assert_shows(&model, "All done. Press Enter to make your prediction.", true);
    assert_eq!(handed_over(&press(&mut model, KeyCode::Enter)), None);

    press(&mut model, KeyCode::Char('1'));
    assert_shows(&model, "All done. Press Enter to continue.", true);
    press(&mut model, KeyCode::Enter);
    assert_ne!(model.page, PageId::ByHand);
}

#[test]
fn leaving_the_shell_says_so_if_that_ends_a_recording() {
    for is_recording in [true, false] {
        let mut model = in_shell();
        if is_recording {
            for key in [KeyCode::F(2), KeyCode::Char('o'), KeyCode::F(2)] {
                press(&mut model, key);
            }
        }
        choose(&mut model, "Back to the guided steps");
        assert_shows(&model, "The recording has ended.", is_recording);
    }
}

#[test]
fn a_number_gives_an_answer_but_selects_no_work_for_quorate() {
    let mut model = asked();
    predict(&mut model, '2');
    assert_eq!(model.run.predictions.all()[0].predicted.as_deref(), Some("no"));
    assert!(model.shell_has_focus());

    let mut model = asked();
    choose(&mut model, "Let quorate take over");
    let selected = model.outline().focus;
    press(&mut model, KeyCode::Char('2'));
    assert_eq!(model.outline().focus, selected);
}

#[test]
fn the_menu_has_its_own_title_and_at_most_eight_entries() {
    let model = with_key(asked(), KeyCode::F(2));
    assert_shows(&model, "╭ Menu", true);
    assert_shows(&model, "Make your prediction", true);
    assert!(model.outline().controls.len() <= 8);
}

#[test]
fn a_student_returns_to_the_guided_steps_and_finds_the_shell_again() {
    let mut model = in_shell();
    print(&mut model, 1, "half a command");
    let effects = choose(&mut model, "Back to the guided steps");
    assert_eq!(model.page, PageId::Guided);
    assert!(!effects.iter().any(|effect| matches!(effect, Effect::CloseShells)));

    let effects = press(&mut model, KeyCode::Enter);
    assert!(!effects.iter().any(|effect| matches!(effect, Effect::OpenShell { .. })));
    assert_shows(&model, "half a command", true);
}

#[test]
fn a_question_takes_no_digit_and_it_and_its_lesson_come_once() {
    let lesson = quorate::logic::training::lesson::lesson(Step::Install).headline;
    let mut model = with_copied_course(in_shell());
    finish(&mut model, 1, 1);
    assert!(input(&press(&mut model, KeyCode::Char('1')), 1).is_some());
    assert_shows(&model, "once it is installed?", true);
    assert_shows(&model, lesson, false);

    predict(&mut model, '2');
    assert_shows(&model, lesson, true);
    assert!(input(&press(&mut model, KeyCode::Enter), 1).is_some());

    switch_to(&mut model, '2');
    finish(&mut model, 2, 1);
    assert_shows(&model, "╭ Install", true);
    assert_shows(&model, "PREDICT", false);
    assert_shows(&model, lesson, false);
}

#[test]
fn a_question_about_a_step_of_an_earlier_visit_is_not_judged_again() {
    let mut model = with_copied_course(in_shell());
    Arc::make_mut(&mut model.lab.earlier).finished.insert((member(2), Step::Install));
    model.sync();
    finish(&mut model, 1, 1);
    assert!(model.run.predictions.all().iter().all(|asked| asked.question.step != Step::Install));
}

#[test]
fn the_page_keys_the_wheel_and_a_larger_shell_bring_earlier_output_back() {
    let ways: [fn(&mut Model) -> Vec<Effect>; 3] = [
        |model| press(model, KeyCode::PageUp),
        |model| mouse(model, MouseEventKind::ScrollUp, (9, 9)),
        |model| press(model, KeyCode::F(4)),
    ];
    for way in ways {
        let mut model = in_shell();
        print(&mut model, 1, &format!("\nActive: active\n{}$ ", "journal\n".repeat(14)));
        assert_shows(&model, "Active:", false);
        assert_eq!(input(&way(&mut model), 1), None);
        assert_shows(&model, "Active:", true);
        press(&mut model, KeyCode::Char('l'));
        assert_shows(&model, "$ █", true);
    }
}

#[test]
fn an_editor_or_a_pager_gets_the_room_and_the_page_keys() {
    for (start, end) in [("\x1b[?1049h", "\x1b[?1049l"), ("\x1b[?1hlines 1-13", "\x1b[?1l")] {
        let mut model = in_shell();
        let mut effects = print(&mut model, 1, start);
        let after_a_pause = Msg::Tick(model.now + std::time::Duration::from_millis(200));
        effects.extend(send(&mut model, after_a_pause));
        assert!(matches!(effects[..], [Effect::ResizeShell { rows: 17, columns: 74, .. }]));
        assert_eq!(input(&press(&mut model, KeyCode::PageUp), 1), Some(&b"\x1b[5~"[..]));
        assert!(matches!(print(&mut model, 1, end)[..], [Effect::ResizeShell { rows: 14, .. }]));
    }
}

#[test]
fn the_shell_of_verify_has_the_whole_width() {
    let mut model = in_shell();
    send(&mut model, Msg::Resized(120, 36));
    reach_verify(&mut model);
    assert_eq!(model.pages.lab.by_hand.shell.terminal.screen().size().1, 116);
}

#[test]
fn the_password_is_typed_only_on_request_and_only_for_sudo() {
    for (prompt, is_typed) in
        [("[sudo] password for jo: ", true), ("jo@other's password: ", false), ("$ ", false)]
    {
        let types = |effects: Vec<Effect>| {
            effects.iter().any(|effect| matches!(effect, Effect::TypeSudoPassword(_)))
        };
        let mut model = in_shell();
        send(&mut model, Msg::SudoPassword(member(1), "secret".to_owned().into()));
        assert!(!types(print(&mut model, 1, &format!("\n{prompt}"))));
        assert_eq!(types(press(&mut model, KeyCode::F(3))), is_typed, "{prompt}");
        assert!(!types(press(&mut model, KeyCode::F(3))), "twice");
    }
}

#[test]
fn quitting_asks_nothing_while_nothing_runs() {
    for mut model in [at_lesson(), with_key(in_shell(), KeyCode::F(2))] {
        assert_shows(&model, "RUNNING", false);
        let effects = press(&mut model, KeyCode::Char('q'));
        assert!(matches!(effects[..], [Effect::Send(RunCommand::Stop { at_once: false })]));
    }
}

#[test]
fn exit_returns_to_the_cluster_page_at_once_and_a_lost_shell_says_why() {
    for (failure, page) in [(None, PageId::Cluster), (Some("timeout".to_owned()), PageId::ByHand)] {
        let mut model = model_at(HEALTHY, u64::MAX);
        (model.capabilities.shell, model.capabilities.rerun) = (true, true);
        press(&mut model, KeyCode::Up);
        press(&mut model, KeyCode::Char('s'));
        let number = model.node + 1;
        print(&mut model, number, "# ");
        assert!(model.shell_has_focus());
        send(&mut model, Msg::ShellEnded(member(number), failure));
        assert_eq!(model.page, page);
        assert_shows(&model, "has ended: timeout", page == PageId::ByHand);
    }
}

#[test]
fn a_mistake_is_not_shown_while_the_next_command_runs() {
    let mut model = in_shell();
    print(&mut model, 1, "facter\n-bash: facter: command not found\n$ ");
    assert_shows(&model, "not installed", true);
    print(&mut model, 1, "sudo apt-get install facter\n");
    assert_shows(&model, "not installed", false);
}

#[test]
fn no_entry_moves_while_the_menu_is_open() {
    let mut model = with_key(in_shell(), KeyCode::F(2));
    let before = model.outline().controls;
    model.capabilities.refresh = true;
    finish(&mut model, 1, 3);
    assert!(model.outline().controls.starts_with(&before));
    assert_shows(&model, "Make your prediction", true);
}
