//! The last screen of a live run must equal that of its replay and its export, cell by cell. Only
//! the vital signs differ, which are not logged.

use std::{path::Path, time::Duration};

use quorate::export::frames::{RenderOptions, render_still};
use ratatui::layout::{Position, Rect};
use tempfile::TempDir;

use crate::{
    machines::support::{
        lab::Lab,
        run::{parse_log, read_run_log},
    },
    support::session::Session,
};

/// The timeout factor for a whole run on a busy computer.
const RUN_TIMEOUT_FACTOR: u32 = 12;
/// The screen counts as settled after this much silence.
const SETTLE_TIME: Duration = Duration::from_secs(1);
/// The size of a live window, and of a replay's that leaves the same area for the page. A replay
/// needs a row for its bar, and in a wide window a column for its chapters.
const WINDOWS: [((u16, u16), (u16, u16)); 2] = [((80, 24), (80, 25)), ((120, 40), (196, 41))];

/// Returns the page's cells with their styles. Skips the header, progress bar, status line and key
/// hints, which differ in a replay.
fn page(session: &mut Session, (columns, rows): (usize, usize)) -> Vec<Vec<String>> {
    // Nothing is animated at this point, so silence means that the frame is complete.
    while session.read(SETTLE_TIME) {}
    let cell = |cell: &avt::Cell| format!("{:?} {:?}", cell.char(), cell.pen());
    let row = |line: &avt::Line| line.cells().iter().take(columns).map(cell).collect();
    session.screen.screen().visible_lines().take(rows - 2).skip(1).map(row).collect()
}

/// The characters of the page and of the hints below it.
fn text(session: &Session) -> Vec<String> {
    let row = |line: &avt::Line| line.cells().iter().map(avt::Cell::char).collect();
    session.screen.screen().visible_lines().skip(1).map(row).collect()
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

/// The cells that depend on live readings, counted from the row below the header: the vital signs,
/// and in a large window the panels that take their place in a replay.
fn unlogged_area(live: &[String], (columns, rows): (u16, u16)) -> Rect {
    let top = live.iter().position(|row| row.contains("Vital signs")).expect("the panel");
    let width = if columns > 80 { columns } else { 52 };
    let top = u16::try_from(top).expect("a row");
    Rect::new(0, top, width, rows - 4 - top)
}

/// The cells outside `area`, row by row.
fn outside<T>(
    area: Rect,
    rows: impl IntoIterator<Item = impl IntoIterator<Item = T>>,
) -> Vec<Vec<T>> {
    let row = |(y, cells)| {
        let cells = (0..).zip(cells).filter(|(x, _)| !area.contains(Position::new(*x, y)));
        cells.map(|(_, cell)| cell).collect()
    };
    (0..).zip(rows).map(row).collect()
}

fn open(args: &[&str], state: &Path, (columns, rows): (u16, u16)) -> Session {
    let program = Path::new(env!("CARGO_BIN_EXE_quorate"));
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
        live_run.press("\x1b[D");
        live_run.wait_for("Enter run all");
        live_run.press("\r");
        live_run.wait_longer("Your cluster is up.", RUN_TIMEOUT_FACTOR);
        live_run.wait_for("Enter ");
        let (live_page, seen) = (page(&mut live_run, cells), text(&live_run));
        live_run.press("q");
        assert_eq!(live_run.wait_for_exit().0, 0);
        let unlogged = unlogged_area(&seen, size);
        let logged_text = |rows: &[String]| -> Vec<String> {
            let rows = outside(unlogged, rows.iter().map(|row| row.chars()));
            rows.into_iter().map(String::from_iter).collect()
        };
        assert_eq!(logged_text(&exported_text(state.path(), size)), logged_text(&seen));
        let live_page = outside(unlogged, live_page);

        let mut replay = open(&["replay", "last"], state.path(), replay_size);
        replay.wait_for("Space pause");
        replay.press("\x1b[F");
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
