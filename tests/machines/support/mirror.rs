//! A web server for etcd's releases.

use std::{
    fs,
    io::{BufRead, BufReader, Write},
    net::{IpAddr, SocketAddr, TcpListener, TcpStream},
    path::{Path, PathBuf},
    thread,
};

/// Below this path, the archives are incomplete.
pub(crate) const CUT: &str = "cut/";

/// Serves that folder until the tests end.
pub(crate) fn mirror(at: IpAddr, folder: PathBuf) -> SocketAddr {
    listen(at, folder, None)
}

/// Like [`mirror`], but only for clients that send `login`, which is `USER:PASSWORD`.
pub(crate) fn private_mirror(at: IpAddr, folder: PathBuf, login: &str) -> SocketAddr {
    let login = openssl::base64::encode_block(login.as_bytes());
    listen(at, folder, Some(format!("Authorization: Basic {login}")))
}

fn listen(at: IpAddr, folder: PathBuf, required_header: Option<String>) -> SocketAddr {
    let listener = TcpListener::bind((at, 0)).expect("an address of the bridge");
    let address = listener.local_addr().expect("an address");
    thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let folder = folder.clone();
            let header = required_header.clone();
            // A client that goes away is its own business.
            thread::spawn(move || serve(stream, &folder, header).unwrap_or_default());
        }
    });
    address
}

fn serve(
    mut stream: TcpStream,
    folder: &Path,
    required_header: Option<String>,
) -> std::io::Result<()> {
    let mut lines = BufReader::new(stream.try_clone()?).lines();
    let asked = lines.next().transpose()?.unwrap_or_default();
    let headers: Vec<_> = lines.map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    if required_header.is_some_and(|header| !headers.contains(&header)) {
        return stream.write_all(b"HTTP/1.1 401 Unauthorized\r\nContent-Length: 0\r\n\r\n");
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
    stream.write_all(&body)
}
