//! Parses an inventory in Ansible's INI format.

use std::collections::BTreeSet;

use super::{
    etcd_groups,
    groups::{ALL, Inventory, UNGROUPED, Value, Variables},
    pattern,
};

#[derive(Clone, Copy)]
struct Section<'a> {
    group: &'a str,
    /// `hosts`, `children` or `vars`, unless it is mistyped.
    kind: &'a str,
}

impl<'a> Section<'a> {
    fn parse(line: &'a str) -> Option<Self> {
        let title = without_comment(line).strip_prefix('[')?.strip_suffix(']')?;
        let (group, kind) = title.split_once(':').unwrap_or((title, "hosts"));
        let is_name = group.chars().all(|c| c.is_alphanumeric() || "._-".contains(c));
        let is_word = kind.chars().all(char::is_alphabetic);
        (is_name && is_word && !group.is_empty()).then_some(Self { group, kind })
    }
}

/// `None` if the text is something else. TOML, systemd units and notes have sections too.
pub(super) fn parse(text: &str) -> Result<Option<Inventory>, String> {
    if is_meant_for_ansible(text) {
        read(text).map(Some)
    } else if sections(text).next().is_some() {
        Ok(read(text).ok().filter(|inventory| !inventory.host_names().is_empty()))
    } else {
        Ok(None)
    }
}

/// The lines that are neither empty nor comments, with their numbers.
fn lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let numbered = (1..).zip(text.lines().map(str::trim));
    numbered.filter(|(_, line)| !line.is_empty() && !line.starts_with(['#', ';']))
}

fn sections(text: &str) -> impl Iterator<Item = Section<'_>> {
    lines(text).filter_map(|(_, line)| Section::parse(line))
}

fn is_meant_for_ansible(text: &str) -> bool {
    let has_ansible_host = lines(text).any(|(_, line)| {
        let mut words = without_comment(line).split_whitespace();
        words.next().is_some_and(pattern::has_range)
            || words.any(|word| word.starts_with("ansible_") && word.contains('='))
    });
    let has_ansible_section =
        sections(text).any(|section| ["vars", "children"].contains(&section.kind));

    // A guess would make members of the other groups' hosts. A cluster file also has `[etcd]`.
    let has_setting = lines(text).any(|(_, line)| {
        line.split_once('=').is_some_and(|(key, _)| !key.trim().contains([' ', '\t']))
    });
    let has_other_groups =
        sections(text).count() > 1 && sections(text).any(|section| section.group.contains("etcd"));

    has_ansible_host || has_ansible_section || (has_other_groups && !has_setting)
}

fn read(text: &str) -> Result<Inventory, String> {
    let mut inventory = Inventory::default();
    let mut section = Section { group: UNGROUPED, kind: "hosts" };
    for (number, line) in lines(text) {
        if let Some(next) = Section::parse(line) {
            section = next;
            inventory.add_group(section.group);
        } else {
            read_line(&mut inventory, section, line)
                .map_err(|problem| format!("Line {number}: {problem}"))?;
        }
    }

    let defined = sections(text).filter(|section| section.kind != "vars");
    let defined: BTreeSet<_> =
        defined.map(|section| section.group).chain([ALL, UNGROUPED]).collect();
    // An excerpt may lack groups that have nothing to do with etcd.
    let needed = inventory.subgroups(&etcd_groups(&inventory));
    if let Some(missing) = needed.into_iter().find(|name| !defined.contains(name)) {
        return Err(format!("The section [{missing}] is missing."));
    }
    inventory.finish()
}

fn read_line(inventory: &mut Inventory, section: Section<'_>, line: &str) -> Result<(), String> {
    match section.kind {
        "hosts" => return read_host(inventory, section.group, without_comment(line)),
        "vars" => {
            let (name, value) = assignment(line).ok_or("A variable needs NAME=VALUE.")?;
            inventory.add_group(section.group).variables.insert(name, value);
        }
        "children" => {
            let child = without_comment(line);
            if child.contains([' ', '\t', ':', '[']) {
                return Err("Only a group's name can follow :children.".to_owned());
            }
            inventory.add_child(section.group, child);
        }
        other => return Err(format!("Use :children or :vars above, not :{other}.")),
    }
    Ok(())
}

fn read_host(inventory: &mut Inventory, group: &str, line: &str) -> Result<(), String> {
    let words = shlex::split(line).ok_or("A quote is not closed.")?;
    let Some((pattern, rest)) = words.split_first() else { return Ok(()) };

    let mut variables = Variables::new();
    for word in rest {
        match assignment(word) {
            Some((name, value)) => drop(variables.insert(name, value)),
            None if line.contains("{{") || line.contains("{%") => {
                return Err("Replace the Jinja template with its value.".to_owned());
            }
            None => return Err("Only NAME=VALUE can follow a host.".to_owned()),
        }
    }
    inventory.add_hosts(group, pattern, variables)
}

/// Ansible reads a value as a Python literal if it can, and only then ignores a comment after it.
fn assignment(text: &str) -> Option<(String, Value)> {
    let (name, value) = text.split_once('=')?;
    let literal = without_comment(value);
    let string =
        ['"', '\''].into_iter().find_map(|quote| literal.strip_prefix(quote)?.strip_suffix(quote));

    let value = match string {
        Some(string) => string.replace("\\\\", "\\"),
        None if literal == "None" => String::new(),
        None if literal.parse::<i64>().is_ok() => literal.to_owned(),
        None => value.trim().to_owned(),
    };
    Some((name.trim().to_owned(), Value::Text(value)))
}

/// Unlike in a shell, an unquoted `#` starts a comment even inside a word.
fn without_comment(line: &str) -> &str {
    let mut quote = None;
    let mut chars = line.char_indices();
    while let Some((offset, ch)) = chars.next() {
        match (ch, quote) {
            ('#', None) => return line[..offset].trim(),
            ('\\', None | Some('"')) => _ = chars.next(),
            ('"' | '\'', None) => quote = Some(ch),
            _ if quote == Some(ch) => quote = None,
            _ => {}
        }
    }
    line.trim()
}
