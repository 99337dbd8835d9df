//! Rules for the source that the compiler cannot check: layers, pages, portability, and the files
//! of the crate.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
    process::Command,
};

use quorate::runtime::practice;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn text(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap()
}

fn cargo(args: &[&str]) -> String {
    let mut cargo = Command::new(env!("CARGO"));
    let output =
        cargo.args(args).args(["--offline", "--color=never"]).current_dir(root()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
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
    let listed = cargo(&["package", "--list", "--allow-dirty"]);
    let packaged: BTreeSet<_> =
        listed.lines().filter_map(|name| root().join(name).canonicalize().ok()).collect();
    let mut needed = Vec::new();
    for (path, code) in ["build", "src"].iter().flat_map(|name| product_files(&root().join(name))) {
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
    let findings = fs::read_dir(root().join("assets/findings")).unwrap();
    needed.extend(findings.map(|file| file.unwrap().path()));
    assert!(needed.len() > 500, "only {} files were found", needed.len());
    needed.retain(|path| !packaged.contains(&path.canonicalize().unwrap()));
    assert!(needed.is_empty(), "{needed:?}");
}

/// Otherwise, `scripts/test` compiles quorate again after `scripts/try`. `Cargo.toml` has the remedy.
#[test]
fn the_tests_turn_on_no_further_feature_of_a_dependency() {
    let features = |edges| -> BTreeSet<_> {
        let tree = cargo(&["tree", "--prefix=none", "--format={p} {f}", "--edges", edges]);
        tree.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
    };
    let (of_program, of_tests) = (features("normal,build"), features("normal,build,dev"));

    assert!(of_program.len() > 100, "{of_program:?}");
    let changed: Vec<_> = of_program.difference(&of_tests).collect();
    assert!(changed.is_empty(), "{changed:?}");
}

/// With any other setting, a later script would not reuse the build of `scripts/try`.
#[test]
fn the_scripts_build_with_the_same_settings() {
    let settings = |script| -> Vec<_> {
        let is_setting = |word: &&str| word.starts_with("CARGO_") && word.contains('=');
        text(script).split_whitespace().filter(is_setting).map(str::to_owned).collect()
    };
    let shared = settings("scripts/lib/build.sh");
    assert!(shared.contains(&"CARGO_INCREMENTAL=0".to_owned()), "{shared:?}");

    let of_gate = "CARGO_PROFILE_DEV_DEBUG_ASSERTIONS=true";
    for (script, own) in [
        ("scripts/test", vec![of_gate]),
        ("scripts/test-anywhere", vec![]),
        (".ci/run", vec!["CARGO_TERM_COLOR=never", of_gate]),
    ] {
        assert!(text(script).contains("use_shared_build\n"), "{script}");
        assert_eq!(settings(script), own, "{script}");
    }
}

/// A test that started quorate in another way would read and change the user's own clusters.
#[test]
fn tests_start_the_program_only_in_isolation() {
    let exempt = ["tests/architecture.rs", "tests/shared/isolation.rs"];
    let mut files = ["tests", "benches"].map(|name| product_files(&root().join(name))).concat();
    assert!(files.len() > 200, "only {} files were found", files.len());
    files.retain(|(path, code)| {
        let bypasses = ["CARGO_BIN_EXE_quorate", "cargo_bin", "Command::new(program())"];
        bypasses.iter().any(|bypass| code.contains(bypass)) && !exempt.contains(&path.as_str())
    });

    let paths: Vec<_> = files.iter().map(|(path, _)| path).collect();
    assert!(paths.is_empty(), "use tests/shared/isolation.rs in {paths:?}");
}

#[test]
fn scripts_and_tests_isolate_the_same_variables() {
    let names = |path| -> BTreeSet<_> {
        let text = text(path);
        let words = text.split(|c: char| !c.is_ascii_uppercase() && c != '_');
        let is_name = |word: &&str| word.starts_with("QUORATE_") || word.starts_with("XDG_");
        words.filter(is_name).filter(|name| *name != "QUORATE_BIN").map(str::to_owned).collect()
    };

    let of_tests = names("tests/shared/isolation.rs");
    assert!(of_tests.contains("QUORATE_STATE"), "{of_tests:?}");
    assert_eq!(names("scripts/testing/isolate.sh"), of_tests);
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

#[test]
fn a_use_tree_is_read_to_its_leaves() {
    let code = "use crate::{a::{b, c::D},\n    e,\n};\nfn f() -> crate::g::H { crate::i() }";
    assert_eq!(Vec::from_iter(paths_after(code, "crate::")), ["a::b", "a::c::D", "e", "g::H", "i"]);
}

/// The entries of the tree of folders in ARCHITECTURE.md, from the lowest layer to the highest.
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
    let (map, layers, modules) = (text("docs/development/layers.md"), layers(), modules());
    let short_name = |path: &str| path.rsplit("::").next().unwrap().to_owned();
    let layer = |path: &str| layers.iter().position(|name| path.split("::").next() == Some(name));
    let mut rows = BTreeMap::new();
    let mut previous_layer = None;
    for line in map.lines().filter(|line| line.starts_with("| `")) {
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
        let mut paths = paths_after(code, "crate::");
        // `#[macro_export]` puts this macro of `logic::findings` at the crate root.
        if module == "logic::findings" {
            paths.remove("finding_values");
        }
        for path in paths {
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

/// The screen calls `app` too, and owns the terminal meanwhile.
#[test]
fn the_app_prints_nothing() {
    let files = product_files(&root().join("src/app"));
    assert!(files.len() > 20);
    for (path, code) in files {
        for forbidden in ["stdout", "stderr()", "eyre", "clap", "indicatif"] {
            assert!(!code.contains(forbidden), "{path} has {forbidden}");
        }
    }
}

/// The parts of rustix that quorate uses, and that macOS has too. Add a name only after
/// `scripts/release` has compiled it.
const PORTABLE_RUSTIX: &str = "
    AGAIN Access AddressFamily CLOEXEC EXIST Errno FdFlags FlockOperation IN INPROGRESS INTR KILL
    LOOP LocalModes Mode NOENT NONBLOCK OFlags OUT OptionalActions PEEK Pid PollFd PollFlags RDONLY
    RecvAncillaryBuffer RecvAncillaryMessage RecvFlags STOP SendAncillaryBuffer SendAncillaryMessage
    SendFlags Shutdown Signal SocketType TERM Termios Timespec WOULDBLOCK WRITE_OK access cmsg_space
    SRCH dup2 test_kill_process
    buffer spare_capacity
    connect empty event fcntl_setfd flock from_raw_mode fs geteuid getpid getuid io ioctl_fionbio
    ioctl_fionread kill_process net open poll process recv recvmsg retry_on_intr send sendmsg
    set_socket_keepalive set_socket_recv_buffer_size set_socket_send_buffer_size set_tcp_keepcnt
    set_tcp_keepidle set_tcp_keepintvl set_tcp_nodelay shutdown socket sockopt statvfs stdin stdio
    QueueSelector system tcflush tcgetattr tcsetattr termios umask uname
    HOSTUNREACH INVAL IO NETUNREACH NOTSUP NOTTY OPNOTSUPP from_io_error fsync test_kill_process";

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

/// The folders of the screen, in the order of their tree in ARCHITECTURE.md.
fn screen_folders() -> Vec<String> {
    let map = text("ARCHITECTURE.md");
    let tree = map.split("```text\nsrc/ui/screen/\n").nth(1).unwrap().split("```").next().unwrap();
    let names = tree.lines().filter_map(|line| line.split_whitespace().next()?.strip_suffix('/'));
    names.map(str::to_owned).collect()
}

/// Every path that the file at `path` names, from the crate root.
fn used_paths(path: &str, code: &str) -> BTreeSet<String> {
    let lines = code.lines().filter(|line| !line.trim_start().starts_with("//"));
    let mut code = lines.collect::<Vec<_>>().join("\n");
    let module: Vec<_> = path.trim_end_matches(".rs").split('/').skip(1).collect();

    for levels in (1..module.len()).rev() {
        let parent = module[..module.len() - levels].join("::");
        code = code.replace(&"super::".repeat(levels), &format!("crate::{parent}::"));
    }
    paths_after(&code, "crate::")
}

/// Each file of a folder of the screen, with the paths that it names.
fn screen_files(folder: &str) -> Vec<(String, BTreeSet<String>)> {
    let first = format!("src/ui/screen/{folder}.rs");
    let mut files = product_files(&root().join("src/ui/screen").join(folder));
    files.push((first.clone(), text(&first)));
    files.into_iter().map(|(path, code)| (path.clone(), used_paths(&path, &code))).collect()
}

#[test]
fn a_path_through_super_is_read_from_the_crate_root() {
    let used =
        used_paths("src/a/b/c.rs", "use super::d;\nuse super::super::{e::F};\n// super::g\n");
    assert_eq!(Vec::from_iter(used), ["a::b::d", "a::e::F"]);
}

/// Only `model`, `update` and `view` know all folders, and no folder knows those three.
#[test]
fn a_folder_of_the_screen_uses_only_those_above_it() {
    let folders = screen_folders();
    let mut all = BTreeSet::from(["model", "update", "view"].map(str::to_owned));
    all.extend(folders.iter().cloned());
    assert_eq!(all, module_names(&root().join("src/ui/screen")));

    let mut checked = 0;
    for (index, folder) in folders.iter().enumerate() {
        // The wizard and the pages of a running cluster are never on the same path.
        let is_allowed = |used: &str| {
            folders[..=index].iter().any(|above| above == used)
                && (folder.as_str(), used) != ("cluster", "wizard")
        };
        for (file, paths) in screen_files(folder) {
            for path in paths.iter().filter_map(|path| path.strip_prefix("ui::screen::")) {
                assert!(is_allowed(path.split("::").next().unwrap()), "{file} uses {path}");
                checked += 1;
            }
        }
    }
    assert!(checked > 1000, "only {checked} paths were found");
}

/// The wizard names its questions with constants of `PageId`, which need no import.
#[test]
fn no_folder_above_or_beside_the_wizard_names_its_questions() {
    let is_constant = |name: &String| !name.contains(char::is_lowercase);
    assert!(
        paths_after(&text("src/ui/screen/wizard/order.rs"), "PageId::").iter().any(is_constant)
    );
    for folder in ["frame", "run", "cluster"] {
        for (file, code) in product_files(&root().join("src/ui/screen").join(folder)) {
            assert!(!paths_after(&code, "PageId::").iter().any(is_constant), "{file}");
        }
    }
}

#[test]
fn the_screens_kit_names_no_type_of_a_cluster() {
    let files = screen_files("kit");
    assert!(files.len() > 10);
    for (file, paths) in files {
        let is_generic = |path: &String| {
            let is_type = path.contains(char::is_uppercase);
            path.starts_with("base::")
                || path.starts_with("ui::screen::kit::")
                || (path.starts_with("cluster::") && !is_type)
        };
        let others: Vec<_> = paths.iter().filter(|path| !is_generic(path)).collect();
        assert!(others.is_empty(), "{file} uses {others:?}");
    }
}

#[test]
fn the_screens_context_has_at_most_twenty_fields() {
    let code = text("src/ui/screen/frame/context.rs");
    let fields = code.split("pub struct Context {").nth(1).unwrap().split("\n}").next().unwrap();
    let count = fields.lines().filter(|line| !line.contains("//") && line.ends_with(',')).count();
    assert!((10..=20).contains(&count), "{count} fields; a folder can own its state");
}

/// A page opens another one by returning an effect, and knows only what its folder shares.
#[test]
fn no_page_knows_another() {
    let page_of = |path: &str| {
        let (folder, rest) = path.split_once("ui::screen::")?.1.split_once("::pages::")?;
        Some(format!("{folder}::{}", rest.split("::").next()?))
    };
    let mut pages = BTreeSet::new();
    for (file, paths) in screen_folders().iter().flat_map(|folder| screen_files(folder)) {
        let Some(page) = page_of(&file.trim_end_matches(".rs").replace('/', "::")) else {
            continue;
        };
        let others: Vec<_> =
            paths.iter().filter_map(|path| page_of(path)).filter(|used| *used != page).collect();
        assert!(others.is_empty(), "{file} uses {others:?}");
        pages.insert(page);
    }
    assert!(pages.len() > 20, "only {pages:?} were found");
}

/// The statements in `code` that remove elements from what its names show to be a list of findings.
fn removals_of_findings(code: &str) -> Vec<&str> {
    let lists = ["findings", "found", "causes", "warnings", "problems", "diagnoses"];
    let methods = ["retain(", "retain_mut(", "extract_if(", "dedup", "truncate(", "clear("];
    let marks = ["FindingId::", "Key::", "Tag::", ".diagnosis", ".is_blocker", "::is_blocker"];
    let removes = |statement: &&str| {
        let calls = methods.iter().filter_map(|method| statement.split_once(&format!(".{method}")));
        calls.into_iter().any(|(receiver, arguments)| {
            lists.iter().any(|list| receiver.trim_end().ends_with(list))
                || marks.iter().any(|mark| arguments.contains(mark))
        })
    };
    code.split(';').filter(removes).map(str::trim).collect()
}

/// `Findings` is read-only and a severity is private, but a check's own list is a plain `Vec`.
#[test]
fn only_the_deciding_module_removes_findings() {
    for sample in ["found.retain(is_new)", "all.extract_if(.., |f| f.is(Key::NO_READ))"] {
        assert_eq!(removals_of_findings(sample), [sample]);
    }

    let exempt = ["src/logic/findings/decide"];
    let mut files = product_files(&root().join("src"));
    files.retain(|(path, code)| {
        !exempt.iter().any(|folder| path.starts_with(folder))
            && ["Diagnosis", "Finding"].iter().any(|name| code.contains(name))
    });
    assert!(files.len() > 50, "only {} files were found", files.len());
    for (path, code) in files {
        let removals = removals_of_findings(&code);
        assert!(removals.is_empty(), "{path}: make this a rule of `decide`: {removals:#?}");
    }
}

/// The text up to the parenthesis that closes a call.
fn arguments(rest: &str) -> &str {
    let mut depth = 1;
    let end = rest.find(|c| {
        depth += i32::from(c == '(') - i32::from(c == ')');
        depth == 0
    });
    &rest[..end.unwrap_or(rest.len())]
}

/// The statements in `code` that pass on all findings but those of a certain kind.
fn exclusions_of_findings(code: &str) -> Vec<&str> {
    let kinds = ["FindingId::", "Key::", "Tag::"];
    let names_kind = |text: &str| kinds.iter().any(|kind| text.contains(kind));
    let is_negated = |test: &str| test.contains("!= FindingId::") || test.contains(" !");
    let excludes = |statement: &&str| {
        let filter = statement.split_once(".filter(").map(|(_, rest)| arguments(rest));
        let mut empty_arms = statement.split_inclusive("=>").zip(statement.split("=>").skip(1));
        filter.is_some_and(|test| names_kind(test) && is_negated(test))
            || empty_arms.any(|(pattern, value)| {
                let value = value.trim_start_matches(['{', ' ', '\n']);
                pattern.contains("== FindingId::") && value.starts_with("Vec::new()")
            })
    };
    code.split(';').filter(excludes).map(str::trim).collect()
}

/// A front end may move a finding to another place, but all of them show the same findings.
#[test]
fn no_front_end_hides_a_kind_of_finding() {
    for sample in [
        "all.filter(|f| f.id != FindingId::NoAnswer)",
        "all.filter(|f| !f.is(Key::NO_READ))",
        "Found { f } if f.id == FindingId::NoAnswer && is_fresh(f) => {\n Vec::new() }",
    ] {
        assert_eq!(exclusions_of_findings(sample), [sample]);
    }
    assert_eq!(exclusions_of_findings("all.filter(|f| f.id == FindingId::NoAnswer)"), [""; 0]);

    let moved = [
        // The user has accepted a plan's costs, so they are no problems.
        ("src/ui/export/report.rs", "Tag::Cost"),
        // Each of these has a row of its own on the page.
        ("src/ui/screen/cluster/live/findings.rs", "Key::OLDER_FOLDER"),
        ("src/ui/screen/lab/pages/by_hand/tasks.rs", "FindingId::StartWaits"),
        ("src/ui/screen/run/pages/review/setup.rs", "FindingId::FirewallRules"),
        // This one only chooses which problems get the node's differences.
        ("src/ui/screen/run/problems.rs", "Tag::Local"),
    ];
    let mut unused = BTreeSet::from(moved);
    for (path, code) in
        ["src/ui", "src/cli"].iter().flat_map(|dir| product_files(&root().join(dir)))
    {
        for statement in exclusions_of_findings(&code) {
            let entry = moved.iter().find(|(file, kind)| *file == path && statement.contains(kind));
            let entry = entry
                .unwrap_or_else(|| panic!("{path}: make this a rule of `decide`: {statement}"));
            unused.remove(entry);
        }
    }
    assert!(unused.is_empty(), "{unused:?}");
}
