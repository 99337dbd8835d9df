//! Runs the real scripts in a local shell, with a temporary folder for each node.

use std::{
    env, fs,
    net::SocketAddr,
    os::unix::fs::symlink,
    path::PathBuf,
    sync::{Arc, Mutex},
    time::Duration,
};

use openssl::{
    ec::{EcGroup, EcKey},
    nid::Nid,
    symm::Cipher,
};
use tempfile::TempDir;

use super::{
    offer::{Offer, Presence},
    search::{SearchRequest, search},
    *,
};
use crate::{
    cluster::Cluster,
    logic::{script::node_shell, survey::pem_files::KeyMatch},
    pki::{Authority, Check, Subject, Verdict},
    runtime::{
        engine::{ConnectFailure, Connection},
        ssh::{
            ByteStream, Call, Cancel, Host, HostError, Received, ScriptOutput, Stream,
            connect::{AuthMethod, RootAccess},
        },
    },
};

const NOW: i64 = 1_795_000_000;
const ALL: [usize; 5] = [0, 1, 2, 3, 4];

type Files = Vec<(String, Vec<u8>)>;

/// Five nodes without openssl.
pub(crate) struct Nodes {
    root: TempDir,
    /// Everything that the nodes have printed.
    sent: Arc<Mutex<String>>,
}

struct LocalHost {
    folder: PathBuf,
    sent: Arc<Mutex<String>>,
}

impl Host for LocalHost {
    fn run(
        &mut self,
        calls: &[Call<'_>],
        _: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<ScriptOutput>, HostError> {
        let folder = self.folder.display();
        let run = |call: &Call<'_>| {
            let script = String::from_utf8_lossy(call.script)
                .replace("/etc/etcd", &format!("{folder}/etcd"));
            let script = format!("getent() {{ echo ':::::{folder}/home:'; }}\n{script}");
            let path = self.folder.with_file_name("bin");
            let output = node_shell().env("PATH", path).args(["-c", &script]).output().unwrap();
            let [stdout, stderr] =
                [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
            self.sent.lock().unwrap().extend([stdout.as_str(), stderr.as_str()]);
            ScriptOutput {
                status: output.status.code().unwrap(),
                stdout,
                stderr,
                duration: Duration::ZERO,
            }
        };
        Ok(calls.iter().map(run).collect())
    }

    fn download(
        &mut self,
        call: Call<'_>,
        sink: &mut dyn FnMut(Received<'_>) -> bool,
    ) -> Result<ScriptOutput, HostError> {
        let output = self.run(&[call], &mut |_, _, _| {})?.remove(0);
        sink(Received::Data(output.stdout.as_bytes()));
        Ok(output)
    }

    fn dial(&mut self, _: SocketAddr, _: Duration) -> Result<Box<dyn ByteStream + '_>, HostError> {
        Err(HostError::Cancelled)
    }
}

impl Connector for Nodes {
    fn connect(&self, member: &Member, _: &Cancel) -> Result<Connection, Box<ConnectFailure>> {
        let folder = self.root.path().join(member.name.as_str());
        Ok(Connection {
            host: Box::new(LocalHost { folder, sent: Arc::clone(&self.sent) }),
            user: "stud".to_owned(),
            auth_method: AuthMethod::NotRequired,
            root: RootAccess::Sudo,
        })
    }
}

impl Nodes {
    fn new() -> Self {
        let root = tempfile::tempdir().unwrap();
        let bin = root.path().join("bin");
        fs::create_dir(&bin).unwrap();
        let search_path = env::var_os("PATH").unwrap();
        for tool in ["base64", "cut", "grep", "head", "od", "sed", "tr"] {
            let mut paths = env::split_paths(&search_path).map(|dir| dir.join(tool));
            symlink(paths.find(|path| path.exists()).unwrap(), bin.join(tool)).unwrap();
        }
        Self { root, sent: Arc::default() }
    }

    fn with_files(files: &Files) -> Self {
        let nodes = Self::new();
        nodes.put(&ALL, "home", files);
        nodes
    }

    pub(crate) fn with_shared_certificate() -> Self {
        Self::with_files(&issue(&authority(), "kubernetes", &ALL, NOW))
    }

    pub(crate) fn with_own_certificates() -> Self {
        let (nodes, ca) = (Self::new(), authority());
        for node in ALL {
            nodes.put(&[node], "home", &issue(&ca, "kubernetes", &[node], NOW));
        }
        nodes
    }

    fn put(&self, nodes: &[usize], folder: &str, files: &[(String, Vec<u8>)]) {
        for node in nodes {
            let folder = self.root.path().join(lab().members[*node].name.as_str()).join(folder);
            fs::create_dir_all(&folder).unwrap();
            for (name, content) in files {
                fs::write(folder.join(name), content).unwrap();
            }
        }
    }

    pub(crate) fn offer(&self) -> Offer {
        let mut offers = search(self, &request(), NOW).offers;
        assert_eq!(offers.len(), 1);
        offers.remove(0)
    }

    fn fetch(&self, offer: &Offer) -> Result<Set, FetchError> {
        with_keys(&offer.certificates, &offer.keys, self, &Login::default())
    }

    /// Whether the secret number of this EC key has left a node, as PEM or in hex.
    fn has_sent(&self, key: &[u8]) -> bool {
        let sent = self.sent.lock().unwrap();
        let parsed = pem::private_key(&Secret::new(key.to_vec())).unwrap().ec_key().unwrap();
        let hex = parsed.private_key().to_hex_str().unwrap().to_lowercase();
        let first_line = std::str::from_utf8(key).unwrap().lines().nth(1).unwrap();
        sent.contains(first_line) || sent.contains(&hex)
    }
}

fn lab() -> Cluster {
    Cluster::parse(include_str!("../../../assets/cluster.toml"), "/lab".as_ref(), None).unwrap()
}

fn request() -> SearchRequest {
    let members = lab().members;
    let nodes = members.iter().map(|member| member.name.clone()).collect();
    SearchRequest { members, nodes, folder: None, ca: None }
}

fn authority() -> Authority {
    Authority::new("Kubernetes", NOW - 500 * 86_400, 3650).unwrap()
}

/// The CA, a certificate with the addresses of `members`, and its key.
fn issue(ca: &Authority, name: &str, members: &[usize], from_unix: i64) -> Files {
    let ips = members.iter().map(|index| lab().members[*index].address.ip()).collect();
    let subject = Subject { common_name: name.to_owned(), dns: vec![name.to_owned()], ips };
    let pair = ca.issue(&subject, from_unix, 365).unwrap();
    vec![
        ("ca.pem".to_owned(), ca.cert_pem().unwrap()),
        (format!("{name}.pem"), pair.cert_pem),
        (format!("{name}-key.pem"), pair.key_pem.reveal().to_vec()),
    ]
}

fn presence(offer: &Offer) -> Vec<Presence> {
    offer.pairs.iter().map(|pair| pair.presence).collect()
}

#[test]
fn a_search_reads_no_key_and_a_fetch_only_the_members_key() {
    let ca = authority();
    let files = issue(&ca, "kubernetes", &ALL, NOW);
    let admin = issue(&ca, "admin", &[], NOW);
    let certificate = files[1].1.as_slice();
    let key = files[2].1.as_slice();
    let ca_key = ca.key_pem().unwrap().reveal().to_vec();
    let both = [certificate, key].concat();
    let others = [
        ("ca-key.pem", ca_key.clone()),
        ("kubernetes.csr", b"-----BEGIN CERTIFICATE REQUEST-----\n".to_vec()),
        ("one line.pem", String::from_utf8_lossy(&both).replace('\n', "\\n").into_bytes()),
        ("cut.pem", [&certificate[..200], b"\n".as_slice(), key].concat()),
        ("both.pem", both),
    ];
    let nodes = Nodes::with_files(&files);
    nodes.put(&[0], "home", &admin);
    nodes.put(&[0], "home", &others.map(|(name, content)| (name.to_owned(), content)));
    let sent = || [key, admin[2].1.as_slice(), ca_key.as_slice()].map(|key| nodes.has_sent(key));

    let offer = nodes.offer();
    assert!(offer.is_usable() && offer.has_lab_names() && offer.is_in_home);
    assert!(offer.ca.as_ref().unwrap().has_key);
    assert_eq!(presence(&offer), [Presence::Same; 5]);
    assert_eq!(sent(), [false; 3]);

    let fetched = nodes.fetch(&offer).unwrap();
    assert_eq!(
        fetched.names().collect::<Vec<_>>(),
        ["ca.pem", "kubernetes.pem", "kubernetes-key.pem"]
    );
    assert!(fetched.is_in(offer.folder.as_ref()), "the same bytes");
    assert_eq!(sent(), [true, false, false]);
}

#[test]
fn nodes_with_other_files_or_none_get_those_of_the_majority() {
    use Presence::{Different, Missing, Same};
    let (nodes, files) = (Nodes::new(), issue(&authority(), "kubernetes", &ALL, NOW));
    nodes.put(&[2], "home", &files);
    assert_eq!(presence(&nodes.offer()), [Missing, Missing, Same, Missing, Missing]);

    let other = issue(&authority(), "kubernetes", &ALL, NOW);
    nodes.put(&[1, 3], "home", &files);
    nodes.put(&[0], "home", &other);
    nodes.put(&[1], "home", &other[2..]);
    let offer = nodes.offer();
    assert_eq!(presence(&offer), [Different, Different, Same, Same, Missing]);
    assert!(offer.is_usable());
    assert_eq!(nodes.fetch(&offer).unwrap().keys().count(), 1);

    let one_ca = SearchRequest { ca: Some(other[0].1.clone()), ..request() };
    let one_node = SearchRequest { nodes: request().nodes[..1].to_vec(), ..request() };
    for request in [one_ca, one_node] {
        assert_eq!(
            search(&nodes, &request, NOW).offers[0].certificates["kubernetes.pem"],
            other[1].1
        );
    }
}

#[test]
fn each_node_keeps_its_own_certificate_from_one_ca() {
    let nodes = Nodes::with_own_certificates();
    let offer = nodes.offer();
    assert!(offer.is_usable() && offer.paths.per_member());
    assert_eq!(nodes.fetch(&offer).unwrap().keys().count(), 5);
}

#[test]
fn a_failed_check_makes_the_files_unusable() {
    let ca = authority();
    for (files, check, count) in [
        (issue(&ca, "kubernetes", &[0, 1, 2, 4], NOW), Check::Address, 1),
        (issue(&ca, "kubernetes", &ALL, NOW - 400 * 86_400), Check::Dates, 5),
        (issue(&ca, "kubernetes", &ALL, NOW).split_off(1), Check::Chain, 5),
    ] {
        let offer = Nodes::with_files(&files).offer();
        let failed = offer.pairs.iter().filter(|pair| pair.verdict(check) == Some(Verdict::Wrong));
        assert_eq!((failed.count(), offer.is_usable()), (count, false), "{check:?}");
    }
}

#[test]
fn a_wrong_key_is_found_on_the_node_or_else_when_it_is_fetched() {
    let other = EcKey::generate(&EcGroup::from_curve_name(Nid::X9_62_PRIME256V1).unwrap()).unwrap();
    let without_public_part = openssl::pkey::PKey::generate_ed25519().unwrap();
    for (key, expected) in [
        (other.private_key_to_pem(), KeyMatch::No),
        (
            other.private_key_to_pem_passphrase(Cipher::aes_128_cbc(), b"secret"),
            KeyMatch::Encrypted,
        ),
        (without_public_part.private_key_to_pem_pkcs8(), KeyMatch::Unknown),
    ] {
        let nodes = Nodes::with_shared_certificate();
        nodes.put(&ALL, "home", &[("kubernetes-key.pem".to_owned(), key.unwrap())]);
        let offer = nodes.offer();
        assert_eq!(offer.pairs[0].key.as_ref().unwrap().matches, expected);
        assert_eq!(offer.is_usable(), expected == KeyMatch::Unknown);
        assert!(matches!(nodes.fetch(&offer), Err(FetchError::WrongKey { .. })));
    }
}

#[test]
fn the_home_and_etcds_folder_are_two_offers_only_if_they_differ() {
    let ca = authority();
    let files = issue(&ca, "kubernetes", &ALL, NOW);
    let nodes = Nodes::with_files(&files);
    let in_home = || -> Vec<_> {
        search(&nodes, &request(), NOW).offers.iter().map(|offer| offer.is_in_home).collect()
    };

    nodes.put(&[0], "etcd", &files);
    assert_eq!(in_home(), [true]);
    nodes.put(&[0], "etcd", &issue(&ca, "kubernetes", &ALL, NOW));
    assert_eq!(in_home(), [true, false]);
    nodes.put(&ALL, "home", &issue(&ca, "kubernetes", &[0], NOW));
    assert_eq!(in_home(), [false, true], "the usable ones come first");
}

#[test]
fn unrelated_certificates_are_shown_only_in_a_folder_that_the_user_names() {
    let files = issue(&authority(), "admin", &[], NOW);
    let nodes = Nodes::with_files(&files);
    nodes.put(&[1], "home/lab 2", &files);
    assert!(search(&nodes, &request(), NOW).offers.is_empty());

    let named = SearchRequest { folder: Some("lab 2".to_owned()), ..request() };
    assert!(search(&nodes, &named, NOW).offers[0].folder.ends_with("icc-etcd-2/home/lab 2"));
}
