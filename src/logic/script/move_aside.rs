//! Nothing is deleted: a file in the way is renamed, with the date added.

use super::quote;

/// Expands to the timestamp suffix in the node's shell, such as `20261122T231500Z`.
pub(crate) const TIMESTAMP: &str = "$(date -u +%Y%m%dT%H%M%SZ)";

/// Links the file to a dated name, so that it can then be replaced atomically.
pub fn back_up(path: &str) -> String {
    format!("ln {0} {0}.\"{TIMESTAMP}\"\n", quote(path))
}

/// Copies the file to a dated name, numbering the backups if it is replaced twice within a second.
pub fn back_up_numbered(path: &str) -> String {
    format!("cp -p --backup=numbered {0} {0}.\"{TIMESTAMP}\"\n", quote(path))
}

/// Renames the file, with the date added. An existing file of that name is not overwritten.
pub fn rename(path: &str) -> String {
    format!("[ ! -e {0} ] || mv -nT {0} {0}.\"{TIMESTAMP}\"\n", quote(path))
}

#[cfg(test)]
mod tests {
    use crate::logic::script::node_shell;

    use std::fs;

    #[test]
    fn a_file_that_is_replaced_twice_in_one_second_is_kept_twice() {
        let dir = tempfile::tempdir().unwrap();
        let keep = super::back_up_numbered("ca.pem");
        let script = format!(
            "set -e\ndate() {{ echo now; }}\necho 1 >ca.pem\n{keep}echo 2 >ca.pem\n{keep}rm ca.pem"
        );
        assert!(node_shell().args(["-c", &script]).current_dir(&dir).status().unwrap().success());
        let files =
            fs::read_dir(&dir).unwrap().map(|file| fs::read_to_string(file.unwrap().path()));
        let mut kept: Vec<_> = files.map(Result::unwrap).collect();
        kept.sort();
        assert_eq!(kept, ["1\n", "2\n"]);
    }
}
