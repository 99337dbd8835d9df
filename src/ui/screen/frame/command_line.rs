//! The commands that continue a run from a shell.

use crate::{
    logic::{
        script::quote,
        steps::{Operation, OperationKind, request::Defragment},
    },
    runtime::practice,
    ui::screen::frame::{Context, RunMode},
};

/// `quorate practice` and `subcommand`, with `--dir` if the machines need it.
pub(crate) fn practice_command(cx: &Context, subcommand: Option<&str>) -> String {
    practice::command_line(subcommand, cx.computer.practice_dir.as_deref())
}

/// The [`practice_command`], if the run is on practice machines.
pub(crate) fn lab_command(cx: &Context, subcommand: Option<&str>) -> Option<String> {
    (cx.mode == RunMode::Practice).then(|| practice_command(cx, subcommand))
}

/// The command line that repeats this run's operation. A lab has one command for all else.
pub fn to_continue(cx: &Context) -> String {
    let operation = &cx.inputs.request.operation;
    let kind = cx.run.operation_kind();
    if kind == OperationKind::Apply
        && let Some(command) = lab_command(cx, None)
    {
        return command;
    }

    let mut words = vec!["quorate".to_owned(), kind.subcommand().to_owned()];
    words.extend(operand(kind, operation));
    words.push(cx.cluster_arg());
    if *operation == Operation::Defragment(Defragment::Compact) {
        words.push("--compact".to_owned());
    }
    if matches!(kind, OperationKind::Restore | OperationKind::Recover) {
        words.extend(cx.inputs.request.consents.gone.iter().map(|name| format!("--gone {name}")));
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
