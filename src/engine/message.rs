//! What the coordinator hears: reports from its threads, and orders from the user.

use super::{command::Order, job::Done};
use crate::{
    cluster::MemberName,
    event::{RunEvent, TaskId},
    steps::Facts,
};

/// A message to the coordinator.
#[derive(Debug)]
pub enum Message {
    /// Something happened.
    Event(RunEvent),
    /// A line of output from a task.
    Line(MemberName, TaskId, String),
    /// A failed node was surveyed again, to compare it with the others. Also: whether the name of its package mirror
    /// has an address there, if it is a name.
    Resurveyed(MemberName, Box<Facts>, Option<bool>),
    /// A job ended, and took so many milliseconds.
    Done(MemberName, Done, u64),
    /// The user wants something.
    Order(Order),
}
