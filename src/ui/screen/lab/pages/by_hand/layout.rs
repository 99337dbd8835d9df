//! Divides the page between the nodes' progress, the checklist and the shell.

use ratatui::layout::{Margin, Rect};

use super::{ByHand, mode::Mode, view};
use crate::{
    logic::script::Step,
    ui::screen::{
        frame::{Context, Page},
        kit::{
            Panel, Parts, Theme,
            layout::{Extras, MIN_WIDTH_FOR_SIDEBAR, split_right, split_top},
            panel::FRAME_ROWS,
            text::cells,
        },
        lab::LabState,
        run::widgets::step_panels,
    },
};

/// The height of the page in an 80×24 terminal.
const BODY_ROWS: u16 = 20;
/// The height of an exercise's panel at 80×24.
const EXERCISE_ROWS: u16 = 10;
/// The least height of a step's checklist, with its frame.
const CHECKLIST_ROWS: u16 = 5;
/// The width of a checklist beside the shell at 120 columns. It gets half of any further columns.
const SIDE_COLUMNS: u16 = 34;
const SHELL_COLUMNS: u16 = 84;
/// The rows that the shell keeps below a long checklist, with its frame.
const MIN_SHELL_ROWS: u16 = 6;

#[derive(Clone, Copy)]
pub(super) struct Areas {
    /// Empty if the window is too small for the steps' panels.
    pub(super) panels: Rect,
    pub(super) checklist: Rect,
    pub(super) shell: Rect,
    /// The checklist and the shell share an edge, which gives the shell one more row.
    pub(super) is_joined: bool,
}

impl Areas {
    pub(super) fn is_side_by_side(self) -> bool {
        self.checklist.x > self.shell.x
    }

    /// Lets a checklist of `rows` cover the top of the shell. The shell keeps its size: each resize
    /// would interrupt the command that runs there.
    pub(super) fn with_checklist_rows(self, rows: u16) -> Self {
        if self.is_side_by_side() {
            return self;
        }
        let missing = rows.saturating_add(FRAME_ROWS).saturating_sub(self.checklist.height);
        let extra = missing.min(self.shell.height.saturating_sub(MIN_SHELL_ROWS));
        let checklist = Rect { height: self.checklist.height + extra, ..self.checklist };
        Self { checklist, shell: split_top(self.shell, extra).1, ..self }
    }
}

impl ByHand {
    /// Whether the shell gets all the room but for the next task: on request, or for an editor.
    pub(super) fn has_large_shell(&self) -> bool {
        self.is_enlarged || self.shell.terminal.is_full_screen()
    }

    pub(super) fn areas(&self, cx: &Context, lab: &LabState, body: Rect) -> Areas {
        if self.is_setup() && !self.has_large_shell() {
            return self.setup_areas(cx, body);
        }

        // With two more columns, each line that a pager leaves behind would wrap afterwards.
        let keeps_margin = self.is_setup() && !self.is_enlarged && !self.shows_table(body);
        let body = body.inner(Margin::new(keeps_margin.into(), 0));
        let rows = if self.mode == Mode::ShellOnly {
            0
        } else if self.has_large_shell() {
            let lines =
                view::next_task(self, cx, lab, &Theme::new(false), Panel::inner(body).width.into());
            (cells(lines.len()).max(1) + FRAME_ROWS).min(body.height * 2 / 5)
        } else if self.step().is_some() {
            CHECKLIST_ROWS
        } else if body.height < BODY_ROWS {
            body.height.div_ceil(2)
        } else {
            EXERCISE_ROWS + (body.height - BODY_ROWS) / 3
        };
        let is_tight = self.has_large_shell() || self.step().is_none() || body.height < BODY_ROWS;
        let (checklist, shell) = split_top(body, rows);
        Areas { panels: Rect::ZERO, checklist, shell, is_joined: rows > 0 && is_tight }
    }

    fn setup_areas(&self, cx: &Context, body: Rect) -> Areas {
        let panel_rows = step_panels::rows(cx) + 1;
        let is_large = body.width >= MIN_WIDTH_FOR_SIDEBAR && body.height >= BODY_ROWS + panel_rows;
        let (top, rest) = split_top(body, if is_large { panel_rows } else { 0 });
        let (_, panels) = split_top(top, 1);

        let shows_table = self.shows_table(body);
        let rest = rest.inner(Margin::new((!shows_table).into(), 0));
        let (checklist, shell) = if is_large && !shows_table {
            let spare = rest.width.saturating_sub(SHELL_COLUMNS + SIDE_COLUMNS);
            let (shell, checklist) = split_right(rest, SIDE_COLUMNS + spare / 2);
            (checklist, shell)
        } else {
            split_top(rest, CHECKLIST_ROWS)
        };
        Areas { panels, checklist, shell, is_joined: false }
    }

    /// The member table needs every column of a wide window. A narrow one cuts it anyway.
    fn shows_table(&self, body: Rect) -> bool {
        self.step() == Some(Step::Verify) && body.width >= MIN_WIDTH_FOR_SIDEBAR
    }

    fn window_areas(&self, cx: &Context, lab: &LabState) -> Areas {
        let extras = Extras { sidebar: !self.fills_window(cx, lab), ..Extras::default() };
        let parts = Parts::new(Rect::new(0, 0, cx.window.0, cx.window.1), extras);
        self.areas(
            cx,
            lab,
            if self.is_setup() { parts.body.union(parts.status_line) } else { parts.body },
        )
    }

    /// The shell's size in rows and columns. At least 2×2, because emulators cannot handle less.
    pub(super) fn shell_size(&self, cx: &Context, lab: &LabState) -> (u16, u16) {
        let areas = self.window_areas(cx, lab);
        let shell = Panel::inner(areas.shell);
        // Without sides or padding, the mouse copies only the shell's own text.
        let width = if self.is_enlarged { areas.shell.width } else { shell.width };
        ((shell.height + u16::from(areas.is_joined)).max(2), width.max(2))
    }

    pub(super) fn lesson_covers_shell(&self, cx: &Context, lab: &LabState) -> bool {
        !self.has_large_shell() && !self.window_areas(cx, lab).is_side_by_side()
    }
}
