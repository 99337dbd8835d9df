//! Someone who follows a walk-through of the manual in a shell.

use std::{
    collections::VecDeque,
    env, fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

use quorate::ui::export::svg;
use ratatui::{buffer::Buffer, layout::Rect, widgets::Widget};
use tempfile::TempDir;
use tui_term::widget::{Cursor, PseudoTerminal};

use super::lab::{Lab, program};
use crate::shared::{
    commands::{blocks, root, text},
    session::{FRAME_END, Session},
};

const COLUMNS: u16 = 80;
const ROWS: u16 = 24;
/// Long enough to build machines.
const TIMEOUT_FACTOR: u32 = 9;
/// The shell's prompt puts this and the last exit code into the window's title.
const EXIT_MARK: &str = "\x1b]0;exit ";

pub(crate) struct Reader {
    pub(crate) session: Session,
    page: &'static str,
    /// The page's commands that have not been typed yet.
    pub(crate) commands: VecDeque<String>,
    prompts: usize,
    home: TempDir,
}

impl Reader {
    /// The page's `quorate` is the program under test, with this lab as its practice machines.
    pub(crate) fn open(lab: &Lab, page: &'static str) -> Self {
        let home = TempDir::new().expect("a home");
        let bin = home.path().join("bin");
        let script = format!(
            "case \"$1 $2\" in practice* | 'course test') set -- \"$@\" --dir {} --subnet {} ;; esac\n\
             exec '{}' \"$@\"\n",
            lab.dir().display(),
            lab.subnet(),
            program().display()
        );
        write_script(&bin.join("quorate"), &script);
        let environment = [
            ("PATH", format!("{}:{}", bin.display(), env::var("PATH").expect("a path"))),
            ("HOME", home.path().display().to_string()),
            ("cd", home.path().display().to_string()),
            ("PS1", format!("{EXIT_MARK}$?\x07$ ")),
        ];
        let mut session =
            Session::start_with_env(Path::new("dash"), &[], (COLUMNS, ROWS), &environment);
        session.timeout *= TIMEOUT_FACTOR;
        session.wait_for_raw(EXIT_MARK, 1);
        let commands = blocks(page, "sh").concat().lines().map(str::to_owned).collect();
        Self { session, page, commands, prompts: 1, home }
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.home.path().join(name)
    }

    /// The real `scripts/try`, for this lab. The program under test takes the place of its build,
    /// which `scripts/test-install` tests.
    pub(crate) fn provide_try_script(&self, lab: &Lab) {
        let try_script = format!(
            "CARGO_TARGET_DIR=$HOME/build exec '{}' --dir {} --subnet {}",
            root().join("scripts/try").display(),
            lab.dir().display(),
            lab.subnet()
        );
        let built = format!("exec '{}' \"$@\"", program().display());

        write_script(&self.path("scripts/try"), &try_script);
        let install = root().join("scripts/install");
        let install =
            format!("CARGO_TARGET_DIR=$HOME/build exec '{}' installed", install.display());
        write_script(&self.path("scripts/install"), &install);
        write_script(&self.path("bin/cargo"), "echo cargo 1.999.0");
        write_script(&self.path("build/debug/quorate"), &built);
    }

    /// Saves the page's TOML block.
    pub(crate) fn write_toml(&self, name: &str) {
        fs::write(self.path(name), blocks(self.page, "toml").concat()).expect("a file");
    }

    /// Types the page's next command.
    pub(crate) fn start(&mut self) {
        let command = self.commands.pop_front().expect("another command");
        self.session.press(&format!("{command}\r"));
    }

    /// Runs the page's next commands, which have to succeed.
    pub(crate) fn run(&mut self, count: usize) {
        for _ in 0..count {
            self.start();
            self.await_success();
        }
    }

    pub(crate) fn finish(&mut self) {
        self.run(self.commands.len());
    }

    pub(crate) fn clear(&mut self) {
        self.session.press("clear\r");
        self.await_success();
    }

    pub(crate) fn quit(&mut self) {
        self.session.press("q");
        self.await_success();
    }

    fn await_success(&mut self) {
        self.prompts += 1;
        self.session.wait_for_raw(EXIT_MARK, self.prompts);
        let raw = self.session.raw_text();
        let (_, code) = raw.rsplit_once(EXIT_MARK).expect("a prompt");
        assert!(code.starts_with("0\x07"), "exit {code:?}:\n{}", self.screen().screen().contents());
    }

    /// Selects an entry that the page names, and presses Enter.
    #[track_caller]
    pub(crate) fn choose(&mut self, arrow: &str, entry: &str) {
        assert!(text(self.page).contains(&format!("*{entry}*")), "{} lacks {entry}", self.page);
        self.session.wait_for(entry);
        self.session.pick(arrow, entry);
    }

    /// The terminal with its colors, without a frame that is only half drawn.
    fn screen(&self) -> vt100::Parser {
        let raw = self.session.raw_text();
        let frame_end = raw.rfind(FRAME_END).filter(|at| Some(*at) > raw.rfind(EXIT_MARK));
        let mut parser = vt100::Parser::new(ROWS, COLUMNS, 0);
        parser.process(&raw.as_bytes()[..frame_end.unwrap_or(raw.len())]);
        parser
    }

    /// Draws the screen, which has to show `text`.
    #[track_caller]
    pub(crate) fn draw(&mut self, name: &str, text: &str) {
        self.session.wait_for(text);
        let parser = self.screen();
        let screen = parser.screen();
        let rows = if screen.alternate_screen() { ROWS } else { screen.cursor_position().0 };
        let mut buffer = Buffer::empty(Rect::new(0, 0, COLUMNS, rows));
        let terminal = PseudoTerminal::new(screen).cursor(Cursor::default().visibility(false));
        terminal.render(buffer.area, &mut buffer);
        save_picture(name, &svg::still(&buffer, "quorate"));
    }
}

fn write_script(path: &Path, body: &str) {
    fs::create_dir_all(path.parent().expect("a parent")).expect("a folder");
    fs::write(path, format!("#!/bin/sh\n{body}")).expect("a file");
    fs::set_permissions(path, fs::Permissions::from_mode(0o755)).expect("a mode");
}

/// Does nothing unless `QUORATE_PICTURES` names a folder.
pub(crate) fn save_picture(name: &str, svg: &str) {
    if let Some(dir) = env::var_os("QUORATE_PICTURES") {
        fs::write(Path::new(&dir).join(name), svg).expect("a writable folder");
    }
}
