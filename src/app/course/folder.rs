//! Reads a course's folder as editors and file managers leave it, and writes a new one.

use std::{
    ffi::OsStr,
    fs::{self, Permissions},
    io::{self, ErrorKind},
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

use super::CourseRequestError;
use crate::{
    app::{FailedTo, Result, user_files::near_match},
    base::{
        atomic_file,
        input_file::{self, FileKind},
        sanitize::{self, Comments, NotText},
    },
    logic::training::course::{
        Course, CourseError, CourseFiles, Location,
        files::{COURSE_FILES, EXERCISE, EXERCISE_FILES, EXERCISES, MANIFEST, MAX_EXERCISES},
    },
};

/// The error with the whole path of its file.
pub(crate) fn describe(folder: &Path, error: &CourseError) -> String {
    format!("{}/{error}", sanitize::line(folder.as_os_str().as_encoded_bytes()))
}

/// The absolute path of the folder that `path` is, or whose `course.toml` it is.
pub(super) fn resolve(path: &Path) -> Result<PathBuf, CourseRequestError> {
    let mut folder = fs::canonicalize(path).map_err(|error| match error.kind() {
        ErrorKind::NotFound => CourseRequestError::NoFolder(path.to_owned()),
        _ => CourseRequestError::Unreadable { folder: path.to_owned(), error },
    })?;
    if folder.ends_with(MANIFEST) {
        folder.pop();
    }
    if input_file::is_snapshot(&folder) {
        return Err(CourseRequestError::Snapshot(path.to_owned()));
    }
    if folder.is_dir() { Ok(folder) } else { Err(CourseRequestError::NotAFolder(path.to_owned())) }
}

/// Reads the files that a course can have. Others, such as a handout, are ignored.
pub(super) fn read(root: &Path) -> Result<CourseFiles, CourseError> {
    let mut files = read_folder(root, "", COURSE_FILES)?;
    for folder in exercise_folders(root)? {
        files.extend(read_folder(root, &format!("{EXERCISES}/{folder}/"), EXERCISE_FILES)?);
    }
    Ok(files.into_iter().collect())
}

/// What editors, archivers and file managers leave behind.
fn is_clutter(name: &str) -> bool {
    name.starts_with(['.', '#'])
        || name == "__MACOSX"
        || ["~", ".bak", ".orig", ".swp", ".tmp"].iter().any(|end| name.ends_with(end))
}

fn exercise_folders(root: &Path) -> Result<Vec<String>, CourseError> {
    let error = |problem: String| Location::whole(EXERCISES).error(problem);
    let entries = match fs::read_dir(root.join(EXERCISES)) {
        Err(missing) if missing.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries.and_then(Iterator::collect::<io::Result<Vec<_>>>),
    };

    let mut folders = Vec::new();
    for entry in entries.map_err(|cause| error(format!("cannot be read: {cause}")))? {
        let name = entry.file_name().to_string_lossy().into_owned();
        let path = entry.path();
        if is_clutter(&name) {
            continue;
        }
        if path.is_dir() {
            folders.push(name);
        } else if path.extension().is_some_and(|extension| extension == "toml") {
            let problem =
                format!("an exercise needs its own folder; move this file to 45-name/{EXERCISE}");
            return Err(Location::whole(&format!("{EXERCISES}/{name}")).error(problem));
        }
    }

    if folders.len() > MAX_EXERCISES {
        return Err(error(format!(
            "found {} exercises; the limit is {MAX_EXERCISES}",
            folders.len()
        )));
    }
    folders.sort();
    Ok(folders)
}

/// Reads those of `names` that exist. The first one has to.
fn read_folder(
    root: &Path,
    prefix: &str,
    names: &[&str],
) -> Result<Vec<(String, String)>, CourseError> {
    let mut files = Vec::new();
    for (index, name) in names.iter().enumerate() {
        let file = format!("{prefix}{name}");
        let path = root.join(&file);
        let location = Location::whole(&file);
        if path.symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound) {
            match near_match(&path).filter(|similar| !is_clutter(similar)) {
                Some(similar) => {
                    return Err(
                        location.error(format!("not found; if you mean {similar}, rename it"))
                    );
                }
                None if index > 0 => continue,
                None if prefix.is_empty() => {
                    return Err(location.error("not found; name the folder that has this file"));
                }
                None => return Err(location.error("not found; add it, or remove its folder")),
            }
        }

        let text = read_file(root, &path).map_err(|problem| location.error(problem.to_string()))?;
        files.push((file, text));
    }
    Ok(files)
}

/// Why a course's file cannot be used.
#[derive(Debug, thiserror::Error)]
enum FileError {
    #[error("cannot be read: {0}")]
    Unreadable(#[from] io::Error),
    #[error("a link leads out of the course's folder; replace it with a copy")]
    LinkLeadsOut,
    #[error(transparent)]
    NotText(#[from] NotText),
}

fn read_file(root: &Path, path: &Path) -> Result<String, FileError> {
    let target = fs::canonicalize(path)?;
    // A link could send a private file of the student's to the machines, and into the report.
    if !target.starts_with(root) {
        return Err(FileError::LinkLeadsOut);
    }

    let comments = match path.extension().and_then(OsStr::to_str) {
        Some("toml") => Comments::Toml,
        Some("sh") => Comments::Shell,
        _ => Comments::None,
    };
    Ok(sanitize::decode(&input_file::read(&target, FileKind::COURSE)?, comments)?)
}

/// Writes the built-in course into a new folder, which appears whole or not at all.
pub(crate) fn create(folder: &Path) -> Result<()> {
    if folder.symlink_metadata().is_ok() {
        return Err(CourseRequestError::Exists(folder.to_owned()).into());
    }
    write_built_in(folder).failed_to(format!("write {}", folder.display()))
}

fn write_built_in(folder: &Path) -> io::Result<()> {
    let folder = std::path::absolute(folder)?;
    let parent = folder.parent().unwrap_or(&folder);
    fs::create_dir_all(parent)?;

    let mut builder = tempfile::Builder::new();
    let draft =
        builder.prefix(".course.").permissions(Permissions::from_mode(0o777)).tempdir_in(parent)?;
    for (name, text) in Course::built_in().files.iter() {
        let path = draft.path().join(name);
        if let Some(subfolder) = path.parent() {
            fs::create_dir_all(subfolder)?;
        }
        atomic_file::write_new(&path, text.as_bytes())?;
    }

    // This fails if a file, or a folder with files, has taken the name meanwhile.
    fs::rename(draft.path(), &folder)
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    const SETUP: &str = "exercises/10-own-key/setup.sh";

    /// Reads a new course after `change`.
    fn read_after(change: impl FnOnce(&Path) -> io::Result<()>) -> Result<CourseFiles, String> {
        let dir = tempfile::tempdir().unwrap();
        let folder = dir.path().join("course");
        create(&folder).unwrap();
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
        change(&folder).unwrap();
        read(&resolve(&folder).unwrap()).map_err(|error| error.to_string())
    }

    #[test]
    fn a_new_folder_is_the_built_in_course_however_it_is_saved() {
        let files = read_after(|folder| {
            for (name, text) in Course::built_in().files.iter() {
                let text = format!("\u{feff}{}", text.replace('\n', "\r\n"));
                let utf16 = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
                fs::write(
                    folder.join(name),
                    if name == SETUP { text.into_bytes() } else { utf16 },
                )?;
            }
            fs::create_dir(folder.join("exercises/__MACOSX"))?;
            ["handout.pdf", "exercises/.DS_Store", "exercises/10-own-key/cleanup.sh~"]
                .iter()
                .try_for_each(|name| fs::write(folder.join(name), [0, 0xff]))
        });
        assert_eq!(files.as_ref(), Ok(Course::built_in().files));
    }

    #[test]
    fn a_file_that_cannot_be_used_is_named() {
        type Change = fn(&Path) -> io::Result<()>;
        let cases: [(Change, &str); 10] = [
            (
                |at| fs::write(at.join(MANIFEST), b"# J\xf6rg\ntitle = 'J\xf6rg'"),
                "course.toml: it is not UTF-8 in line 2; save it as UTF-8",
            ),
            (
                |at| fs::write(at.join(SETUP), b"# J\xf6rg\necho J\xf6rg"),
                "setup.sh: it is not UTF-8 in line 2",
            ),
            (
                |at| fs::write(at.join("questions.md"), b"# J\xf6rg"),
                "questions.md: it is not UTF-8 in line 1",
            ),
            (|at| fs::remove_file(at.join(MANIFEST)), "course.toml: not found; name the folder"),
            (
                |at| fs::rename(at.join(SETUP), at.join(format!("{SETUP}.txt"))),
                "exercises/10-own-key/setup.sh: not found; if you mean setup.sh.txt, rename it",
            ),
            (
                |at| fs::create_dir(at.join("exercises/45-new")),
                "exercises/45-new/exercise.toml: not found",
            ),
            (
                |at| fs::write(at.join("exercises/new.toml"), ""),
                "exercises/new.toml: an exercise needs its own folder",
            ),
            (
                |at| fs::write(at.join(SETUP), vec![b'#'; 70_000]),
                "setup.sh: cannot be read: it is too large for a course's file; the limit is 64 KiB",
            ),
            (
                |at| fs::write(at.join("questions.md"), "{\\rtf1"),
                "questions.md: this is a word processor's",
            ),
            (
                |at| {
                    fs::rename(at.join(SETUP), at.with_file_name("private"))?;
                    symlink(at.with_file_name("private"), at.join(SETUP))
                },
                "setup.sh: a link leads out of the course's folder",
            ),
        ];

        for (change, expected) in cases {
            let error = read_after(change).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}
