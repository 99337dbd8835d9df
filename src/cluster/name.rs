//! Validated member names, cluster names and cluster tokens.

mod derive;

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

pub use self::derive::{GivenName, distinct_names, short_name};
use super::character;

/// A DNS label: 1 to 63 of `a-z`, `0-9` and `-`, with no `-` at either end (RFC 1123, 2.1).
///
/// etcd puts the name into `--initial-cluster`, and the lab takes it from `hostname -s`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct MemberName(String);

/// A cluster's name. It must be a DNS label, because it appears in file names and is typed to
/// confirm.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct ClusterName(String);

/// etcd's `--initial-cluster-token`: 1 to 128 letters, digits and `-_.`.
///
/// The token is hashed into every member ID, so two clusters never mistake each other's members for
/// their own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Token(String);

/// The limit for a DNS label, in characters.
const MAX_LABEL_LEN: usize = 63;
/// In characters. etcd has no limit, but the token has to fit on a screen line.
const MAX_TOKEN_LEN: usize = 128;

/// An invalid name or token. The message follows the words "the name ".
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NameError {
    #[error("is empty")]
    Empty,
    #[error("has {len} characters; the limit is {most}")]
    TooLong {
        len: usize,
        /// The maximum length.
        most: usize,
    },
    #[error("contains {}; use {allowed}", character::describe(*.ch))]
    BadChar {
        /// The first invalid character.
        ch: char,
        /// A description of the valid characters.
        allowed: &'static str,
    },
    /// A leading or trailing hyphen.
    #[error("starts or ends with '-'")]
    EdgeHyphen,
}

fn check_label(text: &str) -> Result<(), NameError> {
    check(text, MAX_LABEL_LEN, "a-z, 0-9 and '-'", |c| matches!(c, 'a'..='z' | '0'..='9' | '-'))?;
    if text.starts_with('-') || text.ends_with('-') {
        return Err(NameError::EdgeHyphen);
    }
    Ok(())
}

fn check_token(text: &str) -> Result<(), NameError> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
    check(text, MAX_TOKEN_LEN, "letters, digits and '-', '_', '.'", is_allowed)
}

fn check(
    text: &str,
    max_len: usize,
    allowed: &'static str,
    is_allowed: impl Fn(char) -> bool,
) -> Result<(), NameError> {
    if text.is_empty() {
        return Err(NameError::Empty);
    }
    if let Some(ch) = text.chars().find(|c| !is_allowed(*c)) {
        return Err(NameError::BadChar { ch, allowed });
    }
    // Only ASCII gets this far, so the byte length equals the character count.
    if text.len() > max_len {
        return Err(NameError::TooLong { len: text.len(), most: max_len });
    }
    Ok(())
}

macro_rules! name {
    ($type:ident, $check:ident) => {
        impl $type {
            #[must_use]
            pub fn as_str(&self) -> &str {
                &self.0
            }
        }

        impl FromStr for $type {
            type Err = NameError;

            fn from_str(text: &str) -> Result<Self, NameError> {
                $check(text)?;
                Ok(Self(text.to_owned()))
            }
        }

        impl TryFrom<String> for $type {
            type Error = NameError;

            fn try_from(text: String) -> Result<Self, NameError> {
                text.parse()
            }
        }

        impl From<$type> for String {
            fn from(name: $type) -> Self {
                name.0
            }
        }

        impl fmt::Display for $type {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(&self.0)
            }
        }
    };
}

name!(MemberName, check_label);
name!(ClusterName, check_label);
name!(Token, check_token);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_name_the_problem_and_the_fix() {
        let long = "a".repeat(64);
        let cases = [
            ("", "is empty"),
            ("Node1", "contains 'N'; use a-z, 0-9 and '-'"),
            ("n_1", "contains '_'; use a-z, 0-9 and '-'"),
            ("n1.example.org", "contains '.'; use a-z, 0-9 and '-'"),
            ("-n1", "starts or ends with '-'"),
            (&long, "has 64 characters; the limit is 63"),
        ];
        for (text, want) in cases {
            assert_eq!(text.parse::<MemberName>().unwrap_err().to_string(), want, "{text:?}");
        }
    }

    #[test]
    fn a_token_cannot_carry_shell_or_env_syntax() {
        for text in ["a b", "a\"b", "$x", "a\nb", "a,b", "a=b"] {
            assert!(text.parse::<Token>().is_err(), "{text:?}");
        }
        assert!("etcd-cluster-0".parse::<Token>().is_ok());
    }
}
