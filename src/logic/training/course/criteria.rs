//! The digest of what a course requires and checks. Rewording an explanation does not change it.
//!
//! Reports are marked with it, so it must stay the same for the same files.

use serde_json::{Value, json};

use super::Course;
use crate::{
    cluster::Digest,
    logic::training::{
        exercise::{Exercise, Repair},
        predictions::{Question, Source, Watch},
    },
};

pub(super) fn digest(course: &Course) -> Digest {
    let required = &course.syllabus.required;
    let mut names: Vec<_> = required.exercises.iter().map(|exercise| &exercise.name).collect();
    names.sort_unstable();
    let required = json!([required.by_hand, required.predictions, names, required.questions]);

    let mut exercises: Vec<_> = course.exercises.iter().collect();
    exercises.sort_by_key(|exercise| exercise.name);
    let exercises: Vec<_> = exercises.into_iter().map(of_exercise).collect();
    let predictions: Vec<_> = course.predictions.iter().map(of_prediction).collect();

    // Nothing checks an answer, so a question's text is the requirement.
    let questions = course.syllabus.questions.iter();
    let questions: Vec<_> = questions.map(|asked| json!([asked.step, asked.text])).collect();

    Digest::of(json!([required, exercises, predictions, questions]).to_string().as_bytes())
}

fn of_exercise(exercise: &Exercise) -> Value {
    let steps = exercise.steps.iter();
    let checks: Vec<_> = steps.map(|step| json!([step.check, step.once, step.any_node])).collect();
    let hits_all_nodes = exercise.repair() == Some(Repair::Restore);
    let nodes = if hits_all_nodes { None } else { Some(exercise.node_count()) };
    json!([exercise.name, exercise.is_fault(), exercise.is_exam(), nodes, exercise.setup, checks])
}

fn of_prediction(question: &Question) -> Value {
    let source = match &question.source {
        Source::Script(script) => script.as_str(),
        Source::Watch(Watch::FirstMember) => "first-member",
        Source::Watch(Watch::InstantTakeover) => "instant-takeover",
        Source::Watch(Watch::OldLeaderWrite) => "old-leader-write",
        Source::Watch(Watch::TestValue) => "test-value",
        Source::Watch(Watch::Writes) => "writes",
    };
    json!([question.before, question.down, question.answers, source])
}
