//! What `replace` needs from this computer: which machine is new, and a certificate for it.
//!
//! The user names the member that leaves, or the one that takes its place. Often, both have one name.

use itertools::Itertools;

use super::{
    Result,
    certificates::renewal::{self, Renewal},
    cluster_file::{ClusterFileError, LoadedCluster},
};
use crate::{
    cluster::{Member, MemberName, extra_name::ExtraName},
    logic::steps::Operation,
    pki::{Validity, extra_names, files},
    runtime::history::cluster_lock::{self, LockedMember},
};

/// A name that is not in the file needs a successor there. Once the old member has left, the lock
/// lacks its name too, and the same command still has to finish the job.
pub(super) fn check_name(loaded: &LoadedCluster, name: &MemberName) -> Result<()> {
    if loaded.cluster.member(name).is_some() || !newcomers(loaded).is_empty() {
        return Ok(());
    }
    if locked_members(loaded).iter().any(|entry| entry.name == name.as_str()) {
        return Err(ClusterFileError::NoSuccessor {
            name: name.clone(),
            cluster: loaded.argument(),
        }
        .into());
    }
    loaded.member(name).map(drop)
}

/// The member whose host key may have changed.
pub(crate) fn new_machine(loaded: &LoadedCluster, operation: &Operation) -> Option<MemberName> {
    let named = loaded.cluster.member(operation.replaced()?);
    Some(named.or_else(|| newcomers(loaded).into_iter().exactly_one().ok())?.name.clone())
}

/// A member that the file has dropped, and the only new one.
pub(super) fn in_file(loaded: &LoadedCluster) -> Option<(MemberName, &Member)> {
    let names = locked_members(loaded)
        .into_iter()
        .filter_map(|entry| entry.name.parse::<MemberName>().ok());
    let dropped = names.filter(|name| loaded.cluster.member(name).is_none()).exactly_one().ok()?;
    Some((dropped, newcomers(loaded).into_iter().exactly_one().ok()?))
}

/// Certificates for the new machines, unless the folder or a `pending` renewal has them. `None` too
/// if they cannot be issued on this computer; the run then reports what is missing.
pub(super) fn certificates(
    loaded: &LoadedCluster,
    operation: &Operation,
    pending: &[Renewal],
) -> Option<Renewal> {
    let replaced = loaded.cluster.member(operation.replaced()?);
    let mut lacking = Vec::new();
    for member in newcomers(loaded).into_iter().chain(replaced) {
        let path = loaded.cluster.tls.cert_of(&member.name);
        let mut names = loaded.cluster.certificate_names(member);
        names.push(ExtraName::Ip(member.address.ip()));
        let fits = files::read_pem(&path)
            .is_ok_and(|pem| extra_names::missing_in(&pem, &names).is_empty());
        if !fits && pending.iter().all(|renewal| renewal.content(&path).is_none()) {
            lacking.push(path);
        }
    }
    if lacking.is_empty() {
        return None;
    }
    renewal::reissue(loaded, Validity::default(), |path| lacking.iter().any(|file| file == path))
        .ok()
}

/// The file's members that the lock does not list as voters. Without a lock, none is known to be new.
fn newcomers(loaded: &LoadedCluster) -> Vec<&Member> {
    let locked = locked_members(loaded);
    let votes = |member: &Member| {
        locked.iter().any(|entry| {
            !entry.learner && entry.name == member.name.as_str() && entry.is_at(member)
        })
    };
    loaded.cluster.members.iter().filter(|member| !locked.is_empty() && !votes(member)).collect()
}

/// The run reports a lock that is unreadable.
fn locked_members(loaded: &LoadedCluster) -> Vec<LockedMember> {
    cluster_lock::read(&loaded.file).ok().flatten().map_or_default(|lock| lock.members)
}
