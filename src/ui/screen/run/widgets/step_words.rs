//! The headline and the hint for a step that all nodes go through.

use ratatui::text::{Line, Span};

use super::quorum;
use crate::{
    base::words::{capitalize, number},
    logic::{record::Intent, script::Step},
    ui::screen::{
        frame::Context,
        kit::{Theme, text},
    },
};

const CHECKING: &str = "Checking every machine.";
const MASKED: &str =
    "The package would start a cluster of one, so etcd stays masked until it is configured.";

/// What is happening, and how far it is.
pub(crate) fn headline(cx: &Context, step: Step, theme: &Theme) -> Line<'static> {
    let activity = Span::styled(activity(cx, step), theme.strong);
    let tally = if is_comparing(cx, step) { None } else { tally(cx, step) };
    std::iter::once(activity).chain(tally.map(|tally| format!(" {tally}").into())).collect()
}

/// Whether the step only compares the nodes with the file: in a check, or after an empty plan.
fn is_comparing(cx: &Context, step: Step) -> bool {
    let has_empty_plan = cx.run.is_confirmed() && !cx.run.changes.voters().is_empty();
    step == Step::Preflight
        || cx.run.has_intent(Intent::Check)
        || (has_empty_plan && step != Step::Verify)
}

fn activity(cx: &Context, step: Step) -> String {
    if is_comparing(cx, step) {
        return CHECKING.to_owned();
    }
    let nodes = &cx.run.nodes;
    if !nodes
        .iter()
        .any(|node| node.is_past(step) || (cx.run.is_confirmed() && node.step == Some(step)))
    {
        return format!("Next: {}.", step.title());
    }

    let is_done = nodes.iter().all(|node| node.is_past(step));
    let activity = match step {
        Step::Preflight => CHECKING,
        Step::Certificates if is_done => "The certificates are in place.",
        Step::Certificates => "Copying the certificates.",
        Step::Install if is_done => "etcd is installed.",
        Step::Install => "Installing etcd.",
        Step::Configure if is_done => "The settings are written.",
        Step::Configure => "Writing the settings.",
        Step::Start if is_done => "etcd is running.",
        Step::Start if cx.run.was_running => "Starting etcd where needed.",
        Step::Start => "Starting etcd.",
        Step::Verify => "Checking every member.",
        Step::Members => "Changing the member list.",
        Step::Drill => "Stopping a member on purpose.",
        Step::Reset => "Resetting the cluster.",
    };
    activity.to_owned()
}

/// `None` while there is nothing to count.
fn tally(cx: &Context, step: Step) -> Option<String> {
    let total = cx.run.nodes.len();
    let done = cx.run.nodes.iter().filter(|node| node.is_past(step)).count();
    if done == 0 || total == 1 {
        return None;
    }

    let share = match done {
        _ if done < total => format!("{} of {}", capitalize(&number(done)), number(total)),
        2 => "Both".to_owned(),
        _ => format!("All {}", number(total)),
    };
    let (have, are) = if done == 1 { ("has", "is") } else { ("have", "are") };
    Some(match step {
        Step::Install => format!("{share} machines {have} it."),
        Step::Certificates | Step::Configure => format!("{share} machines {have} them."),
        _ => format!("{share} machines {are} done."),
    })
}

/// The one thing to know about the step, in one row.
pub(crate) fn hint(cx: &Context, step: Step) -> &'static str {
    if cx.earlier_cluster().is_some() {
        return "The machines may have changed, so quorate reads them again.";
    }

    match step {
        Step::Preflight => "Nothing is changed. quorate only looks at the machines.",
        _ if is_comparing(cx, step) => "Comparing every node with the cluster file.",
        Step::Certificates => {
            "With these files, each member proves who it is, and knows whom to trust."
        }
        Step::Install if cx.run.installs_release => {
            "Each machine verifies the release's checksum before it unpacks it."
        }
        Step::Install if text::width(MASKED) + 2 <= usize::from(cx.columns()) => MASKED,
        Step::Install => "The package would start a cluster of one, so etcd is masked meanwhile.",
        Step::Configure => {
            "Each member gets its own name and address, and the same list of members."
        }
        Step::Start => match quorum::meaning(&cx.cluster()) {
            "" => "A member is ready only once a majority of the cluster is running.",
            meaning => meaning,
        },
        Step::Verify => "Every member has to report the same members and the same leader.",
        Step::Reset => "Data is moved aside, never deleted. q stops safely.",
        Step::Members | Step::Drill => "q stops safely.",
    }
}
