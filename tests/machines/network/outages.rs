//! Packets are dropped at a random moment. Plain ssh is the judge for a shell, and etcdctl for the page.

use std::{
    env,
    time::{Duration, Instant},
};

use super::route::{CODE_PROMPT, Route};
use crate::{
    shared::session::Session,
    simulation::model::random::Random,
    support::{
        firewall::Firewall,
        fixture::{bare, cluster},
        lab::{Lab, retry_within},
        pool::Test,
        run::arguments,
        scenario::{N1, N2, N3, Scenario},
        screen::{ENTER, UP},
    },
};

const OUTAGE: Duration = Duration::from_secs(15);
/// TCP tries again only every two minutes after a long outage.
const RECOVERY_FACTOR: u32 = 8;
const NETWORK_WORDS: [&str; 4] = ["connection", "network", "did not answer", "cannot be reached"];

/// `QUORATE_SEED` gives other moments, and swaps one node for all.
pub(crate) fn random_outages() -> Vec<Test> {
    let mut seed =
        env::var("QUORATE_SEED").map_or(0, |seed| seed.parse::<u64>().expect("a number"));
    let mut tests = Vec::new();
    for (way, machines) in [("direct", 3), ("jump_host", 5)] {
        for work in ["up", "restart", "backup", "page", "shell"] {
            seed += 1;
            tests.push(Test {
                name: format!("network::outages::{work}::{way}"),
                fixture: if work == "up" { bare(machines) } else { cluster(3).machines(machines) },
                body: Box::new(move |lab| play(lab, work, seed)),
            });
        }
    }
    tests
}

fn play(lab: &Lab, work: &str, seed: u64) {
    let mut cluster =
        if work == "up" { Scenario::file_only(lab, 3) } else { Scenario::prepared(lab) };
    let has_jump_host = lab.nodes().len() > 3;
    let route =
        if has_jump_host { Route::through_jump_host(&mut cluster) } else { Route::direct(lab) };

    let mut random = Random::new(seed);
    let node = [N1, N2, N3][random.below(3)];
    let moment =
        Duration::from_millis(random.below(if work == "backup" { 600 } else { 4000 }) as u64);
    let is_one = seed.is_multiple_of(2);
    match work {
        "page" => watch_page(&cluster, route, node, moment),
        "shell" => edit_from_page(&cluster, route, is_one.then_some(N3), moment),
        _ => run(&cluster, route, work, is_one.then_some(node), moment),
    }
}

/// Reads the screen for `time`. Each frame has to pass the `check`.
#[track_caller]
fn watch(session: &mut Session, time: Duration, check: impl Fn(&str) -> bool) {
    let started_at = Instant::now();
    while started_at.elapsed() < time {
        session.read(Duration::from_millis(20));
        assert!(check(&session.text()), "{}", session.text());
    }
}

fn run<'a>(
    cluster: &Scenario<'a>,
    mut route: Route<'a>,
    command: &str,
    node: Option<&'a str>,
    moment: Duration,
) {
    let mut session = route.open(&[command, cluster.save(), "--plain", "--yes"]);
    watch(&mut session, moment, |_| true);
    let outage = route.cut(node);
    watch(&mut session, OUTAGE, |_| true);
    drop(outage);

    let (code, output) = (session.wait_for_exit().0, session.raw_text());
    println!("{command}: {node:?} was cut after {moment:?}; exit code {code}");
    assert!(output.matches("retrying").count() <= 1, "{output}");
    if code != 0 {
        assert!(NETWORK_WORDS.iter().any(|word| output.contains(word)), "{output}");
        let advice =
            output.rsplit_once("  continue").and_then(|(_, rest)| rest.split_once("quorate "));
        let advice = advice.and_then(|(_, rest)| rest.lines().next()).map(arguments);
        let again = advice.as_ref().map_or(command, |words| &words[0]);

        let mut session = route.open(&[again, cluster.save(), "--plain", "--yes"]);
        assert_eq!(session.wait_for_exit().0, 0, "{output}\n{}", session.raw_text());
    }
    assert_eq!(healthy_members(cluster.lab(), N1), 3, "{output}");
    assert!(command != "backup" || cluster.path("backups").exists(), "{output}");
}

fn healthy_members(lab: &Lab, node: &str) -> usize {
    let script = ". /etc/profile.d/etcdctl.sh; etcdctl endpoint health --cluster 2>&1 || :\n";
    lab.run_on(node, script).matches("is healthy").count()
}

fn open_page(cluster: &Scenario<'_>, route: &mut Route<'_>) -> Session {
    let mut page = route.open(&[cluster.save()]);
    page.wait_longer("Make changes", RECOVERY_FACTOR);
    page
}

fn watch_page<'a>(cluster: &Scenario<'a>, mut route: Route<'a>, node: &'a str, moment: Duration) {
    let mut page = open_page(cluster, &mut route);
    watch(&mut page, moment, |_| true);
    let before = route.connections();

    let outage = route.cut(Some(node));
    page.wait_for(" DEGRADED ");
    assert_eq!(healthy_members(cluster.lab(), cluster.others(node)[0]), 2);
    page.wait_longer("Replace", RECOVERY_FACTOR);
    watch(&mut page, 3 * OUTAGE, |text| text.contains(" DEGRADED ") && !text.contains(CODE_PROMPT));
    // With a second prompt, this would never end.
    let mut status = route.open(&["status", cluster.save()]);
    status.wait_longer("Writes still work", RECOVERY_FACTOR);
    status.wait_for_exit();
    drop(outage);
    page.wait_longer(" HEALTHY ", RECOVERY_FACTOR);

    let outage = route.cut(None);
    page.wait_longer("quorate keeps trying", RECOVERY_FACTOR);
    watch(&mut page, OUTAGE, |text| {
        text.contains("No member can be reached")
            && text.contains("days left")
            && !text.contains("eplace")
    });
    drop(outage);
    page.wait_longer(" HEALTHY ", RECOVERY_FACTOR);
    assert_eq!(healthy_members(cluster.lab(), node), 3);
    // A tunnel that was given up can still connect, and then lasts for sshd's `LoginGraceTime`.
    let minutes = if route.has_jump_host { 3 } else { 1 };
    retry_within(Duration::from_mins(minutes), || {
        page.read(Duration::from_secs(1));
        let now = route.connections();
        let is_as_before = now.lines().count() == before.lines().count();
        is_as_before.ok_or_else(|| format!("as many connections as\n{before}There are\n{now}"))
    });
}

fn edit_from_page<'a>(
    cluster: &Scenario<'a>,
    mut route: Route<'a>,
    cut: Option<&'a str>,
    moment: Duration,
) {
    let mut page = open_page(cluster, &mut route);
    page.press(UP);
    page.answer("the log of icc-etcd-3", "s");
    let mut shells = [route.plain_ssh(N3), page];
    begin_editing(&mut shells);
    watch(&mut shells[1], moment, |_| true);

    let outage = route.cut(cut);
    watch(&mut shells[1], OUTAGE, |_| true);
    shells[1].wait_for("No connection to icc-etcd-3");
    drop(outage);
    finish_editing(cluster.lab(), N3, &mut shells);
}

/// The member's own connection is the first to that machine, and then carries the others.
pub(crate) fn a_shell_survives_behind_a_member_as_jump_host(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    cluster.add_line("ssh", &format!("jump = \"{}\"", lab.address(N1)));
    edit_from_page(&cluster, Route::direct(lab), None, Duration::ZERO);
}

pub(crate) fn nano_keeps_its_text_for_15_seconds(lab: &Lab) {
    edit_in_lab(lab, OUTAGE);
}

pub(crate) fn nano_keeps_its_text_for_five_minutes(lab: &Lab) {
    edit_in_lab(lab, Duration::from_mins(5));
}

fn edit_in_lab(lab: &Lab, time: Duration) {
    let mut route = Route::direct(lab);
    let mut student = route.open(&["up", &lab.file()]);
    student.answer_each(&[("Enter guided", ENTER), ("▸ Next: Certificates", ENTER)]);
    student.answer_each(&[("▸ Do it by hand", ENTER)]);
    let mut shells = [student, route.open(&["shell", N1, &lab.file(), "-q"]), route.plain_ssh(N1)];
    begin_editing(&mut shells);

    let (outage, cut_at) = (route.cut(Some(N1)), Instant::now());
    let student = &mut shells[0];
    student.wait_for("no connection");
    println!("the outage was shown after {:?}", cut_at.elapsed());
    student.press("\x192");
    student.answer("root@icc-etcd-2:~#", "echo still $((6 * 7))\r");
    student.answer("still 42", "\x191");
    watch(student, time.saturating_sub(cut_at.elapsed()), |text| text.contains("no connection"));
    drop(outage);

    student.wait_longer("icc-etcd-1 is back", RECOVERY_FACTOR);
    println!("the shell was back after {:?}", cut_at.elapsed());
    finish_editing(lab, N1, &mut shells);
    shells[0].press("mkdir /etc/etcd\r");
    shells[0].wait_longer("✓ /etc/etcd exists", RECOVERY_FACTOR);
}

fn begin_editing(shells: &mut [Session]) {
    for (index, shell) in shells.iter_mut().enumerate() {
        shell.answer(":~#", &format!("nano notes{index}; echo saved $?\r"));
        shell.answer("GNU nano", "unsaved");
        shell.wait_for("unsaved");
    }
}

fn finish_editing(lab: &Lab, node: &str, shells: &mut [Session]) {
    for (index, shell) in shells.iter_mut().enumerate() {
        shell.press(" text\x18y\r");
        shell.wait_longer("saved 0", RECOVERY_FACTOR);
        assert_eq!(lab.run_on(node, &format!("cat notes{index}\n")), "unsaved text");
    }
}

pub(crate) fn a_page_that_opens_without_a_network_says_so_and_recovers(lab: &Lab) {
    const CUT_OFF: &str = "No member can be reached from this computer";
    let cluster = Scenario::prepared(lab);
    let mut route = Route::direct(lab);

    let outage = route.cut(None);
    let mut page = route.open(&[cluster.save()]);
    let check = cluster.run(&["check"]).assert_prints(CUT_OFF).output();
    assert!(!check.contains("quorate replace"), "{check}");
    page.wait_longer("quorate keeps trying", RECOVERY_FACTOR);
    assert!(page.text().contains(CUT_OFF), "{}", page.text());
    let is_misleading = |frame: &String| frame.contains("eplace") || frame.contains("problem 1");
    assert_eq!(page.frames().into_iter().find(is_misleading), None);
    drop(outage);
    page.wait_until("a healthy page", RECOVERY_FACTOR, |text| {
        text.contains(" HEALTHY ") && text.contains("days left")
    });
    drop(page);

    // This login fails before the others have succeeded.
    let _gone = Firewall::new(lab, N3, &["reject"]);
    let check = cluster.run(&["check"]).assert_prints("quorate replace icc-etcd-3").output();
    assert!(!check.contains(CUT_OFF), "{check}");
}
