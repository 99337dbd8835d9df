//! A TCP proxy that adds latency, or disconnects after a given number of bytes.

use std::{
    io::{Read, Write},
    net::{Shutdown, SocketAddr, TcpListener, TcpStream},
    sync::{Arc, Mutex, mpsc},
    thread,
    time::{Duration, Instant},
};

/// The faults to inject into a connection.
#[derive(Clone, Copy, Default)]
pub(crate) struct Link {
    /// The latency in each direction.
    pub(crate) delay: Duration,
    /// Disconnects after this many bytes to the server.
    pub(crate) cut_up: Option<usize>,
    /// Disconnects after this many bytes from the server.
    pub(crate) cut_down: Option<usize>,
}

impl Link {
    /// Returns a new local address that forwards one connection to `target`.
    pub(crate) fn to(self, target: SocketAddr) -> SocketAddr {
        self.listen(target).0
    }

    /// Like [`Self::to`], and also returns the delay of the server's replies, which can be changed
    /// at any time. While it is locked, no reply gets through.
    pub(crate) fn listen(self, target: SocketAddr) -> (SocketAddr, Arc<Mutex<Duration>>) {
        let delay = Arc::new(Mutex::new(self.delay));
        let (delay_up, delay_down) = (Mutex::new(self.delay), Arc::clone(&delay));
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        thread::spawn(move || {
            let (client, _) = listener.accept().unwrap();
            let server = TcpStream::connect(target).unwrap();
            for socket in [&client, &server] {
                socket.set_nodelay(true).unwrap();
            }
            let (client_writer, server_reader) =
                (client.try_clone().unwrap(), server.try_clone().unwrap());
            let up = thread::spawn(move || forward(client, server, &delay_up, self.cut_up));
            forward(server_reader, client_writer, &delay_down, self.cut_down);
            up.join().unwrap();
        });
        (address, delay)
    }
}

/// Forwards bytes until either side disconnects or `cut` is reached.
fn forward(mut from: TcpStream, mut to: TcpStream, delay: &Mutex<Duration>, cut: Option<usize>) {
    let (tx, rx) = mpsc::channel::<(Instant, Vec<u8>)>();
    let (from_end, to_end) = (from.try_clone().unwrap(), to.try_clone().unwrap());
    let writer = thread::spawn(move || {
        let mut remaining = cut.unwrap_or(usize::MAX);
        for (due, bytes) in rx {
            thread::sleep(due.saturating_duration_since(Instant::now()));
            let n = bytes.len().min(remaining);
            remaining -= n;
            if to.write_all(&bytes[..n]).is_err() || remaining == 0 {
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
    writer.join().unwrap();
}
