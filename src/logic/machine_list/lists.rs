//! Finds several lists of addresses in one text, such as `etcd_private_ips` and `etcd_public_ips`.

use std::collections::BTreeSet;

use super::{
    vocabulary::{self, Field},
    words::{self, Word},
};

/// The title and the text of each list; empty unless there are several, with different titles.
/// The list that suits traffic between members best comes first.
pub(super) fn find(text: &str) -> Vec<(&str, &str)> {
    let words = words::split(text);
    let mut lists = Vec::new();
    let mut rest = words.as_slice();
    while let Some((title, after)) = rest.split_first() {
        rest = after;
        if !title.is_key || vocabulary::field(title.text) != Some(Field::Address) {
            continue;
        }

        let length = after.iter().position(|word| ends_list(title, word)).unwrap_or(after.len());
        let (entries, after) = after.split_at(length);
        if entries.iter().filter(|word| word.is_address).count() > 1 {
            let end = after.first().map_or(text.len(), |word| word.offset);
            lists.push((title.text, &text[title.offset..end]));
            rest = after;
        }
    }

    let titles: BTreeSet<_> = lists.iter().map(|(title, _)| title).collect();
    // A title that occurs twice is a field of each machine, not the title of a list.
    if lists.len() < 2 || titles.len() < lists.len() {
        return Vec::new();
    }
    lists.sort_by_key(|(title, _)| vocabulary::address_label_rank(title));
    lists
}

/// A list ends at the next key that is not nested inside it.
fn ends_list(title: &Word<'_>, word: &Word<'_>) -> bool {
    let is_indented = word.gap.indent != usize::MAX && word.gap.indent > title.gap.indent;
    word.is_key && !word.is_address && word.depth <= title.depth && !is_indented
}
