//! Carries out what [`crate::logic`] decides: on the nodes, and in this computer's files.
#![expect(clippy::disallowed_methods, reason = "uses the network, files, threads and the clock")]

pub(crate) mod after_file;
pub mod backup;
pub mod engine;
pub mod fetch;
pub mod history;
pub mod import;
pub(crate) mod mirror_login;
pub mod practice;
pub mod ssh;
pub(crate) mod video;
