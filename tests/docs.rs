//! The documentation, compared with the program: commands, links, cluster files, figures.
#![expect(
    clippy::unwrap_used,
    clippy::panic,
    reason = "helpers of tests, which clippy does not see as tests"
)]

// rustfmt needs the path.
#[path = "support"]
mod support {
    pub(crate) mod commands;
}

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
    process::{Command, Stdio},
};

use clap::Parser;
use quorate::{
    cli::Cli,
    cluster::file,
    logic::training::course::Course,
    runtime::{history::narration::Narration, practice},
};
use support::commands::{Needs, blocks, documents, lines, references, root, text};
use tempfile::TempDir;

const QUORATE: &str = env!("CARGO_BIN_EXE_quorate");

/// A folder in which a reader could be: a cluster file, certificates, an answer from the CA team, and
/// a first run.
fn scratch(with_certificates: bool) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    let at = |path: &str| dir.path().join(path);
    fs::create_dir_all(at("icc-etcd")).unwrap();
    fs::create_dir_all(at("bin")).unwrap();
    fs::create_dir_all(at("state/runs/practice")).unwrap();
    std::os::unix::fs::symlink(QUORATE, at("bin/quorate")).unwrap();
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
    let mut command = Command::new("sh");
    command.args(["-c", line]).current_dir(dir.path()).stdin(Stdio::null()).env("PATH", path);
    command.env("HOME", dir.path()).env("QUORATE_STATE", dir.path().join("state"));
    command.env("QUORATE_PRACTICE_DIR", dir.path().join("no-machines"));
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
                ["cargo", "bench", "--bench", name] => {
                    let bench = format!("[[bench]]\nname = \"{name}\"");
                    assert!(manifest.contains(&bench), "{}", line.text);
                }
                ["cargo", "release-file"] => {
                    assert!(text(".cargo/config.toml").contains("\nrelease-file = "));
                }
                ["cargo", "build" | "clippy" | "install" | "test", ..] | ["export", ..] => {}
                ["time", script] => assert!(root().join(script).is_file(), "{script}"),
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
        // Without a subcommand, `certs` prints its help.
        if words != ["quorate", "certs"]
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
        if let Err(error) = file::read(text, Path::new("/here"), Some(Path::new("/home/me"))) {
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
    let contents = text("docs/README.md");
    for document in documents().iter().filter(|name| !name.ends_with("README.md")) {
        let link = document.strip_prefix("docs/").map_or(format!("../{document}"), str::to_owned);
        assert!(contents.contains(&format!("({link})")), "docs/README.md lacks {document}");
    }
}

#[test]
fn the_readme_the_handout_and_each_versions_changes_stay_short() {
    // Rows of a terminal with 120 columns.
    let rows =
        |text: &str| text.lines().map(|l| l.chars().count().div_ceil(120).max(1)).sum::<usize>();
    assert!(rows(&text("README.md")) <= 2 * 40);
    assert!(rows(&text("docs/handout.md")) <= 50);
    for version in text("CHANGELOG.md").split("\n## ") {
        assert!(version.lines().count() <= 40, "{version}");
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
fn defaults_and_exit_codes_are_those_of_the_program() {
    let machines = text("docs/practice-machines.md");
    let subnet = practice::DEFAULT_SUBNET.to_string();
    let first = format!("{}.32", subnet.strip_suffix(".0").unwrap());
    for default in
        [practice::DEFAULT_DIR, &first, &format!("icc-etcd-{}", practice::DEFAULT_MACHINES)]
    {
        assert!(machines.contains(default), "{default}");
    }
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

/// A fresh clone installs them before there is a program that could.
#[test]
fn practice_machines_need_the_same_packages_everywhere() {
    let packages = text("scripts/packages");
    let list = |name: &str| -> BTreeSet<_> {
        let (_, list) = packages.split_once(&format!("\n{name}=(")).unwrap();
        list.split(')').next().unwrap().split_whitespace().collect()
    };
    let needed = |mode| practice::required_tools(mode).map(|package| package.name).collect();
    assert_eq!(list("practice"), needed(practice::Mode::Root));
    assert_eq!(list("rootless"), needed(practice::Mode::Rootless));
}

/// A stand-in for `scripts/test-install`, which is too slow for the gate.
#[test]
fn the_crate_has_every_file_that_the_build_embeds() {
    let args = ["package", "--list", "--allow-dirty", "--offline"];
    let listed = Command::new(env!("CARGO")).args(args).current_dir(root()).output().unwrap();
    assert!(listed.status.success(), "{}", String::from_utf8_lossy(&listed.stderr));
    let listed = String::from_utf8(listed.stdout).unwrap();
    let packaged: BTreeSet<_> =
        listed.lines().filter_map(|name| root().join(name).canonicalize().ok()).collect();
    let mut needed = vec![root().join("build.rs")];
    for (path, code) in product_files(&root().join("src")) {
        let path = root().join(path);
        let calls = ["include_str!(\"", "include_bytes!(\""].map(|call| code.split(call).skip(1));
        let names = calls.into_iter().flatten().map(|rest| rest.split('"').next().unwrap());
        needed.extend(names.map(|name| path.with_file_name(name)));
        needed.push(path);
    }
    for exercise in fs::read_dir(root().join("assets/course/exercises")).unwrap().flatten() {
        needed.extend(
            fs::read_dir(exercise.path()).into_iter().flatten().flatten().map(|file| file.path()),
        );
    }
    assert!(needed.len() > 500, "only {} files were found", needed.len());
    needed.retain(|path| !packaged.contains(&path.canonicalize().unwrap()));
    assert!(needed.is_empty(), "{needed:?}");
}

/// A path of somebody's computer helps nobody else.
#[test]
fn no_file_names_the_place_where_it_was_written() {
    // The tests may run as root in somebody's clone.
    let args = ["-c", "safe.directory=*", "ls-files", "-z"];
    let listed = Command::new("git").args(args).current_dir(root()).output().unwrap();
    assert!(listed.status.success(), "{}", String::from_utf8_lossy(&listed.stderr));
    let listed = String::from_utf8(listed.stdout).unwrap();
    let places = [root().to_str().unwrap(), concat!("/wo", "rk/")];
    let mut looked_at = 0;
    for name in listed.split_terminator('\0') {
        // A file that was just deleted is listed still; one that is no text names nothing.
        let Ok(text) = fs::read_to_string(root().join(name)) else { continue };
        for (number, line) in text.lines().enumerate() {
            // The middle of a longer path is another place.
            let named = places.iter().any(|place| {
                line.match_indices(place).any(|(at, _)| {
                    line.get(..at).is_none_or(|b| !b.ends_with(|c: char| c.is_alphanumeric()))
                })
            });
            assert!(!named, "{name}:{}: {line}", number + 1);
        }
        looked_at += 1;
    }
    assert!(looked_at > 50, "only {looked_at} files were found");
}

/// The folders of `src` that only group modules. `app` and `cli` count as one module each.
const GROUPS: [&str; 4] = ["base", "logic", "runtime", "ui"];

/// The names of the Rust files directly in `folder`, without their extension.
fn module_names(folder: &Path) -> BTreeSet<String> {
    let files = fs::read_dir(folder).unwrap().flatten();
    let names = files.filter_map(|f| Some(f.file_name().to_str()?.strip_suffix(".rs")?.to_owned()));
    names.filter(|name| !matches!(name.as_str(), "lib" | "main")).collect()
}

/// Each module's path, such as `logic::plan`, and the text of all its files without comments.
fn modules() -> Vec<(String, String)> {
    let src = root().join("src");
    let paths = module_names(&src).into_iter().flat_map(|name| {
        if GROUPS.contains(&name.as_str()) {
            module_names(&src.join(&name)).iter().map(|inner| format!("{name}::{inner}")).collect()
        } else {
            vec![name]
        }
    });
    let with_code = |path: String| {
        let folder = src.join(path.replace("::", "/"));
        (path, code(&folder.with_extension("rs"), &folder))
    };
    paths.map(with_code).collect()
}

fn code(file: &Path, folder: &Path) -> String {
    let mut all = fs::read_to_string(file).unwrap_or_default();
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.is_dir() {
            all += &code(Path::new(""), &path);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            all += &fs::read_to_string(&path).unwrap();
        }
    }
    all.lines().filter(|line| !line.trim_start().starts_with("//")).collect::<Vec<_>>().join("\n")
}

/// The path and the text of each Rust file in `folder`, without its tests.
fn product_files(folder: &Path) -> Vec<(String, String)> {
    let mut files = Vec::new();
    for path in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        if path.file_stem().unwrap() == "tests" {
            continue;
        }
        if path.is_dir() {
            files.extend(product_files(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = fs::read_to_string(&path).unwrap();
            let name = path.strip_prefix(root()).unwrap().display().to_string();
            files.push((name, text.split("mod tests {").next().unwrap().to_owned()));
        }
    }
    files
}

/// Every path in `code` that follows `prefix`. A `use` tree gives one path for each of its leaves.
fn paths_after(code: &str, prefix: &str) -> BTreeSet<String> {
    let mut paths = BTreeSet::new();
    for (at, _) in code.match_indices(prefix) {
        let (mut parents, mut path) = (Vec::<String>::new(), String::new());
        for c in code[at + prefix.len()..].chars() {
            match c {
                '{' if path.is_empty() || path.ends_with("::") => parents.push(path.clone()),
                _ if c.is_alphanumeric() || matches!(c, '_' | ':') => path.push(c),
                _ if parents.is_empty() => break,
                ',' | '}' => {
                    let parent = if c == '}' { parents.pop() } else { parents.last().cloned() };
                    if Some(&path) != parent.as_ref() {
                        paths.insert(path);
                    }
                    path = parents.last().cloned().unwrap_or_default();
                }
                // Keeps `a as b` from reading as one name.
                ' ' if !path.is_empty() && !path.ends_with("::") => path.push_str("::"),
                _ => {}
            }
        }
        paths.extend((!path.is_empty()).then_some(path));
    }
    paths
}

/// The first name of each path that follows `prefix`.
fn names_after(code: &str, prefix: &str) -> BTreeSet<String> {
    let paths = paths_after(code, prefix);
    paths.iter().map(|path| path.split("::").next().unwrap().to_owned()).collect()
}

#[test]
fn a_use_tree_is_read_to_its_leaves() {
    let code = "use crate::{a::{b, c::D},\n    e,\n};\nfn f() -> crate::g::H { crate::i() }";
    assert_eq!(Vec::from_iter(paths_after(code, "crate::")), ["a::b", "a::c::D", "e", "g::H", "i"]);
}

/// The entries of the tree that ARCHITECTURE.md opens with, from the lowest layer to the highest.
fn layers() -> Vec<String> {
    let map = text("ARCHITECTURE.md");
    let tree = map.split("```text\nsrc/\n").nth(1).unwrap().split("```").next().unwrap();
    let names = tree.lines().flat_map(|line| line.trim().split("   ").next().unwrap().split(' '));
    names.map(|name| name.replace('/', "")).collect()
}

#[test]
fn the_tree_in_the_architecture_shows_all_of_src() {
    assert_eq!(BTreeSet::from_iter(layers()), module_names(&root().join("src")));
}

#[test]
fn no_module_uses_a_higher_layer_or_more_than_its_row_allows() {
    let (map, layers, modules) = (text("ARCHITECTURE.md"), layers(), modules());
    let short_name = |path: &str| path.rsplit("::").next().unwrap().to_owned();
    let layer = |path: &str| layers.iter().position(|name| path.split("::").next() == Some(name));
    let table = map.split("\n## Layers\n").nth(1).unwrap().split("\n## ").next().unwrap();
    let mut rows = BTreeMap::new();
    let mut previous_layer = None;
    for line in table.lines().filter(|line| line.starts_with("| `")) {
        let cells: Vec<_> = line.split('|').map(str::trim).collect();
        let module = cells[1].trim_matches('`');
        assert!(modules.iter().any(|(path, _)| path == module), "src has no module {module}");
        assert!(layer(module) >= previous_layer, "the row of {module} is not in its layer");
        previous_layer = layer(module);
        let allowed: BTreeSet<_> = match cells[2] {
            "all above" => rows.keys().cloned().collect(),
            names => names.split('`').skip(1).step_by(2).map(str::to_owned).collect(),
        };
        // This rules out cycles, and imports from a higher layer.
        let below: Vec<_> = allowed.iter().filter(|other| !rows.contains_key(*other)).collect();
        assert!(below.is_empty(), "{module} may use {below:?}, which are below it");
        assert!(rows.insert(short_name(module), allowed).is_none(), "two are named {module}");
    }
    assert!(modules.len() > 30);
    for (module, code) in &modules {
        let allowed = rows.get(&short_name(module));
        let allowed = allowed.unwrap_or_else(|| panic!("{module} has no row in the table"));
        for path in paths_after(code, "crate::") {
            let is_used = |(other, _): &&(String, String)| {
                format!("{path}::").starts_with(&format!("{other}::"))
            };
            let (used, _) = modules.iter().find(is_used).unwrap_or_else(|| panic!("{path}"));
            assert!(used == module || allowed.contains(&short_name(used)), "{module} uses {used}");
        }
    }
}

/// `super::` in a module's first file would reach its neighbors, past the test above.
#[test]
fn a_module_names_its_neighbors_from_the_crate_root() {
    for (module, _) in modules() {
        let file = text(&format!("src/{}.rs", module.replace("::", "/")));
        assert!(!file.contains("\nuse super::"), "{module}");
    }
}

/// The compiler then finds every place that depends on a task's name.
#[test]
fn tasks_are_named_by_constants() {
    let mut constructors = 0;
    for (path, code) in product_files(&root().join("src")) {
        let new_names =
            code.split("Task::new(").skip(1).map(|rest| rest.split(',').nth(1).unwrap());
        let new_names: Vec<_> = new_names.collect();
        constructors += new_names.len();
        assert!(!new_names.iter().any(|name| name.contains('"')), "{path}");
        for literal in ["id.name == \"", "id.name != \"", "task.name == \""] {
            assert!(!code.contains(literal), "{path}");
        }
        let mut patterns = code.split("(Step::").skip(1);
        let is_literal =
            |rest: &str| rest.trim_start_matches(char::is_alphabetic).starts_with(", \"");
        assert!(!patterns.any(is_literal), "{path}");
    }
    assert!(constructors > 50, "only {constructors} tasks were found");
}

/// The screen calls `app` too, and owns the terminal meanwhile.
#[test]
fn the_app_prints_nothing_and_its_errors_have_types() {
    let files = product_files(&root().join("src/app"));
    assert!(files.len() > 20);
    for (path, code) in files {
        for forbidden in ["stdout", "stderr()", "eyre", "clap", "indicatif"] {
            assert!(!code.contains(forbidden), "{path} has {forbidden}");
        }
    }
}

#[test]
fn only_units_formats_a_time() {
    let files = product_files(&root().join("src"));
    let found = files.iter().filter(|(_, code)| code.contains("strftime"));
    assert_eq!(found.map(|(path, _)| path).collect::<Vec<_>>(), ["src/base/units.rs"]);
}

/// The parts of rustix that quorate uses, and that macOS has too. Add a name only after
/// `scripts/release` has compiled it.
const PORTABLE_RUSTIX: &str = "
    AGAIN Access AddressFamily CLOEXEC EXIST Errno FdFlags FlockOperation IN INPROGRESS INTR KILL
    LOOP LocalModes Mode NOENT NONBLOCK OFlags OUT OptionalActions PEEK Pid PollFd PollFlags RDONLY
    RecvAncillaryBuffer RecvAncillaryMessage RecvFlags STOP SendAncillaryBuffer SendAncillaryMessage
    SendFlags Shutdown Signal SocketType TERM Termios Timespec WOULDBLOCK WRITE_OK access cmsg_space
    connect empty event fcntl_setfd flock from_raw_mode fs geteuid getpid getuid io ioctl_fionbio
    ioctl_fionread kill_process net open poll process recv recvmsg retry_on_intr send sendmsg
    set_socket_keepalive set_socket_recv_buffer_size set_socket_send_buffer_size set_tcp_keepcnt
    set_tcp_keepidle set_tcp_keepintvl set_tcp_nodelay shutdown socket sockopt statvfs stdin stdio
    system tcgetattr tcsetattr termios umask uname";

/// The words in each path or `use` tree of rustix, and the names of the flags that are used.
fn rustix_names(code: &str) -> BTreeSet<&str> {
    let is_word = |c: char| c.is_alphanumeric() || c == '_';
    let parents = "rustix sockopt Errno Signal FdFlags OFlags PollFlags RecvFlags SendFlags";
    let mut paths = Vec::new();
    for parent in parents.split(' ').map(|parent| format!("{parent}::")) {
        for rest in code.split(&parent).skip(1) {
            let end = rest.find(|c| !is_word(c) && c != ':').unwrap();
            let is_tree = rest[end..].starts_with('{');
            paths.push(&rest[..if is_tree { rest.find(';').unwrap() } else { end }]);
        }
    }
    paths
        .into_iter()
        .flat_map(|path| path.split(|c| !is_word(c)))
        .filter(|word| !word.is_empty())
        .collect()
}

/// This stands in for a build for macOS, which would need another standard library and a C compiler.
#[test]
fn only_the_platform_module_uses_what_macos_lacks() {
    let portable: BTreeSet<_> = PORTABLE_RUSTIX.split_whitespace().collect();
    let posix = ("platform::posix".to_owned(), text("src/base/platform/posix.rs"));
    let others = modules().into_iter().filter(|(name, _)| name != "base::platform");
    let mut used = BTreeSet::new();
    for (module, code) in others.chain([posix]) {
        for linux_only in ["target_os", "os::linux", "libc::"] {
            assert!(!code.contains(linux_only), "{module} has {linux_only}");
        }
        used.extend(rustix_names(&code).into_iter().map(|name| (name.to_owned(), module.clone())));
    }
    assert!(used.len() > 50, "only {} names were found", used.len());
    used.retain(|(name, _)| !portable.contains(name.as_str()));
    assert!(used.is_empty(), "move these into `platform`, unless macOS has them: {used:?}");
}

/// A page opens another one by returning an effect, and knows only what all pages share.
#[test]
fn no_page_knows_another() {
    let folder = root().join("src/ui/screen/pages");
    let names = module_names(&folder);
    assert!(names.len() > 10);
    for name in &names {
        let code = code(&folder.join(name).with_extension("rs"), &folder.join(name));
        let all: BTreeSet<_> =
            ["super::", "pages::"].iter().flat_map(|after| names_after(&code, after)).collect();
        let others: Vec<_> = all.intersection(&names).filter(|other| *other != name).collect();
        assert!(others.is_empty(), "{name} uses {others:?}");
    }
}

/// Shared code reaches the current page through the trait `Page`, so a page can be read alone.
#[test]
fn only_the_screens_model_update_and_view_know_a_page() {
    let pages = module_names(&root().join("src/ui/screen/pages"));
    let (mut shared, mut page_uses) = (0, 0);
    for (path, code) in product_files(&root().join("src/ui/screen")) {
        let part = path.trim_start_matches("src/ui/screen/").split(['/', '.']).next().unwrap();
        let mut used = names_after(&code, "pages::");
        used.extend(names_after(&code, ".pages."));
        used.retain(|name| pages.contains(name));
        if matches!(part, "pages" | "model" | "update" | "view") {
            page_uses += used.len();
        } else {
            assert!(used.is_empty(), "{path} is shared, but uses {used:?}");
            shared += 1;
        }
    }
    assert!(shared > 50 && page_uses > 10, "{shared} {page_uses}");
}

#[test]
fn no_page_chooses_its_own_colors_or_borders() {
    let mut paths = vec![Path::new(env!("CARGO_MANIFEST_DIR")).join("src/ui/screen/pages")];
    let forbidden = [
        "Color",
        "Modifier::",
        "Stylize",
        ".fg(",
        ".bg(",
        "widgets::Block",
        "Borders",
        "bordered",
        ".rule(",
        "─",
        "━",
        "╭",
        "╮",
        "╰",
        "╯",
        "┌",
        "┐",
        "└",
        "┘",
    ];
    let mut files = 0;
    while let Some(path) = paths.pop() {
        if let Ok(entries) = fs::read_dir(&path) {
            paths.extend(entries.map(|entry| entry.expect("a file").path()));
            continue;
        }
        let source = fs::read_to_string(&path).expect("a source file");
        let found = forbidden.iter().find(|name| source.contains(**name));
        assert_eq!(found, None, "{}: use a role of Theme, or a Panel", path.display());
        files += 1;
    }
    assert!(files > 20, "{files}");
}

/// A path in backticks that begins at a folder of the repository.
#[test]
fn every_file_that_is_named_is_there() {
    let mut seen = 0;
    for document in documents() {
        for name in text(&document).split('`').skip(1).step_by(2) {
            if ["src/", "tests/", "assets/", "scripts/", ".ci/"]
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
    let tests =
        code(Path::new(""), &root().join("tests")) + &code(Path::new(""), &root().join("src"));
    for number in numbers {
        let shown = tests.contains(&format!("fn promise_{number}_"));
        assert!(shown, "no test is named after promise {number}");
    }
}
