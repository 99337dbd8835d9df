//! The etcd versions that kubeadm accepts.

use super::{EtcdVersion, releases};

/// The oldest external etcd that kubeadm accepts.
pub const OLDEST: EtcdVersion = releases::OLDEST_FOR_KUBEADM;

/// The kubeadm that [`OLDEST`] is from. Some older ones, such as 1.33.4, accept 3.5.11.
const CHECKED_WITH: &str = "1.37";

/// The default release for a new cluster.
pub const RECOMMENDED: EtcdVersion = releases::RECOMMENDED;

/// Whether kubeadm accepts `version` as an external etcd.
#[must_use]
pub fn accepts(version: EtcdVersion) -> bool {
    version >= OLDEST
}

/// kubeadm's error message for an etcd that is too old.
#[must_use]
pub fn refusal() -> String {
    format!("this version of kubeadm only supports external etcd version >= {OLDEST}-0")
}

/// Describes whether kubeadm accepts `version`. The clause follows the word "kubeadm ".
#[must_use]
pub fn verdict(version: EtcdVersion) -> String {
    if accepts(version) {
        format!("accepts etcd {version}")
    } else {
        format!("would refuse etcd {version}: \"{}\" (kubeadm {CHECKED_WITH})", refusal())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::Release;

    #[test]
    fn kubeadm_takes_the_releases_and_no_package_of_debian() {
        let newest =
            releases::SERIES.last_chunk::<3>().unwrap().each_ref().map(|series| series.latest);
        assert!(newest.into_iter().all(accepts) && newest.contains(&RECOMMENDED));
        assert!(accepts(OLDEST) && !accepts(EtcdVersion::new(3, 5, 23)));
        assert!(!Release::ALL.into_iter().any(|release| accepts(release.etcd())));
        assert!(refusal().ends_with("external etcd version >= 3.5.24-0"));
        assert!(verdict(Release::Trixie.etcd()).ends_with("(kubeadm 1.37)"));
    }
}
