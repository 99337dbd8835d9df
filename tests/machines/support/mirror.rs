//! A web server for etcd's releases.

use std::{
    collections::HashMap,
    fs,
    io::{BufRead, BufReader, Write},
    net::{IpAddr, SocketAddr, TcpListener, TcpStream},
    path::{Path, PathBuf},
    thread,
    time::Duration,
};

/// Below this path, the archives are incomplete.
pub(crate) const CUT: &str = "cut/";

/// Serves that folder until the tests end.
pub(crate) fn mirror(at: IpAddr, folder: PathBuf) -> SocketAddr {
    listen(at, folder, None, |_| Reply::Whole)
}

/// Like [`mirror`], but only for clients that send `login`, which is `USER:PASSWORD`.
pub(crate) fn private_mirror(at: IpAddr, folder: PathBuf, login: &str) -> SocketAddr {
    let login = openssl::base64::encode_block(login.as_bytes());
    listen(at, folder, Some(format!("Authorization: Basic {login}")), |_| Reply::Whole)
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Reply {
    Whole,
    Unavailable,
    /// The connection ends halfway.
    Broken,
    /// Takes this many seconds.
    Slow(usize),
}

/// `reply` gets the number of the client's earlier requests.
pub(crate) fn bad_mirror(at: IpAddr, folder: PathBuf, reply: fn(usize) -> Reply) -> SocketAddr {
    listen(at, folder, None, reply)
}

fn listen(
    at: IpAddr,
    folder: PathBuf,
    required_header: Option<String>,
    reply: fn(usize) -> Reply,
) -> SocketAddr {
    let listener = TcpListener::bind((at, 0)).expect("an address of the bridge");
    let address = listener.local_addr().expect("an address");
    thread::spawn(move || {
        let mut requests = HashMap::new();
        while let Ok((stream, client)) = listener.accept() {
            let reply =
                reply(*requests.entry(client.ip()).and_modify(|count| *count += 1).or_default());
            let folder = folder.clone();
            let header = required_header.clone();
            // A client that goes away is its own business.
            thread::spawn(move || serve(stream, &folder, header, reply).unwrap_or_default());
        }
    });
    address
}

fn serve(
    mut stream: TcpStream,
    folder: &Path,
    required_header: Option<String>,
    reply: Reply,
) -> std::io::Result<()> {
    let mut lines = BufReader::new(stream.try_clone()?).lines();
    let asked = lines.next().transpose()?.unwrap_or_default();
    let headers: Vec<_> = lines.map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    if required_header.is_some_and(|header| !headers.contains(&header)) {
        return stream.write_all(b"HTTP/1.1 401 Unauthorized\r\nContent-Length: 0\r\n\r\n");
    }

    if reply == Reply::Unavailable {
        return stream.write_all(b"HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n");
    }

    let path = asked.split(' ').nth(1).unwrap_or_default().trim_start_matches('/');
    let cut = path.starts_with(CUT) && path.ends_with(".tar.gz");
    let mut found = fs::read(folder.join(path.trim_start_matches(CUT)));
    if let Ok(bytes) = &mut found
        && cut
    {
        bytes.truncate(bytes.len() / 2);
    }
    let status = if found.is_ok() { "200 OK" } else { "404 Not Found" };
    let body = found.unwrap_or_default();
    write!(
        stream,
        "HTTP/1.1 {status}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n",
        body.len()
    )?;
    match reply {
        Reply::Broken => stream.write_all(&body[..body.len() / 2]),
        Reply::Slow(seconds) if path.ends_with(".tar.gz") => {
            body.chunks(body.len().div_ceil(seconds)).try_for_each(|chunk| {
                thread::sleep(Duration::from_secs(1));
                stream.write_all(chunk)
            })
        }
        _ => stream.write_all(&body),
    }
}
