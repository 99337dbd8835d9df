//! Runs quorate with a terminal, on which sudo's password is typed.

use std::{
    fs,
    io::{BufRead, BufReader, Write},
    os::unix::process::ExitStatusExt,
    process::{Command, ExitStatus, Output},
};

use portable_pty::{CommandBuilder, PtySize, native_pty_system};

/// `setsid` is the command that would run quorate without a terminal.
pub(super) fn output(setsid: &Command, password: &str) -> Output {
    let dir = tempfile::tempdir().expect("a directory");
    let mut command = CommandBuilder::new("sh");
    command.args(["-c", r#"exec "$@" 3<&0 </dev/null >"$0/out" 2>"$0/err""#]);
    command.arg(dir.path());
    command.args(setsid.get_args());
    for (name, value) in setsid.get_envs() {
        match value {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        }
    }
    let pty = native_pty_system().openpty(PtySize::default()).expect("a pty");
    let mut child = pty.slave.spawn_command(command).expect("quorate starts");
    drop(pty.slave);
    let mut keyboard = pty.master.take_writer().expect("a writer");
    let screen = BufReader::new(pty.master.try_clone_reader().expect("a reader"));
    for prompt in screen.split(b':').map_while(Result::ok) {
        if String::from_utf8_lossy(&prompt).contains("sudo password for") {
            writeln!(keyboard, "{password}").expect("a terminal");
        }
    }
    let code = child.wait().expect("its end").exit_code().cast_signed();
    let read = |name| fs::read(dir.path().join(name)).expect("its output");
    Output { status: ExitStatus::from_raw(code << 8), stdout: read("out"), stderr: read("err") }
}
