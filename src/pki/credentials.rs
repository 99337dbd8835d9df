//! Gets a client its certificate: the one in its folder while that lasts, or else a new one.

use std::{
    io,
    path::{Path, PathBuf},
};

use super::{
    Authority, BadAuthority, Bundle, Check, Pair, Set, Validity, Verdict,
    ca::unreadable,
    describe,
    files::read,
    pem::{self, normalize},
};
use crate::cluster::Secret;

pub(crate) struct Request<'a> {
    /// The members' CA.
    pub ca: &'a Path,
    /// The separate CA for clients, if there is one.
    pub client_ca: Option<&'a Path>,
    pub folder: &'a Path,
    /// The name of the pair's files, without `.crt` and `.key`.
    pub stem: &'a str,
    pub common_name: Option<&'a str>,
    /// A certificate and key that were issued for this client earlier, and need no CA key.
    pub spare: Option<[PathBuf; 2]>,
    pub renewal: Renewal,
    pub now_unix: i64,
    pub validity: Validity,
}

/// When the pair in the folder is replaced.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Renewal {
    /// If it has expired or expires soon. One with another fault may belong to something else.
    WhenDue,
    /// If it is due, or unusable for another reason, such as a change of the CA.
    WhenDueOrUnusable,
    Always,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// The folder had no pair.
    New,
    Renewed,
    Kept,
}

pub(crate) struct Credentials {
    /// The members' CA, as PEM.
    pub ca: Vec<u8>,
    pub pair: Pair,
    pub origin: Origin,
    /// The earliest expiry in the chain.
    pub end_unix: i64,
    pub is_due: bool,
}

/// A certificate and its key, and whether etcd would accept them from a client.
struct Candidate {
    pair: Pair,
    /// The end of its validity, or why etcd would refuse it, as a clause.
    end_unix: Result<i64, String>,
    /// It has expired or expires soon, and has no other fault.
    is_due: bool,
}

impl Candidate {
    fn new(pair: Pair, ca: &[u8], now_unix: i64) -> Self {
        let bundle = match Bundle::read(ca, &pair.cert_pem, &pair.key_pem) {
            Ok(bundle) => bundle,
            Err(error) => return Self { pair, end_unix: Err(error.to_string()), is_due: false },
        };
        let (dates, others): (Vec<_>, Vec<_>) =
            bundle.inspect_client(now_unix).into_iter().partition(|row| row.check == Check::Dates);
        let is_due = dates.iter().any(|row| row.verdict != Verdict::Ok)
            && others.iter().all(|row| row.verdict != Verdict::Wrong);
        let end_unix =
            match others.into_iter().chain(dates).find(|row| row.verdict == Verdict::Wrong) {
                Some(wrong) => Err(wrong.message),
                None => bundle.ends().ok_or_else(|| "its dates cannot be read".to_owned()),
            };
        Self { pair, end_unix, is_due }
    }
}

impl Request<'_> {
    /// Writes nothing. A pair that is due but still valid is kept if no better one can be had.
    pub(crate) fn obtain(&self) -> Result<Credentials, BadAuthority> {
        let content =
            |path: &Path| read(path).map_err(|source| unreadable(path.to_owned(), source));
        let ca = normalize(&content(self.ca)?);
        let signer = self.client_ca.unwrap_or(self.ca);
        let accepted = content(signer)?;

        let paths = ["crt", "key"].map(|end| self.folder.join(format!("{}.{end}", self.stem)));
        let old = read_pair(&paths).map(|pair| Candidate::new(pair, &accepted, self.now_unix));
        if old.is_none() {
            require_readable_or_absent(&paths)?;
        }

        let replacement = |old: Option<&Candidate>| self.replacement(signer, &accepted, old);
        let (chosen, origin) = match old {
            None => (replacement(None)?, Origin::New),
            Some(old) if !self.replaces(&old) => (old, Origin::Kept),
            Some(old) if old.end_unix.is_err() || self.renewal == Renewal::Always => {
                (replacement(Some(&old))?, Origin::Renewed)
            }
            Some(old) => match replacement(Some(&old)) {
                Ok(new) if !new.is_due => (new, Origin::Renewed),
                _ => (old, Origin::Kept),
            },
        };

        let Candidate { pair, end_unix, is_due } = chosen;
        let [path, _] = paths;
        let end_unix = end_unix.map_err(|problem| BadAuthority::BadPair { path, problem })?;
        Ok(Credentials { ca, pair, origin, end_unix, is_due })
    }

    /// The spare pair unless it is due, or else a new one, or else the spare one after all.
    /// `accepted` is the content of the `signer`'s file.
    fn replacement(
        &self,
        signer: &Path,
        accepted: &[u8],
        old: Option<&Candidate>,
    ) -> Result<Candidate, BadAuthority> {
        let judge = |pair| Candidate::new(pair, accepted, self.now_unix);
        let spare = if self.renewal == Renewal::Always { None } else { self.spare.as_ref() };
        match spare.and_then(read_pair).map(judge).filter(|spare| spare.end_unix.is_ok()) {
            Some(spare) if !spare.is_due => Ok(spare),
            spare => self.issue(signer, old).map(judge).or_else(|error| spare.ok_or(error)),
        }
    }

    fn replaces(&self, old: &Candidate) -> bool {
        match self.renewal {
            Renewal::WhenDue => old.is_due,
            Renewal::WhenDueOrUnusable => old.is_due || old.end_unix.is_err(),
            Renewal::Always => true,
        }
    }

    /// Keeps the `old` common name: with authentication on, it is etcd's user name.
    fn issue(&self, signer: &Path, old: Option<&Candidate>) -> Result<Pair, BadAuthority> {
        let ca = Authority::read(signer, self.now_unix)?;
        let old_name = old.and_then(|old| common_name(&old.pair));
        Ok(match self.common_name {
            Some(name) => {
                ca.issue_client(old_name.as_deref().unwrap_or(name), self.now_unix, self.validity)?
            }
            None => ca.issue_anonymous(self.stem, self.now_unix, self.validity)?,
        })
    }
}

/// A file that cannot be read, such as another user's key, must not look like a missing one.
fn require_readable_or_absent(paths: &[PathBuf]) -> Result<(), BadAuthority> {
    for path in paths {
        if let Err(error) = read(path).map(Secret::new)
            && error.kind() != io::ErrorKind::NotFound
        {
            return Err(unreadable(path.clone(), error));
        }
    }
    Ok(())
}

impl Credentials {
    pub(crate) fn common_name(&self) -> Option<String> {
        common_name(&self.pair)
    }

    pub(crate) fn into_set(self, stem: &str) -> Set {
        Set::default()
            .with("ca.crt", self.ca)
            .with(&format!("{stem}.crt"), self.pair.cert_pem)
            .with_key(&format!("{stem}.key"), self.pair.key_pem)
    }
}

pub(crate) fn common_name(pair: &Pair) -> Option<String> {
    describe::common_name(pem::certificates(&pair.cert_pem).ok()?.first()?)
}

/// `None` if one of the two files is missing.
pub(crate) fn read_pair([cert, key]: &[PathBuf; 2]) -> Option<Pair> {
    Some(Pair { cert_pem: read(cert).ok()?, key_pem: Secret::new(read(key).ok()?) })
}
