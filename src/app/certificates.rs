//! Issues, renews, inspects and requests a cluster's certificates on this computer.

pub(crate) mod ca_key;
pub(crate) mod client_ca;
pub mod client_expiry;
pub mod folder_scan;
pub(crate) mod from_nodes;
pub mod new_ca;
pub mod renewal;
pub mod root_user;
pub(crate) mod served;
pub mod sorting;

use std::{
    fs,
    net::IpAddr,
    path::{Path, PathBuf},
};

use jiff::Timestamp;

use self::{
    folder_scan::{UnreadableFolder, next_request_dir},
    renewal::{DAY_SECS, RenewalError},
};
use super::{Exit, FailedTo, Result, cluster_file::LoadedCluster, keys::ignore, lock_file};
use crate::{
    base::{file_set, input_file::real_path, words::count},
    cluster::{Member, TlsPaths, defaults::CLIENT_CA_FILE, extra_name::ExtraName, url::Url},
    logic::findings::{Key, found, values},
    pki::{
        BadAuthority, BadFiles, Check, Need, Requirement, Set, Validity, Verdict, WriteError,
        extra_names, files, gitignore,
        inspect::SOON,
        inspect_files,
        missing::{Issued, OldCertificates, Wanted},
        request::request_with_names,
        trust,
    },
};

#[derive(Debug, thiserror::Error)]
pub(crate) enum CertificateError {
    #[error("failed to issue the certificates: {error}{}", issue_advice(error, cluster))]
    Issue { error: Box<BadAuthority>, cluster: String },
    #[error(
        "failed to issue the certificate: {error}. Put it there, or ask whoever has it for a client \
         certificate with the common name root, and save the pair as {} and {}",
        paths[0].display(),
        paths[1].display()
    )]
    NoKeyForRootUser { error: Box<BadAuthority>, paths: [PathBuf; 2] },
    #[error("failed to write the certificates: {0}; nothing was changed")]
    Replace(RenewalError),
    #[error(
        "failed to renew the certificates: {error}; nothing was changed{}",
        renew_advice(error, cluster)
    )]
    Renew { error: RenewalError, cluster: String },
    #[error("failed to read the certificates: {0}")]
    Read(BadFiles),
    #[error(transparent)]
    Write(WriteError),
    #[error(transparent)]
    Folder(#[from] UnreadableFolder),
    #[error("there are already a hundred folders with requests; delete old ones")]
    TooManyRequests,
}

impl CertificateError {
    pub(super) fn issue(loaded: &LoadedCluster, error: BadAuthority) -> Self {
        Self::Issue { error: Box::new(error), cluster: loaded.argument() }
    }

    pub(super) fn exit(&self) -> Exit {
        match self {
            Self::Issue { .. }
            | Self::NoKeyForRootUser { .. }
            | Self::Replace(_)
            | Self::Renew { .. }
            | Self::Write(_) => Exit::Refused,
            Self::Read(_) | Self::Folder(_) | Self::TooManyRequests => Exit::Usage,
        }
    }
}

pub(super) fn renew_advice(error: &RenewalError, cluster: &str) -> String {
    match error {
        RenewalError::Authority(error) => issue_advice(error, cluster),
        _ => String::new(),
    }
}

fn issue_advice(error: &BadAuthority, cluster: &str) -> String {
    match error {
        BadAuthority::NoKey { ca, .. } => ca_key::advice(ca, cluster),
        _ => String::new(),
    }
}

pub(crate) struct IssuedFiles {
    pub written: Vec<PathBuf>,
    /// The file names of the new CA keys, which the user has to keep safe.
    pub ca_keys: Vec<String>,
    /// The clients have a CA that the cluster file does not name yet.
    pub has_new_client_ca: bool,
}

/// Creates the certificates that are missing in `into`, and a CA if there is none.
pub(crate) fn issue(
    loaded: &LoadedCluster,
    into: &Path,
    validity: Validity,
    new_ca: bool,
) -> Result<IssuedFiles> {
    fs::create_dir_all(into).failed_to(format!("create {}", into.display()))?;
    let folder = real_path(into);
    file_set::finish(&folder);
    let now = Timestamp::now().as_second();

    let ca = &loaded.cluster.tls.ca;
    // A company CA also signs unrelated certificates, so give clients a dedicated CA.
    let is_company_ca = !loaded.cluster.etcd.names_client_ca()
        && !new_ca
        && ca_key::is_missing(ca)
        && !ca_key::is_own(ca);
    let new_client_ca = is_company_ca.then(|| ca.with_file_name(CLIENT_CA_FILE));
    let client_ca = new_client_ca.as_deref().or(loaded.cluster.etcd.client_ca.as_deref());

    let wanted = Wanted { cluster: &loaded.cluster, client_ca, folder: &folder, new_ca };
    let old = pairs_before_client_ca(loaded, &wanted);
    let issued = wanted.reissue(&OldCertificates::read(&old), &member_names(loaded), now, validity);
    let Issued { set, ca_keys } = issued.map_err(|error| CertificateError::issue(loaded, error))?;

    if !old.is_empty() {
        let written = replace_with(set, into)?;
        return Ok(IssuedFiles { written, ca_keys, has_new_client_ca: false });
    }
    let written = write_with_subfolders(loaded, &set, into)?;
    Ok(IssuedFiles { written, ca_keys, has_new_client_ca: is_company_ca })
}

/// The names for new members' certificates: those from the file, and in a cluster's first ones also
/// the host names under which the members advertise themselves.
pub(super) fn member_names(loaded: &LoadedCluster) -> impl Fn(&Member) -> Vec<ExtraName> {
    let listing = lock_file::listing(loaded);
    let members = if listing.lacks_certificates { listing.members } else { Vec::new() };
    let urls = members.iter().flat_map(|member| member.client_urls.iter().chain(&member.peer_urls));
    let hosts = urls.filter_map(|url| Some(Url::parse(url)?.host));
    let advertised = hosts.filter(|host| host.parse::<IpAddr>().is_err());
    let advertised: Vec<_> = advertised.filter_map(|host| host.parse().ok()).collect();
    move |member| [loaded.cluster.certificate_names(member), advertised.clone()].concat()
}

fn write_with_subfolders(loaded: &LoadedCluster, set: &Set, into: &Path) -> Result<Vec<PathBuf>> {
    for name in set.names() {
        let path = into.join(name);
        let parent = path.parent().unwrap_or(into);
        fs::create_dir_all(parent).failed_to(format!("create {}", parent.display()))?;
    }

    // `into` can be above the cluster's folder, and outside its repository.
    for key in set.keys() {
        let path = real_path(into).join(key);
        let (folder, name) = ignore::place(loaded, &path);
        gitignore::cover_keys(folder, [name.as_str()]).failed_to("write .gitignore")?;
    }
    set.write_set(into).failed_to("write the certificates")
}

/// The clients' certificates from the members' CA, if the cluster file names a CA for clients that
/// does not exist yet.
fn pairs_before_client_ca(loaded: &LoadedCluster, wanted: &Wanted<'_>) -> Vec<PathBuf> {
    let tls = &loaded.cluster.tls;
    let is_new = loaded.cluster.etcd.client_ca.as_ref().is_some_and(|ca| !ca.exists());
    if !is_new {
        return Vec::new();
    }
    let Some([mut certificates, _]) = wanted.there() else { return Vec::new() };
    let Ok(ca) = files::read(&tls.ca) else { return Vec::new() };

    certificates.retain(|path| {
        loaded.cluster.members.iter().all(|member| tls.cert_of(&member.name) != *path)
            && files::read(path).is_ok_and(|chain| !trust::signers(&ca, &chain).is_empty())
    });
    certificates
}

/// Replaces the certificates of all members and clients, or only the clients' if
/// [`renewal::can_renew_only_clients`]. Returns the new files.
pub(crate) fn renew(
    loaded: &LoadedCluster,
    validity: Validity,
    new_ca: bool,
) -> Result<Vec<PathBuf>> {
    let issued = if new_ca {
        new_ca::issue(loaded, validity, true).and_then(|renewal| {
            new_ca::keep_for_unknown_clients(loaded)?;
            Ok(renewal)
        })
    } else if renewal::can_renew_only_clients(loaded) {
        renewal::issue_for_clients(loaded, validity)
    } else {
        renewal::issue_all(loaded, validity)
    };

    let renewed = issued.and_then(|renewal| renewal.write());
    Ok(renewed
        .map_err(|error| CertificateError::Renew { error, cluster: loaded.argument() })?
        .written)
}

/// Checks a member's files against etcd's requirements, and the cluster file's extra names.
pub(crate) fn inspect(loaded: &LoadedCluster, member: &Member) -> Result<Vec<Requirement>> {
    let tls = &loaded.cluster.tls;
    let now = Timestamp::now().as_second();
    // A key that does not match is one of the results.
    if !tls.key_of(&member.name).exists() {
        super::keys::require_all(loaded)?;
    }

    let bundle = files::read_bundle(tls, member).map_err(CertificateError::Read)?;
    let path = tls.cert_of(&member.name);
    let need = Need::member(member.name.clone(), member.address.ip());
    let mut checks = bundle.inspect_at(&path, &need, now);

    let certificate = files::read(&path)?;
    let remedy =
        found(Key::EXTRA_NAMES_MISSING_INSPECTED, None, values!()).remedy_for(&loaded.argument());
    extra_names::require(
        &mut checks,
        &certificate,
        &loaded.cluster.certificate_names(member),
        remedy,
    );
    Ok(checks)
}

/// Whether a member could start with the files on this computer.
pub(crate) fn are_usable(tls: &TlsPaths, member: &Member) -> bool {
    let checks = inspect_files(tls, member, Timestamp::now().as_second());
    checks.is_ok_and(|checks| checks.iter().all(|check| check.verdict != Verdict::Wrong))
}

/// Returns a warning if the local certificates expire soon or are not currently valid.
pub(crate) fn expiry_warning(loaded: &LoadedCluster, now: Timestamp) -> Option<(Verdict, String)> {
    let member = loaded.cluster.members.first()?;
    let now = now.as_second();
    let bundle = files::read_bundle(&loaded.cluster.tls, member).ok()?;
    let rows = bundle.inspect(&Need::member(member.name.clone(), member.address.ip()), now);
    let dates = rows.into_iter().find(|row| row.check == Check::Dates)?;

    // Renewing the certificates does not help then.
    let ca_days = bundle.ca_ends().map(|end| (end - now).div_euclid(DAY_SECS));
    let in_days = |days: i64| match usize::try_from(days) {
        Ok(days @ 1..) => count(days, "day"),
        _ => "less than a day".to_owned(),
    };
    let message = match (dates.verdict, ca_days.filter(|days| *days < i64::from(SOON))) {
        (Verdict::Ok, _) => return None,
        (_, Some(..0)) => "the CA has expired".to_owned(),
        (Verdict::Warning, Some(days)) => format!("the CA expires in {}", in_days(days)),
        (Verdict::Warning, None) => {
            format!("certificates expire in {}", in_days((bundle.ends()? - now) / DAY_SECS))
        }
        (Verdict::Wrong, _) => format!("certificates are not valid ({})", dates.brief),
    };
    Some((dates.verdict, message))
}

/// Writes keys, signing requests and a letter to the CA team, and returns their paths.
pub(crate) fn request(loaded: &LoadedCluster, into: Option<&Path>) -> Result<Vec<PathBuf>> {
    let into = into.map_or_else(|| next_request_dir(loaded.dir()), |into| Ok(into.to_owned()))?;
    let members: Vec<_> = loaded.cluster.members.iter().collect();
    let set = request_with_names(
        loaded.cluster.name.as_str(),
        &members,
        &|member| loaded.cluster.certificate_names(member),
        &[],
    );
    write_set(&set.failed_to("create the requests")?, &into)
}

/// Writes new files into a folder, and keeps their keys out of git.
pub(crate) fn write_set(set: &Set, into: &Path) -> Result<Vec<PathBuf>> {
    fs::create_dir_all(into).failed_to(format!("create {}", into.display()))?;
    gitignore::cover_keys(into, set.keys()).failed_to("write .gitignore")?;
    Ok(set.write_set(into).map_err(CertificateError::Write)?)
}

/// Writes the files that `into` lacks, or has with other content. The old ones get a dated name.
pub(crate) fn replace_with(set: Set, into: &Path) -> Result<Vec<PathBuf>> {
    fs::create_dir_all(into).failed_to(format!("create {}", into.display()))?;
    Ok(renewal::Renewal::of(into, set).write().map_err(CertificateError::Replace)?.written)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::app::cluster_file;

    #[test]
    fn the_warning_counts_the_days_until_the_certificates_expire() {
        let dir = tempfile::tempdir().unwrap();
        let text = include_str!("../../assets/cluster.toml");
        let loaded = cluster_file::parse(&dir.path().join("cluster.toml"), text).unwrap();
        issue(&loaded, dir.path(), Validity::Days(40), false).unwrap();
        let after = |hours| {
            let now = Timestamp::now() + jiff::SignedDuration::from_hours(hours);
            expiry_warning(&loaded, now).map(|(_, message)| message)
        };
        assert_eq!(after(0), None);
        assert_eq!(after(27 * 24 + 12).unwrap(), "certificates expire in 12 days");
        assert_eq!(after(38 * 24 + 12).unwrap(), "certificates expire in 1 day");
        assert_eq!(after(39 * 24 + 12).unwrap(), "certificates expire in less than a day");
        assert_eq!(after(41 * 24).unwrap(), "certificates are not valid (expired)");
        assert_eq!(after(20 * 365 * 24).unwrap(), "the CA has expired");
    }
}
