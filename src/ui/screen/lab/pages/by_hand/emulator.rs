//! The shell's terminal: its screen, whether it is at a prompt, and the last command's output.

mod reflow;
mod xterm;

use std::{collections::VecDeque, fmt};

use crate::base::sanitize;

const SCROLLBACK_ROWS: usize = 1000;
/// Longer lines of output are truncated.
const MAX_LINE_BYTES: usize = 1024;
/// Only the end of a command's output is kept, so that a flood stays cheap.
const MAX_LINES: usize = 200;
/// The border above the columns ID and STATUS of `etcdctl member list -w table`.
const MEMBER_TABLE: &[u8] = b"+------------------+---------+";
const CTRL_C: u8 = 0x03;

/// What would receive a typed command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum InputState {
    EmptyPrompt,
    /// The user has begun a command.
    Typing,
    Password,
    /// A program such as an editor or a pager.
    FullScreen,
    Running,
}

/// A terminal emulator: the only place where escape sequences from a node take effect.
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub struct Emulator {
    parser: vt100::Parser<xterm::Translation>,
    /// The user looks at earlier output. The scrollback can be empty, if the page hides the top rows.
    is_scrolled: bool,
    /// A pager runs on the main screen, as that of `systemctl` does.
    is_paging: bool,
    /// The complete lines since the last prompt, as they arrived.
    lines: VecDeque<Vec<u8>>,
    partial_line: Vec<u8>,
    /// Input was sent since the last Enter or Ctrl-C.
    has_typed: bool,
    /// The screen does not show the last input yet.
    awaits_echo: bool,
    is_in_member_table: bool,
    /// How many columns the last command's member table has lost.
    cut_columns: usize,
}

impl Emulator {
    pub(super) fn new(rows: u16, columns: u16) -> Self {
        Self {
            parser: vt100::Parser::new_with_callbacks(
                rows,
                columns,
                SCROLLBACK_ROWS,
                xterm::Translation::default(),
            ),
            is_scrolled: false,
            is_paging: false,
            lines: VecDeque::new(),
            partial_line: Vec::new(),
            has_typed: false,
            awaits_echo: false,
            is_in_member_table: false,
            cut_columns: 0,
        }
    }

    pub fn screen(&self) -> &vt100::Screen {
        self.parser.screen()
    }

    pub(super) fn resize(&mut self, rows: u16, columns: u16) {
        self.scroll_to_end();
        if self.screen().alternate_screen() {
            self.parser.screen_mut().set_size(rows, columns);
        } else {
            reflow::resize(self.parser.screen_mut(), rows, columns);
        }
    }

    /// Whether an editor or a pager runs, which needs the room and the page keys.
    pub(crate) fn is_full_screen(&self) -> bool {
        self.is_paging || self.screen().alternate_screen()
    }

    pub(super) fn is_scrolled(&self) -> bool {
        self.is_scrolled
    }

    pub(super) fn scroll_up(&mut self, rows: usize) {
        let offset = self.screen().scrollback() + rows;
        self.parser.screen_mut().set_scrollback(offset);
        self.is_scrolled = true;
    }

    pub(super) fn scroll_down(&mut self, rows: usize) {
        let offset = self.screen().scrollback().saturating_sub(rows);
        self.parser.screen_mut().set_scrollback(offset);
        self.is_scrolled = offset > 0;
    }

    pub(super) fn scroll_to_end(&mut self) {
        self.scroll_down(usize::MAX);
    }

    pub(super) fn on_input(&mut self, bytes: &[u8]) {
        self.scroll_to_end();
        let ends_line = matches!(bytes.last(), Some(&(b'\r' | CTRL_C)));
        self.has_typed = !ends_line && !self.is_full_screen();
        self.awaits_echo = true;
        if ends_line {
            self.cut_columns = 0;
        }
    }

    pub(super) fn on_output(&mut self, bytes: &[u8]) {
        self.awaits_echo = false;
        for piece in bytes.split_inclusive(|byte| b"\r\n".contains(byte)) {
            match piece.split_last() {
                Some((&end @ (b'\r' | b'\n'), text)) => {
                    self.write(text);
                    self.end_line(end);
                }
                _ => self.write(piece),
            }
        }

        // less switches the cursor keys, and so does zsh's prompt. If the text fits, less exits
        // without a prompt of its own, and the cursor stays in the first column.
        let screen = self.screen();
        let takes_keys = screen.application_cursor() && !screen.bracketed_paste();
        self.is_paging = takes_keys && (self.is_paging || screen.cursor_position().1 > 0);
        if self.is_full_screen() {
            self.scroll_to_end();
        }
    }

    /// Writes a part of a line. The member table is cut at the edge: wrapped, it is unreadable.
    fn write(&mut self, text: &[u8]) {
        let written = self.partial_line.len();
        self.partial_line.extend(text.iter().take(MAX_LINE_BYTES.saturating_sub(written)));
        if self.partial_line.starts_with(MEMBER_TABLE) {
            self.is_in_member_table = !self.screen().alternate_screen();
        } else if self.partial_line.first().is_some_and(|first| !b"+|".contains(first)) {
            self.is_in_member_table = false;
        }

        let width = usize::from(self.screen().size().1);
        if self.is_in_member_table && self.partial_line.len() > width {
            self.parser.process(text.get(..width.saturating_sub(written)).unwrap_or(text));
            self.parser.process(format!("\x1b[{width}G…").as_bytes());
            self.cut_columns = self.partial_line.len() - width;
        } else {
            xterm::process(&mut self.parser, text);
        }
    }

    fn end_line(&mut self, end: u8) {
        self.parser.process(&[end]);
        let line = std::mem::take(&mut self.partial_line);
        if line.is_empty() || self.screen().alternate_screen() {
            return;
        }

        if self.lines.len() == MAX_LINES {
            self.lines.pop_front();
        }
        self.lines.push_back(line);
    }

    pub(super) fn cut_columns(&self) -> usize {
        self.cut_columns
    }

    /// The text to the left of the cursor.
    fn current_line(&self) -> String {
        let (row, column) = self.screen().cursor_position();
        self.screen().contents_between(row, 0, row, column)
    }

    pub(super) fn input_state(&self) -> InputState {
        let line = self.current_line();
        // bash 5.1 and later, zsh and fish turn this mode on while they read a command. That
        // covers unusual prompts, and one that a background job has printed over.
        let is_reading = self.screen().bracketed_paste();
        let is_usual_prompt = line.ends_with("$ ") || line.ends_with("# ");
        let is_line_empty = is_usual_prompt || (is_reading && !self.has_typed);

        if self.is_full_screen() {
            InputState::FullScreen
        } else if line.starts_with("> ") {
            InputState::Typing
        } else if !self.awaits_echo && is_line_empty {
            InputState::EmptyPrompt
        } else if line.starts_with("[sudo") || line.ends_with("assword: ") {
            InputState::Password
        } else if self.has_typed {
            InputState::Typing
        } else {
            InputState::Running
        }
    }

    pub(super) fn is_at_sudo_prompt(&self) -> bool {
        let line = self.current_line();
        let is_untouched = !self.has_typed && !self.awaits_echo && !self.is_scrolled;
        is_untouched && !self.is_full_screen() && line.starts_with("[sudo") && line.ends_with(": ")
    }

    /// The prompt, if the shell has just printed one.
    pub(super) fn prompt(&self) -> Option<String> {
        let line = self.current_line();
        let is_prompt = self.input_state() == InputState::EmptyPrompt && line.ends_with(' ');
        (is_prompt && !self.is_scrolled).then(|| line.trim_end().to_owned())
    }

    /// Takes the commands and their output since the last call, without empty lines and prompts.
    pub(super) fn take_lines(&mut self, prompt: &str) -> Vec<String> {
        let lines = self.lines.drain(..).map(|line| sanitize::line(&line));
        lines.filter(|line| !["", prompt].contains(&line.trim())).collect()
    }
}

impl Default for Emulator {
    fn default() -> Self {
        Self::new(10, 77)
    }
}

impl fmt::Debug for Emulator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Emulator(…)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_empty_prompt_takes_a_command() {
        for (input, output, expected) in [
            ("\r", "root@n1:~# ", InputState::EmptyPrompt),
            ("q", "jo@n1:~$ ", InputState::EmptyPrompt),
            ("\r", "\x1b[?2004h$ PUT\r\n", InputState::EmptyPrompt),
            ("ls", "\x1b[?2004h$ ls", InputState::Typing),
            ("\r", "$ ls \\\r\n\x1b[?2004h> ", InputState::Typing),
            ("\r", "[sudo] password for jo: ", InputState::Password),
            ("\r", "\x1b[?1049h\x1b[?2004h# ", InputState::FullScreen),
            ("\r", "$ etcdctl watch a\r\n", InputState::Running),
        ] {
            let mut shell = Emulator::default();
            shell.on_input(input.as_bytes());
            shell.on_output(output.as_bytes());
            assert_eq!(shell.input_state(), expected, "{output:?}");
        }
    }

    #[test]
    fn the_member_table_is_cut_on_the_screen_and_read_whole_however_it_arrives() {
        let border = "+------------------+---------+------------+";
        let row = "| 3d0fa8ceae1b7a61 | started | icc-etcd-4 |";
        let other = "x".repeat(50);
        let output = format!("$ \r\n\x1b[?2004l\r{border}\r\n{row}\r\n{other}\r\n$ ");
        for size in 1..output.len() {
            let mut shell = Emulator::new(8, 40);
            output.as_bytes().chunks(size).for_each(|chunk| shell.on_output(chunk));

            let rows: Vec<_> = shell.screen().rows(0, 40).collect();
            assert_eq!(rows[2], "| 3d0fa8ceae1b7a61 | started | icc-etcd…", "{size}");
            assert_eq!(rows[3..5].concat(), other);
            assert_eq!(shell.take_lines("$"), [border, row, other.as_str()]);
        }
    }

    #[test]
    fn a_shell_that_shrinks_keeps_its_prompt() {
        let mut shell = Emulator::new(6, 40);
        shell.on_output(b"1\r\n2\r\n3\r\n4\r\n$ ");
        shell.resize(2, 40);
        assert_eq!(shell.prompt().as_deref(), Some("$"));
    }

    #[test]
    fn resizing_loses_no_text_and_no_color() {
        let mut shell = Emulator::new(6, 20);
        shell.on_output(
            "\x1b[1;32m●\x1b[m first\r\na line that is longer than a row\r\n$ ".as_bytes(),
        );
        let before = shell.screen().contents_formatted();
        for (rows, columns) in [(2, 7), (2, 40), (6, 20)] {
            shell.resize(rows, columns);
        }
        assert_eq!(shell.screen().contents_formatted(), before);
    }

    #[test]
    fn a_cleared_screen_stays_clear_when_it_grows() {
        let mut shell = Emulator::new(3, 20);
        shell.on_output(b"1\r\n2\r\n3\r\n4\r\n\x1b[H\x1b[2J$ ");
        shell.resize(9, 20);
        assert_eq!(shell.screen().contents(), "$ ");
    }

    #[test]
    fn what_ncurses_sends_without_a_locale_overwrites_old_text() {
        let output = b"^T Execute Go\r^P \x1b[7b\x1b[Z!";
        for size in 1..output.len() {
            let mut shell = Emulator::default();
            output.chunks(size).for_each(|chunk| shell.on_output(chunk));
            assert_eq!(shell.screen().contents(), "^P      !  Go", "{size}");
        }
    }

    #[test]
    fn a_flood_of_output_is_not_kept() {
        let mut shell = Emulator::default();
        shell.on_output(("x\n".repeat(1000) + &"x".repeat(5000)).as_bytes());
        assert_eq!((shell.lines.len(), shell.partial_line.len()), (MAX_LINES, MAX_LINE_BYTES));
    }
}
