//! A page's active key bindings, with their labels.

use std::borrow::Cow;

use itertools::Itertools;

use super::{Command, keymap::key_of};

/// A group of enabled commands with a shared label.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyHint {
    pub commands: &'static [Command],
    /// An empty label hides the commands from the hint line.
    pub label: Cow<'static, str>,
    /// A label for each command, if the shared one cannot tell them apart in the help.
    help: &'static [&'static str],
    /// Replaces the names of the keys in the hint line.
    keys: Option<String>,
}

impl KeyHint {
    pub fn new(commands: &'static [Command], label: impl Into<Cow<'static, str>>) -> Self {
        Self { commands, label: label.into(), help: &[], keys: None }
    }

    #[must_use]
    pub fn with_help(self, help: &'static [&'static str]) -> Self {
        Self { help, ..self }
    }

    #[must_use]
    pub fn with_keys(self, keys: String) -> Self {
        Self { keys: Some(keys), ..self }
    }

    /// The label of one command in the help. Empty if the page has none.
    pub fn help_for(&self, command: Command) -> &str {
        let entry = self.commands.iter().zip(self.help).find(|(listed, _)| **listed == command);
        entry.map_or(&self.label, |(_, help)| help)
    }

    /// In a shell, the same key types the command.
    pub fn copy() -> Self {
        Self::new(&[Command::TypeCommand], "copy").with_keys("c".to_owned())
    }

    pub fn arrows_up_down(label: &'static str) -> Self {
        Self::new(&[Command::Up, Command::Down], label)
    }

    /// The key names for the hint line, such as `↑↓` or `Enter`.
    pub fn keys(&self) -> String {
        if let Some(keys) = &self.keys {
            return keys.clone();
        }

        let shown = match self.commands {
            [.., Command::Member(last)] => return format!("1-{last}"),
            // The remaining commands are aliases of Enter, so show only Enter.
            [Command::Enter, ..] => self.commands.get(..1).unwrap_or_default(),
            all => all,
        };

        let needs_spaces =
            shown.iter().any(|command| matches!(command, Command::PageUp | Command::Faster));
        let separator = if needs_spaces { " " } else { "" };
        shown.iter().filter_map(|command| key_of(*command)).map(|key| key.name).join(separator)
    }

    /// The command that a click on the hint stands for; `None` if the hint names several keys.
    pub(crate) fn single_command(&self) -> Option<Command> {
        match self.commands {
            [command] | [command @ Command::Enter, ..] => Some(*command),
            _ => None,
        }
    }
}
