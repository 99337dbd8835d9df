//! The kinds of change that first edit the cluster file or the certificates, and then show a plan.

use crate::{
    event::observation::KnownMember,
    logic::spec::Application,
    ui::screen::{Context, widgets::member_table},
};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum EditKind {
    #[default]
    AddMember,
    RemoveMember,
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

    pub fn title(self) -> &'static str {
        match self {
            Self::AddMember => "Add a member",
            Self::RemoveMember => "Remove a member",
            Self::Upgrade => "Upgrade etcd",
            Self::Setting => "Change a setting",
            Self::Renew => "Renew certificates",
            Self::Clients(_) => "Admit clients",
            Self::Monitoring => "Set up monitoring",
            Self::Schedule => "Schedule backups",
        }
    }

    pub(crate) fn description(self) -> &'static str {
        match self {
            Self::AddMember => "it votes once it has caught up",
            Self::RemoveMember => "its data stays on its machine",
            Self::Upgrade => "one member at a time, after a backup",
            Self::Setting => "restarts one member at a time",
            Self::Renew => "from the same CA, without a restart",
            Self::Clients(_) => "through the nodes' firewalls",
            Self::Monitoring => "a metrics port, and who may reach it",
            Self::Schedule => "each node saves its own, without a restart",
        }
    }
}

/// The members that the cluster lists, but that were not in the file of this run.
pub(crate) fn unlisted_members(cx: &Context) -> Vec<KnownMember> {
    let (mut members, _) = member_table::latest(cx);
    members.retain(|member| {
        let mut nodes = cx.run.nodes.iter().map(|node| &node.plan);
        !nodes.any(|node| node.id == member.id || node.name.as_str() == member.name)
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
