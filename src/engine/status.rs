//! Live cluster health: polls the members, and summarizes their responses.

mod health;
mod poll;

#[cfg(test)]
pub(crate) use self::health::tests;
pub use self::{
    health::{Health, MemberStatus, Status, healthy_headline},
    poll::{LogIn, StatusReader, log_in},
};
