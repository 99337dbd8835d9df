//! `quorate check`: a read-only run of every step.

use clap::Args;
use color_eyre::eyre::Result;

use crate::{
    cli::{
        args::{GlobalArgs, Target},
        support::launch::{load_cluster, run_config, run_plain},
    },
    event::Intent,
    exit::Exit,
};

#[derive(Debug, Args)]
pub(crate) struct CheckArgs {
    #[command(flatten)]
    pub target: Target,
    /// Warn about certificates that expire within this many days
    #[arg(long, value_name = "N", default_value_t = 30)]
    pub warn_days: u32,
    /// Accept the host keys of new machines, but never a changed key
    #[arg(long)]
    pub accept_new_host_keys: bool,
}

pub(crate) fn check(global: &GlobalArgs, args: &CheckArgs) -> Result<Exit> {
    let loaded = load_cluster(global, &args.target)?;
    let mut config = run_config(&loaded, Intent::Check)?;
    config.expiry_warning_days = i32::try_from(args.warn_days).unwrap_or(i32::MAX);
    run_plain(global, &loaded, config, args.accept_new_host_keys)
}
