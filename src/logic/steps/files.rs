//! Parts of scripts that check and write one file on a node.

use std::fmt::Display;

use itertools::Itertools;

use crate::{
    cluster::Digest,
    logic::{
        script::{Script, ScriptBuilder, here_doc, move_aside},
        survey::Facts,
    },
};

/// Defines the shell function `remove_generated FILE SHA256`.
pub(crate) const REMOVE_GENERATED: &str = include_str!("files/remove_generated.sh");

/// Defines the shell functions `flush` and `put_in_place`. Every file that quorate leaves on a node
/// goes through one of them: a rename alone can leave an empty file after a power cut.
pub(crate) const DURABLE: &str = include_str!("files/durable.sh");

/// Who can read a file.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Access {
    Private,
    WorldReadable,
}

/// The content and permissions that a file should have.
pub(crate) struct ExpectedFile<'a> {
    pub(crate) path: &'a str,
    pub(crate) digest: Digest,
    pub(crate) access: Access,
}

impl<'a> ExpectedFile<'a> {
    pub(crate) fn public(path: &'a str, content: &str) -> Self {
        Self { path, digest: Digest::of(content.as_bytes()), access: Access::WorldReadable }
    }

    pub(crate) fn private(path: &'a str, digest: &Digest) -> Self {
        Self { path, digest: digest.clone(), access: Access::Private }
    }

    pub(crate) fn probe(&self) -> ScriptBuilder {
        probe_content(self.path, &self.digest).include(match self.access {
            Access::Private => include_str!("files/probe_private.sh"),
            Access::WorldReadable => include_str!("files/probe_world_readable.sh"),
        })
    }

    /// Whether [`Self::probe`] would have passed at the time of the survey.
    pub(crate) fn is_in(&self, facts: &Facts) -> bool {
        let others = facts.file_modes.get(self.path).map(|mode| mode & 0o007);
        self.has_content(facts)
            && matches!(
                (self.access, others),
                (Access::Private, Some(0)) | (Access::WorldReadable, Some(4..))
            )
    }

    fn has_content(&self, facts: &Facts) -> bool {
        facts.files.get(self.path).is_some_and(|sum| sum == self.digest.as_str())
    }

    /// Starts the script that writes a public file. It ends that script early if only the mode is wrong.
    pub(crate) fn open_if_same(&self, facts: &Facts) -> ScriptBuilder {
        if self.is_in(facts) || !self.has_content(facts) {
            return Script::builder();
        }
        let variables = Script::builder().var("file", self.path).var("sha256", &self.digest);
        variables.include(include_str!("files/only_open.sh"))
    }
}

/// Returns a probe that exits with 1 unless the file's SHA-256 is `digest`. Sets `$file`.
pub(crate) fn probe_content(path: &str, digest: &impl Display) -> ScriptBuilder {
    let variables = Script::builder().var("file", path).var("sha256", digest);
    variables.include(include_str!("files/probe_content.sh"))
}

/// Returns a script that writes a file atomically. The commands from `create` write a temporary
/// file with its final owner and mode, which is then put in place.
pub(crate) fn write_atomically(
    path: &str,
    facts: &Facts,
    create: impl FnOnce(&str) -> ScriptBuilder,
) -> ScriptBuilder {
    prepare_replacing(&[path], facts, write_temp_file(path, create))
        .line(format!("put_in_place {} {path}", temp_path(path)))
}

/// Begins a script that replaces `paths`: `write` creates their temporary files, and the old files
/// get dated copies. The shell functions of [`DURABLE`] are defined afterwards.
pub(crate) fn prepare_replacing(
    paths: &[&str],
    facts: &Facts,
    write: ScriptBuilder,
) -> ScriptBuilder {
    let script = Script::builder().line("set -e").include(write).include(DURABLE);
    paths.iter().fold(script, |script, path| script.include(back_up_existing(path, facts)))
}

/// Returns the commands that put the temporary files of `paths` in place, with no wait for the disk
/// between the renames. The files share both waits, and those in `appended` share the second one.
/// The commands need the shell functions of [`DURABLE`].
pub(crate) fn put_in_place_together(paths: &[&str], appended: &[&str]) -> String {
    let temps = paths.iter().map(|path| temp_path(path)).join(" ");
    let renames = paths.iter().map(|path| format!("mv -fT {} {path}", temp_path(path))).join("\n");
    let folders = paths.iter().filter_map(|path| Some(path.rsplit_once('/')?.0)).unique();
    let changed = folders.chain(appended.iter().copied()).join(" ");
    format!("fsync {temps}\n{renames}\nfsync {changed}\n")
}

/// Returns the commands that write the temporary file for `path`, and remove those of dead writers.
/// The lessons quote these commands, so they have real paths instead of variables.
pub(crate) fn write_temp_file(
    path: &str,
    create: impl FnOnce(&str) -> ScriptBuilder,
) -> ScriptBuilder {
    let temp = temp_path(path);
    let any = temp.trim_end_matches(".$$");
    Script::builder()
        .line(format!(r#"for old in {any}*; do [ ! -e "$old" ] || [ -d "/proc/${{old##*.}}" ] || rm -f "$old"; done"#))
        .include(create(&temp))
}

/// The temporary name of a file. It contains the shell's process ID, so that no two writers share
/// it, and a file left by a killed writer can be recognized.
pub(crate) fn temp_path(path: &str) -> String {
    let (dir, name) = path.rsplit_once('/').unwrap_or(("", path));
    format!("{dir}/.{name}.new.$$")
}

/// Returns the commands that keep a dated copy of `path`, if the survey found that file. They need
/// the shell functions of [`DURABLE`].
fn back_up_existing(path: &str, facts: &Facts) -> String {
    if facts.has_file(path) {
        format!("{}flush {path}.[0-9]*\n", move_aside::back_up_numbered(path))
    } else {
        String::new()
    }
}

/// Writes `content`, which ends in a newline, to the path that the shell word `target` expands to.
/// The file belongs to root.
pub(crate) fn write_text(content: &str, target: &str, mode: &str) -> ScriptBuilder {
    write_text_for_group(content, target, "root", mode)
}

/// Like [`write_text`], for a file that one group has to read.
pub(crate) fn write_text_for_group(
    content: &str,
    target: &str,
    group: &str,
    mode: &str,
) -> ScriptBuilder {
    let content = here_doc(content);
    Script::builder().line(format!("install -g {group} -m {mode} /dev/stdin {target} {content}"))
}

#[cfg(test)]
mod tests {
    use std::{fs, os::unix::fs::PermissionsExt};

    use super::*;
    use crate::logic::script::node_shell;

    #[test]
    fn promise_5_a_file_is_synced_before_its_rename_and_its_folder_afterwards() {
        let gnu = "state/new with new\nstate/ with record\n";
        let uutils = "-d state/new with new\n-f state/new with new\n\
                      -d state/ with record\n-f state/ with record\n";
        for (install, expected) in [("cp", gnu), ("ln -s", uutils)] {
            let dir = tempfile::tempdir().unwrap();
            let program = dir.path().join("program");
            fs::write(&program, "#!/bin/sh\necho \"$* with\" $(ls state)\n").unwrap();
            fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).unwrap();
            let script = format!(
                "{}{install} program sync\nPATH=$PWD:$PATH\nmkdir state\n: >state/new\n\
                 put_in_place state/new state/record\n",
                DURABLE.replace("/bin/sync", "sync")
            );
            let output = node_shell().args(["-ec", &script]).current_dir(&dir).output();
            assert_eq!(String::from_utf8(output.unwrap().stdout).unwrap(), expected);
        }
    }

    #[test]
    fn the_survey_and_the_probe_agree_about_a_file() {
        let dir = tempfile::tempdir().unwrap();
        let path = &dir.path().join("a").display().to_string();
        for expected in
            [ExpectedFile::public(path, "a"), ExpectedFile::private(path, &Digest::of(b"a"))]
        {
            assert!(!expected.is_in(&Facts::default()));
            for (content, mode) in
                [("a", 0o640), ("a", 0o644), ("a", 0o602), ("a", 0o643), ("b", 0o640), ("b", 0o644)]
            {
                fs::write(path, content).unwrap();
                fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
                let mut facts = Facts::default();
                facts.files.insert(path.clone(), Digest::of(content.as_bytes()).to_string());
                facts.file_modes.insert(path.clone(), mode);
                let probe = String::from(expected.probe());
                let output = node_shell().args(["-c", &probe]).output().unwrap();
                assert_eq!(expected.is_in(&facts), output.status.success(), "{content} {mode:o}");
            }
        }
    }
}
