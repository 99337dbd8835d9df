//! The text of the Problem panel: why members are not up, and what to do about it.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::{
    base::units,
    logic::findings::{Diagnosis, Finding, FindingId, Fix, FixKind, Tag},
    ui::screen::{
        cluster::{
            Live,
            fixes::{self, FixOffer},
            live::{findings, folder, repair_options},
        },
        frame::Context,
        kit::{Theme, text},
        run::polls,
    },
};

/// What the panel has for one finding at 80×24, however many members there are.
const MIN_FINDING_ROWS: usize = 6;

/// Empty if no poll has found a problem.
pub(super) fn lines(cx: &Context, live: &Live, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    if !repair_options::has_fault(cx) {
        return Vec::new();
    }
    let wrap = |text: &str, style: Style| {
        let rows = text::wrap(text, width, "", "").into_iter();
        rows.map(move |row| Line::from(Span::styled(row, style)))
    };

    let mut lines = Vec::new();
    let findings = main_findings(cx, live);
    let max_rows = usize::from(cx.window.1 / 4).max(MIN_FINDING_ROWS);
    for (index, finding) in findings.iter().enumerate() {
        // Members with the same fault share one explanation.
        if findings.get(index + 1).map(explanation) == Some(explanation(finding)) {
            lines.extend(wrap(&finding.headline, theme.strong));
        } else {
            lines.extend(finding_lines(finding, theme, width, max_rows));
        }
    }

    for (names, cause) in causes(cx, &findings) {
        if text::width(&names) + 2 + text::width(&cause) <= width {
            lines.push(Line::from(vec![
                Span::styled(names, theme.strong),
                format!("  {cause}").into(),
            ]));
        } else {
            lines.extend(wrap(&names, theme.strong).chain(wrap(&cause, theme.plain)));
        }
    }

    if let Some(help) = cx.planned_fault().and_then(|fault| fault.help.as_deref()) {
        lines.extend(wrap(help, theme.warn));
    } else if findings.is_empty()
        && theme.has_keys
        && !cx.is_replay()
        && let Some(advice) = advice(cx, live)
    {
        lines.extend(wrap(&advice, theme.plain));
    }
    lines
}

/// Every current finding in full, as paragraphs for the sidebar.
pub(super) fn paragraphs(cx: &Context, live: &Live, theme: &Theme, width: usize) -> Vec<String> {
    let mut paragraphs = Vec::new();
    if main_findings(cx, live).is_empty() {
        paragraphs.extend(lines(cx, live, theme, width).iter().map(ToString::to_string));
    }
    if !paragraphs.is_empty() {
        paragraphs.push(String::new());
    }

    for finding in findings::current(cx, live) {
        paragraphs.extend([format!("! {}", finding.headline), explanation(&finding)]);
        paragraphs.extend(finding.evidence.iter().map(|line| format!("  {line}")));
        paragraphs.push(String::new());
    }
    paragraphs
}

/// To fit into `max_rows`, leaves out the cause, and then shortens the headline, but never the remedy.
fn finding_lines(
    finding: &Finding,
    theme: &Theme,
    width: usize,
    max_rows: usize,
) -> Vec<Line<'static>> {
    let mut headline = text::wrap(&finding.headline, width, "", "");
    let mut rest = text::wrap(&explanation(finding), width, "", "");
    if headline.len() + rest.len() > max_rows {
        let remedy = format!("{}{}", theme.key_hint("Press w for the cause. "), finding.remedy);
        rest = text::wrap(&remedy, width, "", "");
        text::truncate_lines(&mut headline, max_rows.saturating_sub(rest.len()).max(1), width);
    }

    let headline = headline.into_iter().map(|row| Span::styled(row, theme.strong));
    headline.chain(rest.into_iter().map(Span::from)).map(Line::from).collect()
}

fn explanation(finding: &Finding) -> String {
    format!("{} {}", finding.cause, finding.remedy).trim().to_owned()
}

/// The findings that get room in the panel: those that explain the fault, unless a row of [`causes`]
/// is enough. The sidebar has all.
fn main_findings(cx: &Context, live: &Live) -> Vec<Finding> {
    let is_cause = |found: &Diagnosis| {
        let is_root_fault = found.is_blocker() && !found.has_tag(Tag::Consequence);
        is_root_fault || found.has_tag(Tag::ExplainsOutage)
    };
    let is_routine =
        |found: &Diagnosis| found.id() == FindingId::NoAnswer && found.fixes() == [Fix::Up];

    // The check has seen only the nodes in the file.
    if folder::down_outside_file(cx, live).is_some() {
        return Vec::new();
    }

    let current = findings::current(cx, live);
    let has_cause = current.iter().any(|found| is_cause(&found.diagnosis));
    let has_priority = |found: &Diagnosis| {
        // A warning with a fix explains an entry of the menu.
        let matters = !has_cause || is_cause(found) || !found.fixes().is_empty();
        matters && !found.is_note() && !is_routine(found)
    };
    let mut all: Vec<_> =
        current.into_iter().filter(|found| has_priority(&found.diagnosis)).collect();

    // How to continue without the lost members is more useful than that each is unreachable.
    all.sort_by_key(|found| found.diagnosis.fixes().iter().all(|fix| fix.gone().is_empty()));
    all
}

/// What to do, if no finding's remedy is shown.
fn advice(cx: &Context, live: &Live) -> Option<String> {
    if let Some(fault) = cx.planned_fault() {
        return Some(fault.task.to_owned());
    }

    if polls::is_cut_off(cx) {
        let Some(ms) = polls::last_answer_ms(cx) else {
            return Some("Check this computer's network and VPN. quorate keeps trying.".to_owned());
        };
        let age = units::ago(cx.clock_ms().saturating_sub(ms) / 1000);
        return Some(format!("The details below are from {age}. quorate keeps trying."));
    }
    if let Some(name) = folder::down_outside_file(cx, live) {
        return Some(format!("To repair {name} with quorate, get the newer folder."));
    }

    let best = fixes::offers(cx, live).into_iter().find(FixOffer::is_advised);
    let sentence = match best.map(|offer| offer.fix.kind()) {
        Some(FixKind::Renew) => "New certificates fix this.",
        Some(FixKind::Restore) => "Only a backup brings the data back.",
        _ if repair_options::is_pending(cx, live) => "Checking whether quorate can repair this.",
        Some(_) => "quorate can repair this.",
        None => match repair_options::current(cx, live)?.error {
            Some(error) => return Some(format!("The check could not run: {error}.")),
            None if cx.planned_fault().is_some() => "Press s to repair this in a shell.",
            None => "A check found no cause. Press l for etcd's log, or s for a shell.",
        },
    };
    Some(sentence.to_owned())
}

/// The members that are down and have none of the `findings`, grouped by cause.
fn causes(cx: &Context, findings: &[Finding]) -> Vec<(String, String)> {
    let explained: Vec<_> = findings.iter().filter_map(|finding| finding.node.as_ref()).collect();
    let mut down = polls::down_members(cx);
    down.retain(|member| explained.iter().all(|node| node.as_str() != member.name));

    let mut causes: Vec<(Vec<&str>, String)> = Vec::new();
    for member in &down {
        let Some(cause) = polls::describe_problem(cx, member) else { continue };
        match causes.iter_mut().find(|(_, listed_cause)| *listed_cause == cause) {
            Some((members, _)) => members.push(&member.name),
            None => causes.push((vec![&member.name], cause)),
        }
    }
    causes.into_iter().map(|(names, cause)| (join_names(&names), cause)).collect()
}

/// Joins names without repeating their prefix: `icc-etcd-3, -4, -5`.
fn join_names(names: &[&str]) -> String {
    let split_names: Vec<_> =
        names.iter().map(|name| name.rsplit_once('-').unwrap_or(("", name))).collect();
    let same_prefix = split_names
        .windows(2)
        .all(|pair| matches!(pair, [(a, _), (b, _)] if a == b && !a.is_empty()));
    match names {
        [first, ..] if same_prefix => {
            let rest = split_names.iter().skip(1).map(|(_, end)| format!(", -{end}"));
            (*first).to_owned() + &rest.collect::<String>()
        }
        _ => names.join(", "),
    }
}
