//! `quorate certs`: issues, renews, inspects and imports certificates.

mod sort;
mod table;

use std::{
    io::{self, Write},
    path::{Path, PathBuf},
};

use clap::Subcommand;
use color_eyre::eyre::Result;

use self::table::{fail_with, print_checks};
use crate::{
    app::{
        Exit, applications,
        certificates::{self, IssuedFiles, ca_key, renewal, root_user},
        cluster_file::LoadedCluster,
    },
    cli::{
        args::{GlobalArgs, Target},
        keys::{self, Need},
        plain_run::plain_connector,
        stream,
    },
    pki::{Validity, Verdict, gitignore},
    ui::plain::lines::Paint,
};

#[derive(Debug, Subcommand)]
pub(crate) enum CertsCommand {
    /// Create the certificates that are missing, and a CA if there is none
    ///
    /// If the cluster file has `{member}` in [tls], each member gets a pair of its own, and so do the
    /// API server, the operator and backups. Existing files are never changed.
    Issue {
        #[command(flatten)]
        target: Target,
        /// Where the files go
        #[arg(long, default_value = ".")]
        into: PathBuf,
        /// How many days they are valid [default: as long as their CA]
        #[arg(long)]
        days: Option<u32>,
        /// Create a new CA, even if the cluster has one
        #[arg(long)]
        new_ca: bool,
        /// Create only root-user.pem, beside the CA: the nodes need it once etcd's authentication is on.
        /// One that is unusable or expires soon is renamed
        #[arg(long, conflicts_with_all = ["into", "new_ca"])]
        root_user: bool,
    },
    /// Replace a cluster's certificates with new ones from its CA; the old ones are renamed
    Renew {
        #[command(flatten)]
        target: Target,
        /// How many days they are valid [default: as long as their CA]
        #[arg(long)]
        days: Option<u32>,
        /// Replace the CA too, even if its key is lost; one that has expired is always replaced
        #[arg(long)]
        new_ca: bool,
    },
    /// Check a cluster's certificates
    Inspect {
        #[command(flatten)]
        target: Target,
    },
    /// Find the right certificates in a folder, whatever the files are called
    ///
    /// For certificates from a CA team, the keys are in the folder `requests` next to the cluster file,
    /// where `certs request` put them.
    Sort {
        /// A folder or a single file; files can be PEM, DER, PKCS#7 or PKCS#12
        folder: PathBuf,
        #[command(flatten)]
        target: Target,
        /// Copy what the cluster needs to this folder, as PEM
        #[arg(long)]
        into: Option<PathBuf>,
    },
    /// Create keys, signing requests and a letter to your CA team
    Request {
        #[command(flatten)]
        target: Target,
        /// Where the files go [default: the folder `requests` next to the cluster file]
        #[arg(long)]
        into: Option<PathBuf>,
    },
}

pub(crate) fn certs(global: &GlobalArgs, command: &CertsCommand) -> Result<Exit> {
    match command {
        CertsCommand::Issue { target, days, root_user: true, .. } => {
            issue_root_user(global, target, (*days).into())
        }
        CertsCommand::Issue { target, into, days, new_ca, root_user: false } => {
            issue(global, target, into, (*days).into(), *new_ca)
        }
        CertsCommand::Renew { target, days, new_ca } => {
            renew(global, target, (*days).into(), *new_ca)
        }
        CertsCommand::Inspect { target } => inspect(global, target),
        CertsCommand::Sort { folder, target, into } => {
            sort::sort(global, folder, target, into.as_deref())
        }
        CertsCommand::Request { target, into } => request(global, target, into.as_deref()),
    }
}

fn request(global: &GlobalArgs, target: &Target, into: Option<&Path>) -> Result<Exit> {
    let loaded = target.find()?;
    print_paths(&certificates::request(&loaded, into)?)?;

    if certificates::client_ca::is_open_question(&loaded) {
        let path = certificates::client_ca::provide(&loaded)?;
        if !global.quiet {
            writeln!(
                stream::stderr(),
                "quorate: the CA that signs these requests also signs for others, so the clients \
                 have a CA of their own: {}, which the cluster file now names",
                path.display()
            )?;
        }
    }
    Ok(Exit::Success)
}

fn issue_root_user(global: &GlobalArgs, target: &Target, validity: Validity) -> Result<Exit> {
    let loaded = target.find()?;
    let written = root_user::issue(&loaded, validity)?;

    print_paths(&written)?;
    if !global.quiet {
        if written.is_empty() {
            writeln!(stream::stderr(), "quorate: the root user already has a valid pair")?;
        }
        print_next_step(&loaded)?;
    }
    Ok(Exit::Success)
}

fn issue(
    global: &GlobalArgs,
    target: &Target,
    into: &Path,
    validity: Validity,
    new_ca: bool,
) -> Result<Exit> {
    let loaded = target.find()?;
    let issued = certificates::issue(&loaded, into, validity, new_ca)?;
    print_issued(global, &loaded, &issued)?;
    if !global.quiet {
        print_applications_first(&loaded)?;
    }
    Ok(Exit::Success)
}

fn renew(global: &GlobalArgs, target: &Target, validity: Validity, new_ca: bool) -> Result<Exit> {
    let loaded = target.find()?;
    let written = certificates::renew(&loaded, validity, new_ca)?;

    print_paths(&written)?;
    if !global.quiet {
        print_applications_first(&loaded)?;
        if new_ca {
            print_unknown_applications(&loaded)?;
        }
        print_next_step(&loaded)?;
    }

    if !new_ca && renewal::can_renew_only_clients(&loaded) {
        writeln!(
            stream::stderr(),
            "quorate: only the clients' certificates are new: the key of {} is not beside it{}",
            loaded.cluster.tls.ca.display(),
            ca_key::advice(&loaded.cluster.tls.ca, &loaded.argument())
        )?;
        return Ok(Exit::NeedsAttention);
    }
    Ok(Exit::Success)
}

fn inspect(global: &GlobalArgs, target: &Target) -> Result<Exit> {
    let mut loaded = target.find()?;
    let connector = plain_connector(global, &loaded, false);
    keys::obtain(global, target, &mut loaded, &connector, Need::None)?;

    let paint = Paint(global.output_options().color);
    let mut worst = Verdict::Ok;
    let mut table = Vec::new();
    for member in &loaded.cluster.members {
        writeln!(table, "{}", member.name)?;
        let checks = certificates::inspect(&loaded, member)?;
        print_checks(&mut table, paint, &checks)?;
        worst = checks.iter().map(|row| row.verdict).fold(worst, Verdict::max);
    }

    let exit = match worst {
        Verdict::Ok => Exit::Success,
        Verdict::Warning => Exit::NeedsAttention,
        Verdict::Wrong => return fail_with(global, &table, "a certificate has failed a check"),
    };
    stream::stdout().write_all(&table)?;
    Ok(exit)
}

fn print_next_step(loaded: &LoadedCluster) -> io::Result<()> {
    let cluster = loaded.argument();
    writeln!(stream::stderr(), "quorate: to copy them to the nodes: quorate up {cluster}")
}

/// Names the applications that a new CA would lock out. `status` reports an unreadable list.
fn print_applications_first(loaded: &LoadedCluster) -> io::Result<()> {
    let applications = applications::client_statuses(loaded).unwrap_or_default();
    for status in applications.iter().filter(|status| status.needs_new_ca()) {
        let client = &status.client;
        let command = status.command();
        writeln!(
            stream::stderr(),
            "quorate: before `up`, let {client} trust the new CA: {command}"
        )?;
    }
    Ok(())
}

fn print_unknown_applications(loaded: &LoadedCluster) -> io::Result<()> {
    writeln!(
        stream::stderr(),
        "quorate: before `up`, connect each application that this folder does not know: \
         quorate connect KIND {}",
        loaded.argument()
    )
}

fn print_issued(
    global: &GlobalArgs,
    loaded: &LoadedCluster,
    IssuedFiles { written, ca_keys, has_new_client_ca }: &IssuedFiles,
) -> io::Result<()> {
    print_paths(written)?;
    if global.quiet {
        return Ok(());
    }

    if written.is_empty() {
        let message = "all certificates are there; to renew them: quorate certs renew";
        writeln!(stream::stderr(), "quorate: {message} {}", loaded.argument())?;
    }
    if *has_new_client_ca && !written.is_empty() {
        let message = "to let only these certificates connect as clients, add this to [tls] in the \
                    cluster file:\nclient_ca = \"client-ca.pem\"";
        writeln!(stream::stderr(), "quorate: {message}")?;
    }
    for key in ca_keys {
        writeln!(stream::stderr(), "{}", gitignore::ADVICE.replace("ca-key.pem", key))?;
    }
    Ok(())
}

fn print_paths(paths: &[PathBuf]) -> io::Result<()> {
    paths.iter().try_for_each(|path| writeln!(stream::stdout(), "{}", path.display()))
}
