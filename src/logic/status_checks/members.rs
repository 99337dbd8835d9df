//! Compares etcd's member list with the members in the cluster file.

use std::collections::BTreeSet;

use itertools::Itertools;

use super::{Observed, records::Records};
use crate::{
    base::words::list,
    cluster::{Address, Cluster, Member, MemberName, fault_tolerance},
    logic::{
        findings::{Diagnosis, Key, found, values, warning},
        reconcile::unlisted_member,
        record::change::{Difference, Subject},
        status::{MemberStatus, Status},
        survey::observation::KnownMember,
    },
};

/// The members that the cluster has, if they are neither those `in_file` nor the `locked` ones.
/// `asked` has the member for each entry of `status`.
pub fn changed_list(
    in_file: &[Member],
    locked: &[KnownMember],
    asked: &[Member],
    status: &Status,
) -> Option<Vec<Member>> {
    // Only a member with a quorum is sure to have the current list.
    if !status.members.iter().any(MemberStatus::is_up)
        || peer_urls(status.member_list()) == peer_urls(locked)
    {
        return None;
    }

    let listed = asked.iter().zip(&status.members).filter(|(_, answer)| is_listed(answer, status));
    let listed: Vec<_> = listed.map(|(member, _)| member.clone()).collect();
    (!differences(in_file, &listed).is_empty()).then_some(listed)
}

/// The members that the cluster should have: those `in_file`, with the changes of newer folders. A
/// member that has joined or left in any other way is then a finding.
pub fn expected(in_file: &[Member], listed: &[Member], records: &Records<'_>) -> Vec<Member> {
    let is_older = records.is_folder_older(&differences(in_file, listed));
    // Without a record, assume a newer folder, because this one's own runs would have put the new list
    // into its lock. But never assume that someone has chosen to give up all fault tolerance.
    let is_at_risk = listed.len() < in_file.len() && fault_tolerance(listed.len()) == 0;
    let guess = (records.has_had_run() || is_older == Some(true)) && !is_at_risk;
    let is_by_run = |difference| records.has_changed_member(&difference, is_older).unwrap_or(guess);

    let staying =
        in_file.iter().filter(|one| listed.contains(one) || !is_by_run(only_in_file(one)));
    let joined =
        listed.iter().filter(|one| !in_file.contains(one) && is_by_run(only_in_cluster(one)));
    staying.chain(joined).cloned().collect()
}

/// Orders the answers as a poll of the `expected` members would: theirs first, and then those of any
/// others in the member list. `asked` has the member for each entry of `status`.
pub fn arrange(status: &mut Status, asked: &[Member], expected: &[Member]) {
    let answers = || asked.iter().zip(&status.members);
    let of_expected =
        expected.iter().filter_map(|wanted| answers().find(|(member, _)| *member == wanted));
    let others = answers()
        .filter(|(member, answer)| !expected.contains(member) && is_listed(answer, status));
    status.members = of_expected.chain(others).map(|(_, answer)| answer.clone()).collect();
}

/// The members that are both `in_file` and in etcd's member list. `status` starts with the former.
pub fn in_both<'a>(in_file: &'a [Member], status: &Status) -> Vec<&'a MemberName> {
    let listed =
        in_file.iter().zip(&status.members).filter(|(_, answer)| is_listed(answer, status));
    listed.map(|(member, _)| &member.name).collect()
}

/// Whether etcd's member list has an entry for this machine.
fn is_listed(member: &MemberStatus, status: &Status) -> bool {
    status.member_list().iter().any(|entry| {
        let has_address = |url: &String| match Address::in_url(url) {
            Some(address) => address == member.address,
            None => member.name.parse().is_ok_and(|name| entry.may_be_called(&name)),
        };
        member.response.as_ref().is_ok_and(|seen| seen.id == entry.id)
            || entry.peer_urls.iter().chain(&entry.client_urls).any(has_address)
    })
}

/// A member that has never started does not count, because it cannot be polled.
fn peer_urls(list: &[KnownMember]) -> BTreeSet<&String> {
    list.iter().filter(|entry| !entry.name.is_empty()).flat_map(|entry| &entry.peer_urls).collect()
}

/// The members that would leave and join if the file were applied.
pub(super) fn differences(in_file: &[Member], in_cluster: &[Member]) -> Vec<Difference> {
    let leaving = in_cluster.iter().filter(|member| !in_file.contains(member));
    let joining = in_file.iter().filter(|member| !in_cluster.contains(member));
    leaving.map(only_in_cluster).chain(joining.map(only_in_file)).collect()
}

fn only_in_cluster(member: &Member) -> Difference {
    Difference::new(Subject::Member, Some(member.address.peer_url()), None)
}

fn only_in_file(member: &Member) -> Difference {
    Difference::new(Subject::Member, None, Some(member.address.peer_url()))
}

/// Describes how the `polled` members differ from those `in_file`.
pub(super) fn changes(in_file: &Cluster, polled: &Cluster) -> Vec<String> {
    let describe = |member: &Member, other: &Cluster, verb| match other.member(&member.name) {
        Some(same_name) if same_name.address == member.address => None,
        Some(_) => Some(format!("{} has a new address", member.name)),
        None => Some(format!("{} has {verb}", member.name)),
    };
    let joined = polled.members.iter().filter_map(|member| describe(member, in_file, "joined"));
    let left = in_file.members.iter().filter_map(|member| describe(member, polled, "left"));
    joined.chain(left).unique().collect()
}

/// The members and addresses that only the cluster or only its file has.
pub(super) fn findings(observed: &Observed<'_>) -> Vec<Diagnosis> {
    let mut all = membership(observed);
    all.extend(planned_moves(observed));
    all
}

fn membership(observed: &Observed<'_>) -> Vec<Diagnosis> {
    let Observed { polled, status, uncertified, .. } = observed;
    let in_file = &polled.members;
    let listed = status.member_list();
    let is_same = |member: &Member, entry: &KnownMember| {
        entry.name == member.name.as_str()
            || entry.peer_urls.contains(&member.address.peer_url())
            || (entry.may_be_called(&member.name) && entry.is_at(member))
    };

    let added = in_file.iter().filter(|member| !listed.iter().any(|entry| is_same(member, entry)));
    let removed = listed.iter().filter(|entry| {
        !entry.name.is_empty() && !in_file.iter().any(|member| is_same(member, entry))
    });

    let is_down = |entry: &KnownMember| {
        status.members.iter().any(|member| member.name == entry.name && member.response.is_err())
    };
    if let (Ok(new), Ok(old)) = (added.clone().exactly_one(), removed.clone().exactly_one())
        && is_down(old)
    {
        return vec![found(Key::REPLACEMENT_PENDING, Some(&new.name), values!(member = old.name))];
    }

    let added = added.map(|member| {
        let is_certified = !uncertified.contains(&member.name);
        let key = if is_certified { Key::NOT_A_MEMBER } else { Key::NOT_A_MEMBER_UNCERTIFIED };
        warning(key, Some(&member.name), values!())
    });
    let learners = in_file
        .iter()
        .filter(|member| listed.iter().any(|entry| entry.learner && is_same(member, entry)))
        .map(|member| found(Key::LEARNER, Some(&member.name), values!()));
    added.chain(learners).chain(removed.map(|entry| unlisted_member(entry, listed))).collect()
}

/// Reports the members that answer at another address than the cluster file gives them.
fn planned_moves(observed: &Observed<'_>) -> Option<Diagnosis> {
    let Observed { polled, status, served, .. } = observed;
    let serves_elsewhere = |member: &&Member| {
        status.members.iter().any(|answer| {
            answer.is_up()
                && answer.name == member.name.as_str()
                && answer.address != member.address
        })
    };
    let nodes: Vec<_> =
        polled.members.iter().filter(serves_elsewhere).map(|member| &member.name).collect();

    let key = if served.awaits_installation() {
        Key::CHANGE_NOT_APPLIED
    } else {
        Key::CHANGE_NOT_APPLIED_ADDRESS
    };
    (!nodes.is_empty())
        .then(|| found(key, None, values!(nodes = list(&nodes), what = "a new address")))
}
