//! The questions that a student can answer before a step, from a course's `predictions.toml`.

use std::{collections::BTreeMap, time::Duration};

use serde::Deserialize;

use crate::{
    base::words::{capitalize, number},
    cluster::quorum,
    logic::{
        record::prediction::AskedQuestion,
        script::{Script, Step},
    },
};

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Question {
    pub before: Step,
    /// Limits a question of the drill to the stop after which this many members are down.
    pub(super) down: Option<usize>,
    text: String,
    pub answers: Vec<String>,
    /// Why the cluster answers as it does; shown after a wrong prediction.
    pub reason: Option<String>,
    /// The answers of the script which show that the question's premise did not hold, each with why.
    #[serde(default)]
    pub ungraded: BTreeMap<String, String>,
    pub source: Source,
}

/// Where the cluster's answer comes from.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Source {
    /// A read-only script for a node that has done the step. It prints one of the answers, and
    /// then a line of evidence.
    Script(String),
    /// Something that the run observes anyway, and that answers `yes` or `no`.
    Watch(Watch),
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Watch {
    /// Whether a member gets a leader while too few run for a quorum.
    FirstMember,
    /// Whether Verify's test value was read back through another member.
    TestValue,
    /// Whether the drill's client can write while the members are down.
    Writes,
    /// Whether the drill's client writes without a pause when the leader stops.
    InstantTakeover,
    /// Whether the leader acknowledges a write after a split has cut it off from the quorum.
    OldLeaderWrite,
}

impl Question {
    /// Such a question is asked before the drill's split, and not before its stops.
    pub(super) fn is_about_split(&self) -> bool {
        matches!(self.source, Source::Watch(Watch::OldLeaderWrite))
    }

    /// The question as it is shown and logged, before the stop that leaves `down` members down.
    pub fn ask(&self, down: usize, members: usize) -> AskedQuestion {
        let text = self.text(down, members);
        AskedQuestion { step: self.before, down, text, answers: self.answers.clone() }
    }

    pub fn text(&self, down: usize, members: usize) -> String {
        capitalize(
            &self.text.replace("{down}", &number(down)).replace("{members}", &number(members)),
        )
    }
}

/// A question's script, for a cluster of this size.
pub fn script(text: &str, members: usize) -> Script {
    let script = Script::builder().var("members", members).var("quorum", quorum(members));
    script.include(text).build().with_timeout(Duration::from_secs(10))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::training::course::Course;

    #[test]
    fn start_verify_every_stop_and_the_split_have_a_short_question() {
        let steps = [(Step::Start, 0), (Step::Verify, 0)].into_iter();
        for (step, down) in steps.chain((0..=4).map(|down| (Step::Drill, down))) {
            let question = Course::built_in().prediction(step, down).unwrap();
            let text = question.text(down, 7);
            assert!(text.len() <= 68 && !text.contains('{'), "{text}");
            assert!((2..=3).contains(&question.answers.len()), "{text}");
            assert_eq!(question.is_about_split(), (step, down) == (Step::Drill, 0));
            if let Source::Watch(_) = question.source {
                assert_eq!(question.answers, ["yes", "no"]);
            }
        }
    }
}
