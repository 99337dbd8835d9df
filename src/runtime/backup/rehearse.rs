//! Proves that a backup restores, with a scratch etcd on one of the nodes.

use serde::Serialize;

use super::{
    Progress, Update, error::BackupError, nodes::Nodes, nodes::SurveyedLogin, take::cluster_id,
};
use crate::{
    base::words::count,
    cluster::{MemberName, releases},
    logic::{
        steps::backup::{logins::LoginChange, restore, snapshot::Snapshot, v2::V2Api},
        survey::{Answer, Facts},
    },
    runtime::engine::observe::database,
};

/// What the scratch etcd served.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Rehearsal {
    pub node: MemberName,
    pub revision: u64,
    /// `None` if the snapshot has authentication enabled.
    pub keys: Option<u64>,
    /// The cluster serves the v2 API, whose keys are in no snapshot.
    pub lacks_v2_keys: bool,
    #[serde(skip)]
    pub logins: LoginChange,
}

impl Rehearsal {
    pub fn summary(&self) -> String {
        let Self { node, revision, keys, lacks_v2_keys, .. } = self;
        let result = match keys.and_then(|keys| usize::try_from(keys).ok()) {
            Some(keys) => format!("served {} at revision {revision}", count(keys, "key")),
            None => "started. Authentication is on, so the keys were read offline".to_owned(),
        };
        let limit = if *lacks_v2_keys { ", without the keys of the v2 API" } else { "" };
        format!("The backup restores{limit}: a scratch etcd on {node} {result}.")
    }

    /// What a real restore would change for the clients, as sentences.
    pub fn warnings(&self) -> Vec<String> {
        let costs = self.logins.differences().into_iter().chain(self.logins.restart(&[], false));
        costs.map(|cost| cost.finding().headline).collect()
    }
}

/// Restores the snapshot on a node other than the leader, if there is one, and reads it back.
///
/// # Errors
/// If no node has a suitable etcd, or the snapshot does not restore.
pub fn rehearse(
    nodes: &Nodes,
    snapshot: &Snapshot,
    progress: Progress<'_>,
) -> Result<Rehearsal, BackupError> {
    let needed = snapshot.content.version.unwrap_or(releases::FIRST);
    let version =
        |facts: &Facts| facts.running().map_or(facts.installed, |etcd| Some(etcd.version));
    let leads = |facts: &Facts| facts.running().is_some_and(|etcd| etcd.leader == Some(etcd.id));

    let mut surveyed = nodes.survey_all()?;
    let logins = login_change(nodes, &mut surveyed, snapshot);

    let suitable = surveyed.into_iter().filter(|login| version(&login.facts) >= Some(needed));
    let SurveyedLogin { member, mut node, facts } =
        suitable.min_by_key(|login| leads(&login.facts)).ok_or(BackupError::NoEtcd(needed))?;

    let nonce = jiff::Timestamp::now().subsec_nanosecond().unsigned_abs();
    let [prepare, script] = restore::rehearsal(&nodes.cluster, &facts, snapshot, nonce);
    node.run(&prepare)?;
    node.upload_for(&script, &mut |bytes, total| progress(Update::Transferred { bytes, total }))?;
    let output = node.run(&script)?;

    let number = |label| output.lines().find_map(|line| line.strip_prefix(label)?.parse().ok());
    let keys = number("keys ");
    let expected = snapshot.content.revision;
    match number("revision ") {
        // Expired leases can raise the revision.
        Some(revision) if revision >= expected => {
            let lacks_v2_keys = V2Api::of(&facts, &nodes.cluster.etcd).is_on();
            Ok(Rehearsal { node: member.name.clone(), revision, keys, lacks_v2_keys, logins })
        }
        _ => Err(BackupError::node(
            &member.name,
            &format!("the scratch etcd does not serve revision {expected}"),
        )),
    }
}

fn login_change(
    nodes: &Nodes,
    surveyed: &mut [SurveyedLogin<'_>],
    snapshot: &Snapshot,
) -> LoginChange {
    let id = cluster_id(nodes, surveyed);
    let mut members = Vec::new();
    for SurveyedLogin { node, facts, .. } in surveyed {
        if facts.owner().is_some_and(|(_, cluster)| Some(cluster) == id) {
            facts.queries.authentication = Answer::or_unknown(database::authentication(
                node.host(),
                facts.data_dir(&nodes.cluster),
            ));
            members.push(&*facts);
        }
    }
    LoginChange::new(&members, snapshot.authentication.clone(), &nodes.cluster.etcd)
}
