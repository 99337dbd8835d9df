//! Checks that the scripts turn on every pair of features together. Most faults need two of them.

use std::fs;

use super::script;

const FEATURES: [&str; 9] = [
    "client_ca",
    "client_address",
    "authentication",
    "firewall",
    "closed_peer_port",
    "schedule",
    "company_ca",
    "import",
    "older_copy",
];

pub(crate) fn every_pair_of_features_is_on_some_cluster() {
    let read = |path| fs::read_to_string(path).expect("a script");
    let scripts: Vec<String> =
        script::files(&script::folder(), "test").into_iter().map(read).collect();
    let lines = scripts.iter().flat_map(|text| text.lines());
    let clusters: Vec<Vec<&str>> = lines
        .filter_map(|line| Some(line.strip_prefix("# features:")?.split_whitespace().collect()))
        .collect();
    for feature in clusters.iter().flatten() {
        assert!(FEATURES.contains(feature), "{feature} is not one of {FEATURES:?}");
    }

    let mut missing = Vec::new();
    for (index, first) in FEATURES.iter().enumerate() {
        for second in &FEATURES[index + 1..] {
            if !clusters.iter().any(|cluster| cluster.contains(first) && cluster.contains(second)) {
                missing.push(format!("{first} and {second}"));
            }
        }
    }
    assert!(missing.is_empty(), "no script has: {}", missing.join(", "));
}
