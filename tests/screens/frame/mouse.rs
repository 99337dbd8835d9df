//! The mouse selects, presses and scrolls, and confirms nothing.

use std::time::Duration;

use crossterm::event::{
    KeyCode, KeyModifiers, MouseButton::Left, MouseEvent, MouseEventKind as Kind,
};
use quorate::ui::screen::{
    Effect, Model, Msg, Overlay, PageId, RunMode, cluster::ClusterDialog, frame::SharedDialog,
    model::dialogs::Dialog, run::RunDialog, update,
};

use super::{
    legibility::{frame, text},
    sizes::page_states,
};
use crate::{
    HEALTHY, NO_PACKAGES, TO_CERTIFICATES, key,
    lab::drill::drill,
    model_at, play,
    replay::playback::replayed,
    ui_text,
    wizard::{clients, navigation as wizard},
};

fn send(model: &mut Model, kind: Kind, (column, row): (u16, u16)) -> Vec<Effect> {
    update(model, Msg::Mouse(MouseEvent { kind, column, row, modifiers: KeyModifiers::NONE }))
}

/// Draws a frame, and returns where it shows `label` last.
#[track_caller]
fn find(model: &mut Model, label: &str) -> (u16, u16) {
    let size = model.window.max((80, 24));
    let screen = text(&frame(model, size));
    let place = |(row, line): (u16, &str)| {
        Some((u16::try_from(line.split_once(label)?.0.chars().count()).ok()?, row))
    };
    assert!(screen.contains(label), "no {label:?} in\n{screen}");
    (0..).zip(screen.lines()).filter_map(place).last().expect("a place")
}

fn click_at(model: &mut Model, place: (u16, u16)) -> Vec<Effect> {
    send(model, Kind::Down(Left), place);
    send(model, Kind::Up(Left), place)
}

#[track_caller]
fn click(model: &mut Model, label: &str) -> Vec<Effect> {
    model.now += Duration::from_secs(1);
    let place = find(model, label);
    click_at(model, place)
}

#[test]
fn a_click_selects_an_entry_on_every_page_that_has_some() {
    for (page, label, selected) in [
        (PageId::Welcome, "Set up your own", "▸ Set up your own"),
        (PageId::NODES, "icc-etcd-2", "▸ 198.18.30.33"),
        (PageId::ACCESS, "User", "▸ User"),
        (PageId::CERTIFICATES, "Read again", "reading every file"),
        (PageId::ETCD, "Patroni", "▸ Patroni"),
        (PageId::SETTINGS, "Data directory", "▸ Data directory"),
        (PageId::CLIENTS, "This computer", "▸ This computer"),
        (PageId::Review, "Guided, step", "▸ Guided"),
        (PageId::Run, "icc-etcd-4", "▸ icc-etcd-4"),
        (PageId::Guided, "Run all remaining", "▸ Run all remaining"),
        (PageId::Cluster, "Leave  ", "▸ Leave"),
        (PageId::Drill, "End the drill", "▸ End the drill"),
        (PageId::Exercises, "Predictions", "├ Predictions"),
        (PageId::Changes, "Restart", "▸ Restart"),
        (PageId::Backups, " MB  ", "Enter rehearse"),
        (PageId::Connect, "APISIX", "▸ APISIX"),
        (PageId::Edit, "Release from", "▸ Release from"),
        (PageId::Import, "Save without", "▸ Save without"),
    ] {
        let mut model = page_states(page).remove(0);
        model.overlay = None;
        if page == PageId::Backups {
            click(&mut model, "Back up now");
        }
        assert!(!ui_text(&model).contains(selected), "{selected}\n{}", ui_text(&model));
        click(&mut model, label);
        find(&mut model, selected);
    }
}

#[test]
fn a_second_click_opens_the_entry_and_a_double_click_skips_no_page() {
    let mut model = wizard::welcome();
    click(&mut model, "Set up your own");
    let place = find(&mut model, "Set up your own");
    click_at(&mut model, place);
    assert_eq!(model.page, PageId::NODES);
    let before = ui_text(&model);
    click_at(&mut model, place);
    assert_eq!(ui_text(&model), before);
}

#[test]
fn a_click_keeps_what_was_typed_chooses_a_value_and_presses_the_button() {
    let mut model = clients::question();
    "10.0.5.7".chars().for_each(|ch| key(&mut model, KeyCode::Char(ch)));
    click(&mut model, "Yes");
    find(&mut model, "10.0.5.7");
    assert!(model.answers.clients.admits_this_computer);
    assert!(matches!(click(&mut model, "Continue")[..], [Effect::Job(_)]));
}

#[test]
fn no_click_confirms_a_dialog_or_changes_a_live_machine() {
    let with = |dialog: Dialog, mut model: Model| {
        model.ask(dialog);
        model
    };
    let mut typed =
        with(ClusterDialog::UndoAll("x".to_owned()).into(), model_at(NO_PACKAGES, u64::MAX));
    key(&mut typed, KeyCode::Char('x'));
    let cases = vec![
        (with(RunDialog::Start.into(), model_at(NO_PACKAGES, 500)), "Change them"),
        (with(SharedDialog::Stop.into(), model_at(HEALTHY, 3000)), "Stop now"),
        (typed, "Enter undo"),
        (play(HEALTHY, TO_CERTIFICATES, 500), "Run all remaining"),
        (drill(8_000), "Stop icc-etcd"),
        (page_states(PageId::Cluster).remove(0), "Try again"),
    ];
    for (mut model, label) in cases {
        model.mode = RunMode::Live;
        for label in [label, label, label, "Enter "] {
            assert!(click(&mut model, label).is_empty(), "{label}");
        }
        find(&mut model, "A click is not enough.");
        assert!(!update(&mut model, Msg::Key(KeyCode::Enter.into())).is_empty(), "{label}");
    }
}

#[test]
fn a_dialog_shields_the_page_even_before_it_is_drawn() {
    let mut model = model_at(HEALTHY, 3000);
    let place = find(&mut model, "icc-etcd-2");
    key(&mut model, KeyCode::Char('q'));
    click_at(&mut model, place);
    find(&mut model, "Stop?");
    click_at(&mut model, place);
    click(&mut model, "Keep going");
    assert_eq!((model.node, model.dialogs.len()), (0, 0));
}

#[test]
fn a_hint_opens_its_overlay_and_the_wheel_scrolls_it() {
    let mut model = model_at(HEALTHY, 3000);
    click(&mut model, "? help");
    assert_eq!(model.overlay, Some(Overlay::Help));
    let (column, row) = find(&mut model, "Ctrl-C");
    send(&mut model, Kind::ScrollDown, (0, 0));
    assert_eq!(find(&mut model, "Ctrl-C"), (column, row - 3));
}

#[test]
fn the_bar_and_the_chapters_seek() {
    let mut model = replayed(HEALTHY, 3000);
    model.window = (120, 40);
    let state = |model: &Model| model.replay.clone().expect("a replay");
    let (column, row) = find(&mut model, "●");
    click_at(&mut model, (column + 7, row));
    assert_eq!(find(&mut model, "●"), (column + 7, row));
    send(&mut model, Kind::Down(Left), (column, row));
    send(&mut model, Kind::Drag(Left), (119, 0));
    assert_eq!(state(&model).position_ms, state(&model).length());
    let chapter = state(&model).chapters.remove(1);
    model.window = (160, 40);
    let place = find(&mut model, "0:00  Review");
    click_at(&mut model, place);
    assert_eq!(state(&model).position_ms, chapter.ms);
}

#[test]
fn a_drag_says_how_to_copy_and_a_click_returns_to_the_shell() {
    let mut model = model_at(HEALTHY, 3000);
    let (column, row) = find(&mut model, "icc-etcd-2");
    send(&mut model, Kind::Down(Left), (column, row));
    send(&mut model, Kind::Up(Left), (column + 9, row));
    find(&mut model, "press Ctrl-O");
    key(&mut model, KeyCode::F(5));
    click(&mut model, "icc-etcd-2");
    assert_eq!(model.node, 0);
    let mut model = page_states(PageId::ByHand).remove(1);
    assert!(model.takes_mouse());
    click(&mut model, "ls /etc/etcd");
    assert!(model.shell_has_focus());
}
