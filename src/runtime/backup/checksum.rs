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

    /// Returns the SHA-256 of a file that has no checksum.
    pub(super) fn finish_without_checksum(mut self) -> Digest {
        self.hash.update(&self.tail);
        Digest::from_hash(self.hash.finish())
    }
}

impl Write for Verifier {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let (body, end) = bytes.split_at(bytes.len().saturating_sub(CHECKSUM_BYTES));
        let passed = (self.tail.len() + end.len()).saturating_sub(CHECKSUM_BYTES);
        self.hash.update(self.tail.drain(..passed).as_slice());
        self.hash.update(body);
        self.tail.extend_from_slice(end);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_size_of_the_pieces_does_not_matter() {
        let mut bytes: Vec<u8> = (0..200).collect();
        let expected = Digest::of(&bytes);
        bytes.extend(openssl::sha::sha256(&bytes));
        for size in 1..=bytes.len() {
            let mut verifier = Verifier::default();
            bytes.chunks(size).for_each(|piece| verifier.write_all(piece).unwrap());
            assert_eq!(verifier.finish().as_ref(), Some(&expected), "{size}");
        }
    }
}
