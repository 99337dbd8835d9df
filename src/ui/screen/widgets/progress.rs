//! Lays out a run in progress: its steps or changes, the selected node, the lesson and the cluster.

use ratatui::{buffer::Buffer, layout::Rect, text::Line};

use super::{
    activity, change_list, cluster_panel, history,
    layout::{split_bottom, split_right, split_top},
    lesson, member_table,
    panel::{FRAME_ROWS, Panel},
    quorum,
    row_writer::RowWriter,
    script, step_panels,
    theme::Theme,
};
use crate::{
    event::{Step, words::list},
    logic::{
        run_view::cluster::{ClusterHealth, ClusterState},
        steps::OperationKind,
        training::lesson::Block,
    },
    ui::screen::Context,
};

/// From this height on, in rows, the commands get a panel too.
const MIN_TALL_HEIGHT: u16 = 28;
/// The height of a lesson's first sentences in their panel, in rows.
const SHORT_LESSON_ROWS: u16 = 5;
/// The minimum height of the selected node's panel, in rows.
const MIN_ACTIVITY_ROWS: u16 = 5;
/// The height of the commands' panel, which stays the same from task to task.
const COMMAND_ROWS: u16 = 8;
/// The explanation shown during a rolling change, whose steps have no lessons of their own, except
/// for Members and Verify.
const ROLLING_CHANGE: [Block<'static>; 1] = [Block::Text(
    "Members change one at a time. Each stops only while the others can spare it. A restarted member \
     has to serve before the next one stops, and the leader is last. If the run is interrupted, \
     the same command continues it.",
)];

/// The explanation shown while an existing cluster is checked, where a setup's lessons do not
/// apply.
const RECHECK: [Block<'static>; 1] =
    [Block::Text("The machines may have changed, so quorate reads them again.")];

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
    let rows = step_panels::rows(cx).min(area.height.saturating_sub(MIN_ACTIVITY_ROWS));
    let (panels, rest) = split_top(area, rows);
    step_panels::draw(cx, theme, focus, panels, buf);
    let has_table = is_tall(area) && cx.earlier_cluster().is_some();
    let (table, rest) = split_top(rest, if has_table { member_table::live::height(cx) } else { 0 });
    member_table::live::draw(cx, theme, None, table, buf);
    if is_tall(area) {
        return draw_details(cx, theme, step, rest, buf);
    }
    let (main, side) =
        split_right(rest, if has_picture(cx, step) { side_width(area.width) } else { 0 });
    let has_room = main.height >= MIN_ACTIVITY_ROWS + SHORT_LESSON_ROWS;
    let (node, why) = split_bottom(main, if has_room { SHORT_LESSON_ROWS } else { 0 });
    activity::draw(cx, theme, node, buf);
    draw_lesson(cx, theme, step, why, buf);
    cluster_panel::draw(cx, theme, side, buf);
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
    let table_rows = member_table::live::height(cx);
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
    member_table::live::draw(cx, theme, None, table, buf);
    let (node, changes) = split_right(rest, side);
    history::draw(cx, theme, changes, buf);
    draw_node(cx, theme, node, buf);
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

/// The panels of a tall window.
fn draw_details(cx: &Context, theme: &Theme, step: Step, area: Rect, buf: &mut Buffer) {
    let (main, side) = split_right(area, side_width(area.width));
    let picture_rows = cluster_panel::rows(side.width).min(side.height * 3 / 5);
    let (picture, why) = split_top(side, if has_picture(cx, step) { picture_rows } else { 0 });
    cluster_panel::draw(cx, theme, picture, buf);
    draw_lesson(cx, theme, step, why, buf);
    draw_node(cx, theme, main, buf);
}

/// The selected node's tasks, above the commands of the current one.
fn draw_node(cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let rows = COMMAND_ROWS.min(area.height / 2);
    let task = if rows > FRAME_ROWS { activity::selected_task(cx) } else { None };
    let (tasks, commands) = split_bottom(area, if task.is_some() { rows } else { 0 });
    activity::draw(cx, theme, tasks, buf);
    if let Some(task) = task {
        script::draw_task(task, theme, commands, buf);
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
    let purpose = if cx.earlier_cluster().is_some() {
        RECHECK.into()
    } else if is_rolling(cx, step) {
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
