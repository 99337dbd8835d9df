//! A client that writes without pause, and remembers what was acknowledged.

use std::{
    collections::BTreeSet,
    fs,
    net::{IpAddr, SocketAddr, TcpStream},
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

use openssl::base64::encode_block;
use quorate::{
    cluster::{CLIENT_PORT, Secret},
    ssh::https::{Connection, Request, TlsClient},
};

use super::lab::Lab;

/// How long an answer may take before the client asks the next member. etcd drops what reaches a leader
/// that is handing over, and says nothing: that is no time without a quorum.
const PATIENCE: Duration = Duration::from_millis(400);
const PAUSE: Duration = Duration::from_millis(10);

pub(crate) struct Client {
    stop: Arc<AtomicBool>,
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
        let file = |folder: &Path, name: &str| fs::read(folder.join(name)).expect("a file");
        let ca: Vec<u8> = folders.iter().flat_map(|folder| file(folder, "ca.pem")).collect();
        let tls = folders.iter().map(|folder| {
            let key = Secret::new(file(folder, "kubernetes-key.pem"));
            TlsClient::new(&ca, &file(folder, "kubernetes.pem"), &key).expect("a client")
        });
        let tls: Vec<_> = tls.collect();
        let address = |member: &String| member.parse().expect("an address");
        let members: Vec<IpAddr> = members.iter().map(address).collect();
        let stop = Arc::new(AtomicBool::new(false));
        let (stopped, prefix) = (Arc::clone(&stop), prefix.to_owned());
        Self { stop, thread: thread::spawn(move || write(&tls, &members, prefix, &stopped)) }
    }

    /// All that was acknowledged must be there; how long nothing was.
    #[track_caller]
    pub(crate) fn end(self, lab: &Lab, node: &str) -> Writes {
        self.stop.store(true, Ordering::Relaxed);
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

fn write(tls: &[TlsClient], members: &[IpAddr], prefix: String, stop: &AtomicBool) -> Writes {
    let mut writes = Writes { prefix, acknowledged: BTreeSet::new(), gap: Duration::ZERO };
    // After silence, the next member comes first, then the next certificate.
    let ways = tls.iter().flat_map(|tls| members.iter().map(move |member| (tls, *member)));
    let (mut open, mut next) = (None, ways.cycle());
    let mut last = Instant::now();
    for number in 0.. {
        if stop.load(Ordering::Relaxed) {
            break;
        }
        if open.is_none() {
            open = next.next().and_then(|(tls, member)| connect(tls, member));
        }
        let key = encode_block(format!("{}/{number}", writes.prefix).as_bytes());
        let body = Some(format!(r#"{{"key":"{key}","value":"{key}"}}"#));
        let request = Request { method: "POST", path: "/v3/kv/put".to_owned(), body };
        let answer = open.as_mut().and_then(|open| open.send(&request).ok());
        if answer.is_some_and(|answer| answer.status == 200) {
            writes.acknowledged.insert(number);
            writes.gap = writes.gap.max(last.elapsed());
            last = Instant::now();
            thread::sleep(PAUSE);
        } else {
            open = None;
        }
    }
    writes.gap = writes.gap.max(last.elapsed());
    writes
}

fn connect(tls: &TlsClient, member: IpAddr) -> Option<Connection<TcpStream>> {
    let wire = TcpStream::connect_timeout(&SocketAddr::new(member, CLIENT_PORT), PATIENCE).ok()?;
    wire.set_read_timeout(Some(PATIENCE)).ok()?;
    tls.open(wire, member).ok()
}
