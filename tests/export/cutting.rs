//! Cuts, bounds, holds and posters, in the exports and in a plain replay.

use serde_json::Value;
use tempfile::NamedTempFile;

use super::{EARLIER_DEMO, HEALTHY, exported, players::screens, quorate, read};

/// A file with captions, and the argument that names it.
pub(super) fn captions(text: &str) -> (NamedTempFile, String) {
    let file = NamedTempFile::new().expect("a file");
    std::fs::write(&file, text).expect("written");
    let argument = format!("--captions={}", file.path().display());
    (file, argument)
}

pub(super) fn export(log: &str, name: &str, more: &[&str]) -> String {
    read(&exported(log, name, more).1)
}

/// The seconds and the text of a cast's events of one kind.
pub(super) fn cast_events(cast: &str, kind: &str) -> Vec<(f64, String)> {
    let events = cast.lines().skip(1).map(|line| serde_json::from_str(line).expect("an event"));
    let of_kind = events.filter(|(_, code, _): &(f64, String, String)| code == kind);
    of_kind.map(|(seconds, _, text)| (seconds, text)).collect()
}

pub(super) fn titles(cast: &str) -> Vec<String> {
    cast_events(cast, "m").into_iter().map(|(_, title)| title).collect()
}

pub(super) fn seconds(cast: &str) -> f64 {
    cast_events(cast, "o").last().expect("a frame").0
}

#[test]
fn a_cut_chapter_and_its_time_are_in_no_export() {
    let (_file, cut) =
        captions("chapter = [{ at = 'drill', cut = true }, { at = 'drill-restart', skip = true }]");
    let (_file, uncut) =
        captions("chapter = [{ at = 'drill' }, { at = 'drill-restart', skip = true }]");
    let [whole, rest] = [&uncut, &cut].map(|edit| export(EARLIER_DEMO, "a.cast", &[edit]));
    let shows_drill = |cast: &str| screens(cast).concat().concat().contains("stopped by you");
    assert!(shows_drill(&whole) && !shows_drill(&rest));
    let marks = cast_events(&whole, "m");
    let index = marks.iter().position(|(_, title)| title == "Drill").expect("a drill");
    let drill = marks[index + 1].0 - marks[index].0;
    assert!((seconds(&whole) - drill - seconds(&rest)).abs() < 0.1, "{marks:?}");
    assert!(export(EARLIER_DEMO, "a.svg", &["--animate"]).contains("stopped by you"));
    assert!(!export(EARLIER_DEMO, "a.svg", &["--animate", &cut]).contains("stopped by you"));

    let (_file, cut) = captions("chapter = [{ at = 'install', cut = true }]");
    for name in ["a.md", "a.html"] {
        assert!(export(HEALTHY, name, &[]).contains("install.packages"));
        let text = export(HEALTHY, name, &[&cut]);
        assert!(
            !text.contains("install.packages") && text.contains("configure.settings"),
            "{name}"
        );
    }
}

#[test]
fn an_excerpt_begins_with_the_state_that_the_run_had_there() {
    let bounds = ["--from", "drill", "--to", "Drill: the member returns"];
    let cast = export(EARLIER_DEMO, "a.cast", &bounds);
    assert_eq!(titles(&cast), ["Drill: stop the leader", "Drill: the member returns"]);
    let first = screens(&cast)[0].concat();
    assert!(first.contains("5 of 5 up") && first.contains("A client keeps writing."), "{first}");
    assert!(export(EARLIER_DEMO, "a.svg", &bounds).contains("The old leader comes back"));
}

#[test]
fn a_transcript_and_a_plain_replay_leave_out_the_runs_that_are_cut() {
    for (bound, has_setup) in [("--from=members", false), ("--to=end", true)] {
        let replay = quorate(&["replay", EARLIER_DEMO, bound]).1;
        for text in [export(EARLIER_DEMO, "a.md", &[bound]), replay] {
            assert_eq!(text.matches("practice is healthy").count(), 1, "{bound}: {text}");
            assert_eq!(text.contains("as a learner"), !has_setup, "{bound}: {text}");
        }
    }
}

#[test]
fn json_is_cut_only_by_bounds() {
    let times = |argument: &str| -> Vec<u64> {
        let time = |line: &str| serde_json::from_str::<Value>(line).ok()?["ms"].as_u64();
        let (_, output) = quorate(&["replay", HEALTHY, "--json", argument]);
        output.lines().filter_map(time).collect()
    };
    let all: Vec<_> = super::events(HEALTHY).iter().map(|record| record.ms).collect();
    assert_eq!(times(&captions("chapter = [{ at = 'install', cut = true }]").1), all);
    assert_eq!(times("--from=3"), all.into_iter().filter(|ms| *ms >= 3000).collect::<Vec<_>>());
}

#[test]
fn a_caption_does_not_begin_during_skipped_chapters_before_it() {
    let skipped = ["preflight", "ready", "certificates"]
        .map(|key| format!("{{ at = '{key}', skip = true }},"));
    let (_file, skip) =
        captions(&format!("chapter = [{} {{ at = 'install', says = 'Mine.' }}]", skipped.concat()));
    let screens = screens(&export(HEALTHY, "a.cast", &[&skip]));
    let first = screens.iter().find(|rows| rows[23].contains("Mine.")).expect("the caption");
    assert!(screens[0][1].contains("▸ Preflight") && first[1].contains("✓ Preflight"), "{first:?}");
}

#[test]
fn a_poster_comes_first_and_a_hold_adds_its_seconds() {
    let (_file, edit) = captions(
        "poster = { at = 'end', says = 'Coming up.' }\n\
         chapter = [{ at = 'install', hold = 1.5 }, { at = 'end', hold = 4 }]",
    );
    let cast = export(HEALTHY, "a.cast", &[&edit]);
    let screens = screens(&cast);
    assert!(
        screens[0].concat().contains("Your cluster is up") && screens[1][1].contains("▸ Preflight")
    );
    let (_file, unheld) = captions("chapter = [{ at = 'install' }, { at = 'end' }]");
    let added = seconds(&cast) - seconds(&export(HEALTHY, "a.cast", &[&unheld]));
    assert!((added - 8.5).abs() < 0.01, "{added}");
    assert!(export(HEALTHY, "a.svg", &[&edit]).contains("Coming up."));
    for hold in ["-1", "61", "nan", "'long'"] {
        let (_file, edit) = captions(&format!("chapter = [{{ at = 'end', hold = {hold} }}]"));
        let (code, output) = quorate(&["replay", HEALTHY, &edit]);
        assert!(code == Some(2) && output.contains("hold must be 0 to 60 seconds"), "{output}");
    }
}

#[test]
fn captions_of_an_older_version_keep_their_chapters() {
    let file = read(&super::root().join(EARLIER_DEMO).with_extension("toml"));
    let expected = file.lines().filter_map(|line| line.strip_prefix("title = "));
    let expected: Vec<_> = expected.map(|title| title.trim_matches('"')).collect();
    assert_eq!(titles(&export(EARLIER_DEMO, "a.cast", &[])), expected);
}

#[test]
fn an_anonymous_export_leaves_out_the_wizards_pages() {
    let [named, anonymous] = [&["--to=ready"][..], &["--to=ready", "--anonymous"]]
        .map(|more| export("demo", "a.cast", more));
    assert_eq!(titles(&named), ["Which machines?", "What is it for?", "The plan"]);
    assert_eq!(titles(&anonymous), ["The plan"]);
}

#[test]
fn without_any_editing_each_chapter_has_a_caption_and_a_drill_ends_on_its_result() {
    let cast = export("tests/fixtures/screens/drill.ndjson", "a.cast", &[]);
    let screens = screens(&cast);
    assert!(screens.iter().all(|rows| !rows[23].trim().is_empty()), "a frame has no caption");
    let times = cast_events(&cast, "o");
    let result = screens.iter().position(|rows| rows.concat().contains("None was lost"));
    let shown = seconds(&cast) - times[result.expect("a result")].0;
    assert!(
        screens.last().is_some_and(|rows| rows.concat().contains("None was lost")) && shown >= 1.2,
        "{shown}"
    );
}

#[test]
fn the_demos_exported_captions_show_what_the_demo_shows() {
    let (_file, own) = captions(&export("demo", "talk.toml", &[]));
    assert_eq!(export("demo", "a.cast", &[&own]), export("demo", "a.cast", &[]));
}
