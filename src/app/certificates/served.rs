//! Reads the certificates that the members serve, and compares them with the cluster's folder.

use std::collections::BTreeMap;

use openssl::x509::X509;

use crate::{
    cluster::MemberName,
    logic::{
        status::{NoAnswerKind, Status},
        status_checks::{
            node_report::NodeReport,
            served::{FolderCopy, ServedCertificate, ServedCertificates},
        },
    },
    pki::{Bundle, pem},
    runtime::engine::{Vault, etcd::identity::ServedChains},
};

/// Unless the cluster `is_managed`, its members may well have certificates of their own.
pub(crate) fn read(
    chains: ServedChains,
    vault: &Vault,
    status: &Status,
    is_managed: bool,
) -> ServedCertificates {
    let mut with_other_ca = status.with_other_ca();
    let mismatched =
        status.members.iter().filter(|member| member.fails_with(NoAnswerKind::CertificateMismatch));
    with_other_ca.extend(mismatched.map(|member| member.name.as_str()));

    let is_applied = vault.folder_version().is_applied();
    let compare = |(member, chain): (MemberName, Vec<X509>)| {
        let own = vault.files_for(&member);
        let files = own.or_else(|| vault.node_files().values().next())?;
        let (leaf, intermediates) = chain.split_first()?;
        let local = pem::certificates(files.cert.as_bytes()).ok()?.into_iter().next()?;
        let folder = match folder_copy(&local, leaf, is_managed, is_applied) {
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
            // Without its key, this computer does not connect with the folder's certificate.
            local_end_unix: Bundle::of(cas, local, Vec::new(), None)
                .ends()
                .filter(|_| !vault.lacks_members_keys()),
        })
    };
    ServedCertificates(chains.into_iter().filter_map(compare).collect())
}

/// Members that restart after the expiry find no quorum, and then complete no handshake. Only
/// the files on their nodes show why.
pub(crate) fn add_expired_files(
    served: &mut ServedCertificates,
    reports: &BTreeMap<MemberName, NodeReport>,
    vault: &Vault,
    status: &Status,
    now_unix: i64,
) {
    let unseen =
        reports.iter().filter(|(node, _)| served.0.iter().all(|seen| seen.member != **node));
    let chains = unseen.filter_map(|(node, report)| {
        Some((node.clone(), pem::certificates(report.files.certificate.as_bytes()).ok()?))
    });
    let installed = read(chains.collect(), vault, status, true);
    served.0.extend(installed.0.into_iter().filter(|file| file.end_unix < now_unix));
}

/// If the folder `is_applied`, a later certificate is a renewal even if it expires sooner.
fn folder_copy(local: &X509, served: &X509, is_managed: bool, is_applied: bool) -> FolderCopy {
    // Installers issue a member's certificates for peers and for clients on the same day.
    let lasts_longer = served.not_after().diff(local.not_after()).is_ok_and(|gap| gap.days > 0);
    let is_newer = local.not_before() > served.not_before();
    if local == served || !(is_managed || (lasts_longer && is_newer)) {
        FolderCopy::Same
    } else if local.not_before() < served.not_before()
        && (is_applied || local.not_after() <= served.not_after())
    {
        FolderCopy::Older
    } else {
        FolderCopy::Renewed
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pki::{Authority, Validity};

    #[test]
    fn of_two_certificates_that_end_with_their_ca_the_later_one_is_the_renewal() {
        let ca = Authority::new("Lab CA", 0, 3650).unwrap();
        let [old, new] = [1000, 2000].map(|now| {
            let pair = ca.issue_client("n1", now, Validity::default()).unwrap();
            X509::from_pem(&pair.cert_pem).unwrap()
        });
        assert_eq!(folder_copy(&old, &new, true, false), FolderCopy::Older);
        assert_eq!(folder_copy(&new, &old, true, false), FolderCopy::Renewed);
    }
}
