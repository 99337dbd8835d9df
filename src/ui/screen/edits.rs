//! The changes that edit local files before their plan, and the jobs that the front end runs for
//! them.

use crate::{
    cluster::MemberName,
    event::observation::KnownMember,
    logic::spec::Spec,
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
}

impl EditKind {
    /// In menu order.
    pub const ALL: [Self; 5] =
        [Self::AddMember, Self::RemoveMember, Self::Upgrade, Self::Setting, Self::Renew];

    #[must_use]
    pub fn title(self) -> &'static str {
        match self {
            Self::AddMember => "Add a member",
            Self::RemoveMember => "Remove a member",
            Self::Upgrade => "Upgrade etcd",
            Self::Setting => "Change a setting",
            Self::Renew => "Renew certificates",
        }
    }

    pub(crate) fn description(self) -> &'static str {
        match self {
            Self::AddMember => "it votes once it has caught up",
            Self::RemoveMember => "its data stays on its machine",
            Self::Upgrade => "one member at a time, after a backup",
            Self::Setting => "restarts one member at a time",
            Self::Renew => "from the same CA, without a restart",
        }
    }
}

/// The cluster file, with the edits that are not written yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterFile {
    pub text: String,
    pub spec: Spec,
}

/// The front end writes a job's changes only when the user starts or saves the plan that follows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EditJob {
    Read,
    /// Replace the file's text, but only if it still equals `before`.
    Write {
        before: String,
        after: String,
        /// Gets a certificate, if it has none that is usable.
        new_member: Option<MemberName>,
    },
    Renew {
        days: u32,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EditReport {
    Read(Box<ClusterFile>),
    Done,
    /// The reason, as a sentence. No file has changed.
    Failed(String),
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

/// The members in the file, and the voters beyond it.
pub(crate) fn member_count(cx: &Context) -> usize {
    cx.run.nodes.len() + unlisted_members(cx).iter().filter(|member| !member.learner).count()
}

/// How `--remove` names a member. One that has never started has only an ID.
pub(crate) fn selector(member: &KnownMember) -> String {
    if member.name.is_empty() { member.id.to_string() } else { member.name.clone() }
}
