//! Hides the backup timer's `after` command, which can have a password. Releases up to 0.9 logged
//! it as a difference, in the sentences about that difference, and in the timer's script.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::{
    cluster::{backup::AfterCommand, url_login::HIDDEN},
    logic::record::checksum::after_checksum,
};

/// Precedes the command in the timer's script.
const SCRIPT_VARIABLE: &str = "_scheduled.db\nafter=";
/// The variable after the command. Scripts without a ledger continue with `data`.
const NEXT_VARIABLES: [&str; 2] = ["\nledger=", "\ndata="];

/// The commands that a run's differences have named so far. Nothing marks the end of a command in a
/// sentence, so only a known one can be found there.
#[derive(Clone, Debug, Default)]
pub(super) struct AfterCommands(BTreeSet<String>);

impl AfterCommands {
    /// Whether a line needs [`Self::hide`], which visits every text in it.
    pub(super) fn may_be_in(line: &[u8]) -> bool {
        memchr::memmem::find(line, b"after").is_some()
    }

    /// Hides the commands in an event or its detail. The detail has to come first, because it has
    /// the differences. Those get checksums, as in today's logs.
    pub(super) fn hide(&mut self, value: &mut Value) {
        if value["subject"]["key"] == "after" && value["subject"]["kind"] == "backup_setting" {
            for side in ["old", "new"] {
                if let Some(command) = value[side].as_str() {
                    self.0.insert(command.to_owned());
                    value[side] = json!(AfterCommand::new(command).as_ref().map(after_checksum));
                }
            }
        }

        match value {
            Value::Object(fields) => fields.values_mut().for_each(|field| self.hide(field)),
            Value::Array(items) => items.iter_mut().for_each(|item| self.hide(item)),
            Value::String(text) => {
                self.hide_in_sentences(text);
                hide_in_script(text);
            }
            _ => {}
        }
    }

    fn hide_in_sentences(&self, text: &mut String) {
        let sentence = |command: &str| format!("`after` runs `{command}`");
        for command in &self.0 {
            *text = text.replace(&sentence(command), &sentence(HIDDEN));
        }
    }
}

fn hide_in_script(text: &mut String) {
    let Some((before, rest)) = text.split_once(SCRIPT_VARIABLE) else { return };
    let end = NEXT_VARIABLES.iter().filter_map(|next| rest.find(next)).min();
    let (command, after) = rest.split_at(end.unwrap_or(rest.len()));
    // A timer without a command runs `:`.
    if command.trim_matches('\'') != ":" {
        *text = format!("{before}{SCRIPT_VARIABLE}{HIDDEN}{after}");
    }
}
