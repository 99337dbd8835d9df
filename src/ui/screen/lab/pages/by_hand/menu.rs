//! The menu of a setup by hand, which F2 opens.

use ratatui::{buffer::Buffer, layout::Rect};

use super::{ByHand, help, mode::KeyOwner};
use crate::{
    base::words::capitalize,
    logic::{record::Hint, script::Step},
    ui::screen::{
        frame::{Context, Controls, Destination, Focus, Form, FormView, HandOver, Overlay, PageId},
        kit::{
            Command, KeyHint, RowWriter, Theme, keymap::member_keys, layout::split_bottom,
            panel::FRAME_ROWS, text::cells,
        },
        lab::{Effect, LabDialog, LabState, predictions, required_work},
        run::hand_over,
    },
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MenuEntry {
    Shell,
    Continue,
    Predict,
    Hint,
    Lesson,
    HandOver,
    Guided,
    Quit,
}

impl ByHand {
    pub(super) fn has_menu(&self) -> bool {
        self.is_setup() && self.keys == KeyOwner::Page
    }

    /// No entry moves while the menu is open: users count their key presses. A question that
    /// arrives meanwhile goes to the end.
    pub(super) fn update_menu(&mut self, cx: &Context, lab: &LabState) {
        if !self.has_menu() {
            return self.menu.clear();
        }

        let is_new = self.menu.is_empty();
        for item in self.menu_entries(cx, lab) {
            let is_late = matches!(item.0, MenuEntry::Predict | MenuEntry::Continue);
            if is_new || (is_late && !self.menu.contains(&item)) {
                self.menu.push(item);
            }
        }
    }

    fn menu_entries(&self, cx: &Context, lab: &LabState) -> Vec<(MenuEntry, String)> {
        let is_over = self.done(cx, lab) || !cx.running();
        let mut entries = Vec::new();
        if self.open_question(cx).is_some() {
            entries.push((MenuEntry::Predict, "Make your prediction".to_owned()));
        }
        if is_over {
            entries.push((MenuEntry::Continue, "Continue".to_owned()));
        }
        let shell =
            if self.shell.ended.is_some() { "Open a new shell" } else { "Back to the shell" };
        entries.push((MenuEntry::Shell, shell.to_owned()));

        if let Some(hint @ (Hint::Hint | Hint::Line)) = self.next_hint(cx, lab)
            && (self.open_task(cx).is_some() || self.tasks(cx).is_empty())
        {
            entries.push((MenuEntry::Hint, capitalize(help::label(hint))));
        }
        entries.push((MenuEntry::Lesson, "Explain this step".to_owned()));

        if !is_over {
            entries.push((MenuEntry::HandOver, "Let quorate take over".to_owned()));
            entries.push((MenuEntry::Guided, "Back to the guided steps".to_owned()));
        }
        entries.push((MenuEntry::Quit, "Quit".to_owned()));
        entries
    }

    /// The work that quorate can take over, with its labels.
    fn offers(&self, cx: &Context) -> Vec<(HandOver, String)> {
        let (Some(node), Some(step)) = (&self.node, self.step()) else { return Vec::new() };

        let here = |step| HandOver::Until { nodes: vec![node.clone()], step };

        let mut offers = Vec::new();
        if step < Step::Verify && hand_over::open_nodes(cx, step).contains(node) {
            offers.push((here(step), format!("Do {} on {node}", step.title())));
        }
        // The step that the user has just finished here may still be open on the other nodes.
        let previous = Step::BOOTSTRAP.into_iter().rfind(|other| *other < step);
        for step in previous.into_iter().chain([step]).filter(|step| step.has_tasks()) {
            let nodes = hand_over::open_nodes(cx, step);
            if nodes.iter().any(|other| other != node) {
                let label = format!("Do {} on all machines", step.title());
                offers.push((HandOver::Until { nodes, step }, label));
            }
        }
        if step < Step::Start {
            offers.push((here(Step::Start), format!("Finish {node}")));
        }
        if step < Step::Verify
            && required_work::skipped_steps(cx, &HandOver::Rest) == [Step::Verify]
        {
            offers.push((HandOver::AllButVerify, "Do the rest, except Verify".to_owned()));
        } else {
            offers.push((HandOver::Rest, "Do the rest".to_owned()));
        }
        offers
    }

    pub(crate) fn hand_over(&mut self, cx: &mut Context, work: HandOver) -> Vec<Effect> {
        self.shell.mistake = None;
        required_work::hand_over(cx, work)
    }

    /// The node can move on while the menu is open.
    pub(super) fn ask_question(&self, cx: &mut Context) -> Vec<Effect> {
        let Some(question) = self.open_question(cx) else {
            cx.notice = Some(predictions::TOO_LATE.to_owned());
            return Vec::new();
        };
        vec![Effect::Ask(LabDialog::Predict(Box::new(question.clone())))]
    }

    pub(super) fn menu_status(&self, cx: &Context, lab: &LabState) -> &'static str {
        match self.focused(cx, lab) {
            Some(MenuEntry::Predict) => "A wrong prediction costs nothing.",
            Some(MenuEntry::Hint) if cx.is_lab() => "The report notes the help that you use.",
            Some(MenuEntry::HandOver) => "You choose next: a step, this machine, or all the rest.",
            Some(MenuEntry::Guided) => "Your shells stay open, and you can return to them.",
            Some(MenuEntry::Quit) => "This closes the shells. You can continue another day.",
            _ => "Without function keys: Ctrl-Y opens this menu, where c is F3 and e is F4.",
        }
    }
}

/// The digits that switch between the nodes. From the shell, they need Ctrl-Y first.
pub(super) fn machine_hint(cx: &Context, prefix: &str) -> KeyHint {
    let keys = member_keys(cx.run.nodes.len());
    let label = if keys.len() > 1 { "machine" } else { "" };
    KeyHint::new(keys, label).with_keys(format!("{prefix}1…{}", keys.len()))
}

pub(super) fn key_hints(cx: &Context) -> Vec<KeyHint> {
    vec![
        KeyHint::new(&[Command::Enter], "choose"),
        machine_hint(cx, ""),
        KeyHint::new(&[Command::Focus], ""),
    ]
}

impl Form<LabState> for ByHand {
    type Id = MenuEntry;

    fn controls(&self, cx: &Context, _: &LabState) -> Controls<MenuEntry> {
        let mut menu = Controls::new();
        if !self.has_menu() {
            return menu;
        }
        for (entry, label) in &self.menu {
            menu = menu.entry(*entry, label.as_str(), "");
        }

        // Left and Right reach the nodes that have no digit.
        let total = cx.run.nodes.len();
        if member_keys(total).len() < total { menu.picker(total, cx.node) } else { menu }
    }

    fn activate(&mut self, cx: &mut Context, lab: &mut LabState, entry: &MenuEntry) -> Vec<Effect> {
        self.keys = if self.shell.ended.is_none() { KeyOwner::Shell } else { KeyOwner::Page };
        self.focus.reset();
        self.menu.clear();
        match entry {
            MenuEntry::Shell => self.enter_shell(cx, lab),
            MenuEntry::Continue => self.leave(cx, lab),
            MenuEntry::Predict => self.ask_question(cx),
            MenuEntry::HandOver | MenuEntry::Guided if !cx.running() => Vec::new(),
            MenuEntry::Hint => self.hint(cx, lab),
            MenuEntry::Lesson => {
                cx.open_overlay(Overlay::Why);
                Vec::new()
            }
            MenuEntry::HandOver => vec![Effect::Ask(LabDialog::HandOver(self.offers(cx)))],
            MenuEntry::Guided => {
                vec![Effect::Open(Destination::BackTo { page: PageId::Guided, step: cx.step() })]
            }
            MenuEntry::Quit => self.quit(cx),
        }
    }

    fn focus(&self) -> &Focus<MenuEntry> {
        &self.focus
    }
}

pub(super) fn draw(
    page: &ByHand,
    cx: &Context,
    lab: &LabState,
    theme: &Theme,
    area: Rect,
    buf: &mut Buffer,
) {
    FormView::new(page, cx, lab, theme).list_panel(&mut RowWriter::new(area, buf), "Menu");
}

/// Takes the menu's rows from the bottom of `area`.
pub(super) fn split(page: &ByHand, cx: &Context, lab: &LabState, area: Rect) -> (Rect, Rect) {
    let entries = cells(page.controls(cx, lab).outline.controls.len());
    split_bottom(area, if entries > 0 { entries + FRAME_ROWS } else { 0 })
}
