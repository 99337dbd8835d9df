//! Gives a cluster that is not set up yet the certificates that its nodes already have.

use super::renewal::replace_ca;
use crate::{
    app::{
        FailedTo, Result,
        cluster_file::{LoadedCluster, read_cluster_text},
        edits::{EditJob, PendingEdits},
    },
    cluster::{MemberName, file::edit::Edit},
    logic::{script::layout, survey::read_pem},
    pki::{files, pem},
    runtime::{
        engine::{Connector, status::StatusReader},
        fetch::{
            self,
            offer::Offer,
            search::{SearchRequest, search},
        },
    },
};

/// The certificates of the CA that the user has put into `/etc/etcd` on `node`, unless that is the
/// cluster's own CA.
pub(crate) fn find_other_ca(
    loaded: &LoadedCluster,
    node: &MemberName,
    status: &StatusReader,
    connector: &dyn Connector,
) -> Option<Offer> {
    let on_node = status.read(node, &read_pem(layout::CA, "CERTIFICATE")).ok()?;
    let on_node = pem::normalize(on_node.as_bytes());
    let in_folder = files::read(&loaded.cluster.tls.ca).ok()?;
    if pem::certificates(&on_node).ok()? == pem::certificates(&in_folder).ok()? {
        return None;
    }

    let members = loaded.cluster.members.clone();
    let nodes = members.iter().map(|member| member.name.clone()).collect();
    let request = SearchRequest { members, nodes, folder: None, ca: Some(on_node) };
    search(connector, &request, jiff::Timestamp::now().as_second()).offers.into_iter().next()
}

/// Fetches the offered files into the cluster's folder, and names them in the cluster file.
pub(crate) fn adopt(
    loaded: &LoadedCluster,
    offer: &Offer,
    connector: &dyn Connector,
) -> Result<()> {
    let before = read_cluster_text(&loaded.file)?;
    let after =
        Edit::Certificates(&offer.paths).apply(&before).failed_to("edit the cluster file")?;

    let set = fetch::with_keys(&offer.certificates, &offer.keys, connector, &loaded.cluster.login);
    replace_ca(set.failed_to("copy the key")?, loaded.dir()).failed_to("write the certificates")?;

    let edits = PendingEdits::new(&loaded.file);
    edits.run(EditJob::Write { before, after, new_member: None })?;
    edits.write().map(drop)
}

#[cfg(test)]
mod tests {
    use std::{fs, process::Command};

    use super::*;
    use crate::{
        app::{certificates::issue, cluster_file},
        runtime::fetch::tests::Nodes,
    };

    #[test]
    fn adopted_files_replace_a_new_ca_and_git_stages_no_key() {
        for nodes in [Nodes::with_shared_certificate(), Nodes::with_own_certificates()] {
            let dir = tempfile::tempdir().unwrap();
            let file = dir.path().join("cluster.toml");
            fs::write(&file, include_str!("../../../assets/cluster.toml")).unwrap();
            let loaded = cluster_file::read(&file).unwrap();
            issue(&loaded, dir.path(), crate::pki::Validity::default(), false).unwrap();

            let offer = nodes.offer();
            adopt(&loaded, &offer, &nodes).unwrap();
            let tls = cluster_file::read(&file).unwrap().cluster.tls.clone();
            assert_eq!(tls, offer.paths.under(loaded.dir()));
            assert_eq!(fs::read(&tls.ca).unwrap(), offer.certificates["ca.pem"]);
            assert!(!dir.path().join("ca-key.pem").exists());

            let mut git = Command::new("sh");
            git.env_clear().current_dir(dir.path());
            git.args(["-c", "git init -q && git add -A && git diff --cached"]);
            let staged = String::from_utf8(git.output().unwrap().stdout).unwrap();
            assert!(staged.contains("BEGIN CERTIFICATE") && !staged.contains("PRIVATE KEY"));
        }
    }
}
