//! Builds a tree from the events of the YAML parser.
//!
//! The parser's own loader does not fit: it expands aliases without a limit, ignores merge keys,
//! and rejects the repeated keys that Ansible accepts.

use std::{collections::BTreeMap, str::Chars};

use yaml_rust2::{Event, parser::Parser, scanner::TScalarStyle};

const MAX_DEPTH: usize = 64;
/// Nested aliases can expand a few lines to gigabytes.
const MAX_COPIED_BYTES: usize = 4 << 20;
const MERGE_KEY: &str = "<<";

#[derive(Clone, Debug)]
pub(super) enum Node {
    Null,
    Text(String),
    /// A secret of Ansible Vault.
    Encrypted,
    List(Vec<Self>),
    /// In the order of the text; each key occurs once.
    Mapping(Vec<(String, Self)>),
}

impl Node {
    /// Empty unless this is a mapping.
    pub(super) fn entries(&self) -> &[(String, Self)] {
        if let Self::Mapping(entries) = self { entries } else { &[] }
    }

    pub(super) fn get(&self, key: &str) -> &Self {
        self.entries().iter().find(|(name, _)| name == key).map_or(&Self::Null, |(_, node)| node)
    }
}

/// Loads the only document in `text`. The error is a sentence.
pub(super) fn load(text: &str) -> Result<Node, String> {
    let mut loader =
        Loader { parser: Parser::new_from_str(text), anchors: BTreeMap::new(), copied_bytes: 0 };
    let root = loader.next_node(0)?.unwrap_or(Node::Null);
    match loader.next_node(0)? {
        None | Some(Node::Null) => Ok(root),
        Some(_) => Err("The YAML has several documents; paste one.".to_owned()),
    }
}

struct Loader<'a> {
    parser: Parser<Chars<'a>>,
    anchors: BTreeMap<usize, Node>,
    copied_bytes: usize,
}

impl Loader<'_> {
    fn next_event(&mut self) -> Result<Event, String> {
        loop {
            match self.parser.next_token() {
                Ok((Event::StreamStart | Event::DocumentStart | Event::DocumentEnd, _)) => {}
                Ok((event, _)) => return Ok(event),
                Err(error) => {
                    let line = error.marker().line();
                    return Err(format!("Line {line} is not valid YAML: {}.", error.info()));
                }
            }
        }
    }

    /// `None` at the end of a list, a mapping or the text.
    fn next_node(&mut self, depth: usize) -> Result<Option<Node>, String> {
        if depth > MAX_DEPTH {
            return Err("The YAML is nested too deeply.".to_owned());
        }

        let (node, anchor) = match self.next_event()? {
            Event::Scalar(_, _, anchor, Some(tag)) if tag.suffix == "vault" => {
                (Node::Encrypted, anchor)
            }
            Event::Scalar(text, TScalarStyle::Plain, anchor, _) if is_null(&text) => {
                (Node::Null, anchor)
            }
            Event::Scalar(text, _, anchor, _) => (Node::Text(text), anchor),
            Event::SequenceStart(anchor, _) => (Node::List(self.items(depth)?), anchor),
            Event::MappingStart(anchor, _) => (mapping(self.items(depth)?)?, anchor),
            Event::Alias(anchor) => {
                let node = self.anchors.get(&anchor).ok_or("A YAML alias refers to itself.")?;
                count_copy(node, depth, &mut self.copied_bytes)?;
                return Ok(Some(node.clone()));
            }
            _ => return Ok(None),
        };

        // The parser numbers anchors from 1.
        if anchor > 0 {
            count_copy(&node, depth, &mut self.copied_bytes)?;
            self.anchors.insert(anchor, node.clone());
        }
        Ok(Some(node))
    }

    fn items(&mut self, depth: usize) -> Result<Vec<Node>, String> {
        std::iter::from_fn(|| self.next_node(depth + 1).transpose()).collect()
    }
}

fn is_null(text: &str) -> bool {
    ["", "~", "null", "Null", "NULL"].contains(&text)
}

/// Adds the size of `node` to `bytes`, and fails if a copy at `depth` would exceed a limit.
fn count_copy(node: &Node, depth: usize, bytes: &mut usize) -> Result<(), String> {
    *bytes += size_of::<Node>();
    if *bytes > MAX_COPIED_BYTES || depth > MAX_DEPTH {
        return Err("The YAML's aliases expand to too much text.".to_owned());
    }

    match node {
        Node::Null | Node::Encrypted => {}
        Node::Text(text) => *bytes += text.len(),
        Node::List(items) => {
            for item in items {
                count_copy(item, depth + 1, bytes)?;
            }
        }
        Node::Mapping(entries) => {
            for (key, value) in entries {
                *bytes += key.len();
                count_copy(value, depth + 1, bytes)?;
            }
        }
    }
    Ok(())
}

/// Pairs alternating keys and values. A written key wins over a merged one.
fn mapping(items: Vec<Node>) -> Result<Node, String> {
    let mut merged = Vec::new();
    let mut written = Vec::new();
    let mut items = items.into_iter();
    while let (Some(key), Some(value)) = (items.next(), items.next()) {
        match key {
            Node::Text(key) if key == MERGE_KEY => merged.extend(merged_entries(value)?),
            Node::Text(key) => written.push((key, value)),
            // To YAML, an unquoted `{{ name }}` is a mapping with a mapping as its key.
            Node::Mapping(_) => {
                return Err("Replace each Jinja template with its value.".to_owned());
            }
            _ => return Err("A YAML key is not a name.".to_owned()),
        }
    }

    // A repeated key keeps its first position and its last value.
    let mut positions = BTreeMap::new();
    let mut entries = BTreeMap::new();
    for (index, (key, value)) in merged.into_iter().chain(written).enumerate() {
        let position = *positions.entry(key.clone()).or_insert(index);
        entries.insert(position, (key, value));
    }
    Ok(Node::Mapping(entries.into_values().collect()))
}

/// In a list of mappings, the first one wins, so its entries come last.
fn merged_entries(value: Node) -> Result<Vec<(String, Node)>, String> {
    let sources = if let Node::List(sources) = value { sources } else { vec![value] };
    let mut all = Vec::new();
    for source in sources.into_iter().rev() {
        let Node::Mapping(entries) = source else {
            return Err("YAML's << can merge only mappings.".to_owned());
        };
        all.extend(entries);
    }
    Ok(all)
}
