//! The shell functions that switch a node between two sets of files.

use super::files::DURABLE;
use crate::logic::script::{RELABEL, Script, ScriptBuilder, layout::STATE_DIR};

pub(crate) fn file_functions() -> ScriptBuilder {
    Script::builder()
        .var("state", STATE_DIR)
        .include(RELABEL)
        .include(DURABLE)
        .include(include_str!("switch_files.sh"))
}
