//! The Certificates step of a lab. The student copies the TLS files from their home directory, where
//! quorate supplies those that are missing.

use super::ShellUser;
use crate::{
    cluster::Digest,
    logic::{
        script::{LocalFile, Script, ScriptBuilder, Step, Task, here_doc, layout, task_name},
        steps::{NodeContext, NodeFiles, private_keys},
    },
};

struct TlsFile<'a> {
    /// The name of the task that copies the file.
    task: &'static str,
    path: &'static str,
    content: Content<'a>,
}

enum Content<'a> {
    Certificate(&'a str),
    Key(&'a LocalFile),
}

fn all(files: &NodeFiles) -> Vec<TlsFile<'_>> {
    use Content::{Certificate, Key};
    let file = |task, path, content| TlsFile { task, path, content };

    let mut all = vec![
        file(task_name::CA, layout::CA, Certificate(&files.ca)),
        file(task_name::CERTIFICATE, layout::CERT, Certificate(&files.cert)),
        file(task_name::KEY, layout::KEY, Key(&files.key)),
    ];
    if let Some(client) = &files.client {
        all.extend([
            file(task_name::CLIENT_CA, layout::CLIENT_CA, Certificate(&client.ca)),
            file(task_name::CLIENT_CERT, layout::CLIENT_CERT, Certificate(&client.cert)),
            file(task_name::CLIENT_KEY, layout::CLIENT_KEY, Key(&client.key)),
        ]);
    }
    if let Some(root_user) = &files.root_user {
        all.extend([
            file(task_name::ROOT_USER_KEY, layout::ROOT_USER_KEY, Key(&root_user.key)),
            file(task_name::ROOT_USER_CERT, layout::ROOT_USER_CERT, Certificate(&root_user.cert)),
        ]);
    }
    all
}

/// Surrounds the student's tasks with quorate's. The first ones supply the files. The last ones
/// rewrite a copy that differs only in its form, because later runs compare checksums.
pub(super) fn assist(
    mut taught: Vec<Task>,
    node: &NodeContext<'_>,
    user: ShellUser<'_>,
) -> Vec<Task> {
    let mut starters = Vec::new();
    let mut rewrites = Vec::new();
    for file in all(node.files) {
        starters.push(file.starter(user));
        let Some(task) = taught.iter_mut().find(|task| task.id.name == file.task) else { continue };

        let is_exact = Script::builder().subshell(&task.probe.text, ">/dev/null").build();
        let name = format!("{}-exact", file.task);
        rewrites.push(Task::new(
            Step::Certificates,
            &name,
            &task.title,
            is_exact,
            task.change.clone(),
        ));

        let mode = if matches!(file.content, Content::Key(_)) { "0600" } else { "0644" };
        task.probe = Script::builder()
            .include(file.find_source(user))
            .var("mode", mode)
            .include(user.tags())
            .include(include_str!("probe_pem.sh"))
            .include(&task.probe.text)
            .build();
    }
    [starters, taught, rewrites].concat()
}

impl TlsFile<'_> {
    fn find_source(&self, user: ShellUser<'_>) -> ScriptBuilder {
        let digest = match self.content {
            Content::Certificate(pem) => Digest::of(pem.as_bytes()),
            Content::Key(key) => key.digest.clone(),
        };
        user.home()
            .var("file", self.path)
            .var("sha256", digest)
            .include(include_str!("pem_source.sh"))
    }

    fn starter(&self, user: ShellUser<'_>) -> Task {
        let probe = self.find_source(user).line(r#"has_pem "$file" || has_pem "$home/$source""#);

        let write = |umask: &str, text: &str| {
            self.find_source(user)
                .line("set -e")
                .include(include_str!("supply_pem.sh"))
                .line(format!(r#"create {umask} "$home/$source" {}"#, here_doc(text)))
        };
        let change = match self.content {
            Content::Certificate(pem) => write("022", pem).build(),
            Content::Key(key) => write("077", &format!("{}\n", key.placeholder()))
                .include(private_keys::record(key, r#""$home/$source""#))
                .build()
                .with_inline_file(key.clone()),
        };

        let name = format!("{}{}", self.task, task_name::STARTER_SUFFIX);
        let title = "Put a TLS file into your home directory";
        Task::new(Step::Certificates, &name, title, probe.build(), change)
    }
}
