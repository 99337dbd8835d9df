//! All keys in one table. Each has the same meaning on every page.
//!
//! Command dispatch, the hint line and the help read this table, so that no hint can name a key
//! that does nothing. The table must not know the pages: they say which commands they accept.

use crossterm::event::{KeyCode, KeyEvent, KeyEventKind, KeyModifiers};

/// An action bound to a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Command {
    /// Activate the selected item.
    Enter,
    /// Go back, keeping all answers.
    Back,
    Up,
    Down,
    Left,
    Right,
    /// Focus the next field.
    Next,
    /// Focus the previous field.
    Previous,
    PageUp,
    PageDown,
    /// Show the explanation of the current page or step.
    Why,
    /// Show the selected node's log.
    Log,
    /// Open a shell on the selected node.
    Shell,
    Retry,
    /// Pause or resume the run.
    Pause,
    /// Undo a step on a node.
    Undo,
    Hint,
    /// Show the probes and their output.
    Checks,
    /// Show the changes to the selected node's files.
    Diffs,
    /// Show the selected node's scripts.
    Script,
    /// Show the member table.
    Table,
    /// Switch to guided mode.
    Guided,
    /// Add a bookmark to the run log.
    Bookmark,
    RecordShell,
    /// Save a support bundle.
    Bundle,
    Add,
    Remove,
    /// Switch between shell and checklist.
    Focus,
    /// Type the command shown into the shell.
    TypeCommand,
    /// Give the shell the whole page, or shrink it again.
    Enlarge,
    /// Toggle mouse capture. While it is off, the terminal can select text.
    Mouse,
    Help,
    /// A digit that picks a machine, toggles a member of the quorum demo, or answers a prediction.
    Member(u8),
    /// Quit, or stop the run, depending on the page.
    Quit,
    /// Same as [`Self::Quit`]; pressed again, it stops the run at once.
    Interrupt,
    Suspend,
    Redraw,
    /// Search in an overlay.
    Search,
    /// Play or pause a replay.
    Play,
    Faster,
    Slower,
    /// Jump to the start of a list, an overlay or a replay.
    First,
    /// Jump to the end.
    Last,
}

impl Command {
    /// The commands that move the focus.
    pub(crate) const MOVEMENTS: &[Self] = &[
        Self::Up,
        Self::Down,
        Self::Left,
        Self::Right,
        Self::Next,
        Self::Previous,
        Self::First,
        Self::Last,
    ];
}

#[derive(Clone, Copy, Debug)]
pub struct KeyBinding {
    pub code: KeyCode,
    /// Shift is ignored when matching.
    pub mods: KeyModifiers,
    pub command: Command,
    /// The key's display name, such as `PgUp`.
    pub name: &'static str,
    /// Shown in the help overlay.
    pub description: &'static str,
}

impl KeyBinding {
    /// Whether the key types a character in a field.
    pub(crate) fn is_printable(&self) -> bool {
        self.mods == NONE && matches!(self.code, KeyCode::Char(_))
    }
}

const NONE: KeyModifiers = KeyModifiers::NONE;
const CTRL: KeyModifiers = KeyModifiers::CONTROL;

const fn plain(
    code: KeyCode,
    command: Command,
    name: &'static str,
    description: &'static str,
) -> KeyBinding {
    KeyBinding { code, mods: NONE, command, name, description }
}

const fn letter(
    ch: char,
    command: Command,
    name: &'static str,
    description: &'static str,
) -> KeyBinding {
    plain(KeyCode::Char(ch), command, name, description)
}

const fn ctrl(
    ch: char,
    command: Command,
    name: &'static str,
    description: &'static str,
) -> KeyBinding {
    KeyBinding { code: KeyCode::Char(ch), mods: CTRL, command, name, description }
}

/// All keys. There are no `[ ] { } \ | ~ @`, because many keyboards need `AltGr` for them.
///
/// Each function key has a second key, because terminals such as VS Code's keep some to
/// themselves. Of the control keys, only Ctrl-Y is kept from a shell, unless it is pressed twice.
pub const KEYS: &[KeyBinding] = &[
    plain(KeyCode::Enter, Command::Enter, "Enter", "do what is selected"),
    plain(KeyCode::Esc, Command::Back, "Esc", "back; nothing is lost"),
    plain(KeyCode::Up, Command::Up, "↑", "up"),
    plain(KeyCode::Down, Command::Down, "↓", "down"),
    letter('k', Command::Up, "k", "up"),
    letter('j', Command::Down, "j", "down"),
    plain(KeyCode::Left, Command::Left, "←", "left"),
    plain(KeyCode::Right, Command::Right, "→", "right"),
    plain(KeyCode::Char(' '), Command::Play, "Space", "play or pause"),
    plain(KeyCode::Home, Command::First, "Home", "to the start"),
    plain(KeyCode::End, Command::Last, "End", "to the end"),
    letter('+', Command::Faster, "+", "faster"),
    letter('-', Command::Slower, "-", "slower"),
    plain(KeyCode::Tab, Command::Next, "Tab", "next field or button"),
    plain(KeyCode::BackTab, Command::Previous, "Shift-Tab", "previous field or button"),
    plain(KeyCode::PageUp, Command::PageUp, "PgUp", "page up"),
    plain(KeyCode::PageDown, Command::PageDown, "PgDn", "page down"),
    letter('w', Command::Why, "w", "why, for this step and all others"),
    letter('l', Command::Log, "l", "the log of the selected node"),
    letter('s', Command::Shell, "s", "a shell on the selected node"),
    letter('r', Command::Retry, "r", "again"),
    letter('p', Command::Pause, "p", "pause before the next step, or continue"),
    letter('u', Command::Undo, "u", "undo a step on a node"),
    letter('h', Command::Hint, "h", "a hint, then more help"),
    letter('v', Command::Checks, "v", "the checks, and what they returned"),
    letter('d', Command::Diffs, "d", "the changes to files"),
    letter('x', Command::Script, "x", "the commands"),
    letter('t', Command::Table, "t", "the member table"),
    letter('g', Command::Guided, "g", "step by step"),
    letter('m', Command::Bookmark, "m", "a bookmark in the recording"),
    letter('o', Command::RecordShell, "o", "record this shell for the replay, or stop"),
    letter('b', Command::Bundle, "b", "save logs to one file"),
    letter('a', Command::Add, "a", "add one"),
    plain(KeyCode::Delete, Command::Remove, "Del", "remove one"),
    plain(KeyCode::F(2), Command::Focus, "F2", "switch between shell and checklist"),
    ctrl('y', Command::Focus, "Ctrl-Y", "switch between shell and checklist"),
    plain(KeyCode::F(3), Command::TypeCommand, "F3", "type the command for the next check"),
    letter('c', Command::TypeCommand, "c", "type the command for the next check"),
    plain(KeyCode::F(4), Command::Enlarge, "F4", "enlarge the shell, or shrink it again"),
    letter('e', Command::Enlarge, "e", "enlarge the shell, or shrink it again"),
    plain(KeyCode::F(5), Command::Mouse, "F5", "mouse off, to select text; or on again"),
    ctrl('o', Command::Mouse, "Ctrl-O", "mouse off, to select text; or on again"),
    letter('1', Command::Member(1), "1", "switch the first member on or off"),
    letter('2', Command::Member(2), "2", "switch the second member on or off"),
    letter('3', Command::Member(3), "3", "switch the third member on or off"),
    letter('4', Command::Member(4), "4", "switch the fourth member on or off"),
    letter('5', Command::Member(5), "5", "switch the fifth member on or off"),
    letter('6', Command::Member(6), "6", "the sixth machine"),
    letter('7', Command::Member(7), "7", "the seventh machine"),
    letter('?', Command::Help, "?", "help"),
    plain(KeyCode::F(1), Command::Help, "F1", "help"),
    letter('/', Command::Search, "/", "search"),
    letter('q', Command::Quit, "q", "quit or stop, as the bottom line says"),
    ctrl('c', Command::Interrupt, "Ctrl-C", "quit or stop; press again to stop now"),
    ctrl('l', Command::Redraw, "Ctrl-L", "redraw the screen"),
    ctrl('z', Command::Suspend, "Ctrl-Z", "suspend; `fg` resumes"),
];

/// Looks up the command bound to `key`. While `typing`, character keys are unbound.
///
/// Release and repeat events are ignored: the kitty protocol reports both, and holding Enter down
/// must not skip a page.
pub fn command_for(key: &KeyEvent, typing: bool) -> Option<Command> {
    if key.kind != KeyEventKind::Press {
        return None;
    }

    // `Char('?')` already includes Shift, which some terminals report as well.
    let mods = key.modifiers.difference(KeyModifiers::SHIFT);
    if typing && mods.is_empty() && matches!(key.code, KeyCode::Char(_) | KeyCode::Delete) {
        return None;
    }

    let code = match key.code {
        KeyCode::Char(ch) => KeyCode::Char(ch.to_ascii_lowercase()),
        other => other,
    };
    KEYS.iter().find(|k| k.code == code && k.mods == mods).map(|k| k.command)
}

pub(crate) fn command_for_char(ch: char) -> Option<Command> {
    command_for(&KeyCode::Char(ch).into(), false)
}

/// Whether `key` is quorate's even while the user types in a shell.
pub fn is_kept_from_shell(key: &KeyEvent) -> bool {
    let pressed = KeyEvent::new(key.code, key.modifiers);
    matches!(
        command_for(&pressed, true),
        Some(Command::Focus | Command::TypeCommand | Command::Enlarge)
    )
}

/// Whether `key` is Ctrl-Y, which begins quorate's commands in a shell.
pub(crate) fn is_shell_prefix(key: &KeyEvent) -> bool {
    key.modifiers == CTRL && command_for(key, true) == Some(Command::Focus)
}

/// The digits from 1 to `count`, as far as they are keys.
pub(crate) fn member_keys(count: usize) -> &'static [Command] {
    use Command::Member;
    const ALL: &[Command] =
        &[Member(1), Member(2), Member(3), Member(4), Member(5), Member(6), Member(7)];
    ALL.get(..count).unwrap_or(ALL)
}

/// The first key of `command`.
pub fn key_of(command: Command) -> Option<&'static KeyBinding> {
    KEYS.iter().find(|k| k.command == command)
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn no_key_means_two_things() {
        let mut seen = HashSet::new();
        for key in KEYS {
            assert!(seen.insert((key.code, key.mods)), "{} is there twice", key.name);
        }
    }

    #[test]
    fn every_command_has_a_key_that_is_not_a_function_key() {
        for key in KEYS {
            let same = KEYS.iter().filter(|other| other.command == key.command);
            let ordinary = same.filter(|other| !matches!(other.code, KeyCode::F(_)));
            assert_ne!(ordinary.count(), 0, "{}", key.name);
        }
    }

    #[test]
    fn a_shell_gets_every_letter_and_every_control_key_but_one() {
        for ch in 'a'..='z' {
            assert!(!is_kept_from_shell(&KeyEvent::new(KeyCode::Char(ch), NONE)), "{ch}");
            assert_eq!(is_kept_from_shell(&KeyEvent::new(KeyCode::Char(ch), CTRL)), ch == 'y');
        }
    }

    #[test]
    fn multiplexers_flow_control_and_other_keyboards_keep_their_keys() {
        for key in KEYS {
            if key.mods == CTRL {
                // Ctrl-Z is taken on purpose: in raw mode, the terminal ignores it.
                assert!(!matches!(key.code, KeyCode::Char('a' | 'b' | 's' | 'q')), "{}", key.name);
            }
            assert!(
                !matches!(key.code, KeyCode::Char(c) if "[]{}\\|~@".contains(c)),
                "{}",
                key.name
            );
        }
    }

    #[test]
    fn letters_are_text_while_typing() {
        for ch in 'a'..='z' {
            assert_eq!(command_for(&KeyEvent::new(KeyCode::Char(ch), NONE), true), None, "{ch}");
        }
        let interrupt = KeyEvent::new(KeyCode::Char('c'), CTRL);
        assert_eq!(command_for(&interrupt, true), Some(Command::Interrupt));
    }

    #[test]
    fn holding_or_releasing_a_key_does_nothing() {
        let mut enter = KeyEvent::new(KeyCode::Enter, NONE);
        enter.kind = KeyEventKind::Repeat;
        assert_eq!(command_for(&enter, false), None);
        enter.kind = KeyEventKind::Release;
        assert_eq!(command_for(&enter, false), None);
    }
}
