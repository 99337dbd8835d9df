//! The explanation of a plan, with the details that its page has no room for.

use super::{Review, ReviewAction, setup};
use crate::ui::screen::{
    frame::{Context, Overlay, warnings},
    run::{Pacing, kubernetes, problems::unchecked_nodes},
};

const ID_LESSON: &str = "quorate calculates the IDs from the addresses and the token, a word that keeps clusters apart.";

/// What saving the plan is for, and how to start over.
pub(super) fn paragraphs(page: &Review, cx: &Context, pacing: &Pacing) -> Vec<String> {
    if setup::is_first(cx) && cx.overlay != Some(Overlay::Why) {
        return about_action(page.selected(cx, pacing), cx);
    }
    if page.is_short(cx) {
        return vec![
            "Every machine was checked with read-only commands. Nothing has been changed.".to_owned(),
            String::new(),
            "Guided explains each step before it runs. You can also do a step by hand, in a shell with a \
             checklist."
                .to_owned(),
            String::new(),
            format!("To start over: quorate reset {}", cx.cluster_arg()),
        ];
    }

    let unchecked = unchecked_nodes(cx);
    let mut lines = Vec::new();
    for problem in &unchecked {
        lines.extend([format!("{} {}", problem.message, problem.remedy), String::new()]);
    }

    // List the details only in the overlay. A sidebar is beside the page, which already shows them.
    if cx.overlay == Some(Overlay::Why) {
        lines.extend(warnings::paragraphs(&cx.run.findings));
        lines.extend(plan_details(cx));
        if setup::is_first(cx) {
            lines.extend(setup::details(cx));
        }
    }
    if !cx.machines().may_break() && kubernetes::is_for_kubeadm(cx) {
        lines.extend(kubernetes::refusal(cx.version()));
    }

    if page.actions(cx).contains(&ReviewAction::Save) {
        lines.extend(saving_help(cx));
    } else if unchecked.is_empty() {
        lines.push(
            "Every machine was checked with read-only commands. Nothing has been changed."
                .to_owned(),
        );
    }

    // A script and a reset make sense only for the first setup.
    if !cx.run.has_existing_cluster() {
        lines.extend(first_setup_help(cx));
        if cx.is_lab() {
            lines.extend([String::new(), ID_LESSON.to_owned()]);
        }
    }
    lines
}

/// *Why* beside a first setup, which is about the selected button only.
fn about_action(action: ReviewAction, cx: &Context) -> Vec<String> {
    let text = match action {
        ReviewAction::Save => return saving_help(cx),
        ReviewAction::RunAll => {
            "The machines work in parallel. You can stop at any time, and the next run continues \
             from there. x shows the exact scripts."
        }
        ReviewAction::Guided => {
            "You start each step yourself. You can also do one by hand, in a shell with a checklist."
        }
        _ => "Every machine was checked with read-only commands.",
    };
    vec![text.to_owned()]
}

/// What the page may have to cut: the earlier etcd, the changes, and the release notes.
fn plan_details(cx: &Context) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some(cost) = cx.run.replacement_cost() {
        lines.extend_from_slice(&cost.evidence);
        lines.push(String::new());
    }

    if !cx.run.changes.is_empty() {
        let numbered = cx.run.changes.rows().iter().zip(1..);
        lines.extend(numbered.map(|(row, number)| format!("{number}. {}", row.change)));
        lines.push(String::new());
    }

    for note in &cx.run.release_notes {
        lines.extend([note.to_string(), String::new()]);
    }
    lines
}

fn saving_help(cx: &Context) -> Vec<String> {
    let name = cx.run.started.as_ref().map_or_default(|run| run.cluster.to_string());
    let plan = cx.run.plan.clone().unwrap_or_default();
    vec![
        "Save the plan writes".to_owned(),
        format!("  {name}/cluster.toml"),
        format!("  {name}/plan-{plan}.txt"),
        "and quits. In your maintenance window, run:".to_owned(),
        format!("  quorate up {} \\", cx.cluster_arg()),
        format!("    --plan {plan}"),
        "It runs only if nothing has changed since this review; otherwise it tells you what has."
            .to_owned(),
    ]
}

fn first_setup_help(cx: &Context) -> Vec<String> {
    let cluster = cx.cluster_arg();
    vec![
        String::new(),
        "The same plan as a shell script:".to_owned(),
        "  quorate plan --live --as sh \\".to_owned(),
        format!("    {cluster}"),
        String::new(),
        format!(
            "To start over: `quorate reset {cluster}` moves data and files aside, and keeps the packages."
        ),
    ]
}
