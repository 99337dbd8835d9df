//! Reads a few keys from etcd's database, so that it can be judged without etcd's tools.
//!
//! The format is bbolt's (`internal/common/{meta,page}.go`): a B+tree of buckets, each a B+tree of
//! keys. Its numbers have the byte order of the machine that wrote it. Every function returns `None`
//! for a malformed file.

mod check;
mod scan;

use std::{collections::BTreeMap, fs::File, os::unix::fs::FileExt};

use crate::base::input_file::{BOLT_MAGIC, BOLT_MAGIC_OFFSET};

/// The size of a page's header, of each element after it, and of a bucket's header.
const HEADER_BYTES: u64 = 16;
const BRANCH_PAGE: u64 = 1;
const LEAF_PAGE: u64 = 2;
/// These limits stop a crafted file. Only small buckets are read in full.
const MAX_PAGES: usize = 64;
const MAX_ENTRIES: usize = 1000;
const MAX_VALUE_BYTES: u64 = 8192;

/// The bytes of a database.
pub(crate) trait Source {
    /// Returns `None` unless the whole buffer could be read.
    fn fill(&self, buffer: &mut [u8], offset: u64) -> Option<()>;
}

impl Source for File {
    fn fill(&self, buffer: &mut [u8], offset: u64) -> Option<()> {
        self.read_exact_at(buffer, offset).ok()
    }
}

pub(crate) struct Database<'a> {
    file: &'a dyn Source,
    order: ByteOrder,
    page_bytes: u64,
    root: Bucket,
    /// The size according to the meta page.
    pub(crate) bytes: u64,
}

/// The file offset of a bucket's root page.
#[derive(Clone, Copy)]
pub(crate) struct Bucket(u64);

pub(crate) struct Entry {
    pub(crate) key: Vec<u8>,
    value_offset: u64,
    value_bytes: u64,
}

#[derive(Clone, Copy)]
enum ByteOrder {
    Little,
    /// Only s390x, among the architectures that etcd supports.
    Big,
}

impl ByteOrder {
    /// The order in which the file has bbolt's magic number.
    fn of(file: &dyn Source) -> Option<Self> {
        [Self::Little, Self::Big]
            .into_iter()
            .find(|order| order.read(file, BOLT_MAGIC_OFFSET, 4) == Some(BOLT_MAGIC.into()))
    }

    fn read(self, file: &dyn Source, offset: u64, len: u64) -> Option<u64> {
        read(file, offset, len).map(|bytes| self.decode(&bytes))
    }

    fn field(self, bytes: &[u8], offset: usize, len: usize) -> Option<u64> {
        Some(self.decode(bytes.get(offset..)?.get(..len)?))
    }

    fn decode(self, bytes: &[u8]) -> u64 {
        let append = |sum: u64, byte: &u8| sum << 8 | u64::from(*byte);
        match self {
            Self::Little => bytes.iter().rev().fold(0, append),
            Self::Big => bytes.iter().fold(0, append),
        }
    }
}

impl<'a> Database<'a> {
    pub(crate) fn has_magic(file: &dyn Source) -> bool {
        ByteOrder::of(file).is_some()
    }

    /// Uses the newer of the two meta pages, or like bbolt the other one if that write was torn.
    pub(crate) fn open(file: &'a dyn Source) -> Option<Self> {
        let order = ByteOrder::of(file)?;
        let page_bytes = order.read(file, 24, 4).filter(|bytes| *bytes >= 512)?;
        let metas = [0, page_bytes].into_iter().filter(|page| is_valid_meta(file, order, *page));
        let meta = metas.max_by_key(|page| order.read(file, page + 64, 8))?;
        let offset = |field: u64| order.read(file, meta + field, 8)?.checked_mul(page_bytes);
        Some(Self { file, order, page_bytes, root: Bucket(offset(32)?), bytes: offset(56)? })
    }

    pub(crate) fn bucket(&self, name: &str) -> Option<Bucket> {
        let offset = self.find(self.root, name)?.value_offset;
        match self.number(offset, 8)? {
            // A small bucket's page follows its header.
            0 => Some(Bucket(offset + HEADER_BYTES)),
            page => page.checked_mul(self.page_bytes).map(Bucket),
        }
    }

    pub(crate) fn get(&self, bucket: &str, key: &str) -> Option<Vec<u8>> {
        self.value(&self.find(self.bucket(bucket)?, key)?)
    }

    /// All keys of a bucket with their values, or `None` if they exceed a limit.
    pub(crate) fn read_bucket(&self, name: &str) -> Option<BTreeMap<Vec<u8>, Vec<u8>>> {
        let entries = self.entries(self.bucket(name)?).filter(|all| all.len() < MAX_ENTRIES)?;
        entries.iter().map(|entry| Some((entry.key.clone(), self.value(entry)?))).collect()
    }

    fn find(&self, bucket: Bucket, key: &str) -> Option<Entry> {
        self.entries(bucket)?.into_iter().find(|entry| entry.key == key.as_bytes())
    }

    pub(crate) fn value(&self, entry: &Entry) -> Option<Vec<u8>> {
        read(self.file, entry.value_offset, entry.value_bytes)
    }

    pub(crate) fn entries(&self, bucket: Bucket) -> Option<Vec<Entry>> {
        self.last_entries(bucket, MAX_ENTRIES)
    }

    /// Up to `limit` entries, in descending order of their keys.
    pub(crate) fn last_entries(&self, Bucket(root): Bucket, limit: usize) -> Option<Vec<Entry>> {
        let mut pages = vec![root];
        let mut entries = Vec::new();
        for _ in 0..MAX_PAGES {
            if entries.len() >= limit {
                return Some(entries);
            }
            let Some(page) = pages.pop() else { return Some(entries) };

            let kind = self.number(page.checked_add(8)?, 2)?;
            let elements = (1..=self.number(page + 10, 2)?).map(|n| page + n * HEADER_BYTES);
            match kind {
                BRANCH_PAGE => {
                    for element in elements {
                        pages.push(self.number(element + 8, 8)?.checked_mul(self.page_bytes)?);
                    }
                }
                LEAF_PAGE => {
                    for element in elements.rev().take(limit - entries.len()) {
                        entries.push(self.leaf_entry(element)?);
                    }
                }
                _ => return None,
            }
        }
        None
    }

    fn leaf_entry(&self, element: u64) -> Option<Entry> {
        let field = |index: u64| self.number(element + 4 * index, 4);
        let key_offset = element + field(1)?;
        let key_bytes = field(2)?;
        let key = read(self.file, key_offset, key_bytes)?;
        Some(Entry { key, value_offset: key_offset + key_bytes, value_bytes: field(3)? })
    }

    fn number(&self, offset: u64, len: u64) -> Option<u64> {
        self.order.read(self.file, offset, len)
    }
}

/// A meta page ends with the 64-bit FNV-1a hash of its 56 bytes of fields.
fn is_valid_meta(file: &dyn Source, order: ByteOrder, page: u64) -> bool {
    let step = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01B3);
    read(file, page + HEADER_BYTES, 56).is_some_and(|fields| {
        order.read(file, page + 72, 8) == Some(fields.iter().fold(0xCBF2_9CE4_8422_2325, step))
    })
}

fn read(file: &dyn Source, offset: u64, len: u64) -> Option<Vec<u8>> {
    if len > MAX_VALUE_BYTES {
        return None;
    }
    let mut bytes = vec![0; usize::try_from(len).ok()?];
    file.fill(&mut bytes, offset)?;
    Some(bytes)
}
