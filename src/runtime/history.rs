//! Persistent state: run logs, known clusters, locks and wizard drafts.

pub mod chapters;
pub mod cluster_lock;
pub mod connections;
pub mod draft;
pub mod excerpt;
pub mod exercises;
pub mod find;
pub mod gaps;
mod highlights;
pub mod known;
pub mod lab_record;
pub mod last;
pub mod lock;
pub mod migrate;
pub mod narration;
pub mod paths;
pub mod run_log;
pub mod run_log_reader;
pub mod runs;
pub mod timeline;
