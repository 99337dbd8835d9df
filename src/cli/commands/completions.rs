//! `quorate completions`: the tab completion of a shell.

use std::io::{self, Write};

use clap::CommandFactory;
use color_eyre::eyre::Result;

use crate::{cli::Cli, exit::Exit};

pub(crate) fn completions(shell: clap_complete::Shell) -> Result<Exit> {
    // A reader that goes away is an error here, where clap would panic.
    let mut text = Vec::new();
    clap_complete::generate(shell, &mut Cli::command(), "quorate", &mut text);
    io::stdout().write_all(&text)?;
    Ok(Exit::Success)
}
