//! `quorate reset`: ends the cluster after the user confirms the cluster's name.

use std::sync::Arc;

use clap::Args;
use color_eyre::eyre::Result;

use crate::{
    cli::{
        args::{GlobalArgs, Target},
        error::refusal_error,
        exit::Exit,
        support::launch::{load_cluster, run_config, run_plain},
    },
    cluster::ClusterName,
    event::Intent,
    logic::steps::Operation,
    ui::plain::ask,
};

#[derive(Debug, Args)]
pub(crate) struct ResetArgs {
    #[command(flatten)]
    pub target: Target,
    /// Also remove the packages
    #[arg(long)]
    pub packages: bool,
    /// Confirm with the cluster's name, instead of being asked for it
    #[arg(long, value_name = "NAME")]
    pub confirm: Option<ClusterName>,
}

pub(crate) fn reset(global: &GlobalArgs, args: &ResetArgs) -> Result<Exit> {
    let loaded = load_cluster(global, &args.target)?;
    let name = &loaded.cluster.name;
    let answer = match &args.confirm {
        Some(confirm) => confirm.to_string(),
        None => ask::line(&format!(
            "This stops etcd on all {} nodes of {name}, and moves its data and files aside.\n\
             To confirm, type the cluster's name: ",
            loaded.cluster.members.len()
        ))
        .ok_or_else(|| {
            refusal_error(format!("no terminal to ask for confirmation; use --confirm {name}"))
        })?,
    };
    if answer.trim() != name.as_str() {
        return Err(refusal_error(format!("{answer:?} is not {name}; nothing was changed")));
    }
    let mut config = run_config(&loaded, Intent::Reset)?;
    config.approved = true;
    config.request = Arc::new(Operation::Reset { remove_packages: args.packages }.into());
    run_plain(global, &loaded, config, false)
}
