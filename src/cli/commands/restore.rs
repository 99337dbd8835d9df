//! `quorate restore`: verifies a snapshot, and replaces the data of all members with it.

use std::{
    io::{self, Write},
    path::PathBuf,
    sync::Arc,
};

use clap::Args;
use color_eyre::eyre::Result;

use super::up::{self, ConsentArgs};
use crate::{
    cli::{
        args::{GlobalArgs, Target},
        error::{refusal_error, usage_error},
        exit::Exit,
        support::{
            backups::{self, rehearse, with_progress_bar},
            find::LoadedCluster,
            launch::plain_connector,
            user_files::parse_path,
        },
    },
    cluster::MemberName,
    logic::{
        script::quote,
        steps::{Consents, Operation, Request},
    },
    runtime::backup::{self, Nodes},
    ui::plain::lines::Paint,
};

#[derive(Debug, Args)]
#[command(mut_arg("move_aside", |arg| arg.help(
    "Move aside another cluster's data on this node; can be repeated"
)))]
#[command(mut_arg("adopt", |arg| arg.help(
    "Replace the existing cluster with this ID, which was not set up from the cluster file"
)))]
pub(crate) struct RestoreArgs {
    /// A snapshot or a copy of `member/snap/db` on this computer, or `NODE:/PATH` for one on a node
    pub file: String,
    #[command(flatten)]
    pub target: Target,
    /// Confirm with the cluster's name, instead of being asked for it
    #[arg(long, value_name = "NAME")]
    pub confirm: Option<String>,
    /// Only restore the snapshot into an isolated scratch etcd on a node, and read it back
    #[arg(long, conflicts_with = "confirm")]
    pub rehearse: bool,
    /// Restore without this member, whose machine is off; can be repeated
    #[arg(long, value_name = "NODE")]
    pub gone: Vec<MemberName>,
    #[command(flatten)]
    pub consents: ConsentArgs,
    /// Accept the host keys of new machines, but never a changed key
    #[arg(long)]
    pub accept_new_host_keys: bool,
}

pub(crate) fn restore(global: &GlobalArgs, args: &RestoreArgs) -> Result<Exit> {
    let gone = args.gone.iter().map(ToString::to_string).collect();
    let mut consents = Consents { gone, ..Consents::default() };
    args.consents.add_to(&mut consents);
    check_argument_order(args)?;
    let loaded = up::load(global, &args.target, &consents)?;
    let name = &loaded.cluster.name;
    if let Some(answer) = args.confirm.as_ref().filter(|answer| *answer != name.as_str()) {
        return Err(refusal_error(format!("{answer:?} is not {name}; nothing was changed")));
    }
    for node in args.gone.iter().chain(&args.consents.move_aside) {
        loaded.member(node)?;
    }
    let connector = Arc::new(plain_connector(global, &loaded, args.accept_new_host_keys));
    let nodes = backups::nodes(&loaded, Arc::clone(&connector))?;
    let path = local_copy(global, &loaded, &nodes, &args.file)?;
    let snapshot = backup::open(&path).map_err(|error| refusal_error(error.to_string()))?;
    if args.rehearse {
        let rehearsal = rehearse(global, &nodes, &snapshot)?;
        let line = if global.json {
            serde_json::to_string_pretty(&rehearsal)?
        } else {
            format!("{} {}", Paint(global.output_options().color).green("✓"), rehearsal.summary())
        };
        writeln!(io::stdout(), "{line}")?;
        return Ok(Exit::Success);
    }
    let (loaded, mut config) =
        up::configure(loaded, Request { operation: Operation::Restore(snapshot), consents })?;
    config.approved = args.confirm.is_some();
    let connector = connector.with_login(loaded.cluster.login.clone());
    up::launch(global, &loaded, config, args.accept_new_host_keys, connector)
}

/// Every other command takes the cluster first.
fn check_argument_order(args: &RestoreArgs) -> Result<()> {
    let is_snapshot = |word: &&str| {
        let path = parse_path(word);
        backup::is_database(&path) || word.contains(":/") && !path.exists()
    };
    match args.target.cluster.as_deref().filter(is_snapshot) {
        Some(file) => Err(usage_error(format!(
            "the snapshot comes before the cluster: quorate restore {} {}",
            quote(file),
            quote(&args.file)
        ))),
        None => Ok(()),
    }
}

/// Returns the snapshot's path on this computer. One on a node is copied here first.
fn local_copy(
    global: &GlobalArgs,
    loaded: &LoadedCluster,
    nodes: &Nodes,
    file: &str,
) -> Result<PathBuf> {
    let local = parse_path(file);
    let remote = file.split_once(':').filter(|(_, path)| path.starts_with('/') && !local.exists());
    let Some((Ok(node), path)) = remote.map(|(node, path)| (node.parse(), path)) else {
        return Ok(local);
    };
    let (member, dir) = (loaded.member(&node)?, backup::default_dir(&loaded.file));
    with_progress_bar(global, "Copying", |progress| {
        backup::fetch(nodes, member, path, &dir, progress)
    })
    .map(|backup| backup.path)
    .map_err(|error| refusal_error(format!("failed to copy {file}: {error}")))
}
