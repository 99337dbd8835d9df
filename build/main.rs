//! Generates code from the files in `assets`.
#![expect(clippy::print_stdout, reason = "cargo reads a build script's output")]

mod course;
mod findings;

use std::{env, error::Error, fs, path::PathBuf};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

fn main() -> Result<()> {
    let out = PathBuf::from(env::var("OUT_DIR")?);
    fs::write(out.join("course.rs"), course::generate()?)?;
    fs::write(out.join("findings.rs"), findings::generate()?)?;
    fs::write(out.join("finding_files.rs"), findings::embed_files()?)?;
    Ok(())
}
