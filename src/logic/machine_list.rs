//! Finds the machines in typed or pasted text. Errors and notes are sentences.
//!
//! `plain` reads hosts as ssh takes them, `described` an inventory or an SSH configuration, and
//! `outputs` Terraform's outputs. Any other text is left to `guess`. The result is an [`Entry`] for
//! each machine: text that the user can correct, and that parses as a [`Machine`].

mod builder;
mod described;
mod entry;
mod guess;
mod inventory;
mod lists;
mod machine;
mod names;
mod outputs;
mod pattern;
mod plain;
pub(crate) mod range;
mod records;
mod ssh_hosts;
mod ssh_target;
#[cfg(test)]
mod tests;
mod vocabulary;
mod words;

pub use self::{
    entry::{Entry, EntryError, Part},
    machine::{Machine, is_neutral_name, member_name, neutral_name},
    ssh_target::SshTarget,
};

/// The limit for one list, since each machine starts a login.
pub const MAX_MACHINES: usize = 15;
/// Text is parsed between two frames, so a huge paste would freeze the screen.
const MAX_PASTE_KIB: usize = 64;

/// The machines found in a text, possibly with typos.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MachineList {
    pub entries: Vec<Entry>,
    /// A sentence for each choice between addresses, and for each skipped address or name.
    pub notes: Vec<String>,
}

/// Why a text is refused, in a sentence.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ParseError(String);

impl From<ParseError> for String {
    fn from(error: ParseError) -> Self {
        error.0
    }
}

/// Finds at least one machine in `text`.
///
/// # Errors
/// If there is none, or if an inventory or an SSH configuration has a mistake.
pub fn parse(text: &str) -> Result<MachineList, ParseError> {
    check_paste_size(text)?;
    let text = normalize(text);
    refuse_address_template(&text)?;
    let list = if let Some(list) = plain::parse(&text).map_err(ParseError)? {
        list
    } else if let Some(list) = described::parse(&text).map_err(ParseError)? {
        list
    } else {
        outputs::parse(&text).unwrap_or_else(|| guess::parse(&text))
    };

    if !list.entries.is_empty() {
        Ok(list)
    } else if list.notes.is_empty() {
        Err(ParseError(
            "No machine found. Give a host as for ssh, or a name and an address.".to_owned(),
        ))
    } else {
        Err(ParseError(format!("No machine found. {}", list.notes.join(" "))))
    }
}

/// Like [`parse`], for a field that has no rows in which to correct a typo.
///
/// # Errors
/// The first mistake.
pub fn parse_machines(text: &str) -> Result<Vec<Machine>, ParseError> {
    let entries = parse(text)?.entries;
    entries.iter().map(|entry| entry.machine().map_err(|error| ParseError(error.message))).collect()
}

/// Reads exactly one machine.
///
/// # Errors
/// The first mistake.
pub fn parse_machine(text: &str) -> Result<Machine, ParseError> {
    let [machine] = <[Machine; 1]>::try_from(parse_machines(text)?).map_err(|all| {
        ParseError(format!("This is a list of {} machines; give one.", all.len()))
    })?;
    Ok(machine)
}

/// At most `limit` lists to choose from, each with its title; the last has all of them together.
/// Empty unless the text has several.
pub fn parse_lists(text: &str, limit: usize) -> Vec<(String, MachineList)> {
    let text = normalize(text);
    let (content, _) = split_comments(&text);
    let mut found = lists::find(&content);
    if found.is_empty() || described::parse(&text) != Ok(None) {
        return Vec::new();
    }

    let mut in_text_order: Vec<_> = found.iter().map(|(_, list)| *list).collect();
    in_text_order.sort_by_cached_key(|list| content.find(list));
    let together = in_text_order.join("\n");
    found.truncate(limit.saturating_sub(1));
    found.push(("All lists together", &together));

    found.into_iter().map(|(title, list)| (title.to_owned(), guess::parse_list(list))).collect()
}

/// Refuses an address that a program completes, such as `192.0.2.20#{i}` in a Vagrantfile's loop.
/// Its beginning is often a valid address, but of another machine.
fn refuse_address_template(text: &str) -> Result<(), ParseError> {
    let lines = text.lines().filter(|line| !line.trim_start().starts_with('#'));
    for line in lines {
        for (start, mark) in
            ["#{", "${", "{{", "<%"].iter().flat_map(|mark| line.match_indices(mark))
        {
            let before = line.get(..start).unwrap_or_default();
            let digits = before.rsplit(|c: char| !c.is_ascii_digit() && c != '.').next();
            if let Some(digits) = digits.filter(|digits| digits.matches('.').count() == 3) {
                return Err(ParseError(format!(
                    "The address {digits}{mark}… is a template, which quorate does not fill in. Give \
                     the addresses themselves, or a range such as 192.0.2.[11-13]."
                )));
            }
        }
    }
    Ok(())
}

/// Returns the refusal for a paste above the size limit.
pub(crate) fn check_paste_size(text: &str) -> Result<(), ParseError> {
    match text.len().div_ceil(1024) {
        0..=MAX_PASTE_KIB => Ok(()),
        size => Err(ParseError(format!(
            "Nothing pasted: the text is {size} KiB, and the limit is {MAX_PASTE_KIB} KiB."
        ))),
    }
}

/// Word processors and web pages add invisible characters and their own hyphens.
fn normalize(text: &str) -> String {
    text.replace(['\u{ad}', '\u{200b}', '\u{200e}', '\u{2060}', '\u{feff}'], "")
        .replace(['\u{2010}', '\u{2011}'], "-")
        .replace('\u{a0}', " ")
        .replace("\r\n", "\n")
        .replace('\r', "\n")
}

/// The text without its comments, and the comments.
fn split_comments(text: &str) -> (String, String) {
    let (content, comments): (Vec<_>, Vec<_>) =
        text.lines().map(|line| line.split_once('#').unwrap_or((line, ""))).unzip();
    (content.join("\n"), comments.join("\n"))
}
