//! Small tools that know nothing about clusters: files, the platform, units, tables and untrusted text.

#[expect(clippy::disallowed_methods, reason = "writes files")]
pub(crate) mod atomic_file;
pub(crate) mod bolt;
pub(crate) mod columns;
#[expect(clippy::disallowed_methods, reason = "writes files")]
pub(crate) mod file_set;
#[expect(clippy::disallowed_methods, reason = "reads files")]
pub(crate) mod input_file;
pub(crate) mod lenient;
pub mod numeric_name;
#[expect(clippy::disallowed_methods, reason = "spawns threads")]
pub mod parallel;
pub mod platform;
pub(crate) mod protobuf;
pub mod sanitize;
pub mod shell_rows;
pub mod units;
pub mod words;
