//! The certificates that the members serve, compared with those in the cluster's folder.

use std::collections::BTreeMap;

use openssl::x509::X509;

use crate::{
    base::units::{TimeStyle, utc_time},
    cluster::MemberName,
    event::words::list,
    logic::{
        connect::Expiry,
        findings::{Diagnosis, Key, found, values},
        status::{NoAnswerKind, Status, node_report::NodeReport},
    },
    pki::{Bundle, pem},
    runtime::engine::{Vault, etcd::identity::ServedChains},
};

/// Has no entry for a member that has presented no certificate.
#[derive(Default)]
pub(crate) struct ServedCertificates(Vec<ServedCertificate>);

struct ServedCertificate {
    member: MemberName,
    /// The earliest expiry in its chain.
    end_unix: i64,
    ca_end_unix: Option<i64>,
    folder: FolderCopy,
    /// The expiry of the folder's certificate, with which this computer connects.
    local_end_unix: Option<i64>,
}

/// How the folder's certificate for a member relates to the one that it serves.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum FolderCopy {
    /// Nothing waits to be installed.
    Same,
    Renewed,
    Older,
    /// The move to a new CA has its own findings, with the order of its steps.
    OtherCa,
}

impl ServedCertificates {
    /// Unless the cluster `is_managed`, its members may well have certificates of their own.
    pub(crate) fn new(
        chains: ServedChains,
        vault: &Vault,
        status: &Status,
        is_managed: bool,
    ) -> Self {
        let mut with_other_ca = status.with_other_ca();
        let mismatched = status
            .members
            .iter()
            .filter(|member| member.fails_with(NoAnswerKind::CertificateMismatch));
        with_other_ca.extend(mismatched.map(|member| member.name.as_str()));

        let is_applied = vault.folder_version().is_applied();
        let compare = |(member, chain): (MemberName, Vec<X509>)| {
            let own = vault.files_for(&member);
            let files = own.or_else(|| vault.node_files().values().next())?;
            let (leaf, intermediates) = chain.split_first()?;
            let local = pem::certificates(files.cert.as_bytes()).ok()?.into_iter().next()?;
            let folder = match FolderCopy::compare(&local, leaf, is_managed, is_applied) {
                _ if own.is_none() => FolderCopy::Same,
                FolderCopy::Same => FolderCopy::Same,
                _ if with_other_ca.contains(&member.as_str()) => FolderCopy::OtherCa,
                folder => folder,
            };

            let cas = pem::certificates(files.ca.as_bytes()).ok()?;
            let bundle = Bundle::of(cas.clone(), leaf.clone(), intermediates.to_vec(), None);
            Some(ServedCertificate {
                member,
                end_unix: bundle.ends()?,
                ca_end_unix: bundle.ca_ends(),
                folder,
                local_end_unix: Bundle::of(cas, local, Vec::new(), None).ends(),
            })
        };
        Self(chains.into_iter().filter_map(compare).collect())
    }

    /// Members that restart after the expiry find no quorum, and then complete no handshake. Only
    /// the files on their nodes show why.
    pub(crate) fn add_expired_files(
        &mut self,
        reports: &BTreeMap<MemberName, NodeReport>,
        vault: &Vault,
        status: &Status,
        now_unix: i64,
    ) {
        let unseen =
            reports.iter().filter(|(node, _)| self.0.iter().all(|served| served.member != **node));
        let chains = unseen.filter_map(|(node, report)| {
            Some((node.clone(), pem::certificates(report.files.certificate.as_bytes()).ok()?))
        });
        let installed = Self::new(chains.collect(), vault, status, true);
        self.0.extend(installed.0.into_iter().filter(|file| file.end_unix < now_unix));
    }

    /// When the first of them expires.
    pub(crate) fn end_unix(&self) -> Option<i64> {
        self.0.iter().map(|served| served.end_unix).min()
    }

    pub(crate) fn awaits_installation(&self) -> bool {
        self.0.iter().any(|served| served.folder == FolderCopy::Renewed)
    }

    /// The members whose certificate was renewed after the folder's.
    pub(crate) fn newer_than_folder(&self) -> Vec<&MemberName> {
        let newer = self.0.iter().filter(|served| served.folder == FolderCopy::Older);
        newer.map(|served| &served.member).collect()
    }

    /// For a folder that is known to be older and unedited, whatever the certificates' dates suggest.
    pub(crate) fn rule_out_local_renewal(&mut self) {
        for served in self.0.iter_mut().filter(|served| served.folder == FolderCopy::Renewed) {
            served.folder = FolderCopy::Older;
        }
    }

    pub(crate) fn findings(&self, now_unix: i64, warning_days: i32) -> Vec<Diagnosis> {
        let is_due = |end_unix| Expiry { end_unix, now_unix }.is_within(warning_days);
        let mut groups: BTreeMap<FolderCopy, Vec<&ServedCertificate>> = BTreeMap::new();
        for served in &self.0 {
            if is_due(served.end_unix)
                || served.folder == FolderCopy::Renewed
                || (served.folder == FolderCopy::Older && served.local_end_unix.is_some_and(is_due))
            {
                groups.entry(served.folder).or_default().push(served);
            }
        }

        let findings = groups.into_iter().filter_map(|(folder, group)| {
            let nodes = list(&group.iter().map(|served| &served.member).collect::<Vec<_>>());
            let expiry =
                Expiry { end_unix: group.iter().map(|served| served.end_unix).min()?, now_unix };
            let ca_end = group.iter().filter_map(|served| served.ca_end_unix).min();
            let report = |key| found(key, None, values!(nodes = nodes, expiry = expiry));
            Some(match (folder, ca_end) {
                (FolderCopy::Same, Some(end)) if is_due(end) => ca_expiry(end, now_unix)?,
                (FolderCopy::Same, _) => report(Key::CERTIFICATE_DATES_SERVED),
                (FolderCopy::OtherCa, _) if expiry.end_unix > now_unix => {
                    report(Key::CERTIFICATE_NOT_INSTALLED_NEW_CA)
                }
                (FolderCopy::Renewed | FolderCopy::OtherCa, _) => {
                    report(Key::CERTIFICATE_NOT_INSTALLED)
                }
                (FolderCopy::Older, _) if is_due(expiry.end_unix) => {
                    report(Key::CERTIFICATE_NOT_INSTALLED_OLDER)
                }
                (FolderCopy::Older, _) => {
                    let end_unix = group.iter().filter_map(|served| served.local_end_unix).min()?;
                    let values = values!(expiry = Expiry { end_unix, now_unix });
                    found(Key::CERTIFICATE_NOT_INSTALLED_OLDER_DUE, None, values)
                }
            })
        });
        findings.map(Diagnosis::look).collect()
    }
}

impl FolderCopy {
    /// If the folder `is_applied`, a later certificate is a renewal even if it expires sooner.
    fn compare(local: &X509, served: &X509, is_managed: bool, is_applied: bool) -> Self {
        // Installers issue a member's certificates for peers and for clients on the same day.
        let lasts_longer = served.not_after().diff(local.not_after()).is_ok_and(|gap| gap.days > 0);
        let is_newer = local.not_before() > served.not_before();
        if local == served || !(is_managed || (lasts_longer && is_newer)) {
            Self::Same
        } else if local.not_before() < served.not_before()
            && (is_applied || local.not_after() < served.not_after())
        {
            Self::Older
        } else {
            Self::Renewed
        }
    }
}

fn ca_expiry(end_unix: i64, now_unix: i64) -> Option<Diagnosis> {
    let day = utc_time(jiff::Timestamp::from_second(end_unix).ok()?, TimeStyle::IsoDay);
    let key = if end_unix < now_unix { Key::CA_EXPIRED } else { Key::CA_EXPIRES };
    Some(found(key, None, values!(day = day)))
}
