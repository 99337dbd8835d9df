//! Snapshots of whole screens, rendered from run logs at common terminal sizes.

#![expect(clippy::large_stack_arrays, reason = "a table of a few models fits any thread's stack")]

mod cluster;
mod frame;
mod lab;
mod replay;
mod run;
mod wizard;

#[path = "../shared"]
mod shared {
    pub(crate) mod calm_frames;
    pub(crate) mod command_rows;
    pub(crate) mod demo_frames;
    pub(crate) mod snapshots;
    pub(crate) mod sweep;
}

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
};

use crossterm::event::KeyCode;
use quorate::{
    logic::{
        record::{Event, Record},
        script::Step,
    },
    runtime::ssh::prompt::Prompt,
    ui::{
        export::svg,
        screen::{
            Appearance, Context, Effect, Model, Msg, Overlay, RunCommand, RunMode, exit_summary,
            update, view,
        },
    },
};
use ratatui::{Terminal, backend::TestBackend};
use shared::snapshots::assert_snapshot;

/// Three forms of a part of a survey's event: nothing is set up, some files are, and etcd runs.
const FRESH_NODE: &str = r#""is_running":false,"there":[],"traces":[]"#;
const BEGUN_NODE: &str = r#""is_running":false,"traces":[{"kind":"files","in_place":3,"total":5}]"#;
const RUNNING_NODE: &str = r#""is_running":true,"traces":[{"kind":"process"}]"#;
const HEALTHY: &str = include_str!("../fixtures/screens/healthy.ndjson");
const NO_PACKAGES: &str = include_str!("../fixtures/screens/no-packages.ndjson");
const FOREIGN_DATA: &str = include_str!("../fixtures/screens/foreign-data.ndjson");
const ROLLED_BACK: &str = include_str!("../fixtures/screens/rolled-back.ndjson");
const AGREES: &str = include_str!("../fixtures/screens/agrees.ndjson");

/// Returns the model after the first `ms` milliseconds of a run log.
fn model_at(log: &str, ms: u64) -> Model {
    play(log, &[], ms)
}

/// The sweeps play the same few logs thousands of times.
fn parse_once(log: &str) -> Arc<[Record]> {
    static LOGS: Mutex<BTreeMap<String, Arc<[Record]>>> = Mutex::new(BTreeMap::new());
    if let Some(records) = LOGS.lock().expect("the logs").get(log) {
        return Arc::clone(records);
    }

    let parse = |line| serde_json::from_str(line).expect("an event of a run");
    let records = log.lines().map(parse).collect();
    LOGS.lock().expect("the logs").insert(log.to_owned(), Arc::clone(&records));
    records
}

fn records(log: &str) -> impl Iterator<Item = Record> + use<> {
    let records = parse_once(log);
    (0..records.len()).map(move |index| records[index].clone())
}

/// Plays a run log up to `ms`, pressing `keys` at the given times.
fn play(log: &str, keys: &[(u64, &[KeyCode])], ms: u64) -> Model {
    let mut model = Model::from(Context { window: (80, 24), ..Context::default() });
    let mut keys = keys.iter().peekable();
    for record in parse_once(log).iter() {
        while let Some((_, pressed)) = keys.next_if(|(at, _)| *at < record.ms) {
            pressed.iter().for_each(|code| key(&mut model, *code));
        }
        if let Event::RunStarted(started) = &record.event
            && started.practice
        {
            model.mode = RunMode::Practice;
        }
        if record.ms <= ms {
            update(&mut model, Msg::Run(Box::new(record.clone())));
        }
    }
    let now = std::time::Duration::from_millis(model.run.ms);
    update(&mut model, Msg::Tick(now));
    // Tests add their capabilities only now, and expect the first entry of the resulting menu.
    model.pages.cluster.dashboard.focus.reset();
    model
}

fn draw(model: &Model, width: u16, height: u16) -> Terminal<TestBackend> {
    let mut screen = Terminal::new(TestBackend::new(width, height)).expect("test backend");
    screen.draw(|frame| view(model, frame)).expect("test backend");
    screen
}

/// Saves the screen as SVG at three sizes, if `QUORATE_PICTURES` names a folder for them.
fn save_pictures(name: &str, model: &Model) {
    let Some(dir) = std::env::var_os("QUORATE_PICTURES") else { return };
    for (width, height) in [(80, 24), (120, 40), (200, 50)] {
        let svg = svg::still(draw(model, width, height).backend().buffer(), name);
        let file = std::path::Path::new(&dir).join(format!("{name}-{width}x{height}.svg"));
        std::fs::write(file, svg).expect("a writable folder");
    }
}

/// Takes snapshots at 80×24, at 120×40, and at 80×24 in ASCII without color.
fn snapshot(name: &str, mut model: Model) {
    save_pictures(name, &model);
    for (size, width, height, look) in [
        ("80x24", 80, 24, Appearance::default()),
        ("120x40", 120, 40, Appearance::default()),
        ("ascii", 80, 24, Appearance { color: false, ascii: true }),
    ] {
        model.appearance = look;
        assert_snapshot!(format!("{name}-{size}"), draw(&model, width, height).backend());
    }
}

fn key(model: &mut Model, code: KeyCode) {
    update(model, Msg::Key(code.into()));
}

fn press(model: &mut Model, code: KeyCode) -> Vec<Effect> {
    update(model, Msg::Key(code.into()))
}

fn enter(model: &mut Model) -> Vec<Effect> {
    press(model, KeyCode::Enter)
}

/// Presses a letter, and pauses so that it cannot be the beginning of a word.
fn letter(model: &mut Model, ch: char) -> Vec<Effect> {
    let mut effects = update(model, Msg::Key(KeyCode::Char(ch).into()));
    effects.extend(update(model, Msg::Tick(model.now + std::time::Duration::from_millis(500))));
    effects
}

/// Moves right to the menu entry with this label, also if it is under *More*.
#[track_caller]
fn select_entry(model: &mut Model, label: &str) {
    while !ui_text(model).contains(&format!("▸ {label} ")) {
        let before = ui_text(model);
        key(model, KeyCode::Right);
        assert!(ui_text(model) != before, "no {label} in\n{before}");
    }
}

#[test]
fn pages() {
    let end = u64::MAX;
    for (name, log, ms) in [
        ("preflight", HEALTHY, 100),
        ("review", HEALTHY, 500),
        ("review-live", NO_PACKAGES, 500),
        ("run", HEALTHY, 3000),
        ("run-start", HEALTHY, 7100),
        ("result", HEALTHY, end),
        ("failure", NO_PACKAGES, end),
        ("refused", FOREIGN_DATA, end),
        ("agrees", AGREES, end),
    ] {
        snapshot(name, model_at(log, ms));
    }
}

/// The keys that lead from the review, past the Preflight lesson, to Certificates.
const TO_CERTIFICATES: &[(u64, &[KeyCode])] = &[(800, &[KeyCode::Enter, KeyCode::Enter])];

/// Guided mode: the lesson of a finished step, and a step before, during and after its run.
#[test]
fn step_by_step() {
    let then: &[(u64, &[KeyCode])] =
        &[(800, &[KeyCode::Enter, KeyCode::Enter]), (1140, &[KeyCode::Enter, KeyCode::Enter])];
    snapshot("guided-preflight", play(HEALTHY, &[(800, &[KeyCode::Enter])], 500));
    snapshot("guided", play(HEALTHY, TO_CERTIFICATES, 500));
    snapshot("guided-done", play(HEALTHY, TO_CERTIFICATES, 1110));
    snapshot("guided-running", play(HEALTHY, then, 3000));
    let mut model = play(HEALTHY, TO_CERTIFICATES, 7100);
    model.pages.run.guided.step = Some(Step::Start);
    snapshot("guided-start", model);
    let mut model = play(HEALTHY, TO_CERTIFICATES, 500);
    key(&mut model, KeyCode::Char('w'));
    snapshot("guided-lesson", model);
}

#[test]
fn guided_mode_marks_the_step_shown_and_asks_for_its_commands() {
    let done = ui_text(&play(HEALTHY, TO_CERTIFICATES, 1110));
    assert!(done.contains("▸ Certificates ─ Install"), "{done}");
    assert!(ui_text(&model_at(HEALTHY, 500)).contains("in six steps"));
    let mut model = play(HEALTHY, &[(800, &[KeyCode::Enter])], 500);
    let effects = update(&mut model, Msg::Key(KeyCode::Char('x').into()));
    let watches = |effect: &Effect| {
        matches!(effect, Effect::Send(RunCommand::Probe { step: Step::Certificates, .. }))
    };
    assert!(effects.iter().any(watches) && model.overlay == Some(Overlay::Script));
}

#[test]
fn in_the_smallest_window_every_way_on_is_shown() {
    let (next, rest) = ("Next: ", "Run all remaining");
    let todo = ["Let quorate do it", "Do it by hand", " More "];
    for (ms, ways) in [(500, &todo[..]), (1110, &[next, rest])] {
        let mut model = play(HEALTHY, TO_CERTIFICATES, ms);
        model.capabilities.shell = true;
        let screen = draw(&model, 60, 16).backend().to_string();
        assert!(ways.iter().all(|way| screen.contains(way)), "{screen}");
    }
}

/// Prompts from worker threads: a host key to compare, and a masked password.
#[test]
fn questions() {
    let mut model = model_at(NO_PACKAGES, 100);
    let ask = Prompt::HostKey {
        host: "icc-etcd-2".to_owned(),
        address: None,
        key_type: "ssh-ed25519".to_owned(),
        fingerprint: "SHA256:OLTmUuRNp/I3DZ4mDicTZVCko6bQf1wMMy+LEiQIP9I".to_owned(),
        replaces: None,
    };
    update(&mut model, Msg::Prompt { id: 0, prompt: ask });
    snapshot("ask-host-key", model);
    let mut model = model_at(NO_PACKAGES, 100);
    let (user, host) = ("ops".to_owned(), "icc-etcd-1".to_owned());
    update(
        &mut model,
        Msg::Prompt {
            id: 0,
            prompt: Prompt::SudoPassword {
                owner: String::clone(&user),
                user,
                host,
                is_retry: true,
            },
        },
    );
    "xyzzy".chars().for_each(|ch| key(&mut model, KeyCode::Char(ch)));
    assert!(!ui_text(&model).contains("xyz"), "{}", ui_text(&model));
    snapshot("ask-password", model);
}

fn ui_text(model: &Model) -> String {
    draw(model, 80, 24).backend().to_string()
}

#[track_caller]
fn assert_shows(model: &Model, text: &str) {
    assert!(words(&ui_text(model)).contains(text), "{text}\n{}", ui_text(model));
}

/// A screen's text on one line, to find a sentence that is wrapped.
fn words(screen: &str) -> String {
    screen.replace(['"', '│'], " ").split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn what_lies_over_a_page() {
    use KeyCode::Char;
    for (name, log, keys) in [
        ("help", HEALTHY, "?"),
        ("script", HEALTHY, "x"),
        ("why", HEALTHY, "w"),
        ("log", HEALTHY, "l"),
        ("stop", HEALTHY, "q"),
        ("nothing-here", HEALTHY, "v"),
    ] {
        let mut model = model_at(log, 3000);
        keys.chars().for_each(|ch| key(&mut model, Char(ch)));
        snapshot(name, model);
    }
    let mut model = model_at(HEALTHY, 3000);
    key(&mut model, Char('?'));
    key(&mut model, KeyCode::PageDown);
    snapshot("help-words", model);
    let mut model = model_at(HEALTHY, u64::MAX);
    key(&mut model, Char('t'));
    snapshot("table", model);
}

#[test]
fn the_summary_of_an_outage_is_about_the_whole_cluster() {
    let lost = include_str!("../fixtures/screens/lost-disks.ndjson");
    let summary = |log| exit_summary::lines(&model_at(log, u64::MAX)).join("\n");
    assert!(summary(lost).contains("is down: no member answered"), "{}", summary(lost));
    assert!(!summary(NO_PACKAGES).contains("answered"));
}

#[test]
fn what_stays_in_the_terminal() {
    assert_snapshot!("farewell", exit_summary::lines(&model_at(HEALTHY, u64::MAX)).join("\n"));
    let mut elsewhere =
        model_at(&HEALTHY.replace("\"practice\":false", "\"practice\":true"), u64::MAX);
    Arc::make_mut(&mut elsewhere.computer).practice_dir = Some("/srv/machines".into());
    elsewhere.run.argument = Some("/srv/machines".to_owned());
    let lines = exit_summary::lines(&elsewhere);
    assert!(lines.len() > 10 && lines.iter().all(|line| line.len() <= 80), "{lines:?}");
    elsewhere.window = (120, 40);
    assert_snapshot!("farewell-elsewhere", exit_summary::lines(&elsewhere).join("\n"));
    assert_snapshot!(
        "farewell-stopped",
        exit_summary::lines(&model_at(NO_PACKAGES, u64::MAX)).join("\n")
    );
}
