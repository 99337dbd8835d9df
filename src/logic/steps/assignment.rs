//! A node's part in a change to an existing cluster.

use crate::{
    cluster::{Address, EtcdVersion},
    logic::{
        plan::{Action, CaStage, Change, ChangeKind},
        script::{Step, Task},
        survey::records::{FileVersion, ReplacedValue, RestoreRecord},
    },
};

/// One node's work in a round.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignment {
    pub kind: ChangeKind,
    pub actions: Vec<Action>,
    pub ca_stage: CaStage,
    /// The CA certificates that members accept beside the new one, as PEM.
    pub old_cas: String,
    /// The same for the separate CA of the clients.
    pub old_client_cas: String,
    /// The old and the new address of each member that has its old one back.
    pub second_addresses: Vec<(Address, Address)>,
    /// The release to install. `None`: the node keeps its etcd.
    pub version: Option<EtcdVersion>,
    /// The tasks that send a request, such as `member add`, from this node to the cluster, and
    /// their follow-up tasks.
    pub request: Vec<Task>,
    /// The file version to record on the node when the change ends.
    pub file: Option<FileVersion>,
    /// The values that this cluster file and earlier ones have replaced. They are recorded on the
    /// node together with [`Self::file`].
    pub replaced: Vec<ReplacedValue>,
    /// Set if the change restores data.
    pub restore: Option<RestoreRecord>,
    /// etcd refuses the node's data, so a recovery continues with only its database.
    pub recovers_damaged_data: bool,
    /// When the run started.
    pub run_unix: Option<i64>,
}

impl Assignment {
    pub fn new(change: &Change, actions: Vec<Action>) -> Self {
        let Change { kind, ca_stage, version, .. } = *change;
        Self {
            kind,
            actions,
            ca_stage,
            old_cas: String::new(),
            old_client_cas: String::new(),
            second_addresses: Vec::new(),
            version,
            request: Vec::new(),
            file: None,
            replaced: Vec::new(),
            restore: None,
            recovers_damaged_data: false,
            run_unix: None,
        }
    }

    pub fn steps(&self) -> impl Iterator<Item = Step> {
        self.actions.iter().map(|action| step_of(*action))
    }
}

/// The step under which an action is shown.
pub fn step_of(action: Action) -> Step {
    match action {
        Action::WriteCaFiles | Action::WriteCertificates | Action::RollBack => Step::Certificates,
        Action::Download | Action::Install | Action::InstallTools => Step::Install,
        Action::Start
        | Action::StartAlone
        | Action::Switch
        | Action::Enable
        | Action::FinishRestore
        | Action::StartNewMember
        | Action::RestoreOldMember
        | Action::KeepNewMember => Step::Start,
        Action::StopAttempt | Action::MoveAttemptAside => Step::Reset,
        _ if action.is_request() => Step::Members,
        _ => Step::Configure,
    }
}
