//! The answers of a class as one Markdown file, question by question.

use std::{collections::BTreeMap, fmt::Write};

use super::{Row, clean};
use crate::{base::sanitize, ui::export::markdown::escape_markdown};

/// Each answer is an indented block, so that nothing in it counts as Markdown.
pub fn answer_sheet(rows: &[Row]) -> String {
    let mut questions: BTreeMap<_, String> = BTreeMap::new();
    for row in rows {
        let name = escape_markdown(row.student.as_deref().unwrap_or(&row.file));
        for answer in &row.answers {
            let order = (answer.question.is_none(), answer.question.as_ref());
            let section = questions.entry(order).or_default();
            let _ = writeln!(section, "\n### {name}\n");
            for line in sanitize::text(answer.text.trim()).lines() {
                let _ = writeln!(section, "{}", format!("    {line}").trim_end());
            }
        }
    }
    let mut out = "# Answers\n".to_owned();
    for ((_, question), answers) in questions {
        let title = question.map_or_else(
            || "Without the form".to_owned(),
            |(number, text)| format!("{number}. {}", escape_markdown(&clean(text))),
        );
        let _ = write!(out, "\n## {title}\n{answers}");
    }
    out
}
