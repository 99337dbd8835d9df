//! The members as etcd lists them, each with its state now. A wider panel has more columns.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use super::{client_note, response};
use crate::{
    base::units,
    event::{observation::KnownMember, table::predicted},
    logic::run_view::cluster::{Member, MemberState, Role},
    ui::screen::{
        cluster::live,
        frame::{Context, PageId, mouse::Target, names},
        kit::{
            panel::{FRAME_ROWS, Panel},
            row_writer::RowWriter,
            text::cells,
            theme::Theme,
        },
        run::widgets::picture,
    },
};

/// The minimum gap between two columns, in cells.
const MIN_GAP: usize = 2;
const MAX_GAP: usize = 10;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Column {
    Id,
    Status,
    /// With its maximum width.
    Name(usize),
    PeerUrls,
    /// The peer URLs without their scheme.
    PeerAddresses,
    ClientUrls,
    /// The client URLs without their scheme.
    ClientAddresses,
    Role,
    Version,
    Database,
    Revision,
    Response,
}

/// The sets of columns, the fullest first.
fn layouts(cx: &Context) -> impl Iterator<Item = Vec<Column>> {
    use Column as C;
    let name = C::Name(usize::MAX);
    let listed = [C::Id, C::Status, name, C::PeerUrls, C::ClientUrls, C::Role];
    let extras = [C::Version, C::Database, C::Revision];
    let known_extras = if live::has_vitals(cx) { extras.len() } else { 2 };
    let with_extras = |count| listed.into_iter().chain(extras.into_iter().take(count)).collect();
    let mut wide: Vec<Vec<Column>> = (0..=known_extras).rev().map(with_extras).collect();

    if cx.page == PageId::Cluster {
        wide.push(vec![C::Id, C::Status, name, C::PeerAddresses, C::ClientAddresses, C::Role]);
        wide.push(vec![C::Id, C::Status, name, C::PeerUrls, C::Role]);
        for columns in &mut wide {
            columns.push(C::Response);
        }
    }

    let narrow = [C::PeerUrls, C::PeerAddresses];
    let short_names = |widths: std::ops::Range<usize>| widths.rev().map(C::Name);
    wide.into_iter()
        .chain(narrow.map(|peer| vec![C::Id, C::Status, name, peer, C::Role]))
        .chain(
            short_names(12..64).map(|name| vec![C::Id, C::Status, name, C::PeerAddresses, C::Role]),
        )
        .chain(short_names(4..64).map(|name| vec![C::Id, C::Status, name, C::Role]))
}

/// The rows of a panel that shows every member.
pub(crate) fn height(cx: &Context) -> u16 {
    cells(cx.cluster().members.len()).saturating_add(1 + FRAME_ROWS)
}

/// `selected` is the index of the row that has the pointer.
pub(crate) fn draw(
    cx: &Context,
    theme: &Theme,
    selected: Option<usize>,
    area: Rect,
    buf: &mut Buffer,
) {
    if area.is_empty() {
        return;
    }

    let mut members = cx.cluster().members;
    for member in members.iter_mut().filter(|member| member.entry.is_none()) {
        member.entry = planned_entry(cx, member);
    }
    let inner = Panel::inner(area);
    let grid = Grid::fit(cx, theme, &members, layouts(cx), inner.width.into());

    let rows = usize::from(inner.height).saturating_sub(1).max(1);
    let first = selected.unwrap_or(0).saturating_sub(rows - 1);
    let summary = summary(&members, &grid, rows, theme);
    Panel::new("Members").summary(summary).active(selected.is_some()).draw(theme, area, buf);

    let width = inner.width + u16::from(grid.has(Column::Response));
    let mut writer = RowWriter::new(Rect { width, ..inner }, buf);
    writer.line(grid.header(theme));
    for (index, member) in members.iter().enumerate().skip(first).take(rows) {
        if index < cx.run.nodes.len() {
            cx.add_target(writer.next_row(), Target::Node(index));
        }
        writer.line(grid.row(|column| match column {
            Column::Id | Column::Name(_) if selected == Some(index) => {
                Span::styled(column.cell(cx, member, theme).to_string(), theme.accent).into()
            }
            _ => column.cell(cx, member, theme),
        }));
    }

    if let Some(index) = selected
        && inner.height > 1
    {
        let padding = Rect::new(area.x + 1, inner.y + 1 + cells(index - first), 1, 1);
        RowWriter::new(padding, buf).line(Span::styled("▸", theme.accent));
    }
}

/// What a table with this many `rows` leaves out, for the panel's lower edge.
fn summary(members: &[Member], grid: &Grid, rows: usize, theme: &Theme) -> String {
    if rows < members.len() {
        return format!("{rows} of {}{}", members.len(), theme.key_hint("; t shows all"));
    }

    let entries: Vec<_> = members.iter().filter_map(|member| member.entry.clone()).collect();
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
pub(crate) fn readings(cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    use Column as C;
    let members = cx.cluster().members;
    let layout = |limit| vec![C::Name(limit), C::Version, C::Database, C::Revision, C::Response];
    // Unlike the panel, these lines cannot reach into the padding.
    let grid = Grid::fit(cx, theme, &members, (4..64).rev().map(layout), width.saturating_sub(1));

    let mut lines = vec![grid.header(theme)];
    lines.extend(members.iter().map(|member| grid.row(|column| column.cell(cx, member, theme))));
    lines
}

/// The columns of a table, each with its width.
struct Grid {
    columns: Vec<(Column, usize)>,
    gap: usize,
}

impl Grid {
    /// Takes the first of `layouts` that fits, or else the last.
    fn fit(
        cx: &Context,
        theme: &Theme,
        members: &[Member],
        layouts: impl Iterator<Item = Vec<Column>>,
        available: usize,
    ) -> Self {
        let mut widths = ColumnWidths::new(cx, theme, members);
        let used =
            |columns: &[(Column, usize)]| columns.iter().map(|(_, width)| width).sum::<usize>();

        let mut columns = Vec::new();
        for layout in layouts {
            // The response may reach into the panel's padding, which it needs at 120 columns.
            let padding = usize::from(layout.contains(&Column::Response));
            columns = layout.into_iter().map(|column| (column, widths.of(column))).collect();
            if used(&columns) + MIN_GAP * (columns.len() - 1) <= available + padding {
                break;
            }
        }

        let gap = available.saturating_sub(used(&columns)) / (columns.len() - 1);
        Self { columns, gap: gap.clamp(MIN_GAP, MAX_GAP) }
    }

    fn has(&self, wanted: Column) -> bool {
        self.columns.iter().any(|(column, _)| *column == wanted)
    }

    fn header(&self, theme: &Theme) -> Line<'static> {
        self.row(|column| theme.muted(column.title()).into())
    }

    fn row(&self, cell: impl Fn(Column) -> Line<'static>) -> Line<'static> {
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

/// Measures each column only once, because a narrow panel tries many layouts.
struct ColumnWidths<'a> {
    cx: &'a Context,
    theme: &'a Theme,
    members: &'a [Member],
    measured: Vec<(Column, usize)>,
}

impl<'a> ColumnWidths<'a> {
    fn new(cx: &'a Context, theme: &'a Theme, members: &'a [Member]) -> Self {
        Self { cx, theme, members, measured: vec![(Column::Response, response::WIDTH)] }
    }

    fn of(&mut self, column: Column) -> usize {
        match column {
            Column::Name(limit) => self.measure(Column::Name(usize::MAX)).min(limit),
            _ => self.measure(column),
        }
    }

    fn measure(&mut self, column: Column) -> usize {
        if let Some((_, width)) = self.measured.iter().find(|(measured, _)| *measured == column) {
            return *width;
        }

        let cells = self.members.iter().map(|member| column.cell(self.cx, member, self.theme));
        let width = cells.map(|cell| cell.width()).fold(column.title().len(), usize::max);
        self.measured.push((column, width));
        width
    }
}

/// The member list entry predicted from the cluster file, for use until etcd has reported one.
fn planned_entry(cx: &Context, member: &Member) -> Option<KnownMember> {
    let node = cx.run.nodes.iter().find(|node| node.plan.name.as_str() == member.name)?;
    predicted(&[(node.plan.name.clone(), node.plan.address, member.id?)]).pop()
}

impl Column {
    fn title(self) -> &'static str {
        match self {
            Self::Id => "ID",
            Self::Status => "STATUS",
            Self::Name(_) => "NAME",
            Self::PeerUrls | Self::PeerAddresses => "PEER ADDRS",
            Self::ClientUrls | Self::ClientAddresses => "CLIENT ADDRS",
            Self::Role => "ROLE",
            Self::Version => "ETCD",
            Self::Database => "DB SIZE",
            Self::Revision => "REVISION",
            Self::Response => "RESPONSE",
        }
    }

    fn is_number(self) -> bool {
        matches!(self, Self::Database | Self::Revision)
    }

    fn cell(self, cx: &Context, member: &Member, theme: &Theme) -> Line<'static> {
        let entry = member.entry.as_ref();
        let cell = match self {
            Self::Id => member.id.map(|id| theme.muted(id.to_string()).into()),
            Self::Status => {
                let (symbol, style) = picture::state_look(member.state, theme);
                Some(Span::styled(format!("{symbol} {}", member.state.label()), style).into())
            }
            Self::Name(limit) => Some(names::of_node(cx, &member.name, limit).into()),
            Self::PeerUrls => entry.and_then(|entry| urls(&entry.peer_urls, true, theme)),
            Self::PeerAddresses => entry.and_then(|entry| urls(&entry.peer_urls, false, theme)),
            Self::ClientUrls => entry.and_then(|entry| urls(&entry.client_urls, true, theme)),
            Self::ClientAddresses => entry.and_then(|entry| urls(&entry.client_urls, false, theme)),
            Self::Role => Some(match member.role {
                Some(Role::Leader) => Span::styled("leader", theme.leader).into(),
                Some(Role::Follower) => theme.muted("follower").into(),
                None => Line::default(),
            }),

            // The other columns would be stale for a member that does not answer.
            _ if !answers(member) => None,
            Self::Version => {
                let reported = live::report(cx, &member.name).map(|seen| seen.version);
                let version = reported.or_else(|| cx.run.versions.get(&member.name).copied());
                version.map(|version| version.to_string().into())
            }
            Self::Database => {
                live::report(cx, &member.name).map(|seen| units::bytes(seen.db_bytes).into())
            }
            Self::Revision => {
                let status = live::member(cx, &member.name);
                let revision = status.and_then(|status| status.readings.revision);
                revision.map(|revision| revision.to_string().into())
            }
            Self::Response => response::cell(cx, &member.name, theme),
        };
        cell.unwrap_or_else(|| theme.muted("-").into())
    }
}

fn answers(member: &Member) -> bool {
    matches!(
        member.state,
        MemberState::Up | MemberState::Waiting | MemberState::Electing | MemberState::Learner
    )
}

/// The URLs, with only their hosts bright. `None` if there are none.
fn urls(urls: &[String], with_scheme: bool, theme: &Theme) -> Option<Line<'static>> {
    let mut line = Line::default();
    for url in urls {
        if !line.spans.is_empty() {
            line.push_span(theme.muted(","));
        }

        let mut address = url.as_str();
        if let Some((scheme, rest)) = url.split_once("://") {
            if with_scheme {
                line.push_span(theme.muted(format!("{scheme}://")));
            }
            address = rest;
        }

        match address.rsplit_once(':') {
            Some((host, port)) => {
                line.push_span(host.to_owned());
                line.push_span(theme.muted(format!(":{port}")));
            }
            None => line.push_span(address.to_owned()),
        }
    }
    (!urls.is_empty()).then_some(line)
}
