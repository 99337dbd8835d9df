//! Opens the page that an [`Effect::Open`] names.

use crate::{
    event::Step,
    ui::screen::{
        Destination, Effect, Model, PageId,
        cluster::{
            live::folder,
            pages::{cluster::needs_repair_shell, commands::Commands},
        },
        kit::scroll::Scroll,
        wizard::order as wizard,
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
        // The check that follows an abandoned plan has no verdict yet.
        Destination::Page(PageId::Cluster)
            if cx.page.is_below_cluster() && cx.run.ended.is_none() =>
        {
            PageId::Run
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
            return_to(model, page, step);
            return Vec::new();
        }
        Destination::Shell => return open_shell(model),
        Destination::Commands(fault) => {
            model.pages.commands = Commands::new(*fault, cx.page);
            cx.scroll = Scroll::default();
            PageId::Commands
        }
        Destination::ImportAgain => {
            cx.page = PageId::Import;
            return model.pages.import.discover();
        }
        Destination::Edit(kind) => {
            model.pages.edit.begin(kind, cx.page);
            PageId::Edit
        }
        Destination::Drill { breaks_quorum } => {
            model.pages.drill.breaks_quorum = breaks_quorum;
            PageId::Drill
        }
    };

    cx.page = id;
    cx.overlay = None;
    cx.is_node_picked = false;
    model.pages.get_mut(id).on_open(cx)
}

/// Shows `page` again, without the reset that opening it would cause.
fn return_to(Model { cx, pages, .. }: &mut Model, page: PageId, step: Option<Step>) {
    cx.page = page;
    if page == PageId::Guided {
        pages.guided.step = step.or(pages.guided.step);
        pages.guided.focus.reset();
    } else if page == PageId::Cluster {
        pages.cluster.follow_down_member(cx);
    }
}

fn open_shell(Model { cx, pages, .. }: &mut Model) -> Vec<Effect> {
    if let Some(name) = folder::down_outside_file(cx) {
        cx.notice = Some(format!("A shell on {name} needs the newer folder."));
        return Vec::new();
    }
    if needs_repair_shell(cx) {
        return pages.by_hand.open_repair(cx);
    }

    let Some(node) = cx.selected() else { return Vec::new() };
    let name = node.plan.name.clone();
    let step = node.step.or_else(|| cx.step()).unwrap_or(Step::Verify);
    pages.by_hand.open(cx, name, step)
}
