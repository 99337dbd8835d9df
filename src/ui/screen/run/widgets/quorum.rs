//! What the count of members that are up means for clients.

use crate::logic::run_view::cluster::{ClusterHealth, ClusterState, MemberState};

/// What the count means for clients, as a sentence; empty if the count needs no explanation.
pub(crate) fn meaning(cluster: &ClusterState) -> &'static str {
    let is_restarting = cluster.count(MemberState::Starting) > 0;
    match cluster.health {
        ClusterHealth::Forming if cluster.up() == 0 => "",
        ClusterHealth::Forming if cluster.up() < cluster.needed() => {
            "Not stuck: waiting for the others."
        }
        ClusterHealth::Forming => "There is a quorum, so they can elect a leader.",
        ClusterHealth::Degraded if cluster.count(MemberState::Electing) > 0 => {
            "There is a quorum, so they elect a leader."
        }
        ClusterHealth::Degraded if is_restarting => "One is restarting.",
        ClusterHealth::Degraded | ClusterHealth::Healthy => "There is a quorum.",
        ClusterHealth::NoQuorum if is_restarting => "Writes pause during the restart.",
        ClusterHealth::NoQuorum => "No quorum: writes fail.",
        ClusterHealth::NoWrites => "Writes fail.",
        ClusterHealth::NotStarted | ClusterHealth::Unknown => "",
    }
}
