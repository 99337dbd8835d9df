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
#[expect(clippy::disallowed_methods, reason = "transfers, stores and reads snapshot files")]
pub mod backup;
#[expect(clippy::disallowed_methods, reason = "uses files, the environment and stdio")]
pub mod cli;
pub mod cluster;
pub mod connect;
pub mod diagnose;
pub mod enable_tls;
#[expect(clippy::disallowed_methods, reason = "spawns threads and times their work")]
pub mod engine;
pub mod event;
pub mod exit;
pub mod export;
pub mod findings;
#[expect(clippy::disallowed_methods, reason = "reads and writes state files")]
pub mod history;
#[expect(clippy::disallowed_methods, reason = "writes files")]
pub mod import;
pub mod pki;
pub mod plain;
pub mod plan;
pub mod platform;
#[expect(clippy::disallowed_methods, reason = "manages local containers")]
pub mod practice;
pub mod reconcile;
pub mod record;
pub mod render;
pub mod sanitize;
pub mod screen;
pub mod script;
pub mod spec;
#[expect(clippy::disallowed_methods, reason = "opens network connections")]
pub mod ssh;
pub mod status;
pub mod steps;
pub mod student;
pub mod survey;
pub mod training;
#[expect(clippy::disallowed_methods, reason = "uses the terminal, the clock and threads")]
pub mod tui;
pub mod units;
pub mod view;
