//! Compares `quorate backup` with `etcdctl snapshot save` piped over `ssh`, and measures quorate's memory.
//!
//! Run `cargo bench --bench backup` as root; it needs GNU time, and 15 times the database in disk space.
//! At each of `SIZES_MB` (300; a list with commas), the two take turns for `ROUNDS` (7) rounds.
//! With `-- --assert`, it fails if a limit is exceeded.
#![expect(clippy::print_stdout, reason = "the results go to stdout")]

#[path = "terminal/table.rs"]
mod table;

use std::{
    env,
    error::Error,
    fs,
    net::Ipv4Addr,
    path::Path,
    process::{Command, Stdio},
    time::Instant,
};

use quorate::practice::{self, Options};

use self::table::Row;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// etcdctl cannot write to its standard output.
const SAVE_BY_HAND: &str = "f=/var/tmp/copy.db; \
    etcdctl --command-timeout 1h snapshot save $f >&2 && cat $f && rm $f";

fn main() -> Result<()> {
    let network = env::var("QUORATE_TEST_NETWORK").unwrap_or("50".to_owned());
    let options = Options {
        dir: format!("/var/lib/quorate-bench-{network}").into(),
        subnet: Some(format!("198.18.{network}.0").parse()?),
        machines: Some(3),
        ..Options::default()
    };
    let rows = practice::up(&options, &mut |_| ()).map_err(Into::into).and_then(|up| {
        let (_, address) = up.machines.first().ok_or("no machine")?;
        measure(&Lab { dir: &options.dir, address: *address })
    });
    practice::delete(&options)?;
    table::print(rows?)
}

fn measure(lab: &Lab<'_>) -> Result<Vec<Row>> {
    let rounds: usize = env::var("ROUNDS").map_or(Ok(7), |n| n.parse())?;
    let copy = lab.dir.join("copy.db");
    lab.quorate(&["up", "--yes"])?;
    let (mut rows, mut filled_mb) = (Vec::new(), 0);
    for size_mb in env::var("SIZES_MB").unwrap_or("300".to_owned()).split(',') {
        let size_mb: u32 = size_mb.parse()?;
        lab.run_on_node(&format!(
            "for n in $(seq {} {size_mb}); do\n\
             head -c 1000000 /dev/urandom | etcdctl --command-timeout 1m put key-$n || exit 1\n\
             done",
            filled_mb + 1
        ))?;
        filled_mb = size_mb;
        let (mut times, mut backup_mb) = (Vec::new(), 0.0_f64);
        for _ in 0..rounds {
            let file = fs::File::create(&copy)?;
            let by_hand = timed(|| run(lab.ssh(SAVE_BY_HAND).stdout(file)))?;
            let backup =
                timed(|| lab.quorate(&["backup"]).map(|mb| backup_mb = backup_mb.max(mb)))?;
            println!("{size_mb} MB: etcdctl over ssh takes {by_hand:.2} s, quorate {backup:.2} s.");
            times.push((by_hand, backup));
            fs::remove_dir_all(lab.dir.join("backups"))?;
        }
        let restore_mb =
            lab.quorate(&["restore", &copy.to_string_lossy(), "--confirm", "practice"])?;
        rows.extend([
            Row(
                format!("{size_mb} MB: time of `backup`, as a multiple"),
                median(times.iter().map(|(by_hand, backup)| backup / by_hand)),
                1.0,
                "",
            ),
            Row(format!("{size_mb} MB: memory of `backup`"), backup_mb, 50.0, "MB"),
            Row(format!("{size_mb} MB: memory of `restore`"), restore_mb, 50.0, "MB"),
        ]);
    }
    Ok(rows)
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<_> = values.collect();
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or(f64::NAN)
}

/// Times `work` in seconds. What ran before must not still be writing to the disk.
fn timed(work: impl FnOnce() -> Result<()>) -> Result<f64> {
    run(&mut Command::new("sync"))?;
    let started_at = Instant::now();
    work()?;
    Ok(started_at.elapsed().as_secs_f64())
}

struct Lab<'a> {
    dir: &'a Path,
    /// The machine on which etcdctl runs.
    address: Ipv4Addr,
}

impl Lab<'_> {
    /// Returns the peak resident memory in MB.
    fn quorate(&self, args: &[&str]) -> Result<f64> {
        let report = self.dir.join("peak-kib");
        let mut time = Command::new("time");
        time.args(["-f", "%M", "-o"]).arg(&report).arg(env!("CARGO_BIN_EXE_quorate"));
        time.args(args).arg(self.dir).arg("--plain").env("QUORATE_STATE", self.dir.join("state"));
        run(&mut time)?;
        Ok(fs::read_to_string(report)?.trim().parse::<f64>()? * 1024.0 / 1e6)
    }

    fn ssh(&self, script: &str) -> Command {
        let known_hosts = format!("UserKnownHostsFile={}", self.dir.join("known_hosts").display());
        let mut command = Command::new("ssh");
        command.args(["-q", "-F", "none", "-o", "BatchMode=yes", "-o", &known_hosts, "-i"]);
        command.arg(self.dir.join("id_ed25519")).arg(format!("root@{}", self.address)).arg(script);
        command
    }

    fn run_on_node(&self, script: &str) -> Result<()> {
        run(&mut self.ssh(script))
    }
}

/// Shows the command's output only if it fails.
fn run(command: &mut Command) -> Result<()> {
    let output = command.stdin(Stdio::null()).output()?;
    if output.status.success() {
        return Ok(());
    }
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    Err(format!("{command:?} ended with {}: {text}", output.status).into())
}
