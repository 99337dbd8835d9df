//! The report of a lab, or of any other run.

use super::{Effect, LabDialog, LabState};
use crate::{
    app::report_file::SavedReport,
    base::words::count,
    logic::machine_kind::MachineKind,
    ui::screen::frame::{Context, JobError},
};

/// Shows the report's path, or the error. Asks for the student's name, if the report lacks it.
pub(crate) fn on_report_written(
    cx: &mut Context,
    lab: &mut LabState,
    result: Result<SavedReport, JobError>,
) -> Option<Effect> {
    lab.report = result.as_ref().ok().map(|saved| saved.path.clone());
    let mut question = None;
    cx.notice = Some(match result {
        Ok(SavedReport { path, unanswered, lacks_name }) => {
            // Practice machines have asked before they were built.
            if lacks_name && matches!(cx.machines(), MachineKind::Lab | MachineKind::Disposable) {
                question = Some(Effect::AskLater(LabDialog::SignReport(path.clone())));
            }

            let to_do = match unanswered {
                Some(left)
                    if left > 0 && cx.is_lab() && cx.inputs.course.syllabus.required.questions =>
                {
                    format!("{} to answer. ", count(left, "question"))
                }
                _ => String::new(),
            };
            format!("{to_do}Report saved: {}", cx.path(&path))
        }
        Err(error) => format!("Cannot write the report: {error}."),
    });
    question
}
