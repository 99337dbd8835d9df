//! quorate turns bare machines into a highly available, TLS-secured etcd cluster, and shows every
//! step. `ARCHITECTURE.md` introduces the code.
//!
//! quorate is a program. Its modules are `pub` only for the binary, the tests and the benchmarks, and
//! any release can change them.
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
#[doc(hidden)]
pub mod cluster;
#[doc(hidden)]
pub mod logic;
#[doc(hidden)]
pub mod pki;
#[doc(hidden)]
pub mod runtime;
#[doc(hidden)]
pub mod ui;
