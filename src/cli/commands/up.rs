//! `quorate up`, and its variants `restart`, `replace`, `recover` and `defrag`.

use std::sync::Arc;

use clap::Args;
use color_eyre::eyre::Result;

use crate::{
    cli::{
        args::{GlobalArgs, Target},
        interactive,
        support::{
            artifacts,
            launch::{load_cluster, run_config, run_plain},
            machines::start_if_off,
        },
    },
    cluster::{ClusterId, MemberName},
    engine::config::ReviewedPlan,
    event::Intent,
    exit::Exit,
    reconcile::operation::{COMPACT, DEFRAGMENT, RECOVER, REPLACE, RESTART},
    steps::Request,
    tui,
};

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct UpArgs {
    #[command(flatten)]
    pub target: Target,
    /// Run only if this is still the plan; `quorate plan` shows its ID
    #[arg(long, value_name = "ID")]
    pub plan: Option<String>,
    /// Move aside whatever is in the way on this node; can be repeated
    #[arg(long, value_name = "NODE")]
    pub move_aside: Vec<MemberName>,
    /// Remove this member, which is not in the cluster file; can be repeated
    #[arg(long, value_name = "NAME|ID")]
    pub remove: Vec<String>,
    /// Look after the existing cluster with this ID, which was not set up from the cluster file
    #[arg(long, value_name = "ID")]
    pub adopt: Option<ClusterId>,
    /// Apply this file even though another copy of it has changed the cluster since
    #[arg(long)]
    pub accept_older_file: bool,
    /// Accept the host keys of new machines, but never a changed key
    #[arg(long)]
    pub accept_new_host_keys: bool,
}

#[derive(Debug, Args)]
pub(crate) struct ReplaceArgs {
    /// The member's name
    pub node: MemberName,
    #[command(flatten)]
    pub target: Target,
    /// Accept the new machine's host key without asking
    #[arg(long)]
    pub accept_new_host_keys: bool,
}

#[derive(Debug, Args)]
pub(crate) struct RecoverArgs {
    #[command(flatten)]
    pub target: Target,
    /// Continue without this member, whose machine is off for good; can be repeated
    #[arg(long, value_name = "NAME|ID")]
    pub gone: Vec<String>,
}

#[derive(Debug, Args)]
pub(crate) struct DefragArgs {
    #[command(flatten)]
    pub target: Target,
    /// Discard all old revisions first
    #[arg(long)]
    pub compact: bool,
}

/// Runs `up`. Its variants pass their operation in `request`.
pub(crate) fn up(global: &GlobalArgs, args: &UpArgs, request: Request) -> Result<Exit> {
    let mut loaded = load_cluster(global, &args.target)?;
    if request.gone.is_empty() {
        start_if_off(global, &loaded)?;
    }
    loaded.leave_out(&request.gone)?;
    for node in args.move_aside.iter().chain(&request.replace) {
        loaded.member(node)?;
    }
    let mut config = run_config(&loaded, Intent::Up)?;
    config.reviewed = args.plan.as_ref().map(|plan_id| {
        let text = artifacts::read_saved_plan(&loaded, plan_id);
        let file = loaded.file.with_file_name(artifacts::plan_file_name(plan_id));
        Arc::new(ReviewedPlan { number: plan_id.clone(), text, file })
    });
    config.approved = global.yes;
    let (move_aside, remove) = (args.move_aside.iter().cloned().collect(), args.remove.clone());
    config.request = Arc::new(Request {
        move_aside,
        remove,
        adopt: args.adopt,
        accept_older_file: args.accept_older_file,
        ..request
    });
    if global.wants_tui() {
        let mut terminal = tui::Session::default();
        return match interactive::run_loop(
            &mut terminal,
            &loaded,
            &config,
            args.accept_new_host_keys,
            None,
        )? {
            interactive::NextAction::Exit(exit) => Ok(exit),
            // There is no wizard to return to.
            interactive::NextAction::Back { .. } => Ok(Exit::Stopped),
        };
    }
    run_plain(global, &loaded, config, args.accept_new_host_keys)
}

pub(crate) fn restart(global: &GlobalArgs, target: Target) -> Result<Exit> {
    let request = (RESTART.request)(None, jiff::Timestamp::now().as_second());
    up(global, &UpArgs { target, ..UpArgs::default() }, request)
}

pub(crate) fn replace(global: &GlobalArgs, args: ReplaceArgs) -> Result<Exit> {
    let ReplaceArgs { node, target, accept_new_host_keys } = args;
    let request = (REPLACE.request)(Some(&node), 0);
    up(global, &UpArgs { target, accept_new_host_keys, ..UpArgs::default() }, request)
}

pub(crate) fn recover(
    global: &GlobalArgs,
    RecoverArgs { target, gone }: RecoverArgs,
) -> Result<Exit> {
    up(
        global,
        &UpArgs { target, ..UpArgs::default() },
        Request { gone, ..(RECOVER.request)(None, 0) },
    )
}

pub(crate) fn defrag(
    global: &GlobalArgs,
    DefragArgs { target, compact }: DefragArgs,
) -> Result<Exit> {
    let operation = if compact { COMPACT } else { DEFRAGMENT };
    up(global, &UpArgs { target, ..UpArgs::default() }, (operation.request)(None, 0))
}
