//! The tasks of a donation: fetch it on the donor, write or install it on the other node.

use std::time::Duration;

use super::{Deb, Donation};
use crate::{
    cluster::MemberName,
    event::Step,
    steps::{
        Facts, LocalFile, Script, Task,
        certificates::{same_content, written},
        install::apt::{self, INSTALLED, OPTIONS},
        task::{
            move_aside,
            script::{fill, quote},
        },
    },
};

/// Where apt keeps packages (apt-get(8)); there they are as if apt had fetched them itself.
pub(super) const CACHE: &str = "/var/cache/apt/archives";
/// Packages over a slow line.
const LONG: Duration = Duration::from_mins(20);

/// Prints the donor's packages, one after the other, as base64: from apt's cache, or downloaded into
/// a temporary folder.
#[must_use]
pub fn fetched(debs: &[Deb], to: &MemberName) -> Task {
    let mut change = include_str!("send_packages.sh").to_owned();
    for Deb { package, version, content } in debs {
        let which = format!("{package}={version}");
        for word in ["give", &which, &content.name, content.digest.as_str()] {
            change += &quote(word);
            change.push(' ');
        }
        change.push('\n');
    }
    // The temporary folder must be gone.
    let holds = "! ls -d /var/tmp/quorate-lend.* >/dev/null 2>&1 || \
                 { echo 'a folder of it is left in /var/tmp'; exit 1; }\n";
    Task::new(
        Step::Install,
        "lend",
        &format!("Send the packages to {to}"),
        Script::new(holds),
        Script::new(change).within(LONG),
    )
}

/// Puts the packages where apt keeps them, then installs them without a network.
#[must_use]
pub fn packages(from: &MemberName, debs: &[Deb]) -> Vec<Task> {
    debs.iter().map(|deb| taken(from, deb)).chain([installed(from, debs)]).collect()
}

fn taken(from: &MemberName, deb: &Deb) -> Task {
    let content = &deb.content;
    let path = format!("{CACHE}/{}", content.name);
    // Once they are installed, apt may clean its cache.
    let holds =
        format!("( {INSTALLED} ) >/dev/null && exit 0\n{}", same_content(&path, &content.digest));
    let change =
        written(&path, "root:root", "0644", &Facts::default(), |new| decoded(content, new));
    Task::new(
        Step::Install,
        &format!("take-{}", deb.package),
        &format!("Copy {} from {from}", deb.package),
        Script::new(holds),
        Script::new(change).with(content.clone()).within(LONG),
    )
    .undone_by(format!("rm -f {path}\n"))
}

/// Writes the file's content to `new`. It is sent as base64, because scripts are text.
pub(super) fn decoded(content: &LocalFile, new: &str) -> String {
    format!(
        "base64 -d >{new} <<'EOF'\n{}\nEOF\n\
         echo \"{}  {new}\" | sha256sum -c --quiet\n",
        content.placeholder(),
        content.digest
    )
}

fn installed(from: &MemberName, debs: &[Deb]) -> Task {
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
        Script::new(INSTALLED),
        Script::new(change).within(LONG),
    )
    .undone_by(apt::removed())
    .and_learns()
}

/// Writes the donor's apt settings file. `None` if packages are donated.
#[must_use]
pub fn file(donation: &Donation) -> Option<Task> {
    let Donation::File { from, path, owner, mode, content } = donation else { return None };
    let holds = format!(
        "{}[ \"$(stat -c '%U:%G %a' {path})\" = '{owner} {mode}' ] || \
         {{ echo '{path} has a different owner or mode'; exit 1; }}\n",
        same_content(path, &content.digest)
    );
    let facts = Facts::default();
    let change = format!(
        "[ ! -e {path} ] || {{ echo '{path} already exists, with other content'; exit 1; }}\n{}",
        written(path, owner, mode, &facts, |new| decoded(content, new))
    );
    let title = format!("Copy {path} from {from}");
    let change = Script::new(change).with(content.clone());
    let task = Task::new(Step::Install, "file", &title, Script::new(holds), change);
    Some(task.undone_by(move_aside::take_away(path)))
}
