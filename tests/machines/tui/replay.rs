//! The last screen of a live run must equal that of its replay and its export, cell by cell. Only
//! the readings of quiet polls and etcd's journal differ, which are not logged.

use std::{
    path::Path,
    time::{Duration, Instant},
};

use quorate::ui::export::frames::{RenderOptions, render_still};
use ratatui::layout::{Margin, Position, Rect};
use tempfile::TempDir;

use super::by_hand::{F2, open_shell, start_guided};
use crate::{
    shared::session::{Session, TIMEOUT},
    support::{
        lab::{Lab, program},
        run::{parse_log, read_run_log},
        screen::LEFT,
    },
};

/// The timeout factor for a whole run on a busy computer.
const RUN_TIMEOUT_FACTOR: u32 = 12;
/// The screen counts as settled after this much silence.
const SETTLE_TIME: Duration = Duration::from_secs(1);
/// The size of a live window, and of a replay's that leaves the same area for the page. A replay
/// needs a row for its bar, and in a wide window a column for its chapters.
const WINDOWS: [((u16, u16), (u16, u16)); 2] = [((80, 24), (80, 25)), ((120, 40), (158, 41))];

/// Facts inside the panels with readings that a log has too.
const LOGGED_FACTS: [&str; 2] = ["etcd", "certificates"];

/// Returns the page's cells with their styles. Skips the header, menu, progress bar, status line and
/// key hints, which differ in a replay.
fn page(session: &mut Session, (columns, rows): (usize, usize)) -> Vec<Vec<String>> {
    // Nothing is animated at this point, so silence means that the frame is complete.
    while session.read(SETTLE_TIME) {}
    let cell = |cell: &avt::Cell| format!("{:?} {:?}", cell.char(), cell.pen());
    let row = |line: &avt::Row| line.cells().iter().take(columns).map(cell).collect();
    session.screen.screen().visible_rows().take(rows - 3).skip(1).map(row).collect()
}

/// The characters of the page and of the hints below it.
fn text(session: &Session) -> Vec<String> {
    let row = |line: &avt::Row| line.cells().iter().map(avt::Cell::char).collect();
    session.screen.screen().visible_rows().skip(1).map(row).collect()
}

/// Returns the page and key hints of the last exported frame of the only log in `state`.
fn exported_text(state: &Path, (columns, rows): (u16, u16)) -> Vec<String> {
    let events = parse_log(&read_run_log(state));
    let picture = render_still(
        &events,
        u64::MAX,
        &RenderOptions { columns, rows, ..RenderOptions::default() },
    );
    let rows = picture.content.chunks(columns.into()).skip(1);
    let row =
        |cells: &[ratatui::buffer::Cell]| cells.iter().map(ratatui::buffer::Cell::symbol).collect();
    rows.map(row).collect()
}

/// What depends on live readings, counted from the row below the header: the response times, the
/// details, to which polls add the quota and the last backup, and the key for etcd's journal.
fn unlogged_areas(live: &[String]) -> Vec<Rect> {
    let details = panel(live, "Details").map(|area| area.inner(Margin::new(1, 1)));
    let journal_key = panel(live, "What happened").and_then(|area| area.rows().next_back());
    let responses = panel(live, "Members").and_then(|area| {
        let (before, _) = live.iter().find_map(|row| row.split_once("RESPONSE"))?;
        let x = u16::try_from(before.chars().count()).ok()?;
        Some(Rect::new(x, area.y + 2, area.right() - 1 - x, area.height - 3))
    });
    [details, journal_key, responses].into_iter().flatten().collect()
}

/// The area of the panel whose upper edge has `title`.
fn panel(rows: &[String], title: &str) -> Option<Rect> {
    let top = rows.iter().position(|row| row.contains(title))?;
    let (before, after) = rows[top].split_once(title)?;
    let left = before.rsplit_once('╭')?.0.chars().count();
    let right = before.chars().count() + title.len() + after.chars().position(|c| c == '╮')?;
    let height = rows[top..].iter().position(|row| row.chars().nth(left) == Some('╰'))?;
    let [x, y, width, height] =
        [left, top, right + 1 - left, height + 1].map(|n| u16::try_from(n).expect("a size"));
    Some(Rect::new(x, y, width, height))
}

/// The value of a fact, in whichever row it is.
fn fact(rows: &[String], label: &str) -> String {
    let value =
        rows.iter().find_map(|row| row.split_once(&format!("│ {label}  "))?.1.split('│').next());
    value.expect("the fact").trim().to_owned()
}

/// The cells outside `areas`, row by row.
fn outside<T>(
    areas: &[Rect],
    rows: impl IntoIterator<Item = impl IntoIterator<Item = T>>,
) -> Vec<Vec<T>> {
    let row = |(y, cells)| {
        let cells = (0..)
            .zip(cells)
            .filter(|(x, _)| !areas.iter().any(|area| area.contains(Position::new(*x, y))));
        cells.map(|(_, cell)| cell).collect()
    };
    (0..).zip(rows).map(row).collect()
}

fn open(args: &[&str], state: &Path, (columns, rows): (u16, u16)) -> Session {
    let program = &program();
    let state = state.display().to_string();
    Session::start_with_env(
        program,
        args,
        (columns, rows),
        &[("QUORATE_STATE", state.as_str()), ("TZ", "UTC")],
    )
}

/// Covers a setup and a read-only run, in a small and a large window.
pub(crate) fn the_replay_matches_the_live_screen_in_every_cell(lab: &Lab) {
    for (size @ (columns, rows), replay_size) in WINDOWS {
        lab.reset(false);
        let cells = (usize::from(columns), usize::from(rows));
        let state = TempDir::new().expect("a folder");
        let mut live_run = open(&["up", &lab.file()], state.path(), size);
        live_run.wait_longer("▸ Guided", RUN_TIMEOUT_FACTOR);
        live_run.press(LEFT);
        live_run.answer("Enter run all", "\r");
        live_run.wait_longer("Your cluster is up.", RUN_TIMEOUT_FACTOR);
        live_run.wait_for("Enter ");
        let (live_page, seen) = (page(&mut live_run, cells), text(&live_run));
        live_run.press("q");
        assert_eq!(live_run.wait_for_exit().0, 0);
        let unlogged = &unlogged_areas(&seen);
        let logged_text = |rows: &[String]| -> Vec<String> {
            let rows = outside(unlogged, rows.iter().map(|row| row.chars()));
            rows.into_iter().map(String::from_iter).collect()
        };
        let exported = exported_text(state.path(), size);
        assert_eq!(logged_text(&exported), logged_text(&seen));
        assert_eq!(
            LOGGED_FACTS.map(|label| fact(&exported, label)),
            LOGGED_FACTS.map(|label| fact(&seen, label))
        );
        let has_history = |row: &String| row.contains(" three members started");
        assert!(exported.iter().any(has_history), "{}", exported.join("\n"));
        let live_page = outside(unlogged, live_page);

        let mut replay = open(&["replay", "last"], state.path(), replay_size);
        replay.answer("Space pause", "\x1b[F");
        replay.wait_for("Your cluster is up.");
        replay.wait_for("The end.");
        let again = outside(unlogged, page(&mut replay, cells));
        for (row, (live, again)) in live_page.iter().zip(&again).enumerate() {
            let differs = live.iter().zip(again).position(|(live, again)| live != again);
            let at = differs.map(|at| (at, &live[at], &again[at]));
            assert_eq!(at, None, "row {}: {}\n{}", row + 1, live_run.text(), replay.text());
        }
        assert_eq!(live_page.len(), again.len());
        replay.press("q");
        assert_eq!(replay.wait_for_exit().0, 0);
    }
}

pub(crate) fn a_recorded_shell_is_replayed_without_the_key_that_it_showed(lab: &Lab) {
    let state = TempDir::new().expect("a folder");
    let mut session = start_guided(lab, state.path(), (80, 24));
    open_shell(&mut session);
    session.press(F2);
    session.answer("Enter choose", "o");
    session.answer("· recording", F2);
    session.press("clear; cat kubernetes-key.pem; echo shown-$((6 * 7))\r");
    session.wait_for("shown-42");
    let key = std::fs::read_to_string(lab.dir().join("kubernetes-key.pem")).expect("the key");
    let secret = key.lines().nth(1).expect("its content");
    assert!(session.text().contains(secret), "{}", session.text());
    let deadline = Instant::now() + TIMEOUT;
    while !read_run_log(state.path()).contains("shown-42") {
        assert!(Instant::now() < deadline, "the shell was not recorded");
        session.read(Duration::from_millis(100));
    }
    assert!(!read_run_log(state.path()).contains(secret));

    let mut replay = open(&["replay", "last", "--follow"], state.path(), (80, 24));
    replay.wait_for("shown-42");
    assert!(replay.text().contains("(not recorded)"), "{}", replay.text());
}
