//! `quorate restore`: verifies a snapshot, and replaces the data of all members with it.

use std::{
    io::{self, IsTerminal, Write},
    sync::Arc,
};

use clap::Args;
use color_eyre::eyre::Result;
use serde_json::json;

use super::{
    backup::rehearse,
    up::{self, ConsentArgs},
};
use crate::{
    app::{self, Exit, backups, confirmation::Confirmation, user_files::parse_path},
    base::{input_file, sanitize},
    cli::{
        args::{GlobalArgs, Target},
        error::usage_error,
        output::with_progress_bar,
        plain_run::plain_connector,
        stream,
    },
    cluster::MemberName,
    logic::{
        script::quote,
        steps::{Consents, Operation, Request},
    },
    runtime::backup::Rehearsal,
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
    /// Only print the value that this key has in the snapshot
    #[arg(long, value_name = "KEY", conflicts_with_all = ["confirm", "rehearse"])]
    pub get: Option<String>,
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
    // Without `--confirm`, the run asks once it has shown its plan.
    if let Some(given) = &args.confirm {
        Confirmation::Restore
            .require(&loaded.cluster.name, Some(given), |_| None)
            .map_err(app::Error::from)?;
    }
    for node in args.gone.iter().chain(&args.consents.move_aside) {
        loaded.member(node)?;
    }

    let connector = Arc::new(plain_connector(global, &loaded, args.accept_new_host_keys));
    let nodes = backups::nodes(&loaded, Arc::clone(&connector))?;
    let snapshot = with_progress_bar(global, "Copying", |progress| {
        backups::open_argument(&loaded, &nodes, &args.file, progress)
    })?;
    if let Some(key) = &args.get {
        print_value(global, key, &backups::stored_value(&snapshot, key)?)?;
        return Ok(Exit::Success);
    }
    if args.rehearse {
        print_rehearsal(global, &rehearse(global, &nodes, &snapshot)?)?;
        return Ok(Exit::Success);
    }

    let request = Request { operation: Operation::Restore(snapshot), consents };
    let (loaded, config) =
        up::prepare(global, &args.target, loaded, request, &connector, args.confirm.is_some())?;
    let connector = connector.with_login(loaded.cluster.login.clone());
    up::launch(global, &loaded, config, connector)
}

/// Prints the exact bytes, except to a terminal, which they could control.
fn print_value(global: &GlobalArgs, key: &str, value: &[u8]) -> Result<()> {
    let mut out = stream::stdout();
    if global.json {
        let value = openssl::base64::encode_block(value);
        writeln!(out, "{:#}", json!({ "key": key, "value_base64": value }))?;
    } else if io::stdout().is_terminal() {
        writeln!(out, "{}", sanitize::text(&String::from_utf8_lossy(value)))?;
    } else {
        out.write_all(value)?;
    }
    Ok(out.flush()?)
}

fn print_rehearsal(global: &GlobalArgs, rehearsal: &Rehearsal) -> Result<()> {
    let paint = Paint(global.output_options().color);
    let line = if global.json {
        serde_json::to_string_pretty(rehearsal)?
    } else {
        format!("{} {}", paint.green("✓"), rehearsal.summary())
    };
    writeln!(stream::stdout(), "{line}")?;

    for warning in rehearsal.warnings() {
        writeln!(stream::stderr(), "{} {warning}", paint.warning("!"))?;
    }
    Ok(())
}

/// Every other command takes the cluster first.
fn check_argument_order(args: &RestoreArgs) -> Result<()> {
    let is_snapshot = |word: &&str| {
        let path = parse_path(word);
        input_file::is_snapshot(&path) || (word.contains(":/") && !path.exists())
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
