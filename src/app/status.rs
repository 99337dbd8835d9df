//! Asks a cluster for its current health, and collects what else needs attention. `status`, the
//! metrics, the end of a run and the screen all get their findings here.

mod findings;
pub(crate) mod for_run;

use std::{collections::BTreeMap, sync::Arc, thread, time::Duration};

use self::findings::Evidence;
use super::{
    Error, Exit, Result, backups,
    certificates::{expiry_warning, served},
    cluster_file::LoadedCluster,
    connector::status_reader,
    launch::{open_certificates, watch_config},
    lock_file,
    machines::{options_if_all_off, switched_off},
};
use crate::{
    base::words::list,
    cluster::{CLIENT_PORT, Identity, Member, MemberName},
    logic::{
        connect::{Client, client_status::ClientStatus, members_ca::MembersCa},
        findings::{Diagnosis, FindingId, Findings, Key, Occasion, decide, found, values},
        reconcile::{KnownCluster, tls_move_finding, unfinished_restore},
        status::{Health, MemberStatus, NoAnswer, NoAnswerKind, Obstacle, Reach, Status},
        status_checks::{node_report::NodeReport, served::ServedCertificates},
        steps::backup::status::BackupStatus,
        survey::endpoint::{Endpoint, Port},
    },
    pki::{Verdict, inspect::SOON},
    runtime::engine::{
        Connector, Vault,
        connector::ssh::SshConnector,
        evaluate,
        status::{StatusReader, reports::PendingReports},
    },
};

/// The longest wait for a node whose member is down or slow.
const DIAGNOSIS_WAIT: Duration = Duration::from_secs(2);
/// The wait for the cause once that node has accepted the login. It is there, and only busy.
const CAUSE_WAIT: Duration = Duration::from_secs(10);

/// How much to find out. Each level adds to the one before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Depth {
    /// The members and the applications. The screen lists the backups less often.
    Screen,
    /// Also the backups.
    Run,
    /// Also what a run finds by itself: an unfinished restore or move to TLS, and failed logins.
    Verdict,
    /// Also why a member is down or slow.
    Causes,
}

pub(crate) struct StatusReport {
    pub status: Status,
    pub backups: BackupStatus,
    /// Each connected application, and its state in a few words.
    pub applications: Vec<(Client, &'static str)>,
    /// The practice machines are switched off, so no member was asked.
    pub is_switched_off: bool,
    /// The port at which the members were asked.
    pub port: u16,
    /// Caveats about how the members were asked, as sentences.
    pub notes: Vec<String>,
    /// What could not be checked, such as for lack of sudo, as sentences.
    pub unchecked: Vec<String>,
    /// Everything that has a remedy, such as an unfinished operation or a slow machine.
    pub warnings: Findings,
    /// When the first of the certificates that the members serve expires.
    pub certificate_end_unix: Option<i64>,
    pub now_unix: i64,
}

impl StatusReport {
    /// Adds a finding about this computer, which the query cannot know.
    pub(crate) fn add(&mut self, finding: Option<Diagnosis>) {
        self.warnings = decide(self.warnings.iter().cloned().chain(finding), Occasion::Status);
    }

    /// The one list of findings.
    pub(crate) fn findings(&self) -> impl Iterator<Item = &Diagnosis> {
        self.warnings.iter().chain(&self.backups.warnings)
    }

    /// The findings that count for the exit code.
    pub(crate) fn problems(&self) -> impl Iterator<Item = &Diagnosis> {
        self.findings().filter(|finding| !finding.is_note())
    }

    /// Whether the members are stopped for an exam.
    pub(crate) fn is_in_exam(&self) -> bool {
        self.warnings.iter().any(|warning| warning.id() == FindingId::ExamInProgress)
    }

    pub(crate) fn exit(&self) -> Exit {
        let has_warnings = self.problems().next().is_some()
            || self.status.members.iter().any(|member| member.is_joining);
        match self.status.health() {
            Health::Healthy if !has_warnings => Exit::Success,
            Health::Healthy | Health::Degraded => Exit::NeedsAttention,
            Health::Unknown if !self.is_switched_off => Exit::Refused,
            Health::NoWrites | Health::Unknown => Exit::Incomplete,
        }
    }
}

/// What the members and their nodes have answered.
struct MemberAnswers {
    /// Has other members than the cluster file if a newer folder has changed them.
    polled: LoadedCluster,
    served: ServedCertificates,
    status: Status,
    notes: Vec<String>,
    warnings: Vec<Diagnosis>,
}

/// How the certificates on this computer fit those of the members.
struct Trust {
    local_faults: Vec<Diagnosis>,
    /// `None` if no member has answered, or if a local certificate is faulty.
    members_ca: Option<MembersCa>,
    /// The members refuse this folder's certificates.
    is_refused: bool,
}

impl Trust {
    fn check(loaded: &LoadedCluster, status: &Status, reader: &StatusReader) -> Result<Self> {
        // Members also refuse a faulty local certificate. Do not mistake that for a move to a new CA.
        let local_faults = local_faults(loaded, status)?;
        let members_ca =
            if local_faults.is_empty() { members_ca(loaded, status, reader) } else { None };
        let is_refused = status.health() == Health::Unknown
            && status.obstacle() == Some(Obstacle::OtherCertificates);
        Ok(Self { local_faults, members_ca, is_refused })
    }

    /// Empty if this folder does not have the members' CA, and so cannot judge the applications.
    fn application_states(&self, applications: &[ClientStatus]) -> Vec<(Client, &'static str)> {
        if self.members_ca == Some(MembersCa::Unseen) || self.is_refused {
            return Vec::new();
        }
        let has_file_cas = self.members_ca.is_some_and(MembersCa::is_applied);
        applications
            .iter()
            .map(|status| (status.client.clone(), status.label(has_file_cas)))
            .collect()
    }
}

pub(crate) fn query(
    loaded: &LoadedCluster,
    ssh: SshConnector,
    depth: Depth,
) -> Result<StatusReport> {
    query_with_warning_days(loaded, ssh, depth, SOON)
}

/// Asks the members, and meanwhile their nodes.
fn query_with_warning_days(
    loaded: &LoadedCluster,
    ssh: SshConnector,
    depth: Depth,
    warning_days: i32,
) -> Result<StatusReport> {
    let vault = open_certificates(loaded)?;
    let is_switched_off = options_if_all_off(loaded).is_some();
    // Monitoring runs this every minute, so a login that fails must not be repeated.
    let ssh = Arc::new(if ssh.can_prompt() { ssh } else { ssh.non_interactive() });

    let start_reports = |loaded: &LoadedCluster| {
        let script = NodeReport::script(&loaded.cluster, !vault.applications().is_empty());
        (!is_switched_off).then(|| {
            PendingReports::start(&loaded.cluster, &script, &(Arc::new(ssh.non_interactive()) as _))
        })
    };
    let list_backups = |loaded: &LoadedCluster| {
        if depth == Depth::Screen { BackupStatus::default() } else { backups::status(loaded, &ssh) }
    };
    let reports = start_reports(loaded);
    let (answers, backups) = thread::scope(|scope| {
        let backups = scope.spawn(|| list_backups(loaded));
        let answers = if is_switched_off {
            switched_off_answers(loaded)
        } else {
            query_members(loaded, &vault, &ssh, depth)
        };
        (answers, backups.join())
    });
    let MemberAnswers { polled, mut served, status, mut notes, warnings: member_warnings } =
        answers;
    let reader = status_reader(&polled, Arc::clone(&vault), Some(Arc::new(ssh.non_interactive())));
    let trust = Trust::check(loaded, &status, &reader)?;
    let has_other_members = polled.cluster != loaded.cluster;
    let loaded = &polled;

    // The user may have opened logins that the first attempt left out.
    let reports =
        if ssh.has_prompted() || has_other_members { start_reports(loaded) } else { reports };
    let mut reports = reports.map_or_default(|pending| pending.finish(&status));

    let backups = if has_other_members { Ok(list_backups(loaded)) } else { backups };
    let backups =
        backups.map_err(|_| Error::other("internal error in listing backups; report it"))?;
    // During a fault, no question should delay the answer.
    let can_prompt = depth == Depth::Causes && status.health() == Health::Healthy;
    let mut backups = complete_backups(loaded, backups, &reports, &ssh, can_prompt);
    // So may the questions for the backups.
    if can_prompt && ssh.has_prompted() {
        reports.extend(start_reports(loaded).map_or_default(|pending| pending.finish(&status)));
    }
    if vault.keyless_port().is_some() {
        let shown: Vec<_> = served.0.iter().map(|certificate| &certificate.member).collect();
        notes.extend(status.metrics_port_notes(&shown));
    }
    notes.extend(unseen_disks(loaded, &status, &reports));
    notes.extend(status.unconfirmed_outage_note());

    let now_unix = jiff::Timestamp::now().as_second();
    if !status.members.iter().any(MemberStatus::is_up) {
        served::add_expired_files(&mut served, &reports, &vault, &status, now_unix);
    }
    let evidence = Evidence {
        loaded,
        vault: &vault,
        status: &status,
        served: &served,
        reports: &reports,
        trust: &trust,
        now_unix,
        warning_days,
    };
    let (mut detected, mut unchecked) = evidence.findings(member_warnings, &mut backups);
    unchecked.extend(status.unchecked_links());
    backups.warnings = decide(backups.warnings, Occasion::Status).to_vec();
    if depth >= Depth::Verdict {
        detected.extend(evidence.blind_spots(&backups));
    }
    let warnings = decide(detected, Occasion::Status);
    if warnings.is_empty() {
        notes.extend(evidence.edit_note());
    }

    let argument = loaded.argument();
    Ok(StatusReport {
        status,
        backups,
        applications: trust.application_states(vault.applications()),
        is_switched_off,
        port: vault.keyless_port().unwrap_or(CLIENT_PORT),
        notes,
        unchecked,
        warnings: warnings.for_cluster(&argument),
        certificate_end_unix: served.end_unix(),
        now_unix,
    })
}

/// Asks the members as [`query`] does, but nothing else, and without a prompt.
pub(crate) fn poll(loaded: &LoadedCluster, ssh: &Arc<SshConnector>) -> Result<Status> {
    let ssh = Arc::new(ssh.non_interactive());
    Ok(status_reader(loaded, open_certificates(loaded)?, Some(ssh)).poll())
}

/// What `check` finds wrong with the certificates on this computer, if a request has failed on one.
fn local_faults(loaded: &LoadedCluster, status: &Status) -> Result<Vec<Diagnosis>> {
    let kinds =
        [NoAnswerKind::LocalCertificate, NoAnswerKind::CertificateMismatch, NoAnswerKind::Expired];
    let has_failed = |member: &MemberStatus| kinds.iter().any(|kind| member.fails_with(*kind));
    // A member that does not answer cannot refuse an expired certificate.
    let has_expired = status.members.iter().all(|member| member.response.is_err())
        && matches!(expiry_warning(loaded, jiff::Timestamp::now()), Some((Verdict::Wrong, _)));
    if !has_expired && !status.members.iter().any(has_failed) && status.with_other_ca().is_empty() {
        return Ok(Vec::new());
    }
    Ok(evaluate::local_faults(&watch_config(loaded)?))
}

/// A sentence about the members that are up, but whose free disk space is unknown.
fn unseen_disks(
    loaded: &LoadedCluster,
    status: &Status,
    reports: &BTreeMap<MemberName, NodeReport>,
) -> Option<String> {
    let members = loaded.cluster.members.iter().zip(&status.members);
    let up = members.filter(|(_, polled)| polled.is_up()).map(|(member, _)| &member.name);
    let unseen: Vec<_> =
        up.filter(|name| reports.get(*name).is_none_or(|report| report.disk.is_none())).collect();
    if unseen.is_empty() || status.health() != Health::Healthy {
        return None;
    }
    Some(format!(
        "The free disk space on {} is unknown: it takes an SSH login without a prompt.",
        list(&unseen)
    ))
}

/// Lists the backups again if a password can reach more nodes than the `first_listing`, which never
/// prompts.
fn complete_backups(
    loaded: &LoadedCluster,
    first_listing: BackupStatus,
    reports: &BTreeMap<MemberName, NodeReport>,
    ssh: &Arc<SshConnector>,
    can_prompt: bool,
) -> BackupStatus {
    let backups = with_summaries(loaded, first_listing, reports);
    if backups.unreachable.is_empty() {
        backups
    } else if can_prompt {
        with_summaries(loaded, backups::status_with_prompts(loaded, ssh), reports)
    } else if ssh.has_prompted() {
        with_summaries(loaded, backups::status(loaded, ssh), reports)
    } else {
        backups
    }
}

/// Fills in the nodes whose backups were not listed: for lack of root, or because only a newer
/// folder has their schedule.
fn with_summaries(
    loaded: &LoadedCluster,
    mut status: BackupStatus,
    reports: &BTreeMap<MemberName, NodeReport>,
) -> BackupStatus {
    let now_unix = jiff::Timestamp::now().as_second();
    for (node, report) in reports {
        let is_unlisted = (loaded.cluster.backup.expected().is_none()
            && report.files.values.schedule.is_some())
            || status.unreachable.iter().any(|(name, _)| name == node);
        if is_unlisted && let Some(timer) = &report.timer {
            status.add_summary(node, timer, report.backup.as_ref(), now_unix);
        }
    }
    backups::name_cluster(loaded, status)
}

/// `None` if no member has answered.
fn members_ca(loaded: &LoadedCluster, status: &Status, reader: &StatusReader) -> Option<MembersCa> {
    if status.members.iter().all(|member| member.response.is_err()) {
        return None;
    }

    let with_other_ca = status.with_other_ca();
    if with_other_ca.is_empty() {
        let accepts_old_ca = locked_cluster(loaded).is_some_and(|lock| lock.accepts_old_ca);
        return Some(if accepts_old_ca { MembersCa::Both } else { MembersCa::Current });
    }

    let is_behind = lock_file::is_behind(loaded, reader, &with_other_ca);
    Some(if is_behind { MembersCa::Unseen } else { MembersCa::Old })
}

/// What `cluster.lock` records, if it can be read.
fn locked_cluster(loaded: &LoadedCluster) -> Option<KnownCluster> {
    lock_file::open(loaded).ok()??.read()
}

/// Reports all members as down without contacting them: while the practice network is gone, their
/// addresses may route to other hosts.
fn switched_off_answers(loaded: &LoadedCluster) -> MemberAnswers {
    let member = |member: &Member| MemberStatus {
        name: member.name.to_string(),
        address: member.address,
        response: Err(NoAnswer::new(NoAnswerKind::Other, "the machine is switched off")),
        quota_bytes: None,
        cause: None,
        reach: Reach::Direct,
        is_joining: false,
    };
    let status = Status { members: loaded.cluster.members.iter().map(member).collect() };
    MemberAnswers {
        polled: loaded.clone(),
        served: ServedCertificates::default(),
        status,
        notes: Vec::new(),
        warnings: Vec::new(),
    }
}

fn query_members(
    loaded: &LoadedCluster,
    vault: &Arc<Vault>,
    ssh: &Arc<SshConnector>,
    depth: Depth,
) -> MemberAnswers {
    let with_causes = depth == Depth::Causes;
    let can_log_in = switched_off(loaded).is_empty();
    let reader_with = |loaded: &LoadedCluster, ssh: Arc<dyn Connector>| {
        Arc::new(status_reader(loaded, Arc::clone(vault), can_log_in.then_some(ssh)))
    };
    let reader = reader_with(loaded, Arc::clone(ssh) as _);
    let mut status = reader.poll();
    let mut polled = loaded.clone();
    polled.cluster = reader.cluster();

    // A cause is not worth a prompt, or the wait for a machine that is off.
    let diagnoser = reader_with(&polled, Arc::new(ssh.non_interactive()));
    let served =
        served::read(reader.served_chains(), vault, &status, lock_file::is_managed(loaded));
    diagnoser.add_causes(&mut status, DIAGNOSIS_WAIT, CAUSE_WAIT, |member| {
        with_causes && is_stopped(member)
    });

    let is_plain = |member| !Endpoint::listed(member, Port::Client, vault.listed_members()).has_tls;
    let was_plain = loaded.cluster.members.iter().any(is_plain);
    let recorded =
        diagnoser.read_records(&status, DIAGNOSIS_WAIT, record_filter(loaded, depth, was_plain));
    let planned_stop = if recorded.is_in_exam {
        Some(found(Key::EXAM_IN_PROGRESS, None, values!()))
    } else {
        tls_move_finding(recorded, was_plain)
    };
    if let Some(cause) = planned_stop {
        // The members were stopped on purpose, and any other advice would be refused.
        status.members.iter_mut().for_each(|member| member.cause = None);
        return MemberAnswers {
            polled,
            served: ServedCertificates::default(),
            status,
            notes: Vec::new(),
            warnings: vec![cause],
        };
    }

    let is_healthy = status.health() == Health::Healthy;
    let mut warnings =
        Vec::from_iter(recorded.is_in_restore.then(|| unfinished_restore(is_healthy)));
    if with_causes {
        let strain = diagnoser.explain_strain(&status, &reader.strain_metrics(), DIAGNOSIS_WAIT);
        status.add_slow_machines(&strain);
        warnings.extend(strain);
    }

    let notes = member_notes(loaded, &status, depth, was_plain);
    MemberAnswers { polled, served, status, notes, warnings }
}

/// Whether the member's machine answers, but its etcd does not listen.
fn is_stopped(member: &MemberStatus) -> bool {
    member.fails_with(NoAnswerKind::NotListening) && member.reach != Reach::Unreachable
}

/// Selects the members whose nodes are worth a login, to look for the record of a restore, a move
/// to TLS or an exam.
fn record_filter(
    loaded: &LoadedCluster,
    depth: Depth,
    was_plain: bool,
) -> impl Fn(&MemberStatus) -> bool {
    // The lock gets the ID of a restored cluster only once the restore is finished.
    let expected_id = match locked_cluster(loaded) {
        Some(lock) => lock.cluster,
        None => Identity::predict(&loaded.cluster).cluster,
    };
    let may_stop_on_purpose = was_plain || loaded.practice;

    move |member| match &member.response {
        _ if depth < Depth::Verdict || member.reach == Reach::Unreachable => false,
        Ok(report) => report.cluster != expected_id,
        Err(_) if member.fails_with(NoAnswerKind::FormerCluster) => true,
        Err(_) => may_stop_on_purpose || (depth == Depth::Causes && is_stopped(member)),
    }
}

/// Caveats about the members' answers, as sentences.
fn member_notes(
    loaded: &LoadedCluster,
    status: &Status,
    depth: Depth,
    was_plain: bool,
) -> Vec<String> {
    let mut notes = Vec::new();
    if status.has_authentication() {
        let note =
            "Authentication is enabled. quorate can confirm the quorum, but cannot read keys.";
        notes.push(note.to_owned());
    }
    let needs_repair = matches!(status.health(), Health::Degraded | Health::NoWrites);
    if was_plain && !needs_repair {
        let remedy = found(Key::NO_TLS, None, values!()).remedy_for(&loaded.argument());
        notes.push(format!(
            "The cluster has no TLS: anyone who can reach it can read and write its data, unless \
             authentication is on. {remedy}"
        ));
    }

    let lacks_cause = status.members.iter().any(|member| {
        (is_stopped(member) || member.fails_with(NoAnswerKind::TimedOut)) && member.cause.is_none()
    });
    if depth == Depth::Causes && lacks_cause {
        notes
            .push(format!("To find out why a member is down: quorate check {}", loaded.argument()));
    } else if depth == Depth::Causes
        && status.members.iter().any(is_stopped)
        && !lock_file::is_managed(loaded)
    {
        notes.push(found(Key::REPAIR_FIRST, None, values!()).remedy_for(&loaded.argument()));
    }
    notes
}
