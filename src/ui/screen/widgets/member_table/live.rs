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
        Context, PageId,
        input::mouse::Target,
        live,
        widgets::{
            header::cells,
            names,
            panel::{FRAME_ROWS, Panel},
            picture,
            row_writer::RowWriter,
            theme::Theme,
        },
    },
};

/// The minimum and maximum gap between two columns, in cells.
const GAP: (usize, usize) = (2, 10);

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
    let has = |wanted| grid.columns.iter().any(|(column, _)| *column == wanted);
    let entries: Vec<_> = members.iter().filter_map(|member| member.entry.clone()).collect();
    let summary = match client_note(&entries) {
        _ if rows < members.len() => {
            format!("{rows} of {}{}", members.len(), theme.key_hint("; t shows all"))
        }
        _ if has(Column::ClientUrls) || has(Column::ClientAddresses) || entries.is_empty() => {
            String::new()
        }
        Some(note) if has(Column::PeerUrls) || has(Column::PeerAddresses) => note,
        _ => theme.key_hint("t shows all addresses").to_owned(),
    };
    Panel::new("Members").summary(summary).active(selected.is_some()).draw(theme, area, buf);

    let width = inner.width + u16::from(has(Column::Response));
    let mut writer = RowWriter::new(Rect { width, ..inner }, buf);
    writer.line(grid.row(|column| theme.muted(column.title()).into()));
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

/// A table of the columns that only a wide panel has.
pub(crate) fn readings(cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    use Column as C;
    let members = cx.cluster().members;
    let layout = |limit| vec![C::Name(limit), C::Version, C::Database, C::Revision, C::Response];
    // Unlike the panel, these lines cannot reach into the padding.
    let grid = Grid::fit(cx, theme, &members, (4..64).rev().map(layout), width.saturating_sub(1));

    let mut lines = vec![grid.row(|column| theme.muted(column.title()).into())];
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
        let mut measured = vec![(Column::Response, response::WIDTH)];
        let mut width_of = |column: Column| {
            let (whole, limit) = match column {
                Column::Name(limit) => (Column::Name(usize::MAX), limit),
                other => (other, usize::MAX),
            };
            let known = measured.iter().find(|(known, _)| *known == whole).map(|(_, width)| *width);
            let width = known.unwrap_or_else(|| {
                let widths = members.iter().map(|member| whole.cell(cx, member, theme).width());
                let width = widths.fold(whole.title().len(), usize::max);
                measured.push((whole, width));
                width
            });
            width.min(limit)
        };

        let used =
            |columns: &[(Column, usize)]| columns.iter().map(|(_, width)| width).sum::<usize>();
        let mut columns = Vec::new();
        for layout in layouts {
            // The response may reach into the panel's padding, which it needs at 120 columns.
            let padding = usize::from(layout.contains(&Column::Response));
            columns = layout.into_iter().map(|column| (column, width_of(column))).collect();
            if used(&columns) + GAP.0 * (columns.len() - 1) <= available + padding {
                break;
            }
        }

        let gap = available.saturating_sub(used(&columns)) / (columns.len() - 1);
        Self { columns, gap: gap.clamp(GAP.0, GAP.1) }
    }

    fn row(&self, cell: impl Fn(Column) -> Line<'static>) -> Line<'static> {
        let mut line = Line::default();
        for (column, width) in &self.columns {
            let cell = cell(*column);
            let padding = Span::raw(" ".repeat(width.saturating_sub(cell.width())));
            let (before, after) =
                if column.is_number() { (Some(padding), None) } else { (None, Some(padding)) };
            line.extend(before.into_iter().chain(cell).chain(after));
            line.push_span(" ".repeat(self.gap));
        }
        line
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
        let answers = matches!(
            member.state,
            MemberState::Up | MemberState::Waiting | MemberState::Electing | MemberState::Learner
        );
        let readings = || Some(live::member(cx, &member.name).filter(|_| answers)?.readings);
        let report = || live::report(cx, &member.name).filter(|_| answers);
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
            Self::Version => {
                let surveyed = || cx.run.versions.get(&member.name).copied().filter(|_| answers);
                let version = report().map(|seen| seen.version).or_else(surveyed);
                version.map(|version| version.to_string().into())
            }
            Self::Database => report().map(|seen| units::bytes(seen.db_bytes).into()),
            Self::Revision => {
                readings().and_then(|readings| readings.revision).map(|n| n.to_string().into())
            }
            Self::Response if answers => response::cell(cx, &member.name, theme),
            Self::Response => None,
        };
        cell.unwrap_or_else(|| theme.muted("-").into())
    }
}

/// The URLs, with only their hosts bright. `None` if there are none.
fn urls(urls: &[String], with_scheme: bool, theme: &Theme) -> Option<Line<'static>> {
    let mut line = Line::default();
    for url in urls {
        line.extend((!line.spans.is_empty()).then(|| theme.muted(",")));
        let (scheme, rest) = url.split_once("://").unzip();
        line.extend(
            scheme.filter(|_| with_scheme).map(|scheme| theme.muted(format!("{scheme}://"))),
        );
        let rest = rest.unwrap_or(url);
        let (host, port) = rest.rsplit_once(':').unzip();
        line.push_span(host.unwrap_or(rest).to_owned());
        line.extend(port.map(|port| theme.muted(format!(":{port}"))));
    }
    (!urls.is_empty()).then_some(line)
}
