//! What older versions stored still opens, and a program that was written for an older version of the
//! library still compiles.
//!
//! `stored` opens the samples that `tests/fixtures/README.md` lists. `cluster`, `event` and `pki` use
//! the library as commit dc6faa2 let them: every public struct as a literal, every variant, every
//! public function with its exact signature. `enums` does the same for what was added up to commit
//! 7119d78.
#![expect(
    deprecated,
    clippy::type_complexity,
    reason = "old names; helpers that clippy does not see as tests; signatures in full"
)]

mod enums;
mod event;
#[path = "../shared/isolation.rs"]
mod isolation;
mod stored;
