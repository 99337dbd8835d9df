//! A student's name, and the cluster token that follows from it. etcd derives every ID from the
//! token, so the IDs in a report belong to the name. Pure.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use crate::cluster::{Digest, Token};

const MAX_NAME_CHARS: usize = 60;

/// A name with single spaces, and without characters that mean something in a table or a shell.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Student {
    name: String,
    token: Token,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "a name has up to {MAX_NAME_CHARS} letters, digits, spaces and .,'- and begins with a letter or digit"
)]
pub struct InvalidName;

impl Student {
    /// The name's ASCII letters and digits, and a digest of the whole name:
    /// `ada-lovelace-177f85df`. Reports are verified with it, so it must never change.
    pub fn token(&self) -> &Token {
        &self.token
    }
}

impl FromStr for Student {
    type Err = InvalidName;

    fn from_str(text: &str) -> Result<Self, InvalidName> {
        let name = text.split_whitespace().collect::<Vec<_>>().join(" ");
        let is_allowed =
            |c: char| !c.is_control() && (!c.is_ascii_punctuation() || ".,'-".contains(c));
        let is_valid = name.starts_with(char::is_alphanumeric) && name.chars().all(is_allowed);
        if !is_valid || name.chars().count() > MAX_NAME_CHARS {
            return Err(InvalidName);
        }
        let lower_case = name.to_lowercase();
        let digest = Digest::of(lower_case.as_bytes());
        let words = lower_case.split(|c: char| !c.is_ascii_alphanumeric());
        let words = words.filter(|word| !word.is_empty()).chain(digest.as_str().get(..8));
        let token = words.collect::<Vec<_>>().join("-").parse().map_err(|_| InvalidName)?;
        Ok(Self { name, token })
    }
}

impl TryFrom<String> for Student {
    type Error = InvalidName;

    fn try_from(text: String) -> Result<Self, InvalidName> {
        text.parse()
    }
}

impl From<Student> for String {
    fn from(student: Student) -> Self {
        student.name
    }
}

impl fmt::Display for Student {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn token(name: &str) -> String {
        name.parse::<Student>().unwrap().token().to_string()
    }

    #[test]
    fn the_token_depends_on_the_name_but_not_on_its_case_or_spacing() {
        assert_eq!(token("Ada Lovelace"), "ada-lovelace-177f85df");
        assert_eq!(token("  ada   LOVELACE "), token("Ada Lovelace"));
        assert_ne!(token("Jörg"), token("Jürg"));
        assert_ne!(token("李娜"), token("王伟"));
    }

    #[test]
    fn a_name_cannot_break_a_table_or_pass_for_a_flag() {
        for name in ["", "a | b", "--yes", "a\u{1b}[2J", "`a`", &"a".repeat(61)] {
            assert_eq!(name.parse::<Student>(), Err(InvalidName), "{name}");
        }
    }
}
