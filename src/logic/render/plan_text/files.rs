//! Line diffs of the files that a plan writes. Certificates and keys appear only by name, size and
//! checksum.

use crate::{
    cluster::Digest,
    logic::{
        record::FileChange,
        script::{
            LocalFile,
            layout::{
                self, CA, CERT, CLIENT_CA, CLIENT_CERT, CLIENT_KEY, KEY, ROOT_USER_CERT,
                ROOT_USER_KEY,
            },
        },
        steps::{
            NodeContext,
            configure::{env_file, etcdctl_profile},
        },
        survey::Facts,
    },
};

/// The files of a member, in the order in which they are written.
pub(super) fn changes(node: &NodeContext<'_>) -> Vec<FileChange> {
    let files = node.files;
    let mut changes = vec![
        certificate(node, CA, &files.ca),
        certificate(node, CERT, &files.cert),
        key(node, KEY, &files.key),
    ];
    if let Some(client) = &files.client {
        changes.extend([
            certificate(node, CLIENT_CA, &client.ca),
            certificate(node, CLIENT_CERT, &client.cert),
            key(node, CLIENT_KEY, &client.key),
        ]);
    }
    if let Some(root_user) = &files.root_user {
        changes.extend([
            certificate(node, ROOT_USER_CERT, &root_user.cert),
            key(node, ROOT_USER_KEY, &root_user.key),
        ]);
    }

    changes.push(file_change(node, layout::ENV_FILE, settings_diff(node)));
    changes.push(file_change(node, layout::PROFILE, profile_diff(node)));
    changes
}

fn certificate(node: &NodeContext<'_>, path: &str, pem: &str) -> FileChange {
    summary(node, path, pem.len(), &Digest::of(pem.as_bytes()))
}

fn key(node: &NodeContext<'_>, path: &str, file: &LocalFile) -> FileChange {
    summary(node, path, file.bytes, &file.digest)
}

/// The change of a file whose content is not shown.
fn summary(node: &NodeContext<'_>, path: &str, bytes: usize, digest: &Digest) -> FileChange {
    let name = path.rsplit('/').next().unwrap_or(path);
    let line = format!("+ <{name}: {bytes} bytes, sha256 {}…>", digest.short());
    file_change(node, path, replacement_diff(node.facts, path, digest, vec![line]))
}

fn file_change(node: &NodeContext<'_>, path: &str, diff: Vec<String>) -> FileChange {
    FileChange { node: node.member.name.clone(), path: path.to_owned(), diff }
}

fn profile_diff(node: &NodeContext<'_>) -> Vec<String> {
    let profile = etcdctl_profile::profile(node);
    let lines = profile.lines().map(|line| format!("+ {line}")).collect();
    replacement_diff(node.facts, layout::PROFILE, &Digest::of(profile.as_bytes()), lines)
}

/// The diff of a file that is replaced as a whole. Empty if the file is already up to date.
fn replacement_diff(facts: &Facts, path: &str, wanted: &Digest, new: Vec<String>) -> Vec<String> {
    match facts.files.get(path) {
        Some(actual) if actual == wanted.as_str() => Vec::new(),
        Some(actual) => {
            let short: String = actual.chars().take(8).collect();
            let old = format!("- <sha256 {short}…, moved aside, with the date added>");
            std::iter::once(old).chain(new).collect()
        }
        None => new,
    }
}

/// The diff of the settings as systemd parses them. The user's own settings appear as context.
fn settings_diff(node: &NodeContext<'_>) -> Vec<String> {
    let planned = env_file::planned_settings(node.cluster, node.member, node.facts, node.inputs);
    let is_managed = |line: &String| {
        line.split_once('=').is_some_and(|(key, _)| {
            planned.iter().any(|(name, _)| *name == key) || node.facts.set_by_file.contains(key)
        })
    };

    if !node.facts.settings_lines.iter().any(is_managed) {
        return planned.iter().map(|(key, value)| format!("+ {key}=\"{value}\"")).collect();
    }
    if !env_file::differs(node.cluster, node.member, node.facts, node.inputs)
        && !env_file::lacks_settings(node.facts, node.inputs)
    {
        return Vec::new();
    }

    let is_planned =
        |line: &String| planned.iter().any(|(key, value)| *line == format!("{key}={value}"));
    let lines = node.facts.settings_lines.iter().filter(|line| !is_planned(line));
    let before = lines.map(|line| format!("{} {line}", if is_managed(line) { '-' } else { ' ' }));
    let after = planned.iter().map(|(key, value)| {
        let is_unchanged = node.facts.settings_lines.contains(&format!("{key}={value}"));
        format!("{} {key}=\"{value}\"", if is_unchanged { ' ' } else { '+' })
    });
    before.chain(after).collect()
}

/// Renders all diffs. A diff shared by several nodes is shown once.
pub(super) fn render(files: &[FileChange]) -> String {
    let named = files.iter().map(|file| (&file.node, file));
    let mut groups = super::group_nodes(named, |a, b| a.path == b.path && a.diff == b.diff);
    groups.sort_by(|(a, _), (b, _)| a.path.cmp(&b.path));
    groups
        .iter()
        .map(|(file, nodes)| {
            let nodes = nodes.join(", ");
            if file.diff.is_empty() {
                return format!("{} on {nodes}: no changes\n", file.path);
            }
            let diff: String = file.diff.iter().map(|line| format!("    {line}\n")).collect();
            format!("{} on {nodes}\n{diff}", file.path)
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;
    use crate::{
        cluster::{Cluster, Release, file::tests::lab},
        logic::{
            steps::{NodeFiles, NodeInputs},
            survey::Facts,
        },
    };

    fn lines(cluster: &Cluster) -> Vec<String> {
        let settings = env_file::settings(cluster, &cluster.members[0]).into_iter();
        settings.map(|(key, value)| format!("{key}={value}")).collect()
    }

    fn first_member_changes(customize: impl FnOnce(&Cluster, &mut Facts)) -> Vec<FileChange> {
        let cluster = lab();
        let mut facts = Facts::assumed(Release::Bookworm);
        customize(&cluster, &mut facts);
        let files = NodeFiles::placeholder(
            PathBuf::from("/lab/kubernetes-key.pem"),
            std::sync::Arc::default(),
        );
        changes(&NodeContext {
            cluster: &cluster,
            member: &cluster.members[0],
            files: &files,
            facts: &facts,
            inputs: &NodeInputs::default(),
        })
    }

    #[test]
    fn a_fresh_machine_gets_every_file() {
        let files = first_member_changes(|_, _| ());
        let counts: Vec<_> = files.iter().map(FileChange::counts).collect();
        assert_eq!(counts, [(1, 0), (1, 0), (1, 0), (17, 0), (21, 0)]);
        assert!(files[2].diff[0].starts_with("+ <kubernetes-key.pem: 0 bytes, sha256 "));
    }

    #[test]
    fn existing_files_are_diffed_by_line() {
        let files = first_member_changes(|cluster, f| {
            f.settings_lines = lines(cluster);
            f.files.insert(CA.to_owned(), "0123456789".to_owned());
        });
        assert_eq!(files[3].counts(), (0, 0));
        assert_eq!(files[0].diff[0], "- <sha256 01234567…, moved aside, with the date added>");

        let files = first_member_changes(|cluster, f| {
            f.settings_lines = lines(cluster);
            let client = f.settings_lines.iter_mut().find(|l| l.starts_with("ETCD_ADVERTISE"));
            "ETCD_ADVERTISE_CLIENT_URLS=http://0.0.0.0:2379".clone_into(client.unwrap());
        });
        assert_eq!(files[3].counts(), (1, 1));
        assert_eq!(files[3].diff.len(), 18);
    }

    #[test]
    fn identical_diffs_are_shown_once() {
        let files = first_member_changes(|_, _| ());
        let mut twice = files.clone();
        twice.extend(
            files.into_iter().map(|f| FileChange { node: "icc-etcd-2".parse().unwrap(), ..f }),
        );
        let text = render(&twice);
        assert_eq!(
            text.matches("/etc/etcd/ca.pem on icc-etcd-1, icc-etcd-2\n").count(),
            1,
            "{text}"
        );
    }
}
