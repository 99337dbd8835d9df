//! Opens the page that an [`Effect::Open`] names.

use crate::{
    event::Step,
    ui::screen::{
        Destination, Effect, Model, PageId,
        navigation::wizard,
        pages::{cluster::needs_repair_shell, edit::Edit},
    },
};

pub(super) fn open(model: &mut Model, destination: Destination) -> Vec<Effect> {
    let cx = &mut model.cx;
    let id = match destination {
        // The Cluster page would advise repairs for a cluster that is stopped on purpose.
        Destination::Page(PageId::Cluster) | Destination::BackTo { page: PageId::Cluster, .. }
            if cx.live.is_set_aside_for_exam() =>
        {
            PageId::Exercises
        }
        Destination::Page(id) => id,
        Destination::ResumedRun => match &cx.run.looked {
            Some(view) if view.guided => {
                let step = Some(view.step);
                return open(model, Destination::BackTo { page: PageId::Guided, step });
            }
            _ => PageId::Run,
        },
        Destination::Next => return wizard::go_forward(cx),
        Destination::Previous => return wizard::go_back(cx),
        Destination::ByHand { node, step } => return model.pages.by_hand.open(cx, node, step),
        Destination::BackTo { page, step } => {
            cx.page = page;
            if page == PageId::Guided {
                model.pages.guided.step = step.or(model.pages.guided.step);
                model.pages.guided.choice = 0;
            } else if page == PageId::Cluster {
                model.pages.cluster.follow_down_member(cx);
            }
            return Vec::new();
        }
        Destination::Shell if needs_repair_shell(cx) => return model.pages.by_hand.open_repair(cx),
        Destination::Shell => {
            let current = cx.step().unwrap_or(Step::Verify);
            let node = cx.selected().map(|n| (n.plan.name.clone(), n.step.unwrap_or(current)));
            return node
                .map(|(node, step)| model.pages.by_hand.open(cx, node, step))
                .unwrap_or_default();
        }
        Destination::Edit(kind) => {
            model.pages.edit = Edit::new(kind, cx.page);
            PageId::Edit
        }
        Destination::Drill { breaks_quorum } => {
            model.pages.drill.breaks_quorum = breaks_quorum;
            PageId::Drill
        }
    };
    (cx.page, cx.overlay, cx.is_node_picked) = (id, None, false);
    model.pages.get_mut(id).on_open(cx)
}
