//! `quorate connect`: gives an application its certificate and settings. `quorate kubernetes` is its
//! older form.

use std::{
    io::Write,
    path::{Path, PathBuf},
    sync::LazyLock,
};

use clap::{
    Args, ValueEnum,
    builder::{EnumValueParser, PossibleValue, TypedValueParser},
};
use color_eyre::eyre::Result;
use serde_json::json;

use crate::{
    app::{
        Exit,
        applications::{self, Request},
        cluster_file::LoadedCluster,
    },
    cli::{
        args::{GlobalArgs, Target},
        keys::{self, Need},
        output::print_note,
        plain_run::plain_connector,
        stream,
    },
    cluster::{ClusterName, application::Application},
    logic::connect::{
        Client,
        outcome::{Level, Outcome},
        profile::Profile,
    },
    ui::plain::lines::Paint,
};

#[derive(Debug, Args)]
pub(crate) struct ConnectArgs {
    /// The application; for any other, use etcdctl with --name
    #[arg(ignore_case = true, value_parser = EnumValueParser::<Kind>::new().map(|kind| kind.0))]
    pub kind: Application,
    #[command(flatten)]
    pub target: Target,
    /// Where the files go [default: as the last time, else ./KIND or ./KIND-NAME]
    #[arg(long, value_name = "DIR")]
    pub into: Option<PathBuf>,
    /// Tells two applications of a kind apart
    #[arg(long)]
    pub name: Option<ClusterName>,
    /// Where the certificate will be on the application's machine [default: its usual place]
    #[arg(long, value_name = "DIR", value_parser = parse_install_dir)]
    pub install_dir: Option<String>,
    /// How many days a new certificate is valid [default: as long as its CA]
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=36_500))]
    pub days: Option<u32>,
    /// Replace the certificate, even if it has over 30 days left
    #[arg(long)]
    pub renew: bool,
    /// Write the files without testing them on the members
    #[arg(long)]
    pub offline: bool,
    /// Stop watching this application; its certificate stays valid, and no file is deleted
    #[arg(long, conflicts_with_all = ["into", "install_dir", "days", "renew"])]
    pub forget: bool,
}

#[derive(Debug, Args)]
pub(crate) struct KubernetesArgs {
    #[command(flatten)]
    pub target: Target,
    /// Where the files go
    #[arg(long, value_name = "DIR", default_value = "kubernetes")]
    pub into: PathBuf,
    /// How many days the API server's certificate is valid [default: as long as its CA]
    #[arg(long)]
    pub days: Option<u32>,
}

/// An application as a value on the command line.
#[derive(Clone)]
struct Kind(Application);

impl ValueEnum for Kind {
    fn value_variants<'a>() -> &'a [Self] {
        static ALL: LazyLock<Vec<Kind>> = LazyLock::new(|| Application::all().map(Kind).collect());
        &ALL
    }

    fn to_possible_value(&self) -> Option<PossibleValue> {
        Some(PossibleValue::new(self.0.id()).help(Profile::of(self.0).summary))
    }
}

/// APISIX copies the path into nginx.conf without quotes, and Prometheus reads it as a pattern.
fn parse_install_dir(text: &str) -> Result<String, &'static str> {
    if !text.starts_with('/') {
        Err("it must be an absolute path on the application's machine")
    } else if !text.chars().all(|c| c.is_ascii_alphanumeric() || "/._-+@".contains(c)) {
        Err("use only letters, digits and '/', '.', '_', '-'")
    } else {
        Ok(text.to_owned())
    }
}

pub(crate) fn connect(global: &GlobalArgs, args: ConnectArgs) -> Result<Exit> {
    let mut loaded = args.target.find()?;
    if let Some(note) = &loaded.note {
        print_note(global, &format!("quorate: {note}"))?;
    }

    let client = Client { kind: args.kind, name: args.name };
    if args.forget {
        return forget(global, &loaded, &client);
    }

    let connector = plain_connector(global, &loaded, false);
    let need = if args.offline { Need::None } else { Need::Any };
    keys::obtain(global, &args.target, &mut loaded, &connector, need)?;

    let request = Request {
        client,
        into: args.into.as_deref(),
        parent: Path::new("."),
        install_dir: args.install_dir,
        validity: args.days.into(),
        renews: args.renew,
        may_share_key: false,
        ssh: (!args.offline).then_some(connector),
    };
    let outcome = applications::connect(&loaded, request)?;

    if global.json {
        writeln!(stream::stdout(), "{:#}", as_json(&loaded, &outcome))?;
    } else {
        print(global, &outcome, args.into.as_deref())?;
    }
    Ok(if outcome.needs_attention() { Exit::NeedsAttention } else { Exit::Success })
}

/// This command has never contacted a machine, so it works before the cluster exists.
pub(crate) fn kubernetes(
    global: &GlobalArgs,
    KubernetesArgs { target, into, days }: KubernetesArgs,
) -> Result<Exit> {
    let args = ConnectArgs {
        kind: Application::Kubernetes,
        target,
        into: Some(into),
        name: None,
        install_dir: None,
        days,
        renew: false,
        offline: true,
        forget: false,
    };
    connect(global, args)
}

fn forget(global: &GlobalArgs, loaded: &LoadedCluster, client: &Client) -> Result<Exit> {
    applications::forget(loaded, client)?;
    print_note(
        global,
        &format!(
            "quorate no longer watches the certificate of {client}. etcd accepts it until it expires."
        ),
    )?;
    Ok(Exit::Success)
}

/// Prints the paths below `into` as the user has typed it. Notes go to stderr.
fn print(global: &GlobalArgs, outcome: &Outcome, into: Option<&Path>) -> Result<()> {
    let folder = into.filter(|into| into.exists()).unwrap_or(&outcome.connection.folder);
    for name in outcome.written.iter().filter_map(|path| path.file_name()) {
        writeln!(stream::stdout(), "{}", folder.join(name).display())?;
    }
    if !global.quiet {
        if outcome.written.is_empty() {
            writeln!(stream::stderr(), "The files in {} are up to date.", folder.display())?;
        }
        writeln!(stream::stderr())?;
    }

    let paint = Paint(global.output_options().color);
    for (level, note) in outcome.notes() {
        let mark = match level {
            Level::Done | Level::Advice if global.quiet => continue,
            Level::Done => paint.green("✓"),
            Level::Advice | Level::Problem => paint.warning("!"),
        };
        writeln!(stream::stderr(), "{mark} {note}")?;
    }

    if !global.quiet {
        write!(stream::stdout(), "\n{}", outcome.instructions)?;
    }
    Ok(())
}

fn as_json(loaded: &LoadedCluster, outcome: &Outcome) -> serde_json::Value {
    let connection = &outcome.connection;
    let tested = outcome.proof.iter().flat_map(|proof| &proof.answers).map(|answer| &answer.member);
    let notes = outcome.notes().into_iter().filter(|(level, _)| *level != Level::Done);
    json!({
        "cluster": loaded.cluster.name,
        "kind": connection.client.kind,
        "name": connection.client.name,
        "folder": connection.folder,
        "written": outcome.written,
        "certificate": outcome.certificate.as_ref().map(|certificate| certificate.change),
        "expires_unix": connection.expires_unix,
        "tested_members": tested.collect::<Vec<_>>(),
        "notes": notes.map(|(_, note)| note).collect::<Vec<_>>(),
    })
}
