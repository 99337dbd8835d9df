//! Nodes that differ from Debian in the ways that other systems do. They need [`super::fixture::variants`].

use super::{lab::Lab, scenario::Scenario};

/// Scripts that turn a running machine into a variant, until it reboots.
pub(crate) const UBUNTU: &str = include_str!("variant/ubuntu.sh");
pub(crate) const IMMUTABLE: &str = include_str!("variant/immutable.sh");
pub(crate) const HARDENED: &str = include_str!("variant/hardened.sh");

pub(crate) const USER: &str = "operator1";
const PASSWORD: &str = "correct horse";

/// Gives each machine its variant. Returns a cluster file whose user needs a password for sudo.
pub(crate) fn cluster_file<'a>(lab: &'a Lab, variants: [&str; 3]) -> Scenario<'a> {
    lab.run_on_all(&format!(
        "set -e; useradd --create-home --shell /bin/bash {USER}\n\
         echo '{USER}:{PASSWORD}' | chpasswd\n\
         cp -r /root/.ssh ~{USER}; chown -R {USER} ~{USER}\n\
         echo '{USER} ALL=(ALL) ALL' >/etc/sudoers.d/{USER}\n"
    ));
    for (node, variant) in lab.nodes().into_iter().zip(variants) {
        lab.run_on(node, variant);
    }
    lab.answer_sudo_with(PASSWORD);
    let mut cluster = Scenario::file_only(lab, 3);
    (cluster.ssh_user, cluster.data_dir) = (USER, "/srv/etcd/data");
    cluster
}
