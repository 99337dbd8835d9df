//! Servers that never stop talking, on an address of the test's own.
//!
//! One of them speaks SSH until the login is done: curve25519-sha256, ssh-ed25519 and AES-GCM
//! (RFC 4253, RFC 5647, RFC 8731), no more than quorate needs to believe it.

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

/// What a server does instead of answering.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Talks {
    /// Lines without end, before `SSH-`.
    BeforeItsName,
    /// The same, one every 100 ms.
    Slowly,
    /// Packets of a type that nobody knows, instead of keys.
    BeforeTheLogin,
    /// Such packets once somebody is logged in.
    AfterTheLogin,
}

/// The type of those packets: for private use (RFC 4250, 4.1.2).
const UNKNOWN: u8 = 192;
const LINE: &[u8] = b"no shell today, but a word of welcome\r\n";
const VERSION: &str = "SSH-2.0-talks";

/// Ends when dropped.
pub(crate) struct Hostile {
    pub(crate) address: SocketAddr,
    over: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Hostile {
    pub(crate) fn start(at: IpAddr, talks: Talks) -> Self {
        let listener = TcpListener::bind((at, 0)).expect("an address");
        let address = listener.local_addr().expect("an address");
        let over = Arc::new(AtomicBool::new(false));
        let ends = Arc::clone(&over);
        let key = PKey::generate_ed25519().expect("a key");
        let thread = thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                if ends.load(Ordering::SeqCst) {
                    return;
                }
                let key = key.clone();
                // It talks until its client has had enough.
                thread::spawn(move || serve(stream, talks, &key).unwrap_or_default());
            }
        });
        Self { address, over, thread: Some(thread) }
    }
}

impl Drop for Hostile {
    fn drop(&mut self) {
        self.over.store(true, Ordering::SeqCst);
        drop(TcpStream::connect(self.address));
        drop(self.thread.take().map(JoinHandle::join));
    }
}

fn serve(mut stream: TcpStream, talks: Talks, key: &PKey<Private>) -> io::Result<()> {
    match talks {
        Talks::BeforeItsName => loop {
            stream.write_all(&LINE.repeat(1000))?;
        },
        Talks::Slowly => loop {
            stream.write_all(LINE)?;
            // The slowness is what this exists for.
            thread::sleep(Duration::from_millis(100));
        },
        Talks::BeforeTheLogin => {
            write!(stream, "{VERSION}\r\n")?;
            let many = packet(&[UNKNOWN; 100], 8, 4).repeat(1000);
            loop {
                stream.write_all(&many)?;
            }
        }
        Talks::AfterTheLogin => {
            let mut session = Session::begin(stream, key)?;
            // ssh-userauth is wanted, then a login: both are granted, whoever it is.
            session.read()?;
            session.write(&[&[6][..], &text(b"ssh-userauth")].concat())?;
            session.read()?;
            session.write(&[52])?;
            let many = vec![UNKNOWN; 30_000];
            loop {
                session.write(&many)?;
            }
        }
    }
}

/// A string as SSH writes it.
fn text(bytes: &[u8]) -> Vec<u8> {
    let length = u32::try_from(bytes.len()).expect("a short one");
    [&length.to_be_bytes()[..], bytes].concat()
}

/// A packet, padded to blocks, in which so many bytes of its length count.
fn packet(payload: &[u8], block: usize, counted: usize) -> Vec<u8> {
    let padding = block - (counted + 1 + payload.len()) % block;
    let padding = if padding < 4 { padding + block } else { padding };
    let length = u32::try_from(1 + payload.len() + padding).expect("a short one");
    let padded = [&[u8::try_from(padding).expect("a few")], payload, &vec![0; padding]].concat();
    [&length.to_be_bytes()[..], &padded].concat()
}

/// One direction: its key and what makes each packet's nonce.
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

/// A session after the exchange of keys.
struct Session {
    stream: BufReader<TcpStream>,
    from_client: Keys,
    to_client: Keys,
}

impl Session {
    fn begin(stream: TcpStream, host_key: &PKey<Private>) -> io::Result<Self> {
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
        let lists: Vec<u8> = lists.iter().flat_map(|list| text(list.as_bytes())).collect();
        let ours = [&[20][..], &[7; 16], &lists, &[0; 5]].concat();
        stream.get_mut().write_all(&packet(&ours, 8, 4))?;
        let theirs = plain(&mut stream)?;

        // SSH_MSG_KEX_ECDH_INIT: the type, and 32 bytes as a string.
        let init = plain(&mut stream)?;
        let theirs_x = PKey::public_key_from_raw_bytes(&init[5..], Id::X25519)?;
        let ours_x = PKey::generate_x25519()?;
        let mut deriver = Deriver::new(&ours_x)?;
        deriver.set_peer(&theirs_x)?;
        let secret = number(&deriver.derive_to_vec()?);
        let public = text(&ours_x.raw_public_key()?);
        let host = [text(b"ssh-ed25519"), text(&host_key.raw_public_key()?)].concat();

        let mut hash = Sha256::new();
        for part in [client.trim_end().as_bytes(), VERSION.as_bytes(), &theirs, &ours, &host] {
            hash.update(&text(part));
        }
        for part in [&init[1..], &public, &secret] {
            hash.update(part);
        }
        let hash = hash.finish();
        let signed = Signer::new_without_digest(host_key)?.sign_oneshot_to_vec(&hash)?;
        let signature = [text(b"ssh-ed25519"), text(&signed)].concat();
        let reply = [&[31][..], &text(&host), &public, &text(&signature)].concat();
        stream.get_mut().write_all(&packet(&reply, 8, 4))?;
        stream.get_mut().write_all(&packet(&[21], 8, 4))?;
        plain(&mut stream)?;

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
fn plain(stream: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut head = [0; 5];
    stream.read_exact(&mut head)?;
    let length = u32::from_be_bytes([head[0], head[1], head[2], head[3]]) as usize;
    let mut rest = vec![0; length - 1];
    stream.read_exact(&mut rest)?;
    rest.truncate(length - 1 - usize::from(head[4]));
    Ok(rest)
}

/// A positive number as SSH writes it.
fn number(bytes: &[u8]) -> Vec<u8> {
    let zeros = bytes.iter().take_while(|byte| **byte == 0).count();
    let bytes = &bytes[zeros..];
    let sign = if bytes.first().is_some_and(|byte| *byte >= 0x80) { &[0][..] } else { &[] };
    text(&[sign, bytes].concat())
}
