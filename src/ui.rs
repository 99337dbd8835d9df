//! Everything that the user sees: the screen, plain lines, and exported files.

pub mod export;
#[expect(clippy::disallowed_methods, reason = "uses the terminal, the clock and threads")]
pub(crate) mod interactive;
pub mod plain;
pub mod screen;
#[expect(clippy::disallowed_methods, reason = "uses the terminal, the clock and threads")]
pub mod terminal;
