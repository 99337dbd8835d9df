//! Decides which words are the names of machines.
//!
//! A label such as `name:` settles it. Otherwise, a name is a word that is close to one address
//! and does not recur with others, as keys and states do.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

use super::{
    vocabulary::{self, is_attribute, is_numbered},
    words::{Word, is_ipv6, leading_pair, lines},
};
use crate::cluster::MemberName;

#[derive(Clone, Copy, Debug)]
pub(super) struct Name {
    /// The position among all words.
    pub index: usize,
    pub is_labeled: bool,
    /// Whether the name comes after its address; `None` if its line does not show that.
    pub follows: Option<bool>,
}

/// The evidence that a word is a name, strongest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Score {
    is_unique: bool,
    is_paired: bool,
    is_numbered: bool,
}

struct NameFinder<'a> {
    words: &'a [Word<'a>],
    recurring: BTreeSet<&'a str>,
    /// Like `recurring`, but counts only the first two words of each line. So a name stays unique
    /// even if a remark on another machine's line mentions it.
    recurring_in_pairs: BTreeSet<&'a str>,
}

/// Returns the names in text order.
pub(super) fn find(words: &[Word<'_>]) -> Vec<Name> {
    let finder = NameFinder {
        words,
        recurring: recurring_words(lines(words).collect()),
        recurring_in_pairs: recurring_words(lines(words).filter_map(leading_pair).collect()),
    };
    let best_label = words.iter().filter_map(|word| finder.label_rank(word)).min();

    let mut names = Vec::new();
    let mut headings = Vec::new();
    let mut end = 0;
    for line in lines(words) {
        let range = end..end + line.len();
        end = range.end;

        let mut found = match best_label {
            Some(rank) => finder.labeled_names(range.clone(), rank),
            None => Vec::new(),
        };
        if line.iter().any(|word| word.is_address) {
            if found.is_empty() {
                found = finder.beside_addresses(range);
                found.retain(|name| !finder.is_field_name(name, line, best_label.is_some()));
            }
            if found.is_empty() {
                found.extend(finder.best_heading(&headings));
            }
            headings.clear();
        } else if best_label.is_none() && (line.len() == 1 || is_numbered(line[0].text)) {
            headings.push(range.start);
        }
        names.extend(found);
    }

    if words.first().is_some_and(|word| word.is_address) && !names.is_empty() {
        names.extend(finder.best_heading(&headings));
    }
    names
}

/// The words that occur with more than one address of the same IP version.
fn recurring_words<'a>(lines: Vec<&[Word<'a>]>) -> BTreeSet<&'a str> {
    let mut seen = BTreeMap::new();
    let mut recurring = BTreeSet::new();
    let mut nearest = None;
    for line in lines.into_iter().rev() {
        nearest = line.iter().rfind(|word| word.is_address).or(nearest);
        for word in line.iter().rev() {
            if word.is_address {
                nearest = Some(word);
            } else if let Some(address) = nearest
                // Debian's /etc/hosts also lists the machine's own name under 127.0.1.1.
                && address.text != "127.0.1.1"
                && *seen.entry((word.text, is_ipv6(address.text))).or_insert(address.text) != address.text
            {
                recurring.insert(word.text);
            }
        }
    }
    recurring
}

impl NameFinder<'_> {
    fn label_rank(&self, word: &Word<'_>) -> Option<usize> {
        let is_shared = self.recurring.contains(word.text) && !is_numbered(word.text);
        let rank = vocabulary::name_label_rank(word.label)?;
        let is_excluded = word.is_address
            || is_shared
            || is_attribute(word.text)
            || vocabulary::is_function_word(word.text);
        (!is_excluded).then_some(rank)
    }

    fn labeled_names(&self, range: Range<usize>, rank: usize) -> Vec<Name> {
        range
            .filter(|index| self.label_rank(&self.words[*index]) == Some(rank))
            .map(|index| Name { index, is_labeled: true, follows: None })
            .collect()
    }

    /// An indented key that recurs is a field name, not a machine name. If the text has labeled
    /// names, so is any word that recurs, and any key without a number, such as `storage:`.
    fn is_field_name(&self, name: &Name, line: &[Word<'_>], has_labeled_names: bool) -> bool {
        let word = &self.words[name.index];
        if self.recurring_in_pairs.contains(word.text) {
            let is_indented = line[0].gap.indent != 0;
            has_labeled_names || (word.is_key && is_indented)
        } else {
            has_labeled_names && word.is_key && !is_numbered(word.text)
        }
    }

    /// `None` if the word cannot be a name. `is_paired`: the line starts with it and an address.
    fn score(&self, word: &Word<'_>, is_paired: bool) -> Option<Score> {
        let recurring = if is_paired { &self.recurring_in_pairs } else { &self.recurring };
        let is_unique = !recurring.contains(word.text);
        let score = Score { is_unique, is_paired, is_numbered: is_numbered(word.text) };
        if word.is_url || word.separator.ends_with('/') || (!is_unique && !score.is_numbered) {
            return None;
        }

        let is_setting = !word.is_key && word.separator.contains('=') && !is_paired;
        // A name such as `db-host` is not a field name, although it ends in `host`.
        let is_compound = is_paired && !word.is_key && word.text.contains('-');
        let is_field = !is_compound && vocabulary::field(word.text).is_some();
        if !is_setting && !is_field && !is_attribute(word.text) {
            return Some(score);
        }

        // As a last resort, `NAME ADDRESS` accepts any valid name, even `gateway` or `7`.
        (is_paired && is_unique && !word.is_key && word.text.parse::<MemberName>().is_ok())
            .then_some(Score { is_unique: false, is_paired: false, is_numbered: false })
    }

    /// Picks a name for the next address from the first words of the lines above it.
    fn best_heading(&self, candidates: &[usize]) -> Option<Name> {
        let scored =
            candidates.iter().filter_map(|&i| Some((self.score(&self.words[i], false)?, i)));
        scored.max().map(|(_, index)| Name { index, is_labeled: false, follows: None })
    }

    /// Picks the best word before each address of a line, or else the best word after each.
    fn beside_addresses(&self, range: Range<usize>) -> Vec<Name> {
        let line = &self.words[range.clone()];
        let is_sentence = line.iter().any(|word| vocabulary::is_function_word(word.text));
        // On a tie, the earlier word wins.
        let candidate = |position: &usize| {
            Some((self.score_in_line(line, *position, is_sentence)?, Reverse(*position)))
        };

        // The best word before the first address, between each two, and after the last.
        let positions: Vec<_> = (0..line.len()).collect();
        let mut best: Vec<_> = positions
            .split(|position| line[*position].is_address)
            .map(|between| between.iter().filter_map(candidate).max())
            .collect();
        let follows = best.first() < best.last();
        best.remove(if follows { 0 } else { best.len() - 1 });

        let mut names = Vec::new();
        for (score, Reverse(position)) in best.into_iter().flatten() {
            if names.is_empty() || score.is_unique {
                let index = range.start + position;
                names.push(Name { index, is_labeled: false, follows: Some(follows) });
            }
        }
        names
    }

    /// Like [`Self::score`], but also rules out a word because of its place in the line.
    fn score_in_line(
        &self,
        line: &[Word<'_>],
        position: usize,
        is_sentence: bool,
    ) -> Option<Score> {
        let word = &line[position];
        if line.len() > 2 && vocabulary::is_function_word(word.text) {
            return None;
        }

        let labels_address =
            word.is_key && line.get(position + 1).is_some_and(|next| next.is_address);
        let is_paired = position < 2 && leading_pair(line).is_some();
        let is_other_key = word.is_key && position > 0 && !labels_address;
        let is_filler =
            is_sentence && !is_paired && !labels_address && !word.text.contains(['.', '-']);
        if (is_other_key || is_filler) && !is_numbered(word.text) {
            return None;
        }
        self.score(word, is_paired)
    }
}
