//! Builds a node script from `.sh` files, each preceded by the quoted variables that it reads.

use std::fmt::Display;

use super::{Script, quote};

/// Assignments share a line up to this width.
const MAX_LINE_CHARS: usize = 76;

/// A script, or a part of one. Everything appears in the order of the calls.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct ScriptBuilder {
    text: String,
    /// The width of the last line, if it consists of assignments.
    assignments_width: Option<usize>,
}

impl ScriptBuilder {
    /// Assigns a value to a shell variable. The shell expands nothing in the value.
    pub fn var(mut self, name: &str, value: impl Display) -> Self {
        let assignment = format!("{name}={}", quote(&value.to_string()));
        let joined = self.assignments_width.map(|width| width + 1 + assignment.len());
        let joined = joined.filter(|width| *width <= MAX_LINE_CHARS);
        if joined.is_some() {
            self.text.pop();
            self.text.push(' ');
        }
        Self { assignments_width: joined.or(Some(assignment.len())), ..self.line(&assignment) }
    }

    /// Assigns `yes` or the empty string, for `[ -n "$name" ]`.
    pub fn flag(self, name: &str, is_set: bool) -> Self {
        self.var(name, if is_set { "yes" } else { "" })
    }

    /// Sets the positional parameters, which are the shell's only list.
    pub fn args(self, words: impl IntoIterator<Item = impl Display>) -> Self {
        let words = words.into_iter().map(|word| format!(" {}", quote(&word.to_string())));
        self.line(format!("set --{}", words.collect::<String>()))
    }

    /// Appends complete lines: a `.sh` file, or another builder.
    pub fn include(mut self, lines: impl Into<String>) -> Self {
        self.text += &lines.into();
        Self { assignments_width: None, ..self }
    }

    pub fn include_if(self, condition: bool, lines: impl Into<String>) -> Self {
        if condition { self.include(lines) } else { self }
    }

    /// Appends one command. Anything longer belongs in a `.sh` file.
    pub fn line(self, command: impl Display) -> Self {
        self.include(format!("{command}\n"))
    }

    /// Appends `( LINES ) REST`, so that an `exit` in a probe becomes a condition.
    pub fn subshell(self, lines: impl Into<String>, rest: impl Display) -> Self {
        self.line("(").include(lines).line(format!(") {rest}"))
    }

    pub fn build(self) -> Script {
        Script::new(self.text)
    }
}

impl From<ScriptBuilder> for String {
    fn from(builder: ScriptBuilder) -> Self {
        builder.text
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::script::node_shell;

    #[test]
    fn values_reach_the_script_unchanged() {
        for value in ["", "it's $(id) `id` \"a\" \\ ^ ! * ~", "two\nlines\n", "-n"] {
            let script = Script::builder().var("a", value).var("b", 1).args([value, "z"]);
            let script = script.line(r#"printf '%s|' "$a" "$b" "$@""#).build();
            let output = node_shell().args(["-uc", &script.text]).output().unwrap();
            assert_eq!(output.stdout, format!("{value}|1|{value}|z|").as_bytes());
        }
    }

    #[test]
    fn only_short_adjacent_assignments_share_a_line() {
        let long = "x".repeat(70);
        let script = Script::builder().var("a", 1).flag("b", false).var("c", &long);
        let script = script.line("true").flag("d", true).build();
        assert_eq!(script.text, format!("a=1 b=''\nc={long}\ntrue\nd=yes\n"));
    }
}
