//! Hosts that only pretend, and a run on them: for tests of the engine's own logic.

use std::{
    collections::BTreeMap,
    net::SocketAddr,
    sync::{Arc, Mutex},
    time::Duration,
};

use crate::{
    cluster::{Member, MemberName, file::tests::lab},
    engine::*,
    event::{Ended, RunEvent, RunState, Step, StepOutcome, state::NodeState},
    ssh::{Answer, Call, Host, HostError, Stream, Wire, connect::With},
    steps::{Facts, NodeContext, tasks},
};

const SURVEY: &str = "survey 1\nclock NOW.000\nos debian 12 bookworm\nlists there\n\
                      offer etcd-server 3.4.23-4\nunit ActiveState=inactive\nsurvey ends\n";

/// What a pretended node does with a text that is not the survey; `None` answers well.
pub(crate) type Behaviour =
    Arc<dyn Fn(&MemberName, &str) -> Option<Result<i32, HostError>> + Send + Sync>;

/// Remembers what ran where. A probe holds once its change has run.
pub(crate) struct Pretended {
    node: MemberName,
    behaviour: Behaviour,
    world: Arc<World>,
}

#[derive(Default)]
pub(crate) struct World {
    pub(crate) ran: Mutex<Vec<(MemberName, String)>>,
    pub(crate) logins: Mutex<BTreeMap<MemberName, usize>>,
    pub(crate) changes: BTreeMap<String, String>,
}

impl World {
    /// Knows which text is the change of which probe.
    pub(crate) fn of(config: &RunConfig) -> Self {
        let assumed = Facts::assumed(crate::cluster::Release::Bookworm);
        let mut changes = BTreeMap::new();
        for member in &config.cluster.members {
            let files = config.vault.material(&member.name).unwrap();
            let node = NodeContext { cluster: &config.cluster, member, files, facts: &assumed };
            for step in config.steps() {
                for task in tasks(*step, &node) {
                    let change = config.vault.fill(&task.change);
                    let change = String::from_utf8(change.reveal().to_vec()).unwrap();
                    changes.insert(task.holds.text, change);
                }
            }
        }
        Self { changes, ..Self::default() }
    }

    pub(crate) fn changed(&self) -> Vec<(MemberName, String)> {
        let is_change = |text: &String| self.changes.values().any(|change| change == text);
        let ran = self.ran.lock().unwrap();
        ran.iter().filter(|(_, text)| is_change(text)).cloned().collect()
    }
}

impl Host for Pretended {
    fn run(
        &mut self,
        calls: &[Call<'_>],
        sink: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<Answer>, HostError> {
        let mut answers = Vec::new();
        for (index, call) in calls.iter().enumerate() {
            let text = String::from_utf8(call.text.to_vec()).unwrap();
            let mut stdout = String::new();
            let status = if text.contains("survey ends") {
                stdout = SURVEY.replace("NOW", &now().to_string());
                stdout.lines().for_each(|line| sink(index, Stream::Out, line));
                0
            } else if let Some(answer) = (self.behaviour)(&self.node, &text) {
                answer?
            } else if let Some(change) = self.world.changes.get(&text) {
                let ran = self.world.ran.lock().unwrap();
                i32::from(!ran.contains(&(self.node.clone(), change.clone())))
            } else {
                0
            };
            if status == 0 {
                self.world.ran.lock().unwrap().push((self.node.clone(), text));
            }
            let (stderr, took) = (String::new(), Duration::ZERO);
            answers.push(Answer { status, stdout, stderr, took });
        }
        Ok(answers)
    }

    fn dial(&mut self, to: SocketAddr, _: Duration) -> Result<Box<dyn Wire + '_>, HostError> {
        Err(HostError::Unreachable { to, reason: "pretended".to_owned() })
    }
}

pub(crate) struct Pretend(pub(crate) Behaviour, pub(crate) Arc<World>);

impl Connector for Pretend {
    fn connect(&self, member: &Member, _: &Cancel) -> Result<Connection, Box<ConnectFailure>> {
        *self.1.logins.lock().unwrap().entry(member.name.clone()).or_default() += 1;
        let node = member.name.clone();
        let host = Pretended { node, behaviour: Arc::clone(&self.0), world: Arc::clone(&self.1) };
        let (user, root) = ("root".to_owned(), "root".to_owned());
        Ok(Connection { host: Box::new(host), user, with: With::Nothing, root })
    }
}

pub(crate) fn now() -> i64 {
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH);
    i64::try_from(since.unwrap().as_secs()).unwrap()
}

/// A run for the lab's five, with certificates of their own.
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
        vault: Arc::new(Vault::open(&cluster, &Arc::default()).unwrap()),
        cluster: Arc::new(cluster),
        intent: Intent::Up,
        practice: false,
        go: true,
        stays: false,
        request: Arc::default(),
        lock: None,
        reviewed: None,
        nonce: "1".to_owned(),
        soon_days: 1,
        at: String::new(),
        at_unix: now,
    }
}

/// Runs it; `react` sees each event and may order something.
pub(crate) fn run(
    config: RunConfig,
    world: &Arc<World>,
    behaviour: Behaviour,
    mut react: impl FnMut(&RunEvent, &Sender<Order>),
) -> (RunState, Ended) {
    let run = start(config, Arc::new(Pretend(behaviour, Arc::clone(world)))).unwrap();
    let mut state = RunState::default();
    for Stamped { ms, event } in &run.events {
        state.apply(ms, &event);
        react(&event, &run.orders);
        if let RunEvent::RunEnded { ended } = event {
            run.join();
            return (state, ended);
        }
    }
    panic!("the run broke off");
}

pub(crate) fn well() -> Behaviour {
    Arc::new(|_, _| None)
}

/// icc-etcd-2 loses its connection while it installs etcd, once.
pub(crate) fn cut_off_once() -> Behaviour {
    let cut = Mutex::new(false);
    Arc::new(move |node, text| {
        let here = node.as_str() == "icc-etcd-2" && text.contains("apt-get install");
        let first = here && !std::mem::replace(&mut *cut.lock().unwrap(), true);
        first.then(|| Err(HostError::Lost { reason: "reset by peer".to_owned() }))
    })
}

/// apt fails on icc-etcd-4 as long as that is true.
pub(crate) fn apt_fails_while(broken: &Arc<Mutex<bool>>) -> Behaviour {
    let broken = Arc::clone(broken);
    Arc::new(move |node, text| {
        let here = node.as_str() == "icc-etcd-4" && text.contains("apt-get install");
        (here && *broken.lock().unwrap()).then_some(Ok(100))
    })
}

pub(crate) fn outcomes(node: &NodeState) -> Vec<(Step, StepOutcome)> {
    node.ended.iter().map(|(step, outcome, _)| (*step, *outcome)).collect()
}
