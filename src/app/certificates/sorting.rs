//! Sorts a folder of certificates and keys, and assigns them to the members.

use std::path::{Path, PathBuf};

use super::folder_scan::{self, FolderScan, collapse_repeats, read_request_keys};
use crate::{
    cluster::{MemberName, Secret, TlsPaths},
    pki::{
        Bundle, Check, Need, Verdict,
        sort::{Column, Counts, File, Serves, Sorted},
    },
    runtime::ssh::prompt::{NoPrompter, Prompt, Prompter, Reply},
};

/// After this many wrong passphrases, a file is skipped.
const MAX_PASSPHRASE_ATTEMPTS: usize = 3;

/// A request to read a folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FolderRequest {
    /// The path as typed.
    pub folder: String,
    /// The cluster file's folder, which also has the signing requests and their keys.
    pub cluster_dir: String,
    /// What each member needs, and how many seconds its clock is ahead.
    pub needs: Vec<(Need, i64)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FolderContents {
    pub counts: Counts,
    /// One column per member. Each result begins with the member's name.
    pub columns: Vec<Column>,
    /// Keys found where quorate created the signing requests.
    pub csr_keys: Vec<PathBuf>,
    /// Files that are unusable or need attention, each with the reason as a clause.
    pub problems: Vec<(String, String)>,
    /// The folder has a CA like those that quorate creates, with its key.
    pub has_own_ca: bool,
    /// The files' current paths, if the cluster can use them as they are.
    pub in_place: Option<TlsPaths>,
    /// The files' paths relative to the cluster file, once they are saved next to it.
    pub saved_paths: TlsPaths,
}

impl FolderContents {
    /// Judges the files of `folder` for the members in `request`, each by its own clock.
    pub fn new(
        request: &FolderRequest,
        sorted: &Sorted,
        assignment: &Serves,
        folder: &Path,
        now_unix: i64,
    ) -> Self {
        let clock_offset = |member: &MemberName| {
            let entry = request.needs.iter().find(|(need, _)| need.name == *member);
            entry.map_or(0, |(_, clock_offset)| *clock_offset)
        };
        let inspect = |bundle: &Bundle, need: &Need| {
            bundle.inspect_by_name(need, now_unix + clock_offset(&need.name))
        };
        Self {
            counts: sorted.counts(),
            columns: sorted.judge_certificates_with(assignment, inspect),
            csr_keys: Vec::new(),
            problems: sorted.troubles.clone(),
            has_own_ca: sorted.has_own_root(),
            in_place: sorted.in_place(assignment, folder).filter(is_renewable),
            saved_paths: assignment.paths(),
        }
    }

    /// Whether these are the three files of the lab's handout. quorate gives its own files the same
    /// names, and an operator who has those must not lose the safe defaults.
    pub fn is_from_lab(&self) -> bool {
        !self.has_own_ca
            && self.in_place.as_ref().is_some_and(|paths| {
                paths.ca.ends_with("ca.pem")
                    && paths.cert.ends_with("kubernetes.pem")
                    && paths.key.ends_with("kubernetes-key.pem")
            })
    }
}

/// Judges the files directly in a folder that the user has not named, so it asks for no passphrase,
/// and reports no other file. `None` unless a certificate there has a member's address.
pub(crate) fn glance(request: &FolderRequest) -> Option<FolderContents> {
    let folder = Path::new(&request.folder);
    let scan = folder_scan::read_top(folder).ok()?;
    let sorted = unlock_and_sort(&scan.files, folder, &NoPrompter, &mut Vec::new());
    let needs: Vec<_> = request.needs.iter().map(|(need, _)| need.clone()).collect();
    let now_unix = jiff::Timestamp::now().as_second();
    let contents = FolderContents::new(request, &sorted, &sorted.serve(&needs), folder, now_unix);

    let mut addresses = contents.columns.iter().filter_map(|column| column.cell(Check::Address));
    let has_member = addresses.any(|cell| cell.verdict != Verdict::Wrong);
    has_member.then(|| FolderContents { problems: Vec::new(), ..contents })
}

/// `certs renew` replaces only files in or below the CA's folder.
fn is_renewable(paths: &TlsPaths) -> bool {
    paths
        .ca
        .parent()
        .is_some_and(|folder| paths.cert.starts_with(folder) && paths.key.starts_with(folder))
}

pub(crate) struct SortedFolder {
    pub sorted: Sorted,
    pub assignment: Serves,
    /// The paths of the keys that were found beside their signing requests.
    pub request_keys: Vec<String>,
    /// Each unusable file, and the reason.
    pub problems: Vec<(String, String)>,
}

/// Finds each member's certificate and key among the scanned files. The key of a certificate that
/// was issued from a signing request is in a requests folder in `cluster_dir`.
pub(crate) fn sort_folder(
    scan: FolderScan,
    cluster_dir: &Path,
    needs: &[Need],
    prompter: &dyn Prompter,
    passphrases: &mut Vec<Secret>,
) -> SortedFolder {
    let mut sorted = unlock_and_sort(&scan.files, &scan.folder, prompter, passphrases);
    let request_keys = sorted.take_keys(&read_request_keys(cluster_dir));
    let assignment = sorted.serve(needs);

    let mut problems = collect_problems(&sorted, scan.skipped);
    if let Some(root) = assignment.missing_root() {
        let message = format!(
            "lacks the root CA, {root}: etcd works without it, but Patroni and APISIX do not"
        );
        problems.push(("The folder".to_owned(), message));
    }
    SortedFolder { sorted, assignment, request_keys, problems }
}

/// Returns all problems as (file, message) pairs, with repeated messages collapsed.
fn collect_problems(sorted: &Sorted, skipped: Vec<(String, String)>) -> Vec<(String, String)> {
    let mut problems = sorted.troubles.clone();
    let reason = "was skipped: it needs a passphrase";
    problems.extend(sorted.locked.iter().map(|file| (file.clone(), reason.to_owned())));
    problems.extend(skipped);
    collapse_repeats(&problems)
}

/// Classifies the files, and prompts for the passphrase of each encrypted one.
///
/// Tries `passphrases` first, and appends each new one that works.
fn unlock_and_sort(
    files: &[File],
    folder: &Path,
    prompter: &dyn Prompter,
    passphrases: &mut Vec<Secret>,
) -> Sorted {
    let mut sorted = Sorted::of(files, passphrases);
    let mut attempted = Vec::new();
    while let Some(file) = sorted.locked.iter().find(|f| !attempted.contains(*f)).cloned() {
        for attempt in 0..MAX_PASSPHRASE_ATTEMPTS {
            let prompt = Prompt::Passphrase { file: folder.join(&file), is_retry: attempt > 0 };
            let Some(Reply::Secret(passphrase)) = prompter.ask(&prompt) else { return sorted };
            passphrases.push(passphrase);
            sorted = Sorted::of(files, passphrases);
            if !sorted.locked.contains(&file) {
                break;
            }
            passphrases.pop();
        }
        attempted.push(file);
    }
    sorted
}
