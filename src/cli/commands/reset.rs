//! `quorate reset`: ends the cluster after the user confirms the cluster's name.

use std::{io::Write, sync::Arc};

use clap::Args;
use color_eyre::eyre::Result;

use crate::{
    app::{
        self, Exit,
        confirmation::{Confirmation, reset_warning},
        launch::run_config,
    },
    cli::{
        args::{GlobalArgs, Target},
        keys::{self, Need},
        plain_run::{load_cluster, plain_connector, run_plain},
        stream,
    },
    cluster::ClusterName,
    logic::{record::Intent, steps::Operation},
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
    let mut loaded = load_cluster(global, &args.target)?;
    let name = &loaded.cluster.name;
    let nodes = loaded.cluster.members.len();
    let given = args.confirm.as_ref().map(ClusterName::as_str);
    if given.is_none()
        && let Some(warning) = reset_warning(&loaded)
    {
        writeln!(stream::stderr(), "{warning}")?;
    }
    Confirmation::Reset { nodes }.require(name, given, ask::line).map_err(app::Error::from)?;

    let connector = plain_connector(global, &loaded, false);
    keys::obtain(global, &args.target, &mut loaded, &connector, Need::Any)?;

    let mut config = run_config(&loaded, Intent::Reset)?;
    config.approved = true;
    config.request = Arc::new(Operation::Reset { remove_packages: args.packages }.into());
    run_plain(global, &loaded, config, connector)
}
