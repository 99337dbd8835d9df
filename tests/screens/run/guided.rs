//! Guided mode for the changes to an existing cluster.

use crossterm::event::KeyCode;
use quorate::{
    logic::{
        plan::ChangeKind,
        record::{
            Event, Observation, Record,
            guidance::{Part, Pause, PausedChange},
        },
        script::Step,
    },
    ui::screen::{Effect, Model, Msg, Overlay, PageId, RunCommand, update},
};

use super::progress::REPAIR;
use crate::{draw, key, snapshot, ui_text, words};

/// The serial number of the first change.
fn first(model: &Model) -> usize {
    model.run.changes.rows().first().expect("a change").change.serial
}

fn pause(model: &mut Model, part: Option<Part>) -> Vec<Effect> {
    let change =
        PausedChange { serial: first(model), kind: ChangeKind::Remove, can_be_manual: true, part };
    let entry = Event::Paused { pause: Some(Pause::Change(change)) };
    update(model, Msg::Run(Box::new(Record::new(model.run.ms, entry))))
}

/// The first step of a rejoin, before anything has run.
fn at_first_change() -> Model {
    let mut model = Model::default();
    update(&mut model, Msg::Resized(80, 24));
    model.capabilities.shell = true;
    let mut lines = REPAIR.lines();
    while model.page != PageId::Review {
        let record = serde_json::from_str(lines.next().expect("a review")).expect("an event");
        update(&mut model, Msg::Run(Box::new(record)));
    }
    pause(&mut model, None);
    crate::select_entry(&mut model, "Guided, step by step");
    key(&mut model, KeyCode::Enter);
    if !model.machines().may_break() {
        key(&mut model, KeyCode::Char('y'));
        key(&mut model, KeyCode::Enter);
    }
    assert_eq!(model.page, PageId::Guided);
    model
}

fn approvals(effects: Vec<Effect>) -> Vec<RunCommand> {
    let sent = effects.into_iter().filter_map(|effect| match effect {
        Effect::Send(command) => Some(command),
        _ => None,
    });
    sent.filter(RunCommand::is_approval).collect()
}

#[test]
fn a_repair_shows_its_own_step_and_enter_approves_only_that() {
    let mut model = at_first_change();
    let screen = ui_text(&model);
    assert!(screen.contains("Step 1 of 6") && !screen.contains("ca.pem"), "{screen}");
    for width in (0..=130).step_by(10) {
        for height in 0..=45 {
            draw(&model, width, height);
        }
    }
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    assert_eq!(
        approvals(effects),
        [RunCommand::RunChange { serial: first(&model), by_hand: false }]
    );
    snapshot("guided-change", model);
}

#[test]
fn by_hand_opens_the_shell_on_the_node_that_the_engine_names() {
    let mut model = at_first_change();
    key(&mut model, KeyCode::Right);
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    assert_eq!(
        approvals(effects),
        [RunCommand::RunChange { serial: first(&model), by_hand: true }]
    );
    let host = model.run.nodes[1].plan.name.clone();
    let part =
        Part { step: Step::Members, nodes: vec![host.clone()], tasks: Vec::new(), is_begun: false };
    let effects = pause(&mut model, Some(part));
    assert!(matches!(&effects[0], Effect::OpenShell { node, .. } if *node == host));
    assert_eq!(approvals(effects), []);
}

#[test]
fn an_upgrade_shows_the_running_versions_and_its_own_lesson() {
    let mut model = Model::default();
    let mut lines = include_str!("../../fixtures/screens/upgrade.ndjson").lines();
    while model.page != PageId::Review {
        let mut record: Record =
            serde_json::from_str(lines.next().expect("a review")).expect("an event");
        if let Event::Seen { what: Observation::Node(seen) } = &mut record.event
            && let Some(member) = &mut seen.leadership
        {
            member.version = "3.4.23".parse().ok();
        }
        update(&mut model, Msg::Run(Box::new(record)));
    }
    let serial = model.run.changes.rows()[1].change.serial;
    let change =
        PausedChange { serial, kind: ChangeKind::Upgrade, can_be_manual: false, part: None };
    let entry = Event::Paused { pause: Some(Pause::Change(change)) };
    let record = Record::new(model.run.ms, entry);
    update(&mut model, Msg::Run(Box::new(record)));
    model.overlay = Some(Overlay::Why);
    model.page = PageId::Guided;
    let screen = draw(&model, 200, 50).backend().to_string();
    let rows = screen.lines().filter(|line| line.contains(":2380") && line.contains(" 3.4.23 "));
    assert_eq!(rows.count(), 3, "{screen}");
    let text = words(&screen);
    assert!(text.contains("Old and new members") && !text.contains("no etcd"), "{screen}");
}
