//! One module per subcommand.

pub(super) mod certs;
pub(super) mod completions;
pub(super) mod explain;
pub(super) mod export;
pub(super) mod kubernetes;
pub(super) mod man;
pub(super) mod plan;
pub(super) mod practice;
pub(super) mod recover;
pub(super) mod replace;
pub(super) mod replay;
pub(super) mod restart;
pub(super) mod run;
pub(super) mod shell;
pub(super) mod status;
