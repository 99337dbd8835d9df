//! Scans a folder for certificates and keys, and records why files were skipped. Follows symbolic
//! links, visits each inode once, and limits depth, file count and file size.

use std::{
    cmp::Ordering,
    collections::{HashMap, HashSet, VecDeque},
    fs, io,
    os::unix::fs::{MetadataExt, PermissionsExt},
    path::{Path, PathBuf},
};

use rustix::io::Errno;
use zeroize::Zeroizing;

use super::CertificateError;
use crate::{
    app::{Result, artifacts::numbered_paths},
    base::{
        input_file::{self, FileKind},
        sanitize,
    },
    cluster::Secret,
    pki::{parse::may_hold, sort::File},
};

/// A certificate or key must start within this many bytes.
const SNIFF_BYTES: u64 = 1 << 16;
/// A deeper or larger tree is unlikely to be a certificate folder.
const MAX_DEPTH: usize = 3;
const MAX_FILES: usize = 10_000;
/// How many files with the same problem are listed by name.
const MAX_LISTED_FILES: usize = 3;
/// A file with one of these extensions is reported if its format is unknown.
const EXTENSIONS: [&str; 8] = ["pem", "crt", "cer", "der", "key", "p7b", "p12", "pfx"];

/// Unlike other errors, the message is a full sentence.
#[derive(Debug, thiserror::Error)]
#[error("{}", describe_read_error(folder, error))]
pub(crate) struct UnreadableFolder {
    folder: PathBuf,
    error: io::Error,
}

#[derive(Default)]
pub(crate) struct FolderScan {
    /// The folder that the file names are relative to.
    pub folder: PathBuf,
    /// Possible certificates and keys, named by their relative paths.
    pub files: Vec<File>,
    /// The name of each skipped file, and the reason.
    pub skipped: Vec<(String, String)>,
}

/// Scans a folder recursively, or a single file.
pub(crate) fn read(folder: &Path) -> Result<FolderScan, UnreadableFolder> {
    read_limited(folder, MAX_DEPTH, MAX_FILES)
}

/// Scans only the files directly in a folder.
pub(crate) fn read_top(folder: &Path) -> Result<FolderScan, UnreadableFolder> {
    read_limited(folder, 0, MAX_FILES)
}

fn read_limited(
    path: &Path,
    max_depth: usize,
    max_files: usize,
) -> Result<FolderScan, UnreadableFolder> {
    let mut scan = FolderScan { folder: path.to_owned(), ..FolderScan::default() };
    let unreadable = |error| UnreadableFolder { folder: path.to_owned(), error };
    let root = fs::metadata(path).map_err(unreadable)?;

    if !root.is_dir()
        && let Some(name) = path.file_name()
    {
        scan.folder.pop();
        match input_file::open(path, FileKind::CERTIFICATE) {
            Ok(_) => scan.add_file(path, Path::new(name), &root),
            Err(error) => scan.skip_unreadable(Path::new(name), &error),
        }
    } else {
        scan.walk(&root, max_depth, max_files).map_err(unreadable)?;
    }
    Ok(scan)
}

fn is_hidden(path: &Path) -> bool {
    path.iter().any(|part| part.as_encoded_bytes().starts_with(b"."))
}

fn sorted_entries(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let entries = fs::read_dir(folder)?.map(|entry| entry.map(|entry| entry.path()));
    let mut paths = entries.collect::<io::Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}

impl FolderScan {
    /// Fails only if the folder itself cannot be listed. Goes breadth-first, so that a file with
    /// several names is listed under the shallowest.
    fn walk(&mut self, root: &fs::Metadata, max_depth: usize, max_files: usize) -> io::Result<()> {
        let mut seen = HashSet::from([(root.dev(), root.ino())]);
        let mut file_count = 0;
        let mut folders = VecDeque::from([(PathBuf::new(), 0)]);

        while let Some((subdir, depth)) = folders.pop_front() {
            let entries = match sorted_entries(&self.folder.join(&subdir)) {
                Ok(entries) => entries,
                Err(error) if depth == 0 => return Err(error),
                Err(error) => {
                    self.skip_unreadable(&subdir, &error);
                    continue;
                }
            };

            for path in entries {
                let Some(name) = path.file_name().map(|name| subdir.join(name)) else { continue };
                let Some(metadata) = self.metadata_or_skip(&path, &name) else { continue };
                if !seen.insert((metadata.dev(), metadata.ino())) {
                    continue;
                }

                if metadata.is_dir() && depth < max_depth {
                    folders.push_back((name, depth + 1));
                } else if metadata.is_dir() {
                    self.skip(&name, "was skipped: it is too many folders down");
                } else if metadata.is_file() {
                    file_count += 1;
                    if file_count > max_files {
                        let message = format!("was skipped: there are more than {max_files} files");
                        self.skipped.push((name.display().to_string(), message));
                        return Ok(());
                    }
                    self.add_file(&path, &name, &metadata);
                }
            }
        }
        Ok(())
    }

    fn metadata_or_skip(&mut self, path: &Path, name: &Path) -> Option<fs::Metadata> {
        let display_name = name.display().to_string();
        let sanitized = sanitize::truncated_line(&display_name, 255);
        if sanitized != display_name {
            // The sanitized name would no longer resolve to this file.
            let message = "has characters in its name that cannot be shown; rename it";
            self.skip(Path::new(&sanitized), message);
            return None;
        }

        fs::metadata(path).inspect_err(|error| self.skip_unreadable(name, error)).ok()
    }

    fn add_file(&mut self, path: &Path, name: &Path, metadata: &fs::Metadata) {
        match content(path) {
            Ok(None) => {
                let extension = name.extension().unwrap_or_default();
                if EXTENSIONS.iter().any(|usual| extension.eq_ignore_ascii_case(usual)) {
                    self.skip(name, "was skipped: it contains no certificate or key");
                }
            }
            Ok(Some(bytes)) => self.files.push(File {
                name: name.display().to_string(),
                bytes,
                open_to_others: metadata.permissions().mode() & 0o077 != 0,
            }),
            Err(error) => self.skip_unreadable(name, &error),
        }
    }

    fn skip_unreadable(&mut self, name: &Path, error: &io::Error) {
        match error.kind() {
            io::ErrorKind::NotFound => self.skip(name, "is a broken link"),
            // An unreadable file is most likely a private key, so list it first.
            io::ErrorKind::PermissionDenied => {
                let message = "cannot be read: permission denied".to_owned();
                self.skipped.insert(0, (name.display().to_string(), message));
            }
            _ if error.raw_os_error() == Some(Errno::LOOP.raw_os_error()) => {
                self.skip(name, "is a link to itself");
            }
            _ => self.skip(name, &format!("cannot be read: {error}")),
        }
    }

    /// A home has the hidden folders of many programs, quorate included, which are nobody's mistake.
    fn skip(&mut self, name: &Path, message: &str) {
        if !name.parent().is_some_and(is_hidden) {
            self.skipped.push((name.display().to_string(), message.to_owned()));
        }
    }
}

/// Reads a file, unless its start does not look like a certificate or key.
fn content(path: &Path) -> io::Result<Option<Secret>> {
    let start = Zeroizing::new(input_file::read_start(path, SNIFF_BYTES)?);
    if !may_hold(&start) {
        return Ok(None);
    }
    Ok(Some(Secret::new(input_file::read(path, FileKind::CERTIFICATE)?)))
}

/// Yields the candidate directories for signing requests: `requests`, `requests-2` and so on.
pub(super) fn request_dirs(cluster_dir: &Path) -> impl Iterator<Item = PathBuf> {
    numbered_paths(move |suffix| cluster_dir.join(format!("requests{suffix}")))
}

/// Returns an unused directory for signing requests. Earlier ones are kept, because the CA may
/// still issue certificates for their keys.
///
/// # Errors
/// If all candidate names are taken.
pub(crate) fn next_request_dir(cluster_dir: &Path) -> Result<PathBuf, CertificateError> {
    let mut free = request_dirs(cluster_dir).filter(|folder| folder.symlink_metadata().is_err());
    free.next().ok_or(CertificateError::TooManyRequests)
}

/// Reads the keys of earlier signing requests, named by their absolute paths.
pub(crate) fn read_request_keys(cluster_dir: &Path) -> Vec<File> {
    let Ok(cluster_dir) = std::path::absolute(cluster_dir) else { return Vec::new() };

    let mut keys = Vec::new();
    for folder in request_dirs(&cluster_dir) {
        let Ok(scan) = read(&folder) else { continue };
        for file in scan.files {
            keys.push(File { name: folder.join(&file.name).display().to_string(), ..file });
        }
    }
    keys
}

/// Explains in one sentence why a folder cannot be read.
pub(crate) fn describe_read_error(folder: &Path, error: &io::Error) -> String {
    let folder = folder.display();
    match error.kind() {
        io::ErrorKind::NotFound if folder.to_string().contains('\\') => {
            format!("No folder {folder}. Separate folders with /, not with a backslash.")
        }
        io::ErrorKind::NotFound => format!("No folder {folder}."),
        io::ErrorKind::NotADirectory => {
            format!("{folder} is not a folder; give the folder it is in.")
        }
        io::ErrorKind::PermissionDenied => {
            format!("The folder {folder} cannot be read: permission denied.")
        }
        _ => format!("The folder {folder} cannot be read: {error}."),
    }
}

/// Lists at most [`MAX_LISTED_FILES`] files per message, and counts the rest.
pub(crate) fn collapse_repeats(problems: &[(String, String)]) -> Vec<(String, String)> {
    let mut totals: HashMap<&str, usize> = HashMap::new();
    for (_, message) in problems {
        *totals.entry(message).or_default() += 1;
    }

    let mut counts: HashMap<&str, usize> = HashMap::new();
    let entries = problems.iter().filter_map(|(file, message)| {
        let count = counts.entry(message).or_default();
        *count += 1;
        let others = totals
            .get(message.as_str())
            .copied()
            .unwrap_or_default()
            .saturating_sub(MAX_LISTED_FILES);
        match (*count).cmp(&MAX_LISTED_FILES) {
            Ordering::Equal if others > 0 => {
                Some((format!("{file} and {others} more:"), message.clone()))
            }
            Ordering::Less | Ordering::Equal => Some((file.clone(), message.clone())),
            Ordering::Greater => None,
        }
    });
    entries.collect()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    fn names(folder: &FolderScan) -> Vec<&str> {
        folder.files.iter().map(|file| file.name.as_str()).collect()
    }

    #[test]
    fn reads_each_candidate_once_and_reports_skipped_files() {
        let dir = tempfile::tempdir().unwrap();
        let path = |name: &str| dir.path().join(name);
        let pem = "Bag Attributes\n-----BEGIN CERTIFICATE-----\n";
        fs::create_dir_all(path("a/b/c/d/e")).unwrap();
        for name in ["z.pem", "a/b/deep.pem", "a/b/c/d/deeper.pem"] {
            fs::write(path(name), pem).unwrap();
        }
        fs::write(path("b.der"), [0x30, 0x82]).unwrap();
        fs::write(path("readme"), "ask Jo").unwrap();
        fs::write(path("long.pem"), format!("{pem}{}", "x".repeat(1 << 20))).unwrap();
        fs::File::create(path("disk.img")).unwrap().set_len(1 << 40).unwrap();
        symlink("z.pem", path("again.pem")).unwrap();
        symlink(".", path("a/self")).unwrap();
        symlink(dir.path(), path("up")).unwrap();
        symlink("loop", path("loop")).unwrap();
        symlink("nowhere", path("gone.key")).unwrap();

        let scan = read(dir.path()).unwrap();
        assert_eq!(names(&scan), ["again.pem", "b.der", "a/b/deep.pem"]);
        let entries: Vec<_> = scan.skipped.iter().map(|(f, s)| format!("{f} {s}")).collect();
        assert_eq!(
            entries,
            [
                "gone.key is a broken link",
                "long.pem cannot be read: it is too large for a certificate or key; the limit is 1 MiB",
                "loop is a link to itself",
                "a/b/c/d was skipped: it is too many folders down",
            ]
        );
    }

    #[test]
    fn hidden_folders_are_searched_but_never_reported() {
        let dir = tempfile::tempdir().unwrap();
        for folder in [".local/state/quorate/runs", ".certs"] {
            fs::create_dir_all(dir.path().join(folder)).unwrap();
        }
        fs::write(dir.path().join(".certs/ca.der"), [0x30, 0x82]).unwrap();
        let scan = read(dir.path()).unwrap();
        assert_eq!((names(&scan), scan.skipped.len()), (vec![".certs/ca.der"], 0));
        assert_eq!(names(&read_top(dir.path()).unwrap()), [""; 0]);
    }

    #[test]
    fn stops_at_the_file_limit_and_reports_it() {
        let dir = tempfile::tempdir().unwrap();
        for n in 0..=5 {
            fs::write(dir.path().join(n.to_string()), [0x30]).unwrap();
        }
        let scan = read_limited(dir.path(), MAX_DEPTH, 4).unwrap();
        assert_eq!(names(&scan), ["0", "1", "2", "3"]);
        let message = "was skipped: there are more than 4 files".to_owned();
        assert_eq!(scan.skipped, [("4".to_owned(), message)]);
    }

    #[test]
    fn the_keys_of_all_requests_are_found() {
        let dir = tempfile::tempdir().unwrap();
        for folder in ["requests", "requests-3", "others"] {
            fs::create_dir(dir.path().join(folder)).unwrap();
            let key = dir.path().join(folder).join("n1-key.pem");
            fs::write(key, "-----BEGIN PRIVATE KEY-----\n").unwrap();
        }
        let scan = read_request_keys(dir.path());
        let expected = ["requests", "requests-3"]
            .map(|folder| dir.path().join(folder).join("n1-key.pem").display().to_string());
        assert_eq!(scan.iter().map(|file| file.name.clone()).collect::<Vec<_>>(), expected);
        assert!(read_request_keys(&dir.path().join("nowhere")).is_empty());
    }

    #[test]
    fn a_single_file_is_read_without_its_neighbors() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("n1.pfx"), [0x30, 0x82]).unwrap();
        fs::write(dir.path().join("n2.crt"), "<html>Log in</html>").unwrap();
        let scan = read(&dir.path().join("n1.pfx")).unwrap();
        assert_eq!((names(&scan), scan.folder.as_path()), (vec!["n1.pfx"], dir.path()));
        assert_eq!(scan.skipped, []);
        let skipped = read(dir.path()).unwrap().skipped;
        assert_eq!(skipped[0].1, "was skipped: it contains no certificate or key");
    }

    #[test]
    fn explains_why_a_path_is_not_a_folder() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("file");
        fs::write(&file, "").unwrap();
        let message = read(&file.join("")).err().unwrap().to_string();
        assert!(message.ends_with("is not a folder; give the folder it is in."), "{message}");
        let message = read(&dir.path().join("x")).err().unwrap().to_string();
        assert!(message.starts_with("No folder /"), "{message}");
        let message = read(&dir.path().join("dl\\certs")).err().unwrap().to_string();
        assert!(message.ends_with("not with a backslash."), "{message}");
    }

    #[test]
    fn repeated_problems_are_collapsed() {
        let same = |n: usize| (format!("{n}.key"), "cannot be read: permission denied".to_owned());
        let other = ("x".to_owned(), "is odd".to_owned());
        let few: Vec<_> = (1..=3).map(same).chain([other.clone()]).collect();
        assert_eq!(collapse_repeats(&few), few);
        let many: Vec<_> = (1..=2).map(same).chain([other]).chain((3..=9).map(same)).collect();
        let files: Vec<_> = collapse_repeats(&many).into_iter().map(|(file, _)| file).collect();
        assert_eq!(files, ["1.key", "2.key", "x", "3.key and 6 more:"]);
    }
}
