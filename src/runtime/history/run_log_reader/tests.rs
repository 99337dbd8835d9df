use proptest::prelude::*;

use super::*;
use crate::logic::{
    record::{PageView, RunOutcome},
    script::{Step, TaskId},
};

const HEALTHY: &str = include_str!("../../../../tests/fixtures/screens/healthy.ndjson");
const LOGS: [&str; 4] = [
    HEALTHY,
    include_str!("../../../../tests/fixtures/screens/no-packages.ndjson"),
    include_str!("../../../../tests/fixtures/screens/foreign-data.ndjson"),
    include_str!("../../../../tests/fixtures/screens/agrees.ndjson"),
];

fn open_log(bytes: &[u8]) -> Result<RunLogReader, RunLogError> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), bytes).unwrap();
    RunLogReader::open(file.path())
}

/// The reference implementation: applies every event up to `ms`.
fn replay_until(log: &str, ms: u64) -> RunView {
    let mut state = RunView::default();
    for line in log.lines() {
        let record: Record = serde_json::from_str(line).unwrap();
        if record.ms <= ms {
            state.apply(&record);
        }
    }
    state
}

fn write(events: &[Record]) -> String {
    events.iter().map(|e| serde_json::to_string(e).unwrap() + "\n").collect()
}

#[test]
fn seeking_matches_replay_for_real_runs() {
    for log in LOGS {
        let reader = open_log(log.as_bytes()).unwrap();
        let end = reader.end_ms();
        for ms in (0..=end + 40).step_by(usize::try_from(end / 97).unwrap().max(1)) {
            assert!(reader.state_at(ms) == replay_until(log, ms), "at {ms}");
        }
        assert_eq!(reader.state_at(u64::MAX), replay_until(log, u64::MAX));
        assert!(reader.notes().is_empty(), "{:?}", reader.notes());
    }
}

#[test]
fn output_with_invalid_utf8_is_skipped() {
    let mut lines: Vec<Vec<u8>> = HEALTHY.lines().map(|line| line.as_bytes().to_vec()).collect();
    let output = |line: &str| line.contains("\"is\":\"output\"");
    let line = HEALTHY.lines().position(output).unwrap();
    let field = HEALTHY.lines().nth(line).unwrap().find("\"lines\":[").unwrap();
    lines[line][field + 2] ^= 0x80;
    let reader = open_log(&lines.join(&b'\n')).unwrap();
    assert_eq!(reader.events(0).map(Result::unwrap).count(), reader.len());
    assert_eq!(reader.len(), lines.len() - 1);
}

#[test]
fn events_can_be_read_from_any_time() {
    let reader = open_log(HEALTHY.as_bytes()).unwrap();
    let all: Vec<_> = reader.events(0).map(Result::unwrap).collect();
    let parsed: Vec<Record> = HEALTHY.lines().map(|l| serde_json::from_str(l).unwrap()).collect();
    assert_eq!(all, parsed);
    for from in [1, 500, 3000, reader.end_ms(), reader.end_ms() + 1] {
        let some: Vec<_> = reader.events(from).map(Result::unwrap).collect();
        let want: Vec<_> = all.iter().filter(|e| e.ms >= from).cloned().collect();
        assert!(some == want, "from {from}");
    }
}

#[test]
fn chapters_are_steps_findings_marks_and_the_end() {
    let chapter_keys = |log: &str| {
        let reader = open_log(log.as_bytes()).unwrap();
        reader.chapters().iter().map(|c| c.key.clone()).collect::<Vec<_>>()
    };
    assert_eq!(
        chapter_keys(HEALTHY),
        [
            "preflight",
            "ready",
            "certificates",
            "install",
            "configure",
            "start",
            "start-quorum",
            "verify",
            "end"
        ]
    );
    let mut marked: Vec<_> = open_log(HEALTHY.as_bytes()).unwrap().events(0).flatten().collect();
    let text = "Look at this".to_owned();
    marked.insert(300, Record::new(marked[300].ms, Event::Marked { text }));
    assert!(chapter_keys(&write(&marked)).contains(&"Look at this".to_owned()));
    assert!(
        chapter_keys(LOGS[2]).contains(&"foreign-data".to_owned()),
        "{:?}",
        chapter_keys(LOGS[2])
    );
}

#[test]
fn damage_is_reported_and_skipped() {
    let lines: Vec<_> = HEALTHY.lines().collect();
    let notes = |text: &str| open_log(text.as_bytes()).unwrap().notes().join(" ");

    let truncated = &HEALTHY[..HEALTHY.len() / 2];
    let opened = open_log(truncated.as_bytes()).unwrap();
    assert!(opened.notes().join(" ").contains("Skipped the last line"), "{:?}", opened.notes());
    assert!(opened.notes().join(" ").contains("ends before the run does"));
    let whole = &truncated[..=truncated.rfind('\n').unwrap()];
    assert_eq!(opened.state_at(u64::MAX), replay_until(whole, u64::MAX));

    let mut some = lines.clone();
    some.insert(7, "Killed");
    some.insert(9, "{\"ms\":12,\"event\":{\"is\":\"output\",\"node\":\"icc-etcd-1\",\"li}}");
    let damaged = some.join("\n");
    assert!(notes(&damaged).contains("2 lines that cannot be read, from line 8"), "{damaged}");
    let damaged = open_log(damaged.as_bytes()).unwrap();
    assert_eq!(damaged.state_at(u64::MAX), replay_until(HEALTHY, u64::MAX));

    let twice = format!("{HEALTHY}{HEALTHY}");
    assert!(notes(&twice).contains("Another run starts"), "{}", notes(&twice));
    assert_eq!(open_log(twice.as_bytes()).unwrap().events(0).count(), lines.len());
    assert!(open_log(b"").unwrap_err().to_string().contains("is empty"));
    let foreign = open_log(b"[1, 2]\n{\"version\": 2, \"width\": 80}\n").unwrap_err().to_string();
    assert!(foreign.contains("is not a run log"), "{foreign}");
    let foreign = open_log(&vec![0xff; 100_000]).unwrap_err().to_string();
    assert!(foreign.contains("is not a run log"), "{foreign}");
    assert!(matches!(RunLogReader::open(Path::new("/")), Err(RunLogError::Io(_))));
}

/// The log is synthetic, because no version writes format 3 yet.
#[test]
fn a_newer_format_is_reported_and_still_read() {
    let later = HEALTHY.replacen("\"format\":2", "\"format\":3", 1);
    let later =
        later.replacen('\n', "\n{\"ms\":1,\"event\":{\"is\":\"danced\",\"with\":\"me\"}}\n", 3);
    let reader = open_log(later.as_bytes()).unwrap();
    assert!(
        reader.notes().join(" ").contains("in format 3; this version knows format 2"),
        "{:?}",
        reader.notes()
    );
    assert!(reader.notes().join(" ").contains("3 so far"), "{:?}", reader.notes());
    let mut state = reader.state_at(u64::MAX);
    state.started.as_mut().unwrap().format = 2;
    assert_eq!(state, replay_until(HEALTHY, u64::MAX));
}

#[test]
fn a_value_of_a_newer_version_leaves_its_event_intact() {
    let refusal = include_str!("../../../../tests/fixtures/screens/foreign-data.ndjson");
    let whole = replay_until(refusal, u64::MAX);
    for (known, newer) in [
        (r#""operation":"apply""#, r#""operation":"dance""#),
        (r#""kind":"move_aside""#, r#""kind":"dance""#),
        (r#""traces":[]"#, r#""traces":[{"kind":"dance"}]"#),
    ] {
        assert!(refusal.contains(known), "{known}");
        let reader = open_log(refusal.replace(known, newer).as_bytes()).unwrap();
        assert_eq!(reader.notes(), [""; 0], "{known}");
        assert!(reader.state_at(u64::MAX).findings[0].reads_like(&whole.findings[0]));
    }
}

#[test]
fn appended_events_are_picked_up() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let first = HEALTHY.find('\n').unwrap() + 1;
    std::fs::write(file.path(), &HEALTHY[..first + 10]).unwrap();
    let mut reader = RunLogReader::open(file.path()).unwrap();
    let mut events = reader.events(0);
    assert!(events.next().is_some() && events.next().is_none());
    for to in (first..HEALTHY.len()).step_by(997).chain([HEALTHY.len()]) {
        std::fs::write(file.path(), &HEALTHY[..to]).unwrap();
        reader.refresh().unwrap();
        for record in events.by_ref() {
            assert!(record.unwrap().ms <= reader.end_ms());
        }
        let is_whole = |line: &&str| serde_json::from_str::<Record>(line).is_ok();
        assert_eq!(reader.len(), HEALTHY[..to].lines().filter(is_whole).count());
    }
    assert!(!reader.refresh().unwrap(), "nothing was appended");
    assert_eq!(reader.ended(), Some(RunOutcome::Succeeded));
    assert_eq!(reader.state_at(3000), replay_until(HEALTHY, 3000));
    assert_eq!(reader.notes(), Vec::<String>::new());
}

/// Truncates each log at regular intervals, the short one at every 97th byte.
#[test]
fn truncation_never_panics() {
    for (log, step) in LOGS.into_iter().zip([97 * 23, 97 * 23, 97, 97 * 5]) {
        for end in (0..log.len()).step_by(step) {
            if let Ok(reader) = open_log(&log.as_bytes()[..end]) {
                let state = reader.state_at(u64::MAX);
                assert_eq!(state.ms, reader.end_ms());
                assert_eq!(reader.events(0).count(), reader.len());
            }
        }
    }
}

fn event() -> impl Strategy<Value = Event> {
    let node = (1..=6).prop_map(|n| format!("icc-etcd-{n}").parse().unwrap());
    let task = || TaskId::new(Step::Install, "packages");
    (node, 0..8, prop::collection::vec("[ -~é]{0,12}", 0..9)).prop_map(
        move |(node, kind, lines)| match kind {
            0 => Event::Connecting { node },
            1 => Event::StepStarted { node, step: Step::Install },
            2 => Event::TaskStarted { node, task: task() },
            3 => {
                let guided = lines.is_empty();
                let by_hand = lines.len() == 1;
                Event::Viewed(PageView {
                    node,
                    step: Step::Install,
                    guided,
                    by_hand,
                    leads_chapters: false,
                })
            }
            4 => Event::Progress {
                node,
                task: task(),
                percent: 7,
                activity: lines.concat(),
                upload: None,
            },
            _ => Event::Output { node, task: task(), left_out: lines.len() as u64 % 3, lines },
        },
    )
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 12, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn seeking_matches_replay(
        steps in prop::collection::vec((0..3_u64, event()), 1..250),
        times in 1..80_usize,
        at in 0.0..1.1_f64,
    ) {
        let mut events: Vec<Record> = HEALTHY.lines().take(1).map(|l| serde_json::from_str(l).unwrap()).collect();
        let mut ms = 0;
        // Repeat the steps, so that some cases span several snapshots.
        for (delay, event) in steps.iter().cycle().take(steps.len() * times) {
            ms += delay;
            events.push(Record::new(ms, event.clone()));
        }
        let log = write(&events);
        let reader = open_log(log.as_bytes()).unwrap();
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, clippy::cast_precision_loss, reason = "any moment will do")]
        let at = (ms as f64 * at) as u64;
        prop_assert_eq!(reader.len(), events.len());
        prop_assert!(reader.state_at(at) == replay_until(&log, at));
        let (_, rest) = reader.seek(at);
        prop_assert_eq!(rest.count(), events.iter().filter(|e| e.ms > at).count());
        prop_assert_eq!(reader.events(at).count(), events.iter().filter(|e| e.ms >= at).count());
    }

    #[test]
    fn flipped_bytes_break_nothing(flips in prop::collection::vec((0.0..1.0_f64, any::<u8>()), 1..60), log_index in 0..4_usize) {
        let mut bytes = LOGS[log_index].as_bytes().to_vec();
        for (at, mask) in flips {
            #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, clippy::cast_precision_loss, reason = "any place will do")]
            let at = (bytes.len() as f64 * at) as usize;
            bytes[at] ^= mask;
        }
        if let Ok(reader) = open_log(&bytes) {
            let _ = (reader.notes(), reader.state_at(u64::MAX), reader.events(0).count());
        }
    }

    #[test]
    fn random_lines_break_nothing(text in "([ -~]{0,40}\n){0,40}", after in any::<bool>()) {
        let text = if after { format!("{HEALTHY}{text}") } else { text };
        if let Ok(reader) = open_log(text.as_bytes()) {
            prop_assert!(after);
            prop_assert!(reader.state_at(u64::MAX) == replay_until(HEALTHY, u64::MAX));
        }
    }
}

/// Older versions logged the passwords of mirrors and settings.
#[test]
fn promise_6_a_log_is_read_without_its_passwords() {
    let old = include_str!("../../../../tests/fixtures/0.9/operator/restart.ndjson");
    for (logged, shown) in [
        ("from http://jo:pw@mirror", "from http://…@mirror"),
        ("is: ETCD_DISCOVERY_PASSWORD=pw", "is: ETCD_DISCOVERY_PASSWORD=…"),
        ("is: ETCD_INITIAL_CLUSTER_TOKEN=db", "is: ETCD_INITIAL_CLUSTER_TOKEN=db"),
    ] {
        let probed = |text: &str| Event::Probed {
            node: "icc-etcd-1".parse().unwrap(),
            task: TaskId::new(Step::Configure, "settings"),
            passed: false,
            differences: vec![text.to_owned()],
        };
        let start = old.lines().next().unwrap();
        let log = format!("{start}\n{}", write(&[Record::new(1, probed(logged))]));
        assert_eq!(parse_log(&log)[1].event, probed(shown));
    }
}
