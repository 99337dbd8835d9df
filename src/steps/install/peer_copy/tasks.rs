//! The tasks of a peer copy: reading on the donor, and writing or installing on the recipient.

use std::time::Duration;

use super::{Deb, PeerCopy};
use crate::{
    cluster::MemberName,
    event::Step,
    script::{LocalFile, Script, Task, fill, move_aside, quote},
    steps::{
        certificates::{probe_content, write_atomically},
        install::apt::{self, INSTALLED_PROBE, OPTIONS},
    },
    survey::Facts,
};

/// apt's package cache (apt-get(8)). apt treats files here as already downloaded.
pub(super) const CACHE: &str = "/var/cache/apt/archives";
/// Long enough to transfer packages over a slow connection.
const TRANSFER_TIMEOUT: Duration = Duration::from_mins(20);

/// Prints the donor's packages, one after the other, as base64: from apt's cache, or downloaded into
/// a temporary folder.
#[must_use]
pub fn send_packages(debs: &[Deb], to: &MemberName) -> Task {
    let mut change = include_str!("send_packages.sh").to_owned();
    for Deb { package, version, content } in debs {
        let spec = format!("{package}={version}");
        for word in ["give", &spec, &content.name, content.digest.as_str()] {
            change += &quote(word);
            change.push(' ');
        }
        change.push('\n');
    }
    // The temporary folder must be gone.
    let probe = "! ls -d /var/tmp/quorate-lend.* >/dev/null 2>&1 || \
                 { echo 'a folder of it is left in /var/tmp'; exit 1; }\n";
    Task::new(
        Step::Install,
        "lend",
        &format!("Send the packages to {to}"),
        Script::new(probe),
        Script::new(change).with_timeout(TRANSFER_TIMEOUT),
    )
}

/// Copies the packages into apt's cache, then installs them offline.
#[must_use]
pub fn receive_packages(from: &MemberName, debs: &[Deb]) -> Vec<Task> {
    debs.iter().map(|deb| copy_package(from, deb)).chain([install_offline(from, debs)]).collect()
}

fn copy_package(from: &MemberName, deb: &Deb) -> Task {
    let content = &deb.content;
    let path = format!("{CACHE}/{}", content.name);
    // apt may clean its cache once the packages are installed.
    let probe = format!(
        "( {INSTALLED_PROBE} ) >/dev/null && exit 0\n{}",
        probe_content(&path, &content.digest)
    );
    let change = write_atomically(&path, "root:root", "0644", &Facts::default(), |temp| {
        decode_script(content, temp)
    });
    Task::new(
        Step::Install,
        &format!("take-{}", deb.package),
        &format!("Copy {} from {from}", deb.package),
        Script::new(probe),
        Script::new(change).with_inline_file(content.clone()).with_timeout(TRANSFER_TIMEOUT),
    )
    .with_undo(format!("rm -f {path}\n"))
}

/// Writes the file's content to `temp`. It is sent as base64, because scripts are text.
pub(super) fn decode_script(content: &LocalFile, temp: &str) -> String {
    format!(
        "base64 -d >{temp} <<'EOF'\n{}\nEOF\n\
         echo \"{}  {temp}\" | sha256sum -c --quiet\n",
        content.placeholder(),
        content.digest
    )
}

fn install_offline(from: &MemberName, debs: &[Deb]) -> Task {
    let files: Vec<_> = debs.iter().map(|d| format!("{CACHE}/{}", d.content.name)).collect();
    let names: Vec<_> = debs.iter().map(|d| d.package.as_str()).collect();
    // A dry run first: apt must not install, replace or remove anything else.
    let change = fill(
        include_str!("install_packages.sh"),
        &[("OPTIONS", &OPTIONS), ("FILES", &files.join(" ")), ("PACKAGES", &names.join("|"))],
    );
    Task::new(
        Step::Install,
        "packages",
        &format!("Install {} from {from}", names.join(", ")),
        Script::new(INSTALLED_PROBE),
        Script::new(change).with_timeout(TRANSFER_TIMEOUT),
    )
    .with_undo(apt::remove_script())
    .with_resurvey()
}

/// Writes the donor's apt configuration file. Returns `None` for a copy of packages.
#[must_use]
pub fn copy_file(copy: &PeerCopy) -> Option<Task> {
    let PeerCopy::File { from, path, owner, mode, content } = copy else { return None };
    let probe = format!(
        "{}[ \"$(stat -c '%U:%G %a' {path})\" = '{owner} {mode}' ] || \
         {{ echo '{path} has a different owner or mode'; exit 1; }}\n",
        probe_content(path, &content.digest)
    );
    let facts = Facts::default();
    let change = format!(
        "[ ! -e {path} ] || {{ echo '{path} already exists, with other content'; exit 1; }}\n{}",
        write_atomically(path, owner, mode, &facts, |temp| decode_script(content, temp))
    );
    let title = format!("Copy {path} from {from}");
    let change = Script::new(change).with_inline_file(content.clone());
    let task = Task::new(Step::Install, "file", &title, Script::new(probe), change);
    Some(task.with_undo(move_aside::rename(path)))
}
