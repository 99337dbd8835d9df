//! Programs that only some tests need on this computer.

use std::process::Command;

use super::user::output_of;

/// Installs what `scripts/packages` lists for `purpose`, if any of it is missing.
pub(crate) fn install(purpose: &str) {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/packages");
    output_of(Command::new(script).arg(purpose)).assert_exit(0);
}
