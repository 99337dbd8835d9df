//! Opens the page that an [`Effect::Open`] names.

use crate::{
    logic::script::Step,
    ui::screen::{
        Destination, Model, PageId,
        cluster::{live::folder, pages::commands::Commands},
        kit::scroll::Scroll,
        lab::repair_shell,
        model::{Effect, pages::page, widen},
        wizard::order,
    },
};

pub(super) fn open(model: &mut Model, destination: Destination) -> Vec<Effect> {
    let Model { cx, answers, lab, .. } = model;
    let id = match destination {
        // The Cluster page would advise repairs for a cluster that is stopped on purpose.
        Destination::Page(PageId::Cluster) | Destination::BackTo { page: PageId::Cluster, .. }
            if cx.is_set_aside() =>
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
        Destination::ResumedRun => match &cx.run.view {
            Some(view) if view.guided => {
                let step = Some(view.step);
                return open(model, Destination::BackTo { page: PageId::Guided, step });
            }
            _ => PageId::Run,
        },
        Destination::Next => return widen(order::go_forward(cx, answers)),
        Destination::Previous => return widen(order::go_back(cx, answers)),
        Destination::Machine(address) => {
            model.pages.wizard.nodes.open_at(cx, answers, address);
            return Vec::new();
        }
        Destination::ByHand { node, step } => {
            return widen(model.pages.lab.by_hand.open(cx, lab, node, step));
        }
        Destination::BackTo { page, step } => {
            return_to(model, page, step);
            return Vec::new();
        }
        Destination::Shell => return open_shell(model),
        Destination::Commands(fault) => {
            model.pages.cluster.commands = Commands::new(*fault, cx.page);
            cx.scroll = Scroll::default();
            PageId::Commands
        }
        Destination::ImportAgain => {
            cx.page = PageId::Import;
            return widen(model.pages.wizard.import.discover());
        }
        Destination::Edit => {
            model.pages.cluster.edit.begin(model.live.chosen_edit, cx.page);
            PageId::Edit
        }
        Destination::Drill { breaks_quorum } => {
            model.pages.lab.drill.breaks_quorum = breaks_quorum;
            PageId::Drill
        }
    };

    cx.page = id;
    cx.overlay = None;
    cx.is_node_picked = false;
    page!(mut model, on_open())
}

/// Shows `page` again, without the reset that opening it would cause.
fn return_to(Model { cx, pages, live, .. }: &mut Model, page: PageId, step: Option<Step>) {
    cx.page = page;
    if page == PageId::Guided {
        pages.run.guided.step = step.or(pages.run.guided.step);
        pages.run.guided.focus.reset();
    } else if page == PageId::Cluster {
        pages.cluster.dashboard.follow_down_member(cx, live);
    }
}

fn open_shell(Model { cx, pages, live, lab, .. }: &mut Model) -> Vec<Effect> {
    if let Some(name) = folder::down_outside_file(cx, live) {
        cx.notice = Some(format!("A shell on {name} needs the newer folder."));
        return Vec::new();
    }
    if repair_shell::is_needed(cx, live, lab) {
        return widen(pages.lab.by_hand.open_repair(cx, lab));
    }

    let Some(node) = cx.selected() else { return Vec::new() };
    let name = node.plan.name.clone();
    let step = node.step.or_else(|| cx.step()).unwrap_or(Step::Verify);
    widen(pages.lab.by_hand.open(cx, lab, name, step))
}
