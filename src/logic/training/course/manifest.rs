//! Reads `course.toml`: the title, the names of the machines, and what is required.

use itertools::Itertools;
use serde::Deserialize;

use super::{
    Course, CourseError,
    files::{MANIFEST, PREDICTIONS, QUESTIONS},
    source::TomlFile,
};
use crate::{
    cluster::MemberName,
    logic::{
        record::syllabus::{RequiredExercise, Requirements},
        script::Step,
    },
};

/// The longest machine name, in characters, that fits into the member table at 80 columns.
const MAX_NAME_LEN: usize = 16;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Manifest {
    title: String,
    machines: Option<Vec<String>>,
    #[serde(default)]
    hide_commands: bool,
    #[serde(default)]
    required: RequiredTable,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct RequiredTable {
    by_hand: Vec<String>,
    predictions: usize,
    exercises: Vec<String>,
    questions: bool,
}

/// Reads the manifest into `course`. Its exercises, predictions and questions must be loaded
/// already, because the requirements are checked against them.
pub(super) fn read_into(course: &mut Course) -> Result<(), CourseError> {
    let file = TomlFile::parse(course.files, MANIFEST)?;
    let Manifest { title, machines, hide_commands, required } = file.read()?;
    course.machines = machines.map_or(Ok(Vec::new()), |names| machine_names(&file, &names))?;
    course.syllabus.required = requirements(&file, &required, course)?;
    course.hides_commands = hide_commands;
    course.syllabus.title = title;
    Ok(())
}

/// Parses each item of the list at `key`, and rejects duplicates.
fn parse_list<T: PartialEq>(
    file: &TomlFile<'_>,
    key: &str,
    items: &[String],
    parse: impl Fn(&str) -> Result<T, String>,
) -> Result<Vec<T>, CourseError> {
    let mut parsed = Vec::new();
    for (index, item) in items.iter().enumerate() {
        let error = |problem| file.error(&format!("{key}.{index}"), problem);
        let value = parse(item).map_err(error)?;
        if parsed.contains(&value) {
            return Err(error(format!("{item:?} is in the list twice; remove one")));
        }
        parsed.push(value);
    }
    Ok(parsed)
}

fn machine_names(file: &TomlFile<'_>, names: &[String]) -> Result<Vec<MemberName>, CourseError> {
    if ![3, 5, 7].contains(&names.len()) {
        let problem =
            format!("found {} names for machines; list three, five or seven", names.len());
        return Err(file.error("machines", problem));
    }
    parse_list(file, "machines", names, |name| {
        let parsed = name.parse().map_err(|error| format!("the name {name:?} {error}"))?;
        if name.len() > MAX_NAME_LEN {
            Err(format!("the name {name:?} is too long; the limit is {MAX_NAME_LEN} characters"))
        } else if name == "localhost" || name.starts_with(|c: char| c.is_ascii_digit()) {
            Err(format!("the name {name:?} could be taken for an address; use one like \"etcd-1\""))
        } else {
            Ok(parsed)
        }
    })
}

fn requirements(
    file: &TomlFile<'_>,
    required: &RequiredTable,
    course: &Course,
) -> Result<Requirements, CourseError> {
    let mut by_hand = parse_list(file, "required.by_hand", &required.by_hand, parse_manual_step)?;
    by_hand.sort();

    let exercises = parse_list(file, "required.exercises", &required.exercises, |name| {
        let exercise = course.exercise_in_folder(name).ok_or_else(|| {
            format!("no exercise is named {name:?}; the course has {}", course.exercise_names())
        })?;
        let name = exercise.name.to_owned();
        let title = exercise.public_title().to_owned();
        Ok(RequiredExercise { name, title })
    })?;

    let RequiredTable { predictions, questions, .. } = *required;
    if predictions > course.predictions.len() {
        let offered = course.predictions.len();
        let problem = format!("{PREDICTIONS} has only {offered}; require at most that many");
        return Err(file.error("required.predictions", problem));
    }
    if questions && course.syllabus.questions.is_empty() {
        let problem = format!("there are no questions; add some to {QUESTIONS}, or write false");
        return Err(file.error("required.questions", problem));
    }
    Ok(Requirements { by_hand, predictions, exercises, questions })
}

fn parse_manual_step(id: &str) -> Result<Step, String> {
    let steps = || Step::BOOTSTRAP.into_iter().filter(|step| step.can_be_manual());
    steps().find(|step| step.id() == id).ok_or_else(|| {
        let ids = steps().map(Step::id).join(", ");
        format!("{id:?} is not a step to do by hand; choose from {ids}")
    })
}
