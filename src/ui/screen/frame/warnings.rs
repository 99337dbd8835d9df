//! Warnings, wrapped so that each can be read in full.

use ratatui::text::Line;

use crate::{
    base::words::count,
    logic::findings::{Finding, Severity},
    ui::screen::kit::{Theme, text},
};

/// Wraps as many whole warnings as fit into `max_rows`, with `label` before the first. A last line
/// counts the others, which the sidebar shows.
pub(crate) fn lines(
    warnings: &[String],
    label: &str,
    theme: &Theme,
    (width, max_rows): (usize, usize),
) -> Vec<Line<'static>> {
    let indent = " ".repeat(text::width(label));
    let available = width.saturating_sub(indent.len() + 3);

    let mut lines = Vec::new();
    for (index, warning) in warnings.iter().enumerate() {
        let mut wrapped = text::wrap(warning, available, "", "");
        let remaining = warnings.len() - index;
        let fits = lines.len() + wrapped.len() + usize::from(remaining > 1) <= max_rows;
        if !fits {
            let noun = if index == 0 { "warning" } else { "more warning" };
            let hint = if remaining == 1 { "; press w to see it" } else { "; press w to see them" };
            wrapped = vec![count(remaining, noun) + theme.key_hint(hint)];
        }

        for (row, text) in wrapped.into_iter().enumerate() {
            let lead = if lines.is_empty() { label.to_owned() } else { indent.clone() };
            let symbol = if row == 0 { theme.warning() } else { " ".into() };
            lines.push(Line::from(vec![lead.into(), symbol, format!(" {text}").into()]));
        }
        if !fits {
            break;
        }
    }
    lines.truncate(max_rows);
    lines
}

/// Each warning with its remedy, as paragraphs for the sidebar.
pub(crate) fn paragraphs(findings: &[Finding]) -> Vec<String> {
    let warnings = findings.iter().filter(|finding| finding.severity == Severity::Warning);
    warnings.flat_map(|f| [format!("! {}", f.headline), f.remedy.clone(), String::new()]).collect()
}
