//! Parses the scripts in `tests/advice`, whose README describes them.

use std::{
    env, fs,
    path::{Path, PathBuf},
};

use quorate::cluster::Release;

use super::{
    manual::{Passage, PassageKind},
    screen::ScreenAction,
};
use crate::{
    shared::commands::root,
    support::{
        fixture::{self, Fixture},
        releases::VERSION,
    },
};

pub(crate) struct Script {
    /// `advice::SUBJECT::NAME`
    pub(crate) name: String,
    pub(crate) path: PathBuf,
    pub(crate) fixture: Fixture,
    text: String,
}

pub(crate) struct Statement {
    pub(crate) line: usize,
    pub(crate) text: String,
    pub(crate) action: Action,
    pub(crate) exit_codes: Vec<i32>,
    /// Whether it begins with `and`: its advice joins the current one, instead of replacing it.
    pub(crate) joins_advice: bool,
}

pub(crate) enum Action {
    Run(Shell),
    Until(Shell),
    Let { name: String, shell: Shell },
    Prints(String),
    Count { times: usize, text: String },
    Finding { key: String, is_borrowed: bool },
    Advice(String),
    Passage(Passage),
    Follow { place: Place, start: String },
    Resolved(Option<Shell>),
    Agree(String),
    Off(String),
    Boot,
    StartWriter,
    CheckWriter,
    Screen(ScreenAction),
    Install { node: String, packages: String },
    Foreign { layout: String, version: String, variables: String },
}

#[derive(Clone)]
pub(crate) struct Shell {
    pub(crate) place: Place,
    pub(crate) script: String,
}

#[derive(Clone)]
pub(crate) enum Place {
    Here,
    NetworkOf(String),
    Nodes(Vec<String>),
    AllNodes,
}

pub(crate) fn folder() -> PathBuf {
    root().join("tests/advice")
}

/// The files in `dir` and below it that have this extension.
pub(crate) fn files(dir: &Path, extension: &str) -> Vec<PathBuf> {
    let mut paths = Vec::new();
    for entry in fs::read_dir(dir).expect("a folder") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            paths.extend(files(&path, extension));
        } else if path.extension().is_some_and(|found| found == extension) {
            paths.push(path);
        }
    }
    paths.sort();
    paths
}

impl Script {
    pub(crate) fn all() -> Vec<Self> {
        files(&folder(), "test").into_iter().map(Self::read).collect()
    }

    /// Whether a `refused-by` line names this version of quorate.
    pub(crate) fn is_refused_by(&self, version: &str) -> bool {
        self.text.lines().any(|line| line.strip_prefix("refused-by ") == Some(version))
    }

    pub(crate) fn compares_verdicts(&self) -> bool {
        self.text.lines().any(|line| line == "compares-verdicts")
    }

    /// Whether this computer has the programs that the script's `needs` lines name.
    pub(crate) fn has_programs(&self) -> bool {
        let path = env::var_os("PATH").unwrap_or_default();
        let mut programs = self.text.lines().filter_map(|line| line.strip_prefix("needs "));
        programs.all(|program| match program.strip_prefix('$') {
            Some(variable) => env::var_os(variable).is_some(),
            None => env::split_paths(&path).any(|dir| dir.join(program).is_file()),
        })
    }

    fn read(path: PathBuf) -> Self {
        let text = fs::read_to_string(&path).expect("a script");
        Self::new(path, text)
    }

    /// `path` gives the script its name and its functions. A generated script has no such file.
    pub(crate) fn new(path: PathBuf, text: String) -> Self {
        let relative = path.strip_prefix(folder()).expect("a path").with_extension("");
        let name = format!("advice::{}", relative.display()).replace('/', "::");
        let fixture = text.lines().find_map(|line| parse_fixture(line.strip_prefix("fixture ")?));
        let fixture = fixture.unwrap_or_else(|| panic!("{} has no valid fixture", path.display()));
        Self { name, path, fixture, text }
    }

    /// # Panics
    /// If a line is wrong.
    pub(crate) fn statements(&self) -> Vec<Statement> {
        let mut statements: Vec<Statement> = Vec::new();
        for (line, text) in self.joined_lines() {
            if let (Some(codes), Some(last)) = (text.strip_prefix("exit "), statements.last_mut()) {
                let above = self.text.lines().nth(line - 2).unwrap_or_default();
                last.exit_codes = parse_exit_codes(codes, above)
                    .unwrap_or_else(|error| panic!("{}:{line}: {error}", self.path.display()));
                continue;
            }

            let joins_advice = text.starts_with("and ");
            let action = parse_action(text.trim_start_matches("and "));
            let action =
                action.unwrap_or_else(|error| panic!("{}:{line}: {error}", self.path.display()));
            statements.push(Statement { line, text, action, exit_codes: vec![0], joins_advice });
        }
        statements
    }

    /// The text of each statement with its continuation lines, and its line number.
    fn joined_lines(&self) -> Vec<(usize, String)> {
        let mut joined: Vec<(usize, String)> = Vec::new();
        for (line, number) in self.text.lines().zip(1..) {
            let is_skipped = line.is_empty()
                || ["#", "fixture ", "needs ", "refused-by ", "compares-verdicts"]
                    .iter()
                    .any(|start| line.starts_with(start));
            if let (Some(rest), Some((_, text))) = (line.strip_prefix("  "), joined.last_mut()) {
                text.extend(["\n", rest]);
            } else if !is_skipped {
                joined.push((number, line.to_owned()));
            }
        }
        joined
    }
}

/// `above` is the line before the `exit` statement.
fn parse_exit_codes(text: &str, above: &str) -> Result<Vec<i32>, &'static str> {
    let codes: Result<Vec<_>, _> = text.split(' ').map(str::parse).collect();
    let codes = codes.or(Err("not an exit code"))?;
    if codes.len() > 1 && !above.starts_with("# ") {
        return Err("several exit codes need a comment directly above, which names what can vary");
    }
    Ok(codes)
}

pub(crate) fn several_exit_codes_need_a_comment() {
    assert_eq!(parse_exit_codes("4", "$ quorate check"), Ok(vec![4]));
    assert_eq!(parse_exit_codes("0 4", "# Either member may be the leader."), Ok(vec![0, 4]));
    assert!(parse_exit_codes("0 4", "$ quorate check").is_err());
}

fn parse_fixture(line: &str) -> Option<Fixture> {
    let mut words = line.split(' ');
    let kind = words.next()?;
    let count = words.next()?.parse().ok()?;
    let fixture = match kind {
        "cluster" => fixture::cluster(count),
        "installed" => fixture::installed(count),
        "bare" => fixture::bare(count),
        "with_puppet" => fixture::with_puppet(count),
        "with_ufw" => fixture::with_ufw(count),
        "with_both_firewalls" => fixture::with_both_firewalls(count),
        "rocky_stand_ins" => fixture::rocky_stand_ins(count),
        _ => return None,
    };
    words.try_fold(fixture, |fixture, option| match option {
        "trixie" => Some(fixture.on(Release::Trixie)),
        "bullseye" => Some(fixture.on(Release::Bullseye)),
        "alone" => Some(fixture.alone()),
        "long" => Some(Fixture { is_long: true, ..fixture }),
        "release" => Some(fixture.etcd(VERSION)),
        "gate" => Some(fixture.gate()),
        _ => Some(fixture.machines(option.strip_prefix("machines=")?.parse().ok()?)),
    })
}

fn parse_action(text: &str) -> Result<Action, String> {
    let (verb, rest) = split_word(text);
    let (word, tail) = split_word(rest);
    let owned = str::to_owned;

    Ok(match verb {
        "until" => Action::Until(parse_shell(rest)?),
        "let" => Action::Let { name: owned(word), shell: parse_shell(tail)? },
        "prints" => Action::Prints(owned(rest)),
        "lacks" => Action::Count { times: 0, text: owned(rest) },
        "count" => {
            Action::Count { times: word.parse().map_err(|_| "no number")?, text: owned(tail) }
        }
        "finding" | "remedy" => Action::Finding { key: owned(rest), is_borrowed: verb == "remedy" },
        "advice" => Action::Advice(owned(rest)),
        "block" => Action::Passage(Passage::find(word, PassageKind::Block, tail)?),
        "row" => Action::Passage(Passage::find(word, PassageKind::Row, tail)?),
        "follow" => Action::Follow { place: Place::Here, start: owned(rest) },
        "resolved" if rest.is_empty() => Action::Resolved(None),
        "resolved" => Action::Resolved(Some(parse_shell(rest)?)),
        "agree" => Action::Agree(owned(rest)),
        "off" => Action::Off(parse_node(rest)?),
        "install" => Action::Install { node: parse_node(word)?, packages: owned(tail) },
        "screen" => Action::Screen(ScreenAction::parse(word, tail)?),
        "boot" => Action::Boot,
        "start-writer" => Action::StartWriter,
        "check-writer" => Action::CheckWriter,
        "foreign" => {
            let (version, variables) = split_word(tail);
            Action::Foreign {
                layout: owned(word),
                version: owned(version),
                variables: owned(variables),
            }
        }
        _ if word == "follow" => Action::Follow { place: parse_place(verb)?, start: owned(tail) },
        _ => Action::Run(parse_shell(text)?),
    })
}

fn split_word(text: &str) -> (&str, &str) {
    text.split_once(' ').unwrap_or((text, ""))
}

fn parse_shell(text: &str) -> Result<Shell, String> {
    let (place, script) = text.split_once("$ ").ok_or("unknown statement")?;
    Ok(Shell { place: parse_place(place)?, script: script.to_owned() })
}

fn parse_place(text: &str) -> Result<Place, String> {
    Ok(match (text, text.strip_suffix("-net")) {
        ("", _) => Place::Here,
        ("all", _) => Place::AllNodes,
        (_, Some(node)) => Place::NetworkOf(parse_node(node)?),
        _ => Place::Nodes(text.split(',').map(parse_node).collect::<Result<_, _>>()?),
    })
}

fn parse_node(text: &str) -> Result<String, String> {
    let number = text.strip_prefix('n').filter(|number| number.parse::<u8>().is_ok());
    number.map(|number| format!("icc-etcd-{number}")).ok_or(format!("{text:?} is not a machine"))
}
