//! The coordinator's input: reports from other threads, and commands from the user.

use super::{command::RunCommand, job::JobResult};
use crate::{
    cluster::MemberName,
    logic::{
        record::Event, script::TaskId, steps::verify::measurement::Measurement, survey::Facts,
    },
};

#[derive(Debug)]
pub enum Message {
    /// An event to pass on to the front end.
    Event(Event),
    /// A line of output from a task.
    Line(MemberName, TaskId, String),
    /// A failed node's fresh facts, for comparison with its peers. The flag is whether its package
    /// mirror's host name resolves, or `None` if the mirror has no name.
    Resurveyed(MemberName, Box<Facts>, Option<bool>),
    /// The results of verifying a member that are not events.
    Measured(MemberName, Measurement),
    /// A job's result, and its duration in milliseconds.
    JobFinished(MemberName, JobResult, u64),
    Command(RunCommand),
}
