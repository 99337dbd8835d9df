//! The way to the quorum in a setup by hand: a note that counts the members, and the cluster's
//! picture.

use ratatui::{layout::Rect, text::Line};

use super::{ByHand, advice::wrapped, layout::Areas};
use crate::{
    logic::{
        run_view::{cluster::MemberState, node_steps::StepState},
        script::Step,
        training::checklist::{quorum_note, start_note},
    },
    ui::screen::{
        frame::Context,
        kit::{Theme, layout::split_bottom, panel::FRAME_ROWS, text::cells},
        lab::{LabState, predictions},
        run::widgets::cluster_panel,
    },
};

/// The height at which the picture has room for its lines, in rows.
const MIN_PICTURE_ROWS: u16 = 7;

/// What this node's start means for the quorum, and where to continue. Without `has_room`, a node
/// that has yet to start gets a note only once there is a quorum.
pub(super) fn note(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    width: usize,
    has_room: bool,
) -> Vec<Line<'static>> {
    let Some(state) = page.step_state(cx).filter(|_| page.step() == Some(Step::Start)) else {
        return Vec::new();
    };
    if predictions::awaits_answer(cx, lab, Step::Start) {
        return Vec::new();
    }

    let run = &cx.run;
    let cluster = cx.cluster();
    let leader = cluster.leader().map(|index| cluster.members[index].name.as_str());
    let is_waiting = state == StepState::WaitsForQuorum;

    let mut lines = Vec::new();
    if let Some(note) = quorum_note(cluster.count(MemberState::Up), run.nodes.len(), leader) {
        lines = wrapped(&note, theme.good.patch(theme.strong), width);
    } else if (is_waiting || (has_room && state == StepState::Open))
        && let Some(note) =
            start_note(run.waiting_members(), run.started_members(), run.nodes.len(), is_waiting)
    {
        lines = wrapped(&note, theme.plain, width);
    }
    if let Some((number, node)) = page.next_node(cx).filter(|_| !page.is_replay()) {
        lines.extend(wrapped(&format!("Next: Ctrl-Y {number} opens {node}."), theme.strong, width));
    }
    lines
}

/// Divides the checklist's area, whose text has `text_rows`, between that text and the picture. The
/// picture is empty until the first start is near, and if it does not fit.
pub(super) fn split(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    areas: Areas,
    text_rows: usize,
) -> (Rect, Rect) {
    let area = areas.checklist;
    let is_starting = page.step() == Some(Step::Start) || cx.run.started_members() > 0;
    let is_wanted =
        areas.is_side_by_side() && is_starting && !predictions::awaits_answer(cx, lab, Step::Start);

    let spare = area.height.saturating_sub(cells(text_rows) + FRAME_ROWS);
    let rows = cluster_panel::rows(area.width).min(spare);
    split_bottom(area, if is_wanted && rows >= MIN_PICTURE_ROWS { rows } else { 0 })
}
