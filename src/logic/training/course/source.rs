//! One TOML file of a course, which knows the line of each key.

use serde::de::DeserializeOwned;
use toml::{
    Spanned,
    de::{DeTable, DeValue, Deserializer},
};

use super::{CourseError, CourseFiles, Location};
use crate::cluster::file::syntax;

/// A key is a path with dots, in which an index counts from 0: `step.0.check`.
pub(super) struct TomlFile<'a> {
    path: &'a str,
    text: &'a str,
    root: DeTable<'a>,
}

impl<'a> TomlFile<'a> {
    pub(super) fn parse(files: &'a CourseFiles, path: &'a str) -> Result<Self, CourseError> {
        let mut file = Self { path, text: files.text(path), root: DeTable::new() };
        let root = DeTable::parse(file.text).map_err(|error| {
            let location = file.at(error.span().map_or(0, |span| span.start));
            let cause = location.line.and_then(|line| syntax::explain(file.text, line));
            location.error(cause.unwrap_or_else(|| error.message().replace('\n', ", ")))
        })?;
        file.root = root.into_inner();
        Ok(file)
    }

    pub(super) fn read<T: DeserializeOwned>(&self) -> Result<T, CourseError> {
        let root = Spanned::new(0..0, self.root.clone());
        T::deserialize(Deserializer::from(root)).map_err(|error| {
            let problem = error.message().replace("expected usize", "expected a whole number");
            self.at(error.span().map_or(0, |span| span.start)).error(problem)
        })
    }

    fn at(&self, offset: usize) -> Location {
        let before = self.text.bytes().take(offset);
        Location::line(self.path, before.filter(|byte| *byte == b'\n').count() + 1)
    }

    /// The line of `key`, or else of the table that lacks it.
    pub(super) fn locate(&self, key: &str) -> Location {
        let mut parts = key.split('.');
        let mut found = parts.next().and_then(|part| self.root.get(part));
        for part in parts {
            let inner = found.and_then(|outer| match outer.get_ref() {
                DeValue::Table(table) => table.get(part),
                DeValue::Array(array) => array.get(part.parse::<usize>().ok()?),
                _ => None,
            });
            let Some(inner) = inner else { break };
            found = Some(inner);
        }
        self.at(found.map_or(0, |value| value.span().start))
    }

    pub(super) fn error(&self, key: &str, problem: impl AsRef<str>) -> CourseError {
        self.locate(key).error(problem)
    }

    /// Every string in the file, with its key.
    pub(super) fn strings(&self) -> Vec<(String, &str)> {
        let mut strings = Vec::new();
        for (key, value) in &self.root {
            collect_strings(key.get_ref().to_string(), value, &mut strings);
        }
        strings
    }
}

fn collect_strings<'a>(
    key: String,
    value: &'a Spanned<DeValue<'_>>,
    strings: &mut Vec<(String, &'a str)>,
) {
    match value.get_ref() {
        DeValue::String(text) => strings.push((key, text)),
        DeValue::Array(array) => {
            for (index, value) in array.iter().enumerate() {
                collect_strings(format!("{key}.{index}"), value, strings);
            }
        }
        DeValue::Table(table) => {
            for (inner, value) in table {
                collect_strings(format!("{key}.{}", inner.get_ref()), value, strings);
            }
        }
        _ => {}
    }
}
