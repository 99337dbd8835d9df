//! Downloads an upstream etcd release. The machines have no internet access, so the host fetches
//! releases for them, as it does packages.

use std::{env, fs, path::PathBuf};

use super::{
    command,
    error::{Error, PathContext},
    lab_dir::{LabDir, remove},
};
use crate::cluster::EtcdVersion;

const UPSTREAM: &str = "https://github.com/etcd-io/etcd/releases/download";

/// Downloads the archive and its checksums, and returns their directory. `up` verifies them.
pub(super) fn fetch(lab_dir: &LabDir, version: EtcdVersion) -> Result<PathBuf, Error> {
    fetch_from(UPSTREAM, lab_dir, version)
}

fn fetch_from(base_url: &str, lab_dir: &LabDir, version: EtcdVersion) -> Result<PathBuf, Error> {
    let folder = lab_dir.file("releases");
    fs::create_dir_all(&folder).with_path(&folder)?;
    let arch = match env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    };
    for name in ["SHA256SUMS", &format!("etcd-v{version}-linux-{arch}.tar.gz")] {
        let url = format!("{base_url}/v{version}/{name}");
        let destination = folder.join(name);
        remove(&destination)?;
        let destination = destination.to_string_lossy();
        // apt-helper honors this computer's proxy settings.
        let args = ["-o", "APT::Sandbox::User=root", "download-file", &url, &*destination];
        command::run("/usr/lib/apt/apt-helper", &args).map_err(|error| match error {
            Error::Command { message, .. } => Error::Download { version, message },
            other => other,
        })?;
    }
    Ok(folder)
}

#[cfg(test)]
mod tests {
    use std::{
        io::{BufRead, BufReader, Write},
        net::TcpListener,
        thread,
    };

    use super::*;

    /// Serves only release 3.6.17, and returns the base URL. Each file contains its own path.
    fn serve_releases() -> String {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        thread::spawn(move || {
            for stream in listener.incoming() {
                let mut stream = stream.unwrap();
                let lines = BufReader::new(stream.try_clone().unwrap()).lines();
                let head: Vec<_> =
                    lines.map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
                let Some(path) = head.first().and_then(|line| line.split(' ').nth(1)) else {
                    continue;
                };
                let status = if path.contains("/v3.6.17/") { "200 OK" } else { "404 Not Found" };
                let length = path.len();
                let head = format!("HTTP/1.1 {status}\r\nContent-Length: {length}\r\n");
                write!(stream, "{head}Connection: close\r\n\r\n{path}").unwrap();
            }
        });
        format!("http://{address}")
    }

    #[test]
    fn downloads_a_release_or_suggests_etcd_source() {
        let dir = tempfile::tempdir().unwrap();
        let lab_dir = LabDir::acquire(dir.path(), true).unwrap().unwrap();
        let base_url = serve_releases();
        let folder = fetch_from(&base_url, &lab_dir, EtcdVersion::new(3, 6, 17)).unwrap();
        let sums = fs::read_to_string(folder.join("SHA256SUMS")).unwrap();
        assert_eq!(sums, "/v3.6.17/SHA256SUMS");
        assert_eq!(fs::read_dir(&folder).unwrap().count(), 2);
        let error =
            fetch_from(&base_url, &lab_dir, EtcdVersion::new(3, 6, 99)).unwrap_err().to_string();
        assert!(error.starts_with("cannot download etcd 3.6.99: "), "{error}");
        assert!(error.contains("404") && error.contains("--etcd-source"), "{error}");
    }
}
