//! Moves an earlier attempt's broken programs and conflicting drop-ins aside.

use crate::logic::{
    script::{Script, ScriptBuilder, Step, Task, move_aside, task_name},
    steps::{NodeContext, preflight::remnants},
};

/// Without the user's consent, preflight refuses the drop-ins, and the programs stay.
pub(super) fn task(node: &NodeContext<'_>) -> Option<Task> {
    let mut paths = remnants::conflicting_drop_ins(node);
    if node.inputs.may_move_aside {
        paths.extend_from_slice(remnants::broken_programs(node));
    }
    if paths.is_empty() {
        return None;
    }

    let probe = Script::builder()
        .args(&paths)
        .line(r#"for path; do [ ! -e "$path" ] || { echo "$path is there"; exit 1; }; done"#);
    let renames = paths.iter().map(|path| move_aside::rename(path));
    let change = renames.fold(Script::builder().line("set -e"), ScriptBuilder::include);
    let change = change.line("systemctl daemon-reload");

    let title = "Move unusable programs and drop-ins aside";
    let name = task_name::REMNANTS_ASIDE;
    Some(Task::new(Step::Install, name, title, probe.build(), change.build()).with_resurvey())
}
