//! `quorate up`, and its variants `restart`, `replace` and `recover`.

use std::sync::Arc;

use clap::Args;
use color_eyre::eyre::Result;

use crate::{
    cli::{
        args::{GlobalArgs, Target},
        error::wrong,
        interactive,
        support::{
            artifacts,
            launch::{opened, planned, run_plain},
            machines::switched_on,
        },
    },
    cluster::{ClusterId, MemberName},
    engine::config::Reviewed,
    event::Intent,
    exit::Exit,
    steps::{
        Request,
        reconcile::operation::{RECOVER, REPLACE, RESTART},
    },
    tui,
};

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct Up {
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
pub(crate) struct Replace {
    /// The member's name
    pub node: MemberName,
    #[command(flatten)]
    pub target: Target,
    /// Accept the new machine's host key without asking
    #[arg(long)]
    pub accept_new_host_keys: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Recover {
    #[command(flatten)]
    pub target: Target,
    /// Continue without this member, whose machine is off for good; can be repeated
    #[arg(long, value_name = "NAME|ID")]
    pub gone: Vec<String>,
}

/// Runs `up`. `restart`, `replace` and `recover` pass their operation in `request`.
pub(crate) fn up(global: &GlobalArgs, args: &Up, request: Request) -> Result<Exit> {
    let mut loaded = opened(global, &args.target)?;
    if request.gone.is_empty() {
        switched_on(global, &loaded)?;
    }
    let members = &mut Arc::make_mut(&mut loaded.cluster).members;
    members.retain(|member| !request.gone.iter().any(|gone| gone == member.name.as_str()));
    if members.is_empty() {
        return Err(wrong(
            "--gone names every member; leave out at least one that has its data".to_owned(),
        ));
    }
    for node in args.move_aside.iter().chain(&request.replace) {
        loaded.member(node)?;
    }
    let mut config = planned(&loaded, Intent::Up)?;
    config.reviewed = args.plan.as_ref().map(|plan_id| {
        let text = artifacts::reviewed(&loaded, plan_id);
        let file = loaded.file.with_file_name(artifacts::file_name(plan_id));
        Arc::new(Reviewed { number: plan_id.clone(), text, file })
    });
    config.go = global.yes;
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
        return match interactive::follow(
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
    up(global, &Up { target, ..Up::default() }, request)
}

pub(crate) fn replace(global: &GlobalArgs, args: Replace) -> Result<Exit> {
    let Replace { node, target, accept_new_host_keys } = args;
    let request = (REPLACE.request)(Some(&node), 0);
    up(global, &Up { target, accept_new_host_keys, ..Up::default() }, request)
}

pub(crate) fn recover(global: &GlobalArgs, Recover { target, gone }: Recover) -> Result<Exit> {
    up(global, &Up { target, ..Up::default() }, Request { gone, ..(RECOVER.request)(None, 0) })
}
