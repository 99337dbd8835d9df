//! A rounded frame with a title in its upper edge and a summary in its lower one.

use ratatui::{
    buffer::Buffer,
    layout::{Margin, Rect},
    style::Style,
    text::{Line, Span},
};

use super::{
    RowWriter, Theme,
    text::{self, cells},
};

/// The rows that the frame takes.
pub(crate) const FRAME_ROWS: u16 = 2;
/// The columns that the frame and its padding take.
pub(crate) const FRAME_COLUMNS: u16 = 4;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Emphasis {
    /// The panel's work has not started yet.
    Waiting,
    #[default]
    Normal,
    /// Has the focus, or work in progress.
    Active,
    Good,
    Warning,
    Failed,
}

#[derive(Clone, Debug, Default)]
#[must_use]
pub(crate) struct Panel {
    symbol: Option<Span<'static>>,
    title: String,
    subtitle: String,
    summary: Line<'static>,
    emphasis: Emphasis,
    is_joined: bool,
}

impl Panel {
    pub(crate) fn new(title: impl Into<String>) -> Self {
        Self { title: title.into(), ..Self::default() }
    }

    /// Puts a symbol such as `✓` before the title.
    pub(crate) fn symbol(self, symbol: Span<'static>) -> Self {
        Self { symbol: Some(symbol), ..self }
    }

    /// Adds dim text after the title: `icc-etcd-5 · log`.
    pub(crate) fn subtitle(self, subtitle: impl Into<String>) -> Self {
        Self { subtitle: subtitle.into(), ..self }
    }

    /// Unstyled text takes the frame's style; styled spans keep their own.
    pub(crate) fn summary(self, summary: impl Into<Line<'static>>) -> Self {
        Self { summary: summary.into(), ..self }
    }

    pub(crate) fn emphasis(self, emphasis: Emphasis) -> Self {
        Self { emphasis, ..self }
    }

    pub(crate) fn active(self, is_active: bool) -> Self {
        self.emphasis(if is_active { Emphasis::Active } else { Emphasis::Normal })
    }

    /// Shares the upper edge with the panel above, which saves a row.
    pub(crate) fn joined(self, is_joined: bool) -> Self {
        Self { is_joined, ..self }
    }

    /// The area inside the frame and its padding.
    pub(crate) fn inner(area: Rect) -> Rect {
        area.inner(Margin::new(FRAME_COLUMNS / 2, FRAME_ROWS / 2))
    }

    /// The area with the edge that a joined panel shares.
    fn outer(&self, area: Rect) -> Rect {
        let above = u16::from(self.is_joined && !area.is_empty()).min(area.y);
        Rect { y: area.y - above, height: area.height + above, ..area }
    }

    /// Draws the frame, and returns a writer for [`Panel::inner`].
    pub(crate) fn draw<'b>(self, theme: &Theme, area: Rect, buf: &'b mut Buffer) -> RowWriter<'b> {
        let area = self.outer(area).intersection(buf.area);
        if area.width >= FRAME_COLUMNS && area.height >= FRAME_ROWS {
            let (frame, title) = self.styles(theme);
            draw_frame(area, frame, buf);
            if self.is_joined {
                buf[(area.left(), area.top())].set_symbol("├");
                buf[(area.right() - 1, area.top())].set_symbol("┤");
            }

            let available = usize::from(area.width - FRAME_COLUMNS);
            let top = Rect { height: 1, ..area };
            RowWriter::new(top, buf).put(1, self.title_line(theme, title, available));
            draw_summary(self.summary, frame, area, buf);
        }
        RowWriter::new(Self::inner(area), buf)
    }

    /// Draws only the upper and the lower edge, and returns the rows between them.
    pub(crate) fn draw_open(self, theme: &Theme, area: Rect, buf: &mut Buffer) -> Rect {
        let inner = Self::inner(self.outer(area));
        self.draw(theme, area, buf);
        remove_sides(area, buf);
        Rect { x: area.x, width: area.width, ..inner }
    }

    /// Draws the panel around the writer's next `rows` rows of content.
    pub(crate) fn around<'w>(
        self,
        theme: &Theme,
        writer: &'w mut RowWriter<'_>,
        rows: usize,
    ) -> RowWriter<'w> {
        let (area, buf) = writer.take(rows + usize::from(FRAME_ROWS - u16::from(self.is_joined)));
        self.draw(theme, area, buf)
    }

    /// Draws the panel over the rest of the writer's area, except for the last `below` rows.
    pub(crate) fn fill<'w>(
        self,
        theme: &Theme,
        writer: &'w mut RowWriter<'_>,
        below: usize,
    ) -> RowWriter<'w> {
        let (area, buf) = writer.take(writer.rows_left().saturating_sub(below));
        self.draw(theme, area, buf)
    }

    /// The rows that `write` would need in a panel as wide as `writer`.
    pub(crate) fn measure(
        writer: &mut RowWriter<'_>,
        write: impl FnOnce(&mut RowWriter<'_>),
    ) -> usize {
        writer.measure(writer.width().saturating_sub(FRAME_COLUMNS.into()), write)
    }

    /// The styles of the frame and of the title.
    fn styles(&self, theme: &Theme) -> (Style, Style) {
        match self.emphasis {
            Emphasis::Waiting => (theme.dim, theme.dim),
            Emphasis::Normal => (theme.dim, theme.strong),
            Emphasis::Active => (theme.busy, theme.accent),
            Emphasis::Good => (theme.good, theme.good.patch(theme.strong)),
            Emphasis::Warning => (theme.warn, theme.warn.patch(theme.strong)),
            Emphasis::Failed => (theme.bad, theme.bad),
        }
    }

    fn title_line(&self, theme: &Theme, style: Style, available: usize) -> Line<'static> {
        if self.title.is_empty() {
            return Line::default();
        }
        let mut line = Line::from(" ");
        line.extend(self.symbol.iter().flat_map(|symbol| [symbol.clone(), " ".into()]));
        let left = |line: &Line<'_>| (available + 1).saturating_sub(line.width());
        line.push_span(Span::styled(text::fit(&self.title, left(&line)), style));
        if !self.subtitle.is_empty() && left(&line) > " · …".len() {
            line.push_span(theme.muted(text::fit(&format!(" · {}", self.subtitle), left(&line))));
        }
        line.push_span(" ");
        line
    }
}

/// Erases the sides of the panels that are as wide as `area`. The mouse would copy them with the text.
pub(crate) fn remove_sides(area: Rect, buf: &mut Buffer) {
    let sides = [area.columns().next(), area.columns().next_back()];
    for position in sides.into_iter().flatten().flat_map(Rect::positions) {
        if let Some(cell) = buf.cell_mut(position).filter(|cell| "│╭╮╰╯".contains(cell.symbol()))
        {
            cell.reset();
        }
    }
}

fn draw_frame(area: Rect, style: Style, buf: &mut Buffer) {
    let left = area.left();
    let right = area.right() - 1;
    let top = area.top();
    let bottom = area.bottom() - 1;

    let horizontal = (left..right).flat_map(|x| [(x, top, "─"), (x, bottom, "─")]);
    let vertical = (top..bottom).flat_map(|y| [(left, y, "│"), (right, y, "│")]);
    let corners = [(left, top, "╭"), (right, top, "╮"), (left, bottom, "╰"), (right, bottom, "╯")];
    for (x, y, symbol) in horizontal.chain(vertical).chain(corners) {
        buf[(x, y)].reset();
        buf[(x, y)].set_symbol(symbol).set_style(style);
    }
}

/// Drops the summary's last spans until it fits.
fn draw_summary(mut summary: Line<'static>, frame: Style, area: Rect, buf: &mut Buffer) {
    while summary.width() > usize::from(area.width - FRAME_COLUMNS) {
        summary.spans.pop();
    }
    if summary.width() == 0 {
        return;
    }

    for span in summary.spans.iter_mut().filter(|span| span.style == Style::new()) {
        span.style = frame;
    }
    summary.spans.insert(0, " ".into());
    summary.push_span(" ");
    let column = area.width.saturating_sub(cells(summary.width()) + 2).max(1);
    RowWriter::new(Rect { y: area.bottom() - 1, height: 1, ..area }, buf).put(column, summary);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn drawn(panel: Panel, width: u16, height: u16) -> Vec<String> {
        let mut buf = Buffer::empty(Rect::new(0, 0, width, height));
        panel.draw(&Theme::new(true), buf.area, &mut buf).line("content");
        let rows = buf.content.chunks(usize::from(width).max(1));
        rows.map(|row| row.iter().map(ratatui::buffer::Cell::symbol).collect()).collect()
    }

    #[test]
    fn the_title_is_in_the_upper_edge_and_the_summary_in_the_lower() {
        let panel = Panel::new("Install").subtitle("etcd").summary("2 of 5");
        let expected = ["╭ Install · etcd ──╮", "│ content          │", "╰───────── 2 of 5 ─╯"];
        assert_eq!(drawn(panel, 20, 3), expected);
    }

    #[test]
    fn a_panel_can_be_drawn_at_any_size() {
        for (width, height) in (0..16).flat_map(|width| (0..4).map(move |height| (width, height))) {
            let rows =
                drawn(Panel::new("Install").subtitle("etcd").summary("2 of 5"), width, height);
            if width >= FRAME_COLUMNS && height >= FRAME_ROWS {
                assert!(rows[0].ends_with('╮') && rows.last().unwrap().ends_with('╯'), "{rows:?}");
            }
        }
    }
}
