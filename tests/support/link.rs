//! A link that is slow, or breaks at a byte that a test chooses.

use std::{
    io::{Read, Write},
    net::{Shutdown, SocketAddr, TcpListener, TcpStream},
    sync::{Arc, Mutex, mpsc},
    thread,
    time::{Duration, Instant},
};

/// What the link does to bytes.
#[derive(Clone, Copy, Default)]
pub(crate) struct Link {
    /// How long every byte takes, each way.
    pub(crate) delay: Duration,
    /// Both ways end after that many bytes to the server.
    pub(crate) cut_up: Option<usize>,
    /// Both ways end after that many bytes from the server.
    pub(crate) cut_down: Option<usize>,
}

impl Link {
    /// Leads there from a new address of this computer, for one connection.
    pub(crate) fn to(self, there: SocketAddr) -> SocketAddr {
        self.listen(there).0
    }

    /// Like [`Self::to`], and also returns the delay, which can be changed at any time.
    pub(crate) fn listen(self, there: SocketAddr) -> (SocketAddr, Arc<Mutex<Duration>>) {
        let delay = Arc::new(Mutex::new(self.delay));
        let (delay_up, delay_down) = (Arc::clone(&delay), Arc::clone(&delay));
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let here = listener.local_addr().unwrap();
        thread::spawn(move || {
            let (near, _) = listener.accept().unwrap();
            let far = TcpStream::connect(there).unwrap();
            for socket in [&near, &far] {
                socket.set_nodelay(true).unwrap();
            }
            let (near2, far2) = (near.try_clone().unwrap(), far.try_clone().unwrap());
            let up = thread::spawn(move || carry(near, far, &delay_up, self.cut_up));
            carry(far2, near2, &delay_down, self.cut_down);
            up.join().unwrap();
        });
        (here, delay)
    }
}

/// Carries bytes until either end hangs up or enough have gone.
fn carry(mut from: TcpStream, mut to: TcpStream, delay: &Mutex<Duration>, cut: Option<usize>) {
    let (tx, rx) = mpsc::channel::<(Instant, Vec<u8>)>();
    let (from_end, to_end) = (from.try_clone().unwrap(), to.try_clone().unwrap());
    let out = thread::spawn(move || {
        let mut left = cut.unwrap_or(usize::MAX);
        for (due, bytes) in rx {
            // The delay is what this exists for.
            thread::sleep(due.saturating_duration_since(Instant::now()));
            let n = bytes.len().min(left);
            left -= n;
            if to.write_all(&bytes[..n]).is_err() || left == 0 {
                break;
            }
        }
        drop(from_end.shutdown(Shutdown::Both));
        drop(to_end.shutdown(Shutdown::Both));
    });
    let mut buffer = [0; 16 * 1024];
    while let Ok(n @ 1..) = from.read(&mut buffer) {
        let due = Instant::now() + *delay.lock().unwrap();
        if tx.send((due, buffer[..n].to_vec())).is_err() {
            break;
        }
    }
    drop(tx);
    out.join().unwrap();
}
