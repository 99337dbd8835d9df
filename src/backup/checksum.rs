//! Verifies the SHA-256 with which a snapshot ends, while the bytes pass by.

use std::io::{self, Write};

use openssl::sha::Sha256;

use crate::cluster::Digest;

pub(super) const CHECKSUM_BYTES: usize = 32;

#[derive(Default)]
pub(super) struct Verifier {
    hash: Sha256,
    /// The trailing bytes. At the end of the stream, they are the checksum.
    tail: Vec<u8>,
}

impl Verifier {
    /// Returns the checksum if it matches everything before it.
    pub(super) fn finish(self) -> Option<Digest> {
        let hash = self.hash.finish();
        (self.tail == hash).then(|| Digest::from_hash(hash))
    }
}

impl Write for Verifier {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.tail.extend_from_slice(bytes);
        let content = self.tail.len().saturating_sub(CHECKSUM_BYTES);
        self.hash.update(self.tail.drain(..content).as_slice());
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
