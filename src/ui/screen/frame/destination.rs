//! Navigation between pages.

use super::PageId;
use crate::{
    cluster::{Address, MemberName},
    logic::{findings::Diagnosis, script::Step},
};

/// A page to open, with its parameters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Destination {
    Page(PageId),
    /// The next wizard page that needs input.
    Next,
    /// The previous page of the wizard.
    Previous,
    /// The wizard's Nodes page, at the line with this address.
    Machine(Option<Address>),
    /// A shell on a node, with the checklist of a step.
    ByHand {
        node: MemberName,
        step: Step,
    },
    /// The page that the shell was opened from.
    BackTo {
        page: PageId,
        /// The step done by hand.
        step: Option<Step>,
    },
    /// Where the user followed the run before it failed. Only guided mode continues a guided run.
    ResumedRun,
    /// A shell on the selected node.
    Shell,
    /// The steps that repair this fault.
    Commands(Box<Diagnosis>),
    /// The Import page, which repeats its search.
    ImportAgain,
    /// The Edit page, with an empty form for the change that the user has chosen.
    Edit,
    Drill {
        /// Stop members until there is no quorum.
        breaks_quorum: bool,
    },
}
