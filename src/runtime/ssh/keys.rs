//! Decrypts each private key once for all hosts, so that the user enters its passphrase once.

use std::{
    collections::HashMap,
    fmt, io,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use openssl::{base64::decode_block, pkey::PKey};
use ssh_key::LineEnding;
use tracing::debug;
use zeroize::Zeroizing;

use super::{
    login_log::printable,
    prompt::{Prompt, Prompter, Reply},
};
use crate::{
    base::{
        input_file::{self, FileKind},
        sanitize::decode_lossy,
    },
    cluster::Secret,
};

const MAX_PASSPHRASE_ATTEMPTS: usize = 3;

/// The keys that the user has decrypted or accepted. Clones share the cache; pass the same one to
/// every host.
#[derive(Clone, Default)]
pub struct KeyCache {
    decrypted: Arc<Mutex<HashMap<PathBuf, Option<Secret>>>>,
    /// The fingerprints of accepted host keys that no file has yet, by name in `known_hosts`.
    unsaved_host_keys: Arc<Mutex<HashMap<String, String>>>,
}

impl KeyCache {
    pub(super) fn unsaved_host_keys(&self) -> MutexGuard<'_, HashMap<String, String>> {
        self.unsaved_host_keys.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl fmt::Debug for KeyCache {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Keys")
    }
}

/// An `IdentityFile`: a private key, possibly encrypted, or a public key that selects one in the agent.
pub(super) struct KeyFile {
    pub(super) path: PathBuf,
    pub(super) encrypted: bool,
    /// The public key in SSH wire format, if it can be read without a passphrase.
    pub(super) public: Option<Vec<u8>>,
    /// Only an agent can sign with this key.
    pub(super) is_public_only: bool,
    text: Secret,
}

impl KeyFile {
    pub(super) fn read(path: &Path) -> io::Result<Self> {
        let mut beside = path.as_os_str().to_owned();
        beside.push(".pub");
        let read = |path: &Path| input_file::read(path, FileKind::SSH_KEY);
        // Like ssh, make do with `KEY.pub` if `KEY` is missing.
        let text = Secret::new(read(path).or_else(|error| read(beside.as_ref()).or(Err(error)))?);

        let parse_public =
            |text: &[u8]| ssh_key::PublicKey::from_openssh(str::from_utf8(text).ok()?.trim()).ok();
        let only_public = parse_public(text.reveal());
        let is_public_only = only_public.is_some();
        let key = ssh_key::PrivateKey::from_openssh(text.reveal()).ok();
        let public = key.as_ref().map(|k| k.public_key().clone()).or(only_public);
        let public = public.or_else(|| parse_public(&read(beside.as_ref()).ok()?));
        let public = public.and_then(|k| k.to_bytes().ok());

        // Legacy PEM marks encryption in its header (RFC 1421, RFC 5958).
        let contains = |marker: &[u8]| text.reveal().windows(marker.len()).any(|w| w == marker);
        let encrypted = match &key {
            Some(key) => key.is_encrypted(),
            None => contains(b"BEGIN ENCRYPTED PRIVATE KEY") || contains(b"Proc-Type: 4,ENCRYPTED"),
        };
        Ok(Self { path: path.to_owned(), encrypted, public, is_public_only, text })
    }

    /// The certificates to offer with this key: those of the `configured` files that are for it,
    /// and `KEY-cert.pub`.
    pub(super) fn certificates(&self, configured: &[PathBuf]) -> Vec<String> {
        let mut beside = self.path.as_os_str().to_owned();
        beside.push("-cert.pub");
        // The comment after a certificate can be in any encoding.
        let read =
            |path: &Path| Some(decode_lossy(&input_file::read(path, FileKind::SSH_KEY).ok()?).0);
        let configured = configured.iter().filter_map(|path| read(path));
        let mut certificates: Vec<_> = configured.filter(|text| self.may_own(text)).collect();
        certificates.extend(read(beside.as_ref()));
        certificates.dedup();
        certificates
    }

    fn may_own(&self, certificate: &str) -> bool {
        self.public.is_none() || wire_format(certificate).is_some_and(|blob| self.is_in(&blob))
    }

    /// Whether `blob` is this key, or a certificate for it. A certificate repeats the fields that
    /// follow the key's type (OpenSSH's `PROTOCOL.certkeys`).
    pub(super) fn is_in(&self, blob: &[u8]) -> bool {
        let fields = self.public.as_deref().and_then(split_string).map(|(_, fields)| fields);
        fields.is_some_and(|fields| blob.windows(fields.len().max(1)).any(|part| part == fields))
    }

    /// Whether the private key is on a FIDO token.
    pub(super) fn is_security_key(&self) -> bool {
        self.public.as_deref().is_some_and(is_security_key)
    }

    /// Decrypts the key; `None` if the passphrase is wrong.
    fn decrypt(&self, passphrase: &Secret) -> Option<Secret> {
        let text = self.text.reveal();
        if let Ok(key) = ssh_key::PrivateKey::from_openssh(text) {
            let open = key.decrypt(passphrase.reveal()).ok()?;
            let pem: Zeroizing<String> = open.to_openssh(LineEnding::LF).ok()?;
            return Some(Secret::new(pem.as_bytes().to_vec()));
        }
        let key = PKey::private_key_from_pem_passphrase(text, passphrase.reveal()).ok()?;
        key.private_key_to_pem_pkcs8().ok().map(Secret::new)
    }
}

/// The key or certificate in a line of a `.pub` file.
pub(super) fn wire_format(line: &str) -> Option<Vec<u8>> {
    decode_block(line.split_whitespace().nth(1)?).ok()
}

/// Whether a key or a certificate, in wire format, is that of a FIDO token.
pub(super) fn is_security_key(blob: &[u8]) -> bool {
    split_string(blob).is_some_and(|(kind, _)| kind.starts_with(b"sk-"))
}

pub(super) fn is_certificate(blob: &[u8]) -> bool {
    split_string(blob).is_some_and(|(kind, _)| kind.ends_with(b"-cert-v01@openssh.com"))
}

/// Splits off a string that starts with its length (RFC 4251, 5).
pub(super) fn split_string(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    rest.split_at_checked(usize::try_from(u32::from_be_bytes(*length)).ok()?)
}

impl KeyCache {
    /// Returns the decrypted key. Concurrent callers wait for a single prompt. Returns `None` if
    /// prompting is unavailable, or no correct passphrase was entered.
    pub(super) fn open(&self, file: &KeyFile, prompter: &dyn Prompter) -> Option<Secret> {
        if !file.encrypted {
            return Some(file.text.clone());
        }

        // The wizard takes a relative path, which its cluster file has as an absolute one.
        let path = std::path::absolute(&file.path).unwrap_or_else(|_| file.path.clone());
        let mut cache = self.decrypted.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(cached) = cache.get(&path) {
            return cached.clone();
        }

        for attempt in 0..MAX_PASSPHRASE_ATTEMPTS {
            let prompt = Prompt::Passphrase { file: file.path.clone(), is_retry: attempt > 0 };
            match prompter.ask(&prompt) {
                Some(Reply::Secret(passphrase)) => {
                    if let Some(key) = file.decrypt(&passphrase) {
                        cache.insert(path, Some(key.clone()));
                        return Some(key);
                    }
                    debug!("wrong passphrase for the key {}", printable(file.path.display()));
                }
                // The user declined: skip this key on all hosts. Another method may still work.
                Some(_) => {
                    cache.insert(path, None);
                    return None;
                }
                None => return None,
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    /// Generates a key with `ssh-keygen`, and loads it.
    fn generate_key(kind: &[&str], passphrase: &str) -> KeyFile {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("key");
        let keygen = Command::new("ssh-keygen")
            .args(["-q", "-a", "1", "-N", passphrase, "-f"])
            .arg(&file)
            .args(kind)
            .status();
        assert!(keygen.unwrap().success());
        KeyFile::read(&file).unwrap()
    }

    /// One in four P-521 keys has a short scalar, so all 32 keys lack one in one run of 10,000.
    #[test]
    fn an_ecdsa_key_with_a_short_scalar_is_decrypted() {
        let passphrase = Secret::from("open sesame".to_owned());
        for _ in 0..32 {
            let locked = generate_key(&["-t", "ecdsa", "-b", "521"], "open sesame");
            assert!(locked.decrypt(&Secret::from("wrong".to_owned())).is_none());

            let file = tempfile::NamedTempFile::new().unwrap();
            std::fs::write(&file, locked.decrypt(&passphrase).unwrap().reveal()).unwrap();
            let output = Command::new("ssh-keygen").arg("-yf").arg(file.path()).output().unwrap();
            let public = ssh_key::PublicKey::from_openssh(str::from_utf8(&output.stdout).unwrap());
            assert_eq!(public.unwrap().to_bytes().ok(), locked.public);
        }
    }

    #[test]
    fn every_key_format_is_detected_and_decrypted() {
        for kind in [
            // The default number of rounds is slow, so only one key has it.
            &["-t", "ed25519", "-a", "16"][..],
            &["-t", "ed25519", "-Z", "chacha20-poly1305@openssh.com"],
            &["-t", "ecdsa"],
            &["-t", "rsa", "-b", "2048"],
            &["-t", "rsa", "-b", "2048", "-m", "PEM"],
            &["-t", "rsa", "-b", "2048", "-m", "PKCS8"],
            &["-t", "ecdsa", "-m", "PKCS8"],
        ] {
            let plain = generate_key(kind, "");
            assert!(!plain.encrypted && plain.public.is_some(), "{kind:?}");
            let locked = generate_key(kind, "open sesame");
            assert!(locked.encrypted && locked.public.is_some(), "{kind:?}");
            let wrong = Secret::from("wrong".to_owned());
            assert!(locked.decrypt(&wrong).is_none(), "{kind:?}");
            let right = Secret::from("open sesame".to_owned());
            let open = locked.decrypt(&right).unwrap_or_else(|| panic!("{kind:?}"));
            assert!(!open.reveal().is_empty());
        }
    }
}
