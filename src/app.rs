//! What a user can ask for. The command line and the screen both call it.
//!
//! Nothing here prints or draws. A result is data, a failure is an `Error`, and a question goes
//! to a callback.
#![expect(
    clippy::disallowed_methods,
    reason = "uses files, threads, the clock and the environment"
)]

pub mod applications;
pub mod artifacts;
pub mod backups;
pub mod certificates;
pub mod cluster_file;
pub mod cluster_list;
pub mod confirmation;
pub mod connector;
mod copied_folder;
pub mod course;
pub mod deletion;
pub mod disposable;
pub mod edits;
pub mod enable_tls;
mod error;
pub mod exercises;
mod exit;
pub(crate) mod folder_watch;
pub mod importing;
mod kept_cluster;
pub mod keys;
pub mod known_clusters;
pub mod launch;
pub mod lock_file;
pub mod machines;
pub mod new_cluster;
pub mod plan;
pub mod recordings;
pub mod releases;
pub mod replacement;
pub mod report_file;
pub mod run;
pub mod shell;
pub mod status;
pub mod submissions;
pub mod user_files;

pub(crate) use self::error::{Error, FailedTo, Result};
pub use self::exit::Exit;
