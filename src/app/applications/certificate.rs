//! Chooses an application's certificate and CAs by what the members accept now.
//!
//! During a change of CA, that takes two runs. The first adds the new CA to those that the
//! application trusts. The second, after `up`, replaces its certificate. An application without a
//! record takes the same way, from the CA on the nodes.

use std::path::{Path, PathBuf};

use super::{ApplicationError, Request, client_statuses, proof::Tester};
use crate::{
    app::{Error, FailedTo, Result, certificates::ca_key, cluster_file::LoadedCluster},
    cluster::Secret,
    logic::connect::{
        Client, ClientAccess, ClientKey, Connection, Expiry,
        client_status::ClientStatus,
        follow_up::FollowUp,
        outcome::{Certificate, CertificateChange, Proof},
        settings::CA_FILE,
    },
    pki::{
        self, BadAuthority, Set,
        credentials::{self, Credentials, Origin, read_pair},
        files,
        inspect::SOON,
        pem, trust,
    },
    runtime::engine::etcd::RequestError,
};

/// An application's TLS files, and what is recorded and said about them. The default has none.
#[derive(Default)]
pub(super) struct Certified {
    pub set: Set,
    pub certificate: Option<Certificate>,
    pub way_in: ClientAccess,
    pub follow_ups: Vec<FollowUp>,
    /// The application keeps a key that is not on this computer.
    pub lacks_pair: bool,
}

/// Writes nothing. `before` is the client's last record.
pub(super) fn get(
    tester: &Tester<'_>,
    request: &Request<'_>,
    folder: &Path,
    before: Option<&Connection>,
    now_unix: i64,
) -> Result<(Certified, Option<Proof>)> {
    let loaded = tester.loaded;
    let statuses = client_statuses(loaded).map_err(ApplicationError::UnreadableList)?;
    let status = statuses.iter().find(|status| status.client == request.client);
    let is_own_folder = before.is_some_and(|before| before.folder == folder);

    let attempt = obtain(loaded, request, folder, is_own_folder, now_unix).and_then(|new| {
        let proof = tester.test_certificate(&new.ca, &new.pair)?;
        Ok((new, proof))
    });

    match attempt {
        Ok((new, proof)) => {
            let mut certified = from_file_ca(loaded, request, new, folder, is_own_folder)?;
            certified.follow_ups.extend(new_ca_follow_up(status, proof.is_some()));
            Ok((certified, proof))
        }
        Err(error) => keep_old(tester, request, folder, before, status, &error, now_unix)
            .ok_or_else(|| explain_failure(tester, error)),
    }
}

/// Like [`get`], but asks the members only if this computer has no certificate to offer.
pub(super) fn preview(
    tester: &Tester<'_>,
    request: &Request<'_>,
    folder: &Path,
    before: Option<&Connection>,
) -> Result<ClientKey> {
    let now_unix = jiff::Timestamp::now().as_second();
    let is_own_folder = before.is_some_and(|before| before.folder == folder);
    if obtain(tester.loaded, request, folder, is_own_folder, now_unix).is_ok() {
        return Ok(ClientKey::Own);
    }

    match get(tester, request, folder, before, now_unix) {
        Ok(_) => Ok(ClientKey::Own),
        Err(Error::Application(ApplicationError::NoCertificate {
            members_pair: Some(pair),
            ..
        })) => {
            let [certificate, _] = *pair;
            Ok(ClientKey::Members { certificate })
        }
        Err(error) => Err(error),
    }
}

/// What is left to do for an application that has got a certificate from a new CA.
fn new_ca_follow_up(status: Option<&ClientStatus>, is_tested: bool) -> Option<FollowUp> {
    let status = status?;
    if !is_tested && (status.needs_new_ca() || status.is_moving()) {
        Some(FollowUp::UntestedNewCa)
    } else if status.is_moving() {
        Some(FollowUp::LeftOldCa)
    } else {
        None
    }
}

/// Falls back to the application's old certificate, after a new one has failed with `error`.
fn keep_old(
    tester: &Tester<'_>,
    request: &Request<'_>,
    folder: &Path,
    before: Option<&Connection>,
    status: Option<&ClientStatus>,
    error: &Error,
    now_unix: i64,
) -> Option<(Certified, Option<Proof>)> {
    let needs_new_ca = status.is_some_and(ClientStatus::needs_new_ca);
    let is_changing_ca = needs_new_ca || status.is_some_and(ClientStatus::is_moving);

    let is_refused = is_refusal(error);
    let issue_error = match error {
        Error::Application(ApplicationError::NoCertificate { error, .. }) => Some(&**error),
        _ => None,
    };
    let lacks_ca_key = matches!(issue_error, Some(BadAuthority::NoKey { .. }));

    match before.filter(|before| before.way_in.issuer.is_some()) {
        _ if request.renews => None,
        Some(before) if lacks_ca_key && before.folder == folder && !is_changing_ca => {
            unchanged(before, now_unix).map(|certified| (certified, None))
        }
        _ if tester.is_offline() => None,
        Some(before) if is_refused && is_changing_ca => {
            with_both_cas(tester, before, folder, now_unix)
        }
        // Trusting the new CA does not need its key.
        Some(before) if issue_error.is_some() && needs_new_ca => {
            with_both_cas(tester, before, folder, now_unix)
        }
        None if is_refused || issue_error.is_some() => {
            let assumed = Connection {
                client: request.client.clone(),
                folder: folder.to_owned(),
                install_dir: None,
                expires_unix: None,
                way_in: tester.old_access()?,
            };
            with_both_cas(tester, &assumed, folder, now_unix)
        }
        _ => None,
    }
}

/// Replaces a failed test with its cause, if that is an outdated copy of the cluster's folder.
fn explain_failure(tester: &Tester<'_>, error: Error) -> Error {
    match &error {
        Error::Application(ApplicationError::NotServed { failures, .. })
            if tester.is_behind(failures) =>
        {
            ApplicationError::OlderFolder.into()
        }
        _ => error,
    }
}

/// Whether a member has answered the test, but not accepted its certificates.
fn is_refusal(error: &Error) -> bool {
    let Error::Application(ApplicationError::NotServed { failures, .. }) = error else {
        return false;
    };
    // In TLS 1.3, a member's reset can overtake its alert, and then no reason arrives.
    failures.iter().any(|(_, error)| {
        matches!(
            error,
            RequestError::Certificate { .. }
                | RequestError::Http { .. }
                | RequestError::Unusable(_)
        )
    })
}

/// Keeps the installed certificate, so that a clone without keys can update the settings. `None` if
/// the certificate is due, or is used on this computer.
fn unchanged(before: &Connection, now_unix: i64) -> Option<Certified> {
    let expiry = Expiry { end_unix: before.expires_unix?, now_unix };
    if expiry.is_within(SOON) || before.client.profile().runs_on_this_computer() {
        return None;
    }

    // The user may have appended a root CA to an existing file.
    let mut set = Set::default();
    if !before.folder.join(CA_FILE).exists() {
        let bundle: String = before.way_in.trusted_cas.iter().map(String::as_str).collect();
        set = set.with(CA_FILE, bundle);
    }
    Some(Certified {
        set,
        certificate: Some(kept(expiry.end_unix, None)),
        way_in: before.way_in.clone(),
        follow_ups: Vec::new(),
        lacks_pair: true,
    })
}

fn kept(end_unix: i64, user: Option<String>) -> Certificate {
    Certificate {
        change: CertificateChange::Kept,
        end_unix,
        is_due: false,
        user,
        is_members: false,
    }
}

fn from_file_ca(
    loaded: &LoadedCluster,
    request: &Request<'_>,
    mut new: Credentials,
    folder: &Path,
    is_own_folder: bool,
) -> Result<Certified> {
    let signer = loaded.cluster.etcd.client_ca.as_ref().unwrap_or(&loaded.cluster.tls.ca);
    let accepted = files::read(signer).failed_to(format!("read {}", signer.display()))?;
    let way_in = ClientAccess {
        trusted_cas: trust::cas(&new.ca),
        issuer: trust::signers(&accepted, &new.pair.cert_pem).pop_first(),
        ..ClientAccess::default()
    };

    let follow_ups = Vec::from_iter(add_roots(&request.client, &mut new.ca, folder));

    let change = match new.origin {
        Origin::New if !is_own_folder => CertificateChange::Issued,
        Origin::New | Origin::Renewed => CertificateChange::Renewed,
        Origin::Kept => CertificateChange::Kept,
    };
    let certificate = Some(Certificate {
        change,
        end_unix: new.end_unix,
        is_due: new.is_due,
        user: new.common_name(),
        is_members: is_members_key(loaded, &new.pair.key_pem),
    });
    let set = new.into_set(request.client.file_stem());
    Ok(Certified { set, certificate, way_in, follow_ups, lacks_pair: false })
}

/// If the client needs root CAs, keeps those that the user has appended to its file in `folder`.
fn add_roots(client: &Client, bundle: &mut Vec<u8>, folder: &Path) -> Option<FollowUp> {
    if !client.profile().needs_root_ca {
        return None;
    }
    let earlier = files::read(&folder.join(CA_FILE)).unwrap_or_default();
    let (complete, missing) = trust::with_roots(bundle, &earlier);
    *bundle = complete;
    missing.map(|root| FollowUp::MissingRoot { root })
}

/// Keeps the old certificate, and trusts the new CA too. `None` if the members refuse that too.
fn with_both_cas(
    tester: &Tester<'_>,
    before: &Connection,
    folder: &Path,
    now_unix: i64,
) -> Option<(Certified, Option<Proof>)> {
    if before.expires_unix.is_some_and(|end| end <= now_unix) {
        return None;
    }

    let issuer = Some(before.way_in.issuer.clone()?);
    let mut trusted_cas = trust::cas(&files::read(&tester.loaded.cluster.tls.ca).ok()?);
    trusted_cas.extend(before.way_in.trusted_cas.iter().flat_map(|ca| trust::cas(ca.as_bytes())));
    let mut bundle: Vec<_> = trusted_cas.iter().flat_map(|ca| ca.bytes()).collect();
    let mut follow_ups = vec![FollowUp::TrustsBothCas];
    follow_ups.extend(add_roots(&before.client, &mut bundle, folder));

    let stem = before.client.file_stem();
    // After its files are installed, the folder may have been deleted.
    let pair = read_pair(&["crt", "key"].map(|end| before.folder.join(format!("{stem}.{end}"))));
    // A pull brings a colleague's new certificate without its key.
    let pair = pair.filter(|pair| pem::is_key_of(&pair.key_pem, &pair.cert_pem));
    let lacks_pair = pair.is_none();

    let mut set = Set::default().with(CA_FILE, bundle.clone());
    let mut proof = None;
    let mut user = None;
    if let Some(pair) = pair {
        proof = tester.test_certificate(&bundle, &pair).ok()?;
        user = credentials::common_name(&pair);
        if folder != before.folder {
            set = set.with(&format!("{stem}.crt"), pair.cert_pem);
            set = set.with_key(&format!("{stem}.key"), pair.key_pem);
        }
    }

    let certified = Certified {
        set,
        certificate: before.expires_unix.map(|end_unix| kept(end_unix, user)),
        way_in: ClientAccess { trusted_cas, issuer, keeps_issuer: true, ..ClientAccess::default() },
        follow_ups,
        lacks_pair,
    };
    Some((certified, proof))
}

fn obtain(
    loaded: &LoadedCluster,
    request: &Request<'_>,
    folder: &Path,
    is_own_folder: bool,
    now_unix: i64,
) -> Result<Credentials> {
    let client = &request.client;
    let is_api_server = client.profile().can_use_api_server_pair && client.name.is_none();
    let renewal = match (request.renews, is_own_folder) {
        (true, _) => credentials::Renewal::Always,
        (_, true) => credentials::Renewal::WhenDueOrUnusable,
        _ => credentials::Renewal::WhenDue,
    };
    let wanted = credentials::Request {
        ca: &loaded.cluster.tls.ca,
        client_ca: loaded.cluster.etcd.client_ca.as_deref(),
        folder,
        stem: client.file_stem(),
        common_name: client.common_name(),
        spare: is_api_server.then(|| pki::client::Client::ApiServer.pair(&loaded.cluster)),
        renewal,
        now_unix,
        validity: request.validity,
    };

    let error = match wanted.obtain() {
        Ok(credentials) => return Ok(credentials),
        Err(error) => error,
    };

    // quorate's own CA has its key somewhere, and the advice is to fetch it. In a lab, the teacher
    // may have that key.
    let has_no_issuer = matches!(&error, BadAuthority::NoKey { ca, .. } if loaded.cluster.purpose.is_lab() || !ca_key::is_own(ca));
    let members_pair = members_pair(loaded).filter(|_| has_no_issuer);
    let shared = credentials::Request { spare: members_pair.clone(), ..wanted }.obtain().ok();
    match shared {
        Some(credentials) if request.may_share_key => Ok(credentials),
        _ => Err(ApplicationError::NoCertificate {
            client: client.clone(),
            folder: folder.to_owned(),
            error: Box::new(error),
            cluster: loaded.argument(),
            members_pair: shared.and(members_pair).map(Box::new),
        }
        .into()),
    }
}

fn is_members_key(loaded: &LoadedCluster, key: &Secret) -> bool {
    let mut members = loaded.cluster.members.iter();
    members.any(|member| {
        let certificate = files::read(&loaded.cluster.tls.cert_of(&member.name));
        certificate.is_ok_and(|certificate| pem::is_key_of(key, &certificate))
    })
}

fn members_pair(loaded: &LoadedCluster) -> Option<[PathBuf; 2]> {
    let (tls, member) = (&loaded.cluster.tls, loaded.cluster.members.first()?);
    Some([tls.cert_of(&member.name), tls.key_of(&member.name)])
}
