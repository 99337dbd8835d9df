//! The lessons for changes that leave the member list as it is.

use super::lesson::{Block, Lesson, for_change};
use crate::logic::plan::ChangeKind;

const UPGRADE: &str = include_str!("../../../assets/lessons/upgrade.md");
const ANY_CHANGE: &str = include_str!("../../../assets/lessons/any-change.md");

/// Explains the move to TLS as a whole.
pub fn tls_move_lesson() -> Lesson<'static> {
    change_lesson(ChangeKind::MoveToTls)
}

/// Builds a short lesson for a change that no full lesson covers. Its Markdown file has only a
/// title and paragraphs.
pub fn change_lesson(kind: ChangeKind) -> Lesson<'static> {
    let text = if kind == ChangeKind::Upgrade { UPGRADE } else { ANY_CHANGE };
    let mut paragraphs = text.split("\n\n").map(str::trim);
    Lesson {
        title: paragraphs.next().unwrap_or_default().trim_start_matches("# "),
        purpose: for_change(kind),
        background: paragraphs.map(Block::Text).collect(),
        ..Lesson::default()
    }
}
