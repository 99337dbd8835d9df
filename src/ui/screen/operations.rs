//! The operations that menus offer, and their labels.

use super::Context;
use crate::logic::{
    script::quote,
    steps::{Operation, OperationKind, request::Defragment},
};

pub(crate) const COMPACT: Operation = Operation::Defragment(Defragment::Compact);

/// The operations under *Make changes*, in menu order.
pub fn menu(cx: &Context) -> Vec<Operation> {
    let restart = Operation::Restart { before_ms: cx.timestamp().as_millisecond() };
    let replace = cx.selected().map(|node| Operation::Replace(node.plan.name.clone()));
    let defragment = Operation::Defragment(Defragment::KeepHistory);
    [Operation::Apply, restart].into_iter().chain(replace).chain([defragment, COMPACT]).collect()
}

/// The title, and the operation's purpose or cost.
pub fn label(operation: &Operation) -> (String, &'static str) {
    let (title, description) = match operation {
        Operation::Apply => ("Apply the cluster file", "after you have edited cluster.toml"),
        Operation::Restart { .. } => ("Restart all members", "one at a time; writes continue"),
        Operation::Replace(node) => {
            return (format!("Replace {node}"), "once its new machine is up");
        }
        Operation::Recover => {
            ("Continue with the newest data", "what only the lost members had is gone")
        }
        Operation::Restore(_) => ("Restore a backup", "later writes are lost"),
        Operation::Defragment(Defragment::KeepHistory) => {
            ("Defragment", "frees unused space, one member at a time")
        }
        Operation::Defragment(Defragment::Compact) => {
            ("Compact and defragment", "discards old revisions to free space")
        }
        Operation::EnableTls => ("Move to TLS", "keeps all data; shows the plan first"),
        Operation::Reset { .. } => ("Reset the cluster", "confirm by typing the cluster's name"),
    };
    (title.to_owned(), description)
}

/// `quorate practice` and `verb`, if the run is on practice machines.
pub(crate) fn lab_command(cx: &Context, verb: &str) -> Option<String> {
    let dir =
        cx.practice_dir.as_ref().map(|dir| format!(" --dir {}", quote(&dir.to_string_lossy())));
    (cx.mode == super::RunMode::Practice)
        .then(|| format!("quorate practice{verb}{}", dir.unwrap_or_default()))
}

/// The command line that repeats this run's operation. A lab has one command for all else.
pub fn command(cx: &Context) -> String {
    let operation = &cx.request.operation;
    let kind = cx.run.operation_kind();
    if kind == OperationKind::Apply
        && let Some(command) = lab_command(cx, "")
    {
        return command;
    }

    let mut words = vec!["quorate".to_owned(), kind.subcommand().to_owned()];
    words.extend(operand(kind, operation));
    words.push(cx.cluster_arg());
    if *operation == COMPACT {
        words.push("--compact".to_owned());
    }
    if matches!(kind, OperationKind::Restore | OperationKind::Recover) {
        words.extend(cx.request.consents.gone.iter().map(|name| format!("--gone {name}")));
    }
    words.join(" ")
}

/// The file or node that the subcommand takes. A replay does not have the run's request, so it
/// shows a placeholder.
fn operand(kind: OperationKind, operation: &Operation) -> Option<String> {
    match kind {
        OperationKind::Restore => {
            let file = operation.snapshot().map(|snapshot| snapshot.file.path.to_string_lossy());
            Some(file.map_or("FILE".into(), |file| quote(&file).into_owned()))
        }
        OperationKind::Replace => {
            Some(operation.replaced().map_or("NODE".into(), ToString::to_string))
        }
        _ => None,
    }
}
