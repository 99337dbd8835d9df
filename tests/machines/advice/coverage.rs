//! Lists each piece of advice with the test that follows it, and fails if one has none.

use std::{collections::BTreeMap, fs};

use toml::Table;

use super::{
    catalog::{self, Wording},
    inspection,
    manual::{PAGES_WITH_ROWS, Passage, PassageKind},
    script::{self, Action, Script},
};
use crate::{
    shared::commands::{Needs, lines, references},
    suite,
};

/// What follows a remedy or a passage: a test's name, or the reason why no test does.
type Followers = BTreeMap<String, Result<String, String>>;

pub(crate) fn every_command_of_a_remedy_or_the_manual_is_followed() {
    let mut followers = listed_in_files();
    let mut problems = Vec::new();
    for script in Script::all() {
        let Coverage { followed, open } = Coverage::of(&script);
        for name in followed {
            if matches!(followers.insert(name.clone(), Ok(script.name.clone())), Some(Err(_))) {
                problems.push(format!("{name} is followed, and also an exception"));
            }
        }
        problems.extend(open.iter().map(|name| format!("{}: {name} is left open", script.name)));
    }

    let mut exceptions = 0;
    for (name, default) in remedies().into_iter().chain(passages()) {
        match followers.remove(&name).or(default.map(|test| Ok(test.to_owned()))) {
            Some(Ok(test)) => println!("{name}: {test}"),
            Some(Err(reason)) => {
                exceptions += 1;
                println!("{name}: not followed, because {reason}");
            }
            None => problems.push(format!("no test follows {name}")),
        }
    }
    println!("{exceptions} exceptions");

    let needless = followers.iter().filter(|(_, follower)| follower.is_err());
    problems.extend(needless.map(|(name, _)| format!("{name} needs no exception")));
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

/// The remedies that have a command, and the test that runs it if the command only inspects.
fn remedies() -> BTreeMap<String, Option<&'static str>> {
    let mut remedies = BTreeMap::new();
    let wordings = catalog::wordings().into_iter();
    for wording in wordings.filter(|wording| !wording.is_explanation && !wording.is_inherited()) {
        let commands = wording.commands();
        if commands.iter().any(|command| !inspection::only_inspects(command)) {
            remedies.insert(wording.key, None);
        } else if !commands.is_empty() {
            remedies.entry(wording.key).or_insert(Some(inspection::TEST));
        }
    }
    remedies
}

/// The manual's blocks and rows and the steps of an upgrade, each with the test that runs it if it
/// is a plain `sh` block.
fn passages() -> BTreeMap<String, Option<&'static str>> {
    let is_in_manual =
        |page: &String| page.starts_with("docs/") && !page.starts_with("docs/development/");
    let pages = references().into_iter().filter(is_in_manual);
    let blocks = pages.flat_map(|page| Passage::all(&page, PassageKind::Block));
    let rows = PAGES_WITH_ROWS.into_iter().flat_map(|page| Passage::all(page, PassageKind::Row));
    let rows = rows.chain(Passage::upgrading_steps());
    let default = |passage: &Passage| {
        let is_sh = crate::shared::commands::blocks(&passage.page, "sh").contains(&passage.text);
        let needs_machines =
            || lines(&passage.text).iter().any(|line| line.needs == Needs::Machines);
        (is_sh && !needs_machines()).then_some("tests/docs.rs")
    };
    blocks.chain(rows).map(|passage| (passage_name(&passage), default(&passage))).collect()
}

fn passage_name(passage: &Passage) -> String {
    let summary = match passage.kind {
        PassageKind::Block => passage.commands().join("; "),
        PassageKind::Row => passage.text.split('|').nth(1).unwrap_or_default().trim().to_owned(),
    };
    format!("{} {summary}", passage.page)
}

/// What one script does with the advice that it names.
struct Coverage {
    /// The advice that it follows to its end.
    followed: Vec<String>,
    /// The advice that it never declares resolved.
    open: Vec<String>,
}

struct OpenAdvice {
    name: String,
    is_followed: bool,
}

struct OpenPassage {
    name: String,
    /// The commands that no statement has followed yet.
    due: Vec<String>,
}

impl OpenPassage {
    fn new(passage: &Passage) -> Self {
        // A row may offer alternatives, and name a command without telling the reader to run it.
        let due = if passage.kind == PassageKind::Block { passage.commands() } else { Vec::new() };
        Self { name: passage_name(passage), due }
    }

    fn follow(&mut self, start: &str) {
        if let Some(index) = self.due.iter().position(|command| command.starts_with(start)) {
            self.due.remove(index);
        }
    }
}

impl Coverage {
    fn of(script: &Script) -> Self {
        let wordings = catalog::wordings();
        let mut followed = Vec::new();
        let mut open = Vec::<OpenAdvice>::new();
        let mut passages = Vec::<OpenPassage>::new();
        // Where the current advice begins in the two lists.
        let (mut first_open, mut first_passage) = (0, 0);

        for statement in script.statements() {
            let is_advice = matches!(
                statement.action,
                Action::Finding { .. } | Action::Advice(_) | Action::Passage(_)
            );
            if is_advice && !statement.joins_advice {
                (first_open, first_passage) = (open.len(), passages.len());
            }

            match statement.action {
                Action::Finding { key, .. } => {
                    let name = owner_of_remedy(&wordings, &key);
                    open.push(OpenAdvice { name, is_followed: false });
                }
                Action::Advice(name) => {
                    open.push(OpenAdvice { name, is_followed: true });
                }
                Action::Passage(passage) => {
                    passages.push(OpenPassage::new(&passage));
                }
                Action::Follow { start, .. } => {
                    passages[first_passage..].iter_mut().for_each(|passage| passage.follow(&start));
                    open.iter_mut().skip(first_open).for_each(|advice| advice.is_followed = true);
                }
                Action::Resolved(_) => {
                    if let Some(OpenAdvice { name, is_followed: true }) = open.pop() {
                        followed.push(name);
                    }
                }
                _ => {}
            }
        }

        passages.retain(|passage| passage.due.is_empty());
        followed.extend(passages.into_iter().map(|passage| passage.name));
        Self { followed, open: open.into_iter().map(|advice| advice.name).collect() }
    }
}

/// The key itself, or the one from which it inherits or borrows its remedy.
fn owner_of_remedy(wordings: &[Wording], key: &str) -> String {
    let wording = wordings.iter().find(|wording| wording.key == key);
    wording.unwrap_or_else(|| panic!("the catalog has no {key}")).owner.clone()
}

/// The entries of all `others.toml`.
fn listed_in_files() -> Followers {
    let tests: Vec<_> = suite::tests().into_iter().map(|test| test.name).collect();
    let mut followers = Followers::new();
    for path in script::files(&script::folder(), "toml") {
        let file: Table = fs::read_to_string(&path).expect("a file").parse().expect("TOML");
        let entries = |table| {
            let entries = file.get(table).and_then(|table| table.as_table()).into_iter().flatten();
            entries.map(|(name, text)| (name.clone(), text.as_str().expect("a text").to_owned()))
        };

        for (name, test) in entries("tests") {
            assert!(
                tests.iter().any(|known| known.starts_with(&test)),
                "{}: no test {test}",
                path.display()
            );
            followers.insert(name, Ok(test));
        }
        followers.extend(entries("exceptions").map(|(name, reason)| (name, Err(reason))));
    }
    followers
}
