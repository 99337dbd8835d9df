//! Helpers for formatting numbers and words in sentences.

use unicode_normalization::{UnicodeNormalization, char::is_combining_mark};

/// Spells out numbers up to ten (`five`), and uses digits for larger ones.
#[must_use]
pub fn number(n: usize) -> String {
    const WORDS: [&str; 11] =
        ["no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten"];
    WORDS.get(n).map_or_else(|| n.to_string(), |word| (*word).to_owned())
}

/// Returns a phrase such as `all five nodes` or `the node`.
#[must_use]
pub fn all(n: usize, noun: &str) -> String {
    match n {
        1 => format!("the {noun}"),
        2 => format!("both {noun}s"),
        _ => format!("all {} {noun}s", number(n)),
    }
}

/// Joins names for a sentence: `n1, n2 and n3`.
pub(crate) fn list(names: &[impl std::fmt::Display]) -> String {
    let names: Vec<_> = names.iter().map(ToString::to_string).collect();
    match names.split_last() {
        Some((last, rest @ [_, ..])) => format!("{} and {last}", rest.join(", ")),
        _ => names.concat(),
    }
}

/// Capitalizes the first letter.
pub(crate) fn capitalize(text: &str) -> String {
    let mut chars = text.chars();
    chars.next().map_or_else(String::new, |first| first.to_uppercase().chain(chars).collect())
}

/// A count in digits with its noun: `1 member`, `5 members`.
pub(crate) fn count(n: usize, noun: &str) -> String {
    format!("{n} {noun}{}", if n == 1 { "" } else { "s" })
}

/// `name` in lower case, with each Latin letter in ASCII.
pub(crate) fn without_accents(name: &str) -> String {
    let mut plain = String::new();
    for letter in name.to_lowercase().nfd().filter(|c| !is_combining_mark(*c)) {
        // Unicode does not decompose these.
        match letter {
            'ß' => plain.push_str("ss"),
            'æ' => plain.push_str("ae"),
            'œ' => plain.push_str("oe"),
            'þ' => plain.push_str("th"),
            'đ' | 'ð' => plain.push('d'),
            'ħ' => plain.push('h'),
            'ı' => plain.push('i'),
            'ł' => plain.push('l'),
            'ø' => plain.push('o'),
            _ => plain.push(letter),
        }
    }
    plain
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_adapts_its_phrase_to_the_count() {
        let phrases = [1, 2, 5, 11].map(|n| all(n, "member"));
        assert_eq!(phrases, ["the member", "both members", "all five members", "all 11 members"]);
    }
}
