//! Reads etcd's authentication and members from a database file. Asking etcd would need a quorum,
//! and perhaps the role root, and a repair often has neither.

use std::{cell::RefCell, path::Path};

use crate::{
    base::bolt::{Database, Source},
    cluster::EtcdVersion,
    logic::survey::{
        authentication::Authentication,
        database_blocks::{self, BLOCK_BYTES, Blocks},
        observation::KnownMember,
        service,
    },
    runtime::{engine::exec::run_one, ssh::Host},
};

/// A running etcd can reuse a page between two reads.
const ATTEMPTS: usize = 3;
/// Limits the round trips for a malformed file.
const MAX_BLOCKS: usize = 64;

struct RemoteFile<'a> {
    host: RefCell<&'a mut dyn Host>,
    data_dir: &'a Path,
    blocks: RefCell<Blocks>,
}

/// `None`: the database cannot be read.
pub(crate) fn authentication(host: &mut dyn Host, data_dir: &Path) -> Option<Authentication> {
    read(host, data_dir, Authentication::read)
}

/// `None`: the database cannot be read.
pub(super) fn members(host: &mut dyn Host, data_dir: &Path) -> Option<Vec<KnownMember>> {
    read(host, data_dir, service::stored_members)
}

/// `None`: the database cannot be read, or its cluster has never agreed on a version.
pub(super) fn version(host: &mut dyn Host, data_dir: &Path) -> Option<EtcdVersion> {
    read(host, data_dir, |database| {
        String::from_utf8(database.get("cluster", "clusterVersion")?).ok()?.parse().ok()
    })
}

fn read<T>(
    host: &mut dyn Host,
    data_dir: &Path,
    parse: fn(&Database<'_>) -> Option<T>,
) -> Option<T> {
    let file = RemoteFile { host: RefCell::new(host), data_dir, blocks: RefCell::default() };
    (0..ATTEMPTS).find_map(|_| {
        file.blocks.borrow_mut().clear();
        parse(&Database::open(&file)?)
    })
}

impl Source for RemoteFile<'_> {
    fn fill(&self, buffer: &mut [u8], offset: u64) -> Option<()> {
        let mut blocks = self.blocks.borrow_mut();
        let end = offset.checked_add(buffer.len() as u64)?;

        for (position, byte) in (offset..end).zip(buffer) {
            let number = position / BLOCK_BYTES;
            if !blocks.contains_key(&number) && blocks.len() < MAX_BLOCKS {
                let script = database_blocks::script(self.data_dir, number);
                let output = run_one(&mut **self.host.borrow_mut(), &script).ok()?;
                blocks.extend(database_blocks::parse(&output)?);
            }
            *byte = *blocks.get(&number)?.get(usize::try_from(position % BLOCK_BYTES).ok()?)?;
        }
        Some(())
    }
}
