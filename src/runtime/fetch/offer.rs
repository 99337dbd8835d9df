//! Chooses a CA, and a certificate for each member, among the files of one folder on all nodes.

use std::cmp::Reverse;

use openssl::x509::X509;

use super::{Certificates, RemoteKey, search::SearchRequest};
use crate::{
    cluster::{Address, Member, MemberName, TlsPaths},
    logic::survey::pem_files::{self, KeyMatch},
    pki::{
        Bundle, Check, Need, Requirement, Verdict, describe, extra_names,
        inspect::leaf::allows_usage, pem, sort,
    },
};

// The lab's file names.
const CA: &str = "ca.pem";
const CERTIFICATE: &str = "kubernetes.pem";
const KEY: &str = "kubernetes-key.pem";

const DAY_SECS: i64 = 24 * 60 * 60;

/// A folder on one node.
pub struct NodeFolder {
    pub member: Member,
    pub path: String,
    pub files: Vec<CertificateFile>,
}

pub struct CertificateFile {
    pub(super) name: String,
    pub(super) pem: Vec<u8>,
    pub(super) first: X509,
    rest: Vec<X509>,
    pub(super) is_ca: bool,
    /// The settings of the node's etcd name this file.
    pub(super) is_configured: bool,
    pub key: Option<KeyFile>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyFile {
    pub name: String,
    pub matches: KeyMatch,
}

/// Certificates on the nodes that a cluster could use, with the results of their checks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offer {
    pub folder: String,
    pub is_in_home: bool,
    pub ca: Option<OfferedCa>,
    pub pairs: Vec<OfferedPair>,
    /// A certificate of the nodes' etcd that lacks Client Authentication, and has names that an
    /// offered one lacks.
    pub server_only: Option<String>,
    /// The files' names beside the cluster file.
    pub paths: TlsPaths,
    pub certificates: Certificates,
    /// The members' keys. The CA's key is never fetched.
    pub keys: Vec<RemoteKey>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OfferedCa {
    pub file: String,
    pub subject: String,
    /// Whether its key is in the folder, on any node.
    pub has_key: bool,
}

/// The certificate and key for one member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OfferedPair {
    pub member: MemberName,
    pub address: Address,
    pub file: String,
    pub key: Option<KeyFile>,
    pub presence: Presence,
    /// Negative once the certificate or its CA has expired.
    pub days_left: Option<i64>,
    /// All checks but that of the key.
    pub checks: Vec<Requirement>,
}

/// Whether a member's own node has the files that are offered for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Presence {
    Same,
    Different,
    Missing,
    /// The node was not searched.
    Unknown,
}

#[derive(Clone, Copy)]
struct FileInFolder<'a> {
    folder: &'a NodeFolder,
    file: &'a CertificateFile,
}

impl CertificateFile {
    /// `None` if `pem` has no certificate.
    pub fn parse(name: &str, pem: Vec<u8>) -> Option<Self> {
        let mut chain = pem::certificates(&pem).ok()?.into_iter();
        let first = chain.next()?;
        let is_ca = sort::is_ca(&first);
        Some(Self {
            name: name.to_owned(),
            pem,
            first,
            rest: chain.collect(),
            is_ca,
            is_configured: false,
            key: None,
        })
    }

    /// A home also has certificates for other purposes, such as `admin.pem`.
    fn is_for_any(&self, members: &[Member]) -> bool {
        let names = describe::names(&self.first);
        let is_named = |member: &Member| {
            names.ips.contains(&member.address.ip())
                || names.dns.iter().any(|name| name == member.name.as_str())
        };
        self.is_configured || self.name == CERTIFICATE || members.iter().any(is_named)
    }
}

impl FileInFolder<'_> {
    /// See [`Offer::server_only`].
    fn server_only_sibling(self) -> Option<String> {
        let mut others =
            self.folder.files.iter().filter(|other| other.is_configured && !other.is_ca);
        let server = others.find(|other| {
            !allows_usage(&other.first, "Client")
                && !extra_names::lost(&other.pem, &self.file.pem).is_empty()
        })?;
        Some(server.name.clone())
    }
}

impl OfferedPair {
    pub fn verdict(&self, check: Check) -> Option<Verdict> {
        self.checks.iter().find(|row| row.check == check).map(|row| row.verdict)
    }

    /// A key that its node cannot compare counts, because fetching it compares it.
    pub fn has_key(&self) -> bool {
        self.key.as_ref().is_some_and(|key| key.matches >= KeyMatch::Unknown)
    }

    fn failures(&self) -> usize {
        let failed = self.checks.iter().filter(|row| row.verdict == Verdict::Wrong);
        failed.count() + usize::from(!self.has_key())
    }
}

impl Offer {
    /// The best that these copies of a folder have; `None` if no certificate is for the members.
    pub fn choose(request: &SearchRequest, copies: &[&NodeFolder], now_unix: i64) -> Option<Self> {
        let files = copies
            .iter()
            .flat_map(|&folder| folder.files.iter().map(move |file| FileInFolder { folder, file }));
        let (mut cas, mut leaves): (Vec<_>, Vec<_>) = files.partition(|found| found.file.is_ca);

        // In a folder that the user has named, even the wrong certificate deserves its explanation.
        let is_relevant = |leaf: &FileInFolder<'_>| leaf.file.is_for_any(&request.members);
        if request.folder.is_none() || leaves.iter().any(is_relevant) {
            leaves.retain(is_relevant);
        }
        let candidates = Candidates { copies, leaves, now_unix };

        if let Some(wanted) = &request.ca {
            cas.retain(|ca| ca.file.pem == *wanted);
        } else if cas.is_empty() {
            return candidates.offer(&request.members, None);
        }
        cas.sort_by_key(|ca| (&ca.file.pem, ca.file.name != CA));
        cas.dedup_by(|one, other| one.file.pem == other.file.pem);

        let offers = cas.iter().filter_map(|ca| candidates.offer(&request.members, Some(ca.file)));
        offers.min_by_key(|offer| {
            let failures: usize = offer.pairs.iter().map(OfferedPair::failures).sum();
            (failures, Reverse(offer.nodes(Presence::Same).len()), !offer.has_lab_names())
        })
    }

    pub fn is_usable(&self) -> bool {
        self.pairs.iter().all(|pair| pair.failures() == 0)
    }

    /// Whether these are the three files that the lab expects from the lab before it.
    pub fn has_lab_names(&self) -> bool {
        let has_names = |pair: &OfferedPair| {
            pair.file == CERTIFICATE && pair.key.as_ref().is_some_and(|key| key.name == KEY)
        };
        self.ca.as_ref().is_some_and(|ca| ca.file == CA) && self.pairs.iter().all(has_names)
    }

    pub fn nodes(&self, presence: Presence) -> Vec<&MemberName> {
        let pairs = self.pairs.iter().filter(|pair| pair.presence == presence);
        pairs.map(|pair| &pair.member).collect()
    }
}

/// The certificates that the members could get.
struct Candidates<'a> {
    copies: &'a [&'a NodeFolder],
    leaves: Vec<FileInFolder<'a>>,
    now_unix: i64,
}

impl<'a> Candidates<'a> {
    fn offer(&self, members: &[Member], ca: Option<&CertificateFile>) -> Option<Offer> {
        let chosen = members.iter().map(|member| self.best_for(member, ca));
        let chosen: Vec<_> = chosen.collect::<Option<_>>()?;
        let first = chosen.first()?.0;
        let paths = if chosen.iter().all(|(leaf, _)| leaf.file.pem == first.file.pem) {
            TlsPaths { ca: CA.into(), cert: CERTIFICATE.into(), key: KEY.into() }
        } else {
            TlsPaths { ca: CA.into(), cert: "{member}.pem".into(), key: "{member}-key.pem".into() }
        };

        let mut certificates =
            Certificates::from_iter(ca.map(|ca| (CA.to_owned(), ca.pem.clone())));
        let mut keys = Vec::new();
        for (FileInFolder { folder, file }, pair) in &chosen {
            let files = [paths.cert_of(&pair.member), paths.key_of(&pair.member)];
            let files = files.map(|path| path.display().to_string());
            let is_new = certificates.insert(files[0].clone(), file.pem.clone()).is_none();
            if is_new && let Some(key) = &file.key {
                let path = pem_files::path(&folder.path, &key.name);
                keys.push(RemoteKey {
                    member: folder.member.clone(),
                    source: path.clone(),
                    path,
                    files,
                });
            }
        }

        Some(Offer {
            folder: first.folder.path.clone(),
            is_in_home: false,
            ca: ca.map(|ca| self.describe_ca(ca)),
            server_only: chosen.iter().find_map(|(leaf, _)| leaf.server_only_sibling()),
            pairs: chosen.into_iter().map(|(_, pair)| pair).collect(),
            paths,
            certificates,
            keys,
        })
    }

    /// The member's own certificate if that works, or else another node's.
    fn best_for(
        &self,
        member: &Member,
        ca: Option<&CertificateFile>,
    ) -> Option<(FileInFolder<'a>, OfferedPair)> {
        let checked = self.leaves.iter().map(|leaf| (*leaf, self.check(member, ca, *leaf)));
        checked.min_by_key(|(leaf, pair)| {
            let is_unusable = pair.failures() > 0;
            let lacks_address = pair.verdict(Check::Address) == Some(Verdict::Wrong);
            let is_elsewhere = leaf.folder.member.name != member.name;
            let has_other_name = pair.file != CERTIFICATE;
            // Of the peer and the server certificate, the one with more names locks fewer clients out.
            let names = describe::names(&leaf.file.first);
            let names_in_use = leaf.file.is_configured.then_some(names.dns.len() + names.ips.len());
            let merit = Reverse((names_in_use, pair.days_left));
            (is_unusable, lacks_address, is_elsewhere, has_other_name, merit)
        })
    }

    fn check(
        &self,
        member: &Member,
        ca: Option<&CertificateFile>,
        leaf: FileInFolder<'_>,
    ) -> OfferedPair {
        let roots = ca.into_iter().flat_map(|ca| [&ca.first].into_iter().chain(&ca.rest));
        let CertificateFile { name, first, rest, key, .. } = leaf.file;
        let bundle = Bundle::of(roots.cloned().collect(), first.clone(), rest.clone(), None);
        let need = Need::member(member.name.clone(), member.address.ip());
        let mut checks = bundle.inspect(&need, self.now_unix);
        checks.retain(|row| row.check != Check::Key);

        OfferedPair {
            member: member.name.clone(),
            address: member.address,
            file: name.clone(),
            key: key.clone(),
            presence: self.presence(&member.name, ca, leaf),
            days_left: bundle.ends().map(|end| (end - self.now_unix).div_euclid(DAY_SECS)),
            checks,
        }
    }

    fn presence(
        &self,
        node: &MemberName,
        ca: Option<&CertificateFile>,
        leaf: FileInFolder<'_>,
    ) -> Presence {
        let Some(folder) = self.copies.iter().find(|folder| folder.member.name == *node) else {
            return Presence::Unknown;
        };
        let has_ca = ca.is_none_or(|ca| folder.files.iter().any(|file| file.pem == ca.pem));
        if has_ca && leaf.folder.member.name == *node {
            Presence::Same
        } else if self.leaves.iter().any(|other| other.folder.member.name == *node) {
            Presence::Different
        } else {
            Presence::Missing
        }
    }

    fn describe_ca(&self, ca: &CertificateFile) -> OfferedCa {
        let files = self.copies.iter().flat_map(|folder| &folder.files);
        let mut keys = files.filter(|file| file.pem == ca.pem).filter_map(|file| file.key.as_ref());
        OfferedCa {
            file: ca.name.clone(),
            subject: describe::subject(&ca.first),
            has_key: keys.any(|key| key.matches != KeyMatch::No),
        }
    }
}
