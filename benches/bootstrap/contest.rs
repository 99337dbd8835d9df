//! Times each method of setting up a cluster, and verifies its result.

#[path = "../../tests/shared/isolation.rs"]
mod isolation;

use std::{
    env, fs,
    io::Read,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use super::{
    Result, figures,
    lab::{Lab, Past, bench_script, run_checked},
};

/// A method of setting up a cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Method {
    Quorate,
    /// The older build that `QUORATE_BASELINE` names.
    Baseline,
    ByHand,
    Ansible,
}

impl Method {
    pub(super) const UP: &str = "up";
    pub(super) const AGAIN: &str = "up again";
    pub(super) const BASELINE: &str = "baseline";
    pub(super) const BY_HAND: &str = "by hand";
    pub(super) const ANSIBLE: &str = "ansible";
}

/// A timed run.
pub(super) struct Measurement {
    pub(super) name: &'static str,
    pub(super) past: Past,
    pub(super) elapsed: Duration,
    pub(super) first_output: Duration,
    /// Step durations from the run log. Only quorate has them.
    pub(super) steps: Vec<(String, Duration)>,
}

/// The machines and files that all methods share.
pub(super) struct Contest<'a> {
    lab: &'a Lab,
    quorate: PathBuf,
    baseline: Option<PathBuf>,
    venv: PathBuf,
    /// The directory for the inventory, run logs and sockets.
    work_dir: PathBuf,
}

impl<'a> Contest<'a> {
    pub(super) fn new(lab: &'a Lab) -> Result<Self> {
        let place = Path::new(env!("CARGO_TARGET_TMPDIR")).join("bootstrap");
        let venv = place.join("venv");
        fs::create_dir_all(&place)?;
        lab.install_python()?;
        if !venv.join("bin/ansible-playbook").exists() {
            run_checked(Command::new("python3").args(["-m", "venv"]).arg(&venv))?;
            let mut pip = Command::new(venv.join("bin/pip"));
            run_checked(pip.args(["install", "-q", "ansible-core"]))?;
        }
        let line = |(name, ip): &(String, String)| format!("{name} ansible_host={ip}\n");
        let members: String = lab.members.iter().map(line).collect();
        let dir = lab.dir().display();
        fs::write(
            place.join("inventory"),
            format!(
                "[members]\n{members}[members:vars]\ndir={dir}\nansible_user=root\n\
                 ansible_python_interpreter=/usr/bin/python3\n\
                 ansible_ssh_private_key_file={dir}/id_ed25519\n\
                 ansible_ssh_common_args=-F none -o UserKnownHostsFile={dir}/known_hosts\n"
            ),
        )?;
        let quorate = env::var_os("QUORATE").map_or_else(isolation::program, PathBuf::from);
        let baseline = env::var_os("QUORATE_BASELINE").map(PathBuf::from);
        Ok(Self { lab, quorate, baseline, venv, work_dir: place })
    }

    pub(super) fn has_baseline(&self) -> bool {
        self.baseline.is_some()
    }

    /// Resets the machines, sets up a cluster, and verifies it.
    pub(super) fn measure(&self, method: Method, past: Past) -> Result<Vec<Measurement>> {
        self.reset(past)?;
        let measurements = match method {
            Method::Quorate => {
                let up = |name| self.up(&self.quorate, name, past);
                vec![up(Method::UP)?, up(Method::AGAIN)?]
            }
            Method::Baseline => {
                let program = self.baseline.as_ref().ok_or("there is no baseline")?;
                vec![self.up(program, Method::BASELINE, past)?]
            }
            Method::ByHand => {
                let mut script = bench_script("by_hand.sh");
                script.arg(self.lab.dir());
                script.args(self.lab.members.iter().map(|(name, ip)| format!("{name}={ip}")));
                vec![timed(Method::BY_HAND, past, &mut script)?]
            }
            Method::Ansible => vec![timed(Method::ANSIBLE, past, &mut self.ansible())?],
        };
        self.check()?;
        Ok(measurements)
    }

    /// Without its lock file, the folder knows no cluster either.
    fn reset(&self, past: Past) -> Result<()> {
        let lock = self.lab.dir().join("cluster.lock");
        if lock.exists() {
            fs::remove_file(lock)?;
        }
        self.lab.reset(past)
    }

    fn quorate(&self, verb: &[&str]) -> Command {
        self.command(&self.quorate, verb)
    }

    fn command(&self, program: &Path, verb: &[&str]) -> Command {
        let mut command = isolation::command(program, self.work_dir.join("state"));
        command.args(verb).arg(self.lab.cluster());
        command
    }

    fn up(&self, program: &Path, name: &'static str, past: Past) -> Result<Measurement> {
        let logs = self.work_dir.join("state/runs");
        if logs.exists() {
            fs::remove_dir_all(&logs)?;
        }
        let finish = timed(name, past, &mut self.command(program, &["up", "--yes", "--plain"]))?;
        if name == Method::BASELINE {
            return Ok(finish);
        }

        // The directory also contains the run's lock file.
        let is_log = |path: &PathBuf| path.extension().is_some_and(|kind| kind == "ndjson");
        let mut files = fs::read_dir(logs.join("practice"))?.flatten().map(|entry| entry.path());
        let log = files.find(is_log).ok_or("there is no run log")?;
        Ok(Measurement { steps: figures::steps(&log)?, ..finish })
    }

    fn ansible(&self) -> Command {
        let mut command = Command::new(self.venv.join("bin/ansible-playbook"));
        command.arg("-i").arg(self.work_dir.join("inventory"));
        command.arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("benches/playbook.yml"));
        command.envs([("ANSIBLE_PIPELINING", "1"), ("ANSIBLE_FORKS", "10")]);
        // Connections are shared within a run, and gone before the next.
        command.env("ANSIBLE_SSH_ARGS", "-o ControlMaster=auto -o ControlPersist=10s");
        command.env("ANSIBLE_SSH_CONTROL_PATH_DIR", format!("/tmp/qb-{:x}", nanos()));
        command
    }

    /// Checks that the cluster is healthy, and identical to one that `up` creates.
    fn check(&self) -> Result<()> {
        let output = self.quorate(&["check", "--json"]).stdin(Stdio::null()).output()?;
        let stdout = String::from_utf8_lossy(&output.stdout);
        let differs = stdout.lines().find(|line| line.contains(r#""kind":"differs""#));
        // Exit code 4 means healthy with a warning, such as a slow disk.
        match (output.status.code(), differs) {
            (Some(0 | 4), None) => Ok(()),
            (status, differs) => Err(format!("no good cluster: {status:?} {differs:?}").into()),
        }
    }

    /// Measures the peak memory of `up` in KiB, in a separate run. The kernel's high-water mark
    /// disappears with the process, so it is polled.
    pub(super) fn peak_memory(&self) -> Result<(u64, Duration)> {
        self.reset(Past::New)?;
        let started_at = Instant::now();
        let mut up = self.quorate(&["up", "--yes", "--plain"]);
        let mut child = up.stdin(Stdio::null()).stdout(Stdio::null()).spawn()?;
        let status = format!("/proc/{}/status", child.id());
        let mut peak = 0;
        let ended = loop {
            if let Some(ended) = child.try_wait()? {
                break ended;
            }
            let now = fs::read_to_string(&status).unwrap_or_default();
            let mark = now.lines().find_map(|line| line.strip_prefix("VmHWM:"));
            let kib = mark.and_then(|mark| mark.split_whitespace().next()?.parse().ok());
            peak = kib.unwrap_or(0).max(peak);
            thread::sleep(Duration::from_millis(5));
        };
        if !ended.success() {
            return Err(format!("{up:?} ended with {ended}").into());
        }
        Ok((peak, started_at.elapsed()))
    }
}

/// Times a command, which must succeed.
fn timed(name: &'static str, past: Past, command: &mut Command) -> Result<Measurement> {
    let started_at = Instant::now();
    command.stdin(Stdio::null()).stdout(Stdio::piped());
    let mut child = command.spawn()?;
    let mut out = child.stdout.take().ok_or("no output")?;
    let mut output = vec![0];
    let n = out.read(&mut output)?;
    let first_output = started_at.elapsed();
    output.truncate(n);
    out.read_to_end(&mut output)?;
    let status = child.wait()?;
    let took = started_at.elapsed();
    if !status.success() {
        let output = String::from_utf8_lossy(&output);
        return Err(format!("{command:?} ended with {status}: {output}").into());
    }
    Ok(Measurement { name, past, elapsed: took, first_output, steps: Vec::new() })
}

fn nanos() -> u128 {
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    since.unwrap_or_default().as_nanos()
}
