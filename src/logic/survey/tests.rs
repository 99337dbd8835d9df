//! The parser skips lines that it does not know, so these tests tie its keys to the script's.

use std::collections::BTreeSet;

use super::*;

/// One line for each key.
const EXAMPLES: &str = include_str!("samples/survey-keys.txt");

/// What comes before a key where the script prints it.
const PRINTERS: [&str; 12] = [
    "echo ",
    "echo \"",
    "echo '",
    "print \"",
    "printf '",
    "\\n",
    "s/^/",
    "prefix=\"",
    "prefix='",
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
        ("package", "'package ${Package}"),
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

fn output_of(script: &str) -> String {
    let output = crate::logic::script::node_shell().args(["-uc", script]).output().unwrap();
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn settings_can_be_read_with_a_prefix_with_comments_and_without_some_names() {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, "# Kept: a\n# Other\nETCD_B=1\nGOGC=5\nETCD_A_TOKEN=2\nETCD_B=3\n")
        .unwrap();
    for (options, expected) in [
        ("", "ETCD_B=3\nETCD_A_TOKEN=2\n"),
        ("prefix='a ' 'except=KEY|TOKEN'", "a ETCD_B=3\n"),
        ("names=GOGC 'comments=^# Kept'", "# Kept: a\nGOGC=5\n"),
    ] {
        let call = format!("read_settings {} {options}", file.path().display());
        assert_eq!(output_of(&format!("{}{call}", settings::READ_SETTINGS)), expected, "{options}");
    }
}

#[test]
fn one_call_of_stat_serves_each_path_and_a_missing_one_has_no_values() {
    let dir = tempfile::tempdir().unwrap();
    let script = format!(
        "{}cd {}; echo 1 >'a b'; echo 123 >a; chmod 640 'a b'; ln -s nowhere link
        read_statuses missing 'a b' a link
        for path in 'a b' missing link; do load_status \"$path\"; echo \"$? $mode $size\"; done
        load_status a; echo $size",
        include_str!("file_status.sh"),
        dir.path().display()
    );
    assert_eq!(output_of(&script), "0 640 2\n1  \n0 777 7\n4\n");
}

#[test]
fn a_process_has_its_age_whatever_its_name_and_none_after_its_end() {
    let dir = tempfile::tempdir().unwrap();
    let script = format!(
        "{PROCESS_AGE}cd {}; ln -s /bin/sh 'a) 1 2'; before=$(date +%s)
        './a) 1 2' -c 'sleep 0.3; kill -STOP $$' & pid=$!
        until grep -q '^State:.T' /proc/$pid/status; do sleep 0.05; done
        echo $(age_in_ticks $pid) $(($(started_at $pid) - before))
        kill -KILL $pid; wait; age_in_ticks $pid || echo ended",
        dir.path().display()
    );
    let output = output_of(&script);
    let [ticks, seconds, end] = output.split_whitespace().collect::<Vec<_>>()[..] else {
        panic!("{output}")
    };
    assert!((29..6000).contains(&ticks.parse::<i64>().unwrap()), "{output}");
    assert!((-1..60).contains(&seconds.parse::<i64>().unwrap()), "{output}");
    assert_eq!(end, "ended");
}

#[test]
fn a_route_through_an_ipv6_gateway_is_no_address() {
    let answer = "2: eth0    inet 192.0.2.1/24 scope global deprecated eth0
192.0.2.2 dev eth0 src 192.0.2.1 uid 0
192.0.2.3 via inet6 fe80::1 dev eth1 src 192.0.2.9 uid 0";
    let script = format!(
        "ip() {{ echo '{answer}'; }}; peers=a own_address=192.0.2.1\n{}survey_addresses; echo $has_other_source",
        include_str!("addresses.sh")
    );
    let expected = "address 192.0.2.1\ninterface eth0 192.0.2.1/24 deprecated\n\
                    source 192.0.2.2 192.0.2.1\nsource 192.0.2.3 192.0.2.9\nyes\n";
    assert_eq!(output_of(&script), expected);
}
