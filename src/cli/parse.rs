//! Parses the arguments, including `quorate CLUSTER`, and replaces clap's tips with hints.

use std::{env, ffi::OsString};

use clap::{
    CommandFactory, FromArgMatches,
    error::{ContextKind, ContextValue, ErrorKind},
};

use super::{Cli, error::Cause, failure::Failure, help, hint::Hint};
use crate::{
    app::{Exit, cluster_file},
    cluster::url_login,
};

/// Parses this process's arguments. Exits after printing the help, the version or a mistake.
pub fn parse() -> Cli {
    let arguments: Vec<_> = env::args_os().collect();
    try_parse(&arguments).unwrap_or_else(|error| {
        parse_cluster(&error, arguments).unwrap_or_else(|| exit_with(&with_hint(error)))
    })
}

fn exit_with(error: &clap::Error) -> ! {
    let mut options = typed_words().into_iter().take_while(|word| word != "--");
    if error.use_stderr() && options.any(|word| word == "--json") {
        Failure::new(Cause::Usage, Exit::Usage, error.to_string().trim_end()).print();
    }
    error.exit()
}

/// This process's arguments, without the program's name.
pub(super) fn typed_words() -> Vec<String> {
    env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()).collect()
}

fn try_parse(arguments: &[OsString]) -> Result<Cli, clap::Error> {
    let mut command = help::with_groups(help::hide_course(Cli::command()));
    let matches = command.try_get_matches_from_mut(arguments)?;
    Cli::from_arg_matches(&matches).map_err(|error| error.format(&mut command))
}

/// Accepts a cluster instead of a command. As a positional argument, it would also take every
/// misspelled command, and be ignored before a real one.
fn parse_cluster(error: &clap::Error, mut arguments: Vec<OsString>) -> Option<Cli> {
    let word = error.get(ContextKind::InvalidSubcommand)?.to_string();
    cluster_file::file_of(&word)?;

    arguments.remove(arguments.iter().rposition(|argument| *argument == *word)?);
    let cli = try_parse(&arguments).ok().filter(|cli| cli.command.is_none())?;
    Some(Cli { cluster: Some(word), ..cli })
}

fn with_hint(mut error: clap::Error) -> clap::Error {
    if !error.use_stderr() {
        return error;
    }

    for kind in [ContextKind::InvalidValue, ContextKind::InvalidArg, ContextKind::InvalidSubcommand]
    {
        if let Some(ContextValue::String(typed)) = error.get(kind) {
            error.insert(kind, ContextValue::String(url_login::hide_typed(typed)));
        }
    }

    // clap goes by spelling alone: it offers `reset` for `renew`, and `-- -f` for `-f`.
    error.remove(ContextKind::SuggestedSubcommand);
    error.remove(ContextKind::Suggested);

    let tip = if let Some(hint) = Hint::find(&typed_words()) {
        error.remove(ContextKind::SuggestedArg);
        hint.to_string()
    } else if error.kind() == ErrorKind::InvalidSubcommand {
        "`--help` lists the commands, and `quorate` alone lists your clusters".to_owned()
    } else {
        return error;
    };
    error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![tip.into()]));
    error
}
