//! A student's name, and the cluster token that follows from it. etcd derives every ID from the
//! token, so the IDs in a report belong to the name. Pure.

use std::{fmt, str::FromStr};

use itertools::Itertools;
use serde::{Deserialize, Serialize};
use unicode_normalization::UnicodeNormalization;

use crate::{
    base::words::without_accents,
    cluster::{Digest, Token},
};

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
    /// The token for new machines: the name without its accents, and a digest of the whole name,
    /// as in `ada-lovelace-177f85df`.
    pub fn token(&self) -> &Token {
        &self.token
    }

    /// Whether this or an earlier version derives `token` from the name. Reports are verified with
    /// it, so a token that it accepts must stay accepted.
    pub fn owns(&self, token: &Token) -> bool {
        // Version 0.5 dropped accented letters, and hashed the name as the keyboard had encoded it.
        let name = self.name.to_lowercase();
        let spellings: [String; 3] = [name.nfc().collect(), name.nfd().collect(), name];
        *token == self.token
            || spellings.iter().any(|name| token_text(name, name) == token.as_str())
    }
}

/// The ASCII words of `readable`, and the digest of `hashed`.
fn token_text(readable: &str, hashed: &str) -> String {
    let digest = Digest::of(hashed.as_bytes());
    let words = readable.split(|c: char| !c.is_ascii_alphanumeric());
    words.filter(|word| !word.is_empty()).chain(digest.as_str().get(..8)).join("-")
}

impl FromStr for Student {
    type Err = InvalidName;

    fn from_str(text: &str) -> Result<Self, InvalidName> {
        let name = text.split_whitespace().join(" ");
        let is_allowed =
            |c: char| !c.is_control() && (!c.is_ascii_punctuation() || ".,'-".contains(c));
        let is_valid = name.starts_with(char::is_alphanumeric) && name.chars().all(is_allowed);
        if !is_valid || name.chars().count() > MAX_NAME_CHARS {
            return Err(InvalidName);
        }

        let readable: String = without_accents(&name).chars().take(MAX_NAME_CHARS).collect();
        let composed: String = name.to_lowercase().nfc().collect();
        let token = token_text(&readable, &composed).parse().map_err(|_| InvalidName)?;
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
    fn a_token_spells_the_name_however_its_accents_are_encoded() {
        for (name, start) in [
            ("Zoë Müller", "zoe-muller-"),
            ("Łukasz Søren Groß", "lukasz-soren-gross-"),
            ("Đặng Thị Işık", "dang-thi-isik-"),
        ] {
            assert!(token(name).starts_with(start), "{}", token(name));
            assert_eq!(token(&name.nfd().collect::<String>()), token(name));
        }
        assert_ne!(token("Zoë"), token("Zoe"));
    }

    #[test]
    fn a_token_of_an_earlier_version_still_belongs_to_its_student() {
        let earlier = "zo-o-neil-92e4c41e".parse().unwrap();
        let owns = |name: &str| name.parse::<Student>().unwrap().owns(&earlier);
        assert!(owns("Zoë O'Neil") && owns("Zoe\u{308} O'Neil"));
        assert!(!owns("Zoé O'Neil"));
    }

    #[test]
    fn a_name_cannot_break_a_table_or_pass_for_a_flag() {
        for name in ["", "a | b", "--yes", "a\u{1b}[2J", "`a`", &"a".repeat(61)] {
            assert_eq!(name.parse::<Student>(), Err(InvalidName), "{name}");
        }
    }
}
