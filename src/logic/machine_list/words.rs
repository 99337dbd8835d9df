//! Splits pasted text into words, and keeps the layout around each: lines, nesting and labels.

use std::{
    net::{IpAddr, Ipv6Addr, SocketAddr},
    ops::Range,
};

use super::{
    ssh_target::split_user,
    vocabulary::{self, Field},
};

/// The separation between two words. A smaller value separates more strongly.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Gap {
    /// The number of braces that enclose both words.
    depth: usize,
    /// The second word's indentation; `usize::MAX` within a line.
    pub indent: usize,
    same_paragraph: bool,
}

#[derive(Debug)]
pub(super) struct Word<'a> {
    /// Without a URL scheme, user or prefix length.
    pub text: &'a str,
    pub user: Option<&'a str>,
    pub is_url: bool,
    /// The 24 in `192.0.2.1/24`.
    pub prefix_len: Option<u32>,
    /// True for mistyped addresses too, so that their rows can report the typo.
    pub is_address: bool,
    /// Whether `:` or `=` follows, or `--` precedes.
    pub is_key: bool,
    /// The word's key or column heading; empty if there is none.
    pub label: &'a str,
    /// The punctuation and white space since the previous word.
    pub separator: &'a str,
    pub gap: Gap,
    /// The number of braces around the word.
    pub depth: usize,
    /// In bytes, from the start of the text.
    pub offset: usize,
}

impl Word<'_> {
    /// Braces count as line breaks, so that compact JSON reads like formatted JSON.
    pub(super) fn starts_line(&self) -> bool {
        self.gap.indent != usize::MAX || self.separator.contains(['{', '}'])
    }

    pub(super) fn ip(&self) -> Option<IpAddr> {
        parse_ip(self.text)
    }
}

/// Parses an address with or without a port.
pub(super) fn parse_ip(text: &str) -> Option<IpAddr> {
    let with_port = text.parse::<SocketAddr>().map(|socket| socket.ip());
    with_port.or_else(|_| text.trim_matches(['[', ']']).parse()).ok()
}

pub(super) fn is_ipv6(text: &str) -> bool {
    parse_ip(text).is_some_and(|ip| ip.is_ipv6())
}

/// The first two words of a line, if they include an address.
pub(super) fn leading_pair<'w, 'a>(line: &'w [Word<'a>]) -> Option<&'w [Word<'a>]> {
    line.get(..2).filter(|pair| pair.iter().any(|word| word.is_address))
}

pub(super) fn lines<'w, 'a>(words: &'w [Word<'a>]) -> impl Iterator<Item = &'w [Word<'a>]> {
    words.chunk_by(|_, next| !next.starts_line())
}

pub(super) fn split(text: &str) -> Vec<Word<'_>> {
    let mut words = scan(text);
    label_values(&mut words);
    unlabel_remarks(&mut words);
    label_columns(text, &mut words);
    mark_short_addresses(&mut words);
    words
}

/// The words, still without labels.
fn scan(text: &str) -> Vec<Word<'_>> {
    let mut words = Vec::new();
    let mut previous_end = 0;
    let mut depth = 0;
    for Range { start, end } in word_ranges(text) {
        let separator = &text[previous_end..start];
        let gap = measure_gap(separator, words.is_empty(), &mut depth);
        let after = text[end..].trim_start_matches([' ', '\t', '"', '\'']);
        previous_end = end;

        let word = &text[start..end];
        let (is_url, word) = word.split_once("://").map_or((false, word), |(_, url)| (true, url));
        let (user, word) = split_user(word).map_or((None, word), |(user, host)| (Some(user), host));
        let (word, prefix_len) = word.split_once('/').unwrap_or((word, ""));
        let word = word.trim_end_matches(['.', '\\']);

        words.push(Word {
            text: word,
            user,
            is_url,
            prefix_len: prefix_len.parse().ok(),
            is_address: resembles_ipv4(word) || word.contains("::") || parse_ip(word).is_some(),
            is_key: after.starts_with([':', '=']) || separator.ends_with("--"),
            label: "",
            separator,
            gap,
            depth,
            offset: start,
        });
    }
    words
}

fn word_ranges(text: &str) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let mut end = 0;
    for (start, _) in text.char_indices() {
        if start < end {
            continue;
        }
        end = start + word_len(&text[start..]);
        if end > start && !starts_with_list_number(&text[start..]) {
            ranges.push(start..end);
        }
    }
    ranges
}

/// `1. ` and `1) ` count as punctuation, like a bullet.
fn starts_with_list_number(text: &str) -> bool {
    let rest = text.trim_start_matches(|c: char| c.is_ascii_digit());
    rest.strip_prefix(['.', ')']).is_some_and(|rest| rest.starts_with([' ', '\t']))
}

fn measure_gap(separator: &str, is_first: bool, depth: &mut usize) -> Gap {
    let mut lowest = *depth;
    for ch in separator.chars() {
        *depth = (*depth + usize::from(ch == '{')).saturating_sub(usize::from(ch == '}'));
        lowest = lowest.min(*depth);
    }

    let margin = separator.rsplit_once('\n').map(|(_, margin)| margin);
    let indent = |margin| span(margin, |c| c.is_whitespace() || c == '>');
    Gap {
        depth: lowest,
        indent: margin.or(is_first.then_some(separator)).map_or(usize::MAX, indent),
        same_paragraph: separator.matches('\n').count() < 2,
    }
}

/// The length in bytes of the prefix whose characters all match.
fn span(text: &str, matches: impl Fn(char) -> bool) -> usize {
    text.find(|c| !matches(c)).unwrap_or(text.len())
}

/// The length of the leading `[scheme://][user@]host[:port][/prefix]`, or 0.
fn word_len(text: &str) -> usize {
    if !text.starts_with(char::is_alphanumeric) {
        return ipv6_len(text).unwrap_or(0);
    }

    let plain_len = |text| span(text, |c| c.is_alphanumeric() || ".-_@+\\".contains(c));
    let first = plain_len(text);
    let is_url = text[first..].starts_with("://");
    let host = if is_url { first + 3 } else { text[..first].rfind('@').map_or(0, |at| at + 1) };
    let mut end = host + ipv6_len(&text[host..]).unwrap_or_else(|| plain_len(&text[host..]));

    if is_url || resembles_ipv4(&text[host..end]) || text[host..end].contains(':') {
        for mark in [':', '/'] {
            let number = text[end..].strip_prefix(mark).map(|rest| &rest[..plain_len(rest)]);
            let number = number.filter(|n| n.trim_end_matches(['.', '\\']).parse::<u32>().is_ok());
            end += number.map_or(0, |number| number.len() + 1);
        }
    }
    end
}

/// Also matches MAC addresses and times, which keeps their parts from being taken for names.
fn ipv6_len(text: &str) -> Option<usize> {
    /// An address with an embedded IPv4 address has up to 45 characters.
    const MAX_LEN: usize = 48;
    let inner = text.strip_prefix('[').unwrap_or(text);
    let run =
        inner.bytes().take(MAX_LEN).take_while(|b| b.is_ascii_hexdigit() || b":.".contains(b));
    let (run, rest) = inner.split_at(run.count());

    if inner.len() < text.len() {
        if run.parse::<Ipv6Addr>().is_err() {
            return None;
        }
        let port = rest.strip_prefix(']')?;
        return Some(run.len() + 2 + span(port, |c| c == ':' || c.is_ascii_digit()));
    }

    let run = if run.ends_with("::") { run } else { run.trim_end_matches([':', '.']) };
    let is_plausible = run.matches(':').count() >= 2
        && run.trim_start_matches("::").starts_with(|c: char| c.is_ascii_hexdigit())
        && (!run.contains('.') || run.parse::<Ipv6Addr>().is_ok())
        && !rest.starts_with(char::is_alphanumeric);
    is_plausible.then_some(run.len())
}

fn count_numbers(text: &str) -> usize {
    text.split('.').filter(|part| part.parse::<u32>().is_ok()).count()
}

fn resembles_ipv4(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_digit())
        && text.matches('.').count() >= 3
        && count_numbers(text) >= 3
}

/// `192.0.21` is a mistyped address if it is alone or beside a name. Elsewhere, it is a version.
fn mark_short_addresses(words: &mut [Word<'_>]) {
    for line in words.chunk_by_mut(|_, next| !next.starts_line()) {
        let is_short = line.len() <= 2 && !line.iter().any(|word| word.is_address);
        for word in line {
            let expects_address = vocabulary::field(word.label) == Some(Field::Address)
                || (is_short && (word.label.is_empty() || vocabulary::is_numbered(word.label)));
            word.is_address |= expects_address && count_numbers(word.text) == 3;
        }
    }
}

/// Labels the values in `key: value`, `key=value` and `Keyword value`.
fn label_values(words: &mut [Word<'_>]) {
    for index in 1..words.len() {
        words[index].label = label_after(&words[index - 1], &words[index]);
    }
}

/// The label that `word` gets from the word before it; empty if there is none.
fn label_after<'a>(previous: &Word<'a>, word: &Word<'_>) -> &'a str {
    let same_line = !word.starts_line();
    if previous.is_address {
        let continues_list = same_line || (previous.starts_line() && word.gap.same_paragraph);
        return if word.is_address && continues_list { previous.label } else { "" };
    }

    let follows_key = previous.is_key && (same_line || word.is_address);
    let follows_keyword = same_line
        && (previous.starts_line() || word.is_address)
        && vocabulary::field(previous.text).is_some();
    if follows_key || follows_keyword { previous.text } else { "" }
}

/// In `n1 192.0.2.1 host=kvm3`, the name is `n1` despite the label.
fn unlabel_remarks(words: &mut [Word<'_>]) {
    let is_name = |word: &Word<'_>| {
        !word.is_address
            && !word.is_key
            && vocabulary::field(word.text).is_none()
            && !vocabulary::is_attribute(word.text)
    };
    for line in words.chunk_by_mut(|_, next| !next.starts_line()) {
        if leading_pair(line).is_some_and(|pair| pair.iter().any(is_name)) {
            for word in line.iter_mut().filter(|word| !word.is_address) {
                word.label = "";
            }
        }
    }
}

/// Labels the first word of each table cell with its column heading.
fn label_columns<'a>(text: &'a str, words: &mut [Word<'a>]) {
    let mut headings = Vec::new();
    let mut delimiter = None;
    for line in words.chunk_by_mut(|_, next| next.gap.indent == usize::MAX) {
        let start = text[..line[0].offset].rfind('\n').map_or(0, |newline| newline + 1);
        let source = text[start..].lines().next().unwrap_or_default();

        if is_header(line) {
            delimiter = ['|', '│', '\t', ';', ','].into_iter().find(|c| source.contains(*c));
            headings = cells(source, delimiter);
            for word in line {
                word.label = "";
            }
        } else if line.iter().any(|word| word.is_address) {
            for cell in cells(source, delimiter) {
                let heading = headings.iter().find(|heading| heading.column == cell.column);
                let first = line.partition_point(|word| word.offset < start + cell.offset);
                if let (Some(heading), Some(word)) = (heading, line.get_mut(first))
                    && word.offset < start + cell.offset + cell.text.len()
                {
                    word.label = heading.text.trim_matches(|c: char| !c.is_alphanumeric());
                }
            }
        }
    }
}

fn is_header(line: &[Word<'_>]) -> bool {
    let mut fields = line.iter().filter(|word| {
        vocabulary::field(word.text).is_some() || vocabulary::name_label_rank(word.text).is_some()
    });
    fields.nth(1).is_some() && !line.iter().any(|word| word.is_address || word.is_key)
}

struct Cell<'a> {
    text: &'a str,
    /// In bytes, from the start of the line.
    offset: usize,
    /// The cell's index; in a table aligned with spaces, its offset.
    column: usize,
}

fn cells(line: &str, delimiter: Option<char>) -> Vec<Cell<'_>> {
    let separator = delimiter.unwrap_or(' ');
    let mut cells = Vec::new();
    let mut offset = 0;
    let mut quoted = false;
    let parts = line.split(|c| {
        quoted ^= c == '"';
        c == separator && !quoted
    });

    for (index, text) in parts.enumerate() {
        if !text.is_empty() {
            let column = if delimiter.is_some() { index } else { offset };
            cells.push(Cell { text, offset, column });
        }
        offset += text.len() + separator.len_utf8();
    }
    cells
}
