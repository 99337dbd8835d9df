//! A few minutes of the cluster's vital signs, taken from the polls.

use std::collections::VecDeque;

use crate::{
    logic::status::{Health, MemberStatus, Status},
    ui::screen::run::widgets::member_table::ResponseTimes,
};

/// Five minutes of history, at one poll every three seconds.
pub const MAX_SAMPLES: usize = 100;
/// The polls that the member table shows for each member.
const MAX_RESPONSES: usize = 5;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Vitals {
    /// Oldest first.
    samples: VecDeque<Sample>,
    pub(crate) responses: ResponseTimes,
}

/// One poll. `None` is a value that could not be measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sample {
    pub ms: u64,
    /// The slowest linearizable read.
    pub read_us: Option<u64>,
    /// The write rate since the previous poll.
    pub writes_per_minute: Option<u64>,
    /// The number of members that are up, and the total. If none is up, as without a quorum, the
    /// members that answer are counted instead, as in the cluster's picture.
    pub members: (usize, usize),
    pub can_write: bool,
    revision: Option<u64>,
}

impl Sample {
    fn new(ms: u64, status: &Status, previous: Option<&Self>) -> Self {
        let up = || status.members.iter().filter(|member| MemberStatus::is_up(member));
        let revision = up().filter_map(MemberStatus::revision).max();
        let up_count = match up().count() {
            0 => status.members.iter().filter(|member| member.response.is_ok()).count(),
            count => count,
        };

        Self {
            ms,
            read_us: up().filter_map(MemberStatus::read_us).max(),
            writes_per_minute: previous.and_then(|sample| sample.write_rate_until(ms, revision?)),
            members: (up_count, status.members.len()),
            can_write: matches!(status.health(), Health::Healthy | Health::Degraded),
            revision,
        }
    }

    /// The writes per minute between this sample and a later poll.
    fn write_rate_until(&self, ms: u64, revision: u64) -> Option<u64> {
        // A restore can lower the revision.
        let writes = revision.checked_sub(self.revision?)?;
        writes.saturating_mul(60_000).checked_div(ms.checked_sub(self.ms)?)
    }
}

impl Vitals {
    pub fn add(&mut self, ms: u64, status: &Status) {
        let sample = Sample::new(ms, status, self.samples.back());
        if self.samples.len() == MAX_SAMPLES {
            self.samples.pop_front();
        }
        self.samples.push_back(sample);

        for member in &status.members {
            let responses = self.responses.entry(member.name.clone()).or_default();
            if responses.len() == MAX_RESPONSES {
                responses.remove(0);
            }
            responses.push(member.read_us());
        }
    }

    pub fn samples(&self) -> &VecDeque<Sample> {
        &self.samples
    }
}
