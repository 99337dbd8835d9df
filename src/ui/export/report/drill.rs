//! The report's drill sections: which members were stopped, how long writes failed, and whether any
//! write was lost.

use std::fmt::Write;

use super::super::markdown::{escape_markdown, row, table_header};
use crate::{
    base::units::{elapsed, seconds},
    cluster::fault_tolerance,
    event::{
        RunEvent,
        drill::{DrillState, Drilled},
    },
    logic::record::Record,
};

/// Renders one section for each drill.
pub(super) fn render_drills(events: &[Record]) -> String {
    let mut records: Vec<DrillRecord> = Vec::new();
    for record in events {
        let RunEvent::Drill { what } = &record.event else { continue };
        if matches!(what, Drilled::Began { .. }) {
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
    /// The time in milliseconds and the description of each notable event.
    timeline: Vec<(u64, String)>,
}

impl DrillRecord {
    fn apply(&mut self, ms: u64, event: &Drilled) {
        self.state.apply(ms, event);
        let description = match event {
            Drilled::Stopping { node, led: true } => format!("{node}, the leader, was stopped"),
            Drilled::Stopping { node, led: false } => format!("{node} was stopped"),
            Drilled::Leads { node, term, .. } => {
                format!("{node} became the leader, in term {term}")
            }
            Drilled::Gap { ms, waited } if self.state.stop_ms.is_some() => {
                format!("writes work again after {}; {waited} had to wait", seconds(*ms))
            }
            Drilled::Back { node, by_timer: true } => {
                format!("{node} is up again, restarted by its timer")
            }
            Drilled::Back { node, by_timer: false } => format!("{node} is up again"),
            Drilled::CaughtUp { node, .. } => format!("{node} has caught up"),
            Drilled::Refused { says } | Drilled::Failed { says } => escape_markdown(says),
            _ => return,
        };
        self.timeline.push((ms, description));
    }

    fn render(&self) -> String {
        let mut out = table_header(&["time", "event"]);
        for (ms, description) in &self.timeline {
            let time = format!("{}.{}", elapsed(*ms), ms % 1000 / 100);
            out.push_str(&row([time.as_str(), description]));
        }

        let total = self.state.total;
        let _ = writeln!(
            out,
            "\nDuring the drill, {} writes and {} reads succeeded. Wrong answers: {}.",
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
