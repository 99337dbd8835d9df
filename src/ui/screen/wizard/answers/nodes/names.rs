//! The names that the wizard chooses for the members and the cluster, unless the user gives them.

use std::collections::BTreeMap;

use itertools::Itertools;

use super::{LoginResult, Row, RowId, State};
use crate::{
    cluster::{Address, ClusterName, MemberName},
    logic::machine_list::{is_neutral_name, member_name, neutral_name},
    ui::screen::wizard::Answers,
};

impl State {
    /// A name for each row: the given one, the machine's host name, that of its SSH host, or a
    /// number. A name that several machines could claim goes to none of them.
    pub(crate) fn names(&self) -> BTreeMap<RowId, MemberName> {
        let rows = self.filled_rows();
        let mut names: BTreeMap<_, _> =
            rows.clone().filter_map(|row| Some((row.id, row.given_name()?))).collect();

        let sources: [fn(&Row) -> Option<MemberName>; 2] =
            [|row| row.host_name.clone(), |row| row.machine()?.suggested_name()];
        for source in sources {
            for row in rows.clone() {
                let Some(name) = source(row) else { continue };
                let others = rows.clone().filter(|other| other.id != row.id);
                let mut claims =
                    others.flat_map(|other| [source(other), other.host_name.clone()]).flatten();
                if !claims.contains(&name) && !names.values().contains(&name) {
                    names.entry(row.id).or_insert(name);
                }
            }
        }

        for (row, number) in rows.zip(1..) {
            let mut numbered = (number..=number + names.len()).filter_map(neutral_name);
            if let Some(name) = numbered.find(|name| !names.values().contains(name)) {
                names.entry(row.id).or_insert(name);
            }
        }
        names
    }
}

/// Notes the host name that a login has shown, on whichever page that happens.
pub(crate) fn learn_host_name(answers: &mut Answers, address: Address, login: &LoginResult) {
    let LoginResult::LoggedIn { facts: Some(facts), .. } = login else { return };
    let before = answers.nodes.names();
    for row in answers.nodes.rows.iter_mut().filter(|row| row.address() == Some(address)) {
        row.host_name = member_name(&facts.hostname);
    }
    if answers.nodes.names() != before {
        suggest_cluster_name(answers);
    }
}

/// `icc-etcd` for `icc-etcd-1` and its siblings, `db-etcd` for `db1` and `db2`, or else `etcd`.
pub(crate) fn suggest_cluster_name(answers: &mut Answers) {
    let names = answers.nodes.names();
    let stem = names
        .values()
        .filter(|name| !is_neutral_name(name))
        .map(|name| name.as_str().trim_end_matches(|c: char| c.is_ascii_digit() || c == '-'))
        .all_equal_value()
        .unwrap_or_default();

    let name = if stem.contains("etcd") { stem.to_owned() } else { format!("{stem}-etcd") };
    let is_usable = stem.len() > 1 && name.parse::<ClusterName>().is_ok();
    answers.etcd.suggest_name(if is_usable { &name } else { "etcd" });
}
