//! A member list, small enough to be copied with each log.

use super::world::Address;

const MAX_MEMBERS: usize = 12;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Member {
    pub(crate) id: u32,
    pub(crate) address: Address,
    pub(crate) started: bool,
    pub(crate) learner: bool,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Members {
    all: [Member; MAX_MEMBERS],
    len: usize,
}

impl Members {
    pub(crate) fn all(&self) -> &[Member] {
        &self.all[..self.len]
    }

    pub(crate) fn get(&self, id: u32) -> Option<&Member> {
        self.all().iter().find(|member| member.id == id)
    }

    pub(crate) fn get_mut(&mut self, id: u32) -> Option<&mut Member> {
        self.all[..self.len].iter_mut().find(|member| member.id == id)
    }

    pub(crate) fn add(&mut self, member: Member) {
        self.all[self.len] = member;
        self.len += 1;
    }

    pub(crate) fn remove(&mut self, id: u32) {
        let kept = *self;
        self.len = 0;
        kept.all().iter().filter(|member| member.id != id).for_each(|member| self.add(*member));
    }

    pub(crate) fn voters(&self) -> impl Iterator<Item = &Member> {
        self.all().iter().filter(|member| !member.learner)
    }

    /// More than half of the voters.
    pub(crate) fn quorum(&self) -> usize {
        self.voters().count() / 2 + 1
    }

    /// All peer URLs, as bits.
    pub(crate) fn urls(&self) -> u32 {
        self.all().iter().fold(0, |urls, member| urls | 1 << member.address)
    }
}
