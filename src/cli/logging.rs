//! Appends diagnostics to the file that `QUORATE_LOG` names, since the TUI owns the terminal.
//!
//! Never log secrets. That includes the command line, the environment and key presses.

use std::{env, fs::OpenOptions, os::unix::fs::OpenOptionsExt};

use color_eyre::eyre::Result;
use tracing::Level;

use super::error::usage_error;

const LOG_ENV: &str = "QUORATE_LOG";

/// Installs the `tracing` subscriber, unless `QUORATE_LOG` is unset or empty.
pub(super) fn init() -> Result<()> {
    let Some(path) = env::var_os(LOG_ENV).filter(|path| !path.is_empty()) else { return Ok(()) };
    let file = OpenOptions::new().append(true).create(true).mode(0o600).open(&path);
    let file = file.map_err(|error| {
        let path = path.display();
        usage_error(format!(
            "failed to open {path}: {error}; set {LOG_ENV} to a file you can write"
        ))
    })?;
    let subscriber = tracing_subscriber::fmt()
        .with_max_level(Level::DEBUG)
        // Write errors would go to stderr and garble the TUI.
        .log_internal_errors(false)
        .with_target(false)
        .with_writer(file)
        .finish();
    tracing::subscriber::set_global_default(subscriber)?;
    tracing::info!("quorate {} started", env!("CARGO_PKG_VERSION"));
    Ok(())
}
