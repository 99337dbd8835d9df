//! The user's requests and confirmations beyond the cluster file.

use std::collections::BTreeSet;

use crate::{
    cluster::{ClusterId, MemberName},
    steps::backup::snapshot::Snapshot,
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Request {
    /// Nodes whose conflicting data and files may be moved aside.
    pub move_aside: BTreeSet<MemberName>,
    /// A member with a new machine. If its address is new, too, the old entry leaves the cluster.
    pub replace: Option<MemberName>,
    /// Members to remove that are not in the cluster file: names, IDs or peer URLs.
    pub remove: Vec<String>,
    /// The ID of an unknown running cluster that the user has confirmed.
    pub adopt: Option<ClusterId>,
    /// Restart the members that were started before this Unix time.
    pub restart_unix: Option<i64>,
    /// If too few members have their data, the cluster continues with the newest that is left.
    pub recover: bool,
    /// Replace all data with this snapshot.
    pub restore: Option<Snapshot>,
    pub defragment: Option<Defragment>,
    /// Members whose machines are off for good: names or IDs.
    pub gone: Vec<String>,
    /// Apply this file although another copy of it has changed the cluster since.
    pub accept_older_file: bool,
    /// `reset` removes the packages too.
    pub remove_packages: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Defragment {
    KeepHistory,
    /// Discard old revisions first.
    Compact,
}
