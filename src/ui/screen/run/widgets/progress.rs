//! Lays out a run in progress: its steps or changes, the selected node, the lesson and the cluster.

use ratatui::{
    buffer::Buffer,
    layout::{Margin, Rect},
    text::Line,
};

use super::{
    activity::{self, Above},
    change_list, cluster_panel, history, lesson, member_table, quorum, step_panels, step_words,
};
use crate::{
    base::words::list,
    logic::{
        run_view::cluster::{ClusterHealth, ClusterState},
        script::Step,
        steps::OperationKind,
        training::lesson::Block,
    },
    ui::screen::{
        frame::Context,
        kit::{
            Panel, RowWriter, Theme,
            layout::{HEADER_ROWS, split_bottom, split_right, split_top},
            panel::FRAME_ROWS,
        },
    },
};

/// From this height on, in rows, the member table gets a panel too.
const MIN_TALL_HEIGHT: u16 = 28;
/// The height of a lesson's first sentences in their panel, in rows.
const SHORT_LESSON_ROWS: u16 = 5;
/// The minimum height of the selected node's panel, in rows.
const MIN_ACTIVITY_ROWS: u16 = 5;
/// The step panels grow only while the panels below them keep this height.
const ROOMY_ACTIVITY_ROWS: u16 = 10;
/// The smallest page on which a node gets more than one row.
const MIN_ROOMY_WIDTH: u16 = 100;
const MIN_ROOMY_HEIGHT: u16 = 24;
/// From this height on, the headline has a blank row on each side.
const MIN_SPACED_HEIGHT: u16 = 19;
/// The explanation shown during a rolling change, whose steps have no lessons of their own, except
/// for Members and Verify.
const ROLLING_CHANGE: [Block<'static>; 1] = [Block::Text(
    "Members change one at a time. Each stops only while the others can spare it. A restarted member \
     has to serve before the next one stops, and the leader is last. If the run is interrupted, \
     the same command continues it.",
)];

/// The width of the right column, with the picture.
pub(crate) fn side_width(width: u16) -> u16 {
    (width * 7 / 20).clamp(24, 66)
}

pub(crate) fn is_tall(area: Rect) -> bool {
    area.height >= MIN_TALL_HEIGHT
}

/// Whether the cluster's picture has something to show. In a setup, no member runs before Start.
pub(crate) fn has_picture(cx: &Context, step: Step) -> bool {
    step >= Step::Start || cx.run.was_running || cx.earlier_cluster().is_some()
}

/// The setup's four panels, with the details below them. `step` is the step to explain.
pub(crate) fn draw_setup(
    cx: &Context,
    theme: &Theme,
    step: Step,
    focus: Option<Step>,
    area: Rect,
    buf: &mut Buffer,
) {
    let is_roomy = area.width >= MIN_ROOMY_WIDTH && area.height >= MIN_ROOMY_HEIGHT;
    let has_table = is_tall(area) && cx.earlier_cluster().is_some();
    let table_rows = if has_table { member_table::height(cx) } else { 0 };
    let below_headline = draw_headline(cx, theme, step, area, buf);
    let (page, _) = split_bottom(below_headline, is_roomy.into());

    let rows = if is_roomy {
        step_panels::rows_within(cx, page.height.saturating_sub(table_rows + ROOMY_ACTIVITY_ROWS))
    } else {
        step_panels::rows(cx)
    };
    let (panels, rest) = split_top(page, rows.min(page.height.saturating_sub(MIN_ACTIVITY_ROWS)));
    step_panels::draw(cx, theme, focus, panels, buf);

    let (table, rest) = split_top(rest.inner(Margin::new(1, 0)), table_rows);
    member_table::draw(cx, None, theme, None, table, buf);

    let shows_picture = has_picture(cx, step) || (is_roomy && step != Step::Preflight);
    let picture_width = if shows_picture { step_panels::last_two_width(cx, panels) } else { 0 };
    let (node, picture) = split_right(rest, picture_width);
    let above =
        if panels.height > step_panels::rows(cx) { Above::BarAndActivity } else { Above::Bar };
    activity::draw_below(above, cx, theme, node, buf);
    cluster_panel::draw(cx, theme, picture, buf);
}

/// Returns the area below the headline. A prediction above the page takes the headline's place.
fn draw_headline(cx: &Context, theme: &Theme, step: Step, area: Rect, buf: &mut Buffer) -> Rect {
    if area.y > HEADER_ROWS {
        return area;
    }

    let blank_rows = u16::from(area.height >= MIN_SPACED_HEIGHT);
    let (top, rest) = split_top(area, 1 + 2 * blank_rows);
    RowWriter::new(top.inner(Margin::new(1, blank_rows)), buf)
        .line(step_words::headline(cx, step, theme));
    rest
}

/// The numbered changes to an existing cluster, beside its picture.
pub(crate) fn draw_changes(cx: &Context, theme: &Theme, step: Step, area: Rect, buf: &mut Buffer) {
    let (headline, area) = split_top(area, 1);
    RowWriter::new(headline, buf).put(1, describe_cluster(&cx.cluster(), theme));
    if is_tall(area) {
        return draw_tall_changes(cx, theme, step, area, buf);
    }

    let (main, side) = split_right(area, side_width(area.width));
    let wanted = change_list::rows(cx, theme, main.width);
    let rows = wanted.clamp(11, 13).min(area.height.saturating_sub(MIN_ACTIVITY_ROWS));
    let (list, node) = split_top(main, rows);
    let (picture, why) = split_top(side, rows);

    change_list::draw(cx, theme, list, buf);
    cluster_panel::draw(cx, theme, picture, buf);
    activity::draw(cx, theme, node, buf);
    draw_lesson(cx, theme, step, why, buf);
}

/// The changes and their reason beside the picture, the member table, and the selected node.
fn draw_tall_changes(cx: &Context, theme: &Theme, step: Step, area: Rect, buf: &mut Buffer) {
    let side = side_width(area.width);
    let table_rows = member_table::height(cx);
    let list_rows = change_list::rows(cx, theme, area.width - side);
    let top_rows = (list_rows + SHORT_LESSON_ROWS).max(cluster_panel::rows(side));
    let max_rows = area.height.saturating_sub(table_rows + MIN_ACTIVITY_ROWS + 3);
    let (top, rest) = split_top(area, top_rows.min(max_rows));

    let (main, picture) = split_right(top, side);
    let has_lesson = main.height >= list_rows + SHORT_LESSON_ROWS;
    let (list, why) = split_top(main, if has_lesson { list_rows } else { main.height });
    change_list::draw(cx, theme, list, buf);
    draw_lesson(cx, theme, step, why, buf);
    cluster_panel::draw(cx, theme, picture, buf);

    let (table, rest) = split_top(rest, table_rows);
    member_table::draw(cx, None, theme, None, table, buf);

    let (node, changes) = split_right(rest, side);
    history::draw(cx, theme, None, changes, buf);
    activity::draw(cx, theme, node, buf);
}

/// How many members are up during a change, and what that means for clients.
pub(crate) fn describe_cluster(cluster: &ClusterState, theme: &Theme) -> Line<'static> {
    let voters = cluster.voters().count();
    let count = format!("{} of {voters} members up.", cluster.up());
    let meaning = quorum::meaning(cluster);
    match cluster.health {
        ClusterHealth::Unknown => theme.headline(theme.running(), "Checking the members.", ""),
        ClusterHealth::Healthy => theme.headline(theme.ok(), &count, "There is a quorum."),
        ClusterHealth::Degraded if cluster.up() == voters && voters < cluster.members.len() => {
            let others = cluster.members.iter().filter(|member| !member.is_voter);
            let others: Vec<_> = others.map(|member| &member.name).collect();
            let verb = if others.len() == 1 { "has" } else { "have" };
            let note = format!("{} {verb} no vote at the moment.", list(&others));
            theme.headline(theme.warning(), "The voting members are up.", &note)
        }
        ClusterHealth::Degraded => theme.headline(theme.warning(), &count, meaning),
        ClusterHealth::NoQuorum | ClusterHealth::NoWrites => {
            theme.headline(theme.error(), &count, meaning)
        }
        ClusterHealth::NotStarted | ClusterHealth::Forming => {
            theme.headline(theme.running(), &count, meaning)
        }
    }
}

/// The step to explain while an existing cluster changes.
pub(crate) fn step_of_change(cx: &Context) -> Step {
    // A joining member also goes through Configure and Start, but the Members lesson explains the
    // whole join.
    if cx.cluster().members.get(cx.node).is_some_and(|member| !member.is_voter) {
        return Step::Members;
    }
    let task = activity::selected_task(cx).map(|task| task.plan.id.step);
    task.or_else(|| cx.selected()?.step).unwrap_or(Step::Members)
}

fn draw_lesson(cx: &Context, theme: &Theme, step: Step, area: Rect, buf: &mut Buffer) {
    let purpose = if is_rolling(cx, step) {
        ROLLING_CHANGE.into()
    } else {
        lesson::current(cx, step).purpose
    };
    let rows = usize::from(area.height.saturating_sub(FRAME_ROWS));
    let mut writer = Panel::new("Why").summary(theme.key_hint("w: more")).draw(theme, area, buf);
    for line in lesson::first_sentences(&purpose, theme, writer.width(), rows) {
        writer.line(line);
    }
}

fn is_rolling(cx: &Context, step: Step) -> bool {
    !cx.run.changes.is_empty()
        && !lesson::is_rebuild(cx)
        && cx.run.operation_kind() != OperationKind::EnableTls
        && !matches!(step, Step::Members | Step::Verify)
}
