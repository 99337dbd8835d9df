//! The table's rows: each member as etcd lists it, with its state and its latest readings.

use super::response::{ResponseTimes, Responses};
use crate::{
    cluster::EtcdVersion,
    event::{observation::KnownMember, table::predicted},
    logic::run_view::cluster::{Member, MemberState},
    ui::screen::{frame::Context, run::polls},
};

pub(super) struct Row {
    pub(super) member: Member,
    pub(super) readings: Readings,
}

/// Empty for a member that does not answer, because they would be stale.
#[derive(Default)]
pub(super) struct Readings {
    pub(super) version: Option<EtcdVersion>,
    pub(super) db_bytes: Option<u64>,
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
        Self { member, readings: Readings::default() }
    }
}

/// The members as they are now. Without `times`, no row has responses.
pub(super) fn current(cx: &Context, times: Option<&ResponseTimes>) -> Vec<Row> {
    let row = |mut member: Member| {
        if member.entry.is_none() {
            member.entry = planned_entry(cx, &member);
        }
        let readings = answers(&member).then(|| readings(cx, &member.name, times));
        Row { readings: readings.unwrap_or_default(), member }
    };
    cx.cluster().members.into_iter().map(row).collect()
}

fn readings(cx: &Context, name: &str, times: Option<&ResponseTimes>) -> Readings {
    let report = polls::report(cx, name);
    Readings {
        version: report.map(|seen| seen.version).or_else(|| cx.run.versions.get(name).copied()),
        db_bytes: report.map(|seen| seen.db_bytes),
        revision: polls::member(cx, name).and_then(|status| status.readings.revision),
        responses: times.map(|times| Responses::of(cx, name, times)),
    }
}

/// The member list entry predicted from the cluster file, for use until etcd has reported one.
fn planned_entry(cx: &Context, member: &Member) -> Option<KnownMember> {
    let node = cx.run.nodes.iter().find(|node| node.plan.name.as_str() == member.name)?;
    predicted(&[(node.plan.name.clone(), node.plan.address, member.id?)]).pop()
}

fn answers(member: &Member) -> bool {
    matches!(
        member.state,
        MemberState::Up | MemberState::Waiting | MemberState::Electing | MemberState::Learner
    )
}
