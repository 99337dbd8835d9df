//! Embeds the files in `assets/course`, so that a new exercise needs no entry in a list.

use std::{fmt::Write, fs, io, path::Path};

use crate::Result;

const COURSE: &str = "assets/course";

/// Returns an expression with the name and the text of each file.
pub(crate) fn generate() -> Result<String> {
    println!("cargo::rerun-if-changed={COURSE}");
    let mut code = String::new();
    embed(Path::new(COURSE), &mut code)?;
    Ok(format!("&[{code}]"))
}

fn embed(folder: &Path, code: &mut String) -> Result<()> {
    let mut entries = fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()?;
    entries.retain(|entry| !entry.file_name().to_string_lossy().starts_with(['.', '#']));
    entries.sort_by_key(fs::DirEntry::file_name);
    for path in entries.iter().map(fs::DirEntry::path) {
        if path.is_dir() {
            embed(&path, code)?;
        } else if path.extension().is_some_and(|end| end == "toml" || end == "md" || end == "sh") {
            let name = path.strip_prefix(COURSE)?.to_string_lossy();
            writeln!(code, "({name:?}, {:?}),", fs::read_to_string(&path)?)?;
        }
    }
    Ok(())
}
