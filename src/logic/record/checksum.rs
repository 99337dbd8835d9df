//! Hashes values for the run logs and the nodes' records. The hashes are stored, so they must not change.

use crate::{cluster::backup::AfterCommand, logic::survey::records::COPY_ARGUMENT};

/// The name under which the command in `after` is hashed.
pub(crate) const AFTER: &str = "backup after";

/// What a difference has instead of the command in `after`: the hash by which nodes record it.
pub(crate) fn after_checksum(command: &AfterCommand) -> String {
    let argument = if command.names_backup() { "" } else { COPY_ARGUMENT };
    format!("{:08x}", short_hash(&format!("{AFTER}={}{argument}", command.reveal())))
}

pub(crate) fn short_hash(text: &str) -> u32 {
    let [a, b, c, d, ..] = openssl::sha::sha256(text.as_bytes());
    u32::from_be_bytes([a, b, c, d])
}
