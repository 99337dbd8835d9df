//! The keys about the cluster's clients: `used_for`, and `extra_names` in `[tls]`.

use itertools::Itertools;

use super::{
    error::{FileError, Problem, error_at},
    table::{Located, Table},
};
use crate::cluster::{application::Application, extra_name::ExtraName};

/// The value of `used_for` that names no application.
pub(super) const LAB: &str = "lab";

pub(super) fn is_lab(root: &Table<'_>) -> Result<bool, FileError> {
    Ok(root.text("used_for")?.is_some_and(|text| text.value.eq_ignore_ascii_case(LAB)))
}

pub(super) fn used_for(root: &Table<'_>) -> Result<Option<Application>, FileError> {
    if is_lab(root)? {
        return Ok(None);
    }

    let Some(Located { value: text, line }) = root.text("used_for")? else { return Ok(None) };
    if let Ok(application) = text.parse::<Application>()
        && application.keeps_data()
    {
        return Ok(Some(application));
    }

    let ids = Application::with_data().map(Application::id).join(", ");
    let why = format!("is unknown; use one of {ids}, {LAB}, or delete the line");
    Err(error_at(line, Problem::Word { what: "the application", text, why }))
}

pub(super) fn extra_names(root: &Table<'_>) -> Result<Vec<ExtraName>, FileError> {
    let Some(tls) = root.table("tls", "in [tls]")? else { return Ok(Vec::new()) };
    let mut names = Vec::new();
    for Located { value: text, line } in tls.texts("extra_names")? {
        let name = text.parse().map_err(|why: &str| {
            error_at(line, Problem::Word { what: "the name", text, why: why.to_owned() })
        })?;
        if !names.contains(&name) {
            names.push(name);
        }
    }
    Ok(names)
}
