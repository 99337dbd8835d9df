//! The Members panel: the table with each member's state now. A wider panel has more columns.

use std::collections::BTreeMap;

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use super::{
    client_note,
    column::Column,
    response::{self, ResponseTimes},
    row::{self, Row},
};
use crate::ui::screen::{
    frame::{Context, mouse::Target, names},
    kit::{Panel, RowWriter, Theme, panel::FRAME_ROWS, text::cells},
    run::polls,
};

/// The minimum gap between two columns, in cells.
const MIN_GAP: usize = 2;
const MAX_GAP: usize = 10;

/// A set of columns, and the maximum width of a name.
type Layout = (Vec<Column>, usize);

/// The layouts of the panel, the fullest first.
fn layouts(cx: &Context, has_responses: bool) -> impl Iterator<Item = Layout> {
    use Column as C;
    let listed = [C::Id, C::Status, C::Name, C::PeerUrls, C::ClientUrls, C::Role];
    // A narrower panel drops these from the end. A log has no revisions.
    let mut extras = Column::READINGS.to_vec();
    extras.retain(|column| *column != C::Revision || polls::has_vitals(cx));
    let with_extras = |count| [&listed, &extras[..count]].concat();
    let mut wide: Vec<Vec<Column>> = (0..=extras.len()).rev().map(with_extras).collect();
    if has_responses {
        wide.push(vec![C::Id, C::Status, C::Name, C::PeerAddresses, C::ClientAddresses, C::Role]);
        wide.push(vec![C::Id, C::Status, C::Name, C::PeerUrls, C::Role]);
        for columns in &mut wide {
            columns.push(C::Response);
        }
    }

    let with_peers = |peers| vec![C::Id, C::Status, C::Name, peers, C::Role];
    let whole_names = wide.into_iter().chain([C::PeerUrls, C::PeerAddresses].map(with_peers));
    whole_names
        .map(|columns| (columns, usize::MAX))
        .chain((12..64).rev().map(move |limit| (with_peers(C::PeerAddresses), limit)))
        .chain((4..64).rev().map(|limit| (vec![C::Id, C::Status, C::Name, C::Role], limit)))
}

/// The rows of a panel that shows every member.
pub(crate) fn height(cx: &Context) -> u16 {
    cells(cx.cluster().members.len()).saturating_add(1 + FRAME_ROWS)
}

/// With `times`, a wide panel shows the responses. `selected` is the index of the row that has the
/// pointer.
pub(crate) fn draw(
    cx: &Context,
    times: Option<&ResponseTimes>,
    theme: &Theme,
    selected: Option<usize>,
    area: Rect,
    buf: &mut Buffer,
) {
    if area.is_empty() {
        return;
    }

    let rows = row::current(cx, times);
    let inner = Panel::inner(area);
    let grid = Grid::fit(&rows, theme, layouts(cx, times.is_some()), inner.width.into());
    let shown = usize::from(inner.height).saturating_sub(1).max(1);
    let first = selected.unwrap_or(0).saturating_sub(shown - 1);
    let summary = summary(&rows, &grid, shown, theme);
    Panel::new("Members").summary(summary).active(selected.is_some()).draw(theme, area, buf);

    let width = inner.width + u16::from(grid.has(Column::Response));
    let mut writer = RowWriter::new(Rect { width, ..inner }, buf);
    writer.line(grid.header(theme));
    for (index, row) in rows.iter().enumerate().skip(first).take(shown) {
        if index < cx.run.nodes.len() {
            cx.add_target(writer.next_row(), Target::Node(index));
        }
        writer.line(grid.line(|column| match (column, grid.cell(cx, column, row, theme)) {
            (Column::Id | Column::Name, cell) if selected == Some(index) => {
                Span::styled(cell.to_string(), theme.accent).into()
            }
            (_, cell) => cell,
        }));
    }

    if let Some(index) = selected
        && inner.height > 1
    {
        let padding = Rect::new(area.x + 1, inner.y + 1 + cells(index - first), 1, 1);
        RowWriter::new(padding, buf).line(Span::styled("▸", theme.accent));
    }
}

/// What a table with `shown` rows leaves out, for the panel's lower edge.
fn summary(rows: &[Row], grid: &Grid, shown: usize, theme: &Theme) -> String {
    if shown < rows.len() {
        return format!("{shown} of {}{}", rows.len(), theme.key_hint("; t shows all"));
    }

    let entries: Vec<_> = rows.iter().filter_map(|row| row.member.entry.clone()).collect();
    let shows_clients = grid.has(Column::ClientUrls) || grid.has(Column::ClientAddresses);
    if shows_clients || entries.is_empty() {
        return String::new();
    }

    let shows_peers = grid.has(Column::PeerUrls) || grid.has(Column::PeerAddresses);
    match client_note(&entries) {
        Some(note) if shows_peers => note,
        _ => theme.key_hint("t shows all addresses").to_owned(),
    }
}

/// A table of the columns that only a wide panel has.
pub(crate) fn readings(
    cx: &Context,
    times: &ResponseTimes,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    use Column as C;
    let rows = row::current(cx, Some(times));
    let layout = |limit| ([&[C::Name], C::READINGS, &[C::Response]].concat(), limit);
    // Unlike the panel, these lines cannot reach into the padding.
    let grid = Grid::fit(&rows, theme, (4..64).rev().map(layout), width.saturating_sub(1));

    let line = |row| grid.line(|column| grid.cell(cx, column, row, theme));
    std::iter::once(grid.header(theme)).chain(rows.iter().map(line)).collect()
}

/// The columns of a table, each with its width.
#[derive(Default)]
struct Grid {
    columns: Vec<(Column, usize)>,
    name_limit: usize,
    gap: usize,
}

impl Grid {
    /// Takes the first of `layouts` that fits, or else the last.
    fn fit(
        rows: &[Row],
        theme: &Theme,
        layouts: impl Iterator<Item = Layout>,
        available: usize,
    ) -> Self {
        // A narrow panel tries many layouts, so each column is measured only once.
        let mut widths = BTreeMap::from([(Column::Response, response::WIDTH)]);
        let measure = |column: Column| {
            let cells = rows.iter().map(|row| column.cell(row, theme).width());
            cells.fold(column.title().len(), usize::max)
        };

        let mut grid = Self::default();
        for (columns, name_limit) in layouts {
            // The response may reach into the panel's padding, which it needs at 120 columns.
            let padding = usize::from(columns.contains(&Column::Response));
            let with_width = |column| {
                let width = *widths.entry(column).or_insert_with(|| measure(column));
                (column, if column == Column::Name { width.min(name_limit) } else { width })
            };
            let columns: Vec<_> = columns.into_iter().map(with_width).collect();
            let used: usize = columns.iter().map(|(_, width)| width).sum();
            let gaps = columns.len() - 1;
            let gap = (available.saturating_sub(used) / gaps).clamp(MIN_GAP, MAX_GAP);
            grid = Self { columns, name_limit, gap };
            if used + MIN_GAP * gaps <= available + padding {
                break;
            }
        }
        grid
    }

    fn has(&self, wanted: Column) -> bool {
        self.columns.iter().any(|(column, _)| *column == wanted)
    }

    fn cell(&self, cx: &Context, column: Column, row: &Row, theme: &Theme) -> Line<'static> {
        match column {
            Column::Name => names::of_node(cx, &row.member.name, self.name_limit).into(),
            _ => column.cell(row, theme),
        }
    }

    fn header(&self, theme: &Theme) -> Line<'static> {
        self.line(|column| theme.muted(column.title()).into())
    }

    fn line(&self, cell: impl Fn(Column) -> Line<'static>) -> Line<'static> {
        let mut line = Line::default();
        for (column, width) in &self.columns {
            let cell = cell(*column);
            let padding = Span::raw(" ".repeat(width.saturating_sub(cell.width())));
            if column.is_number() {
                line.push_span(padding);
                line.extend(cell);
            } else {
                line.extend(cell);
                line.push_span(padding);
            }
            line.push_span(" ".repeat(self.gap));
        }
        line
    }
}
