//! Extends the terminal driver with the keys and the moves that all of quorate's pages share.

use super::lab::{Lab, program};
use crate::shared::session::Session;

pub(crate) const ENTER: &str = "\r";
pub(crate) const ESC: &str = "\x1b";
pub(crate) const UP: &str = "\x1b[A";
pub(crate) const DOWN: &str = "\x1b[B";
pub(crate) const RIGHT: &str = "\x1b[C";
pub(crate) const LEFT: &str = "\x1b[D";

impl Session {
    /// Starts quorate with the lab's state directory.
    pub(crate) fn open(lab: &Lab, arguments: &[&str], size: (u16, u16)) -> Self {
        Self::start_with_env(&program(), arguments, size, &[("QUORATE_STATE", lab.state())])
    }

    /// Waits for `text`, and presses `keys`.
    #[track_caller]
    pub(crate) fn answer(&mut self, text: &str, keys: &str) {
        self.wait_for(text);
        self.press(keys);
    }

    /// Answers each text with its key. Returns the number of keys.
    #[track_caller]
    pub(crate) fn answer_each(&mut self, steps: &[(&str, &str)]) -> usize {
        for (text, key) in steps {
            self.answer(text, key);
        }
        steps.len()
    }

    /// Moves the selection to `entry`, and presses Enter.
    #[track_caller]
    pub(crate) fn pick(&mut self, arrow: &str, entry: &str) {
        self.choose(arrow, &format!("▸ {entry}"));
        self.press(ENTER);
    }

    pub(crate) fn paste(&mut self, text: &str) {
        self.press(&format!("\x1b[200~{text}\x1b[201~"));
    }
}
