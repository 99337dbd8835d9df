//! The rules for Preflight that need the plan, or more than two keys.

use std::collections::BTreeSet;

use super::{Detected, Source};
use crate::logic::findings::{Command, FindingId, Fix, Key, Severity, Tag, catalog};

/// What the rules need to know about the run and its plan.
#[derive(Clone, Copy, Debug)]
pub struct Preflight {
    pub command: Command,
    /// The plan ends before its first change.
    pub is_refused: bool,
    pub obstacle: Option<Obstacle>,
}

/// The reasons for a plan's early end that a rule depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    ForeignData,
    QuorumDataLost,
    /// The plan waits for a member that is not in the cluster file.
    UnlistedMember,
    /// A node's data is damaged, a copy, or possibly newer than the cluster's.
    DoubtfulData,
}

impl Preflight {
    /// For findings that were made without a plan.
    pub fn without_plan(command: Command) -> Self {
        Self { command, is_refused: false, obstacle: None }
    }

    pub(super) fn applies(self, finding: &Detected) -> bool {
        finding.source == Source::Precondition || catalog::applies_to(finding.id(), self.command)
    }

    pub(super) fn severity(self, finding: &Detected, all: &[Detected]) -> Severity {
        if self.refuses_nothing(finding) {
            Severity::Warning
        } else if self.needs_replace_first(finding, all) {
            Severity::Blocker
        } else {
            finding.severity
        }
    }

    /// The run only reads, or its plan can still make progress.
    fn refuses_nothing(self, finding: &Detected) -> bool {
        let is_read_only = self.command == Command::Check && finding.has_tag(Tag::Refusal);
        match finding.source {
            Source::Precondition => false,
            Source::Planner => is_read_only || !self.is_refused,
            _ => is_read_only,
        }
    }

    /// A pending replacement stands for the refusal, or the missing certificate, that it explains.
    fn needs_replace_first(self, finding: &Detected, all: &[Detected]) -> bool {
        let lacks_certificate = |other: &Detected| {
            other.id() == FindingId::CertificateNames
                && other.is_blocker()
                && other.node == finding.node
        };
        finding.id() == FindingId::ReplacementPending
            && (self.is_refused || all.iter().any(lacks_certificate))
    }

    pub(super) fn explains(self, cause: &Detected, symptom: &Detected, all: &[Detected]) -> bool {
        belongs_to_other_cluster(cause, symptom, all)
            || names_what_is_in_the_way(cause, symptom)
            || rules_out_setup(cause)
            || self.explains_obstacle(cause, symptom)
            || self.refuses_advised_up(cause, symptom)
    }

    /// A check has more to say than the planner.
    fn explains_obstacle(self, cause: &Detected, symptom: &Detected) -> bool {
        symptom.source == Source::Planner
            && match self.obstacle {
                Some(Obstacle::ForeignData) => cause.is_blocker(),
                Some(Obstacle::QuorumDataLost) => {
                    cause.is(Key::DELETED_DATA_QUORUM) && cause.is_blocker()
                }
                Some(Obstacle::UnlistedMember) => cause.is(Key::REPLACEMENT_PENDING),
                Some(Obstacle::DoubtfulData) | None => false,
            }
    }

    /// The symptom would advise the `up` that has just been refused.
    fn refuses_advised_up(self, cause: &Detected, symptom: &Detected) -> bool {
        cause.source == Source::Planner
            && self.obstacle == Some(Obstacle::DoubtfulData)
            && (symptom.is(Key::REMOVED_MEMBER) || symptom.is(Key::NOT_A_MEMBER))
    }
}

/// Whatever else is unusual on a node with a foreign etcd belongs to that cluster, unless the etcd
/// only looks foreign because it has missed a restore.
fn belongs_to_other_cluster(cause: &Detected, symptom: &Detected, all: &[Detected]) -> bool {
    let has_missed_restore = |other: &Detected| {
        other.is(Key::MISSED_RESTORE) && other.node == cause.node && other.level() >= cause.level()
    };
    cause.is(Key::FOREIGN_ETCD)
        && symptom.source == Source::Check
        && symptom.node == cause.node
        && !symptom.is(Key::FOREIGN_ETCD)
        && !all.iter().any(has_missed_restore)
}

/// A check that refuses the run already names what a setup would replace.
fn names_what_is_in_the_way(cause: &Detected, symptom: &Detected) -> bool {
    symptom.is(Key::REPLACES_ETCD) && cause.source == Source::Check && cause.is_blocker()
}

/// If an earlier attempt cannot be replaced, all other findings are about a setup that must not happen.
fn rules_out_setup(cause: &Detected) -> bool {
    cause.is(Key::EARLIER_ATTEMPT) && !offers_start_over(cause)
}

fn offers_start_over(finding: &Detected) -> bool {
    matches!(finding.named_fixes.first(), Some(Fix::StartOver { .. }))
}

/// Leaves the user with one consent to give for everything that is in the way.
pub(super) fn join_consents(mut all: Vec<Detected>) -> Vec<Detected> {
    cover_by_start_over(&mut all);
    name_all_nodes_with_files(&mut all);
    all
}

/// Makes the consent to start over cover the files that are in the way.
fn cover_by_start_over(all: &mut Vec<Detected>) {
    let is_attempt = |one: &Detected| one.is(Key::EARLIER_ATTEMPT) && offers_start_over(one);
    let Some(level) = all.iter().filter(|one| is_attempt(one)).map(|one| one.level()).max() else {
        return;
    };
    let is_covered = |one: &mut Detected| {
        (is_about_files(one) || matches!(one.fixes(), [Fix::MoveAside { .. }]))
            && one.level() <= level
    };
    let covered: Vec<_> = all.extract_if(.., is_covered).collect();

    let Some(Detected { diagnosis, .. }) = all.iter_mut().find(|one| is_attempt(one)) else {
        return;
    };
    diagnosis.evidence.extend(covered.iter().map(|one| one.finding().headline));
    if let Some(Fix::StartOver { nodes, .. }) = diagnosis.named_fixes.first_mut() {
        let added = covered.iter().filter_map(|one| one.node.clone());
        *nodes = Vec::from_iter(nodes.drain(..).chain(added).collect::<BTreeSet<_>>());
    }
}

/// A run is refused as long as any node has files in the way, so each remedy names all of them.
fn name_all_nodes_with_files(all: &mut [Detected]) {
    let nodes = all.iter().filter(|one| is_about_files(one)).filter_map(|one| one.node.clone());
    let nodes = Vec::from_iter(nodes.collect::<BTreeSet<_>>());
    for finding in all.iter_mut().filter(|one| is_about_files(one)) {
        finding.diagnosis.named_fixes = vec![Fix::MoveAside { nodes: nodes.clone() }];
    }
}

fn is_about_files(finding: &Detected) -> bool {
    finding.is(Key::FILE_IN_THE_WAY) || finding.is(Key::OTHER_UNIT)
}
