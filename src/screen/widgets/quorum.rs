//! The quorum row: a dot for each member, the count, and what it means.

use ratatui::text::{Line, Span};

use super::{row_writer::RowWriter, text, theme::Theme};
use crate::{
    event::{Step, observation::NodeSeen, state::NodeState},
    record::change::VoterStatus,
    screen::Context,
};

pub(crate) fn draw(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    // A survey cannot tell a member that serves from one that keeps failing to start.
    if cx.run.changes.voters().is_empty() && cx.step() == Some(Step::Preflight) {
        return writer.line("   quorum   not checked yet");
    }
    let (members, count, meaning) =
        if cx.run.changes.voters().is_empty() { during_setup(cx) } else { of_existing_cluster(cx) };
    let mut line = Line::from("   quorum   ");
    for is_up in members {
        line.push_span(if is_up { Span::styled("● ", theme.good) } else { Span::raw("○ ") });
    }
    line.push_span(format!("  {count}"));
    if line.width() + text::width(meaning) < writer.width() {
        line.push_span(meaning);
    }
    writer.line(line);
}

fn of_existing_cluster(cx: &Context) -> (Vec<bool>, String, &'static str) {
    let changes = &cx.run.changes;
    let members = changes.voters().iter().map(|voter| changes.is_up(voter)).collect();
    let is_restarting = changes.voters().iter().any(|v| v.status == VoterStatus::Restarting);
    let meaning = match (changes.has_quorum(), is_restarting) {
        (true, true) => ". One is restarting.",
        (true, false) => ". There is a quorum.",
        (false, true) => ". Writes pause during the restart.",
        (false, false) => ". No quorum: writes fail.",
    };
    (members, changes.describe_count(), meaning)
}

fn during_setup(cx: &Context) -> (Vec<bool>, String, &'static str) {
    let (total, needed) = (cx.run.nodes.len(), cx.run.quorum());
    // A member that ran before this run is up until something shows otherwise.
    let was_up = |n: &NodeState| {
        let checked = n.quorum.is_some() || n.outcome(Step::Start).is_some();
        cx.run.was_running && !checked && n.seen.as_ref().is_some_and(NodeSeen::runs)
    };
    let members: Vec<_> = cx.run.nodes.iter().map(|n| n.up() || was_up(n)).collect();
    let up = members.iter().filter(|is_up| **is_up).count();
    let (count, with_needed) =
        (format!("{up} of {total} up"), format!("{up} of {total} up, {needed} needed"));
    match up {
        0 => (members, with_needed, ""),
        _ if up < needed => (members, with_needed, ". Not stuck: waiting for the others."),
        _ if up == total => (members, count, ""),
        _ if cx.run.was_running => (members, with_needed, ""),
        _ => (members, count, ": there is a quorum, so they can elect a leader"),
    }
}
