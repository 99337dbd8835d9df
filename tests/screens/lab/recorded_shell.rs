//! A presenter can record the by-hand shell on practice machines.

use std::time::Duration;

use crossterm::event::KeyCode;
use quorate::{
    logic::record::Record,
    ui::{
        export::frames::{RenderOptions, lacks_shells, render_frames, render_still},
        screen::{
            Effect, Model, Msg, PageId, RunCommand, RunMode, run::pages::guided::GuidedChoice,
            update,
        },
    },
};

use crate::{HEALTHY, TO_CERTIFICATES, key, play};

const OUTPUT: &str = "# sha256sum key.pem; cat key.pem\r\n\
    9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08\r\n\
    -----BEGIN PRIVATE KEY-----\r\n\
    SecretAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\r\n\
    Secret==\r\n\
    -----END PRIVATE KEY-----\r\n";

/// Opens a shell, presses `keys`, and shows [`OUTPUT`]. Returns the run's log.
fn log_of(mode: RunMode, keys: &[KeyCode]) -> Vec<Record> {
    let mut model: Model = play(HEALTHY, TO_CERTIFICATES, 500);
    (model.mode, model.capabilities.shell) = (mode, true);
    let choices = model.pages.run.guided.choices(&model);
    let by_hand = choices.iter().position(|choice| matches!(choice, GuidedChoice::ByHand(_)));
    (0..by_hand.expect("a choice")).for_each(|_| key(&mut model, KeyCode::Right));
    let keys = [KeyCode::Enter, KeyCode::F(2)].into_iter().chain(keys.iter().copied());
    let output = (0..).zip(OUTPUT.bytes()).flat_map(|(ms, byte)| {
        [
            Msg::Shell(crate::lab::by_hand::member(1), vec![byte]),
            Msg::Tick(Duration::from_millis(1000 + ms)),
        ]
    });
    let messages = keys.map(|code| Msg::Key(code.into())).chain(output);
    let log = HEALTHY.lines().map(|line| serde_json::from_str::<Record>(line).expect("a record"));
    let mut log: Vec<_> = log.take_while(|record| record.ms <= 500).collect();
    for message in messages.chain([Msg::Tick(Duration::from_secs(9))]) {
        for effect in update(&mut model, message) {
            match effect {
                Effect::Send(RunCommand::Record(entries)) => {
                    log.extend(entries.into_iter().map(|entry| Record::new(600, entry)));
                }
                Effect::Send(RunCommand::RecordView(view)) => {
                    log.push(Record::new(600, quorate::logic::record::Event::Viewed(view)));
                }
                _ => {}
            }
        }
    }
    assert_eq!(model.page, PageId::ByHand);
    log
}

fn replayed(log: &[Record]) -> String {
    let frame = render_still(log, u64::MAX, &RenderOptions::default());
    frame.content.iter().map(ratatui::buffer::Cell::symbol).collect()
}

#[test]
fn a_recorded_shell_is_replayed_without_the_content_of_keys() {
    let log = log_of(RunMode::Practice, &[KeyCode::Char('o')]);
    let screen = replayed(&log);
    for text in ["cat key.pem", "9f86d081884c", "(not recorded)", "END PRIVATE KEY"] {
        assert!(screen.contains(text), "{text}\n{screen}");
    }
    let text = serde_json::to_string(&log).expect("a log");
    assert!(!text.contains("Secret") && text.matches("shell_screen").count() < 6, "{text}");
}

#[test]
fn a_shell_is_recorded_only_on_request_and_never_on_real_machines() {
    let record = KeyCode::Char('o');
    for (mode, keys) in [
        (RunMode::Practice, &[][..]),
        (RunMode::Practice, &[record, record]),
        (RunMode::Live, &[record]),
    ] {
        let log = log_of(mode, keys);
        assert!(!serde_json::to_string(&log).expect("a log").contains("cat key"), "{keys:?}");
        assert!(replayed(&log).contains("This shell was not recorded."), "{keys:?}");
    }
}

#[test]
fn an_export_shows_only_the_checklist_of_a_shell_that_was_not_recorded() {
    for (keys, is_shown) in [(&[][..], false), (&[KeyCode::Char('o')], true)] {
        let log = log_of(RunMode::Practice, keys);
        let mut text = String::new();
        let Ok(()) = render_frames(&log, &[], &RenderOptions::default(), |frame| {
            text.extend(frame.buffer.content.iter().map(ratatui::buffer::Cell::symbol));
            Ok::<(), std::convert::Infallible>(())
        });
        assert!(text.contains("root@icc-etcd-1"), "{text}");
        assert_eq!((text.contains("cat key.pem"), lacks_shells(&log)), (is_shown, !is_shown));
    }
}

#[test]
fn a_bookmark_can_be_set_on_every_page_of_a_run_but_not_while_typing_in_its_shell() {
    use PageId::{Backups, ByHand, Changes, Cluster, Drill, Exercises, Guided, Review, Run};
    let mut model = play(HEALTHY, TO_CERTIFICATES, 500);
    model.capabilities.shell = true;
    for page in [Guided, Review, Run, Cluster, Drill, Exercises, Changes, Backups, ByHand] {
        model.page = page;
        crate::letter(&mut model, 'm');
        key(&mut model, KeyCode::Char('m'));
        let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
        let is_mark = |effect: &Effect| matches!(effect, Effect::Send(RunCommand::Bookmark(name)) if name == "m");
        assert!(effects.iter().any(is_mark), "{page:?}");
    }
    model.page = Guided;
    crate::letter(&mut model, 's');
    let effects = update(&mut model, Msg::Key(KeyCode::Char('m').into()));
    assert!(matches!(effects.as_slice(), [Effect::ShellInput(..)]));
}
