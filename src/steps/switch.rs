//! The shell functions that switch a node between two sets of files.

use crate::script::layout::STATE_DIR;

pub(crate) fn file_functions() -> String {
    format!("state={STATE_DIR}\n{}", include_str!("switch_files.sh"))
}
