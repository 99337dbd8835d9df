//! `quorate enable-tls`: moves the data of a cluster without TLS to a cluster with TLS.

use std::{io, sync::Arc};

use clap::Args;
use color_eyre::eyre::Result;

use super::certs::print_issued;
use crate::{
    app::{
        Exit,
        certificates::IssuedFiles,
        confirmation::{Confirmation, ConfirmationError},
        enable_tls::{Operator, move_to_tls},
    },
    cli::{
        args::{GlobalArgs, Target},
        output::print_note,
        plain_run::{load_cluster, plain_connector, run_plain_with},
    },
    cluster::ClusterName,
    ui::plain::ask,
};

#[derive(Debug, Args)]
pub(crate) struct EnableTlsArgs {
    #[command(flatten)]
    pub target: Target,
    /// Confirm with the cluster's name, instead of being asked for it
    #[arg(long, value_name = "NAME")]
    pub confirm: Option<String>,
}

struct Terminal<'a> {
    global: &'a GlobalArgs,
    confirm: Option<&'a str>,
}

impl Operator for Terminal<'_> {
    fn note(&self, text: &str) -> io::Result<()> {
        print_note(self.global, text)
    }

    fn show_certificates(&self, issued: &IssuedFiles) -> io::Result<()> {
        print_issued(self.global, issued)
    }

    fn confirm(&self, name: &ClusterName) -> Result<(), ConfirmationError> {
        let ask = |question: &str| (!self.global.json).then(|| ask::line(question))?;
        Confirmation::EnableTls.require(name, self.confirm, ask)
    }
}

pub(crate) fn enable_tls(global: &GlobalArgs, args: &EnableTlsArgs) -> Result<Exit> {
    let loaded = load_cluster(global, &args.target)?;
    let connector = Arc::new(plain_connector(global, &loaded, false));
    let terminal = Terminal { global, confirm: args.confirm.as_deref() };
    let Some(config) = move_to_tls(&loaded, &connector, &terminal)? else {
        return Ok(Exit::Success);
    };
    run_plain_with(global, &loaded, config, connector.with_login(loaded.cluster.login.clone()))
}
