//! `quorate up`, and its variants `restart`, `replace` and `recover`.

use std::sync::Arc;

use clap::Args;
use color_eyre::eyre::Result;

use crate::{
    cli::{
        args::{How, Target},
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

/// With what another command asks for.
pub(crate) fn up(how: &How, args: &Up, more: Request) -> Result<Exit> {
    let mut found = opened(how, &args.target)?;
    if more.gone.is_empty() {
        switched_on(how, &found)?;
    }
    let members = &mut Arc::make_mut(&mut found.cluster).members;
    members.retain(|member| !more.gone.iter().any(|gone| gone == member.name.as_str()));
    if members.is_empty() {
        return Err(wrong(
            "--gone names every member; leave out at least one that has its data".to_owned(),
        ));
    }
    for node in args.move_aside.iter().chain(&more.replace) {
        found.member(node)?;
    }
    let mut config = planned(&found, Intent::Up)?;
    config.reviewed = args.plan.as_ref().map(|number| {
        let text = artifacts::reviewed(&found, number);
        let file = found.file.with_file_name(artifacts::file_name(number));
        Arc::new(Reviewed { number: number.clone(), text, file })
    });
    config.go = how.yes;
    let (move_aside, remove) = (args.move_aside.iter().cloned().collect(), args.remove.clone());
    config.request = Arc::new(Request {
        move_aside,
        remove,
        adopt: args.adopt,
        accept_older_file: args.accept_older_file,
        ..more
    });
    if how.wants_tui() {
        let mut terminal = tui::Session::default();
        return match interactive::follow(
            &mut terminal,
            &found,
            &config,
            args.accept_new_host_keys,
            None,
        )? {
            interactive::After::Exit(exit) => Ok(exit),
            // Nothing is behind this screen.
            interactive::After::Back { .. } => Ok(Exit::Stopped),
        };
    }
    run_plain(how, &found, config, args.accept_new_host_keys)
}

pub(crate) fn restart(how: &How, target: Target) -> Result<Exit> {
    let request = (RESTART.request)(None, jiff::Timestamp::now().as_second());
    up(how, &Up { target, ..Up::default() }, request)
}

pub(crate) fn replace(how: &How, args: Replace) -> Result<Exit> {
    let Replace { node, target, accept_new_host_keys } = args;
    let request = (REPLACE.request)(Some(&node), 0);
    up(how, &Up { target, accept_new_host_keys, ..Up::default() }, request)
}

pub(crate) fn recover(how: &How, Recover { target, gone }: Recover) -> Result<Exit> {
    up(how, &Up { target, ..Up::default() }, Request { gone, ..(RECOVER.request)(None, 0) })
}
