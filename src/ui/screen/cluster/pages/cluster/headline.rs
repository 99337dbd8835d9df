//! The first rows of the Cluster page: the cluster's state in a sentence, and what it means.

use ratatui::text::{Line, Span};

use crate::{
    base::words::number,
    cluster::fault_tolerance,
    logic::{
        record::Intent,
        run_view::{
            cluster::ClusterHealth,
            verdict::{Proof, RunVerdict},
        },
        status::{Health, healthy_sentences},
    },
    ui::screen::{
        cluster::{Live, live::findings},
        frame::Context,
        kit::{Theme, text},
        run::polls,
    },
};

pub(super) fn lines(cx: &Context, live: &Live, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let symbol = match cx.cluster().health {
        ClusterHealth::Healthy if has_cut_link(cx) => theme.warning(),
        ClusterHealth::Healthy if findings::application_problems(cx, live).is_empty() => theme.ok(),
        ClusterHealth::Healthy | ClusterHealth::Degraded => theme.warning(),
        ClusterHealth::NoQuorum | ClusterHealth::NoWrites => theme.error(),
        ClusterHealth::Unknown | ClusterHealth::NotStarted | ClusterHealth::Forming => "?".into(),
    };

    let [mut event, meaning] = sentences(cx);
    if cx.succeeded() && cx.cluster().health == ClusterHealth::Healthy {
        event.insert_str(0, &cx.run.restore_result());
    }
    wrap(theme, symbol, [&event, &meaning], width)
}

/// Lays out the two sentences of a headline, on one row if they fit. Otherwise each starts a new
/// row, unless the first needs several rows: then both wrap as one paragraph.
pub(super) fn wrap(
    theme: &Theme,
    symbol: Span<'static>,
    [event, meaning]: [&str; 2],
    width: usize,
) -> Vec<Line<'static>> {
    let line = theme.headline(symbol.clone(), event, meaning);
    if line.width() <= width {
        return vec![line];
    }

    let rows = |sentence: &str| text::wrap(sentence, width.saturating_sub(2), "", "").into_iter();
    let joined = format!("{event} {meaning}");
    let [event, meaning] =
        if rows(event).count() > 1 { [joined.as_str(), ""] } else { [event, meaning] };

    let blank = Span::styled(" ", symbol.style);
    let leads = std::iter::once(symbol).chain(std::iter::repeat(blank));
    let event = leads.zip(rows(event)).map(|(lead, row)| theme.headline(lead, &row, ""));
    let meaning = rows(meaning).filter(|row| !row.is_empty());
    event.chain(meaning.map(|row| Span::styled(format!("  {row}"), theme.strong).into())).collect()
}

fn sentences(cx: &Context) -> [String; 2] {
    let cluster = cx.cluster();
    let total = cluster.voters().count();
    let is_proved = matches!(
        cx.run.verdict(),
        Some(RunVerdict::Up { proof: Proof::Write, all_agree: true, .. })
    );
    let unanswered =
        cx.run.status.as_ref().filter(|(_, status)| status.health() == Health::Unknown);

    match (cluster.health, polls::status(cx).or(unanswered.map(|(_, status)| status))) {
        (ClusterHealth::Healthy, Some(status)) if has_cut_link(cx) => polls::sentences(cx, status),
        (ClusterHealth::Healthy, _) if is_proved && cx.run.has_intent(Intent::Up) => {
            ["Your cluster is up.".to_owned(), describe_tolerance(total)]
        }
        (ClusterHealth::Healthy, _) => healthy_sentences(total),
        (_, Some(status)) => polls::sentences(cx, status),
        (ClusterHealth::Unknown, _) => {
            ["The cluster's state is unknown.", "Not every member was seen lately."]
                .map(String::from)
        }
        _ => {
            ["Not every member answered as it should.", "The table shows which."].map(String::from)
        }
    }
}

fn has_cut_link(cx: &Context) -> bool {
    polls::status(cx).is_some_and(|status| !status.cut_links().is_empty())
}

fn describe_tolerance(total: usize) -> String {
    match (total, fault_tolerance(total)) {
        (1, _) => "It has one member, which must not fail.".to_owned(),
        (2, _) => "Neither of its two members may fail.".to_owned(),
        (_, spare) => format!("You can lose {} of its {} members.", number(spare), number(total)),
    }
}
