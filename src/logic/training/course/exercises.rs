//! Reads the exercises of a course, one from each folder in `exercises`.

use super::{
    CourseError, CourseFiles, Location,
    files::{CLEANUP, EXERCISE, EXERCISES, SETUP, in_exercise},
    source::TomlFile,
};
use crate::{cluster::MemberName, logic::training::exercise::Exercise};

/// The name in run logs: the folder's, without its number.
pub(super) fn name_of(folder: &str) -> &str {
    let numbered = folder.split_once('-').filter(|(number, _)| number.parse::<u64>().is_ok());
    numbered.map_or(folder, |(_, name)| name)
}

pub(super) fn read(files: &'static CourseFiles) -> Result<Vec<Exercise>, CourseError> {
    let folders = files.exercise_folders();
    folders.iter().map(|folder| read_one(files, folder, &folders)).collect()
}

fn read_one(
    files: &'static CourseFiles,
    folder: &'static str,
    all_folders: &[&str],
) -> Result<Exercise, CourseError> {
    let name = name_of(folder);
    let location = Location::whole(&format!("{EXERCISES}/{folder}"));
    // The name becomes part of a task ID, so it follows the same rules as a member name.
    if let Err(error) = name.parse::<MemberName>() {
        return Err(location.error(format!("the folder's name {error}")));
    }
    if let Some(first) = all_folders.iter().find(|candidate| name_of(candidate) == name)
        && *first != folder
    {
        return Err(location.error(format!("{first} has the name {name} too; rename one")));
    }

    let mut exercise: Exercise = TomlFile::parse(files, &in_exercise(folder, EXERCISE))?.read()?;
    exercise.name = name;
    exercise.setup = files.text(&in_exercise(folder, SETUP));
    exercise.cleanup = files.text(&in_exercise(folder, CLEANUP));
    Ok(exercise)
}
