//! The tasks of a peer copy: reading on the donor, and writing or installing on the recipient.

use std::time::Duration;

use super::{Deb, PeerCopy};
use crate::{
    cluster::MemberName,
    logic::{
        script::{
            LocalFile, Script, ScriptBuilder, Step, Task, here_doc, move_aside, quote, task_name,
        },
        steps::{
            files::{probe_content, write_atomically},
            install::apt::{self, INSTALLED_PROBE},
        },
        survey::Facts,
    },
};

/// apt's package cache (apt-get(8)). apt treats files here as already downloaded.
pub(super) const CACHE: &str = "/var/cache/apt/archives";
/// Long enough to transfer packages over a slow connection.
const TRANSFER_TIMEOUT: Duration = Duration::from_mins(20);

/// Prints the donor's packages, one after the other, as base64: from apt's cache, or downloaded
/// into a temporary folder.
pub fn send_packages(debs: &[Deb], to: &MemberName) -> Task {
    let mut change = Script::builder().include(include_str!("send_packages.sh"));
    for Deb { package, version, content } in debs {
        let spec = format!("{package}={version}");
        let spec = quote(&spec);
        let name = quote(&content.name);
        change = change.line(format!("give {spec} {name} {}", content.digest));
    }

    // The temporary folder must be gone.
    let probe = "! ls -d /var/tmp/quorate-lend.* >/dev/null 2>&1 || \
                 { echo 'a folder of it is left in /var/tmp'; exit 1; }\n";
    Task::new(
        Step::Install,
        task_name::LEND,
        &format!("Send the packages to {to}"),
        Script::new(probe),
        change.build().with_timeout(TRANSFER_TIMEOUT),
    )
}

/// Copies the packages into apt's cache, then installs them offline.
pub fn receive_packages(from: &MemberName, debs: &[Deb]) -> Vec<Task> {
    debs.iter().map(|deb| copy_package(from, deb)).chain([install_offline(from, debs)]).collect()
}

fn copy_package(from: &MemberName, deb: &Deb) -> Task {
    let content = &deb.content;
    let path = format!("{CACHE}/{}", content.name);
    // apt may clean its cache once the packages are installed.
    let probe = Script::builder()
        .subshell(INSTALLED_PROBE, ">/dev/null && exit 0")
        .include(probe_content(&path, &content.digest));
    let change = write_atomically(&path, &Facts::default(), |temp| {
        decode_script(content, temp).line(format!("chmod 0644 {temp}"))
    });
    Task::new(
        Step::Install,
        &task_name::with_target(task_name::TAKE, &deb.package),
        &format!("Copy {} from {from}", deb.package),
        probe.build(),
        change.build().with_inline_file(content.clone()).with_timeout(TRANSFER_TIMEOUT),
    )
    .with_undo(format!("rm -f {path}\n"))
}

/// Writes the file's content to `temp`. It is sent as base64, because scripts are text.
pub(super) fn decode_script(content: &LocalFile, temp: &str) -> ScriptBuilder {
    let encoded = here_doc(&format!("{}\n", content.placeholder()));
    Script::builder()
        .line(format!("base64 -d >{temp} {encoded}"))
        .line(format!(r#"echo "{}  {temp}" | sha256sum -c --quiet"#, content.digest))
}

fn install_offline(from: &MemberName, debs: &[Deb]) -> Task {
    let files: Vec<_> = debs.iter().map(|d| format!("{CACHE}/{}", d.content.name)).collect();
    let names: Vec<_> = debs.iter().map(|d| d.package.as_str()).collect();
    // A dry run first: apt must not install, replace or remove anything else.
    let change = Script::builder()
        .var("packages", names.join("|"))
        .line(apt::install_function(&files.join(" ")))
        .include(include_str!("install_packages.sh"));
    Task::new(
        Step::Install,
        task_name::PACKAGES,
        &format!("Install {} from {from}", names.join(", ")),
        Script::new(INSTALLED_PROBE),
        change.build().with_timeout(TRANSFER_TIMEOUT),
    )
    .with_undo_script(apt::remove_script())
    .locks_apt(true)
    .with_resurvey()
}

/// Writes the donor's apt configuration file. Returns `None` for a copy of packages.
pub fn copy_file(copy: &PeerCopy) -> Option<Task> {
    let PeerCopy::File { from, path, owner, mode, content } = copy else { return None };
    let probe = probe_content(path, &content.digest).line(format!(
        "[ \"$(stat -c '%U:%G %a' {path})\" = '{owner} {mode}' ] || \
         {{ echo '{path} has a different owner or mode'; exit 1; }}"
    ));
    let change = Script::builder()
        .line(format!(
            "[ ! -e {path} ] || {{ echo '{path} already exists, with other content'; exit 1; }}"
        ))
        .include(write_atomically(path, &Facts::default(), |temp| {
            decode_script(content, temp)
                .line(format!("chown {owner} {temp}"))
                .line(format!("chmod {mode} {temp}"))
        }));
    let title = format!("Copy {path} from {from}");
    let change = change.build().with_inline_file(content.clone());
    let task = Task::new(Step::Install, task_name::FILE, &title, probe.build(), change);
    Some(task.with_undo(move_aside::rename(path)))
}
