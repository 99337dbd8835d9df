//! The table's rows: each member as etcd lists it, with its state and its latest readings.

use super::response::{ResponseTimes, Responses};
use crate::{
    cluster::EtcdVersion,
    logic::{
        run_view::{
            cluster::{Member, MemberState},
            table,
        },
        status::MemberStatus,
        survey::{MemberAnswer, observation::KnownMember},
    },
    ui::screen::{frame::Context, run::polls},
};

pub(super) struct Row {
    pub(super) member: Member,
    pub(super) live: LiveValues,
}

/// Empty for a member that does not answer, because they would be stale.
#[derive(Default)]
pub(super) struct LiveValues {
    pub(super) answer: Option<MemberAnswer>,
    /// A survey knows it too.
    pub(super) version: Option<EtcdVersion>,
    /// `None` until a poll has found it, because a run's own write makes its answers outdated.
    pub(super) revision: Option<u64>,
    pub(super) responses: Option<Responses>,
}

impl Row {
    /// A row with nothing but etcd's entry for the member.
    pub(super) fn listed(entry: &KnownMember) -> Self {
        let member = Member {
            name: entry.name.clone(),
            id: Some(entry.id),
            entry: Some(entry.clone()),
            is_voter: !entry.learner,
            state: MemberState::Unknown,
            role: None,
        };
        Self { member, live: LiveValues::default() }
    }
}

/// The members as they are now. Without `times`, no row has responses.
pub(super) fn current(cx: &Context, times: Option<&ResponseTimes>) -> Vec<Row> {
    let row = |mut member: Member| {
        if member.entry.is_none() {
            member.entry = expected_entry(cx, &member);
        }
        let live = answers(&member).then(|| live_values(cx, &member.name, times));
        Row { live: live.unwrap_or_default(), member }
    };
    cx.cluster().members.into_iter().map(row).collect()
}

fn live_values(cx: &Context, name: &str, times: Option<&ResponseTimes>) -> LiveValues {
    let report = polls::report(cx, name);
    LiveValues {
        version: report.map(|seen| seen.version).or_else(|| cx.run.versions.get(name).copied()),
        answer: report.cloned(),
        revision: polls::member(cx, name).and_then(MemberStatus::revision),
        responses: times.map(|times| Responses::of(cx, name, times)),
    }
}

/// The member's entry according to the survey or the cluster file, until a poll or the verification
/// has got the list.
fn expected_entry(cx: &Context, member: &Member) -> Option<KnownMember> {
    if let Some(list) = table::foreign(&cx.run) {
        return list.iter().find(|entry| Some(entry.id) == member.id).cloned();
    }
    let node = cx.run.nodes.iter().find(|node| node.plan.name.as_str() == member.name)?;
    table::predicted(&[(node.plan.name.clone(), node.plan.address, member.id?)]).pop()
}

fn answers(member: &Member) -> bool {
    matches!(
        member.state,
        MemberState::Up | MemberState::Waiting | MemberState::Electing | MemberState::Learner
    )
}
