//! The page for doing a step by hand.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use quorate::{
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, Finding, Severity, Wording},
        record::{By, Event, Record, RunOutcome, StepOutcome, guidance::ManualMode},
        run_view::by_hand::CommandsSeen,
        script::{Step, TaskId, TaskPlan},
        training::course::Course,
    },
    ui::screen::{
        Appearance, Effect, Exit, Model, Msg, PageId, RunCommand, RunMode, run::pages::guided,
        update,
    },
};

use crate::{HEALTHY, draw, key, play, shared::snapshots::assert_snapshot, snapshot, ui_text};

pub(crate) fn member(number: usize) -> MemberName {
    format!("icc-etcd-{number}").parse().expect("a name")
}

/// Guided mode, with all nodes before `next`.
fn before(next: Step) -> Model {
    let mut model = play(HEALTHY, &[], 500);
    (model.capabilities.shell, model.page) = (true, PageId::Guided);
    model.pages.run.guided.step = Some(next);
    receive(&mut model, Event::Confirmed);
    for step in Step::BOOTSTRAP.into_iter().skip(1).take_while(|step| *step < next) {
        for node in (1..=5).map(member) {
            let (outcome, by) = (StepOutcome::Done, By::Quorate);
            receive(&mut model, Event::StepEnded { node, step, outcome, took_ms: 1, by });
        }
    }
    model
}

/// Covers finished and open tasks, a diagnosed mistake, and the shell.
#[test]
#[expect(clippy::too_many_lines, reason = "one sitting, from the first look to the last")]
fn a_step_in_the_persons_own_hands() {
    let node: MemberName = "icc-etcd-1".parse().expect("a name");
    let at = |step| {
        let mut model = before(step);
        let ways = model.pages.run.guided.choices(&model);
        let hand =
            ways.iter().position(|w| matches!(w, guided::GuidedChoice::ByHand(_))).expect("a way");
        (0..hand).for_each(|_| key(&mut model, KeyCode::Right));
        let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
        let [Effect::OpenShell { .. }, Effect::Send(RunCommand::Follow(_)), ..] =
            effects.as_slice()
        else {
            panic!("a shell, and somebody who looks");
        };
        model
    };
    let tell = |model: &mut Model, event| {
        let ms = model.run.ms + 100;
        update(model, Msg::Run(Box::new(Record::new(ms, event))));
    };
    let watch = |model: &mut Model, step, ticks: &[(&str, bool, &str)]| {
        let script = None;
        tell(model, Event::Watching { node: node.clone(), step, script });
        tell(model, Event::StepStarted { node: node.clone(), step });
        let plan = |(name, ..): &(&str, bool, &str)| TaskPlan {
            id: TaskId::new(step, name),
            title: format!("Install {}", name.replace("packages", "etcd-server, etcd-client")),
            probe: "dpkg-query -W etcd-server\n".to_owned(),
            change: "apt-get install -y etcd-server\n".to_owned(),
            undo: None,
        };
        let tasks = ticks.iter().map(plan).collect();
        let commands = [
            ("packages", "apt-get install -y etcd-server etcd-client"),
            ("release", "systemctl unmask etcd"),
            ("ready", "systemctl start etcd"),
        ];
        let commands = commands.map(|(name, line)| (name.to_owned(), line.to_owned())).into();
        let planned = Event::Planned {
            node: node.clone(),
            step,
            tasks,
            commands,
            mode: Some(ManualMode::Assist),
            settings: None,
        };
        update(model, Msg::Run(Box::new(Record::new(model.run.ms, planned))));
        assert!(!ui_text(model).contains("│ ✗"), "nothing has been checked yet");
        for (name, holds, says) in ticks {
            let task = TaskId::new(step, name);
            let says = if *holds { Vec::new() } else { vec![(*says).to_owned()] };
            tell(
                model,
                Event::Probed { node: node.clone(), task, passed: *holds, differences: says },
            );
        }
        tell(model, Event::Watched { node: node.clone(), step, mistakes: None });
    };
    let found = |id: &str, says: &str, evidence: &str| Finding {
        id: id.to_owned(),
        node: Some(node.clone()),
        severity: Severity::Warning,
        headline: says.to_owned(),
        cause: "Debian 12 split it into etcd-server and etcd-client.".to_owned(),
        evidence: vec![evidence.to_owned()],
        remedy: "Install etcd-server and etcd-client.".to_owned(),
        local_headline: Some(says.replacen(&format!(" on {node}"), "", 1)),
        diagnosis: Diagnosis::new(id, Some(&node), Vec::new(), Wording::LogLine),
    };
    let mut model = at(Step::Install);
    watch(
        &mut model,
        Step::Install,
        &[
            ("hold-back", true, ""),
            ("packages", false, "package etcd-server: not installed"),
            ("release", false, "etcd is masked and cannot start"),
        ],
    );
    let shell = "root@icc-etcd-1:~# apt-get install etcd\r\nE: Package 'etcd' has no \
                 installation candidate\r\nroot@icc-etcd-1:~# ";
    let effects = update(&mut model, Msg::Shell(member(1), shell.as_bytes().to_vec()));
    assert!(matches!(effects.as_slice(), [Effect::Send(RunCommand::Record(_))]));
    let typed = update(&mut model, Msg::Key(KeyCode::Char('q').into()));
    assert!(matches!(typed.as_slice(), [Effect::ShellInput(_, bytes)] if bytes == b"q"));
    let typed = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    let [Effect::ShellInput(..), Effect::Send(RunCommand::Recheck { delayed: true })] =
        typed.as_slice()
    else {
        panic!("a line is looked after");
    };
    print(&mut model, "\nroot@icc-etcd-1:~# ");
    hand_snapshot("by-hand", &mut model);
    let typed = update(&mut model, Msg::Key(KeyCode::F(3).into()));
    let shown = b"apt-get install -y etcd-server etcd-client";
    assert!(
        matches!(typed.as_slice(), [Effect::ShellInput(_, bytes), Effect::Send(RunCommand::Record(_))] if bytes == shown),
        "and no Enter"
    );
    key(&mut model, KeyCode::F(2));
    let effects = update(&mut model, Msg::Key(KeyCode::Char('h').into()));
    assert!(matches!(effects.as_slice(), [Effect::Send(RunCommand::RecordHint { .. })]));
    assert_snapshot!("by-hand-hint", draw(&model, 80, 24).backend());
    key(&mut model, KeyCode::F(2));
    let effects = update(&mut model, Msg::Key(KeyCode::Char('h').into()));
    let [Effect::Send(RunCommand::RecordHint { .. }), Effect::Send(RunCommand::RunUntil { .. })] =
        effects.as_slice()
    else {
        panic!("it is done for them");
    };
    key(&mut model, KeyCode::F(2));
    key(&mut model, KeyCode::Char('v'));
    snapshot("by-hand-looked", model);
    let mut model = at(Step::Start);
    watch(
        &mut model,
        Step::Start,
        &[
            ("loaded", true, ""),
            ("enabled", true, ""),
            ("started", true, ""),
            ("ready", false, "etcd is activating"),
        ],
    );
    let mistakes = Some(vec![found("start-waits", "etcd is starting.", "starts since 14 s")]);
    tell(&mut model, Event::Watched { node: node.clone(), step: Step::Start, mistakes });
    hand_snapshot("by-hand-start", &mut model);
    for width in (0..=130).step_by(5) {
        for height in 0..=45 {
            update(&mut model, Msg::Resized(width, height));
            draw(&model, width, height);
        }
    }
    update(&mut model, Msg::Resized(80, 24));
    key(&mut model, KeyCode::F(2));
    let effects = update(&mut model, Msg::Key(KeyCode::Char('u').into()));
    assert!(effects.is_empty(), "it asks first");
    key(&mut model, KeyCode::Esc);
    key(&mut model, KeyCode::Esc);
    assert!(model.shell_has_focus());
}

/// As [`snapshot`], with the shell fitted to each size.
fn hand_snapshot(name: &str, model: &mut Model) {
    for (size, width, height, look) in [
        ("120x40", 120, 40, Appearance::default()),
        ("ascii", 80, 24, Appearance { color: false, ascii: true }),
        ("80x24", 80, 24, Appearance::default()),
    ] {
        model.appearance = look;
        update(model, Msg::Resized(width, height));
        assert_snapshot!(format!("{name}-{size}"), draw(model, width, height).backend());
    }
}

/// Configure by hand on practice machines, where the settings' probe has printed `output`.
fn configuring(output: &str, hides_commands: bool) -> Model {
    let (node, step): (MemberName, _) = ("icc-etcd-1".parse().expect("a name"), Step::Configure);
    let mut model = before(step);
    model.mode = RunMode::Practice;
    if hides_commands {
        press(&mut model, KeyCode::Char('h'));
        assert_eq!(model.lab_work().hides_commands, Some(true));
    }
    press(&mut model, KeyCode::Char('s'));
    let task = TaskId::new(step, "settings");
    let (title, probe, change) = Default::default();
    let tasks = vec![TaskPlan { id: task.clone(), title, probe, change, undo: None }];
    let commands = [("settings".to_owned(), "mv etcd.default /etc/default/etcd".to_owned())].into();
    let differences: Vec<_> = output.lines().map(str::to_owned).collect();
    for entry in [
        Event::Watching { node: node.clone(), step, script: None },
        Event::Planned {
            node: node.clone(),
            step,
            tasks,
            commands,
            mode: Some(ManualMode::Assist),
            settings: None,
        },
        Event::Probed { node: node.clone(), task, passed: false, differences },
        Event::Watched { node, step, mistakes: None },
    ] {
        receive(&mut model, entry);
    }
    update(&mut model, Msg::Shell(member(1), b"root@icc-etcd-1:~# ".to_vec()));
    model
}

fn receive(model: &mut Model, entry: impl Into<Event>) -> Vec<Effect> {
    update(model, Msg::Run(Box::new(Record::new(model.run.ms, entry))))
}

fn print(model: &mut Model, output: &str) {
    update(model, Msg::Shell(member(1), output.replace('\n', "\r\n").into_bytes()));
}

/// Presses a key, and returns its records to the screen, as the engine does.
fn press(model: &mut Model, code: KeyCode) {
    for effect in update(model, Msg::Key(code.into())) {
        if let Effect::Send(RunCommand::Record(entries)) = effect {
            for entry in entries {
                receive(model, entry);
            }
        }
    }
}

#[test]
fn the_first_wrong_line_is_shown_above_its_right_value() {
    let output = "/etc/default/etcd has wrong lines
is:        ETCD_LISTEN_PEER_URLS=https://198.18.30.23:2380
should be: ETCD_LISTEN_PEER_URLS=https://198.18.30.32:2380
is:        ETCD_INITIAL_CLUSTER=a=https://198.18.30.32:2380,b=https://198.18.30.352380
should be: ETCD_INITIAL_CLUSTER=a=https://198.18.30.32:2380,b=https://198.18.30.35:2380
[line] ETCD_LISTEN_PEER_URLS 3
[command] nano /etc/default/etcd
[mistake]";
    let model = configuring(output, false);
    crate::save_pictures("by-hand-wrong-lines", &model);
    assert_snapshot!("by-hand-wrong-lines", draw(&model, 80, 24).backend());
}

#[test]
fn a_misspelled_setting_is_shown_with_its_line_and_its_consequence() {
    let output = "[other] ETCD_NAEM 6\nshould be: ETCD_NAME=icc-etcd-1\n[mistake]";
    let screen = ui_text(&configuring(output, false));
    for text in
        ["line 6", "is         ETCD_NAEM", "should be  ETCD_NAME ", "would ignore this line"]
    {
        assert!(screen.contains(text), "{text}\n{screen}");
    }
}

#[test]
fn a_wrong_list_of_five_members_is_shown_whole_at_80_columns() {
    let members = (1..=5).map(|n| format!("icc-etcd-{n}=https://198.18.130.3{n}:2380"));
    let right = members.collect::<Vec<_>>().join(",");
    let wrong = right.replace("198.18.130.", "198.18.131.");
    let output = format!(
        "is: ETCD_INITIAL_CLUSTER={wrong}\nshould be: ETCD_INITIAL_CLUSTER={right}\n[mistake]"
    );

    let screen = draw(&configuring(&output, false), 80, 24).backend().to_string();
    let joined = screen.replace([' ', '│', '"', '\n'], "");
    assert!(joined.contains(&format!("is{wrong}shouldbe{right}")), "{screen}");
}

#[test]
fn a_correction_stays_while_it_is_typed_and_goes_when_it_has_run() {
    let mut model = configuring("", false);
    let correction = format!("   INTERNAL_IP={}", model.run.nodes[0].plan.address);
    for output in ["facter\n-bash: facter: command not found\n# ", "\n# ", "INTERNAL_IP=\\\n> "] {
        print(&mut model, output);
        assert!(ui_text(&model).contains(&correction), "{}", ui_text(&model));
    }

    print(&mut model, "1\n# ");
    let screen = ui_text(&model);
    assert!(screen.contains("   mv") && !screen.contains("not installed"), "{screen}");
}

#[test]
fn a_command_is_typed_without_function_keys_and_only_at_a_prompt() {
    for (output, is_typed) in [("", true), ("sudo ls\n[sudo] password for jo: ", false)] {
        let mut model = configuring("", false);
        print(&mut model, output);
        update(&mut model, Msg::Key(KeyEvent::new(KeyCode::Char('y'), KeyModifiers::CONTROL)));
        press(&mut model, KeyCode::Char('c'));

        assert_eq!(model.run.typed_commands.is_empty(), !is_typed);
        assert_eq!(ui_text(&model).contains("asking for your password"), !is_typed);
        assert!(model.shell_has_focus());
    }
}

#[test]
fn an_enlarged_shell_has_the_whole_width() {
    let mut model = configuring("", false);
    update(&mut model, Msg::Resized(120, 40));
    for expected in [120, 80] {
        press(&mut model, KeyCode::F(4));
        assert_eq!(model.pages.lab.by_hand.shell.terminal.screen().size().1, expected);
    }

    // The mouse would copy any indentation, and openssl refuses an indented certificate.
    press(&mut model, KeyCode::F(4));
    update(&mut model, Msg::Shell(member(1), b"\r\n-----BEGIN".to_vec()));
    assert!(draw(&model, 120, 40).backend().to_string().contains("\n\"-----BEGIN"));
}

#[test]
fn a_hidden_command_appears_after_the_hint_and_asking_is_logged() {
    let mut model = configuring("/etc/default/etcd is not written yet", true);
    let node = "icc-etcd-1".parse().expect("a name");
    let seen = |model: &Model| model.run.by_hand.commands_seen(&node, Step::Configure);
    assert_snapshot!("by-hand-hidden", draw(&model, 80, 24).backend());
    press(&mut model, KeyCode::F(3));
    let screen = ui_text(&model);
    assert!(screen.contains("Hint: ") && !screen.contains("mv etcd.default"), "{screen}");
    assert_eq!(seen(&model), Some(CommandsSeen::None));
    press(&mut model, KeyCode::F(3));
    assert!(ui_text(&model).contains("   mv etcd.default"));
    assert_eq!(seen(&model), Some(CommandsSeen::OnRequest(1)));
    assert!(model.run.typed_commands.is_empty());
}

#[test]
fn quitting_from_a_step_by_hand_stops_the_run_and_closes_the_screen() {
    let mut model = configuring("/etc/default/etcd is not written yet", false);
    update(&mut model, Msg::ShellEnded(member(1), None));
    assert!(ui_text(&model).contains("▸ Open a new shell"));
    let effects = update(&mut model, Msg::Key(KeyCode::Char('q').into()));
    assert!(matches!(effects.as_slice(), [Effect::Send(RunCommand::Stop { at_once: false })]));
    receive(&mut model, Event::StopAsked { at_once: false, finishes_first: false });
    let effects = receive(
        &mut model,
        Event::Judged {
            ended: RunOutcome::Stopped,
            continue_with: None,
            has_proved_data_equal: false,
        },
    );
    assert!(matches!(effects.as_slice(), [Effect::CloseShells, Effect::Exit(Exit::Quit), ..]));
}

#[test]
fn a_course_can_hide_the_commands_and_then_no_other_key_shows_them() {
    let hiding = [("course.toml", "title = 'Unaided'\nhide_commands = true")];
    let hiding = Course::parse(hiding.into_iter().collect()).expect("a course");
    for (course, is_shown) in [(Course::built_in(), true), (hiding, false)] {
        for (page, keys) in [
            (PageId::Guided, "w"),
            (PageId::Guided, "x"),
            (PageId::Guided, "wx"),
            (PageId::ByHand, "w"),
            (PageId::ByHand, "wx"),
        ] {
            let mut model = configuring("", false);
            let id = TaskId::new(Step::Install, "release");
            let (title, probe) = Default::default();
            let change = "systemctl unmask etcd\n".to_owned();
            let tasks = vec![TaskPlan { id, title, probe, change, undo: None }];
            let node = model.run.nodes[model.node].plan.name.clone();
            receive(
                &mut model,
                Event::Planned {
                    node,
                    step: Step::Install,
                    tasks,
                    commands: [].into(),
                    mode: None,
                    settings: None,
                },
            );
            press(&mut model, KeyCode::F(2));
            model.inputs_mut().course = course;
            model.page = page;
            model.pages.run.guided.step = Some(Step::Install);
            model.run.nodes[0].ended.retain(|(step, ..)| *step < Step::Install);
            keys.chars().for_each(|key| press(&mut model, KeyCode::Char(key)));
            let screen = draw(&model, 80, 60).backend().to_string();
            assert_eq!(screen.contains("systemctl unmask etcd"), is_shown, "{keys}\n{screen}");
        }
    }
}
