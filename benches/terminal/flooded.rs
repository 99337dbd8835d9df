//! The screen of a five-node run in which one node prints a million lines. The benchmark starts
//! itself as this subprocess. The engine and event loop are real, and the nodes are fake.

use std::{
    env,
    fmt::Write as _,
    fs,
    net::SocketAddr,
    path::{Path, PathBuf},
    sync::{Arc, mpsc::channel},
    thread,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use quorate::{
    cluster::{Cluster, Member},
    logic::{machine_kind::MachineKind, record::Intent},
    runtime::{
        engine::{self, ConnectFailure, Connection, Connector, Policy, RunConfig, vault::Vault},
        ssh::{
            ByteStream, Call, Cancel, Host, HostError, ScriptOutput, Stream,
            connect::{AuthMethod, RootAccess},
        },
    },
    ui::{
        screen::{Context, Model},
        terminal,
    },
};

use super::Result;

/// The environment variable with the cluster file. If it is set, this process is the subprocess.
pub(super) const CLUSTER_VAR: &str = "QUORATE_BENCH_CLUSTER";
/// The environment variable with the file that receives the number of lines printed so far.
pub(super) const COUNT_FILE_VAR: &str = "QUORATE_BENCH_SAID";
/// The minimum size of the flood: 70 MB at 70 bytes per line.
pub(super) const LINES: u64 = 1_000_000;

pub(super) fn cluster_file() -> String {
    let mut text = "version = 1\nname = \"flooded\"\ntoken = \"flooded\"\n[tls]\nca = \"ca.pem\"\n\
                    cert = \"kubernetes.pem\"\nkey = \"kubernetes-key.pem\"\n"
        .to_owned();
    for n in 1..=5 {
        let _ = write!(text, "[[members]]\nname = \"n{n}\"\naddress = \"192.0.2.{n}\"\n");
    }
    text
}

pub(super) fn screen(cluster: &Path) -> Result<()> {
    let dir = cluster.parent().unwrap_or(Path::new("/"));
    let cluster = Cluster::parse(&fs::read_to_string(cluster)?, dir, None)?;
    let config = RunConfig {
        vault: Arc::new(Vault::open(&cluster)?),
        argument: cluster.name.to_string(),
        cluster: Arc::new(cluster),
        intent: Intent::Up,
        policy: Policy::new(MachineKind::Practice),
        lab: None,
        approved: true,
        request: Arc::default(),
        lock: None,
        backups: None,
        status: None,
        reviewed: None,
        keep_open: false,
        nonce: "flood".to_owned(),
        expiry_warning_days: 30,
        started_at: "2026-01-01T00:00:00Z".to_owned(),
        started_unix: i64::try_from(now().as_secs())?,
    };
    let said = env::var_os(COUNT_FILE_VAR).map_or_default(PathBuf::from);
    let run = engine::start(config, Arc::new(FakeConnector { count_file: said }))?;
    let (_prompter, questions) = terminal::prompter();
    let (events, arriving) = channel();
    let orders = run.commands.clone();
    thread::spawn(move || {
        // Sending fails once the screen has closed.
        run.events.iter().map(|record| events.send(record).is_ok()).take_while(|sent| *sent).count()
    });
    let backend =
        terminal::RunBackend { events: arriving, commands: orders, questions, services: None };
    let model = Model::from(Context {
        appearance: terminal::detect_appearance(|name| env::var(name).ok()),
        ..Context::default()
    });
    terminal::run_screen(&mut terminal::Session::default(), model, backend)?;
    Ok(())
}

fn now() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

struct FakeConnector {
    count_file: PathBuf,
}

impl Connector for FakeConnector {
    fn connect(
        &self,
        member: &Member,
        _: &Cancel,
    ) -> std::result::Result<Connection, Box<ConnectFailure>> {
        let floods = (member.name.as_str() == "n1").then(|| self.count_file.clone());
        let (user, root) = ("root".into(), RootAccess::Login);
        Ok(Connection {
            host: Box::new(FakeHost { count_file: floods }),
            user,
            auth_method: AuthMethod::NotRequired,
            root,
        })
    }
}

/// A fake host whose probes fail until the change has run. One host floods during Install.
struct FakeHost {
    count_file: Option<PathBuf>,
}

impl Host for FakeHost {
    fn run(
        &mut self,
        calls: &[Call<'_>],
        sink: &mut dyn FnMut(usize, Stream, &str),
    ) -> std::result::Result<Vec<ScriptOutput>, HostError> {
        let text = |call: &Call<'_>| String::from_utf8_lossy(call.script).into_owned();
        let answer = |status, stdout| ScriptOutput {
            status,
            stdout,
            stderr: String::new(),
            duration: Duration::from_millis(1),
        };
        // The survey is batched with the script that locks the node.
        if let Some(at) = calls.iter().position(|call| text(call).contains("survey ends")) {
            let clock = now().as_secs();
            let survey = format!(
                "survey 1\nclock {clock}.0\nos debian 12 bookworm\nlists there\n\
                 offer etcd-server 3.4.23-4\nunit ActiveState=inactive\nsurvey ends\n"
            );
            survey.lines().for_each(|line| sink(at, Stream::Out, line));
            let stdout_of = |nth| if nth == at { survey.clone() } else { String::new() };
            return Ok((0..calls.len()).map(|nth| answer(0, stdout_of(nth))).collect());
        }
        let first = calls.first().map_or_default(text);
        // A change is batched with its probe.
        let changes = calls.len() == 2;
        if let Some(said) =
            self.count_file.as_ref().filter(|_| changes && first.contains("apt-get"))
        {
            for n in 0_u64.. {
                sink(
                    0,
                    Stream::Out,
                    &format!("{n:>9} Unpacking etcd-server (3.4.23-4+b4) over a line that is long"),
                );
                if n % 10_000 == 0 && fs::write(said, n.to_string()).is_err() {
                    break;
                }
            }
        }
        Ok(calls.iter().map(|_| answer(i32::from(!changes), String::new())).collect())
    }

    fn dial(
        &mut self,
        to: SocketAddr,
        _: Duration,
    ) -> std::result::Result<Box<dyn ByteStream + '_>, HostError> {
        Err(HostError::Unreachable { to, reason: "pretended".to_owned() })
    }
}
