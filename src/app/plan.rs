//! Works out what `up` would do, from a survey of the machines or on the assumption that they
//! are new.

use std::{collections::BTreeMap, io, path::PathBuf, sync::Arc};

use super::{
    Error, Result,
    artifacts::{self, ArtifactError},
    certificates::renewal::{self, Renewal},
    cluster_file::LoadedCluster,
    keys,
    launch::{LaunchError, open_renewed_vault, open_vault, run_config},
    lock_file,
};
use crate::{
    cluster::{ClusterName, Member, MemberName, Release},
    logic::{
        findings::{Diagnosis, Findings, Key, found, values},
        plan::Rules,
        reconcile::{Assessment, Inputs},
        record::Intent,
        render::{
            plan_text::{Basis, PlanText},
            puppet,
        },
        steps::{
            NodeContext, NodeFiles, Request, SurveyedNode, defaults::ClusterDefaults,
            firewall::FirewallPlan,
        },
        survey::{Facts, records::FileVersion},
    },
    pki::files::read_pem,
    runtime::engine::{
        RunConfig, Vault, VaultError, connector::ssh::SshConnector, evaluate, log_assessment,
        observe,
    },
};

#[derive(Debug, thiserror::Error)]
pub(crate) enum PlanError {
    #[error(
        "{name} already exists, and a Puppet manifest is for a new cluster; to change it: \
         quorate up {cluster}"
    )]
    ClusterExists { name: ClusterName, cluster: String },
    #[error("a member's certificate lacks its client address: {addresses}. {remedy}")]
    Uncertified { addresses: String, remedy: String },
    #[error("the members' CA also signs for others, and the cluster file has no client_ca. {0}")]
    UndecidedClientCa(String),
    #[error("not saved: {0}")]
    NotSaved(ArtifactError),
}

/// The certificates and releases that a plan would send to the nodes.
pub(crate) struct PlanFiles {
    /// `None` if a file does not exist yet.
    vault: Option<Arc<Vault>>,
    /// Certificates with the cluster file's extra names, which are not written yet. Without the CA's
    /// key, missing names are only a warning, because they must not block a repair.
    pub renewal: Option<Renewal>,
    pub node_files: BTreeMap<MemberName, NodeFiles>,
    /// What the first missing file is, and its path. `node_files` then has placeholders.
    pub missing: Option<(&'static str, PathBuf)>,
}

impl PlanFiles {
    /// An exported script refers to the keys on this computer, so it cannot have one that is not
    /// written yet. Without `may_renew`, the certificates stay as they are.
    pub(crate) fn open(loaded: &LoadedCluster, may_renew: bool) -> Result<Self> {
        let mut vault = match open_vault(loaded) {
            Ok(vault) => vault,
            Err(error) => return Self::without_vault(loaded, error),
        };

        let renewal = if may_renew {
            renewal::add_extra_names(loaded, &vault)
        } else {
            if let Err(error) = keys::require_all(loaded) {
                return Self::without_vault(loaded, error.into());
            }
            require_client_addresses(loaded, &vault)?;
            require_client_ca(loaded, &vault)?;
            None
        };

        if renewal.is_some() {
            vault = open_renewed_vault(loaded, renewal.as_slice())?;
        }
        Ok(Self {
            node_files: vault.node_files().clone(),
            vault: Some(vault),
            renewal,
            missing: None,
        })
    }

    /// Uses placeholders if a file is missing. Any other problem is the `error` of all commands.
    fn without_vault(loaded: &LoadedCluster, error: Error) -> Result<Self> {
        let (node_files, missing) = match Vault::open(&loaded.cluster) {
            Ok(vault) => (vault.node_files().clone(), None),
            Err(VaultError::Unreadable { what, path, error })
                if error.kind() == io::ErrorKind::NotFound =>
            {
                let placeholder = |member: &Member| {
                    (member.name.clone(), NodeFiles::for_member(&loaded.cluster, member))
                };
                (loaded.cluster.members.iter().map(placeholder).collect(), Some((what, path)))
            }
            Err(_) => return Err(error),
        };
        Ok(Self { vault: None, renewal: None, node_files, missing })
    }

    /// Writes the plan, and the certificates that its number depends on. Returns the plan's path.
    pub(crate) fn save(&self, loaded: &LoadedCluster, plan: &PlanText<'_>) -> Result<PathBuf> {
        if let Some(renewal) = &self.renewal {
            renewal.write().map_err(LaunchError::Renewal)?;
        }
        Ok(artifacts::save_plan(loaded, &plan.number(), &plan.ticket())
            .map_err(PlanError::NotSaved)?)
    }

    /// What is wrong with the certificates and keys, as far as this computer shows.
    pub(crate) fn local_findings(&self, loaded: &LoadedCluster) -> Vec<Diagnosis> {
        let findings = if !keys::missing_with(loaded, &read_pem).is_empty() {
            vec![found(Key::KEY_MISSING, None, values!())]
        } else if self.missing.is_some() {
            let folder = loaded.ca_folder_argument();
            vec![found(Key::NO_CERTIFICATES_SOME, None, values!(folder = folder))]
        } else {
            self.run_config(loaded).map_or_default(|config| evaluate::local_faults(&config))
        };
        for_cluster(findings, &loaded.argument())
    }

    /// `None` while a file is missing.
    fn run_config(&self, loaded: &LoadedCluster) -> Option<RunConfig> {
        Some(RunConfig { vault: self.vault.clone()?, ..run_config(loaded, Intent::Up).ok()? })
    }

    /// What preflight would find on the surveyed machines. `None` while a file is missing.
    pub(crate) fn preflight(
        &self,
        loaded: &LoadedCluster,
        surveys: BTreeMap<MemberName, SurveyedNode>,
    ) -> Option<Findings> {
        let config = self.run_config(loaded)?;
        let (_, findings) =
            evaluate::before_run(&config, &evaluate::Overview::new(&config, surveys));
        Some(findings.for_cluster(&config.argument))
    }
}

fn for_cluster(findings: Vec<Diagnosis>, argument: &str) -> Vec<Diagnosis> {
    findings.into_iter().map(|finding| finding.for_cluster(argument)).collect()
}

/// The surveys of new machines with this Debian release.
pub(crate) fn assumed_surveys(
    loaded: &LoadedCluster,
    node_files: &BTreeMap<MemberName, NodeFiles>,
    release: Release,
) -> BTreeMap<MemberName, SurveyedNode> {
    let survey = |(name, files): (&MemberName, &NodeFiles)| {
        (
            name.clone(),
            SurveyedNode::new(Facts::assumed(release), &files.etcd, &loaded.cluster.backup)
                .for_files(files),
        )
    };
    let mut surveys: BTreeMap<_, _> = node_files.iter().map(survey).collect();
    let locked = keys::is_set_up(loaded).then_some(&loaded.cluster.etcd.defaults);
    ClusterDefaults::find(None, &surveys, locked).share(&mut surveys);
    FirewallPlan::new(&loaded.cluster, &surveys, &[], Rules::ALL).share(&mut surveys);
    surveys
}

/// An export installs the certificates as they are, and its own checks use only `address`.
fn require_client_addresses(loaded: &LoadedCluster, vault: &Vault) -> Result<()> {
    let Some(addresses) = vault.uncertified_client_addresses() else { return Ok(()) };
    let problem = found(Key::CLIENT_ADDRESS_NOT_CERTIFIED, None, values!(addresses = addresses));
    Err(PlanError::Uncertified { addresses, remedy: problem.remedy_for(&loaded.argument()) }.into())
}

/// An export sets a cluster up without quorate's preflight.
fn require_client_ca(loaded: &LoadedCluster, vault: &Vault) -> Result<()> {
    match evaluate::client_ca::undecided(vault).filter(|_| !keys::is_set_up(loaded)) {
        Some(problem) => {
            Err(PlanError::UndecidedClientCa(problem.remedy_for(&loaded.argument())).into())
        }
        None => Ok(()),
    }
}

pub(crate) fn puppet_manifest(loaded: &LoadedCluster, release: Release) -> Result<String> {
    let cluster = &loaded.cluster;
    if lock_file::open(loaded)?.and_then(|lock| lock.read()).is_some() {
        return Err(PlanError::ClusterExists {
            name: cluster.name.clone(),
            cluster: loaded.argument(),
        }
        .into());
    }

    keys::require_all(loaded)?;
    let vault = open_vault(loaded)?;
    let surveys = assumed_surveys(loaded, vault.node_files(), release);
    require_client_addresses(loaded, &vault)?;
    require_client_ca(loaded, &vault)?;
    let nodes: Vec<_> = NodeContext::all(cluster, vault.node_files(), &surveys).collect();
    Ok(puppet::manifest(cluster, &nodes, Basis::Assumed(release)))
}

/// The nodes as a plan shows them: without an earlier attempt that has to end first.
pub(crate) struct AssessedNodes {
    pub surveys: BTreeMap<MemberName, SurveyedNode>,
    pub assessment: Assessment,
}

/// Surveys all nodes, and assesses the cluster that is on them.
pub(crate) fn survey_nodes(
    loaded: &LoadedCluster,
    files: &PlanFiles,
    connector: &SshConnector,
) -> Result<(BTreeMap<MemberName, SurveyedNode>, AssessedNodes)> {
    let node_files = &files.node_files;
    let vault = files.vault.as_deref();
    let lock = lock_file::open(loaded)?;
    let known = lock.as_ref().and_then(|lock| lock.read());
    let surveys =
        observe::survey_all(&loaded.cluster, node_files, vault, connector, known.as_ref());
    let summary = "some machines could not be checked";
    let mut surveys = surveys.map_err(|findings| Error::Findings {
        summary,
        findings: for_cluster(findings, &loaded.argument()),
    })?;

    let inputs = Inputs {
        cluster: &loaded.cluster,
        applications: vault.map_or(&[], Vault::applications),
        request: &Request::default(),
        known: known.as_ref(),
        keeps_lock: lock.is_some(),
        digest: &FileVersion::digest(&loaded.cluster, node_files),
        now_unix: jiff::Timestamp::now().as_second(),
        rules: Rules::ALL,
    };

    let mut planned = surveys.clone();
    let assessment = Assessment::new(inputs, &mut planned);
    log_assessment(&loaded.cluster, &assessment);

    // An exported script cannot start over, so it gets the inputs for the nodes as they are.
    Assessment::as_found(inputs, &mut surveys);
    Ok((surveys, AssessedNodes { surveys: planned, assessment }))
}
