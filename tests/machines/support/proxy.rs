//! An HTTP proxy that is the machines' only route to a package mirror. It requires a login, and
//! serves the lab's own repository.

use std::{
    fs,
    io::{BufRead, BufReader, Write},
    net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream},
    path::PathBuf,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering},
    },
    thread::{self, JoinHandle},
    time::Duration,
};

/// The mirror's host name, which only this proxy resolves.
pub(crate) const MIRROR: &str = "mirror.practice.test";

/// A running proxy. Stops when dropped.
pub(crate) struct Proxy {
    pub(crate) address: SocketAddr,
    served: Arc<Mutex<Vec<String>>>,
    stopped: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Proxy {
    /// Listens on `ip`, and serves `folder` to clients that log in with `login` (`user:password`).
    pub(crate) fn start(ip: Ipv4Addr, login: &str, folder: PathBuf) -> Self {
        let listener = TcpListener::bind((ip, 0)).expect("an address of the bridge");
        let address = listener.local_addr().expect("an address");
        let (served, stopped) = (Arc::default(), Arc::new(AtomicBool::new(false)));
        let (access_log, should_stop) = (Arc::clone(&served), Arc::clone(&stopped));
        let login = format!("Basic {}", openssl::base64::encode_block(login.as_bytes()));
        let thread = thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                if should_stop.load(Ordering::SeqCst) {
                    return;
                }
                let (login, folder, access_log) =
                    (login.clone(), folder.clone(), Arc::clone(&access_log));
                // A client may disconnect at any time.
                thread::spawn(move || {
                    serve(stream, &login, &folder, &access_log).unwrap_or_default();
                });
            }
        });
        Self { address, served, stopped, thread: Some(thread) }
    }

    /// The successful requests, each as client address and file name.
    pub(crate) fn served(&self) -> Vec<String> {
        self.served.lock().expect("nobody panicked").clone()
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.stopped.store(true, Ordering::SeqCst);
        drop(TcpStream::connect(self.address));
        drop(self.thread.take().map(JoinHandle::join));
    }
}

/// Handles one client's requests until it disconnects.
fn serve(
    mut stream: TcpStream,
    login: &str,
    folder: &std::path::Path,
    served: &Mutex<Vec<String>>,
) -> std::io::Result<()> {
    stream.set_read_timeout(Some(Duration::from_secs(20)))?;
    let from = stream.peer_addr()?.ip();
    let mut lines = BufReader::new(stream.try_clone()?).lines();
    while let Some(request_line) = lines.next().transpose()? {
        let mut headers = Vec::new();
        for line in lines.by_ref() {
            match line? {
                line if line.is_empty() => break,
                line => headers.push(line),
            }
        }
        let target =
            request_line.strip_prefix(&format!("GET http://{MIRROR}/")).unwrap_or_default();
        let name = target.split(' ').next().unwrap_or_default().replace("%2b", "+");
        let name = name.rsplit('/').next().unwrap_or_default();
        let logged_in =
            headers.iter().any(|l| l.strip_prefix("Proxy-Authorization: ") == Some(login));
        let (status, body) = match fs::read(folder.join(name)) {
            _ if !logged_in => ("407 Proxy Authentication Required", Vec::new()),
            Ok(body) if !name.is_empty() => ("200 OK", body),
            _ => ("404 Not Found", Vec::new()),
        };
        if status.starts_with("200") {
            served.lock().expect("nobody panicked").push(format!("{from} {name}"));
        }
        write!(stream, "HTTP/1.1 {status}\r\nContent-Length: {}\r\n\r\n", body.len())?;
        stream.write_all(&body)?;
    }
    Ok(())
}
