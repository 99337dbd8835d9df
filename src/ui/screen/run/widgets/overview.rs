//! The six steps of a setup.

use super::{
    lesson,
    numbered_steps::{self, NumberedStep},
};
use crate::{
    logic::{
        run_view::RunPhase,
        script::{Step, layout},
    },
    ui::screen::{
        frame::Context,
        kit::{RowWriter, Theme},
    },
};

/// Writes the steps. The last `below` rows stay free.
pub(crate) fn steps(cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>, below: usize) {
    let etcd = cx.version().map_or_else(|| "etcd".to_owned(), |version| format!("etcd {version}"));
    let preflight = if cx.run.phase == RunPhase::Preflight {
        "checks every machine first"
    } else {
        "done: every machine was checked"
    };
    let texts = [
        preflight.to_owned(),
        "each member can prove who it is".to_owned(),
        format!("{etcd}, on every machine"),
        format!("{}, which names all members", layout::ENV_FILE),
        "all members together".to_owned(),
        "writes through one member, reads from another".to_owned(),
    ];

    let resumed = cx.resumed_step();
    let is_done = |step| step != Step::Preflight && Some(step) < resumed;
    let steps = Step::BOOTSTRAP.into_iter().zip(texts).map(|(step, summary)| NumberedStep {
        title: step.title(),
        summary: if is_done(step) { "done on an earlier visit".to_owned() } else { summary },
        reason: lesson::of(cx, step).purpose,
    });
    numbered_steps::draw(&steps.collect::<Vec<_>>(), theme, writer, below);
}
