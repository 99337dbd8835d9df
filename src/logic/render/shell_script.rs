//! `plan --as sh`: exports the setup as one shell script that needs only `ssh`.
//!
//! The script runs the same tasks as the engine. It contains no keys: each is read from its file at
//! run time and inserted at its placeholder. Passwords and the command in `after` are read from the
//! cluster's folder.

mod preflight;
#[cfg(test)]
mod tests;
mod verify;

use std::{collections::BTreeMap, path::Path, sync::Arc};

use itertools::Itertools;

use super::{plan_text::Basis, secret_settings};
use crate::{
    cluster::{Cluster, Identity, Member, MemberName, backup::Backups, url_login::LOGIN_FILE},
    logic::{
        script::{
            Script, ScriptBuilder, Step, Task, Upload, fill, here_doc, quote, task_name,
            unlogged_sudo,
        },
        steps::{NodeContext, NodeFiles, SurveyedNode, setup_tasks},
    },
};

const WORKSTATION: &str = include_str!("shell_script/workstation.sh");
const FRAME: &str =
    concat!(include_str!("../script/clean_environment.sh"), include_str!("shell_script/frame.sh"));
const RUN_STEPS: &str = include_str!("shell_script/run.sh");

/// Renders the script that sets up the cluster in `file`, which may have a `jump` host.
///
/// Members without files or facts are skipped. The script reads each key from
/// [`crate::logic::script::LocalFile::path`] at run time, so the paths should be absolute. A key's
/// size and digest must include a final newline, because it is sent in a here-document.
pub fn as_sh(
    file: &Path,
    jump: Option<&str>,
    cluster: &Cluster,
    node_files: &BTreeMap<MemberName, NodeFiles>,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    basis: Basis,
) -> String {
    // Assume the worst about apt and dpkg, so that the script includes the tasks that repair them.
    // Their probes decide at run time whether they are needed.
    let mut surveys = surveys.clone();
    for node in surveys.values_mut() {
        node.facts.lists_have_etcd = false;
        node.facts.dpkg_broken = !node.facts.obstacles.lacks_apt;
        node.inputs.etcd = Arc::new(secret_settings::with_placeholders(&node.inputs.etcd));
    }
    let nodes: Vec<_> = NodeContext::all(cluster, node_files, &surveys).collect();
    let names: Vec<_> = nodes.iter().map(|node| node.member.name.as_str()).collect();

    let starts_first =
        |name: &&str| cluster.asked_first().is_some_and(|m| m.name.as_str() == *name);
    let (first, others): (Vec<_>, Vec<_>) = names.iter().copied().partition(starts_first);
    Script::builder()
        .include(preamble(cluster, jump, basis, &names))
        .include(login_function(file, &nodes).unwrap_or_default())
        .include(after_function(file, &cluster.backup).unwrap_or_default())
        .include(secrets_function(file, &nodes).unwrap_or_default())
        .include(step_functions(cluster, &nodes))
        .var("first", first.join(" "))
        .var("others", others.join(" "))
        .var("verifier", names.first().copied().unwrap_or_default())
        .include(RUN_STEPS)
        .into()
}

/// Defines the shell function `mirror_login`, if the mirror has a login.
fn login_function(file: &Path, nodes: &[NodeContext<'_>]) -> Option<ScriptBuilder> {
    let mirror = nodes.first()?.files.etcd.source.mirror().filter(|url| url.login.is_some())?;
    let (scheme, address) = mirror.public.split_once("://")?;
    let variables = Script::builder()
        .var("cluster_file", file.display())
        .var("login_file", file.with_file_name(LOGIN_FILE).display())
        .var("scheme", scheme)
        .var("mirror", address);
    Some(variables.include(include_str!("shell_script/mirror_login.sh")))
}

/// Defines the shell function `after_command`, if the schedule has such a command.
fn after_function(file: &Path, backup: &Backups) -> Option<ScriptBuilder> {
    let command = backup.after()?;
    let variables = Script::builder()
        .var("after_source", backup.after_file.as_deref().unwrap_or(file).display())
        .flag("is_after_file", backup.after_file.is_some())
        .var("after_sha256", command.digest());
    Some(variables.include(include_str!("shell_script/after_command.sh")))
}

/// Defines the shell function `with_secrets` as the filter of all scripts, if a setting has a secret.
fn secrets_function(file: &Path, nodes: &[NodeContext<'_>]) -> Option<ScriptBuilder> {
    let flags = nodes.first()?.files.etcd.secret_flags().join(" ");
    let variables =
        Script::builder().var("cluster_file", file.display()).var("secret_flags", &flags);
    (!flags.is_empty()).then(|| variables.include(include_str!("shell_script/with_secrets.sh")))
}

/// Defines one shell function for each step, which prints that step's script for a node.
fn step_functions(cluster: &Cluster, nodes: &[NodeContext<'_>]) -> String {
    let for_all = |name: &str, text: &dyn Fn(&NodeContext<'_>) -> String| {
        function(name, nodes.iter().map(|node| (node.member.name.as_str(), text(node))))
    };

    let mut script = for_all("preflight", &|node| print_checks(&preflight::checks(node)));
    for step in [Step::Certificates, Step::Install, Step::Configure, Step::Start] {
        script += &for_all(step.id(), &|node| {
            print_tasks(&setup_tasks(step, node), |t| !waits_for_quorum(t))
        });
    }
    script +=
        &for_all("ready", &|node| print_tasks(&setup_tasks(Step::Start, node), waits_for_quorum));

    let verify = print_checks(&verify::checks(cluster)) + &print_text(verify::PRINT_MEMBER_TABLE);
    let verifier = nodes.first().map(|node| (node.member.name.as_str(), verify));
    script + &function("verify", verifier.into_iter())
}

/// Whether a task is one of the last of the Start step, which can finish only with a quorum.
fn waits_for_quorum(task: &Task) -> bool {
    task.id.step == Step::Start
        && [task_name::READY, task_name::JOINED, task_name::APPLIED]
            .contains(&task.id.name.as_str())
}

fn preamble(cluster: &Cluster, jump: Option<&str>, basis: Basis, names: &[&str]) -> String {
    let identity = Identity::predict(cluster);
    let id = |m: &Member| identity.members.get(&m.name).map_or_default(ToString::to_string);
    let members = cluster
        .members
        .iter()
        .map(|m| format!("#   {}  {}  {}", id(m), m.name, m.address.peer_url()))
        .join("\n");
    let logins = cluster
        .members
        .iter()
        .map(|m| format!("    {}) {} \"$sh\" ;;", m.name, ssh_command(cluster, jump, m)))
        .join("\n");

    fill(
        WORKSTATION,
        &[
            ("CLUSTER", &format!("{} ({})", cluster.name, identity.cluster)),
            ("MEMBERS", &members),
            ("NODES", &names.join(" ")),
            ("FRAME", &here_doc(FRAME)),
            ("ROOT_SHELL", &here_doc(&format!("{}\n", unlogged_sudo::root_or_sudo()))),
            ("LOGINS", &logins),
            ("BASIS", &basis),
        ],
    )
}

fn ssh_command(cluster: &Cluster, jump: Option<&str>, member: &Member) -> String {
    let options = ["-o", "BatchMode=yes", "-o", "ConnectTimeout=10"].map(str::to_owned);
    let args = super::ssh_arguments::ssh_arguments(cluster, jump, member, &options);
    format!("ssh {}", args.iter().map(|arg| quote(arg)).join(" "))
}

/// Defines a shell function that prints the script for node `$1`. Identical scripts share a case.
fn function<'a>(name: &str, scripts: impl Iterator<Item = (&'a str, String)>) -> String {
    let mut arms: Vec<(Vec<&str>, String)> = Vec::new();
    for (node, text) in scripts {
        match arms.iter_mut().find(|(_, same)| *same == text) {
            Some((nodes, _)) => nodes.push(node),
            None => arms.push((vec![node], text)),
        }
    }
    let arms: String =
        arms.iter().map(|(nodes, text)| format!("{})\n{text};;\n", nodes.join("|"))).collect();
    format!("\n{name}() {{\ncase $1 in\n{arms}esac\n}}\n")
}

/// A command that prints this text.
fn print_text(text: &str) -> String {
    format!("cat {}\n", here_doc(text))
}

fn print_tasks(tasks: &[Task], include: impl Fn(&Task) -> bool) -> String {
    tasks.iter().filter(|t| include(t)).map(print_task).collect()
}

/// Commands that print a task.
fn print_task(task: &Task) -> String {
    let probe = &task.probe.text;
    let change = &task.change;
    let mut commands = String::new();
    // The part of the task's text that no command prints yet.
    let mut pending = format!("# {}\nholds() {{\n{probe}}}\nchange() {{\n", task.title);

    if change.mirror_login.is_some() {
        commands += "mirror_login || return 1\n";
    }

    if let Some(Upload { file, to }) = &change.upload {
        let folder = to.rsplit_once('/').map_or("/", |(folder, _)| folder);
        let receive =
            format!("mkdir -p {}\nbase64 -d >{} <<'END OF FILE'\n", quote(folder), quote(to));
        let send = format!("base64 {} || return 1\n", quote(&file.path.to_string_lossy()));
        commands += &print_text(&(pending + &receive));
        commands += &send;
        pending = String::from("END OF FILE\n");
    }

    if let Some(file) = &change.inline_file
        && let Some((head, tail)) = change.split_at_placeholder()
    {
        let path = quote(&file.path.to_string_lossy()).into_owned();
        let key = if task.id.name == task_name::BACKUP_SCHEDULE {
            "after_command | base64\n".to_owned()
        } else {
            format!("key {path} {} || return 1\n", file.bytes)
        };
        commands += &print_text(&(pending + head));
        commands += &key;
        pending = String::from(tail);
    } else {
        pending += &change.text;
    }

    commands + &print_text(&format!("{pending}}}\ntask {}\n", task.id))
}

/// Commands that print read-only checks.
fn print_checks(checks: &[(&'static str, String)]) -> String {
    let text = |(name, probe): &(_, String)| format!("holds() {{\n{probe}}}\nproof {name}\n");
    print_text(&checks.iter().map(text).collect::<String>())
}
