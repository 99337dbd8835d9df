//! Plays a replay: moves its position, and asks the front end for the events up to there.

pub(super) mod follow;
pub(super) mod nested;

use super::follow_replay;
use crate::{
    base::units::TimeStyle,
    logic::run_view::RunView,
    runtime::history::{chapters::Chapter, timeline::Timeline},
    ui::screen::{
        frame::{Exit, RunMode},
        kit::Command,
        model::{Effect, Model},
        replay::{SEEK_STEP_MS, SeekResult, State, StateUpdate},
    },
};

/// A screen that replays a run; `playing` starts it at once.
pub fn open(mut model: Model, state: State, run: RunView, playing: bool) -> Model {
    let day = run.started.as_ref().and_then(|started| {
        Some(model.local_time(started.at.parse().ok()?, TimeStyle::DayAndMinute))
    });
    model.mode = RunMode::Replay(day.unwrap_or_default());
    let playing_since = playing.then_some((model.now, state.position_ms));
    model.replay = Some(State { playing_since, speed: state.speed.max(1), ..state });
    model.run = run;
    follow_replay(&mut model);
    model
}

/// Advances playback to the current time.
pub(crate) fn tick(model: &mut Model) -> Vec<Effect> {
    let now = model.now;
    let Some(replay) = &mut model.replay else { return Vec::new() };
    if !replay.following {
        replay.advance(now);
    }
    request_events(model)
}

/// Requests the events up to the current position, unless they are already applied.
fn request_events(model: &mut Model) -> Vec<Effect> {
    let Some(replay) = &mut model.replay else { return Vec::new() };
    let to_ms = replay.run_ms();
    if replay.seek_pending || replay.next_ms.is_none_or(|next| next > to_ms) {
        return Vec::new();
    }
    replay.seek_pending = true;
    vec![Effect::Seek { to_ms }]
}

/// Jumps to `to`, in milliseconds of playback time.
pub(crate) fn seek(model: &mut Model, to: u64) -> Vec<Effect> {
    let now = model.now;
    let Some(replay) = &mut model.replay else { return Vec::new() };
    replay.position_ms = to.min(replay.length());
    if replay.playing_since.is_some() {
        replay.playing_since = Some((now, replay.position_ms));
    }
    replay.next_ms = Some(0);
    request_events(model)
}

pub(crate) fn on_seek_done(model: &mut Model, result: SeekResult) -> Vec<Effect> {
    match result.update {
        StateUpdate::Replace(run) => model.run = *run,
        StateUpdate::Apply(events) => {
            for record in &events {
                model.run.apply(record);
            }
        }
    }

    if let Some(replay) = &mut model.replay {
        replay.seek_pending = false;
        // The viewer went back meanwhile, so the state is too new.
        let rewound = !replay.following && result.to_ms > replay.run_ms();
        replay.next_ms = if rewound { Some(0) } else { result.next_ms };
    }
    follow_replay(model);
    request_events(model)
}

/// Extends the timeline, and advances a replay that follows the run or waits at the end. Following
/// stops only when `running` is false, because a run can continue after its verdict.
pub(crate) fn on_log_extended(
    model: &mut Model,
    timeline: Timeline,
    chapters: Vec<Chapter>,
    running: bool,
) -> Vec<Effect> {
    let Some(replay) = &mut model.replay else { return Vec::new() };
    let at_end = replay.position_ms == replay.length() && replay.position_ms > 0;
    replay.timeline = timeline;
    replay.chapters = chapters;
    if replay.following {
        replay.position_ms = replay.length();
        replay.following = running;
        if !running {
            replay.playing_since = None;
        }
    } else if at_end {
        return seek(model, u64::MAX);
    }
    Vec::new()
}

pub(crate) fn handle_command(model: &mut Model, command: Command) -> Vec<Effect> {
    let now = model.now;
    let is_node_picked = model.is_node_picked;
    let Some(replay) = &mut model.replay else { return Vec::new() };
    let position_ms = replay.position_ms;

    match command {
        Command::Play if replay.playing_since.is_some() => replay.playing_since = None,
        Command::Play => {
            let from = replay.resume_ms();
            replay.playing_since = Some((now, from));
            return seek(model, from);
        }
        Command::Faster => replay.set_speed(replay.speed * 2, now),
        Command::Slower => replay.set_speed(replay.speed / 2, now),

        Command::Left => return seek(model, position_ms.saturating_sub(SEEK_STEP_MS)),
        Command::Right => return seek(model, position_ms.saturating_add(SEEK_STEP_MS)),
        Command::PageUp => {
            let to = replay.previous_chapter_ms();
            return seek(model, to);
        }
        Command::PageDown => {
            let to = replay.next_chapter_ms();
            return seek(model, to);
        }
        Command::First => return seek(model, 0),
        Command::Last => return seek(model, u64::MAX),

        Command::Up => model.select_previous_node(),
        Command::Down => model.select_next_node(),

        Command::Back if replay.nested && !is_node_picked => nested::leave(model),
        Command::Quit | Command::Interrupt if replay.nested => nested::leave(model),
        Command::Back if is_node_picked => {
            model.is_node_picked = false;
            follow_replay(model);
        }
        Command::Back | Command::Quit | Command::Interrupt => {
            return vec![Effect::Exit(Exit::Quit)];
        }
        _ => {}
    }
    Vec::new()
}
