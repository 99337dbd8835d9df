//! Replays a run on the pages of the run itself. The screen keeps a position on a timeline; the
//! front end reads the events from the log.

pub(crate) mod view;
pub mod wizard;

use std::time::Duration;

use crate::{
    logic::{record::Record, run_view::RunView},
    runtime::history::{chapters::Chapter, timeline::Timeline},
    ui::screen::{
        frame::Context,
        kit::{Command, KeyHint},
    },
};

/// How far Left and Right seek.
pub(crate) const SEEK_STEP_MS: u64 = 5000;
/// Within this time of a chapter's start, Page Up jumps to the previous chapter.
const CHAPTER_GRACE_MS: u64 = 1500;
/// A chapter that shows no more run time than this is a still picture.
const MAX_STILL_MS: u64 = 50;
/// In percent of the original speed.
const MIN_SPEED: u32 = 25;
/// In percent of the original speed.
const MAX_SPEED: u32 = 1600;

/// The position and the settings of a replay.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct State {
    /// Maps run time to playback time, with long pauses shortened.
    pub timeline: Timeline,
    /// Run time of the first event; there is nothing to show before it.
    pub first_event_ms: u64,
    /// The chapters, with their times on the timeline and their narration.
    pub chapters: Vec<Chapter>,
    /// The current position, in playback time.
    pub position_ms: u64,
    /// When playback started, and the position then; `None` while paused.
    pub playing_since: Option<(Duration, u64)>,
    /// In percent of the original speed.
    pub speed: u32,
    /// Pause on the last frame of each chapter.
    pub pause_at_chapters: bool,
    /// The run is still going: new events are shown as they arrive.
    pub following: bool,

    /// Run time of the next event.
    pub next_ms: Option<u64>,
    /// Whether an `Effect::Seek` is in flight.
    pub seek_pending: bool,
    /// Whether the replay covers another screen, and returns to it when closed.
    pub nested: bool,
}

/// A run that is ready to be replayed.
#[derive(Clone, Debug)]
pub struct LoadedReplay {
    /// The replay's initial position and settings.
    pub state: State,
    /// The run's state at the initial position.
    pub run: RunView,
}

#[derive(Clone, Debug)]
pub struct SeekResult {
    /// The run time up to which the log was read.
    pub to_ms: u64,
    pub update: StateUpdate,
    /// The time of the next event; `None` at the end.
    pub next_ms: Option<u64>,
}

/// The update that brings the run's state to the requested time.
#[derive(Clone, Debug)]
pub enum StateUpdate {
    /// Replace the state.
    Replace(Box<RunView>),
    /// Apply the events since the previous moment.
    Apply(Vec<Record>),
}

impl State {
    /// The playback duration, in milliseconds.
    pub fn length(&self) -> u64 {
        self.timeline.duration_ms()
    }

    /// The current position, converted to run time.
    pub fn run_ms(&self) -> u64 {
        self.timeline.to_run_ms(self.position_ms).max(self.first_event_ms)
    }

    /// The index of the current chapter. The short lead-in counts as part of the first one.
    pub fn chapter(&self) -> Option<usize> {
        let index = self.chapters.iter().rposition(|chapter| chapter.ms <= self.position_ms);
        index.or_else(|| (!self.chapters.is_empty()).then_some(0))
    }

    pub fn current_chapter(&self) -> Option<&Chapter> {
        self.chapters.get(self.chapter()?)
    }

    /// The time until the next event or clock tick; `None` while paused.
    pub fn redraw_after(&self) -> Option<Duration> {
        self.playing_since?;
        if self.following {
            return Some(Duration::from_secs(1));
        }

        let second = 1000 - self.position_ms % 1000;
        let event = self
            .next_ms
            .map(|ms| self.timeline.to_playback_ms(ms).saturating_sub(self.position_ms).max(1));
        let chapter = self.chapters.iter().find(|chapter| chapter.ms > self.position_ms);
        let chapter = chapter.map(|next| next.ms - self.position_ms);
        let ms = event.into_iter().chain(chapter).fold(second, u64::min);
        Some(Duration::from_millis(ms * 100 / u64::from(self.speed.max(1)) + 1))
    }

    /// Moves the position to where playback is at `now`. Does nothing while paused.
    pub(crate) fn advance(&mut self, now: Duration) {
        let Some((since, from)) = self.playing_since else { return };
        let elapsed = u64::try_from(now.saturating_sub(since).as_millis()).unwrap_or(u64::MAX);
        let played = elapsed.saturating_mul(self.speed.into()) / 100;
        let to = from.saturating_add(played).min(self.length());

        let pause_ms = self.chapter_pause_until(to);
        let previous_run_ms = self.run_ms();
        self.position_ms = pause_ms.unwrap_or(to);

        // Run time can go backward: a narrated replay may open with a poster, which previews a
        // later moment. The run's state then has to be read again.
        if self.run_ms() < previous_run_ms {
            self.next_ms = Some(0);
        }
        if pause_ms.is_some() || self.position_ms == self.length() {
            self.playing_since = None;
        }
    }

    pub(crate) fn chapter_starts(&self) -> impl Iterator<Item = u64> {
        self.chapters.iter().filter(|chapter| !chapter.is_repeat).map(|chapter| chapter.ms)
    }

    /// Where playback pauses on its way to `to`: on the last frame of a chapter.
    fn chapter_pause_until(&self, to: u64) -> Option<u64> {
        if !self.pause_at_chapters {
            return None;
        }
        let last_frames = self.chapter_starts().map(|ms| ms.saturating_sub(1));
        last_frames.filter(|ms| *ms > self.position_ms && *ms <= to).min()
    }

    /// Where Space continues. A talk that opens on a still picture must not pause on it again.
    pub(crate) fn resume_ms(&self) -> u64 {
        match self.chapters.as_slice() {
            _ if self.position_ms == self.length() => 0,
            [first, second, ..] if self.pause_at_chapters && self.position_ms == 0 => {
                let last_ms = second.ms.saturating_sub(1);
                let shown_ms = self.timeline.to_run_ms(last_ms).saturating_sub(self.run_ms());
                if first.key == "ready" || shown_ms <= MAX_STILL_MS { last_ms } else { 0 }
            }
            _ => self.position_ms,
        }
    }

    /// Where Page Up jumps to.
    pub(crate) fn previous_chapter_ms(&self) -> u64 {
        let grace = if self.playing_since.is_some() { CHAPTER_GRACE_MS } else { 0 };
        self.chapter_starts().filter(|ms| ms + grace < self.position_ms).max().unwrap_or_default()
    }

    /// Where Page Down jumps to.
    pub(crate) fn next_chapter_ms(&self) -> u64 {
        let next = self.chapter().map_or(0, |current| current + 1);
        let mut later = self.chapters.iter().skip(next);
        later.find(|chapter| !chapter.is_repeat).map_or(self.length(), |chapter| chapter.ms)
    }

    pub(crate) fn set_speed(&mut self, percent: u32, now: Duration) {
        self.speed = percent.clamp(MIN_SPEED, MAX_SPEED);
        if self.playing_since.is_some() {
            self.playing_since = Some((now, self.position_ms));
        }
    }
}

pub(crate) fn key_hints(cx: &Context, replay: &State, has_checks: bool) -> Vec<KeyHint> {
    let mut key_hints = if replay.following { Vec::new() } else { playback_hints(replay) };

    key_hints.push(KeyHint::arrows_up_down("node"));
    key_hints.push(KeyHint::new(&[Command::Log], "log"));
    if has_checks {
        key_hints.push(KeyHint::new(&[Command::Checks], "checks"));
    }
    key_hints.push(KeyHint::new(&[Command::Script], "commands"));
    key_hints.push(KeyHint::new(&[Command::Why], "why"));
    key_hints.push(KeyHint::new(&[Command::Table], ""));

    if cx.is_node_picked {
        key_hints.push(KeyHint::new(&[Command::Back], "back to the recorded view"));
    } else {
        key_hints.push(KeyHint::new(&[Command::Back], if replay.nested { "back" } else { "" }));
    }
    key_hints.push(KeyHint::new(&[Command::Quit], "quit"));
    key_hints
}

fn playback_hints(replay: &State) -> Vec<KeyHint> {
    let play = if replay.playing_since.is_some() { "pause" } else { "play" };
    vec![
        KeyHint::new(&[Command::Play], play),
        KeyHint::new(&[Command::Left, Command::Right], "5 s")
            .with_help(&["back 5 s", "forward 5 s"]),
        KeyHint::new(&[Command::PageUp, Command::PageDown], "chapter")
            .with_help(&["previous chapter", "next chapter"]),
        KeyHint::new(&[Command::Faster, Command::Slower], "speed").with_help(&["faster", "slower"]),
        KeyHint::new(&[Command::First, Command::Last], ""),
    ]
}

pub(crate) fn status_line(replay: &State) -> String {
    if replay.following {
        return "You are watching a run in another terminal. Nothing can be changed here."
            .to_owned();
    }
    let is_at_end = replay.playing_since.is_none() && replay.position_ms == replay.length();
    match (replay.current_chapter().and_then(|chapter| chapter.caption.clone()), is_at_end) {
        (Some(caption), true) => format!("The end. {caption}"),
        (Some(caption), false) => caption,
        (None, true) => "The end. PgUp goes back; Space plays it from the start.".to_owned(),
        (None, false) => "A recording. Nothing runs, and no machine is contacted.".to_owned(),
    }
}
