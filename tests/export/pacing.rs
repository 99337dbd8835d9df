//! An export without captions of the presenter's own is fit for a talk, and older captions and
//! moments keep their meaning.

use std::fmt::Write;

use serde_json::{Value, json};
use tempfile::NamedTempFile;

use super::{
    HEALTHY,
    cutting::{captions, cast_events, export, seconds, titles},
    players::screens,
    read, root,
};

const DRILL: &str = "tests/fixtures/screens/drill.ndjson";
/// A setup, and a drill in which the user stops and restarts the leader.
const LAB: &str = "tests/fixtures/0.9/lab/state/runs/practice/20270107T211829Z.ndjson";

/// A log that grows by a tenth of a second with each event.
struct Log {
    text: String,
    ms: u64,
}

impl Log {
    fn add(&mut self, event: &Value) {
        self.ms += 100;
        writeln!(self.text, "{}", json!({"ms": self.ms, "event": event})).expect("written");
    }

    fn drill(&mut self, events: &[Value]) {
        for what in events {
            self.add(&json!({"is": "drill", "what": what}));
        }
    }

    /// Only counters tick, and timers are renewed.
    fn wait(&mut self, seconds: u64, is_split: bool) {
        for count in 0..seconds * 2 {
            let pulse = json!({"kind": "pulse", "written": 1, "waiting": 0, "read": 1});
            let committed = json!({"kind": "committed", "indexes": {"icc-etcd-5": count}});
            let clients = json!({
                "kind": "split", "stage": "clients",
                "majority": {"write": {"count": count}}, "minority": {"write": "timed_out"}
            });
            self.drill(&[committed, pulse.clone(), if is_split { clients } else { pulse }]);
            let (node, task) = ("icc-etcd-1", "drill.stop");
            self.add(&json!({"is": "task_started", "node": node, "task": task}));
            self.add(
                &json!({"is": "output", "node": node, "task": task, "lines": [count.to_string()]}),
            );
        }
    }
}

/// A drill up to the loss of the quorum, and a split, with `seconds` of waiting at every stage.
fn drills(seconds: u64) -> NamedTempFile {
    let setup = read(&root().join(HEALTHY));
    let mut log = Log { text: format!("{}\n", setup.lines().next().expect("a start")), ms: 0 };
    let name = |number: u8| format!("icc-etcd-{number}");
    let of = |kind, number| json!({"kind": kind, "node": name(number), "led": number == 1, "by_timer": false});
    let leads = |number, term| json!({"kind": "leads", "node": name(number), "term": term, "followers": []});
    let stage = |stage| json!({"kind": "split", "stage": stage, "by_node": false});
    let began =
        json!({"kind": "began", "writer": name(4), "reader": name(5), "prefix": "p", "back_s": 60});
    let checked =
        json!({"kind": "checked", "by": name(1), "written": 9, "lost": 0, "cleaned": true});
    let preparing = json!({
        "kind": "split", "stage": "preparing",
        "leader": name(1), "majority": ([3, 4, 5].map(name)), "minority": ([1, 2].map(name))
    });
    let ended = json!({"kind": "ended"});

    log.add(&json!({"is": "judged", "ended": "well"}));
    for (events, is_split) in [
        (vec![began.clone(), leads(1, 2)], false),
        (vec![of("stopping", 1), of("stopped", 1), leads(4, 3)], false),
        (vec![of("stopping", 2), of("stopped", 2), of("stopping", 3), of("stopped", 3)], false),
        (vec![of("starting", 1), of("back", 1), checked.clone()], false),
        (vec![ended.clone(), began, preparing, stage("cutting"), leads(3, 4)], true),
    ] {
        log.drill(&events);
        log.wait(seconds, is_split);
    }
    log.drill(&[stage("healing"), stage("healed"), checked, ended]);
    log.ms += seconds * 1000;
    log.add(&json!({"is": "run_ended", "ended": "well"}));

    let file = NamedTempFile::new().expect("a file");
    std::fs::write(&file, log.text).expect("written");
    file
}

#[test]
fn drills_with_5_s_and_60_s_of_waiting_export_to_the_same_length() {
    let length = |waiting, more: &[&str]| {
        seconds(&export(drills(waiting).path().to_str().expect("a name"), "a.cast", more))
    };
    let [short, long] = [5, 60].map(|waiting| length(waiting, &[]));
    assert!((long - short).abs() < 0.5, "{short} s and {long} s");
    assert!(length(5, &["--idle=60"]) > short + 15.0);
}

#[test]
fn each_default_caption_of_a_drill_stays_long_enough_to_be_read_and_little_longer() {
    let cast = export(DRILL, "a.cast", &["--from=drill"]);
    let starts = cast_events(&cast, "m").into_iter().map(|(seconds, _)| seconds);
    let starts: Vec<_> = starts.chain([seconds(&cast)]).collect();
    assert_eq!(starts.len(), 13);
    assert!(starts.windows(2).all(|pair| (2.99..3.5).contains(&(pair[1] - pair[0]))), "{starts:?}");
}

#[test]
fn an_exercise_whose_shell_was_not_recorded_takes_no_time_for_its_hints() {
    let exercise = "Exercise: Read the members' status";
    let cast = export(LAB, "a.cast", &["--from", exercise, "--to", exercise]);
    assert!(seconds(&cast) < 10.0, "{}", seconds(&cast));
}

/// The captions of an export in their order, without repetitions.
fn shown_captions(cast: &str) -> Vec<String> {
    let mut shown: Vec<_> = screens(cast).iter().map(|rows| rows[23].trim().to_owned()).collect();
    shown.dedup();
    shown
}

#[test]
fn an_entry_for_a_chapter_covers_its_highlights_unless_they_have_their_own() {
    let cast = |entries: &str| {
        let (_file, edit) = captions(&format!("chapter = [{entries}]"));
        export(LAB, "a.cast", &[&edit, "--from=prediction", "--to=drill-restart"])
    };

    let restart = "{ at = 'drill-restart', says = 'Back.' }";
    let captioned = cast(&format!("{{ at = 'drill', says = 'Mine.' }}, {restart}"));
    assert_eq!(shown_captions(&captioned)[1..], ["Mine.", "Back."]);
    let held = cast(&format!("{{ at = 'drill', says = 'Mine.', hold = 4 }}, {restart}"));
    assert!((seconds(&held) - seconds(&captioned) - 4.0).abs() < 0.01);

    for edit in ["cut", "skip"] {
        let cast = cast(&format!("{{ at = 'drill', {edit} = true }}, {restart}"));
        assert_eq!(titles(&cast), ["Prediction", "Drill: the restart"]);
        assert_eq!(screens(&cast).concat().concat().contains("▸ election"), edit == "skip");
    }

    let own =
        cast(&format!("{{ at = 'drill', cut = true }}, {{ at = 'drill-election' }}, {restart}"));
    assert_eq!(titles(&own), ["Prediction", "Drill: the election", "Drill: the restart"]);
}

#[test]
fn the_captions_that_version_0_9_has_exported_keep_their_chapters() {
    let file = root().join("tests/fixtures/0.9/lab/talk.toml");
    let text = read(&file);
    let expected = text.lines().filter_map(|line| line.strip_prefix("title = "));
    let expected: Vec<_> = expected.map(|title| title.trim_matches('"')).collect();
    let edit = format!("--captions={}", file.display());
    assert_eq!(titles(&export(LAB, "a.cast", &[&edit])), expected);
}

#[test]
fn exported_captions_change_nothing_until_they_are_edited() {
    let (_file, own) = captions(&export(DRILL, "talk.toml", &[]));
    assert_eq!(export(DRILL, "a.cast", &[&own]), export(DRILL, "a.cast", &[]));
}

#[test]
fn a_time_is_on_the_runs_clock_even_where_playback_skips() {
    // From 0:31 to 1:11, the cluster has no quorum, and nothing changes.
    let shown = screens(&export(DRILL, "a.cast", &["--from=0:45.5", "--to=1:05.5"]));
    let clock = |rows: &Vec<String>, time: &str| assert!(rows[0].contains(time), "{rows:#?}");
    clock(&shown[0], "0:45");
    clock(shown.last().expect("a frame"), "1:05");

    let (_file, poster) = captions("poster.at = '0:55.5'");
    for moment in ["--at=0:55.5", &poster] {
        assert!(export(DRILL, "a.svg", &[moment]).contains("0:55"), "{moment}");
    }
}

#[test]
fn an_excerpt_up_to_a_chapter_includes_its_highlights() {
    let cast = export(LAB, "a.cast", &["--from=drill", "--to=drill"]);
    assert_eq!(titles(&cast), ["Drill", "Drill: the stop", "Drill: the election"]);
}

#[test]
fn default_captions_lose_their_names_in_an_anonymous_export() {
    for name in ["a.toml", "a.md"] {
        let text = export(DRILL, name, &["--anonymous"]);
        assert!(text.contains("node-5 is elected") && !text.contains("icc-etcd"), "{text}");
    }
}
