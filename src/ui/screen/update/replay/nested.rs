//! A replay that covers the screen it was opened from, whose run continues meanwhile.

use std::{ops::ControlFlow, sync::Arc};

use crate::ui::screen::{
    Context, JobProgress, JobResult, Model, Msg,
    cluster::{ClusterProgress, ClusterResult},
    frame::Computer,
    lab::LabResult,
    model::Effect,
    replay::{LoadedReplay, State},
    update,
};

/// Covers the screen with the replay.
pub(crate) fn open(model: &mut Model, loaded: LoadedReplay) {
    let LoadedReplay { state, run } = loaded;
    if model.parent.is_some() || !model.dialogs.is_empty() {
        return;
    }

    let mut parent = std::mem::take(model);
    let nested = Model::from(Context {
        now: parent.now,
        computer: Arc::new(Computer { offset: parent.computer.offset, ..Computer::default() }),
        appearance: parent.appearance,
        window: parent.window,
        mouse: std::mem::take(&mut parent.mouse),
        ..Context::default()
    });
    *model = super::open(nested, State { nested: true, ..state }, run, true);
    model.parent = Some(Box::new(parent));
}

/// Closes the replay and restores the parent screen, which has kept receiving its events.
pub(crate) fn leave(model: &mut Model) {
    let Some(mut parent) = model.parent.take() else { return };
    parent.mouse.is_off = model.mouse.is_off;
    let now = model.now;
    let window = model.window;
    *model = *parent;
    model.now = now;
    model.window = window;
}

/// Passes events of the covered run to its own screen. A question to the user closes the replay.
pub(crate) fn forward_to_parent(model: &mut Model, msg: Msg) -> ControlFlow<Vec<Effect>, Msg> {
    let now = model.now;
    if is_for_parent(&msg)
        && let Some(parent) = &mut model.parent
    {
        parent.now = now;
        return ControlFlow::Break(update(parent, msg));
    }

    if matches!(msg, Msg::Prompt { .. } | Msg::Terminate) {
        leave(model);
    }
    ControlFlow::Continue(msg)
}

fn is_for_parent(msg: &Msg) -> bool {
    matches!(
        msg,
        Msg::Run(_)
            | Msg::EngineExited
            | Msg::Progress(JobProgress::Cluster(ClusterProgress::Transfer { .. }))
            | Msg::Done(
                JobResult::Refreshed(_)
                    | JobResult::Cluster(
                        ClusterResult::JournalRead { .. }
                            | ClusterResult::RepairChecked(_)
                            | ClusterResult::Backup(_)
                            | ClusterResult::ApplicationsChecked(_)
                            | ClusterResult::StatusChecked(_)
                    )
                    | JobResult::Lab(LabResult::Observed(_) | LabResult::Exercise(_)),
            )
            | Msg::Shell(..)
            | Msg::ShellSilent(..)
            | Msg::ShellEnded(..)
            | Msg::SudoPassword(..)
    )
}
