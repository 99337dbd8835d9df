//! Nothing is deleted: a file in the way is renamed, with the date added.

use super::script::quote;

/// The date in such a name, as the node's shell writes it: `20261122T231500Z`.
pub(super) const DATE: &str = "$(date -u +%Y%m%dT%H%M%SZ)";

/// Links the file to a dated name, so that it can then be replaced atomically.
#[must_use]
pub fn keep(path: &str) -> String {
    format!("ln {0} {0}.{DATE}\n", quote(path))
}

/// The same for a file that may be replaced twice within a second.
#[must_use]
pub fn keep_numbered(path: &str) -> String {
    format!("cp -p --backup=numbered {0} {0}.{DATE}\n", quote(path))
}

/// Renames the file, with the date added. An existing file of that name is not overwritten.
#[must_use]
pub fn take_away(path: &str) -> String {
    format!("[ ! -e {0} ] || mv -nT {0} {0}.{DATE}\n", quote(path))
}
