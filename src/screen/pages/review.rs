//! The review: what will change, and the cluster you will get. Nothing changes before you say go.

pub(crate) mod view;

use ratatui::buffer::Buffer;

use super::PageId;
use crate::{
    event::{Intent, Severity},
    screen::{
        About, BottomPane, Choice, Context, Dialog, Effect, Exit, Keep, Open, Order, Page, RunMode,
        input::{key_hints::KeyHint, keymap::Command},
        widgets::{
            diffs, layout::Parts, member_table, row_writer::RowWriter, sidebar, theme::Theme,
        },
    },
};

/// State of the review page.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Review {
    /// Index into [`Review::verdicts`].
    pub choice: usize,
    /// The user wants to see the whole plan for practice machines.
    pub in_full: bool,
    /// Where the plan was saved.
    pub saved: Option<String>,
}

/// What you can choose after the review.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// Leave without changing anything.
    NotYet,
    /// Save the plan to a file, and leave.
    Save,
    /// Run all steps on all nodes.
    Go,
    /// Explain each step, and wait before it runs.
    Guided,
}

impl Verdict {
    /// The label on the page. `back` means that you came from the wizard.
    #[must_use]
    pub fn title(self, back: bool) -> &'static str {
        match self {
            Self::NotYet if back => "Back",
            Self::NotYet => "Leave",
            Self::Save => "Save the plan",
            Self::Go => "Run all steps",
            Self::Guided => "Guided, step by step",
        }
    }
}

impl Review {
    /// A new cluster on practice machines needs no approval: the steps are enough, unless something is unusual.
    #[must_use]
    pub fn is_short(&self, cx: &Context) -> bool {
        let is_new = !cx.serves && cx.changes.is_empty() && cx.run.findings.is_empty();
        let is_setup = cx.run.started.as_ref().is_some_and(|started| started.intent == Intent::Up);
        cx.practice() && is_new && is_setup && !self.in_full
    }

    /// The choices, in the order shown.
    #[must_use]
    pub fn verdicts(&self, cx: &Context) -> Vec<Verdict> {
        let can_save = cx.saves_plan() && !self.is_short(cx);
        let actions = [Verdict::NotYet, Verdict::Save, Verdict::Go, Verdict::Guided].into_iter();
        actions.filter(|action| *action != Verdict::Save || can_save).collect()
    }

    /// Selects the default choice. On real machines, that changes nothing; on practice machines, it
    /// is the guided mode. If a cluster already runs there, only a repair is left to do.
    fn select_default(&mut self, cx: &mut Context) {
        let actions = self.verdicts(cx);
        let preferred = if cx.practice() && cx.serves {
            Verdict::Go
        } else if cx.practice() {
            Verdict::Guided
        } else if actions.contains(&Verdict::Save) {
            Verdict::Save
        } else {
            Verdict::NotYet
        };
        self.choice = actions.iter().position(|action| *action == preferred).unwrap_or_default();
    }

    fn selected(&self, cx: &Context) -> Verdict {
        self.verdicts(cx).get(self.choice).copied().unwrap_or(Verdict::NotYet)
    }

    /// What Enter does, for the hint line.
    fn word(&self, cx: &Context) -> &'static str {
        match self.selected(cx) {
            Verdict::NotYet if cx.can.back.is_some() => "back",
            Verdict::NotYet => "leave",
            Verdict::Save => "save",
            Verdict::Go => "run all",
            Verdict::Guided => "guided",
        }
    }

    /// Quits once the plan is saved, or says why it was not.
    pub(crate) fn on_saved(
        &mut self,
        cx: &mut Context,
        result: Result<String, String>,
    ) -> Vec<Effect> {
        match result {
            Ok(file) => {
                self.saved = Some(file);
                vec![Effect::Order(Order::Stop { at_once: false }), Effect::Exit(Exit::Saved)]
            }
            Err(error) => {
                cx.said = Some(format!("Not saved: {error}."));
                Vec::new()
            }
        }
    }
}

impl Page for Review {
    fn key_hints(&self, cx: &Context) -> Vec<KeyHint> {
        let mut key_hints = vec![
            KeyHint::new(&[Command::Enter], self.word(cx)),
            KeyHint::new(&[Command::Left, Command::Right], "choose"),
            KeyHint::new(&[Command::Up, Command::Down], ""),
            KeyHint::new(&[Command::Table], "table"),
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Quit], "leave"),
        ];
        if self.is_short(cx) {
            key_hints.insert(2, KeyHint::new(&[Command::Diffs], "details"));
        } else if !cx.run.files.is_empty() {
            key_hints.insert(3, KeyHint::new(&[Command::Diffs], "diffs"));
        }
        if cx.can.back.is_some() {
            key_hints.push(KeyHint::new(&[Command::Back], "back"));
        }
        key_hints
    }

    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        let last = self.verdicts(cx).len() - 1;
        match command {
            Command::Left => self.choice = self.choice.saturating_sub(1),
            Command::Right => self.choice = (self.choice + 1).min(last),
            Command::Up => cx.select_previous_node(),
            Command::Down => cx.select_next_node(),
            Command::Diffs => {
                self.in_full = true;
                self.select_default(cx);
            }
            Command::Enter => match self.selected(cx) {
                Verdict::NotYet => return not_yet(cx),
                Verdict::Save => return save(cx),
                // Guided mode waits anyway, and practice machines are there to be changed.
                Verdict::Go if cx.setting == RunMode::Live => {
                    cx.dialogs.push_front(Dialog::go());
                }
                Verdict::Go => return go(),
                Verdict::Guided => return vec![Effect::Open(Open::Page(PageId::Guided))],
            },
            Command::Back => return not_yet(cx),
            Command::Quit | Command::Interrupt => return leave(),
            _ => {}
        }
        Vec::new()
    }

    fn status_line(&self, cx: &Context) -> String {
        match self.selected(cx) {
            Verdict::NotYet if cx.can.back.is_some() => {
                "Nothing has been changed. Enter takes you back to your answers.".to_owned()
            }
            Verdict::NotYet => "Nothing has been changed. Enter quits.".to_owned(),
            Verdict::Save => {
                "Enter saves the plan to a file and quits. Nothing has been changed.".to_owned()
            }
            Verdict::Go => {
                "Runs all steps without waiting. q stops safely, and you can continue later."
                    .to_owned()
            }
            Verdict::Guided => "Guided explains each step and waits for you.".to_owned(),
        }
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(self, cx, theme, RowWriter::new(parts.body, buf));
    }

    fn sidebar_title(&self, _: &Context) -> String {
        "About this plan".to_owned()
    }

    fn draw_sidebar(&self, cx: &Context, _: &Theme, writer: &mut RowWriter<'_>, skip: usize) {
        sidebar::paragraphs(writer, &view::about(self, cx), skip);
    }

    fn answered(&mut self, cx: &mut Context, _: About, choice: Choice) -> Vec<Effect> {
        if choice == Choice::Go {
            return go();
        }
        self.select_default(cx);
        Vec::new()
    }

    fn opened(&mut self, cx: &mut Context) -> Vec<Effect> {
        self.in_full = false;
        self.select_default(cx);
        Vec::new()
    }

    fn bottom_pane(&self, cx: &Context) -> Option<BottomPane> {
        Some(if cx.run.files.is_empty() { member_table::draw } else { diffs::draw_settings })
    }
}

/// Returns to the wizard, with all answers kept, if you came from there.
fn not_yet(cx: &Context) -> Vec<Effect> {
    if cx.can.back.is_none() {
        return leave();
    }
    vec![Effect::Order(Order::Stop { at_once: false }), Effect::Exit(Exit::Back)]
}

/// Saves the plan to a file. The result arrives as [`crate::screen::Msg::Kept`].
fn save(cx: &Context) -> Vec<Effect> {
    let number = cx.run.plan.clone().unwrap_or_default();
    vec![Effect::Keep(Keep::Ticket { number, text: cx.run.plan_text.clone() })]
}

fn leave() -> Vec<Effect> {
    vec![Effect::Order(Order::Stop { at_once: false }), Effect::Exit(Exit::Left)]
}

fn go() -> Vec<Effect> {
    vec![Effect::Open(Open::Page(PageId::Run)), Effect::Order(Order::Go)]
}

/// The warnings from preflight.
#[must_use]
pub fn looks(cx: &Context) -> Vec<&str> {
    let warnings = cx.run.findings.iter().filter(|f| f.severity == Severity::Look);
    warnings.map(|f| f.says.as_str()).collect()
}
