//! Compares the rows from generated SSH configurations with `ssh -G`.

use std::{fs, path::Path, process::Command};

use quorate::logic::machine_list::parse_machines;

use crate::{Login, login, random::Random};

const NAMES: [&str; 3] = ["n1", "n22", "db.example"];
const CONDITIONS: [&str; 9] = [
    "Host *",
    "Host n?",
    "Host N*",
    "Host * !n1",
    "host=*.ex*e n??",
    "Match all",
    "Match host 192.0.2.*,!192.0.2.2",
    "Match originalhost n1,db*",
    "Match !host n*",
];

fn settings(random: &mut Random) -> String {
    let mut lines = Vec::new();
    for (keyword, prefix) in [("User", "u"), ("PORT", "22")] {
        if random.one_in(3) {
            let (sign, quote) = (random.pick(&[" ", "\t", "=", " = "]), random.pick(&["", "\""]));
            let (number, comment) = (random.below(99), random.pick(&["", " # Jo's"]));
            lines.push(format!("  {keyword}{sign}{quote}{prefix}{number}{quote}{comment}\n"));
        }
    }
    lines.concat()
}

fn configuration(random: &mut Random) -> String {
    let mut blocks = Vec::new();
    for (name, number) in NAMES.into_iter().zip(1..) {
        let host = random.pick(&[format!("192.0.2.{number}"), "%h.Lab.example".to_owned()]);
        blocks.push(format!("Host {name}\n  HostName {host}\n{}", settings(random)));
        blocks.push(format!("{}\n{}", random.pick(&CONDITIONS), settings(random)));
    }
    random.shuffle(&mut blocks);

    let text = format!("{}{}Host *\n  User last\n", settings(random), blocks.concat());
    text.replace('\n', random.pick(&["\n", "\r\n"]))
}

fn ask_ssh(file: &Path, name: &str) -> Login {
    let output = Command::new("ssh").arg("-GF").arg(file).arg(name).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let text = String::from_utf8(output.stdout).unwrap();
    let value = |key| text.lines().find_map(|line| line.strip_prefix(key)).unwrap().to_owned();
    Login {
        host: value("hostname "),
        port: value("port ").parse().unwrap(),
        user: Some(value("user ")),
    }
}

#[test]
fn rows_agree_with_ssh() {
    let mut random = Random(2380);
    let file = tempfile::NamedTempFile::new().unwrap();
    for _ in 0..60 {
        let text = configuration(&mut random);
        fs::write(&file, &text).unwrap();

        let pasted = parse_machines(&text).unwrap();
        assert_eq!(pasted.len(), NAMES.len(), "{text}\n{pasted:?}");
        for machine in &pasted {
            assert_eq!(
                login(machine),
                ask_ssh(file.path(), machine.alias.as_ref().unwrap()),
                "{text}"
            );
        }
    }
}
