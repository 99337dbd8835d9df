//! One module per subcommand.

pub(super) mod backup;
pub(super) mod certs;
pub(super) mod check;
pub(super) mod completions;
pub(super) mod connect;
pub(super) mod course;
pub(super) mod enable_tls;
pub(super) mod explain;
pub(super) mod export;
pub(super) mod import;
pub(super) mod man;
pub(super) mod members;
pub(super) mod plan;
pub(super) mod practice;
pub(super) mod replay;
pub(super) mod report;
pub(super) mod reset;
pub(super) mod restore;
pub(super) mod shell;
pub(super) mod status;
pub(super) mod up;
