//! The process that keeps the namespaces of machines without root alive, and lets quorate connect
//! to the machines. It runs `quorate practice hold-network`.

use std::{
    env,
    fs::File,
    io::{BufRead, BufReader, Read},
    os::unix::net::UnixStream,
    path::{Path, PathBuf},
    process::Stdio,
};

use crate::{
    base::platform,
    runtime::practice::{
        command,
        error::{Error, PathContext},
        lab_dir::{LabDir, remove},
        process::{self, HOLDER_COMMAND, Process, Role},
    },
};

/// The Unix socket on which the holder hands out sockets of the machines' network.
pub(in crate::runtime::practice) fn socket(dir: &Path) -> PathBuf {
    dir.join("network.sock")
}

/// Quicker than [`find`], but always false if the socket's path is too long (unix(7)).
pub(in crate::runtime::practice) fn is_listening(dir: &Path) -> bool {
    UnixStream::connect(socket(dir)).is_ok()
}

/// `dir` is the canonical path of the machines' directory.
pub(in crate::runtime::practice) fn find(dir: &Path) -> Option<Process> {
    all(dir).into_iter().next()
}

fn all(dir: &Path) -> Vec<Process> {
    process::all(dir).into_iter().filter(|p| p.role == Role::Holder).collect()
}

/// Moves this thread, and the threads and processes that it starts later, into the machines'
/// network. Starts the holder if necessary.
pub(super) fn enter(lab_dir: &LabDir) -> Result<(), Error> {
    let pid = match find(lab_dir.dir()) {
        Some(holder) if socket(lab_dir.dir()).exists() => holder.pid.to_string(),
        _ => start(lab_dir)?.to_string(),
    };
    let path = Path::new("/proc").join(pid).join("ns/net");
    let namespace = File::open(&path).with_path(&path)?;
    platform::containers()
        .and_then(|linux| linux.enter_network_namespace(&namespace))
        .with_path(&path)
}

/// Returns the holder's process ID, once it listens.
fn start(lab_dir: &LabDir) -> Result<u32, Error> {
    // Machines that have outlived their holder have no network, and cannot be given the new one.
    process::kill_all(|| process::all(lab_dir.dir()))?;
    remove(&socket(lab_dir.dir()))?;
    let program = env::current_exe().with_path(Path::new("/proc/self/exe"))?;
    let mut command = command::command("setsid");
    command.args(["unshare", "--net"]).arg(program).args(["practice", HOLDER_COMMAND, "--dir"]);
    command.arg(lab_dir.dir()).current_dir("/").stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().map_err(|e| command::spawn_error("setsid", &command, &e))?;
    if child.stdout.take().and_then(|out| BufReader::new(out).lines().next()).is_some() {
        return Ok(child.id());
    }
    let mut message = String::new();
    drop(child.stderr.take().map(|mut stderr| stderr.read_to_string(&mut message)));
    let status = child.wait().with_path(lab_dir.dir())?;
    Err(command::exit_error(&command, status, &command::last_lines(&message, 3)))
}

/// Ends the holder. The kernel then removes the network, with its bridge.
pub(super) fn stop(lab_dir: &LabDir) -> Result<(), Error> {
    process::kill_all(|| all(lab_dir.dir()))?;
    remove(&socket(lab_dir.dir()))
}
