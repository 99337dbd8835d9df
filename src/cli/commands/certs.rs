//! `quorate certs`: issues, renews, inspects and imports certificates.

pub(crate) mod import;
mod table;

use std::{
    fs,
    io::{self, Write},
    path::{Path, PathBuf},
};

use clap::Subcommand;
use color_eyre::eyre::{Result, WrapErr};

use self::table::print_checks;
use crate::{
    cli::{
        args::{GlobalArgs, Target},
        error::{refusal_error, usage_error},
        exit::Exit,
        support::{find::find, renewal},
    },
    pki::{
        Authority, BadAuthority, Verdict, extra_names, files, gitignore, inspect_files,
        missing::{Issued, OldCertificates, Wanted},
    },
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
        /// How many days they are valid
        #[arg(long, default_value_t = renewal::DEFAULT_DAYS)]
        days: u32,
        /// Create a new CA, even if the cluster has one
        #[arg(long)]
        new_ca: bool,
    },
    /// Replace a cluster's certificates with new ones from its CA; the old ones are renamed
    Renew {
        #[command(flatten)]
        target: Target,
        /// How many days they are valid
        #[arg(long, default_value_t = renewal::DEFAULT_DAYS)]
        days: u32,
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
        CertsCommand::Issue { target, into, days, new_ca } => {
            issue(global, target, into, *days, *new_ca)
        }
        CertsCommand::Renew { target, days } => {
            let loaded = find(target)?;
            for path in renewal::renew(&loaded, *days)?.written {
                writeln!(io::stdout(), "{}", path.display())?;
            }
            if !global.quiet {
                let message =
                    format!("to copy them to the nodes: quorate up {}", loaded.cluster.name);
                writeln!(io::stderr(), "quorate: {message}")?;
            }
            Ok(Exit::Success)
        }
        CertsCommand::Inspect { target } => {
            let loaded = find(target)?;
            let paint = Paint(global.output_options().color);
            let mut worst = Verdict::Ok;
            let now = jiff::Timestamp::now().as_second();
            for member in &loaded.cluster.members {
                writeln!(io::stdout(), "{}", member.name)?;
                let checks = inspect_files(&loaded.cluster.tls, member, now);
                let mut checks = checks.map_err(|error| {
                    usage_error(format!("failed to read the certificates: {error}"))
                })?;
                let certificate = files::read(&loaded.cluster.tls.cert_of(&member.name))?;
                extra_names::require(&mut checks, &certificate, &loaded.extra_names);
                print_checks(&mut io::stdout(), paint, &checks)?;
                worst = checks.iter().map(|row| row.verdict).fold(worst, Verdict::max);
            }
            Ok(match worst {
                Verdict::Ok => Exit::Success,
                Verdict::Look => Exit::NeedsAttention,
                Verdict::Wrong => Exit::Incomplete,
            })
        }
        CertsCommand::Sort { folder, target, into } => {
            import::sort(global, folder, target, into.as_deref())
        }
        CertsCommand::Request { target, into } => import::request(target, into.as_deref()),
    }
}

pub(super) fn issue(
    global: &GlobalArgs,
    target: &Target,
    into: &Path,
    days: u32,
    new_ca: bool,
) -> Result<Exit> {
    let loaded = find(target)?;
    fs::create_dir_all(into).wrap_err_with(|| format!("failed to create {}", into.display()))?;
    let folder = fs::canonicalize(into).unwrap_or_else(|_| into.to_owned());
    let now = jiff::Timestamp::now().as_second();
    let ca = &loaded.cluster.tls.ca;
    // A company CA also signs unrelated certificates, so give clients a dedicated CA.
    let is_company_ca = loaded.etcd.client_ca.is_none()
        && !new_ca
        && matches!(Authority::read(ca, now), Err(BadAuthority::NoKey { .. }));
    let new_client_ca = is_company_ca.then(|| ca.with_file_name("client-ca.pem"));
    let client_ca = new_client_ca.as_deref().or(loaded.etcd.client_ca.as_deref());
    let wanted = Wanted { cluster: &loaded.cluster, client_ca, folder: &folder, new_ca };
    let issued = wanted.reissue(&OldCertificates::default(), &loaded.extra_names, now, days);
    let Issued { set, ca_keys } = issued.map_err(|error| {
        let advice = match error {
            BadAuthority::NoKey { .. } => "; to ask its CA team: quorate certs request",
            _ => "",
        };
        refusal_error(format!("failed to issue the certificates: {error}{advice}"))
    })?;
    for name in set.names() {
        let parent = into.join(name);
        let parent = parent.parent().unwrap_or(into);
        fs::create_dir_all(parent)
            .wrap_err_with(|| format!("failed to create {}", parent.display()))?;
    }
    let written = set.write_set(into).wrap_err("failed to write the certificates")?;
    for path in &written {
        writeln!(io::stdout(), "{}", path.display())?;
    }
    gitignore::name_keys(into, set.keys()).wrap_err("failed to write .gitignore")?;
    if global.quiet {
        return Ok(Exit::Success);
    }
    if written.is_empty() {
        let message = "all certificates are there; to renew them: quorate certs renew";
        writeln!(io::stderr(), "quorate: {message}")?;
    }
    if is_company_ca && !written.is_empty() {
        let message = "to let only these certificates connect as clients, add this to [tls] in the \
                    cluster file:\nclient_ca = \"client-ca.pem\"";
        writeln!(io::stderr(), "quorate: {message}")?;
    }
    for key in &ca_keys {
        writeln!(io::stderr(), "{}", gitignore::ADVICE.replace("ca-key.pem", key))?;
    }
    Ok(Exit::Success)
}
