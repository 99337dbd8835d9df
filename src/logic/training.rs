//! Teaching material: lessons, checklists, the drill, and exercises.

pub mod change_lesson;
pub mod checklist;
pub mod consequence;
pub mod course;
pub mod drill;
pub mod exercise;
pub mod feedback;
pub mod handout;
pub mod lesson;
pub mod manual;
pub mod predictions;
