//! A replay that covers the screen it was opened from, whose run continues meanwhile.

use std::ops::ControlFlow;

use super::State;
use crate::{
    event::RunState,
    screen::{Context, Effect, Model, Msg, update},
};

/// A run that is ready to be replayed.
#[derive(Clone, Debug)]
pub struct Opened {
    /// The replay's initial position and settings.
    pub state: State,
    /// The state of the run at that position.
    pub run: RunState,
}

/// Covers the screen with the replay.
pub(crate) fn open(model: &mut Model, opened: Opened) {
    let Opened { state, run } = opened;
    if model.behind.is_some() || !model.dialogs.is_empty() {
        return;
    }
    let parent = std::mem::take(model);
    let nested = Model::from(Context {
        now: parent.now,
        offset: parent.offset,
        look: parent.look,
        window: parent.window,
        ..Context::default()
    });
    *model = super::open(nested, State { inside: true, ..state }, run, true);
    model.behind = Some(Box::new(parent));
}

/// Closes the replay: the screen below has kept up with its run.
pub(crate) fn leave(model: &mut Model) {
    let Some(parent) = model.behind.take() else { return };
    let (now, window) = (model.now, model.window);
    *model = *parent;
    (model.now, model.window) = (now, window);
}

/// Passes events of the covered run to its own screen. A question to the user closes the replay.
pub(crate) fn meanwhile(model: &mut Model, msg: Msg) -> ControlFlow<Vec<Effect>, Msg> {
    match msg {
        Msg::Run(_) | Msg::RunGone | Msg::Shell(_) | Msg::ShellEnded(_) | Msg::Overheard(_) => {
            let now = model.now;
            match &mut model.behind {
                Some(parent) => {
                    parent.now = now;
                    ControlFlow::Break(update(parent, msg))
                }
                None => ControlFlow::Continue(msg),
            }
        }
        Msg::Asked { .. } | Msg::Terminate => {
            leave(model);
            ControlFlow::Continue(msg)
        }
        msg => ControlFlow::Continue(msg),
    }
}
