//! The options of a cluster that other histories leave off: what the survey shows of them, and what
//! etcd then refuses.

use std::ops::Range;

use quorate::{
    cluster::{
        Etcd,
        defaults::{LOCALHOST, PEER_NAME_FLAG},
    },
    logic::{
        plan::{Access, Action, CaStage},
        script::{Step, TaskId, task_name},
        steps::{Assignment, SurveyedNode},
        survey::Answer,
    },
};

use super::{
    operator::Operator,
    world::{Machine, MachineIndex, Owner, World},
};

#[derive(Default)]
pub(crate) struct Features {
    /// The settings that close the peer port to certificates without the name localhost.
    pub(crate) closed_peer_port: Range<u8>,
    /// The certificates that lack that name, as a company's do.
    pub(crate) nameless: Range<u8>,
    /// The settings with a separate CA for clients.
    pub(crate) client_ca: Range<u8>,
    /// The settings with client addresses.
    pub(crate) client_address: Range<u8>,
    pub(crate) authenticates: bool,
    /// The machines with the root user's certificate, as bits.
    pub(crate) root_users: u16,
}

impl Features {
    fn refuses(&self, machine: &Machine, certificate: u8) -> bool {
        machine.is_running()
            && self.closed_peer_port.contains(&machine.running_settings)
            && self.nameless.contains(&certificate)
    }

    /// Someone else's cluster comes with root's password.
    fn access(&self, machine: &Machine, node: MachineIndex) -> Access {
        match machine.owner {
            _ if !self.authenticates => Access::Open,
            _ if self.root_users & 1 << node != 0 => Access::Granted,
            Owner::Quorate => Access::Denied,
            _ => Access::Password,
        }
    }
}

/// Adds the features to the settings in the cluster file.
pub(crate) fn configure(world: &World, operator: &Operator, etcd: &mut Etcd) {
    if world.features.closed_peer_port.contains(&operator.settings_version) {
        etcd.settings.insert(PEER_NAME_FLAG.into(), LOCALHOST.into());
    }
    if world.features.client_ca.contains(&operator.settings_version) {
        etcd.client_ca = Some("client-ca.pem".into());
    }
}

pub(crate) fn survey(
    world: &World,
    operator: &Operator,
    node: MachineIndex,
    surveyed: &mut SurveyedNode,
) {
    let (features, machine) = (&world.features, &world.machines[node]);
    let facts = &mut surveyed.facts;
    facts.queries.refuses_local_certificates =
        Answer::Found(features.refuses(machine, operator.certificate));
    if let Some(etcd) = facts.queries.running.found_mut() {
        etcd.access = features.access(machine, node);
    }
    let lacks_root_user = operator.has_root_user && features.root_users & 1 << node == 0;
    if let Some(drift) = facts.queries.drift.found_mut().filter(|_| lacks_root_user) {
        drift.insert(TaskId::new(Step::Certificates, task_name::ROOT_USER_CERT), Vec::new());
    }
}

/// Call after each action.
pub(crate) fn follow(
    world: &mut World,
    operator: &Operator,
    action: Action,
    node: MachineIndex,
    assignment: &Assignment,
) {
    let is_held_back = matches!(assignment.ca_stage, CaStage::AcceptBoth | CaStage::Keep);
    if action == Action::WriteCertificates && operator.has_root_user && !is_held_back {
        world.features.root_users |= 1 << node;
    }
    let needs_root =
        action.is_request() || matches!(action, Action::SaveSnapshot | Action::Defragment);
    if needs_root && world.features.access(&world.machines[node], node) == Access::Denied {
        world.fail("50: a node sends a request without the role root");
    }
    let serving = || world.machines.iter().filter(|machine| machine.leader.is_some());
    if serving()
        .any(|member| serving().any(|peer| world.features.refuses(member, peer.certificate)))
    {
        world.fail("51: a member would refuse a new connection from a peer");
    }
}
