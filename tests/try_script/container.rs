//! Computers on which `scripts/try` needs a container.

use crate::computer::{BUILD_STARTED, CARGO, Computer, StandIn, engine};

#[test]
fn the_image_has_the_rust_that_the_build_needs() {
    let base = format!("\nFROM docker.io/library/rust:{}-", env!("CARGO_PKG_RUST_VERSION"));
    assert!(include_str!("../../.devcontainer/Dockerfile").contains(&base), "it needs{base}…");
}

#[test]
fn a_refusal_names_a_way_for_that_computer_and_never_apt() {
    let rootless = engine("    rootless: true");
    let cases: [(&str, &[StandIn<'_>], &str); 6] = [
        ("Darwin", &[], "install Docker or Podman"),
        ("Darwin", &[("docker", "exit 1")], "start Docker"),
        ("Darwin", &[("podman", &rootless)], "start a rootful Podman machine"),
        ("Darwin", &[("cargo", "echo cargo 1.85.0")], "With only Rust, you can watch"),
        ("Linux", &[("cargo", "echo cargo 1.999.0")], "Meanwhile, you can watch"),
        ("MINGW64_NT-10.0", &[("docker", &engine(""))], "in WSL 2"),
    ];
    for (system, stand_ins, way) in cases {
        let computer = Computer::new(system, stand_ins);
        let (code, errors) = computer.run("scripts/try");
        assert!(code == 3 && errors.contains(way) && !errors.contains("apt"), "{system}: {errors}");
        assert!(!computer.calls().contains("build"), "{system}");
    }
}

#[test]
fn on_macos_the_notice_comes_first_and_the_launcher_enters_the_container() {
    let computer = Computer::new("Darwin", &[("docker", &engine("Server:"))]);
    let (code, errors) = computer.run("scripts/try --student 'Ada Lovelace'");
    assert!(code == 0 && errors.contains("That container is PRIVILEGED"), "{errors}");
    assert!(computer.calls().ends_with("my clone/scripts/try --student Ada Lovelace\n"));
    assert_eq!(computer.run("target/debug/quorate report last"), (0, String::new()));
    assert!(computer.calls().ends_with(" quorate report last\n"), "{}", computer.calls());

    assert_eq!(computer.run("scripts/try remove"), (0, String::new()));
    let (code, errors) = computer.run("scripts/try remove");
    assert!(code == 3 && errors.contains("has no container"), "{errors}");
}

#[test]
fn the_image_of_a_sleeping_engine_is_built_once_and_is_removed() {
    let computer = Computer::new("Darwin", &[("docker", &engine("Server:"))]);
    assert_eq!(computer.run("scripts/try && scripts/try && scripts/try remove").0, 0);
    let calls = computer.calls();
    assert_eq!(calls.matches("\nbuild ").count(), 1, "{calls}");
    assert!(calls.contains("\nrmi quorate-"), "{calls}");
}

#[test]
fn after_an_update_only_scripts_try_replaces_the_image_and_the_volumes_stay() {
    for file in [".devcontainer/Dockerfile", "scripts/packages"] {
        let computer = Computer::new("Darwin", &[("docker", &engine("Server:"))]);
        let builds = || computer.calls().matches("\nbuild ").count();
        let update = format!("scripts/try && echo >>{file} && target/debug/quorate status");
        assert_eq!((computer.run(&update).0, builds()), (0, 1), "{file}");
        assert_eq!((computer.run("scripts/try && scripts/try").0, builds()), (0, 2), "{file}");

        let calls = computer.calls();
        assert_eq!(calls.matches("\nrmi 0123456789ab\n").count(), 1, "{calls}");
        assert!(!calls.contains("volume rm"), "{calls}");
    }
}

/// Podman on macOS, whose machine has its options in `~/machine`. Only a stopped machine can be
/// changed. The container runs on this computer, and has enough memory only with the right option.
const PODMAN: &str = r#"case "$1 $2" in
  'machine list') [ ! -e ~/machine ] || echo default ;;
  'machine init') [ ! -e ~/machine ] && echo "$*" >~/machine && : >~/stopped ;;
  'machine set') [ -e ~/machine ] && [ -e ~/stopped ] && echo "$*" >~/machine ;;
  'machine stop') : >~/stopped ;;
  'machine start') rm ~/stopped ;;
  info*) [ ! -e ~/stopped ] && grep -q rootful ~/machine ;;
  images*) echo 0123456789ab ;;
  exec*)
    for word; do case $word in QUORATE_*=*) export "$word" ;; esac; done
    if grep -q 'memory 4096' ~/machine; then printf 'MemTotal: 3800000\nSwapTotal: 0\n' >~/proc/meminfo; fi
    rm target/debug/quorate
    XDG_STATE_HOME=~/inside exec scripts/try demo ;;
esac"#;

#[test]
fn the_printed_commands_fix_a_podman_machine_that_is_missing_rootless_or_small() {
    for options in [None, Some(""), Some("--rootful")] {
        let computer = Computer::new("Darwin", &[CARGO, ("podman", PODMAN)]);
        computer.set_memory(400, 0);
        if let Some(options) = options {
            computer.write("machine", options);
        }

        let (code, errors) = computer.run("scripts/try");
        assert_eq!(code, 3, "{errors}");
        let advice = errors.lines().find_map(|line| line.get(line.find("podman machine")?..));
        assert_eq!(computer.run(advice.unwrap()), (0, String::new()));
        assert_eq!(computer.run("scripts/try").0, BUILD_STARTED, "{options:?}");
    }
}

#[test]
fn an_engine_that_was_uninstalled_is_forgotten() {
    let computer = Computer::new("Darwin", &[("docker", &engine("Server:"))]);
    assert_eq!(computer.run("scripts/try && rm ~/bin/docker").0, 0);
    assert!(computer.run("scripts/try").1.contains("no longer installed; to start over"));
    assert!(computer.run("scripts/try").1.contains("install Docker or Podman"));
}

#[test]
fn existing_machines_get_no_container_beside_them() {
    let computer = Computer::new("Darwin", &[("docker", &engine("Server:")), ("id", "echo 0")]);
    computer.write("machines/machines.json", "{}");
    assert_eq!((computer.run("scripts/try").0, computer.calls()), (3, String::new()));
    assert_eq!(computer.run("rm ~/machines/machines.json && scripts/try").0, 0);
}
