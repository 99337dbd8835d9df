//! The members as etcd lists them, each with its state now. A wider panel has more columns.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use super::client_note;
use crate::{
    base::units,
    event::{observation::KnownMember, table::predicted},
    logic::run_view::cluster::{Member, MemberState, Role},
    ui::screen::{
        Context,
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
    Role,
    /// Names only the leader.
    Leader,
    Version,
    Database,
    Revision,
    Read,
}

/// The sets of columns, the fullest first.
fn layouts(has_readings: bool) -> impl Iterator<Item = Vec<Column>> {
    use Column as C;
    let name = C::Name(usize::MAX);
    let extras = [C::Version, C::Database, C::Revision, C::Read];
    let known_extras = if has_readings { extras.len() } else { 2 };
    let with_extras = move |count: usize| {
        let mut columns = vec![C::Id, C::Status, name, C::PeerUrls, C::ClientUrls, C::Role];
        columns.extend(extras.into_iter().take(count));
        columns
    };
    let narrow = [(C::PeerUrls, C::Role), (C::PeerUrls, C::Leader), (C::PeerAddresses, C::Role)];
    let short_names = |widths: std::ops::Range<usize>| widths.rev().map(C::Name);
    (0..=known_extras)
        .rev()
        .map(with_extras)
        .chain(narrow.map(|(peer, role)| vec![C::Id, C::Status, name, peer, role]))
        .chain(
            short_names(12..64)
                .map(|name| vec![C::Id, C::Status, name, C::PeerAddresses, C::Leader]),
        )
        .chain(short_names(4..64).map(|name| vec![C::Id, C::Status, name, C::Leader]))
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
    let (inner, available) = (Panel::inner(area), usize::from(Panel::inner(area).width));
    let mut measured: Vec<(Column, usize)> = Vec::new();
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
    let used = |columns: &[(Column, usize)]| columns.iter().map(|(_, width)| width).sum::<usize>();
    let mut columns = Vec::new();
    for layout in layouts(live::has_vitals(cx)) {
        columns = layout.into_iter().map(|column| (column, width_of(column))).collect();
        if used(&columns) + GAP.0 * (columns.len() - 1) <= available {
            break;
        }
    }
    let gap = available.saturating_sub(used(&columns)) / (columns.len() - 1);
    let row = |cell: &dyn Fn(Column) -> Line<'static>| {
        let mut line = Line::default();
        for (column, width) in &columns {
            let cell = cell(*column);
            let padding = Span::raw(" ".repeat(width.saturating_sub(cell.width())));
            let (before, after) =
                if column.is_number() { (Some(padding), None) } else { (None, Some(padding)) };
            line.extend(before.into_iter().chain(cell).chain(after));
            line.push_span(" ".repeat(gap.clamp(GAP.0, GAP.1)));
        }
        line
    };

    let rows = usize::from(inner.height).saturating_sub(1).max(1);
    let first = selected.unwrap_or(0).saturating_sub(rows - 1);
    let has = |wanted| columns.iter().any(|(column, _)| *column == wanted);
    let entries: Vec<_> = members.iter().filter_map(|member| member.entry.clone()).collect();
    let summary = match client_note(&entries) {
        _ if rows < members.len() => {
            format!("{rows} of {}{}", members.len(), theme.key_hint("; t shows all"))
        }
        _ if has(Column::ClientUrls) || entries.is_empty() => String::new(),
        Some(note) if has(Column::PeerUrls) || has(Column::PeerAddresses) => note,
        _ => theme.key_hint("t shows all addresses").to_owned(),
    };
    let mut writer =
        Panel::new("Members").summary(summary).active(selected.is_some()).draw(theme, area, buf);
    writer.line(row(&|column| theme.muted(column.title()).into()));
    for (index, member) in members.iter().enumerate().skip(first).take(rows) {
        if index < cx.run.nodes.len() {
            cx.add_target(writer.next_row(), Target::Node(index));
        }
        writer.line(row(&|column| match column {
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
            Self::ClientUrls => "CLIENT ADDRS",
            Self::Role | Self::Leader => "ROLE",
            Self::Version => "ETCD",
            Self::Database => "DB SIZE",
            Self::Revision => "REVISION",
            Self::Read => "READ",
        }
    }

    fn is_number(self) -> bool {
        matches!(self, Self::Database | Self::Revision | Self::Read)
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
            Self::Role | Self::Leader => Some(match member.role {
                Some(Role::Leader) => Span::styled("leader", theme.leader).into(),
                Some(Role::Follower) if self == Self::Role => theme.muted("follower").into(),
                _ => Line::default(),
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
            Self::Read => {
                readings().and_then(|readings| readings.read_us).map(|us| units::millis(us).into())
            }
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
