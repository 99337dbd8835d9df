//! Checks each string of a course: its characters, its placeholders, and its size on the screen.

use itertools::Itertools;
use unicode_width::UnicodeWidthStr;

use super::{Course, CourseError, CourseFiles, Location, source::TomlFile};
use crate::{
    base::sanitize,
    cluster::{MemberName, character},
};

/// The inner width of a panel in a terminal of 80×24.
const COLUMNS: usize = 76;
const LONGEST_ADDRESS: &str = "198.18.230.132";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Manifest,
    Exercise,
    Predictions,
}

/// The space that the screen has for a string.
#[derive(Clone, Copy)]
enum SizeLimit {
    /// One line of this many columns.
    Line(usize),
    /// A paragraph of this many rows.
    Rows(usize),
    /// A script is not shown, so it can have any size.
    Script,
}

/// Refuses characters that could control a terminal or hide text, even in a comment or a script.
pub(super) fn check_characters(files: &CourseFiles) -> Result<(), CourseError> {
    for (path, text) in files.iter() {
        for (number, line) in (1..).zip(text.split('\n')) {
            if let Some(problem) = hidden_character(line) {
                return Err(Location::line(path, number).error(problem));
            }
        }
    }
    Ok(())
}

pub(super) fn check(file: &TomlFile<'_>, kind: Kind, course: &Course) -> Result<(), CourseError> {
    let node = course.machines.iter().map(MemberName::as_str).max_by_key(|name| name.len());
    let node = node.unwrap_or("icc-etcd-1");
    let placeholders: &[_] = match kind {
        Kind::Manifest => &[],
        Kind::Predictions => &[("down", "three"), ("members", "seven")],
        Kind::Exercise => &[
            ("node", node),
            ("address", LONGEST_ADDRESS),
            ("other_node", node),
            ("other_address", LONGEST_ADDRESS),
            ("etcdutl", "etcdutl"),
        ],
    };

    for (key, text) in file.strings() {
        let name = key.rsplit('.').find(|part| part.parse::<usize>().is_err()).unwrap_or(&key);
        // Check again after parsing: a TOML escape can produce a character that is not in the file.
        let problem = hidden_character(text)
            .or_else(|| text.trim().is_empty().then(|| format!("`{name}` is empty; fill it in")))
            .or_else(|| placeholder_problem(kind, name, text, placeholders))
            .or_else(|| size_problem(name, limit(kind, &key, name), text, placeholders));
        if let Some(problem) = problem {
            return Err(file.error(&key, problem));
        }
    }
    Ok(())
}

fn is_script(name: &str) -> bool {
    matches!(name, "check" | "solution" | "script")
}

/// The size limit of the string at `key`, whose last component is `name`. A step and an exam's task
/// can be long, because pressing `w` shows what does not fit above the shell.
fn limit(kind: Kind, key: &str, name: &str) -> SizeLimit {
    match (kind, name) {
        _ if is_script(name) => SizeLimit::Script,
        (Kind::Manifest, "title") => SizeLimit::Line(60),
        (Kind::Predictions, "text") => SizeLimit::Line(68),
        (_, "answers") => SizeLimit::Line(16),
        (_, "title" | "symptom" | "goal") => SizeLimit::Line(40),
        (_, "command") => SizeLimit::Line(1000),
        _ if name == "task" || key.starts_with("step.") => SizeLimit::Rows(20),
        (_, "hint" | "reason") => SizeLimit::Rows(2),
        _ => SizeLimit::Rows(3),
    }
}

fn hidden_character(text: &str) -> Option<String> {
    // Emoji, Persian and Indic scripts need zero-width joiners and variation selectors. After an
    // ASCII character, these have no use but to hide something.
    let is_legitimate = |(before, c): &(char, char)| {
        !before.is_ascii() && matches!(c, '\u{200c}' | '\u{200d}' | '\u{fe0f}')
    };
    let mut pairs = std::iter::once(' ').chain(text.chars()).zip(text.chars());
    let (_, hidden) = pairs.find(|pair| sanitize::is_unsafe(pair.1) && !is_legitimate(pair))?;
    Some(match hidden {
        '\r' => {
            "found a lone carriage return; save the file with LF or CRLF line endings".to_owned()
        }
        _ if hidden.is_control() => format!("found a {}; delete it", character::name(hidden)),
        _ => format!("found an invisible character (U+{:04X}); delete it", u32::from(hidden)),
    })
}

/// Each `{word}`, with the character before it.
fn words_in_braces(text: &str) -> impl Iterator<Item = (Option<char>, &str)> {
    text.match_indices('{').filter_map(|(start, _)| {
        let (before, rest) = text.split_at(start);
        let (word, _) = rest.strip_prefix('{')?.split_once('}')?;
        let is_word =
            !word.is_empty() && word.chars().all(|c| c.is_alphabetic() || "_-".contains(c));
        is_word.then(|| (before.chars().next_back(), word))
    })
}

fn placeholder_problem(
    kind: Kind,
    name: &str,
    text: &str,
    placeholders: &[(&str, &str)],
) -> Option<String> {
    let is_filled = match kind {
        Kind::Predictions => name == "text",
        _ => matches!(name, "text" | "hint" | "command"),
    };
    let is_script = is_script(name);
    let names = || placeholders.iter().map(|(placeholder, _)| *placeholder);

    words_in_braces(text).find_map(|(before, word)| {
        let is_known = names().any(|placeholder| placeholder == word);
        let is_typo =
            names().any(|placeholder| strsim::damerau_levenshtein(placeholder, word) == 1);
        // These braces are syntax, not placeholders: `${…}` in the shell, `%{…}` in curl, and
        // `'{…}` in awk or jq.
        let is_code = matches!(before, Some('$' | '%')) || (before == Some('\'') && !is_typo);

        match (is_known, is_filled) {
            (true, true) if before == Some('$') => Some(format!(
                "${{{word}}} would become a dollar sign and a value; write {{{word}}}"
            )),
            (true, true) => None,
            (true, false) if is_script => (before != Some('$')).then(|| {
                format!(
                    "{{{word}}} is not filled in for a script; use a variable, such as $address"
                )
            }),
            (true, false) => Some(format!("{{{word}}} is not filled in for `{name}`; remove it")),
            (false, _) if is_script || is_code => None,
            (false, false) => Some(format!("`{name}` has no placeholders; remove {{{word}}}")),
            (false, true) => {
                let choices = names().map(|placeholder| format!("{{{placeholder}}}")).join(", ");
                Some(format!("{{{word}}} is not a placeholder; choose from {choices}"))
            }
        }
    })
}

fn size_problem(
    name: &str,
    limit: SizeLimit,
    text: &str,
    placeholders: &[(&str, &str)],
) -> Option<String> {
    let mut text = text.to_owned();
    for (word, value) in placeholders {
        text = text.replace(&format!("{{{word}}}"), value);
    }

    match limit {
        SizeLimit::Script => None,
        // In a shell, a line break would run a command, and a tab would complete it.
        SizeLimit::Line(_) if text.contains(['\n', '\t']) => {
            Some(format!("`{name}` has a line break or a tab; write it in one line"))
        }
        SizeLimit::Line(most) => (text.width() > most).then(|| {
            format!(
                "`{name}` has {} characters, too many for 80×24; the limit is {most}",
                text.width()
            )
        }),
        SizeLimit::Rows(most) => {
            let label = if name == "hint" { "Hint:" } else { "" };
            let words = label.split_whitespace().chain(text.split_whitespace()).join(" ");
            let rows = textwrap::wrap(&words.replace('`', ""), COLUMNS).len();
            (rows > most).then(|| {
                format!("`{name}` takes {rows} rows at 80×24; shorten it to {most} rows of {COLUMNS} characters")
            })
        }
    }
}
