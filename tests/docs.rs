//! The documentation, compared with the program: commands, links, cluster files, figures.

// rustfmt needs the path.
#[path = "shared"]
mod shared {
    pub(crate) mod commands;
    pub(crate) mod isolation;
}

use std::{
    fs,
    path::Path,
    process::{Command, Stdio},
};

use clap::Parser;
use quorate::{
    cli::Cli,
    cluster::{Cluster, Release},
    logic::training::course::Course,
    runtime::{history::narration::Narration, practice},
};
use shared::{
    commands::{Needs, blocks, documents, lines, references, root, text},
    isolation,
};
use tempfile::TempDir;
use walkdir::WalkDir;

/// A folder in which a reader could be: a cluster file, certificates, an answer from the CA team, and
/// a first run.
fn scratch(with_certificates: bool) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    let at = |path: &str| dir.path().join(path);
    fs::create_dir_all(at("icc-etcd")).unwrap();
    fs::create_dir_all(at("bin")).unwrap();
    fs::create_dir_all(at("state/runs/practice")).unwrap();
    std::os::unix::fs::symlink(isolation::program(), at("bin/quorate")).unwrap();
    fs::copy(root().join("assets/cluster.toml"), at("icc-etcd/cluster.toml")).unwrap();
    let log = root().join("tests/fixtures/0.3-dev/exercise.ndjson");
    fs::copy(log, at("state/runs/practice/1.ndjson")).unwrap();
    let issue = |into: &str| run(&dir, &format!("quorate certs issue icc-etcd/ --into {into}"));
    issue("answers/");
    if with_certificates {
        issue("icc-etcd/");
    }
    dir
}

fn run(dir: &TempDir, line: &str) -> String {
    let path = format!("{}/bin:{}", dir.path().display(), std::env::var("PATH").unwrap());
    let mut command = isolation::command("sh", dir.path().join("state"));
    command.args(["-c", line]).current_dir(dir.path()).stdin(Stdio::null()).env("PATH", path);
    command.env("HOME", dir.path());
    let output = command.output().unwrap();
    // Without a terminal, the wizard says what else there is.
    let wanted = if lines(line).iter().all(|line| line.words == ["quorate"]) { 2 } else { 0 };
    let said = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(wanted), "{line}: {said}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// `tests/machines/setup/documents.rs` runs those that need machines.
#[test]
fn every_command_that_needs_no_machine_runs() {
    let mut ran = 0;
    for document in references() {
        for block in blocks(&document, "sh") {
            let lines = lines(&block);
            if lines.iter().all(|line| line.needs != Needs::Nothing) {
                continue;
            }
            let makes_certificates = block.contains("certs issue") || block.contains("certs sort");
            let dir = scratch(!makes_certificates);
            for line in lines.iter().filter(|line| line.needs == Needs::Nothing) {
                run(&dir, &line.text);
                ran += 1;
            }
        }
    }
    assert!(ran > 20, "only {ran} commands were run");
}

#[test]
fn every_other_command_is_understood() {
    let manifest = text("Cargo.toml");
    let mut seen = 0;
    for block in references().iter().flat_map(|document| blocks(document, "sh")) {
        for line in lines(&block) {
            match line.words.iter().map(String::as_str).collect::<Vec<_>>().as_slice() {
                // It is run, above.
                ["quorate", ..] if line.needs == Needs::Nothing => continue,
                ["quorate", ..] => {
                    if let Err(error) = Cli::try_parse_from(&line.words) {
                        panic!("{}: {error}", line.text);
                    }
                }
                [script, ..] if script.starts_with(".ci/") || script.starts_with("scripts/") => {
                    let checked = Command::new("bash").arg("-n").arg(root().join(script)).status();
                    assert!(checked.unwrap().success(), "{script}");
                }
                ["cargo", "run", "--", words @ ..] => {
                    let words = ["quorate"].iter().chain(words);
                    assert!(Cli::try_parse_from(words).is_ok(), "{}", line.text);
                }
                ["cargo", "bench", flag @ ("--bench" | "--test"), name] => {
                    let bench = format!("[[{}]]\nname = \"{name}\"", flag.trim_start_matches('-'));
                    assert!(manifest.contains(&bench), "{}", line.text);
                }
                ["cargo", "release-file"] => {
                    assert!(text(".cargo/config.toml").contains("\nrelease-file = "));
                }
                ["cargo", "build" | "clippy" | "fmt" | "install" | "test", ..] | ["export", ..] => {
                }
                _ => panic!("{}: nothing here knows how to check it", line.text),
            }
            seen += 1;
        }
    }
    assert!(seen > 30, "only {seen} commands were found");
}

#[test]
fn every_command_in_the_table_is_understood() {
    let page = text("docs/commands.md");
    let rows = page.lines().filter(|line| line.starts_with("| `quorate"));
    let mut seen = 0;
    for row in rows {
        let first = row.split('`').nth(1).unwrap();
        let words = first.split(' ').map(|word| match word {
            "[CLUSTER]" => "practice",
            "KIND" => "patroni",
            "NODE" => "icc-etcd-1",
            "[FINDING]" => "clock-drift",
            "SHELL" => "fish",
            other => other,
        });
        let words: Vec<_> = words.collect();
        // Without a subcommand, `certs` prints its help. A cluster alone parses only if it exists.
        if !matches!(words[..], ["quorate", "certs" | "CLUSTER"])
            && let Err(error) = Cli::try_parse_from(&words)
        {
            panic!("{first}: {error}");
        }
        seen += 1;
    }
    assert!(seen > 10, "only {seen} rows were found");
}

#[test]
fn every_toml_file_in_the_documents_is_read() {
    let found = references().into_iter().flat_map(|document| blocks(&document, "toml"));
    let course_file = |text: &str| {
        let markers = [
            ("[required]", "course.toml"),
            ("[[question]]", "predictions.toml"),
            ("[[step]]", "exercises/45-lease/exercise.toml"),
        ];
        markers.into_iter().find(|(marker, _)| text.contains(marker)).map(|(_, path)| path)
    };
    let (course, found): (Vec<_>, Vec<_>) = found.partition(|text| course_file(text).is_some());
    Course::parse(course.iter().map(|text| (course_file(text).unwrap(), text)).collect()).unwrap();
    let (narrations, clusters): (Vec<_>, Vec<_>) = found
        .into_iter()
        .chain([text("assets/cluster.toml")])
        .partition(|text| text.contains("[[chapter]]"));
    assert!(clusters.len() > 1 && !narrations.is_empty());
    for part in &clusters {
        // A block with only a table is an addition to a cluster file.
        let rest = if part.starts_with('[') { text("assets/cluster.toml") } else { String::new() };
        let text = &(rest + part);
        if let Err(error) = Cluster::parse(text, Path::new("/here"), Some(Path::new("/home/me"))) {
            panic!("{error} in\n{text}");
        }
    }
    for text in &narrations {
        assert!(Narration::parse(text).is_ok_and(|told| !told.chapter.is_empty()), "{text}");
    }
}

/// How a heading is linked to: in lower case, with `-` for each space, without punctuation.
fn anchor(heading: &str) -> String {
    let kept = heading.trim_start_matches('#').trim().to_lowercase();
    let kept = kept.chars().filter(|c| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_'));
    kept.map(|c| if c == ' ' { '-' } else { c }).collect()
}

#[test]
fn every_link_leads_somewhere() {
    let mut seen = 0;
    for document in documents() {
        let folder = Path::new(&document).parent().unwrap();
        for link in text(&document).split("](").skip(1) {
            let link = link.split(')').next().unwrap();
            if link.contains("://") {
                continue;
            }
            let (target, heading) = link.split_once('#').unwrap_or((link, ""));
            let path =
                if target.is_empty() { document.clone().into() } else { folder.join(target) };
            assert!(root().join(&path).exists(), "{document} links to {link}");
            if !heading.is_empty() {
                let page = fs::read_to_string(root().join(&path)).unwrap();
                let found =
                    page.lines().any(|line| line.starts_with('#') && anchor(line) == heading);
                assert!(found, "{document} links to {link}");
            }
            seen += 1;
        }
    }
    assert!(seen > 20, "only {seen} links were found");
}

#[test]
fn every_page_is_listed_in_the_manual_or_for_contributors() {
    for document in documents().iter().filter(|name| !name.ends_with("README.md")) {
        let (index, link) = match document.strip_prefix("docs/") {
            Some(page) if page.starts_with("development/") => ("CONTRIBUTING.md", document.clone()),
            Some(page) => ("docs/README.md", page.to_owned()),
            None => ("docs/README.md", format!("../{document}")),
        };
        assert!(text(index).contains(&format!("({link})")), "{index} lacks {document}");
    }
}

#[test]
fn a_walkthrough_draws_every_picture_and_the_manual_shows_it() {
    let script = text("tests/machines/tui/walkthroughs.rs");
    let manual: String = documents().iter().map(|document| text(document)).collect();
    for file in fs::read_dir(root().join("assets/manual")).unwrap() {
        let name = file.unwrap().file_name().into_string().unwrap();
        assert!(script.contains(&name) && manual.contains(&format!("/{name})")), "{name}");
    }
}

#[test]
fn the_debian_package_has_each_picture_where_its_page_looks_for_it() {
    let manifest: toml::Table = text("Cargo.toml").parse().unwrap();
    let assets = manifest["package"]["metadata"]["deb"]["assets"].as_array().unwrap();
    let is_packaged = |picture: &str| {
        let (folder, _) = picture.rsplit_once('/').unwrap();
        assets.iter().any(|asset| {
            let (source, target) = (asset[0].as_str().unwrap(), asset[1].as_str().unwrap());
            (source == picture || source == format!("{folder}/*.svg"))
                && target == format!("usr/share/doc/quorate/{folder}/")
        })
    };
    let manual: String = documents().iter().map(|document| text(document)).collect();
    let links = manual.split("![").skip(1).map(|rest| rest.split_once("](").unwrap().1);
    let pictures: Vec<_> = links.map(|link| link.split(')').next().unwrap()).collect();
    assert!(pictures.len() > 10, "{pictures:?}");
    for picture in pictures {
        assert!(is_packaged(picture.trim_start_matches("../")), "{picture}");
    }
}

#[test]
fn defaults_and_exit_codes_are_those_of_the_program() {
    let machines = text("docs/lab/practice-machines.md");
    let subnet = practice::DEFAULT_SUBNET.to_string();
    let first = format!("{}.32", subnet.strip_suffix(".0").unwrap());
    for default in
        [practice::DEFAULT_DIR, &first, &format!("icc-etcd-{}", practice::DEFAULT_MACHINES)]
    {
        assert!(machines.contains(default), "{default}");
    }
    // The script checks the computer before there is a program to ask.
    let in_script = format!(
        "release={} machines={} subnet={subnet} ",
        Release::default(),
        practice::DEFAULT_MACHINES
    );
    assert!(text("scripts/try").contains(&in_script), "{in_script}");
    let help = run(&scratch(false), "quorate --help");
    let page = text("docs/commands.md");
    let codes = page.split("## Exit codes").nth(1).unwrap().split("##").next().unwrap();
    let codes = codes.lines().filter_map(|line| line.strip_prefix("| ")?.split(' ').next());
    let codes: Vec<_> = codes.filter(|code| code.parse::<u8>().is_ok()).collect();
    assert_eq!(codes, ["0", "1", "2", "3", "4", "130"]);
    let told = help.split("Exit codes").nth(1).unwrap();
    let told: Vec<_> = told.split(|c: char| !c.is_alphanumeric()).collect();
    assert!(codes.iter().all(|code| told.contains(code)), "{told:?}");
}

/// The cells after the first in the row of `performance.md` that begins with `name`.
fn measured(name: &str) -> Vec<String> {
    let page = text("docs/performance.md");
    let row = page.lines().find(|line| line.starts_with(&format!("| {name}"))).unwrap();
    row.split('|').skip(2).map(|cell| cell.trim().to_owned()).collect()
}

#[test]
fn the_readmes_speed_figures_are_those_of_the_performance_page() {
    let readme = text("README.md").replace("**", "");
    let speed = readme.split("\n## ").find(|section| section.starts_with("Speed")).unwrap();
    let words: Vec<_> = speed.split([' ', ',', '\n']).collect();
    let times = words.windows(2).filter(|pair| matches!(pair[1], "s" | "s."));
    let times: Vec<_> = times.map(|pair| format!("{} s", pair[0])).collect();

    let rows = ["`quorate up` |", "a hand-tuned shell script", "an Ansible playbook"];
    assert_eq!(times, rows.map(|row| measured(row)[0].clone()));
}

#[test]
fn the_readmes_commands_were_measured_within_its_time_and_memory() {
    let readme = text("README.md");
    let number = |text: &str| text.split(' ').next().unwrap().parse::<f64>().unwrap();
    let minutes = number(readme.split_once("each take [less than ").unwrap().1);
    let gibibytes = number(readme.split_once(", and need ").unwrap().1);

    for command in ["`scripts/try`", "`scripts/test`"] {
        let cells = measured(command);
        assert!(cells[0].contains(" min ") && number(&cells[0]) < minutes, "{cells:?}");
        assert!(cells[2].ends_with(" GiB") && number(&cells[2]) <= gibibytes, "{cells:?}");
    }
}

/// A path in backticks that begins at a folder of the repository.
#[test]
fn every_file_that_is_named_is_there() {
    let mut seen = 0;
    for document in documents() {
        for name in text(&document).split('`').skip(1).step_by(2) {
            if ["src/", "tests/", "assets/", "scripts/", ".ci/", ".github/"]
                .iter()
                .any(|folder| name.starts_with(folder))
            {
                let name = name.split(' ').next().unwrap();
                assert!(root().join(name).exists(), "{document} names {name}");
                seen += 1;
            }
        }
    }
    assert!(seen > 10, "only {seen} files were found");
}

/// A promise is what a test shows; nothing else is one.
#[test]
fn every_promise_has_a_test_named_after_it() {
    let promises = text("docs/promises.md");
    let numbers: Vec<&str> = promises
        .lines()
        .filter_map(|line| line.split_once(". **").map(|(number, _)| number))
        .collect();
    assert!(numbers.len() >= 10, "{numbers:?}");
    let entries = ["src", "tests"].into_iter().flat_map(|folder| WalkDir::new(root().join(folder)));
    let paths = entries.map(|entry| entry.unwrap().into_path());
    let sources = paths.filter(|path| path.extension().is_some_and(|extension| extension == "rs"));
    let tests: String = sources.map(|path| fs::read_to_string(path).unwrap()).collect();
    for number in numbers {
        let shown = tests.contains(&format!("fn promise_{number}_"));
        assert!(shown, "no test is named after promise {number}");
    }
}
