//! A client that writes without pause, and remembers what was acknowledged.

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
    ssh::https::{Connection, Request, TlsClient},
};

use super::lab::{Lab, until};

/// How long an answer may take before the client asks the next member. etcd drops what reaches a leader
/// that is handing over, and says nothing: that is no time without a quorum.
const PATIENCE: Duration = Duration::from_millis(400);
const FAST: Pace = Pace { pause: Duration::from_millis(25), timeout: PATIENCE };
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

/// What a client wrote.
pub(crate) struct Writes {
    prefix: String,
    acknowledged: BTreeSet<u32>,
    /// The longest time without a successful write.
    pub(crate) gap: Duration,
}

impl Client {
    /// Writes through these members, one at a time.
    pub(crate) fn start(lab: &Lab, prefix: &str, nodes: &[&str]) -> Self {
        Self::with(lab, prefix, nodes, &[lab.dir()])
    }

    /// The same with several certificates, one in each folder. All their CAs are trusted.
    pub(crate) fn with(lab: &Lab, prefix: &str, nodes: &[&str], folders: &[&Path]) -> Self {
        let members: Vec<_> = nodes.iter().map(|node| lab.address(node)).collect();
        Self::at(&members, prefix, folders)
    }

    /// The same at these addresses.
    pub(crate) fn at(members: &[String], prefix: &str, folders: &[&Path]) -> Self {
        Self::paced(members, prefix, folders, FAST)
    }

    /// For tests that measure no gaps: it leaves the CPU to quorate.
    pub(crate) fn slow(members: &[String], prefix: &str, folders: &[&Path]) -> Self {
        Self::paced(members, prefix, folders, SLOW)
    }

    fn paced(members: &[String], prefix: &str, folders: &[&Path], pace: Pace) -> Self {
        let file = |folder: &Path, name: &str| fs::read(folder.join(name)).expect("a file");
        let ca: Vec<u8> = folders.iter().flat_map(|folder| file(folder, "ca.pem")).collect();
        let tls = folders.iter().map(|folder| {
            let key = Secret::new(file(folder, "kubernetes-key.pem"));
            TlsClient::new(&ca, &file(folder, "kubernetes.pem"), &key).expect("a client")
        });
        let tls: Vec<_> = tls.collect();
        let address = |member: &String| member.parse().expect("an address");
        let members: Vec<IpAddr> = members.iter().map(address).collect();
        let count = Arc::default();
        let (counter, prefix) = (Arc::downgrade(&count), prefix.to_owned());
        Self { count, thread: thread::spawn(move || write(&tls, &members, prefix, pace, &counter)) }
    }

    /// Waits until more than ten further writes are acknowledged.
    pub(crate) fn await_writes(&self) {
        let before = self.count.load(Ordering::Relaxed);
        until("the client writes", || self.count.load(Ordering::Relaxed) > before + 10);
    }

    /// All that was acknowledged must be there; how long nothing was.
    #[track_caller]
    pub(crate) fn end(self, lab: &Lab, node: &str) -> Writes {
        drop(self.count);
        let writes = self.thread.join().expect("its writes");
        let command = format!(
            ". /etc/profile.d/etcdctl.sh; etcdctl get {}/ --prefix --keys-only\n",
            writes.prefix
        );
        let there = lab.on(node, &command);
        let number = |key: &str| key.rsplit('/').next()?.parse().ok();
        let there: BTreeSet<u32> = there.lines().filter_map(number).collect();
        let lost: Vec<_> = writes.acknowledged.difference(&there).collect();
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
    // After silence, the next member comes first, then the next certificate.
    let ways = tls.iter().flat_map(|tls| members.iter().map(move |member| (tls, *member)));
    let (mut open, mut next) = (None, ways.cycle());
    let mut last = Instant::now();
    for number in 0.. {
        let Some(count) = count.upgrade() else { break };
        if open.is_none() {
            open = next.next().and_then(|(tls, member)| connect(tls, member, pace.timeout));
        }
        let key = encode_block(format!("{}/{number}", writes.prefix).as_bytes());
        let body = Some(format!(r#"{{"key":"{key}","value":"{key}"}}"#));
        let request = Request { method: "POST", path: "/v3/kv/put".to_owned(), body };
        let answer = open.as_mut().and_then(|open| open.send(&request).ok());
        if answer.is_some_and(|answer| answer.status == 200) {
            writes.acknowledged.insert(number);
            writes.gap = writes.gap.max(last.elapsed());
            last = Instant::now();
            count.fetch_add(1, Ordering::Relaxed);
        } else {
            open = None;
        }
        thread::sleep(pace.pause);
    }
    writes.gap = writes.gap.max(last.elapsed());
    writes
}

fn connect(tls: &TlsClient, member: IpAddr, timeout: Duration) -> Option<Connection<TcpStream>> {
    let wire = TcpStream::connect_timeout(&SocketAddr::new(member, CLIENT_PORT), timeout).ok()?;
    wire.set_read_timeout(Some(timeout)).ok()?;
    tls.open(wire, member).ok()
}
