//! Ansible's notation for hosts: ranges such as `node[01:03]`, and a port after a colon.

use std::net::Ipv6Addr;

pub(super) const MAX_HOSTS: usize = 10_000;
/// The longest domain name (RFC 1035).
const MAX_PATTERN_BYTES: usize = 253;
const LETTERS: &str = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

pub(super) fn too_many_hosts() -> String {
    format!("The list has over {MAX_HOSTS} hosts.")
}

/// Splits `HOST:PORT` and `[IPV6]:PORT`.
pub(super) fn split_port(pattern: &str) -> (&str, Option<&str>) {
    let with_port = pattern.rsplit_once(':').filter(|(_, port)| port.parse::<u32>().is_ok());
    let Some((host, port)) = with_port else { return (pattern, None) };

    if let Some(address) = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        return (address, Some(port));
    }
    let mut outside_ranges = host.split(['[', ']']).step_by(2);
    if outside_ranges.any(|part| part.contains(':')) { (pattern, None) } else { (host, Some(port)) }
}

/// Whether the word is a host with a range, even a mistyped one.
pub(super) fn has_range(word: &str) -> bool {
    let Some((head, rest)) = word.split_once('[') else { return false };
    let Some((range, _)) = rest.split_once(']') else { return false };
    let has_bounds = range.chars().all(|c| c.is_ascii_alphanumeric() || ":-".contains(c));
    is_name(head) && has_bounds && range.contains([':', '-']) && range.parse::<Ipv6Addr>().is_err()
}

fn is_name(text: &str) -> bool {
    text.starts_with(char::is_alphanumeric)
        && text.chars().all(|c| c.is_alphanumeric() || "._-@".contains(c))
}

/// The hosts that a pattern without a port names.
pub(super) fn expand(pattern: &str) -> Result<Vec<String>, String> {
    if pattern.contains("{{") || pattern.contains("{%") {
        return Err("A host is a Jinja template; write its name.".to_owned());
    }
    if pattern.len() > MAX_PATTERN_BYTES {
        return Err("A host's name is too long.".to_owned());
    }

    let mut names = vec![String::new()];
    let mut rest = pattern;
    while let Some((head, after)) = rest.split_once('[') {
        let invalid = || format!("{pattern} needs a range such as [1:3].");
        let (range, tail) = after.split_once(']').ok_or_else(invalid)?;
        let values = range_values(range).filter(|values| !values.is_empty()).ok_or_else(invalid)?;
        if names.len() * values.len() > MAX_HOSTS {
            return Err(too_many_hosts());
        }
        names = names
            .iter()
            .flat_map(|name| values.iter().map(move |value| format!("{name}{head}{value}")))
            .collect();
        rest = tail;
    }

    for name in &mut names {
        name.push_str(rest);
        if !is_name(name) && name.parse::<Ipv6Addr>().is_err() {
            // A misplaced variable can have a password as its value.
            let shown = name.split('=').next().unwrap_or_default();
            return Err(format!("{shown:?} is not a host."));
        }
    }
    Ok(names)
}

/// The values of `FIRST:LAST` or `FIRST:LAST:STEP`, but at most one more than [`MAX_HOSTS`].
fn range_values(range: &str) -> Option<Vec<String>> {
    let (first, rest) = range.split_once(':')?;
    let first = if first.is_empty() { "0" } else { first };
    let (last, step) = rest.split_once(':').unwrap_or((rest, "1"));
    let step = step.parse::<usize>().ok().filter(|step| *step > 0)?;

    let letter = |bound: &str| if bound.len() == 1 { LETTERS.find(bound) } else { None };
    if let (Some(first), Some(last)) = (letter(first), letter(last)) {
        return Some(LETTERS.get(first..=last)?.chars().step_by(step).map(String::from).collect());
    }

    let is_padded = first.len() > 1 && first.starts_with('0');
    if is_padded && first.len() != last.len() {
        return None;
    }
    let width = first.len();
    let numbers = (first.parse::<u64>().ok()?..=last.parse().ok()?).step_by(step);
    Some(numbers.take(MAX_HOSTS + 1).map(|number| format!("{number:0width$}")).collect())
}
