//! Generates the scripts for clusters that people have built by hand: as few as can cover every pair
//! of the values below. Their text and their shell functions are in `tests/advice/import/hand_built`.

use std::{collections::BTreeSet, env, fs};

use super::script::{self, Script};

/// Each shell variable of a case, and its values. The first two have the most.
const FACTORS: [(&str, &[&str]); 14] = [
    (
        "STATE",
        &[
            "healthy",
            "expired",
            "full",
            "wiped",
            "unstarted",
            "stopped",
            "dead",
            "reinstalled",
            "twodead",
            "scheme",
            "port",
            "listener",
            "moved",
            "misadded",
            "unready",
            "nohup",
        ],
    ),
    ("SOURCE", &["release", "package", "usrbin", "opt"]),
    ("SETTINGS", &["flags", "variables", "yaml"]),
    ("TLS", &["plain", "shared", "profiles"]),
    ("SIZE", &["three", "one"]),
    ("OPENING", &["import", "wizard"]),
    ("OWNER", &["root", "etcd"]),
    ("DATA", &["usual", "elsewhere"]),
    ("WAL", &["inside", "apart"]),
    ("SINCE", &["restarted", "running"]),
    ("UNIT", &["etc", "vendor"]),
    ("FILE", &["default", "conf"]),
    ("BOOT", &["enabled", "disabled"]),
    ("NAMES", &["simple", "dotted", "at"]),
];

/// A cluster without TLS has no certificates. A cluster of one dies with its machine, and has no
/// peer to dial it, or to add it again.
const IMPOSSIBLE: [Pair; 7] = [
    ["expired", "plain"],
    ["scheme", "plain"],
    ["dead", "one"],
    ["reinstalled", "one"],
    ["twodead", "one"],
    ["listener", "one"],
    ["misadded", "one"],
];
/// The gate runs the first case with this pair.
const IN_GATE: Pair = ["unstarted", "one"];
/// The most answers that a case may need. Three members get their units one after another.
const MAX_STEPS: usize = 7;

/// One etcd that the user wants to grow: `STATE`, `SOURCE`, `SETTINGS`, `BOOT` and `OTHERS`. The
/// package can be `untouched`, and its unit `masked`. The other two machines are `unlisted` in the
/// wizard, or are listed: `idle`, or `packaged` with the etcd that their own package starts.
const SINGLE_MACHINES: [[&str; 5]; 7] = [
    ["healthy", "package", "untouched", "enabled", "idle"],
    ["healthy", "package", "untouched", "enabled", "packaged"],
    ["stopped", "package", "untouched", "enabled", "packaged"],
    ["stopped", "package", "untouched", "disabled", "unlisted"],
    ["stopped", "package", "untouched", "masked", "idle"],
    ["healthy", "release", "flags", "enabled", "idle"],
    ["stopped", "package", "variables", "enabled", "idle"],
];

/// One value of each factor. No two factors share a value.
type Case = Vec<&'static str>;
type Pair = [&'static str; 2];

pub(crate) fn scripts() -> Vec<Script> {
    let cases = cases();
    let in_gate = cases.iter().find(|case| has(case, IN_GATE));
    let paired = cases.iter().map(|case| script_of(case, "unlisted", in_gate == Some(case)));
    let single = SINGLE_MACHINES.iter().map(|[state, source, settings, boot, others]| {
        let case = [
            state, source, settings, "plain", "one", "wizard", "etcd", "usual", "inside",
            "running", "vendor", "default", boot, "simple",
        ];
        script_of(&case, others, false)
    });
    paired.chain(single).collect()
}

fn script_of(case: &[&'static str], others: &str, in_gate: bool) -> Script {
    let folder = script::folder().join("import/hand_built");
    let read = |name: &str| fs::read_to_string(folder.join(name)).expect("a part of a script");
    let kind = if case.contains(&"package") { "installed" } else { "bare" };
    let gate = if in_gate { " gate" } else { "" };
    let opening = if case.contains(&"wizard") { "wizard.part" } else { "import.part" };

    let mut parts = vec![format!("fixture {kind} 3{gate}")];
    for ((name, _), value) in FACTORS.iter().zip(case) {
        parts.push(format!("let {name} $ echo {value}"));
    }
    parts.push(format!("let OTHERS $ echo {others}"));
    let (loss, left) = match case[0] {
        "dead" => ("off n3\nlet MEMBERS $ echo 1 2", "n1,n2"),
        "twodead" => ("off n2\noff n3\nlet MEMBERS $ echo 1", "n1"),
        "reinstalled" => ("n3$ reinstall\nlet MEMBERS $ echo 1 2", "n1,n2"),
        _ => ("", "all"),
    };
    parts.extend([read("build.part"), loss.to_owned()]);
    parts.push(format!("until {left}$ if is_member; then has_settled; fi"));
    parts.extend([read(opening), "$ names_cause answer".to_owned()]);
    parts.extend(vec![read("step.part"); MAX_STEPS]);
    parts.push("$ is_finished".to_owned());
    parts.push(format!("until {left}$ if is_member; then serves_as_before; fi"));
    let is_paired = others == "unlisted" && !case.contains(&"untouched");
    let name =
        if is_paired { case.join("_") } else { format!("single_{}_{others}", case.join("_")) };
    Script::new(folder.join(name), parts.join("\n"))
}

/// One case for each pair of the first two factors, so no smaller set exists. Each further factor
/// gets the first of its columns that pairs it with all earlier ones. `QUORATE_SEED` gives other cases.
fn cases() -> Vec<Case> {
    let mut seed = env::var("QUORATE_SEED").map_or(0, |seed| seed.parse().expect("a number"));
    let mut cases: Vec<Case> = pairs(2).into_iter().map(Vec::from).collect();
    for count in 3..=FACTORS.len() {
        cases = loop {
            seed += 1;
            let wider = with_column(&cases, FACTORS[count - 1].1, seed);
            if pairs(count).into_iter().all(|pair| wider.iter().any(|case| has(case, pair))) {
                break wider;
            }
        };
    }
    cases
}

/// The cases of each state take the `values` in turn. The seed decides which case begins.
fn with_column(cases: &[Case], values: &[&'static str], seed: u64) -> Vec<Case> {
    let per_state = FACTORS[1].1.len();
    let shifts = openssl::sha::sha256(&seed.to_be_bytes());

    let mut cases = cases.to_vec();
    for (row, case) in cases.iter_mut().enumerate() {
        let turn = (row + usize::from(shifts[row / per_state])) % per_state;
        let mut candidates = values.iter().copied().cycle().skip(turn);
        let value = candidates.find(|value| !IMPOSSIBLE.contains(&[case[0], *value]));
        case.extend(value);
    }
    cases
}

/// The possible pairs of values of the first `count` factors.
fn pairs(count: usize) -> Vec<Pair> {
    let mut pairs = Vec::new();
    for (index, (_, firsts)) in FACTORS[..count].iter().enumerate() {
        for first in *firsts {
            let seconds = FACTORS[index + 1..count].iter().flat_map(|(_, values)| *values);
            pairs.extend(seconds.map(|second| [*first, *second]));
        }
    }
    pairs.retain(|pair| !IMPOSSIBLE.contains(pair));
    pairs
}

fn has(case: &[&'static str], pair: Pair) -> bool {
    pair.iter().all(|value| case.contains(value))
}

/// Counts the pairs without the generator's own list of them.
pub(crate) fn the_fewest_hand_built_clusters_cover_every_pair() {
    let cases = cases();
    assert_eq!(cases.len(), 16 * 4);
    assert!(!cases.iter().any(|case| IMPOSSIBLE.iter().any(|pair| has(case, *pair))));
    assert_eq!(scripts().iter().filter(|script| script.fixture.in_gate).count(), 1);

    for (left, (first, firsts)) in FACTORS.into_iter().enumerate() {
        for (right, (second, seconds)) in FACTORS.into_iter().enumerate().skip(left + 1) {
            let seen: BTreeSet<_> = cases.iter().map(|case| (case[left], case[right])).collect();
            let impossible = match [first, second] {
                ["STATE", "TLS"] => 2,
                ["STATE", "SIZE"] => 5,
                _ => 0,
            };
            assert_eq!(seen.len(), firsts.len() * seconds.len() - impossible, "{first}, {second}");
        }
    }
}
