//! A cluster's practice machines: whose they are, whether they are on, and how to get the
//! privileges that starting them needs.

use std::{
    env,
    ffi::OsString,
    fs::File,
    io,
    path::{Path, PathBuf},
    process::Command,
};

use serde::{Deserialize, Serialize};

use super::{FailedTo, Result, cluster_file::LoadedCluster};
use crate::{
    cluster::{MemberName, etcd::Source, url_login::SplitUrl},
    logic::student::Student,
    pki::Verdict,
    runtime::practice::{self, Check, Mode, Options, SampleAction},
};

#[derive(Debug, thiserror::Error)]
pub(crate) enum MachinesError {
    #[error("these machines belong to {}; for your own, run `quorate practice`", describe_user(*uid))]
    OtherOwner { uid: u32 },
    /// Lists every failed check, so that one request to an administrator is enough.
    #[error("{}To watch a recorded run meanwhile: quorate demo", .0.iter().map(describe_check).collect::<String>())]
    Blocked(Vec<Check>),
    #[error("the practice machines need these packages; install them, or use --yes")]
    PackagesDeclined,
    #[error("the practice machines did not start")]
    NotStarted,
    #[error("nothing was deleted")]
    DeletionDeclined,
}

fn describe_user(uid: u32) -> String {
    if uid == 0 { "root".to_owned() } else { format!("user {uid}") }
}

fn describe_check(check: &Check) -> String {
    format!("{}: {}; {}\n", check.label, check.message, check.remedy)
}

/// Progress of the process that builds the machines, as JSON lines.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum BuildEvent {
    At { percent: u8, doing: String },
    Up { machines: usize },
    Failed { why: String },
}

/// Returns the members whose practice machines are switched off.
pub(crate) fn switched_off(loaded: &LoadedCluster) -> Vec<MemberName> {
    lab_dir(loaded).map_or_default(practice::switched_off)
}

pub(super) fn lab_dir(loaded: &LoadedCluster) -> Option<&Path> {
    if loaded.practice { loaded.file.parent() } else { None }
}

/// Returns the student that a practice cluster was built for, unless its token was changed since.
pub(crate) fn student(loaded: &LoadedCluster) -> Option<Student> {
    practice::student(lab_dir(loaded)?).filter(|student| student.owns(&loaded.cluster.token))
}

/// Refuses another user's practice machines, unless that user has shared their keys.
pub(crate) fn ensure_readable(loaded: &LoadedCluster) -> Result<()> {
    let Some(owner) = lab_dir(loaded).and_then(practice::other_owner) else { return Ok(()) };
    let is_denied = |key: &PathBuf| {
        File::open(key).is_err_and(|error| error.kind() == io::ErrorKind::PermissionDenied)
    };
    if !is_denied(&loaded.cluster.tls.key) {
        return Ok(());
    }
    Err(MachinesError::OtherOwner { uid: owner }.into())
}

/// Returns the options that restart a practice cluster's machines, if all are switched off.
pub(crate) fn options_if_all_off(loaded: &LoadedCluster) -> Option<Options> {
    let dir = loaded.file.parent()?.to_owned();
    let off = switched_off(loaded).len() == loaded.cluster.members.len();
    off.then(|| Options { dir, ..Options::default() })
}

/// Returns the command that restarts the machines, in backticks for use in a message.
pub(crate) fn restart_command(loaded: &LoadedCluster) -> String {
    format!("`{}`", practice::command_line(Some("up"), loaded.custom_practice_dir().as_deref()))
}

/// Refuses if the machines cannot start, before sudo prompts or a user namespace is created.
pub(crate) fn ensure_startable(options: &Options) -> Result<()> {
    practice::ensure_manageable(options)?;
    // Root checks this computer later, and can read more of it than a user before sudo.
    if Mode::of(options) == Mode::Rootless {
        refuse_if_blocked(&practice::check(options))?;
    }
    Ok(())
}

pub(crate) fn refuse_if_blocked(checks: &[Check]) -> Result<()> {
    let failed: Vec<_> =
        checks.iter().filter(|check| check.verdict == Verdict::Wrong).cloned().collect();
    if failed.is_empty() { Ok(()) } else { Err(MachinesError::Blocked(failed).into()) }
}

/// Builds a command that runs quorate as root: in a user namespace, or through sudo.
/// sudo prompts on the terminal itself, so quorate never sees the password.
pub(crate) fn privileged_command(options: &Options) -> Result<Command> {
    practice::ensure_manageable(options)?;
    let program = program()?;
    match Mode::of(options) {
        Mode::Root => Ok(Command::new(program)),
        Mode::Rootless => Ok(practice::in_namespace(&options.dir, &program)),
        Mode::Sudo => {
            let mut sudo = Command::new("sudo");
            sudo.arg("--").arg(program);
            Ok(sudo)
        }
    }
}

pub(super) fn program() -> Result<PathBuf> {
    env::current_exe().failed_to("find the quorate program")
}

/// Lists the privileged commands. A front end prints this before sudo asks for a password.
pub(crate) fn sudo_notice(options: &Options) -> String {
    const COLUMNS: usize = 80;
    let layout = textwrap::Options::new(COLUMNS)
        .initial_indent("  ")
        .subsequent_indent("    ")
        .word_splitter(textwrap::WordSplitter::NoHyphenation);

    let mut lines = vec!["Practice machines need root, for these commands only:".to_owned()];
    for (command, purpose) in practice::privileged_commands(options) {
        lines.push(textwrap::fill(&command, &layout));
        lines.push(format!("      {purpose}"));
    }
    lines.join("\n") + "\nsudo may ask for your password.\n"
}

/// Converts the options back to command-line arguments, without a mirror's login: see
/// [`practice::add_mirror_login`].
pub(crate) fn to_args(options: &Options) -> Vec<OsString> {
    let mut args: Vec<OsString> = vec!["--dir".into(), options.dir.clone().into()];
    let mut add = |name: &str, value: Option<String>| {
        if let Some(value) = value {
            args.extend([name.into(), value.into()]);
        }
    };

    add("--release", options.release.map(|release| release.to_string()));
    add("--machines", options.machines.map(|machines| machines.to_string()));
    add("--subnet", options.subnet.map(|subnet| subnet.to_string()));
    add("--token", options.token.as_ref().map(ToString::to_string));
    add("--student", options.student.as_ref().map(ToString::to_string));
    if let Some((version, source)) = &options.etcd {
        add("--etcd", Some(version.to_string()));
        match source {
            Source::Upstream => {}
            Source::Mirror(url) => {
                args.extend(["--etcd-source".into(), SplitUrl::new(url).public.into()]);
            }
            Source::Folder(folder) => args.extend(["--etcd-source".into(), folder.into()]),
        }
    }

    if let Some(course) = &options.course {
        args.extend(["--course".into(), course.folder.clone().into()]);
    }
    if options.without_root {
        args.push("--without-root".into());
    }
    match options.sample {
        Some(SampleAction::Create) => args.push("--sample".into()),
        Some(SampleAction::Replace) => args.push("--replace-sample".into()),
        None => {}
    }
    args
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sudo_notice_fits_80_columns() {
        let options = Options { dir: "/a-long-name".repeat(5).into(), ..Options::default() };
        let notice = sudo_notice(&options);
        assert!(notice.lines().all(|line| line.chars().count() <= 80), "{notice}");
    }
}
