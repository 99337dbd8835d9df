//! Tab completion for folder paths.

use std::{fs, io, path::Path};

use super::parse_path;
use crate::{app::certificates::folder_scan::describe_read_error, base::sanitize};

/// The result of tab-completing a path.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Completion {
    /// The longest continuation that all matching folders share.
    pub suffix: String,
    /// A message for the status line, unless exactly one folder matches.
    pub message: Option<String>,
}

/// The width of the message line on an 80-column screen, in characters.
const MAX_MESSAGE_LEN: usize = 76;

/// Completes a partial path. Hidden folders match only after a leading dot.
pub(crate) fn complete(input: &str) -> Completion {
    let text = input.trim_start();
    let (folder, prefix) = text.rfind('/').map_or(("", text), |slash| text.split_at(slash + 1));
    if prefix == ".." || (prefix == "~" && folder.is_empty()) {
        return Completion { suffix: "/".to_owned(), message: None };
    }

    let dir = if folder.is_empty() { ".".into() } else { parse_path(folder) };
    let message = |message| Completion { message: Some(message), ..Completion::default() };
    let (folders, files) = match find_matches(&dir, prefix) {
        Ok(matches) => matches,
        Err(error) => return message(describe_read_error(&dir, &error)),
    };

    let rest = |name: &str| name.get(prefix.len()..).unwrap_or_default().to_owned();
    match folders.as_slice() {
        [] => message(no_match_message(text, files)),
        [only] => Completion { suffix: format!("{}/", rest(only)), message: None },
        [first, more @ ..] => {
            let shared =
                more.iter().fold(first.as_str(), |shared, name| common_prefix(shared, name));
            Completion { suffix: rest(shared), message: Some(format_matches(&folders)) }
        }
    }
}

/// The sorted names of the folders in `dir` that begin with `prefix`, and the number of such files.
fn find_matches(dir: &Path, prefix: &str) -> io::Result<(Vec<String>, usize)> {
    let mut folders = Vec::new();
    let mut files = 0;
    for entry in fs::read_dir(dir)?.flatten() {
        // Names that are not UTF-8 cannot be typed.
        let Some(name) = entry.file_name().to_str().map(str::to_owned) else { continue };
        let hidden = name.starts_with('.') && !prefix.starts_with('.');
        if hidden || !name.starts_with(prefix) || sanitize::line(name.as_bytes()) != name {
            continue;
        }

        let is_folder = entry
            .file_type()
            .is_ok_and(|kind| kind.is_dir() || (kind.is_symlink() && entry.path().is_dir()));
        if is_folder { folders.push(name) } else { files += 1 }
    }

    folders.sort();
    Ok((folders, files))
}

/// Explains that no folder matches, and how many files do.
fn no_match_message(text: &str, files: usize) -> String {
    let location = match text {
        "" => "this folder",
        text if text.ends_with('/') => text,
        prefix => {
            return match files {
                0 => format!("No folder starts with {prefix}."),
                1 => format!("No folder starts with {prefix}, but a file does."),
                n => format!("No folder starts with {prefix}, but {n} files do."),
            };
        }
    };
    match files {
        0 => format!("{location} is empty."),
        1 => format!("No more folders in {location}, and one file."),
        n => format!("No more folders in {location}, and {n} files."),
    }
}

fn common_prefix<'a>(one: &'a str, other: &str) -> &'a str {
    let matching = one.chars().zip(other.chars()).take_while(|(a, b)| a == b);
    one.get(..matching.map(|(a, _)| a.len_utf8()).sum()).unwrap_or_default()
}

/// Lists as many names as fit on one line, and counts the rest.
fn format_matches(names: &[String]) -> String {
    let suffix = |remaining: usize| match remaining {
        0 => ".".to_owned(),
        n => format!(" and {n} more."),
    };
    let mut message = String::new();
    for (index, name) in names.iter().enumerate() {
        let remaining = names.len() - index;
        let next = if index == 0 { name.clone() } else { format!(", {name}") };
        let available = MAX_MESSAGE_LEN.saturating_sub(suffix(remaining - 1).len());
        if index > 0 && message.chars().count() + next.chars().count() > available {
            return message + &suffix(remaining);
        }
        message += &next;
    }
    message + &suffix(0)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn completes_folders_and_counts_files() {
        let dir = tempfile::tempdir().unwrap();
        let path = |name: &str| dir.path().join(name);
        for folder in ["icc-certs", "icc-lab/deep", ".hidden", "Ürümqi/a", "ünder"] {
            fs::create_dir_all(path(folder)).unwrap();
        }
        for file in ["icc.txt", "icc-certs/a.crt", "icc-certs/b.crt", "zebra"] {
            fs::write(path(file), "x").unwrap();
        }
        symlink(path("icc-lab"), path("linked")).unwrap();
        symlink(path("loop"), path("loop")).unwrap();

        let base = dir.path().display();
        let no_folder = format!("No folder starts with {base}/z, but a file does.");
        let missing = format!("No folder {base}/nobody/.");
        let files = format!("No more folders in {base}/icc-certs/, and 2 files.");
        for (typed, more, message) in [
            ("/icc", "-", Some("icc-certs, icc-lab.")),
            ("/icc-c", "erts/", None),
            ("/icc-certs", "/", None),
            ("/icc-lab/", "deep/", None),
            ("/icc-certs/", "", Some(files.as_str())),
            ("/l", "inked/", None),
            ("/.", "hidden/", None),
            ("/..", "/", None),
            ("/Ü", "rümqi/", None),
            ("/z", "", Some(no_folder.as_str())),
            ("/nobody/", "", Some(missing.as_str())),
            ("/", "", Some("icc-certs, icc-lab, linked, Ürümqi, ünder.")),
        ] {
            let expected =
                Completion { suffix: more.to_owned(), message: message.map(str::to_owned) };
            assert_eq!(complete(&format!("{base}{typed}")), expected, "{typed}");
        }
        assert_eq!(complete("~").suffix, "/");
    }

    #[test]
    fn the_list_of_matches_fits_on_one_line() {
        let names: Vec<_> = (0..500).map(|n| format!("folder-{n:03}")).collect();
        let message = format_matches(&names);
        assert!(message.ends_with("folder-004 and 495 more."), "{message}");
        assert!(message.len() <= MAX_MESSAGE_LEN, "{message}");
        assert_eq!(format_matches(&names[..2]), "folder-000, folder-001.");
    }
}
