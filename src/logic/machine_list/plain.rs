//! Reads text that has nothing but machines: hosts as ssh takes them, lists, and ranges.

use super::{
    MAX_MACHINES, MachineList, SshTarget,
    builder::{ListBuilder, Row},
    entry::{Line, is_name_of},
    machine::is_address,
    range, split_comments,
    ssh_target::{Destination, is_meant_as_address},
    vocabulary,
};
use crate::base::numeric_name::is_numeric_name;

/// `None` if the text has anything else, or if only its layout tells which name belongs to which
/// address.
pub(super) fn parse(text: &str) -> Result<Option<MachineList>, String> {
    let (content, comments) = split_comments(text);
    let lines: Vec<_> = content.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    let is_alone = lines.len() == 1;
    if let [line] = lines.as_slice() {
        refuse_stray_numbers(line)?;
    }
    if !lines.iter().all(|line| is_command(line) || is_host_list(line, is_alone)) {
        return Ok(None);
    }

    let mut rows = Vec::new();
    let mut has_range = false;
    for line in &lines {
        let items = if is_command(line) { vec![*line] } else { split_list(line) };
        for item in items {
            let expanded = expand(item)?;
            has_range |= expanded != [item];
            for machine in expanded {
                rows.push(read_row(&machine)?);
            }
        }
    }

    // The guess knows which addresses to skip.
    let has_only_addresses =
        rows.iter().all(|row| !row.address.is_empty() && row.target.is_empty());
    if !has_range && (has_only_addresses || has_detached_names(&rows, lines.len())) {
        return Ok(None);
    }

    let mut builder = ListBuilder::default();
    for row in rows {
        builder.add(row);
    }
    builder.skip_addresses(&comments, "in a comment");
    Ok(Some(builder.finish()))
}

/// In `192.0.2.1 2222` and `192.0.2.1,2,3`, the guess would take a number for the name.
fn refuse_stray_numbers(line: &str) -> Result<(), String> {
    let Some((first, rest)) = line.split_once([' ', ',']) else { return Ok(()) };
    let has_only_numbers = rest.contains(|c: char| c.is_ascii_digit())
        && rest.chars().all(|c| c.is_ascii_digit() || " ,".contains(c));
    if has_only_numbers && is_address(Destination::split(first).host) {
        return Err("Write a port as in 192.0.2.1:2222, and a range as in 192.0.2.1-3.".to_owned());
    }
    Ok(())
}

/// Whether the line has the word `ssh`, or one of its options, where a command would have it.
fn is_command(line: &str) -> bool {
    let words: Vec<_> = line.split_whitespace().collect();
    let is_option = |word: &&str| {
        word.strip_prefix('-').is_some_and(|rest| rest.starts_with(['p', 'l', 'i', 'o', 'J']))
    };
    match words.iter().position(|word| *word == "ssh" || is_option(word)) {
        Some(0) => true,
        Some(1) => is_host(words[0]),
        Some(2) => is_name_of(words[0], words[1]) && is_option(&words[2]),
        _ => false,
    }
}

fn is_host_list(line: &str, is_alone: bool) -> bool {
    line.split([',', ';']).all(|item| {
        let words: Vec<_> = item.split_whitespace().collect();
        let is_plain_word = |word: &&str| {
            word.chars().all(char::is_lowercase) && !vocabulary::is_function_word(word)
        };
        // Words with spaces between them may be a sentence or a title.
        let is_list = match words.as_slice() {
            [word] if is_alone || is_plain_word(word) => true,
            [name, host] if is_name_of(name, host) => true,
            [_, _, _, ..] if is_alone && words.iter().all(is_plain_word) => true,
            _ => words.iter().all(|word| !word.chars().all(char::is_alphabetic)),
        };
        is_list && words.into_iter().all(is_host)
    })
}

/// Whether the word is meant as a destination of ssh, or a range of them.
fn is_host(word: &str) -> bool {
    let Destination { user, host, port } = Destination::split(word);
    let is_name = host.starts_with(char::is_alphanumeric)
        && host.chars().all(|c| c.is_alphanumeric() || "._-[]{}:".contains(c))
        && (host.contains('[') || !host.contains(':'))
        && !host.ends_with([':', '.'])
        && (host.contains('.') || !is_numeric_name(host));
    let has_valid_frame = user.is_none_or(|user| !user.contains(['=', ':']))
        && port.is_none_or(|port| !port.is_empty() && !port.contains(['.', '/']));
    has_valid_frame && (is_name || is_address(host))
}

/// Each item is a destination, or a name and a destination.
fn split_list(line: &str) -> Vec<&str> {
    let mut items = Vec::new();
    for item in line.split([',', ';']).map(str::trim) {
        let words: Vec<_> = item.split_whitespace().collect();
        match words.as_slice() {
            [name, host] if is_name_of(name, host) => items.push(item),
            _ => items.extend(words),
        }
    }
    items
}

/// One text for each machine. Several ranges count together, as in `db[1-3] 192.0.2.1-3`.
fn expand(item: &str) -> Result<Vec<String>, String> {
    let mut machines = vec![item.to_owned()];
    for word in item.split_whitespace() {
        let Some(values) = range::expand(word)? else { continue };
        if values.len() > MAX_MACHINES {
            return Err(format!(
                "{word} has {} machines; the limit is {MAX_MACHINES}.",
                values.len()
            ));
        }
        if machines.len() > 1 && machines.len() != values.len() {
            return Err("The two ranges differ in length.".to_owned());
        }
        let pairs = machines.iter().cycle().zip(&values);
        machines = pairs.map(|(machine, value)| machine.replacen(word, value, 1)).collect();
    }
    Ok(machines)
}

fn read_row(text: &str) -> Result<Row, String> {
    let Line { label, host, target } = Line::parse(text)?;
    let login = SshTarget { host: None, login: target.login.clone() };
    Ok(if is_meant_as_address(label) {
        Row::new("", label, target)
    } else if is_meant_as_address(&host) {
        Row::new(label, &host, login)
    } else if label.is_empty() {
        Row::new(&host, "", login)
    } else {
        Row::new(label, "", target)
    })
}

/// Whether names may belong to the addresses around them, instead of being machines themselves.
fn has_detached_names(rows: &[Row], line_count: usize) -> bool {
    let addresses = rows.iter().filter(|row| !row.address.is_empty()).count();
    let names: Vec<_> =
        rows.iter().filter(|row| row.address.is_empty() && row.target.is_empty()).collect();
    let are_machines = rows.len() == line_count
        && names.len() != addresses
        && names.iter().all(|row| row.alias.contains('.'));
    addresses > 0 && !names.is_empty() && !are_machines
}
