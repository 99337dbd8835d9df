//! Matches certificates to members, inspects them, and produces the files that the cluster needs.

use std::path::{Path, PathBuf};

use openssl::{
    pkey::{PKey, Private},
    x509::{X509, X509ExtendedKeyUsage},
};

use super::{Contents, Sorted, compare_times, same_cert};
use crate::{
    cluster::{MemberName, Secret, TlsPaths},
    pki::{
        Bundle, Need, Requirement, Set, describe,
        inspect::{Check, Verdict},
        issue::IssueError,
        trust,
    },
};

/// A certificate's details, for display next to etcd's requirements.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Facts {
    pub subject: String,
    pub issuer: String,
    /// Subject alternative names: `DNS:…`, `IP:…`.
    pub names: Vec<String>,
    /// The names of the extended key usages. Empty means any.
    pub usage: Vec<&'static str>,
    /// The start of the validity period.
    pub from: String,
    /// The end of the validity period.
    pub to: String,
    /// The files that contain the certificate or its key.
    pub files: Vec<String>,
}

/// One member's column in the table of check results.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Column {
    pub member: MemberName,
    /// One result per check. Empty if the member has no certificate.
    pub rows: Vec<Requirement>,
    pub facts: Facts,
}

impl Column {
    /// Returns the result of `check`.
    #[must_use]
    pub fn cell(&self, check: Check) -> Option<&Requirement> {
        self.rows.iter().find(|row| row.check == check)
    }

    /// Whether the member could start with this certificate.
    #[must_use]
    pub fn serves(&self) -> bool {
        !self.rows.is_empty() && self.rows.iter().all(|row| row.verdict != Verdict::Wrong)
    }
}

/// The assignment of certificates to members.
pub struct Serves {
    roots: Vec<X509>,
    members: Vec<(Need, Option<Credentials>)>,
}

struct Credentials {
    leaf: X509,
    intermediates: Vec<X509>,
    key: Option<PKey<Private>>,
}

impl Sorted {
    /// Matches a certificate to each member by address, then by name. Falls back to a single
    /// leftover certificate that names no member.
    #[must_use]
    pub fn serve(&self, needs: &[Need]) -> Serves {
        let mut roots = Vec::new();
        let mut members = Vec::new();
        for (need, leaf) in needs.iter().zip(self.choose_leaves(needs)) {
            let credentials = leaf.map(|leaf| self.credentials(leaf, &mut roots));
            members.push((need.clone(), credentials));
        }

        if roots.is_empty() {
            roots.clone_from(&self.roots);
        }
        Serves { roots, members }
    }

    /// The certificate for each of the `needs`.
    fn choose_leaves(&self, needs: &[Need]) -> Vec<Option<&X509>> {
        let mut chosen: Vec<_> = needs.iter().map(|need| self.best_match(need)).collect();

        let unmatched: Vec<_> = (0..needs.len()).filter(|index| chosen[*index].is_none()).collect();
        let unused: Vec<_> = self
            .leaves
            .iter()
            .filter(|leaf| !chosen.iter().flatten().any(|taken| same_cert(taken, leaf)))
            .filter(|leaf| needs.iter().all(|need| score(leaf, need) == 0))
            .collect();
        match (unmatched.as_slice(), unused.as_slice()) {
            ([one], [leaf]) => chosen[*one] = Some(leaf),
            // The only certificate names no member, so assume that it is shared.
            (all, [leaf]) if all.len() == needs.len() => chosen.fill(Some(leaf)),
            _ => {}
        }
        chosen
    }

    /// Finds the chain and the key of `leaf`, and adds its root to `roots`.
    fn credentials(&self, leaf: &X509, roots: &mut Vec<X509>) -> Credentials {
        let (mut intermediates, root) = self.build_chain(leaf);
        // If the root is missing, trust the topmost intermediate.
        if let Some(top) = root.or_else(|| intermediates.pop())
            && !roots.iter().any(|root| same_cert(root, &top))
        {
            roots.push(top);
        }
        Credentials { leaf: leaf.clone(), intermediates, key: self.key_of(leaf).cloned() }
    }

    fn best_match(&self, need: &Need) -> Option<&X509> {
        let scored = self.leaves.iter().map(|leaf| (score(leaf, need), leaf));
        scored
            .filter(|(score, _)| *score > 0)
            .max_by(|(a, one), (b, other)| {
                let keys = |leaf| usize::from(self.key_of(leaf).is_some());
                (a + keys(one))
                    .cmp(&(b + keys(other)))
                    .then_with(|| compare_times(one.not_after(), other.not_after()))
                    .then_with(|| compare_times(one.not_before(), other.not_before()))
            })
            .map(|(_, leaf)| leaf)
    }

    /// The files a certificate and its key were found in.
    fn files_of(&self, leaf: &X509, key: Option<&PKey<Private>>) -> Vec<String> {
        let matching = self.files.iter().filter(|(_, contents)| {
            contents.certs.iter().any(|c| same_cert(c, leaf))
                || key.is_some_and(|key| contents.keys.iter().any(|k| k.public_eq(key)))
        });
        matching.map(|(name, _)| name.clone()).collect()
    }

    /// Inspects each member's certificate. `clock` returns the node's time in Unix seconds.
    #[must_use]
    pub fn judge(&self, serves: &Serves, clock: impl Fn(&MemberName) -> i64) -> Vec<Column> {
        self.judge_certificates_with(serves, |bundle, need| bundle.inspect(need, clock(&need.name)))
    }

    /// Like [`Self::judge`], with the rows that `inspect` returns.
    pub(crate) fn judge_certificates_with(
        &self,
        serves: &Serves,
        inspect: impl Fn(&Bundle, &Need) -> Vec<Requirement>,
    ) -> Vec<Column> {
        let columns = serves.members.iter().map(|(need, credentials)| {
            let member = need.name.clone();
            let Some(Credentials { leaf, intermediates, key }) = credentials else {
                return Column { member, rows: Vec::new(), facts: Facts::default() };
            };
            let roots = serves.roots.clone();
            let intermediates = intermediates.clone();
            let bundle = Bundle::of(roots, leaf.clone(), intermediates, key.clone());
            let files = self.files_of(leaf, key.as_ref());
            let facts = Facts { files, ..facts(leaf) };
            Column { member, rows: inspect(&bundle, need), facts }
        });
        columns.collect()
    }

    /// Like [`Serves::set`], with the CA's key if the folder has it without a passphrase. `connect`
    /// and `certs renew` need that key.
    pub(crate) fn set_with_ca_key(&self, serves: &Serves) -> Result<Set, IssueError> {
        let set = serves.set()?;
        let mut credentials =
            serves.members.iter().filter_map(|(_, credentials)| credentials.as_ref());
        // The key of a root that signs only intermediates belongs elsewhere.
        let signs_members = credentials.all(|credentials| credentials.intermediates.is_empty());
        let mut keys =
            self.files.iter().filter(|(_, file)| file.plain).flat_map(|(_, file)| &file.keys);
        let key = match serves.roots.as_slice() {
            [ca] if signs_members => {
                keys.find(|key| ca.public_key().is_ok_and(|public| public.public_eq(key)))
            }
            _ => None,
        };
        let Some(key) = key else { return Ok(set) };
        Ok(set.with_key("ca-key.pem", Secret::new(key.private_key_to_pem_pkcs8()?)))
    }

    /// Returns the paths of the existing files if the cluster can use them unchanged. They must be
    /// plain PEM with no extra content, and either shared or named after their member.
    #[must_use]
    pub fn in_place(&self, serves: &Serves, folder: &Path) -> Option<TlsPaths> {
        let ca = self.file_with_only_certs(&serves.roots)?;

        let mut certs = Vec::new();
        let mut keys = Vec::new();
        for (need, credentials) in &serves.members {
            let Credentials { leaf, intermediates, key } = credentials.as_ref()?;
            let chain: Vec<_> = std::iter::once(leaf).chain(intermediates).cloned().collect();
            certs.push((&need.name, self.file_with_only_certs(&chain)?));
            keys.push((&need.name, self.file_with_only_key(key.as_ref()?)?));
        }

        Some(TlsPaths {
            ca: folder.join(ca),
            cert: folder.join(path_pattern(&certs)?),
            key: folder.join(path_pattern(&keys)?),
        })
    }

    fn file_with_only_certs(&self, certs: &[X509]) -> Option<&String> {
        self.find_plain_file(|file| {
            file.keys.is_empty()
                && file.certs.len() == certs.len()
                && file.certs.iter().zip(certs).all(|(a, b)| same_cert(a, b))
        })
    }

    fn file_with_only_key(&self, key: &PKey<Private>) -> Option<&String> {
        self.find_plain_file(|file| {
            file.certs.is_empty() && matches!(file.keys.as_slice(), [only] if key.public_eq(only))
        })
    }

    /// The name of the first matching file that etcd can read as it is.
    fn find_plain_file(&self, is_match: impl Fn(&Contents) -> bool) -> Option<&String> {
        let mut plain = self.files.iter().filter(|(_, file)| file.plain && file.trouble.is_none());
        plain.find(|(_, file)| is_match(file)).map(|(name, _)| name)
    }
}

/// Returns one path that describes all `files`, with `{member}` where they differ.
fn path_pattern(files: &[(&MemberName, &String)]) -> Option<PathBuf> {
    let (first, name) = files.first()?;
    if files.iter().all(|(_, other)| other == name) {
        return Some(PathBuf::from(name));
    }
    let pattern = name.replace(first.as_str(), "{member}");
    let is_match = |(member, file): &(&MemberName, &String)| {
        pattern.replace("{member}", member.as_str()) == **file
    };
    files.iter().all(is_match).then(|| PathBuf::from(pattern))
}

impl Serves {
    /// Whether all members get the same certificate.
    #[must_use]
    pub fn shared(&self) -> bool {
        let mut all_credentials = self.members.iter().map(|(_, credentials)| credentials.as_ref());
        let Some(Some(first)) = all_credentials.next() else { return false };
        all_credentials.all(|credentials| {
            credentials.is_some_and(|credentials| same_cert(&credentials.leaf, &first.leaf))
        })
    }

    /// Whether the new CA file has every CA of `bundle`.
    pub(crate) fn keeps_cas(&self, bundle: &[u8]) -> bool {
        trust::includes(&self.roots, bundle)
    }

    /// The name of the root CA, if the chain ends at an intermediate.
    pub(crate) fn missing_root(&self) -> Option<String> {
        trust::missing_root(&self.roots)
    }

    /// The paths of the files in [`Self::set`], relative to the output directory.
    #[must_use]
    pub fn paths(&self) -> TlsPaths {
        let stem = if self.shared() { "kubernetes" } else { "{member}" };
        TlsPaths {
            ca: "ca.pem".into(),
            cert: format!("{stem}.pem").into(),
            key: format!("{stem}-key.pem").into(),
        }
    }

    /// Encodes the assigned certificates and keys as PEM files for etcd. Skips members that lack a
    /// certificate or key.
    ///
    /// # Errors
    /// If OpenSSL cannot encode one.
    pub fn set(&self) -> Result<Set, IssueError> {
        let to_pem = |certs: &mut dyn Iterator<Item = &X509>| {
            certs.map(|cert| cert.to_pem()).collect::<Result<Vec<_>, _>>().map(|all| all.concat())
        };
        let mut set = Set::default();
        set.public.push(("ca.pem".to_owned(), to_pem(&mut self.roots.iter())?));

        let count = if self.shared() { 1 } else { self.members.len() };
        for (need, credentials) in self.members.iter().take(count) {
            let Some(Credentials { leaf, intermediates, key: Some(key) }) = credentials else {
                continue;
            };
            let name = if self.shared() { "kubernetes" } else { need.name.as_str() };
            let chain = to_pem(&mut std::iter::once(leaf).chain(intermediates))?;
            set.public.push((format!("{name}.pem"), chain));
            let key = Secret::new(key.private_key_to_pem_pkcs8()?);
            set.private.push((format!("{name}-key.pem"), key));
        }
        Ok(set)
    }
}

/// Rates how well `leaf` matches the member. Zero means no match.
fn score(leaf: &X509, need: &Need) -> usize {
    let names = describe::names(leaf);
    let name = need.name.as_str();
    let label = |dns: &str| dns.split('.').next().is_some_and(|l| l.eq_ignore_ascii_case(name));
    let common_name = describe::subject(leaf);
    if names.ips.contains(&need.address) {
        8
    } else if names.dns.iter().any(|dns| dns.eq_ignore_ascii_case(name)) {
        6
    } else if names.dns.iter().any(|dns| label(dns) || *dns == need.address.to_string()) {
        4
    } else if label(&common_name) {
        2
    } else {
        0
    }
}

fn facts(leaf: &X509) -> Facts {
    let names = describe::names(leaf);
    let dns = names.dns.iter().map(|dns| format!("DNS:{dns}"));
    let ips = names.ips.iter().map(|ip| format!("IP:{ip}"));

    let usage = leaf.extended_key_usage();
    let kinds = [
        (X509ExtendedKeyUsage::SSL_SERVER, "TLS Web Server Authentication"),
        (X509ExtendedKeyUsage::SSL_CLIENT, "TLS Web Client Authentication"),
        (X509ExtendedKeyUsage::ANYEKU, "Any"),
    ];
    let labels = |usage: X509ExtendedKeyUsage| {
        kinds.iter().filter(move |(kind, _)| usage.contains(*kind)).map(|(_, label)| *label)
    };
    Facts {
        subject: describe::subject(leaf),
        issuer: describe::issuer(leaf),
        names: dns.chain(ips).collect(),
        usage: usage.into_iter().flat_map(labels).collect(),
        from: leaf.not_before().to_string(),
        to: leaf.not_after().to_string(),
        files: Vec::new(),
    }
}
