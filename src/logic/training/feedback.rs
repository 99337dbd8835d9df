//! Parses the output of the probe for a task that the user does by hand.
//!
//! The first line of the output describes what is missing or wrong. Lines with one of the tags
//! below are for the checklist; `manual/tags.sh` prints them.

use itertools::Itertools;

use crate::{
    cluster::MemberName,
    logic::{
        run_view::{RunView, node::TaskState, node_steps::StepState},
        script::Step,
    },
};

/// On a line of its own: the user did the task, and did it wrong.
const MISTAKE: &str = "[mistake]";
/// On a line of its own: the mistake follows from wrong settings.
const SYMPTOM: &str = "[symptom]";
/// On a line of its own: following the handout to the letter causes this mistake.
const HANDOUT: &str = "[handout]";
/// Precedes a command to show instead of the task's usual one, which would no longer work.
const COMMAND: &str = "[command] ";
/// Precedes a warning about a solution that works, but is bad practice.
const RISK: &str = "[risk] ";
/// Precedes an explanation of the mistake, or of the open task.
const NOTE: &str = "[note] ";
/// Precedes the key of a setting, and the number of its line in the file.
const LINE: &str = "[line] ";
/// Precedes a key in the file that the plan does not have, and the number of its line.
const OTHER: &str = "[other] ";
/// A key that differs from a missing one by at most this many edits is its misspelling.
const MAX_TYPOS: usize = 2;
/// The prefixes with which the shell function `compare_settings` prints a wrong setting.
const ACTUAL: &str = "is: ";
const EXPECTED: &str = "should be: ";
/// More missing settings than this are only counted.
const MAX_MISSING_SHOWN: usize = 3;

/// A line of the settings that differs from the plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WrongSetting<'a> {
    pub key: &'a str,
    /// `None` if the line is missing.
    pub actual: Option<&'a str>,
    /// `None` if the line has to go.
    pub expected: Option<&'a str>,
    /// The key as the file has it, if the line is missing because of a typo.
    pub misspelled: Option<&'a str>,
}

impl WrongSetting<'_> {
    /// Cuts a member list down to the one member that differs.
    fn without_right_members(self) -> Self {
        let Self {
            key: "ETCD_INITIAL_CLUSTER",
            actual: Some(actual),
            expected: Some(expected),
            ..
        } = self
        else {
            return self;
        };

        let extra = actual.split(',').filter(|member| !expected.split(',').contains(member));
        let lacking = expected.split(',').filter(|member| !actual.split(',').contains(member));
        match (extra.collect::<Vec<_>>().as_slice(), lacking.collect::<Vec<_>>().as_slice()) {
            (&[extra], &[lacking]) => Self { actual: Some(extra), expected: Some(lacking), ..self },
            _ => self,
        }
    }
}

/// A view of a probe's output.
#[derive(Clone, Copy, Debug)]
pub struct Feedback<'a>(pub &'a [String]);

impl<'a> Feedback<'a> {
    /// The output without the tagged lines.
    pub fn lines(self) -> impl Iterator<Item = &'a str> {
        let is_tagged = |line: &str| {
            [MISTAKE, SYMPTOM, HANDOUT, COMMAND, RISK, NOTE, LINE, OTHER]
                .iter()
                .any(|t| line.starts_with(t))
        };
        self.0.iter().map(String::as_str).filter(move |line| !is_tagged(line))
    }

    /// The command that replaces the task's own.
    pub fn command(self) -> Option<&'a str> {
        self.0.iter().find_map(|line| line.strip_prefix(COMMAND))
    }

    pub fn note(self) -> Option<&'a str> {
        self.0.iter().find_map(|line| line.strip_prefix(NOTE))
    }

    /// The sentences of a warning, from a probe that has passed.
    pub fn risk(self) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter_map(|line| line.strip_prefix(RISK))
    }

    /// Whether the task was done wrong, rather than not yet. Outside a lab, the probe of the
    /// settings has no tags.
    pub fn is_wrong(self) -> bool {
        self.0.iter().any(|line| line == MISTAKE)
            || self.wrong_settings().iter().any(|setting| setting.actual.is_some())
    }

    pub fn is_symptom(self) -> bool {
        self.0.iter().any(|line| line == SYMPTOM)
    }

    pub fn is_in_handout(self) -> bool {
        self.0.iter().any(|line| line == HANDOUT)
    }

    /// Where the file has `setting`.
    pub fn line_number(self, setting: &WrongSetting<'_>) -> Option<usize> {
        let key = setting.misspelled.unwrap_or(setting.key);
        let mut places = self.places(LINE).chain(self.places(OTHER));
        places.rfind(|(name, _)| *name == key)?.1.parse().ok()
    }

    /// The keys and line numbers that follow `tag`.
    fn places(self, tag: &'static str) -> impl DoubleEndedIterator<Item = (&'a str, &'a str)> {
        self.0.iter().filter_map(move |line| line.strip_prefix(tag)?.split_once(' '))
    }

    /// The key in the file that was meant to be `missing`.
    fn misspelling(self, missing: &str) -> Option<&'a str> {
        let typos = |key: &&str| strsim::damerau_levenshtein(&key.to_uppercase(), missing);
        self.places(OTHER)
            .map(|(key, _)| key)
            .min_by_key(typos)
            .filter(|key| typos(key) <= MAX_TYPOS)
    }

    /// One reason for each mistake. Empty if the task is merely not done yet.
    pub fn mistakes(self) -> Vec<String> {
        let settings = self.describe_wrong_settings();
        if !self.0.iter().any(|line| line == MISTAKE) {
            self.risk().take(1).map(str::to_owned).collect()
        } else if settings.is_empty() {
            self.lines().take(1).map(str::to_owned).collect()
        } else {
            settings
        }
    }

    /// The lines with a wrong value or key, and then those that are missing.
    pub fn wrong_settings(self) -> Vec<WrongSetting<'a>> {
        let mut wrong = Vec::new();
        let mut found = None;
        for line in self.lines() {
            let Some(expected) = line.strip_prefix(EXPECTED) else {
                found = line.strip_prefix(ACTUAL).and_then(|rest| rest.trim().split_once('='));
                continue;
            };
            let actual = found.take();
            let expected = expected.split_once('=');
            wrong.extend(actual.or(expected).map(|(key, _)| WrongSetting {
                key,
                actual: actual.map(|(_, value)| value),
                expected: expected.map(|(_, value)| value),
                misspelled: if actual.is_none() { self.misspelling(key) } else { None },
            }));
        }
        wrong.sort_by_key(|setting| setting.actual.or(setting.misspelled).is_none());
        wrong.into_iter().map(WrongSetting::without_right_members).collect()
    }

    /// One line for each wrong or missing setting, shortened to the part of the value that differs.
    fn describe_wrong_settings(self) -> Vec<String> {
        let mut wrong = Vec::new();
        let mut missing = Vec::new();
        for WrongSetting { key, actual, expected, misspelled } in self.wrong_settings() {
            match (actual, expected) {
                (Some(actual), Some(expected)) => {
                    wrong.push(format!("{key}: {}", describe_difference(actual, expected)));
                }
                (Some(_), None) => wrong.push(format!("{key}: remove this line")),
                (None, _) if let Some(typo) = misspelled => {
                    wrong.push(format!("{typo} should be spelled {key}"));
                }
                (None, _) => missing.push(key),
            }
        }
        match missing.as_slice() {
            [first, others @ ..] if missing.len() > MAX_MISSING_SHOWN => {
                wrong.push(format!("{first} and {} more lines are missing", others.len()));
            }
            _ => wrong.extend(missing.iter().map(|key| format!("{key} is missing"))),
        }
        wrong
    }
}

/// Leaves out the items that both lists have, and of two URLs, the scheme and port that they share.
fn describe_difference(actual: &str, expected: &str) -> String {
    let only_in = |list: &str, other: &str| {
        list.split(',').filter(|item| !other.split(',').contains(item)).join(",")
    };
    let extra = only_in(actual, expected);
    let lacking = only_in(expected, actual);

    match (extra.as_str(), lacking.as_str()) {
        ("", "") => format!("{actual} should be {expected}"),
        ("", _) => format!("{lacking} is missing"),
        (_, "") => format!("remove {extra}"),
        (extra, lacking) if extra.contains(',') || lacking.contains(',') => {
            format!("{extra} should be {lacking}")
        }
        (extra, lacking) => describe_url_difference(extra, lacking),
    }
}

fn describe_url_difference(mut actual: &str, mut expected: &str) -> String {
    if let Some((scheme, actual_rest)) = actual.split_once("://")
        && let Some((expected_scheme, expected_rest)) = expected.split_once("://")
        && scheme == expected_scheme
    {
        actual = actual_rest;
        expected = expected_rest;
    }

    if let Some((actual_host, port)) = actual.rsplit_once(':')
        && let Some((expected_host, expected_port)) = expected.rsplit_once(':')
        && port == expected_port
        && !actual_host.is_empty()
    {
        actual = actual_host;
        expected = expected_host;
    }

    format!("{actual} should be {expected}")
}

/// Whether the user has done the task wrong, and not corrected it yet.
pub fn is_wrong(task: &TaskState) -> bool {
    !task.has_passed && Feedback(&task.differences).is_wrong()
}

/// Whether the user has done a task of this unfinished step wrong.
pub fn has_mistake(run: &RunView, node: &MemberName, step: Step) -> bool {
    let mut tasks = run.node(node).into_iter().flat_map(|node| &node.tasks);
    matches!(run.step_state(node, step), StepState::Open | StepState::WaitsForQuorum)
        && tasks.any(|task| run.is_planned(node, step, task) && is_wrong(task))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(text: &str) -> Vec<String> {
        text.lines().map(str::to_owned).collect()
    }

    #[test]
    fn only_the_part_that_differs_is_shown() {
        for (actual, expected, shown) in [
            ("https://10.0.0.23:2380", "https://10.0.0.32:2380", "10.0.0.23 should be 10.0.0.32"),
            (
                "a=https://10.0.0.1:2380,b=https://10.0.0.22380",
                "b=https://10.0.0.2:2380,a=https://10.0.0.1:2380",
                "10.0.0.22380 should be 10.0.0.2:2380",
            ),
            ("http://a:2380", "https://a:2380", "http://a should be https://a"),
            ("https://:2380", "https://a:2380", ":2380 should be a:2380"),
            ("https://a:1", "https://a:1,https://localhost:1", "https://localhost:1 is missing"),
            ("a,b", "a", "remove b"),
            ("a,a", "a", "a,a should be a"),
            ("new", "existing", "new should be existing"),
        ] {
            assert_eq!(describe_difference(actual, expected), shown);
        }
    }

    #[test]
    fn of_a_member_list_only_the_wrong_member_is_shown() {
        for (actual, shown) in
            [("a=1,b2,c=3", ("b2", "b=2")), ("a=1,c=3", ("a=1,c=3", "a=1,b=2,c=3"))]
        {
            let key = "ETCD_INITIAL_CLUSTER";
            let output = lines(&format!("is: {key}={actual}\nshould be: {key}=a=1,b=2,c=3"));
            let expected = WrongSetting {
                key,
                actual: Some(shown.0),
                expected: Some(shown.1),
                misspelled: None,
            };
            assert_eq!(Feedback(&output).wrong_settings(), [expected]);
        }
    }

    #[test]
    fn a_missing_setting_is_misspelled_only_if_the_file_has_a_similar_key() {
        for (other, mistake, line) in [
            ("ETCD_DATADIR", "ETCD_DATADIR should be spelled ETCD_DATA_DIR", Some(7)),
            ("etcd-data-dir", "etcd-data-dir should be spelled ETCD_DATA_DIR", Some(7)),
            ("ETCD_WAL_DIR", "ETCD_DATA_DIR is missing", None),
        ] {
            let output = lines(&format!(
                "[other] ETCD_DEBUG 2\n[other] {other} 7\nshould be: ETCD_DATA_DIR=/d\n[mistake]"
            ));
            let feedback = Feedback(&output);
            assert_eq!(feedback.mistakes(), [mistake]);
            assert_eq!(feedback.line_number(&feedback.wrong_settings()[0]), line);
        }
    }

    #[test]
    fn a_task_that_is_not_done_yet_is_no_mistake() {
        assert!(Feedback(&lines("ca.pem does not exist")).mistakes().is_empty());
        let output = lines(
            "f has wrong lines\nis:   A=1\nshould be: A=2\nshould be: B=3\nis: C=4\n\
             should be: no C\n[command] nano f\n[mistake]",
        );
        let feedback = Feedback(&output);
        assert_eq!(
            feedback.mistakes(),
            ["A: 1 should be 2", "C: remove this line", "B is missing"]
        );
        assert_eq!(feedback.command(), Some("nano f"));
    }
}
