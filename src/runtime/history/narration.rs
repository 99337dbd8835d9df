//! Presenter notes for a run's chapters, from a TOML file next to the log. Pure.

use std::{collections::HashMap, fmt::Write};

use serde::Deserialize;

use super::chapters::Chapter;
use crate::base::sanitize;

/// A parsed narration file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Narration {
    /// Each names the chapter it belongs to. Entries for the same key apply in order, and the last
    /// one repeats.
    #[serde(default)]
    pub chapter: Vec<ChapterCaption>,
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
    pub says: String,
    /// Leaves the chapter out, so that the one before it continues.
    #[serde(default)]
    pub skip: bool,
}

impl Narration {
    /// Parses and sanitizes a narration file.
    ///
    /// # Errors
    /// If the file is invalid. The error includes the line.
    pub fn parse(text: &str) -> Result<Self, toml::de::Error> {
        // Sanitize first, because a parse error quotes the offending line.
        let mut narration: Self = toml::from_str(&sanitize::text(text))?;
        for entry in &mut narration.chapter {
            entry.title = entry.title.take().map(|title| sanitize::line(title.as_bytes()));
            entry.says = sanitize::text(&entry.says);
        }
        Ok(narration)
    }

    /// Gives each chapter its title and caption, and drops those to skip.
    #[must_use]
    pub fn annotate(&self, chapters: &[Chapter]) -> Vec<Chapter> {
        let mut occurrences: HashMap<&str, usize> = HashMap::new();
        let narrated = chapters.iter().filter_map(|chapter| {
            let nth = occurrences.entry(&chapter.key).and_modify(|nth| *nth += 1).or_insert(1);
            let entries = self.chapter.iter().filter(|entry| entry.at == chapter.key);
            let Some(entry) = entries.take(*nth).last() else { return Some(chapter.clone()) };
            (!entry.skip).then(|| Chapter {
                title: entry.title.clone().unwrap_or_else(|| chapter.title.clone()),
                caption: Some(entry.says.clone()).filter(|says| !says.is_empty()),
                ..chapter.clone()
            })
        });
        narrated.collect()
    }
}

/// A narration file with an entry for each chapter, for a presenter to fill in.
#[must_use]
pub fn template(chapters: &[Chapter]) -> String {
    let mut text =
        "# Captions for a recorded run. To leave a chapter out, add: skip = true\n".to_owned();
    for Chapter { key, title, caption, .. } in chapters {
        let [key, title, says] =
            [key.as_str(), title, caption.as_deref().unwrap_or_default()].map(toml::Value::from);
        let _ = write!(text, "\n[[chapter]]\nat = {key}\ntitle = {title}\nsays = {says}\n");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chapter(key: &str) -> Chapter {
        Chapter { ms: 7, title: key.to_owned(), key: key.to_owned(), caption: None }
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
        let (title, caption) = ("Quorum".to_owned(), Some("Three are up.".to_owned()));
        assert_eq!(
            Narration::parse(text).unwrap().annotate(&chapters),
            [chapter("install"), Chapter { title, caption, ..chapter("start") }]
        );
        assert!(Narration::parse("[[chapter]]\nat = \"start\"\nsay = \"x\"\n").is_err());
    }

    #[test]
    fn a_starter_changes_nothing_until_it_is_filled_in() {
        let chapters = ["ready", "Jo's \"mark\"", "ready"].map(chapter);
        assert_eq!(Narration::parse(&template(&chapters)).unwrap().annotate(&chapters), chapters);
    }
}
