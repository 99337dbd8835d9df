//! `quorate backup`: saves a snapshot on this computer, or lists the backups.

use std::{io::Write, path::PathBuf};

use clap::Args;
use color_eyre::eyre::{Result, WrapErr};
use serde_json::json;

use crate::{
    app::{Exit, backups},
    base::units::{age, bytes},
    cli::{
        args::{GlobalArgs, Target},
        keys::{self, Need},
        output::with_progress_bar,
        plain_run::{load_cluster, plain_connector},
        stream,
    },
    logic::steps::backup::{snapshot::Snapshot, status::BackupStatus},
    runtime::backup::{self, Backup, Nodes, Rehearsal},
    ui::plain::lines::Paint,
};

#[derive(Debug, Args)]
pub(crate) struct BackupArgs {
    #[command(flatten)]
    pub target: Target,
    /// The folder on this computer [default: backups/ beside the cluster file]
    #[arg(long, value_name = "DIR")]
    pub into: Option<PathBuf>,
    /// List the backups on this computer and on the nodes, instead of saving one
    #[arg(long, conflicts_with = "rehearse")]
    pub list: bool,
    /// Also restore the backup into an isolated scratch etcd on a node, and read it back
    #[arg(long)]
    pub rehearse: bool,
    /// Accept the host keys of new machines, but never a changed key
    #[arg(long)]
    pub accept_new_host_keys: bool,
}

pub(crate) fn backup(global: &GlobalArgs, args: &BackupArgs) -> Result<Exit> {
    let mut loaded = load_cluster(global, &args.target)?;
    let connector = plain_connector(global, &loaded, args.accept_new_host_keys);
    keys::obtain(global, &args.target, &mut loaded, &connector, Need::None)?;

    let nodes = backups::nodes(&loaded, connector.into())?;
    let dir = args.into.clone().unwrap_or_else(|| backup::default_dir(&loaded.file));
    if args.list {
        let status = backups::name_cluster(&loaded, backup::list(&nodes, &dir));
        return print_list(global, &loaded.argument(), &status);
    }

    let backup = with_progress_bar(global, "Saving", |progress| {
        backups::save(&loaded, &nodes, &dir, progress)
    })?;
    let rehearsal = if args.rehearse {
        Some(rehearse(global, &nodes, &backup::open(&backup.path)?)?)
    } else {
        None
    };

    print_saved(global, &backup, rehearsal.as_ref())?;
    let paint = Paint(global.output_options().color);
    for warning in backups::warnings(&loaded, &backup) {
        writeln!(stream::stderr(), "{} {warning}", paint.warning("!"))?;
    }
    Ok(Exit::Success)
}

fn print_saved(global: &GlobalArgs, backup: &Backup, rehearsal: Option<&Rehearsal>) -> Result<()> {
    let mut out = stream::stdout();
    let paint = Paint(global.output_options().color);
    let Backup { path, metadata, .. } = backup;

    if global.json {
        writeln!(
            out,
            "{:#}",
            json!({ "backup": serde_json::to_value(backup)?, "rehearsal": rehearsal })
        )?;
    } else if global.quiet {
        writeln!(out, "{}", path.display())?;
    } else {
        writeln!(out, "{} Saved {}", paint.green("✓"), path.display())?;
        writeln!(out, "  {}, {}", bytes(metadata.bytes), backup.summary())?;
        if let Some(rehearsal) = rehearsal {
            writeln!(out, "{} {}", paint.green("✓"), rehearsal.summary())?;
        }
    }
    Ok(())
}

fn print_list(global: &GlobalArgs, cluster: &str, status: &BackupStatus) -> Result<Exit> {
    let mut out = stream::stdout();
    let now = jiff::Timestamp::now().as_second();
    if global.json {
        writeln!(out, "{:#}", json!(status.backups))?;
    } else if status.backups.is_empty() {
        writeln!(out, "No backup found. `quorate backup {cluster}` saves one.")?;
    } else {
        writeln!(out, "{:>8}  {:>7}  FILE", "AGE", "SIZE")?;
        for backup in &status.backups {
            let note = backup.caveat().map_or_default(|caveat| format!("  ({caveat})"));
            let age = age(now.saturating_sub(backup.taken_unix));
            writeln!(out, "{age:>8}  {:>7}  {}{note}", bytes(backup.bytes), backup.location())?;
        }
    }

    for (node, reason) in &status.unreachable {
        writeln!(stream::stderr(), "! {node} could not be asked: {reason}")?;
    }
    for warning in &status.warnings {
        writeln!(stream::stderr(), "! {}", warning.with_remedy())?;
    }
    Ok(Exit::Success)
}

pub(super) fn rehearse(
    global: &GlobalArgs,
    nodes: &Nodes,
    snapshot: &Snapshot,
) -> Result<Rehearsal> {
    with_progress_bar(global, "Rehearsing", |progress| backup::rehearse(nodes, snapshot, progress))
        .wrap_err_with(|| {
            format!("failed to rehearse a restore of {}", snapshot.file.path.display())
        })
}
