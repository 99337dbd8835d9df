//! `quorate man`: the manual page.

use std::io;

use clap::CommandFactory;
use color_eyre::eyre::Result;

use crate::{cli::Cli, exit::Exit};

pub(crate) fn man() -> Result<Exit> {
    clap_mangen::Man::new(Cli::command()).render(&mut io::stdout())?;
    Ok(Exit::Success)
}
