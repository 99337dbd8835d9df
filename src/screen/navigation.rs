//! Navigation between pages.

pub(super) mod breadcrumbs;
pub(super) mod wizard;

use super::{Effect, Model, PageId};
use crate::{cluster::MemberName, event::Step};

/// A page to open, with what it needs to know.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Open {
    Page(PageId),
    /// The next page of the wizard that has a question.
    Next,
    /// The previous page of the wizard.
    Previous,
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
    /// A shell on the selected node.
    Shell,
    /// The drill.
    Drill {
        /// Stop members until there is no quorum.
        breaks: bool,
    },
}

pub(crate) fn open(model: &mut Model, open: Open) -> Vec<Effect> {
    let cx = &mut model.cx;
    let id = match open {
        Open::Page(id) => id,
        Open::Next => return wizard::go_on(cx),
        Open::Previous => return wizard::go_back(cx),
        Open::ByHand { node, step } => return model.pages.by_hand.open(cx, node, step),
        Open::BackTo { page, step } => {
            cx.page = page;
            if page == PageId::Guided {
                model.pages.guided.step = step.or(model.pages.guided.step);
                model.pages.guided.choice = 0;
            }
            return Vec::new();
        }
        Open::Shell => {
            let current = cx.step().unwrap_or(Step::Verify);
            let node = cx.selected().map(|n| (n.plan.name.clone(), n.step.unwrap_or(current)));
            return node
                .map(|(node, step)| model.pages.by_hand.open(cx, node, step))
                .unwrap_or_default();
        }
        Open::Drill { breaks: breaks_quorum } => {
            model.pages.drill.breaks = breaks_quorum;
            PageId::Drill
        }
    };
    (cx.page, cx.overlay) = (id, None);
    model.pages.get_mut(id).opened(cx)
}
