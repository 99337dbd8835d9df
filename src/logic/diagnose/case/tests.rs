use super::*;
use crate::{
    cluster::{ClusterId, EtcdVersion, MemberId, MemberPlan, file::tests::lab},
    logic::{
        findings::{Finding, Occasion, Verdict, decide},
        plan::Change,
        record::{Event, Intent, Observation, Record, RunStarted},
        script::{Script, Task, TaskId, TaskPlan},
        steps::verify::{self, measurement::Measurement},
        survey::{MemberAnswer, observation::PathSeen},
        verification,
    },
};

const HEALTHY: &str = "unit ActiveState=active\nlistens yes\nsysctl net.ipv4.ip_default_ttl 64\n\
    directive /lib/etcd.service User=etcd\npath 755 root:root /etc/etcd\n";
const CLOSED: &str = "problem denied /etc/etcd/ca.pem /etc/etcd\n";
const FAILED: &str = "unit ActiveState=failed\nunit Result=exit-code\n";

/// Five members, of which the third has a fault.
struct Scene {
    cluster: Cluster,
    state: RunView,
    measurements: Measurements,
    evidence: BTreeMap<MemberName, Evidence>,
    plan: Plan,
    deferred: Vec<Diagnosis>,
    facts: BTreeMap<MemberName, Facts>,
}

impl Scene {
    /// `output` adds to the third node's evidence. Unless it `answers`, the planner would start it.
    fn new(output: &str, answers: bool) -> Self {
        let cluster = lab();
        let plan = |(member, id): (&crate::cluster::Member, u64)| MemberPlan {
            name: member.name.clone(),
            address: member.address,
            id: MemberId(id),
        };
        let members: Vec<_> = cluster.members.iter().zip(1..).map(plan).collect();

        let mut state = started_check(&cluster, &members);

        let mut evidence = BTreeMap::new();
        let mut measurements = Measurements::new();
        let named = members.iter().map(|m| (m.name.clone(), m.address, m.id));
        let knows = crate::logic::run_view::table::predicted(&named.collect::<Vec<_>>());
        for (member, id) in cluster.members.iter().zip(1..) {
            let printed = format!(
                "{HEALTHY}variable /etc/default/etcd ETCD_NAME={}\n{}",
                member.name,
                if id == 3 { output } else { "" }
            );
            evidence.insert(member.name.clone(), Evidence::parse(&cluster, member, &printed));

            if id == 3 && !answers {
                let failure = Some(FailedRequest::Other("no answer".to_owned()));
                let measurement = Measurement { failure, ..Measurement::default() };
                measurements.insert(member.name.clone(), measurement);
                continue;
            }

            let seen = MemberAnswer {
                leader: Some(MemberId(1)),
                term: Some(2),
                serves_reads: true,
                members: knows.clone(),
                ..MemberAnswer::new(
                    member.name.clone(),
                    ClusterId(1),
                    MemberId(id),
                    EtcdVersion::new(3, 6, 17),
                )
            };
            state.apply(&Record::new(1, Event::Seen { what: Observation::Member(seen) }));
        }

        let start = (!answers).then(|| Change::for_nodes(ChangeKind::Start, vec![2]));
        let plan = Plan { changes: start.into_iter().collect(), blocker: None };
        Self {
            cluster,
            state,
            measurements,
            evidence,
            plan,
            deferred: Vec::new(),
            facts: BTreeMap::new(),
        }
    }

    fn break_path(&mut self, from: usize, to: usize) {
        let (from, to) = (&self.cluster.members[from], &self.cluster.members[to]);
        let fault = verify::PathFault::Timeout(2380);
        let measurement = self.measurements.entry(from.name.clone()).or_default();
        measurement.path_faults.insert(to.name.clone(), fault.clone());
        let path = PathSeen {
            from: from.name.clone(),
            to: to.name.clone(),
            address: to.address,
            fault: Some(fault.to_string()),
            took_us: 0,
        };
        self.state.apply(&Record::new(2, Event::Seen { what: Observation::Path(path) }));
    }

    fn explain(&self) -> Vec<Diagnosis> {
        let case = Case {
            cluster: &self.cluster,
            state: &self.state,
            measurements: &self.measurements,
            evidence: &self.evidence,
            facts: &self.facts,
            plan: Some(&self.plan),
            deferred: &self.deferred,
        };
        let (reported, cut_off) = (self.state.diagnoses(), case.cut_off());
        let verdict = Verdict { reported: &reported, cut_off: &cut_off, ..Verdict::default() };
        let detected = case.detect(verification::findings(&self.state, &self.measurements));
        decide(detected, Occasion::Verdict(verdict)).to_vec()
    }

    /// The only finding, as one text.
    #[track_caller]
    fn finding(&self) -> String {
        let found = self.explain();
        let [finding] = found.as_slice() else { panic!("{found:#?}") };
        let Finding { headline, cause, evidence, remedy, .. } = finding.finding();
        format!("{headline}\n{cause}\n{}\n{remedy}", evidence.join("\n"))
    }
}

/// The view of a `check` that has just started.
fn started_check(cluster: &Cluster, members: &[MemberPlan]) -> RunView {
    let mut state = RunView::default();
    let started = RunStarted {
        cluster: cluster.name.clone(),
        cluster_id: ClusterId(1),
        steps: vec![Step::Verify],
        ..RunStarted::sample(Intent::Check, members)
    };
    state.apply(&Record::new(0, Event::RunStarted(Box::new(started))));
    state
}

#[test]
fn promise_14_a_cause_is_named_only_with_evidence() {
    let denied = "fatal open /etc/etcd/ca.pem: permission denied\n";
    for (output, expected) in [
        ("process T (stopped)\n".to_owned(), "is suspended"),
        ("unit ActiveState=activating\nlocked 77 flock\n".to_owned(), "flock (process 77)"),
        (
            format!("{FAILED}{denied}{CLOSED}path 700 root:root /etc/etcd\n"),
            "chown root:root /etc/etcd; chmod 755 /etc/etcd",
        ),
        (
            format!("{FAILED}problem ro /srv/db /srv\nfatal open /srv/db: read-only file system\n"),
            "/srv is mounted ro",
        ),
        (
            format!("{FAILED}problem immutable /db /db\nfatal open /db: operation not permitted\n"),
            "chattr -ia /db",
        ),
        (
            format!("{FAILED}problem inodes /srv/a /srv\nfatal open /srv/a: no space left\n"),
            "/srv has no free inodes",
        ),
        (
            format!("{FAILED}problem link /a/b /a\nfatal open /a/b: no such file\n"),
            "/a is a broken symbolic link",
        ),
        (format!("{FAILED}{denied}denial denied {{ read }}\n"), "restorecon -Ri /opt/etcd"),
        // Without an error that confirms it, a denial is only evidence.
        (
            format!("{FAILED}fatal unheard of\ndenial denied {{ read }}\n"),
            "Its etcd has failed.\nunheard of\nSELinux: denied { read }",
        ),
        // The mode is the usual one, so changing it would not help.
        (format!("{FAILED}{denied}{CLOSED}acl /etc/etcd\n"), "/etc/etcd has an ACL"),
        (
            "unit ActiveState=inactive\nblocked requires disk.service, which has failed\n"
                .to_owned(),
            "it requires disk.service, which has failed",
        ),
        ("unit ActiveState=inactive\nunit LoadState=masked\n".to_owned(), "its unit is masked"),
        // The mount and the path are unusual, but etcd complains about something else.
        (
            format!("{FAILED}problem ro /srv/db /srv\n{CLOSED}fatal unheard of\n"),
            "Its etcd has failed.\nunheard of\n",
        ),
    ] {
        let finding = Scene::new(&output, false).finding();
        assert!(finding.contains(expected), "{output}: {finding}");
    }
}

#[test]
fn the_decisive_line_is_quoted_instead_of_systemds_last_ones() {
    let tail =
        "log etcd.service: Failed with result 'exit-code'.\nlog Failed to start etcd.service\n";
    for (log, line) in [
        (
            "fatal {\"level\":\"fatal\",\"msg\":\"odd\",\"error\":\"why\"}\nlog main.go:1\n",
            "odd: why",
        ),
        ("log etcd.service: Failed to determine user credentials\n", "user credentials"),
        ("log starting\nlog bad cipher\nlog etcd.service: Main process exited\n", "bad cipher"),
        ("log etcd.service: code=killed\nlog Failed with result 'watchdog'\n", "'watchdog'"),
        ("log starting\nlog etcd.service: code=dumped, status=11/SEGV\n", "11/SEGV"),
    ] {
        let finding = Scene::new(&format!("{FAILED}{log}{tail}"), false).finding();
        assert!(finding.lines().nth(2).unwrap().ends_with(line), "{finding}");
    }
}

#[test]
fn up_is_recommended_only_if_a_planned_change_would_help() {
    let killed = "unit ActiveState=failed\nlog etcd.service: code=killed, status=9/KILL\n";
    let recommends = |scene: &Scene| scene.finding().contains("\nRun `quorate up CLUSTER`");
    let mut stopped = Scene::new("unit ActiveState=inactive\n", false);
    assert!(recommends(&stopped) && recommends(&Scene::new(killed, false)));
    stopped.plan.changes.clear();
    assert!(!recommends(&stopped));
    let differs = "unit ActiveState=inactive\ndirective /a ConditionPathExists=/b\n";
    assert!(recommends(&Scene::new(&format!("{differs}job stop\n"), false)));
    assert!(!recommends(&Scene::new(&format!("{differs}job start\n"), false)));
    assert!(!recommends(&Scene::new(&format!("{killed}restarts repeatedly\n"), false)));
    let mut crashing = Scene::new(&format!("{FAILED}fatal panic: odd\n"), false);
    assert!(!recommends(&crashing));
    crashing.plan.changes[0].kind = ChangeKind::FinishJoin;
    assert!(recommends(&crashing));
}

#[test]
fn a_unit_that_keeps_crashing_is_not_starting() {
    let output = "unit ActiveState=activating\nunit SubState=start\nfatal panic: odd\n";
    assert!(Scene::new(output, false).finding().contains("Its etcd has failed"));
}

#[test]
fn a_finding_leads_with_the_difference_and_its_file() {
    let output =
        format!("{FAILED}fatal too many open files\ndirective /etc/a.conf LimitNOFILE=9\n");
    let finding = Scene::new(&output, false).finding();
    let cause = "icc-etcd-3 differs from the other nodes: /etc/a.conf has LimitNOFILE=9.";
    assert_eq!(finding.lines().nth(1), Some(cause), "{finding}");
}

#[test]
fn the_remedy_for_a_difference_names_its_place_and_ends_with_the_restart() {
    let output = format!("{FAILED}fatal odd\ndirective /etc/a.conf LimitNOFILE=9\n");
    let finding = Scene::new(&output, false).finding();
    assert!(finding.contains("make /etc/a.conf on icc-etcd-3 match"), "{finding}");
    assert!(finding.ends_with("systemctl restart --no-block etcd"), "{finding}");
}

#[test]
fn a_firewall_that_up_would_open_is_one_finding_that_advises_up() {
    for (output, closed) in [("filter firewall :INPUT DROP\n", vec![2]), ("", vec![1, 2, 3])] {
        let mut scene = Scene::new(output, true);
        for node in &closed {
            scene.break_path(0, *node);
            scene.break_path(4, *node);
        }
        assert!(scene.explain().iter().all(|found| found.fixes().is_empty()));
        scene.plan.changes.push(Change::for_nodes(ChangeKind::OpenFirewall, closed));
        assert!(scene.finding().ends_with("firewall: quorate up CLUSTER"), "{}", scene.finding());
    }
}

#[test]
fn the_old_address_of_a_member_that_moves_is_no_difference() {
    let url = "https://10.9.9.9:2380";
    let setting = format!("ETCD_INITIAL_ADVERTISE_PEER_URLS={url}");
    let mut scene = Scene::new(&format!("{FAILED}fatal odd\nvariable /a {setting}\n"), false);
    assert!(scene.finding().contains(url));
    let mut facts = Facts::default();
    facts.settings_lines.extend([setting]);
    scene.facts.insert(scene.cluster.members[2].name.clone(), facts);
    assert!(!scene.finding().contains("differs"), "{}", scene.finding());
}

#[test]
fn a_full_disk_that_preflight_has_reported_is_not_reported_again() {
    let mut scene = Scene::new(&format!("{FAILED}fatal no space left on device\n"), false);
    assert!(scene.finding().starts_with("The disk of icc-etcd-3 is full"));
    let node = Some(&scene.cluster.members[2].name);
    let full = found(Key::DISK_FULL, node, values!(space = "no disk space left", dir = "/srv"));
    scene.state.apply(&Record::new(2, full));
    assert_eq!(scene.explain(), []);
}

#[test]
fn only_relevant_differences_are_listed_and_the_one_in_the_error_leads() {
    let output = format!(
        "{FAILED}fatal bad value 10x00\nfilter firewall udp drop\nsysctl net.ipv4.ip_default_ttl 9\n\
         directive /a Nice=5\ndirective /a Restart=no\nvariable /z ETCD_SNAPSHOT_COUNT=10x00\n"
    );
    let finding = Scene::new(&output, false).finding();
    assert_eq!(
        finding.lines().skip(1).take(3).collect::<Vec<_>>(),
        [
            "icc-etcd-3 differs from the other nodes: /z has ETCD_SNAPSHOT_COUNT=10x00.",
            "bad value 10x00",
            "also on icc-etcd-3: /a has Nice=5; Restart=no",
        ]
    );
    assert!(!finding.contains("udp") && !finding.contains("ttl"), "{finding}");
}

#[test]
fn a_member_that_is_cut_off_is_one_finding_despite_other_differences() {
    for state in ["activating", "failed\nunit Result=timeout"] {
        let output = format!("unit ActiveState={state}\npath 1777 root:root /etc/etcd\n");
        let mut scene = Scene::new(&format!("{output}filter firewall tcp drop\n"), false);
        scene.break_path(2, 0);
        assert!(scene.finding().contains("cannot reach icc-etcd-1"), "{}", scene.finding());
    }
}

#[test]
fn an_edited_file_that_stops_etcd_is_one_finding() {
    let output = format!("{FAILED}fatal odd\nvariable /etc/default/etcd ETCD_CERT_FILE=/a\n");
    let mut scene = Scene::new(&output, false);
    let node = Some(&scene.cluster.members[2].name);
    let edited = found(Key::FILE_IN_THE_WAY, node, values!(files = "/etc/default/etcd"));
    scene.deferred.push(edited);
    let finding = scene.finding();
    assert!(finding.contains("ETCD_CERT_FILE=/a") && finding.ends_with("--move-aside icc-etcd-3"));
}

#[test]
fn promise_6_differences_contain_no_secrets() {
    for line in [
        "variable /etc/default/etcd BACKUP_KEY=s3cret",
        "variable /etc/default/etcd ETCD_ROOT_PASSWORD=s3cret",
        "directive /a Environment=\"https_proxy=http://jo:s3cret@proxy\" API=s3cret",
        "directive /a ExecStartPre=/bin/hook --password=s3cret -p s3cret",
        "directive /etc/systemd/system.conf DefaultEnvironment=API=s3cret",
        "variable /etc/default/etcd DAEMON_ARGS=--password=s3cret s3cret",
        "directive /a SetCredential=key:s3cret",
    ] {
        let finding = Scene::new(&format!("{FAILED}{line}\n"), false).finding();
        assert!(finding.contains("differs from") && !finding.contains("s3cret"), "{finding}");
    }
}

#[test]
fn a_wrong_route_or_a_firewall_rule_explains_both_directions() {
    let first = lab().members[0].address;
    for (output, expected) in [
        (
            format!("route {first} eth0 {first} dev docker0\nunreached {first} \n"),
            "for icc-etcd-1 to docker0",
        ),
        ("filter rule dport 2380 prohibit\n".to_owned(), "the entry `dport 2380 prohibit`"),
        ("filter xfrm dst 10.0.0.1/32 dir out\n".to_owned(), "`ip xfrm policy` has the entry"),
        ("routed via 10.0.0.253\n".to_owned(), "another member has the gateway 10.0.0.253"),
        ("sysctl net.ipv4.ip_default_ttl 1\n".to_owned(), "ip_default_ttl=1, elsewhere 64"),
        (
            "filter firewall ip saddr 10.0.0.1 drop\n".to_owned(),
            "the rule `ip saddr 10.0.0.1 drop`",
        ),
    ] {
        let mut scene = Scene::new(&output, true);
        scene.break_path(0, 2);
        scene.break_path(2, 0);
        assert!(scene.finding().contains(expected), "{}", scene.finding());
    }
}

#[test]
fn a_failed_task_quotes_its_error_and_names_what_blocks_its_path() {
    let error = "mv: cannot move '/srv/a': Read-only file system";
    for (output, says) in [
        ("", "\"Do it\" failed on icc-etcd-3.\n"),
        ("problem ro /srv/a /srv\n", "\"Do it\" failed on icc-etcd-3: /srv is mounted ro.\n"),
    ] {
        let mut scene = Scene::new(output, true);
        let node = scene.cluster.members[2].name.clone();
        let task = Task::new(Step::Configure, "odd", "Do it", Script::new(":"), Script::new(":"));
        let id: TaskId = task.id.clone();
        let plan: TaskPlan = task.plan();
        let tail = ["working", error, ""].map(str::to_owned).into();
        let outcome = TaskOutcome::Failed { error: "the command failed".to_owned(), tail };
        let planned = Event::Planned {
            node: node.clone(),
            step: id.step,
            tasks: vec![plan],
            commands: [].into(),
            mode: None,
            settings: None,
        };
        scene.state.apply(&Record::new(2, planned));
        scene
            .state
            .apply(&Record::new(3, Event::TaskEnded { node, task: id, outcome, took_ms: 0 }));
        assert!(needs_evidence(&scene.state, &scene.measurements));
        let finding = scene.finding();
        assert!(finding.starts_with(says) && finding.contains(error), "{finding}");
    }
}

#[test]
fn a_wrong_address_explains_why_its_member_cannot_read() {
    let mut scene = Scene::new("", true);
    let third = &scene.state.nodes[2];
    let name = third.plan.name.clone();
    let seen = MemberAnswer { serves_reads: false, ..third.member.clone().unwrap() };
    scene.state.apply(&Record::new(2, Event::Seen { what: Observation::Member(seen) }));
    assert!(scene.finding().contains("did not answer a consistent read"));

    let taken = found(Key::ADDRESS_TAKEN, Some(&name), values!(others = "icc-etcd-1"));
    scene.state.apply(&Record::new(3, taken));
    assert_eq!(scene.explain(), []);
}
