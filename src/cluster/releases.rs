//! etcd's releases, and what each can do. No other module compares a version with a number.
//!
//! The facts are from etcd's changelogs, unless another source is named.

use super::EtcdVersion;

/// A minor version of etcd that quorate offers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Series {
    /// The release that quorate is tested with, and suggests.
    pub latest: EtcdVersion,
    /// The oldest release of the previous series from which etcd's upgrade guide allows this one.
    pub upgrade_from: EtcdVersion,
    /// Whether etcd's maintainers promise fixes (etcd, `branch_management.md`).
    pub is_supported: bool,
}

/// Oldest first. A new row has the [`Feature`]s of the one before it.
pub(crate) const SERIES: &[Series] = &[
    // Until July 2027, a year after 3.7.0 (etcd's blog, `etcd-370-beta.md`).
    Series { latest: v3(5, 37), upgrade_from: v3(4, 0), is_supported: true },
    Series { latest: v3(6, 18), upgrade_from: v3(5, 32), is_supported: true },
    Series { latest: v3(7, 5), upgrade_from: v3(6, 11), is_supported: true },
];

/// The release for a new cluster. 3.7 has had few patch releases, and 3.6 cannot restore its
/// snapshots. Upgrading later takes only a rolling restart.
pub(crate) const RECOMMENDED: EtcdVersion = v3(6, 18);

/// Chooses the gateway's path for a member whose version is unknown.
pub(crate) const ASSUMED: EtcdVersion = v3(5, 0);

/// The first release with the v3 API and its snapshots.
pub(crate) const FIRST: EtcdVersion = v3(0, 0);

/// kubeadm 1.37, `constants.go`, `MinExternalEtcdVersion`.
pub(crate) const OLDEST_FOR_KUBEADM: EtcdVersion = v3(5, 24);

/// APISIX refuses to start with an older etcd (APISIX 3.18, `apisix/cli/env.lua`).
pub(crate) const OLDEST_FOR_APISIX: EtcdVersion = v3(4, 0);

/// A behavior that etcd has from some release on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Feature {
    /// The JSON gateway is at `/v3beta` instead of `/v3alpha`.
    BetaGateway,
    /// The JSON gateway is at `/v3`.
    StableGateway,
    Learners,
    /// A member's status has the field `errors`.
    AlarmsInStatus,
    /// The peer port serves the hash of the data. Only some older releases do.
    HashOnPeerPort,
    /// `--peer-cert-allowed-hostname`.
    PeerAllowedHostname,
    /// That flag takes several names.
    PeerNameLists,
    /// The check at a start can reach its peers over TLS.
    CorruptionCheck,
    /// The gateway can use `--client-cert-file`, so clients can have a CA of their own.
    SeparateClientCa,
    /// etcd exits if both a flag and its variable are set.
    RefusesShadowedVariables,
    /// `--initial-election-tick-advance`.
    ElectionTickFlag,
    PreVote,
    PreVoteByDefault,
    /// Upstream's build starts on arm64 and s390x without `ETCD_UNSUPPORTED_ARCH`.
    Arm64AndS390x,
    /// `--feature-gates`.
    Gates,
    /// The `--experimental-*` flags are ignored.
    ExperimentalFlagsRemoved,
    /// etcdctl needs no `ETCDCTL_API=3`. From 3.6 on, it warns about the variable.
    EtcdctlDefaultsToV3,
    V2ApiOffByDefault,
    /// etcd does not start on data with v2 keys.
    V2ApiRemoved,
    /// The program for the offline commands, such as `snapshot restore`.
    Etcdutl,
    /// etcdctl has lost the offline commands.
    RestoreNeedsEtcdutl,
    /// `snapshot restore` has `--bump-revision` and `--mark-compacted`.
    BumpRevision,
    /// Every later series can restore this release's snapshots, not only the next one.
    PortableSnapshots,
    /// `etcdctl downgrade`.
    Downgrade,
    /// The log has authentication entries in a new format, so etcd supports no rolling upgrade to
    /// this feature while authentication is on.
    NewAuthLogFormat,
    /// etcd checks permissions on the requests with which Patroni keeps its lock.
    LeasePermissions,
    /// No known flaw opens keys outside a user's role: CVE-2026-33343, GHSA-x35m-3gp4-4fh5 and
    /// GHSA-xg4h-6gfc-h4m8 are fixed, and an empty range end no longer means all later keys.
    UserIsolation,
}

impl Feature {
    /// The first release with the feature in each series, oldest first. Later series all have it.
    pub(crate) fn first_releases(self) -> &'static [EtcdVersion] {
        match self {
            Self::BetaGateway | Self::ElectionTickFlag => const { &[v3(3, 0)] },
            Self::StableGateway
            | Self::Learners
            | Self::AlarmsInStatus
            | Self::HashOnPeerPort
            | Self::PeerAllowedHostname
            | Self::CorruptionCheck
            | Self::RefusesShadowedVariables
            | Self::PreVote
            | Self::EtcdctlDefaultsToV3
            | Self::V2ApiOffByDefault
            | Self::PortableSnapshots => const { &[v3(4, 0)] },
            Self::SeparateClientCa
            | Self::PreVoteByDefault
            | Self::Arm64AndS390x
            | Self::Etcdutl
            | Self::NewAuthLogFormat => const { &[v3(5, 0)] },
            Self::Gates | Self::V2ApiRemoved | Self::RestoreNeedsEtcdutl | Self::Downgrade => {
                const { &[v3(6, 0)] }
            }
            Self::ExperimentalFlagsRemoved => const { &[v3(7, 0)] },
            Self::PeerNameLists => const { &[v3(5, 15)] },
            Self::BumpRevision => const { &[v3(4, 27), v3(5, 10)] },
            Self::LeasePermissions => const { &[v3(4, 42), v3(5, 28), v3(6, 9)] },
            Self::UserIsolation => const { &[v3(5, 37), v3(6, 18), v3(7, 5)] },
        }
    }

    /// Whether an upgrade from `old` to `new` brings the feature.
    pub(crate) fn arrives_between(self, old: EtcdVersion, new: EtcdVersion) -> bool {
        old.lacks(self) && new.has(self)
    }
}

impl EtcdVersion {
    pub(crate) fn has(self, feature: Feature) -> bool {
        let mut firsts = feature.first_releases().iter();
        firsts.rfind(|first| first.dot_zero() <= self).is_some_and(|first| self >= *first)
    }

    pub(crate) fn lacks(self, feature: Feature) -> bool {
        !self.has(feature)
    }

    /// `None` if quorate offers no release of this minor version.
    pub(crate) fn series(self) -> Option<&'static Series> {
        SERIES.iter().find(|series| series.latest.dot_zero() == self.dot_zero())
    }

    /// The release that quorate suggests for this minor version.
    pub(crate) fn latest_patch(self) -> Option<Self> {
        self.series().map(|series| series.latest)
    }

    /// The release to suggest for an upgrade. The latest patch release comes before the next minor
    /// version, which may require it.
    pub(crate) fn next_release(self) -> Option<Self> {
        let mut offered = SERIES.iter().map(|series| series.latest);
        offered.find(|release| *release > self && release.minor - 1 <= self.minor)
    }

    /// Whether the minor version is newer than any that quorate is tested with.
    pub(crate) fn is_untested(self) -> bool {
        SERIES.iter().all(|series| series.latest < self.dot_zero())
    }

    pub(crate) fn is_unsupported(self) -> bool {
        self.series().map_or(!self.is_untested(), |series| !series.is_supported)
    }

    fn dot_zero(self) -> Self {
        Self { patch: 0, ..self }
    }
}

const fn v3(minor: u16, patch: u16) -> EtcdVersion {
    EtcdVersion::new(3, minor, patch)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backport_does_not_cover_the_early_releases_of_the_next_series() {
        for fixed in [v3(5, 37), v3(6, 18), v3(7, 5), v3(8, 0), EtcdVersion::new(4, 0, 0)] {
            assert!(fixed.has(Feature::UserIsolation), "{fixed}");
        }
        for flawed in [v3(3, 99), v3(4, 45), v3(5, 36), v3(6, 0), v3(6, 17), v3(7, 4)] {
            assert!(flawed.lacks(Feature::UserIsolation), "{flawed}");
        }
    }

    #[test]
    fn the_suggested_upgrades_lead_to_the_newest_series_and_etcd_allows_each() {
        let path = std::iter::successors(Some(v3(4, 23)), |release| release.next_release());
        for (old, series) in path.clone().zip(SERIES) {
            assert_eq!(old.dot_zero(), series.upgrade_from.dot_zero());
            assert!(old >= series.upgrade_from && series.latest.has(Feature::UserIsolation));
        }
        assert_eq!(path.last(), SERIES.last().map(|series| series.latest));

        assert_eq!(v3(5, 16).next_release(), v3(5, 0).latest_patch());
        assert_eq!(v3(3, 25).next_release(), None);
    }

    #[test]
    fn the_recommended_release_is_the_latest_of_a_supported_series() {
        let series = RECOMMENDED.series().unwrap();
        assert!(series.is_supported && series.latest == RECOMMENDED);
    }
}
