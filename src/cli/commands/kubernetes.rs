//! `quorate kubernetes`: writes the API server's client certificate and the kubeadm configuration.

use std::{
    fs,
    io::{self, Write},
    path::{Path, PathBuf},
};

use clap::Args;
use color_eyre::eyre::{Result, WrapErr};

use crate::{
    cli::{
        args::{GlobalArgs, Target},
        error::refusal_error,
        support::{
            artifacts,
            find::{LoadedCluster, find},
        },
    },
    cluster::{Cluster, Etcd, EtcdVersion, kubeadm::OLDEST},
    exit::Exit,
    history::last::last_run,
    pki::{
        BadAuthority, Set,
        client::{api_server_expiry, for_api_server},
        gitignore,
        inspect::SOON,
    },
    render::kubeadm::{CONFIG_FILE, FLAGS_FILE, configuration, flags, instructions, refusal},
};

#[derive(Debug, Args)]
pub(crate) struct KubernetesArgs {
    #[command(flatten)]
    pub target: Target,
    /// Where the files go
    #[arg(long, value_name = "DIR", default_value = "kubernetes")]
    pub into: PathBuf,
    /// How many days the API server's certificate is valid
    #[arg(long, default_value_t = 365)]
    pub days: u32,
}

pub(crate) fn kubernetes(global: &GlobalArgs, args: &KubernetesArgs) -> Result<Exit> {
    let loaded = find(&args.target)?;
    let (cluster, etcd) = (&*loaded.cluster, &*loaded.etcd);
    let version = version(cluster, etcd);
    let refusal = version.and_then(refusal);
    if let Some(message) = &refusal {
        writeln!(
            io::stderr(),
            "quorate: kubeadm will not accept this cluster:\n  {message}\nA new cluster gets a newer \
             etcd with `version` in [etcd] of its cluster file.\n"
        )?;
    } else if version.is_none() && !global.quiet {
        writeln!(
            io::stderr(),
            "quorate: kubeadm needs etcd {OLDEST} or newer; `quorate check {}` shows the version\n",
            cluster.name
        )?;
    }
    let handover = write_files(cluster, etcd, &args.into, args.days)?;
    for path in &handover.written {
        writeln!(io::stdout(), "{}", path.display())?;
    }
    if let Some(note) = handover.note() {
        writeln!(io::stderr(), "\n{note}")?;
    }
    if !global.quiet {
        write!(io::stdout(), "\n{}", instructions(cluster, &args.into))?;
    }
    Ok(if refusal.is_some() || handover.expiry.is_some() {
        Exit::NeedsAttention
    } else {
        Exit::Success
    })
}

/// The default validity of the API server's certificate.
pub(crate) const DEFAULT_VALIDITY_DAYS: u32 = 365;

/// Writes the files to the cluster's directory, and returns instructions for the TUI to show.
pub(crate) fn save_for_tui(loaded: &LoadedCluster) -> Result<String> {
    let (cluster, etcd) = (&*loaded.cluster, &*loaded.etcd);
    let into = artifacts::artifact_dir(loaded)?.join("kubernetes");
    let note = write_files(cluster, etcd, &into, DEFAULT_VALIDITY_DAYS)?.note();
    let refusal = version(cluster, etcd).and_then(refusal);
    let refusal =
        refusal.map(|message| format!("\nkubeadm will not accept this cluster:\n  {message}\n"));
    Ok(format!(
        "Everything that Kubernetes needs is in this folder:\n  {}\n{}{}\n{}",
        into.display(),
        note.map(|note| format!("\n{note}\n")).unwrap_or_default(),
        refusal.unwrap_or_default(),
        instructions(cluster, &into)
    ))
}

/// Returns the etcd version in the cluster file, or else the oldest one seen in the last run.
pub(crate) fn version(cluster: &Cluster, etcd: &Etcd) -> Option<EtcdVersion> {
    let seen = || {
        let run = last_run(&cluster.name)?;
        run.nodes.iter().filter_map(|node| Some(node.member.as_ref()?.version)).min()
    };
    etcd.version.or_else(seen)
}

struct KubernetesFiles {
    written: Vec<PathBuf>,
    renewed: bool,
    /// A warning, if the API server's certificate expires soon.
    expiry: Option<String>,
}

impl KubernetesFiles {
    fn note(&self) -> Option<String> {
        if let Some(expiry) = &self.expiry {
            return Some(format!(
                "The certificate {expiry}.\nTo renew it, run `quorate kubernetes` again. That needs \
                 the CA's key, and a CA that is valid for over {SOON} days."
            ));
        }
        let renewed = "Renewed the API server's certificate. Copy it and its key to each control \
                       plane node.";
        self.renewed.then(|| renewed.to_owned())
    }
}

/// Writes all files that Kubernetes needs. Existing ones stay, except an expiring certificate.
fn write_files(cluster: &Cluster, etcd: &Etcd, into: &Path, days: u32) -> Result<KubernetesFiles> {
    let now = jiff::Timestamp::now().as_second();
    let expiry = || api_server_expiry(cluster, etcd.client_ca.as_deref(), into, now, days);
    let mut written = match expiry().and_then(|expiry| expiry.replacement) {
        Some(pair) => {
            replace(&pair, into).wrap_err("failed to renew the API server's certificate")?
        }
        None => Vec::new(),
    };
    let renewed = !written.is_empty();
    let set = for_api_server(cluster, etcd.client_ca.as_deref(), into, now, days)
        .map_err(|error| refusal_error(describe_ca_error(&error, cluster, into)))?;
    let set = set.with(CONFIG_FILE, configuration(cluster)).with(FLAGS_FILE, flags(cluster));
    fs::create_dir_all(into).wrap_err_with(|| format!("failed to create {}", into.display()))?;
    gitignore::name_keys(into, set.keys()).wrap_err("failed to write .gitignore")?;
    written.extend(
        set.missing_in(into).write_set(into).map_err(|error| refusal_error(error.to_string()))?,
    );
    Ok(KubernetesFiles { written, renewed, expiry: expiry().map(|expiry| expiry.message) })
}

/// Moves the old pair aside and writes the new one, keeping the old key out of git.
fn replace(pair: &Set, into: &Path) -> Result<Vec<PathBuf>> {
    let old_keys: Vec<_> = pair.keys().map(|key| format!("{key}.*")).collect();
    gitignore::name_keys(into, old_keys.iter().map(String::as_str))?;
    for name in pair.names() {
        artifacts::move_aside(&into.join(name))?;
    }
    Ok(pair.write_set(into)?)
}

fn describe_ca_error(error: &BadAuthority, cluster: &Cluster, into: &Path) -> String {
    let advice = match error {
        BadAuthority::NoKey { .. } => format!(
            ". Ask whoever has it for a client certificate, and put it into {into} as \
             apiserver-etcd-client.crt and apiserver-etcd-client.key. The members' own {own} works \
             there too, but anyone who takes it from the API server can join the cluster",
            into = into.display(),
            own = if cluster.tls.per_member() { "pair" } else { "shared pair" },
        ),
        _ => String::new(),
    };
    format!("no client certificate for the API server: {error}{advice}")
}
