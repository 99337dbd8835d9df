//! Finds the address and the host name of a machine that is about to join. Changes nothing on it.

use std::{fmt::Display, path};

use crate::{
    app::cluster_file::LoadedCluster,
    cluster::{Login, Member},
    logic::{
        findings::FindingId,
        machine_list::{Machine, member_name},
    },
    runtime::{
        engine::{Connector, connector::ssh::SshConnector, observe},
        ssh::{Cancel, ssh_config::expand_tilde},
    },
    ui::{
        screen::{
            JobError,
            cluster::edits::{NewMember, NewMemberError},
        },
        terminal::route,
    },
};

pub(super) fn find(
    loaded: &LoadedCluster,
    machine: &Machine,
    connector: &SshConnector,
    cancel: &Cancel,
) -> Result<NewMember, NewMemberError> {
    let route = route::resolve(machine);
    let address = machine.address.or(route.address);
    let address = address.ok_or_else(|| NewMemberError::NoAddress(machine.host.clone()))?;

    // In the cluster file, a relative path would start at the cluster's folder.
    let identity = route.login.identity.map(|file| expand_tilde(&file.to_string_lossy()));
    let identity = identity.map(|file| path::absolute(&file).unwrap_or(file));
    let login = Login { identity, ..route.login };
    let new = NewMember { host_name: None, address, ssh_host: route.host, login };

    // No script runs on a course's machine until the user has confirmed it as disposable.
    if loaded.cluster.disposable && !loaded.practice {
        return Ok(new);
    }
    let host_name = read_host_name(machine, &new, connector, cancel)?;
    Ok(NewMember { host_name: member_name(&host_name), ..new })
}

fn read_host_name(
    machine: &Machine,
    new: &NewMember,
    connector: &SshConnector,
    cancel: &Cancel,
) -> Result<String, NewMemberError> {
    let unusable = |reason: &dyn Display| NewMemberError::Unusable {
        host: machine.host.clone(),
        reason: JobError::new(reason),
    };
    let name = machine.suggested_name().map_or_else(|| "new-member".parse(), Ok);
    let member = Member {
        name: name.map_err(|error| unusable(&error))?,
        address: new.address,
        client_address: None,
        login: new.login.clone(),
        ssh_host: new.ssh_host.clone(),
    };

    let mut connection = connector.connect(&member, cancel).map_err(|failure| {
        if failure.finding.id() == FindingId::HostKeyUnknown {
            NewMemberError::DeclinedKey(machine.host.clone())
        } else {
            unusable(&failure.reason)
        }
    })?;
    let facts =
        observe::survey_alone(connection.host.as_mut()).map_err(|error| unusable(&error))?;
    Ok(facts.hostname)
}
