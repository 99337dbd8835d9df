//! Presenter notes for a run's chapters, from a TOML file next to the log. Pure.

use std::{collections::HashMap, fmt::Write, time::Duration};

use serde::{Deserialize, Deserializer, de::Error};

use super::chapters::{Chapter, STILL_MS};
use crate::base::{sanitize, units::elapsed};

const MAX_HOLD_SECONDS: f64 = 60.0;
/// The title of skipped chapters that have no chapter before them.
const LEAD_IN: &str = "Beginning";

/// The key, the caption and the hold of each chapter that a presenter need not narrate.
const DEFAULTS: [(&str, &str, u64); 16] = [
    ("preflight", "quorate checks every machine, and changes nothing.", 0),
    ("ready", "The plan. Nothing changes until it is approved.", STILL_MS),
    ("changes", "quorate carries out the plan, one change at a time.", 0),
    ("members", "The member list changes one member at a time.", 0),
    ("certificates", "Certificates let each member prove who it is.", STEP_HOLD_MS),
    ("install", "Every machine gets the same etcd.", STEP_HOLD_MS),
    (
        "configure",
        "Each member learns its name, its addresses, and who the others are.",
        STEP_HOLD_MS,
    ),
    ("start", "A member is ready once a majority runs and has elected a leader.", STILL_MS),
    ("verify", "The answers of the members show that they form one cluster.", 0),
    ("reset", "etcd is stopped, and its files and data are moved aside.", 0),
    ("end", "The result of the run.", STILL_MS),
    ("prediction", "A member is about to be stopped. What will happen?", STEP_HOLD_MS),
    ("drill", "A client keeps writing while a member is stopped.", STEP_HOLD_MS),
    ("drill-restart", "The member returns. Then every acknowledged write is looked up.", STILL_MS),
    ("wizard-nodes", "The wizard logs in to each machine, and changes nothing.", 0),
    ("wizard-etcd", "The settings follow from what the cluster is for.", 0),
];
const STEP_HOLD_MS: u64 = 1200;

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

    /// Adds a caption, and a pause on the result, for each chapter that has no entry.
    #[must_use]
    pub fn with_defaults(mut self) -> Self {
        for (key, caption, hold_ms) in DEFAULTS {
            if self.chapter.iter().all(|entry| entry.at != key) {
                let at = key.to_owned();
                let caption = caption.to_owned();
                self.chapter.push(ChapterCaption {
                    at,
                    title: None,
                    caption,
                    skip: false,
                    cut: false,
                    hold_ms,
                });
            }
        }
        self
    }

    /// Without a poster of the presenter's own, opens on the first result, if that is shown.
    pub fn set_default_poster(&mut self, logged: &[Chapter]) {
        let is_shown = self.annotate(logged).iter().any(|chapter| chapter.key == "end");
        if self.poster.is_none() && is_shown {
            let caption = "The result first, and then how it came about.".to_owned();
            self.poster =
                Some(Poster { at: "end".to_owned(), title: "quorate".to_owned(), caption });
        }
    }

    /// Pairs each chapter with the entry that applies to it.
    fn entries<'a>(
        &'a self,
        chapters: &'a [Chapter],
    ) -> impl Iterator<Item = (&'a Chapter, Option<&'a ChapterCaption>)> {
        let mut occurrences: HashMap<&str, usize> = HashMap::new();
        chapters.iter().map(move |chapter| {
            let nth = occurrences.entry(&chapter.key).and_modify(|nth| *nth += 1).or_insert(1);
            let entries = self.chapter.iter().filter(|entry| entry.at == chapter.key);
            (chapter, entries.take(*nth).last())
        })
    }

    /// A presenter who writes several entries for a step wants several chapters.
    fn has_one_entry_for(&self, key: &str) -> bool {
        self.chapter.iter().filter(|entry| entry.at == key).count() == 1
    }

    /// Gives each chapter its title and caption, and drops those to skip or to cut.
    pub fn annotate(&self, chapters: &[Chapter]) -> Vec<Chapter> {
        let mut narrated: Vec<Chapter> = Vec::new();
        for (index, (chapter, entry)) in self.entries(chapters).enumerate() {
            let previous = narrated.last_mut().filter(|previous| previous.cut_ms.is_none());

            match (entry, previous) {
                (None, _) => narrated.push(chapter.clone()),
                (Some(entry), Some(previous)) if entry.cut => previous.cut_ms = Some(chapter.ms),
                (Some(entry), Some(previous)) if entry.skip => previous.hold_ms += entry.hold_ms,
                (Some(entry), None) if entry.cut || (entry.skip && index > 0) => {}
                (Some(entry), None) if entry.skip => {
                    let title = LEAD_IN.to_owned();
                    narrated.push(Chapter { title, hold_ms: entry.hold_ms, ..chapter.clone() });
                }
                (Some(entry), _) => narrated.push(Chapter {
                    title: entry.title.clone().unwrap_or_else(|| chapter.title.clone()),
                    caption: Some(entry.caption.clone()).filter(|caption| !caption.is_empty()),
                    hold_ms: chapter.hold_ms + entry.hold_ms,
                    is_repeat: chapter.is_repeat && self.has_one_entry_for(&chapter.key),
                    ..chapter.clone()
                }),
            }
        }
        narrated
    }
}

/// `narration` as a file with an entry for each chapter, for a presenter to edit.
pub fn template(chapters: &[Chapter], narration: &Narration) -> String {
    let mut text = "# Captions for a recorded run. A chapter can also have:\n\
                    #   cut = true     removes it\n\
                    #   skip = true    makes it a part of the chapter before it\n\
                    #   hold = 3       shows its last frame for 3 more seconds\n"
        .to_owned();
    if let Some(Poster { at, title, caption }) = &narration.poster {
        let _ = write!(text, "\n[poster]\n{}", caption_keys(at, title, caption));
    }

    for (chapter, entry) in narration.entries(chapters) {
        let title = entry.and_then(|entry| entry.title.as_ref()).unwrap_or(&chapter.title);
        let keys = caption_keys(&chapter.key, title, entry.map_or("", |entry| &entry.caption));
        let _ = write!(text, "\n# {}\n[[chapter]]\n{keys}", elapsed(chapter.ms));

        let Some(entry) = entry else { continue };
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
        let narrated = Narration::parse(text).unwrap().annotate(&["end"; 3].map(chapter));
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
            Narration::parse(text).unwrap().annotate(&chapters),
            [chapter("install"), Chapter { title, caption, ..chapter("start") }]
        );
        assert!(Narration::parse("[[chapter]]\nat = \"start\"\nsay = \"x\"\n").is_err());
    }

    #[test]
    fn a_starter_changes_nothing_until_it_is_filled_in() {
        let chapters = ["ready", "Jo's \"mark\"", "ready"].map(chapter);
        let defaults = Narration::default().with_defaults();
        let by_default = defaults.annotate(&chapters);
        assert!(by_default[0].caption.is_some() && by_default[0].hold_ms > 0);
        assert_eq!(
            Narration::parse(&template(&chapters, &defaults)).unwrap().annotate(&chapters),
            by_default
        );
    }
}
