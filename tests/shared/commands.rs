//! Extracts the example commands from the documentation.

use std::{fs, path::Path};

use walkdir::WalkDir;

pub(crate) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// The paths of all documentation pages, relative to the repository.
pub(crate) fn documents() -> Vec<String> {
    let top_level = ["README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "CHANGELOG.md"];
    let mut documents = top_level.map(str::to_owned).to_vec();

    for entry in WalkDir::new(root().join("docs")) {
        let path = entry.unwrap().into_path();
        if path.is_file() {
            documents.push(path.strip_prefix(root()).unwrap().display().to_string());
        }
    }

    documents.sort();
    documents
}

/// All pages but the walk-throughs, whose commands build on each other.
/// `tests/machines/tui/walkthroughs.rs` follows those.
pub(crate) fn references() -> Vec<String> {
    let walkthroughs = ["lab/first-lab", "lab/teach", "first-cluster", "lab/talk"]
        .map(|name| format!("docs/{name}.md"));
    documents().into_iter().filter(|page| !walkthroughs.contains(page)).collect()
}

pub(crate) fn text(document: &str) -> String {
    fs::read_to_string(root().join(document)).unwrap()
}

/// The blocks of a page that are fenced as `language`.
pub(crate) fn blocks(document: &str, language: &str) -> Vec<String> {
    let mut blocks = Vec::new();
    let mut inside: Option<(bool, String)> = None;
    for line in text(document).lines() {
        inside = match (line.trim_start().strip_prefix("```"), inside) {
            (Some(info), None) => Some((info == language, String::new())),
            (Some(_), Some((wanted, block))) => {
                blocks.extend(wanted.then_some(block));
                None
            }
            (None, Some((wanted, block))) => Some((wanted, block + line + "\n")),
            (None, None) => None,
        };
    }
    assert!(inside.is_none(), "{document} ends inside a block");
    blocks
}

/// What a command needs to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Needs {
    /// The command needs only the quorate binary.
    Nothing,
    /// The command logs in to machines.
    Machines,
    /// The command needs a clone of the repository, and its tools.
    Clone,
}

pub(crate) struct Line {
    pub(crate) text: String,
    pub(crate) words: Vec<String>,
    pub(crate) needs: Needs,
}

/// Parses a code block into commands, skipping blank lines and comments.
pub(crate) fn lines(block: &str) -> Vec<Line> {
    let line = |text: &str| {
        let words = shlex::split(text).unwrap_or_else(|| panic!("unclosed quote: {text}"));
        let has = |word: &str| words.iter().any(|w| w == word);
        let needs = match words.iter().map(String::as_str).collect::<Vec<_>>().as_slice() {
            [] => return None,
            [
                "quorate",
                "up" | "check" | "members" | "replace" | "recover" | "restart" | "reset" | "shell"
                | "practice" | "backup" | "restore" | "defrag" | "status",
                ..,
            ]
            | ["quorate", "course", "test", ..] => Needs::Machines,
            ["quorate", "connect", ..] if !has("--offline") && !has("--forget") => Needs::Machines,
            ["quorate", "plan", ..] if has("--live") => Needs::Machines,
            ["quorate", ..] => Needs::Nothing,
            _ => Needs::Clone,
        };
        Some(Line { text: text.to_owned(), words, needs })
    };
    block.lines().filter_map(line).collect()
}
