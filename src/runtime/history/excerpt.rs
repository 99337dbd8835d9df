//! Selects what a replay or an export shows: the narrated chapters between two moments. Pure.
//!
//! A cut removes time, not events, because a frame needs every event before it.

use std::ops::Range;

use super::{
    chapters::{Chapter, STILL_MS, index_at, spans, whole_spans},
    narration::{Narration, Poster},
};
use crate::{base::units::elapsed, logic::script::Step};

/// The key of the chapter that shows a narration's poster.
const POSTER_KEY: &str = "(poster)";

/// Messages need no prefix.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum ExcerptError {
    #[error(
        "{moment:?} is not a time; write it as 2:31, 1:02:31 or 151.5, or name a chapter:{chapters}"
    )]
    UnknownMoment { moment: String, chapters: String },
    #[error("the run ends at {}; choose an earlier time than {moment}", elapsed(*end_ms))]
    AfterEnd { moment: String, end_ms: u64 },
    #[error("{0:?} is in a part that is cut; choose another moment")]
    IsCut(String),
    #[error("the captions cut {0:?}, but this run has no such chapter; correct that `at`")]
    UnknownCut(String),
    #[error("--to must come after --from")]
    Reversed,
    #[error("nothing is left to show; cut fewer chapters")]
    Empty,
}

/// The presenter's choices. A moment is a time, or a chapter's key or title, with `#2` for the
/// second of that name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Excerpt {
    pub narration: Narration,
    /// The moment to begin with.
    pub from: Option<String>,
    /// The moment to end with. A chapter is shown to its end.
    pub to: Option<String>,
}

impl From<Narration> for Excerpt {
    fn from(narration: Narration) -> Self {
        Self { narration, ..Self::default() }
    }
}

impl Excerpt {
    pub fn has_bounds(&self) -> bool {
        self.from.is_some() || self.to.is_some()
    }

    /// Whether the first frame can depend on a chapter anywhere in the log.
    pub fn needs_whole_log(&self) -> bool {
        let Narration { chapter, poster } = &self.narration;
        self.has_bounds() || poster.is_some() || chapter.iter().any(|entry| entry.cut)
    }

    /// The chapters to play, in order, of a log that has the `logged` ones and ends at `end_ms`.
    ///
    /// # Errors
    /// If a moment or a cut is not in the log, or if nothing is left.
    pub fn chapters(&self, logged: &[Chapter], end_ms: u64) -> Result<Vec<Chapter>, ExcerptError> {
        // A typo would publish what was meant to be removed.
        let mut cuts = self.narration.chapter.iter().filter(|entry| entry.cut);
        if let Some(cut) = cuts.find(|cut| logged.iter().all(|chapter| chapter.key != cut.at)) {
            return Err(ExcerptError::UnknownCut(cut.at.clone()));
        }

        let narrated = self.narration.annotate(logged, end_ms);
        let moments = Moments { logged, shown: &narrated, end_ms };
        let start = self.from.as_ref().map_or(Ok(0..0), |from| moments.find(from, 0))?.start;
        let end = self.to.as_ref().map_or(Ok(0..u64::MAX), |to| moments.find(to, start))?.end;
        if end <= start {
            return Err(ExcerptError::Reversed);
        }

        let mut chapters = trim(&narrated, start..end);
        if chapters.is_empty() {
            return Err(ExcerptError::Empty);
        }
        if !self.has_bounds()
            && let Some(poster) = self.narration.poster.as_ref()
        {
            let ms = moments.find(&poster.at, 0)?.start;
            chapters.insert(0, poster_chapter(poster, ms));
        }
        Ok(chapters)
    }
}

/// Separates the poster, if there is one, from the chapters that follow the run's order.
pub fn split_poster(chapters: &[Chapter]) -> (Option<&Chapter>, &[Chapter]) {
    match chapters {
        [poster, rest @ ..] if poster.key == POSTER_KEY => (Some(poster), rest),
        all => (None, all),
    }
}

fn trim(chapters: &[Chapter], Range { start, end }: Range<u64>) -> Vec<Chapter> {
    let is_inside =
        |span: &Range<u64>| span.start < end && (span.end > start || span.start == start);
    let trimmed =
        spans(chapters).filter(|(_, span)| is_inside(span)).map(|(chapter, span)| Chapter {
            ms: span.start.max(start),
            cut_ms: if span.end >= end && end < u64::MAX { Some(end) } else { chapter.cut_ms },
            is_repeat: chapter.is_repeat && span.start > start,
            hold_ms: if span.end > end { 0 } else { chapter.hold_ms },
            ..chapter.clone()
        });
    trimmed.collect()
}

fn poster_chapter(poster: &Poster, ms: u64) -> Chapter {
    Chapter {
        ms,
        title: poster.title.clone(),
        key: POSTER_KEY.to_owned(),
        caption: Some(poster.caption.clone()).filter(|says| !says.is_empty()),
        cut_ms: Some(ms + 1),
        hold_ms: STILL_MS,
        ..Chapter::default()
    }
}

/// Looks up the moments of one log.
#[derive(Clone, Copy, Debug)]
pub struct Moments<'a> {
    pub logged: &'a [Chapter],
    /// The chapters that are left, with their narrated titles.
    pub shown: &'a [Chapter],
    pub end_ms: u64,
}

impl Moments<'_> {
    /// The run time for a picture of `moment`: its beginning, or a step's last tick.
    ///
    /// # Errors
    /// If the log has no such moment, or if it is cut.
    pub fn shown_ms(&self, moment: &str) -> Result<u64, ExcerptError> {
        let span = self.find(moment, 0)?;
        let has_ticks = |chapter: &Chapter| {
            Step::BOOTSTRAP.iter().any(|step| step.has_tasks() && step.id() == chapter.key)
        };
        let mut shown = whole_spans(self.shown).into_iter();
        let is_step = shown.any(|(chapter, shown)| shown == span && has_ticks(chapter));
        let ms = if is_step && !span.is_empty() { span.end - 1 } else { span.start };

        let first_ms = self.logged.first().map_or(0, |first| first.ms);
        let shown = Some(ms.max(first_ms)).filter(|ms| index_at(self.shown, *ms).is_some());
        shown.ok_or_else(|| ExcerptError::IsCut(moment.to_owned()))
    }

    /// Of several chapters with one name, prefers the first that is shown after `after_ms`.
    fn find(&self, moment: &str, after_ms: u64) -> Result<Range<u64>, ExcerptError> {
        let named = self.named(moment);
        let is_preferred =
            |span: &&Range<u64>| span.end > after_ms && index_at(self.shown, span.start).is_some();
        let numbered = || {
            let (name, number) = moment.rsplit_once('#')?;
            self.named(name).into_iter().nth(number.parse::<usize>().ok()?.checked_sub(1)?)
        };
        let chapter = named.iter().find(is_preferred).or(named.first()).cloned().or_else(numbered);

        let time = parse_time(moment);
        let moment = moment.to_owned();
        match (chapter, time) {
            (Some(span), _) => Ok(span),
            (None, Some(ms)) if ms <= self.end_ms => Ok(ms..ms + 1),
            (None, Some(_)) => Err(ExcerptError::AfterEnd { moment, end_ms: self.end_ms }),
            (None, None) => {
                let row = |chapter: &Chapter| {
                    format!("\n  {:>5}  {}", elapsed(chapter.ms), chapter.title)
                };
                let chapters = self.shown.iter().map(row).collect();
                Err(ExcerptError::UnknownMoment { moment, chapters })
            }
        }
    }

    /// The chapters with this key; or else with this title, as narrated or as logged.
    fn named(&self, name: &str) -> Vec<Range<u64>> {
        let [logged, shown] = [self.logged, self.shown].map(whole_spans);
        let has_title = |(chapter, _): &&(&Chapter, _)| chapter.title.eq_ignore_ascii_case(name);
        let matches: [Vec<_>; 3] = [
            logged.iter().filter(|(chapter, _)| chapter.key == name).collect(),
            shown.iter().filter(has_title).collect(),
            logged.iter().filter(has_title).collect(),
        ];
        let matches = matches.into_iter().find(|matches| !matches.is_empty()).unwrap_or_default();

        // A narrated chapter includes the skipped ones after it.
        let with_skipped = |(chapter, span): &(&Chapter, Range<u64>)| {
            let is_same = |shown: &Chapter| (shown.ms, &shown.key) == (chapter.ms, &chapter.key);
            shown.iter().find(|(shown, _)| is_same(shown)).map_or(span, |(_, whole)| whole).clone()
        };
        matches.into_iter().map(with_skipped).collect()
    }
}

/// Converts `2:31`, `1:02:31` or `151.5` to milliseconds.
fn parse_time(text: &str) -> Option<u64> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    if fraction.len() > 3 {
        return None;
    }
    let ms = format!("{fraction:0<3}").parse().ok()?;
    let add = |seconds: u64, field: &str| seconds.checked_mul(60)?.checked_add(field.parse().ok()?);
    whole.split(':').try_fold(0, add)?.checked_mul(1000)?.checked_add(ms)
}

#[cfg(test)]
mod tests {
    use itertools::Itertools;

    use super::*;

    /// Describes the excerpt of the chapters a, b, c, a, b, which take one second each.
    fn shown(narration: &str, from: &str, to: &str) -> Result<String, ExcerptError> {
        let chapter = |(second, key): (u64, &str)| Chapter {
            ms: second * 1000,
            title: key.to_owned(),
            key: key.to_owned(),
            ..Chapter::default()
        };
        let logged: Vec<_> = (0..).zip(["a", "b", "c", "a", "b"]).map(chapter).collect();
        let [from, to] = [from, to].map(|moment| (!moment.is_empty()).then(|| moment.to_owned()));
        let excerpt = Excerpt { narration: Narration::parse(narration).unwrap(), from, to };
        let chapters = excerpt.chapters(&logged, 5000)?;
        let describe = |(chapter, span): (&Chapter, Range<u64>)| {
            format!("{} {}-{}", chapter.title, span.start, span.end.min(5000))
        };
        Ok(spans(&chapters).map(describe).join(", "))
    }

    #[test]
    fn cuts_and_bounds_leave_the_chosen_time() {
        let cut_first = "chapter = [{ at = 'a', cut = true }, { at = 'a' }]";
        let merged = "chapter = [{ at = 'b', title = 'Both' }, { at = 'c', skip = true }]";
        let cut_merged = "chapter = [{ at = 'b', cut = true }, { at = 'c', skip = true }]";
        let lead_in = "chapter = [{ at = 'a', skip = true }, { at = 'b', skip = true }]";
        let poster = format!("poster = {{ at = 'c', title = 'P' }}\n{cut_merged}");
        for (narration, from, to, expected) in [
            ("", "b", "b", "b 1000-2000"),
            ("", "c", "a", "c 2000-3000, a 3000-4000"),
            ("", "b#2", "", "b 4000-5000"),
            ("", "0.5", "0:01.5", "a 500-1000, b 1000-1501"),
            (cut_first, "a", "", "a 3000-4000, b 4000-5000"),
            (merged, "both", "b", "Both 1000-3000"),
            (merged, "c", "c", "Both 2000-3000"),
            (cut_merged, "", "", "a 0-1000, a 3000-4000"),
            (lead_in, "", "", "Beginning 0-2000, c 2000-5000"),
            (&poster, "", "", "P 2000-2001, a 0-1000, a 3000-4000"),
            (&poster, "a#2", "", "a 3000-4000"),
        ] {
            assert_eq!(shown(narration, from, to).as_deref(), Ok(expected), "{narration} {from}");
        }
    }

    #[test]
    fn a_choice_that_does_not_fit_the_log_is_refused() {
        for (narration, from, to, expected) in [
            ("", "b#2", "c", "must come after"),
            ("", "b#3", "", "name a chapter"),
            ("", "b#0", "", "name a chapter"),
            ("", "18446744073709551.999", "", "name a chapter"),
            ("", "", "0:06", "ends at 0:05"),
            ("poster.at = 'd'", "", "", "name a chapter"),
            ("chapter = [{ at = 'd', cut = true }]", "", "", "no such chapter"),
            ("chapter = [{ at = 'c', cut = true }]", "c", "c", "nothing is left"),
        ] {
            let message = shown(narration, from, to).unwrap_err().to_string();
            assert!(message.contains(expected), "{message}");
        }
    }
}
