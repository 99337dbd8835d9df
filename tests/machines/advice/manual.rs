//! The blocks of commands and the table rows in the manual.

use super::text::{commands, is_command};
use crate::shared::commands::{blocks, text};

/// The pages whose tables are instructions.
pub(crate) const PAGES_WITH_ROWS: [&str; 2] = ["docs/access.md", "docs/outage.md"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PassageKind {
    Block,
    Row,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Passage {
    pub(crate) page: String,
    pub(crate) kind: PassageKind,
    pub(crate) text: String,
}

impl Passage {
    pub(crate) fn all(page: &str, kind: PassageKind) -> Vec<Self> {
        let texts = match kind {
            PassageKind::Block => [blocks(page, "sh"), blocks(page, "text")].concat(),
            PassageKind::Row => rows(&text(page)),
        };
        let passages = texts.into_iter().map(|text| Self { page: page.to_owned(), kind, text });
        passages
            .filter(|passage| kind == PassageKind::Row || !passage.commands().is_empty())
            .collect()
    }

    /// The rows of the changelog's newest table under *Upgrading*.
    pub(crate) fn upgrading_steps() -> Vec<Self> {
        let page = "CHANGELOG.md";
        let changelog = text(page);
        let (_, rest) = changelog.split_once("\n### Upgrading\n").expect("the heading");
        let rows = rows(rest.split_once("\n#").map_or(rest, |(section, _)| section));
        assert!(!rows.is_empty(), "{page} has no table under Upgrading");
        let passage = |text| Self { page: page.to_owned(), kind: PassageKind::Row, text };
        rows.into_iter().map(passage).collect()
    }

    /// The only passage that contains `part`. If several do, it has to be the whole text of one.
    pub(crate) fn find(page: &str, kind: PassageKind, part: &str) -> Result<Self, String> {
        let mut passages = Self::all(page, kind);
        passages.retain(|passage| passage.text.contains(part));
        // A page may repeat a block.
        passages.dedup();
        if passages.len() > 1 {
            passages.retain(|passage| passage.commands() == [part]);
        }
        match passages.as_slice() {
            [passage] => Ok(passage.clone()),
            _ => Err(format!("{page} does not have exactly one {kind:?} with {part:?}")),
        }
    }

    pub(crate) fn commands(&self) -> Vec<String> {
        match self.kind {
            PassageKind::Row => commands(&self.text),
            PassageKind::Block => {
                let lines =
                    self.text.lines().map(|line| line.split(" #").next().unwrap_or(line).trim());
                lines.filter(|line| is_command(line)).map(str::to_owned).collect()
            }
        }
    }
}

/// The rows of all tables, without their headers.
fn rows(page: &str) -> Vec<String> {
    let lines: Vec<_> = page.lines().collect();
    let is_rule = |at: usize| lines.get(at).is_some_and(|line| line.starts_with("|---"));
    let is_row = |at: &usize| lines[*at].starts_with('|') && !is_rule(*at) && !is_rule(at + 1);
    (0..lines.len()).filter(is_row).map(|at| lines[at].to_owned()).collect()
}
