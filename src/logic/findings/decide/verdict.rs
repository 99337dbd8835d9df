//! The rules for the end of a run, where the causes of its failures meet the findings of Verify.

use super::{Detected, Source};
use crate::{
    cluster::MemberName,
    logic::findings::{Diagnosis, FindingId, Fix, Key, Tag},
};

/// What the rules need to know about the run.
#[derive(Clone, Copy, Debug, Default)]
pub struct Verdict<'a> {
    /// The run's findings so far.
    pub reported: &'a [Diagnosis],
    /// A move to TLS is unfinished, and this run has not tried to finish it.
    pub is_in_tls_move: bool,
    /// The nodes that cannot connect to one of their peers.
    pub cut_off: &'a [MemberName],
    pub lost_quorum: Option<LostQuorum<'a>>,
}

/// Too few members have their data for the others to join again.
#[derive(Clone, Copy, Debug)]
pub struct LostQuorum<'a> {
    /// The planner's finding about the loss.
    pub finding: &'a Diagnosis,
    pub without_data: &'a [MemberName],
}

impl Verdict<'_> {
    pub(super) fn explains(self, cause: &Detected, symptom: &Detected) -> bool {
        self.has_to_come_first(cause)
            || is_consequence(cause, symptom)
            || repeats_reported(cause, symptom)
            || self.covers_deferred(cause, symptom)
    }

    /// Any other remedy would be refused until this problem is solved.
    fn has_to_come_first(self, cause: &Detected) -> bool {
        cause.source == Source::Precondition
            || (cause.is_from_run() && (self.is_in_tls_move || cause.is(Key::REPAIR_FIRST)))
    }

    /// The evidence shows what Preflight could only suspect.
    fn covers_deferred(self, cause: &Detected, deferred: &Detected) -> bool {
        if cause.source != Source::Evidence || deferred.source != Source::Deferred {
            return false;
        }
        if deferred.is(Key::FILE_IN_THE_WAY) {
            return cause.leads_with_file_of(deferred);
        }

        let Some(node) = &deferred.node else { return false };
        let network = [FindingId::Path, FindingId::PeerPortClosed, FindingId::WrongRoute];
        cause.lead.as_ref().is_some_and(|lead| lead.node == *node)
            || (network.iter().any(|id| cause.id() == *id) && self.cut_off.contains(node))
    }

    pub(super) fn combine(self, mut all: Vec<Detected>) -> Vec<Detected> {
        make_alarm_an_effect(&mut all);
        if let Some(lost) = self.lost_quorum {
            lost.replace_advice_to_rejoin(&mut all, self.reported);
        }
        all
    }
}

/// A cause of a failure also explains why there is no leader or no read.
fn is_consequence(cause: &Detected, symptom: &Detected) -> bool {
    cause.source == Source::Evidence
        && symptom.source == Source::Check
        && symptom.has_tag(Tag::Consequence)
}

fn repeats_reported(reported: &Detected, cause: &Detected) -> bool {
    reported.is_from_run() && cause.source == Source::Evidence && cause.repeats(reported)
}

/// Makes the alarm CORRUPT the effect of the members' different data, whose remedy clears it too.
fn make_alarm_an_effect(all: &mut Vec<Detected>) {
    let differs = |one: &Detected| one.source == Source::Check && one.is(Key::DATA_DIFFERS);
    let level = all.iter().filter(|one| differs(one)).map(|one| one.level()).max();
    let is_alarm = |one: &mut Detected| one.is(Key::ALARM_CORRUPT) && Some(one.level()) <= level;
    let Some(alarm) = all.extract_if(.., is_alarm).last() else { return };
    for finding in all.iter_mut().filter(|one| differs(one)) {
        finding.diagnosis.effect = Some(Box::new(alarm.diagnosis.clone()));
    }
}

impl LostQuorum<'_> {
    /// Members can rejoin only if a quorum still has its data. So a single finding replaces the
    /// advice for each of them.
    fn replace_advice_to_rejoin(self, all: &mut Vec<Detected>, reported: &[Diagnosis]) {
        let level = self.finding.level();
        let is_replaced = |one: &mut Detected| self.needs_quorum(one) && one.level() <= level;
        let is_loss = |one: &Diagnosis| one.id() == self.finding.id() && one.level() >= level;
        if all.extract_if(.., is_replaced).count() > 0 && !reported.iter().any(is_loss) {
            all.insert(0, Detected::new(Source::Planner, self.finding.clone()));
        }
    }

    fn needs_quorum(self, finding: &Diagnosis) -> bool {
        let symptoms =
            [FindingId::NoAnswer, FindingId::ExistingButFresh, FindingId::MemberWasWiped];
        let has_no_data =
            finding.node.as_ref().is_some_and(|node| self.without_data.contains(node));
        (has_no_data && symptoms.iter().any(|id| finding.id() == *id))
            || finding.fixes().iter().any(|fix| matches!(fix, Fix::MoveAside { .. }))
    }
}
