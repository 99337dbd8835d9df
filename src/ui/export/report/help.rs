//! The report's section on the help that was used: hints, and commands that quorate has typed.

use super::super::{
    markdown::{escape_markdown, row, table_header},
    run_record::RunRecord,
};
use crate::logic::{
    record::Hint,
    run_view::lab_work::{Help, HelpUse},
};

/// Each use of help in a step, as a row's cells. The table of exercises has their help.
pub(super) fn uses(records: &[RunRecord<'_>]) -> Vec<[String; 3]> {
    let mut rows = Vec::new();
    for record in records {
        for HelpUse { node, task: id, help } in record.state.help_uses() {
            let task = record.tasks.iter().find(|task| task.id == *id);
            let task = task.map_or_else(|| id.to_string(), |task| task.title.clone());
            let help = match help {
                Help::Hint(Hint::Hint) => "a hint",
                Help::Hint(Hint::Line) => "the full command",
                Help::Hint(Hint::Done) => "done by quorate",
                Help::Revealed => "asked for the command",
                Help::Typed => "typed with F3",
            };
            rows.push([node.as_str(), &task, help].map(escape_markdown));
        }
    }
    rows
}

/// One row for each node and kind of help. Renders nothing if there was none.
pub(super) fn render(uses: Vec<[String; 3]>) -> String {
    let mut groups: Vec<([String; 2], Vec<String>)> = Vec::new();
    for [node, task, help] in uses {
        let key = [node, help];
        match groups.iter_mut().find(|(other, _)| *other == key) {
            Some((_, tasks)) if tasks.contains(&task) => {}
            Some((_, tasks)) => tasks.push(task),
            None => groups.push((key, vec![task])),
        }
    }
    let cells = groups.into_iter().map(|([node, help], tasks)| [node, tasks.join("; "), help]);
    let rows: String = cells.map(row).collect();
    if rows.is_empty() {
        return rows;
    }
    format!("## Help used\n\n{}{rows}\n", table_header(&["node", "tasks", "help"]))
}
