//! Replaces a cluster's CA, and every certificate that it has signed.

use std::{io, path::Path};

use super::{
    ca_key,
    renewal::{DAY_SECS, Renewal, RenewalError},
};
use crate::{
    app::cluster_file::LoadedCluster,
    pki::{
        Authority, BadAuthority, Validity, files,
        inspect::SOON,
        missing::{OldCertificates, Wanted},
        sort::Serves,
        trust,
    },
    runtime::history::cluster_lock,
};

/// Whether a CA of quorate's own has expired or is postdated, so that only a new one can renew anything.
pub(crate) fn is_needed(loaded: &LoadedCluster) -> bool {
    let now = jiff::Timestamp::now().as_second();
    let cas = [&loaded.cluster.tls.ca].into_iter().chain(&loaded.cluster.etcd.client_ca);
    cas.into_iter().any(|ca| has_expired(ca, now)) || is_postdated(loaded, now)
}

/// Whether the members' CA is not valid yet. If a cluster was set up with it, this computer's clock
/// is wrong instead.
fn is_postdated(loaded: &LoadedCluster, now_unix: i64) -> bool {
    if loaded.practice || cluster_lock::lock_path(&loaded.file).exists() {
        return false;
    }
    let tls = &loaded.cluster.tls;
    let bundle = loaded.cluster.members.first().and_then(|m| files::read_bundle(tls, m).ok());
    bundle.and_then(|bundle| bundle.ca_begins()).is_some_and(|begins| begins > now_unix)
        && Authority::read(&tls.ca, now_unix).is_ok()
}

/// Issues all certificates again, with their old names. The members get a new CA if
/// `replaces_members_ca` is set, and so do the clients unless their CA is a company's. Any CA that
/// has expired, or soon will, is replaced too.
pub(crate) fn issue(
    loaded: &LoadedCluster,
    validity: Validity,
    replaces_members_ca: bool,
) -> Result<Renewal, RenewalError> {
    super::renewal::require_own_files(loaded)?;
    let ca = &*loaded.cluster.tls.ca;
    let client_ca = loaded.cluster.etcd.client_ca.as_deref();
    let folder = ca.parent().unwrap_or(Path::new("."));
    let wanted = Wanted { cluster: &loaded.cluster, client_ca, folder, new_ca: false };
    let now = jiff::Timestamp::now().as_second();

    let is_due = |path: &Path| {
        let is_replaceable =
            || path == ca || ca_key::is_own(path) || Authority::read(path, now).is_ok();
        (replaces_members_ca && is_replaceable())
            || has_expired(path, now + i64::from(SOON) * DAY_SECS)
            || (path == ca && is_postdated(loaded, now))
    };
    let [mut old, _] = wanted.there().ok_or(RenewalError::OtherFolder)?;
    old.extend([ca].into_iter().chain(client_ca).filter(|ca| is_due(ca)).map(Path::to_owned));

    // The loss of the clients' key must not cost the members their company's CA.
    let is_only_for_clients = replaces_members_ca
        && client_ca.is_some_and(|ca| ca_key::is_own(ca) && ca_key::is_missing(ca))
        && !ca_key::is_own(ca)
        && ca_key::is_missing(ca);
    if is_only_for_clients {
        let tls = &loaded.cluster.tls;
        let members = &loaded.cluster.members;
        old.retain(|path| path != ca && members.iter().all(|m| tls.cert_of(&m.name) != *path));
    }

    let issued = wanted.reissue(
        &OldCertificates::read(&old),
        &|member| loaded.cluster.certificate_names(member),
        now,
        validity,
    )?;
    Ok(Renewal::of(folder, issued.set))
}

/// Notes the clients' present CA in `cluster.lock`, if its certificates were issued from another
/// folder. The run that applies the new CA then keeps accepting this one.
pub(super) fn keep_for_unknown_clients(loaded: &LoadedCluster) -> io::Result<()> {
    let ca = loaded.cluster.etcd.client_ca.as_ref().unwrap_or(&loaded.cluster.tls.ca);
    let Some(mut lock) = cluster_lock::read(&loaded.file)? else { return Ok(()) };
    let knows_all_clients = !lock.has_unknown_clients && !ca_key::is_missing(ca);
    // A CA that is noted already is the one in use: its successor has not been applied.
    if knows_all_clients || !lock.former_cas.is_empty() || !ca.exists() {
        return Ok(());
    }

    lock.former_cas = trust::unexpired_cas(&files::read(ca)?, jiff::Timestamp::now().as_second());
    cluster_lock::write(&loaded.file, Some(&lock))
}

/// Like [`keep_for_unknown_clients`], before a company's files arrive. Their CA's key is always
/// missing, so only an import is a sign of unknown clients.
pub(crate) fn keep_if_imported(loaded: &LoadedCluster, new_files: &Serves) -> io::Result<()> {
    // After a mere renewal, the note would stay, and put this CA into a later `client_ca` file.
    if files::read(&loaded.cluster.tls.ca).is_ok_and(|ca| new_files.keeps_cas(&ca)) {
        return Ok(());
    }

    if cluster_lock::read(&loaded.file)?.is_some_and(|lock| lock.has_unknown_clients) {
        keep_for_unknown_clients(loaded)?;
    }
    Ok(())
}

fn has_expired(ca: &Path, now_unix: i64) -> bool {
    matches!(Authority::read(ca, now_unix), Err(BadAuthority::Expired(_)))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::{
        app::{certificates::are_usable, cluster_file},
        pki::{Pairs, issue_for},
    };

    #[test]
    fn a_lost_client_ca_is_replaced_and_a_companys_ca_stays() {
        for is_company in [false, true] {
            let dir = tempfile::tempdir().unwrap();
            let path = |name| dir.path().join(name);
            let text = include_str!("../../../assets/cluster.toml")
                .replace("\n[tls]\n", "\n[tls]\nclient_ca = 'client-ca.pem'\n");
            let loaded = cluster_file::parse(&path("cluster.toml"), &text).unwrap();
            if is_company {
                let company = Authority::new("Company Root", 0, 36_500).unwrap();
                fs::write(path("ca.pem"), company.cert_pem().unwrap()).unwrap();
                fs::write(path("ca-key.pem"), company.key_pem().unwrap().reveal()).unwrap();
            }
            crate::app::certificates::issue(&loaded, dir.path(), Validity::Days(365), false)
                .unwrap();
            fs::remove_file(path("ca-key.pem")).unwrap();
            fs::remove_file(path("client-ca-key.pem")).unwrap();

            let written =
                issue(&loaded, Validity::Days(365), true).unwrap().write().unwrap().written;
            assert!(written.contains(&path("client-ca-key.pem")));
            assert_eq!(written.contains(&path("ca.pem")), !is_company);
            assert!(are_usable(&loaded.cluster.tls, &loaded.cluster.members[0]));
        }
    }

    #[test]
    fn a_postdated_ca_is_replaced_unless_a_cluster_has_it() {
        let dir = tempfile::tempdir().unwrap();
        let text = include_str!("../../../assets/cluster.toml");
        let loaded = cluster_file::parse(&dir.path().join("cluster.toml"), text).unwrap();
        let tomorrow = jiff::Timestamp::now().as_second() + DAY_SECS;
        let set = issue_for(&loaded.cluster, Pairs::Shared, tomorrow, 365).unwrap();
        set.write_set(dir.path()).unwrap();

        let lock = cluster_lock::lock_path(&loaded.file);
        fs::write(&lock, "").unwrap();
        assert!(!is_needed(&loaded));

        fs::remove_file(lock).unwrap();
        assert!(is_needed(&loaded));
        issue(&loaded, Validity::Days(365), false).unwrap().write().unwrap();
        assert!(are_usable(&loaded.cluster.tls, &loaded.cluster.members[0]));
    }

    #[test]
    fn an_expired_ca_is_replaced_with_all_its_certificates_and_the_old_files_stay() {
        let dir = tempfile::tempdir().unwrap();
        let text = include_str!("../../../assets/cluster.toml");
        let loaded = cluster_file::parse(&dir.path().join("cluster.toml"), text).unwrap();
        let long_ago = jiff::Timestamp::now().as_second() - 20 * 365 * DAY_SECS;
        let set = issue_for(&loaded.cluster, Pairs::Shared, long_ago, 365).unwrap();
        set.write_set(dir.path()).unwrap();
        let tls = &loaded.cluster.tls;
        let member = &loaded.cluster.members[0];
        let old_ca = fs::read(&tls.ca).unwrap();
        assert!(is_needed(&loaded) && !are_usable(tls, member));

        let files = issue(&loaded, Validity::Days(365), false).unwrap().write().unwrap();
        assert!(!is_needed(&loaded) && are_usable(tls, member));
        assert!(files.moved_aside().iter().any(|old| fs::read(old).unwrap() == old_ca));

        let second_ca = fs::read(&tls.ca).unwrap();
        issue(&loaded, Validity::Days(365), true).unwrap().write().unwrap();
        assert!(are_usable(tls, member) && fs::read(&tls.ca).unwrap() != second_ca);
    }
}
