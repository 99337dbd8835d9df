//! A cluster of any size on its Cluster page, and the polls that it can get.

use std::time::Duration;

use quorate::{
    cluster::{MemberId, MemberPlan, quorum},
    logic::{
        record::{Event, Observation, Record, RunOutcome},
        status::{DownCause, MemberStatus, NoAnswer, NoAnswerKind, Reach, Status},
        survey::{
            MemberAnswer,
            journal::{JournalTail, Topic},
            observation::{KnownMember, PathSeen},
        },
    },
    ui::screen::{
        Capabilities, Context, Effect, Job, JobResult, Model, Msg, RunMode,
        cluster::{ClusterJob, ClusterResult},
        update,
    },
};

use crate::{HEALTHY, model_at};

pub(super) const SHORT: &str = "icc-etcd-";
pub(super) const LONG: &str = "sv-production-frankfurt-etcd-";

const JOURNAL: &str = r#"cursor s=1
1790000001.1 systemd[1]: Started etcd.service - etcd key-value store.
1790000002.1 etcd[9]: {"level":"info","msg":"established TCP streaming connection with remote peer","remote-peer-id":"503dc7b516e412ac"}
1790000003.1 etcd[9]: {"level":"info","msg":"ready to serve client requests"}
1790000050.1 etcd[9]: {"level":"warn","msg":"apply request took too long","took":"112.4ms","expected-duration":"100ms"}
1790000071.1 etcd[9]: {"level":"error","msg":"failed to save Raft hard state","error":"no space left on device"}
"#;

pub(super) struct Scene {
    pub(super) model: Model,
    reports: Vec<MemberAnswer>,
    revision: u64,
}

impl Scene {
    /// A setup that has just succeeded, with the first member as its leader.
    pub(super) fn new(count: usize, prefix: &str) -> Self {
        let recorded = model_at(HEALTHY, u64::MAX);
        let mut started = recorded.run.started.clone().expect("a run");
        let plan = |number: u64| MemberPlan {
            name: format!("{prefix}{number}").parse().expect("a name"),
            address: format!("198.18.30.{}", 31 + number).parse().expect("an address"),
            id: MemberId(number.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1 << 63),
        };
        started.members = (1..).take(count).map(plan).collect();
        let entry = |plan: &MemberPlan| KnownMember {
            id: plan.id,
            name: plan.name.to_string(),
            peer_urls: vec![format!("https://{}:2380", plan.address)],
            client_urls: vec![format!("https://{}:2379", plan.address)],
            learner: false,
        };
        let report = |plan: &MemberPlan| MemberAnswer {
            node: plan.name.clone(),
            id: plan.id,
            leader: Some(started.members[0].id),
            members: started.members.iter().map(entry).collect(),
            db_bytes: 212_000_000,
            ..recorded.run.nodes[0].member.clone().expect("a report")
        };
        let reports: Vec<_> = started.members.iter().map(report).collect();
        let first = reports[0].node.clone();
        let at_unix = started.at.parse::<jiff::Timestamp>().expect("a time").as_second();
        let mut observations = Vec::new();
        for from in &started.members {
            let node = from.name.clone();
            observations.push(Observation::Quorum { node, answers: true, decided: false });
            for to in started.members.iter().filter(|to| to.name != from.name) {
                let (from, to, address) = (from.name.clone(), to.name.clone(), to.address);
                let path = PathSeen { from, to, address, fault: None, took_us: 1 };
                observations.push(Observation::Path(path));
            }
        }
        observations.extend(reports.iter().cloned().map(Observation::Member));
        observations.extend([
            Observation::CertificatesEnd { at_unix: at_unix + 365 * 86_400 - 60 },
            Observation::Fsync { node: first.clone(), p99_us: 8_000, of: 500 },
            Observation::Written { by: first, took_us: 1 },
            Observation::Read { by: reports[count - 1].node.clone(), same: true, took_us: 1 },
        ]);
        let all = Capabilities::for_intent(started.intent);
        let capabilities =
            Capabilities { refresh: true, edit: true, exercises: true, backups: false, ..all };
        let cx = Context {
            window: (80, 24),
            mode: RunMode::Practice,
            capabilities,
            ..Context::default()
        };
        let mut model = Model::from(cx);
        let mut entries: Vec<Event> = vec![Event::RunStarted(Box::new(started))];
        entries.extend([Event::NoCluster, Event::Confirmed]);
        entries.extend(observations.into_iter().map(|what| Event::Seen { what }));
        let has_proved_data_equal = count > 1;
        entries.push(Event::Judged {
            ended: RunOutcome::Succeeded,
            continue_with: None,
            has_proved_data_equal,
        });
        for entry in entries {
            update(&mut model, Msg::Run(Box::new(Record::new(0, entry))));
        }
        Self { model, reports, revision: 1 }
    }

    /// One sign for each member: `+` serves if it has a quorum, `x` is down, `w` is cut off, `t` times
    /// out, `l` is a learner, and `-` is down and removed.
    pub(super) fn status(&self, signs: &str) -> Status {
        let voters = signs.chars().filter(|sign| !"l-".contains(*sign)).count();
        let has_quorum = signs.matches('+').count() >= quorum(voters);
        let leader = signs.find('+').filter(|_| has_quorum).map(|index| self.reports[index].id);
        let entries =
            self.reports[0].members.iter().zip(signs.chars()).filter(|(_, sign)| *sign != '-');
        let knows: Vec<_> = entries
            .map(|(entry, sign)| KnownMember { learner: sign == 'l', ..entry.clone() })
            .collect();
        let member = |((report, node), sign): ((&MemberAnswer, &MemberPlan), char)| {
            let (reads, leader) = (sign == '+' && has_quorum, leader.filter(|_| sign != 'w'));
            let response = match sign {
                'x' | '-' => {
                    Err(NoAnswer::new(NoAnswerKind::NotListening, "nothing accepts connections"))
                }
                't' => Err(NoAnswer::new(NoAnswerKind::TimedOut, "the request timed out")),
                _ => Ok(MemberAnswer {
                    serves_reads: reads,
                    leader,
                    members: knows.clone(),
                    revision: Some(self.revision),
                    read_us: reads.then_some(2_000 + self.revision * 7_919 % 3_000),
                    ..report.clone()
                }),
            };
            let message = "etcd is stopped; the data is still there".to_owned();
            MemberStatus {
                name: node.name.to_string(),
                address: node.address,
                response,
                reach: Reach::Direct,
                is_joining: false,
                quota_bytes: Some(2_147_483_648),
                cause: (sign == 'x').then_some(DownCause {
                    message,
                    can_start: true,
                    log: Vec::new(),
                }),
            }
        };
        let plans = self.model.run.nodes.iter().map(|node| &node.plan);
        Status { members: self.reports.iter().zip(plans).zip(signs.chars()).map(member).collect() }
    }

    pub(super) fn wait(&mut self, seconds: u64) -> Vec<Effect> {
        let now = self.model.now + Duration::from_secs(seconds);
        update(&mut self.model, Msg::Tick(now))
    }

    pub(super) fn finish(&mut self, result: JobResult) -> Vec<Effect> {
        update(&mut self.model, Msg::Done(result))
    }

    /// Answers the next poll, and returns the effects of that.
    pub(super) fn poll(&mut self, signs: &str) -> Vec<Effect> {
        assert!(
            self.wait(3)
                .iter()
                .any(|effect| matches!(effect, Effect::Job(Job::Cluster(ClusterJob::Refresh))))
        );
        self.revision += 40 + (self.model.now.as_secs() % 45).abs_diff(22) * 6;
        self.finish(JobResult::Refreshed(Box::new(self.status(signs))))
    }

    pub(super) fn break_path(&mut self, from: usize, to: usize) {
        let (from, to) = (&self.model.run.nodes[from].plan, &self.model.run.nodes[to].plan);
        let (from, to, address) = (from.name.clone(), to.name.clone(), to.address);
        let path = PathSeen { from, to, address, fault: Some("timed out".to_owned()), took_us: 1 };
        let record =
            Record::new(self.model.clock_ms(), Event::Seen { what: Observation::Path(path) });
        update(&mut self.model, Msg::Run(Box::new(record)));
    }

    /// Gives the selected node a journal.
    pub(super) fn read_journal(&mut self) {
        self.wait(0);
        let node = self.model.selected().expect("a node").plan.name.clone();
        self.finish(JobResult::Cluster(ClusterResult::JournalRead {
            node,
            topic: Topic::All,
            tail: Ok(JournalTail::parse(JOURNAL)),
        }));
    }
}
