//! `scripts/install`.

use crate::computer::{BUILDING_CARGO, CARGO, Computer, engine};

#[test]
fn an_installed_quorate_is_on_the_path_replaces_the_last_one_and_needs_no_clone() {
    let computer = Computer::new("Linux", &[BUILDING_CARGO, ("pkg-config", "[ -e ~/openssl ]")]);
    let install =
        "PATH=~/.cargo/bin:~/.local/bin:$PATH; scripts/install && rm -r target && quorate";
    computer.write(".cargo/bin/rustup", "");
    assert_eq!(computer.run(install), (0, "system OpenSSL: 0\n".to_owned()));

    computer.write("openssl", "");
    computer.write(".local/bin/other", "");
    assert_eq!(computer.run(install), (0, "system OpenSSL: 1\n".to_owned()));
}

#[test]
fn the_printed_line_puts_any_folder_on_the_path() {
    let computer = Computer::new("Linux", &[BUILDING_CARGO]);
    let install = r#"SHELL=/bin/bash scripts/install '~/my "$tools"' >~/output
        grep -q 'not on your PATH.*add it to ~/.bashrc' ~/output && eval "$(grep ^export ~/output)" &&
        [ "$(command -v quorate)" = ~/'my "$tools"/quorate' ]"#;
    assert_eq!(computer.run(install), (0, String::new()));
}

#[test]
fn what_is_no_folder_gets_no_installation() {
    let computer = Computer::new("Linux", &[CARGO]);
    computer.write("quorate", "");
    for (argument, answer) in [
        ("uninstall", "To uninstall it"),
        ("'~someone/bin'", "usage:"),
        ("~/quorate", "is a file"),
        ("~/quorate/bin", "cannot write"),
    ] {
        let (code, message) = computer.run(&format!("scripts/install {argument}"));
        assert!(code == 2 && message.contains(answer), "{argument}: {code} {message}");
    }
}

/// Runs quorate after `prefix`, and returns whether the container has run it.
fn runs_in_container(computer: &Computer, prefix: &str) -> bool {
    let output = computer.output_of(&format!(": >~/calls; {prefix}\nquorate status"));
    let in_container = computer.calls().ends_with(" quorate status\n");
    assert_eq!(output.contains("system OpenSSL"), !in_container, "{output}");
    in_container
}

#[test]
fn beside_a_container_the_installed_quorate_is_native_and_the_lab_stays_within_reach() {
    let orders = ["scripts/try && scripts/install ~/bin", "scripts/install ~/bin && scripts/try"];
    for (system, order) in [("Darwin", orders[0]), ("Linux", orders[0]), ("Darwin", orders[1])] {
        let computer = Computer::new(system, &[BUILDING_CARGO, ("docker", &engine("Server:"))]);
        computer.output_of(order);
        assert!(!runs_in_container(&computer, ""), "{system}: {order}");

        let update = computer.output_of("scripts/install ~/bin");
        let advice = update.lines().find(|line| line.starts_with("export ")).unwrap();
        assert!(runs_in_container(&computer, advice), "{system}: {order}");
        computer.output_of("scripts/try");
        assert!(computer.calls().ends_with("my clone/scripts/try\n"), "{}", computer.calls());
    }
}

#[test]
fn without_rust_the_installed_quorate_is_for_practice_only_and_says_so() {
    let computer = Computer::new("Darwin", &[("docker", &engine("Server:"))]);
    let output = computer.output_of("scripts/try && scripts/install ~/bin");
    for text in ["for practice only", "neither your SSH keys", "Rust: it is not installed"] {
        assert!(output.contains(text), "{output}");
    }
    assert!(runs_in_container(&computer, "scripts/install ~/bin"));

    computer.write_script(".cargo/bin/cargo", BUILDING_CARGO.1);
    assert!(!runs_in_container(&computer, "scripts/install ~/bin"));

    // A failed update does not take the keys away again.
    assert_eq!(computer.run("rm -r ~/.cargo && scripts/install ~/bin").0, 3);
    assert!(!runs_in_container(&computer, ""));
}
