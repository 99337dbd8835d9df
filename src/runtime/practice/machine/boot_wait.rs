//! Waits for a machine to boot, for as long as it makes progress.

use std::{
    fs::File,
    io::{Read as _, Seek as _, SeekFrom},
    net::{Ipv4Addr, SocketAddr, TcpStream},
    thread,
    time::{Duration, Instant},
};

use super::Machine;
use crate::runtime::practice::{command, error::Error, process::Role};

/// The time allowed without a new line on the console. A whole boot usually takes two seconds.
const SILENCE_LIMIT: Duration = Duration::from_mins(1);
/// Ends the wait for a machine that reboots again and again.
const TOTAL_LIMIT: Duration = Duration::from_mins(15);
/// On a busy computer, sshd accepts a connection long before it answers.
const BANNER_TIMEOUT: Duration = Duration::from_secs(20);
const SSH_POLL_INTERVAL: Duration = Duration::from_millis(40);
/// Longer, because each check reads the list of all processes.
const PROCESS_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Tells a slow boot from a stuck one, by the size of the console's log.
#[derive(Default)]
struct StallDetector {
    console_size: u64,
    last_progress: Duration,
}

impl StallDetector {
    fn is_stalled(&mut self, waited: Duration, console_size: u64) -> bool {
        if console_size != self.console_size {
            *self = Self { console_size, last_progress: waited };
        }
        waited > TOTAL_LIMIT || waited > self.last_progress + SILENCE_LIMIT
    }
}

/// Waits until sshd answers. Fails early if the supervisor exits.
pub(super) fn wait_for_ssh(machine: &Machine) -> Result<(), Error> {
    let began = Instant::now();
    let mut last_check = began;
    let mut detector = StallDetector::default();
    while !has_ssh_banner(machine.address) {
        if last_check.elapsed() > PROCESS_POLL_INTERVAL {
            if !machine.processes().iter().any(|p| p.role == Role::Supervisor) {
                return Err(boot_error(machine, "stopped while booting"));
            }
            let console_size = machine.console().metadata().map_or(0, |log| log.len());
            if detector.is_stalled(began.elapsed(), console_size) {
                return Err(boot_error(machine, "does not answer on port 22"));
            }
            last_check = Instant::now();
        }
        thread::sleep(SSH_POLL_INTERVAL);
    }
    Ok(())
}

fn boot_error(machine: &Machine, problem: &'static str) -> Error {
    let mut text = Vec::new();
    if let Ok(mut log) = File::open(machine.console()) {
        let _ = log.seek(SeekFrom::End(-8192));
        let _ = log.take(8192).read_to_end(&mut text);
    }
    let tail = command::last_lines(&String::from_utf8_lossy(&text), 12);
    Error::Boot { machine: machine.name.clone(), problem, tail }
}

/// Whether an SSH server at `address` sends its identification string (RFC 4253, 4.2).
fn has_ssh_banner(address: Ipv4Addr) -> bool {
    let address = SocketAddr::from((address, 22));
    let Ok(mut stream) = TcpStream::connect_timeout(&address, Duration::from_secs(1)) else {
        return false;
    };
    let mut greeting = [0; 4];
    stream.set_read_timeout(Some(BANNER_TIMEOUT)).is_ok()
        && stream.read_exact(&mut greeting).is_ok()
        && &greeting == b"SSH-"
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The second at which the wait ends, if the console has the given size at each second.
    fn gives_up_after(console_size: impl Fn(u64) -> u64) -> u64 {
        let mut detector = StallDetector::default();
        (0..3600)
            .find(|at| detector.is_stalled(Duration::from_secs(*at), console_size(*at)))
            .unwrap()
    }

    #[test]
    fn a_boot_may_be_slow_but_not_silent_or_endless() {
        assert_eq!(gives_up_after(|_| 0), 61);
        assert_eq!(gives_up_after(|at| at.min(300) / 50), 361);
        assert_eq!(gives_up_after(|at| at), 901);
    }
}
