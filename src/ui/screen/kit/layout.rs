//! The layout of the screen. A page is complete at 80×24; a larger window adds a sidebar and a
//! bottom pane.

use ratatui::layout::Rect;

/// The smallest useful window, in columns and rows.
const MIN_SIZE: (u16, u16) = (60, 16);
/// The minimum width of the page beside the sidebar, in columns.
const MIN_PAGE_WIDTH: u16 = 80;
/// The minimum width of a window with a sidebar, in columns.
pub(crate) const MIN_WIDTH_FOR_SIDEBAR: u16 = 112;
/// The maximum width of the sidebar, in columns.
const MAX_SIDEBAR_WIDTH: u16 = 76;
/// The maximum width of the sidebar in a replay, where it lists only the chapters.
const MAX_CHAPTERS_WIDTH: u16 = 38;
/// The minimum height of a window with a bottom pane, in rows.
const MIN_HEIGHT_FOR_BOTTOM_PANE: u16 = 32;
/// The rows above the page: the title and the steps.
pub(crate) const HEADER_ROWS: u16 = 2;
const USUAL_HEIGHT: u16 = 24;
/// The height of a page at 80×24, in rows.
const BODY_ROWS: u16 = 20;

/// The parts that a page shares the window with, if there is room.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub(crate) struct Extras {
    pub(crate) sidebar: bool,
    pub(crate) bottom_pane: bool,
    pub(crate) timeline: bool,
    pub(crate) buttons: bool,
    /// The rows that a long message adds to the status line.
    pub(crate) status_rows: u16,
}

/// The areas that the window is divided into.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Parts {
    /// Row 1: the cluster's name, the run mode and the state.
    pub(crate) header: Rect,
    /// Row 2: the steps.
    pub(crate) breadcrumbs: Rect,
    pub(crate) body: Rect,
    /// To the right of the body and the bottom pane.
    pub(crate) sidebar: Option<Rect>,
    /// Below the body: a log, diff or table.
    pub(crate) bottom_pane: Option<Rect>,
    /// One row below the body; empty if the page has no buttons.
    pub(crate) buttons: Rect,
    /// A replay's progress bar, above the last two rows.
    pub(crate) timeline: Option<Rect>,
    pub(crate) status_line: Rect,
    /// The last row: the key hints.
    pub(crate) hints: Rect,
}

impl Parts {
    pub(crate) fn new(area: Rect, extras: Extras) -> Self {
        let (top, rest) = split_top(area, HEADER_ROWS);
        let (rest, bottom) = split_bottom(rest, 2 + extras.status_rows);
        let (rest, timeline) = split_bottom(rest, extras.timeline.into());
        let (rest, buttons) = split_bottom(rest, extras.buttons.into());

        let max_width = if extras.timeline { MAX_CHAPTERS_WIDTH } else { MAX_SIDEBAR_WIDTH };
        let side_width = match area.width {
            MIN_WIDTH_FOR_SIDEBAR.. if extras.sidebar => {
                (area.width - MIN_PAGE_WIDTH).min(area.width * 2 / 5).min(max_width)
            }
            _ => 0,
        };
        let (page, sidebar) = split_right(rest, side_width);

        let has_pane = extras.bottom_pane && area.height >= MIN_HEIGHT_FOR_BOTTOM_PANE;
        let spare = if has_pane { page.height - BODY_ROWS } else { 0 };
        let (body, bottom_pane) = split_bottom(page, spare - spare / 6);

        let (header, breadcrumbs) = split_top(top, 1);
        let (status_line, hints) = split_bottom(bottom, 1);
        let [sidebar, bottom_pane, timeline] =
            [sidebar, bottom_pane, timeline].map(|area| (!area.is_empty()).then_some(area));
        Self {
            header,
            breadcrumbs,
            body,
            sidebar,
            bottom_pane,
            buttons,
            timeline,
            status_line,
            hints,
        }
    }

    /// Moves the last rows up, so that they follow a body of which only `used_rows` are drawn. They
    /// end no earlier than at 80×24.
    pub(crate) fn pulled_together(self, used_rows: u16) -> Self {
        let after_content = self.body.height.saturating_sub(used_rows.saturating_add(1));
        let after_usual_end = self.hints.bottom().saturating_sub(self.header.y + USUAL_HEIGHT);
        let spare = after_content.min(after_usual_end);
        let moved = |area: Rect| Rect { y: area.y - spare, ..area };
        Self {
            body: split_bottom(self.body, spare).0,
            buttons: moved(self.buttons),
            status_line: moved(self.status_line),
            hints: moved(self.hints),
            ..self
        }
    }
}

/// The first `rows` of an area, and the rest.
pub(crate) fn split_top(area: Rect, rows: u16) -> (Rect, Rect) {
    let height = rows.min(area.height);
    (Rect { height, ..area }, Rect { y: area.y + height, height: area.height - height, ..area })
}

/// The rest of an area, and its last `rows`.
pub(crate) fn split_bottom(area: Rect, rows: u16) -> (Rect, Rect) {
    split_top(area, area.height.saturating_sub(rows))
}

/// The first `columns` of an area, and the rest.
pub(crate) fn split_left(area: Rect, columns: u16) -> (Rect, Rect) {
    let width = columns.min(area.width);
    (Rect { width, ..area }, Rect { x: area.x + width, width: area.width - width, ..area })
}

/// The rest of an area, and its last `columns`.
pub(crate) fn split_right(area: Rect, columns: u16) -> (Rect, Rect) {
    split_left(area, area.width.saturating_sub(columns))
}

pub(crate) fn too_small(area: Rect) -> bool {
    area.width < MIN_SIZE.0 || area.height < MIN_SIZE.1
}

pub(crate) fn too_small_message(area: Rect, quit_key: &str) -> String {
    let (width, height) = MIN_SIZE;
    let change = match (area.width < width, area.height < height) {
        (true, true) => "larger",
        (true, false) => "wider",
        (false, _) => "taller",
    };
    format!(
        "quorate needs {width}×{height}; this window is {}×{}. Make the window {change}, or press {quit_key} to quit.",
        area.width, area.height
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    const BOTH: Extras = Extras {
        sidebar: true,
        bottom_pane: true,
        timeline: false,
        buttons: false,
        status_rows: 0,
    };

    #[test]
    fn a_larger_window_adds_parts_around_the_page() {
        let small = Parts::new(Rect::new(0, 0, 80, 24), BOTH);
        assert_eq!((small.body, small.sidebar), (Rect::new(0, 2, 80, 20), None));
        let large = Parts::new(Rect::new(0, 0, 120, 40), BOTH);
        assert_eq!(large.body, Rect::new(0, 2, 80, 22));
        assert_eq!(large.sidebar, Some(Rect::new(80, 2, 40, 36)));
        assert_eq!(large.bottom_pane, Some(Rect::new(0, 24, 80, 14)));
        assert_eq!((large.header.width, large.hints), (120, Rect::new(0, 39, 120, 1)));
    }

    #[test]
    fn the_page_keeps_80_columns_beside_the_sidebar() {
        for width in 80..300 {
            assert!(Parts::new(Rect::new(0, 0, width, 24), BOTH).body.width >= 80, "{width}");
        }
    }
}
