//! An agent with a simulated FIDO token (OpenSSH's `PROTOCOL.u2f`), which counts its touches.

use std::{
    io::{self, Read, Write},
    os::unix::net::{UnixListener, UnixStream},
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    thread,
};

use openssl::{
    base64::encode_block,
    bn::{BigNumContext, BigNumRef},
    ec::{EcGroup, EcKey, PointConversionForm},
    ecdsa::EcdsaSig,
    nid::Nid,
    pkey::{PKey, Private},
    sha::sha256,
    sign::Signer,
};

pub(crate) const ED25519: &str = "sk-ssh-ed25519@openssh.com";
pub(crate) const ECDSA: &str = "sk-ecdsa-sha2-nistp256@openssh.com";
const APPLICATION: &[u8] = b"ssh:";
const USER_PRESENT: u8 = 1;

pub(crate) struct SecurityKey {
    kind: &'static str,
    private: PKey<Private>,
    public: Vec<u8>,
    touches: AtomicU32,
}

impl SecurityKey {
    pub(crate) fn serve(kind: &'static str, socket: &Path) -> Arc<Self> {
        let (fields, private) = if kind == ED25519 {
            let key = PKey::generate_ed25519().unwrap();
            (string(&key.raw_public_key().unwrap()), key)
        } else {
            let group = EcGroup::from_curve_name(Nid::X9_62_PRIME256V1).unwrap();
            let key = EcKey::generate(&group).unwrap();
            let mut context = BigNumContext::new().unwrap();
            let point =
                key.public_key().to_bytes(&group, PointConversionForm::UNCOMPRESSED, &mut context);
            (
                [string(b"nistp256"), string(&point.unwrap())].concat(),
                PKey::from_ec_key(key).unwrap(),
            )
        };
        let public = [string(kind.as_bytes()), fields, string(APPLICATION)].concat();
        let key = Arc::new(Self { kind, private, public, touches: AtomicU32::new(0) });

        let listener = UnixListener::bind(socket).unwrap();
        let served = Arc::clone(&key);
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let key = Arc::clone(&served);
                thread::spawn(move || key.answer(client));
            }
        });
        key
    }

    /// The line for `authorized_keys`.
    pub(crate) fn line(&self) -> String {
        format!("{} {}\n", self.kind, encode_block(&self.public))
    }

    pub(crate) fn touches(&self) -> u32 {
        self.touches.load(Ordering::SeqCst)
    }

    /// 11 lists the keys, and 13 signs (draft-miller-ssh-agent, 6.1).
    fn answer(&self, mut client: UnixStream) -> io::Result<()> {
        loop {
            let response = match read_string(&mut client)?.split_first() {
                Some((11, _)) => {
                    [vec![12, 0, 0, 0, 1], string(&self.public), string(b"token")].concat()
                }
                Some((13, mut fields)) => {
                    assert_eq!(read_string(&mut fields)?, self.public);
                    [vec![14], string(&self.sign(&read_string(&mut fields)?))].concat()
                }
                _ => vec![5],
            };
            client.write_all(&string(&response))?;
        }
    }

    fn sign(&self, data: &[u8]) -> Vec<u8> {
        let counter = self.touches.fetch_add(1, Ordering::SeqCst).to_be_bytes();
        let trailer = [&[USER_PRESENT][..], &counter].concat();
        let message = [&sha256(APPLICATION)[..], &trailer, &sha256(data)].concat();
        let signature = if self.kind == ED25519 {
            Signer::new_without_digest(&self.private)
                .unwrap()
                .sign_oneshot_to_vec(&message)
                .unwrap()
        } else {
            let signature =
                EcdsaSig::sign(&sha256(&message), &self.private.ec_key().unwrap()).unwrap();
            let mpint = |n: &BigNumRef| string(&n.to_vec_padded(n.num_bits() / 8 + 1).unwrap());
            [mpint(signature.r()), mpint(signature.s())].concat()
        };
        [string(self.kind.as_bytes()), string(&signature), trailer].concat()
    }
}

fn string(bytes: &[u8]) -> Vec<u8> {
    [&u32::try_from(bytes.len()).unwrap().to_be_bytes()[..], bytes].concat()
}

fn read_string(from: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut length = [0; 4];
    from.read_exact(&mut length)?;
    let mut bytes = vec![0; u32::from_be_bytes(length) as usize];
    from.read_exact(&mut bytes).map(|()| bytes)
}
