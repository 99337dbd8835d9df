//! Local test servers that send data forever.
//!
//! One of them implements just enough SSH to complete a login: curve25519-sha256, ssh-ed25519 and
//! AES-GCM (RFC 4253, RFC 5647, RFC 8731).

use std::{
    io::{self, BufRead, BufReader, Read, Write},
    net::{IpAddr, SocketAddr, TcpListener, TcpStream},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread::{self, JoinHandle},
    time::Duration,
};

use openssl::{
    derive::Deriver,
    pkey::{Id, PKey, Private},
    sha::{Sha256, sha256},
    sign::Signer,
    symm::{Cipher, decrypt_aead, encrypt_aead},
};

/// When and how a server floods its client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flood {
    /// Sends endless lines before the `SSH-` version string.
    BeforeVersion,
    /// Sends one line every 100 ms before the version string.
    Slowly,
    /// Sends packets of an unknown type instead of a key exchange.
    BeforeLogin,
    /// Sends packets of an unknown type after the login.
    AfterLogin,
}

/// A message number reserved for private use (RFC 4250, 4.1.2).
const UNKNOWN: u8 = 192;
const LINE: &[u8] = b"no shell today, but a word of welcome\r\n";
const VERSION: &str = "SSH-2.0-talks";

/// A running server. Stops when dropped.
pub(crate) struct Hostile {
    pub(crate) address: SocketAddr,
    stopped: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Hostile {
    pub(crate) fn start(ip: IpAddr, flood: Flood) -> Self {
        let listener = TcpListener::bind((ip, 0)).expect("an address");
        let address = listener.local_addr().expect("an address");
        let stopped = Arc::new(AtomicBool::new(false));
        let should_stop = Arc::clone(&stopped);
        let key = PKey::generate_ed25519().expect("a key");
        let thread = thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                if should_stop.load(Ordering::SeqCst) {
                    return;
                }
                let key = key.clone();
                // Sends until the client disconnects.
                thread::spawn(move || serve(stream, flood, &key).unwrap_or_default());
            }
        });
        Self { address, stopped, thread: Some(thread) }
    }
}

impl Drop for Hostile {
    fn drop(&mut self) {
        self.stopped.store(true, Ordering::SeqCst);
        drop(TcpStream::connect(self.address));
        drop(self.thread.take().map(JoinHandle::join));
    }
}

fn serve(mut stream: TcpStream, flood: Flood, key: &PKey<Private>) -> io::Result<()> {
    match flood {
        Flood::BeforeVersion => loop {
            stream.write_all(&LINE.repeat(1000))?;
        },
        Flood::Slowly => loop {
            stream.write_all(LINE)?;
            thread::sleep(Duration::from_millis(100));
        },
        Flood::BeforeLogin => {
            write!(stream, "{VERSION}\r\n")?;
            let filler = packet(&[UNKNOWN; 100], 8, 4).repeat(1000);
            loop {
                stream.write_all(&filler)?;
            }
        }
        Flood::AfterLogin => {
            let mut session = Session::handshake(stream, key)?;
            // Accept the request for ssh-userauth, and then any login.
            session.read()?;
            session.write(&[&[6][..], &ssh_string(b"ssh-userauth")].concat())?;
            session.read()?;
            session.write(&[52])?;
            let filler = vec![UNKNOWN; 30_000];
            loop {
                session.write(&filler)?;
            }
        }
    }
}

/// Encodes an SSH `string`.
fn ssh_string(bytes: &[u8]) -> Vec<u8> {
    let length = u32::try_from(bytes.len()).expect("a short one");
    [&length.to_be_bytes()[..], bytes].concat()
}

/// Pads a packet to a multiple of `block`, counting `counted` bytes of the length field.
fn packet(payload: &[u8], block: usize, counted: usize) -> Vec<u8> {
    let padding = block - (counted + 1 + payload.len()) % block;
    let padding = if padding < 4 { padding + block } else { padding };
    let length = u32::try_from(1 + payload.len() + padding).expect("a short one");
    let padded = [&[u8::try_from(padding).expect("a few")], payload, &vec![0; padding]].concat();
    [&length.to_be_bytes()[..], &padded].concat()
}

/// The key and nonce state of one direction.
struct Keys {
    key: Vec<u8>,
    fixed: Vec<u8>,
    count: u64,
}

impl Keys {
    fn nonce(&mut self) -> Vec<u8> {
        let nonce = [&self.fixed[..], &self.count.to_be_bytes()].concat();
        self.count = self.count.wrapping_add(1);
        nonce
    }
}

/// An encrypted session, after the key exchange.
struct Session {
    stream: BufReader<TcpStream>,
    from_client: Keys,
    to_client: Keys,
}

impl Session {
    fn handshake(stream: TcpStream, host_key: &PKey<Private>) -> io::Result<Self> {
        let mut stream = BufReader::new(stream);
        write!(stream.get_mut(), "{VERSION}\r\n")?;
        let mut client = String::new();
        stream.read_line(&mut client)?;

        let lists = [
            "curve25519-sha256",
            "ssh-ed25519",
            "aes256-gcm@openssh.com",
            "aes256-gcm@openssh.com",
            "hmac-sha2-256",
            "hmac-sha2-256",
            "none",
            "none",
            "",
            "",
        ];
        let lists: Vec<u8> = lists.iter().flat_map(|list| ssh_string(list.as_bytes())).collect();
        let server_init = [&[20][..], &[7; 16], &lists, &[0; 5]].concat();
        stream.get_mut().write_all(&packet(&server_init, 8, 4))?;
        let client_init = read_unencrypted(&mut stream)?;

        // SSH_MSG_KEX_ECDH_INIT: the type, and 32 bytes as a string.
        let init = read_unencrypted(&mut stream)?;
        let client_key = PKey::public_key_from_raw_bytes(&init[5..], Id::X25519)?;
        let server_key = PKey::generate_x25519()?;
        let mut deriver = Deriver::new(&server_key)?;
        deriver.set_peer(&client_key)?;
        let secret = mpint(&deriver.derive_to_vec()?);
        let public = ssh_string(&server_key.raw_public_key()?);
        let host = [ssh_string(b"ssh-ed25519"), ssh_string(&host_key.raw_public_key()?)].concat();

        let mut hash = Sha256::new();
        for part in
            [client.trim_end().as_bytes(), VERSION.as_bytes(), &client_init, &server_init, &host]
        {
            hash.update(&ssh_string(part));
        }
        for part in [&init[1..], &public, &secret] {
            hash.update(part);
        }
        let hash = hash.finish();
        let signed = Signer::new_without_digest(host_key)?.sign_oneshot_to_vec(&hash)?;
        let signature = [ssh_string(b"ssh-ed25519"), ssh_string(&signed)].concat();
        let reply = [&[31][..], &ssh_string(&host), &public, &ssh_string(&signature)].concat();
        stream.get_mut().write_all(&packet(&reply, 8, 4))?;
        stream.get_mut().write_all(&packet(&[21], 8, 4))?;
        read_unencrypted(&mut stream)?;

        let material = |letter: u8| sha256(&[&secret[..], &hash, &[letter], &hash].concat());
        let keys = |nonce, key| {
            let (nonce, key) = (material(nonce), material(key).to_vec());
            let count = nonce[4..12].try_into().expect("eight bytes");
            Keys { key, fixed: nonce[..4].to_vec(), count: u64::from_be_bytes(count) }
        };
        Ok(Self { stream, from_client: keys(b'A', b'C'), to_client: keys(b'B', b'D') })
    }

    fn write(&mut self, payload: &[u8]) -> io::Result<()> {
        let packet = packet(payload, 16, 0);
        let (length, rest) = packet.split_at(4);
        let (nonce, mut tag) = (self.to_client.nonce(), [0; 16]);
        let cipher = Cipher::aes_256_gcm();
        let sealed =
            encrypt_aead(cipher, &self.to_client.key, Some(&nonce), length, rest, &mut tag)?;
        self.stream.get_mut().write_all(&[length, &sealed, &tag].concat())
    }

    fn read(&mut self) -> io::Result<Vec<u8>> {
        let mut length = [0; 4];
        self.stream.read_exact(&mut length)?;
        let mut sealed = vec![0; u32::from_be_bytes(length) as usize + 16];
        self.stream.read_exact(&mut sealed)?;
        let tag = sealed.split_off(sealed.len() - 16);
        let nonce = self.from_client.nonce();
        let cipher = Cipher::aes_256_gcm();
        Ok(decrypt_aead(cipher, &self.from_client.key, Some(&nonce), &length, &sealed, &tag)?)
    }
}

/// The payload of a packet that is not encrypted yet.
fn read_unencrypted(stream: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut head = [0; 5];
    stream.read_exact(&mut head)?;
    let length = u32::from_be_bytes([head[0], head[1], head[2], head[3]]) as usize;
    let mut rest = vec![0; length - 1];
    stream.read_exact(&mut rest)?;
    rest.truncate(length - 1 - usize::from(head[4]));
    Ok(rest)
}

/// Encodes a positive SSH `mpint`.
fn mpint(bytes: &[u8]) -> Vec<u8> {
    let zeros = bytes.iter().take_while(|byte| **byte == 0).count();
    let bytes = &bytes[zeros..];
    let sign = if bytes.first().is_some_and(|byte| *byte >= 0x80) { &[0][..] } else { &[] };
    ssh_string(&[sign, bytes].concat())
}
