//! `quorate man`: the manual page.

use std::io;

use clap::Command;
use color_eyre::eyre::Result;

use crate::app::Exit;

pub(crate) fn man(command: Command) -> Result<Exit> {
    clap_mangen::Man::new(command).render(&mut io::stdout())?;
    Ok(Exit::Success)
}
