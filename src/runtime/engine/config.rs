//! The configuration of a run.

use std::{error::Error, io, path::PathBuf, sync::Arc};

use super::{node::Node, policy::Policy, vault::Vault};
use crate::{
    cluster::{
        Cluster, ClusterId, ClusterName, Identity, MemberId, MemberName, MemberPlan,
        application::Application,
    },
    logic::{
        findings::Diagnosis,
        reconcile::KnownCluster,
        record::{FORMAT, Intent, RunStarted},
        script::{LocalFile, Step},
        status::is_new,
        steps::{Operation, Request},
        training::course::Course,
    },
    runtime::ssh::host_keys::shared::MachineKeys,
};

#[derive(Clone)]
pub struct RunConfig {
    /// The desired cluster.
    pub cluster: Arc<Cluster>,
    /// Names the cluster in an advised command, quoted for a shell.
    pub argument: String,
    pub vault: Arc<Vault>,
    pub intent: Intent,
    pub policy: Policy,
    /// `None` on an operator's machines.
    pub lab: Option<Lab>,
    /// The user has approved changes in advance.
    pub approved: bool,
    /// After its verdict, the run keeps accepting commands until the user leaves.
    pub keep_open: bool,
    /// Operations that the user requested explicitly, such as a restart.
    pub request: Arc<Request>,
    /// `None` for practice clusters, which are often recreated.
    pub lock: Option<Arc<dyn LockFile>>,
    /// Takes the snapshots that the run copies from a node.
    pub backups: Option<Arc<dyn BackupFolder>>,
    /// Adds its findings to those of a check, and of a run that has succeeded.
    pub status: Option<Arc<dyn StatusSource>>,
    /// If set, the run refuses to apply any other plan.
    pub reviewed: Option<Arc<ReviewedPlan>>,
    /// A unique value for the verify step's test write.
    pub nonce: String,
    /// Warn about certificates that expire within this many days.
    pub expiry_warning_days: i32,
    /// The start time, as RFC 3339 in UTC.
    pub started_at: String,
    /// The start time, in Unix seconds.
    pub started_unix: i64,
}

/// The inputs of a run that a student follows.
#[derive(Clone)]
pub struct Lab {
    pub course: &'static Course,
    /// The name that the practice machines were built for.
    pub student: Option<String>,
    /// The nodes on which the student has left a step by hand unfinished.
    pub begun_by_hand: Vec<MemberName>,
}

/// `cluster.lock`, which the front end stores.
pub trait LockFile: Send + Sync {
    fn path(&self) -> PathBuf;
    fn read(&self) -> Option<KnownCluster>;
    /// `None` removes the file. Even if that fails, [`Self::read`] returns the new content.
    fn write(&self, known: Option<KnownCluster>) -> io::Result<()>;
    /// Makes `cluster.known_hosts` match the lock. Call it after [`Self::write`].
    fn share_host_keys(&self, machines: MachineKeys) -> io::Result<()>;
    /// Lets the next run drop the CAs that this one has kept for unknown clients.
    fn release_former_cas(&self) -> io::Result<()>;
    /// The cluster of another name on this computer whose lock lists this member.
    fn other_owner(&self, member: MemberId, cluster: ClusterId) -> Option<ClusterName>;
}

/// What `quorate status` finds, also in files on this computer that the engine does not read.
pub trait StatusSource: Send + Sync {
    /// Asks the cluster now. Warns of the certificates that expire within `warning_days`.
    fn findings(&self, warning_days: i32) -> Vec<Diagnosis>;
}

/// The cluster's backups on this computer.
pub trait BackupFolder: Send + Sync {
    /// Copies the snapshot at `path` on the node, and verifies it. `progress` gets the bytes
    /// received and the total.
    ///
    /// # Errors
    /// If the copy fails or is damaged. The error is boxed, because its type belongs to a layer that
    /// uses the engine. Its message is a clause.
    fn fetch(
        &self,
        node: &mut Node,
        path: &str,
        progress: &mut dyn FnMut(u64, u64),
    ) -> Result<LocalFile, Box<dyn Error + Send + Sync>>;

    /// The file that was last fetched from that path, on any node.
    fn fetched(&self, path: &str) -> Option<LocalFile>;
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReviewedPlan {
    pub number: String,
    /// The saved plan, if it was found.
    pub text: Option<String>,
    /// The saved plan's expected path.
    pub file: PathBuf,
}

impl RunConfig {
    /// Whether the run makes the cluster match its file, unlike a check or a restart.
    pub fn applies_file(&self) -> bool {
        self.intent == Intent::Up && self.request.operation == Operation::Apply
    }

    /// Whether a student is at the screen, and can choose to do the setup by hand.
    pub fn awaits_student(&self) -> bool {
        self.lab.is_some() && self.applies_file() && self.keep_open && !self.approved
    }

    /// Reads the current contents of `cluster.lock`.
    pub fn known_cluster(&self) -> Option<KnownCluster> {
        self.lock.as_ref()?.read()
    }

    /// The steps of this run, in execution order.
    pub fn steps(&self) -> &'static [Step] {
        match self.intent {
            Intent::Up | Intent::Check => &Step::BOOTSTRAP,
            Intent::Members => &[Step::Preflight, Step::Verify],
            Intent::Reset => &[Step::Preflight, Step::Reset],
        }
    }

    /// Whether the run may change nodes once the user approves.
    pub fn is_mutating(&self) -> bool {
        matches!(self.intent, Intent::Up | Intent::Reset)
    }

    /// Builds the run's first event.
    pub fn start_event(&self, frame: &str) -> RunStarted {
        let identity = Identity::predict(&self.cluster);
        let members = self.cluster.members.iter().filter_map(|m| {
            let id = *identity.members.get(&m.name)?;
            Some(MemberPlan { name: m.name.clone(), address: m.address, id })
        });
        let (cluster, lab) = (&self.cluster, self.lab.as_ref());
        let new =
            cluster.members.iter().filter(|member| is_new(member, self.vault.listed_members()));
        let is_cluster_name = self.argument == self.cluster.name.as_str();

        RunStarted {
            format: FORMAT,
            quorate: env!("CARGO_PKG_VERSION").to_owned(),
            at: self.started_at.clone(),
            intent: self.intent,
            practice: self.policy.machines.may_break(),
            cluster: self.cluster.name.clone(),
            cluster_id: identity.cluster,
            token: Some(self.cluster.token.clone()),
            members: members.collect(),
            steps: self.steps().to_vec(),
            frame: frame.to_owned(),
            operation: self.request.operation.kind(),
            installs_release: cluster.etcd.version.is_some(),
            is_for_kubeadm: cluster.purpose.application().is_some_and(Application::uses_kubeadm),
            student: lab.and_then(|lab| lab.student.clone()),
            course: lab.map(|lab| lab.course.syllabus_on(self.policy.machines)),
            argument: if is_cluster_name { None } else { Some(self.argument.clone()) },
            new_members: new.map(|member| member.name.clone()).collect(),
        }
    }
}
