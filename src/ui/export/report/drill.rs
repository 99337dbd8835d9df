//! The report's drill sections: which members were stopped or cut off, how long writes failed, and whether any
//! write was lost.

use std::fmt::Write;

use super::super::markdown::escape_markdown;
use crate::{
    base::{
        units::{elapsed, seconds},
        words::list,
    },
    cluster::{MemberName, fault_tolerance},
    logic::{
        record::{Event, Record, drill::DrillEvent},
        run_view::drill::DrillState,
    },
    ui::screen::lab::pages::split::story,
};

/// Renders one section for each drill.
pub(super) fn render_drills(events: &[Record]) -> String {
    let mut records: Vec<DrillRecord> = Vec::new();
    for record in events {
        let Event::Drill { what } = &record.event else { continue };
        if matches!(what, DrillEvent::Began { .. }) {
            records.push(DrillRecord { started_ms: record.ms, ..DrillRecord::default() });
        }
        if let Some(drill) = records.last_mut().filter(|drill| !drill.state.ended) {
            drill.apply(record.ms, what);
        }
    }

    let mut out = String::new();
    for drill in records {
        let _ = writeln!(out, "## Drill ({})\n\n{}", elapsed(drill.started_ms), drill.render());
    }
    out
}

#[derive(Default)]
struct DrillRecord {
    started_ms: u64,
    state: DrillState,
    stopped: Vec<MemberName>,
    /// The longest time without a write since the first stop, in milliseconds.
    longest_gap: Option<u64>,
    failures: Vec<String>,
}

impl DrillRecord {
    fn apply(&mut self, ms: u64, event: &DrillEvent) {
        self.state.apply(ms, event);
        match event {
            DrillEvent::Stopping { node, .. } if !self.stopped.contains(node) => {
                self.stopped.push(node.clone());
            }
            DrillEvent::Gap { ms, .. } if self.state.stop_ms.is_some() => {
                self.longest_gap = self.longest_gap.max(Some(*ms));
            }
            DrillEvent::Failed { error } if !self.failures.contains(error) => {
                self.failures.push(error.clone());
            }
            _ => {}
        }
    }

    fn render(&self) -> String {
        let mut out = String::new();
        if !self.stopped.is_empty() {
            let _ = writeln!(out, "Stopped: {}.", escape_markdown(&list(&self.stopped)));
        }
        if let Some(split) = self.state.split.as_ref().filter(|split| split.cut_ms().is_some()) {
            let sides = [&split.sides.majority, &split.sides.minority];
            let [majority, minority] = sides.map(|side| escape_markdown(&list(side)));
            let _ = writeln!(out, "Split: {minority} from {majority}.\n");
            for (ms, clause) in story::clauses(split) {
                let _ = writeln!(out, "- {}: {}", seconds(ms), escape_markdown(&clause));
            }
            out.push('\n');
        }
        if self.state.split.as_ref().is_some_and(|split| split.cut_ms().is_none()) {
            out.push_str("A split was called off before it began.\n");
        }
        if let Some(ms) = self.longest_gap {
            let _ = writeln!(out, "The longest pause in writes took {}.", seconds(ms));
        }
        for failure in &self.failures {
            let _ = writeln!(out, "{}", escape_markdown(failure));
        }

        let total = self.state.total;
        // The check at the end also counts the smaller side's writes.
        let side = if self.state.split.is_some() { " on the larger side" } else { "" };
        let _ = writeln!(
            out,
            "During the drill, {} writes and {} reads succeeded{side}. Wrong answers: {}.",
            total.written, total.read, total.wrong
        );
        if total.plain > 0 {
            let members = self.state.members.len();
            let has_lost_quorum = self.state.most > fault_tolerance(members);
            let missing = if has_lost_quorum { "quorum" } else { "leader" };
            let reads = total.plain;
            let _ = writeln!(
                out,
                "While there was no {missing}, {reads} local reads still worked. Those ask only one member."
            );
        }

        match self.state.checked {
            Some((written, lost)) => {
                let _ = writeln!(
                    out,
                    "At the end, all {written} acknowledged writes were checked: {lost} lost."
                );
            }
            None => out.push_str("The writes were not checked at the end.\n"),
        }
        out
    }
}
