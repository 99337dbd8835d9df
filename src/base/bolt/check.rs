//! Walks every page in use. That is the only proof for a database without a checksum: it finds lost,
//! misplaced and torn pages, but not a changed value.

use super::{BRANCH_PAGE, ByteOrder, Database, LEAF_PAGE};

/// As [`super::HEADER_BYTES`].
const HEADER: usize = 16;
/// The flag of a leaf element whose value is a bucket.
const BUCKET_ELEMENT: u64 = 1;
/// Limits the memory for a crafted file. etcd accepts values of 1.5 MB by default.
const MAX_NODE_BYTES: u64 = 512 << 20;

/// A page that has yet to be checked, and the range of keys that its parent allows.
struct Subtree {
    page: u64,
    first_key: Vec<u8>,
    end_key: Option<Vec<u8>>,
}

impl Subtree {
    fn root(page: u64) -> Self {
        Self { page, first_key: Vec::new(), end_key: None }
    }
}

impl Database<'_> {
    /// Returns the number of the first invalid page. The file must not be shorter than the database.
    pub(crate) fn check_pages(&self) -> Result<(), u64> {
        let mut is_used = vec![false; usize::try_from(self.bytes / self.page_bytes).unwrap_or(0)];
        let mut pending = vec![Subtree::root(self.root.0 / self.page_bytes)];
        while let Some(subtree) = pending.pop() {
            let node = self.read_node(subtree.page, &mut is_used);
            node.and_then(|node| check_node(self.order, &node, &subtree, &mut pending))
                .ok_or(subtree.page)?;
        }
        Ok(())
    }

    /// Reads a page with its overflow pages, none of which may have been seen before.
    fn read_node(&self, page: u64, is_used: &mut [bool]) -> Option<Vec<u8>> {
        // Pages 0 and 1 are the meta pages.
        if page <= 1 {
            return None;
        }
        let offset = page.checked_mul(self.page_bytes)?;
        let header = super::read(self.file, offset, HEADER as u64)?;
        if self.order.field(&header, 0, 8) != Some(page) {
            return None;
        }

        let pages = 1 + self.order.field(&header, 12, 4)?;
        let flags = is_used.get_mut(usize::try_from(page).ok()?..)?;
        let flags =
            flags.get_mut(..usize::try_from(pages).ok()?).filter(|flags| !flags.contains(&true))?;
        flags.fill(true);

        let bytes = pages.checked_mul(self.page_bytes).filter(|bytes| *bytes <= MAX_NODE_BYTES)?;
        let mut node = vec![0; usize::try_from(bytes).ok()?];
        self.file.fill(&mut node, offset)?;
        Some(node)
    }
}

/// Checks that the elements fit into the node and are sorted, and adds the pages below it to `pending`.
fn check_node(
    order: ByteOrder,
    node: &[u8],
    subtree: &Subtree,
    pending: &mut Vec<Subtree>,
) -> Option<()> {
    let kind = order.field(node, 8, 2).filter(|kind| [BRANCH_PAGE, LEAF_PAGE].contains(kind))?;
    let mut end_key = subtree.end_key.as_deref();

    for index in (1..=usize::try_from(order.field(node, 10, 2)?).ok()?).rev() {
        let element = node.get(index * HEADER..)?;
        let size = |offset| usize::try_from(order.field(element, offset, 4)?).ok();
        let key_field = if kind == LEAF_PAGE { 4 } else { 0 };
        let (key, rest) =
            element.get(size(key_field)?..)?.split_at_checked(size(key_field + 4)?)?;
        if key < subtree.first_key.as_slice() || end_key.is_some_and(|end| key >= end) {
            return None;
        }

        if kind == BRANCH_PAGE {
            pending.push(Subtree {
                page: order.field(element, 8, 8)?,
                first_key: key.to_vec(),
                end_key: end_key.map(<[u8]>::to_vec),
            });
        } else {
            let value = rest.get(..size(12)?)?;
            if order.field(element, 0, 4)? & BUCKET_ELEMENT != 0 {
                check_bucket(order, value, pending)?;
            }
        }
        end_key = Some(key);
    }
    Some(())
}

/// Checks an inline bucket, or adds the bucket's root page to `pending`.
fn check_bucket(order: ByteOrder, value: &[u8], pending: &mut Vec<Subtree>) -> Option<()> {
    match order.field(value, 0, 8)? {
        0 => check_inline_bucket(order, value.get(HEADER..)?)?,
        page => pending.push(Subtree::root(page)),
    }
    Some(())
}

/// A small bucket is a single leaf inside its parent's value, and contains no buckets.
fn check_inline_bucket(order: ByteOrder, node: &[u8]) -> Option<()> {
    let mut elements = 1..=usize::try_from(order.field(node, 10, 2)?).ok()?;
    let is_flat = order.field(node, 8, 2)? == LEAF_PAGE
        && elements.all(|index| order.field(node, index * HEADER, 4) == Some(0));
    if !is_flat {
        return None;
    }
    check_node(order, node, &Subtree::root(0), &mut Vec::new())
}
