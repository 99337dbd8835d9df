//! The rows of a drill's members: each one's state, term and commit index.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::{
    cluster::MemberName,
    ui::screen::{
        frame::{Context, names},
        kit::{RowWriter, Theme, text},
        run::polls,
    },
};

const HEADING: &str = "TERM COMMITTED";
const INDEX_WIDTH: usize = " COMMITTED".len();
/// Names are shortened to leave this many cells for a short state and a short term.
const MIN_STATE_WIDTH: usize = " ◐ was leader 22".len() - 2;
const MIN_NAME_WIDTH: usize = 4;

pub(super) struct Row<'a> {
    pub(super) node: &'a MemberName,
    /// A symbol and a label.
    pub(super) state: [Span<'static>; 2],
    /// Follows the state, if there is room.
    pub(super) note: String,
    /// The member is not receiving the latest writes.
    pub(super) is_behind: bool,
}

/// The heading is left out if the members need all rows.
pub(super) fn write(cx: &Context, rows: Vec<Row<'_>>, theme: &Theme, writer: &mut RowWriter<'_>) {
    let width = writer.width();
    if writer.rows_left() > rows.len() {
        writer.line(theme.muted(text::align_right(HEADING, width)));
    }

    let longest = cx.run.nodes.iter().map(|node| text::width(node.plan.name.as_str())).max();
    let room = width.saturating_sub(MIN_STATE_WIDTH + INDEX_WIDTH).max(MIN_NAME_WIDTH);
    let name_width = longest.unwrap_or_default().min(room);
    for row in rows {
        let name = names::of_node(cx, row.node.as_str(), name_width);
        let mut line = Line::from(text::pad_to_width(&name, name_width + 1));

        let [term, index] = figures(cx, row.node).map(|n| n.map_or_default(|n| n.to_string()));
        let before_term = width.saturating_sub(term.len() + INDEX_WIDTH);
        let [symbol, label] = row.state;
        line.push_span(symbol);
        let room = before_term.saturating_sub(line.width() + 1);
        line.push_span(Span::styled(text::fit(&label.content, room), label.style));
        if line.width() + text::width(&row.note) < before_term {
            line.push_span(theme.muted(row.note));
        }

        line.push_span(" ".repeat(before_term.saturating_sub(line.width())) + &term);
        let style = if row.is_behind { theme.warn } else { Style::new() };
        line.push_span(Span::styled(text::align_right(&index, INDEX_WIDTH), style));
        writer.line(line);
    }
}

/// The term and the commit index in the member's last answer: to the drill, or else to a poll.
fn figures(cx: &Context, node: &MemberName) -> [Option<u64>; 2] {
    match cx.run.drill.as_ref().and_then(|drill| drill.member(node)) {
        // No member is ever in term 0, which stands for one that has not answered.
        Some(seen) if seen.term > 0 => [Some(seen.term), seen.committed],
        // A log has only the polls that found another state, so their figures may be old.
        _ if cx.is_recorded() => [None, None],
        _ => {
            let answer =
                polls::member(cx, node.as_str()).and_then(|seen| seen.response.as_ref().ok());
            answer.map_or_default(|answer| [answer.term, answer.raft_index])
        }
    }
}
