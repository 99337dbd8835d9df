//! Presenter notes for a run's chapters, from a TOML file next to the log. Pure.

use std::{collections::HashMap, fmt::Write, iter, time::Duration};

use serde::{Deserialize, Deserializer, de::Error};

use super::{
    chapters::{Chapter, spans},
    timeline::MAX_IDLE_MS,
};
use crate::base::{sanitize, units::elapsed};

const MAX_HOLD_SECONDS: f64 = 60.0;
/// The title of skipped chapters that have no chapter before them.
const LEAD_IN: &str = "Beginning";
/// A default caption stays at least this long.
const READING_MS: u64 = 3000;

/// A parsed narration file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Narration {
    /// Each names the chapter it belongs to. Entries for the same key apply in order, and the last
    /// one repeats.
    #[serde(default)]
    pub chapter: Vec<ChapterCaption>,
    #[serde(default)]
    pub poster: Option<Poster>,
}

/// The picture that a recording opens on.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Poster {
    /// A chapter or a time.
    pub at: String,
    #[serde(default)]
    pub title: String,
    #[serde(default)]
    #[serde(rename = "says")]
    pub caption: String,
}

/// The narration for one chapter.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ChapterCaption {
    /// The chapter's key: a step ID, `ready`, a finding ID, a mark's text or `end`.
    pub at: String,
    /// Overrides the chapter's title.
    #[serde(default)]
    pub title: Option<String>,
    /// The text to show during the chapter.
    #[serde(default)]
    #[serde(rename = "says")]
    pub caption: String,
    /// Makes the chapter a part of the one before it.
    #[serde(default)]
    pub skip: bool,
    /// Removes the chapter with everything that it shows.
    #[serde(default)]
    pub cut: bool,
    /// How much longer the chapter's last frame stays. The file has seconds.
    #[serde(default, rename = "hold", deserialize_with = "hold_ms")]
    pub hold_ms: u64,
}

fn hold_ms<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    let seconds = f64::deserialize(deserializer).ok();
    let seconds = seconds.filter(|seconds| (0.0..=MAX_HOLD_SECONDS).contains(seconds));
    seconds
        .and_then(|seconds| Duration::from_secs_f64(seconds).as_millis().try_into().ok())
        .ok_or_else(|| Error::custom(format!("hold must be 0 to {MAX_HOLD_SECONDS} seconds")))
}

impl Narration {
    /// Parses and sanitizes a narration file.
    ///
    /// # Errors
    /// If the file is invalid. The error includes the line.
    pub fn parse(text: &str) -> Result<Self, toml::de::Error> {
        // Sanitizing drops carriage returns, which can be the file's only line ends.
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        // Sanitize first, because a parse error quotes the offending line.
        let mut narration: Self = toml::from_str(&sanitize::text(&text))?;
        for entry in &mut narration.chapter {
            entry.title = entry.title.take().map(|title| sanitize::line(title.as_bytes()));
            entry.caption = sanitize::text(&entry.caption);
        }
        if let Some(poster) = &mut narration.poster {
            poster.title = sanitize::line(poster.title.as_bytes());
            poster.caption = sanitize::text(&poster.caption);
        }
        Ok(narration)
    }

    /// Without a poster of the presenter's own, opens on the first result, if that is shown.
    pub fn set_default_poster(&mut self, logged: &[Chapter]) {
        let is_shown = self.annotate(logged, u64::MAX).iter().any(|chapter| chapter.key == "end");
        if self.poster.is_none() && is_shown {
            let caption = "The result first, and then how it came about.".to_owned();
            self.poster =
                Some(Poster { at: "end".to_owned(), title: "quorate".to_owned(), caption });
        }
    }

    /// Pairs each chapter of a run that ends at `end_ms` with its entry, or else with its defaults.
    fn entries<'a>(
        &self,
        chapters: &'a [Chapter],
        end_ms: u64,
    ) -> Vec<(&'a Chapter, ChapterCaption)> {
        let mut occurrences: HashMap<&str, usize> = HashMap::new();
        let mut is_within_entry = false;
        let entry = |(chapter, hold_ms): (&'a Chapter, u64)| {
            let nth = occurrences.entry(&chapter.key).and_modify(|nth| *nth += 1).or_insert(1);
            let own = self.chapter.iter().filter(|entry| entry.at == chapter.key).take(*nth).last();
            if !chapter.is_highlight() {
                is_within_entry = own.is_some();
            }

            // An entry's caption, cut and hold cover the highlights that have none of their own.
            let skip = is_within_entry;
            let default = || ChapterCaption {
                at: chapter.key.clone(),
                title: None,
                caption: chapter.caption.clone().unwrap_or_default(),
                skip,
                cut: false,
                hold_ms: if skip { 0 } else { hold_ms },
            };
            (chapter, own.cloned().unwrap_or_else(default))
        };
        chapters.iter().zip(reading_holds(chapters, end_ms)).map(entry).collect()
    }

    /// A presenter who writes several entries for a step wants several chapters.
    fn has_several_entries_for(&self, key: &str) -> bool {
        self.chapter.iter().filter(|entry| entry.at == key).count() > 1
    }

    /// Gives each chapter of a run that ends at `end_ms` its title, caption and hold, and drops
    /// those to skip or to cut.
    pub fn annotate(&self, chapters: &[Chapter], end_ms: u64) -> Vec<Chapter> {
        let mut narrated: Vec<Chapter> = Vec::new();
        for (index, (chapter, entry)) in self.entries(chapters, end_ms).into_iter().enumerate() {
            let ChapterCaption { title, caption, skip, cut, hold_ms, .. } = entry;
            match narrated.last_mut().filter(|previous| previous.cut_ms.is_none()) {
                Some(previous) if cut => previous.cut_ms = Some(chapter.ms),
                Some(previous) if skip => previous.hold_ms += hold_ms,
                None if cut || (skip && index > 0) => {}
                None if skip => {
                    let title = LEAD_IN.to_owned();
                    narrated.push(Chapter { title, caption: None, hold_ms, ..chapter.clone() });
                }
                _ => narrated.push(Chapter {
                    title: title.unwrap_or_else(|| chapter.title.clone()),
                    caption: Some(caption).filter(|caption| !caption.is_empty()),
                    hold_ms: chapter.hold_ms + hold_ms,
                    is_repeat: chapter.is_repeat && !self.has_several_entries_for(&chapter.key),
                    ..chapter.clone()
                }),
            }
        }
        narrated
    }
}

/// The hold that each chapter needs so that its default caption can be read. Playback may shorten
/// a chapter to one gap, so no more time than that counts.
fn reading_holds(chapters: &[Chapter], end_ms: u64) -> Vec<u64> {
    let spans: Vec<_> = spans(chapters).collect();
    let mut holds = Vec::new();
    // Chapters that share a caption share its time.
    for group in spans.chunk_by(|(one, _), (next, _)| one.caption == next.caption) {
        let (Some((_, first)), Some((chapter, last))) = (group.first(), group.last()) else {
            continue;
        };
        let played_ms = last.end.min(end_ms).saturating_sub(first.start).min(MAX_IDLE_MS);
        let hold_ms = match chapter.caption {
            None => 0,
            // The caption has been read, but the step's last tick has to be seen.
            Some(_) if chapter.is_repeat => READING_MS - MAX_IDLE_MS,
            Some(_) => READING_MS.saturating_sub(played_ms + chapter.hold_ms),
        };
        holds.extend(iter::repeat_n(0, group.len() - 1).chain([hold_ms.next_multiple_of(100)]));
    }
    holds
}

/// `narration` as a file with an entry for each chapter of a run that ends at `end_ms`, for a
/// presenter to edit.
pub fn template(chapters: &[Chapter], end_ms: u64, narration: &Narration) -> String {
    let mut text = "# Captions for a recorded run. A chapter can also have:\n\
                    #   cut = true     removes it\n\
                    #   skip = true    makes it a part of the chapter before it\n\
                    #   hold = 3       shows its last frame for 3 more seconds\n"
        .to_owned();
    if let Some(Poster { at, title, caption }) = &narration.poster {
        let _ = write!(text, "\n[poster]\n{}", caption_keys(at, title, caption));
    }

    for (chapter, entry) in narration.entries(chapters, end_ms) {
        let title = entry.title.as_ref().unwrap_or(&chapter.title);
        let keys = caption_keys(&chapter.key, title, &entry.caption);
        let _ = write!(text, "\n# {}\n[[chapter]]\n{keys}", elapsed(chapter.ms));

        if entry.cut {
            text.push_str("cut = true\n");
        }
        if entry.skip {
            text.push_str("skip = true\n");
        }
        if entry.hold_ms > 0 {
            let _ = writeln!(text, "hold = {}", Duration::from_millis(entry.hold_ms).as_secs_f64());
        }
    }
    text
}

fn caption_keys(at: &str, title: &str, caption: &str) -> String {
    let [at, title, caption] = [at, title, caption].map(toml::Value::from);
    format!("at = {at}\ntitle = {title}\nsays = {caption}\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chapter(key: &str) -> Chapter {
        Chapter { ms: 7, title: key.to_owned(), key: key.to_owned(), ..Chapter::default() }
    }

    #[test]
    fn a_comment_ends_at_any_kind_of_line_end() {
        for end in ["\n", "\r\n", "\r"] {
            let text = ["# A talk", "[[chapter]]", "at = 'end'", "says = 'up'"].join(end);
            assert_eq!(Narration::parse(&text).unwrap().chapter.len(), 1, "{end:?}");
        }
    }

    #[test]
    fn captions_for_the_same_key_apply_in_order() {
        let text = "chapter = [{ at = 'end', says = 'up' }, { at = 'end', says = 'repaired' }]";
        let narrated = Narration::parse(text).unwrap().annotate(&["end"; 3].map(chapter), 7);
        let captions: Vec<_> = narrated.into_iter().filter_map(|chapter| chapter.caption).collect();
        assert_eq!(captions, ["up", "repaired", "repaired"]);
    }

    #[test]
    fn a_chapter_gets_its_title_and_text_from_the_file_or_is_skipped() {
        let text = "chapter = [{ at = 'start', title = 'Quorum', says = 'Three are up.' }, \
                    { at = 'verify', skip = true }]";
        let chapters = ["install", "start", "verify"].map(chapter);
        let title = "Quorum".to_owned();
        let caption = Some("Three are up.".to_owned());
        assert_eq!(
            Narration::parse(text).unwrap().annotate(&chapters, 7),
            [chapter("install"), Chapter { title, caption, ..chapter("start") }]
        );
        assert!(Narration::parse("[[chapter]]\nat = \"start\"\nsay = \"x\"\n").is_err());
    }

    #[test]
    fn a_starter_changes_nothing_until_it_is_filled_in() {
        let mut chapters = ["ready", "Jo's \"mark\"", "ready"].map(chapter);
        chapters[0].caption = Some("The plan.".to_owned());
        let defaults = Narration::default();
        let by_default = defaults.annotate(&chapters, 7);
        assert!(by_default[0].caption.is_some() && by_default[0].hold_ms > 0);
        assert_eq!(
            Narration::parse(&template(&chapters, 7, &defaults)).unwrap().annotate(&chapters, 7),
            by_default
        );
    }
}
