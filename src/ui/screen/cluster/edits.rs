//! The kinds of change that first edit the cluster file or the certificates, and then show a plan.

use super::{Effect, Live};
use crate::{
    cluster::{Address, Login, MemberName, application::Application},
    logic::survey::observation::KnownMember,
    ui::screen::{
        frame::{Context, Destination, JobError},
        run::widgets::member_table,
    },
};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum EditKind {
    #[default]
    AddMember,
    RemoveMember,
    /// A successor for the run's node with this index.
    Replace(usize),
    Upgrade,
    Setting,
    Renew,
    /// The addresses that may reach the client port, for this application if one is named.
    Clients(Option<Application>),
    /// The metrics port, and the addresses that may reach it.
    Monitoring,
    Schedule,
}

impl EditKind {
    /// In menu order.
    pub const ALL: [Self; 8] = [
        Self::AddMember,
        Self::RemoveMember,
        Self::Upgrade,
        Self::Setting,
        Self::Renew,
        Self::Clients(None),
        Self::Monitoring,
        Self::Schedule,
    ];

    /// Whether its fields are one row that describes a machine.
    pub(crate) fn asks_for_machine(self) -> bool {
        matches!(self, Self::AddMember | Self::Replace(_))
    }

    pub fn title(self) -> &'static str {
        match self {
            Self::AddMember => "Add a member",
            Self::RemoveMember => "Remove a member",
            Self::Replace(_) => "Replace a machine",
            Self::Upgrade => "Upgrade etcd",
            Self::Setting => "Change a setting",
            Self::Renew => "Renew certificates",
            Self::Clients(_) => "Admit clients",
            Self::Monitoring => "Set up monitoring",
            Self::Schedule => "Schedule backups",
        }
    }

    /// The paragraphs of *Why*, with the commands that make the same change.
    pub(crate) fn why(self, cx: &Context) -> Vec<String> {
        let reason = match self {
            Self::AddMember | Self::Replace(_) => {
                "A new member votes only once it has all the data. If it has no certificate, \
                 quorate issues one with the CA's key."
            }
            Self::RemoveMember => {
                "A member counts toward the quorum until it is removed, even if it is down."
            }
            Self::Upgrade => {
                "A cluster goes up one minor version at a time, and not back. \
                 quorate saves a backup before such a step."
            }
            Self::Setting => {
                "etcd reads its settings when it starts. quorate tries them on scratch data \
                 before it restarts a member."
            }
            Self::Renew => "The CA stays the same, so applications keep their files.",
            Self::Clients(_) => {
                "A firewall blocks an application even if its certificate is valid."
            }
            Self::Monitoring => {
                "The metrics port needs no certificate, and gives no access to the data."
            }
            Self::Schedule => {
                "A timer on each node saves the backups, even while this computer is off."
            }
        };

        let cluster = cx.cluster_arg();
        let renew = format!("  quorate certs renew {cluster}");
        let up = format!("  quorate up {cluster}");
        let edit = "Without the wizard, edit the cluster file, and run".to_owned();
        let commands = match self {
            Self::AddMember => vec![edit, renew, up],
            Self::RemoveMember => vec![edit, up + " --remove NAME"],
            Self::Replace(_) => vec![edit, format!("  quorate replace NAME {cluster}")],
            Self::Renew => vec!["Without the wizard, run".to_owned(), renew, up],
            _ => vec![edit, up],
        };
        [reason.to_owned(), String::new()].into_iter().chain(commands).collect()
    }

    pub(crate) fn description(self) -> &'static str {
        match self {
            Self::AddMember | Self::Replace(_) => "it votes once it has caught up",
            Self::RemoveMember => "its data stays on its machine",
            Self::Upgrade => "one member at a time",
            Self::Setting => "restarts one member at a time",
            Self::Renew => "from the same CA, without a restart",
            Self::Clients(_) => "through the nodes' firewalls",
            Self::Monitoring => "a metrics port, and who may reach it",
            Self::Schedule => "each node saves its own, without a restart",
        }
    }
}

pub(crate) fn open(live: &mut Live, kind: EditKind) -> Vec<Effect> {
    live.chosen_edit = kind;
    vec![Effect::Open(Destination::Edit)]
}

/// A machine that is about to join the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewMember {
    /// `None` if the host name is unknown, or cannot be a member's name.
    pub host_name: Option<MemberName>,
    pub address: Address,
    pub ssh_host: Option<String>,
    pub login: Login,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NewMemberError {
    #[error("this computer finds no address for {0}; check the name, or fill in Address")]
    NoAddress(String),
    #[error("the host key of {0} was not accepted, so nothing was changed")]
    DeclinedKey(String),
    #[error("cannot use {host}: {reason}")]
    Unusable { host: String, reason: JobError },
}

/// The members that the cluster lists, but that were not in the file of this run.
pub(crate) fn unlisted_members(cx: &Context) -> Vec<KnownMember> {
    let (mut members, _) = member_table::latest(cx);
    members.retain(|member| {
        let nodes = || cx.run.nodes.iter().map(|node| &node.plan);
        // Until the survey, an imported node has neither the ID nor the name of its entry. The IDs
        // come first, because each frame asks, and deriving the possible names is slow.
        !nodes().any(|node| node.id == member.id)
            && !nodes().any(|node| member.may_be_called(&node.name))
    });
    members
}

/// The number of members in the cluster file, plus the voting members that only etcd lists.
pub(crate) fn member_count(cx: &Context) -> usize {
    cx.run.nodes.len() + unlisted_members(cx).iter().filter(|member| !member.learner).count()
}

/// How `--remove` names a member. One that has never started has only an ID.
pub(crate) fn selector(member: &KnownMember) -> String {
    if member.name.is_empty() { member.id.to_string() } else { member.name.clone() }
}
