//! The steps of a repair by hand. The mouse belongs to the terminal here, so that it can select them.

use std::cell::Cell;

use ratatui::{
    buffer::Buffer,
    layout::Rect,
    text::{Line, Span},
};

use crate::{
    logic::findings::{Diagnosis, ManualStep},
    ui::screen::{
        cluster::{Effect, Live},
        frame::{
            Context, Controls, Destination, Exit, Focus, Form, Page, PageId, StepStatus, sidebar,
        },
        kit::{Command, KeyHint, Panel, Parts, RowWriter, Theme, text},
    },
};

#[derive(Debug, Default)]
pub struct Commands {
    fault: Option<Diagnosis>,
    pub(crate) steps: Vec<ManualStep>,
    selected: usize,
    /// Set until a frame has scrolled to the selected step.
    has_moved: Cell<bool>,
    pub(crate) origin: PageId,
    focus: Focus<()>,
}

impl Commands {
    pub fn new(fault: Diagnosis, origin: PageId) -> Self {
        let fault = fault.repair.clone().map_or(fault, |repair| *repair);
        Self { steps: fault.manual_steps(), fault: Some(fault), origin, ..Self::default() }
    }

    fn go_back(&self) -> Effect {
        Effect::Open(Destination::BackTo { page: self.origin, step: None })
    }
}

fn step_lines(
    index: usize,
    step: &ManualStep,
    is_selected: bool,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let (pointer, place_style, purpose_style) = if is_selected {
        ('▸', theme.accent, theme.strong)
    } else {
        (' ', theme.strong, theme.plain)
    };
    let [caution, heading, commands] = step.rows(index, pointer, width);
    let heading = heading.into_iter().map(|mut row| {
        let purpose = row.split_off(row.find(": ").map_or(0, |colon| colon + 1));
        Line::from(vec![Span::styled(row, place_style), Span::styled(purpose, purpose_style)])
    });
    caution
        .into_iter()
        .map(Line::from)
        .chain(heading)
        .chain(commands.into_iter().map(Line::from))
        .collect()
}

impl Form<Live> for Commands {
    type Id = ();

    fn controls(&self, _: &Context, _: &Live) -> Controls<()> {
        Controls::new().button((), "Check again").back().picker(self.steps.len(), self.selected)
    }

    fn activate(&mut self, cx: &mut Context, _: &mut Live, (): &()) -> Vec<Effect> {
        match self.origin {
            PageId::Import => vec![Effect::Open(Destination::ImportAgain)],
            _ if cx.succeeded() => vec![Effect::Exit(Exit::Check)],
            _ => vec![Effect::Exit(Exit::Rerun)],
        }
    }

    fn on_pick(&mut self, cx: &mut Context, _: &mut Live, index: usize) {
        if index == self.selected && index > 0 {
            // The last step can be taller than the window.
            cx.scroll.scroll_away(1);
        } else {
            self.selected = index;
            self.has_moved.set(true);
        }
    }

    fn focus(&self) -> &Focus<()> {
        &self.focus
    }
}

impl Page<Live> for Commands {
    fn key_hints(&self, _: &Context, _: &Live) -> Vec<KeyHint> {
        vec![
            KeyHint::new(&[Command::Enter], "check"),
            KeyHint::arrows_up_down("step"),
            KeyHint::copy(),
            KeyHint::new(&[Command::PageUp, Command::PageDown, Command::Why], ""),
            KeyHint::new(&[Command::Back], "back"),
            KeyHint::new(&[Command::Quit], "close"),
        ]
    }

    fn status_line(&self, _: &Context, _: &Live) -> String {
        "Select text with the mouse. The commands also stay here after you quit.".to_owned()
    }

    fn handle_command(&mut self, cx: &mut Context, _: &mut Live, command: Command) -> Vec<Effect> {
        match (command, self.steps.get(self.selected)) {
            (Command::TypeCommand, Some(step)) => return vec![Effect::Copy(step.commands.clone())],
            (Command::PageUp, _) => cx.scroll.scroll_back(cx.scroll.page_rows()),
            (Command::PageDown, _) => cx.scroll.scroll_away(cx.scroll.page_rows()),
            (Command::Back | Command::Quit, _) => return vec![self.go_back()],
            (Command::Interrupt, _) => return vec![Effect::Exit(Exit::Quit)],
            _ => {}
        }
        Vec::new()
    }

    fn headline(&self, _: &Context, _: &Live, theme: &Theme, width: usize) -> Vec<Line<'static>> {
        const MEANING: &str = " These commands repair that.";
        let Some(fault) = &self.fault else { return Vec::new() };
        let leads = std::iter::once(theme.error()).chain(std::iter::repeat(" ".into()));
        let rows = text::wrap(&fault.finding().headline, width.saturating_sub(1), " ", " ");
        let mut lines: Vec<Line<'_>> = leads
            .zip(rows)
            .map(|(lead, row)| vec![lead, Span::styled(row, theme.strong)].into())
            .collect();
        let are_enough = self.steps.iter().all(|step| !step.follows_own_work);
        if are_enough
            && let Some(last) =
                lines.last_mut().filter(|last| last.width() + MEANING.len() <= width)
        {
            last.push_span(MEANING);
        }
        lines
    }

    fn draw(&self, cx: &Context, _: &Live, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        let area = Panel::default().draw_open(theme, parts.body, buf);
        let mut writer = RowWriter::new(Rect { width: area.width.saturating_sub(1), ..area }, buf);

        let mut lines = Vec::new();
        for (index, step) in self.steps.iter().enumerate() {
            lines.extend((index > 0).then(Line::default));
            if index == self.selected && self.has_moved.take() {
                cx.scroll.jump_to(lines.len());
            }
            lines.extend(step_lines(index, step, index == self.selected, theme, writer.width()));
        }
        cx.scroll.draw(&mut writer, |writer| writer.lines(lines.iter().cloned()));
        writer.overflow_hint(theme.more("PgDn"));
    }

    fn draw_sidebar(&self, _: &Context, _: &Live, _: &Theme, writer: &mut RowWriter<'_>) {
        sidebar::paragraphs(
            writer,
            self.fault.as_ref().map(|fault| fault.finding().cause).as_slice(),
        );
    }

    fn breadcrumbs(&self, _: &Context, _: &Live) -> Vec<(StepStatus, &'static str)> {
        Vec::new()
    }

    fn fills_window(&self, _: &Context, _: &Live) -> bool {
        true
    }
}
