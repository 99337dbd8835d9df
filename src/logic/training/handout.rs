//! Tells the handout's own mistakes from the student's. Everyone who types the handout as it is
//! written makes them, so a report does not count them.

use super::feedback::{Feedback, WrongSetting};
use crate::{
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, FindingId, Key, Wording},
        record::mistake::{Mistake, Work},
        script::{Step, TaskId, task_name},
    },
};

const TOKEN: &str = "etcd-cluster-0";
/// The fourth lacks the colon before its port.
const MEMBERS: [&str; 5] = [
    "icc-etcd-1=https://141.22.30.32:2380",
    "icc-etcd-2=https://141.22.30.33:2380",
    "icc-etcd-3=https://141.22.30.34:2380",
    "icc-etcd-4=https://141.22.30.352380",
    "icc-etcd-5=https://141.22.30.36:2380",
];

/// The error messages that prove a wrong command. Any other can come from an outage, from another
/// node, or from a mistake that a probe finds.
const WRONG_COMMANDS: [FindingId; 5] = [
    FindingId::MemberNameForId,
    FindingId::EtcdctlOtherApi,
    FindingId::PackageUnknown,
    FindingId::UnitMasked,
    FindingId::UnitMissing,
];
/// These can be about a line that the student has added, and that no probe reads.
const REFUSED_SETTINGS: [FindingId; 2] = [FindingId::WrongSetting, FindingId::FlagAndVariable];

/// The mistake that the shell's output or etcd's journal shows, if it shows one.
pub fn diagnosed_mistake(node: &MemberName, step: Step, found: &Diagnosis) -> Option<Mistake> {
    // A probe finds whatever has kept etcd from starting.
    if found.id() == FindingId::StartedTooEarly {
        return None;
    }

    let ids = [
        FindingId::PackageLists,
        FindingId::PackageSplit,
        FindingId::FacterMissing,
        FindingId::KeyNotReadable,
        FindingId::RunsWithOlderSettings,
        FindingId::EtcdctlOldFlags,
    ];
    // The other variants of these findings are the student's.
    let keys: [Key; 4] = [
        Key::NEEDS_ROOT_APT,
        Key::TEMPLATE_NOT_FILLED_PUPPET,
        Key::ETCDCTL_FILE_MISSING_RENAMED,
        Key::ENDPOINT_NOT_A_MEMBER,
    ];

    let is_among = |ids: &[FindingId]| ids.iter().any(|id| found.id() == *id);
    let is_in_handout = is_among(&ids) || keys.into_iter().any(|key| found.key == key.as_str());
    let is_symptom = is_among(&REFUSED_SETTINGS);
    let is_command = found.wording == Wording::Report || is_among(&WRONG_COMMANDS);

    let mistake =
        Mistake::new(node.clone(), Work::Step { step, task: None }, found.local_headline());
    (is_in_handout || is_symptom || is_command).then_some(Mistake {
        is_in_handout,
        is_symptom,
        subject: Some(found.key.clone()),
        ..mistake
    })
}

/// The mistakes that a task's probe shows, apart from the `earlier` ones. However many lines an
/// edit gets wrong, it is at most one mistake of the student's, and one of the handout's.
pub fn probed_mistakes(
    node: &MemberName,
    task: &TaskId,
    feedback: Feedback<'_>,
    earlier: &[String],
) -> Vec<Mistake> {
    // Apart from a symptom, these two probes complain only about the etcd that the package has started.
    let is_about_package = matches!(
        (task.step, task.name.as_str()),
        (Step::Install, task_name::HOLD_BACK) | (Step::Start, task_name::STARTED)
    ) && !feedback.is_symptom();
    let settings = feedback.wrong_settings();

    // The reasons are in the order of the settings.
    let reasons = feedback.mistakes().into_iter().enumerate();
    let mut mistakes: Vec<Mistake> = Vec::new();
    for (index, reason) in reasons.filter(|(_, reason)| !earlier.contains(reason)) {
        let is_in_handout = is_about_package
            || feedback.is_in_handout()
            || settings.get(index).is_some_and(is_copied);
        if let Some(first) = mistakes.iter_mut().find(|first| first.is_in_handout == is_in_handout)
        {
            first.other_reasons.push(reason);
        } else {
            let work = Work::Step { step: task.step, task: Some(task.name.clone()) };
            let subject = settings.get(index).map(|setting| setting.key.to_owned());
            let mistake = Mistake { subject, ..Mistake::new(node.clone(), work, reason) };
            mistakes.push(Mistake { is_in_handout, is_symptom: feedback.is_symptom(), ..mistake });
        }
    }
    mistakes
}

/// Whether the handout has this wrong value.
fn is_copied(setting: &WrongSetting<'_>) -> bool {
    let Some((actual, expected)) = setting.actual.zip(setting.expected) else { return false };
    let is_expected = |member: &str| expected.split(',').any(|other| other == member);
    // A student who fills in their own addresses can keep the typo.
    let has_typo = |member: &str| {
        let start = member.strip_suffix("2380").filter(|start| start.starts_with("icc-etcd-4="));
        start.is_some_and(|start| is_expected(&format!("{start}:2380")))
    };

    match setting.key {
        "ETCD_INITIAL_CLUSTER_TOKEN" => actual == TOKEN,
        "ETCD_INITIAL_CLUSTER" => {
            let wrong: Vec<_> = actual.split(',').filter(|member| !is_expected(member)).collect();
            !wrong.is_empty()
                && wrong.into_iter().all(|member| MEMBERS.contains(&member) || has_typo(member))
        }
        _ => actual.contains("<%="),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether each mistake is the handout's. A setting is its key, its value and the right value.
    fn blame(settings: &[(&str, &str, &str)]) -> Vec<bool> {
        let mut output = vec!["the file has wrong lines".to_owned()];
        for (key, actual, expected) in settings {
            output.push(format!("is: ETCD_{key}={actual}"));
            output.push(format!("should be: ETCD_{key}={expected}"));
        }
        output.push("[mistake]".to_owned());

        let task = TaskId::new(Step::Configure, task_name::SETTINGS);
        let mistakes = probed_mistakes(&"n1".parse().unwrap(), &task, Feedback(&output), &[]);
        mistakes.iter().map(|mistake| mistake.is_in_handout).collect()
    }

    #[test]
    fn outages_waiting_and_the_settings_of_other_nodes_are_no_mistakes() {
        let counts = |id| {
            let found = Diagnosis::new(id, None, Vec::new(), Wording::LogLine);
            diagnosed_mistake(&"n1".parse().unwrap(), Step::Start, &found).is_some()
        };
        for id in ["peer-unreachable", "start-timeout", "no-route-to-mirror", "cluster-id-mismatch"]
        {
            assert!(!counts(id), "{id}");
        }
        assert!(!counts("started-too-early") && counts("package-unknown"));
    }

    #[test]
    fn a_students_typo_counts_even_among_the_handouts_tags() {
        let tag = |key| (key, "https://<%=  %>:2380", "https://a:2380");
        let tags = [tag("LISTEN_PEER_URLS"), tag("INITIAL_ADVERTISE_PEER_URLS")];
        assert_eq!(blame(&tags), [true]);
        assert_eq!(blame(&[tags[0], ("NAME", "n2", "n1"), tags[1]]), [true, false]);
    }

    #[test]
    fn only_the_fourth_members_colon_is_missing_in_the_handout() {
        let expected = "icc-etcd-3=https://c:2380,icc-etcd-4=https://d:2380";
        for (actual, is_in_handout) in [
            (MEMBERS.join(","), true),
            (expected.replace("d:", "d"), true),
            (expected.replace("c:", "c"), false),
            (expected.replace("d:", "e:"), false),
            ("icc-etcd-3=https://c:2380".to_owned(), false),
        ] {
            let blamed = blame(&[("INITIAL_CLUSTER", &actual, expected)]);
            assert_eq!(blamed, [is_in_handout], "{actual}");
        }
    }
}
