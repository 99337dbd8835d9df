//! What becomes of each file on a node, line by line. Of certificates and keys only names and
//! checksums are told.

use crate::{
    cluster::Digest,
    event::FileChange,
    steps::{
        Facts, NodeContext,
        certificates::{CA, CERT, CLIENT_CA, CLIENT_CERT, CLIENT_KEY, KEY},
        configure::{env_file, etcdctl_profile},
    },
};

/// The files of a member, in the order in which they are written.
pub(super) fn changes(node: &NodeContext<'_>) -> Vec<FileChange> {
    let change = |path: &str, diff| FileChange {
        node: node.member.name.clone(),
        path: path.to_owned(),
        diff,
    };
    let sealed = |path: &str, bytes: usize, digest: &Digest| {
        let name = path.rsplit('/').next().unwrap_or(path);
        let line = format!("+ <{name}: {bytes} bytes, sha256 {}…>", digest.short());
        change(path, whole(node.facts, path, digest, vec![line]))
    };
    let text = |path: &str, text: &str| sealed(path, text.len(), &Digest::of(text.as_bytes()));
    let etcdctl = etcdctl_profile::profile(node);
    let lines = etcdctl.lines().map(|line| format!("+ {line}")).collect();
    let mut all = vec![
        text(CA, &node.files.ca),
        text(CERT, &node.files.cert),
        sealed(KEY, node.files.key.bytes, &node.files.key.digest),
    ];
    if let Some(client) = &node.files.client {
        all.extend([
            text(CLIENT_CA, &client.ca),
            text(CLIENT_CERT, &client.cert),
            sealed(CLIENT_KEY, client.key.bytes, &client.key.digest),
        ]);
    }
    all.extend([
        change(env_file::PATH, settings(node)),
        change(
            etcdctl_profile::PROFILE,
            whole(node.facts, etcdctl_profile::PROFILE, &Digest::of(etcdctl.as_bytes()), lines),
        ),
    ]);
    all
}

/// A file that is replaced as a whole: nothing if it is there already, else its new lines after
/// what is moved aside for them.
fn whole(facts: &Facts, path: &str, wanted: &Digest, new: Vec<String>) -> Vec<String> {
    match facts.files.get(path) {
        Some(is) if is == wanted.as_str() => Vec::new(),
        Some(is) => {
            let short: String = is.chars().take(8).collect();
            let old = format!("- <sha256 {short}…, moved aside, with the date added>");
            std::iter::once(old).chain(new).collect()
        }
        None => new,
    }
}

/// The settings, as systemd understands them, before and after. The person's own stay.
fn settings(node: &NodeContext<'_>) -> Vec<String> {
    let ours = env_file::planned(node.cluster, node.member, node.facts);
    let is_ours = |line: &String| {
        line.split_once('=').is_some_and(|(key, _)| {
            ours.iter().any(|(known, _)| *known == key) || node.facts.set_by_file.contains(key)
        })
    };
    if !node.facts.settings_lines.iter().any(is_ours) {
        return ours.iter().map(|(key, value)| format!("+ {key}=\"{value}\"")).collect();
    }
    if !env_file::differs(node.cluster, node.member, node.facts)
        && !env_file::lacks_settings(node.facts)
    {
        return Vec::new();
    }
    let there = |line: &String| ours.iter().any(|(key, value)| *line == format!("{key}={value}"));
    let lines = node.facts.settings_lines.iter().filter(|line| !there(line));
    let before = lines.map(|line| format!("{} {line}", if is_ours(line) { '-' } else { ' ' }));
    let after = ours.iter().map(|(key, value)| {
        let known = node.facts.settings_lines.contains(&format!("{key}={value}"));
        format!("{} {key}=\"{value}\"", if known { ' ' } else { '+' })
    });
    before.chain(after).collect()
}

/// All of them; what is the same on several nodes is told once.
pub(super) fn text(files: &[FileChange]) -> String {
    let named = files.iter().map(|file| (&file.node, file));
    let mut groups = super::alike(named, |a, b| a.path == b.path && a.diff == b.diff);
    groups.sort_by(|(a, _), (b, _)| a.path.cmp(&b.path));
    groups
        .iter()
        .map(|(file, who)| {
            let who = who.join(", ");
            if file.diff.is_empty() {
                return format!("{} on {who}: no changes\n", file.path);
            }
            let diff: String = file.diff.iter().map(|line| format!("    {line}\n")).collect();
            format!("{} on {who}\n{diff}", file.path)
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;
    use crate::{
        cluster::{Cluster, Release, file::tests::lab},
        steps::{Facts, Material},
    };

    fn lines(c: &Cluster) -> Vec<String> {
        let settings = env_file::settings(c, &c.members[0]).into_iter();
        settings.map(|(key, value)| format!("{key}={value}")).collect()
    }

    fn of_first(mend: impl FnOnce(&Cluster, &mut Facts)) -> Vec<FileChange> {
        let c = lab();
        let mut facts = Facts::assumed(Release::Bookworm);
        mend(&c, &mut facts);
        let files =
            Material::assumed(PathBuf::from("/lab/kubernetes-key.pem"), std::sync::Arc::default());
        let (member, files, facts) = (&c.members[0], &files, &facts);
        changes(&NodeContext { cluster: &c, member, files, facts })
    }

    #[test]
    fn on_a_fresh_machine_all_of_it_comes() {
        let files = of_first(|_, _| ());
        let counts: Vec<_> = files.iter().map(FileChange::counts).collect();
        assert_eq!(counts, [(1, 0), (1, 0), (1, 0), (17, 0), (20, 0)]);
        assert!(files[2].diff[0].starts_with("+ <kubernetes-key.pem: 0 bytes, sha256 "));
    }

    #[test]
    fn what_is_there_already_stays_and_what_differs_is_told_line_by_line() {
        let files = of_first(|c, f| {
            f.settings_lines = lines(c);
            f.files.insert(CA.to_owned(), "0123456789".to_owned());
        });
        assert_eq!(files[3].counts(), (0, 0));
        assert_eq!(files[0].diff[0], "- <sha256 01234567…, moved aside, with the date added>");
        let files = of_first(|c, f| {
            f.settings_lines = lines(c);
            let client = f.settings_lines.iter_mut().find(|l| l.starts_with("ETCD_ADVERTISE"));
            "ETCD_ADVERTISE_CLIENT_URLS=http://0.0.0.0:2379".clone_into(client.unwrap());
        });
        assert_eq!(files[3].counts(), (1, 1));
        assert_eq!(files[3].diff.len(), 18);
    }

    #[test]
    fn what_is_alike_is_told_once() {
        let files = of_first(|_, _| ());
        let mut twice = files.clone();
        twice.extend(
            files.into_iter().map(|f| FileChange { node: "icc-etcd-2".parse().unwrap(), ..f }),
        );
        let text = text(&twice);
        assert_eq!(
            text.matches("/etc/etcd/ca.pem on icc-etcd-1, icc-etcd-2\n").count(),
            1,
            "{text}"
        );
    }
}
