//! The user whose shell shows a checklist.

use crate::logic::script::{Script, ScriptBuilder, Task, here_doc};

/// An account on the node, by its name. The checklist's probes always run as root.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShellUser<'a>(pub &'a str);

impl ShellUser<'_> {
    pub const ROOT: Self = Self("root");

    /// Precedes a command that needs root.
    pub(super) fn sudo(self) -> &'static str {
        if self == Self::ROOT { "" } else { "sudo " }
    }

    /// Makes the task's command one that this user can type.
    pub(super) fn with_sudo(self, mut task: Task) -> Task {
        if let Some(command) = &mut task.command {
            let sudo = self.sudo();
            // Only a login shell reads etcdctl's profile.
            let login =
                if self != Self::ROOT && command.starts_with("etcdctl ") { "-i " } else { "" };
            // After `&&`, the shell reads the next row at once. Otherwise, sudo would swallow a pasted one.
            *command = format!("{sudo}{login}{}", command.replace("; ", &format!(" && {sudo}")));
        }
        task
    }

    /// A root script, as this user has to type it.
    pub(super) fn typed_script(self, script: String) -> String {
        if self == Self::ROOT { script } else { format!("sudo sh {}\n", here_doc(&script)) }
    }

    /// Defines `mistake`, whose output [`Feedback`](crate::logic::training::feedback::Feedback) reads.
    pub(super) fn tags(self) -> ScriptBuilder {
        Script::builder().var("sudo", self.sudo()).include(include_str!("tags.sh"))
    }

    /// Sets `$home`, and defines `as_user` and `create`.
    pub(super) fn home(self) -> ScriptBuilder {
        Script::builder().var("user", self.0).include(include_str!("home.sh"))
    }
}
