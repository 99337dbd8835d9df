//! `quorate completions`: generates tab completions for a shell.

use std::io::Write;

use clap::{Args, Command};
use color_eyre::eyre::Result;

use crate::{app::Exit, cli::stream};

#[derive(Debug, Args)]
pub(crate) struct CompletionsArgs {
    /// Which shell
    pub shell: clap_complete::Shell,
}

pub(crate) fn completions(mut command: Command, args: &CompletionsArgs) -> Result<Exit> {
    // Buffer the output, because clap panics if a write fails.
    let mut text = Vec::new();
    clap_complete::generate(args.shell, &mut command, "quorate", &mut text);
    stream::stdout().write_all(&text)?;
    Ok(Exit::Success)
}
