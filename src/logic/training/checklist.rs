//! The checklist for steps done by hand: each task's goal, how it is checked, and a hint.

use std::{collections::BTreeMap, sync::LazyLock};

use serde::Deserialize;

use crate::{
    base::words::{capitalize, number},
    cluster::quorum,
    logic::script::{Step, TaskId, task_name},
};

/// A task on the checklist.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ChecklistItem {
    /// The desired state, such as `starts at boot`.
    pub goal: &'static str,
    /// What a tick proves, in words for a beginner.
    pub check: &'static str,
    /// A hint that does not give away the whole command.
    pub hint: &'static str,
}

/// A table in [`FILE`].
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    goal: String,
    check: String,
    hint: String,
}

/// The entries by the ID of their step, then by the name of their task.
type Checklist = BTreeMap<String, BTreeMap<String, Entry>>;

const FILE: &str = include_str!("../../../assets/lessons/checklist.toml");

/// Returns the task's checklist item, or `None` if no lesson teaches the task.
pub fn checklist_item(id: &TaskId) -> Option<ChecklistItem> {
    // The file is embedded, and a test checks that it parses.
    static CHECKLIST: LazyLock<Checklist> =
        LazyLock::new(|| toml::from_str(FILE).unwrap_or_default());
    // The name of a request ends with the member that it is about.
    let name = if id.step == Step::Members { task_name::verb(&id.name) } else { id.name.as_str() };
    let Entry { goal, check, hint } = CHECKLIST.get(id.step.id())?.get(name)?;
    Some(ChecklistItem { goal, check, hint })
}

/// Whether the checklist has a row for the task. In a setup, [`start_note`] tells of the quorum.
pub fn is_listed(id: &TaskId, is_automatic: bool, is_setup: bool) -> bool {
    let follows_quorum = [task_name::READY, task_name::JOINED].contains(&id.name.as_str());
    if is_setup && follows_quorum { false } else { !is_automatic || checklist_item(id).is_some() }
}

/// The note below the checklist of Start, until there is a quorum. `started` includes the members
/// that are `waiting`, and `is_waiting` is about the member on the screen.
pub fn start_note(
    waiting: usize,
    started: usize,
    members: usize,
    is_waiting: bool,
) -> Option<String> {
    let lacking = quorum(members).saturating_sub(started);
    if lacking == 0 || members == 1 {
        return None;
    }

    let rule =
        format!("{} of {} are a quorum", capitalize(&number(quorum(members))), number(members));
    let (others, them) = match waiting {
        0 => (String::new(), "them"),
        1 => ("One member is waiting. ".to_owned(), "it"),
        many => (format!("{} members are waiting. ", capitalize(&number(many))), "them"),
    };
    Some(if is_waiting {
        format!(
            "{} up. {rule}, so start {} more. etcd keeps waiting, even after a timeout or Ctrl-C.",
            count_members(started, members),
            number(lacking)
        )
    } else if lacking == 1 {
        format!("{others}{rule}, so this start releases {them}.")
    } else {
        format!("{others}{rule}, so this start will wait for the others.")
    })
}

/// The note that replaces [`start_note`] once a quorum is `up`. Unless the `leader` is known, it
/// names none.
pub fn quorum_note(up: usize, members: usize, leader: Option<&str>) -> Option<String> {
    let election = leader.map_or_default(|leader| format!(" They elected {leader}."));
    (members > 1 && up >= quorum(members))
        .then(|| format!("{} up: a quorum.{election}", count_members(up, members)))
}

/// Such as `Two of five are`.
fn count_members(count: usize, members: usize) -> String {
    let verb = if count == 1 { "is" } else { "are" };
    format!("{} of {} {verb}", capitalize(&number(count)), number(members))
}

/// The note below the checklist while a member joins, if it differs from that of a setup.
pub fn join_note(step: Step) -> Option<&'static str> {
    Some(match step {
        Step::Members => {
            "A learner gets the data, but has no vote yet. etcd prints ETCD_ lines for the new \
             member: copy them for the next part."
        }
        Step::Configure => {
            "Fill in the blanks of /root/etcd.default. You can paste the lines from `member add` \
             at its end: the last line for a setting wins."
        }
        Step::Start => "The state is `existing`, so etcd fetches the data from the leader.",
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// The tasks that the lessons teach, by the constants that the tasks are built with.
    const TAUGHT: &[(Step, &str)] = &[
        (Step::Certificates, task_name::DIRECTORY),
        (Step::Certificates, task_name::CA),
        (Step::Certificates, task_name::CERTIFICATE),
        (Step::Certificates, task_name::KEY),
        (Step::Install, task_name::DISK_SPACE),
        (Step::Install, task_name::HOLD_BACK),
        (Step::Install, task_name::MEND),
        (Step::Install, task_name::LISTS),
        (Step::Install, task_name::PACKAGES),
        (Step::Install, task_name::RELEASE),
        (Step::Configure, task_name::ETCDCTL),
        (Step::Configure, task_name::DATA_DIR),
        (Step::Configure, task_name::DATA_ASIDE),
        (Step::Configure, task_name::KEY),
        (Step::Configure, task_name::BLANKS),
        (Step::Configure, task_name::SETTINGS),
        (Step::Configure, task_name::SNAPSHOT),
        (Step::Configure, task_name::RESTORE),
        (Step::Configure, task_name::RESTORE_OWNER),
        (Step::Configure, task_name::STOPPED),
        (Step::Configure, task_name::OLD_DATA),
        (Step::Configure, task_name::REPLACE_DATA),
        (Step::Start, task_name::LOADED),
        (Step::Start, task_name::ENABLED),
        (Step::Start, task_name::STARTED),
        (Step::Start, task_name::READY),
        (Step::Start, task_name::JOINED),
        (Step::Members, task_name::REMOVE),
        (Step::Members, task_name::ADD),
        (Step::Members, task_name::PROMOTE),
        (Step::Verify, task_name::WRITTEN),
    ];

    #[test]
    fn the_file_parses_and_names_exactly_the_taught_tasks() {
        let checklist: Checklist = toml::from_str(FILE).unwrap();
        let mut in_file = BTreeSet::new();
        for (step, entries) in &checklist {
            in_file.extend(entries.keys().map(|name| (step.as_str(), name.as_str())));
        }
        let taught: BTreeSet<_> = TAUGHT.iter().map(|&(step, name)| (step.id(), name)).collect();
        assert_eq!(in_file, taught);
    }

    #[test]
    fn the_notes_count_the_members_up_to_the_quorum_and_then_name_the_leader() {
        for (members, needed, waiting, elected) in [
            (3, 2, "One of three is up. Two of three are a quorum", "Two of three are up"),
            (5, 3, "Two of five are up. Three of five are a quorum", "Three of five are up"),
            (7, 4, "Three of seven are up. Four of seven are a quorum", "Four of seven are up"),
        ] {
            let note = start_note(needed - 1, needed - 1, members, true).unwrap();
            assert!(note.starts_with(&format!("{waiting}, so start one more.")), "{note}");
            assert_eq!(quorum_note(needed - 1, members, Some("a")), None);

            assert_eq!(start_note(0, needed, members, false), None);
            let note = |leader| quorum_note(needed, members, leader).unwrap();
            assert_eq!(note(Some("a")), format!("{elected}: a quorum. They elected a."));
            assert_eq!(note(None), format!("{elected}: a quorum."));
        }
    }

    #[test]
    fn an_item_is_found_by_its_step_and_name_or_by_the_verb_of_a_request() {
        let goal =
            |step, name: &str| checklist_item(&TaskId::new(step, name)).map(|item| item.goal);
        assert_eq!(goal(Step::Certificates, task_name::KEY), Some("key copied, private"));
        assert_eq!(goal(Step::Configure, task_name::KEY), Some("etcd can read its key"));
        assert_eq!(goal(Step::Reset, task_name::KEY), None);
        let add = task_name::with_target(task_name::ADD, "icc-etcd-6");
        assert_eq!(goal(Step::Members, &add), Some("in the member list"));
    }
}
