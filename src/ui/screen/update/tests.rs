//! Feeds keys and events to `update`, and checks the resulting effects and pages.

use std::sync::Arc;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::*;
use crate::{
    cluster::{MemberId, MemberName, MemberPlan, Secret},
    logic::{
        findings::{Diagnosis, Key as FindingKey, found, values},
        record::{By, Event, Intent, Record, RunOutcome, RunStarted, StepOutcome},
        script::{Step, TaskId, TaskPlan},
    },
    runtime::ssh::prompt::{Prompt, Reply},
    ui::screen::{
        Capabilities, Context, RunMode, frame::RunInputs, key_hints, kit::keymap::key_of,
        model::pages::Pages, view::exit_summary,
    },
};

fn send_event(model: &mut Model, ms: u64, event: Event) -> Vec<Effect> {
    update(model, Msg::Run(Box::new(Record::new(ms, event))))
}

fn press(model: &mut Model, code: KeyCode) -> Vec<Effect> {
    update(model, Msg::Key(code.into()))
}

/// Presses a letter between two pauses, so that it is not part of a word.
fn press_alone(model: &mut Model, ch: char) -> Vec<Effect> {
    let pause = |model: &mut Model| update(model, Msg::Tick(model.now + Duration::from_secs(2)));
    pause(model);
    let mut effects = press(model, KeyCode::Char(ch));
    effects.extend(pause(model));
    effects
}

fn ctrl_c(model: &mut Model) -> Vec<Effect> {
    update(model, Msg::Key(KeyEvent::new(KeyCode::Char('c'), KeyModifiers::CONTROL)))
}

/// A run of two nodes, checked and ready to start.
fn ready_model(mode: RunMode) -> Model {
    ready_model_in(Context { mode, ..Context::default() })
}

fn ready_model_in(context: Context) -> Model {
    let mut model = Model::from(context);
    let members = ["n1", "n2"].map(|name| MemberPlan {
        name: name.parse().unwrap(),
        address: format!("192.0.2.{}", &name[1..]).parse().unwrap(),
        id: MemberId(1),
    });

    let started = RunStarted::sample(Intent::Up, &members);
    send_event(&mut model, 0, Event::RunStarted(Box::new(started)));

    for node in ["n1", "n2"] {
        let node = node.parse().unwrap();
        let outcome = StepOutcome::Done;
        let ended =
            Event::StepEnded { node, step: Step::Preflight, outcome, took_ms: 1, by: By::Quorate };
        send_event(&mut model, 1, ended);
    }
    send_event(&mut model, 2, Event::Ready);
    model
}

/// A run of two nodes that the user has started.
fn running_model() -> Model {
    let mut model = ready_model(RunMode::Live);
    model.page = PageId::Run;
    send_event(&mut model, 3, Event::Confirmed);
    model
}

#[test]
fn an_approved_run_shows_no_review_between_its_preflight_and_its_start() {
    let model = ready_model_in(Context {
        inputs: Arc::new(RunInputs { is_approved: true, ..RunInputs::default() }),
        ..Context::default()
    });
    assert_eq!(model.page, PageId::Run);
}

#[test]
fn on_live_machines_go_needs_a_confirmation_that_is_not_preselected() {
    let mut model = ready_model(RunMode::Live);
    assert_eq!(model.page, PageId::Review);
    press(&mut model, KeyCode::End);
    let leaves = press(&mut model, KeyCode::Enter);
    assert!(leaves.iter().any(|e| matches!(e, Effect::Exit(Exit::Quit))));

    let mut model = ready_model(RunMode::Live);
    assert!(press(&mut model, KeyCode::Enter).is_empty(), "it asks first");
    assert!(press(&mut model, KeyCode::Enter).is_empty(), "Cancel is preselected");
    assert_eq!((model.page, model.dialogs.len()), (PageId::Review, 0));
    press(&mut model, KeyCode::Enter);
    press(&mut model, KeyCode::Down);
    let effects = press(&mut model, KeyCode::Enter);
    assert!(matches!(effects.as_slice(), [Effect::Send(RunCommand::Go), ..]));
    assert_eq!(model.page, PageId::Run);
}

#[test]
fn practice_preselects_guided_and_enter_runs_the_next_step() {
    let mut model = ready_model(RunMode::Practice);
    press(&mut model, KeyCode::Enter);
    assert_eq!((model.page, model.pages.run.guided.step), (PageId::Guided, Some(Step::Preflight)));
    assert!(
        press(&mut model, KeyCode::Enter)
            .iter()
            .all(|e| !matches!(e, Effect::Send(RunCommand::RunUntil { .. })))
    );
    let effects = press(&mut model, KeyCode::Enter);
    let [Effect::Send(RunCommand::RunUntil { nodes, step })] = effects.as_slice() else {
        panic!("expected RunUntil");
    };
    assert_eq!((nodes.len(), *step), (2, Step::Certificates));
}

#[test]
fn the_first_ctrl_c_only_asks_and_the_third_stops_at_once() {
    let mut model = running_model();
    assert!(ctrl_c(&mut model).is_empty());
    assert!(model.dialogs.front().is_some_and(OpenDialog::is_stop));
    let stop = ctrl_c(&mut model);
    assert!(matches!(stop.as_slice(), [Effect::Send(RunCommand::Stop { at_once: false })]));
    send_event(&mut model, 4, Event::StopAsked { at_once: false, finishes_first: false });
    let stop = ctrl_c(&mut model);
    assert!(matches!(stop.as_slice(), [Effect::Send(RunCommand::Stop { at_once: true })]));
}

#[test]
fn q_preselects_continuing_and_esc_closes_the_dialog() {
    let mut model = running_model();
    press(&mut model, KeyCode::Char('q'));
    assert!(press(&mut model, KeyCode::Enter).is_empty());
    assert!(model.dialogs.is_empty());
    press(&mut model, KeyCode::Char('q'));
    press(&mut model, KeyCode::Esc);
    assert!(model.dialogs.is_empty());
}

#[test]
fn p_pauses_all_nodes_and_a_second_p_continues() {
    let mut model = running_model();
    send_event(
        &mut model,
        4,
        Event::StepStarted { node: "n1".parse().unwrap(), step: Step::Install },
    );
    let effects = press(&mut model, KeyCode::Char('p'));
    let [Effect::Send(RunCommand::RunUntil { nodes, step })] = effects.as_slice() else {
        panic!("expected RunUntil")
    };
    assert_eq!((nodes.len(), *step), (2, Step::Install));
    let effects = press(&mut model, KeyCode::Char('p'));
    assert!(matches!(effects.as_slice(), [Effect::Send(RunCommand::Go)]));
}

#[test]
fn a_hangup_stops_the_run_and_leaves_at_once() {
    let mut model = running_model();
    let effects = update(&mut model, Msg::Terminate);
    assert!(matches!(
        effects.as_slice(),
        [Effect::Send(RunCommand::Stop { at_once: false }), Effect::Exit(Exit::Terminated)]
    ));
}

#[test]
fn every_end_of_a_run_opens_the_cluster_page() {
    for ended in [
        RunOutcome::Succeeded,
        RunOutcome::WithWarnings,
        RunOutcome::Incomplete,
        RunOutcome::Refused,
        RunOutcome::Stopped,
    ] {
        let mut model = running_model();
        press(&mut model, KeyCode::Char('q'));
        send_event(
            &mut model,
            9,
            Event::RunEnded { ended, continue_with: None, has_proved_data_equal: false },
        );
        assert_eq!(model.page, PageId::Cluster, "{ended:?}");
        assert!(model.dialogs.is_empty(), "there is nothing to stop any more");
        assert!(model.redraw_after().is_none(), "nothing moves any more");
    }
    let mut model = running_model();
    update(&mut model, Msg::EngineExited);
    assert_eq!(model.page, PageId::Cluster);
}

#[test]
fn a_password_is_hidden_and_sent_once() {
    let mut model = running_model();
    let prompt = Prompt::Password {
        user: "ops".to_owned(),
        host: "n1".to_owned(),
        is_jump_host: false,
        is_retry: false,
    };
    update(&mut model, Msg::Prompt { id: 7, prompt });

    for ch in "q?s3cret".chars() {
        assert!(press(&mut model, KeyCode::Char(ch)).is_empty());
    }
    press(&mut model, KeyCode::Backspace);
    update(&mut model, Msg::Paste("T\n".to_owned()));
    assert!(!format!("{model:?}").contains("s3cre"), "not in any debug output");

    let effects = press(&mut model, KeyCode::Enter);
    let [Effect::Reply { id: 7, reply: Reply::Secret(secret) }] = effects.as_slice() else {
        panic!("an answer");
    };
    assert_eq!(Secret::reveal(secret), b"q?s3creT");
}

#[test]
fn enter_alone_does_not_accept_an_unknown_host_key() {
    let mut model = running_model();
    let prompt = Prompt::HostKey {
        host: "n1".to_owned(),
        address: None,
        key_type: "ssh-ed25519".to_owned(),
        fingerprint: "SHA256:x".to_owned(),
        replaces: None,
    };
    update(&mut model, Msg::Prompt { id: 1, prompt: prompt.clone() });
    let effects = press(&mut model, KeyCode::Enter);
    assert!(matches!(effects.as_slice(), [Effect::Reply { id: 1, reply: Reply::No }]));
    update(&mut model, Msg::Prompt { id: 2, prompt });
    press(&mut model, KeyCode::Down);
    let effects = press(&mut model, KeyCode::Enter);
    assert!(matches!(effects.as_slice(), [Effect::Reply { id: 2, reply: Reply::Yes }]));
}

#[test]
fn a_declined_host_key_returns_from_a_change_to_the_cluster_page() {
    let mut model = ready_model(RunMode::Live);
    model.capabilities.back = Some(crate::ui::screen::OpenedFrom::Cluster { in_wizard: false });
    let prompt = Prompt::HostKey {
        host: "n3".to_owned(),
        address: None,
        key_type: "ssh-ed25519".to_owned(),
        fingerprint: "SHA256:x".to_owned(),
        replaces: None,
    };
    for code in [KeyCode::Enter, KeyCode::Esc] {
        update(&mut model, Msg::Prompt { id: 1, prompt: prompt.clone() });
        let effects = press(&mut model, code);
        assert!(matches!(effects.last(), Some(Effect::Exit(Exit::Back))), "{code}");
    }
}

#[test]
fn a_key_that_does_nothing_says_so_until_the_next_key() {
    let mut model = running_model();
    press(&mut model, KeyCode::Char('u'));
    assert!(status_line::status_line(&model).contains("does nothing here"));
    press(&mut model, KeyCode::Down);
    assert!(!status_line::status_line(&model).contains("does nothing here"));
}

#[test]
fn a_pasted_fingerprint_is_compared_as_a_whole() {
    let mut model = running_model();
    let prompt = Prompt::HostKey {
        host: "n1".to_owned(),
        address: None,
        key_type: "ssh-ed25519".to_owned(),
        fingerprint: "SHA256:abc".to_owned(),
        replaces: None,
    };
    update(&mut model, Msg::Prompt { id: 1, prompt });
    for (text, index) in [
        ("256 SHA256:abc root@n1 (ED25519)\n", 1),
        ("256 SHA256:abcd root@n1 (ED25519)\n", 0),
        ("256 SHA256:ab root@n1 (ED25519)\n", 0),
    ] {
        update(&mut model, Msg::Paste(text.to_owned()));
        assert_eq!(model.dialogs.front().map(|open| open.selected), Some(index), "{text}");
    }
}

#[test]
fn closing_a_shell_returns_to_where_it_was_opened() {
    let mut model = running_model();
    assert!(press(&mut model, KeyCode::Char('s')).is_empty(), "no shell without the capability");
    model.capabilities.shell = true;
    send_event(
        &mut model,
        9,
        Event::RunEnded {
            ended: RunOutcome::Incomplete,
            continue_with: None,
            has_proved_data_equal: false,
        },
    );
    let effects = press_alone(&mut model, 's');
    assert!(matches!(effects.as_slice(), [Effect::OpenShell { .. }]));
    let typed = ctrl_c(&mut model);
    assert!(matches!(typed.as_slice(), [Effect::ShellInput(_, bytes)] if bytes == b"\x03"));
    press(&mut model, KeyCode::F(2));
    let effects = press(&mut model, KeyCode::Esc);
    assert!(matches!(effects.as_slice(), [Effect::CloseShells]));
    assert_eq!(model.page, PageId::Cluster);

    let mut model = running_model();
    model.capabilities.shell = true;
    press(&mut model, KeyCode::Char('s'));
    send_event(
        &mut model,
        9,
        Event::RunEnded {
            ended: RunOutcome::Succeeded,
            continue_with: None,
            has_proved_data_equal: false,
        },
    );
    assert_eq!(model.page, PageId::ByHand, "the shell stays while it is typed into");
    press(&mut model, KeyCode::F(2));
    press(&mut model, KeyCode::Enter);
    assert_eq!(model.page, PageId::Cluster);
}

/// A failed step still offers hints, but not "do it for you", which would need a retry.
#[test]
fn a_shell_for_a_failed_step_has_a_checklist() {
    let mut model = running_model();
    model.capabilities.shell = true;
    let node: MemberName = "n1".parse().unwrap();
    let step = Step::Install;
    let task = TaskPlan {
        id: TaskId::new(step, "packages"),
        title: "Install etcd-server".to_owned(),
        probe: String::new(),
        change: String::new(),
        undo: None,
    };
    let by = By::Quorate;
    let outcome = StepOutcome::Failed;

    for run_event in [
        Event::StepStarted { node: node.clone(), step },
        Event::Planned {
            node: node.clone(),
            step,
            tasks: vec![task],
            commands: [].into(),
            mode: None,
            settings: None,
        },
        Event::StepEnded { node: node.clone(), step, outcome, took_ms: 1, by },
        Event::Judged {
            ended: RunOutcome::Incomplete,
            continue_with: None,
            has_proved_data_equal: false,
        },
    ] {
        send_event(&mut model, 9, run_event);
    }
    assert_eq!(model.page, PageId::Cluster);

    let effects = press_alone(&mut model, 's');
    let [Effect::OpenShell { .. }, Effect::Send(RunCommand::Watch { nodes, step: Step::Install })] =
        effects.as_slice()
    else {
        panic!("expected OpenShell and Watch");
    };
    assert_eq!(nodes.as_slice(), std::slice::from_ref(&node));

    send_event(&mut model, 10, Event::Watching { node: node.clone(), step, script: None });
    send_event(&mut model, 11, Event::Watched { node, step, mistakes: None });
    press(&mut model, KeyCode::F(2));
    let effects = press(&mut model, KeyCode::Char('h'));
    assert!(matches!(effects.as_slice(), [Effect::Send(RunCommand::RecordHint { .. })]));
    assert!(press(&mut model, KeyCode::Char('h')).is_empty(), "it is tried again, not done twice");

    let effects = press(&mut model, KeyCode::Enter);
    assert!(matches!(effects.as_slice(), [Effect::CloseShells, Effect::Send(RunCommand::Unwatch)]));
    assert_eq!(model.page, PageId::Cluster);
}

#[test]
fn guided_cannot_be_paused_and_s_opens_a_shell_for_its_step() {
    let mut model = running_model();
    model.capabilities.shell = true;
    press(&mut model, KeyCode::Char('g'));
    assert_eq!((model.page, model.pacing.run_until), (PageId::Guided, None));
    assert!(!model.accepts(Command::Pause));
    assert!(press(&mut model, KeyCode::Char('p')).is_empty());
    assert!(status_line::status_line(&model).contains("pauses after each step anyway"));
    let effects = press_alone(&mut model, 's');
    let [Effect::OpenShell { .. }, Effect::Send(RunCommand::Follow(_)), ..] = effects.as_slice()
    else {
        panic!("expected OpenShell and Follow");
    };
    assert_eq!(model.pages.lab.by_hand.step(), Some(Step::Certificates));
}

#[test]
fn u_undoes_a_step_after_confirmation() {
    let mut model = running_model();
    model.page = PageId::Guided;
    model.pages.run.guided.step = Some(Step::Certificates);
    let ended = |node: &str| Event::StepEnded {
        node: node.parse().unwrap(),
        step: Step::Certificates,
        outcome: StepOutcome::Done,
        took_ms: 1,
        by: By::User,
    };
    send_event(&mut model, 5, ended("n2"));

    press(&mut model, KeyCode::Char('u'));
    assert!(press(&mut model, KeyCode::Enter).is_empty(), "Cancel is preselected");

    press(&mut model, KeyCode::Char('u'));
    press(&mut model, KeyCode::Down);
    let effects = press(&mut model, KeyCode::Enter);
    let [Effect::Send(RunCommand::Undo { node, step: Step::Certificates })] = effects.as_slice()
    else {
        panic!("an undo");
    };
    assert_eq!(node.as_str(), "n2");
}

#[test]
fn every_hint_has_a_key_on_every_page() {
    let mut model = running_model();
    for page in Pages::ids() {
        model.page = page;
        for hint in key_hints(&model) {
            for command in hint.commands {
                assert!(key_of(*command).is_some(), "{page:?} {command:?}");
            }
        }
    }
}

#[test]
fn a_check_with_findings_offers_the_repair() {
    let log = include_str!("../../../../tests/fixtures/screens/agrees.ndjson");
    let checked = |outcome| {
        let mut model = Model::from(Context {
            capabilities: Capabilities::for_intent(Intent::Check),
            ..Context::default()
        });
        for line in log.lines() {
            let record: Record = serde_json::from_str(line).unwrap();
            send_event(&mut model, record.ms, record.event);
        }
        assert_eq!(model.page, PageId::Cluster);
        model.run.nodes[0].ended.push((Step::Configure, outcome, 1));
        press(&mut model, KeyCode::Enter)
    };
    let repairs = |effects: Vec<Effect>| matches!(effects[..], [Effect::Exit(Exit::Repair)]);
    assert!(repairs(checked(StepOutcome::Differs)));
    assert!(!repairs(checked(StepOutcome::Unchanged)), "nothing to repair");
}

#[test]
fn a_reset_that_leaves_the_lock_ends_with_the_remedy_instead_of_a_new_setup() {
    let finish_reset = |warning: Option<Diagnosis>| {
        let mut model = running_model();
        model.run.started.as_mut().unwrap().intent = Intent::Reset;
        if let Some(warning) = warning {
            send_event(&mut model, 4, warning.into());
        }
        let effects = send_event(
            &mut model,
            5,
            Event::Judged {
                ended: RunOutcome::Succeeded,
                continue_with: None,
                has_proved_data_equal: false,
            },
        );
        (effects, exit_summary::lines(&model).join("\n"))
    };

    let (effects, _) = finish_reset(None);
    assert!(matches!(effects[..], [Effect::Exit(Exit::Rerun)]));

    let values = values!(file = "c/cluster.lock", reason = "Permission denied");
    let (effects, summary) = finish_reset(Some(found(FindingKey::LOCK_NOT_REMOVED, None, values)));
    assert!(matches!(effects[..], [Effect::Exit(Exit::Quit)]));
    assert!(
        summary.contains("Permission denied") && summary.ends_with("rm c/cluster.lock"),
        "{summary}"
    );
}
