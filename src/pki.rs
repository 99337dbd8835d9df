//! Issues a cluster's certificates, and validates them before etcd uses them.
//!
//! This module knows X.509 and etcd's requirements, but nothing about nodes, SSH or the screen.
//! Callers pass the time in Unix seconds, because validity depends on the node's clock.

pub mod ca;
pub mod client;
mod cost;
pub(crate) mod credentials;
pub mod describe;
mod embedded;
mod expired;
pub(crate) mod extra_names;
pub mod files;
#[expect(clippy::disallowed_methods, reason = "writes a .gitignore beside the keys")]
pub mod gitignore;
pub mod inspect;
pub mod issue;
#[expect(clippy::disallowed_methods, reason = "checks which files exist")]
pub mod missing;
pub mod parse;
pub mod pem;
pub mod request;
pub(crate) mod root_user;
pub mod set;
pub mod sort;
pub(crate) mod trust;
mod validity;

pub use self::{
    ca::BadAuthority,
    expired::expired_certificate,
    files::{BadFiles, inspect_files},
    inspect::{BadBundle, Bundle, Check, Need, Requirement, Verdict},
    issue::{Authority, IssueError, Pair, Subject},
    pem::BadPem,
    set::{Pairs, Set, WriteError, issue_for},
    validity::Validity,
};
