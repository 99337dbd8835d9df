//! A course's own machines. Their cluster file calls them disposable, and the user confirms that.
//! For a drill on a lab's machines, the confirmation alone is enough.
//!
//! A confirmation belongs to this cluster file's path, to the route to each machine, and to its
//! host key. So neither a copy nor an edit of the file extends it to other machines.

use std::sync::Arc;

use super::{FailedTo, Result, cluster_file::LoadedCluster};
use crate::{
    cluster::{Cluster, Member},
    logic::machine_kind::MachineKind,
    runtime::{
        engine::connector::ssh::MachineGuard,
        history::lab_record::{self, DisposableMachine, Route},
    },
};

/// Machines count as disposable only once the user has confirmed that.
pub(crate) fn machine_kind(loaded: &LoadedCluster) -> MachineKind {
    if loaded.practice {
        MachineKind::Practice
    } else if loaded.cluster.disposable
        && is_confirmed(&loaded.cluster, &lab_record::read(&loaded.lab_key()).disposable)
    {
        MachineKind::Disposable
    } else if loaded.cluster.purpose.is_lab() {
        MachineKind::Lab
    } else {
        MachineKind::Live
    }
}

pub(crate) fn needs_confirmation(loaded: &LoadedCluster) -> bool {
    loaded.cluster.disposable && !machine_kind(loaded).may_break()
}

/// Records that the user has typed the cluster's name.
pub(crate) fn confirm(loaded: &LoadedCluster) -> Result<()> {
    let machines = unvisited_machines(&loaded.cluster);
    lab_record::update(&loaded.lab_key(), |record| record.disposable = machines)
        .failed_to("save your confirmation")
}

pub(crate) fn is_confirmed_for_drills(loaded: &LoadedCluster) -> bool {
    is_confirmed(&loaded.cluster, &lab_record::read(&loaded.lab_key()).disposable_for_drills)
}

/// Records that a drill may split the network of a lab's machines, or cost their quorum.
pub(crate) fn confirm_for_drills(loaded: &LoadedCluster) -> Result<()> {
    let machines = unvisited_machines(&loaded.cluster);
    lab_record::update(&loaded.lab_key(), |record| record.disposable_for_drills = machines)
        .failed_to("save your confirmation")
}

/// Keeps a confirmation from covering other machines than it was given for. A course must not even
/// log in to those, but a drill only has to ask again.
pub(crate) fn guard(loaded: &LoadedCluster) -> Option<MachineGuard> {
    let kind = machine_kind(loaded);
    if !matches!(kind, MachineKind::Lab | MachineKind::Disposable) {
        return None;
    }
    let key = loaded.lab_key();
    let cluster = loaded.cluster.clone();
    Some(Arc::new(move |member, host_key| {
        let route = route(&cluster, member);
        let is_admitted = lab_record::update(&key, |record| {
            admit(&mut record.disposable_for_drills, &route, host_key);
            admit(&mut record.disposable, &route, host_key)
        });
        kind == MachineKind::Lab || is_admitted.unwrap_or(false)
    }))
}

fn unvisited_machines(cluster: &Cluster) -> Vec<DisposableMachine> {
    let machine = |member| DisposableMachine { route: route(cluster, member), host_key: None };
    cluster.members.iter().map(machine).collect()
}

fn is_confirmed(cluster: &Cluster, confirmed: &[DisposableMachine]) -> bool {
    let is_listed = |route: Route| confirmed.iter().any(|listed| listed.route == route);
    cluster.members.iter().all(|member| is_listed(route(cluster, member)))
}

/// Remembers a machine's first host key. Another key ends the confirmation of all machines.
fn admit(confirmed: &mut Vec<DisposableMachine>, route: &Route, host_key: &str) -> bool {
    // A member that has left the file is not listed, and runs none of the course's scripts.
    let machine = confirmed.iter_mut().find(|listed| listed.route == *route);
    if let Some(machine) = machine
        && machine.host_key.get_or_insert_with(|| host_key.to_owned()) != host_key
    {
        confirmed.clear();
    }
    !confirmed.is_empty()
}

fn route(cluster: &Cluster, member: &Member) -> Route {
    Route {
        cluster: cluster.name.clone(),
        address: member.address,
        ssh_host: member.ssh_host.clone(),
        port: member.login.port.or(cluster.login.port),
        jump: cluster.jump.clone(),
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    const FILE: &str = "version = 1\nname = 'lab'\ntoken = 't'\ndisposable = true\n\
                        ssh = { user = 'root' }\ntls = { ca = 'ca', cert = 'cert', key = 'key' }\n\
                        members = [{ name = 'a', address = '192.0.2.1' }, \
                        { name = 'b', address = '192.0.2.2' }]\n";

    fn cluster(text: &str) -> Cluster {
        Cluster::parse(text, Path::new("/lab"), None).unwrap()
    }

    fn confirmed() -> Vec<DisposableMachine> {
        unvisited_machines(&cluster(FILE))
    }

    #[test]
    fn an_edit_that_leads_to_other_machines_needs_a_new_confirmation() {
        assert!(!is_confirmed(&cluster(FILE), &[]));
        for (old, new, stays) in [
            ("token = 't'", "token = 'u'", true),
            (", { name = 'b', address = '192.0.2.2' }", "", true),
            ("192.0.2.2", "192.0.2.3", false),
            ("'lab'", "'prod'", false),
            ("name = 'b'", "name = 'b', ssh_host = 'prod-2'", false),
            ("name = 'b'", "name = 'b', ssh_port = 2222", false),
            ("user = 'root'", "port = 2222", false),
            ("user = 'root'", "jump = 'gate'", false),
            ("}]", "}, { name = 'c', address = '192.0.2.3' }]", false),
        ] {
            assert_eq!(
                is_confirmed(&cluster(&FILE.replace(old, new)), &confirmed()),
                stays,
                "{new}"
            );
        }
    }

    #[test]
    fn another_host_key_ends_the_confirmation_of_all_machines() {
        let cluster = cluster(FILE);
        let mut record = confirmed();
        let [a, b] = [0, 1].map(|index| route(&cluster, &cluster.members[index]));
        for (route, key, is_admitted) in
            [(&a, "1", true), (&b, "2", true), (&a, "1", true), (&b, "3", false), (&a, "1", false)]
        {
            assert_eq!(admit(&mut record, route, key), is_admitted, "{route:?} {key}");
        }
        assert!(!is_confirmed(&cluster, &record));
    }
}
