//! The terminal driver: runs a program in a pty, and parses its output with an emulator.

// Every test program with a terminal gets this module from here.
#[path = "isolation.rs"]
pub(crate) mod isolation;

use std::{
    ffi::OsStr,
    io::{Read, Write},
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc::{Receiver, RecvTimeoutError, channel},
    },
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

use portable_pty::{
    ChildKiller, CommandBuilder, ExitStatus, MasterPty, PtySize, native_pty_system,
};
use rustix::process::{Pid, Signal, kill_process};

/// No wait fails sooner, because a busy computer stretches even the shortest one.
pub(crate) const MIN_WAIT: Duration = Duration::from_mins(2);
/// The default timeout, which long waits multiply.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(20);
/// The time between SIGHUP and SIGKILL when a session is dropped.
const EXIT_GRACE: Duration = Duration::from_secs(2);
/// Ends a synchronized update, and thus a frame.
pub(crate) const FRAME_END: &str = "\x1b[?2026l";
const FRAME_START: &str = "\x1b[?2026h";

/// A program running in a pty. Killed when dropped.
pub(crate) struct Session {
    master: Option<Box<dyn MasterPty + Send>>,
    keys: Option<Box<dyn Write + Send>>,
    output: Receiver<(Instant, Vec<u8>)>,
    reader: Option<JoinHandle<()>>,
    closing: Arc<AtomicBool>,
    exit: Receiver<ExitStatus>,
    killer: Box<dyn ChildKiller + Send + Sync>,
    pub(crate) pid: Pid,
    pub(crate) screen: avt::Terminal,
    /// Everything the program wrote.
    pub(crate) raw: Vec<u8>,
    /// The number of bytes of `raw` that the emulator has processed.
    parsed: usize,
    /// When the last byte of `raw` arrived.
    pub(crate) last_read: Instant,
    /// The limit for each wait, if that is over [`MIN_WAIT`].
    pub(crate) timeout: Duration,
    /// Columns and rows.
    size: (u16, u16),
    /// The program's default state directory.
    _state: tempfile::TempDir,
}

impl Session {
    /// Starts `program` in a terminal of `size`, in columns and rows.
    pub(crate) fn start(program: &Path, arguments: &[&str], size: (u16, u16)) -> Self {
        Self::start_with_env::<&str>(program, arguments, size, &[])
    }

    /// Starts `program` with extra environment variables. The name `cd` sets its working directory.
    pub(crate) fn start_with_env<V: AsRef<OsStr>>(
        program: &Path,
        arguments: &[&str],
        (columns, rows): (u16, u16),
        environment: &[(&str, V)],
    ) -> Self {
        let size = PtySize { rows, cols: columns, ..PtySize::default() };
        let pair = native_pty_system().openpty(size).expect("a pty");
        let mut command = CommandBuilder::new(program);
        command.args(arguments);
        command.env("LANG", "C.UTF-8");
        command.env("TERM", "xterm-256color");
        command.env_remove("COLORTERM");
        for name in ["LANGUAGE", "LC_ALL", "LC_CTYPE", "LC_MESSAGES"] {
            command.env_remove(name);
        }
        command.env_remove("NO_COLOR");
        command.env_remove("STY");
        command.env_remove("RUST_BACKTRACE");
        command.env_remove("SSH_AUTH_SOCK");
        let state = tempfile::tempdir().expect("a directory");
        for (name, value) in isolation::variables(state.path()) {
            command.env(name, value);
        }
        // The wizard would list the clusters in the home directory.
        command.cwd(state.path());
        for (name, value) in environment {
            match *name {
                "cd" => command.cwd(value),
                name => command.env(name, value),
            }
        }
        let mut child = pair.slave.spawn_command(command).expect("the program starts");
        drop(pair.slave);
        let killer = child.clone_killer();
        let pid = child.process_id().and_then(|pid| i32::try_from(pid).ok());
        let pid = pid.and_then(Pid::from_raw).expect("a process id");
        let (exited, exit) = channel();
        thread::spawn(move || drop(child.wait().map(|status| exited.send(status))));
        let closing = Arc::new(AtomicBool::new(false));
        let (bytes, output) = channel();
        let mut tty = pair.master.try_clone_reader().expect("a reader");
        let closed = Arc::clone(&closing);
        let reader = thread::spawn(move || {
            let mut buf = vec![0; 65536];
            while let Ok(n @ 1..) = tty.read(&mut buf) {
                let chunk = buf.get(..n).unwrap_or_default().to_vec();
                if bytes.send((Instant::now(), chunk)).is_err() || closed.load(Ordering::SeqCst) {
                    return;
                }
            }
        });
        let keys = pair.master.take_writer().expect("a writer");
        let screen = avt::Terminal::new(columns.into(), rows.into()).expect("a screen");
        Self {
            master: Some(pair.master),
            keys: Some(keys),
            output,
            reader: Some(reader),
            closing,
            exit,
            killer,
            pid,
            screen,
            raw: Vec::new(),
            _state: state,
            parsed: 0,
            timeout: TIMEOUT,
            last_read: Instant::now(),
            size: (columns, rows),
        }
    }

    fn wait_limit(&self, factor: u32) -> Duration {
        (self.timeout * factor).max(MIN_WAIT)
    }

    pub(crate) fn press(&mut self, keys: &str) {
        let tty = self.keys.as_mut().expect("open");
        tty.write_all(keys.as_bytes()).and_then(|()| tty.flush()).expect("the pty takes keys");
    }

    pub(crate) fn signal(&self, signal: Signal) {
        kill_process(self.pid, signal).expect("the program is there");
    }

    /// Processes one chunk of output. Returns false if none arrives within `wait`.
    pub(crate) fn read(&mut self, wait: Duration) -> bool {
        match self.output.recv_timeout(wait) {
            Ok((arrived_at, bytes)) => {
                self.last_read = arrived_at;
                self.raw.extend(bytes);
                let pending = self.raw.get(self.parsed..).unwrap_or_default();
                // Like a terminal, show a frame only once it is complete.
                let last = |mark: &str| {
                    pending.windows(mark.len()).rposition(|bytes| bytes == mark.as_bytes())
                };
                let open_frame = last(FRAME_START).filter(|start| Some(*start) > last(FRAME_END));
                let pending = open_frame.and_then(|start| pending.get(..start)).unwrap_or(pending);
                // A UTF-8 sequence may be split across two reads.
                let valid_len =
                    std::str::from_utf8(pending).map_or_else(|e| e.valid_up_to(), str::len);
                let pending = String::from_utf8_lossy(pending.get(..valid_len).unwrap_or_default());
                self.screen.feed(pending.chars());
                self.parsed += valid_len;
                true
            }
            Err(RecvTimeoutError::Timeout | RecvTimeoutError::Disconnected) => false,
        }
    }

    pub(crate) fn text(&self) -> String {
        visible_text(&self.screen)
    }

    /// Returns every frame drawn so far. Text drawn cell by cell cannot be found in the raw output.
    pub(crate) fn frames(&self) -> Vec<String> {
        self.map_frames(visible_text)
    }

    /// Like [`Self::frames`], for more than their text.
    pub(crate) fn map_frames<T>(&self, inspect: impl Fn(&avt::Terminal) -> T) -> Vec<T> {
        let (columns, rows) = self.size;
        let mut screen = avt::Terminal::new(columns.into(), rows.into()).expect("a screen");
        let render = |frame: &str| {
            screen.feed(frame.chars());
            inspect(&screen)
        };
        self.raw_text().split_inclusive(FRAME_END).map(render).collect()
    }

    #[track_caller]
    pub(crate) fn wait_for(&mut self, text: &str) {
        self.wait_longer(text, 1);
    }

    #[track_caller]
    pub(crate) fn wait_until_gone(&mut self, text: &str) {
        self.wait_until(&format!("screen without {text}"), 1, |screen| !screen.contains(text));
    }

    /// Waits for `text`, with the timeout multiplied by `factor`.
    #[track_caller]
    pub(crate) fn wait_longer(&mut self, text: &str, factor: u32) {
        self.wait_until(text, factor, |screen| screen.contains(text));
    }

    /// Waits until the screen's text satisfies `condition`, with the timeout multiplied by
    /// `factor`.
    #[track_caller]
    pub(crate) fn wait_until(&mut self, what: &str, factor: u32, condition: impl Fn(&str) -> bool) {
        let deadline = Instant::now() + self.wait_limit(factor);
        while !condition(&self.text()) {
            let unread = String::from_utf8_lossy(self.raw.get(self.parsed..).unwrap_or_default());
            assert!(Instant::now() < deadline, "no {what:?} on\n{}{unread:?}", self.text());
            self.read(Duration::from_millis(50));
        }
    }

    /// Presses `arrow` until the screen shows `text`. Waits for the selection to move after each
    /// press, so that a busy computer skips no item.
    #[track_caller]
    pub(crate) fn choose(&mut self, arrow: &str, text: &str) {
        let selection = |screen: &str| -> String {
            let rows = screen.lines().filter(|row| row.contains('▸'));
            if !screen.contains("←→ menu") {
                return rows.collect();
            }
            // The menu's row also changes by itself, when it gains an entry.
            rows.filter_map(|row| row.split_once('▸')?.1.split("   ").next()).collect()
        };
        while !self.text().contains(text) {
            let before = selection(&self.text());
            self.press(arrow);
            self.wait_until(text, 1, |screen| selection(screen) != before);
        }
    }

    /// Waits for a pause in the output that is longer than any clock or spinner tick.
    pub(crate) fn wait_for_silence(&mut self) {
        let deadline = Instant::now() + self.wait_limit(1);
        while self.read(Duration::from_millis(1500)) {
            assert!(Instant::now() < deadline, "the output never stops: {:?}", self.raw_text());
        }
    }

    #[track_caller]
    pub(crate) fn wait_for_raw(&mut self, text: &str, count: usize) {
        let deadline = Instant::now() + self.wait_limit(1);
        while String::from_utf8_lossy(&self.raw).matches(text).count() < count {
            assert!(Instant::now() < deadline, "no {text:?} in {:?}", self.raw_text());
            self.read(Duration::from_millis(50));
        }
    }

    pub(crate) fn raw_text(&self) -> String {
        String::from_utf8_lossy(&self.raw).into_owned()
    }

    /// Returns the exit code and the final screen.
    #[track_caller]
    pub(crate) fn wait_for_exit(&mut self) -> (u32, String) {
        let status = self.exit.recv_timeout(self.wait_limit(1));
        // Only the end of the pty's output is proof: on a busy computer, the reader can lag behind.
        let deadline = Instant::now() + if status.is_ok() { TIMEOUT } else { EXIT_GRACE };
        let left = || deadline.checked_duration_since(Instant::now());
        while left().is_some_and(|left| self.read(left)) {}
        assert!(status.is_ok(), "the program still runs:\n{}", self.text());
        (status.expect("checked above").exit_code(), self.text())
    }

    /// Asserts cooked mode, the main screen, a visible cursor, and that quorate's modes are off.
    pub(crate) fn assert_terminal_restored(&self) {
        let raw = self.raw_text();
        for (on, off) in
            [("?1049h", "?1049l"), ("?2004h", "?2004l"), ("?25l", "?25h"), ("?2026h", "?2026l")]
        {
            let (on_at, off_at) = (raw.rfind(on), raw.rfind(off));
            assert!(on_at.is_some() && off_at > on_at, "{on} is not undone: {raw:?}");
        }
        for mode in ["?1000", "?1002", "?1006"] {
            let [on_at, off_at] = ["h", "l"].map(|end| raw.rfind(&format!("{mode}{end}")));
            assert!(off_at >= on_at, "the mouse is still reported: {raw:?}");
        }
        let master = self.master.as_ref().expect("open");
        let modes = format!("{:?}", master.get_termios().expect("termios").local_flags);
        assert!(modes.contains("ICANON") && modes.contains("ECHO"), "still raw: {modes}");
    }

    /// Whether the terminal itself would show what is typed.
    pub(crate) fn echoes(&self) -> bool {
        let termios = self.master.as_ref().expect("open").get_termios().expect("termios");
        let modes = format!("{:?}", termios.local_flags);
        modes.split(|ch: char| !ch.is_ascii_uppercase()).any(|mode| mode == "ECHO")
    }

    /// Closes the terminal as a window manager does. Returns how long the program took to exit.
    pub(crate) fn close(&mut self) -> Duration {
        self.closing.store(true, Ordering::SeqCst);
        // Trigger output, so that the reader thread wakes up and exits.
        self.press("?");
        drop((self.keys.take(), self.master.take()));
        self.reader.take().expect("once").join().expect("the reader ends");
        let closed = Instant::now();
        self.exit.recv_timeout(self.wait_limit(1)).expect("the program ends");
        closed.elapsed()
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        // An error means that the program has already exited.
        drop(self.killer.kill());
        // The program must not overlap with the next measurement, or outlive its state directory.
        if matches!(self.exit.recv_timeout(EXIT_GRACE), Err(RecvTimeoutError::Timeout)) {
            let _ = kill_process(self.pid, Signal::KILL);
        }
    }
}

pub(crate) fn visible_text(terminal: &avt::Terminal) -> String {
    terminal.screen().visible_rows().map(|line| line.text() + "\n").collect()
}
