//! Several addresses, or a range of them, in one address field.

use super::{
    paste::MAX_ROWS,
    rows::{COLUMNS, default_name, is_untouched, row, rows},
};
use crate::ui::screen::input::{addresses, old_form::Form};

/// The addresses in `text`, if it has several and nothing else. Mistyped addresses are included, so
/// that their rows can report the typo.
pub(crate) fn address_list(text: &str) -> Option<Vec<String>> {
    let items = addresses::expand(text);
    let is_list = items.len() > 1 && items.iter().all(|item| resembles_address(item));
    is_list.then_some(items)
}

fn resembles_address(item: &str) -> bool {
    let resembles_ipv4 =
        item.contains('.') && item.chars().all(|c| c.is_ascii_digit() || ".:".contains(c));
    resembles_ipv4 || item.parse::<std::net::Ipv6Addr>().is_ok()
}

/// Puts the addresses into row `first`, then into the later rows without an address, and then into
/// new rows. Existing names are kept. Later rows that stay empty are removed if they still have
/// their default name. The error is a sentence.
pub(crate) fn fill_rows(form: &mut Form, first: usize, list: &[String]) -> Result<(), String> {
    let has_address = |row: usize| row != first && !form.text(row * COLUMNS + 1).is_empty();
    if (0..rows(form)).filter(|row| has_address(*row)).count() + list.len() > MAX_ROWS {
        return Err(format!(
            "{} addresses are too many; the limit is {MAX_ROWS} rows.",
            list.len()
        ));
    }

    let free: Vec<_> = (first..rows(form)).filter(|row| !has_address(*row)).collect();
    for (row, address) in free.iter().zip(list) {
        form.set(row * COLUMNS + 1, address);
    }
    for address in list.iter().skip(free.len()) {
        let is_new = |name: &String| (0..rows(form)).all(|row| form.text(row * COLUMNS) != name);
        let name = (rows(form) + 1..=2 * rows(form) + 1).map(default_name).find(is_new);
        form.fields.extend(row(&name.unwrap_or_default(), address));
    }

    for row in free.into_iter().skip(list.len()).rev() {
        if is_untouched(form, row) {
            form.fields.drain(row * COLUMNS..(row + 1) * COLUMNS);
        }
    }
    Ok(())
}
