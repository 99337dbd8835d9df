//! What a poll can find out without root on the nodes, as from cron with a sudo password.

use std::{
    sync::{MutexGuard, PoisonError},
    time::Instant,
};

use super::{
    Constants, StatusReader,
    tunnels::{Effort, TIMEOUT},
};
use crate::{
    cluster::Member,
    logic::{
        script::Script,
        status::{Reach, monitoring},
        steps::verify,
        survey::{MemberAnswer, endpoint::Port, observation::KnownMember},
    },
    runtime::{
        engine::{
            connector::{Connector, TunnelLogin},
            etcd::{
                client::{identity_for, members_without_quorum},
                connection::get,
            },
            exec::{elapsed_micros, root_call},
        },
        ssh::{Call, Host},
    },
};

impl StatusReader {
    /// Asks the endpoints that need no user of etcd. `None` if they do not show the member's state.
    /// `reach` says whether `host` is this computer or a tunnel.
    pub(super) fn query_monitoring(
        &self,
        host: &mut dyn Host,
        reach: Reach,
        member: &Member,
    ) -> Option<MemberAnswer> {
        let cluster = self.vault.listed_cluster()?;
        let identity = identity_for(&self.vault, &member.name).ok()?;

        let started_at = Instant::now();
        let mut connection = identity.open(host, member, Port::Client, TIMEOUT).ok()?;
        connection.pipeline([&get("/metrics"), &get("/health")]).ok()?;
        let metrics = connection.receive_text().ok()?;
        let took_us = elapsed_micros(started_at);
        let health = connection.receive_text().ok()?;

        drop(connection);

        let is_current = monitoring::confirms_members(&self.last_members(), &metrics);
        if !is_current {
            self.read_members(host, reach, member);
        }
        let listed = self.last_members().clone();
        let seen = monitoring::observation(&member.name, cluster, &listed, &metrics, &health)?;
        let constants = Constants { version: seen.version, quota_bytes: verify::quota(&metrics) };
        self.constants().insert(member.address, constants);
        Some(MemberAnswer { took_us, ..seen })
    }

    /// Updates the member list from the peer port. That needs no user either, but etcd accepts a
    /// connection there only from a node.
    fn read_members(&self, host: &mut dyn Host, reach: Reach, member: &Member) {
        let read = |host: &mut dyn Host| Ok(members_without_quorum(host, member, &self.vault));
        let result = match (reach, &self.tunnels) {
            (Reach::Direct, Some(tunnels)) => {
                tunnels.ask(member, Effort::BRIEF, &read).ok().map(|asked| asked.result)
            }
            (Reach::Direct, None) => None,
            _ => Some(read(host)),
        };
        let Some(Ok(Some(current))) = result else { return };

        let mut last = self.last_members();
        let is_same_cluster = current.iter().any(|new| last.iter().any(|old| old.id == new.id));
        if is_same_cluster {
            *last = current;
        }
    }

    fn last_members(&self) -> MutexGuard<'_, Vec<KnownMember>> {
        self.last_members.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The output of a read-only script, as the user who logs in.
pub(super) fn read(connector: &dyn Connector, member: &Member, script: &Script) -> Option<String> {
    let mut host = connector.open_tunnel(member, TunnelLogin::Silent).ok()?.host;
    let call = Call { as_root: false, ..root_call(script) };
    let output = host.run(&[call], &mut |_, _, _| {}).ok()?.pop()?;
    Some(output.stdout)
}
