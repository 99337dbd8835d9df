//! Looks for certificates in the nodes' folders. Each node tells which key belongs to which
//! certificate, so no key has to leave it.

use std::path::Path;

use openssl::x509::X509;

use super::offer::{CertificateFile, KeyFile, NodeFolder, Offer};
use crate::{
    base::parallel::in_parallel,
    cluster::{Member, MemberName},
    logic::{
        script::Script,
        survey::{
            pem_files::{ConfiguredFiles, KeyMatch, Listing},
            process::{self, Process},
            read_pem, service,
        },
    },
    pki::pem,
    runtime::{
        engine::{
            Connector,
            exec::{root_call, run_one},
        },
        ssh::{Cancel, Host, HostError, ssh_config::expand_tilde},
    },
};

/// The login user's home, as a folder of a [`SearchRequest`].
pub const HOME: &str = "";
/// The subfolders are those of common guides and installers.
pub(super) const USUAL_FOLDERS: [&str; 6] =
    [HOME, "/etc/etcd", "/etc/etcd/ssl", "/etc/etcd/pki", "/etc/etcd/tls", "/etc/etcd/certs"];

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SearchRequest {
    /// All members that need a certificate, with their logins.
    pub members: Vec<Member>,
    /// The nodes to look on.
    pub nodes: Vec<MemberName>,
    /// A relative folder is in the login user's home. `None` means that home, `/etc/etcd`, and the
    /// files of the node's etcd.
    pub folder: Option<String>,
    /// Offer only this CA, in PEM.
    pub ca: Option<Vec<u8>>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SearchResult {
    /// One for each folder with other certificates. Usable ones come first.
    pub offers: Vec<Offer>,
    /// The nodes that have answered.
    pub searched: Vec<MemberName>,
}

/// Finds the certificates, and checks them as of `now_unix`.
pub fn search(connector: &dyn Connector, request: &SearchRequest, now_unix: i64) -> SearchResult {
    let folders = match request.folder.as_deref() {
        Some(folder) => vec![folder],
        None => USUAL_FOLDERS.to_vec(),
    };
    let members = request.members.iter().filter(|member| request.nodes.contains(&member.name));
    let answers = in_parallel(members, |member| search_node(connector, member, &folders));
    let nodes: Vec<Vec<NodeFolder>> = answers.into_iter().flatten().flatten().collect();

    let mut offers = Vec::new();
    let count = folders.len() + usize::from(request.folder.is_none());
    for index in 0..count {
        let is_in_home = folders.get(index) == Some(&HOME);
        let copies: Vec<_> = nodes.iter().filter_map(|node| node.get(index)).collect();
        let offer = Offer::choose(request, &copies, now_unix);
        offers.extend(offer.map(|offer| Offer { is_in_home, ..offer }));
    }
    offers.sort_by_key(|offer| !offer.is_usable());
    offers.dedup_by(|one, other| one.certificates == other.certificates);

    let searched = nodes.iter().filter_map(|node| Some(node.first()?.member.name.clone()));
    SearchResult { offers, searched: searched.collect() }
}

/// `None` if the node does not answer.
fn search_node(
    connector: &dyn Connector,
    member: &Member,
    folders: &[&str],
) -> Option<Vec<NodeFolder>> {
    let mut member = member.clone();
    member.login.identity = member.login.identity.map(|file| expand_tilde(&file.to_string_lossy()));
    let mut connection = connector.connect(&member, &Cancel::default()).ok()?;
    search_folders(connection.host.as_mut(), &member, &connection.user, folders).ok()
}

/// One entry for each of the `folders`, of which a relative one is in the home of `user`. If the
/// node's etcd has its certificate in yet another folder, that one comes last.
pub(super) fn search_folders(
    host: &mut dyn Host,
    member: &Member,
    user: &str,
    folders: &[&str],
) -> Result<Vec<NodeFolder>, HostError> {
    let configured = configured_files(host)?;
    let outputs = run(host, folders.iter().map(|folder| Listing::script(user, folder)))?;
    let mut listings: Vec<_> = outputs.iter().map(|output| Listing::parse(output)).collect();
    if let Some(folder) = configured.folder() {
        if let Some(listing) =
            listings.iter_mut().flatten().find(|listing| listing.folder == folder)
        {
            listing.add(&configured);
        } else {
            let mut listing = Listing { folder: folder.to_owned(), ..Listing::default() };
            listing.add(&configured);
            listings.push(Some(listing));
        }
    }

    let mut found = Vec::new();
    for listing in listings {
        let mut folder = NodeFolder { member: member.clone(), path: String::new(), files: vec![] };
        if let Some(listing) = listing {
            folder.files = read_certificates(host, &listing)?;
            for file in &mut folder.files {
                file.is_configured = configured.certificates.contains(&listing.path(&file.name));
            }
            match_keys(host, &listing, &mut folder.files)?;
            folder.path = listing.folder;
        }
        found.push(folder);
    }
    Ok(found)
}

/// The files of the running etcd, or else those of a stopped unit.
fn configured_files(host: &mut dyn Host) -> Result<ConfiguredFiles, HostError> {
    if let Some(etcd) = Process::parse(&run_one(host, &process::script())?) {
        return Ok(ConfiguredFiles::new(&etcd.settings));
    }

    let units = run_one(host, &service::list_units())?;
    let outputs = run(host, units.lines().map(|unit| service::script_for(unit, 0)))?;
    let stopped = outputs.iter().filter_map(|output| Process::parse(output));
    let mut configured = stopped.map(|etcd| ConfiguredFiles::new(&etcd.settings));
    Ok(configured.find(|files| files.folder().is_some()).unwrap_or_default())
}

fn read_certificates(
    host: &mut dyn Host,
    listing: &Listing,
) -> Result<Vec<CertificateFile>, HostError> {
    let names = &listing.certificates;
    let texts = run(host, names.iter().map(|name| read_pem(&listing.path(name), "CERTIFICATE")))?;
    let files = names.iter().zip(texts);
    Ok(files
        .filter_map(|(name, text)| CertificateFile::parse(name, pem::normalize(text.as_bytes())))
        .collect())
}

/// Gives each certificate its key. If none matches, takes the key with its name, to report why.
fn match_keys(
    host: &mut dyn Host,
    listing: &Listing,
    files: &mut [CertificateFile],
) -> Result<(), HostError> {
    let parts: Vec<_> = files.iter().map(|file| public_part(&file.first)).collect();
    let known: Vec<_> = parts.iter().flatten().map(String::as_str).collect();
    if known.is_empty() {
        return Ok(());
    }
    let scripts = listing.keys.iter().map(|name| KeyMatch::script(&listing.path(name), &known));
    let answers = run(host, scripts)?;

    for (file, part) in files.iter_mut().zip(&parts) {
        let Some(part) = part else { continue };
        let keys = listing.keys.iter().zip(&answers).map(|(name, answer)| KeyFile {
            name: name.clone(),
            matches: KeyMatch::parse(answer, part),
        });
        file.key = keys
            .filter(|key| key.matches == KeyMatch::Yes || is_named_after(&key.name, &file.name))
            .max_by_key(|key| (key.matches, is_named_after(&key.name, &file.name)));
    }
    Ok(())
}

/// Enough of the certificate's public key to recognize it, in hex.
pub(super) fn public_part(certificate: &X509) -> Option<String> {
    // An RSA key ends with its exponent, which nearly all keys share.
    const EXPONENT_BYTES: usize = 5;
    const PART_BYTES: usize = 24;

    let der = certificate.public_key().ok()?.public_key_to_der().ok()?;
    let start = der.len().checked_sub(EXPONENT_BYTES + PART_BYTES)?;
    der.get(start..start + PART_BYTES).map(base16ct::lower::encode_string)
}

fn is_named_after(key: &str, certificate: &str) -> bool {
    let stem = Path::new(certificate).file_stem().unwrap_or_default().to_string_lossy();
    matches!(key.strip_prefix(&*stem), Some("-key.pem" | ".key" | ".key.pem" | ".pem"))
}

/// Runs the scripts in one round trip, and returns the standard output of each.
pub(super) fn run(
    host: &mut dyn Host,
    scripts: impl Iterator<Item = Script>,
) -> Result<Vec<String>, HostError> {
    let scripts: Vec<_> = scripts.collect();
    if scripts.is_empty() {
        return Ok(Vec::new());
    }
    let calls: Vec<_> = scripts.iter().map(root_call).collect();
    let outputs = host.run(&calls, &mut |_, _, _| {})?;
    Ok(outputs.into_iter().map(|output| output.stdout).collect())
}
