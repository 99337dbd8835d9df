//! A cluster of three practice machines to fill with data, and how to time commands on it.

#[path = "../../tests/shared/isolation.rs"]
mod isolation;

use std::{
    env,
    error::Error,
    fs,
    net::Ipv4Addr,
    ops::RangeInclusive,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Instant,
};

use quorate::runtime::practice::{self, Options};

pub(crate) type Result<T> = std::result::Result<T, Box<dyn Error>>;

pub(crate) struct Lab<'a> {
    pub(crate) dir: &'a Path,
    pub(crate) addresses: Vec<Ipv4Addr>,
}

/// Sets up the cluster, and deletes the machines after `measure`.
pub(crate) fn with_cluster<T>(measure: impl FnOnce(&Lab<'_>) -> Result<T>) -> Result<T> {
    let network = env::var("QUORATE_TEST_NETWORK").unwrap_or("50".to_owned());
    let options = Options {
        dir: format!("/var/lib/quorate-bench-{network}").into(),
        subnet: Some(format!("198.18.{network}.0").parse()?),
        machines: Some(3),
        ..Options::default()
    };
    let result = practice::up(&options, &mut |_| ()).map_err(Into::into).and_then(|up| {
        let addresses = up.machines.iter().map(|(_, address)| *address).collect();
        let lab = Lab { dir: &options.dir, addresses };
        lab.quorate(&["up", "--yes"])?;
        measure(&lab)
    });
    practice::delete(&options)?;
    result
}

impl Lab<'_> {
    /// Returns the peak resident memory in MB. `QUORATE` overrides the binary.
    pub(crate) fn quorate(&self, args: &[&str]) -> Result<f64> {
        let report = self.dir.join("peak-kib");
        let mut time = isolation::command("time", self.dir.join("state"));
        let program = env::var_os("QUORATE").map_or_else(isolation::program, PathBuf::from);
        time.args(["-f", "%M", "-o"]).arg(&report).arg(program);
        time.args(args).arg(self.dir).arg("--plain");
        run(&mut time)?;
        Ok(fs::read_to_string(report)?.trim().parse::<f64>()? * 1024.0 / 1e6)
    }

    pub(crate) fn ssh(&self, address: Ipv4Addr, script: &str) -> Command {
        let known_hosts = format!("UserKnownHostsFile={}", self.dir.join("known_hosts").display());
        let mut command = Command::new("ssh");
        command.args(["-q", "-F", "none", "-o", "BatchMode=yes", "-o", &known_hosts, "-i"]);
        command.arg(self.dir.join("id_ed25519")).arg(format!("root@{address}")).arg(script);
        command
    }

    /// Writes one megabyte of random data for each number.
    pub(crate) fn fill(&self, numbers: RangeInclusive<u32>) -> Result<()> {
        let (first, last) = numbers.into_inner();
        let script = format!(
            "for n in $(seq {first} {last}); do\n\
             head -c 1000000 /dev/urandom | etcdctl --command-timeout 1m put key-$n || exit 1\n\
             done"
        );
        run(&mut self.ssh(self.addresses[0], &script))
    }
}

pub(crate) fn rounds() -> Result<usize> {
    Ok(env::var("ROUNDS").map_or(Ok(7), |n| n.parse())?)
}

pub(crate) fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<_> = values.collect();
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or(f64::NAN)
}

/// Times `work` in seconds. What ran before must not still be writing to the disk.
pub(crate) fn timed(work: impl FnOnce() -> Result<()>) -> Result<f64> {
    run(&mut Command::new("sync"))?;
    let started_at = Instant::now();
    work()?;
    Ok(started_at.elapsed().as_secs_f64())
}

/// Shows the command's output only if it fails.
pub(crate) fn run(command: &mut Command) -> Result<()> {
    let output = command.stdin(Stdio::null()).output()?;
    if output.status.success() {
        return Ok(());
    }
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    Err(format!("{command:?} ended with {}: {text}", output.status).into())
}
