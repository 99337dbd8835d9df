//! Draws the reason for a step, the progress of each node, and the choices. While the step runs,
//! the selected node's output replaces the choices.

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use crate::{
    event::{
        Step,
        words::{count, number},
    },
    logic::training::lesson::Lesson,
    ui::screen::{
        Context,
        pages::guided::{Guided, GuidedChoice, change, first_node_done},
        predictions,
        widgets::{
            activity, buttons, cluster_panel, diffs,
            header::cells,
            layout::{split_bottom, split_right, split_top},
            lesson::{self, first_sentences},
            panel::{FRAME_ROWS, Panel},
            progress,
            row_writer::RowWriter,
            step_panels, text,
            theme::Theme,
        },
    },
};

const LABEL_WIDTH: usize = 9;
/// Rows reserved for the menu, so that the layout stays fixed when it gets shorter.
const CHOICE_ROWS: u16 = 5;
/// The maximum height of the lesson in a tall window, in rows.
const MAX_LESSON_ROWS: u16 = 13;

type Section = (&'static str, Vec<Line<'static>>);

pub(crate) fn draw(page: &Guided, cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let step = page.step(cx);
    let choices = page.choices(cx);
    if choices.is_empty() && page.is_running(cx) || !theme.has_keys {
        return progress::draw_setup(cx, theme, step, Some(step), area, buf);
    }
    let entries: Vec<_> = choices.iter().map(|option| describe_choice(page, cx, option)).collect();
    let menu_rows = cells(entries.len()).max(CHOICE_ROWS);
    let rows = step_panels::rows(cx).min(area.height.saturating_sub(menu_rows));
    let (panels, rest) = split_top(area, rows);
    step_panels::draw(cx, theme, Some(step), panels, buf);
    if !progress::is_tall(area) {
        let (why, menu) = split_bottom(rest, menu_rows);
        draw_lesson(cx, step, theme, why, buf);
        let menu = Rect { x: menu.x + 1, width: menu.width.saturating_sub(2), ..menu };
        return buttons::choices(cx, &mut RowWriter::new(menu, buf), theme, entries, page.choice);
    }
    let (main, side) = split_right(rest, progress::side_width(area.width));
    let (why, rest) =
        split_top(main, main.height.saturating_sub(menu_rows + FRAME_ROWS).min(MAX_LESSON_ROWS));
    let (menu, _) = split_top(rest, menu_rows + FRAME_ROWS);
    draw_lesson(cx, step, theme, why, buf);
    let mut writer = Panel::new("What next?").active(true).draw(theme, menu, buf);
    buttons::choices(cx, &mut writer, theme, entries, page.choice);
    let (picture, node) = split_top(side, cluster_panel::rows(side.width).min(side.height / 2));
    cluster_panel::draw(cx, theme, picture, buf);
    activity::draw(cx, theme, node, buf);
}

fn draw_lesson(cx: &Context, step: Step, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let mut writer =
        Panel::new(step.title()).summary(theme.key_hint("w: more")).draw(theme, area, buf);
    if predictions::awaits_answer(cx, step) {
        let text =
            "Predict first: press the number of your answer. The step is explained after that.";
        return writer.paragraph(text);
    }
    let size = (writer.width().saturating_sub(LABEL_WIDTH), writer.rows_left());
    let lesson = lesson::of(cx, step);
    let sections = match env_file_lines(cx).filter(|_| step == Step::Configure) {
        Some(file) => file_preview_sections(&lesson, &file, theme, size),
        None => lesson_sections(step_summary(step, cx.run.installs_release), &lesson, theme, size)
            .into(),
    };
    let used: usize = sections.iter().map(|(_, lines)| lines.len()).sum();
    let has_gaps = used + sections.len() <= writer.rows_left() + 1;
    for (label, lines) in sections.into_iter().filter(|(_, lines)| !lines.is_empty()) {
        for (index, line) in lines.into_iter().enumerate() {
            writer.line(theme.labeled(if index == 0 { label } else { "" }, LABEL_WIDTH, line));
        }
        if has_gaps {
            writer.blank();
        }
    }
}

/// The command that the lab handout gives for a step, and what quorate does instead. Leading spaces
/// mark the first text as a command.
fn step_summary(step: Step, installs_release: bool) -> (&'static str, &'static str) {
    match step {
        Step::Preflight => (
            "is the handout that these steps follow; it checks no machine",
            "checks every machine first, and changes nothing",
        ),
        Step::Certificates => (
            "  sudo cp ca.pem kubernetes-key.pem kubernetes.pem /etc/etcd/",
            "copies each file completely or not at all; only root reads the key",
        ),
        Step::Install if installs_release => (
            "  apt-get install etcd",
            "checks the release's archive, unpacks it, and creates the service",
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
    (lab, quorate): (&'static str, &'static str),
    lesson: &Lesson<'_>,
    theme: &Theme,
    (width, rows): (usize, usize),
) -> [Section; 4] {
    let wrap = |text: &str, style| -> Vec<Line<'static>> {
        let lines = text::wrap(text.trim(), width, "", "").into_iter();
        lines.map(|line| Span::styled(line, style).into()).collect()
    };
    let lab_style = if lab.starts_with(' ') { theme.busy } else { theme.plain };
    let lab = if lesson.lab.is_empty() { Vec::new() } else { wrap(lab, lab_style) };
    let quorate = wrap(quorate, theme.plain);
    let mut remaining = rows;
    let mut take = |lines: Vec<Line<'static>>| {
        let fits = remaining.checked_sub(lines.len());
        remaining = fits.unwrap_or(remaining);
        if fits.is_some() { lines } else { Vec::new() }
    };
    let why_rows = rows.saturating_sub(lab.len() + quorate.len()).max(2);
    let why = take(first_sentences(&lesson.purpose, theme, width, why_rows));
    let (lab, quorate) = (take(lab), take(quorate));
    let rationale = first_sentences(&lesson.rationale, theme, width, remaining);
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
    theme: &Theme,
    (width, rows): (usize, usize),
) -> Vec<Section> {
    let why = first_sentences(&lesson.purpose, theme, width, rows.min(2));
    let available = rows.saturating_sub(why.len());
    let fitting = file.iter().take_while(|line| text::width(line) <= width).count();
    let is_whole = fitting == file.len() && fitting <= available;
    let shown = if is_whole { fitting } else { fitting.min(available.saturating_sub(1)) };
    let styled = |line: &String| Span::styled(line.clone(), theme.busy).into();
    let mut lines: Vec<_> = file.iter().take(shown).map(styled).collect();
    if !is_whole && available > 0 {
        let more = count(file.len() - shown, "more line");
        lines.push(theme.muted(format!("{more}; press d to see them")).into());
    }
    vec![("Why", why), ("The file", lines)]
}

pub(super) fn describe_by_hand(cx: &Context) -> &'static str {
    match (cx.practice(), cx.hides_commands()) {
        (false, _) => "with a checklist above the shell",
        (true, false) => "with its commands; h hides them",
        (true, true) => "without its commands; h shows them",
    }
}

/// Whether the course requires this step by hand, and the student has not done it yet.
fn is_still_required(cx: &Context, step: Step) -> bool {
    let is_required =
        cx.run.course.as_ref().is_some_and(|course| course.required.by_hand.contains(&step));
    is_required && !cx.lab_work().has_step(step)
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
            let text = match first_node_done(cx, page.step(cx)) {
                Some((name, true)) => format!("as you did on {name}"),
                Some((name, false)) => format!("as on {name}"),
                None => "so that the first one is not alone".to_owned(),
            };
            (format!("Run it on the other {}", number(nodes.len())), text)
        }
        GuidedChoice::ByHand(node) if is_still_required(cx, page.step(cx)) => {
            let toggle = if cx.hides_commands() { "shows" } else { "hides" };
            (format!("Do it by hand on {node}"), format!("required; h {toggle} its commands"))
        }
        GuidedChoice::ByHand(node) => {
            (format!("Do it by hand on {node}"), describe_by_hand(cx).to_owned())
        }
        GuidedChoice::RunChange(_) | GuidedChoice::BeginByHand(_) => {
            change::describe_choice(cx, option)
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
    use crate::logic::training::lesson::{Block, lesson};

    /// The space above five nodes and five choices at 80×24, in cells and rows.
    const SMALL_LESSON_AREA: (usize, usize) = (67, 6);

    #[test]
    fn the_labs_command_is_in_the_lesson() {
        for step in Step::BOOTSTRAP.into_iter().skip(1) {
            let line = step_summary(step, false).0.split('…');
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
            let [why, lab, quorate, _] = lesson_sections(
                step_summary(step, false),
                &lesson(step),
                &Theme::new(true),
                (cells, rows),
            );
            assert!(why.1.last().unwrap().to_string().ends_with('.'), "{step:?}: {why:?}");
            let short = lab.1.iter().chain(&quorate.1).filter(|line| line.width() <= cells);
            assert_eq!(short.count(), 2, "{lab:?} {quorate:?}");
            assert!(why.1.len() + lab.1.len() + quorate.1.len() <= rows, "{step:?}");
        }
    }
}
