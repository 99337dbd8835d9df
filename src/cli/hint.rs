//! Finds the right line for a command line that was guessed.
//!
//! A hint is only printed, never run. It keeps the cluster that the user has named, and it is never
//! `reset`, which would end that cluster.

mod guesses;
mod typed_line;

use std::{fmt, iter};

use clap::{CommandFactory, error::ErrorKind};
use itertools::Itertools;

use self::{guesses::Guess, typed_line::TypedLine};
use super::Cli;
use crate::{
    app::{cluster_file, cluster_list},
    cluster::application::Application,
    logic::script::quote,
};

const RESET: &str = "reset";

pub(super) struct Hint {
    /// A lower-case clause that introduces the line.
    purpose: String,
    /// The words after `quorate`.
    words: Vec<String>,
}

impl Hint {
    /// `words` are the arguments that quorate has refused.
    pub(super) fn find(words: &[String]) -> Option<Self> {
        let line = TypedLine::new(words);
        let hint = for_command(&line)
            .or_else(|| for_typo(&line, words))
            .or_else(|| for_flag(&line))
            .or_else(|| for_member(&line))
            .or_else(|| for_missing_operand(&line))
            .or_else(|| for_order(&line, words))
            .or_else(|| for_application(&line))?;
        hint.words.iter().all(|word| word != RESET).then_some(hint)
    }

    fn new(purpose: &str, words: Vec<String>) -> Self {
        Self { purpose: purpose.to_owned(), words }
    }

    /// Returns `None` unless quorate accepts the line.
    fn checked(purpose: &str, words: Vec<String>) -> Option<Self> {
        let line = iter::once("quorate").chain(words.iter().map(String::as_str));
        let error = Cli::command().try_get_matches_from(line).err();
        let is_help = |kind| {
            matches!(
                kind,
                ErrorKind::DisplayHelp | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand
            )
        };
        error.is_none_or(|error| is_help(error.kind())).then(|| Self::new(purpose, words))
    }
}

impl fmt::Display for Hint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.purpose, command(&self.words))
    }
}

/// The command once for each cluster that the user could mean, on indented lines.
pub(super) fn for_each_cluster(words: &[String]) -> Option<String> {
    let is_reset = TypedLine::new(words).verb() == RESET;
    let lines = cluster_list::arguments().into_iter().map(|cluster| {
        let cluster = quote(&cluster);
        if is_reset { format!("  {cluster}") } else { format!("  {} {cluster}", command(words)) }
    });
    Some(lines.format("\n").to_string()).filter(|lines| !lines.is_empty())
}

fn command(words: &[String]) -> String {
    iter::once("quorate".into()).chain(words.iter().map(|word| quote(word))).join(" ")
}

/// Fills in a [`Guess::line`].
fn fill(template: &str, cluster: Option<&str>, operand: Option<&str>) -> Vec<String> {
    let words = template.split_whitespace().filter_map(|word| match word {
        "CLUSTER" => cluster,
        "NODE" | "FILE" => operand.or(Some(word)),
        _ => Some(word),
    });
    words.map(str::to_owned).collect()
}

/// A command of another program, such as `apply` or `backup list`.
fn for_command(line: &TypedLine) -> Option<Hint> {
    let words = line.verbs.iter().chain(&line.operands).map(String::as_str).collect_vec();
    guesses::COMMANDS.iter().find_map(|guess| {
        let mut beginnings = guess.typed.split(", ").map(|typed| typed.split(' ').collect_vec());
        let rest = words.get(beginnings.find(|typed| words.starts_with(typed))?.len()..)?;
        let operand = rest.first().copied();
        let cluster = line.cluster.clone().or_else(|| cluster_with_member(operand?));

        // A leftover word may be a misspelled cluster, which must not turn into the default one.
        let used = guess.line.split(' ').filter(|word| matches!(*word, "NODE" | "FILE")).count();
        let placeholder = (rest.len() > used).then_some("CLUSTER");
        let mut words = fill(guess.line, cluster.as_deref().or(placeholder), operand);
        // Flags such as `--dir` choose the machines.
        if line.verb() == "practice" {
            words.extend_from_slice(&line.flags);
        }
        Some(Hint::new(guess.purpose, words))
    })
}

/// A misspelled or shortened subcommand.
fn for_typo(line: &TypedLine, words: &[String]) -> Option<Hint> {
    let typed = line.operands.first()?;
    let is_similar = |verb: &&String| {
        strsim::damerau_levenshtein(&typed.to_lowercase(), verb) <= 1
            || (typed.len() > 2 && verb.starts_with(typed))
    };
    let verb = line.next_verbs.iter().filter(is_similar).exactly_one().ok()?;

    let purpose = "a similar command exists";
    let corrected = words.iter().map(|word| if word == typed { verb } else { word });
    Hint::checked(purpose, corrected.cloned().collect()).or_else(|| {
        let help = [verb.clone(), "--help".to_owned()];
        Hint::checked(purpose, [line.verbs.as_slice(), &help].concat())
    })
}

/// A flag of another program, such as `--dry-run`.
fn for_flag(line: &TypedLine) -> Option<Hint> {
    if line.unknown_flags.iter().any(|flag| guesses::DRY_RUN_FLAGS.contains(&flag.as_str())) {
        return for_dry_run(line);
    }

    // Dropping a second unknown flag could change what the line does.
    let flag = line.unknown_flags.iter().exactly_one().ok()?.as_str();
    if flag == "--watch" {
        return Some(Hint::new("to watch the cluster", Vec::from_iter(line.cluster.clone())));
    }

    let mut words = line.in_order();
    if guesses::FORMAT_FLAGS.contains(&flag) {
        words.remove(words.iter().position(|word| word == "json")?);
        words.push("--json".to_owned());
        return Hint::checked("to print JSON", words);
    }

    let has_value = line.cluster.is_some() || !line.operands.is_empty();
    let is_guess = |guess: &&Guess| guess.typed.split(", ").contains(&flag);
    let replaced = guesses::FLAGS.iter().find(is_guess).and_then(|guess| {
        Hint::checked(guess.purpose, [words.as_slice(), &fill(guess.line, None, None)].concat())
    });
    if replaced.is_none() && has_value && guesses::CLUSTER_FLAGS.contains(&flag) {
        return Hint::checked("the cluster needs no flag", words);
    }
    replaced
}

/// The line has none of the user's flags, because `--yes` or `--confirm` would start the change.
fn for_dry_run(line: &TypedLine) -> Option<Hint> {
    let (purpose, verb, flag) = match line.verb() {
        "up" | "plan" => ("to see what `up` would change", "plan", Some("--live")),
        verb @ ("restart" | "replace" | "recover" | "restore" | "defrag" | "enable-tls") => {
            ("the command shows its plan, and asks before it changes a machine", verb, None)
        }
        _ => return None,
    };
    let flags = flag.into_iter().map(str::to_owned).collect();
    let harmless = TypedLine { verbs: vec![verb.to_owned()], flags, ..line.clone() };
    Hint::checked(purpose, harmless.in_order())
}

/// A member's name, given to a command that takes a cluster.
fn for_member(line: &TypedLine) -> Option<Hint> {
    let member = line.operands.first()?;
    let cluster = line.cluster.clone().or_else(|| cluster_with_member(member))?;
    if !has_member(&cluster, member) {
        return None;
    }

    let (purpose, template) = match line.verb() {
        "shell" | "replace" => return None,
        "" => ("to open its cluster", "CLUSTER".to_owned()),
        RESET => (guesses::CHANGE_MEMBERS, "CLUSTER".to_owned()),
        "restart" => ("to restart all members, one at a time", "restart CLUSTER".to_owned()),
        _ => ("the command takes the whole cluster", format!("{} CLUSTER", line.verbs.join(" "))),
    };
    let purpose = format!("{member} is a member; {purpose}");
    let words = fill(&template, Some(&cluster), None);
    // clap does not know `quorate CLUSTER`.
    if words == [cluster] {
        Some(Hint::new(&purpose, words))
    } else {
        Hint::checked(&purpose, words)
    }
}

/// A cluster alone, given to a command that needs more.
fn for_missing_operand(line: &TypedLine) -> Option<Hint> {
    let cluster = line.cluster.as_deref().filter(|_| line.operands.is_empty())?;
    let (purpose, template) = match line.verb() {
        "shell" => ("name a member first", "shell NODE CLUSTER"),
        "replace" => ("name a member first", "replace NODE CLUSTER"),
        "restore" => ("name a snapshot first", "restore FILE CLUSTER"),
        _ => return None,
    };
    Some(Hint::new(purpose, fill(template, Some(cluster), None)))
}

/// The cluster before the command or its other arguments, as in `shell prod web1`.
fn for_order(line: &TypedLine, words: &[String]) -> Option<Hint> {
    let cluster = line.cluster.as_ref()?;
    let mut later = words.iter().skip_while(|word| *word != cluster).skip(1);
    let is_early = later.any(|word| line.verbs.contains(word) || line.operands.contains(word));
    if !is_early || !line.unknown_flags.is_empty() {
        return None;
    }
    Hint::checked("the cluster comes last", line.in_order())
}

/// An application that has no kind of its own, as in `connect milvus`.
fn for_application(line: &TypedLine) -> Option<Hint> {
    let typed = line.operands.first().filter(|_| line.verb() == "connect")?.to_lowercase();
    // For a misspelled kind, clap's list is the better answer.
    let is_meant =
        |id: &str| id.starts_with(&typed) || strsim::damerau_levenshtein(&typed, id) <= 1;
    if Application::all().map(Application::id).any(is_meant) || !line.unknown_flags.is_empty() {
        return None;
    }

    let mut line = line.clone();
    Application::Etcdctl.id().clone_into(line.operands.first_mut()?);
    if !line.flags.iter().any(|flag| flag.starts_with("--name")) {
        line.flags.extend(["--name".to_owned(), typed]);
    }
    Hint::checked("any other application gets three files and the URLs", line.in_order())
}

/// Returns `None` if several clusters have a member with this name.
fn cluster_with_member(name: &str) -> Option<String> {
    let clusters = cluster_list::arguments().into_iter();
    clusters.filter(|cluster| has_member(cluster, name)).exactly_one().ok()
}

fn has_member(cluster: &str, name: &str) -> bool {
    let loaded = cluster_file::file_of(cluster).and_then(|file| cluster_file::read(&file).ok());
    loaded.is_some_and(|loaded| loaded.cluster.members.iter().any(|m| m.name.as_str() == name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_guess_leads_to_a_line_that_parses() {
        for guess in guesses::COMMANDS.iter().filter(|guess| guess.line != "--version") {
            let words = fill(guess.line, None, Some("web1"));
            assert!(Hint::checked(guess.purpose, words).is_some(), "{}", guess.line);
        }
    }
}
