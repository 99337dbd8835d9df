//! The parser skips lines that it does not know, so these tests tie its keys to the script's.

use std::collections::BTreeSet;

use super::*;

/// One line for each key.
const EXAMPLES: &str = include_str!("samples/survey-keys.txt");

/// What comes before a key where the script prints it.
const PRINTERS: [&str; 11] = [
    "echo ",
    "echo \"",
    "echo '",
    "print \"",
    "printf '",
    "\\n",
    "s/^/",
    "s|^|",
    ":]]/",
    ":]]*/",
    "report_closed ",
];

/// The frame of the output, and words that one of the script's functions prints for another.
const OTHER_WORDS: [&str; 6] = ["survey", "line", "supervisor", "stopped", "halted", "exchanged"];

fn is_in_key(character: char) -> bool {
    character.is_ascii_lowercase() || "-_4".contains(character)
}

/// The key at the start of `text`. Some keys have two words.
fn key(text: &str) -> Option<&str> {
    let start = ["firewall ", "state "].into_iter().find(|word| text.starts_with(word));
    let start = start.map_or(0, str::len);
    let length = text.chars().skip(start).take_while(|character| is_in_key(*character)).count();
    if length == 0 { None } else { text.get(..start + length) }
}

fn script_without_comments() -> String {
    let text = script_alone().text;
    text.split_inclusive('\n').filter(|line| !line.trim_start().starts_with('#')).collect()
}

#[test]
fn every_key_that_the_script_prints_has_an_example() {
    let script = script_without_comments();
    let printed: BTreeSet<_> =
        PRINTERS.iter().flat_map(|printer| script.split(printer).skip(1)).filter_map(key).collect();
    let known: BTreeSet<_> = EXAMPLES.lines().filter_map(key).chain(OTHER_WORDS).collect();
    assert_eq!(printed.difference(&known).collect::<Vec<_>>(), Vec::<&&str>::new());

    // The script puts these keys together. dpkg prints `hold`.
    let composed = [
        ("applied", "in applied "),
        ("backup", " backup; do"),
        ("firewall other", "say(\"other\""),
        ("firewall zone", "say(\"zone\""),
        ("hold", "${db:Status-Want}"),
        ("mode", "'mode %a"),
        ("package", "'package ${Package}"),
        ("process-env", "/process-env &"),
        ("replaced", " replaced "),
        ("restored", " restored "),
    ];
    let others: Vec<_> = known.difference(&printed).copied().collect();
    assert_eq!(others, composed.map(|(key, _)| key));
    for (key, source) in composed {
        assert!(script.contains(source), "the script does not print {key}");
    }
}

#[test]
fn the_parser_reads_every_example() {
    let parse = |lines: &str| Facts::parse(&format!("survey 1\n{lines}survey ends\n"), 0).unwrap();
    // With a configuration file, etcd ignores its flags.
    let with_flags = EXAMPLES.replace("ETCD_CONFIG_FILE", "ETCD_LOG_OUTPUTS");

    for line in EXAMPLES.split_inclusive('\n') {
        let matters_in = |all: &str| parse(all) != parse(&all.replace(line, ""));
        assert!(matters_in(EXAMPLES) || matters_in(&with_flags), "the parser skips {line}");
    }
    assert_eq!(parse(EXAMPLES).queries, Queries::default());
}
