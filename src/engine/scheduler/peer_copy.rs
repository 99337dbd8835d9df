//! What a failed node is missing, and which other node can donate it.
//!
//! Pure. Only idle nodes are asked, and the user decides whether to accept a donation.

use std::collections::BTreeSet;

use super::{
    NextAction,
    progress::{NodeProgress, RunProgress},
};
use crate::{
    cluster::MemberName,
    engine::{config::RunConfig, diagnose::failures, job::Job},
    event::{Remedy, RunEvent, StepOutcome},
    steps::{
        Facts,
        install::peer_copy::{Donation, Missing},
    },
};

/// Something that a node is missing, and the nodes that were asked for it.
#[derive(Clone, Debug)]
pub struct DonorSearch {
    /// What.
    pub missing: Missing,
    /// The node's release and architecture: packages of another one do not fit.
    kind: (String, String),
    /// Sisters that were asked.
    asked: BTreeSet<MemberName>,
    /// What one of them can donate.
    offered: Option<(Donation, Remedy)>,
}

impl RunProgress {
    /// Begins the search for what a failed node is missing.
    pub fn needs(&mut self, node: &MemberName, facts: &Facts, missing: Missing) {
        let Some(progress) = self.nodes.get_mut(node) else { return };
        progress.donations.searches.retain(|search| search.missing != missing);
        let kind = kind(facts);
        progress.donations.searches.push(DonorSearch {
            missing,
            kind,
            asked: BTreeSet::new(),
            offered: None,
        });
    }

    /// A node answered whether it can donate something.
    pub(crate) fn offer_donation(
        &mut self,
        to: &MemberName,
        missing: &Missing,
        donation: Option<(Donation, Remedy)>,
    ) -> Vec<RunEvent> {
        let search = self.nodes.get_mut(to).and_then(|progress| progress.search(missing));
        let (Some(search), Some((donation, remedy))) = (search, donation) else {
            return Vec::new();
        };
        search.offered = Some((donation, remedy.clone()));
        vec![RunEvent::Offered { node: to.clone(), remedy }]
    }

    /// The user accepted an offer: the failed node is tried again with it. False if the offer is
    /// gone.
    pub fn accept_donation(&mut self, node: &MemberName, remedy: &Remedy) -> bool {
        let Some(progress) = self.nodes.get(node) else { return false };
        let offers =
            progress.donations.searches.iter().filter_map(|search| search.offered.as_ref());
        let donation = offers
            .filter(|(_, known)| known == remedy)
            .map(|(donation, _)| donation.clone())
            .next();
        let Some(donation) = donation.filter(|_| self.retry(node)) else { return false };
        if let Some(progress) = self.nodes.get_mut(node) {
            progress.donations.awaits =
                matches!(donation, Donation::Packages { .. }).then(|| donation.clone());
            // Earlier donations stay; there is at most one of each kind.
            let kind = std::mem::discriminant(&donation);
            progress.donations.accepted.retain(|old| std::mem::discriminant(old) != kind);
            progress.donations.accepted.push(donation);
        }
        true
    }

    /// The packages have been copied to this computer, or the copy failed.
    pub(crate) fn fetched(&mut self, to: &MemberName, wrong: Option<String>) -> Vec<RunEvent> {
        let Some(progress) = self.nodes.get_mut(to) else { return Vec::new() };
        let Some(donation) = progress.donations.awaits.take() else { return Vec::new() };
        let Some(wrong) = wrong else { return Vec::new() };
        progress.donations.accepted.retain(|old| *old != donation);
        let finding = failures::not_donated(to, donation.from(), &wrong);
        let mut events = vec![RunEvent::Found { finding }];
        events.extend(progress.end(to, StepOutcome::Failed));
        events
    }

    /// Marks a possible donor as asked.
    pub(crate) fn asks(&mut self, donor: &MemberName, job: &Job) {
        if let Job::Ask { to, missing } = job
            && let Some(search) =
                self.nodes.get_mut(to).and_then(|progress| progress.search(missing))
        {
            search.asked.insert(donor.clone());
        }
    }
}

impl NodeProgress {
    fn search(&mut self, missing: &Missing) -> Option<&mut DonorSearch> {
        self.donations.searches.iter_mut().find(|search| search.missing == *missing)
    }
}

fn kind(facts: &Facts) -> (String, String) {
    (facts.system(), facts.arch.clone())
}

/// A node that waits for packages fails if its donor is given up.
pub(crate) fn waits(run: &RunProgress, donation: &Donation) -> Option<NextAction> {
    let gone = run.nodes.get(donation.from()).is_none_or(|donor| donor.given_up);
    if run.stopping {
        return Some(NextAction::EndStep(StepOutcome::Stopped));
    }
    gone.then_some(NextAction::EndStep(StepOutcome::Failed))
}

/// What an idle node can do for another one.
pub(crate) fn next(
    config: &RunConfig,
    run: &RunProgress,
    name: &MemberName,
    progress: &NodeProgress,
) -> Option<NextAction> {
    if !config.changes() || run.stopping || progress.failed() {
        return None;
    }
    let job = job(run, name)?;
    // After a lost connection, a survey connects again.
    Some(NextAction::Job(if progress.facts.is_some() { job } else { Job::SURVEY }))
}

fn job(run: &RunProgress, name: &MemberName) -> Option<Job> {
    let others = || run.nodes.iter().filter(|(other, _)| *other != name);
    for (to, other) in others() {
        if let Some(Donation::Packages { from, debs }) = &other.donations.awaits
            && from == name
        {
            return Some(Job::Fetch { to: to.clone(), debs: debs.clone() });
        }
    }
    let (to, search) = others().filter(|(_, other)| other.failed()).find_map(|(to, other)| {
        let search =
            other.donations.searches.iter().find(|search| first(run, search, to) == Some(name))?;
        Some((to, search))
    })?;
    Some(Job::Ask { to: to.clone(), missing: search.missing.clone() })
}

/// The next node to ask: one at a time, the first that is idle and could have it.
fn first<'d>(
    run: &'d RunProgress,
    search: &DonorSearch,
    to: &MemberName,
) -> Option<&'d MemberName> {
    let busy = |name| run.nodes.get(name).is_some_and(|progress| progress.busy);
    if search.offered.is_some() || search.asked.iter().any(busy) {
        return None;
    }
    let may_have_it = |progress: &NodeProgress| match (&search.missing, &progress.facts) {
        (Missing::Packages, Some(facts)) => facts.installed.is_some() && search.kind == kind(facts),
        (Missing::File { .. }, facts) => facts.is_some(),
        (_, None) => false,
    };
    let others = run.nodes.iter().filter(|(name, _)| *name != to && !search.asked.contains(*name));
    let mut fit = others
        .filter(|(_, progress)| !progress.busy && !progress.failed() && may_have_it(progress));
    fit.next().map(|(name, _)| name)
}
