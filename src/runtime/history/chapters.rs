//! Splits a run log into chapters for navigation.

use std::{
    collections::{HashMap, HashSet},
    ops::Range,
};

use itertools::Itertools;

use super::highlights::Highlights;
use crate::{
    cluster::MemberName,
    logic::{
        record::{
            By, Event, Intent, Observation, Record, RunOutcome, StepOutcome, drill::DrillEvent,
            prediction::PredictionEvent, wizard::WizardPage,
        },
        script::Step,
    },
};

const MAX_FINDING_CHAPTERS: usize = 20;
/// The chapters that end on a result.
const RESULT_KEYS: [&str; 3] = ["end", "drill", "drill-restart"];
/// How long a chapter is shown that has a single frame.
pub(super) const STILL_MS: u64 = 3000;

/// The default caption of each key, unless a highlight has a more specific one.
const CAPTIONS: [(&str, &str); 14] = [
    ("preflight", "quorate checks every machine, and changes nothing."),
    ("ready", "The plan. Nothing changes until it is approved."),
    ("changes", "quorate carries out the plan, one change at a time."),
    ("members", "The member list changes one member at a time."),
    ("certificates", "Certificates let each member prove who it is."),
    ("install", "Every machine gets the same etcd."),
    ("configure", "Each member learns its name, its addresses, and who the others are."),
    ("start", "A member is ready once a majority runs and has elected a leader."),
    ("verify", "The answers of the members show that they form one cluster."),
    ("reset", "etcd is stopped, and its files and data are moved aside."),
    ("end", "The result of the run."),
    ("prediction", "A drill is about to begin. What will happen?"),
    ("wizard-nodes", "The wizard logs in to each machine, and changes nothing."),
    ("wizard-etcd", "The settings follow from what the cluster is for."),
];
/// Precedes the caption of a step that the user has done on some node.
const BY_HAND: &str = "By hand. ";

/// A point in a run that replay can jump to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Chapter {
    /// The start time, relative to the start of the run.
    pub ms: u64,
    pub title: String,
    /// The key that narration refers to: a step ID, `ready`, a finding ID, a mark's text,
    /// `changes`, `prediction`, `drill`, `drill-restart`, `split`, `end`, or that of a wizard's
    /// page or of a highlight.
    pub key: String,
    pub kind: ChapterKind,
    /// The default caption, until a narration replaces it.
    pub caption: Option<String>,
    /// Where a cut ends the chapter. Without one, it lasts until the next chapter.
    pub cut_ms: Option<u64>,
    /// How much longer the chapter's last frame stays.
    pub hold_ms: u64,
    /// The user has returned to a step that has had its chapter. Captions and moments can name such
    /// a chapter, but no list has it, and no player pauses at it.
    pub is_repeat: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ChapterKind {
    /// A step, a drill, a result, or another stage of the run.
    #[default]
    Stage,
    Bookmark,
    /// An event within the stage or the bookmark before it, such as an election. Whatever names
    /// that chapter includes its highlights.
    Highlight,
}

impl Chapter {
    fn new(ms: u64, title: &str, key: &str) -> Self {
        let caption = CAPTIONS.iter().find(|(known, _)| *known == key);
        let caption = caption.map(|(_, caption)| (*caption).to_owned());
        Self { ms, title: title.to_owned(), key: key.to_owned(), caption, ..Self::default() }
    }

    pub fn is_highlight(&self) -> bool {
        self.kind == ChapterKind::Highlight
    }
}

/// Pairs each chapter with the run time that it shows. An open end is `u64::MAX`.
pub fn spans(chapters: &[Chapter]) -> impl Iterator<Item = (&Chapter, Range<u64>)> {
    let next_starts = chapters.iter().skip(1).map(|next| next.ms).chain([u64::MAX]);
    chapters
        .iter()
        .zip(next_starts)
        .map(|(chapter, next_ms)| (chapter, chapter.ms..chapter.cut_ms.unwrap_or(next_ms)))
}

/// Like [`spans`], but each chapter includes the highlights that follow it without a cut.
pub fn whole_spans(chapters: &[Chapter]) -> Vec<(&Chapter, Range<u64>)> {
    let mut all: Vec<_> = spans(chapters).collect();
    let mut highlights: Option<Range<u64>> = None;
    for (chapter, span) in all.iter_mut().rev() {
        let following = highlights.take().filter(|following| following.start == span.end);
        let end = following.map_or(span.end, |following| following.end);
        if chapter.is_highlight() {
            highlights = Some(span.start..end);
        } else {
            span.end = end;
        }
    }
    all
}

/// The index of the chapter that shows the run at `ms`; `None` if that moment is cut.
pub fn index_at(chapters: &[Chapter], ms: u64) -> Option<usize> {
    // A poster repeats a moment of a later chapter.
    let showing = spans(chapters).enumerate().filter(|(_, (_, span))| span.contains(&ms));
    showing.last().map(|(index, _)| index)
}

/// Collects chapters from a stream of events.
#[derive(Debug, Default)]
pub(super) struct ChapterBuilder {
    /// Without the highlights.
    all: Vec<Chapter>,
    highlights: Highlights,
    seen_steps: HashSet<Step>,
    seen_findings: HashSet<String>,
    /// The current run has announced its verdict.
    judged: bool,
    /// The current run's intent.
    intent: Option<Intent>,
    /// The current run has found etcd running, or has planned changes to a cluster.
    has_found_cluster: bool,
    /// The current drill has not restarted a member yet.
    awaits_restart: bool,
    /// When the plan was approved, until the next chapter begins.
    approved_ms: Option<u64>,
    /// The first step's chapter, while the wizard's pages go before it.
    postponed: Option<Chapter>,
    /// When nodes have ended which steps of a setup, until a later moment follows.
    ticks: Vec<(u64, Step)>,
    /// The page that has replaced a result. It becomes a chapter once another follows it.
    after_result: Option<Chapter>,
    lead: Lead,
    /// The step of the latest chapter that has one.
    shown_step: Option<Step>,
    node_steps: HashMap<MemberName, Step>,
}

/// What begins the chapter of a step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Lead {
    /// Its first start, until the user opens a lesson or a checklist.
    #[default]
    Run,
    /// The lesson or the checklist on the screen.
    View,
    /// The slowest node, after the user has left those for the progress page.
    SlowestNode,
}

impl ChapterBuilder {
    /// The chapters so far, with the highlights among them.
    pub(super) fn all(&self) -> Vec<Chapter> {
        let merged =
            self.all.iter().merge_by(self.highlights.all(), |own, other| own.ms <= other.ms);
        let mut all: Vec<Chapter> = Vec::new();
        for next in merged {
            match all.as_mut_slice() {
                [.., last] if next.is_highlight() && last.caption == next.caption => {}
                [.., last] if next.is_highlight() && last.ms == next.ms && opens(next, last) => {
                    if next.key == "split" {
                        (last.key, last.title) = (next.key.clone(), next.title.clone());
                    }
                    last.caption.clone_from(&next.caption);
                }
                // On a busy computer, a bookmark can share its millisecond with the effect of the
                // next key. It marks the moment before that.
                [.., before, last]
                    if last.kind == ChapterKind::Bookmark
                        && last.ms == next.ms
                        && before.ms < last.ms =>
                {
                    last.ms -= 1;
                    all.push(next.clone());
                }
                _ => all.push(next.clone()),
            }
        }
        all
    }

    /// Adds a chapter if the record starts one.
    pub(super) fn apply(&mut self, ms: u64, Record { event, .. }: &Record) {
        while let Some((tick_ms, step)) = self.ticks.pop_if(|(tick_ms, _)| *tick_ms < ms) {
            self.include_tick(tick_ms, step);
        }

        self.highlights.apply(ms, event);
        if let Event::StepEnded { step, by: By::User, .. } = event {
            self.credit_user(*step);
        }

        if let Event::Wizard(answers) = event {
            return self.insert_wizard_page(ms, answers.page);
        }
        self.all.extend(self.postponed.take().map(|step| Chapter { ms, ..step }));
        self.forget_repeated_steps(event);

        if let Event::Prediction(PredictionEvent::Asked(_)) = event
            && self.is_in(&["end"])
        {
            self.after_result.get_or_insert(Chapter::new(ms, "Prediction", "prediction"));
        }

        // A run that was left long after its verdict has no second result.
        if matches!(event, Event::RunEnded { .. }) && std::mem::take(&mut self.judged) {
            return;
        }
        self.judged |= matches!(event, Event::Judged { .. });
        self.judged &= !matches!(event, Event::Retried { .. });

        if !self.follow_screen(ms, event) {
            self.add_chapter_for(ms, event);
        }
    }

    /// A student does the steps in any order, and each one many times. Returns whether that has
    /// dealt with the event.
    fn follow_screen(&mut self, ms: u64, event: &Event) -> bool {
        match event {
            Event::Viewed(view) if view.leads_chapters => {
                if view.guided {
                    self.lead = Lead::View;
                    self.ticks.clear();
                    self.show_step(ms, view.step);
                } else if self.lead == Lead::View {
                    self.lead = Lead::SlowestNode;
                }
            }
            Event::StepStarted { node, step } => {
                self.node_steps.insert(node.clone(), *step);
            }
            Event::StepEnded { node, step, outcome, .. } => {
                let next = Step::BOOTSTRAP.into_iter().find(|next| next > step);
                let next = next.filter(|_| *outcome != StepOutcome::Failed);
                self.node_steps.insert(node.clone(), next.unwrap_or(*step));
            }
            _ => return false,
        }

        let slowest = self.node_steps.values().min().filter(|_| self.lead == Lead::SlowestNode);
        if let Some(step) = slowest {
            // A chapter includes its last tick.
            let ms = ms + u64::from(matches!(event, Event::StepEnded { .. }));
            self.show_step(ms, Step::Certificates.max(*step));
        }
        matches!(self.lead, Lead::View | Lead::SlowestNode)
    }

    fn show_step(&mut self, ms: u64, step: Step) {
        if self.shown_step != Some(step) {
            let is_repeat = self.seen_steps.remove(&step);
            self.start_step(ms, step);
            if let Some(chapter) = self.all.last_mut() {
                chapter.is_repeat = is_repeat;
            }
        }
    }

    fn add_chapter_for(&mut self, ms: u64, event: &Event) {
        match event {
            // Connecting to the nodes counts as part of the first step.
            Event::RunStarted(started) => {
                self.start_run(ms, started.steps.first().copied().unwrap_or(Step::Preflight));
            }
            // A change repeats its steps for each member, so only a setup has a last tick.
            Event::StepEnded { step, .. } if !self.has_found_cluster => {
                self.ticks.push((ms, *step));
            }
            Event::StepStarted { step, .. } => self.start_step(ms, *step),
            // In a guided run, the chapter starts with the step's lesson, before any task runs.
            Event::Viewed(looked) if looked.guided => self.start_step(ms, looked.step),
            Event::Confirmed if self.is_in(&["ready"]) => {
                self.approved_ms = Some(ms);
            }
            Event::Ready => {
                self.shown_step = None;
                self.push(ms, "Review", "ready");
            }
            Event::Drill { what: DrillEvent::Began { .. } } => {
                self.awaits_restart = true;
                self.push(ms, "Drill", "drill");
            }
            // Members that are restarted together share a chapter.
            Event::Drill { what: DrillEvent::Starting { .. } }
                if std::mem::take(&mut self.awaits_restart) =>
            {
                self.push(ms, "Drill: the restart", "drill-restart");
            }
            Event::Marked { text } => self.add(Chapter {
                kind: ChapterKind::Bookmark,
                caption: None,
                ..Chapter::new(ms, text, text)
            }),
            Event::Found { finding }
                if self.seen_findings.len() < MAX_FINDING_CHAPTERS
                    && self.seen_findings.insert(finding.id.clone()) =>
            {
                self.push(ms, &finding.headline, &finding.id);
            }
            // An end that follows a drill belongs to the drill's chapter.
            Event::Judged { ended, .. } | Event::RunEnded { ended, .. }
                if !self.is_in(&RESULT_KEYS) =>
            {
                self.add_result(ms, *ended);
            }
            _ => {}
        }
    }

    fn start_run(&mut self, ms: u64, first_step: Step) {
        if self.is_in(&RESULT_KEYS) {
            self.after_result.get_or_insert(Chapter::new(ms, first_step.title(), first_step.id()));
        }
        self.start_step(ms, first_step);
    }

    fn add_result(&mut self, ms: u64, ended: RunOutcome) {
        // The plan has run, but none of its steps has begun a chapter.
        if let Some(approved_ms) = self.approved_ms {
            self.push(approved_ms, "Changes", "changes");
        }

        let title = match ended {
            RunOutcome::Succeeded | RunOutcome::WithWarnings => "Result",
            RunOutcome::Incomplete | RunOutcome::Refused => "What went wrong",
            RunOutcome::Stopped => "Stopped",
        };
        self.push(ms, title, "end");
    }

    /// Every run passes through the steps, but only a new setup or change gets their chapters again.
    fn forget_repeated_steps(&mut self, event: &Event) {
        match event {
            Event::RunStarted(started) => {
                let follows_reset = self.intent.replace(started.intent) == Some(Intent::Reset);
                self.seen_steps.retain(|step| !follows_reset && *step != Step::Members);
                self.has_found_cluster = false;
                self.lead = Lead::Run;
                self.node_steps.clear();
            }
            Event::Seen { what: Observation::Node(seen) } => {
                self.has_found_cluster |= seen.is_running;
            }
            Event::Seen { what: Observation::Changes { remaining, .. } }
                if !remaining.is_empty() =>
            {
                self.has_found_cluster = true;
                self.lead = Lead::Run;
            }
            Event::Ready if self.intent == Some(Intent::Up) && !self.has_found_cluster => {
                self.seen_steps.retain(|step| *step == Step::Preflight);
            }
            _ => {}
        }
    }

    /// The wizard's pages are logged after the run's start, but belong before its first step.
    fn insert_wizard_page(&mut self, ms: u64, page: WizardPage) {
        self.postponed = self.postponed.take().or_else(|| self.all.pop());
        self.all.push(Chapter { hold_ms: STILL_MS, ..Chapter::new(ms, page.title(), page.key()) });
    }

    fn start_step(&mut self, ms: u64, step: Step) {
        if self.seen_steps.insert(step) {
            self.shown_step = Some(step);
            // The review ends with its approval, so that its last frame shows the plan.
            let mut chapter = Chapter::new(self.approved_ms.unwrap_or(ms), step.title(), step.id());
            // A change passes through the steps of a setup, whose captions would mislead.
            if !matches!(step, Step::Preflight | Step::Verify) {
                chapter.caption = self.highlights.change_caption().or(chapter.caption);
            }
            self.add(chapter);
        }
    }

    /// Marks the step's listed chapter, and its repeats so far.
    fn credit_user(&mut self, step: Step) {
        if self.highlights.change_caption().is_some() {
            return;
        }
        let of_step = self.all.iter_mut().rev().filter(|chapter| chapter.key == step.id());
        let chapters = of_step.take_while_inclusive(|chapter| chapter.is_repeat);
        for caption in chapters.filter_map(|chapter| chapter.caption.as_mut()) {
            if !caption.starts_with(BY_HAND) {
                caption.insert_str(0, BY_HAND);
            }
        }
    }

    /// Extends the chapter of `step` to a node's tick, although faster nodes are in later steps.
    fn include_tick(&mut self, ms: u64, step: Step) {
        let later_steps = Step::BOOTSTRAP.into_iter().filter(|other| *other > step);
        let later_keys: Vec<_> = later_steps.map(Step::id).collect();
        for chapter in self.all.iter_mut().rev() {
            if !later_keys.contains(&chapter.key.as_str()) {
                break;
            }
            chapter.ms = ms + 1;
        }
    }

    /// Whether the current chapter has one of these keys.
    fn is_in(&self, keys: &[&str]) -> bool {
        self.all.last().is_some_and(|last| keys.contains(&last.key.as_str()))
    }

    fn push(&mut self, ms: u64, title: &str, key: &str) {
        self.add(Chapter::new(ms, title, key));
    }

    fn add(&mut self, mut chapter: Chapter) {
        self.approved_ms = None;

        match self.after_result.take() {
            Some(earlier) if earlier.key == chapter.key => chapter.ms = earlier.ms,
            earlier => self.all.extend(earlier),
        }
        self.all.push(chapter);
    }
}

/// Whether `highlight` is the event with which `chapter` begins, so that it only lends its caption.
fn opens(highlight: &Chapter, chapter: &Chapter) -> bool {
    matches!(
        (chapter.key.as_str(), highlight.key.as_str()),
        ("drill", "drill" | "split") | ("drill-restart", "drill-return") | ("changes", "change")
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::record::PageView;

    #[test]
    fn a_drill_is_a_chapter_without_a_second_end() {
        let mut chapters = ChapterBuilder::default();
        let began = DrillEvent::Began {
            writer: "n1".parse().unwrap(),
            reader: "n2".parse().unwrap(),
            prefix: "p/".to_owned(),
            back_s: 60,
        };
        for (ms, event) in [
            (10, Event::Ready),
            (
                20,
                Event::Judged {
                    ended: RunOutcome::Succeeded,
                    continue_with: None,
                    has_proved_data_equal: false,
                },
            ),
            (30, Event::Drill { what: began }),
            (40, Event::Drill { what: DrillEvent::Ended }),
            (
                50,
                Event::RunEnded {
                    ended: RunOutcome::Succeeded,
                    continue_with: None,
                    has_proved_data_equal: false,
                },
            ),
        ] {
            chapters.apply(ms, &Record::new(ms, event));
        }
        let keys: Vec<_> = chapters.all.iter().map(|c| (c.ms, c.key.as_str())).collect();
        assert_eq!(keys, [(10, "ready"), (20, "end"), (30, "drill")]);
    }

    #[test]
    fn a_repair_after_a_drill_leaves_the_drills_result_and_the_plan_their_own_stops() {
        let setup = include_str!("../../../tests/fixtures/screens/healthy.ndjson");
        let start: Record = serde_json::from_str(setup.lines().next().unwrap()).unwrap();
        let mut chapters = ChapterBuilder::default();
        chapters.apply(0, &start);
        chapters.push(10, "Drill", "drill");

        for (ms, event) in [
            (20, start.event),
            (30, Event::Ready),
            (40, Event::Confirmed),
            (
                50,
                Event::Judged {
                    ended: RunOutcome::Succeeded,
                    continue_with: None,
                    has_proved_data_equal: false,
                },
            ),
        ] {
            chapters.apply(ms, &Record::new(ms, event));
        }

        let keys: Vec<_> = chapters.all.iter().skip(2).map(|c| (c.ms, c.key.as_str())).collect();
        assert_eq!(keys, [(20, "preflight"), (30, "ready"), (40, "changes"), (50, "end")]);
    }

    #[test]
    fn a_bookmark_keeps_a_moment_of_its_own_if_the_next_key_acts_in_the_same_millisecond() {
        for (restart_ms, marked_ms) in [(20, 19), (21, 20)] {
            let mut chapters = ChapterBuilder { awaits_restart: true, ..ChapterBuilder::default() };
            let starting = DrillEvent::Starting { node: "n1".parse().unwrap() };
            for (ms, event) in [
                (10, Event::Ready),
                (20, Event::Marked { text: "New leader".to_owned() }),
                (restart_ms, Event::Drill { what: starting }),
            ] {
                chapters.apply(ms, &Record::new(ms, event));
            }

            let all = chapters.all();
            assert_eq!((all[1].ms, index_at(&all, all[1].ms)), (marked_ms, Some(1)));
        }
    }

    #[test]
    fn chapters_follow_only_a_view_that_leads_them() {
        let keys = |leads_chapters| {
            let mut chapters = ChapterBuilder::default();
            for node in ["n1", "n2"] {
                for step in [Step::Certificates, Step::Install] {
                    let view = PageView {
                        node: node.parse().unwrap(),
                        step,
                        guided: true,
                        by_hand: true,
                        leads_chapters,
                    };
                    chapters.apply(0, &Record::new(0, Event::Viewed(view)));
                }
            }
            let key =
                |chapter: Chapter| chapter.key + if chapter.is_repeat { "-again" } else { "" };
            chapters.all.into_iter().map(key).join(" ")
        };
        assert_eq!(keys(true), "certificates install certificates-again install-again");
        assert_eq!(keys(false), "certificates install");
    }

    #[test]
    fn a_step_that_is_finished_by_hand_after_a_return_says_so_in_its_listed_chapter() {
        let node: MemberName = "n1".parse().unwrap();
        let mut chapters = ChapterBuilder::default();
        // This one belongs to an earlier setup.
        chapters.push(0, "Start", "start");
        for step in [Step::Start, Step::Install, Step::Start] {
            chapters.show_step(0, step);
        }
        let (step, outcome) = (Step::Start, StepOutcome::Done);
        let ended = Event::StepEnded { node, step, outcome, took_ms: 0, by: By::User };
        chapters.apply(0, &Record::new(0, ended));

        let is_by_hand = |chapter: Chapter| chapter.caption.unwrap().starts_with(BY_HAND);
        let credits: Vec<_> = chapters.all.into_iter().map(is_by_hand).collect();
        assert_eq!(credits, [false, true, false, true]);
    }

    #[test]
    fn a_second_setup_has_chapters_for_its_steps_and_other_runs_have_none() {
        let keys = |logs: &[&str]| {
            let mut chapters = ChapterBuilder::default();
            for line in logs.iter().flat_map(|log| log.lines()) {
                chapters.apply(0, &serde_json::from_str(line).unwrap());
            }
            chapters.all.into_iter().map(|chapter| chapter.key).join(" ")
        };
        let setup = include_str!("../../../tests/fixtures/screens/healthy.ndjson");
        let reset =
            setup.lines().next().unwrap().replace(r#""intent":"up""#, r#""intent":"reset""#);
        let rerun = setup.replace(
            r#""is_running":false,"there":[],"traces":[]"#,
            r#""is_running":true,"traces":[{"kind":"process"}]"#,
        );
        let check = include_str!("../../../tests/fixtures/screens/agrees.ndjson");
        assert_eq!(keys(&[setup, &reset, setup]), format!("{0} {0}", keys(&[setup])));
        let restore = include_str!("../../../tests/fixtures/screens/exercises.ndjson");
        for (second, installs) in [(setup, 2), (&rerun, 1), (check, 1), (restore, 1)] {
            assert_eq!(keys(&[setup, second]).matches("install").count(), installs);
        }
    }
}
