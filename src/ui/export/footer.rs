//! Replaces a frame's last two rows. They offer keys, which the viewer of a file cannot press.

use ratatui::{
    buffer::Buffer,
    text::{Line, Span},
    widgets::{Clear, Widget},
};

use crate::{
    runtime::history::{chapters::Chapter, excerpt::split_poster},
    ui::screen::kit::{RowWriter, Theme, layout::split_bottom, text},
};

/// Draws the chapter with this index: its title, its place among the others, and its caption.
pub(super) fn draw(chapters: &[Chapter], index: Option<usize>, buffer: &mut Buffer) {
    let (_, area) = split_bottom(buffer.area, 2);
    Clear.render(area, buffer);
    let Some((index, chapter)) = index.and_then(|index| Some((index, chapters.get(index)?))) else {
        return;
    };

    let theme = Theme::new(true);
    let width = usize::from(area.width).saturating_sub(2);
    let mut writer = RowWriter::new(area, buffer);
    let caption = chapter.caption.as_deref().unwrap_or_default().replace('\n', " ");
    let position = position(chapters, index);
    let title = text::fit(&chapter.title, width.saturating_sub(position.len() + 2));
    let title = Span::styled(format!(" {title}"), theme.accent);

    if text::width(&caption) <= width {
        let gap = " ".repeat((width + 1).saturating_sub(title.width() + position.len()));
        writer.line(Line::from(vec![title, gap.into(), theme.muted(position)]));
        return writer.line(Span::styled(format!(" {caption}"), theme.strong));
    }

    // A long caption begins beside the title.
    let lines = text::wrap(&caption, width, &" ".repeat(title.width() + 1), "");
    let Some((first, rest)) = lines.split_first() else { return };
    writer.line(Line::from(vec![
        title,
        Span::styled(format!("  {}", first.trim_start()), theme.strong),
    ]));
    writer.line(Span::styled(format!(" {}", text::fit(&rest.join(" "), width)), theme.strong));
}

/// For example `2 of 5`. Empty for the poster, which has no number.
fn position(chapters: &[Chapter], index: usize) -> String {
    let (poster, numbered) = split_poster(chapters);
    let count = |total| numbered.iter().take(total).filter(|chapter| !chapter.is_repeat).count();
    match count(index + usize::from(poster.is_none())) {
        0 => String::new(),
        number => format!("{number} of {}", count(numbered.len())),
    }
}
