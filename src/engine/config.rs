//! What a run should do, and what it may do.

use std::{path::PathBuf, sync::Arc};

use super::vault::Vault;
use crate::{
    cluster::{Cluster, Identity},
    event::{FORMAT, Intent, MemberPlan, RunStarted, Step},
    steps::{Request, reconcile::KnownCluster},
};

/// Everything a run needs to know before it begins.
#[derive(Clone)]
pub struct RunConfig {
    /// What shall exist.
    pub cluster: Arc<Cluster>,
    /// The TLS files.
    pub vault: Arc<Vault>,
    /// What is asked for.
    pub intent: Intent,
    /// Practice machines, rather than somebody's own.
    pub practice: bool,
    /// The person has said go already.
    pub go: bool,
    /// After its verdict the run waits for more orders, until it is told to stop.
    pub stays: bool,
    /// What the person asked for.
    pub request: Arc<Request>,
    /// Practice clusters are often replaced by new ones, so they have none.
    pub lock: Option<Arc<dyn LockFile>>,
    /// The plan that the user reviewed: no other one is carried out.
    pub reviewed: Option<Arc<Reviewed>>,
    /// A value nobody has written before: the proof writes it.
    pub nonce: String,
    /// A certificate that ends within so many days is to be looked at.
    pub soon_days: i32,
    /// When it begins, as RFC 3339 in UTC.
    pub at: String,
    /// The same in seconds of Unix time.
    pub at_unix: i64,
}

/// `cluster.lock`, which the front end stores.
pub trait LockFile: Send + Sync {
    fn path(&self) -> PathBuf;
    fn read(&self) -> Option<KnownCluster>;
    /// `None` removes the file.
    fn write(&self, known: Option<KnownCluster>);
}

/// A plan that was reviewed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reviewed {
    pub number: String,
    /// The saved plan, if it was found.
    pub text: Option<String>,
    /// Where it would be.
    pub file: PathBuf,
}

impl RunConfig {
    /// What `cluster.lock` says now.
    #[must_use]
    pub fn known(&self) -> Option<KnownCluster> {
        self.lock.as_ref()?.read()
    }

    /// The steps, in order.
    #[must_use]
    pub fn steps(&self) -> &'static [Step] {
        match self.intent {
            Intent::Up | Intent::Check => &Step::BOOTSTRAP,
            Intent::Members => &[Step::Preflight, Step::Verify],
            Intent::Reset => &[Step::Preflight, Step::Reset],
        }
    }

    /// Whether it may change anything, once the person says go.
    #[must_use]
    pub fn changes(&self) -> bool {
        matches!(self.intent, Intent::Up | Intent::Reset)
    }

    /// Its first event.
    #[must_use]
    pub fn started(&self, frame: &str) -> RunStarted {
        let identity = Identity::predict(&self.cluster);
        let members = self.cluster.members.iter().filter_map(|m| {
            let id = *identity.members.get(&m.name)?;
            Some(MemberPlan { name: m.name.clone(), address: m.address, id })
        });
        RunStarted {
            format: FORMAT,
            quorate: env!("CARGO_PKG_VERSION").to_owned(),
            at: self.at.clone(),
            intent: self.intent,
            practice: self.practice,
            cluster: self.cluster.name.clone(),
            cluster_id: identity.cluster,
            token: Some(self.cluster.token.clone()),
            members: members.collect(),
            steps: self.steps().to_vec(),
            frame: frame.to_owned(),
        }
    }
}
