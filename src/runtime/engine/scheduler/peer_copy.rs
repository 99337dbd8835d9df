//! Finds a donor: a peer with the packages or files that a failed node is missing.
//!
//! Only idle nodes are checked, and the user decides whether to accept the copy.

use std::collections::BTreeSet;

use super::{
    action::NextAction,
    progress::{DonorSearch, NodeProgress, RunProgress},
};
use crate::{
    cluster::MemberName,
    logic::{
        record::{Event, StepOutcome},
        steps::{
            SurveyedNode,
            install::{
                peer_copy::{MissingItem, PeerCopy},
                remedy::Remedy,
            },
        },
        survey::Facts,
    },
    runtime::engine::{config::RunConfig, diagnose::failures, job::Job},
};

impl RunProgress {
    /// Starts looking for a donor for a failed node.
    pub fn start_donor_search(&mut self, node: &MemberName, facts: &Facts, missing: MissingItem) {
        let Some(progress) = self.nodes.get_mut(node) else { return };
        progress.peer_copies.searches.retain(|search| search.missing != missing);
        let platform = platform(facts);
        progress.peer_copies.searches.push(DonorSearch {
            missing,
            platform,
            checked_peers: BTreeSet::new(),
            offered: None,
        });
    }

    /// Offers the copy to the user, if the peer has one.
    pub(crate) fn offer_copy(
        &mut self,
        recipient: &MemberName,
        missing: &MissingItem,
        copy: Option<(PeerCopy, Remedy)>,
    ) -> Vec<Event> {
        let search = self.nodes.get_mut(recipient).and_then(|progress| progress.search(missing));
        let (Some(search), Some((copy, remedy))) = (search, copy) else {
            return Vec::new();
        };
        search.offered = Some((copy, remedy.clone()));
        vec![Event::Offered { node: recipient.clone(), remedy }]
    }

    /// Retries a failed node with the copy that the user accepted. Returns `false` if the offer is
    /// no longer valid.
    pub fn accept_copy(&mut self, node: &MemberName, remedy: &Remedy) -> bool {
        let Some(progress) = self.nodes.get(node) else { return false };
        let offers =
            progress.peer_copies.searches.iter().filter_map(|search| search.offered.as_ref());
        let copy =
            offers.filter(|(_, offered)| offered == remedy).map(|(copy, _)| copy.clone()).next();
        let Some(copy) = copy else { return false };
        if !self.retry(node) {
            return false;
        }

        if let Some(progress) = self.nodes.get_mut(node) {
            progress.peer_copies.pending =
                matches!(copy, PeerCopy::Packages { .. }).then(|| copy.clone());
            // Keep earlier copies, but at most one of each kind.
            let kind = std::mem::discriminant(&copy);
            progress.peer_copies.accepted.retain(|old| std::mem::discriminant(old) != kind);
            progress.peer_copies.accepted.push(copy);
        }
        true
    }

    /// Records the end of a package download. An error fails the node that was waiting for it.
    pub(crate) fn record_fetch(
        &mut self,
        recipient: &MemberName,
        error: Option<String>,
    ) -> Vec<Event> {
        let Some(progress) = self.nodes.get_mut(recipient) else { return Vec::new() };
        let Some(copy) = progress.peer_copies.pending.take() else { return Vec::new() };
        let Some(error) = error else { return Vec::new() };
        progress.peer_copies.accepted.retain(|old| *old != copy);
        let finding = failures::peer_copy_failed(recipient, copy.donor(), &error);
        let mut events = vec![finding.into()];
        events.extend(progress.end_step(recipient, StepOutcome::Failed));
        events
    }

    /// Marks a possible donor as asked.
    pub(crate) fn mark_donor_checked(&mut self, donor: &MemberName, job: &Job) {
        if let Job::FindCopy { to: recipient, missing } = job
            && let Some(search) =
                self.nodes.get_mut(recipient).and_then(|progress| progress.search(missing))
        {
            search.checked_peers.insert(donor.clone());
        }
    }
}

impl NodeProgress {
    fn search(&mut self, missing: &MissingItem) -> Option<&mut DonorSearch> {
        self.peer_copies.searches.iter_mut().find(|search| search.missing == *missing)
    }
}

fn platform(facts: &Facts) -> (String, String) {
    (facts.system(), facts.arch.clone())
}

/// Ends the step of a node that waits for packages, if the run stops or the donor is unreachable.
pub(crate) fn abort_wait(run: &RunProgress, copy: &PeerCopy) -> Option<NextAction> {
    let donor_lost = run.nodes.get(copy.donor()).is_none_or(|donor| donor.given_up);
    if run.stopping {
        return Some(NextAction::EndStep(StepOutcome::Stopped));
    }
    donor_lost.then_some(NextAction::EndStep(StepOutcome::Failed))
}

/// The next job that an idle node can run as a donor.
pub(crate) fn next_donor_action(
    config: &RunConfig,
    run: &RunProgress,
    name: &MemberName,
    progress: &NodeProgress,
) -> Option<NextAction> {
    if !config.is_mutating() || run.stopping || progress.failed() {
        return None;
    }
    let job = donor_job(run, name)?;
    // After a lost connection, a survey connects again.
    Some(NextAction::Job(if progress.surveyed.is_some() { job } else { Job::SURVEY }))
}

fn donor_job(run: &RunProgress, name: &MemberName) -> Option<Job> {
    let others = || run.nodes.iter().filter(|(other, _)| *other != name);
    for (recipient, other) in others() {
        if let Some(PeerCopy::Packages { from, debs }) = &other.peer_copies.pending
            && from == name
        {
            return Some(Job::Fetch { to: recipient.clone(), debs: debs.clone() });
        }
    }

    for (recipient, other) in others().filter(|(_, other)| other.failed()) {
        for search in &other.peer_copies.searches {
            if next_candidate(run, search, recipient) == Some(name) {
                return Some(Job::FindCopy {
                    to: recipient.clone(),
                    missing: search.missing.clone(),
                });
            }
        }
    }
    None
}

/// The first idle peer that could have the missing item. Peers are checked one at a time.
fn next_candidate<'d>(
    run: &'d RunProgress,
    search: &DonorSearch,
    recipient: &MemberName,
) -> Option<&'d MemberName> {
    let busy = |name| run.nodes.get(name).is_some_and(|progress| progress.busy);
    if search.offered.is_some() || search.checked_peers.iter().any(busy) {
        return None;
    }

    let is_candidate = |progress: &NodeProgress| match (&search.missing, &progress.surveyed) {
        (MissingItem::Packages, Some(SurveyedNode { facts, .. })) => {
            facts.installed.is_some() && search.platform == platform(facts)
        }
        (MissingItem::File { .. }, surveyed) => surveyed.is_some(),
        (_, None) => false,
    };
    let others = run
        .nodes
        .iter()
        .filter(|(name, _)| *name != recipient && !search.checked_peers.contains(*name));
    let mut candidates = others
        .filter(|(_, progress)| !progress.busy && !progress.failed() && is_candidate(progress));
    candidates.next().map(|(name, _)| name)
}
