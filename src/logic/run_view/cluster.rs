//! The state of the cluster at one moment. The header's badge, the picture and the member table all
//! show this one value.

pub use crate::logic::status::verdict::ClusterHealth;
use crate::{
    cluster::{ClusterName, MemberId, quorum},
    logic::survey::observation::KnownMember,
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterState {
    /// In the order of the cluster file, followed by those that only etcd lists.
    pub members: Vec<Member>,
    /// The connections that were measured as broken, as indices into `members`: from, to.
    pub broken_paths: Vec<(usize, usize)>,
    pub health: ClusterHealth,
    /// The leader's Raft term.
    pub term: Option<u64>,
    /// When a member was last seen, in milliseconds since the run began.
    pub seen_ms: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    pub name: String,
    pub state: MemberState,
    /// Whether the member counts toward the quorum.
    pub is_voter: bool,
    pub role: Option<Role>,
    pub id: Option<MemberId>,
    /// The member's entry in the latest member list, if etcd has reported one.
    pub entry: Option<KnownMember>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum MemberState {
    /// Never seen, or not lately.
    #[default]
    Unknown,
    /// etcd is not set up on the node, or has not been started yet.
    NotStarted,
    Starting,
    /// etcd answers, but has no quorum.
    Waiting,
    /// etcd has no leader for the moment, while a majority runs.
    Electing,
    Up,
    /// etcd answers, and has no vote yet.
    Learner,
    /// etcd is not running.
    Down,
    /// etcd may be running, but gives no usable answer.
    NoAnswer,
    /// The node is in the cluster file, but not in the cluster.
    Outside,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Leader,
    /// The member has named the current leader as its own.
    Follower,
}

impl MemberState {
    pub fn label(self) -> &'static str {
        match self {
            Self::Unknown => "unknown",
            Self::NotStarted => "unstarted",
            Self::Starting => "starting",
            Self::Waiting => "no quorum",
            Self::Electing => "electing",
            Self::Up => "started",
            Self::Learner => "learner",
            Self::Down => "down",
            Self::NoAnswer => "no answer",
            Self::Outside => "not a member",
        }
    }
}

impl ClusterState {
    /// The verdict on the cluster `name`, if it has no quorum.
    pub fn outage(&self, name: &ClusterName) -> Option<String> {
        let total = self.voters().count();
        (self.health == ClusterHealth::NoQuorum).then(|| match self.up() {
            0 => format!("{name} is down: no member answered."),
            up => format!("{name} has no quorum: {up} of {total} members answered. Writes fail."),
        })
    }

    pub fn voters(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().filter(|member| member.is_voter)
    }

    /// The number of voters in `state`.
    pub fn count(&self, state: MemberState) -> usize {
        self.voters().filter(|member| member.state == state).count()
    }

    /// The number of voters that are up. One that answers without a quorum counts only while the
    /// cluster is forming or no voter serves; otherwise it must be cut off from those that do.
    pub fn up(&self) -> usize {
        let serving = self.count(MemberState::Up) + self.count(MemberState::Electing);
        let counts_waiting = serving == 0 || self.health == ClusterHealth::Forming;
        serving + if counts_waiting { self.count(MemberState::Waiting) } else { 0 }
    }

    /// The number of voters that make a quorum.
    pub fn needed(&self) -> usize {
        quorum(self.voters().count())
    }

    /// The index of the leader in `members`.
    pub fn leader(&self) -> Option<usize> {
        self.members.iter().position(|member| member.role == Some(Role::Leader))
    }
}
