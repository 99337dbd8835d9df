//! Prepares a run: its certificates and its configuration.

use std::{path::Path, sync::Arc};

use super::{
    Exit, Result, applications, artifacts,
    certificates::{
        ca_key, client_ca,
        renewal::{self, Renewal, RenewalError},
    },
    cluster_file::LoadedCluster,
    course, disposable, enable_tls,
    keys::{self, MissingKey},
    lock_file,
    machines::{ensure_readable, student},
    replacement,
};
use crate::{
    base::units::{TimeStyle, utc_time},
    logic::{
        findings::{Fix, Key, found, values},
        machine_kind::MachineKind,
        record::Intent,
        steps::{Operation, Request},
    },
    pki::{files, inspect::SOON},
    runtime::{
        backup,
        engine::{
            Lab, Policy, RunConfig, Vault, VaultError, config::ReviewedPlan,
            vault::key_gaps::KeyGaps,
        },
        history::lock::LockError,
    },
};

#[derive(Debug, thiserror::Error)]
pub(crate) enum LaunchError {
    #[error("failed to read the release: {0}")]
    Release(VaultError),
    #[error("failed to read the certificates: {0}")]
    Certificates(VaultError),
    /// A certificate or a key does not exist, and the `remedy` says how to get it.
    #[error("failed to read the certificates: {error}. {remedy}")]
    MissingFile { error: VaultError, remedy: String },
    #[error(
        "failed to read the certificates: {error}. Issuing it needs the CA's key beside its certificate.{advice}"
    )]
    CannotIssue { error: VaultError, advice: String },
    #[error(transparent)]
    Locked(LockError),
    #[error("failed to write the certificates: {0}")]
    Renewal(RenewalError),
}

impl LaunchError {
    pub(super) fn exit(&self) -> Exit {
        match self {
            Self::Release(_)
            | Self::Certificates(_)
            | Self::MissingFile { .. }
            | Self::CannotIssue { .. } => Exit::Usage,
            Self::Locked(_) | Self::Renewal(_) => Exit::Refused,
        }
    }
}

pub(crate) fn open_vault(loaded: &LoadedCluster) -> Result<Arc<Vault>> {
    open_renewed_vault(loaded, &[])
}

/// Like [`open_vault`], for a caller that installs nothing, and so needs no release archive.
pub(crate) fn open_certificates(loaded: &LoadedCluster) -> Result<Arc<Vault>> {
    read_certificates(loaded, &[]).map(Arc::new)
}

/// Opens the vault as it will be once the `renewals` are written, in their order.
pub(crate) fn open_renewed_vault(
    loaded: &LoadedCluster,
    renewals: &[Renewal],
) -> Result<Arc<Vault>> {
    let vault = read_certificates(loaded, renewals)?.with_folder_keys(keys::folder::read(loaded));
    Ok(Arc::new(vault.with_archives().map_err(LaunchError::Release)?))
}

fn read_certificates(loaded: &LoadedCluster, renewals: &[Renewal]) -> Result<Vault> {
    ensure_readable(loaded)?;
    let mut listing = lock_file::listing(loaded);
    let ca = &loaded.cluster.tls.ca;
    listing.lacks_certificates &= renewals.iter().all(|renewal| renewal.content(ca).is_none());

    let read = |path: &Path| {
        let renewed = renewals.iter().rev().find_map(|renewal| renewal.content(path));
        renewed.map_or_else(|| files::read_pem(path), |content| Ok(content.to_vec()))
    };
    // `status` reports a list that cannot be read. It must not keep anyone from repairing the cluster.
    let applications = applications::client_status::with_files(loaded, &read).unwrap_or_default();

    let missing_keys = keys::missing_with(loaded, &read);
    let mut key_gaps = KeyGaps { stand_ins: loaded.stand_ins.clone(), ..KeyGaps::default() };
    if keys::is_set_up(loaded) {
        key_gaps.paths.extend(missing_keys.iter().map(|key| key.path().to_owned()));
    }

    let mut vault = Vault::open_with(&loaded.cluster, listing, key_gaps, &read)
        .map_err(|error| explain_vault_error(loaded, error, &missing_keys))?;
    if loaded.cluster.etcd.client_ca.is_none() && client_ca::was_ordered(loaded) {
        vault.mark_ca_as_shared();
    }
    Ok(vault.with_applications(applications))
}

/// Adds how to get the file that the vault lacks.
fn explain_vault_error(
    loaded: &LoadedCluster,
    error: VaultError,
    missing_keys: &[MissingKey],
) -> LaunchError {
    let VaultError::Unreadable { path, .. } = &error else {
        return LaunchError::Certificates(error);
    };
    let tls = &loaded.cluster.tls;
    let ca = &tls.ca;
    let is_of_member =
        loaded.cluster.members.iter().any(|member| tls.cert_of(&member.name) == *path);

    if missing_keys.iter().any(|key| key.path() == path) {
        // The folder has no lock, so nothing shows whether the nodes have the key.
        let problem = found(Key::KEY_MISSING_NO_LOCK, None, values!());
        LaunchError::MissingFile { error, remedy: problem.remedy_for(&loaded.argument()) }
    } else if path.exists() {
        LaunchError::Certificates(error)
    } else if path == ca && keys::is_set_up(loaded) {
        let problem = found(Key::CA_NOT_IN_FOLDER, None, values!());
        LaunchError::MissingFile { error, remedy: problem.remedy_for(&loaded.argument()) }
    } else if is_of_member && ca_key::is_missing(ca) {
        LaunchError::CannotIssue { error, advice: ca_key::advice(ca, &loaded.argument()) }
    } else if let Some((old, new)) = replacement::in_file(loaded).filter(|_| is_of_member)
        && replacement::certificates(loaded, &Operation::Replace(old.clone()), &[]).is_some()
    {
        let problem = found(Key::REPLACEMENT_PENDING, Some(&new.name), values!(member = old));
        let remedy = problem
            .with_fix(Fix::Replace { node: old })
            .for_cluster(&loaded.argument())
            .with_remedy();
        LaunchError::MissingFile { error, remedy }
    } else if ca.exists() {
        let folder = loaded.ca_folder_argument();
        let problem = found(Key::NO_CERTIFICATES_SOME, None, values!(folder = folder));
        LaunchError::MissingFile { error, remedy: problem.remedy_for(&loaded.argument()) }
    } else {
        // Without the CA, `certs issue` would create another one.
        LaunchError::Certificates(error)
    }
}

pub(crate) fn run_config(loaded: &LoadedCluster, intent: Intent) -> Result<RunConfig> {
    config_with_vault(loaded, intent, open_vault(loaded)?)
}

/// The check behind the Cluster page. Unlike `quorate check`, it does not verify the release archives.
pub(crate) fn watch_config(loaded: &LoadedCluster) -> Result<RunConfig> {
    config_with_vault(loaded, Intent::Check, open_certificates(loaded)?)
}

fn config_with_vault(
    loaded: &LoadedCluster,
    intent: Intent,
    vault: Arc<Vault>,
) -> Result<RunConfig> {
    let mut config = RunConfig {
        cluster: Arc::clone(&loaded.cluster),
        argument: loaded.argument(),
        vault,
        intent,
        policy: Policy::new(MachineKind::Live),
        lab: None,
        approved: false,
        keep_open: false,
        request: Arc::default(),
        lock: lock_file::open(loaded)?,
        backups: Some(Arc::new(backup::Folder::new(
            loaded.cluster.name.clone(),
            backup::default_dir(&loaded.file),
        ))),
        status: None,
        reviewed: None,
        nonce: String::new(),
        expiry_warning_days: SOON,
        started_unix: 0,
        started_at: String::new(),
    };

    set_start_time(&mut config, jiff::Timestamp::now());
    set_course(loaded, &mut config)?;
    Ok(config)
}

/// Decides whether the run is for teaching, and which course it follows.
pub(crate) fn set_course(loaded: &LoadedCluster, config: &mut RunConfig) -> Result<()> {
    let machines = disposable::machine_kind(loaded);
    config.policy = Policy::new(machines);
    // The runs of a session keep their student, even if the token is edited between them.
    let student = match config.lab.take() {
        Some(lab) => lab.student,
        None => student(loaded).map(|student| student.to_string()),
    };
    if machines.is_lab() {
        config.lab = Some(Lab { course: course::of(loaded)?, student, begun_by_hand: Vec::new() });
    }
    Ok(())
}

/// Checks the names in the request, and leaves out the members that are gone.
pub(crate) fn configure(
    mut loaded: LoadedCluster,
    request: Request,
) -> Result<(LoadedCluster, RunConfig)> {
    loaded.leave_out(&request.consents.gone)?;
    for node in &request.consents.move_aside {
        loaded.member(node)?;
    }
    if let Some(name) = request.operation.replaced() {
        replacement::check_name(&loaded, name)?;
    }

    // The vault needs a certificate for each member. The run's pending edits issue the one that is kept.
    let provisional = replacement::certificates(&loaded, &request.operation, &[]);
    let vault = open_renewed_vault(&loaded, provisional.as_slice())?;
    let config =
        RunConfig { request: Arc::new(request), ..config_with_vault(&loaded, Intent::Up, vault)? };
    Ok((loaded, config))
}

/// The plan that `up --plan` must still arrive at.
pub(crate) fn reviewed_plan(loaded: &LoadedCluster, plan_id: &str) -> ReviewedPlan {
    let text = artifacts::read_saved_plan(loaded, plan_id);
    let file = loaded.file.with_file_name(artifacts::plan_file_name(plan_id));
    ReviewedPlan { number: plan_id.to_owned(), text, file }
}

/// Sets the run's start time, and derives a unique nonce from it.
pub(crate) fn set_start_time(config: &mut RunConfig, now: jiff::Timestamp) {
    config.started_at = utc_time(now, TimeStyle::Rfc3339);
    config.started_unix = now.as_second();
    config.nonce = format!("{:x}", now.as_nanosecond());
}

/// The certificates that the run needs and the folder lacks, so far only in memory.
pub(crate) fn needed_certificates(
    loaded: &LoadedCluster,
    config: &RunConfig,
) -> Result<Option<Renewal>> {
    if let Some(first) = enable_tls::first_certificates(loaded, config)? {
        return Ok(Some(first));
    }
    let installs_certificates =
        config.applies_file() || config.request.operation == Operation::EnableTls;
    Ok(installs_certificates.then(|| renewal::add_extra_names(loaded, &config.vault)).flatten())
}
