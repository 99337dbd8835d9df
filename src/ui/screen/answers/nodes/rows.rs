//! Parses and validates the rows of the Nodes page.

use crate::{
    cluster::{
        Address, MemberName,
        address::{AddressError, stray_loopback},
        fault_tolerance, quorum,
    },
    ui::screen::input::old_form::{Field, Form},
};

/// Name and address.
pub const COLUMNS: usize = 2;

/// The reason why a row is not a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RowError {
    /// There is no address yet.
    Empty,
    /// A clause about the name or address.
    Invalid(String),
    /// The address has an obvious typo: the corrected address, and a clause about the mistake.
    Typo(Address, String),
}

/// Reads a row as a member.
///
/// # Errors
/// What is missing or wrong in the row.
pub fn member(form: &Form, row: usize) -> Result<(MemberName, Address), RowError> {
    let name = form.text(row * COLUMNS);
    let address = form.text(row * COLUMNS + 1);
    if address.is_empty() {
        return Err(RowError::Empty);
    }
    let address = address.parse::<Address>().map_err(|error| address_error(&error))?;
    let name = name.parse().map_err(|error| RowError::Invalid(format!("the name {error}")))?;
    Ok((name, address))
}

fn address_error(error: &AddressError) -> RowError {
    let message = format!("the address {error}");
    if let AddressError::MissingColon { address, .. } | AddressError::HasPort { address, .. } =
        error
        && let Ok(corrected) = address.to_string().parse()
    {
        return RowError::Typo(corrected, message);
    }
    RowError::Invalid(message)
}

pub fn rows(form: &Form) -> usize {
    form.fields.len() / COLUMNS
}

/// The members, if every row is valid and no two share a name or an address.
///
/// # Errors
/// A sentence about the first row that is wrong.
pub fn members(form: &Form) -> Result<Vec<(MemberName, Address)>, String> {
    let mut members: Vec<(MemberName, Address)> = Vec::new();
    for row in 0..rows(form) {
        let (name, address) = member(form, row).map_err(|error| match error {
            RowError::Empty => format!("Row {} has no address yet. Del removes a row.", row + 1),
            RowError::Invalid(message) | RowError::Typo(_, message) => {
                format!("Row {}: {message}.", row + 1)
            }
        })?;
        if let Some((other, _)) = members.iter().find(|(n, a)| *n == name || *a == address) {
            return Err(format!(
                "Row {} repeats {other}. Every member needs its own name and address.",
                row + 1
            ));
        }
        members.push((name, address));
    }

    if let Some(address) = stray_loopback(members.iter().map(|(_, address)| *address)) {
        return Err(format!("The address {}.", AddressError::NotCallable(address.ip())));
    }
    if members.is_empty() {
        Err("There are no members yet. Press a to add one.".to_owned())
    } else {
        Ok(members)
    }
}

/// How many members can fail, and whether another number would be better.
pub fn describe_tolerance(members: usize) -> String {
    let needed = quorum(members);
    let tolerance = fault_tolerance(members);
    match members {
        0 => "no members yet".to_owned(),
        1 => "none can fail; three, five or seven are better".to_owned(),
        2 => "both needed, none can fail: worse than one".to_owned(),
        n if n % 2 == 0 => {
            format!("{needed} needed, {tolerance} can fail: no better than {}", n - 1)
        }
        n if n > 7 => {
            format!("{needed} needed, {tolerance} can fail; more than seven only make it slower")
        }
        _ => format!("{needed} needed, {tolerance} can fail"),
    }
}

/// The default name of the `n`th member, as in the lab.
pub(super) fn default_name(n: usize) -> String {
    format!("icc-etcd-{n}")
}

pub(super) fn is_default_name(name: &str) -> bool {
    name.strip_prefix("icc-etcd-").is_some_and(|n| n.parse::<usize>().is_ok())
}

pub(crate) fn row(name: &str, address: &str) -> [Field; COLUMNS] {
    let name = if is_default_name(name) {
        Field::suggested("name", name)
    } else {
        Field::new("name", name)
    };
    [name, Field::new("address", address)]
}

/// Whether the row has neither an address nor a name of the user's own.
pub(crate) fn is_untouched(form: &Form, row: usize) -> bool {
    let name = form.text(row * COLUMNS);
    (name.is_empty() || name == default_name(row + 1)) && form.text(row * COLUMNS + 1).is_empty()
}

/// The number of rows that the user has filled in, at least in part.
pub(crate) fn touched_rows(form: &Form) -> usize {
    (0..rows(form)).filter(|row| !is_untouched(form, *row)).count()
}

/// Removes the last rows if the user has left them as they were. The first row stays.
pub(crate) fn remove_untouched(form: &mut Form) {
    let Some(last) = (0..rows(form)).rfind(|row| !is_untouched(form, *row)) else { return };
    form.fields.truncate((last + 1) * COLUMNS);
    form.focus = form.focus.min(form.fields.len());
}
