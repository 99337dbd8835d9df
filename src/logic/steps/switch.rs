//! The shell functions that switch a node between two sets of files.

use crate::logic::script::{RELABEL, Script, ScriptBuilder, layout::STATE_DIR};

pub(crate) fn file_functions() -> ScriptBuilder {
    Script::builder()
        .var("state", STATE_DIR)
        .include(RELABEL)
        .include(include_str!("switch_files.sh"))
}
