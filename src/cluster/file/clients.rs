//! The keys about the cluster's clients: `used_for`, and `extra_names` in `[tls]`.

use itertools::Itertools;

use super::{
    error::{FileError, Problem, error_at},
    table::{Located, Table},
};
use crate::cluster::{Purpose, application::Application, extra_name::ExtraName};

pub(super) fn purpose(root: &Table<'_>) -> Result<Purpose, FileError> {
    let Some(Located { value: text, line }) = root.text("used_for")? else {
        return Ok(Purpose::Other);
    };
    let lab = Purpose::Lab.id();
    if text.eq_ignore_ascii_case(lab) {
        return Ok(Purpose::Lab);
    }
    if let Ok(application) = text.parse::<Application>()
        && application.keeps_data()
    {
        return Ok(Purpose::Application(application));
    }

    let ids = Application::with_data().map(Application::id).join(", ");
    let why = format!("is unknown; use one of {ids}, {lab}, or delete the line");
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
