//! The plan of a move to TLS, in words: its steps, the outage, and what clients have to change.

use crate::{
    app::cluster_file::LoadedCluster,
    base::units::bytes,
    event::words::count,
    pki::client::Client,
    runtime::{
        enable_tls::Stage,
        engine::{RunConfig, evaluate::Overview},
    },
};

const STAGES: [(Stage, &str); 5] = [
    (Stage::Prepare, "Copy the certificates to the nodes, and rehearse the new settings"),
    (Stage::BackUp, "Save a backup on this computer"),
    (Stage::Stop, "Stop all members"),
    (Stage::Restore, "Restore the newest member's data on all nodes"),
    (Stage::Start, "Start all members with TLS, under quorate's unit"),
];

/// Whether `cluster.lock` lists a member without TLS.
pub(super) fn has_plain_urls(config: &RunConfig) -> bool {
    let is_plain =
        |urls: &[String]| !urls.is_empty() && urls.iter().all(|url| url.starts_with("http:"));
    config.vault.listed_members().iter().any(|m| is_plain(&m.peer_urls) || is_plain(&m.client_urls))
}

pub(super) fn progress(stage: Stage) -> String {
    let step = STAGES.iter().zip(1..).find(|((own, _), _)| *own == stage);
    step.map(|((_, title), number)| format!("{number} of {}: {title}", STAGES.len()))
        .unwrap_or_default()
}

pub(super) fn text(
    loaded: &LoadedCluster,
    Overview { surveys, assessment, .. }: &Overview,
) -> String {
    let cluster = &loaded.cluster;
    let steps = STAGES.iter().zip(1..).map(|((_, title), number)| format!("  {number}. {title}\n"));
    let sizes = surveys.values().filter_map(|node| Some(node.facts.running.as_ref()?.db_bytes));
    let endpoints = cluster.members.iter().map(|member| {
        let process = surveys.get(&member.name).and_then(|node| node.facts.process.as_ref());
        let old = process.and_then(|process| process.setting("ETCD_ADVERTISE_CLIENT_URLS"));
        let old = old.map(|old| format!(" instead of {old}")).unwrap_or_default();
        format!("  connect to  {}{old}\n", member.address.client_url())
    });
    // Only a cluster with a pair for each member has one for the operator.
    let shared = || [cluster.tls.cert.clone(), cluster.tls.key.clone()];
    let [cert, key] =
        if cluster.tls.per_member() { Client::Operator.pair(cluster) } else { shared() };
    let v2 = "The keys of the v2 API are lost: no snapshot has them.\n";
    format!(
        "\nMove {} ({}) to TLS, with all keys, leases and users:\n{}\n\
         Outage: from step 3 to the end of step 5, clients can neither read nor write. That takes about\n\
         ten seconds, plus the time to copy {} to this computer, and from here to each node.\n\
         If a member fails to start, the old units and data come back. They stay on the nodes in any case.\n\
         The cluster and its members get new IDs.\n{}\n\
         Afterwards, every client has to\n{}  trust       {}\n  present     {} with {}, or another certificate from that CA\n",
        cluster.name,
        count(cluster.members.len(), "member"),
        steps.collect::<String>(),
        sizes.max().map_or_else(|| "the database".to_owned(), bytes),
        if assessment.v2_api.is_on() { v2 } else { "" },
        endpoints.collect::<String>(),
        cluster.tls.ca.display(),
        cert.display(),
        key.display(),
    )
}
