//! Typed access to a TOML table, with a line number in every error.
//!
//! The caller decides which keys a cluster file has.

use std::{
    ops::Range,
    path::{Path, PathBuf},
    str::FromStr,
};

use itertools::Itertools;
use toml::{
    Spanned,
    de::{DeTable, DeValue},
};

use super::{
    error::{FileError, Problem, error_at},
    syntax,
};
use crate::cluster::{Address, member::SshNameError, name::NameError};

/// A value and the line it is on.
pub(super) struct Located<T> {
    pub(super) value: T,
    pub(super) line: usize,
}

/// A TOML table, with its name for error messages and the source text for line numbers.
pub(super) struct Table<'a> {
    text: &'a str,
    location: &'static str,
    line: Option<usize>,
    entries: &'a DeTable<'a>,
}

/// Parses the TOML syntax without validating the values.
pub(super) fn parse(text: &str) -> Result<DeTable<'_>, FileError> {
    DeTable::parse(text).map(Spanned::into_inner).map_err(|error| {
        let line = error.span().map(|span| line_at(text, &span));
        let message = line.and_then(|line| syntax::explain(text, line));
        let message = message.unwrap_or_else(|| error.message().lines().join(", "));
        FileError { line, problem: Problem::Syntax(message) }
    })
}

fn line_at(text: &str, span: &Range<usize>) -> usize {
    text.bytes().take(span.start).filter(|b| *b == b'\n').count() + 1
}

impl<'a> Table<'a> {
    pub(super) fn root(text: &'a str, rows: &'a DeTable<'a>) -> Self {
        Self { text, location: "at the top level", line: None, entries: rows }
    }

    fn get(&self, key: &str) -> Option<&'a Spanned<DeValue<'a>>> {
        self.entries.get(key)
    }

    /// The line of the key's value, or of the table if the key is missing.
    pub(super) fn line_of(&self, key: &str) -> usize {
        self.get(key).map_or(self.line.unwrap_or(1), |value| line_at(self.text, &value.span()))
    }

    /// Rejects the first key that is not in `known`.
    pub(super) fn reject_unknown_keys(
        &self,
        known: &'static [&'static str],
    ) -> Result<(), FileError> {
        let unknown = self
            .entries
            .keys()
            .filter(|key| !known.contains(&key.get_ref().as_ref()))
            .min_by_key(|key| key.span().start);
        let Some(unknown) = unknown else { return Ok(()) };
        let key = unknown.get_ref().to_string();
        let nearest = known
            .iter()
            .copied()
            .map(|word| (strsim::damerau_levenshtein(&key, word), word))
            .filter(|(distance, word)| *distance <= word.len().div_ceil(3))
            .min()
            .map(|(_, word)| word);
        let problem = Problem::UnknownKey { key, place: self.location, nearest, known };
        Err(error_at(line_at(self.text, &unknown.span()), problem))
    }

    /// Reads a required key with `getter`.
    pub(super) fn required<T>(
        &self,
        key: &'static str,
        getter: impl FnOnce(&Self, &'static str) -> Result<Option<T>, FileError>,
    ) -> Result<T, FileError> {
        getter(self, key)?.ok_or_else(|| FileError {
            line: self.line,
            problem: Problem::Missing {
                key,
                place: self.location,
                example: example(key, self.line.is_none()),
            },
        })
    }

    /// Returns the key's value, or an error if `convert` rejects its type.
    fn typed<T>(
        &self,
        key: &'static str,
        wanted: &'static str,
        convert: impl FnOnce(&'a DeValue<'a>) -> Option<T>,
    ) -> Result<Option<Located<T>>, FileError> {
        let Some(found) = self.get(key) else { return Ok(None) };
        let line = line_at(self.text, &found.span());
        let Some(value) = convert(found.get_ref()) else {
            let found = type_name(found.get_ref());
            return Err(error_at(
                line,
                Problem::WrongType { key, place: self.location, found, wanted },
            ));
        };
        Ok(Some(Located { value, line }))
    }

    pub(super) fn text(&self, key: &'static str) -> Result<Option<Located<String>>, FileError> {
        self.typed(key, "text in quotes", |value| value.as_str().map(str::to_owned))
    }

    /// Reads a list of strings, each with its own line. A missing key is an empty list.
    pub(super) fn texts(&self, key: &'static str) -> Result<Vec<Located<String>>, FileError> {
        let found =
            self.typed(key, "a list of texts in quotes, such as [\"a\", \"b\"]", |value| {
                let text = |item: &Spanned<DeValue<'_>>| {
                    let value = item.get_ref().as_str()?.to_owned();
                    Some(Located { value, line: line_at(self.text, &item.span()) })
                };
                value.as_array()?.iter().map(text).collect()
            })?;
        Ok(found.map_or_default(|found| found.value))
    }

    pub(super) fn integer(&self, key: &'static str) -> Result<Option<Located<i64>>, FileError> {
        self.typed(key, "a whole number", |value| {
            let number = value.as_integer()?;
            i64::from_str_radix(number.as_str(), number.radix()).ok()
        })
    }

    pub(super) fn boolean(&self, key: &'static str) -> Result<Option<Located<bool>>, FileError> {
        self.typed(key, "true or false", DeValue::as_bool)
    }

    pub(super) fn table(
        &self,
        key: &'static str,
        place: &'static str,
    ) -> Result<Option<Self>, FileError> {
        let found = self.typed(key, "a table", DeValue::as_table)?;
        Ok(found.map(|found| self.child(found.value, place, found.line)))
    }

    pub(super) fn tables(
        &self,
        key: &'static str,
        place: &'static str,
    ) -> Result<Option<Vec<Self>>, FileError> {
        let found = self.typed(key, "a list of [[members]] tables", |value| {
            let rows = value.as_array()?.iter();
            rows.map(|row| Some((row.get_ref().as_table()?, row.span()))).collect()
        })?;
        Ok(found.map(|Located { value, .. }: Located<Vec<_>>| {
            let rows = value.into_iter();
            rows.map(|(table, span)| self.child(table, place, line_at(self.text, &span))).collect()
        }))
    }

    /// Returns all keys with their values as strings. Accepts only strings, numbers and booleans.
    pub(super) fn scalars(&self) -> Result<Vec<Located<(String, String)>>, FileError> {
        let mut rows: Vec<_> = self.entries.iter().collect();
        rows.sort_by_key(|(key, _)| key.span().start);
        let read = rows.into_iter().map(|(key, found)| {
            let line = line_at(self.text, &key.span());
            let key = key.get_ref().to_string();
            let value = match found.get_ref() {
                DeValue::String(text) => text.to_string(),
                DeValue::Boolean(flag) => flag.to_string(),
                DeValue::Integer(number) => {
                    let whole = i64::from_str_radix(number.as_str(), number.radix());
                    whole.map_or_else(|_| number.to_string(), |whole| whole.to_string())
                }
                DeValue::Float(number) => number.to_string(),
                other => {
                    let found = type_name(other);
                    return Err(error_at(line, Problem::SettingType { key, found }));
                }
            };
            Ok(Located { value: (key, value), line })
        });
        read.collect()
    }

    fn child(&self, rows: &'a DeTable<'a>, place: &'static str, line: usize) -> Self {
        Table { text: self.text, location: place, line: Some(line), entries: rows }
    }

    /// Reads and validates a required name or token.
    pub(super) fn name<T: FromStr<Err = NameError>>(
        &self,
        key: &'static str,
        what: &'static str,
    ) -> Result<Located<T>, FileError> {
        let Located { value: text, line } = self.required(key, Self::text)?;
        match text.parse() {
            Ok(value) => Ok(Located { value, line }),
            Err(why) => Err(error_at(line, Problem::Name { what, text, why })),
        }
    }

    pub(super) fn address(&self) -> Result<Located<Address>, FileError> {
        let Located { value, line } = self.required("address", Self::text)?;
        let value = value.parse().map_err(|why| error_at(line, Problem::Address(why)))?;
        Ok(Located { value, line })
    }

    /// Reads a user or host name, and validates it with `check`.
    pub(super) fn ssh_name(
        &self,
        key: &'static str,
        what: &'static str,
        check: fn(&str) -> Result<(), SshNameError>,
    ) -> Result<Option<String>, FileError> {
        let Some(Located { value: text, line }) = self.text(key)? else { return Ok(None) };
        let why = if text.is_empty() {
            Err("is empty; delete the line to use ssh's own setting".to_owned())
        } else {
            check(&text).map_err(|error| error.to_string())
        };
        match why {
            Ok(()) => Ok(Some(text)),
            Err(why) => Err(error_at(line, Problem::Word { what, text, why })),
        }
    }

    pub(super) fn port(&self, key: &'static str) -> Result<Option<u16>, FileError> {
        let Some(Located { value, line }) = self.integer(key)? else { return Ok(None) };
        let port = u16::try_from(value).ok().filter(|port| *port > 0);
        port.map(Some).ok_or_else(|| error_at(line, Problem::Port(value)))
    }

    /// Reads a local path, resolving `~/` against `home` and a relative path against `dir`.
    pub(super) fn path(
        &self,
        key: &'static str,
        dir: &Path,
        home: Option<&Path>,
    ) -> Result<Option<PathBuf>, FileError> {
        let Some(Located { value: text, line }) = self.text(key)? else { return Ok(None) };
        let why = if text.is_empty() {
            "is empty; give a file"
        } else if text.chars().any(char::is_control) {
            "contains a control character"
        } else if let Some(rest) = text.strip_prefix("~/") {
            match home {
                Some(home) => return Ok(Some(home.join(rest))),
                None => "needs a home directory, and you have none; write the full path",
            }
        } else if text.starts_with('~') {
            "is in another user's home; write the full path"
        } else {
            return Ok(Some(dir.join(text)));
        };
        Err(error_at(line, Problem::Path { text, why }))
    }
}

fn type_name(value: &DeValue<'_>) -> &'static str {
    match value {
        DeValue::String(_) => "text",
        DeValue::Integer(_) => "a number",
        DeValue::Float(_) => "a decimal number",
        DeValue::Boolean(_) => "true or false",
        DeValue::Datetime(_) => "a date",
        DeValue::Array(_) => "a list",
        DeValue::Table(_) => "a table",
    }
}

/// An example line to suggest for a missing key.
fn example(key: &str, is_top_level: bool) -> &'static str {
    match key {
        "version" => "version = 1",
        "name" if is_top_level => "name = \"icc-etcd\"",
        "name" => "name = \"icc-etcd-1\"",
        "token" => "token = \"etcd-cluster-0\"",
        "tls" => "[tls] with ca, cert and key",
        "ca" => "ca = \"ca.pem\"",
        "cert" => "cert = \"kubernetes.pem\"",
        "key" => "key = \"kubernetes-key.pem\"",
        "members" => "a [[members]] table for each member",
        _ => "address = \"192.0.2.32\"",
    }
}
