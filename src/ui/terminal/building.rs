//! Shows an interactive page during long-running work.

use std::io;

use super::{Session, effects::EffectRunner, jobs};
use crate::ui::screen::{
    Exit, JobError, JobProgress, JobResult, Model, PageId, lab::LabResult, view,
};

/// Runs `work` on its own thread, and shows the quorum demo until the user continues. `work`
/// reports a percentage and its current activity. If it fails, the page shows the error.
///
/// If the user leaves early, this function returns without waiting for `work`.
///
/// # Errors
/// If the terminal cannot be set up or written to.
pub fn show_build_progress(
    session: &mut Session,
    mut model: Model,
    work: impl FnOnce(&mut dyn FnMut(u8, String)) -> Result<(), JobError> + Send + 'static,
) -> io::Result<(Exit, Model)> {
    model.page = PageId::Building;
    let exit = session.show(&mut model, view, &mut EffectRunner::default(), |_, messages| {
        jobs::spawn("build".to_owned(), messages, move |progress| {
            let result = work(&mut |percent, task| progress(JobProgress::Build { percent, task }));
            Some(JobResult::Lab(LabResult::BuildFinished(result)))
        })
    })?;
    Ok((exit, model))
}
