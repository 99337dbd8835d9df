//! Downloads a release on this computer, for the nodes that cannot.
//!
//! curl or wget does the transfer, because they know this computer's proxy and its trusted CAs.

use std::{
    fs::{self, File},
    io::{self, Read, Write},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicU64, Ordering},
        mpsc::{self, RecvTimeoutError},
    },
    thread,
    time::{Duration, Instant},
};

use directories::ProjectDirs;

use super::exec::output_lines;
use crate::{
    base::{atomic_file, sanitize},
    cluster::{
        Digest, MemberName, Secret,
        url_login::{self, SplitUrl},
    },
    logic::{
        findings::{self, FindingId},
        script::LocalFile,
        steps::install::tarball,
    },
    runtime::ssh::{Cancel, ScriptOutput},
};

/// A program that reads the URL from its standard input, where no other user sees the login. It
/// writes to its standard output, because a confined one, such as the curl snap, has a temporary
/// folder of its own.
struct Downloader {
    program: &'static str,
    options: &'static str,
    before_url: &'static str,
    /// What precedes the HTTP status in its error message.
    before_status: &'static str,
    /// Its exit codes for a failed or broken connection, from its manual.
    network_failures: &'static [i32],
}

const DOWNLOADERS: [Downloader; 2] = [
    Downloader {
        program: "curl",
        options: "-fsSLg --connect-timeout 10 -y 30 --max-filesize 1000000000 -K -",
        before_url: "url = ",
        before_status: "returned error: ",
        network_failures: &[6, 7, 16, 18, 28, 35, 52, 55, 56, 92],
    },
    Downloader {
        program: "wget",
        options: "-nv -t 1 -T 30 -O - -i -",
        before_url: "",
        before_status: "ERROR ",
        network_failures: &[4],
    },
];
/// The downloaders give up only on silence, so a trickle would never end.
const TIMEOUT: Duration = Duration::from_mins(30);
/// A source that is silent from the start is not worth a second timeout.
const FIRST_CONTACT_PATIENCE: Duration = Duration::from_secs(9);
/// The pauses before further attempts, here and in a node's trial download.
pub(super) const RETRY_PAUSES: [Duration; 3] =
    [Duration::from_secs(1), Duration::from_secs(2), Duration::from_secs(4)];
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The nodes' threads take turns, so all but the first find the archive in the cache.
static TURN: Mutex<()> = Mutex::new(());

/// The size of the download that has its turn.
static RECEIVED_BYTES: AtomicU64 = AtomicU64::new(0);

struct Failure {
    reason: String,
    is_transient: bool,
}

impl<T: std::fmt::Display> From<T> for Failure {
    fn from(error: T) -> Self {
        Self { reason: error.to_string(), is_transient: false }
    }
}

/// Whether a script on a node could not download a release, for one of these reasons.
pub(super) fn fails_with(reasons: &[FindingId], node: &MemberName, output: &ScriptOutput) -> bool {
    let lines = if output.status == 0 { Vec::new() } else { output_lines(output) };
    let lines: Vec<_> = lines.iter().map(String::as_str).collect();
    findings::journal(node, &lines).iter().any(|found| reasons.iter().any(|id| found.id() == *id))
}

/// Returns the verified archive at `url`, from the user's cache folder if possible. `on_progress`
/// gets the number of bytes every few seconds.
///
/// # Errors
/// The reason, as a clause.
pub(super) fn archive(
    url: &SplitUrl,
    cancel: &Cancel,
    on_progress: &mut dyn FnMut(u64),
) -> Result<LocalFile, String> {
    let dirs = ProjectDirs::from("", "", "quorate").ok_or("no home directory found")?;
    let (sender, result) = mpsc::channel();
    thread::scope(|scope| {
        scope.spawn(move || {
            sender.send(archive_in(&dirs.cache_dir().join("releases"), url, cancel))
        });
        loop {
            match result.recv_timeout(PROGRESS_INTERVAL) {
                Err(RecvTimeoutError::Timeout) => {
                    on_progress(RECEIVED_BYTES.load(Ordering::Relaxed));
                }
                ended => return ended.map_err(|error| error.to_string())?,
            }
        }
    })
}

fn archive_in(cache: &Path, url: &SplitUrl, cancel: &Cancel) -> Result<LocalFile, String> {
    let (folder, name) = url.public.rsplit_once('/').ok_or("the address names no file")?;
    // A source that is down costs all nodes one timeout, side by side.
    let sums_url = url.with_public(format!("{folder}/SHA256SUMS"));
    let (sums, _) = sanitize::decode_lossy(&fetch(&sums_url, FIRST_CONTACT_PATIENCE, cancel)?);
    let expected = tarball::checksum(&sums, name).and_then(Digest::read);
    let expected = expected.ok_or_else(|| format!("SHA256SUMS does not have {name}"))?;

    let _turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
    let dir = cache.join(expected.short());
    let path = dir.join(name);
    let cached = fs::read(&path).ok().filter(|content| Digest::of(content) == expected);
    let bytes = if let Some(content) = cached {
        content.len()
    } else {
        let content = fetch(url, TIMEOUT, cancel)?;
        if Digest::of(&content) != expected {
            return Err(format!("{name} does not match its checksum in SHA256SUMS"));
        }
        let saved = fs::create_dir_all(&dir).and_then(|()| atomic_file::write(&path, &content));
        saved.map_err(|error| format!("{}: {error}", path.display()))?;
        content.len()
    };
    Ok(LocalFile { path, name: name.to_owned(), bytes, digest: expected })
}

/// Begins no further attempt after `patience`.
fn fetch(url: &SplitUrl, patience: Duration, cancel: &Cancel) -> Result<Vec<u8>, String> {
    let started_at = Instant::now();
    let mut result = fetch_within(TIMEOUT, url, cancel);
    for pause in RETRY_PAUSES {
        let is_transient = result.as_ref().is_err_and(|failure| failure.is_transient);
        if !is_transient || started_at.elapsed() >= patience || cancel.sleep(pause) {
            break;
        }
        result = fetch_within(TIMEOUT, url, cancel);
    }
    result.map_err(|failure| failure.reason)
}

fn fetch_within(timeout: Duration, url: &SplitUrl, cancel: &Cancel) -> Result<Vec<u8>, Failure> {
    let started_at = Instant::now();
    let folder = tempfile::tempdir()?;
    let file: PathBuf = folder.path().join("download");
    let output = File::create(&file)?;
    let (downloader, mut child) =
        start_downloader(url, &output).ok_or("neither curl nor wget is installed")?;

    let status = loop {
        if let Some(status) = child.try_wait()? {
            break status;
        }
        if started_at.elapsed() >= timeout {
            child.kill().and_then(|()| child.wait())?;
            return Err(
                format!("the download was not finished after {} s", timeout.as_secs()).into()
            );
        }
        if cancel.sleep(POLL_INTERVAL) {
            child.kill()?;
        }
        RECEIVED_BYTES.store(output.metadata()?.len(), Ordering::Relaxed);
    };

    if status.success() {
        return Ok(fs::read(file)?);
    }
    let reason =
        read_error(&mut child)?.unwrap_or_else(|| format!("the download ended with {status}"));
    let http_status = reason.split_once(downloader.before_status).map_or("", |(_, status)| status);
    let is_transient = ["5", "408", "429"].iter().any(|start| http_status.starts_with(start))
        || status.code().is_some_and(|code| downloader.network_failures.contains(&code));
    Err(Failure { reason, is_transient })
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

fn start_downloader(url: &SplitUrl, output: &File) -> Option<(&'static Downloader, Child)> {
    DOWNLOADERS.iter().find_map(|downloader| {
        let Downloader { program, options, before_url, .. } = downloader;
        let mut command = Command::new(program);
        command.args(options.split(' ')).stdout(output.try_clone().ok()?);
        let mut child = command.stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().ok()?;

        let line = Secret::new([before_url.as_bytes(), url.to_secret().reveal(), b"\n"].concat());
        if let Some(mut input) = child.stdin.take() {
            // A downloader that has ended already reports its own error.
            let _ = input.write_all(line.reveal());
        }
        Some((downloader, child))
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
        assert_eq!(error.reason, "the download was not finished after 0 s");
    }
}
