//! `plan --as puppet`: exports the setup of a new cluster as a Puppet manifest, without private
//! keys.

mod resources;
mod syntax;

use std::collections::BTreeMap;

pub use self::resources::MIRROR_LOGIN_FILE;
use self::syntax::{Resource, hash_entry, string};
use super::plan_text::Basis;
use crate::{
    base::sanitize,
    cluster::{Cluster, Identity},
    logic::{
        script::{fill, layout::BACKUP_AFTER},
        steps::{NodeContext, install::tarball},
    },
};

/// The scripts and file contents of one node, by their keys in the manifest's `$text`.
type Texts<'a> = BTreeMap<&'a String, &'a String>;

/// Renders one manifest for all `nodes`. They must have the same facts, because they share one list
/// of resources.
pub fn manifest(cluster: &Cluster, nodes: &[NodeContext<'_>], basis: Basis) -> String {
    let resources: Vec<_> = nodes.iter().map(resources::for_node).collect();
    let declarations: Vec<_> =
        resources.iter().take(1).flatten().map(Resource::declaration).collect();

    let texts: Vec<Texts<'_>> = resources
        .iter()
        .map(|list| list.iter().flat_map(|resource| &resource.texts).collect())
        .collect();
    let (shared, per_member) = split_shared(texts);
    let names: Vec<_> = nodes.iter().map(|node| string(node.member.name.as_str())).collect();
    let member_texts: String = names
        .iter()
        .zip(&per_member)
        .map(|(name, texts)| {
            format!("    {name} => {{\n{}    }},\n", hash_entries("      ", texts))
        })
        .collect();

    fill(
        include_str!("puppet/manifest.pp"),
        &[
            ("NAME", &cluster.name),
            ("CLUSTER_ID", &Identity::predict(cluster).cluster),
            ("BASIS", &basis),
            ("COPIES", &nodes.iter().map(files_to_copy).collect::<String>()),
            ("MIRROR_LOGIN", &nodes.first().and_then(login_to_write).unwrap_or_default()),
            ("AFTER", &nodes.first().and_then(after_to_write).unwrap_or_default()),
            ("SECRETS", &nodes.first().map_or_default(secrets_to_write)),
            ("MEMBERS", &names.join(", ")),
            // The ordering arrows (`->`) make Puppet skip all resources after one that fails.
            ("RESOURCES", &format!("  {}", declarations.join("  -> "))),
            ("SHARED_TEXTS", &hash_entries("    ", &shared)),
            ("MEMBER_TEXTS", &member_texts),
        ],
    )
}

/// Separates the texts that are the same on all nodes from each node's remaining ones.
fn split_shared(mut per_node: Vec<Texts<'_>>) -> (Texts<'_>, Vec<Texts<'_>>) {
    let mut shared = per_node.first().cloned().unwrap_or_default();
    shared.retain(|key, text| per_node.iter().all(|texts| texts.get(key) == Some(&*text)));

    for texts in &mut per_node {
        texts.retain(|key, _| !shared.contains_key(key));
    }
    (shared, per_node)
}

fn hash_entries(indent: &str, texts: &Texts<'_>) -> String {
    texts.iter().map(|(key, text)| hash_entry(indent, key, text)).collect()
}

/// Comment lines that ask for the mirror's login, if it has one.
fn login_to_write(node: &NodeContext<'_>) -> Option<String> {
    node.files.etcd.source.mirror()?.login.map(|_| {
        format!(
            "#\n# On every machine, write the mirror's USER:PASSWORD, as it is in the URL, to\n\
             # {MIRROR_LOGIN_FILE}, with mode 0600.\n"
        )
    })
}

/// Comment lines that ask for the command in `after`, if there is one.
fn after_to_write(node: &NodeContext<'_>) -> Option<String> {
    node.cluster.backup.after().map(|_| {
        format!(
            "#\n# On every machine, write the command in the cluster file's `after` to\n\
             # {BACKUP_AFTER}, with mode 0600.\n"
        )
    })
}

/// Comment lines that ask for the value of each setting with a secret.
fn secrets_to_write(node: &NodeContext<'_>) -> String {
    let lines = node.files.etcd.secret_flags().map(|flag| {
        let file = resources::secret_file(flag);
        format!("#\n# On every machine, write the value of {flag} to\n# {file}, with mode 0600.\n")
    });
    lines.collect()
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
