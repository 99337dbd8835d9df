//! The drill: the leader is stopped while one client writes and one reads.

pub(crate) mod view;

use std::mem::{Discriminant, discriminant};

use ratatui::{buffer::Buffer, text::Line};

use crate::{
    base::words::number,
    cluster::MemberName,
    logic::{
        run_view::{cluster::ClusterHealth, drill::DrillState},
        script::Step,
        training::{
            drill::{StopPermission, may_stop},
            lesson::lesson,
        },
    },
    runtime::engine::{DrillStep, RunCommand},
    ui::screen::{
        frame::{
            Context, Controls, Destination, Exit, Focus, Form, Page, PageId, StepStatus, prose,
        },
        kit::{Command, KeyHint, Parts, RowWriter, Theme},
        lab::{
            Effect, LabState,
            disposable::{self, Breakage},
        },
        run::polls,
    },
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Drill {
    /// Elections change the member that an action names, so only its kind identifies it.
    focus: Focus<Discriminant<DrillAction>>,
    /// The user has asked to end the drill.
    pub is_ending: bool,
    /// Whether the user opened the drill to lose the quorum on purpose.
    pub breaks_quorum: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DrillAction {
    /// Stop this member while all others are up.
    Stop(MemberName),
    /// Stop another member while keeping the quorum. The number counts the members already down.
    StopAnother(MemberName, usize),
    /// Stop this member and lose the quorum; confirmed by typing the member's name.
    LoseQuorum(MemberName, usize),
    /// Open the page of the network split.
    Split,
    /// Restart these members.
    Restart(Vec<MemberName>),
    /// Restart all members, check every write, and end the drill.
    End,
    /// Return to the Cluster page.
    Leave,
}

impl DrillAction {
    pub fn title(&self) -> String {
        match self {
            Self::Stop(node) => format!("Stop {node}"),
            Self::StopAnother(_, down) | Self::LoseQuorum(_, down) => {
                let nth = ["first", "second", "third", "fourth"].get(*down).unwrap_or(&"further");
                format!("Stop a {nth} member")
            }
            Self::Restart(nodes) => match nodes.as_slice() {
                [node] => format!("Restart {node}"),
                [_, _] => "Restart both".to_owned(),
                all => format!("Restart all {}", number(all.len())),
            },
            Self::Split => "Split the network".to_owned(),
            Self::End => "End the drill".to_owned(),
            Self::Leave => "Back to the cluster".to_owned(),
        }
    }

    fn enter_label(&self) -> &'static str {
        match self {
            Self::Stop(_) => "stop it",
            Self::StopAnother(..) | Self::LoseQuorum(..) => "stop another",
            Self::Split => "see the split",
            Self::Restart(_) => "restart",
            Self::End => "end the drill",
            Self::Leave => "back",
        }
    }
}

fn active_drill(cx: &Context) -> Option<&DrillState> {
    cx.run.drill.as_ref().filter(|drill| !drill.ended)
}

/// The actions in display order. On real machines, Leave comes first until a member is stopped.
pub fn choices(cx: &Context) -> Vec<DrillAction> {
    match active_drill(cx) {
        Some(drill) => choices_during(drill, cx),
        None => idle_choices(cx),
    }
}

/// The actions before a drill has begun, and after it has ended.
fn idle_choices(cx: &Context) -> Vec<DrillAction> {
    let stop = polls::leader(cx).map(DrillAction::Stop);
    let split = cx.is_lab().then_some(DrillAction::Split);
    let mut choices: Vec<_> = stop.into_iter().chain(split).chain([DrillAction::Leave]).collect();
    if !cx.machines().may_break() || cx.run.drill.is_some() {
        choices.rotate_right(1);
    }
    choices
}

fn choices_during(drill: &DrillState, cx: &Context) -> Vec<DrillAction> {
    let stopped: Vec<_> = drill.stopped().map(|member| member.node.clone()).collect();
    let down = stopped.len();
    let permission = may_stop(cx.run.nodes.len(), down, cx.machines());
    // Wait for a new leader: stopping another member during the election would teach nothing.
    let next = polls::leader(cx)
        .filter(|node| !stopped.contains(node) && permission != StopPermission::Forbidden);

    let mut choices = Vec::new();
    if stopped.is_empty() {
        choices.push(DrillAction::End);
        choices.extend(next.map(DrillAction::Stop));
    } else {
        choices.push(DrillAction::Restart(stopped));
        choices.extend(next.map(|node| match permission {
            StopPermission::Safe => DrillAction::StopAnother(node, down),
            _ => DrillAction::LoseQuorum(node, down),
        }));
        choices.push(DrillAction::End);
    }
    choices
}

impl Drill {
    fn selected(&self, cx: &Context, lab: &LabState) -> Option<DrillAction> {
        let kind = self.focused(cx, lab)?;
        choices(cx).into_iter().find(|action| discriminant(action) == kind)
    }

    pub(crate) fn selects_stop(&self, cx: &Context, lab: &LabState) -> bool {
        use DrillAction::{LoseQuorum, Stop, StopAnother};
        matches!(self.selected(cx, lab), Some(Stop(_) | StopAnother(..) | LoseQuorum(..)))
    }

    /// Ends a running drill, whose result then stays on the page. Otherwise, leaves the page.
    fn end(&mut self, cx: &Context) -> Vec<Effect> {
        if active_drill(cx).is_none() {
            return vec![Effect::Open(Destination::Page(PageId::Cluster))];
        }
        self.is_ending = true;
        vec![Effect::Send(RunCommand::Drill(DrillStep::End))]
    }

    pub(crate) fn on_ended(&mut self) {
        self.focus.reset();
        self.is_ending = false;
    }

    fn run_action(&mut self, cx: &Context, lab: &LabState, action: DrillAction) -> Vec<Effect> {
        match action {
            DrillAction::Stop(node) | DrillAction::StopAnother(node, _) => stop(node, None),
            DrillAction::LoseQuorum(node, _) => {
                Vec::from_iter(disposable::begin(cx, lab, Breakage::LoseQuorum(node)))
            }
            DrillAction::Split => vec![Effect::Open(Destination::Page(PageId::Split))],
            DrillAction::Restart(_) => vec![Effect::Send(RunCommand::Drill(DrillStep::RestartAll))],
            DrillAction::End => vec![Effect::Send(RunCommand::Drill(DrillStep::End))],
            DrillAction::Leave => self.end(cx),
        }
    }
}

impl Form<LabState> for Drill {
    type Id = Discriminant<DrillAction>;

    fn controls(&self, cx: &Context, _: &LabState) -> Controls<Self::Id> {
        let mut controls = Controls::new().stepwise();
        for action in choices(cx) {
            controls = controls.button(discriminant(&action), action.title());
        }
        controls
    }

    fn activate(&mut self, cx: &mut Context, lab: &mut LabState, _: &Self::Id) -> Vec<Effect> {
        let action = self.selected(cx, lab);
        self.focus.reset();
        action.map_or_else(Vec::new, |action| self.run_action(cx, lab, action))
    }

    fn focus(&self) -> &Focus<Self::Id> {
        &self.focus
    }
}

impl Page<LabState> for Drill {
    fn key_hints(&self, cx: &Context, lab: &LabState) -> Vec<KeyHint> {
        let label = self.selected(cx, lab).as_ref().map_or("select", DrillAction::enter_label);
        let (back, quit) =
            if active_drill(cx).is_some() { ("end", "stop") } else { ("back", "quit") };
        vec![
            KeyHint::new(&[Command::Enter], label),
            KeyHint::new(&[Command::Up, Command::Down, Command::Left, Command::Right], "choose"),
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
        _: &mut LabState,
        command: Command,
    ) -> Vec<Effect> {
        match command {
            Command::Quit | Command::Interrupt if active_drill(cx).is_none() => {
                vec![Effect::Exit(Exit::Quit)]
            }
            Command::Back | Command::Quit | Command::Interrupt => self.end(cx),
            _ => Vec::new(),
        }
    }

    fn enter_changes_machines(&self, cx: &Context, lab: &LabState) -> bool {
        !matches!(self.selected(cx, lab), Some(DrillAction::Leave | DrillAction::Split))
    }

    fn status_line(&self, cx: &Context, lab: &LabState) -> String {
        let Some(drill) = active_drill(cx) else {
            let selected = self.selected(cx, lab);
            return match &cx.run.drill {
                _ if selected == Some(DrillAction::Split) => {
                    "Cut the leader off from most members. You see the two sides first.".to_owned()
                }
                Some(_) => "The drill is over. All members are up again.".to_owned(),
                None if cx.is_lab()
                    && !cx.machines().may_break()
                    && selected == Some(DrillAction::Leave) =>
                {
                    "To begin, choose Stop.".to_owned()
                }
                None if cx.is_lab() => {
                    "A stopped member stays down until you restart it, or close this window."
                        .to_owned()
                }
                None if selected == Some(DrillAction::Leave) => {
                    "To begin, choose Stop. The member restarts by itself after 60 s.".to_owned()
                }
                None => {
                    "A stopped member restarts by itself after 60 s, even if you close this window."
                        .to_owned()
                }
            };
        };

        if self.is_ending {
            return "Restarting all members and checking every write. Then the drill ends."
                .to_owned();
        }

        let first_stopped = drill
            .stopped()
            .filter_map(|member| Some((member, member.stopped?.0)))
            .min_by_key(|(_, ms)| *ms);
        match first_stopped {
            Some((member, _)) if member.starting => format!("Starting {}.", member.node),
            Some(_) if cx.is_lab() => format!(
                "Take your time. If you close this window, all members return within {} s.",
                drill.back_s
            ),
            Some((member, ms)) => {
                let elapsed = cx.run_ms().saturating_sub(ms) / 1000;
                let remaining = drill.back_s.saturating_sub(elapsed);
                format!("{} restarts by itself in {remaining} s.", member.node)
            }
            None if drill.stop_ms.is_none() => {
                "Starting the clients, then stopping the leader.".to_owned()
            }
            None => "All members are up again. When you end the drill, every write is checked."
                .to_owned(),
        }
    }

    fn draw(&self, cx: &Context, lab: &LabState, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(cx, lab, theme, parts.body, buf);
    }

    fn headline(
        &self,
        cx: &Context,
        _: &LabState,
        theme: &Theme,
        width: usize,
    ) -> Vec<Line<'static>> {
        view::headline(self, cx, theme, width)
    }

    fn fills_window(&self, _: &Context, _: &LabState) -> bool {
        true
    }

    fn sidebar_title(&self, _: &Context, _: &LabState) -> String {
        Step::Drill.title().to_owned()
    }

    fn draw_sidebar(&self, _: &Context, _: &LabState, theme: &Theme, writer: &mut RowWriter<'_>) {
        prose::write(writer, theme, &lesson(Step::Drill).background);
    }

    fn on_open(&mut self, cx: &mut Context, lab: &mut LabState) -> Vec<Effect> {
        // Clear a finished drill from the screen; its results stay in the log.
        cx.run.drill.take_if(|drill| drill.ended);
        *self = Self { breaks_quorum: self.breaks_quorum, ..Self::default() };
        Vec::from_iter(disposable::recall(cx, lab))
    }

    fn breadcrumbs(&self, cx: &Context, _: &LabState) -> Vec<(StepStatus, &'static str)> {
        stages(cx)
    }
}

/// Stops a member. `typed` is the name typed to confirm the loss of the quorum.
pub(crate) fn stop(node: MemberName, typed: Option<String>) -> Vec<Effect> {
    vec![Effect::Send(RunCommand::Drill(DrillStep::Stop { node, typed }))]
}

/// Whether stopping `node` would still cost the quorum. A member may have returned meanwhile.
pub(crate) fn would_lose_quorum(cx: &Context, node: &MemberName) -> bool {
    active_drill(cx).is_some_and(|drill| {
        let permission = may_stop(cx.run.nodes.len(), drill.stopped().count(), cx.machines());
        permission == StopPermission::NeedsConfirmation
            && drill.stopped().all(|member| member.node != *node)
    })
}

pub fn has_lost_quorum(cx: &Context) -> bool {
    cx.cluster().health == ClusterHealth::NoQuorum
}

/// The drill's stages, as breadcrumbs.
fn stages(cx: &Context) -> Vec<(StepStatus, &'static str)> {
    let names = ["choose", "stop", "election", "restart", "caught up"];
    let current = match &cx.run.drill {
        None => 0,
        Some(drill) if drill.ended => names.len(),
        Some(drill) if drill.stopped().any(|m| m.starting) => 3,
        Some(drill) if drill.stopped().next().is_some() => {
            if drill.gap.is_some() {
                3
            } else {
                2
            }
        }
        Some(drill) if drill.stop_ms.is_none() => 1,
        Some(_) => 4,
    };

    names
        .into_iter()
        .enumerate()
        .map(|(index, name)| (StepStatus::for_index(index, current), name))
        .collect()
}

/// How many members will be down after the next stop; `None` if no stop is on offer.
pub(crate) fn down_after_stop(cx: &Context) -> Option<usize> {
    choices(cx).into_iter().find_map(|choice| match choice {
        DrillAction::Stop(_) => Some(1),
        DrillAction::StopAnother(_, down) | DrillAction::LoseQuorum(_, down) => Some(down + 1),
        _ => None,
    })
}
