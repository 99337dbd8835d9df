//! Lessons on the screen: paragraphs with emphasis, and code that keeps its line breaks.

use ratatui::text::{Line, Span};

use crate::{
    logic::training::lesson::Block,
    ui::screen::kit::{RowWriter, Theme, text},
};

/// Writes the blocks, with a blank line between them.
pub(crate) fn write(writer: &mut RowWriter<'_>, theme: &Theme, blocks: &[Block<'_>]) {
    for (index, block) in blocks.iter().enumerate() {
        if index > 0 {
            writer.blank();
        }
        writer.lines(lines(block, theme, writer.width()));
    }
}

/// Wraps a block to a width of `cells`.
pub(crate) fn lines(block: &Block<'_>, theme: &Theme, cells: usize) -> Vec<Line<'static>> {
    match block {
        Block::Code(code) => {
            let lines = code.lines().flat_map(|line| text::wrap_code(&format!("  {line}"), cells));
            lines.map(|line| Line::styled(line, theme.busy)).collect()
        }
        Block::Text(text) => wrap_with_emphasis(text, theme, cells),
    }
}

/// Wraps text; words in `*`, `**` or backticks become bold.
fn wrap_with_emphasis(text: &str, theme: &Theme, cells: usize) -> Vec<Line<'static>> {
    let mut lines = vec![Line::default()];
    let mut bold = false;
    for word in text.replace("**", "*").split_whitespace() {
        let spans = word_spans(word, &mut bold, theme);
        let width: usize = spans.iter().map(Span::width).sum();
        let Some(last) = lines.last_mut() else { break };
        if last.width() > 0 && last.width() + 1 + width > cells {
            lines.push(Line::from(spans));
        } else {
            if last.width() > 0 {
                last.push_span(" ");
            }
            last.extend(spans);
        }
    }
    lines
}

/// Splits `word` at its emphasis marks. Each toggles `bold`, which carries over to the next word.
fn word_spans(word: &str, bold: &mut bool, theme: &Theme) -> Vec<Span<'static>> {
    let mut spans = Vec::new();
    for (index, piece) in word.split(['*', '`']).enumerate() {
        if index > 0 {
            *bold = !*bold;
        }
        if !piece.is_empty() {
            let style = if *bold { theme.strong } else { theme.plain };
            spans.push(Span::styled(piece.to_owned(), style));
        }
    }
    spans
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{event::Step, logic::training::lesson::lesson};

    #[test]
    fn emphasis_becomes_bold_without_its_marks() {
        let lines =
            lines(&Block::Text("A **unit** is `what\nsystemd` starts"), &Theme::new(true), 12);
        let text: Vec<String> = lines.iter().map(ToString::to_string).collect();
        assert_eq!(text, ["A unit is", "what systemd", "starts"]);
        let bold: Vec<_> = lines
            .iter()
            .flat_map(|l| &l.spans)
            .filter(|s| s.style == Theme::new(true).strong)
            .map(|s| s.content.as_ref())
            .collect();
        assert_eq!(bold, ["unit", "what", "systemd"]);
    }

    #[test]
    fn every_lesson_can_be_shown_at_any_width() {
        for step in Step::BOOTSTRAP {
            for block in lesson(step).background {
                for cells in 0..60 {
                    assert!(!lines(&block, &Theme::new(true), cells).is_empty());
                }
            }
        }
    }
}
