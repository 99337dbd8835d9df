//! `quorate check`: a read-only run of every step.

use std::{io::Write, sync::Arc};

use clap::Args;
use color_eyre::eyre::Result;

use super::status::text::fact_lines;
use crate::{
    app::{
        Exit,
        launch::run_config,
        status::{self, for_run::RunStatus},
    },
    cli::{
        args::{GlobalArgs, Target},
        keys::{self, Need},
        output::{terminal_table, terminal_width},
        plain_run::{load_cluster, plain_connector, run_engine},
        stream,
    },
    logic::record::Intent,
    ui::plain::Reporter,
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
    let mut loaded = load_cluster(global, &args.target)?;
    let connector = Arc::new(plain_connector(global, &loaded, args.accept_new_host_keys));
    keys::obtain(global, &args.target, &mut loaded, &connector, Need::All)?;

    let mut config = run_config(&loaded, Intent::Check)?;
    config.expiry_warning_days = i32::try_from(args.warn_days).unwrap_or(i32::MAX);
    let run_status = RunStatus::new(&loaded, &connector);
    config.status = Some(Arc::clone(&run_status) as _);
    let mut reporter =
        Reporter::new(stream::stdout(), global.output_options()).with_width(terminal_width());
    let ended = run_engine(global, &loaded, config, Arc::clone(&connector), &mut reporter)?;
    if !global.json && reporter.state().needs_poll() {
        reporter.set_status(status::poll(&loaded, &connector)?);
    }

    if !global.json
        && !global.quiet
        && let Some(report) = run_status.take_report()
    {
        write!(stream::stdout(), "{}", fact_lines(&report))?;
    }
    reporter.finish(ended, &terminal_table(reporter.state()))?;
    Ok(ended.into())
}
