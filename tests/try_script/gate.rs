//! How `.ci/run` treats the README's commands, and the contributor's own practice machines.

use std::fs;

use crate::computer::{Computer, ROOT};

/// Makes machines and a known cluster, as the real script does.
const TRY: &str = r#"echo "scripts/try" "$@" >>~/calls
    state=${XDG_STATE_HOME:-~/.local/state}/quorate
    mkdir -p "$state" "${2:-$HOME/machines}" && echo sample | tee "$state/known" >"${2:-$HOME/machines}/lab"
    echo practice is healthy"#;
const QUORATE: &str = r#"echo quorate "$@" | sed "s|$HOME|~|" >>~/calls"#;

/// `tests` runs at the end of `scripts/test`.
fn contributor(tests: &str) -> Computer {
    let computer = Computer::debian(&[("cargo", "echo cargo 1.999.0"), ("go", ""), ("rustc", "")]);
    computer.provide("chrt diff find ls tee wc");
    computer.write_script("my clone/scripts/try", TRY);
    computer
        .write_script("my clone/scripts/test", &format!("echo scripts/test $* >>~/calls\n{tests}"));
    computer.write_script("my clone/target/debug/quorate", QUORATE);
    for script in ["scripts/packages", "scripts/testing/releases", ".ci/shellcheck"] {
        computer.write_script(&format!("my clone/{script}"), "");
    }
    computer
}

#[test]
fn the_readmes_commands_run_in_its_order_and_the_machines_stay_until_the_end() {
    let readme = fs::read_to_string(format!("{ROOT}/README.md")).unwrap();
    let block = readme.split("```").nth(1).unwrap();
    let commands = block.lines().skip(1).map(|line| line.split('#').next().unwrap().trim());
    let rest =
        ["scripts/test --gate-only", "quorate status ~/machines", "quorate practice delete --yes"];

    let computer = contributor("");
    computer.output_of(".ci/run");
    assert_eq!(
        computer.calls().lines().collect::<Vec<_>>(),
        commands.chain(rest).collect::<Vec<_>>()
    );
}

#[test]
fn a_contributors_own_machines_and_clusters_stay_as_they_are() {
    let computer = contributor("");
    computer.write("machines/lab", "mine");
    computer.write(".local/state/quorate/known", "mine");
    computer.output_of(".ci/run");

    assert_eq!(computer.output_of("cat ~/machines/lab ~/.local/state/quorate/known"), "minemine");
    let calls = computer.calls();
    assert!(
        calls.ends_with("delete --yes --dir ~/machines-gate --subnet 198.18.27.0\n"),
        "{calls}"
    );
}

#[test]
fn a_test_that_fails_or_changes_the_known_clusters_fails_the_gate_which_still_cleans_up() {
    for tests in ["exit 1", r#"[ "$1" != --gate-only ]"#, r#": >"$XDG_STATE_HOME/quorate/known""#] {
        let computer = contributor(tests);
        assert_eq!(computer.run(".ci/run").0, 1, "{tests}");
        assert!(computer.calls().ends_with("quorate practice delete --yes\n"), "{tests}");
    }
}
