//! The drill's read client.

use std::{sync::atomic::Ordering::SeqCst, time::Duration};

use super::context::{ClientContext, REQUEST_INTERVAL, connect};
use crate::{
    cluster::Member,
    logic::training::drill,
    runtime::{
        engine::etcd::{connection::post, identity::TlsIdentity},
        ssh::{Host, HostError},
    },
};

/// Reads the latest acknowledged write ten times a second. Reads are linearizable; after each
/// failure, a serializable read is tried.
pub(super) fn read(
    shared: &ClientContext,
    member: &Member,
    host: &mut dyn Host,
    tls: &TlsIdentity,
) -> Result<(), HostError> {
    let endpoints = shared.endpoints(member);
    for endpoint in endpoints.iter().cycle() {
        let mut session = connect(host, tls, endpoint)?;
        while let Some(connection) = &mut session {
            if shared.cancel.sleep(REQUEST_INTERVAL) {
                return Ok(());
            }
            let Some(sequence) = shared.acked.load(SeqCst).checked_sub(1) else { continue };
            if shared.finishing().is_some() {
                continue;
            }

            let request = post(drill::read(shared.version, &shared.prefix, sequence, false));
            match connection.call(&request) {
                Ok(response) if drill::stored_writes(&response, &shared.prefix) == [sequence] => {
                    shared.linearizable_reads.fetch_add(1, SeqCst);
                }
                // The drill is ending, and has deleted the key.
                Ok(_) if shared.finishing().is_some() => {}
                Ok(_) => drop(shared.mismatched_reads.fetch_add(1, SeqCst)),
                Err(_) => session = None,
            }
        }
        drop(session);

        read_serializable(shared, host, tls, endpoint)?;
        if shared.cancel.sleep(Duration::from_millis(20)) {
            return Ok(());
        }
    }
    Ok(())
}

/// Reads from one member's local state, which works without a quorum.
fn read_serializable(
    shared: &ClientContext,
    host: &mut dyn Host,
    tls: &TlsIdentity,
    endpoint: &Member,
) -> Result<(), HostError> {
    let request = drill::read(shared.version, &shared.prefix, 0, true);
    if let Some(mut session) = connect(host, tls, endpoint)?
        && session
            .call(&post(request))
            .is_ok_and(|response| drill::stored_writes(&response, &shared.prefix) == [0])
    {
        shared.serializable_reads.fetch_add(1, SeqCst);
    }
    Ok(())
}
