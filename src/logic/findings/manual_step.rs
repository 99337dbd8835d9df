//! A remedy that the user carries out by hand, as a list of steps.

use serde::Deserialize;
use textwrap::{Options, WordSplitter::NoHyphenation};

use super::{Diagnosis, Placeholder, Wording, pattern, placeholder};
use crate::base::shell_rows;

/// The room for the pointer and a step's number.
const INDENT: &str = "      ";

/// In the catalog, each text may have the remedy's `{placeholders}`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ManualStep {
    /// Such as "On db1, as root".
    pub place: String,
    /// A lower-case clause.
    pub purpose: String,
    /// Joined with `&&`, so that a paste stops at the first failure.
    pub commands: String,
    /// Sentences to read first; often empty.
    #[serde(default)]
    pub caution: String,
    /// The user has to correct something first, for which quorate has no command.
    #[serde(default)]
    pub follows_own_work: bool,
}

impl ManualStep {
    /// The rows above the heading, the heading's, and those below it. They have to be printed from
    /// the window's first column.
    pub fn rows(&self, index: usize, pointer: char, width: usize) -> [Vec<String>; 3] {
        let paragraph = |text: &str, first, next| {
            let options = Options::new(width)
                .initial_indent(first)
                .subsequent_indent(next)
                .word_splitter(NoHyphenation);
            textwrap::wrap(text, options)
                .into_iter()
                .map(String::from)
                .chain([String::new()])
                .collect()
        };
        let lead = format!(" {pointer} {:<3}", index + 1);
        [
            if self.caution.is_empty() {
                Vec::new()
            } else {
                paragraph(&self.caution, "   ", "   ")
            },
            paragraph(&format!("{}: {}", self.place, self.purpose), &lead, INDENT),
            Self::command_rows(&self.commands, width),
        ]
    }

    pub fn command_rows(commands: &str, width: usize) -> Vec<String> {
        shell_rows::wrap(commands, INDENT, width)
    }

    /// All steps, for a terminal without the screen.
    pub fn plain_rows(steps: &[Self], width: usize) -> Vec<String> {
        let rows =
            steps.iter().enumerate().map(|(index, step)| step.rows(index, ' ', width).concat());
        rows.collect::<Vec<_>>().join(&String::new())
    }
}

impl Diagnosis {
    /// Empty unless the catalog has steps for the remedy, and all their values are known.
    pub fn manual_steps(&self) -> Vec<ManualStep> {
        if let Some(repair) = &self.repair {
            return repair.manual_steps();
        }
        // Values from a log line are not quoted for a shell, and a lead replaces the remedy.
        if self.wording == Wording::LogLine || self.lead.is_some() {
            return Vec::new();
        }

        let values = [self.step_values.clone(), self.placeholders()].concat();
        let fill =
            |text: &str| pattern::can_fill(text, &values).then(|| pattern::fill(text, &values));
        let templates = self.borrowed().or_else(|| self.templates());
        let steps = templates.into_iter().flat_map(|templates| templates.steps).map(|step| {
            Some(ManualStep {
                place: fill(&step.place)?,
                purpose: fill(&step.purpose)?,
                commands: fill(&step.commands)?,
                caution: fill(&step.caution)?,
                follows_own_work: step.follows_own_work,
            })
        });
        let mut steps = steps.collect::<Option<Vec<_>>>().unwrap_or_default();
        steps.retain(|step| !step.commands.is_empty());
        steps
    }

    /// The remedy, with the sentence `pointer` in place of its steps.
    pub fn remedy_without_steps(&self, pointer: &str) -> String {
        if self.repair.is_none() {
            return pointer.to_owned();
        }
        let mut short = self.clone();
        short.values.insert(0, (placeholder::steps::NAME.to_owned(), pointer.to_owned()));
        short.finding().remedy
    }
}
