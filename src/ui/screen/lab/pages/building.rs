//! The progress page for building practice machines, with an interactive quorum demo.

pub(crate) mod view;

use std::time::Duration;

use ratatui::buffer::Buffer;

use crate::{
    cluster::quorum,
    ui::screen::{
        frame::{Context, Controls, Exit, Focus, Form, JobError, Page, StepStatus, sidebar},
        kit::{Command, KeyHint, Parts, RowWriter, Theme},
        lab::{Effect, LabState},
    },
};

/// Progress of the build, and the example members to switch on and off meanwhile.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Building {
    pub percent: u8,
    /// The current task, as shown on screen.
    pub task: String,
    /// The value of `Context::now` when the build began.
    pub started_at: Option<Duration>,
    /// `None` while the build is running.
    pub ended: Option<Result<(), JobError>>,
    /// Which of the example members are up: three or five.
    pub members_up: Vec<bool>,
    /// The machines exist, and only have to be started.
    pub machines_exist: bool,
    pub focus: Focus<Exit>,
}

impl Default for Building {
    fn default() -> Self {
        Self {
            percent: 0,
            task: String::new(),
            started_at: None,
            ended: None,
            members_up: vec![true; 5],
            machines_exist: false,
            focus: Focus::default(),
        }
    }
}

/// Explains whether the demo's members have a quorum.
pub fn describe_quorum(members: &[bool]) -> String {
    let up = members.iter().filter(|up| **up).count();
    let total = members.len();

    let margin = match up.checked_sub(quorum(total)) {
        None if up == 0 => {
            return "All down: no reads, no writes. Your data is safe on their disks.".to_owned();
        }
        None => {
            return "No quorum: writes stop. Your data is safe; switch members back on.".to_owned();
        }
        Some(0) => "Writes succeed. Lose one more member and they stop.",
        Some(1) if up < total => "One more can fail, and writes still succeed.",
        Some(1) => "One can fail, and writes still succeed.",
        Some(_) => "Two can fail, and writes still succeed.",
    };
    format!("{up} of {total} up: there is a quorum. {margin}")
}

impl Building {
    /// Updates the progress. The percentage never goes down.
    pub(crate) fn set_progress(&mut self, cx: &Context, percent: u8, task: String) {
        self.started_at.get_or_insert(cx.now);
        self.percent = percent.max(self.percent);
        self.task = task;
    }

    pub(crate) fn on_finished(&mut self, result: Result<(), JobError>) {
        if result.is_ok() {
            self.percent = 100;
        }
        self.ended = Some(result);
    }

    /// The estimated time left, once there is enough progress to tell.
    pub fn time_left(&self, cx: &Context) -> Option<Duration> {
        let elapsed = cx.now.checked_sub(self.started_at?)?;
        let percent = u32::from(self.percent);
        let can_estimate =
            self.ended.is_none() && (5..100).contains(&percent) && elapsed.as_secs() >= 3;
        can_estimate.then(|| elapsed * (100 - percent) / percent)
    }
}

impl Form<LabState> for Building {
    type Id = Exit;

    fn controls(&self, _: &Context, _: &LabState) -> Controls<Exit> {
        match self.ended {
            Some(Ok(())) => Controls::new().button(Exit::Done, "Continue"),
            Some(Err(_)) => Controls::new().back(),
            None => Controls::new(),
        }
    }

    fn activate(&mut self, _: &mut Context, _: &mut LabState, exit: &Exit) -> Vec<Effect> {
        vec![Effect::Exit(*exit)]
    }

    fn focus(&self) -> &Focus<Self::Id> {
        &self.focus
    }
}

impl Page<LabState> for Building {
    fn key_hints(&self, _: &Context, _: &LabState) -> Vec<KeyHint> {
        let members = &[
            Command::Member(1),
            Command::Member(2),
            Command::Member(3),
            Command::Member(4),
            Command::Member(5),
        ];
        let members = members.get(..self.members_up.len()).unwrap_or(members);

        let mut key_hints = vec![KeyHint::new(members, "switch members")];
        match &self.ended {
            Some(Ok(())) => key_hints.insert(0, KeyHint::new(&[Command::Enter], "continue")),
            Some(Err(_)) => {
                key_hints = vec![KeyHint::new(&[Command::Back], "back")];
            }
            None => {}
        }

        key_hints.push(KeyHint::new(&[Command::Why], "why"));
        key_hints.push(KeyHint::new(&[Command::Quit], "quit"));
        key_hints
    }

    fn handle_command(
        &mut self,
        _: &mut Context,
        _: &mut LabState,
        command: Command,
    ) -> Vec<Effect> {
        match command {
            Command::Member(number) => {
                let index = usize::from(number).saturating_sub(1);
                if let Some(up) = self.members_up.get_mut(index) {
                    *up = !*up;
                }
                Vec::new()
            }
            Command::Back => vec![Effect::Exit(Exit::Back)],
            Command::Quit | Command::Interrupt => vec![Effect::Exit(Exit::Quit)],
            _ => Vec::new(),
        }
    }

    fn status_line(&self, _: &Context, _: &LabState) -> String {
        match &self.ended {
            Some(Ok(())) => "Ready. Press Enter when you are.",
            Some(Err(_)) => "Nothing half-built is left behind.",
            None if self.machines_exist => "Starting the machines. Play while you wait; q cancels.",
            None => "Building the machines. Play while you wait; q cancels.",
        }
        .to_owned()
    }

    fn draw(&self, cx: &Context, _: &LabState, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(self, cx, theme, RowWriter::new(parts.body, buf));
    }

    fn sidebar_title(&self, _: &Context, _: &LabState) -> String {
        "Why an odd number?".to_owned()
    }

    fn draw_sidebar(&self, _: &Context, _: &LabState, _: &Theme, writer: &mut RowWriter<'_>) {
        sidebar::paragraphs(writer, &sidebar::quorum_help());
    }

    fn breadcrumbs(&self, _: &Context, _: &LabState) -> Vec<(StepStatus, &'static str)> {
        vec![(StepStatus::Done, "Welcome"), (StepStatus::Current, "Machines")]
    }
}

#[test]
fn three_of_five_are_enough_and_two_are_not() {
    let mut up = [true; 5];
    for (off, quorum) in [(0, true), (1, true), (2, false), (3, false), (4, false)] {
        if let Some(member) = up.get_mut(off) {
            *member = false;
        }
        assert_eq!(describe_quorum(&up).contains(": there is a quorum"), quorum, "{up:?}");
    }
}
