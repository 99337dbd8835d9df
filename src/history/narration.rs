//! Presenter notes for a run's chapters, from a TOML file next to the log. Pure.

use std::collections::HashMap;

use serde::Deserialize;

use super::chapters::Chapter;
use crate::sanitize;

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
    pub says: String,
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

    /// Pairs each chapter with its narration, and applies title overrides.
    #[must_use]
    pub fn annotate(&self, chapters: &[Chapter]) -> Vec<(Chapter, Option<String>)> {
        let mut occurrences: HashMap<&str, usize> = HashMap::new();
        let narrated = chapters.iter().map(|chapter| {
            let nth = occurrences.entry(&chapter.key).and_modify(|nth| *nth += 1).or_insert(1);
            let entry =
                self.chapter.iter().filter(|entry| entry.at == chapter.key).take(*nth).last();
            let title = entry.and_then(|entry| entry.title.clone());
            let title = title.unwrap_or_else(|| chapter.title.clone());
            (Chapter { title, ..chapter.clone() }, entry.map(|entry| entry.says.clone()))
        });
        narrated.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn captions_for_the_same_key_apply_in_order() {
        let text = "chapter = [{ at = 'end', says = 'up' }, { at = 'end', says = 'repaired' }]";
        let end = Chapter { ms: 7, title: String::new(), key: "end".to_owned() };
        let narrated = Narration::parse(text).unwrap().annotate(&[end.clone(), end.clone(), end]);
        let captions: Vec<_> = narrated.into_iter().filter_map(|(_, says)| says).collect();
        assert_eq!(captions, ["up", "repaired", "repaired"]);
    }

    #[test]
    fn a_chapter_gets_its_title_and_text_from_the_file() {
        let text =
            "[[chapter]]\nat = \"start\"\ntitle = \"Watch the quorum\"\nsays = \"Three stand.\"\n";
        let narration = Narration::parse(text).unwrap();
        let chapter = |key: &str| Chapter { ms: 7, title: key.to_owned(), key: key.to_owned() };
        let narrated = narration.annotate(&[chapter("install"), chapter("start")]);
        assert_eq!(narrated.first(), Some(&(chapter("install"), None)));
        let (start, says) = narrated.last().unwrap();
        assert_eq!((start.ms, start.title.as_str()), (7, "Watch the quorum"));
        assert_eq!(says.as_deref(), Some("Three stand."));
        assert!(Narration::parse("[[chapter]]\nat = \"start\"\nsay = \"x\"\n").is_err());
    }
}
