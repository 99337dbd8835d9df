//! What every form of the recorded run must show, second by second.

use quorate::runtime::history::narration::Narration;

/// Each chapter's title, and texts of which each of its frames has at least one.
const EVIDENCE: &[(&str, &[&str])] = &[
    ("quorate", &["only one side can write"]),
    ("Which machines?", &["✓ Debian 12"]),
    ("What is it for?", &["Used for"]),
    ("The plan", &["in six steps"]),
    ("A step by hand", &["root@icc-etcd-1:~#"]),
    ("Install", &["Installing etcd.", "etcd is installed."]),
    ("Start", &["▸ Start", "✓ Start"]),
    ("The member table", &["PEER ADDRS"]),
    ("Drill: stop the leader", &["▸ stop", "▸ election", "writes work again"]),
    ("Predict", &["PREDICT"]),
    ("Drill: split the network", &["Two of five: no quorum"]),
    ("No majority, no write", &["it was never acknowledged"]),
    ("The network heals", &["The two sides meet again", "no acknowledged write was lost"]),
    ("A member loses its data", &["is down"]),
    ("The repair's plan", &["its data is gone"]),
    ("The repair", &["Add icc-etcd-"]),
    ("Repaired", &["Your cluster is up"]),
];

/// Results that appear within a chapter. Like each chapter, they have to stay for [`READING_SAMPLES`].
const RESULTS: [&str; 3] = ["icc-etcd-1 ✓···", "as you predicted", "is gone: no majority"];
const READING_SAMPLES: usize = 3;
/// This many equal samples, one per second, span 4 s.
const STILL_SAMPLES: usize = 5;

pub(crate) fn narration() -> Narration {
    Narration::parse(include_str!("../../assets/demo/narration.toml")).expect("a narration")
}

/// Takes the rows of one frame per second, at 80×24.
#[track_caller]
pub(crate) fn assert_presentable(frames: &[Vec<String>]) {
    assert!((55..=75).contains(&frames.len()), "the demo takes {} s", frames.len());
    let poster = frames[0].join("\n");
    assert!(poster.matches("✗ times out").count() == 2 && poster.contains("is stale"), "{poster}");
    assert!(poster.contains("✓ count = ") && poster.contains("as you predicted"), "{poster}");
    let (narration, mut titles) = (narration(), Vec::new());
    for (second, rows) in frames.iter().enumerate() {
        let (screen, page, footer) = (rows.join("\n"), rows[..21].join("\n"), rows[21..].concat());
        let has_text = |row: &&String| row.contains(char::is_alphanumeric);
        let is_empty = rows[2..21].iter().filter(has_text).count() < 8;
        assert!(!is_empty && !page.contains("No output yet"), "empty at {second} s:\n{screen}");
        assert!(!footer.contains('…'), "cut off at {second} s:\n{screen}");
        let chapters = narration
            .chapter
            .iter()
            .filter_map(|chapter| Some((chapter.title.as_ref()?, &chapter.caption)));
        let mut captions =
            chapters.chain(narration.poster.iter().map(|poster| (&poster.title, &poster.caption)));
        let caption =
            captions.find(|(title, says)| footer.contains(*title) && footer.contains(*says));
        let title = caption.map(|(title, _)| title.as_str());
        let evidence = EVIDENCE.iter().filter(|(known, _)| Some(*known) == title);
        let fits = evidence.flat_map(|(_, texts)| *texts).any(|text| page.contains(text));
        assert!(fits, "not about {title:?} at {second} s:\n{screen}");
        titles.extend(title);
    }
    for chapter in titles.chunk_by(PartialEq::eq) {
        assert!(chapter.len() >= READING_SAMPLES, "too short to read: {chapter:?}");
    }
    for result in RESULTS {
        let samples = frames.iter().filter(|rows| rows.concat().contains(result)).count();
        assert!(samples >= READING_SAMPLES, "{result:?} stays for {samples} s");
    }
    titles.dedup();
    assert_eq!(titles, EVIDENCE.iter().map(|(title, _)| *title).collect::<Vec<_>>());
    // The clocks in the header and the footer do not count as movement.
    for (second, window) in frames.windows(STILL_SAMPLES).enumerate() {
        let moves = window.iter().any(|rows| rows[1..21] != window[0][1..21]);
        assert!(moves, "still from {second} s on:\n{}", window[0].join("\n"));
    }
}
