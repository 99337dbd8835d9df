//! A shell on a node through OpenSSH's client, and the step that is left to do there.

use std::{path::Path, process::Command};

use super::{
    Error, Result,
    cluster_file::LoadedCluster,
    connector::network,
    launch::open_certificates,
    machines::{lab_dir, program},
};
use crate::{
    base::numeric_name::is_numeric_name,
    cluster::Member,
    logic::{findings::Finding, render::ssh_arguments::ssh_arguments},
    runtime::{
        engine::{
            connector::ssh::SshConnector,
            observe::{self, ObservedStep},
        },
        ssh::{connect::ConnectError, network::Network, ssh_config::Settings},
    },
};

#[derive(Debug, thiserror::Error)]
pub(crate) enum ShellError {
    #[error("the cluster file names no certificate for it")]
    NoCertificate,
    #[error("{} {}", .0.headline, .0.cause)]
    Survey(Box<Finding>),
}

/// The `ssh` command that logs in to a member's node.
pub(crate) fn ssh_command(loaded: &LoadedCluster, member: &Member) -> Result<Command> {
    let hosts = [member.ssh_host.as_deref(), member.jump_host(loaded.cluster.jump.as_deref())];
    for host in hosts.into_iter().flatten().filter(|host| is_numeric_name(host)) {
        let is_alias = Settings::for_host(host, None, None).is_ok_and(|ssh| ssh.host != host);
        if !is_alias {
            return Err(Error::other(ConnectError::NumericName(host.to_owned())));
        }
    }

    let options = ssh_options(loaded)?;
    let mut ssh = Command::new("ssh");
    ssh.args(ssh_arguments(&loaded.cluster, loaded.cluster.jump.as_deref(), member, &options));
    Ok(ssh)
}

/// Returns the options with which OpenSSH's client reaches the cluster's network.
fn ssh_options(loaded: &LoadedCluster) -> Result<Vec<String>> {
    let Some(dir) = lab_dir(loaded) else { return Ok(Vec::new()) };
    if network(loaded) == Network::Host {
        return Ok(Vec::new());
    }

    // ssh expands `%`, and then hands the command to a shell.
    let quote = |path: &Path| {
        shlex::try_quote(&path.to_string_lossy())
            .map(|quoted| quoted.replace('%', "%%"))
            .map_err(Error::other)
    };
    let proxy = format!("{} practice connect --dir {} %h %p", quote(&program()?)?, quote(dir)?);
    Ok(vec![format!("-oProxyCommand={proxy}"), "-oProxyUseFdpass=yes".to_owned()])
}

/// Probes the node. Returns its first unfinished step, or `None` if all are done.
pub(crate) fn next_step(
    loaded: &LoadedCluster,
    member: &Member,
    connector: &SshConnector,
) -> Result<Option<ObservedStep>> {
    let vault = open_certificates(loaded)?;
    let files = vault.files_for(&member.name).ok_or(ShellError::NoCertificate)?;
    let step = observe::first_incomplete_step(&loaded.cluster, member, files, connector);
    Ok(step.map_err(|problem| ShellError::Survey(Box::new(problem.finding())))?)
}
