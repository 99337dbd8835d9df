//! Finds the user of a member's JSON gateway, on the nodes where it matters.

use crate::{
    logic::{
        plan::Access,
        steps::NodeFiles,
        survey::{
            Answer, Facts,
            gateway_user::{GatewayUser, certificates_script, roles_script},
        },
    },
    runtime::{
        engine::{exec::run_one, observe::tls},
        ssh::{Host, HostError},
    },
};

/// Asks etcd if authentication is on, or if `files` would change the user. The latter does not rely on
/// [`Access`], which shows no authentication while the gateway is off or the CA changes.
///
/// # Errors
/// If the connection to the node is gone.
pub(crate) fn find(
    host: &mut dyn Host,
    files: &NodeFiles,
    facts: &Facts,
) -> Result<Answer<Vec<GatewayUser>>, HostError> {
    let running = facts.running().filter(|etcd| etcd.has_quorum());
    let process = facts.process.as_ref().filter(|process| process.is_on("ETCD_CLIENT_CERT_AUTH"));
    let Some((running, script)) = running.zip(process.and_then(certificates_script)) else {
        return Ok(Answer::NotAsked);
    };

    let has_authentication = running.access != Access::Open;
    if !has_authentication && tls::has_gateway_cert(files, facts) {
        return Ok(Answer::NotAsked);
    }

    let names = tls::user_names(run_one(host, &script)?.as_bytes());
    let planned = tls::user_name(files.gateway_cert().as_bytes());
    if !has_authentication && names.first() == planned.as_ref() {
        return Ok(Answer::NotAsked);
    }

    let ask = |name: String| {
        let output = run_one(host, &roles_script(facts, &name))?;
        Ok(GatewayUser::parse(name, &output))
    };
    names.into_iter().map(ask).collect::<Result<_, _>>().map(Answer::Found)
}
