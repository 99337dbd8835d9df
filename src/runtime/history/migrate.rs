//! Converts what older releases have stored, where it is read. No other module knows an old format,
//! and the user's files are never rewritten.

pub mod draft;
pub(super) mod run_log;
