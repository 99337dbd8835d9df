use std::sync::LazyLock;

use itertools::Itertools;
use proptest::{prelude::*, sample::select, test_runner::RngSeed};

use super::*;
use crate::{
    cluster::MemberName,
    logic::findings::{Fix, Lead, catalog::tests::every_diagnosis, placeholder},
};

static CATALOG: LazyLock<Vec<Diagnosis>> = LazyLock::new(|| every_diagnosis(&name("n1")));

fn name(node: &str) -> MemberName {
    node.parse().unwrap()
}

/// Reads `[SOURCE:][!]KEY[@NODE]`, where `!` marks a blocker.
fn parse(word: &str) -> Detected {
    let (source, word) = word.split_once(':').unwrap_or(("check", word));
    let source = match source {
        "check" => Source::Check,
        "first" => Source::Precondition,
        "plan" => Source::Planner,
        "cause" => Source::Evidence,
        "deferred" => Source::Deferred,
        "apps" => Source::Applications,
        "run" => Source::Run(0),
        "poll" => Source::Poll,
        "status" => Source::Status,
        "backups" => Source::Backups,
        _ => panic!("{source}"),
    };
    let severity = if word.starts_with('!') { Severity::Blocker } else { Severity::Warning };
    let word = word.trim_start_matches('!');
    let (key, node) = word.split_once('@').map_or((word, None), |(k, n)| (k, Some(name(n))));

    let sample = CATALOG.iter().find(|sample| sample.key == key).expect(key);
    let mut diagnosis = Diagnosis::new(key, node.as_ref(), sample.values.clone(), sample.wording);
    diagnosis.severity = severity;
    if key == "earlier-attempt/empty" {
        diagnosis.named_fixes = vec![Fix::StartOver { nodes: vec![name("n1")], is_unused: true }];
    }
    Detected::new(source, diagnosis)
}

fn parse_all(words: &str) -> Vec<Detected> {
    words.split_whitespace().map(parse).collect()
}

fn diagnoses(words: &str) -> Vec<Diagnosis> {
    parse_all(words).into_iter().map(|one| one.diagnosis).collect()
}

fn describe(finding: &Diagnosis) -> String {
    let mark = if finding.is_blocker() { "!" } else { "" };
    let node = finding.node.as_ref().map_or_default(|node| format!("@{node}"));
    format!("{mark}{}{node}", finding.key)
}

/// Each row is `DETECTED => SHOWN`, or only `DETECTED` if all of it is shown.
#[track_caller]
fn check(occasion: Occasion<'_>, rows: &[&str]) {
    for row in rows {
        let (detected, shown) = row.split_once("=>").unwrap_or((row, row));
        let actual = decide(parse_all(detected), occasion).iter().map(describe).join(" ");
        assert_eq!(actual, diagnoses(shown).iter().map(describe).join(" "), "{row}");
    }
}

fn preflight(command: Command) -> Occasion<'static> {
    Occasion::Preflight(Preflight::without_plan(command))
}

fn refused(command: Command, obstacle: Option<Obstacle>) -> Occasion<'static> {
    Occasion::Preflight(Preflight { command, is_refused: true, obstacle })
}

#[test]
fn preflight_shows_causes_and_not_their_symptoms() {
    check(
        preflight(Command::Up),
        &[
            "!missed-restore@n1 !foreign-data@n1 not-a-member@n1 => !missed-restore@n1",
            "!missed-restore@n1 !foreign-data@n2",
            "!foreign-etcd@n1 !missed-restore@n1 disk-small@n1 => !missed-restore@n1 disk-small@n1",
            "!foreign-etcd@n1 !port-taken@n1 disk-small@n2 => !foreign-etcd@n1 disk-small@n2",
            "not-a-member@n1 replacement-pending@n1 => replacement-pending@n1",
            "replacement-pending@n1 !certificate-names/member@n1 => !replacement-pending@n1",
            "replacement-pending@n1 !certificate-names/member@n2",
            "!new-ca !certificate-dates/member@n1 => !certificate-dates/member@n1",
            "!new-ca certificate-dates/member@n1",
            "!certificate-key/member !certificate-not-allowed/default => !certificate-key/member",
            "!certificate-usage/member !certificate-not-allowed/default",
            "deleted-data/quorum deleted-data@n1 lost-data@n2 => deleted-data/quorum",
            "deleted-data@n1 lost-data@n2",
            "replaces-etcd !port-taken@n1 => !port-taken@n1",
            "replaces-etcd disk-small@n1",
            // A plan that can make progress is not refused.
            "plan:!too-few-healthy => too-few-healthy",
        ],
    );
}

#[test]
fn preflight_weighs_the_checks_against_the_planner() {
    let up = |obstacle| refused(Command::Up, obstacle);
    check(
        up(None),
        &[
            "plan:!too-few-healthy not-a-member@n1 !port-taken@n2",
            "plan:!node-in-other-cluster@n1 !foreign-etcd@n1",
            "replacement-pending@n1 => !replacement-pending@n1",
            "plan:!earlier-attempt/kubernetes !port-taken@n1 => !earlier-attempt/kubernetes",
        ],
    );
    check(
        up(Some(Obstacle::ForeignData)),
        &[
            "plan:!foreign-data@n1 !stopped-etcd@n2 => !stopped-etcd@n2",
            "plan:!foreign-data@n1 disk-small@n1",
        ],
    );
    check(
        up(Some(Obstacle::QuorumDataLost)),
        &[
            "plan:!lost-quorum !deleted-data/quorum => !deleted-data/quorum",
            "plan:!lost-quorum deleted-data/quorum",
        ],
    );
    check(
        up(Some(Obstacle::UnlistedMember)),
        &["plan:!member-not-answering/unlisted replacement-pending@n1 => !replacement-pending@n1"],
    );
    check(
        up(Some(Obstacle::DoubtfulData)),
        &["plan:!damaged-data@n1 removed-member@n2 not-a-member@n3 => !damaged-data@n1"],
    );
}

#[test]
fn the_command_decides_what_applies_and_what_blocks() {
    let refusals = "!key-not-here !root-user-missing !older-file !no-tls !cannot-take-over@n1";
    let as_warnings = format!("{refusals} => {}", refusals.replace('!', ""));
    check(refused(Command::Up, None), &[refusals]);
    check(
        refused(Command::Check, None),
        &[
            &as_warnings,
            "plan:!too-few-healthy => too-few-healthy",
            "plan:!lost-quorum !port-taken@n1",
            "first:!too-few-reached",
        ],
    );
    check(
        refused(Command::Reset, None),
        &[
            "!foreign-etcd@n1 !missed-restore@n1 !port-taken@n2 => !foreign-etcd@n1",
            "plan:!unknown-cluster first:!no-certificates",
            "plan:!too-few-healthy =>",
        ],
    );
}

#[test]
fn one_consent_covers_everything_that_is_in_the_way() {
    let nodes = |names: &str| names.split(' ').map(name).collect();
    let files = "!file-in-the-way@n2 !other-unit@n3";

    let separate = decide(parse_all(files), preflight(Command::Up));
    let offered: Vec<_> = separate.iter().flat_map(Diagnosis::fixes).cloned().collect();
    assert_eq!(offered, vec![Fix::MoveAside { nodes: nodes("n2 n3") }; 2]);

    let detected = parse_all(&format!("plan:!earlier-attempt/empty {files} disk-small@n1"));
    let joined = decide(detected, refused(Command::Up, None));
    assert_eq!(joined.iter().map(describe).join(" "), "!earlier-attempt/empty disk-small@n1");
    assert_eq!(joined[0].fixes(), [Fix::StartOver { nodes: nodes("n1 n2 n3"), is_unused: true }]);
    assert_eq!(joined[0].evidence.len(), 2);
}

#[test]
fn a_verdict_shows_causes_and_not_their_consequences() {
    let after = |reported: &str, rows: &[&str]| {
        let (reported, cut_off) = (&diagnoses(reported), &[name("n1")]);
        check(Occasion::Verdict(Verdict { reported, cut_off, ..Verdict::default() }), rows);
    };
    after(
        "",
        &[
            "cause:!no-answer@n1 !no-read@n2 !no-leader => !no-answer@n1",
            "cause:waiting-for-quorum@n1 !no-read@n2",
            "!no-read@n2 !no-leader => !no-read@n2",
            "!other-cluster@n1 !other-members@n1 !no-leader => !other-cluster@n1",
            "!other-cluster@n1 !other-members@n2",
            "!alarm/corrupt !data-differs@n1 => !data-differs@n1",
            "!alarm/nospace !data-differs@n1",
            "cause:!path deferred:peer-port-blocked@n1 => !path",
            "cause:!path deferred:peer-port-blocked@n2",
            "first:!tls-switch-unfinished cause:!no-answer@n1 => !tls-switch-unfinished",
        ],
    );
    after("!foreign-etcd@n1", &["!other-cluster@n1 !other-members@n1 !no-leader =>"]);
    after("!address-taken@n1", &["!no-read@n1 !no-leader =>", "!no-read@n2"]);
    after("!repair-first", &["cause:!no-answer@n1 slow-disk@n2 =>"]);

    let reported = &diagnoses("!tls-switch-unfinished");
    let in_tls_move = Verdict { reported, is_in_tls_move: true, ..Verdict::default() };
    check(Occasion::Verdict(in_tls_move), &["cause:!no-answer@n1 =>"]);
}

#[test]
fn a_cause_covers_the_edited_file_that_it_leads_with() {
    let edited = parse("deferred:!file-in-the-way@n1");
    let shown = |source: &str| {
        let mut cause = parse("cause:!no-answer@n1");
        let (node, source) = (name("n1"), source.to_owned());
        cause.diagnosis.lead = Some(Lead { node, source, description: String::new() });
        decide([cause, edited.clone()], Occasion::Verdict(Verdict::default())).len()
    };
    assert_eq!(shown(edited.value(placeholder::files).unwrap()), 1);
    assert_eq!(shown("/etc/hosts"), 2);
}

#[test]
fn a_lost_quorum_replaces_the_advice_to_rejoin() {
    let loss = diagnoses("!lost-quorum");
    let lost_quorum = Some(LostQuorum { finding: &loss[0], without_data: &[name("n1")] });
    let verdict = Verdict { lost_quorum, ..Verdict::default() };
    check(
        Occasion::Verdict(verdict),
        &["cause:!no-answer@n1 cause:!damaged-data@n2 => !lost-quorum", "cause:!no-answer@n2"],
    );
    check(Occasion::Verdict(Verdict { reported: &loss, ..verdict }), &["cause:!no-answer@n1 =>"]);
}

#[test]
fn a_run_adds_only_the_news_from_status_and_only_as_warnings() {
    let after = |reported: &str, rows: &[&str]| {
        check(Occasion::StatusInRun { reported: &diagnoses(reported) }, rows);
    };
    after("", &["!writes-time-out => writes-time-out", "older-file older-folder"]);
    after("learner@n1", &["learner@n1 =>", "learner =>", "learner@n2", "not-a-member@n1 =>"]);
    after("!no-way-in@n1", &["not-a-member@n1"]);
    after("other-hostname@n1", &["not-a-member@n1"]);
    after("!repair-first", &["!writes-time-out backup-overdue@n1 => backup-overdue@n1"]);
    after("older-file", &["older-folder change-not-applied =>", "ca-expires"]);
    after("key-not-here", &["older-folder learner@n1 => older-folder"]);
}

#[test]
fn a_step_does_not_repeat_a_fault_of_a_local_file() {
    let after = |reported, row| check(Occasion::Step { reported: &diagnoses(reported) }, &[row]);
    after("!certificate-key", "!certificate-unusable/verify@n1 =>");
    after("ca-expires", "!certificate-unusable/verify@n1");
    after("!certificate-key", "!task-failed@n1");
}

#[test]
fn the_screen_shows_each_problem_once_and_from_its_newest_source() {
    let on = |screen: Screen<'_>, rows: &[&str]| check(Occasion::Screen(screen), rows);
    let nothing = Screen::default();
    let rechecked = "run:change-not-applied run:database-nearly-full run:application-locked-out";
    on(
        nothing,
        &[
            rechecked,
            "run:learner@n1 status:learner@n2 => learner@n1",
            "run:learner@n1 status:!learner@n1 => !learner@n1",
            "run:learner@n1 run:learner@n2 poll:learner@n3",
            "poll:never-started status:never-started => never-started",
            "run:backup-overdue@n1 backups:backup-overdue@n1 => backup-overdue@n1",
            "status:application-locked-out run:older-file run:!repair-first",
        ],
    );

    let checked = &[Source::Applications, Source::Poll, Source::Status];
    let gone = format!("{rechecked} status:database-nearly-full =>");
    on(Screen { checked, ..nothing }, &[&gone, "run:slow-disk@n1"]);
    on(Screen { has_recovered: true, ..nothing }, &["run:!no-answer@n1 =>", "poll:learner@n1"]);
    on(Screen { is_repaired: true, ..nothing }, &["run:!repair-first =>", "run:slow-disk@n1"]);
    on(Screen { has_connected: true, ..nothing }, &["status:application-locked-out =>"]);
    on(
        Screen { departed: Some(&[name("n1")]), ..nothing },
        &["run:older-file run:!no-way-in@n1 =>", "run:!no-way-in@n2"],
    );
}

#[test]
fn a_run_ends_the_findings_that_it_has_made_untrue() {
    let left = |progress| {
        let all = diagnoses("not-a-member@n1 !not-a-member@n2 slow-disk@n1 apt-locked@n1");
        let mut all: Vec<_> = all.iter().map(Diagnosis::finding).collect();
        resolve(&mut all, progress);
        all.iter().map(|finding| &finding.id).join(" ")
    };
    assert_eq!(left(Progress::Planned), "not-a-member slow-disk apt-locked");
    assert_eq!(left(Progress::Applied), "slow-disk");
}

/// The keys that a rule names, or that merge. Without them, most random sets would meet no rule.
fn keys_with_rules() -> Vec<String> {
    let in_code = "earlier-attempt/empty earlier-attempt/kubernetes file-in-the-way replaces-etcd \
        removed-member data-differs alarm/corrupt repair-first no-answer path peer-port-blocked \
        key-not-here learner backup-overdue application-locked-out certificate-unusable/verify";
    let in_catalog = CATALOG.iter().flat_map(|sample| {
        let explained = catalog::explained_by(&sample.key).flat_map(|rule| &rule.findings);
        explained.flat_map(|key| [key.as_str(), sample.key.as_str()])
    });
    in_code.split_whitespace().chain(in_catalog).unique().map(str::to_owned).collect()
}

fn any_findings(most: usize) -> impl Strategy<Value = Vec<Detected>> {
    let every_key: Vec<_> = CATALOG.iter().map(|sample| sample.key.clone()).collect();
    let key = prop_oneof![4 => select(keys_with_rules()), 1 => select(every_key)];
    let sources = "check check check first plan cause deferred apps run poll status backups";
    let parts = (
        select(sources.split(' ').collect_vec()),
        select(vec!["", "!"]),
        key,
        select(vec!["n1", "n2"]),
    );
    let one = parts.prop_map(|(source, mark, key, node)| {
        let mut one = parse(&format!("{source}:{mark}{key}@{node}"));
        if !one.finding().headline.contains(node) && one.fixes().is_empty() {
            one.diagnosis.node = None;
        }
        one
    });
    prop::collection::vec(one, 0..most)
}

/// A merged finding lists its nodes in the order of detection, so only their number is compared.
fn as_set(findings: &Findings) -> Vec<String> {
    let line = |(source, one): (Source, &Diagnosis)| {
        format!("{source:?} {} {:?}", describe(one), one.value_by_name("merged"))
    };
    findings.with_sources().map(line).sorted().collect()
}

fn with_every_occasion(reported: &[Diagnosis], mut test: impl FnMut(Occasion<'_>)) {
    let (nodes, loss) = (&[name("n1")], &parse("!lost-quorum").diagnosis);
    let verdict = Verdict { reported, cut_off: nodes, ..Verdict::default() };
    let lost_quorum = Some(LostQuorum { finding: loss, without_data: nodes });
    let screen = Screen { checked: &[Source::Poll], departed: Some(nodes), ..Screen::default() };
    for occasion in [
        preflight(Command::Up),
        preflight(Command::Check),
        refused(Command::Reset, None),
        refused(Command::Up, Some(Obstacle::ForeignData)),
        refused(Command::Up, Some(Obstacle::UnlistedMember)),
        refused(Command::Up, Some(Obstacle::DoubtfulData)),
        refused(Command::Check, Some(Obstacle::QuorumDataLost)),
        Occasion::Review,
        Occasion::Step { reported },
        Occasion::Verdict(verdict),
        Occasion::Verdict(Verdict { is_in_tls_move: true, lost_quorum, ..verdict }),
        Occasion::Status,
        Occasion::StatusInRun { reported },
        Occasion::Screen(screen),
    ] {
        test(occasion);
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(123),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn a_decision_ignores_order_is_final_and_keeps_the_worst_level(
        (detected, shuffled) in any_findings(9).prop_flat_map(|all| (Just(all.clone()), Just(all).prop_shuffle())),
        reported in any_findings(3),
    ) {
        let reported: Vec<_> = reported.into_iter().map(|one| one.diagnosis).collect();
        with_every_occasion(&reported, |occasion| {
            let shown = decide(detected.clone(), occasion);
            assert_eq!(as_set(&decide(shuffled.clone(), occasion)), as_set(&shown), "{occasion:?}");

            let again = shown.with_sources().map(|(source, one)| Detected::new(source, one.clone()));
            assert_eq!(decide(again, occasion), shown, "{occasion:?}");

            let applicable = occasion.applicable(detected.clone());
            let seen = occasion.reported().iter().map(Diagnosis::level).max();
            let worst = applicable.iter().map(|one| one.level()).max();
            assert!(shown.worst().max(seen) >= worst, "{occasion:?}");
        });
    }
}
