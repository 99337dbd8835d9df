//! What was verified about the cluster. A check mark needs evidence, and disappears at the first
//! fault.

use ratatui::text::Line;

use crate::{
    base::units,
    logic::{
        record::Intent,
        run_view::cluster::{ClusterHealth, ClusterState},
    },
    ui::screen::{
        frame::Context,
        kit::{Theme, text},
    },
};

/// Polls repeat only the first proof. From this age on, the panel shows how old the others are.
const RECENT_MS: u64 = 5 * 60_000;

pub(super) fn lines(cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let cluster = cx.cluster();
    if cluster.health != ClusterHealth::Healthy || cx.planned_fault().is_some() {
        return Vec::new();
    }

    let tick = |proof: String| Line::from(vec![theme.ok(), theme.muted(format!(" {proof}"))]);
    let mut lines: Vec<_> = leader(&cluster).map(tick).into_iter().collect();
    if !is_verdict_current(cx) {
        let key = theme.key_hint("; r checks");
        lines.push(theme.muted(format!("· not verified since the fault{key}")).into());
        return lines;
    }

    if cx.run.has_proved_data_equal {
        lines.push(tick("their data is equal".to_owned()));
    }
    lines.extend(connections(cx, &cluster).map(tick));
    lines.extend(test_write(cx, width.saturating_sub(2)).map(tick));
    if cx.run.has_intent(Intent::Check) {
        lines.push(theme.muted("· no test write: a check only reads").into());
    }
    lines
}

/// When the proofs were made, once that is a while ago.
pub(super) fn age_note(cx: &Context) -> Option<String> {
    let age_ms = cx.clock_ms().saturating_sub(cx.run.judged_ms?);
    if age_ms < RECENT_MS || !is_verdict_current(cx) {
        return None;
    }
    Some(format!("verified {} ago", units::age((age_ms / 1000).cast_signed())))
}

/// Whether the run has succeeded, and neither a poll nor a drill has seen a fault since.
fn is_verdict_current(cx: &Context) -> bool {
    cx.succeeded() && !cx.run.was_unhealthy && !has_drill_stopped_a_member(cx)
}

fn has_drill_stopped_a_member(cx: &Context) -> bool {
    let Some(began_ms) = cx.run.drill_began_ms else { return false };
    let began_ms = began_ms.saturating_add(cx.run.history.offset_ms());
    let mut moments = cx.run.history.moments().iter();
    moments.any(|moment| moment.ms >= began_ms && moment.health != ClusterHealth::Healthy)
}

fn leader(cluster: &ClusterState) -> Option<String> {
    if cluster.members.iter().any(|member| member.role.is_none()) {
        return None;
    }
    let proof = match cluster.members.len() {
        1 => "the only member is the leader",
        _ => "all members agree on one leader",
    };
    Some(proof.to_owned())
}

fn connections(cx: &Context, cluster: &ClusterState) -> Option<String> {
    let members = cluster.members.len();
    let total = members * members.saturating_sub(1);
    let paths = cx.run.nodes.iter().flat_map(|node| &node.paths);
    let working = paths.filter(|path| path.fault.is_none()).count();
    if total == 0 || working < total || !cluster.broken_paths.is_empty() {
        return None;
    }
    Some(format!("all {total} connections between them work"))
}

fn test_write(cx: &Context, width: usize) -> Option<String> {
    let writer = cx.run.written_by.as_ref()?;
    let (reader, true) = cx.run.read_by.as_ref()? else { return None };

    let with_names = format!("a value written to {writer} was read from {reader}");
    if writer != reader && text::width(&with_names) <= width {
        Some(with_names)
    } else {
        Some("a value was written and read back".to_owned())
    }
}
