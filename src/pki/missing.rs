//! Issues the certificates missing from a cluster's folder, with the existing CA and the file names
//! from the cluster file.

use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    path::{Path, PathBuf},
};

use itertools::Itertools;
use openssl::x509::X509;

use super::{
    Authority, BadAuthority, IssueError, Pair, Set, Validity,
    ca::{key_beside, unreadable},
    client::Client,
    describe,
    extra_names::ExtraNamesFn,
    files::read,
    pem, root_user,
    set::subject,
};
use crate::cluster::{Cluster, Member};

/// A request to issue missing certificates.
#[derive(Clone, Copy, Debug)]
pub struct Wanted<'a> {
    pub cluster: &'a Cluster,
    /// The separate CA for clients, if there is one.
    pub client_ca: Option<&'a Path>,
    /// The output folder.
    pub folder: &'a Path,
    /// The folder gets a CA of its own, even if the cluster has one elsewhere.
    pub new_ca: bool,
}

/// The newly issued files.
#[derive(Default)]
pub struct Issued {
    pub set: Set,
    /// The file names of new CA keys.
    pub ca_keys: Vec<String>,
}

/// A CA, and the pairs that it signs.
struct Signed<'a> {
    title: String,
    ca: Place,
    pairs: Vec<(Owner<'a>, Place)>,
}

/// The paths of a certificate and its key.
struct Place {
    /// The paths from the cluster file.
    paths: [PathBuf; 2],
    /// The names to use if two pairs would collide in the folder.
    standard: String,
}

/// The owner of a pair.
enum Owner<'a> {
    Members(&'a str, Vec<&'a Member>),
    Client(Client),
    RootUser,
}

impl Owner<'_> {
    /// Keeps the names of the `old` certificate: clients may connect by any of them, and with
    /// authentication on, the common name is etcd's user name.
    fn issue(
        &self,
        ca: &Authority,
        old: Option<&X509>,
        extra_names: ExtraNamesFn<'_>,
        now_unix: i64,
        validity: Validity,
    ) -> Result<Pair, IssueError> {
        let common_name = old.and_then(describe::common_name);
        let common_name = common_name.as_deref();
        match self {
            Self::Members(name, members) => {
                let mut subject = subject(common_name.unwrap_or(name), members);
                let mut extra = old.map_or_default(describe::names);
                extra.dns.retain(|dns| !subject.dns.contains(dns));
                extra.ips.retain(|ip| !subject.ips.contains(ip));
                subject.dns.extend(extra.dns);
                subject.ips.extend(extra.ips);
                let names: Vec<_> = members.iter().flat_map(|member| extra_names(member)).collect();
                ca.issue(&subject.with_names(&names), now_unix, validity)
            }
            Self::Client(client) => {
                ca.issue_client(common_name.unwrap_or(client.common_name()), now_unix, validity)
            }
            Self::RootUser => ca.issue_client(root_user::NAME, now_unix, validity),
        }
    }
}

/// The certificates that a renewal replaces, by path; `None` for a damaged one.
#[derive(Default)]
pub(crate) struct OldCertificates(BTreeMap<PathBuf, Option<X509>>);

impl OldCertificates {
    pub(crate) fn read(paths: &[PathBuf]) -> Self {
        let leaf = |path: &PathBuf| {
            let chain = pem::certificates(&read(path).ok()?).ok()?;
            // Some files have the CA first.
            chain.into_iter().min_by_key(describe::self_issued)
        };
        Self(paths.iter().map(|path| (path.clone(), leaf(path))).collect())
    }
}

fn new_authority(
    title: &str,
    [cert, key]: [String; 2],
    issued: &mut Issued,
    now_unix: i64,
    validity: Validity,
) -> Result<Authority, BadAuthority> {
    let ca = Authority::new(title, now_unix, validity.of_new_ca())?;
    issued.ca_keys.push(key.clone());
    issued.set.public.push((cert, ca.cert_pem()?));
    issued.set.private.push((key, ca.key_pem()?));
    Ok(ca)
}

impl<'a> Wanted<'a> {
    /// Issues the missing files, valid from `now_unix`. With `{member}` in `[tls]`, each
    /// member and client gets a pair; otherwise all share one. Existing files are kept.
    /// A certificate without its key is kept too, because the key may be on the nodes.
    ///
    /// # Errors
    /// If the existing CA cannot sign.
    pub fn issue(&self, now_unix: i64, validity: Validity) -> Result<Issued, BadAuthority> {
        self.reissue(&OldCertificates::default(), &|_| Vec::new(), now_unix, validity)
    }

    /// Like [`Self::issue`], but also replaces the `old` certificates, and keeps their names.
    /// The members also get the `extra_names`. A CA is replaced if it is in `old` with all that it signs.
    pub(crate) fn reissue(
        &self,
        old: &OldCertificates,
        extra_names: ExtraNamesFn<'_>,
        now_unix: i64,
        validity: Validity,
    ) -> Result<Issued, BadAuthority> {
        self.reissue_signed(&self.all(), old, extra_names, now_unix, validity)
    }

    /// Like [`Self::reissue`], only for the clients' own CA and what it signs.
    pub(crate) fn reissue_for_clients(
        &self,
        old: &OldCertificates,
        now_unix: i64,
    ) -> Result<Issued, BadAuthority> {
        let clients = self.all().split_off(1);
        self.reissue_signed(&clients, old, &|_| Vec::new(), now_unix, Validity::default())
    }

    fn reissue_signed(
        &self,
        all: &[Signed<'_>],
        old: &OldCertificates,
        extra_names: ExtraNamesFn<'_>,
        now_unix: i64,
        validity: Validity,
    ) -> Result<Issued, BadAuthority> {
        let has_distinct_names = self.has_distinct_names(all);
        let names = |place: &Place| {
            if has_distinct_names { self.own_names(place) } else { place.standard_names() }
        };
        let is_old = |name: &String| old.0.contains_key(&self.folder.join(name));

        let mut issued = Issued::default();
        for Signed { title, ca, pairs } in all {
            let (kept, missing): (Vec<_>, Vec<_>) = pairs
                .iter()
                .map(|(owner, place)| (owner, names(place)))
                // The root user's pair is optional, so it is only ever renewed here.
                .filter(|(owner, [cert, _])| !matches!(owner, Owner::RootUser) || is_old(cert))
                // A certificate without its key is in use elsewhere: a clone has no keys.
                .partition(|(_, [cert, _])| self.folder.join(cert).exists() && !is_old(cert));
            if missing.is_empty() {
                continue;
            }

            let ca_names = names(ca);
            let ca = if kept.is_empty() && is_old(&ca_names[0]) {
                new_authority(title, ca_names, &mut issued, now_unix, validity)?
            } else {
                let new_title = kept.is_empty().then_some(title.as_str());
                self.authority(ca, ca_names, new_title, &mut issued, now_unix, validity)?
            };

            for (owner, [cert, key]) in missing {
                let old = old.0.get(&self.folder.join(&cert)).and_then(Option::as_ref);
                let pair = owner.issue(&ca, old, extra_names, now_unix, validity)?;
                issued.set.public.push((cert, pair.cert_pem));
                issued.set.private.push((key, pair.key_pem));
            }
        }
        Ok(issued)
    }

    /// Files with the same name would overwrite each other.
    fn has_distinct_names(&self, all: &[Signed<'_>]) -> bool {
        let pairs = all.iter().flat_map(|signed| &signed.pairs).map(|(_, place)| place);
        let places = pairs.chain(all.iter().map(|signed| &signed.ca));
        places.flat_map(|place| self.own_names(place)).all_unique()
    }

    /// The existing files of members and clients, certificates before keys. `None` if any of them
    /// belongs in another folder.
    #[must_use]
    pub fn there(&self) -> Option<[Vec<PathBuf>; 2]> {
        let all = self.all();
        let files = [0, 1].map(|which| {
            let paths = all.iter().flat_map(|s| &s.pairs).filter_map(|(_, p)| p.paths.get(which));
            paths.filter(|path| path.exists()).cloned().collect::<BTreeSet<_>>()
        });
        let here = files.iter().flatten().all(|path| path.starts_with(self.folder));
        here.then(|| files.map(|files| files.into_iter().collect()))
    }

    /// Uses the folder's CA, or else the cluster file's. Creates a `new` one only if no pairs from
    /// a lost CA remain.
    fn authority(
        &self,
        place: &Place,
        [cert, key]: [String; 2],
        new: Option<&str>,
        issued: &mut Issued,
        now_unix: i64,
        validity: Validity,
    ) -> Result<Authority, BadAuthority> {
        let here = self.folder.join(&cert);
        let [there, _] = &place.paths;
        if here.exists() {
            return Authority::read(&here, now_unix);
        }
        if there.exists() && !self.new_ca {
            let pem = read(there).map_err(|source| unreadable(there.clone(), source))?;
            issued.set.public.push((cert, pem));
            return Authority::read(there, now_unix);
        }
        let title = new.ok_or_else(|| unreadable(here, io::ErrorKind::NotFound.into()))?;
        new_authority(title, [cert, key], issued, now_unix, validity)
    }

    fn all(&self) -> Vec<Signed<'a>> {
        let cluster = self.cluster;
        let clients = Client::ALL
            .map(|client| (Owner::Client(client), Place::new(client.pair(cluster), client.file())));
        let root_user = (Owner::RootUser, Place::new(root_user::pair(cluster), root_user::FILE));
        // A common name has 64 characters at most.
        let mut cluster_ca = Signed {
            title: format!("{:.50} CA", cluster.name),
            ca: Place::of_ca(&cluster.tls.ca, "ca"),
            pairs: self.member_pairs(),
        };

        if let Some(path) = self.client_ca {
            let client_ca = Signed {
                title: format!("{:.50} client CA", cluster.name),
                ca: Place::of_ca(path, "client-ca"),
                pairs: clients.into_iter().chain([root_user]).collect(),
            };
            return vec![cluster_ca, client_ca];
        }

        let is_wanted = |place: &Place| cluster.tls.per_member() || place.paths[0].exists();
        cluster_ca.pairs.extend(clients.into_iter().filter(|(_, place)| is_wanted(place)));
        cluster_ca.pairs.push(root_user);
        vec![cluster_ca]
    }

    fn member_pairs(&self) -> Vec<(Owner<'a>, Place)> {
        let Cluster { members, tls, .. } = self.cluster;
        if !tls.per_member() {
            let all = Owner::Members("kubernetes", members.iter().collect());
            return vec![(all, Place::new([tls.cert.clone(), tls.key.clone()], "kubernetes"))];
        }

        let pairs = members.iter().map(|member| {
            let paths = [tls.cert_of(&member.name), tls.key_of(&member.name)];
            let name = member.name.as_str();
            (Owner::Members(name, vec![member]), Place::new(paths, name))
        });
        pairs.collect()
    }

    /// The file names: from the cluster file if it points into the folder, otherwise bare names.
    fn own_names(&self, place: &Place) -> [String; 2] {
        place.paths.each_ref().map(|path| {
            let name = || path.file_name().map_or(path.as_path(), Path::new);
            let below = path.strip_prefix(self.folder).unwrap_or_else(|_| name());
            below.to_string_lossy().into_owned()
        })
    }
}

impl Place {
    fn new(paths: [PathBuf; 2], standard: &str) -> Self {
        Self { paths, standard: standard.to_owned() }
    }

    fn of_ca(certificate: &Path, standard: &str) -> Self {
        Self::new([certificate.to_owned(), key_beside(certificate)], standard)
    }

    fn standard_names(&self) -> [String; 2] {
        ["", "-key"].map(|end| format!("{}{end}.pem", self.standard))
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::{
        cluster::file::tests::lab,
        pki::{Verdict, inspect_files},
    };

    const NOW: i64 = 1_795_000_000;

    /// The lab's cluster with a pair for each member, in that folder.
    fn apart(dir: &Path) -> Cluster {
        let mut cluster = lab();
        cluster.tls.ca = dir.join("ca.pem");
        cluster.tls.cert = dir.join("{member}.pem");
        cluster.tls.key = dir.join("{member}-key.pem");
        cluster
    }

    fn issue(cluster: &Cluster, client_ca: Option<&Path>, folder: &Path) -> Vec<String> {
        let wanted = Wanted { cluster, client_ca, folder, new_ca: false };
        let Issued { set, .. } = wanted.issue(NOW, Validity::default()).unwrap();
        set.write_set(folder).unwrap();
        set.names().map(str::to_owned).collect()
    }

    fn assert_members_served(cluster: &Cluster) {
        for member in &cluster.members {
            let rows = inspect_files(&cluster.tls, member, NOW).unwrap();
            assert!(rows.iter().all(|row| row.verdict == Verdict::Ok), "{rows:?}");
        }
    }

    #[test]
    fn only_what_is_missing_is_issued_and_by_the_ca_that_is_there() {
        let dir = tempfile::tempdir().unwrap();
        let cluster = apart(dir.path());
        // A CA, five members, three clients: two files each.
        assert_eq!(issue(&cluster, None, dir.path()).len(), 18);
        let ca = fs::read(dir.path().join("ca.pem")).unwrap();
        assert!(issue(&cluster, None, dir.path()).is_empty());
        for name in ["icc-etcd-2.pem", "icc-etcd-2-key.pem", "backup.pem", "backup-key.pem"] {
            fs::remove_file(dir.path().join(name)).unwrap();
        }
        assert_eq!(issue(&cluster, None, dir.path()).len(), 4);
        assert_members_served(&cluster);
        assert_eq!(fs::read(dir.path().join("ca.pem")).unwrap(), ca);

        // In another folder, the same CA signs; its key stays where it is.
        let other = tempfile::tempdir().unwrap();
        assert!(!issue(&cluster, None, other.path()).contains(&"ca-key.pem".to_owned()));
        assert_members_served(&apart(other.path()));
        assert_eq!(fs::read(other.path().join("ca.pem")).unwrap(), ca);
    }

    #[test]
    fn without_the_cas_key_nothing_is_issued() {
        let dir = tempfile::tempdir().unwrap();
        let cluster = apart(dir.path());
        issue(&cluster, None, dir.path());
        for name in ["ca-key.pem", "icc-etcd-2.pem", "icc-etcd-2-key.pem"] {
            fs::remove_file(dir.path().join(name)).unwrap();
        }
        let folder = dir.path();
        let wanted = Wanted { cluster: &cluster, client_ca: None, folder, new_ca: false };
        let error = wanted.issue(NOW, Validity::default()).err().unwrap();
        assert!(matches!(error, BadAuthority::NoKey { .. }), "{error}");
        // Nor by a new CA that the other members would not know.
        fs::remove_file(dir.path().join("ca.pem")).unwrap();
        let error = wanted.issue(NOW, Validity::default()).err().unwrap();
        assert!(matches!(error, BadAuthority::Unreadable { .. }), "{error}");
    }

    #[test]
    fn clients_get_a_ca_of_their_own_where_the_cluster_file_has_one() {
        let dir = tempfile::tempdir().unwrap();
        let cluster = apart(dir.path());
        issue(&cluster, None, dir.path());
        for client in Client::ALL {
            client.pair(&cluster).iter().for_each(|file| fs::remove_file(file).unwrap());
        }
        fs::remove_file(dir.path().join("ca-key.pem")).unwrap();
        let ca = dir.path().join("client-ca.pem");
        // The CA and three clients.
        assert_eq!(issue(&cluster, Some(&ca), dir.path()).len(), 8);
        let ca = Authority::read(&ca, NOW).unwrap().cert_pem().unwrap();
        let [cert, key] = Client::Operator.pair(&cluster).map(|file| fs::read(file).unwrap());
        let bundle = crate::pki::Bundle::read(&ca, &cert, &crate::cluster::Secret::new(key));
        let rows = bundle.unwrap().inspect_client(NOW);
        assert!(rows.iter().all(|row| row.verdict == Verdict::Ok), "{rows:?}");
    }
}
