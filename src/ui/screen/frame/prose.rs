//! Lessons on the screen: paragraphs with emphasis, and code that keeps its line breaks.

use itertools::Itertools;
use ratatui::text::{Line, Span};
use textwrap::{core::Word, wrap_algorithms::wrap_first_fit};

use crate::{
    logic::training::lesson::Block,
    ui::screen::kit::{RowWriter, Theme, text},
};

const MARKS: [char; 2] = ['*', '`'];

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
    let text = text.replace("**", "*");
    let words = text.split_whitespace().map(|word| {
        let width = word.split(MARKS).map(text::width).sum();
        Word { word, width, whitespace: " ", penalty: "" }
    });

    let mut bold = false;
    let to_line = |row: &[Word<'_>]| {
        let words = row.iter().map(|word| word_spans(word, &mut bold, theme));
        Itertools::intersperse(words, vec![Span::raw(" ")]).flatten().collect()
    };
    wrap_first_fit(&words.collect_vec(), &[text::cells(cells).into()])
        .into_iter()
        .map(to_line)
        .collect()
}

/// Splits `word` at its emphasis marks. Each toggles `bold`, which carries over to the next word.
fn word_spans(word: &str, bold: &mut bool, theme: &Theme) -> Vec<Span<'static>> {
    let mut spans = Vec::new();
    for (index, piece) in word.split(MARKS).enumerate() {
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
    use crate::logic::{script::Step, training::lesson::lesson};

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
