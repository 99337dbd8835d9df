//! The file beside `cluster.toml` that has a mirror's login, so that the cluster file can be committed.
//!
//! Each line is `https://USER:PASSWORD@HOST`, as in git's `.git-credentials`. A login goes only to
//! its own server, even if someone changes `source`.

use std::{io, path::Path};

use crate::{
    base::{
        atomic_file,
        input_file::{FileKind, read_text},
    },
    cluster::{
        etcd::Source,
        url_login::{LOGIN_FILE, SplitUrl},
    },
    pki::gitignore,
};

/// Saves the login of `source` in `dir`, if it has one. The logins of other servers stay.
pub(crate) fn save(dir: &Path, source: &Source) -> io::Result<()> {
    let Some(url) = source.mirror().filter(|url| url.login.is_some()) else { return Ok(()) };
    let entry = url.with_public(url.origin().to_owned());

    let old = read(dir)?;
    let others = old.lines().filter(|line| SplitUrl::new(line.trim()).origin() != entry.public);
    let text: String = others.chain([entry.joined().as_str()]).flat_map(|l| [l, "\n"]).collect();

    ignore(dir)?;
    atomic_file::write_with_mode(&dir.join(LOGIN_FILE), text.as_bytes(), 0o600)
}

/// Gives a mirror without a login the one that `dir` has for its server.
///
/// # Errors
/// If the file cannot be read, or has a line that is no URL with a login.
pub(crate) fn complete(dir: &Path, source: &mut Source) -> io::Result<()> {
    let Some(url) = source.mirror().filter(|url| url.login.is_none()) else { return Ok(()) };

    for (number, line) in (1..).zip(read(dir)?.lines().map(str::trim)) {
        if line.is_empty() {
            continue;
        }
        let entry = line.parse::<Source>().ok().and_then(|source| source.mirror());
        let Some(entry) = entry.filter(|entry| entry.login.is_some()) else {
            return Err(io::Error::other(format!(
                "line {number} is not of the form https://USER:PASSWORD@HOST, with a percent-encoded \
                 password"
            )));
        };
        if entry.origin() == url.origin() {
            *source = Source::Mirror(entry.with_public(url.public).joined());
            break;
        }
    }
    Ok(())
}

/// Keeps the file and an editor's copies of it out of git.
pub(crate) fn ignore(dir: &Path) -> io::Result<()> {
    gitignore::append(dir, "The mirror's password", [format!("{LOGIN_FILE}*").as_str()])
}

fn read(dir: &Path) -> io::Result<String> {
    match read_text(&dir.join(LOGIN_FILE), FileKind::METADATA) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(String::new()),
        text => text,
    }
}

#[cfg(test)]
mod tests {
    use std::{fs, os::unix::fs::PermissionsExt};

    use super::*;

    fn completed(dir: &Path, url: &str) -> io::Result<Source> {
        let mut source = url.parse().unwrap();
        complete(dir, &mut source).map(|()| source)
    }

    #[test]
    fn promise_6_a_login_is_private_and_goes_only_to_its_own_server() {
        let dir = tempfile::tempdir().unwrap();
        for url in ["https://jo:old@m/a", "http://token@n:81", "https://jo:se/cret@m/{version}"] {
            save(dir.path(), &url.parse().unwrap()).unwrap();
        }
        let file = dir.path().join(LOGIN_FILE);
        assert_eq!(fs::read_to_string(&file).unwrap(), "http://token@n:81\nhttps://jo:se/cret@m\n");
        assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);

        for (url, expected) in [
            ("https://m/b", "https://jo:se/cret@m/b"),
            ("https://own:login@m/b", "https://own:login@m/b"),
            ("http://m/b", "http://m/b"),
            ("https://m.example/b", "https://m.example/b"),
            ("http://n:82", "http://n:82"),
        ] {
            assert!(completed(dir.path(), url).unwrap() == expected.parse().unwrap(), "{url}");
        }
    }

    #[test]
    fn a_mirror_without_a_login_needs_no_file() {
        let dir = tempfile::tempdir().unwrap();
        save(dir.path(), &"https://m".parse().unwrap()).unwrap();
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 0);
        assert!(completed(dir.path(), "https://m").is_ok());
    }

    #[test]
    fn a_wrong_line_is_named_but_not_shown() {
        let dir = tempfile::tempdir().unwrap();
        for line in ["jo:sesame", "https://jo:sesame'@m"] {
            fs::write(dir.path().join(LOGIN_FILE), format!("\n{line}\n")).unwrap();
            let message = completed(dir.path(), "https://m").unwrap_err().to_string();
            assert!(message.starts_with("line 2 ") && !message.contains("sesame"), "{message}");
        }
    }
}
