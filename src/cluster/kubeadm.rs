//! The etcd versions that kubeadm accepts, and the recommended settings for Kubernetes.

use std::collections::BTreeMap;

use super::{
    Etcd, EtcdVersion,
    releases::{self, Feature},
};

/// The oldest external etcd that kubeadm accepts.
pub const OLDEST: EtcdVersion = releases::OLDEST_FOR_KUBEADM;

/// The kubeadm that [`OLDEST`] is from. Some older ones, such as 1.33.4, accept 3.5.11.
const CHECKED_WITH: &str = "1.37";

/// The latest release of the three newest minor versions, oldest first. kubeadm accepts them all.
pub const RELEASES: [EtcdVersion; 3] =
    [releases::latest(2), releases::latest(1), releases::latest(0)];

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

/// The flags for Kubernetes: a quota of 8 GiB instead of 2, and a corruption check before a member
/// joins the others. kube-apiserver compacts by itself.
#[must_use]
pub fn settings(version: EtcdVersion) -> BTreeMap<String, String> {
    // 3.7 ignores the old name with a warning, and then checks nothing.
    let check = if version.has(Feature::Gates) {
        ("feature-gates", "InitialCorruptCheck=true")
    } else {
        ("experimental-initial-corrupt-check", "true")
    };
    let all = [("quota-backend-bytes", "8589934592"), check];
    all.map(|(flag, value)| (flag.to_owned(), value.to_owned())).into()
}

/// Renames settings as `version` requires; `None` if no name changes.
pub(crate) fn with_renamed_settings(etcd: &Etcd, version: EtcdVersion) -> Option<Etcd> {
    // 3.6 accepts both names.
    let mut renamed = version.has(Feature::ExperimentalFlagsRemoved).then(|| etcd.clone())?;
    let value = renamed.settings.remove("experimental-initial-corrupt-check")?;
    let gates = renamed.settings.entry("feature-gates".to_owned()).or_default();
    if !gates.contains("InitialCorruptCheck") {
        let comma = if gates.is_empty() { "" } else { "," };
        *gates = format!("{gates}{comma}InitialCorruptCheck={value}");
    }
    Some(renamed)
}

/// Selects a release, and adds the Kubernetes settings if kubeadm accepts it.
#[must_use]
pub fn etcd(version: EtcdVersion) -> Etcd {
    let settings = if accepts(version) { settings(version) } else { BTreeMap::new() };
    Etcd { version: Some(version), settings, ..Etcd::default() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::Release;

    #[test]
    fn the_corruption_check_follows_its_rename() {
        let [oldest, middle, newest] = [5, 6, 7].map(|minor| EtcdVersion::new(3, minor, 30));
        assert_eq!(
            with_renamed_settings(&etcd(oldest), middle),
            None,
            "it still knows the old name"
        );
        assert_eq!(
            with_renamed_settings(&etcd(oldest), newest).unwrap().settings,
            settings(newest)
        );
        let mut customized = etcd(oldest);
        customized.settings.insert("feature-gates".to_owned(), "Other=true".to_owned());
        let gates = &with_renamed_settings(&customized, newest).unwrap().settings["feature-gates"];
        assert_eq!(gates, "Other=true,InitialCorruptCheck=true");
    }

    #[test]
    fn kubeadm_takes_the_releases_and_no_package_of_debian() {
        assert!(RELEASES.into_iter().all(accepts) && RELEASES.contains(&RECOMMENDED));
        assert!(accepts(OLDEST) && !accepts(EtcdVersion::new(3, 5, 23)));
        assert!(!Release::ALL.into_iter().any(|release| accepts(release.etcd())));
        assert!(refusal().ends_with("external etcd version >= 3.5.24-0"));
        assert!(verdict(Release::Trixie.etcd()).ends_with("(kubeadm 1.37)"));
    }

    #[test]
    fn the_check_at_start_has_the_name_that_each_release_knows() {
        let variables = |version: EtcdVersion| -> Vec<String> {
            etcd(version).variables().map(|(name, value)| format!("{name}={value}")).collect()
        };
        let quota = "ETCD_QUOTA_BACKEND_BYTES=8589934592";
        let check = "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=true";
        assert_eq!(variables(EtcdVersion::new(3, 5, 36)), [check, quota]);
        for version in [EtcdVersion::new(3, 6, 17), EtcdVersion::new(3, 7, 4)] {
            assert_eq!(variables(version), ["ETCD_FEATURE_GATES=InitialCorruptCheck=true", quota]);
        }
        assert!(variables(EtcdVersion::new(3, 4, 23)).is_empty());
    }
}
