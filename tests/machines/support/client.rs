//! An etcd client that writes continuously, and records the acknowledged writes.

use std::{
    collections::BTreeSet,
    fs,
    net::{IpAddr, SocketAddr, TcpStream},
    path::Path,
    sync::{
        Arc, Weak,
        atomic::{AtomicUsize, Ordering},
    },
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

use openssl::base64::encode_block;
use quorate::{
    cluster::{CLIENT_PORT, Secret},
    runtime::ssh::https::{Connection, Request, TlsClient},
};

use super::lab::{Lab, wait_until};

/// The time after which the client tries the next member. etcd silently drops requests during a
/// leadership transfer, which must not count as a loss of quorum.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(400);
const FAST: Pace = Pace { pause: Duration::from_millis(25), timeout: REQUEST_TIMEOUT };
const SLOW: Pace = Pace { pause: Duration::from_millis(100), timeout: Duration::from_secs(2) };

#[derive(Clone, Copy)]
struct Pace {
    pause: Duration,
    timeout: Duration,
}

pub(crate) struct Client {
    /// Counts acknowledged writes. The thread ends when this is dropped, even in a failed test.
    count: Arc<AtomicUsize>,
    thread: JoinHandle<Writes>,
}

/// The record of a client's writes.
pub(crate) struct Writes {
    prefix: String,
    acknowledged: BTreeSet<u32>,
    /// The longest time without a successful write.
    pub(crate) gap: Duration,
}

impl Client {
    /// Writes through these members, one at a time.
    pub(crate) fn start(lab: &Lab, prefix: &str, nodes: &[&str]) -> Self {
        Self::with_certificates(lab, prefix, nodes, &[lab.dir()])
    }

    /// Uses one certificate from each folder, and trusts all their CAs.
    pub(crate) fn with_certificates(
        lab: &Lab,
        prefix: &str,
        nodes: &[&str],
        folders: &[&Path],
    ) -> Self {
        let members: Vec<_> = nodes.iter().map(|node| lab.address(node)).collect();
        Self::at_addresses(&members, prefix, folders)
    }

    /// Takes the members' IP addresses instead of their names.
    pub(crate) fn at_addresses(members: &[String], prefix: &str, folders: &[&Path]) -> Self {
        Self::paced(members, prefix, folders, FAST)
    }

    /// Writes at a lower rate, leaving the CPU to quorate. For tests that measure no write stalls.
    pub(crate) fn slow(members: &[String], prefix: &str, folders: &[&Path]) -> Self {
        Self::paced(members, prefix, folders, SLOW)
    }

    fn paced(members: &[String], prefix: &str, folders: &[&Path], pace: Pace) -> Self {
        let tls = tls_clients(folders);
        let address = |member: &String| member.parse().expect("an address");
        let members: Vec<IpAddr> = members.iter().map(address).collect();
        let count = Arc::default();
        let (counter, prefix) = (Arc::downgrade(&count), prefix.to_owned());
        Self { count, thread: thread::spawn(move || write(&tls, &members, prefix, pace, &counter)) }
    }

    /// Waits until more than ten further writes are acknowledged.
    pub(crate) fn await_writes(&self) {
        let before = self.count.load(Ordering::Relaxed);
        wait_until("the client writes", || self.count.load(Ordering::Relaxed) > before + 10);
    }

    /// Stops writing, and asserts that `node` has every acknowledged write.
    #[track_caller]
    pub(crate) fn finish(self, lab: &Lab, node: &str) -> Writes {
        drop(self.count);
        let writes = self.thread.join().expect("its writes");
        let command = format!(
            ". /etc/profile.d/etcdctl.sh; etcdctl get {}/ --prefix --keys-only\n",
            writes.prefix
        );
        let stored = lab.run_on(node, &command);
        let number = |key: &str| key.rsplit('/').next()?.parse().ok();
        let stored: BTreeSet<u32> = stored.lines().filter_map(number).collect();
        let lost: Vec<_> = writes.acknowledged.difference(&stored).collect();
        assert!(lost.is_empty(), "lost writes: {lost:?}");
        assert!(writes.acknowledged.len() > 10, "it wrote next to nothing");
        writes
    }
}

fn write(
    tls: &[TlsClient],
    members: &[IpAddr],
    prefix: String,
    pace: Pace,
    count: &Weak<AtomicUsize>,
) -> Writes {
    let mut writes = Writes { prefix, acknowledged: BTreeSet::new(), gap: Duration::ZERO };
    // After a failure, try the next member. After the last member, try the next certificate.
    let routes = tls.iter().flat_map(|tls| members.iter().map(move |member| (tls, *member)));
    let (mut connection, mut next) = (None, routes.cycle());
    let mut last_success = Instant::now();
    for number in 0.. {
        let Some(count) = count.upgrade() else { break };
        if connection.is_none() {
            connection = next.next().and_then(|(tls, member)| connect(tls, member, pace.timeout));
        }
        let key = encode_block(format!("{}/{number}", writes.prefix).as_bytes());
        let body = Some(format!(r#"{{"key":"{key}","value":"{key}"}}"#));
        let request = Request { method: "POST", path: "/v3/kv/put".to_owned(), body };
        let response = connection.as_mut().and_then(|connection| connection.send(&request).ok());
        if response.is_some_and(|response| response.status == 200) {
            writes.acknowledged.insert(number);
            writes.gap = writes.gap.max(last_success.elapsed());
            last_success = Instant::now();
            count.fetch_add(1, Ordering::Relaxed);
        } else {
            connection = None;
        }
        thread::sleep(pace.pause);
    }
    writes.gap = writes.gap.max(last_success.elapsed());
    writes
}

/// One client for each folder's certificate. Each trusts the CAs of all folders.
fn tls_clients(folders: &[&Path]) -> Vec<TlsClient> {
    let file = |folder: &Path, name: &str| fs::read(folder.join(name)).expect("a file");
    let ca: Vec<u8> = folders.iter().flat_map(|folder| file(folder, "ca.pem")).collect();
    let clients = folders.iter().map(|folder| {
        let key = Secret::new(file(folder, "kubernetes-key.pem"));
        TlsClient::new(&ca, &file(folder, "kubernetes.pem"), &key).expect("a client")
    });
    clients.collect()
}

/// Reads a member's metrics from its client port.
pub(crate) fn metrics(lab: &Lab, node: &str) -> String {
    let member = lab.address(node).parse().expect("an address");
    let connection = connect(&tls_clients(&[lab.dir()])[0], member, Duration::from_secs(5));
    let request = Request { method: "GET", path: "/metrics".to_owned(), body: None };
    let response = connection.expect("a connection").send(&request).expect("the metrics");
    String::from_utf8_lossy(&response.body).into_owned()
}

fn connect(tls: &TlsClient, member: IpAddr, timeout: Duration) -> Option<Connection<TcpStream>> {
    let socket = TcpStream::connect_timeout(&SocketAddr::new(member, CLIENT_PORT), timeout).ok()?;
    socket.set_read_timeout(Some(timeout)).ok()?;
    tls.open(socket, member).ok()
}
