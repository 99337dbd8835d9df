//! Reads a cluster's files again between two runs.

use std::{path::Path, sync::Arc};

use crate::{
    app::{
        Error, FailedTo, Result,
        cluster_file::{self, LoadedCluster},
        edits::PendingEdits,
        launch::open_certificates,
        lock_file,
    },
    base::sanitize,
    runtime::engine::RunConfig,
    ui::{
        screen::{self, Context, Model, PageId, run::pages::unreadable::Unreadable},
        terminal,
    },
};

/// Updates `loaded` and `config` from the files and their `edits`. If one is unusable, waits for the user to correct
/// it, and returns `false` if they quit instead. The members in `gone` are left out.
pub(super) fn reload(
    terminal: &mut terminal::Session,
    loaded: &mut LoadedCluster,
    config: &mut RunConfig,
    edits: &PendingEdits,
    gone: &[String],
) -> Result<bool> {
    while let Err(error) = read_files(loaded, config, edits, gone) {
        let appearance = terminal::detect_appearance(|name| std::env::var(name).ok());
        let mut model =
            Model::from(Context { page: PageId::Unreadable, appearance, ..Context::default() });
        model.pages.run.unreadable = describe(&error, &loaded.file);
        let exit = terminal::show_page(terminal, model).failed_to("use the terminal")?;
        if exit != screen::Exit::Rerun {
            return Ok(false);
        }
    }
    Ok(true)
}

fn describe(error: &Error, path: &Path) -> Unreadable {
    let text = cluster_file::read_cluster_text(path).ok();
    let lines =
        |text: String| text.lines().map(|line| sanitize::line(line.as_bytes()) + "\n").collect();
    Unreadable {
        error: sanitize::text(&error.to_string()),
        file: text.map(lines),
        line: error.file_line(),
        ..Unreadable::default()
    }
}

fn read_files(
    loaded: &mut LoadedCluster,
    config: &mut RunConfig,
    edits: &PendingEdits,
    gone: &[String],
) -> Result<()> {
    *loaded = loaded.with_files_of(edits.load()?);
    loaded.leave_out(gone)?;
    config.cluster = Arc::clone(&loaded.cluster);
    edits.certify_new_machines(loaded, &config.request.operation);
    config.vault =
        if config.is_mutating() { edits.open_vault(loaded)? } else { open_certificates(loaded)? };
    edits.adapt_to_kept_cluster(loaded, config)?;
    edits.add_certificates(loaded, config)?;
    config.lock = lock_file::open(loaded)?;
    Ok(())
}
