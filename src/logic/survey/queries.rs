//! What a run asks a node after the survey, depending on the survey's result and the run's purpose.

use std::collections::BTreeMap;

use super::{
    Answer, MemberAnswer,
    attempt::Attempt,
    authentication::Authentication,
    facts::Tls,
    gateway_user::GatewayUser,
    inspect::Inspection,
    listener::Listener,
    readiness::Readiness,
    response::DataHash,
    service::{HiddenData, Service},
};
use crate::logic::{script::TaskId, survey::observation::KnownMember};

/// By default, nothing has been asked.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Queries {
    /// The status of the node's etcd. Absent without a process, and unknown if it does not respond.
    pub running: Answer<MemberAnswer>,
    /// The members that an etcd without a quorum lists on its peer port.
    pub peer_members: Answer<Vec<KnownMember>>,
    /// The status of members whose nodes are not surveyed, queried from this node.
    pub remote_members: Answer<Vec<MemberAnswer>>,
    /// The etcd user in the JSON gateway's certificate, followed by the users in former
    /// certificates that the running gateway may still present. Asked only if authentication is
    /// on, or the user is about to change.
    pub gateway_users: Answer<Vec<GatewayUser>>,
    /// Asked only during the alarm CORRUPT, or if the user has named a serving member whose data
    /// may be moved aside.
    pub data_hash: Answer<DataHash>,
    /// Read from the database, and only for a restore or recovery.
    pub authentication: Answer<Authentication>,
    /// Each part is asked separately. What it lacks is unknown, never absent.
    pub inspection: Inspection,
    /// Asked only if the survey shows a unit that may start someone else's etcd.
    pub service: Answer<Service>,
    /// The node's further units that are stopped, and have data of their own. Asked with `service`.
    pub idle_services: Vec<Service>,
    /// Asked only if the settings of a stopped unit are unknown.
    pub hidden_data: Answer<HiddenData>,
    /// The members whose peer ports someone else's running etcd cannot connect to.
    pub silent_peers: Answer<Vec<KnownMember>>,
    /// Asked only before a first setup.
    pub attempt: Answer<Attempt>,
    /// The tasks of a member that are not done, with the output of their probes.
    pub drift: Answer<BTreeMap<TaskId, Vec<String>>>,
    /// Asked only if the node has data, and this computer has certificates to compare.
    pub tls: Answer<Tls>,
    /// Whether the running etcd allows only certain names, which a certificate on this computer
    /// lacks. Asked together with [`Self::tls`].
    pub refuses_local_certificates: Answer<bool>,
    /// Asked only on a node that is not a member yet.
    pub readiness: Answer<Readiness>,
    /// The program that keeps etcd from listening for metrics.
    pub on_metrics_port: Answer<Listener>,
    /// Why the node cannot download its upstream release.
    pub download_error: Answer<String>,
}

impl Queries {
    /// All units of someone else's that could be read.
    pub fn services(&self) -> impl Iterator<Item = &Service> {
        self.service.found().into_iter().chain(&self.idle_services)
    }
}
