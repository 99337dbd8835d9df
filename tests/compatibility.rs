//! What release 0.1 stored still opens, and a program that was written for the library of version
//! 0.2 still compiles.
//!
//! Everything in `tests/fixtures/0.1` was written by the program of commit dc6faa2, which wrote
//! version 1 of each format. It is never edited. `cluster`, `event` and `pki` use the library as that
//! commit let them: every public struct as a literal, every variant, every public function with its
//! exact signature.
//!
//! `tests/fixtures/0.2-dev` and `enums` do the same for what was added up to that commit.
//! `tests/fixtures/0.3-dev` has what backups, imports and the cluster page store, and
//! `tests/fixtures/0.3-dev/connected` what `connect` stores. `tests/fixtures/0.3` has several connected
//! applications, a firewall, an upgrade of etcd, and a student's practice folder, tutorials and report.
#![expect(
    deprecated,
    clippy::unwrap_used,
    clippy::panic,
    clippy::type_complexity,
    reason = "old names; helpers that clippy does not see as tests; signatures in full"
)]

#[path = "compatibility/cluster.rs"]
mod cluster;
#[path = "compatibility/enums.rs"]
mod enums;
#[path = "compatibility/event.rs"]
mod event;
#[path = "compatibility/pki.rs"]
mod pki;
#[path = "compatibility/stored.rs"]
mod stored;
#[path = "compatibility/stored_1932aa7a.rs"]
mod stored_1932aa7a;
#[path = "compatibility/stored_7119d78.rs"]
mod stored_7119d78;
#[path = "compatibility/stored_ca5c682.rs"]
mod stored_ca5c682;
