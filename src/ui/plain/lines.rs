//! Formats run events as lines of text: time, node, step and message.

use itertools::Itertools;

use crate::{
    base::{units, words::list},
    cluster::MemberName,
    logic::{
        findings::{Finding, Severity, is_fault},
        record::{Event, Intent, Observation, Record, StepOutcome, TaskOutcome},
        run_view::{RunView, changes::Changes, node::NodeState},
        script::{Step, TaskId},
        survey::observation::NodeSeen,
    },
};

/// Applies ANSI colors if enabled. Color never carries information that the text lacks.
#[derive(Clone, Copy, Debug)]
pub struct Paint(pub bool);

impl Paint {
    pub fn green(self, text: &str) -> String {
        self.paint("32", text)
    }

    pub fn red(self, text: &str) -> String {
        self.paint("31", text)
    }

    /// Yellow text is unreadable on white, so a leading sign gets a yellow block, and words are bold.
    pub fn warning(self, text: &str) -> String {
        match text.split_at_checked(1) {
            Some((sign @ ("!" | "?"), words)) => self.paint("30;43", sign) + &self.bold(words),
            _ => self.bold(text),
        }
    }

    pub fn bold(self, text: &str) -> String {
        self.paint("1", text)
    }

    fn paint(self, code: &str, text: &str) -> String {
        if self.0 && !text.is_empty() {
            format!("\x1b[{code}m{text}\x1b[0m")
        } else {
            text.to_owned()
        }
    }
}

/// How many lines of a failed task's output to print.
const MAX_TAIL_LINES: usize = 8;

/// The columns of an event's lines: time, node, step and message.
struct RowFormat {
    ms: u64,
    node_width: usize,
}

impl RowFormat {
    fn new(state: &RunView, ms: u64) -> Self {
        let names = state.nodes.iter().map(|node| node.plan.name.as_str());
        Self { ms, node_width: names.map(str::len).max().unwrap_or(0) }
    }

    fn format(&self, node: &str, step: &str, text: &str) -> String {
        let width = self.node_width;
        format!("{:>6}  {node:width$}  {step:12}  {text}", units::short_duration(self.ms))
    }
}

/// Formats an event, which must already be applied to `state`.
pub fn format_event(state: &RunView, event: &Record, paint: Paint, verbose: bool) -> Vec<String> {
    let rows = RowFormat::new(state, event.ms);
    let is_brief_check = state.has_intent(Intent::Check) && !verbose;
    match &event.event {
        Event::RunStarted(_) => format_header(state, paint),
        Event::ReleaseNotes { notes } => notes.iter().map(ToString::to_string).collect(),
        Event::Connected { .. } | Event::Seen { what: Observation::Node(_) } if is_brief_check => {
            Vec::new()
        }
        Event::Connected { node, user, root, .. } => {
            let root = if root == "root" { String::new() } else { format!(", using {root}") };
            vec![rows.format(node.as_str(), "connect", &format!("logged in as {user}{root}"))]
        }
        Event::Lost { node, reason, will_retry } => {
            let suffix = if *will_retry { "; retrying" } else { "; giving up" };
            vec![rows.format(
                node.as_str(),
                "connect",
                &paint.warning(&format!("{reason}{suffix}")),
            )]
        }
        Event::Waiting { node, activity } => {
            vec![rows.format(node.as_str(), "", &paint.warning(activity))]
        }
        // Print only the preflight survey, not those that follow each change.
        Event::Seen { what: Observation::Node(seen) }
            if !state.is_confirmed()
                && state.node(&seen.node).and_then(|n| n.step) == Some(Step::Preflight) =>
        {
            vec![rows.format(seen.node.as_str(), Step::Preflight.id(), &format_survey(seen))]
        }
        Event::Seen { what: Observation::Changes { .. } }
            if !state.is_confirmed() && !state.changes.is_empty() =>
        {
            format_changes(state)
        }
        Event::StepEnded { step: Step::Preflight, outcome: StepOutcome::Unchanged, .. }
        | Event::StepEnded { step: Step::Members, outcome: StepOutcome::Done, .. } => Vec::new(),
        Event::StepEnded { outcome: StepOutcome::Differs | StepOutcome::Unchanged, .. }
            if is_brief_check =>
        {
            Vec::new()
        }
        // A change passes through steps that it does not need, and ends with a check of all of them.
        Event::StepEnded { step, outcome: StepOutcome::Unchanged, .. }
            if *step != Step::Verify && !state.changes.is_empty() && !verbose =>
        {
            Vec::new()
        }
        Event::StepEnded { node, step, outcome, took_ms, .. } => {
            let node_state = state.node(node);
            let text = format_step_outcome(node_state, *step, *outcome, paint);
            vec![rows.format(
                node.as_str(),
                step.id(),
                &format!("{text}  {}", units::seconds(*took_ms)),
            )]
        }
        Event::TaskEnded { node, task, outcome, took_ms } => {
            let title = task_title(state, node, task);
            let row = |text: &String| rows.format(node.as_str(), task.step.id(), text);
            let texts = format_task_outcome(&title, task.step, outcome, *took_ms, paint, verbose);
            let tail =
                output_tail(outcome).iter().map(|line| rows.format("", "", &format!("| {line}")));
            texts.iter().map(row).chain(tail).collect()
        }
        Event::Output { node, task, lines, .. } if verbose => lines
            .iter()
            .map(|line| rows.format(node.as_str(), task.step.id(), &format!("| {line}")))
            .collect(),
        // The summary prints the verdict.
        Event::Found { finding } if state.is_part_of_verdict(finding) => Vec::new(),
        // The verdict repeats the headline.
        Event::Found { finding } if state.has_announced(finding) => Vec::new(),
        Event::Found { finding } => {
            let mut earlier =
                state.findings.iter().filter(|f| f.id == finding.id && !f.reads_like(finding));
            format_finding_after(finding, earlier.next(), paint)
        }
        // Omit a comparison that found no differences.
        Event::Compared { differences, ruled_out, .. } if !differences.is_empty() => {
            format_comparison(differences, ruled_out)
        }
        Event::Offered { remedy, .. } => {
            let title = remedy.title();
            let cost = remedy.cost();
            let up = format!("quorate up {}", state.cluster_argument());
            vec![format!("    option    {title} ({cost}); run `{up}` without --plain")]
        }
        Event::StopAsked { at_once: false, .. } if state.is_confirmed() => vec![format_stop(state)],
        _ => Vec::new(),
    }
}

/// Announces the end of an outage.
pub(super) fn format_return(state: &RunView, ms: u64, nodes: &[MemberName]) -> String {
    let rows = RowFormat::new(state, ms);
    match nodes {
        [node] => rows.format(node.as_str(), "connect", "connected again"),
        _ => rows.format("", "connect", &format!("connected again to {}", list(nodes))),
    }
}

fn task_title(state: &RunView, node: &MemberName, id: &TaskId) -> String {
    let task = state.node(node).and_then(|node| node.tasks.iter().find(|task| task.plan.id == *id));
    task.map_or_else(|| id.to_string(), |task| task.plan.title.clone())
}

fn format_task_outcome(
    title: &str,
    step: Step,
    outcome: &TaskOutcome,
    took_ms: u64,
    paint: Paint,
    verbose: bool,
) -> Vec<String> {
    match outcome {
        TaskOutcome::Failed { error, .. } => vec![paint.red(&format!("{title}: {error}"))],
        TaskOutcome::Stopped => vec![paint.warning(&format!("{title}: stopped"))],
        // Without `-v`, the summary lists each difference once for all nodes.
        TaskOutcome::Differs { differences } if verbose => differences.clone(),
        TaskOutcome::Changed if verbose || step == Step::Members => {
            vec![format!("{title}  {}", units::seconds(took_ms))]
        }
        TaskOutcome::Unchanged if verbose => vec![format!("{title}: no change needed")],
        _ => Vec::new(),
    }
}

/// The last lines of a task's output, if the task has failed.
fn output_tail(outcome: &TaskOutcome) -> &[String] {
    let TaskOutcome::Failed { tail, .. } = outcome else { return &[] };
    tail.get(tail.len().saturating_sub(MAX_TAIL_LINES)..).unwrap_or_default()
}

fn format_changes(state: &RunView) -> Vec<String> {
    let numbered = state.changes.rows().iter().zip(1..);
    let numbered = numbered.map(|(row, n)| format!("  {n:>2}. {}", row.change));
    let heading = format!("{}:", state.operation_kind().plan_heading());
    std::iter::once(heading).chain(numbered).collect()
}

fn format_comparison(unlike: &[String], ruled_out: &[String]) -> Vec<String> {
    let mut rows: Vec<_> = unlike.iter().map(|line| format!("    differs   {line}")).collect();
    if !ruled_out.is_empty() {
        rows.push(format!("    ruled out {}", ruled_out.join(" · ")));
    }
    rows
}

fn format_stop(state: &RunView) -> String {
    let answer = if state.is_finishing_first {
        "Finishing first, because stopping here would harm the cluster"
    } else {
        "Stopping after the current changes"
    };
    format!("{answer}. Press Ctrl-C again to stop now.")
}

/// Announces the current change, with the members that are up before it.
pub fn format_change(changes: &Changes, ms: u64, paint: Paint) -> Option<String> {
    let (number, row) = changes.current()?;
    let title = paint.bold(&format!("Change {number} of {}: {}", changes.len(), row.change.title));
    Some(format!("{:>6}  {title} ({})", units::short_duration(ms), changes.describe_count()))
}

fn format_header(state: &RunView, paint: Paint) -> Vec<String> {
    let Some(started) = &state.started else { return Vec::new() };
    let count = state.nodes.len();
    let quorum = state.quorum();
    let kind = if started.practice { "PRACTICE" } else { "LIVE" };
    let text = match started.intent {
        Intent::Up | Intent::Reset => state.operation_kind().verb(),
        Intent::Check => "read-only check of",
        Intent::Members => "listing",
    };
    let members = if count == 1 { "member" } else { "members" };
    vec![format!(
        "{}  {kind}  {text} {count} {members} (quorum {quorum}, {} can fail)",
        paint.bold(started.cluster.as_str()),
        count - quorum
    )]
}

fn format_survey(seen: &NodeSeen) -> String {
    let free = format!("{} free", units::free_space(seen.free_bytes));
    let etcd = match (seen.installed, seen.offered) {
        (Some(_), _) | (None, None) => None,
        (None, Some(version)) => Some(format!("etcd {version} available")),
    };
    let existing = match seen.traces.as_slice() {
        [] => "nothing set up yet".to_owned(),
        some => format!("found: {}", some.iter().join(", ")),
    };
    let parts = [Some(seen.system.clone()), etcd, Some(free), Some(existing)];
    parts.into_iter().flatten().join(", ")
}

fn format_step_outcome(
    node: Option<&NodeState>,
    step: Step,
    outcome: StepOutcome,
    paint: Paint,
) -> String {
    let tasks = node.into_iter().flat_map(|n| &n.tasks).filter(|t| t.plan.id.step == step);
    let changed = tasks.filter(|t| matches!(t.outcome, Some((TaskOutcome::Changed, _)))).count();
    match outcome {
        StepOutcome::Unchanged | StepOutcome::Done if step == Step::Verify => {
            paint.green("checked")
        }
        StepOutcome::Unchanged => paint.green("no changes needed"),
        StepOutcome::Done if node.is_some_and(|n| n.by_hand.contains(&step)) => {
            paint.green("done by hand")
        }
        StepOutcome::Done if changed == 0 => paint.green("done"),
        StepOutcome::Done => {
            let plural = if changed == 1 { "" } else { "s" };
            format!("{}, {changed} change{plural}", paint.green("done"))
        }
        StepOutcome::Differs => paint.warning("differs"),
        StepOutcome::Failed => paint.red("failed"),
        StepOutcome::Stopped => paint.warning("stopped"),
    }
}

/// Formats a finding with its cause, evidence and remedy.
pub fn format_finding(finding: &Finding, paint: Paint) -> Vec<String> {
    format_finding_after(finding, None, paint)
}

/// Formats a finding, omitting the lines that it shares with an earlier one of the same kind.
fn format_finding_after(finding: &Finding, earlier: Option<&Finding>, paint: Paint) -> Vec<String> {
    let sign = match finding.severity {
        Severity::Blocker => paint.red("✗"),
        Severity::Warning => paint.warning("!"),
    };
    let mut lines = vec![format!("{sign} {}", finding.headline)];
    if !finding.cause.is_empty() && earlier.is_none_or(|f| f.cause != finding.cause) {
        lines.push(format!("    cause     {}", finding.cause));
    }
    lines.extend(finding.evidence.iter().map(|line| format!("    seen      {line}")));
    if earlier.is_none_or(|f| f.remedy != finding.remedy) {
        let label = if is_fault(&finding.id, finding.severity) { "to fix" } else { "advice" };
        lines.push(format!("    {label}    {}", finding.remedy));
    }
    if earlier.is_none() && crate::logic::findings::explain(&finding.id).is_some() {
        lines.push(format!("    more      quorate explain {}", finding.id));
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::findings::{Diagnosis, Wording};

    #[test]
    fn only_a_fault_has_something_to_fix() {
        for (id, severity, label) in [
            ("restore-loses-writes", Severity::Warning, "advice"),
            ("restart-clients", Severity::Warning, "advice"),
            ("never-compacted", Severity::Warning, "advice"),
            ("apt-locked", Severity::Warning, "advice"),
            ("database-nearly-full", Severity::Warning, "to fix"),
            ("of-a-newer-version", Severity::Warning, "to fix"),
            ("large-packets-lost", Severity::Blocker, "to fix"),
        ] {
            let diagnosis = Diagnosis::new(id, None, Vec::new(), Wording::LogLine);
            let finding = Finding {
                severity,
                cause: String::new(),
                remedy: "Act.".to_owned(),
                ..diagnosis.finding()
            };
            assert_eq!(format_finding(&finding, Paint(false))[1], format!("    {label}    Act."));
        }
    }
}
