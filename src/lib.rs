//! quorate turns bare machines into a highly available, TLS-secured etcd cluster, and shows every
//! step. `ARCHITECTURE.md` introduces the code.
//!
//! The public API is [`cluster`], [`event`] and [`pki`]: a program that compiles against them keeps
//! compiling, which `tests/compatibility.rs` checks. All other modules are internal. They are `pub`
//! only for the binary, tests and benches, and can change at any time.
//!
//! A module is pure (no clock, file, network, terminal, thread or environment) unless an attribute
//! below, or at its declaration, gives the reason why not. Its tests need not be.
#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

#[expect(clippy::disallowed_methods, reason = "writes files")]
mod atomic_file;
#[expect(clippy::disallowed_methods, reason = "it is the edge to the person's system")]
pub mod cli;
pub mod cluster;
#[expect(clippy::disallowed_methods, reason = "it has threads, and clocks for what they do")]
pub mod engine;
pub mod event;
pub mod exit;
pub mod export;
pub mod findings;
#[expect(clippy::disallowed_methods, reason = "it keeps files")]
pub mod history;
pub mod pki;
pub mod plain;
pub mod plan;
#[expect(clippy::disallowed_methods, reason = "it makes machines of this computer")]
pub mod practice;
pub mod sanitize;
pub mod screen;
#[expect(clippy::disallowed_methods, reason = "it is the network")]
pub mod ssh;
pub mod steps;
#[expect(clippy::disallowed_methods, reason = "it owns the terminal, with clock and threads")]
pub mod tui;
