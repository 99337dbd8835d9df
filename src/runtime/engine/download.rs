//! Downloads a release on this computer, for the nodes that cannot.
//!
//! curl or wget does the transfer, because they know this computer's proxy and its trusted CAs.

use std::{
    fs::{self, File},
    io::{self, Read, Write},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::{Mutex, PoisonError},
    time::{Duration, Instant},
};

use directories::ProjectDirs;

use crate::{
    base::{atomic_file, sanitize},
    cluster::{
        Digest, Secret,
        url_login::{self, SplitUrl},
    },
    logic::{script::LocalFile, steps::install::tarball},
    runtime::ssh::Cancel,
};

/// A program that reads the URL from its standard input, where no other user sees the login. It
/// writes to its standard output, because a confined one, such as the curl snap, has a temporary
/// folder of its own.
struct Downloader {
    program: &'static str,
    options: &'static str,
    before_url: &'static str,
}

const DOWNLOADERS: [Downloader; 2] = [
    Downloader {
        program: "curl",
        options: "-fsSLg --connect-timeout 10 -y 30 --max-filesize 1000000000 -K -",
        before_url: "url = ",
    },
    Downloader { program: "wget", options: "-nv -t 1 -T 30 -O - -i -", before_url: "" },
];
/// The downloaders give up only on silence, so a trickle would never end.
const TIMEOUT: Duration = Duration::from_mins(30);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The nodes' threads take turns, so all but the first find the archive in the cache.
static TURN: Mutex<()> = Mutex::new(());

/// Returns the verified archive at `url`, from the user's cache folder if possible.
///
/// # Errors
/// The reason, as a clause.
pub(super) fn archive(url: &SplitUrl, cancel: &Cancel) -> Result<LocalFile, String> {
    let dirs = ProjectDirs::from("", "", "quorate").ok_or("no home directory found")?;
    archive_in(&dirs.cache_dir().join("releases"), url, cancel)
}

fn archive_in(cache: &Path, url: &SplitUrl, cancel: &Cancel) -> Result<LocalFile, String> {
    let (folder, name) = url.public.rsplit_once('/').ok_or("the address names no file")?;
    // A source that is down costs all nodes one timeout, side by side.
    let sums = sanitize::decode(&fetch(&url.with_public(format!("{folder}/SHA256SUMS")), cancel)?);
    let expected = tarball::checksum(&sums, name).and_then(Digest::read);
    let expected = expected.ok_or_else(|| format!("SHA256SUMS does not have {name}"))?;

    let _turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
    let dir = cache.join(expected.short());
    let path = dir.join(name);
    let cached = fs::read(&path).ok().filter(|content| Digest::of(content) == expected);
    let bytes = if let Some(content) = cached {
        content.len()
    } else {
        let content = fetch(url, cancel)?;
        if Digest::of(&content) != expected {
            return Err(format!("{name} does not match its checksum in SHA256SUMS"));
        }
        let saved = fs::create_dir_all(&dir).and_then(|()| atomic_file::write(&path, &content));
        saved.map_err(|error| format!("{}: {error}", path.display()))?;
        content.len()
    };
    Ok(LocalFile { path, name: name.to_owned(), bytes, digest: expected })
}

fn fetch(url: &SplitUrl, cancel: &Cancel) -> Result<Vec<u8>, String> {
    fetch_within(TIMEOUT, url, cancel)
}

fn fetch_within(timeout: Duration, url: &SplitUrl, cancel: &Cancel) -> Result<Vec<u8>, String> {
    let started_at = Instant::now();
    let describe = |error: io::Error| error.to_string();
    let folder = tempfile::tempdir().map_err(describe)?;
    let file: PathBuf = folder.path().join("download");
    let output = File::create(&file).map_err(describe)?;
    let mut child = start_downloader(url, &output).ok_or("neither curl nor wget is installed")?;

    let status = loop {
        if let Some(status) = child.try_wait().map_err(describe)? {
            break status;
        }
        if started_at.elapsed() >= timeout {
            child.kill().and_then(|()| child.wait()).map_err(describe)?;
            return Err(format!("the download was not finished after {} s", timeout.as_secs()));
        }
        if cancel.sleep(POLL_INTERVAL) {
            child.kill().map_err(describe)?;
        }
    };

    if status.success() {
        return fs::read(file).map_err(describe);
    }
    let reason = read_error(&mut child).map_err(describe)?;
    Err(reason.unwrap_or_else(|| format!("the download ended with {status}")))
}

/// The first error message of a downloader that has ended.
fn read_error(child: &mut Child) -> io::Result<Option<String>> {
    let mut errors = Vec::new();
    if let Some(mut pipe) = child.stderr.take() {
        pipe.read_to_end(&mut errors)?;
    }

    let mut lines = errors.split(|byte| *byte == b'\n').map(sanitize::line);
    // wget first prints the URL, with a colon.
    let error = lines.find(|line| !line.is_empty() && !line.ends_with(':'));
    Ok(error.map(|line| url_login::hide(&line).into_owned()))
}

fn start_downloader(url: &SplitUrl, output: &File) -> Option<Child> {
    DOWNLOADERS.iter().find_map(|Downloader { program, options, before_url }| {
        let mut command = Command::new(program);
        command.args(options.split(' ')).stdout(output.try_clone().ok()?);
        let mut child = command.stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().ok()?;

        let line = Secret::new([before_url.as_bytes(), url.to_secret().reveal(), b"\n"].concat());
        if let Some(mut input) = child.stdin.take() {
            // A downloader that has ended already reports its own error.
            let _ = input.write_all(line.reveal());
        }
        Some(child)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_archive_that_matches_its_checksum_is_kept_and_it_is_downloaded_once() {
        let source = tempfile::tempdir().unwrap();
        let cache = tempfile::tempdir().unwrap();
        let archive = source.path().join("etcd.tar.gz");
        let url = SplitUrl::new(&format!("file://{}", archive.display()));
        let get = || archive_in(cache.path(), &url, &Cancel::default());

        assert!(get().unwrap_err().contains("SHA256SUMS"));
        let sums = source.path().join("SHA256SUMS");
        fs::write(&sums, "../../x  etcd.tar.gz\n").unwrap();
        assert_eq!(get().unwrap_err(), "SHA256SUMS does not have etcd.tar.gz");
        fs::write(&sums, format!("{}  etcd.tar.gz\n", Digest::of(b"good"))).unwrap();
        fs::write(&archive, "bad").unwrap();
        assert!(get().unwrap_err().contains("does not match its checksum"));
        assert_eq!(fs::read_dir(cache.path()).unwrap().count(), 0);

        fs::write(&archive, "good").unwrap();
        let file = get().unwrap();
        fs::write(&file.path, "damaged in the cache").unwrap();
        assert_eq!(fs::read(get().unwrap().path).unwrap(), b"good");
        fs::remove_file(&archive).unwrap();
        assert_eq!(get(), Ok(file));
    }

    #[test]
    fn a_download_that_does_not_finish_times_out() {
        let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/etcd.tar.gz", silent.local_addr().unwrap());
        let error =
            fetch_within(Duration::ZERO, &SplitUrl::new(&url), &Cancel::default()).unwrap_err();
        assert_eq!(error, "the download was not finished after 0 s");
    }
}
