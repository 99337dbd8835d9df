//! Nodes that differ from Debian in the ways that other systems do. They need [`super::fixture::variants`].

use super::{image, lab::Lab, scenario::Scenario};

/// Scripts that turn a running machine into a variant, until it reboots.
pub(crate) const UBUNTU: &str = include_str!("variant/ubuntu.sh");
pub(crate) const IMMUTABLE: &str = include_str!("variant/immutable.sh");
pub(crate) const HARDENED: &str = include_str!("variant/hardened.sh");

/// apt as on Ubuntu's cloud images: the source with etcd is enabled, but only another one has its list.
pub(crate) const WITHOUT_UNIVERSE_LIST: &str = "set -e; cd /etc/apt; mkdir /srv/main\n\
    printf 'Package: other\\nVersion: 1\\nArchitecture: all\\n' >/srv/main/Packages\n\
    universe=$(cat sources.list); echo 'deb [trusted=yes] file:/srv/main ./' >sources.list\n\
    apt-get update -qq; echo \"$universe\" >>sources.list\n\
    ls /var/lib/apt/lists/*_Packages*; [ -z \"$(apt-cache policy etcd-server)\" ]\n";

/// The version that Ubuntu 26.04 was released with. Compiling it takes minutes, so no test in the gate
/// may use [`UBUNTU`].
const UUTILS: &str = "0.8.0";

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
        apply(lab, node, variant);
    }
    lab.answer_sudo_with(PASSWORD);
    let mut cluster = Scenario::file_only(lab, 3);
    (cluster.ssh_user, cluster.data_dir) = (USER, "/srv/etcd/data");
    cluster
}

/// Makes all machines like Ubuntu's cloud image. Returns a cluster file for its user, whose sudo needs
/// no password.
pub(crate) fn ubuntu_cloud_file(lab: &Lab) -> Scenario<'_> {
    for node in lab.nodes() {
        apply(lab, node, UBUNTU);
    }
    lab.run_on_all(
        "set -e; useradd --create-home --shell /bin/bash ubuntu\n\
         cp -r /root/.ssh ~ubuntu; chown -R ubuntu ~ubuntu\n\
         echo 'ubuntu ALL=(ALL) NOPASSWD:ALL' >/etc/sudoers.d/90-cloud-init-users\n",
    );
    let mut cluster = Scenario::file_only(lab, 3);
    cluster.ssh_user = "ubuntu";
    cluster
}

fn apply(lab: &Lab, node: &str, variant: &str) {
    if variant == UBUNTU {
        let mut upload = lab.ssh(node);
        upload.arg("cat >/usr/bin/coreutils").stdin(image::uutils(UUTILS));
        let output = upload.output().expect("ssh");
        assert!(output.status.success(), "{node}: {output:?}");
    }
    lab.run_on(node, variant);
}
