//! `plan --as puppet`: exports the setup of a new cluster as a Puppet manifest, without private
//! keys.

mod resources;
mod syntax;

use std::collections::BTreeMap;

use self::syntax::{Resource, hash_entry, string};
use super::plan_text::Basis;
use crate::{
    base::sanitize,
    cluster::{Cluster, Identity},
    logic::{
        script::fill,
        steps::{NodeContext, install::tarball},
    },
};

/// Renders one manifest for all `nodes`. They must have the same facts, because they share one list
/// of resources.
pub fn manifest(cluster: &Cluster, nodes: &[NodeContext<'_>], basis: Basis) -> String {
    let resources: Vec<_> = nodes.iter().map(resources::for_node).collect();
    let declarations: Vec<_> =
        resources.iter().take(1).flatten().map(Resource::declaration).collect();
    let texts: Vec<BTreeMap<_, _>> = resources
        .iter()
        .map(|list| list.iter().flat_map(|resource| &resource.texts).collect())
        .collect();
    let entries = |node_texts: &BTreeMap<&String, &String>, shared: bool, indent: &str| -> String {
        node_texts
            .iter()
            .filter(|(key, text)| texts.iter().all(|other| other.get(*key) == Some(text)) == shared)
            .map(|(key, text)| hash_entry(indent, key, text))
            .collect()
    };
    let names: Vec<_> = nodes.iter().map(|node| string(node.member.name.as_str())).collect();
    let shared_texts: String =
        texts.iter().take(1).map(|node_texts| entries(node_texts, true, "    ")).collect();
    let member_texts: String = names
        .iter()
        .zip(&texts)
        .map(|(name, node_texts)| {
            format!("    {name} => {{\n{}    }},\n", entries(node_texts, false, "      "))
        })
        .collect();
    fill(
        include_str!("puppet/manifest.pp"),
        &[
            ("NAME", &cluster.name),
            ("CLUSTER_ID", &Identity::predict(cluster).cluster),
            ("BASIS", &basis),
            ("COPIES", &nodes.iter().map(files_to_copy).collect::<String>()),
            ("MEMBERS", &names.join(", ")),
            // The ordering arrows (`->`) make Puppet skip all resources after one that fails.
            ("RESOURCES", &format!("  {}", declarations.join("  -> "))),
            ("SHARED_TEXTS", &shared_texts),
            ("MEMBER_TEXTS", &member_texts),
        ],
    )
}

/// Comment lines that list the node's keys, and its release archive if that is not downloaded.
fn files_to_copy(node: &NodeContext<'_>) -> String {
    let tasks = node.release().into_iter().flat_map(|version| tarball::download(node, version));
    let archive =
        tasks.filter_map(|task| task.change.upload).map(|upload| (upload.to, upload.file));
    let keys = resources::keys(node).map(|(path, file)| (path.to_owned(), file.clone()));
    keys.chain(archive)
        .map(|(target, file)| {
            let source = sanitize::line(file.path.as_os_str().as_encoded_bytes());
            format!("#   {source} to {}:{target}\n", node.member.name)
        })
        .collect()
}
