//! A local apt repository with the release's etcd packages, so that the machines need no network.

use std::{fmt::Write as _, fs, path::Path};

use super::super::{
    command,
    error::{Error, PathContext},
};
use crate::{
    cluster::{Digest, Release},
    runtime::practice::lab_dir::write_atomic,
};

/// Relative to the image's root. `bootstrap.sh` downloads the packages there.
const REPO: &str = "srv/quorate/repo";

/// A package that suggests `etcd`, as some on the real mirrors do. It makes apt report "Package
/// 'etcd' has no installation candidate" instead of "Unable to locate package".
const MENTIONS_ETCD: &str = "\
Package: quorate-practice
Version: 1
Architecture: all
Maintainer: quorate
Suggests: etcd
Description: mentions etcd, as packages on the real mirrors do
";

/// Writes the `Packages` index, and makes the repository the image's only apt source.
pub(super) fn index(root: &Path, release: Release) -> Result<(), Error> {
    let repo = root.join(REPO);
    let mut index = String::new();
    let mut packages: Vec<_> =
        fs::read_dir(&repo).with_path(&repo)?.flatten().map(|e| e.path()).collect();
    packages.sort();
    for path in packages {
        if path.extension().is_none_or(|e| e != "deb") {
            super::remove(&path)?;
            continue;
        }
        let control = command::run("dpkg-deb", &["-f".as_ref(), path.as_os_str()])?;
        let content = fs::read(&path).with_path(&path)?;
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        index.push_str(&stanza(&control, &name, content.len(), &Digest::of(&content)));
    }
    if release != Release::Bullseye {
        index.push_str(MENTIONS_ETCD);
    }
    write_atomic(&repo.join("Packages"), index.as_bytes(), 0o644)?;

    let apt = root.join("etc/apt");
    let source = format!("deb [trusted=yes] file:/{REPO} ./\n");
    write_atomic(&apt.join("sources.list"), source.as_bytes(), 0o644)?;
    for entry in fs::read_dir(apt.join("sources.list.d")).with_path(&apt)?.flatten() {
        super::remove(&entry.path())?;
    }
    Ok(())
}

/// Formats an entry of the `Packages` index (Debian repository format).
fn stanza(control: &str, name: &str, size: usize, digest: &Digest) -> String {
    let mut stanza = control.trim_end().to_owned();
    let _ = write!(stanza, "\nFilename: ./{name}\nSize: {size}\nSHA256: {digest}\n\n");
    stanza
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stanza_ends_with_one_empty_line() {
        let control = "Package: etcd-server\nDescription: store\n long text\n";
        let want = format!(
            "Package: etcd-server\nDescription: store\n long text\n\
             Filename: ./etcd-server_3.4.23-4_amd64.deb\nSize: 3\nSHA256: {}\n\n",
            Digest::of(b"deb")
        );
        let name = "etcd-server_3.4.23-4_amd64.deb";
        assert_eq!(stanza(control, name, 3, &Digest::of(b"deb")), want);
    }
}
