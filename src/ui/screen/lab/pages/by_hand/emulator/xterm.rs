//! The control sequences that ncurses sends to an `xterm-256color`, and that vt100 ignores.

/// The last bytes of these sequences.
const FINAL_BYTES: &[u8] = b"bZ";
const TAB_WIDTH: u16 = 8;

/// The last such sequence, in terms that vt100 knows.
#[derive(Default)]
pub(super) struct Translation(String);

impl vt100::Callbacks for Translation {
    fn unhandled_csi(
        &mut self,
        screen: &mut vt100::Screen,
        intermediate: Option<u8>,
        _: Option<u8>,
        parameters: &[&[u16]],
        final_char: char,
    ) {
        let count = parameters.first().and_then(|values| values.first()).copied().unwrap_or(1);
        let count = count.clamp(1, screen.size().1);
        let (row, column) = screen.cursor_position();

        match (intermediate, final_char) {
            // REP repeats the last character. ncurses uses it only without a UTF-8 locale.
            (None, 'b') => {
                let scrolled = screen.scrollback();
                screen.set_scrollback(0);
                if let Some(last) = column.checked_sub(1).and_then(|left| screen.cell(row, left)) {
                    self.0 = last.contents().repeat(count.into());
                }
                screen.set_scrollback(scrolled);
            }
            // CBT moves back by tab stops.
            (None, 'Z') => {
                let stop = column.div_ceil(TAB_WIDTH).saturating_sub(count) * TAB_WIDTH;
                self.0 = format!("\x1b[{}G", stop + 1);
            }
            _ => {}
        }
    }
}

pub(super) fn process(parser: &mut vt100::Parser<Translation>, bytes: &[u8]) {
    for piece in bytes.split_inclusive(|byte| FINAL_BYTES.contains(byte)) {
        parser.process(piece);
        let translation = std::mem::take(&mut parser.callbacks_mut().0);
        if !translation.is_empty() {
            parser.process(translation.as_bytes());
        }
    }
}
