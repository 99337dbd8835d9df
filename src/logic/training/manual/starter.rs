//! The files that quorate puts into a student's home directory. It never overwrites one.

use super::{ShellUser, early_start};
use crate::{
    cluster::Digest,
    logic::{
        script::{Script, ScriptBuilder, Step, Task, here_doc, layout::ENV_FILE, task_name},
        steps::{NodeContext, configure::env_file},
        survey::settings::READ_SETTINGS,
    },
};

/// The lab's name for the settings file before it is moved into place.
pub(super) const SETTINGS: &str = "etcd.default";
/// Explains the blanks. It leaves out their underscores, so that filling them in keeps it intact.
const LEGEND: &str = "\
# NAME:  this member's name, as in the list ETCD_INITIAL_CLUSTER.
# IP:    this machine's address, which follows its name in that list.
# STATE: new if all members start together, existing to join a cluster.
";

/// The questions of the lesson, each with the settings that answer it.
const SECTIONS: [(&str, &[&str]); 5] = [
    (
        "# Who am I? The data directory holds my log and my database.",
        &["ETCD_NAME", "ETCD_DATA_DIR"],
    ),
    (
        "# Where do I listen? Only on this machine's own addresses.\n\
         # Peers, the other members, use port 2380. Clients use 2379.",
        &["ETCD_LISTEN_PEER_URLS", "ETCD_LISTEN_CLIENT_URLS"],
    ),
    (
        "# Where can others reach me? These URLs are what I tell them.",
        &["ETCD_INITIAL_ADVERTISE_PEER_URLS", "ETCD_ADVERTISE_CLIENT_URLS"],
    ),
    (
        "# Who are we? Only my first start reads these three lines.\n\
         # The token keeps this cluster apart from others.",
        &["ETCD_INITIAL_CLUSTER", "ETCD_INITIAL_CLUSTER_STATE", "ETCD_INITIAL_CLUSTER_TOKEN"],
    ),
    (
        "# Who can connect? With CERT_AUTH, only those who have a certificate\n\
         # from the trusted CA. I show them CERT_FILE, and prove it with\n\
         # KEY_FILE. Four lines are for clients, and four for peers.",
        &[
            "ETCD_CERT_FILE",
            "ETCD_KEY_FILE",
            "ETCD_CLIENT_CERT_AUTH",
            "ETCD_TRUSTED_CA_FILE",
            "ETCD_PEER_CERT_FILE",
            "ETCD_PEER_KEY_FILE",
            "ETCD_PEER_CLIENT_CERT_AUTH",
            "ETCD_PEER_TRUSTED_CA_FILE",
        ],
    ),
];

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
        supply(&task, SETTINGS, &with_comments(&starter), variables, is_supplied),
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

/// Sorts the settings under the lesson's questions. Any other lines follow them. The comments are no
/// part of the file's version, so changing them never takes a student's file away.
fn with_comments(settings: &str) -> String {
    let mut rest: Vec<_> = settings.lines().collect();
    let mut text = LEGEND.to_owned();
    for (comment, keys) in SECTIONS {
        let is_answer =
            |line: &mut &str| line.split_once('=').is_some_and(|(key, _)| keys.contains(&key));
        let lines = rest.extract_if(.., is_answer).map(|line| format!("{line}\n"));
        text.extend([format!("\n{comment}\n")].into_iter().chain(lines));
    }
    if !rest.is_empty() {
        text = format!("{text}\n{}\n", rest.join("\n"));
    }
    text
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

#[cfg(test)]
mod tests {
    use itertools::Itertools;

    use super::*;
    use crate::logic::training::lesson::{Block, lesson};

    #[test]
    fn every_setting_is_under_a_question_of_the_lesson() {
        let cluster = crate::cluster::file::tests::lab();
        let settings = env_file::settings(&cluster, cluster.members.first().unwrap());
        let lines = settings.iter().map(|(key, value)| format!("{key}=\"{value}\"")).collect_vec();

        let file = with_comments(&lines.join("\n"));
        assert_eq!(file.split("\n\n").count(), 1 + SECTIONS.len(), "{file}");
        assert!(lines.iter().all(|line| file.lines().contains(line.as_str())), "{file}");
        assert!(with_comments("ETCD_DEBUG=1\n").ends_with("\n\nETCD_DEBUG=1\n"));

        for (comment, _) in SECTIONS {
            let (question, _) = comment.trim_start_matches("# ").split_once('?').unwrap();
            let asks =
                |block: &Block<'_>| matches!(block, Block::Text(text) if text.contains(question));
            assert!(lesson(Step::Configure).background.iter().any(asks), "{question}");
        }
    }
}
