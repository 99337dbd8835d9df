//! The drill that splits the network, with the leader on the smaller side and a client on each.

pub(crate) mod story;
pub(crate) mod view;

use ratatui::{buffer::Buffer, text::Line};

use crate::{
    logic::{
        record::drill::split::Sides,
        run_view::drill::split::{SplitStage, SplitState},
        script::Step,
        training::{drill::split::sides, lesson},
    },
    runtime::engine::{DrillStep, RunCommand},
    ui::screen::{
        frame::{
            Context, Controls, Destination, Exit, Focus, Form, Page, PageId, StepStatus, prose,
        },
        kit::{Command, KeyHint, Parts, RowWriter, Theme, text},
        lab::{
            Effect, LabState,
            disposable::{self, Breakage},
        },
        run::polls,
    },
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Split {
    focus: Focus<SplitAction>,
    /// The user has asked to end the drill.
    is_ending: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SplitAction {
    Begin,
    Heal,
    /// Heal the network, check every write, and end the drill.
    End,
    /// Return to the drill's first page, without a split.
    Back,
    /// Return to the Cluster page.
    Leave,
}

impl SplitAction {
    /// The button's title, and the label of Enter.
    fn words(self) -> (&'static str, &'static str) {
        match self {
            Self::Begin => ("Split the network", "split"),
            Self::Heal => ("Heal the network", "heal"),
            Self::End => ("End the drill", "end the drill"),
            Self::Back => ("Back", "back"),
            Self::Leave => ("Back to the cluster", "back"),
        }
    }
}

/// The split that is running, or whose result is on the page.
pub(crate) fn state(cx: &Context) -> Option<&SplitState> {
    cx.run.drill.as_ref()?.split.as_ref()
}

/// The sides of that split, or else those that a split would have now.
fn current_sides(cx: &Context) -> Option<Sides> {
    if let Some(split) = state(cx) {
        return Some(split.sides.clone());
    }
    let names: Vec<_> = cx.run.nodes.iter().map(|node| node.plan.name.clone()).collect();
    sides(&names, &polls::leader(cx)?)
}

/// Whether the page offers a split.
pub(crate) fn is_on_offer(cx: &Context) -> bool {
    cx.is_lab() && state(cx).is_none() && current_sides(cx).is_some()
}

pub(crate) fn begin(cx: &Context) -> Option<Effect> {
    Some(Effect::Send(RunCommand::Drill(DrillStep::Split(polls::leader(cx)?))))
}

/// The actions in display order. On real machines, Enter alone changes nothing.
pub fn choices(cx: &Context) -> Vec<SplitAction> {
    use SplitAction::{Back, Begin, End, Heal, Leave};
    match state(cx) {
        None if !is_on_offer(cx) => vec![Back],
        None if cx.machines().may_break() => vec![Begin, Back],
        None => vec![Back, Begin],
        Some(_) if !polls::is_drilling(cx) => vec![Leave],
        // A second Enter must not undo the first. Esc still ends the drill.
        Some(split) if split.stage == SplitStage::Preparing => Vec::new(),
        Some(split) if split.stage == SplitStage::Cut => vec![Heal, End],
        Some(_) => vec![End],
    }
}

impl Split {
    pub(crate) fn on_ended(&mut self) {
        *self = Self::default();
    }

    fn run_action(&mut self, cx: &Context, lab: &LabState, action: SplitAction) -> Vec<Effect> {
        self.is_ending |= action == SplitAction::End;
        Vec::from_iter(match action {
            SplitAction::Begin => disposable::begin(cx, lab, Breakage::Split),
            SplitAction::Heal => Some(Effect::Send(RunCommand::Drill(DrillStep::Heal))),
            SplitAction::End => Some(Effect::Send(RunCommand::Drill(DrillStep::End))),
            SplitAction::Back => Some(Effect::Open(Destination::Page(PageId::Drill))),
            SplitAction::Leave => Some(Effect::Open(Destination::Page(PageId::Cluster))),
        })
    }
}

impl Form<LabState> for Split {
    type Id = SplitAction;

    fn controls(&self, cx: &Context, _: &LabState) -> Controls<SplitAction> {
        let add =
            |controls: Controls<_>, action: SplitAction| controls.button(action, action.words().0);
        choices(cx).into_iter().fold(Controls::new().stepwise(), add)
    }

    fn activate(
        &mut self,
        cx: &mut Context,
        lab: &mut LabState,
        action: &SplitAction,
    ) -> Vec<Effect> {
        self.run_action(cx, lab, *action)
    }

    fn focus(&self) -> &Focus<SplitAction> {
        &self.focus
    }
}

impl Page<LabState> for Split {
    fn key_hints(&self, cx: &Context, lab: &LabState) -> Vec<KeyHint> {
        let label = self.focused(cx, lab).map_or("select", |action| action.words().1);
        let (back, quit) = if polls::is_drilling(cx) { ("end", "stop") } else { ("back", "quit") };
        vec![
            KeyHint::new(&[Command::Enter], label),
            KeyHint::new(&[Command::Left, Command::Right], "choose"),
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Script], "commands"),
            KeyHint::new(&[Command::Log], "log"),
            KeyHint::new(&[Command::Back], back),
            KeyHint::new(&[Command::Quit], quit),
        ]
    }

    fn handle_command(
        &mut self,
        cx: &mut Context,
        lab: &mut LabState,
        command: Command,
    ) -> Vec<Effect> {
        let action = match command {
            Command::Back | Command::Quit | Command::Interrupt if polls::is_drilling(cx) => {
                SplitAction::End
            }
            Command::Quit | Command::Interrupt => return vec![Effect::Exit(Exit::Quit)],
            Command::Back if state(cx).is_some() => SplitAction::Leave,
            Command::Back => SplitAction::Back,
            _ => return Vec::new(),
        };
        self.run_action(cx, lab, action)
    }

    fn enter_changes_machines(&self, cx: &Context, lab: &LabState) -> bool {
        !matches!(self.focused(cx, lab), Some(SplitAction::Back | SplitAction::Leave))
    }

    fn status_line(&self, cx: &Context, lab: &LabState) -> String {
        let Some((drill, split)) = cx.run.drill.as_ref().zip(state(cx)) else {
            return if self.focused(cx, lab) == Some(SplitAction::Begin) {
                "The network stays split until you heal it, or close this window."
            } else {
                "To begin, choose Split the network."
            }
            .to_owned();
        };
        match split.stage {
            SplitStage::Preparing if drill.ended => "The drill is over. The network was not split.",
            _ if drill.ended => "The drill is over.",
            _ if self.is_ending => "Healing the network and checking every write. Then the drill ends.",
            SplitStage::Preparing => "Starting the clients and the nodes' timers.",
            SplitStage::Cut => {
                let seconds = drill.back_s;
                return format!(
                    "Take your time. If you close this window, the network heals within {seconds} s."
                );
            }
            SplitStage::Healing => "Healing the network.",
            SplitStage::Healed => "The smaller side is catching up. Then every write is looked up.",
            SplitStage::Examined => "All writes are checked. When you end the drill, its keys are deleted.",
        }
        .to_owned()
    }

    fn draw(&self, cx: &Context, _: &LabState, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(cx, theme, parts.body, buf);
    }

    fn headline(
        &self,
        cx: &Context,
        _: &LabState,
        theme: &Theme,
        width: usize,
    ) -> Vec<Line<'static>> {
        let trouble = cx.run.drill.as_ref().and_then(|drill| drill.trouble.clone());
        let headline = trouble.unwrap_or_else(|| story::headline(state(cx)));
        let rows = text::wrap(&headline, width, "", "");
        rows.into_iter().map(|row| Line::styled(row, theme.strong)).collect()
    }

    fn fills_window(&self, _: &Context, _: &LabState) -> bool {
        true
    }

    fn commands_step(&self, _: &Context, _: &LabState) -> Option<Step> {
        Some(Step::Drill)
    }

    fn sidebar_title(&self, _: &Context, _: &LabState) -> String {
        lesson::split().title.to_owned()
    }

    fn draw_sidebar(&self, _: &Context, _: &LabState, theme: &Theme, writer: &mut RowWriter<'_>) {
        prose::write(writer, theme, &lesson::split().background);
    }

    fn on_open(&mut self, cx: &mut Context, _: &mut LabState) -> Vec<Effect> {
        // Clear a finished drill from the screen; its results stay in the log.
        cx.run.drill.take_if(|drill| drill.ended);
        *self = Self::default();
        Vec::new()
    }

    fn breadcrumbs(&self, cx: &Context, _: &LabState) -> Vec<(StepStatus, &'static str)> {
        let names = ["choose", "split", "election", "heal", "caught up"];
        let current = state(cx).map_or(0, |split| match split.stage {
            SplitStage::Preparing => 1,
            SplitStage::Cut if !split.has_elected() => 2,
            SplitStage::Cut | SplitStage::Healing => 3,
            SplitStage::Healed => 4,
            SplitStage::Examined => names.len(),
        });
        // A split can be healed before anyone misses the leader.
        let lacks_election = current > 2 && state(cx).is_some_and(|split| !split.has_elected());
        let status = |index| match index {
            2 if lacks_election => StepStatus::Pending,
            _ => StepStatus::for_index(index, current),
        };
        (0..).zip(names).map(|(index, name)| (status(index), name)).collect()
    }
}
