//! A text that is run on a node: POSIX `sh` on a minimal Debian.
//!
//! The text is the command: what is shown, logged, exported and run are the same bytes. Only a
//! secret file's content stands in it as one line that names it, and is put in when it is sent.

use std::{borrow::Cow, fmt::Display, path::PathBuf, time::Duration};

use crate::cluster::Digest;

/// A text and what it needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Script {
    /// The text, with the file's placeholder in it if there is one.
    pub text: String,
    /// The file whose content takes the placeholder's place.
    pub needs: Option<LocalFile>,
    /// The file that must be on the node before the text runs.
    pub upload: Option<Upload>,
    /// How long it may take, in seconds.
    pub limit_s: u64,
}

/// A file whose content is not shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LocalFile {
    /// Its path on this computer, or on the donor.
    pub path: PathBuf,
    /// What it is called on the node: `kubernetes-key.pem`.
    pub name: String,
    /// Its size, in bytes.
    pub bytes: usize,
    /// Its SHA-256.
    pub digest: Digest,
}

/// A file of this computer that a text finds on its node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Upload {
    /// The file here.
    pub file: LocalFile,
    /// Its path there, which the text names. Only root can write to its folder.
    pub to: String,
}

impl LocalFile {
    /// The line that stands for the content: `<kubernetes-key.pem: 1704 bytes, sha256 b1f3…>`.
    #[must_use]
    pub fn placeholder(&self) -> String {
        format!("<{}: {} bytes, sha256 {}…>", self.name, self.bytes, self.digest.short())
    }
}

/// How long a text may take that only looks, or changes a file.
const SHORT: u64 = 20;

impl Script {
    /// A text that is quick.
    #[must_use]
    pub fn new(text: impl Into<String>) -> Self {
        Self { text: text.into(), needs: None, upload: None, limit_s: SHORT }
    }

    /// The same, with another limit.
    #[must_use]
    pub fn within(mut self, limit: Duration) -> Self {
        self.limit_s = limit.as_secs();
        self
    }

    /// The same, with a file whose content takes the placeholder's place.
    #[must_use]
    pub fn with(mut self, file: LocalFile) -> Self {
        self.needs = Some(file);
        self
    }

    /// The same, with a file that is put at the path `to` of the node before the text runs. The text
    /// verifies it.
    #[must_use]
    pub fn with_upload(mut self, file: LocalFile, to: impl Into<String>) -> Self {
        self.upload = Some(Upload { file, to: to.into() });
        self
    }

    /// The text before and after the place of the file's content.
    #[must_use]
    pub fn around_file(&self) -> Option<(&str, &str)> {
        self.text.split_once(&format!("{}\n", self.needs.as_ref()?.placeholder()))
    }

    /// How long it may take.
    #[must_use]
    pub fn limit(&self) -> Duration {
        Duration::from_secs(self.limit_s)
    }
}

/// One word for `sh`, quoted if it needs to be. Quoting has this one home.
///
/// A NUL cannot be quoted and is left out; no type that comes here can hold one.
#[must_use]
pub fn quote(word: &str) -> Cow<'_, str> {
    shlex::try_quote(word).unwrap_or_else(|_| Cow::Owned(word.replace('\0', "")))
}

/// A here-document of `content`, which ends in a newline, with a delimiter that is not in it.
#[must_use]
pub fn here_doc(content: &str) -> String {
    let taken = |word: &str| content.lines().any(|line| line == word);
    // One more than there are lines: they cannot have taken all.
    let delimiter = std::iter::once("EOF".to_owned())
        .chain((1..=content.lines().count()).map(|n| format!("EOF{n}")))
        .find(|word| !taken(word))
        .unwrap_or_default();
    format!("<<'{delimiter}'\n{content}{delimiter}")
}

/// Replaces each `@NAME@` in a script template with its value. Values are not quoted.
///
/// This is a single pass, so a placeholder inside a value is never expanded. A value that consists
/// of zero or more complete lines also replaces the newline after its placeholder.
#[must_use]
pub fn fill(template: &str, values: &[(&str, &dyn Display)]) -> String {
    let mut script = String::new();
    let mut rest = template;
    while let Some((literal, tail)) = rest.split_once('@') {
        script.push_str(literal);
        let placeholder = values
            .iter()
            .find_map(|(name, value)| Some((value, tail.strip_prefix(name)?.strip_prefix('@')?)));
        if let Some((value, tail)) = placeholder {
            script.push_str(&value.to_string());
            let at_line_start = script.is_empty() || script.ends_with('\n');
            rest = tail.strip_prefix('\n').filter(|_| at_line_start).unwrap_or(tail);
        } else {
            script.push('@');
            rest = tail;
        }
    }
    script + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fill_expands_only_the_templates_own_placeholders() {
        let script = fill("echo \"$@\" @A@@AB@ @C@\n", &[("A", &"@AB@"), ("AB", &1)]);
        assert_eq!(script, "echo \"$@\" @AB@1 @C@\n");
    }

    #[test]
    fn fill_adds_no_blank_lines() {
        for (value, expected) in [("", "a\nc\n"), ("b", "a\nb\nc\n"), ("b\n", "a\nb\nc\n")] {
            assert_eq!(fill("a\n@B@\nc\n", &[("B", &value)]), expected);
        }
        assert_eq!(fill("a@B@\nc\n", &[("B", &"")]), "a\nc\n");
    }

    #[test]
    fn arguments_cannot_break_out() {
        assert_eq!(quote("/var/lib/etcd"), "/var/lib/etcd");
        assert_eq!(quote("it's; rm -rf /"), "\"it's; rm -rf /\"");
        assert_eq!(quote(""), "''");
    }

    #[test]
    fn content_cannot_end_its_own_here_document() {
        assert_eq!(here_doc("a\n"), "<<'EOF'\na\nEOF");
        assert_eq!(here_doc("EOF\n"), "<<'EOF1'\nEOF\nEOF1");
    }
}
