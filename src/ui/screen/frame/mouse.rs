//! The clickable targets on the screen. Drawing records each target's area, and `update` looks up
//! the target under the pointer.

use std::{cell::RefCell, time::Duration};

use ratatui::layout::{Position, Rect};

use super::{Context, Overlay, PageId};
use crate::ui::screen::kit::Command;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Target {
    /// A key hint.
    Key(Command),
    /// A field, list entry or button, by its index in the outline of its page or dialog.
    Entry(usize),
    /// One of the values in an entry's row, which Left and Right choose from.
    Value { entry: usize, index: usize },
    /// *More*, or the arrow that leads back from it, with the hidden button that it selects.
    Fold(usize),
    /// An index into the run's nodes.
    Node(usize),
    /// The start of a chapter, in milliseconds of playback time.
    Chapter(u64),
    /// A replay's progress bar.
    Timeline,
}

#[derive(Debug, Default)]
pub struct Mouse {
    /// Mouse capture is off, so that the terminal can select text.
    pub is_off: bool,
    /// Where the left button went down, until it is released.
    pub(crate) held_at: Option<Position>,
    /// The position and time of the last click that acted as a key press, to detect a double click.
    pub(crate) last_key_click: Option<(Position, Duration)>,
    drawn: RefCell<DrawnTargets>,
}

#[derive(Debug, Default)]
struct DrawnTargets {
    layer: Layer,
    areas: Vec<(Rect, Target)>,
}

/// Identifies the topmost view, to which the drawn targets belong.
#[derive(Debug, Default, PartialEq, Eq)]
struct Layer {
    page: PageId,
    overlay: Option<Overlay>,
    dialog_count: usize,
}

impl Context {
    /// Forgets the targets drawn so far: for a new frame, or because a dialog covers them.
    pub(crate) fn clear_targets(&self) {
        let mut drawn = self.mouse.drawn.borrow_mut();
        drawn.layer = self.layer();
        drawn.areas.clear();
    }

    /// Where targets overlap, the later one counts.
    pub(crate) fn add_target(&self, area: Rect, target: Target) {
        self.mouse.drawn.borrow_mut().areas.push((area, target));
    }

    /// Finds nothing if another page or a dialog has opened since the last frame.
    pub(crate) fn target_at(&self, position: Position) -> Option<(Rect, Target)> {
        let drawn = self.mouse.drawn.borrow();
        if drawn.layer != self.layer() {
            return None;
        }
        drawn.areas.iter().rfind(|(area, _)| area.contains(position)).copied()
    }

    fn layer(&self) -> Layer {
        Layer { page: self.page, overlay: self.overlay, dialog_count: self.dialog_count }
    }
}
