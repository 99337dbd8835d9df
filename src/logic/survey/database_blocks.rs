//! Fetches parts of a member's database file, whether its etcd runs or not. Read-only.

use std::{collections::BTreeMap, path::Path};

use openssl::base64::decode_block;

use crate::logic::script::Script;

pub const BLOCK_BYTES: u64 = 16 << 10;

/// Parts of the file, by their number.
pub type Blocks = BTreeMap<u64, Vec<u8>>;

/// Prints a block. The first one comes with those that have the root of the database.
pub fn script(data_dir: &Path, block: u64) -> Script {
    let call = if block == 0 { "print_head".to_owned() } else { format!("print_block {block}") };
    Script::builder()
        .var("db", data_dir.join("member/snap/db").display())
        .var("block_bytes", BLOCK_BYTES)
        .include(include_str!("database_blocks.sh"))
        .line(call)
        .build()
}

/// Returns `None` if any line is malformed.
pub fn parse(output: &str) -> Option<Blocks> {
    let mut blocks = Blocks::new();
    for line in output.lines() {
        let (number, part) = line.split_once(' ')?;
        blocks.entry(number.parse().ok()?).or_default().extend(decode_block(part).ok()?);
    }
    Some(blocks)
}
