//! A report's numbers as typed data, for marking: one line of `key=value` above the checksums.
//!
//! The checksums cover only letters and digits. So every value follows its own key, and a line with
//! a key missing or a word left over is rejected: moving a space changes no number unnoticed.
//! Keys can be added, but never renamed.

use std::{collections::BTreeMap, fmt};

use serde::Serialize;

use super::labeled;

const LABEL: &str = "Totals:";
/// The value of a number that the logs do not have.
const UNKNOWN: &str = "unknown";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Totals {
    /// Steps of the setup, counted for each node.
    pub steps_by_hand: usize,
    /// Rejoins, restores and the like, without those that quorate did in part.
    pub procedures_by_hand: usize,
    /// In steps and in exercises.
    pub help_uses: usize,
    /// `None` if some of the work was logged by a version that recorded no mistakes.
    pub mistakes: Option<usize>,
    pub predictions_right: usize,
    pub predictions_answered: usize,
    pub predictions_asked: usize,
    pub exercises_done: usize,
    pub exercises_begun: usize,
    /// The number of requirements that are not met.
    #[serde(skip)]
    pub missing: usize,
    pub questions: usize,
    pub questions_required: bool,
}

impl Totals {
    /// Finds the totals among `lines`, even if an editor has wrapped them.
    pub(super) fn read(lines: &[&str]) -> Option<Self> {
        let text = labeled::read(lines, LABEL)?;
        let values: BTreeMap<_, _> =
            text.split_whitespace().map(|word| word.split_once('=')).collect::<Option<_>>()?;
        if !values.keys().all(|key| key.starts_with(|c: char| c.is_ascii_lowercase())) {
            return None;
        }

        let number = |key| values.get(key)?.parse::<usize>().ok();
        Some(Self {
            steps_by_hand: number("steps")?,
            procedures_by_hand: number("procedures")?,
            help_uses: number("help")?,
            mistakes: match *values.get("mistakes")? {
                UNKNOWN => None,
                _ => Some(number("mistakes")?),
            },
            predictions_right: number("right")?,
            predictions_answered: number("predicted")?,
            predictions_asked: number("asked")?,
            exercises_done: number("exercises")?,
            exercises_begun: number("begun")?,
            missing: number("missing")?,
            questions: number("questions")?,
            questions_required: values.get("required")?.parse().ok()?,
        })
    }
}

impl fmt::Display for Totals {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mistakes = self.mistakes.map_or_else(|| UNKNOWN.to_owned(), |n| n.to_string());
        write!(
            f,
            "{LABEL} `steps={} procedures={} help={} mistakes={mistakes} right={} predicted={} \
             asked={} exercises={} begun={} missing={} questions={} required={}`",
            self.steps_by_hand,
            self.procedures_by_hand,
            self.help_uses,
            self.predictions_right,
            self.predictions_answered,
            self.predictions_asked,
            self.exercises_done,
            self.exercises_begun,
            self.missing,
            self.questions,
            self.questions_required,
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LINE: &str = "Totals: `steps=5 procedures=1 help=14 mistakes=unknown right=3 predicted=4 \
                        asked=6 exercises=2 begun=8 missing=9 questions=7 required=true`";

    #[test]
    fn totals_survive_wrapping_and_new_keys() {
        let totals = Totals::read(&[LINE]).unwrap();
        assert_eq!((totals.to_string().as_str(), totals.mistakes), (LINE, None));
        let wrapped = LINE.replace(" asked", " later=3\nasked");
        assert_eq!(Totals::read(&wrapped.lines().collect::<Vec<_>>()), Some(totals));
    }

    #[test]
    fn an_edit_that_the_checksums_miss_gives_no_other_number() {
        for edited in ["help=1 4", "help=1 4=", "help=1.4", "help1=4", "help=-14", "help=1`4"] {
            assert_eq!(Totals::read(&[&LINE.replace("help=14", edited)]), None, "{edited}");
        }
        assert_eq!(Totals::read(&[&LINE.replace("14 mistakes", "1 4mistakes")]), None);
    }
}
