//! The course that a lab follows: the one that `--course` named last, or else the one that its
//! practice machines were built for, or else the built-in one. On other machines, a lab without a
//! course requires only the handout.

pub mod folder;
pub mod trial;

use std::{
    collections::BTreeMap,
    io,
    path::{Path, PathBuf},
    sync::{Mutex, PoisonError},
};

use super::{
    Exit, FailedTo, Result, cluster_file::LoadedCluster, machines::lab_dir, user_files::parse_path,
};
use crate::{
    cluster::ClusterName,
    logic::training::course::{Course, CourseError},
    runtime::{
        history::{
            lab_record::{self, CourseChoice},
            last::last_run,
        },
        practice::{self, CourseOptions},
    },
};

/// The argument of `--course` that returns to the built-in course.
const BUILT_IN: &str = "built-in";

#[derive(Debug, thiserror::Error)]
pub(crate) enum CourseRequestError {
    #[error("{}", folder::describe(folder, error))]
    Mistake { folder: PathBuf, error: CourseError },
    #[error("no course folder {}; `quorate course new FOLDER` writes one", .0.display())]
    NoFolder(PathBuf),
    #[error("{} is a file; name the course's folder, and unpack it first if it is an archive", .0.display())]
    NotAFolder(PathBuf),
    #[error("{} is an etcd snapshot, not a course's folder", .0.display())]
    Snapshot(PathBuf),
    #[error("failed to open the course {}: {error}", folder.display())]
    Unreadable { folder: PathBuf, error: io::Error },
    #[error(
        "this lab follows the course in {}, which is gone; name its new place with --course FOLDER, \
         or use --course {BUILT_IN}",
        .0.display()
    )]
    Gone(PathBuf),
    #[error(
        "{0} is a live cluster, and a course runs its scripts as root; use practice machines, or a \
         cluster file with used_for = \"lab\" or disposable = true"
    )]
    LiveCluster(ClusterName),
    #[error("{} already exists; name a new folder", .0.display())]
    Exists(PathBuf),
    #[error("no exercise is named {name:?}; the course has {known}")]
    NoSuchExercise { name: String, known: String },
    #[error("{} has other machines or files, and the test deletes its folder; choose another --dir", .0.display())]
    DirInUse(PathBuf),
    #[error("another test is using {}; wait for it, or choose another --dir and --subnet", .0.display())]
    TestRunning(PathBuf),
}

impl CourseRequestError {
    pub(super) fn exit(&self) -> Exit {
        if matches!(self, Self::TestRunning(_)) { Exit::Refused } else { Exit::Usage }
    }
}

/// The course that `--course` names.
#[derive(Clone, Debug)]
pub(crate) struct ChosenCourse {
    pub course: &'static Course,
    choice: CourseChoice,
}

impl ChosenCourse {
    pub(crate) fn open(argument: &str) -> Result<Self> {
        if argument == BUILT_IN {
            return Ok(Self { course: Course::built_in(), choice: CourseChoice::BuiltIn });
        }
        let folder = folder::resolve(&parse_path(argument))?;
        Ok(Self { course: load(&folder)?, choice: CourseChoice::Folder(folder) })
    }

    /// `None` for the built-in course.
    pub(crate) fn folder(&self) -> Option<&Path> {
        match &self.choice {
            CourseChoice::BuiltIn => None,
            CourseChoice::Folder(folder) => Some(folder),
        }
    }

    pub(crate) fn for_new_machines(&self) -> Option<CourseOptions> {
        Some(CourseOptions {
            folder: self.folder()?.to_owned(),
            names: self.course.machines.clone(),
        })
    }

    /// Makes it the lab's course from now on.
    pub(crate) fn assign_to(&self, loaded: &LoadedCluster) -> Result<()> {
        if !loaded.practice && !loaded.cluster.disposable && !loaded.cluster.purpose.is_lab() {
            return Err(CourseRequestError::LiveCluster(loaded.cluster.name.clone()).into());
        }
        lab_record::update(&loaded.lab_key(), |record| record.course = Some(self.choice.clone()))
            .failed_to("remember the course")
    }

    /// A clause for the user, if practice machines are older than the course's names for them.
    pub(crate) fn names_note(&self, loaded: &LoadedCluster) -> Option<&'static str> {
        let names = &self.course.machines;
        let first = loaded.cluster.members.first()?;
        (loaded.practice && names.first().is_some_and(|name| *name != first.name))
            .then_some("the existing machines keep their names; only new ones get the course's")
    }
}

/// The course of a lab.
pub(crate) fn of(loaded: &LoadedCluster) -> Result<&'static Course> {
    let built_for = || lab_dir(loaded).and_then(practice::course_folder).map(CourseChoice::Folder);
    match lab_record::read(&loaded.lab_key()).course.or_else(built_for) {
        None if !loaded.practice && !has_begun_built_in(loaded) => Ok(Course::handout()),
        None | Some(CourseChoice::BuiltIn) => Ok(Course::built_in()),
        Some(CourseChoice::Folder(folder)) => load(&folder),
    }
}

/// Up to version 0.6, the built-in course was the default on all machines. A lab that has begun
/// with it keeps it until a reset.
fn has_begun_built_in(loaded: &LoadedCluster) -> bool {
    let Some(run) = last_run(&loaded.cluster.name) else { return false };
    let Some((started, course)) = run.started.as_ref().zip(run.course.as_ref()) else {
        return false;
    };

    let is_member = |address| loaded.cluster.members.iter().any(|member| member.address == address);
    started.members.iter().any(|member| is_member(member.address))
        && !run.has_reset_cluster()
        && course.title == Course::built_in().syllabus.title
}

/// Reads each folder once, so that a course does not change during a visit.
fn load(folder: &Path) -> Result<&'static Course> {
    static LOADED: Mutex<BTreeMap<PathBuf, &'static Course>> = Mutex::new(BTreeMap::new());
    let mut loaded = LOADED.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(course) = loaded.get(folder) {
        return Ok(course);
    }
    if matches!(folder.try_exists(), Ok(false)) {
        return Err(CourseRequestError::Gone(folder.to_owned()).into());
    }
    let course = folder::read(folder).and_then(Course::parse);
    let course =
        course.map_err(|error| CourseRequestError::Mistake { folder: folder.to_owned(), error })?;
    loaded.insert(folder.to_owned(), course);
    Ok(course)
}
