//! The user's `ProxyCommand`, as the transport under SSH.

use std::{
    fs::File,
    io::{self, IoSliceMut},
    mem::MaybeUninit,
    os::{
        fd::OwnedFd,
        unix::{fs::FileExt, net::UnixStream, process::CommandExt},
    },
    process::{Child, Command, Stdio},
    thread,
    time::Duration,
};

use rustix::{
    io::{FdFlags, fcntl_setfd},
    net::{RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, recvmsg},
    process::{Pid, Signal, kill_process},
};

use super::{Cancel, connect::ConnectError, ssh_config::Settings};
use crate::base::{platform, sanitize};

/// The time that a command has to connect and pass the socket back.
const FD_PASSING_TIMEOUT: Duration = Duration::from_secs(15);
/// The end of the error output in which its last line is looked for.
const TAIL_BYTES: u64 = 1024;

/// The command may ask for a password, so it stays in the terminal's process group, which gets Ctrl-C.
/// ssh behind a `ControlMaster` handles even an ignored signal, but not one that GNU's env has blocked.
const WITHOUT_INTERRUPTS: &str =
    "trap '' INT; set -- env --block-signal=INT; \"$@\" true 2>/dev/null || set --; exec \"$@\"";
const EXIT_WAIT_MS: u32 = 50;

/// A running proxy command, killed and reaped when dropped.
pub(super) struct Proxy {
    child: Child,
    /// The command's error output. A pipe would fill up, and block a verbose command.
    errors: File,
}

impl Proxy {
    /// Starts the command as ssh does: a shell runs it with `exec`. Returns the connection, which is
    /// the command's standard input and output, or with `passes_socket` the socket that it sends.
    pub(super) fn start(
        command: &str,
        passes_socket: bool,
        cancel: &Cancel,
    ) -> Result<(OwnedFd, Self), ConnectError> {
        let script = format!("{WITHOUT_INTERRUPTS} {command}");
        let (ours, proxy) = Self::spawn(Command::new("sh").args(["-c", &script]))?;
        if !passes_socket {
            return Ok((ours.into(), proxy));
        }
        match cancel
            .run_detached("proxy", FD_PASSING_TIMEOUT, move || receive_socket(&ours))
            .flatten()
        {
            Some(socket) => Ok((socket, proxy)),
            None if cancel.is_cancelled() => Err(ConnectError::Cancelled),
            None => Err(proxy.explain(ConnectError::Proxy {
                message: "it passed no socket, although ProxyUseFdpass is set".to_owned(),
            })),
        }
    }

    /// Starts a command that never prompts, out of the reach of Ctrl-C.
    pub(super) fn start_without_terminal(command: &str) -> Result<(OwnedFd, Self), ConnectError> {
        let script = format!("exec {command}");
        let (ours, proxy) = Self::spawn(Command::new("sh").args(["-c", &script]).process_group(0))?;
        Ok((ours.into(), proxy))
    }

    fn spawn(shell: &mut Command) -> Result<(UnixStream, Self), ConnectError> {
        let local = |e: io::Error| ConnectError::Local(format!("start the proxy command: {e}"));
        let (ours, theirs) = platform::CURRENT.socket_pair().map_err(local)?;
        let errors = tempfile::tempfile().map_err(local)?;
        let child = shell
            .stdin(Stdio::from(OwnedFd::from(theirs.try_clone().map_err(local)?)))
            .stdout(Stdio::from(OwnedFd::from(theirs)))
            .stderr(errors.try_clone().map_err(local)?)
            .spawn()
            .map_err(local)?;
        Ok((ours, Self { child, errors }))
    }

    /// Replaces a failure to connect by the command's own last line, if it has printed one.
    pub(super) fn explain(&self, error: ConnectError) -> ConnectError {
        match self.last_error_line() {
            Some(message) if error.is_transient() => ConnectError::Proxy { message },
            _ => error,
        }
    }

    fn last_error_line(&self) -> Option<String> {
        let start = self.errors.metadata().ok()?.len().saturating_sub(TAIL_BYTES);
        let mut tail = vec![0; usize::try_from(TAIL_BYTES).ok()?];
        let length = self.errors.read_at(&mut tail, start).ok()?;
        let lines = tail.get(..length)?.rsplit(|byte| *byte == b'\n').map(sanitize::line);
        lines.map(|line| line.trim().trim_end_matches('.').to_owned()).find(|line| !line.is_empty())
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        // At a password prompt, ssh has to turn the terminal's echo back on. It may also have exited.
        let _ = kill_process(Pid::from_child(&self.child), Signal::TERM);
        for _ in 0..EXIT_WAIT_MS {
            if !matches!(self.child.try_wait(), Ok(None)) {
                return;
            }
            thread::sleep(Duration::from_millis(1));
        }
        drop(self.child.kill());
        drop(self.child.wait());
    }
}

/// The command that reaches `to` through an open `ControlMaster` connection to the jump host.
pub(super) fn through_master(jump_host: &Settings, to: &Settings) -> Option<String> {
    let socket =
        jump_host.control_path.as_ref().filter(|path| UnixStream::connect(path).is_ok())?;
    let socket = socket.to_str()?.replace('%', "%%");
    let target = format!("[{}]:{}", to.host.trim_matches(['[', ']']), to.port);
    // If the master is gone by then, ssh must not log in by itself.
    let no_login = "-oProxyCommand=false";
    shlex::try_join(["ssh", "-F/dev/null", no_login, "-S", &socket, "-W", &target, "master"]).ok()
}

/// `None` if the command has ended without sending a descriptor.
fn receive_socket(command: &UnixStream) -> Option<OwnedFd> {
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let mut control = RecvAncillaryBuffer::new(&mut space);
    recvmsg(command, &mut [IoSliceMut::new(&mut [0])], &mut control, RecvFlags::empty()).ok()?;
    let socket = control.drain().find_map(|message| match message {
        RecvAncillaryMessage::ScmRights(mut descriptors) => descriptors.next(),
        _ => None,
    })?;
    fcntl_setfd(&socket, FdFlags::CLOEXEC).ok()?;
    Some(socket)
}
