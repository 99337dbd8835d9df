//! The catalog's sentences decide nothing, from the engine to the exit code and the screen. The
//! commands in them are ones that quorate accepts.

use std::{env, fmt::Write, fs, net::SocketAddr, process::Command, sync::Arc, time::Duration};

use clap::CommandFactory;

use super::Cli;
use crate::{
    app::Exit,
    cluster::Member,
    logic::{
        findings::{
            Key,
            catalog::tests::{REWORD_VARIABLE, advised_commands, every_diagnosis},
            found, values,
        },
        record::{Event, Intent, Record, RunOutcome},
    },
    runtime::{
        engine::{
            self, ConnectFailure, Connection, Connector, RunConfig,
            tests::fake_host::{self, FakeCluster, FakeConnector},
        },
        ssh::{ByteStream, Call, Cancel, Host, HostError, ScriptOutput, Stream},
    },
    ui::{
        export::{
            frames::{RenderOptions, render_still},
            transcript,
        },
        plain::summary,
        screen::{
            Capabilities, Context, Model,
            cluster::pages::cluster::{choices, failure::FailurePanel},
        },
    },
};

/// The folder with the logs to replay, and for the results.
const FOLDER_VARIABLE: &str = "QUORATE_TEST_FOLDER";

/// What the nodes report about etcd's unit, one run for each.
const EVIDENCE: [&str; 4] = [
    "unit ActiveState=inactive\nunit Result=success\n",
    "unit ActiveState=failed\nunit Result=exit-code\nfatal invalid value \"fast\" for ETCD_HEARTBEAT_INTERVAL: strconv\n",
    "unit ActiveState=failed\nunit Result=exit-code\nfatal something new\n",
    "unit ActiveState=active\nprocess T (stopped)\n",
];

const INSTALLED: &str =
    "package etcd-server installed 3.4.23\npackage etcd-client installed 3.4.23\nsurvey ends";

/// Gives a fake host, or a connector's hosts, an installed etcd with this evidence.
struct WithEvidence<T>(T, &'static str);

impl Connector for WithEvidence<FakeConnector> {
    fn connect(&self, member: &Member, cancel: &Cancel) -> Result<Connection, Box<ConnectFailure>> {
        let connection = self.0.connect(member, cancel)?;
        Ok(Connection { host: Box::new(WithEvidence(connection.host, self.1)), ..connection })
    }
}

impl Host for WithEvidence<Box<dyn Host>> {
    fn run(
        &mut self,
        calls: &[Call<'_>],
        sink: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<ScriptOutput>, HostError> {
        let mut outputs = self.0.run(calls, sink)?;
        for (call, output) in calls.iter().zip(&mut outputs) {
            if String::from_utf8_lossy(call.script).contains("FreezerState") {
                self.1.clone_into(&mut output.stdout);
            } else if !self.1.is_empty() {
                output.stdout = output.stdout.replace("survey ends", INSTALLED);
            }
        }
        Ok(outputs)
    }

    fn dial(
        &mut self,
        to: SocketAddr,
        timeout: Duration,
    ) -> Result<Box<dyn ByteStream + '_>, HostError> {
        self.0.dial(to, timeout)
    }
}

/// The logs of a check for each kind of evidence, and of a setup in which apt fails.
fn engine_runs() -> Vec<Vec<Record>> {
    let dir = tempfile::tempdir().unwrap();
    let up = fake_host::config(dir.path());
    let run = |config: RunConfig, behavior, evidence| {
        let world = Arc::new(FakeCluster::new(&config));
        let connector = WithEvidence(FakeConnector(behavior, world), evidence);
        let run = engine::start(config, Arc::new(connector)).unwrap();
        let mut log: Vec<Record> = Vec::new();
        while !log.last().is_some_and(|last| matches!(last.event, Event::RunEnded { .. })) {
            log.push(run.events.recv().unwrap());
        }
        run.join();
        log
    };
    let check = RunConfig { intent: Intent::Check, ..up.clone() };
    let checks = EVIDENCE.map(|evidence| run(check.clone(), fake_host::no_faults(), evidence));
    let setup = run(up, fake_host::apt_fails_while(&Arc::new(true.into())), "");
    checks.into_iter().chain([setup]).collect()
}

/// The exit code, the headline, the fixes and the actions on offer.
fn decisions(log: &[Record]) -> String {
    let capabilities = Capabilities { renew: true, ..Capabilities::for_intent(Intent::Up) };
    let mut model = Model::from(Context { capabilities, ..Context::default() });
    for record in log {
        model.run.apply(record);
    }
    let ended = model.run.ended.unwrap();
    let mut keys: Vec<_> =
        model.run.diagnoses().into_iter().map(|found| (found.key, found.node)).collect();
    keys.sort();
    let headline = summary::describe(&model.run, model.run.verdict().unwrap());
    let (actions, fixes) =
        (FailurePanel::default().actions(&model, &model.live), model.run.fixes());
    format!(
        "{:?} {headline} {keys:?} {fixes:?} {actions:?} {:?}\n",
        Exit::from(ended),
        choices(&model, &model.live)
    )
}

#[test]
#[ignore = "another test starts it"]
fn subprocess_decide_and_replay() {
    let folder = std::path::PathBuf::from(env::var_os(FOLDER_VARIABLE).unwrap());
    let runs = engine_runs();
    let mut results: String = runs.iter().map(|log| decisions(log)).collect();
    let node = "icc-etcd-1".parse().unwrap();
    // The findings of a real check are replaced with each entry of the catalog in turn.
    let is_outcome =
        |record: &&Record| matches!(record.event, Event::Found { .. } | Event::RunEnded { .. });
    let mut check: Vec<_> = runs[0].iter().filter(|record| !is_outcome(record)).cloned().collect();
    check.retain(|record| !matches!(record.event, Event::Planned { .. }));
    for diagnosis in every_diagnosis(&node) {
        for ended in [RunOutcome::Incomplete, RunOutcome::Refused] {
            let end = [
                Record::new(1, diagnosis.clone()),
                Record::new(
                    1,
                    Event::RunEnded { ended, continue_with: None, has_proved_data_equal: false },
                ),
            ];
            results += &decisions(&[check.as_slice(), &end].concat());
        }
    }

    // These nodes are down. Only without that evidence does a finding explain the silence.
    check.truncate(1);
    check.push(Record::new(1, found(Key::NO_ANSWER_OTHER_ADDRESS, None, values!(nodes = "n1"))));
    check.push(Record::new(
        1,
        Event::RunEnded {
            ended: RunOutcome::Incomplete,
            continue_with: None,
            has_proved_data_equal: false,
        },
    ));
    results += &decisions(&check);

    let logs: Vec<Vec<Record>> =
        serde_json::from_slice(&fs::read(folder.join("logs")).unwrap()).unwrap();
    for log in logs {
        let frame = render_still(&log, log.last().unwrap().ms, &RenderOptions::default());
        writeln!(results, "{frame:?}\n{}", transcript::markdown(&log, &[])).unwrap();
    }
    fs::write(folder.join("results"), results).unwrap();
    fs::write(
        folder.join("sample"),
        found(Key::NO_READ, Some(&node), values!()).finding().headline,
    )
    .unwrap();
}

#[test]
fn every_advised_command_parses_and_has_the_cluster_in_its_place() {
    for (key, command) in advised_commands("../copy") {
        let words =
            shlex::split(&command.replace("KIND", "patroni").replace("NODE", "n1")).unwrap();
        let parsed = Cli::command().try_get_matches_from(words);
        let parsed = parsed.unwrap_or_else(|error| panic!("{key}: {command}: {error}"));
        // An import starts from a host, and has no cluster argument.
        if parsed.subcommand_name() == Some("import") {
            continue;
        }

        let verbs = std::iter::successors(Some(&parsed), |outer| Some(outer.subcommand()?.1));
        let cluster = verbs.last().unwrap().get_one::<String>("cluster");
        assert_eq!(cluster.map(String::as_str), Some("../copy"), "{key}: {command}");
    }
}

#[test]
fn rewording_the_catalog_changes_no_decision_and_no_replay() {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("logs"), serde_json::to_vec(&engine_runs()).unwrap()).unwrap();
    let [original, reworded] = [None, Some((REWORD_VARIABLE, "1"))].map(|variable| {
        let output = Command::new(env::current_exe().unwrap())
            .args(["--ignored", "--exact", "cli::tests::subprocess_decide_and_replay"])
            .env(FOLDER_VARIABLE, dir.path())
            .envs(variable)
            .output()
            .unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
        ["sample", "results"].map(|name| fs::read_to_string(dir.path().join(name)).unwrap())
    });
    assert_ne!(original[0], reworded[0]);
    for expected in
        ["To repair: quorate up", "MoveAside", "Recover", "wrong-setting", "lack the addresses"]
    {
        assert!(original[1].contains(expected), "no run has shown {expected}");
    }
    for (before, after) in original[1].lines().zip(reworded[1].lines()) {
        assert_eq!(before, after);
    }
    assert_eq!(original[1].len(), reworded[1].len());
}
