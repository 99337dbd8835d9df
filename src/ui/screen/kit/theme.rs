//! Styles by role. Pages name roles; only this file names colors.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    style::{Color, Modifier, Style},
    text::{Line, Span},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Theme {
    /// Ordinary text.
    pub(crate) plain: Style,
    /// Frames, labels, IDs and old output.
    pub(crate) dim: Style,
    /// Titles and headlines.
    pub(crate) strong: Style,
    /// Keys, the current step, and the focused row.
    pub(crate) accent: Style,
    /// The button or menu entry that Enter presses.
    pub(crate) selected: Style,
    /// Work in progress.
    pub(crate) busy: Style,
    pub(crate) good: Style,
    pub(crate) warn: Style,
    pub(crate) bad: Style,
    pub(crate) leader: Style,
    /// False in an exported file, whose viewer cannot press keys.
    pub(crate) has_keys: bool,
    pub(crate) has_color: bool,
}

impl Theme {
    /// A terminal and an export each choose their own shades for these colors. Without color, dim, bold
    /// and reverse remain.
    pub(crate) fn new(color: bool) -> Self {
        // Unlike unstyled text, plain text stays bright in a panel's dim edge.
        let plain = Style::new().remove_modifier(Modifier::DIM);
        let fg = |c| if color { plain.fg(c) } else { plain };
        Self {
            plain,
            dim: Style::new().add_modifier(Modifier::DIM),
            strong: Style::new().add_modifier(Modifier::BOLD),
            accent: fg(Color::Cyan).add_modifier(Modifier::BOLD),
            selected: fg(Color::Cyan).add_modifier(Modifier::REVERSED),
            busy: fg(Color::Cyan),
            good: fg(Color::Green),
            warn: fg(Color::Yellow),
            bad: fg(Color::Red).add_modifier(Modifier::BOLD),
            leader: fg(Color::Magenta).add_modifier(Modifier::BOLD),
            has_keys: true,
            has_color: color,
        }
    }

    /// The style to lay over another program's output. It removes the colors if those are off.
    pub(crate) fn over_output(&self) -> Style {
        if self.has_color { Style::new() } else { Style::new().fg(Color::Reset).bg(Color::Reset) }
    }

    /// A word on a block of the role's color, such as `HEALTHY`.
    pub(crate) fn badge(&self, text: &str, role: Style) -> Span<'static> {
        // PuTTY would draw bold, reversed text in gray.
        let style = role.patch(self.plain).not_bold().reversed();
        Span::styled(format!(" {text} "), style)
    }

    /// A sentence in the role's color, then one in bold: what happened, and what it means. No red is
    /// readable enough on both white and black, so a fault has that color only in its symbol.
    pub(crate) fn headline(
        &self,
        symbol: Span<'static>,
        event: &str,
        meaning: &str,
    ) -> Line<'static> {
        let is_fault = symbol.style.fg == self.bad.fg;
        let style = if is_fault { self.plain } else { symbol.style }.patch(self.strong);
        let mut line = Line::from(vec![symbol, Span::styled(format!(" {event}"), style)]);
        if !meaning.is_empty() {
            line.push_span(Span::styled(format!(" {meaning}"), self.strong));
        }
        line
    }

    /// Dims an area that is behind a dialog.
    pub(crate) fn fade(&self, area: Rect, buf: &mut Buffer) {
        buf.set_style(area, Style::reset().patch(self.dim));
    }

    /// A dim label in a column of `cells`, and its value.
    pub(crate) fn labeled(
        &self,
        label: &str,
        cells: usize,
        value: impl Into<Line<'static>>,
    ) -> Line<'static> {
        let mut line = Line::from(self.muted(format!("{label:<cells$}")));
        line.extend(value.into());
        line
    }

    pub(crate) fn muted(&self, text: impl Into<String>) -> Span<'static> {
        Span::styled(text.into(), self.dim)
    }

    /// Returns `text`, which mentions a key, or an empty string in an export, where keys do
    /// nothing.
    pub(crate) fn key_hint(&self, text: &'static str) -> &'static str {
        if self.has_keys { text } else { "" }
    }

    /// Marks text that is cut off, and names the key that shows the rest.
    pub(crate) fn more(&self, key: &str) -> Span<'static> {
        self.muted(if self.has_keys { format!("… {key}: more") } else { "…".to_owned() })
    }

    /// A thin bar of `cells`, filled in the role's color.
    pub(crate) fn bar(
        &self,
        done: u64,
        total: u64,
        cells: usize,
        role: Style,
    ) -> [Span<'static>; 2] {
        let filled = done.min(total).saturating_mul(cells as u64).checked_div(total);
        let filled = filled.and_then(|cells| usize::try_from(cells).ok()).unwrap_or(0);
        [Span::styled("━".repeat(filled), role), self.muted("─".repeat(cells - filled))]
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
        self.bar(done, total, 20, self.busy)
    }

    /// The pointer in front of a row, and the style of the row's name.
    pub(crate) fn pointer(&self, selected: bool) -> (Span<'static>, Style) {
        if selected {
            (Span::styled("▸ ", self.accent), self.accent)
        } else {
            (Span::raw("  "), self.plain)
        }
    }
}

/// What the terminal can display.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Appearance {
    /// Use the terminal's 16 colors, not only bold and reverse.
    pub color: bool,
    /// Use ASCII characters only.
    pub ascii: bool,
}

impl Default for Appearance {
    fn default() -> Self {
        Self { color: true, ascii: false }
    }
}
