//! What a poll can find out without root on the nodes, as from cron with a sudo password.

use std::{
    sync::{MutexGuard, PoisonError},
    time::Instant,
};

use super::{
    StatusReader,
    metrics_port::MonitoringPages,
    tunnels::{Effort, TIMEOUT},
};
use crate::{
    cluster::Member,
    logic::{
        script::Script,
        status::{Reach, monitoring},
        survey::{MemberAnswer, endpoint::Port, observation::KnownMember},
    },
    runtime::{
        engine::{
            connector::{Connector, TunnelLogin},
            etcd::client::{identity_for, members_without_quorum},
            exec::root_call,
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
        let identity = identity_for(&self.vault, &member.name).ok()?;
        let started_at = Instant::now();
        let connection = identity.open(host, member, Port::Client, TIMEOUT).ok()?;
        let pages = MonitoringPages::read(connection, started_at).ok()?;

        let is_current = monitoring::confirms_members(&self.last_members(), &pages.metrics);
        if !is_current {
            self.read_members(host, reach, member);
        }
        let listed = self.last_members().clone();
        self.observe(member, &listed, &pages)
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
