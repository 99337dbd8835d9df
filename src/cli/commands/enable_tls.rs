//! `quorate enable-tls`: moves the data of a cluster without TLS to a cluster with TLS.

use clap::Args;
use color_eyre::eyre::Result;

use super::up::{self, ConsentArgs};
use crate::{
    app::{self, Exit, confirmation::Confirmation},
    cli::{
        args::{GlobalArgs, Target},
        plain_run::{load_cluster, plain_connector},
    },
    logic::steps::{Operation, Request},
};

#[derive(Debug, Args)]
pub(crate) struct EnableTlsArgs {
    #[command(flatten)]
    pub target: Target,
    /// Confirm with the cluster's name, instead of being asked for it
    #[arg(long, value_name = "NAME")]
    pub confirm: Option<String>,
    #[command(flatten)]
    pub consents: ConsentArgs,
}

pub(crate) fn enable_tls(global: &GlobalArgs, args: &EnableTlsArgs) -> Result<Exit> {
    let loaded = load_cluster(global, &args.target)?;
    // Without `--confirm`, the run asks once it has shown its plan.
    if let Some(given) = &args.confirm {
        Confirmation::EnableTls
            .require(&loaded.cluster.name, Some(given), |_| None)
            .map_err(app::Error::from)?;
    }
    let mut request = Request::from(Operation::EnableTls);
    args.consents.add_to(&mut request.consents);

    let connector = plain_connector(global, &loaded, false);
    let (loaded, config) =
        up::prepare(global, &args.target, loaded, request, &connector, args.confirm.is_some())?;
    up::launch(global, &loaded, config, connector)
}
