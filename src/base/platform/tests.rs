//! On Linux, each test covers both platforms.

use std::{io::Write, os::fd::AsFd};

use rustix::{
    fs::{Mode, OFlags, open},
    io::{FdFlags, fcntl_getfd},
    termios::{OptionalActions, tcgetattr, tcsetattr},
};

use super::*;

const PLATFORMS: [&dyn Platform; 2] = [CURRENT, &Posix];

#[test]
fn child_processes_inherit_no_tcp_socket() {
    for platform in PLATFORMS {
        let socket = platform.tcp_socket(AddressFamily::INET).unwrap();
        assert!(fcntl_getfd(socket).unwrap().contains(FdFlags::CLOEXEC));
    }
}

#[test]
fn a_socket_pair_buffers_several_ssh_packets_and_survives_a_closed_peer() {
    for platform in PLATFORMS {
        let (mut near, far) = platform.socket_pair().unwrap();
        near.set_nonblocking(true).unwrap();
        near.write_all(&vec![0; 4 * 32 * 1024]).unwrap();
        far.shutdown(std::net::Shutdown::Both).unwrap();
        let sent = rustix::io::write(&near, b"x");
        assert_eq!(sent, Err(rustix::io::Errno::PIPE));
    }
}

#[test]
fn a_key_a_stop_and_a_hang_up_are_told_apart() {
    for platform in PLATFORMS {
        let size = portable_pty::PtySize::default();
        let pty = portable_pty::native_pty_system().openpty(size).unwrap();
        let flags = OFlags::RDWR | OFlags::NOCTTY | OFlags::CLOEXEC;
        let terminal = open(pty.master.tty_name().unwrap(), flags, Mode::empty()).unwrap();
        let mut modes = tcgetattr(&terminal).unwrap();
        modes.make_raw();
        tcsetattr(&terminal, OptionalActions::Now, &modes).unwrap();
        let wait = |stop: &io::PipeReader| {
            platform.wait_for_input(terminal.as_fd(), stop.as_fd()).unwrap()
        };

        let (closed, _) = io::pipe().unwrap();
        assert_eq!(wait(&closed), Wakeup::Stop);

        let (stop, _open) = io::pipe().unwrap();
        let mut keyboard = pty.master.take_writer().unwrap();
        keyboard.write_all(b"q").unwrap();
        assert_eq!(wait(&stop), Wakeup::Input);

        drop((keyboard, pty));
        // Dropping the writer types a last line, which arrives before the hang-up.
        while wait(&stop) == Wakeup::Input {
            if !rustix::io::read(&terminal, &mut [0; 8]).is_ok_and(|bytes| bytes > 0) {
                break;
            }
        }
        assert_eq!(wait(&stop), Wakeup::HangUp);
    }
}
