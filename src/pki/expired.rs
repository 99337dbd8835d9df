//! Issues an expired certificate for practice.

use super::{
    Authority, BadAuthority, IssueError,
    ca::unreadable,
    files::read,
    pem::{self, BadPem},
    set::subject,
};
use crate::cluster::{Cluster, Member};

const VALIDITY_DAYS: u32 = 365;

/// Reissues the member's certificate for the same key, with an expiry of one minute ago.
///
/// # Errors
/// If the CA's key is not on this computer, or the member's certificate cannot be read.
pub fn expired_certificate(
    cluster: &Cluster,
    member: &Member,
    now_unix: i64,
) -> Result<String, BadAuthority> {
    let ca = Authority::read(&cluster.tls.ca, now_unix)?;
    let path = cluster.tls.cert_of(&member.name);
    let text = read(&path).map_err(|source| unreadable(path.clone(), source))?;
    let pem_error = |source: BadPem| BadAuthority::Pem { path: path.clone(), source };
    let certificates = pem::certificates(&text).map_err(pem_error)?;
    let leaf =
        certificates.first().ok_or_else(|| pem_error(BadPem::Damaged { wanted: "certificate" }))?;
    let issued_at = now_unix - 60 - i64::from(VALIDITY_DAYS) * 24 * 60 * 60;
    let names = subject(member.name.as_str(), &[member]);
    let key = leaf.public_key().map_err(IssueError::from)?;
    let pem = ca.issue_for_key(&names, &key, issued_at, VALIDITY_DAYS)?;
    Ok(String::from_utf8_lossy(&pem).into_owned())
}

#[cfg(test)]
mod tests {
    use openssl::{asn1::Asn1Time, x509::X509};

    use super::*;
    use crate::{
        cluster::{TlsPaths, file::tests::lab},
        pki::{Pairs, issue_for},
    };

    #[test]
    fn the_certificate_is_expired_and_keeps_its_key() {
        let now = 1_795_000_000;
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = lab();
        issue_for(&cluster, Pairs::Shared, now, 365).unwrap().write_set(dir.path()).unwrap();
        let [ca, cert, key] =
            ["ca.pem", "kubernetes.pem", "kubernetes-key.pem"].map(|name| dir.path().join(name));
        cluster.tls = TlsPaths { ca, cert, key };
        let member = &cluster.members[0];
        let old = X509::from_pem(&std::fs::read(&cluster.tls.cert).unwrap()).unwrap();
        let pem = expired_certificate(&cluster, member, now).unwrap();
        let new = X509::from_pem(pem.as_bytes()).unwrap();
        assert!(new.public_key().unwrap().public_eq(&old.public_key().unwrap()));
        assert_eq!(*new.not_after(), *Asn1Time::from_unix(now - 60).unwrap());
    }
}
