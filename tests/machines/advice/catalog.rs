//! The headlines and remedies in `assets/findings`, as templates.

use std::{fs, sync::LazyLock};

use toml::{Table, Value};

use super::text::{commands, contains_template, literals};
use crate::{shared::commands::root, support::run::remedy_in};

/// What quorate prints for one entry or variant.
#[derive(Clone)]
pub(crate) struct Wording {
    pub(crate) key: String,
    /// The headline, and its plural if there is one.
    headlines: Vec<String>,
    pub(crate) remedy: String,
    /// Whether only `quorate explain` prints it.
    pub(crate) is_explanation: bool,
    /// The key that defines the remedy: this one, a variant's entry, or the one in `remedy_of`.
    pub(crate) owner: String,
}

impl Wording {
    pub(crate) fn is_inherited(&self) -> bool {
        self.owner != self.key
    }

    pub(crate) fn commands(&self) -> Vec<String> {
        commands(&self.remedy)
    }

    /// The remedy's line, if `output` has it below the headline.
    pub(crate) fn find_in<'a>(&self, output: &'a str) -> Option<&'a str> {
        let is_headline = |line| self.headlines.iter().any(|says| contains_template(line, says));
        let mut below = output.lines().skip_while(|line| !is_headline(line));
        below.find(|line| self.is_remedy(line))
    }

    pub(crate) fn is_remedy(&self, line: &str) -> bool {
        if literals(&self.remedy).is_empty() {
            remedy_in(line).is_some()
        } else {
            contains_template(line, &self.remedy)
        }
    }
}

/// An entry has two wordings if it has a `report`, which log lines and `quorate explain` do not use.
pub(crate) fn wordings() -> Vec<Wording> {
    static WORDINGS: LazyLock<Vec<Wording>> = LazyLock::new(read);
    WORDINGS.clone()
}

fn read() -> Vec<Wording> {
    let files = fs::read_dir(root().join("assets/findings")).expect("the catalog");
    let mut wordings = Vec::new();
    for file in files {
        let text = fs::read_to_string(file.expect("a file").path()).expect("a file");
        let file: Table = text.parse().expect("TOML");
        wordings.extend(file["finding"].as_array().expect("entries").iter().flat_map(of_entry));
    }

    for wording in wordings.clone() {
        // The first wording of a key is its report, which is the one that is lent.
        let borrows = |other: &&mut Wording| other.owner == wording.key && other.remedy.is_empty();
        wordings
            .iter_mut()
            .filter(borrows)
            .for_each(|other| other.remedy.clone_from(&wording.remedy));
    }

    wordings.sort_by(|one, other| one.key.cmp(&other.key));
    wordings
}

fn of_entry(entry: &Value) -> Vec<Wording> {
    let id = entry["id"].as_str().expect("an ID");
    let report = entry.get("report");
    let mut wordings = vec![of_layers(id, id.to_owned(), &[report, Some(entry)])];
    if report.is_some() {
        let is_explanation = entry["patterns"].as_array().is_some_and(Vec::is_empty);
        wordings.push(Wording { is_explanation, ..of_layers(id, id.to_owned(), &[Some(entry)]) });
    }

    for (name, variant) in entry.get("variants").and_then(Value::as_table).into_iter().flatten() {
        let layers = [Some(variant), report, Some(entry)];
        let mut wording = of_layers(id, format!("{id}/{name}"), &layers);
        // It has the headline of any other variant.
        if variant.get("combines").is_some() && variant.get("says").is_none() {
            wording.headlines = vec![String::new()];
        }
        wordings.push(wording);
    }
    wordings
}

/// Each message comes from the first layer that has it. A borrowed remedy is left empty.
fn of_layers(id: &str, key: String, layers: &[Option<&Value>]) -> Wording {
    let layer =
        layers.iter().flatten().find(|layer| layer.get("says").is_some()).expect("a headline");
    let headlines = ["says", "plural"].into_iter().filter_map(|field| layer.get(field)?.as_str());
    let headlines = headlines.map(str::to_owned).collect();

    let source = layers.iter().enumerate().find_map(|(depth, layer)| {
        let text = |field| (*layer)?.get(field)?.as_str();
        match text("remedy") {
            Some(remedy) if depth == 0 => Some((key.as_str(), remedy)),
            Some(remedy) => Some((id, remedy)),
            None => text("remedy_of").map(|lender| (lender, "")),
        }
    });
    let (owner, remedy) = source.expect("a remedy");
    Wording {
        owner: owner.to_owned(),
        remedy: remedy.to_owned(),
        key,
        headlines,
        is_explanation: false,
    }
}
