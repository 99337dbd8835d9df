//! Tests of exported runs, also in third-party players and a browser.

mod browser;
mod cutting;
mod drawing;
mod images;
mod marking;
mod pacing;
mod players;
mod recorded_lab;
mod samples;
mod saving;
mod verify;

#[path = "../shared"]
mod shared {
    pub(crate) mod demo_frames;
    #[expect(dead_code, reason = "each test program uses a part of the driver")]
    pub(crate) mod session;
    pub(crate) mod snapshots;
    pub(crate) mod sweep;
}

use std::{
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use quorate::{
    cluster::kubeadm,
    logic::record::Record,
    runtime::history::{
        chapters::Chapter,
        narration::Narration,
        run_log_reader::{self, parse_log},
    },
    ui::export::frames::{RenderOptions, render_picture},
};
use ratatui::buffer::Buffer;
use shared::session::isolation::{self, program};

const HEALTHY: &str = "tests/fixtures/screens/healthy.ndjson";
/// A check and the repair of a wiped member, with diagnoses, changes and polls as typed details.
const DETAILS: &str = "tests/fixtures/logs/v1-details.ndjson";
/// The demo of version 0.3: a setup, a drill and a repair. Its captions are beside it.
const EARLIER_DEMO: &str = "tests/fixtures/screens/earlier-demo.ndjson";
const NO_PACKAGES: &str = "tests/fixtures/screens/no-packages.ndjson";

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Runs quorate, and returns its exit code and output.
fn quorate(args: &[&str]) -> (Option<i32>, String) {
    let state = tempfile::tempdir().expect("a folder");
    let done = isolation::command(program(), &state).args(args).current_dir(root()).output();
    let done = done.expect("quorate starts");
    let output = [done.stdout, done.stderr].concat();
    (done.status.code(), String::from_utf8_lossy(&output).into_owned())
}

/// Exports `log` to the file `name` in a temporary directory.
fn exported(log: &str, name: &str, more: &[&str]) -> (tempfile::TempDir, PathBuf) {
    let dir = tempfile::tempdir().expect("a folder");
    let out = dir.path().join(name);
    let args = [&["export", log, out.to_str().expect("a name")], more].concat();
    let (code, output) = quorate(&args);
    assert_eq!(code, Some(0), "{output}");
    (dir, out)
}

fn read(path: &Path) -> String {
    std::fs::read_to_string(path).expect("a text")
}

fn events(log: &str) -> Vec<Record> {
    parse_log(&read(&root().join(log)))
}

/// Returns a frame's rows as text, without trailing spaces.
fn rows(picture: &Buffer) -> Vec<String> {
    let width = usize::from(picture.area.width);
    let row = |cells: &[ratatui::buffer::Cell]| {
        let row: String = cells.iter().map(ratatui::buffer::Cell::symbol).collect();
        row.trim_end().to_owned()
    };
    picture.content.chunks(width).map(row).collect()
}

/// The screen at the end of a run.
fn last_screen(log: &str) -> Vec<String> {
    let events = events(log);
    rows(&render_picture(&events, &chapters(&events), u64::MAX, &RenderOptions::default()))
}

/// The chapters of an export that has no captions file.
fn chapters(events: &[Record]) -> Vec<Chapter> {
    let end_ms = events.last().expect("an event").ms;
    Narration::default().annotate(&run_log_reader::chapters(events), end_ms)
}

#[test]
fn the_same_log_gives_the_same_bytes() {
    for (name, more) in [
        ("a.cast", &["--size", "100x30"][..]),
        ("a.html", &[]),
        ("a.svg", &["--at", "0:03"]),
        ("a.svg", &["--animate"]),
        ("a.md", &["--anonymous"]),
    ] {
        let (_one, first) = exported(HEALTHY, name, more);
        let (_two, second) = exported(HEALTHY, name, more);
        assert_eq!(read(&first), read(&second), "{name} {more:?}");
    }
}

#[test]
fn the_default_size_is_that_of_the_recorded_shells() {
    let size = |log: &str, more: &[&str]| {
        let (_dir, cast) = exported(log, "a.cast", &[&["--to", "install"], more].concat());
        let cast = read(&cast);
        let header: serde_json::Value =
            serde_json::from_str(cast.lines().next().expect("a header")).expect("JSON");
        format!("{}x{}", header["width"], header["height"])
    };
    let demo = read(&root().join("assets/demo/run.ndjson"));
    let dir = tempfile::tempdir().expect("a folder");
    let with_window = |window: &str| {
        let log = dir.path().join(window);
        let text = demo.replace(r#""window":[80,24]"#, &format!(r#""window":[{window}]"#));
        std::fs::write(&log, text).expect("written");
        log.display().to_string()
    };

    assert_eq!(size(HEALTHY, &[]), "80x24");
    assert_eq!(size(&with_window("120,36"), &[]), "120x36");
    assert_eq!(size(&with_window("120,36"), &["--size", "100x30"]), "100x30");
    assert_eq!(size(&with_window("40,10"), &[]), "60x16");
}

#[test]
fn existing_files_are_not_overwritten() {
    let (_dir, out) = exported(HEALTHY, "a.svg", &[]);
    std::fs::write(&out, "mine").expect("written");
    let name = out.to_str().expect("a name");
    let (code, output) = quorate(&["export", HEALTHY, name]);
    assert_eq!((code, read(&out).as_str()), (Some(2), "mine"), "{output}");
    assert!(output.contains("already exists"), "{output}");
    let (code, output) = quorate(&["report", HEALTHY, "-o", name]);
    assert_eq!((code, read(&out).as_str()), (Some(2), "mine"), "{output}");
    let (code, _) = quorate(&["export", HEALTHY, name, "--force"]);
    assert_eq!(code, Some(0));
    assert!(read(&out).starts_with("<svg"));
    let left: Vec<_> = std::fs::read_dir(out.parent().expect("a folder")).expect("read").collect();
    assert_eq!(left.len(), 1, "nothing half written stays: {left:?}");
}

#[test]
fn invalid_arguments_are_explained() {
    for (args, want) in [
        (&["export", HEALTHY, "a.jpg"][..], "ends in .gif, .png, .mp4, .cast, .html, .svg or .md"),
        (&["export", HEALTHY, "a.png", "--animate"], "works only with .svg"),
        (&["export", HEALTHY, "a.toml", "--to", "start"], "lists every chapter"),
        (&["export", HEALTHY, "a.cast", "--from", "start", "--to", "install"], "must come after"),
        (&["export", HEALTHY, "a.png", "--from", "start", "--at", "install"], "a part that is cut"),
        (&["replay", HEALTHY, "--from", "strat"], "name a chapter"),
        (&["replay", HEALTHY, "--follow", "--to", "start"], "cannot be used with"),
        (&["export", HEALTHY, "/nowhere/a.cast"], "no folder /nowhere"),
        (&["export", HEALTHY, "/proc/a.cast"], "failed to write /proc/a.cast"),
        (&["export", HEALTHY, "src", "--force"], "src needs a name that ends in"),
        (&["export", HEALTHY, "a.cast/"], "a.cast/ is a folder"),
        (&["report", HEALTHY, "-o", "src", "--force"], "src is a folder"),
        (&["export", "no/such.ndjson", "a.cast"], "no file no/such.ndjson"),
        (&["export", "Cargo.toml", "a.cast"], "is not a run log"),
        (&["export", HEALTHY, "a.cast", "--at", "0:01"], "works only with .png and .svg"),
        (&["export", HEALTHY, "a.svg", "--at", "9:00"], "the run ends at 0:08"),
        (
            &["export", HEALTHY, "a.svg", "--at", "verfy"],
            "a chapter:\n   0:00  Preflight\n   0:00  Review",
        ),
        (&["export", HEALTHY, "a.svg", "--duration", "30"], "--animate"),
        (&["export", HEALTHY, "a.cast", "--size", "10x10"], "60x16"),
        (&["report", "--verify", "Cargo.toml"], "no row that begins with \"token\""),
    ] {
        let (code, output) = quorate(args);
        assert_eq!(code, Some(2), "{args:?}: {output}");
        assert!(output.contains(want), "{args:?}: {output}");
        assert!(!root().join("a.cast").exists());
    }
}

/// A broken pipe, as with `head`, is not an error.
#[test]
fn a_broken_pipe_is_not_an_error() {
    for words in [
        &["report", HEALTHY][..],
        &["replay", HEALTHY, "-v"],
        &["replay", "demo", "--json"],
        &["completions", "bash"],
        &["man"],
    ] {
        let state = tempfile::tempdir().expect("a folder");
        let mut child = isolation::command(program(), &state)
            .args(words)
            .current_dir(root())
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("quorate starts");
        drop(child.stdout.take());
        let done = child.wait_with_output().expect("it ends");
        let output = String::from_utf8_lossy(&done.stderr);
        assert_eq!((done.status.code(), output.as_ref()), (Some(0), ""), "{words:?}");
    }
}

/// No member name, address, cluster name or ID may remain in any format.
#[test]
fn redacted_names_appear_nowhere() {
    let mut names = ["icc-etcd", "198.18."].map(str::to_owned).to_vec();
    for log in [HEALTHY, DETAILS, "assets/demo/run.ndjson"] {
        if let quorate::logic::record::Event::RunStarted(started) = &events(log)[0].event {
            names.push(started.cluster_id.to_string());
            names.extend(started.members.iter().map(|m| m.id.to_string()));
        }
    }
    assert_eq!(names.len(), 20);
    // The ID that etcd gave the repaired member.
    assert!(read(Path::new(DETAILS)).contains("Member 64bdc4e473b4de2d added"));
    names.push("64bdc4e473b4de2d".to_owned());
    for (log, name, more) in shared::sweep::sweep([
        (HEALTHY, "a.md", &[][..]),
        (HEALTHY, "a.html", &[]),
        (HEALTHY, "a.svg", &["--animate"]),
        (NO_PACKAGES, "a.md", &[]),
        (NO_PACKAGES, "a.html", &[]),
        (DETAILS, "a.md", &[]),
        (DETAILS, "a.html", &[]),
        ("demo", "a.md", &[]),
        ("demo", "a.svg", &["--animate"]),
    ]) {
        let (_dir, out) = exported(log, name, &[more, &["--anonymous"]].concat());
        let text = read(&out).to_lowercase();
        let found: Vec<_> = names.iter().filter(|old| text.contains(old.as_str())).collect();
        assert!(found.is_empty(), "{log} {name}: {found:?}");
    }
    for log in shared::sweep::sweep([HEALTHY, DETAILS, "demo"]) {
        let (_dir, cast) = exported(log, "a.cast", &["--anonymous"]);
        for screen in players::screens(&read(&cast)) {
            let text = screen.join("\n").to_lowercase();
            let found: Vec<_> = names.iter().filter(|old| text.contains(old.as_str())).collect();
            assert!(found.is_empty(), "{found:?} in\n{text}");
        }
    }
    let (_, report) = quorate(&["report", HEALTHY, "--anonymous", "--commands"]);
    assert!(names.iter().all(|old| !report.contains(old.as_str())), "{report}");
}

#[test]
fn a_hundred_thousand_events_share_their_frames() {
    let frames = samples::count_frames(&samples::flooded_run());
    assert!((61..2_000).contains(&frames), "{frames}");
}

/// docs/development/releasing.md has the command that regenerates the picture.
#[test]
fn the_readmes_picture_is_that_of_the_recorded_run() {
    let (_dir, made) = exported("demo", "quorate.svg", &["--animate"]);
    let kept = read(&root().join("assets/demo/quorate.svg"));
    assert!(kept == read(&made), "generate it again; see docs/development/releasing.md");
    assert!(read(&root().join("README.md")).contains("](assets/demo/quorate.svg)"));
    assert!(kept.contains("Drill: stop the leader") && kept.contains("A client keeps writing."));
    // Without the animation, the first variant of each row is visible.
    let still: String = kept.lines().filter(|line| line.contains("translate(0 0)")).collect();
    for words in ["SPLIT", "a quorum", "no quorum", "times out"] {
        assert!(still.contains(words), "{words} in {still}");
    }
}

/// The demo's wizard is not recorded, so it proposes today's release whatever the run installs.
#[test]
fn the_recorded_run_installs_the_recommended_release() {
    let run = read(&root().join("assets/demo/run.ndjson"));
    let archive = format!("etcd-v{}-linux", kubeadm::RECOMMENDED);
    assert!(run.contains(&archive), "record it again, with scripts/record-demo");
}

/// The SVG must also render outside a browser, and must not be blank.
#[test]
#[ignore = "needs rsvg-convert: run scripts/test --all"]
fn the_picture_is_drawn_by_librsvg() {
    for more in [&[][..], &["--animate"], &["--size", "120x40"]] {
        let (_dir, svg) = exported(HEALTHY, "a.svg", more);
        let png = svg.with_extension("png");
        let done = Command::new("rsvg-convert").arg(&svg).arg("-o").arg(&png).output();
        let done = done.expect("rsvg-convert (librsvg2-bin) starts");
        assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
        let bytes = std::fs::read(&png).expect("a picture");
        assert!(bytes.starts_with(b"\x89PNG") && bytes.len() > 20_000, "{} bytes", bytes.len());
    }
}

#[test]
fn a_presenters_captions_are_in_every_export_and_no_keys_are() {
    let (dir, captions) = exported(HEALTHY, "run.toml", &[]);
    let install = "title = \"Install\"\nsays = \"Every machine gets the same etcd.\"";
    let edited = "title = \"Packages\"\nsays = \"Debian serves icc-etcd-1 first.\"";
    std::fs::write(&captions, read(&captions).replace(install, edited)).expect("written");
    let log = dir.path().join("run.ndjson");
    std::fs::copy(root().join(HEALTHY), &log).expect("a copy");
    let [log, captions] = [&log, &captions].map(|path| path.to_str().expect("a name"));
    for (log, name, more, caption) in [
        (log, "a.svg", &["--at", "packages"][..], "serves icc-etcd-1 first."),
        (log, "a.svg", &["--animate"], "serves icc-etcd-1 first."),
        (log, "a.cast", &[], "serves icc-etcd-1 first."),
        (log, "a.html", &[], "serves icc-etcd-1 first."),
        (HEALTHY, "a.md", &["--captions", captions], "serves icc-etcd-1 first."),
        (log, "a.md", &["--anonymous"], "serves node-1 first."),
    ] {
        let (_dir, out) = exported(log, name, more);
        let text = match name {
            "a.cast" => players::screens(&read(&out)).concat().concat(),
            _ => read(&out),
        };
        assert!(text.contains("Packages") && text.contains(caption), "{name} {more:?}");
        let keys = ["? help", " help<", "q stops", ": more", "d shows"];
        assert!(keys.iter().all(|key| !text.contains(key)), "{name} {more:?}");
    }
}

#[test]
fn a_picture_has_its_text_as_text() {
    let (_dir, svg) = exported(HEALTHY, "a.svg", &[]);
    let text = read(&svg);
    for words in ["Your cluster is up.", "e8acf7e7279fec40", "198.18.30.36", "checked 12:03:08"] {
        assert!(text.contains(words), "{words}");
    }
}

#[test]
fn a_report_tells_the_hints_and_the_drill() {
    let (_, report) = quorate(&["report", "tests/fixtures/screens/by-hand.ndjson"]);
    for words in [
        "## Help used",
        " | a hint |",
        " | the full command |",
        // The log has 10 s between the step's start and its end, of which quorate's checks took 0.4.
        "**by you, done, 10.0 s**",
    ] {
        assert!(report.contains(words), "{words} in\n{report}");
    }
    assert!(!report.contains("## Drill"), "{report}");
    let (_, report) = quorate(&["report", "tests/fixtures/screens/drill.ndjson"]);
    for words in [
        "## Drill (0:08)",
        "Stopped: icc-etcd-4, ",
        "The longest pause in writes took ",
        "While there was no quorum, 78 local reads still worked.",
        "At the end, all 1478 acknowledged writes were checked: 0 lost.",
    ] {
        assert!(report.contains(words), "{words} in\n{report}");
    }
}

#[test]
fn a_report_says_what_was_done_by_whom_and_what_went_wrong() {
    let (code, report) = quorate(&["report", NO_PACKAGES]);
    assert_eq!(code, Some(0), "{report}");
    for words in ["| icc-etcd-4 |", "by quorate, failed", "## Problems", "To fix:", "Answer:"] {
        assert!(report.contains(words), "{words} in\n{report}");
    }
    // A step done by hand surveys the node again. The report still shows the initial state.
    let (_, report) = quorate(&["report", "tests/fixtures/screens/by-hand.ndjson", "--commands"]);
    assert!(report.contains("| icc-etcd-1 | Debian 12 | not installed |"), "{report}");
    let (_, report) = quorate(&["report", HEALTHY]);
    assert!(report.contains("## Problems\n\nNone."), "{report}");
    assert!(report.lines().count() < 100 && !report.contains("systemctl mask"), "{report}");
    let (_, full) = quorate(&["report", HEALTHY, "--commands"]);
    let position = |text: &str| full.find(text).unwrap_or_else(|| panic!("{text} in\n{full}"));
    assert!(position("## Questions") < position("systemctl mask etcd"));
}

/// If the log has the token, the report can be verified, even after notes were added to it.
#[test]
fn a_report_is_verified_by_its_token() {
    let dir = tempfile::tempdir().expect("a folder");
    let log = dir.path().join("run.ndjson");
    let token = "\"cluster_id\":\"2adff5e6143d7266\",\"token\":\"etcd-cluster-0\"";
    let text = read(&root().join(HEALTHY)).replace("\"cluster_id\":\"2adff5e6143d7266\"", token);
    std::fs::write(&log, text).expect("written");
    let file = dir.path().join("report.md");
    let (log, file) = (log.to_str().expect("a name"), file.to_str().expect("a name"));
    let (code, output) = quorate(&["report", log, "-o", file]);
    assert_eq!(code, Some(0), "{output}");
    let (code, output) = quorate(&["report", "--verify", file]);
    assert_eq!(code, Some(0), "{output}");
    assert!(output.contains("etcd-cluster-0"), "{output}");
    let report = read(Path::new(file));
    let answered = report.replace("Answer:", "Answer: | because | of *it* |");
    std::fs::write(file, &answered).expect("written");
    assert_eq!(quorate(&["report", "--verify", file]).0, Some(0));
    std::fs::write(file, answered.replace("`etcd-cluster-0`", "`bob`")).expect("written");
    let (code, output) = quorate(&["report", "--verify", file]);
    assert_eq!(code, Some(1), "{output}");
    let (_, nameless) = quorate(&["report", log, "--anonymous"]);
    std::fs::write(file, nameless).expect("written");
    let (code, output) = quorate(&["report", "--verify", file]);
    assert_eq!(code, Some(0), "without names it still belongs together: {output}");
}

#[test]
fn a_repair_has_its_members_step_in_the_transcript_and_the_report() {
    let log = "tests/fixtures/0.2-dev/repair.ndjson";
    let (_dir, transcript) = exported(log, "a.md", &[]);
    for text in [read(&transcript), quorate(&["report", log, "--commands"]).1] {
        assert!(text.contains("member remove") && text.contains("member add"), "{text}");
    }
    let (_, report) = quorate(&["report", log]);
    assert!(report.contains("| Preflight | Members |"), "{report}");
    assert!(!report.contains("data is gone"), "it is no longer a problem: {report}");
    assert!(report.contains("old entry; Add icc-etcd-3 as a learner"), "{report}");
}

#[test]
fn a_transcript_gives_a_time_only_for_the_steps_that_quorate_has_done() {
    let (_dir, transcript) = exported("tests/fixtures/screens/by-hand.ndjson", "a.md", &[]);
    let text = read(&transcript);
    let rows = ["| done, by hand |", "| done, by hand |  |", "| done | 75 ms |"];
    assert_eq!(rows.map(|row| text.matches(row).count()), [4, 4, 1], "{text}");
}

#[test]
fn the_duration_of_a_run_ends_with_its_verdict() {
    let (_dir, transcript) = exported("tests/fixtures/screens/drill.ndjson", "a.md", &[]);
    let text = read(&transcript);
    let seconds = text.split_once("Done in ").and_then(|(_, rest)| rest.split_once(" s"));
    assert!(seconds.and_then(|(s, _)| s.parse::<f64>().ok()).is_some_and(|s| s < 9.0), "{text}");
}

#[test]
fn the_report_keeps_the_work_of_earlier_days() {
    let state = tempfile::tempdir().expect("a folder");
    let runs = state.path().join("runs/practice");
    std::fs::create_dir_all(&runs).expect("a folder");
    let by_hand = read(&root().join("tests/fixtures/screens/by-hand.ndjson"));
    // The next day's run finds everything in place.
    let later = by_hand
        .replace(r#","by":"person""#, "")
        .replace(r#""traces":[]"#, r#""traces":[{"kind":"own_data"}]"#);
    std::fs::write(runs.join("20261201T100000Z.ndjson"), &by_hand).expect("written");
    let last = runs.join("20261202T100000Z.ndjson");
    std::fs::write(&last, later).expect("written");
    let report = |query: &str| {
        let done = isolation::command(program(), &state).args(["report", query]).output();
        String::from_utf8_lossy(&done.expect("quorate starts").stdout).into_owned()
    };
    for (query, runs, by_hand) in
        [("last", 2, true), ("2026-12-01", 1, true), (last.to_str().expect("a name"), 1, false)]
    {
        let report = report(query);
        assert!(report.contains(&format!("| runs | {runs}, ")), "{query}: {report}");
        assert_eq!(report.contains("by you, done"), by_hand, "{query}: {report}");
    }
}
