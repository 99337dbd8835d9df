//! A course: the names of the machines, exercises, predictions, questions, and what is required.
//!
//! The built-in course is `assets/course`. A teacher's folder has the same files, which
//! docs/lab/courses.md describes.

mod criteria;
mod error;
mod exercises;
pub mod files;
mod manifest;
mod questions;
mod rules;
mod source;
#[cfg(test)]
mod tests;
mod texts;

use std::sync::LazyLock;

use serde::Deserialize;

pub use self::{
    error::{CourseError, Location},
    files::CourseFiles,
};
use self::{files::PREDICTIONS, source::TomlFile};
use super::{exercise::Exercise, predictions::Question};
use crate::{
    cluster::MemberName,
    logic::{
        machine_kind::MachineKind,
        record::syllabus::{Requirements, Syllabus},
        script::Step,
    },
};

#[derive(Debug)]
pub struct Course {
    /// The title, the digest, the report's questions, and what is required.
    pub syllabus: Syllabus,
    /// The names of the practice machines; empty if the course leaves them to quorate.
    pub machines: Vec<MemberName>,
    /// Checklists show a command only on request, unless the student chooses otherwise.
    pub hides_commands: bool,
    /// In the order of their folders' numbers.
    pub exercises: Vec<Exercise>,
    pub predictions: Vec<Question>,
    pub files: &'static CourseFiles,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PredictionsFile {
    #[serde(default)]
    question: Vec<Question>,
}

/// `build/course.rs` writes this list of paths and contents.
const EMBEDDED: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/course.rs"));

const HANDOUT_MANIFEST: &str = r#"title = "The lab's handout"
required.by_hand = ["certificates", "install", "configure", "start", "verify"]
"#;

static BUILT_IN_FILES: LazyLock<CourseFiles> = LazyLock::new(|| EMBEDDED.iter().copied().collect());

static BUILT_IN: LazyLock<Course> = LazyLock::new(|| Course::embedded(&BUILT_IN_FILES));

static HANDOUT_FILES: LazyLock<CourseFiles> = LazyLock::new(|| {
    let shared = EMBEDDED.iter().copied().filter(|(path, _)| *path != files::MANIFEST);
    shared.chain([(files::MANIFEST, HANDOUT_MANIFEST)]).collect()
});

static HANDOUT: LazyLock<Course> = LazyLock::new(|| Course::embedded(&HANDOUT_FILES));

impl Default for &'static Course {
    fn default() -> Self {
        Course::built_in()
    }
}

impl Course {
    pub fn built_in() -> &'static Self {
        &BUILT_IN
    }

    /// For a university's machines: the built-in material, but only the setup by hand is required.
    pub fn handout() -> &'static Self {
        &HANDOUT
    }

    /// A test checks that these files parse, and keep the rules.
    fn embedded(files: &'static CourseFiles) -> Self {
        let course = Self::read(files);
        debug_assert_eq!(course.as_ref().err(), None);
        course.unwrap_or_else(|_| Self::empty(files))
    }

    /// Parses a course, which then lives as long as the program.
    ///
    /// # Errors
    /// The first mistake, with its file and line.
    pub fn parse(files: CourseFiles) -> Result<&'static Self, CourseError> {
        let files = Box::leak(Box::new(files));
        texts::check_characters(files)?;
        let course = Self::read(files)?;
        rules::check(&course)?;
        Ok(Box::leak(Box::new(course)))
    }

    fn read(files: &'static CourseFiles) -> Result<Self, CourseError> {
        let exercises = exercises::read(files)?;
        let predictions = TomlFile::parse(files, PREDICTIONS)?.read::<PredictionsFile>()?.question;
        let mut course = Self { exercises, predictions, ..Self::empty(files) };
        course.syllabus.questions = questions::read(files)?;
        manifest::read_into(&mut course)?;
        course.syllabus.criteria = Some(criteria::digest(&course));
        Ok(course)
    }

    fn empty(files: &'static CourseFiles) -> Self {
        let syllabus = Syllabus {
            title: String::new(),
            digest: files.digest(),
            criteria: None,
            questions: Vec::new(),
            required: Requirements::default(),
            waived: Vec::new(),
        };
        Self {
            syllabus,
            machines: Vec::new(),
            hides_commands: false,
            exercises: Vec::new(),
            predictions: Vec::new(),
            files,
        }
    }

    /// The syllabus, which requires no exercise that is locked on these machines.
    pub fn syllabus_on(&self, machines: MachineKind) -> Syllabus {
        let mut syllabus = self.syllabus.clone();
        let locked = syllabus.required.exercises.extract_if(.., |required| {
            self.exercise(&required.name).is_some_and(|exercise| exercise.is_locked_on(machines))
        });
        syllabus.waived = locked.collect();
        syllabus
    }

    pub fn exercise(&self, name: &str) -> Option<&Exercise> {
        self.exercises.iter().find(|exercise| exercise.name == name)
    }

    /// Like [`Self::exercise`], but `name` can have its folder's number.
    pub fn exercise_in_folder(&self, name: &str) -> Option<&Exercise> {
        self.exercise(name).or_else(|| self.exercise(exercises::name_of(name)))
    }

    /// The names of all exercises, separated by commas, for an error message.
    pub fn exercise_names(&self) -> String {
        let names: Vec<_> = self.exercises.iter().map(|exercise| exercise.name).collect();
        if names.is_empty() { "none".to_owned() } else { names.join(", ") }
    }

    /// The first question for `step`, after which `down` members will have been stopped. In the
    /// drill, that is none for the split.
    pub fn prediction(&self, step: Step, down: usize) -> Option<&Question> {
        let is_split = step == Step::Drill && down == 0;
        let fits = |question: &&Question| {
            question.before == step
                && question.is_about_split() == is_split
                && question.down.is_none_or(|count| count == down)
        };
        self.predictions.iter().find(fits)
    }

    /// Where an exercise has `key`, such as `step.0.check`, or else the table that lacks it.
    pub fn locate_in_exercise(&self, exercise: &Exercise, key: &str) -> Location {
        self.locate(&self.exercise_file(exercise, files::EXERCISE), key)
    }

    /// Where the prediction with this index has `key`.
    pub fn locate_in_prediction(&self, index: usize, key: &str) -> Location {
        self.locate(PREDICTIONS, &format!("question.{index}.{key}"))
    }

    /// The path of one of an exercise's files, from the course's folder.
    pub fn exercise_file(&self, exercise: &Exercise, file: &str) -> String {
        let mut folders = self.files.exercise_folders().into_iter();
        let folder = folders.find(|folder| exercises::name_of(folder) == exercise.name);
        files::in_exercise(folder.unwrap_or(exercise.name), file)
    }

    fn locate(&self, path: &str, key: &str) -> Location {
        let file = TomlFile::parse(self.files, path);
        file.map_or_else(|error| error.location, |file| file.locate(key))
    }
}
