//! Finds the certificates and keys that are installed on a cluster's nodes. No key leaves its node.

use super::{
    FetchError, key_of,
    offer::CertificateFile,
    search::{HOME, USUAL_FOLDERS, public_part, run, search_folders},
};
use crate::{
    base::parallel::in_parallel,
    cluster::{Member, Secret},
    logic::{
        script::layout::{CERT, CLIENT_CERT, CLIENT_KEY, KEY, ROOT_USER_CERT, ROOT_USER_KEY},
        survey::{
            pem_files::{self, KeyMatch},
            process::Process,
            read_pem,
        },
    },
    pki::pem,
    runtime::{
        engine::{Connector, Node, NodeError, observe},
        ssh::{Host, HostError},
    },
};

/// Who presents a certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Member,
    /// The nodes and quorate, if clients have a separate CA.
    Client,
    RootUser,
}

/// Where quorate installs each certificate and its key.
pub(super) const OWN_PATHS: [(Role, [&str; 2]); 3] = [
    (Role::Member, [CERT, KEY]),
    (Role::Client, [CLIENT_CERT, CLIENT_KEY]),
    (Role::RootUser, [ROOT_USER_CERT, ROOT_USER_KEY]),
];

/// The settings with which an imported member names its files.
const SETTINGS: [(Role, [&str; 2]); 3] = [
    (Role::Member, ["ETCD_PEER_CERT_FILE", "ETCD_PEER_KEY_FILE"]),
    (Role::Member, ["ETCD_CERT_FILE", "ETCD_KEY_FILE"]),
    (Role::Client, ["ETCD_CLIENT_CERT_FILE", "ETCD_CLIENT_KEY_FILE"]),
];

/// A certificate on a node that also has its key.
#[derive(Clone, Debug)]
pub struct InstalledPair {
    pub member: Member,
    /// `None` for files that nothing is known to use.
    pub role: Option<Role>,
    /// PEM.
    pub certificate: Vec<u8>,
    pub key_path: String,
}

#[derive(Debug, Default)]
pub struct Inventory {
    pub pairs: Vec<InstalledPair>,
    /// The nodes that could not be asked.
    pub failures: Vec<NodeError>,
}

impl InstalledPair {
    /// Whether the key also belongs to this `certificate`, which may be a later one.
    pub fn has_key_of(&self, certificate: &[u8]) -> bool {
        let public_key = |chain: &[u8]| pem::certificates(chain).ok()?.first()?.public_key().ok();
        match (public_key(certificate), public_key(&self.certificate)) {
            (Some(wanted), Some(installed)) => wanted.public_eq(&installed),
            _ => false,
        }
    }

    /// Copies the key into memory, which needs the user's consent.
    ///
    /// # Errors
    /// If the node cannot be reached, or the key does not belong to the certificate.
    pub fn fetch_key(&self, connector: &dyn Connector) -> Result<Secret, FetchError> {
        let Self { member, certificate, key_path, .. } = self;
        let key = key_of(certificate, member, key_path, connector)?;
        key.ok_or_else(|| FetchError::WrongKey {
            member: member.name.clone(),
            path: key_path.clone(),
        })
    }
}

/// Asks all nodes at once.
pub fn inventory(connector: &dyn Connector, members: &[Member]) -> Inventory {
    let answers = in_parallel(members, |member| {
        let mut node = Node::connect(connector, member)?;
        pairs_on(node.host(), member).map_err(|error| NodeError::other(&member.name, &error))
    });

    let mut inventory = Inventory::default();
    for (member, answer) in members.iter().zip(answers) {
        match answer {
            Ok(Ok(pairs)) => inventory.pairs.extend(pairs),
            Ok(Err(error)) => inventory.failures.push(error),
            Err(_) => inventory.failures.push(NodeError::other(&member.name, &"internal error")),
        }
    }
    inventory
}

fn pairs_on(host: &mut dyn Host, member: &Member) -> Result<Vec<InstalledPair>, HostError> {
    let process = observe::survey_alone(host).ok().and_then(|facts| facts.process);
    let places = pair_paths(process);

    let mut pairs = Vec::new();
    let texts = run(host, places.iter().map(|(_, [path, _])| read_pem(path, "CERTIFICATE")))?;
    for ((role, [path, key_path]), text) in places.into_iter().zip(texts) {
        let Some(file) = CertificateFile::parse(&path, pem::normalize(text.as_bytes())) else {
            continue;
        };
        let Some(part) = public_part(&file.first) else { continue };
        let answer = run(host, [KeyMatch::script(&key_path, &[&part])].into_iter())?.concat();
        if KeyMatch::parse(&answer, &part) >= KeyMatch::Unknown {
            pairs.push(InstalledPair {
                member: member.clone(),
                role: Some(role),
                certificate: file.pem,
                key_path,
            });
        }
    }

    if pairs.is_empty() { in_usual_folders(host, member) } else { Ok(pairs) }
}

/// The paths of each certificate and its key that the node may have.
fn pair_paths(process: Option<Process>) -> Vec<(Role, [String; 2])> {
    let mut places = Vec::from(OWN_PATHS.map(|(role, paths)| (role, paths.map(str::to_owned))));
    if let Some(process) = process.filter(Process::is_foreign) {
        places.extend(SETTINGS.iter().filter_map(|(role, [certificate, key])| {
            let paths = [process.setting(certificate)?, process.setting(key)?];
            Some((*role, paths.map(|path| process.path(path))))
        }));
    }
    places
}

/// An imported member that is down has no process to name its files.
fn in_usual_folders(host: &mut dyn Host, member: &Member) -> Result<Vec<InstalledPair>, HostError> {
    let folders: Vec<_> = USUAL_FOLDERS.into_iter().filter(|folder| *folder != HOME).collect();
    let mut pairs = Vec::new();
    for folder in search_folders(host, member, "root", &folders)? {
        for file in folder.files.into_iter().filter(|file| !file.is_ca) {
            let Some(key) = file.key.filter(|key| key.matches >= KeyMatch::Unknown) else {
                continue;
            };
            let key_path = pem_files::path(&folder.path, &key.name);
            pairs.push(InstalledPair {
                member: member.clone(),
                role: None,
                certificate: file.pem,
                key_path,
            });
        }
    }
    Ok(pairs)
}
