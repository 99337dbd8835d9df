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
    let listener = TcpListener::bind((at, 0)).expect("an address of the bridge");
    let address = listener.local_addr().expect("an address");
    thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let folder = folder.clone();
            // A client that goes away is its own business.
            thread::spawn(move || serve(stream, &folder).unwrap_or_default());
        }
    });
    address
}

fn serve(mut stream: TcpStream, folder: &Path) -> std::io::Result<()> {
    let mut lines = BufReader::new(stream.try_clone()?).lines();
    let asked = lines.next().transpose()?.unwrap_or_default();
    while lines.next().transpose()?.is_some_and(|line| !line.is_empty()) {}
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
