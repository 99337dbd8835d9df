//! Work that the user leaves to quorate.

use crate::{cluster::MemberName, logic::script::Step};

/// Lets quorate do the steps up to `step` on these nodes, or else everything that is left.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HandOver {
    Until { nodes: Vec<MemberName>, step: Step },
    AllButVerify,
    Rest,
}
