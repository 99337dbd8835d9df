//! The shell's terminal: its screen, whether it is at a prompt, and the last command's output.

use std::{collections::VecDeque, fmt};

use crate::base::sanitize;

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
    /// A program such as an editor.
    FullScreen,
    Running,
}

/// A terminal emulator: the only place where escape sequences from a node take effect.
pub struct Emulator {
    parser: vt100::Parser,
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
            parser: vt100::Parser::new(rows, columns, 0),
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
        // vt100 drops the bottom rows, and with them the prompt. So scroll it into the new size.
        let excess = (self.screen().cursor_position().0 + 1).saturating_sub(rows);
        if excess > 0 && !self.screen().alternate_screen() {
            self.parser.process(format!("\x1b[{excess}S\x1b[{excess}A").as_bytes());
        }
        self.parser.screen_mut().set_size(rows, columns);
    }

    pub(super) fn on_input(&mut self, bytes: &[u8]) {
        let ends_line = matches!(bytes.last(), Some(&(b'\r' | CTRL_C)));
        self.has_typed = !ends_line && !self.screen().alternate_screen();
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
            self.parser.process(text);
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

        if self.screen().alternate_screen() {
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

    /// The prompt, if the shell has just printed one.
    pub(super) fn prompt(&self) -> Option<String> {
        let line = self.current_line();
        let is_prompt = self.input_state() == InputState::EmptyPrompt && line.ends_with(' ');
        is_prompt.then(|| line.trim_end().to_owned())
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
    fn a_flood_of_output_is_not_kept() {
        let mut shell = Emulator::default();
        shell.on_output(("x\n".repeat(1000) + &"x".repeat(5000)).as_bytes());
        assert_eq!((shell.lines.len(), shell.partial_line.len()), (MAX_LINES, MAX_LINE_BYTES));
    }
}
