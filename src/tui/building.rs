//! Shows an interactive page during long-running work.

use std::{io, sync::mpsc::SyncSender, thread};

use super::Session;
use crate::screen::{Exit, Model, Msg, PageId, view};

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
    work: impl FnOnce(&mut dyn FnMut(u8, String)) -> Result<(), String> + Send + 'static,
) -> io::Result<(Exit, Model)> {
    model.page = PageId::Building;
    let start_threads = move |messages: &SyncSender<Msg>| {
        let messages = messages.clone();
        thread::Builder::new().name("build".to_owned()).spawn(move || {
            let result = work(&mut |percent, task| {
                // The send fails once the screen is closed.
                drop(messages.send(Msg::BuildProgress { percent, task }));
            });
            drop(messages.send(Msg::BuildFinished(result)));
        })?;
        Ok(())
    };
    let exit = session.show(&mut model, view, start_threads, |_, _| {})?;
    Ok((exit, model))
}
