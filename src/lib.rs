//! quorate turns bare machines into a highly available, TLS-secured etcd cluster, and shows every
//! step. `ARCHITECTURE.md` introduces the code.
//!
//! The public API is [`cluster`], [`event`] and [`pki`]: a program that compiles against them keeps
//! compiling, which `tests/compatibility/` checks. All other modules are internal. They are `pub`
//! only for the binary, tests and benches, and can change at any time.
//!
//! A module is pure (no clock, file, network, terminal, thread or environment) unless an attribute
//! at its declaration, or at that of its layer, gives the reason why not. Its tests need not be.
#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

#[doc(hidden)]
pub mod app;
#[doc(hidden)]
pub mod base;
#[doc(hidden)]
#[expect(clippy::disallowed_methods, reason = "uses files, the environment and stdio")]
pub mod cli;
pub mod cluster;
pub mod event;
#[doc(hidden)]
pub mod logic;
pub mod pki;
#[doc(hidden)]
pub mod runtime;
#[doc(hidden)]
pub mod ui;
