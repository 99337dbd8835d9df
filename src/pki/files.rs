//! Reads and inspects a member's local CA, certificate and key files.

use std::{
    io,
    path::{Path, PathBuf},
};

use zeroize::Zeroizing;

use super::{BadBundle, Bundle, Need, Requirement, parse};
use crate::{
    base::{
        input_file::{self, FileKind},
        sanitize::{self, Comments},
    },
    cluster::{Member, Secret, TlsPaths},
};

/// Reads a certificate or key file. The read is bounded. It waits for a pipe only if the path is
/// one of a shell's, such as `/dev/stdin` or `/dev/fd/63`. UTF-16 is converted to UTF-8.
///
/// # Errors
/// If the path is unreadable, is a folder or a named pipe, or is too large for a certificate.
pub fn read(path: &Path) -> io::Result<Vec<u8>> {
    let bytes = input_file::read(path, FileKind::CERTIFICATE).map_err(|error| {
        if error.kind() == io::ErrorKind::NotFound && path.to_string_lossy().contains('\\') {
            return io::Error::other("no such file; separate folders with /, not with a backslash");
        }
        error
    })?;

    // Other bytes stay as they are, because they can be DER.
    if !sanitize::is_utf16(&bytes) {
        return Ok(bytes);
    }
    let text = sanitize::decode(&Zeroizing::new(bytes), Comments::None);
    text.map(String::into_bytes).map_err(io::Error::other)
}

/// Like [`read`], but fails with the name of the format if the file has to be converted to PEM.
pub(crate) fn read_pem(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Zeroizing::new(read(path)?);
    match parse::foreign_format(&bytes) {
        Some(format) => Err(io::Error::other(format!(
            "it is {format}, but etcd needs plain PEM; convert it with `quorate certs sort FOLDER \
             CLUSTER --into NEW`"
        ))),
        None => Ok(std::mem::take(&mut *bytes)),
    }
}

/// A member's files cannot be inspected. Messages follow "failed to read the certificates: ".
#[derive(Debug, thiserror::Error)]
pub enum BadFiles {
    /// A file is missing or unreadable.
    #[error("{}: {source}", .path.display())]
    Unreadable { path: PathBuf, source: io::Error },
    /// A file has invalid contents.
    #[error(transparent)]
    Bundle(#[from] BadBundle),
}

/// Checks a member's files against all of etcd's requirements. `now_unix` is the node's time in
/// Unix seconds.
///
/// # Errors
/// Returns the error of the first unusable file.
pub fn inspect_files(
    tls: &TlsPaths,
    member: &Member,
    now_unix: i64,
) -> Result<Vec<Requirement>, BadFiles> {
    let need = Need::member(member.name.clone(), member.address.ip());
    Ok(read_bundle(tls, member)?.inspect(&need, now_unix))
}

pub(crate) fn read_bundle(tls: &TlsPaths, member: &Member) -> Result<Bundle, BadFiles> {
    let content =
        |path: PathBuf| read(&path).map_err(|source| BadFiles::Unreadable { path, source });
    let ca = content(tls.ca.clone())?;
    let cert = content(tls.cert_of(&member.name))?;
    let key = Secret::new(content(tls.key_of(&member.name))?);
    Ok(Bundle::read(&ca, &cert, &key)?)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use openssl::{
        pkcs7::{Pkcs7, Pkcs7Flags},
        stack::Stack,
        x509::X509,
    };

    use super::*;

    #[test]
    fn a_file_that_is_not_pem_is_refused_with_its_format() {
        let ca = crate::pki::Authority::new("Lab CA", 1_795_000_000, 30).unwrap();
        let cert = ca.cert_pem().unwrap();
        let key = ca.key_pem().unwrap();
        let der = openssl::x509::X509::from_pem(&cert).unwrap().to_der().unwrap();
        let utf16 = key.reveal().iter().flat_map(|byte| [*byte, 0]).collect();
        let file = tempfile::NamedTempFile::new().unwrap();
        for (bytes, message) in
            [(der, "it is DER, but"), (utf16, "it is not UTF-8 in line 1, but UTF-16")]
        {
            fs::write(&file, bytes).unwrap();
            assert!(read_pem(file.path()).unwrap_err().to_string().starts_with(message));
        }
        let marked = [0xff, 0xfe].into_iter().chain(cert.iter().flat_map(|byte| [*byte, 0]));
        for bytes in [cert.clone(), marked.collect()] {
            fs::write(&file, bytes).unwrap();
            assert_eq!(read_pem(file.path()).unwrap(), cert);
        }
    }

    #[test]
    fn a_bundle_or_a_fenced_certificate_is_refused_as_it_is_and_can_be_sorted() {
        let ca = crate::pki::Authority::new("Lab CA", 1_795_000_000, 30).unwrap();
        let pem = String::from_utf8(ca.cert_pem().unwrap()).unwrap();
        let cert = X509::from_pem(pem.as_bytes()).unwrap();
        let key = crate::pki::pem::private_key(&ca.key_pem().unwrap()).unwrap();
        let bundle = Pkcs7::sign(&cert, &key, &Stack::new().unwrap(), b"", Pkcs7Flags::empty());
        let bundle = String::from_utf8(bundle.unwrap().to_pem().unwrap()).unwrap();
        let bundles = ["PKCS7", "CMS", "CERTIFICATE"].map(|label| {
            (bundle.replace(" PKCS7-", &format!(" {label}-")), "it is a PKCS#7 bundle")
        });
        let fenced = [format!("```\n{}```\n", pem.trim()), format!("```{pem}```")];
        let file = tempfile::NamedTempFile::new().unwrap();
        for (text, message) in
            bundles.into_iter().chain(fenced.map(|text| (text, "it is in a code fence")))
        {
            fs::write(&file, &text).unwrap();
            let error = read_pem(file.path()).unwrap_err().to_string();
            assert!(error.starts_with(message) && error.contains("certs sort"), "{error}");
            let contents = parse::parse(&text.clone().into(), &[]);
            assert_eq!(
                (contents.certs, contents.plain, contents.trouble),
                (vec![cert.clone()], false, None),
                "{text}"
            );
        }
    }

    #[test]
    fn a_missing_file_with_a_backslash_is_not_one_to_issue() {
        let error = read(Path::new("certs\\ca.pem")).unwrap_err();
        assert!(error.kind() != io::ErrorKind::NotFound && error.to_string().contains("backslash"));
    }

    #[test]
    fn pipes_devices_and_huge_files_are_rejected() {
        let dir = tempfile::tempdir().unwrap();
        let path_of = |name: &str| dir.path().join(name);
        let mkfifo = std::process::Command::new("mkfifo").arg(path_of("pipe")).status();
        assert!(mkfifo.unwrap().success());
        fs::File::create(path_of("huge")).unwrap().set_len(3 << 30).unwrap();
        fs::write(path_of("fine"), "x").unwrap();
        let error_for = |path: &Path| read(path).unwrap_err().to_string();
        assert!(error_for(&path_of("pipe")).contains("a pipe or a device"));
        assert!(error_for(Path::new("/dev/zero")).contains("a pipe or a device"));
        assert!(error_for(&path_of("huge")).contains("the limit is 1 MiB"));
        assert_eq!(read(&path_of("fine")).unwrap(), b"x");
    }
}
