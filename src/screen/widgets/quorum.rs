//! The quorum row: a dot for each member, the count, and what it means.

use super::{picture, row_writer::RowWriter, text, theme::Theme};
use crate::{
    screen::Context,
    view::cluster::{ClusterHealth, ClusterState, MemberState},
};

pub(crate) fn draw(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
    let cluster = cx.cluster();
    let mut line = picture::dots(&cluster, theme);
    line.spans.insert(0, theme.muted("   quorum   "));
    line.push_span("  ");
    line.extend(picture::summary(&cluster, theme));
    let meaning = meaning(&cluster);
    if !meaning.is_empty() && line.width() + text::width(meaning) + 2 < writer.width() {
        line.push_span(format!(". {meaning}"));
    }
    writer.line(line);
}

/// What the count means for clients, as a sentence; empty if it speaks for itself.
pub(crate) fn meaning(cluster: &ClusterState) -> &'static str {
    let is_restarting = cluster.count(MemberState::Starting) > 0;
    match cluster.health {
        ClusterHealth::Forming if cluster.up() == 0 => "",
        ClusterHealth::Forming if cluster.up() < cluster.needed() => {
            "Not stuck: waiting for the others."
        }
        ClusterHealth::Forming => "There is a quorum, so they can elect a leader.",
        ClusterHealth::Degraded if is_restarting => "One is restarting.",
        ClusterHealth::Degraded | ClusterHealth::Healthy => "There is a quorum.",
        ClusterHealth::NoQuorum if is_restarting => "Writes pause during the restart.",
        ClusterHealth::NoQuorum => "No quorum: writes fail.",
        ClusterHealth::NoWrites => "Writes fail.",
        ClusterHealth::NotStarted | ClusterHealth::Unknown => "",
    }
}
