//! The report's section on the help that was used: hints, and commands that quorate has typed.

use super::super::{
    markdown::{escape_markdown, row, table_header},
    run_record::RunRecord,
};
use crate::{
    cluster::MemberName,
    event::{Hint, Step, TaskId, words::count},
    runtime::history::{exercises, runs::Run},
};

/// Each use of help in a step, as a row's cells. The table of exercises has their help.
pub(super) fn uses(records: &[RunRecord]) -> Vec<[String; 3]> {
    let mut rows = Vec::new();
    for record in records {
        let cells = |node: &MemberName, id: &TaskId, help: &str| {
            let task = record.tasks.iter().find(|task| task.id == *id);
            let task = task.map_or_else(|| id.to_string(), |task| task.title.clone());
            [node.as_str(), &task, help].map(escape_markdown)
        };
        for node in &record.state.nodes {
            for (id, hint) in node.hints.iter().filter(|(id, _)| id.step != Step::Drill) {
                let help = match hint {
                    Hint::Hint => "a hint",
                    Hint::Line => "the full command",
                    Hint::Done => "done by quorate",
                };
                rows.push(cells(&node.plan.name, id, help));
            }
        }
        let typed = record.state.typed_commands.iter();
        rows.extend(
            typed.filter_map(|(node, id)| Some(cells(node, id.as_ref()?, "typed with F3"))),
        );
    }
    rows
}

/// `3 times, and hints in 1 exercise`; `None` without any help.
pub(super) fn summary(runs: &[Run], uses: usize) -> Option<String> {
    let exercises =
        exercises::list(runs).iter().filter(|exercise| exercise.help_summary().is_some()).count();
    let uses = (uses > 0).then(|| count(uses, "time"));
    let exercises = (exercises > 0).then(|| format!("hints in {}", count(exercises, "exercise")));
    let parts: Vec<_> = uses.into_iter().chain(exercises).collect();
    (!parts.is_empty()).then(|| parts.join(", and "))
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
