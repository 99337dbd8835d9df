//! `quorate man`: the manual page.

use clap::Command;
use color_eyre::eyre::Result;

use crate::{app::Exit, cli::stream};

pub(crate) fn man(command: Command) -> Result<Exit> {
    clap_mangen::Man::new(command).render(&mut stream::stdout())?;
    Ok(Exit::Success)
}
