//! The rehearsal: stages a member's new files, and starts the target etcd with the new settings on
//! scratch data. Rejected settings are thus found before any member stops.

use std::time::Duration;

use super::restart_member;
use crate::{
    cluster::{Digest, etcd::variable},
    logic::{
        script::{
            Script, ScriptBuilder, Step, Task,
            layout::{self, STATE_DIR},
            task_name,
        },
        steps::{Assignment, NodeContext, configure::env_file, files::DURABLE, install::tarball},
        survey::{
            inspect::{self, EXCLUDED_FLAGS},
            settings,
        },
    },
};

/// Builds the rehearsal task. Returns `None` if a stopped member starts with its previous etcd and
/// settings.
pub(super) fn task(assignment: &Assignment, node: &NodeContext<'_>) -> Option<Task> {
    let NodeContext { facts, inputs, .. } = *node;
    if !assignment.kind.stages_files() && !env_file::lacks_settings(facts, inputs) {
        return None;
    }
    let text = script(assignment, node);

    // The stamp includes a checksum of the current settings file, so that the rehearsal runs again
    // if the user edits it.
    let digest = Digest::of(text.as_bytes());
    let stamp = format!("\"{} $(cksum 2>/dev/null <{})\"", digest.short(), layout::ENV_FILE);
    let probe = format!(
        "grep -qsx {stamp} {STATE_DIR}/new/rehearsed || {{ echo 'not rehearsed yet'; exit 1; }}\n"
    );

    let mut change = Script::builder()
        .include(&text)
        .include(DURABLE)
        .line(format!(r#"flush "$new" && echo {stamp} >"$new/rehearsed""#))
        .build();
    if text.contains(&node.files.key.placeholder()) {
        change = change.with_inline_file(node.files.key.clone());
    }
    let change = change.with_timeout(Duration::from_secs(90));

    let title = "Rehearse the start on scratch data";
    Some(Task::new(Step::Configure, task_name::REHEARSE, title, Script::new(probe), change))
}

/// The script that stages the files and starts etcd on scratch data.
fn script(assignment: &Assignment, node: &NodeContext<'_>) -> String {
    let as_flags = settings_as_flags(assignment, node);
    let skipped = as_flags.iter().map(|(flag, _)| flag.as_str()).chain(EXCLUDED_FLAGS);
    let skipped: String = skipped.map(|flag| format!("|{}", variable(flag))).collect();

    let prepare = Script::builder()
        .var("new", format!("{STATE_DIR}/new"))
        .var("skipped", format!("{}{skipped}", settings::MANAGED_PATTERN))
        .include(inspect::FATAL)
        .include(settings::READ_SETTINGS)
        .include(include_str!("rehearsal.sh"))
        .line("set -e")
        .line(r#"rm -rf "$new""#);
    restart_member::staged_files(assignment, node)
        .into_iter()
        .map(|(_, script)| script)
        .fold(prepare, ScriptBuilder::include)
        .line("set +e")
        .line(format!(
            r#"read_settings "$new{}" | grep -vE "^($skipped)=" | rehearse {} {} || exit 1"#,
            layout::ENV_FILE,
            tarball::executable(node),
            inspect::flags(as_flags.into_iter()),
        ))
        .into()
}

/// The file's settings that the rehearsal passes as flags. etcd rejects an unknown flag, but
/// ignores an unknown variable.
fn settings_as_flags<'a>(
    assignment: &Assignment,
    node: &NodeContext<'a>,
) -> Vec<(&'a String, &'a String)> {
    let NodeContext { facts, inputs, .. } = *node;

    // An older etcd, which is upgraded later, need not know the file's settings yet. A new member
    // gets the same settings as its peers, even ignored ones.
    let is_final = inputs.etcd.version.is_none_or(|wanted| node.release() == Some(wanted));
    if !is_final || assignment.kind.joins() {
        return Vec::new();
    }

    let as_flags = inputs.etcd.settings.iter().filter(|(flag, value)| {
        let is_ignored = facts.queries.inspection.rejected.contains_key(*flag)
            && env_file::value(facts, &variable(flag)) == Some(value);
        !is_ignored && !EXCLUDED_FLAGS.contains(&flag.as_str())
    });
    as_flags.collect()
}
