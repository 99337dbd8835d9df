//! Embeds the folders in `assets/exercises`, so that a new exercise needs no entry in a list.

use std::{env, error::Error, fmt::Write, fs, path::Path};

const EXERCISES: &str = "assets/exercises";

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed={EXERCISES}");
    let mut folders = fs::read_dir(EXERCISES)?.collect::<Result<Vec<_>, _>>()?;
    folders.retain(|entry| entry.path().is_dir());
    folders.sort_by_key(fs::DirEntry::file_name);
    let mut code = String::new();
    for folder in folders {
        write!(code, "Folder {{ name: {:?}", folder.file_name().to_string_lossy())?;
        for (field, file) in
            [("text", "exercise.toml"), ("setup", "setup.sh"), ("cleanup", "cleanup.sh")]
        {
            let path = folder.path().join(file);
            let content = if path.exists() { fs::read_to_string(path)? } else { String::new() };
            write!(code, ", {field}: {content:?}")?;
        }
        code.push_str(" },\n");
    }
    Ok(fs::write(Path::new(&env::var("OUT_DIR")?).join("exercises.rs"), format!("&[{code}]"))?)
}
