//! The layout of the screen, designed for 80×24. A larger window adds a sidebar and a bottom pane,
//! and moves nothing.

use ratatui::layout::Rect;

/// The smallest useful window, in columns and rows.
const MIN_SIZE: (u16, u16) = (60, 16);
/// The minimum width of the page beside the sidebar, in columns.
const MIN_PAGE_WIDTH: u16 = 80;
/// The minimum width of a window with a sidebar, in columns.
const MIN_WIDTH_FOR_SIDEBAR: u16 = 108;
/// The maximum width of the sidebar, in columns.
const MAX_SIDEBAR_WIDTH: u16 = 60;
/// The minimum height of a window with a bottom pane, in rows.
const MIN_HEIGHT_FOR_BOTTOM_PANE: u16 = 32;
/// The height of a page at 80×24, in rows.
const BODY_ROWS: u16 = 19;

/// The areas that the window is divided into.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Parts {
    /// Row 1: the cluster's name, the run mode and the state.
    pub(crate) header: Rect,
    /// Row 2: the steps, and the sidebar's title.
    pub(crate) breadcrumbs: Rect,
    pub(crate) body: Rect,

    pub(crate) sidebar: Option<Rect>,
    /// The bottom pane: a log, diff or table.
    pub(crate) bottom_pane: Option<Rect>,
    /// The line above the last two rows.
    pub(crate) rule: Rect,

    pub(crate) status_line: Rect,
    /// The last row: the key hints.
    pub(crate) hints: Rect,
}

impl Parts {
    pub(crate) fn new(area: Rect, has_bottom_pane: bool) -> Self {
        let side_width = match area.width {
            MIN_WIDTH_FOR_SIDEBAR.. => (area.width - MIN_PAGE_WIDTH - 1).min(MAX_SIDEBAR_WIDTH),
            _ => 0,
        };
        let main = if side_width > 0 { area.width - side_width - 1 } else { area.width };
        let row = |y: u16, width: u16| Rect { x: area.x, y: area.y + y, width, height: 1 };
        let inner = area.height.saturating_sub(5);
        let has_room = area.height >= MIN_HEIGHT_FOR_BOTTOM_PANE;
        let bottom_height = if has_bottom_pane && has_room { inner - BODY_ROWS } else { 0 };
        let body_height = inner - bottom_height;
        let last = area.height.saturating_sub(3);
        Self {
            header: row(0, main),
            breadcrumbs: row(1, area.width),
            body: Rect { x: area.x, y: area.y + 2, width: main, height: body_height },
            sidebar: (side_width > 0).then(|| Rect {
                x: area.x + main + 1,
                y: area.y + 2,
                width: side_width,
                height: body_height,
            }),
            bottom_pane: (bottom_height > 0).then(|| Rect {
                x: area.x,
                y: area.y + 2 + body_height,
                width: area.width,
                height: bottom_height,
            }),
            rule: row(last, area.width),
            status_line: row(last + 1, main),
            hints: row(last + 2, main),
        }
    }
}

pub(crate) fn too_small(area: Rect) -> bool {
    area.width < MIN_SIZE.0 || area.height < MIN_SIZE.1
}

pub(crate) fn too_small_message(area: Rect) -> String {
    let (width, height) = MIN_SIZE;
    format!("quorate needs {width}×{height}; this window is {}×{}.", area.width, area.height)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_moves_when_the_window_grows() {
        let small = Parts::new(Rect::new(0, 0, 80, 24), true);
        let large = Parts::new(Rect::new(0, 0, 120, 40), true);
        assert_eq!(small.body, large.body);
        assert_eq!(small.header, large.header);
        assert_eq!(large.sidebar, Some(Rect::new(81, 2, 39, 19)));
        assert_eq!(large.bottom_pane, Some(Rect::new(0, 21, 120, 16)));
        assert_eq!((large.rule.y, large.status_line.y, large.hints.y), (37, 38, 39));
        assert_eq!((small.rule.y, small.status_line.y, small.hints.y), (21, 22, 23));
    }

    #[test]
    fn the_sidebar_grows_to_its_maximum_and_then_the_page_grows() {
        let parts = |width| Parts::new(Rect::new(0, 0, width, 24), true);
        assert_eq!((parts(107).body.width, parts(107).sidebar), (107, None));
        assert_eq!(parts(108).sidebar.map(|s| s.width), Some(27));
        assert_eq!(parts(200).sidebar.map(|s| s.width), Some(60));
        assert_eq!(parts(200).body.width, 139);
    }
}
