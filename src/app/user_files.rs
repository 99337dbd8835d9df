//! Paths as users paste them, and the names that their editors give to files.

pub mod completion;

use std::{
    ffi::OsString,
    fs,
    os::unix::ffi::OsStringExt,
    path::{Path, PathBuf},
};

use percent_encoding::percent_decode_str;

use crate::{base::sanitize, runtime::ssh::ssh_config::expand_tilde};

const QUOTES: [char; 8] = ['"', '\'', '`', '“', '”', '„', '‘', '’'];

/// Resolves `~`, quotes, shell escapes and `file://` URLs, which terminals and file managers add to
/// a dropped path. A path that exists as written is taken literally.
pub(crate) fn parse_path(text: &str) -> PathBuf {
    let literal = expand_tilde(text);
    if literal.exists() {
        return literal;
    }

    let text = text.trim();
    // A shell escapes no letters or digits, so a backslash before one is from Windows.
    let is_windows =
        text.split('\\').skip(1).any(|part| part.starts_with(|c: char| c.is_ascii_alphanumeric()));
    let has_escapes = text.contains('\\') && !text.contains(":\\") && !is_windows;
    let is_shell_word = text.starts_with(['"', '\'']) || has_escapes;
    let words = if is_shell_word { shlex::split(text) } else { None };
    let path = match words.as_deref() {
        Some([word]) => word.as_str(),
        _ => text.strip_prefix(QUOTES).and_then(|rest| rest.strip_suffix(QUOTES)).unwrap_or(text),
    };

    match path.strip_prefix("file://") {
        Some(url) => {
            let path = percent_decode_str(url.strip_prefix("localhost").unwrap_or(url));
            OsString::from_vec(path.collect()).into()
        }
        None => expand_tilde(path),
    }
}

/// Names the file that an editor or browser saved instead of `missing`, such as `cluster.toml.txt`
/// or `Cluster (1).toml`.
pub(crate) fn near_match(missing: &Path) -> Option<String> {
    let missing = std::path::absolute(missing).ok()?;
    let wanted = missing.file_name()?.to_str()?.to_lowercase();
    let (stem, extension) = wanted.rsplit_once('.')?;

    let entries = fs::read_dir(missing.parent()?).ok()?.flatten();
    let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
    let scored = names.filter_map(|name| {
        let lower = name.to_lowercase();
        let distance = strsim::damerau_levenshtein(&lower, &wanted);
        let is_renamed =
            lower.strip_prefix(stem).is_some_and(|rest| rest.contains(extension) || rest == ".txt");
        let is_near = (is_renamed || distance <= 1) && missing.with_file_name(&name).is_file();
        is_near.then_some((distance, name))
    });
    scored.min().map(|(_, name)| sanitize::line(name.as_bytes()))
}

/// How a file in the folder `dir` names `path`: relative if it is inside, else absolute.
pub(crate) fn relative_to(dir: &Path, path: &Path) -> PathBuf {
    // The last part may be a template, such as `{member}.pem`.
    let existing = path
        .ancestors()
        .find_map(|part| Some((part, Path::new(".").join(part).canonicalize().ok()?)));
    let absolute =
        existing.and_then(|(part, resolved)| Some(resolved.join(path.strip_prefix(part).ok()?)));
    let absolute: PathBuf = absolute.as_deref().unwrap_or(path).components().collect();
    absolute.strip_prefix(dir).unwrap_or(&absolute).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dropped_path_loses_its_quoting() {
        for text in [
            "/a/my certs",
            "'/a/my certs' ",
            "\"/a/my certs\"",
            "“/a/my certs”",
            "/a/my\\ certs",
            "file:///a/my%20certs",
            "'file://localhost/a/my%20certs'",
        ] {
            assert_eq!(parse_path(text), Path::new("/a/my certs"), "{text}");
        }
        assert_eq!(parse_path("file:///J%C3%B6rg/100%"), Path::new("/Jörg/100%"));
    }

    #[test]
    fn other_paths_are_taken_literally() {
        let dir = tempfile::tempdir().unwrap();
        let existing = dir.path().join("a\\ b");
        fs::create_dir(&existing).unwrap();
        for text in [existing.to_str().unwrap(), "/jo's/kim's", "/a%20b", "C:\\certs", "dl\\certs"]
        {
            assert_eq!(parse_path(text), Path::new(text));
        }
    }
}
