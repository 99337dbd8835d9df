//! `quorate up`, and its variants `restart`, `replace`, `recover` and `defrag`.

use std::{
    io::{self, IsTerminal},
    sync::Arc,
};

use clap::Args;
use color_eyre::eyre::Result;
use itertools::Itertools;

use crate::{
    app::{
        self, Exit,
        cluster_file::LoadedCluster,
        confirmation::Confirmation,
        disposable,
        launch::{configure, reviewed_plan},
    },
    cli::{
        args::{GlobalArgs, Target},
        error::usage_error,
        keys::{self, Need},
        machines::start_if_off,
        plain_run::{load_cluster, plain_connector, run_plain},
    },
    cluster::{ClusterId, MemberName},
    logic::{
        findings::{KeptSettings, KeptVersion},
        steps::{Consents, Operation, Request, request::Defragment},
    },
    runtime::engine::{RunConfig, connector::ssh::SshConnector},
    ui::{interactive, plain::ask, terminal},
};

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct UpArgs {
    #[command(flatten)]
    pub target: Target,
    /// Run only if this is still the plan; `quorate plan` shows its ID
    #[arg(long, value_name = "ID")]
    pub plan: Option<String>,
    #[command(flatten)]
    pub consents: ConsentArgs,
    /// Remove this member, which is not in the cluster file; can be repeated
    // The help lists it right after `--move-aside`.
    #[arg(long, value_name = "NAME|ID", display_order = 1)]
    pub remove: Vec<String>,
    /// Accept the host keys of new machines, but never a changed key
    #[arg(long)]
    pub accept_new_host_keys: bool,
    /// Confirm with the cluster's name that its machines are disposable, as its file says
    #[arg(long, value_name = "NAME")]
    pub disposable: Option<String>,
    /// Confirm with the cluster's name, even if starting over ends a cluster with keys
    #[arg(long, value_name = "NAME")]
    pub confirm: Option<String>,
}

// The consents of `up`, `replace`, `recover`, `restore` and `enable-tls`. A doc comment would replace each command's summary.
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct ConsentArgs {
    /// Move aside whatever is in the way on this node; can be repeated
    #[arg(long, value_name = "NODE")]
    pub move_aside: Vec<MemberName>,
    /// Look after the existing cluster with this ID, which was not set up from the cluster file
    #[arg(long, value_name = "ID")]
    pub adopt: Option<ClusterId>,
    /// Write the adopted cluster's etcd version, or `package`, into the cluster file
    #[arg(long, value_name = "VERSION", requires = "adopt")]
    pub keep_version: Option<KeptVersion>,
    /// Write the adopted cluster's data directory into the cluster file
    #[arg(long, value_name = "PATH", requires = "adopt")]
    pub keep_data_dir: Option<String>,
    /// Apply this file even though another copy of it has changed the cluster since
    #[arg(long)]
    pub accept_older_file: bool,
}

impl ConsentArgs {
    pub(super) fn add_to(&self, consents: &mut Consents) {
        consents.move_aside.extend(self.move_aside.iter().cloned());
        consents.kept =
            KeptSettings { version: self.keep_version, data_dir: self.keep_data_dir.clone() };
        consents.adopt = self.adopt;
        consents.accept_older_file = self.accept_older_file;
    }
}

#[derive(Debug, Args)]
pub(crate) struct ReplaceArgs {
    /// The member's name, or that of its successor in the cluster file
    pub node: MemberName,
    #[command(flatten)]
    pub target: Target,
    /// Accept the new machine's host key without asking
    #[arg(long)]
    pub accept_new_host_keys: bool,
    #[command(flatten)]
    pub consents: ConsentArgs,
}

#[derive(Debug, Args)]
#[command(mut_arg("adopt", |arg| arg.help(
    "Recover the existing cluster with this ID, which was not set up from the cluster file"
)))]
pub(crate) struct RecoverArgs {
    #[command(flatten)]
    pub target: Target,
    /// Continue without this member, whose machine is off for good; can be repeated
    #[arg(long, value_name = "NAME|ID")]
    pub gone: Vec<String>,
    #[command(flatten)]
    pub consents: ConsentArgs,
}

#[derive(Debug, Args)]
pub(crate) struct DefragArgs {
    #[command(flatten)]
    pub target: Target,
    /// Discard all old revisions first
    #[arg(long)]
    pub compact: bool,
}

/// Runs `up`, or one of its variants.
pub(crate) fn up(global: &GlobalArgs, args: &UpArgs, mut request: Request) -> Result<Exit> {
    let consents = &mut request.consents;
    args.consents.add_to(consents);
    consents.remove.clone_from(&args.remove);

    let loaded = load(global, &args.target, consents)?;
    if let Some(given) = &args.confirm {
        Confirmation::EndCluster
            .require(&loaded.cluster.name, Some(given), |_| None)
            .map_err(app::Error::from)?;
        consents.ends_used_cluster = true;
    }
    if request.operation == Operation::Apply {
        confirm_disposable(global, &loaded, args.disposable.as_deref())?;
    }

    let connector = plain_connector(global, &loaded, args.accept_new_host_keys);
    let is_approved = global.yes || args.confirm.is_some();
    let (loaded, mut config) =
        prepare(global, &args.target, loaded, request, &connector, is_approved)?;
    config.reviewed = args.plan.as_ref().map(|plan_id| Arc::new(reviewed_plan(&loaded, plan_id)));
    launch(global, &loaded, config, connector)
}

/// Requires the cluster's name for machines that its file calls disposable. The screen asks itself.
fn confirm_disposable(
    global: &GlobalArgs,
    loaded: &LoadedCluster,
    given: Option<&str>,
) -> Result<()> {
    if given.is_some() && !loaded.cluster.disposable {
        let file = loaded.file.display();
        return Err(usage_error(format!("--disposable needs disposable = true in {file}")));
    }
    if !disposable::needs_confirmation(loaded) || (given.is_none() && global.wants_tui()) {
        return Ok(());
    }

    let can_ask = !global.json && !global.yes && io::stdin().is_terminal();
    let addresses = loaded.cluster.members.iter().map(|member| member.address).join(", ");
    let machines = format!(
        "The cluster file says that these machines are disposable: {addresses}\n\
         A course runs its scripts on them as root."
    );
    let ask = |question: &str| {
        if can_ask { ask::line(&format!("{machines}\n{question}")) } else { None }
    };
    Confirmation::Disposable.require(&loaded.cluster.name, given, ask).map_err(app::Error::from)?;
    Ok(disposable::confirm(loaded)?)
}

/// Loads the cluster, and starts its practice machines unless some are meant to stay off.
pub(super) fn load(
    global: &GlobalArgs,
    target: &Target,
    consents: &Consents,
) -> Result<LoadedCluster> {
    let loaded = load_cluster(global, target)?;
    if consents.gone.is_empty() {
        start_if_off(global, &loaded)?;
    }
    Ok(loaded)
}

/// Configures the run, with the keys that it needs. The screen offers to copy them itself.
pub(super) fn prepare(
    global: &GlobalArgs,
    target: &Target,
    mut loaded: LoadedCluster,
    request: Request,
    connector: &SshConnector,
    approved: bool,
) -> Result<(LoadedCluster, RunConfig)> {
    if approved || !global.wants_tui() || target.copy_keys {
        loaded.leave_out(&request.consents.gone)?;
        keys::obtain(global, target, &mut loaded, connector, Need::All)?;
    }

    let (loaded, config) = configure(loaded, request)?;
    Ok((loaded, RunConfig { approved, ..config }))
}

/// Shows the run on the screen. One that is approved in advance prints lines, through `connector`.
pub(super) fn launch(
    global: &GlobalArgs,
    loaded: &LoadedCluster,
    config: RunConfig,
    connector: SshConnector,
) -> Result<Exit> {
    if config.approved || !global.wants_tui() {
        return run_plain(global, loaded, config, connector);
    }

    let mut terminal = terminal::Session::default();
    let next =
        interactive::run_loop(&mut terminal, loaded, &config, Some(&connector), None, Vec::new())?;
    Ok(match next {
        interactive::NextAction::Exit(exit) => exit,
        // There is no wizard to return to.
        interactive::NextAction::Back { .. } | interactive::NextAction::BackToNodes => {
            Exit::Stopped
        }
    })
}

pub(crate) fn restart(global: &GlobalArgs, target: Target) -> Result<Exit> {
    let request = Operation::Restart { before_ms: jiff::Timestamp::now().as_millisecond() }.into();
    up(global, &UpArgs { target, ..UpArgs::default() }, request)
}

pub(crate) fn replace(global: &GlobalArgs, args: ReplaceArgs) -> Result<Exit> {
    let ReplaceArgs { node, target, accept_new_host_keys, consents } = args;
    let request = Operation::Replace(node).into();
    up(global, &UpArgs { target, consents, accept_new_host_keys, ..UpArgs::default() }, request)
}

pub(crate) fn recover(
    global: &GlobalArgs,
    RecoverArgs { target, gone, consents }: RecoverArgs,
) -> Result<Exit> {
    up(
        global,
        &UpArgs { target, consents, ..UpArgs::default() },
        Request {
            operation: Operation::Recover,
            consents: Consents { gone, ..Consents::default() },
        },
    )
}

pub(crate) fn defrag(
    global: &GlobalArgs,
    DefragArgs { target, compact }: DefragArgs,
) -> Result<Exit> {
    let mode = if compact { Defragment::Compact } else { Defragment::KeepHistory };
    up(global, &UpArgs { target, ..UpArgs::default() }, Operation::Defragment(mode).into())
}
