//! Compares the upload of a release to five practice machines with `scp`.
//!
//! Run `cargo bench --bench upload` as root. The two alternate for `ROUNDS` (9) rounds, each
//! copying to all machines in parallel. With `-- --assert`, it fails if the limit is exceeded.
#![expect(clippy::print_stdout, reason = "the results go to stdout")]

#[path = "terminal/table.rs"]
mod table;

use std::{
    env,
    error::Error,
    fs,
    path::{Path, PathBuf},
    process::Command,
    thread,
    time::{Duration, Instant},
};

use quorate::{
    cluster::{MemberName, Release},
    runtime::{
        practice::{self, Options, RunningLab},
        ssh::{
            Call, Cancel, Host, Upload, connect::HostSpec, keys::KeyCache, prompt::NoPrompter,
            ssh_host::SshHost,
        },
    },
};

use self::table::Row;

type Result<T> = std::result::Result<T, Box<dyn Error + Send + Sync>>;

/// As large as a release of etcd.
const BYTES: usize = 25_000_000;
const REMOTE_PATH: &str = "/var/cache/quorate/release.tar.gz";

fn main() -> std::result::Result<(), Box<dyn Error>> {
    let network = env::var("QUORATE_TEST_NETWORK").unwrap_or("50".to_owned());
    let options = Options {
        dir: format!("/var/lib/quorate-bench-{network}").into(),
        release: Some(Release::Bookworm),
        subnet: Some(format!("198.18.{network}.0").parse()?),
        ..Options::default()
    };
    let measured = practice::up(&options, &mut |_| ()).map_err(Into::into);
    let measured = measured.and_then(|up| measure(&options.dir, &up));
    practice::delete(&options)?;
    let [scp, upload] = measured.map_err(|error| error.to_string())?.map(|time| time.as_secs_f64());
    println!("25 MB to five machines at once: `scp` takes {scp:.2} s, quorate {upload:.2} s.\n");
    table::print([Row(
        "quorate's time, as a multiple of `scp`'s".to_owned(),
        upload / scp,
        1.3,
        "",
    )])
}

/// The medians of `scp` and of an upload. Each logs in first.
fn measure(dir: &Path, up: &RunningLab) -> Result<[Duration; 2]> {
    let file = dir.join("release.tar.gz");
    let mut random = 1_u64;
    let bytes = std::iter::repeat_with(|| {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        random.to_be_bytes()[0]
    });
    fs::write(&file, bytes.take(BYTES).collect::<Vec<_>>())?;
    let rounds: usize = env::var("ROUNDS").map_or(Ok(9), |n| n.parse())?;
    let mut took = [Vec::new(), Vec::new()];
    for _ in 0..rounds {
        for (took, send) in took.iter_mut().zip([scp, upload]) {
            let machines: Vec<_> = up.machines.iter().map(|machine| spec(dir, machine)).collect();
            let started_at = Instant::now();
            thread::scope(|scope| {
                let file = &file;
                let start = |spec| scope.spawn(move || send(spec, file));
                let threads: Vec<_> = machines.iter().map(start).collect();
                threads.into_iter().try_for_each(|t| t.join().map_err(|_| "a panic")?)
            })?;
            took.push(started_at.elapsed());
            for machine in &machines {
                verify_and_delete(machine)?;
            }
        }
    }
    Ok(took.map(|mut took| {
        took.sort_unstable();
        took.get(took.len() / 2).copied().unwrap_or_default()
    }))
}

fn spec(dir: &Path, (name, address): &(MemberName, std::net::Ipv4Addr)) -> HostSpec {
    HostSpec {
        name: name.clone(),
        host: address.to_string(),
        port: Some(22),
        user: Some("root".to_owned()),
        identity: Some(dir.join("id_ed25519")),
        known_hosts: Some(dir.join("known_hosts")),
        accept_new_host_keys: false,
        replaced: false,
        fallback_known_hosts: None,
        shared_known_hosts: None,
        ignores_ssh_config: true,
        jump: None,
        network: quorate::runtime::ssh::network::Network::Host,
    }
}

fn scp(spec: &HostSpec, file: &PathBuf) -> Result<()> {
    let known = spec.known_hosts.as_deref().unwrap_or(Path::new("none")).display().to_string();
    let status = Command::new("scp")
        .args(["-q", "-F", "none", "-o", "BatchMode=yes", "-o"])
        .arg(format!("UserKnownHostsFile={known}"))
        .arg("-i")
        .args(&spec.identity)
        .arg(file)
        .arg(format!("root@{}:/var/cache/", spec.host))
        .status()?;
    if status.success() { Ok(()) } else { Err(format!("scp ended with {status}").into()) }
}

fn connect(spec: &HostSpec) -> Result<SshHost> {
    Ok(SshHost::connect(spec, &KeyCache::default(), &NoPrompter, &Cancel::default())?)
}

fn upload(spec: &HostSpec, file: &PathBuf) -> Result<()> {
    let upload =
        Upload { from: file, bytes: BYTES as u64, to: REMOTE_PATH, stop: &Cancel::default() };
    Ok(connect(spec)?.upload(&upload, &mut |_| ())?)
}

/// Checks that exactly one complete file has arrived, and deletes it.
fn verify_and_delete(spec: &HostSpec) -> Result<()> {
    let text = format!(
        "set -- /var/cache/release.tar.gz {REMOTE_PATH}; [ -e \"$1\" ] || shift; wc -c <\"$1\"; rm \"$1\""
    );
    let call = Call { script: text.as_bytes(), as_root: true, timeout: Duration::from_secs(20) };
    let answers = connect(spec)?.run(&[call], &mut |_, _, _| ())?;
    let arrived = answers.iter().any(|answer| answer.stdout.trim() == BYTES.to_string());
    if arrived { Ok(()) } else { Err(format!("nothing arrived on {}", spec.name).into()) }
}
