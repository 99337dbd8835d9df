//! Teaching material: lessons, checklists, the drill, and faults to repair.

pub mod checklist;
pub mod drill;
pub mod faults;
pub mod lesson;
