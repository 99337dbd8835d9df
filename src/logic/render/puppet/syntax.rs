//! Writes Puppet resources and string literals. Puppet interpolates nothing in these literals.

use std::collections::BTreeMap;

/// A resource declaration.
pub(super) struct Resource {
    kind: &'static str,
    title: String,
    /// Names and Puppet expressions.
    attributes: Vec<(&'static str, String)>,
    /// The entries of the manifest's `$text` that the attributes refer to.
    pub(super) texts: BTreeMap<String, String>,
}

impl Resource {
    pub(super) fn new(kind: &'static str, title: &str) -> Self {
        Self { kind, title: title.to_owned(), attributes: Vec::new(), texts: BTreeMap::new() }
    }

    /// Adds an attribute that is short, and the same on all nodes.
    pub(super) fn with(mut self, name: &'static str, value: &str) -> Self {
        self.attributes.push((name, string(value)));
        self
    }

    pub(super) fn with_flag(mut self, name: &'static str) -> Self {
        self.attributes.push((name, "true".to_owned()));
        self
    }

    /// Adds an attribute whose value is listed under `key` at the end of the manifest.
    pub(super) fn with_text(mut self, name: &'static str, key: &str, text: &str) -> Self {
        self.attributes.push((name, format!("$text[{}]", string(key))));
        self.texts.insert(key.to_owned(), text.to_owned());
        self
    }

    pub(super) fn declaration(&self) -> String {
        let width = self.attributes.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
        let lines =
            self.attributes.iter().map(|(name, value)| format!("    {name:width$} => {value},\n"));
        format!("{} {{ {}:\n{}  }}\n", self.kind, string(&self.title), lines.collect::<String>())
    }
}

pub(super) fn string(text: &str) -> String {
    format!("'{}'", text.replace('\\', "\\\\").replace('\'', "\\'"))
}

/// A hash entry whose value is a heredoc.
pub(super) fn hash_entry(indent: &str, key: &str, text: &str) -> String {
    let mut tag = "EOT".to_owned();
    while text.contains(&tag) {
        tag.push('_');
    }
    let lines: String =
        text.split_terminator('\n').map(|line| format!("{indent}  {line}\n")).collect();
    let margin = if text.ends_with('\n') { "|" } else { "|-" };
    format!("{indent}{} => @({tag}),\n{lines}{indent}  {margin} {tag}\n", string(key))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_text_can_end_its_literal() {
        assert_eq!(string(r"it's ${x}\"), r"'it\'s ${x}\\'");
        assert_eq!(hash_entry("", "k", "| EOT\n"), "'k' => @(EOT_),\n  | EOT\n  | EOT_\n");
        assert_eq!(hash_entry("", "k", "a"), "'k' => @(EOT),\n  a\n  |- EOT\n");
    }
}
