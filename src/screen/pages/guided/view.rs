//! Draws the reason for a step, the progress of each node, and the choices. While the step runs,
//! the selected node's output replaces the choices.

use ratatui::text::{Line, Span};

use crate::{
    event::{
        Step,
        words::{count, number},
    },
    screen::{
        Context,
        pages::guided::{Guided, GuidedChoice, first_done},
        widgets::{
            buttons::choice, diffs, grid, header::cells, log, prose, row_writer::RowWriter, text,
            theme::Theme,
        },
    },
    training::lesson::{Block, Lesson, lesson},
};

const TEXT_COLUMN: u16 = 13;
/// Rows reserved for the menu. A running step's output reuses them, so the layout stays fixed.
const CHOICE_ROWS: usize = 5;
/// Maximum width of the choices' titles, in cells.
const MAX_TITLE_WIDTH: usize = 44;

pub(crate) fn draw(
    page: &Guided,
    cx: &Context,
    theme: &Theme,
    mut writer: RowWriter<'_>,
    has_log_pane: bool,
) {
    let choices = page.choices(cx);
    let free = writer.rows_left().saturating_sub(choices.len());
    let below = if free > grid::rows(cx) { CHOICE_ROWS } else { choices.len() };
    let above = writer.rows_left().saturating_sub(below);
    // A blank line above and below the grid.
    let rows = above.saturating_sub(grid::rows(cx) + 2);
    let step = page.step(cx);
    let cells_left = writer.width() - usize::from(TEXT_COLUMN) - 1;
    let file = env_file_lines(cx).filter(|_| step == Step::Configure);
    let lesson_of_step = match file {
        Some(file) => file_preview_sections(&lesson(step), &file, cells_left, rows),
        None => lesson_sections(step, &lesson(step), cells_left, rows).into(),
    };
    for (label, lines) in lesson_of_step {
        for (index, line) in lines.into_iter().enumerate() {
            writer.put(3, Span::styled(if index == 0 { label } else { "" }, theme.strong));
            writer.put(TEXT_COLUMN, line);
            writer.blank();
        }
    }
    let max_rows = above.min(grid::rows(cx));
    writer.skip_to_last(cells(below + max_rows + usize::from(above > max_rows)));
    grid::draw(cx, theme, &mut writer, max_rows);
    writer.skip_to_last(cells(below));
    if choices.is_empty() && page.is_running(cx) {
        return log::draw_below_grid(cx, theme, writer, has_log_pane);
    }
    let entry: Vec<_> = choices.iter().map(|option| describe_choice(page, cx, option)).collect();
    let widest = entry.iter().map(|(title, _)| text::width(title) + 2).max().unwrap_or_default();
    for (index, entry) in entry.into_iter().enumerate() {
        choice(&mut writer, theme, index == page.choice, entry, widest.clamp(30, MAX_TITLE_WIDTH));
    }
}

/// The lab's command for a step, and what quorate does instead.
fn step_summary(step: Step) -> (&'static str, &'static str) {
    match step {
        Step::Preflight => (
            "takes five working machines for granted",
            "checks every machine first, and changes nothing",
        ),
        Step::Certificates => (
            "  sudo cp ca.pem kubernetes-key.pem kubernetes.pem /etc/etcd/",
            "copies each file completely or not at all; only root reads the key",
        ),
        Step::Install => (
            "  apt-get install etcd",
            "installs both packages, and keeps etcd from starting too early",
        ),
        Step::Configure => (
            "  sudo mv etcd.default /etc/default/etcd",
            "writes the same file; only name and address differ between nodes",
        ),
        Step::Start => (
            "  sudo systemctl start etcd",
            "starts all members together, so none waits for the next",
        ),
        Step::Verify => (
            "  sudo etcdctl … -w table member list",
            "checks every member; writes through one, reads from another",
        ),
        Step::Members => ("", "removes a member, or adds one, while the others have a quorum"),
        Step::Reset => ("", "stops etcd, and moves files and data aside"),
        Step::Drill => ("", "stops the leader while clients read and write"),
    }
}

/// The parts of a lesson, in at most `rows` rows: why, what the lab types and what quorate does. If
/// there is room, also why the two differ. `w` shows the whole lesson.
fn lesson_sections(
    step: Step,
    lesson: &Lesson<'_>,
    width: usize,
    rows: usize,
) -> [(&'static str, Vec<Line<'static>>); 4] {
    let mut remaining = rows;
    let mut take = |mut lines: Vec<Line<'static>>| {
        lines.truncate(remaining);
        remaining -= lines.len();
        lines
    };
    let (lab, quorate) = step_summary(step);
    let (lab, quorate) = (vec![Line::raw(lab)], vec![Line::raw(quorate)]);
    let why =
        take(fit_sentences(&lesson.purpose, width, rows.saturating_sub(lab.len() + quorate.len())));
    let (lab, quorate) = (take(lab), take(quorate));
    let rationale =
        if remaining > 1 { fit_sentences(&lesson.rationale, width, remaining) } else { Vec::new() };
    [("Why", why), ("The lab", lab), ("quorate", quorate), ("Because", rationale)]
}

/// The lines of `/etc/default/etcd` that the selected node gets, once the plan is known.
fn env_file_lines(cx: &Context) -> Option<Vec<String>> {
    let diff = &diffs::env_file_change(cx)?.diff;
    let new: Vec<_> = diff.iter().filter_map(|line| line.strip_prefix("+ ")).collect();
    (!new.is_empty()).then(|| new.into_iter().map(str::to_owned).collect())
}

/// The Configure lesson, which previews the start of the one file that the step writes.
fn file_preview_sections(
    lesson: &Lesson<'_>,
    file: &[String],
    width: usize,
    rows: usize,
) -> Vec<(&'static str, Vec<Line<'static>>)> {
    let why = fit_sentences(&lesson.purpose, width, 2);
    let available = rows.saturating_sub(why.len());
    let shown = if file.len() > available { available.saturating_sub(1) } else { file.len() };
    let mut lines: Vec<_> = file.iter().take(shown).map(|l| text::fit(l, width).into()).collect();
    let more = file.len() - shown;
    if more > 0 && available > 0 {
        lines.push(format!("{}; press d to see them", count(more, "more line")).into());
    }
    vec![("Why", why), ("The file", lines)]
}

/// Wraps as many whole sentences as fit in `max_rows` lines, truncating the first if necessary.
fn fit_sentences(blocks: &[Block<'_>], cells: usize, max_rows: usize) -> Vec<Line<'static>> {
    let Some(Block::Text(text)) = blocks.first() else { return Vec::new() };
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    let ends = text.match_indices(". ").map(|(index, _)| index + 1).chain([text.len()]);
    let fits = ends.filter_map(|end| Some(prose::lines(&Block::Text(text.get(..end)?), cells)));
    let fits = fits.take_while(|lines| lines.len() <= max_rows).last();
    fits.unwrap_or_else(|| {
        prose::lines(&Block::Text(&text), cells).into_iter().take(max_rows).collect()
    })
}

fn describe_choice(page: &Guided, cx: &Context, option: &GuidedChoice) -> (String, String) {
    let total = cx.run.nodes.len();
    match option {
        GuidedChoice::Run(nodes) if nodes.len() == total => {
            (format!("Run it on all {}", number(total)), "checked before and after".to_owned())
        }
        GuidedChoice::Run(nodes) if nodes.len() == 1 => {
            let node = nodes.first().map(ToString::to_string).unwrap_or_default();
            (format!("Run it on {node} first"), "then decide".to_owned())
        }
        GuidedChoice::Run(nodes) => {
            let text = match first_done(cx, page.step(cx)) {
                Some((name, true)) => format!("as you did on {name}"),
                Some((name, false)) => format!("as on {name}"),
                None => "so that the first one is not alone".to_owned(),
            };
            (format!("Run it on the other {}", number(nodes.len())), text)
        }
        GuidedChoice::ByHand(node) => {
            (format!("Do it by hand on {node}"), "with a checklist above the shell".to_owned())
        }
        GuidedChoice::Next(next) => {
            (format!("Next: {}", next.title()), "explained first; nothing runs yet".to_owned())
        }
        GuidedChoice::RunRemaining => {
            // The step shown may be done already.
            let first = cx.step().unwrap_or(page.step(cx));
            let index =
                Step::BOOTSTRAP.iter().position(|s| *s == first).map_or(1, |index| index + 1);
            let steps = match Step::BOOTSTRAP.len() - index {
                0 => String::new(),
                1 => format!("{index} and {}; ", index + 1),
                more => format!("{index} to {}; ", index + more),
            };
            ("Run all remaining steps".to_owned(), format!("{steps}p pauses"))
        }
        GuidedChoice::Preview(node) => {
            ("Show the commands first".to_owned(), format!("and what they would change on {node}"))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The space above five nodes and five choices at 80×24, in cells and rows.
    const SMALL_LESSON_AREA: (usize, usize) = (66, 5);

    #[test]
    fn the_labs_command_is_in_the_lesson() {
        for step in Step::BOOTSTRAP.into_iter().skip(1) {
            let line = step_summary(step).0.split('…');
            let code = lesson(step).lab.iter().fold(String::new(), |total, block| match block {
                Block::Code(code) => total + code,
                Block::Text(_) => total,
            });
            assert!(line.clone().all(|part| code.contains(part.trim())), "{step:?}: {code}");
        }
    }

    #[test]
    fn at_80_columns_each_lesson_says_why_what_the_lab_types_and_what_quorate_does() {
        for step in Step::BOOTSTRAP {
            let (cells, rows) = SMALL_LESSON_AREA;
            let [why, lab, quorate, _] = lesson_sections(step, &lesson(step), cells, rows);
            assert!(why.1.last().unwrap().to_string().ends_with('.'), "{step:?}: {why:?}");
            let short = lab.1.iter().chain(&quorate.1).filter(|line| line.width() <= cells);
            assert_eq!(short.count(), 2, "{lab:?} {quorate:?}");
            assert!(why.1.len() + lab.1.len() + quorate.1.len() <= rows, "{step:?}");
        }
    }
}
