//! What every form of the recorded run must show, second by second.

use quorate::runtime::history::narration::Narration;

/// Each chapter's title, and texts of which each of its frames has at least one.
const EVIDENCE: &[(&str, &[&str])] = &[
    ("The plan", &["▸ Preflight", "in six steps"]),
    ("Certs, install, config", &["▸ Certificates", "▸ Install", "▸ Configure"]),
    ("Start", &["▸ Start", "▸ Verify"]),
    ("The member table", &["PEER ADDRS"]),
    ("Drill: stop the leader", &["▸ stop", "▸ election", "writes work again"]),
    ("Drill: the member returns", &["▸ restart", "✓ restart"]),
    // A poll notices the fault, and then the machines are checked.
    ("A member loses its data", &["HEALTHY", "is down", "▸ Preflight"]),
    ("The repair's plan", &["its data is gone", "Add icc-etcd-"]),
    ("The repair", &["Add icc-etcd-"]),
    ("Repaired", &["Your cluster is up"]),
];

/// This many equal samples, one per second, span 3 s.
const STILL_SAMPLES: usize = 4;

pub(crate) fn narration() -> Narration {
    Narration::parse(include_str!("../../assets/demo/narration.toml")).expect("a narration")
}

/// Takes the rows of one frame per second, at 80×24.
#[track_caller]
pub(crate) fn assert_presentable(frames: &[Vec<String>]) {
    assert!((38..=55).contains(&frames.len()), "the demo takes {} s", frames.len());
    let (narration, mut titles) = (narration(), Vec::new());
    for (second, rows) in frames.iter().enumerate() {
        let (screen, page, footer) = (rows.join("\n"), rows[..21].join("\n"), rows[21..].concat());
        let has_text = |row: &&String| row.contains(char::is_alphanumeric);
        let is_empty = rows[2..21].iter().filter(has_text).count() < 8;
        assert!(!is_empty && !page.contains("No output yet"), "empty at {second} s:\n{screen}");
        assert!(!footer.contains('…'), "cut off at {second} s:\n{screen}");
        let captioned = narration.chapter.iter().filter(|entry| !entry.skip).find(|entry| {
            footer.contains(&entry.says)
                && entry.title.as_ref().is_some_and(|title| footer.contains(title))
        });
        let title = captioned.and_then(|entry| entry.title.as_deref());
        let evidence = EVIDENCE.iter().filter(|(known, _)| Some(*known) == title);
        let fits = evidence.flat_map(|(_, texts)| *texts).any(|text| page.contains(text));
        assert!(fits, "not about {title:?} at {second} s:\n{screen}");
        titles.extend(title);
    }
    titles.dedup();
    assert_eq!(titles, EVIDENCE.iter().map(|(title, _)| *title).collect::<Vec<_>>());
    // The clocks in the header and the footer do not count as movement.
    for (second, window) in frames.windows(STILL_SAMPLES).enumerate() {
        let moves = window.iter().any(|rows| rows[1..21] != window[0][1..21]);
        assert!(moves, "still from {second} s on:\n{}", window[0].join("\n"));
    }
}
