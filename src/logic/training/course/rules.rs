//! What the exercises and predictions of a course must have, beyond their files' syntax.

use itertools::Itertools;

use super::{
    Course, CourseError,
    files::{EXERCISE, MANIFEST, PREDICTIONS, SETUP},
    source::TomlFile,
    texts,
};
use crate::logic::{
    script::Step,
    training::{
        exercise::Exercise,
        predictions::{Question, Source, Watch},
    },
};

/// The number of machines in a course that does not name them.
const DEFAULT_MACHINES: usize = 5;

pub(super) fn check(course: &Course) -> Result<(), CourseError> {
    texts::check(&TomlFile::parse(course.files, MANIFEST)?, texts::Kind::Manifest, course)?;
    for (index, exercise) in course.exercises.iter().enumerate() {
        let path = course.exercise_file(exercise, EXERCISE);
        let file = TomlFile::parse(course.files, &path)?;
        texts::check(&file, texts::Kind::Exercise, course)?;
        let mut earlier = course.exercises.iter().take(index);
        if let Some(first) = earlier.find(|other| other.title == exercise.title) {
            let problem = format!("the exercise {} has this title too; change one", first.name);
            return Err(file.error("title", problem));
        }
        check_kind(&file, exercise, course)?;
        check_steps(&file, exercise)?;
    }

    let file = TomlFile::parse(course.files, PREDICTIONS)?;
    texts::check(&file, texts::Kind::Predictions, course)?;
    for (index, question) in course.predictions.iter().enumerate() {
        let earlier = course.predictions.get(..index).unwrap_or_default();
        if let Some((key, problem)) = prediction_problem(question, earlier) {
            return Err(file.error(&format!("question.{index}.{key}"), problem));
        }
    }
    Ok(())
}

fn check_kind(
    file: &TomlFile<'_>,
    exercise: &Exercise,
    course: &Course,
) -> Result<(), CourseError> {
    let machines =
        if course.machines.is_empty() { DEFAULT_MACHINES } else { course.machines.len() };
    if exercise.is_fault() && exercise.setup.trim().is_empty() {
        return Err(file.error("fault", format!("a fault needs a {SETUP} that causes it")));
    }
    if exercise.harmless && !exercise.is_tutorial() {
        let problem = "a fault or an exam takes members down; remove `harmless`";
        return Err(file.error("harmless", problem));
    }

    let node_count = exercise.node_count();
    if exercise.is_fault() && node_count != usize::MAX && !(1..=machines).contains(&node_count) {
        return Err(file.error("fault.members", format!("choose from 1 to {machines} members")));
    }
    if exercise.is_exam() && exercise.is_fault() {
        return Err(file.error("exam", "an exercise is a fault or an exam; remove one table"));
    }
    if exercise.is_exam() && !(1..=machines).contains(&node_count) {
        return Err(file.error("exam.members", format!("choose from 1 to {machines} members")));
    }
    Ok(())
}

fn check_steps(file: &TomlFile<'_>, exercise: &Exercise) -> Result<(), CourseError> {
    if exercise.steps.is_empty() {
        return Err(file.error("step", "there are no steps; add a [[step]]"));
    }
    let is_tutorial = exercise.is_tutorial();
    for (index, step) in exercise.steps.iter().enumerate() {
        let problem = if is_tutorial && step.text.is_empty() {
            "this step has no `text`; in a tutorial, it tells the student what to do"
        } else if is_tutorial && step.hint.is_empty() {
            "this step has no `hint`; in a tutorial, it tells the student how to do it"
        } else if is_tutorial && step.command.is_none() {
            "this step has no `command`; add its solution"
        } else if exercise.is_fault() && step.command.is_none() && exercise.repair().is_none() {
            "this step has no `command`; add its solution, or a `repair` to [fault]"
        } else {
            continue;
        };
        return Err(file.error(&format!("step.{index}"), problem));
    }
    Ok(())
}

/// The key that is wrong, and why.
type Problem = (&'static str, &'static str);

fn prediction_problem(question: &Question, earlier: &[Question]) -> Option<Problem> {
    timing_problem(question, earlier)
        .or_else(|| answers_problem(question))
        .or_else(|| source_problem(question))
}

/// Why the question would never be asked.
fn timing_problem(question: &Question, earlier: &[Question]) -> Option<Problem> {
    let is_drill = question.before == Step::Drill;
    let is_setup_step =
        question.before != Step::Preflight && Step::BOOTSTRAP.contains(&question.before);
    if !is_drill && !is_setup_step {
        return Some((
            "before",
            "nothing is asked there; choose from certificates, install, configure, start, verify, drill",
        ));
    }

    if !is_drill && question.down.is_some() {
        return Some(("down", "only a question of the drill has `down`; remove it"));
    }
    if question.is_about_split() && question.down.is_some() {
        return Some(("down", "a split takes no member down; remove `down`"));
    }
    if question.down == Some(0) {
        return Some(("down", "a stop takes at least one member down; write 1 or more"));
    }

    let is_hidden = earlier.iter().any(|first| {
        first.before == question.before
            && first.is_about_split() == question.is_about_split()
            && first.down.is_none_or(|down| Some(down) == question.down)
    });
    is_hidden.then_some((
        "before",
        "an earlier question is always asked in place of this one; remove one",
    ))
}

fn answers_problem(question: &Question) -> Option<Problem> {
    if !(2..=3).contains(&question.answers.len()) {
        Some(("answers", "list two or three answers"))
    } else if !question.answers.iter().all_unique() {
        Some(("answers", "an answer is in the list twice; remove one"))
    } else {
        None
    }
}

fn source_problem(question: &Question) -> Option<Problem> {
    let is_drill = question.before == Step::Drill;
    Some(match &question.source {
        Source::Script(_) | Source::Watch(Watch::FirstMember | Watch::TestValue) if is_drill => (
            "source",
            "a question of the drill needs source.watch = \"writes\", \"instant-takeover\" or \"old-leader-write\"",
        ),
        Source::Watch(Watch::Writes | Watch::InstantTakeover | Watch::OldLeaderWrite)
            if !is_drill =>
        {
            ("source", "this watch answers only a question of the drill; use source.script")
        }
        Source::Watch(Watch::FirstMember) if question.before != Step::Start => {
            ("source", "\"first-member\" answers only a question before start; use source.script")
        }
        Source::Watch(Watch::TestValue) if question.before != Step::Verify => {
            ("source", "\"test-value\" answers only a question before verify; use source.script")
        }
        Source::Watch(_) if question.answers != ["yes", "no"] => {
            ("answers", "with source.watch, the answers are [\"yes\", \"no\"]")
        }
        _ => return None,
    })
}
