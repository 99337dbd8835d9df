//! The keys about the cluster's clients: `used_for`, and `extra_names` in `[tls]`.

use super::{
    error::{FileError, Problem, error_at},
    table::{Located, Table},
};
use crate::cluster::{application::Application, extra_name::ExtraName};

pub(super) fn used_for(root: &Table<'_>) -> Result<Option<Application>, FileError> {
    let Some(Located { value: text, line }) = root.text("used_for")? else { return Ok(None) };
    let known = text.parse().ok().filter(|known| Application::WITH_DATA.contains(known));
    known.map(Some).ok_or_else(|| {
        let ids = Application::WITH_DATA.map(Application::id).join(", ");
        let why = format!("is unknown; use one of {ids}, or delete the line");
        error_at(line, Problem::Word { what: "the application", text, why })
    })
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
