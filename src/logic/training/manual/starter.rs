//! The files that quorate puts into a student's home directory. It never overwrites one.

use super::{ShellUser, early_start};
use crate::{
    cluster::Digest,
    event::Step,
    logic::{
        script::{Script, ScriptBuilder, Task, here_doc, layout::ENV_FILE, task_name},
        steps::{NodeContext, configure::env_file},
        survey::settings::READ_SETTINGS,
    },
};

/// The lab's name for the settings file before it is moved into place.
const SETTINGS: &str = "etcd.default";
/// Explains the blanks. It leaves out their underscores, so that filling them in keeps it intact.
const LEGEND: &str = "\
# NAME:  this member's name, as in the list ETCD_INITIAL_CLUSTER.
# IP:    this machine's address, which follows its name in that list.
# STATE: new if all members start together, existing to join a cluster.
";

/// Sets `$starter` to the path of the starter file, `$sha256` to the digest of `version`, and
/// `$stamp` to the file that records the digest of the version that was last supplied.
fn variables(name: &str, version: &str, user: ShellUser<'_>) -> ScriptBuilder {
    user.home()
        .var("name", name)
        .var("sha256", Digest::of(version.as_bytes()))
        .line("starter=$home/$name stamp=$home/.$name.sha256")
}

/// Starts a probe that passes if `task` is done.
fn unless_done(task: &Task) -> ScriptBuilder {
    Script::builder().subshell(&task.probe.text, ">/dev/null 2>&1 && exit 0")
}

fn supply(
    task: &Task,
    name: &str,
    content: &str,
    variables: ScriptBuilder,
    probe: ScriptBuilder,
) -> Task {
    let probe = probe.line(r#"[ -e "$starter" ] && grep -qsx "$sha256" "$stamp""#);
    let change = variables
        .line("set -e")
        .include(include_str!("supply.sh"))
        .line(format!(r#"create 022 "$starter" {}"#, here_doc(content)));
    let id = format!("{}{}", task.id.name, task_name::STARTER_SUFFIX);
    let title = format!("Put {name} into your home directory");
    Task::new(task.id.step, &id, &title, probe.build(), change.build())
}

/// Puts a file for `task` where the user's shell opens. The user's edits stay.
pub(super) fn file(task: &Task, name: &str, content: &str, user: ShellUser<'_>) -> Task {
    let variables = variables(name, content, user);
    supply(task, name, content, variables.clone(), unless_done(task).include(variables))
}

/// Splits the settings task in three: quorate supplies the file with blanks, the user fills them
/// in, and the user moves the file into place.
pub(super) fn settings(task: Task, node: &NodeContext<'_>, user: ShellUser<'_>) -> Vec<Task> {
    let content = with_names(env_file::content(node), node);
    let name = node.member.name.as_str();
    let address = node.member.address.to_string();
    let is_new = content.contains(r#"ETCD_INITIAL_CLUSTER_STATE="new""#);
    let state = if is_new { "new" } else { "existing" };

    let starter = with_blanks(&content, &address);
    // Each join gets a new ID, and so a new starter file.
    let listed = node.inputs.existing.iter().flat_map(|existing| existing.members.iter().flatten());
    let version = listed.fold(starter.clone(), |text, entry| text + &entry.id.to_string());
    let variables = variables(SETTINGS, &version, user);

    let prelude = |task: &Task| {
        unless_done(task)
            .include(variables.clone())
            .flag("joins", node.inputs.assignment.is_some())
            .var("target", ENV_FILE)
            .include(READ_SETTINGS)
            .include(include_str!("settings_file.sh"))
    };
    let is_supplied = prelude(&task).line(r#"[ "$file" = "$starter" ] || exit 0"#);
    let fill = format!(r#"sed -i "s/__NAME__/{name}/; s/__IP__/{address}/; s/__STATE__/{state}/""#);
    let explanation = format!(
        "Replace __NAME__ with {name}, __IP__ with {address}, and __STATE__ with {state}. \
         Only the name and the address differ between members."
    );
    let is_filled = prelude(&task)
        .include(user.tags())
        .var("note", explanation)
        .include(include_str!("probe_blanks.sh"));
    let is_right = prelude(&early_start::with_first_settings(task.clone(), node))
        .include(user.tags())
        .include(with_names(early_start::compare_function(node).into(), node))
        .include(include_str!("probe_settings.sh"));

    let title = "Fill in the blanks";
    let change = Script::new(format!("{fill} {SETTINGS}\n"));
    vec![
        supply(&task, SETTINGS, &format!("{LEGEND}{starter}"), variables, is_supplied),
        Task::new(Step::Configure, task_name::BLANKS, title, is_filled.build(), change)
            .with_command(format!("nano {SETTINGS}")),
        Task { probe: is_right.build(), ..task }
            .with_command(format!("{}mv {SETTINGS} {ENV_FILE}", user.sudo())),
    ]
}

/// Replaces the member's name, its `address` and the cluster state with the blanks in [`LEGEND`].
fn with_blanks(content: &str, address: &str) -> String {
    let with_blank = |line: &str| match line.split_once('=') {
        Some((key @ "ETCD_NAME", _)) => format!("{key}=\"__NAME__\"\n"),
        Some((key @ "ETCD_INITIAL_CLUSTER_STATE", _)) => format!("{key}=\"__STATE__\"\n"),
        Some((key, _)) if key.ends_with("_URLS") => line.replace(address, "__IP__") + "\n",
        _ => format!("{line}\n"),
    };
    content.lines().map(with_blank).collect()
}

/// Replaces member IDs in `text` with names. For a join, quorate lists the other members by ID, but
/// the user sees their names in the output of `member add`.
fn with_names(text: String, node: &NodeContext<'_>) -> String {
    let listed = node.inputs.existing.iter().flat_map(|existing| existing.members.iter().flatten());
    listed.fold(text, |text, entry| {
        let mut members = node.cluster.members.iter();
        match members.find(|member| entry.peer_urls.contains(&member.address.peer_url())) {
            Some(member) => text.replace(&format!("{}=", entry.id), &format!("{}=", member.name)),
            None => text,
        }
    })
}
