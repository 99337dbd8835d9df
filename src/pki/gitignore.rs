//! Keeps private keys out of git by listing them in a `.gitignore`.

use std::{
    fs::OpenOptions,
    io::{self, Write},
    path::Path,
};

use super::files;

/// Tells the user where to keep the key of a newly created CA.
pub const ADVICE: &str = "Keep ca-key.pem private, and out of git: anyone who has it can issue \
                          certificates for this cluster. `connect` and `certs renew` need it in this folder.";

/// Appends `names` to the `.gitignore` in `dir`. Existing lines are kept and take precedence: a
/// name that any pattern matches, even a negated one, is not added.
///
/// # Errors
/// If the `.gitignore` cannot be read or written.
pub fn name_keys<'a>(dir: &Path, names: impl IntoIterator<Item = &'a str>) -> io::Result<()> {
    append(dir, "Private keys", names)
}

/// Like [`name_keys`], for other secret files.
pub(crate) fn append<'a>(
    dir: &Path,
    comment: &str,
    names: impl IntoIterator<Item = &'a str>,
) -> io::Result<()> {
    let path = dir.join(".gitignore");
    let existing = match files::read(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
        existing => existing?,
    };
    let existing = String::from_utf8_lossy(&existing);
    let missing: Vec<_> = names.into_iter().filter(|name| !is_listed(&existing, name)).collect();
    if missing.is_empty() {
        return Ok(());
    }
    let mut text =
        if existing.is_empty() || existing.ends_with('\n') { "" } else { "\n" }.to_owned();
    text.extend(["# ", comment, "\n"]);
    text.extend(missing.iter().flat_map(|name| ["/", name, "\n"]));
    OpenOptions::new().append(true).create(true).open(path)?.write_all(text.as_bytes())
}

fn is_listed(existing: &str, name: &str) -> bool {
    existing.lines().any(|line| {
        let pattern = line.trim_end().trim_start_matches('!');
        glob_matches(pattern.strip_prefix('/').unwrap_or(pattern), name)
    })
}

/// Supports only `*`, which matches any sequence of characters.
fn glob_matches(pattern: &str, name: &str) -> bool {
    match pattern.split_once('*') {
        None => pattern == name,
        Some((prefix, rest)) => name.strip_prefix(prefix).is_some_and(|name| {
            let boundaries = name.char_indices().map(|(index, _)| index).chain([name.len()]);
            boundaries.filter_map(|index| name.get(index..)).any(|name| glob_matches(rest, name))
        }),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn only_missing_entries_are_appended() {
        for (existing, expected) in [
            (None, "# Private keys\n/ca-key.pem\n/n1-key.pem\n"),
            (Some("target"), "target\n# Private keys\n/ca-key.pem\n/n1-key.pem\n"),
            (Some("/ca-key.pem\r\n"), "/ca-key.pem\r\n# Private keys\n/n1-key.pem\n"),
            (Some("*-key.pem\n"), "*-key.pem\n"),
            (Some("*\n!n1*\n"), "*\n!n1*\n"),
        ] {
            let dir = tempfile::tempdir().unwrap();
            let file = dir.path().join(".gitignore");
            if let Some(existing) = existing {
                fs::write(&file, existing).unwrap();
            }
            for _ in 0..2 {
                name_keys(dir.path(), ["ca-key.pem", "n1-key.pem"]).unwrap();
                assert_eq!(fs::read_to_string(&file).unwrap(), expected);
            }
        }
    }
}
