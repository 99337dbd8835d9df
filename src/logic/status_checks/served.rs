//! The certificates that the members serve, compared with those in the cluster's folder.

use std::collections::BTreeMap;

use crate::{
    base::{
        units::{TimeStyle, utc_time},
        words::list,
    },
    cluster::MemberName,
    logic::{
        connect::Expiry,
        findings::{Diagnosis, Key, values, warning},
    },
};

/// Has no entry for a member that has presented no certificate.
#[derive(Clone, Debug, Default)]
pub struct ServedCertificates(pub Vec<ServedCertificate>);

#[derive(Clone, Debug)]
pub struct ServedCertificate {
    pub member: MemberName,
    /// The earliest expiry in its chain.
    pub end_unix: i64,
    pub ca_end_unix: Option<i64>,
    pub folder: FolderCopy,
    /// The expiry of the folder's certificate, with which this computer connects.
    pub local_end_unix: Option<i64>,
}

/// How the folder's certificate for a member relates to the one that it serves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FolderCopy {
    /// Nothing waits to be installed.
    Same,
    Renewed,
    Older,
    /// The move to a new CA has its own findings, with the order of its steps.
    OtherCa,
}

impl ServedCertificates {
    /// When the first of them expires.
    pub fn end_unix(&self) -> Option<i64> {
        self.0.iter().map(|served| served.end_unix).min()
    }

    pub fn awaits_installation(&self) -> bool {
        self.0.iter().any(|served| served.folder == FolderCopy::Renewed)
    }

    /// The members whose certificate was renewed after the folder's.
    pub(super) fn newer_than_folder(&self) -> Vec<&MemberName> {
        let newer = self.0.iter().filter(|served| served.folder == FolderCopy::Older);
        newer.map(|served| &served.member).collect()
    }

    /// Whether a member has a newer certificate than the folder, and either of the two expires soon.
    pub(super) fn is_older_copy_due(&self, now_unix: i64, warning_days: i32) -> bool {
        let newer = self.0.iter().filter(|served| served.folder == FolderCopy::Older);
        let mut ends =
            newer.flat_map(|served| served.local_end_unix.into_iter().chain([served.end_unix]));
        ends.any(|end_unix| Expiry { end_unix, now_unix }.is_within(warning_days))
    }

    /// For a folder that is known to be older and unedited, whatever the certificates' dates suggest.
    pub(super) fn rule_out_local_renewal(&mut self) {
        for served in self.0.iter_mut().filter(|served| served.folder == FolderCopy::Renewed) {
            served.folder = FolderCopy::Older;
        }
    }

    pub(super) fn findings(&self, now_unix: i64, warning_days: i32) -> Vec<Diagnosis> {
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
            let report = |key| warning(key, None, values!(nodes = nodes, expiry = expiry));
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
                    warning(Key::CERTIFICATE_NOT_INSTALLED_OLDER_DUE, None, values)
                }
            })
        });
        findings.collect()
    }
}

fn ca_expiry(end_unix: i64, now_unix: i64) -> Option<Diagnosis> {
    let day = utc_time(jiff::Timestamp::from_second(end_unix).ok()?, TimeStyle::IsoDay);
    let key = if end_unix < now_unix { Key::CA_EXPIRED } else { Key::CA_EXPIRES };
    Some(warning(key, None, values!(day = day)))
}
