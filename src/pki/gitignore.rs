//! Keeps private keys out of git by listing them in a `.gitignore`.

use std::{
    fs::OpenOptions,
    io::{self, Write},
    path::Path,
};

use crate::base::input_file::{self, FileKind};

/// Tells the user where to keep the key of a newly created CA.
pub const ADVICE: &str = "Keep a copy of ca-key.pem in your password manager or vault, and never in git. \
                          No node has it, and anyone who does can issue certificates for this cluster. \
                          `connect` and `certs renew` need it in this folder.";

/// The usual names of keys and of their copies, at any depth. They also cover a key that the user
/// brings, and spare a clone any edit that would be in the way of `git pull`.
const KEY_PATTERNS: [&str; 7] =
    ["*-key.pem*", "*-key[ (]*", "*ca-key[!a-z]*", "*.key", "*.key.*", "*.key-*", "*.key~"];
const KEY_COMMENT: &str = "Private keys";

/// Only `*` is a wildcard. A `?` would match the `*` of a new line, which covers more.
type Glob = wildmatch::WildMatchPattern<'*', '\0'>;

/// Ignores these keys, their dated copies, and all keys with a usual name, even if a negated pattern
/// such as `!*.pem` includes them. Call it before writing a key.
pub(crate) fn cover_keys<'a>(
    dir: &Path,
    names: impl IntoIterator<Item = &'a str>,
) -> io::Result<()> {
    let names = names.into_iter().map(|name| name.replace('\\', r"\\").replace('[', r"\["));
    let lines =
        names.flat_map(|name| [format!("/{name}"), format!("/{name}.*"), format!("/{name}~")]);
    append_lines(dir, KEY_COMMENT, KEY_PATTERNS.map(str::to_owned).into_iter().chain(lines))
}

/// Ignores other secret files.
pub(crate) fn append<'a>(
    dir: &Path,
    comment: &str,
    names: impl IntoIterator<Item = &'a str>,
) -> io::Result<()> {
    append_lines(dir, comment, names.into_iter().map(|name| format!("/{name}")))
}

fn append_lines(dir: &Path, comment: &str, lines: impl Iterator<Item = String>) -> io::Result<()> {
    let path = dir.join(".gitignore");
    let existing = read(dir)?;

    let mut missing = String::new();
    for line in lines {
        let deciding = last_match(existing.lines().chain(missing.lines()), &line);
        if deciding.is_none_or(|pattern| pattern.starts_with('!')) {
            missing.extend([line.as_str(), "\n"]);
        }
    }
    if missing.is_empty() {
        return Ok(());
    }

    let mut text =
        if existing.is_empty() || existing.ends_with('\n') { "" } else { "\n" }.to_owned();
    text.extend(["# ", comment, "\n", &missing]);
    OpenOptions::new().append(true).create(true).open(path)?.write_all(text.as_bytes())
}

/// Empty if `dir` has no `.gitignore`. UTF-16 is not decoded, because git finds no pattern in it.
fn read(dir: &Path) -> io::Result<String> {
    match input_file::read(&dir.join(".gitignore"), FileKind::METADATA) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(String::new()),
        content => Ok(String::from_utf8_lossy(&content?).into_owned()),
    }
}

/// The last of `lines` that matches all that the line `new` would. In git, that one decides.
fn last_match<'a>(
    mut lines: impl DoubleEndedIterator<Item = &'a str>,
    new: &str,
) -> Option<&'a str> {
    lines.rfind(|line| {
        let pattern = line.trim_end().trim_start_matches('!');
        let pattern = pattern.strip_prefix("**/").unwrap_or(pattern);
        if !pattern.contains('/') {
            return Glob::new(pattern).matches(new.rsplit('/').next().unwrap_or(new));
        }

        // A slash ties the pattern to this folder, and no `*` matches a slash.
        let pattern = format!("/{}", pattern.trim_start_matches('/'));
        pattern.matches('/').count() == new.matches('/').count() && Glob::new(&pattern).matches(new)
    })
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_pattern_that_includes_the_certificates_includes_no_key() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join(".gitignore"), "*\n!*.pem\n").unwrap();
        cover_keys(dir.path(), ["n1-key.pem"]).unwrap();
        assert!(read(dir.path()).unwrap().ends_with("\n/n1-key.pem\n"));
    }

    #[test]
    fn only_missing_entries_are_appended() {
        for (existing, expected) in [
            (None, "# Private keys\n/ca-key.pem\n/n1-key.pem\n"),
            (Some("target"), "target\n# Private keys\n/ca-key.pem\n/n1-key.pem\n"),
            (Some("/ca-key.pem\r\n"), "/ca-key.pem\r\n# Private keys\n/n1-key.pem\n"),
            (Some("*-key.pem\n"), "*-key.pem\n"),
        ] {
            let dir = tempfile::tempdir().unwrap();
            let file = dir.path().join(".gitignore");
            if let Some(existing) = existing {
                fs::write(&file, existing).unwrap();
            }
            for _ in 0..2 {
                append(dir.path(), KEY_COMMENT, ["ca-key.pem", "n1-key.pem"]).unwrap();
                assert_eq!(fs::read_to_string(&file).unwrap(), expected);
            }
        }
    }
}
