//! Fake hosts, and helpers for running the engine against them.

use std::{
    collections::BTreeMap,
    net::SocketAddr,
    sync::{Arc, Mutex},
    time::Duration,
};

use crate::{
    cluster::{Member, MemberName, file::tests::lab},
    logic::{
        machine_kind::MachineKind,
        record::{Event, Intent, RunOutcome, StepOutcome},
        run_view::{RunView, node::NodeState},
        script::Step,
        steps::{NodeContext, NodeInputs, setup_tasks},
        survey::Facts,
        training::manual::{self, Assistance, ShellUser},
    },
    runtime::{
        engine::*,
        ssh::{
            ByteStream, Call, Host, HostError, ScriptOutput, Stream,
            connect::{AuthMethod, RootAccess},
        },
    },
};

const SURVEY: &str = "survey 1\nclock NOW.000\nos debian 12 bookworm\nlists there\n\
                      offer etcd-server 3.4.23-4\nunit ActiveState=inactive\nsurvey ends\n";

/// Overrides the exit status of any script but the survey. `None` keeps the default behavior.
pub(crate) type Behavior =
    Arc<dyn Fn(&MemberName, &str) -> Option<Result<i32, HostError>> + Send + Sync>;

/// Records the scripts it runs. A probe passes once its task's change has run.
pub(crate) struct FakeHost {
    node: MemberName,
    behavior: Behavior,
    world: Arc<FakeCluster>,
}

#[derive(Default)]
pub(crate) struct FakeCluster {
    pub(crate) executed: Mutex<Vec<(MemberName, String)>>,
    pub(crate) logins: Mutex<BTreeMap<MemberName, usize>>,
    pub(crate) changes: BTreeMap<String, String>,
}

impl FakeCluster {
    /// Maps each task's probe to its change script.
    pub(crate) fn new(config: &RunConfig) -> Self {
        let assumed = Facts::assumed(crate::cluster::Release::Bookworm);
        let mut changes = BTreeMap::new();
        for member in &config.cluster.members {
            let files = config.vault.files_for(&member.name).unwrap();
            let node = NodeContext {
                cluster: &config.cluster,
                member,
                files,
                facts: &assumed,
                inputs: &NodeInputs::default(),
            };
            for step in config.steps() {
                let by_hand = manual::tasks(*step, &node, Assistance::None, ShellUser::ROOT);
                for task in [setup_tasks(*step, &node), by_hand].concat() {
                    let change = config.vault.fill_placeholder(&task.change);
                    let change = String::from_utf8(change.reveal().to_vec()).unwrap();
                    changes.insert(task.probe.text, change);
                }
            }
        }
        Self { changes, ..Self::default() }
    }

    pub(crate) fn applied_changes(&self) -> Vec<(MemberName, String)> {
        let is_change = |script: &String| self.changes.values().any(|change| change == script);
        let ran = self.executed.lock().unwrap();
        ran.iter().filter(|(_, script)| is_change(script)).cloned().collect()
    }
}

impl Host for FakeHost {
    fn run(
        &mut self,
        calls: &[Call<'_>],
        sink: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<ScriptOutput>, HostError> {
        let mut answers = Vec::new();
        for (index, call) in calls.iter().enumerate() {
            let script = String::from_utf8(call.script.to_vec()).unwrap();
            let mut stdout = String::new();
            let status = if script.contains("survey ends") {
                stdout = SURVEY.replace("NOW", &now().to_string());
                stdout.lines().for_each(|line| sink(index, Stream::Out, line));
                0
            } else if let Some(answer) = (self.behavior)(&self.node, &script) {
                answer?
            } else if let Some(change) = self.world.changes.get(&script) {
                let ran = self.world.executed.lock().unwrap();
                i32::from(!ran.contains(&(self.node.clone(), change.clone())))
            } else {
                0
            };

            if status == 0 {
                self.world.executed.lock().unwrap().push((self.node.clone(), script));
            }
            let stderr = String::new();
            let took = Duration::ZERO;
            answers.push(ScriptOutput { status, stdout, stderr, duration: took });
        }
        Ok(answers)
    }

    fn dial(&mut self, to: SocketAddr, _: Duration) -> Result<Box<dyn ByteStream + '_>, HostError> {
        Err(HostError::Unreachable { to, reason: "pretended".to_owned() })
    }
}

pub(crate) struct FakeConnector(pub(crate) Behavior, pub(crate) Arc<FakeCluster>);

impl Connector for FakeConnector {
    fn connect(&self, member: &Member, _: &Cancel) -> Result<Connection, Box<ConnectFailure>> {
        *self.1.logins.lock().unwrap().entry(member.name.clone()).or_default() += 1;
        let node = member.name.clone();
        let host = FakeHost { node, behavior: Arc::clone(&self.0), world: Arc::clone(&self.1) };
        let user = "root".to_owned();
        let root = RootAccess::Login;
        Ok(Connection { host: Box::new(host), user, auth_method: AuthMethod::NotRequired, root })
    }
}

pub(crate) fn now() -> i64 {
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    i64::try_from(since.unwrap().as_secs()).unwrap()
}

/// Configures `up` for the five-member test cluster, with new certificates in `dir`.
pub(crate) fn config(dir: &std::path::Path) -> RunConfig {
    let mut cluster = lab();
    for (path, name) in [
        (&mut cluster.tls.ca, "ca.pem"),
        (&mut cluster.tls.cert, "kubernetes.pem"),
        (&mut cluster.tls.key, "kubernetes-key.pem"),
    ] {
        *path = dir.join(name);
    }

    let now = now();
    let set = crate::pki::issue_for(&cluster, crate::pki::Pairs::Shared, now, 30).unwrap();
    set.write_set(dir).unwrap();

    RunConfig {
        vault: Arc::new(Vault::open(&cluster).unwrap()),
        argument: cluster.name.to_string(),
        cluster: Arc::new(cluster),
        intent: Intent::Up,
        policy: Policy::new(MachineKind::Live),
        lab: None,
        approved: true,
        keep_open: false,
        request: Arc::default(),
        lock: None,
        backups: None,
        status: None,
        reviewed: None,
        nonce: "1".to_owned(),
        expiry_warning_days: 1,
        started_at: String::new(),
        started_unix: now,
    }
}

/// Runs the engine to the end. `react` receives each event, and may send commands.
pub(crate) fn run(
    config: RunConfig,
    world: &Arc<FakeCluster>,
    behavior: Behavior,
    mut react: impl FnMut(&Event, &Sender<RunCommand>),
) -> (RunView, RunOutcome) {
    let run = start(config, Arc::new(FakeConnector(behavior, Arc::clone(world)))).unwrap();
    let mut state = RunView::default();
    for record in &run.events {
        assert_ne!(record.event, Event::Unknown);
        state.apply(&record);
        react(&record.event, &run.commands);
        if let Event::RunEnded { ended, .. } = record.event {
            run.join();
            return (state, ended);
        }
    }
    panic!("the run ended without a final event");
}

pub(crate) fn no_faults() -> Behavior {
    Arc::new(|_, _| None)
}

/// icc-etcd-2 loses its connection while it installs etcd, once.
pub(crate) fn disconnect_once() -> Behavior {
    let disconnected = Mutex::new(false);
    Arc::new(move |node, script| {
        let is_target = node.as_str() == "icc-etcd-2" && script.contains("apt-get install");
        let first = is_target && !std::mem::replace(&mut *disconnected.lock().unwrap(), true);
        first.then(|| Err(HostError::Lost { reason: "reset by peer".to_owned() }))
    })
}

/// Makes apt fail on icc-etcd-4 while `broken` is true.
pub(crate) fn apt_fails_while(broken: &Arc<Mutex<bool>>) -> Behavior {
    let broken = Arc::clone(broken);
    Arc::new(move |node, script| {
        let is_target = node.as_str() == "icc-etcd-4" && script.contains("apt-get install");
        (is_target && *broken.lock().unwrap()).then_some(Ok(100))
    })
}

pub(crate) fn outcomes(node: &NodeState) -> Vec<(Step, StepOutcome)> {
    node.ended.iter().map(|(step, outcome, _)| (*step, *outcome)).collect()
}
