//! What the build needs of a computer, and the advice where something is missing.

use crate::computer::{BUILD_STARTED, BUILDING_CARGO, CARGO, Computer, engine};

#[test]
fn the_build_starts_once_the_advised_swap_is_added() {
    let computer = Computer::new("Linux", &[CARGO]);
    computer.set_memory(400, 0);
    let (code, errors) = computer.run("scripts/try demo");
    assert!(code == 3 && errors.contains("only 400 MiB"), "{errors}");

    let (before_unit, _) = errors.split_once(" MiB more memory or swap").unwrap();
    let advised: u32 = before_unit.rsplit(' ').next().unwrap().parse().unwrap();
    computer.set_memory(400, advised - 1);
    assert_eq!(computer.run("scripts/try demo").0, 3);
    computer.set_memory(400, advised);
    assert_eq!(computer.run("scripts/try demo").0, BUILD_STARTED);
}

#[test]
fn the_memory_limits_of_the_cgroup_and_its_ancestors_count() {
    let low = "268435456";
    let cases: [(&[&str], &str, u32, bool); 8] = [
        (&["memory.max"], low, 0, false),
        (&["user/memory.max"], low, 0, false),
        (&["user/memory.max"], "max", 0, true),
        (&["user/memory.max"], low, 8000, true),
        (&["user/memory.max", "user/login/memory.swap.max"], low, 8000, false),
        (&["memory/user/memory.limit_in_bytes"], low, 0, false),
        (&["memory/memory.limit_in_bytes"], "9223372036854771712", 0, true),
        (&["memory/memory.memsw.limit_in_bytes"], low, 8000, false),
    ];
    for (files, limit, swap_mib, builds) in cases {
        let computer = Computer::new("Linux", &[CARGO]);
        computer.set_memory(16000, swap_mib);
        for file in files {
            computer.write(&format!("sys/fs/cgroup/{file}"), limit);
        }

        let (code, errors) = computer.run("scripts/try demo");
        assert_eq!(code, if builds { BUILD_STARTED } else { 3 }, "{files:?}: {errors}");
        assert_eq!(errors.contains("raise the memory limit"), !builds, "{files:?}: {errors}");
    }
}

#[test]
fn without_enough_memory_neither_the_container_nor_the_demo_is_offered() {
    let computer = Computer::debian(&[CARGO, ("docker", &engine("Server:"))]);
    computer.set_memory(400, 0);

    let (code, errors) = computer.run("scripts/try --dir ~/lab");
    assert!(code == 3 && errors.contains("memory: the build needs"), "{errors}");
    assert!(!errors.contains("scripts/try demo") && computer.calls().is_empty(), "{errors}");
}

#[test]
fn rustup_counts_before_a_new_terminal_but_only_in_place_of_a_missing_or_old_cargo() {
    let old = ("cargo", "echo cargo 1.63.0");
    for (stand_ins, code) in
        [(&[][..], BUILD_STARTED), (&[old], BUILD_STARTED), (&[BUILDING_CARGO], 0)]
    {
        let computer = Computer::new("Linux", stand_ins);
        assert_eq!(computer.run("scripts/try demo").0, if code == 0 { 0 } else { 3 });

        computer.write_script(".cargo/bin/cargo", CARGO.1);
        assert_eq!(computer.run("scripts/try demo").0, code, "{stand_ins:?}");
    }
}

/// Fedora's Perl, which has a module only if `~/installed` names its package.
const FEDORAS_PERL: &str = r#"case $2 in
    *FindBin | *IPC::Cmd | *Time::Piece) grep -sq "perl-$(echo "${2#* }" | sed s/::/-/)" ~/installed ;;
esac"#;

#[test]
fn the_printed_command_gives_fedora_the_perl_modules_that_openssl_needs() {
    let dnf = ("dnf", r#"echo "$*" >~/installed"#);
    let computer =
        Computer::new("Linux", &[CARGO, ("perl", FEDORAS_PERL), dnf, ("sudo", r#"exec "$@""#)]);
    let (code, errors) = computer.run("scripts/install");
    assert_eq!(code, 3, "{errors}");

    let (_, advice) = errors.split_once("run:\n  ").unwrap();
    assert_eq!(advice, "sudo dnf install perl-FindBin perl-IPC-Cmd perl-Time-Piece\n");
    computer.output_of(advice);
    assert_eq!(computer.run("scripts/install").0, BUILD_STARTED);
}

#[test]
fn with_the_headers_of_openssl_the_build_needs_a_compiler_but_no_perl() {
    let computer = Computer::new("Linux", &[CARGO, ("pkg-config", ""), ("pacman", "")]);
    assert_eq!(computer.run("rm ~/bin/perl ~/bin/make && scripts/install").0, BUILD_STARTED);

    let (code, errors) = computer.run("rm ~/bin/cc && scripts/install");
    assert!(code == 3 && errors.contains("sudo pacman -S --needed gcc"), "{errors}");
}

#[test]
fn a_mac_without_its_compiler_gets_the_command_that_installs_it() {
    let computer = Computer::new("Darwin", &[CARGO, ("xcode-select", "exit 2")]);
    let (code, errors) = computer.run("scripts/install");
    assert!(code == 3 && errors.contains("run:\n  xcode-select --install"), "{errors}");
}

#[test]
fn without_sudo_the_bundled_openssl_takes_the_place_of_an_administrator() {
    let computer = Computer::debian(&[BUILDING_CARGO]);
    computer.write("missing", "libssl-dev\npkg-config\n");
    for script in ["scripts/install ~/bin && quorate", "scripts/try"] {
        assert!(computer.output_of(script).contains("system OpenSSL: 0"), "{script}");
    }

    computer.write("missing", "libssl-dev\nbuild-essential\n");
    for script in ["scripts/install", "scripts/try"] {
        let (code, errors) = computer.run(&format!("rm -f ~/bin/cc; {script}"));
        assert!(
            code == 3
                && errors.contains("administrator")
                && errors.contains("install build-essential"),
            "{errors}"
        );
        assert!(!errors.contains("libssl"), "{errors}");
    }
}

#[test]
fn a_sudo_that_fails_stops_the_build_only_if_it_lacks_more_than_openssl() {
    let sudo = ("sudo", "echo 'sudo: a password is required' >&2; exit 1");
    let computer = Computer::debian(&[BUILDING_CARGO, sudo]);
    computer.write("missing", "libssl-dev\n");
    let output = computer.output_of("scripts/install ~/bin && quorate");
    assert!(output.starts_with("sudo needs your password to run: apt-get install libssl-dev\n"));
    assert!(output.contains("compiles OpenSSL instead") && output.ends_with("OpenSSL: 0\n"));

    computer.write("missing", "libssl-dev\nbuild-essential\n");
    assert_eq!(computer.run("scripts/install ~/bin").0, 1);
}

#[test]
fn with_root_the_headers_of_openssl_are_installed_and_used() {
    let apt_get = ("apt-get", "case $* in *'install libssl-dev') rm ~/missing ;; esac");
    let pkg_config = ("pkg-config", "[ ! -e ~/missing ]");
    let computer = Computer::debian(&[BUILDING_CARGO, apt_get, pkg_config, ("id", "echo 0")]);
    computer.write("missing", "libssl-dev\n");
    assert!(computer.output_of("scripts/install ~/bin && quorate").contains("system OpenSSL: 1"));
}
