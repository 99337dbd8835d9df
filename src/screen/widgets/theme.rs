//! Styles by role. Pages name roles; only this file names colors.

use ratatui::{
    style::{Color, Modifier, Style},
    text::Span,
};

use crate::{pki::Verdict, screen::StepStatus};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Theme {
    /// Titles, and the current step.
    pub(crate) strong: Style,
    /// The focused item.
    pub(crate) selected: Style,
    pub(crate) good: Style,
    /// Work in progress.
    pub(crate) busy: Style,
    pub(crate) warn: Style,
    pub(crate) bad: Style,
}

impl Theme {
    /// Uses the terminal's own 16 colors on its own background: readable on light, dark and
    /// solarized themes, and over SSH. Without color, bold and reverse remain.
    pub(crate) fn new(color: bool) -> Self {
        let fg = |c| if color { Style::new().fg(c) } else { Style::new() };
        Self {
            strong: Style::new().add_modifier(Modifier::BOLD),
            selected: Style::new().add_modifier(Modifier::REVERSED),
            good: fg(Color::Green),
            busy: fg(Color::Cyan),
            warn: fg(Color::Yellow),
            bad: fg(Color::Red).add_modifier(Modifier::BOLD),
        }
    }

    pub(crate) fn ok(&self) -> Span<'static> {
        Span::styled("✓", self.good)
    }

    pub(crate) fn error(&self) -> Span<'static> {
        Span::styled("✗", self.bad)
    }

    pub(crate) fn warning(&self) -> Span<'static> {
        Span::styled("!", self.warn)
    }

    pub(crate) fn running(&self) -> Span<'static> {
        Span::styled("…", self.busy)
    }

    pub(crate) fn progress_bar(&self, done: u64, total: u64) -> [Span<'static>; 2] {
        const CELLS: usize = 20;
        let filled = (done.min(total) * CELLS as u64).checked_div(total);
        let filled = filled.and_then(|cells| usize::try_from(cells).ok()).unwrap_or(0);
        [Span::styled("█".repeat(filled), self.busy), "░".repeat(CELLS - filled).into()]
    }

    pub(crate) fn verdict(&self, verdict: Verdict) -> Span<'static> {
        match verdict {
            Verdict::Ok => self.ok(),
            Verdict::Look => self.warning(),
            Verdict::Wrong => self.error(),
        }
    }

    /// The symbol for the status of a step.
    pub(crate) fn status(&self, status: StepStatus) -> Span<'static> {
        match status {
            StepStatus::Done => self.ok(),
            StepStatus::Current => Span::styled("▸", self.selected),
            StepStatus::Pending => Span::raw("·"),
            StepStatus::Failed => self.error(),
        }
    }

    /// The pointer in front of a row, and the style of the row's name.
    pub(crate) fn pointer(&self, selected: bool) -> (Span<'static>, Style) {
        if selected {
            (Span::raw(" ▸ "), self.selected)
        } else {
            (Span::raw("   "), Style::new())
        }
    }
}
