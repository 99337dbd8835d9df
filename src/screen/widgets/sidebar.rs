//! The sidebar: why a step is done, or what to do next. If there is no room for it, `w` shows it
//! over the page.

use ratatui::text::{Line, Span};

use super::{panel::Panel, prose, row_writer::RowWriter, text, theme::Theme};
use crate::{
    cluster::quorum,
    event::Step,
    screen::{Context, Model, Overlay},
    training::lesson::{Lesson, lesson as lesson_of},
};

fn title(model: &Model) -> String {
    match model.lesson().filter(|_| model.overlay == Some(Overlay::Why)) {
        Some(step) => step.title().to_owned(),
        None => model.current_page().sidebar_title(model),
    }
}

pub(crate) fn draw(model: &Model, theme: &Theme, mut writer: RowWriter<'_>) {
    let is_overlay = model.overlay == Some(Overlay::Why);
    let mut writer = Panel::new(title(model)).active(is_overlay).fill(theme, &mut writer, 0);
    let skip = if is_overlay { model.scroll_offset } else { 0 };
    model.current_page().draw_sidebar(model, theme, &mut writer, skip);
    writer.overflow_hint(theme.muted(if is_overlay { "… PgDn: more" } else { "… w: more" }));
}

/// Writes paragraphs, skipping the first `skip`.
pub(crate) fn paragraphs(writer: &mut RowWriter<'_>, lines: &[String], skip: usize) {
    lines.iter().skip(skip).for_each(|line| paragraph(writer, line));
}

/// Writes a wrapped paragraph. An indented line is treated as code.
fn paragraph(writer: &mut RowWriter<'_>, line: &str) {
    if line.is_empty() {
        writer.blank();
    } else if line.starts_with("  ") {
        for line in text::wrap_code(line, writer.width()) {
            writer.line(line);
        }
    } else {
        writer.paragraph(line);
    }
}

/// Draws the lesson that the user picked, or else the one for `step`. `all` adds the sections that
/// the guided page already shows.
pub(crate) fn lesson(
    cx: &Context,
    step: Option<Step>,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
    all: bool,
    skip: usize,
) {
    let all = all || cx.overlay == Some(Overlay::Why);
    sections(&lesson_of(cx.lesson.or(step).unwrap_or(Step::Verify)), theme, writer, all, skip);
}

/// Draws a lesson's sections. Without `all`, only its background and exercises.
pub(crate) fn sections(
    lesson: &Lesson<'_>,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
    all: bool,
    mut skip: usize,
) {
    let heading = |text: &'static str| Line::from(Span::styled(text, theme.strong));
    let parts = [
        ("Why", &lesson.purpose, all),
        ("The lab", &lesson.lab, all),
        ("quorate", &lesson.commands, all),
        ("Because", &lesson.rationale, all),
        ("", &lesson.background, true),
        ("Try it", &lesson.try_it, true),
        ("Question for your report", &lesson.question, true),
    ];
    for (title, blocks, shown) in parts {
        if shown && !blocks.is_empty() {
            if !title.is_empty() {
                prose::line(writer, heading(title), &mut skip);
            }
            prose::write(writer, blocks, 0, &mut skip);
            prose::line(writer, Line::default(), &mut skip);
        }
    }
}

/// Sidebar text on why a cluster has an odd number of members.
pub(crate) fn quorum_help() -> Vec<String> {
    let mut lines: Vec<String> = vec![
        "etcd stores everything a Kubernetes cluster knows. A write succeeds once more than half of \
         the members have it on disk. That majority is the quorum: 3 of 5."
            .to_owned(),
        String::new(),
        "  members   needed   can fail".to_owned(),
    ];
    for n in [1, 3, 4, 5, 7] {
        let (needed, lab) = (quorum(n), if n == 5 { "  ◂ lab" } else { "" });
        lines.push(format!("  {n:^7}   {needed:^6}   {:^8}{lab}", n - needed));
    }
    lines.push(String::new());
    lines.push(
        "Four members can lose only one, the same as three. The fourth just adds a machine that can \
         break."
            .to_owned(),
    );
    lines
}
