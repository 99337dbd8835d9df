//! Stands between libssh2 and the user's agent (draft-miller-ssh-agent).
//!
//! libssh2 offers only what an agent lists, and mishandles the signatures of security keys and RSA
//! certificates. So this agent lists one key or certificate, and has the user's agent sign for it.

use std::{
    io::{self, ErrorKind, Read, Write},
    os::unix::net::{UnixListener, UnixStream},
    path::{Path, PathBuf},
    thread,
};

use tempfile::TempDir;

use crate::runtime::ssh::keys::{is_security_key, split_string};

const FAILURE: u8 = 5;
const REQUEST_IDENTITIES: u8 = 11;
const IDENTITIES_ANSWER: u8 = 12;
const SIGN_REQUEST: u8 = 13;
const SIGN_RESPONSE: u8 = 14;
/// OpenSSH's own limit.
const MAX_MESSAGE_BYTES: u32 = 256 << 10;

/// Serves one connection, on a socket in a folder that only the user can enter.
pub(super) struct RelayAgent(TempDir);

impl RelayAgent {
    /// `listed` and `key` are in SSH's wire format. Without an `agent`, nothing is signed.
    pub(super) fn start(agent: Option<&Path>, listed: Vec<u8>, key: Vec<u8>) -> io::Result<Self> {
        let mode = std::os::unix::fs::PermissionsExt::from_mode(0o700);
        let this = Self(tempfile::Builder::new().permissions(mode).tempdir()?);
        let listener = UnixListener::bind(this.socket())?;
        let mut agent = agent.map(UnixStream::connect).transpose()?;
        thread::Builder::new().name("agent".to_owned()).spawn(move || -> io::Result<()> {
            let (mut client, _) = listener.accept()?;
            loop {
                let response = respond(&receive(&mut client)?, agent.as_mut(), &listed, &key)?;
                client.write_all(&string(&response))?;
            }
        })?;
        Ok(this)
    }

    pub(super) fn socket(&self) -> PathBuf {
        self.0.path().join("agent")
    }
}

fn respond(
    request: &[u8],
    agent: Option<&mut UnixStream>,
    listed: &[u8],
    key: &[u8],
) -> io::Result<Vec<u8>> {
    match request.split_first().map(|(kind, body)| (*kind, split_string(body))) {
        Some((REQUEST_IDENTITIES, _)) => {
            Ok([&[IDENTITIES_ANSWER, 0, 0, 0, 1][..], &string(listed), &string(b"")].concat())
        }
        Some((SIGN_REQUEST, Some((_, rest)))) => {
            let Some(agent) = agent else { return Ok(vec![FAILURE]) };
            let (data, _) = split_string(rest).ok_or(ErrorKind::InvalidData)?;
            let flags = signature_flags(data).to_be_bytes();
            let request = [&[SIGN_REQUEST][..], &string(key), &string(data), &flags].concat();
            agent.write_all(&string(&request))?;
            let response = receive(agent)?;
            Ok(wrap_security_key_signature(&response).unwrap_or(response))
        }
        _ => Ok(vec![FAILURE]),
    }
}

/// A security key's signature is followed by flags and a counter (OpenSSH's `PROTOCOL.u2f`). libssh2
/// passes on only the content of the first string, so all three go into one.
fn wrap_security_key_signature(response: &[u8]) -> Option<Vec<u8>> {
    let (signature, _) = split_string(response.strip_prefix(&[SIGN_RESPONSE])?)?;
    let (algorithm, fields) = split_string(signature)?;
    let wrapped = [string(algorithm), string(fields)].concat();
    is_security_key(signature).then(|| [vec![SIGN_RESPONSE], string(&wrapped)].concat())
}

/// The agent's list of keys, unparsed. Unlike libssh2, this does not wait forever for a frozen agent.
pub(super) fn request_identities(socket: &Path) -> io::Result<Vec<u8>> {
    let mut agent = UnixStream::connect(socket)?;
    agent.set_read_timeout(Some(super::AGENT_TIMEOUT))?;
    agent.set_write_timeout(Some(super::AGENT_TIMEOUT))?;
    agent.write_all(&string(&[REQUEST_IDENTITIES]))?;
    receive(&mut agent)
}

/// Selects the hash of the algorithm that `data` names. With an RSA certificate, libssh2 announces
/// SHA-2 to the server, but asks the agent for SHA-1.
fn signature_flags(data: &[u8]) -> u32 {
    let names = |algorithm: &[u8]| data.windows(algorithm.len()).any(|part| part == algorithm);
    [(b"rsa-sha2-256-cert", 2), (b"rsa-sha2-512-cert", 4)]
        .into_iter()
        .find_map(|(algorithm, flag)| names(algorithm).then_some(flag))
        .unwrap_or(0)
}

fn string(bytes: &[u8]) -> Vec<u8> {
    [&u32::try_from(bytes.len()).unwrap_or(u32::MAX).to_be_bytes()[..], bytes].concat()
}

fn receive(stream: &mut UnixStream) -> io::Result<Vec<u8>> {
    let mut length = [0; 4];
    stream.read_exact(&mut length)?;
    let length = Some(u32::from_be_bytes(length)).filter(|length| *length <= MAX_MESSAGE_BYTES);
    let mut message = vec![0; length.ok_or(ErrorKind::InvalidData)? as usize];
    stream.read_exact(&mut message).map(|()| message)
}
