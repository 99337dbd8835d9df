//! Puts what a split has measured into words, for its page and for the report.

use crate::{
    base::words::{list, number},
    logic::{
        record::drill::split::{Examination, Reply},
        run_view::drill::split::{Happening, SplitStage, SplitState},
    },
};

/// The result, or else what is happening, or else the task.
pub(super) fn headline(split: Option<&SplitState>) -> String {
    let Some(split) = split.filter(|split| split.stage != SplitStage::Preparing) else {
        return "Cut the network in two, with the leader on the smaller side.".to_owned();
    };
    let is_minority_stuck = matches!(split.minority.write, Some(Reply::Waiting | Reply::TimedOut));
    match split.examination {
        Some(Examination { lost: 0, has_old_write: false, .. }) if split.old_write.is_some() => {
            "The write that timed out is gone, and no acknowledged write was lost."
        }
        Some(Examination { lost: 0, .. }) => "No acknowledged write was lost.",
        Some(Examination { lost, written, .. }) => {
            return format!("{lost} of {written} acknowledged writes were LOST.");
        }
        None if split.stage != SplitStage::Cut => {
            "The two sides meet again, and have to agree on one log."
        }
        None if split.has_majority_written() && is_minority_stuck => {
            "Only one side can have a majority, so only one side can write."
        }
        None => "You split the network. The larger side has lost its leader.",
    }
    .to_owned()
}

/// One lower-case clause for each thing that has happened, with the milliseconds since the cut.
pub(crate) fn clauses(split: &SplitState) -> impl Iterator<Item = (u64, String)> {
    let cut_ms = split.cut_ms().unwrap_or_default();
    split.happenings.iter().flat_map(move |(ms, what)| {
        let clauses = match what {
            Happening::Examined(examination) => {
                Vec::from_iter(fate(split, *examination).into_iter().chain([tally(*examination)]))
            }
            _ => vec![describe(split, what)],
        };
        clauses.into_iter().map(move |clause| (ms.saturating_sub(cut_ms), clause))
    })
}

fn describe(split: &SplitState, what: &Happening) -> String {
    let old = &split.sides.leader;
    match what {
        Happening::Cut => format!("you split the network; {old} leads the smaller side"),
        Happening::WriteSent { to_leader: true } => {
            format!("{old} took a write, but only {} can store it", minority(split))
        }
        Happening::WriteSent { to_leader: false } => {
            format!("{old} was sent a write, but had already stepped down")
        }
        Happening::WriteEnded(Reply::Acknowledged) => {
            format!("{old}'s write was acknowledged, because a majority could store it again")
        }
        Happening::WriteEnded(Reply::TimedOut) => {
            format!("{old}'s write timed out; it was never acknowledged")
        }
        Happening::WriteEnded(_) => format!("{old}'s write failed; it was never acknowledged"),
        Happening::Elected { node, term, takes_writes: true } => {
            format!("{node} was elected in term {term}, and writes work on its side")
        }
        Happening::Elected { node, term, .. } => format!("{node} was elected in term {term}"),
        Happening::SteppedDown => format!("{old} stepped down, because no majority answers it"),
        Happening::Healing { by_node: false } => "you healed the network".to_owned(),
        Happening::Healing { by_node: true } => {
            "a node could not keep up the split, so the network was healed".to_owned()
        }
        Happening::CaughtUp(nodes) => format!("{} caught up", list(nodes)),
        Happening::Examined(examination) => tally(*examination),
    }
}

/// What became of the write that the old leader was sent after the cut.
fn fate(split: &SplitState, examination: Examination) -> Option<String> {
    let write = split.old_write?;
    let old = &split.sides.leader;
    Some(match (examination.has_old_write, write.reply) {
        (true, Some(Reply::Acknowledged)) => format!("{old}'s write is there"),
        (true, _) => format!("{old}'s write was applied after all, although its client gave up"),
        (false, _) if write.reached_leader => {
            format!(
                "{old}'s write is gone: no majority had stored it, so the new leader's log replaced it"
            )
        }
        (false, _) => format!("{old}'s write is not there: no leader had taken it"),
    })
}

fn tally(Examination { written, lost, .. }: Examination) -> String {
    match lost {
        0 => format!("all {written} writes that either side has acknowledged are there"),
        _ => format!("{lost} of {written} acknowledged writes were LOST"),
    }
}

fn minority(split: &SplitState) -> String {
    match split.sides.minority.len() {
        1 => "one member".to_owned(),
        count => format!("{} members", number(count)),
    }
}
