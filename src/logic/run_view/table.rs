//! Renders the member list in etcdctl's table layout, as in the original lab.

use itertools::Itertools;
use unicode_width::UnicodeWidthStr;

use super::RunView;
use crate::{
    cluster::{Address, MemberId, MemberName},
    logic::survey::observation::KnownMember,
};

/// Renders `members` like `etcdctl member list -w table` up to 3.6; 3.7 draws other borders.
/// `learners` adds the column that etcd 3.4 introduced.
#[must_use]
pub fn member_table(members: &[KnownMember], learners: bool) -> String {
    let mut sorted: Vec<_> = members.iter().collect();
    sorted.sort_by_key(|member| member.id);
    let mut head = vec!["ID", "STATUS", "NAME", "PEER ADDRS", "CLIENT ADDRS", "IS LEARNER"];
    head.truncate(if learners { 6 } else { 5 });
    let rows: Vec<Vec<String>> = sorted.iter().map(|member| cells(member, head.len())).collect();

    let width = |column: usize| {
        let cells = rows.iter().filter_map(|row| row.get(column)).map(|cell| cell.width());
        cells.chain(head.get(column).map(|name| name.len())).max().unwrap_or(0)
    };
    let widths: Vec<_> = (0..head.len()).map(width).collect();

    let rule: String = widths.iter().map(|w| format!("+{}", "-".repeat(w + 2))).collect();
    let heading: String =
        head.iter().zip(&widths).map(|(name, width)| format!("| {name:^width$} ")).collect();
    let lines = rows.iter().map(|row| {
        // Align right: a member ID can have fewer than 16 digits.
        let cells = row.iter().zip(&widths).map(|(cell, width)| format!("| {cell:>width$} "));
        format!("{}|", cells.collect::<String>())
    });
    let rule = format!("{rule}+");
    let top = [rule.clone(), format!("{heading}|"), rule.clone()];
    top.into_iter().chain(lines).chain([rule]).join("\n")
}

fn cells(member: &KnownMember, count: usize) -> Vec<String> {
    let started = if member.name.is_empty() { "unstarted" } else { "started" };
    let mut cells = vec![
        if member.id == MemberId::NONE { "new".to_owned() } else { member.id.to_string() },
        started.to_owned(),
        member.name.clone(),
        member.peer_urls.join(","),
        member.client_urls.join(","),
        member.learner.to_string(),
    ];
    cells.truncate(count);
    cells
}

/// The member list that etcd will report once the cluster is up.
#[must_use]
pub fn predicted(members: &[(MemberName, Address, MemberId)]) -> Vec<KnownMember> {
    members
        .iter()
        .map(|(name, address, id)| KnownMember {
            id: *id,
            name: name.to_string(),
            peer_urls: vec![address.peer_url()],
            client_urls: vec![address.client_url()],
            learner: false,
        })
        .collect()
}

/// The member list of an etcd that someone else has set up, and that the run has not changed. The
/// cluster file does not [predict](predicted) that list. Empty if it is unknown.
#[must_use]
pub fn foreign(run: &RunView) -> Option<&[KnownMember]> {
    let lists = run.nodes.iter().filter_map(|node| node.seen.as_ref()?.foreign_members.as_deref());
    lists.max_by_key(|list| list.len()).filter(|_| !run.is_confirmed())
}

/// Renders the member list of the first member that responded.
#[must_use]
pub fn observed(state: &RunView) -> Option<String> {
    let seen = state.nodes.iter().find_map(|node| node.member.as_ref())?;
    Some(member_table(&seen.members, seen.version.knows_learners()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::{Identity, file::tests::lab};

    #[test]
    fn the_table_matches_the_labs_exactly() {
        let cluster = lab();
        let mut members = Vec::new();
        let identity = Identity::predict(&cluster);
        for m in &cluster.members {
            members.push((m.name.clone(), m.address, identity.members[&m.name]));
        }
        let table = member_table(&predicted(&members), false);
        insta::assert_snapshot!(table, @r"
        +------------------+---------+------------+---------------------------+---------------------------+
        |        ID        | STATUS  |    NAME    |        PEER ADDRS         |       CLIENT ADDRS        |
        +------------------+---------+------------+---------------------------+---------------------------+
        | 3d0fa8ceae1b7a61 | started | icc-etcd-4 | https://141.22.30.35:2380 | https://141.22.30.35:2379 |
        | 3d9ce7c381e7f003 | started | icc-etcd-3 | https://141.22.30.34:2380 | https://141.22.30.34:2379 |
        | ca225d371e604f6c | started | icc-etcd-2 | https://141.22.30.33:2380 | https://141.22.30.33:2379 |
        | f15071bb2bcc0510 | started | icc-etcd-1 | https://141.22.30.32:2380 | https://141.22.30.32:2379 |
        | f65430d6c44d7a2a | started | icc-etcd-5 | https://141.22.30.36:2380 | https://141.22.30.36:2379 |
        +------------------+---------+------------+---------------------------+---------------------------+
        ");
    }
}
