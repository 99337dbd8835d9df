//! Searches a bucket of any size.

use super::{BRANCH_PAGE, Bucket, Database, Entry, HEADER_BYTES, LEAF_PAGE};

impl Database<'_> {
    /// Calls `visit` with each key and its value, in descending order, until it returns `false`.
    /// The file must not be shorter than the database.
    pub(crate) fn scan_back(
        &self,
        Bucket(root): Bucket,
        mut visit: impl FnMut(&[u8], &[u8]) -> bool,
    ) -> Option<()> {
        // A tree has each page once, so this limit stops a crafted file.
        let mut pages_left = self.bytes / self.page_bytes;
        let mut pages = vec![root];
        while let Some(page) = pages.pop() {
            let kind = self.number(page.checked_add(8)?, 2)?;
            let elements = (1..=self.number(page + 10, 2)?).map(|n| page + n * HEADER_BYTES);
            match kind {
                BRANCH_PAGE => {
                    for element in elements {
                        pages_left = pages_left.checked_sub(1)?;
                        pages.push(self.number(element + 8, 8)?.checked_mul(self.page_bytes)?);
                    }
                }
                LEAF_PAGE => {
                    for element in elements.rev() {
                        let entry = self.leaf_entry(element)?;
                        if !visit(&entry.key, &self.whole_value(&entry)?) {
                            return Some(());
                        }
                    }
                }
                _ => return None,
            }
        }
        Some(())
    }

    fn whole_value(&self, entry: &Entry) -> Option<Vec<u8>> {
        let bytes = Some(entry.value_bytes).filter(|bytes| *bytes <= self.bytes)?;
        let mut value = vec![0; usize::try_from(bytes).ok()?];
        self.file.fill(&mut value, entry.value_offset)?;
        Some(value)
    }
}
